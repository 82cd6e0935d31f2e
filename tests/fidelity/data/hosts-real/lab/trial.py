"""One trial of every scenario with every caller. Start it with run.sh.

Each scenario has its own name and three backends. Each backend and each caller has its own
network namespace. The output has one row per request; time 0 is the start of the fault.
"""

import csv
import os
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from scenarios import SCENARIOS, length_s

for kind in "net", "mnt":
    own = os.readlink(f"/proc/self/ns/{kind}")
    if os.getpid() != 1 or own == os.environ.get(f"LAB_OUTSIDE_{kind.upper()}", own):
        sys.exit("not in the lab's namespace")

LAB = Path(__file__).resolve().parent
BUILD, WARM_UP_S, OUTPUT = Path(sys.argv[1]).resolve(), int(sys.argv[2]), sys.argv[3]
PYTHON = [sys.executable, "-B", "-S"]
CALLERS = {
    "curl": [*PYTHON, LAB / "callers/caller.py", "curl", "5"],
    "python": [*PYTHON, LAB / "callers/caller.py", "urllib", "5"],
    "ruby": ["ruby", LAB / "callers/caller.rb"],
    "node": ["node", LAB / "callers/caller.js", "new"],
    "node-keepalive": ["node", LAB / "callers/caller.js", "keep-alive"],
    "go": [BUILD / "caller", "new"],
    "go-keepalive": [BUILD / "caller", "keep-alive"],
    "java": ["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", BUILD, "Caller"],
    "nginx": [*PYTHON, LAB / "callers/caller.py", "urllib", "20"],
    "nginx-default": [*PYTHON, LAB / "callers/caller.py", "urllib", "5"],
    "python-first": [*PYTHON, LAB / "callers/caller.py", "first", "5"],
    # With the changes that sengu proposes, and always with "multi on".
    "curl-30s-advised": [*PYTHON, LAB / "callers/caller.py", "curl", "30", "--connect-timeout", "6"],
    "curl-connect-2s": [*PYTHON, LAB / "callers/caller.py", "curl", "5", "--connect-timeout", "2"],
    "curl-connect-4s": [*PYTHON, LAB / "callers/caller.py", "curl", "5", "--connect-timeout", "4"],
    "python-first-advised": [*PYTHON, LAB / "callers/caller.py", "urllib", "1"],
    "ruby-advised": ["ruby", LAB / "callers/caller.rb", "1"],
    "go-advised": [BUILD / "caller", "new", "6s"],
    "java-advised": ["java", "-XX:TieredStopAtLevel=1", "-cp", BUILD, "Caller", "no-cache"],
    "nginx-default-advised": [*PYTHON, LAB / "callers/caller.py", "urllib", "5"],
}
NGINX_TIMEOUTS = {"nginx": (5, 5), "nginx-default-advised": (1, 2)}
if sys.argv[4:]:
    SCENARIOS = sys.argv[4].split(",")
    CALLERS = {name: CALLERS[name] for name in sys.argv[5].split(",")}
PORTS = {"on": 8001, "off": 8002}
DROP = "table ip lab {\nchain in { type filter hook input priority 0; policy drop; }\n}\n"
addresses = {
    (scenario, letter): f"192.0.2.{10 + 3 * row + column}"
    for row, scenario in enumerate(SCENARIOS)
    for column, letter in enumerate("bac" if scenario.endswith("reordered") else "abc")
}
if "healthy-nearer" in SCENARIOS:
    addresses["healthy-nearer", "c"] = "192.0.2.130"
backends, callers, requests = {}, {}, []


def run(command, text=""):
    subprocess.run(command.split(), input=text, text=True, check=True)


def add_host(name, address):
    port = "v" + address.rsplit(".", 1)[1]
    run(f"ip netns add {name}")
    run("ip -b -", f"link add {port} type veth peer eth0 netns {name}\n"
        f"link set {port} addrgenmode none\nlink set {port} master lab up\n")
    run(f"ip -n {name} -b -", f"link set eth0 addrgenmode none\naddr add {address}/24 dev eth0\n"
        "link set eth0 up\nlink set lo up\n")


def start(host, etc, command, **options):
    env = {key: os.environ[key] for key in ("PATH", "LAB_OUTSIDE_NET", "LAB_OUTSIDE_MNT")}
    env |= {"LAB_NET": f"net:[{os.stat(f'/run/netns/{host}').st_ino}]", "PYTHONPATH": str(LAB)}
    enter = ["nsenter", f"--net=/run/netns/{host}", "unshare", "--mount", "sh", LAB / "enter.sh"]
    return subprocess.Popen([*enter, etc, *command], env=env, text=True, bufsize=1, **options)


