"""Run one trial of a scenario on real servers, and write OUT_DIR/timeline.json and the logs.

    python trial.py SCENARIOS.yaml NAME OUT_DIR

Needs Linux, root, PyYAML, and on the PATH: consul, consul-template, redis-server, redis-cli,
dnsmasq, host, ip, nft, unshare and nsenter.
"""

import json
import random
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from datetime import datetime
from itertools import product
from pathlib import Path

import yaml
from hosts import Host, connect, drop, enter_namespaces, run, wait_for

HERE = Path(__file__).resolve().parent
WEB = ("web1", "web2")
FAULT = re.compile(r"(\w+) (\S+) at (\d+)s(?: (?:for|after) (\d+)s)?")


def load_design(scenario):
    design = yaml.safe_load((HERE.parent / "cache.yaml").read_text())
    for path, value in scenario.get("set", {}).items():
        *parents, key = path.split(".")
        block = design
        for parent in parents:
            block = block.setdefault(parent, {})
        block[key] = value
    return design


def consul_config(host, servers, consul):
    config = {
        "node_name": host.name,
        "data_dir": str(host.dir / "consul-data"),
        "bind_addr": host.ip,
        "retry_join": [one.ip for one in random.sample(servers, len(servers)) if one is not host],
        "retry_interval": "1s",
        "disable_update_check": True,
        "log_json": True,
    }
    if "raft-multiplier" in consul:
        config["performance"] = {"raft_multiplier": consul["raft-multiplier"]}
    if "dns-config" in consul:
        config["dns_config"] = {"allow_stale": consul["dns-config"]["allow-stale"]}
    if host in servers:
        return config | {"server": True, "bootstrap_expect": len(servers)}
    given = consul["services"]["cache"]["check"]
    check = {key: value for key, value in given.items() if key != "script"}
    check["args"] = [str(HERE / "check.sh")]
    service = {"name": "cache", "tags": ["master"], "port": 6379, "check": check}
    return config | {"enable_local_script_checks": True, "service": service}


def start_redis(hosts, sentinel):
    common = ["--protected-mode", "no", "--save", ""]
    hosts["web1"].start("redis", ["redis-server", *common])
    hosts["web2"].start("redis", ["redis-server", *common, "--replicaof", hosts["web1"].ip, "6379"])
    time.sleep(1)
    for number, (name, where) in enumerate(sentinel["processes"].items()):
        lines = [f"port {26379 + number}", "protected-mode no"]
        lines.append(f"sentinel monitor cache {hosts['web1'].ip} 6379 {sentinel['quorum']}")
        for key in ("down-after-milliseconds", "failover-timeout"):
            lines.append(f"sentinel {key} cache {sentinel[key][:-1]}000")
        file = hosts[where].write(f"{name}.conf", "\n".join(lines) + "\n")
        hosts[where].start(name, ["redis-server", file, "--sentinel"])
        time.sleep(random.random())


def consul_events(host):
    for line in map(str.strip, (host.dir / "consul.log").read_text().splitlines()):
        if line.startswith("{") and line.endswith("}"):
            event = json.loads(line)
            stamp = event["@timestamp"].replace("Z", "+00:00")
            yield datetime.fromisoformat(stamp).timestamp(), event


def read_probe_log(host):
    return [line.split() for line in (host.dir / "probe.log").read_text().splitlines()]


def is_steady(hosts, sentinels):
    master = hosts["web1"].ip
    for name in WEB:
        now = {series: value for _, series, value in read_probe_log(hosts[name])}
        if any(now.get(one) != master for one in ("dns", "hosts", "tag", "file", "sticky")):
            return False
    logs = [(hosts[where].dir / f"{name}.log").read_text() for name, where in sentinels.items()]
    synced = "Finished with success" in (hosts["web2"].dir / "redis.log").read_text()
    return synced and all("+slave" in log and log.count("+sentinel") >= 2 for log in logs)


def find_leader(servers):
    won = [
        (at, host.name)
        for host in servers
        for at, event in consul_events(host)
        if event["@message"] == "cluster leadership acquired"
    ]
    return max(won)[1] if won else None


def schedule_steps(faults, hosts, sites):
    """Return (seconds since the first fault, action) for each fault's start and end, and the first start."""
    steps = []
    parsed = [FAULT.fullmatch(text).groups() for text in faults]
    first = min(int(at) for _, _, at, _ in parsed)

    def find_hosts(word):
        return [host for name, host in hosts.items() if word in (name, sites[name])]

    def add(verb, target, at, lasts):
        program, _, where = target.rpartition("@")
        if verb == "cut":
            pairs = list(product(*map(find_hosts, target.split("-"))))
            begin, end = lambda: drop(pairs), lambda: drop([])
        elif not program:
            host = hosts[where]
            pairs = [(host, other) for other in hosts.values() if other is not host]
            begin, end = lambda: (drop(pairs), host.kill_all()), None
        else:
            host = hosts[where]
            sent = {"down": signal.SIGTERM, "hang": signal.SIGSTOP}.get(verb, signal.SIGKILL)

            def begin():
                host.programs[program].send_signal(sent)

            def end():
                if verb == "hang":
                    host.programs[program].send_signal(signal.SIGCONT)
                else:
                    host.start(program)

        steps.append((int(at) - first, begin))
        if lasts:
            steps.append((int(at) + int(lasts) - first, end))

    for fault in parsed:
        add(*fault)
    return sorted(steps, key=lambda step: step[0]), first


