"""Crash a Redis master without persistence, and count the keys with which it restarts.

Usage, as root, with redis-server and redis-cli on the PATH:

    unshare -n python lab.py TRIALS > trials.csv

Each host gets a network namespace on a bridge inside the private one, so no packet leaves the lab.
"""

import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

SCENARIOS = {"promoted": "yes", "first-master": "yes", "first-master-disk": "no"}
"""The value of ``repl-diskless-sync`` in each scenario."""

KEYS = 100
ADDRESSES = {"a": "192.0.2.11", "b": "192.0.2.12", "c": "192.0.2.13"}
REDIS = 'protected-mode no\nport 6379\nsave ""\nappendonly no\nrepl-diskless-sync {}\n'
SENTINEL = """protected-mode no
port 6379
sentinel monitor shop 192.0.2.11 6379 1
sentinel down-after-milliseconds shop 3000
"""


def ip(words, inside=()):
    subprocess.run([*inside, "ip", *words.split()], check=True)


def ask(host, *words):
    command = ["redis-cli", "-h", ADDRESSES[host], *words]
    return subprocess.run(command, capture_output=True, text=True, timeout=20).stdout.strip()


def wait_for(host, command, text):
    deadline = time.monotonic() + 60
    while text not in ask(host, *command.split()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{command} on {host} lacks {text}")
        time.sleep(0.3)


def write(host, prefix):
    pairs = [word for number in range(KEYS) for word in (f"{prefix}{number}", "x")]
    assert ask(host, "mset", *pairs) == "OK"


def stop(process):
    process.kill()
    process.wait()


def add_host(stack, host):
    """Create a host, and return the words that run a command on it."""
    holder = subprocess.Popen(["unshare", "-n", "sleep", "300"])
    stack.callback(stop, holder)
    while Path(f"/proc/{holder.pid}/ns/net").readlink() == Path("/proc/self/ns/net").readlink():
        time.sleep(0.05)

    inside = ("nsenter", "-n", "-t", str(holder.pid))
    ip(f"link add v{host} type veth peer name eth0 netns {holder.pid}")
    stack.callback(ip, f"link del v{host}")
    ip(f"link set v{host} master br0 up")
    ip("link set eth0 up", inside)
    ip(f"addr add {ADDRESSES[host]}/24 dev eth0", inside)
    return inside


def run_trial(stack, scenario):
    """Return the keys before the crash, and those after the restart."""
    work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    hosts = {host: add_host(stack, host) for host in ADDRESSES}
    redis = REDIS.format(SCENARIOS[scenario])
    files = {"a": redis, "b": f"{redis}replicaof {ADDRESSES['a']} 6379\n", "c": SENTINEL}
    for host, text in files.items():
        (work / host).mkdir()
        (work / host / "redis.conf").write_text(text)

    def start(host, *flags):
        command = [*hosts[host], "redis-server", "redis.conf", *flags]
        process = subprocess.Popen(command, cwd=work / host, stdout=subprocess.DEVNULL)
        stack.callback(stop, process)
        wait_for(host, "ping", "PONG")
        return process

    servers = {"a": start("a")}
    write("a", "before-resync")
    servers["b"] = start("b")
    wait_for("b", "info replication", "master_link_status:up")
    write("a", "after-resync")
    wait_for("b", "dbsize", str(2 * KEYS))

    master = "a"
    if scenario == "promoted":
        start("c", "--sentinel")
        wait_for("c", "sentinel replicas shop", "master-link-status\nok")
        stop(servers["a"])
        wait_for("c", "sentinel get-master-addr-by-name shop", ADDRESSES["b"])
        master = "b"

    write(master, "last")
    before = ask(master, "dbsize")
    stop(servers[master])
    start(master)
    assert ask(master, "role").startswith("master")
    return before, ask(master, "dbsize")


if __name__ == "__main__":
    if len(subprocess.check_output(["ip", "-o", "link"]).splitlines()) > 1:
        sys.exit("Run this under unshare -n.")
    for words in ("link add br0 type bridge", "addr add 192.0.2.1/24 dev br0", "link set br0 up"):
        ip(words)

    print("scenario,keys_at_resync,keys_at_crash,keys_after_restart")
    for name in list(SCENARIOS) * int(sys.argv[1]):
        with ExitStack() as resources:
            print(name, KEYS, *run_trial(resources, name), sep=",", flush=True)