def start_backend(scenario, letter):
    command = [*PYTHON, LAB / "backend.py", addresses[scenario, letter], letter]
    backends[scenario, letter] = start(f"{scenario}.{letter}", "", command)


def start_nginx(caller, multi):
    path = Path(f"/run/{multi}/{caller}.conf")
    template = "proxy_connect_timeout %ds; proxy_read_timeout %ds;"
    timeouts = template % NGINX_TIMEOUTS[caller] if caller in NGINX_TIMEOUTS else ""
    for kind in "client_body", "proxy", "fastcgi", "uwsgi", "scgi":
        timeouts += f" {kind}_temp_path {path}.{kind};"
    places = "".join(f"location = /{name} {{ proxy_pass http://{name}.test; }}" for name in SCENARIOS)
    path.write_text(
        f"daemon off; master_process off; pid {path}.pid; error_log {path}.log; events {{}}"
        f"http {{ access_log off; {timeouts} server {{ listen 127.0.0.1:{PORTS[multi]}; {places} }} }}"
    )
    start(caller, f"/run/{multi}", ["nginx", "-e", "stderr", "-c", path])


def collect(process):
    for line in process.stdout:
        number, seconds, result = line.rstrip().split(" ", 2)
        requests[int(number)][3:] = seconds, result


def fail(scenario):
    if scenario.startswith(("refuse", "return")):
        backends[scenario, "a"].kill()
    if scenario.endswith("hang"):
        backends[scenario, "b" if scenario == "off-hang" else "a"].send_signal(signal.SIGSTOP)
    if scenario.startswith("off"):
        run(f"ip -n {scenario}.a link set eth0 down")
    for letter in {"drop": "a", "drop-return": "a", "drop-two": "ab"}.get(scenario, ""):
        run(f"nsenter --net=/run/netns/{scenario}.{letter} nft -f -", DROP)
    if scenario.startswith("rewrite"):
        # A mounted file cannot be replaced by a rename, so one write blanks the line.
        line = f"{addresses[scenario, 'a']} {scenario}.test".encode()
        with open("/run/on/hosts", "r+b") as file:
            file.seek(file.read().index(line))
            file.write(b" " * len(line))
    if scenario == "return":
        time.sleep(14)
        start_backend(scenario, "a")
    if scenario == "drop-return":
        time.sleep(14)
        run(f"nsenter --net=/run/netns/{scenario}.a nft delete table ip lab")


run("mount -t tmpfs lab /run")
run("ip link add lab up type bridge")
for (scenario, letter), address in addresses.items():
    add_host(f"{scenario}.{letter}", address)
    start_backend(scenario, letter)
for multi in PORTS:
    etc = Path("/run", multi)
    etc.mkdir()
    lines = [f"{address} {scenario}.test\n" for (scenario, _), address in addresses.items()]
    (etc / "hosts").write_text("127.0.0.1 localhost\n" + "".join(lines))
    (etc / "host.conf").write_text(f"multi {multi}\n")
    (etc / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
for index, (caller, command) in enumerate(CALLERS.items()):
    add_host(caller, f"192.0.2.{200 + index}")
    run(f"ip -n {caller} addr add fe80::{200 + index}/64 dev eth0 nodad")  # See sorting.sh.
    for multi in PORTS:
        if caller.startswith("nginx"):
            start_nginx(caller, multi)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        process = callers[caller, multi] = start(caller, f"/run/{multi}", command, **pipes)
        threading.Thread(target=collect, args=[process], daemon=True).start()

zero = time.monotonic() + 15 + WARM_UP_S
worst_lag = 0
for tick in range(-2 * WARM_UP_S, 2 * max(map(length_s, SCENARIOS))):
    for index, scenario in enumerate(SCENARIOS):
        due = zero + (tick + index / len(SCENARIOS)) / 2
        time.sleep(max(0, due - time.monotonic()))
        worst_lag = max(worst_lag, time.monotonic() - due)
        if tick == -1:
            threading.Timer(0.25, fail, [scenario]).start()
        if tick >= 2 * length_s(scenario):
            continue
        for caller in CALLERS:
            is_off = scenario.endswith("multi-off") and not ("advised" in caller or "connect" in caller)
            multi = "off" if is_off else "on"
            url = f"http://{scenario}.test/"
            if caller.startswith("nginx"):
                url = f"http://127.0.0.1:{PORTS[multi]}/{scenario}"
            requests.append([scenario, caller, tick / 2 + 0.25, "", "unfinished"])
            callers[caller, multi].stdin.write(f"{len(requests) - 1} {url}\n")
time.sleep(12)
with open(OUTPUT, "w") as file:
    csv.writer(file).writerows([["scenario", "caller", "sent_s", "latency_s", "result"], *requests])
print(f"{len(requests)} requests; the schedule lagged by at most {worst_lag:.2f} s")