def collect_series(hosts, servers, fault_at):
    """Collect the timeline from the probes' output and the servers' logs."""
    called = {host.name: name for name, host in hosts.items()}
    by_ip = {host.ip: name for name, host in hosts.items()}
    series = {}

    def note(name, at, value):
        series.setdefault(name, []).append([round(float(at) - fault_at, 3), value])

    for name in WEB:
        for at, kind, value in read_probe_log(hosts[name]):
            note(f"{kind}@{name}", at, re.sub(r"\d+(\.\d+){3}", lambda ip: by_ip[ip[0]], value))
        series[f"renders@{name}"] = []
        for at in (hosts[name].dir / "renders.log").read_text().split():
            if float(at) >= fault_at:
                note(f"renders@{name}", at, "rendered")
    serf = {
        "member joined, marking health alive": "passing",
        "member failed, marking health critical": "critical",
        "deregistering member": "gone",
    }
    # "cluster leadership lost" is logged up to 1 s after Raft has stepped down.
    leads = {"cluster leadership acquired": "acquired", "entering follower state": "lost"}
    for host in servers:
        for at, event in consul_events(host):
            message = event["@message"]
            if message in serf:
                note(f"serf@{called[event['member']]}", at, serf[message])
            elif message in leads:
                note(f"leads@{called[host.name]}", at, leads[message])
    return series, note


def count_lost_writes(hosts, series):
    """Count the acknowledged writes that are missing from the last server to become master."""
    promoted = any(value == "master" for _, value in series["role@web2"])
    acked = {
        line
        for name in WEB
        for file in hosts[name].dir.glob("acked-*")
        for line in file.read_text().split()
    }
    time.sleep(0.3)
    master = hosts["web2" if promoted else "web1"]
    return len(acked - set(master.run("timeout 5 redis-cli smembers writes").split()))


def run_trial(scenario, root):
    design = load_design(scenario)
    nodes = ("web1", "web2", "n1", "n2", "n3")
    hosts = {name: Host(name, f"192.0.2.{11 + n}/24", root) for n, name in enumerate(nodes)}
    servers = [hosts[name] for name in nodes[2:]]
    connect(list(hosts.values()))
    sentinel = design["sentinel"]["cache"]
    redis = threading.Thread(target=start_redis, args=(dict(hosts), sentinel))
    redis.start()
    # Agents start at random times, so that their periodic jobs are out of phase.
    began = time.time()
    for after, name in sorted((random.uniform(0, scenario["stagger"]), name) for name in nodes):
        time.sleep(max(0, began + after - time.time()))
        config = json.dumps(consul_config(hosts[name], servers, design["consul"]))
        file = hosts[name].write("consul.json", config)
        hosts[name].start("consul", ["consul", "agent", "-config-file", file])
    redis.join()
    wait_for(lambda: find_leader(servers), 60, "no leader")
    template = f"{HERE}/hosts.ctmpl:/etc/hosts:{HERE}/restart-dnsmasq.sh"
    for name in WEB:
        command = ["consul-template", "-consul-addr", "127.0.0.1:8500", "-template", template]
        hosts[name].start("consul-template", command)
        hosts[name].start("probe", [sys.executable, "-IS", str(HERE / "probe.py"), name])
    wait_for(lambda: is_steady(hosts, sentinel["processes"]), 90, "no steady state")
    time.sleep(random.uniform(2, 2 + scenario["rest"]))

    # The servers get the design's names only now, so that a scenario can choose the leader.
    leader, names = find_leader(servers), random.sample(design["consul"]["servers"], 3)
    if "leader" in scenario:
        names.sort(key=lambda name: name != scenario["leader"])
    hosts = {name: hosts[name] for name in WEB}
    hosts |= zip(names, sorted(servers, key=lambda host: host.name != leader))
    steps, first = schedule_steps(scenario["faults"], hosts, design["hosts"])
    end = scenario["until"] - first
    steady = is_steady(hosts, sentinel["processes"])

    fault_at, lag, ended = time.time(), 0.0, {}
    watched = {f"template@{name}": hosts[name].programs["consul-template"] for name in WEB}
    watched |= {f"agent@{name}": host.programs["consul"] for name, host in hosts.items()}
    while (now := time.time()) < fault_at + end:
        due = min([now + 0.1] + [fault_at + at for at, _ in steps[:1]])
        time.sleep(max(0, due - now))
        while steps and fault_at + steps[0][0] <= time.time():
            steps.pop(0)[1]()
        lag = max(lag, time.time() - due)
        for name, program in watched.items():
            if name not in ended and program.poll() is not None:
                ended[name] = time.time()

    time.sleep(1.2)  # The last DNS queries may take 1 s.
    series, note = collect_series(hosts, servers, fault_at)
    for name in watched:
        note(name, began, "up")
        if name in ended:
            note(name, ended[name], "ended")
    return {
        "series": {name: sorted(changes, key=lambda one: one[0]) for name, changes in series.items()},
        "lost": count_lost_writes(hosts, series),
        "end": end,
        "lag": round(lag, 3),
        "steady": steady,
        "fault_at": fault_at,
        "nodes": {name: host.name for name, host in hosts.items()},
    }


def main():
    scenario = yaml.safe_load(Path(sys.argv[1]).read_text())[sys.argv[2]]
    enter_namespaces(scenario["until"] + 200)
    out = Path(sys.argv[3]).resolve()
    root = out / "memory"
    root.mkdir(parents=True)
    run(["mount", "-t", "tmpfs", "tmpfs", str(root)])
    try:
        found = run_trial(scenario, root)
        (out / "timeline.json").write_text(json.dumps({"scenario": sys.argv[2]} | found))
    finally:
        for log in root.glob("*/*.log"):
            shutil.copy(log, out / f"{log.parent.name}-{log.name}")
        subprocess.run(["umount", "-l", str(root)], check=False)
        root.rmdir()


if __name__ == "__main__":
    main()
