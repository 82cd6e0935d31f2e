#!/usr/bin/env python3
"""Measure restarts of Redis after a failover, for one way to start it. Prints one CSV row.

    unshare --net --mount lab.py --start flags --scenario new-master

Run it as root, on Debian 12 with redis-server. Runs can be parallel. Each host is a network
namespace on one bridge; the client is in the namespace that `unshare` made.
"""

import argparse
import json
import os
import shlex
import socket
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack
from pathlib import Path

HOSTS = {"r1": "192.0.2.11", "r2": "192.0.2.12", "r3": "192.0.2.13"}
STARTS = ("flags", "flag-and-file", "read-only", "mounted-file", "writable", "asks-sentinel")
# Seconds, action and hosts. The last fault is the one that is measured.
SCENARIOS = {
    "new-master": [
        (10, "kill", "r1"),
        (50, "start", "r1"),
        (90, "kill", "r2"),
        (91, "start", "r2"),
    ],
    "all": [(10, "kill", "r1"), (50, "kill", "r2 r3"), (52, "start", "r1 r2 r3")],
}
OBSERVED_S, WRITES_PER_S = 70, 10
ASK_SENTINEL = """master=$(redis-cli -h {own} -p 26379 sentinel get-master-addr-by-name cache | head -1)
[ "$master" = {own} ] || role="--replicaof $master 6379"
exec {command} $role"""


def sh(command: str) -> str:
    return subprocess.run(command.split(), text=True, check=True, capture_output=True).stdout


def require_namespaces() -> None:
    links = [link["ifname"] for link in json.loads(sh("ip -json link"))]
    is_private = all(
        Path(f"/proc/self/ns/{kind}").readlink()
        != Path(f"/proc/{os.getppid()}/ns/{kind}").readlink()
        for kind in ("net", "mnt")
    )
    if links != ["lo"] or not is_private:
        sys.exit("run this in new namespaces: unshare --net --mount lab.py ...")


class Connection:
    """A Redis connection with timeouts of 1 s. An error reply raises OSError."""

    def __init__(self, address: str, port: int = 6379) -> None:
        self.file = socket.create_connection((address, port), 1).makefile("rw", newline="\r\n")

    def call(self, command: str):
        self.file.write(f"{command}\n")
        self.file.flush()
        return self.read()

    def read(self):
        line = self.file.readline().strip()
        if not line or line[0] == "-":
            raise OSError(line)
        if line[0] == "*":
            return [self.read() for _ in range(int(line[1:]))]
        return self.file.readline().strip() if line[0] == "$" else line[1:]


def find_master() -> str:
    return Connection(HOSTS["r1"], 26379).call("SENTINEL get-master-addr-by-name cache")[0]


class Host:
    """A network namespace with a Redis server and a Sentinel."""

    def __init__(self, name: str, start: str, root: Path, stack: ExitStack) -> None:
        self.name, self.address, self.stack = name, HOSTS[name], stack
        self.directory = root / name
        (self.directory / "conf").mkdir(parents=True)
        self.holder = self.spawn(["unshare", "--net", "sleep", "infinity"])
        own = Path("/proc/self/ns/net").readlink()
        while Path(f"/proc/{self.holder.pid}/ns/net").readlink() == own:
            time.sleep(0.05)

        self.enter = f"nsenter --net --target {self.holder.pid}"
        sh(f"ip link add {name} type veth peer name eth0 netns {self.holder.pid}")
        sh(f"ip link set {name} master lan up")
        sh(f"{self.enter} ip address add {self.address}/24 dev eth0")
        sh(f"{self.enter} ip link set eth0 up")
        sh(f"{self.enter} ip link set lo up")
        self.command = self.prepare(start)

    def spawn(self, command: list[str]) -> subprocess.Popen:
        log = self.stack.enter_context((self.directory / "log").open("a"))
        process = subprocess.Popen(command, stdout=log, cwd=self.directory)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def prepare(self, start: str) -> str:
        """Write the server's file, and return the shell command that starts it."""
        options = ["protected-mode no", "appendonly yes", "min-replicas-to-write 1"]
        options.append(f"replica-priority {10 if self.name == 'r2' else 100}")
        role = [] if self.name == "r1" else [f"replicaof {HOSTS['r1']} 6379"]
        flags = " ".join(f"--{line}" for line in options)
        role_flag = "".join(f"--{line}" for line in role)
        if start == "flags":
            return f"exec redis-server {flags} {role_flag}"
        if start == "asks-sentinel":
            return ASK_SENTINEL.format(own=self.address, command=f"redis-server {flags}")

        file = self.directory / "conf/redis.conf"
        if start == "flag-and-file":
            file.write_text("\n".join([*options, ""]))
            return f"exec redis-server {file} {role_flag}"

        file.write_text("\n".join([*options, *role, ""]))
        if start != "writable":
            target, mode = (file.parent, "ro") if start == "read-only" else (file, "rw")
            sh(f"mount --bind -o {mode} {target} {target}")
            self.stack.callback(sh, f"umount {target}")
        return f"exec redis-server {file}"

    def start_sentinel(self) -> None:
        file = self.directory / "sentinel.conf"
        file.write_text(
            f"sentinel monitor cache {HOSTS['r1']} 6379 2\n"
            "sentinel down-after-milliseconds cache 5000\n"
        )
        self.spawn(shlex.split(f"{self.enter} redis-server {file} --sentinel"))

    def start(self) -> None:
        self.server = self.spawn([*self.enter.split(), "sh", "-c", self.command])

    def kill(self) -> None:
        self.server.kill()
        self.server.wait()


def write(results: list[tuple[float, bool]], done: threading.Event) -> None:
    """Add each write's index to a set, and record its time and success. Reconnect after errors."""
    master = None
    while not done.wait(1 / WRITES_PER_S):
        sent = time.monotonic()
        try:
            master = master or Connection(find_master())
            master.call(f"SADD writes {len(results)}")
        except OSError:
            master = None
        results.append((sent, master is not None))


def measure(start: str, scenario: str, stack: ExitStack) -> list[object]:
    sh("ip link add lan up type bridge")
    sh("ip address add 192.0.2.1/24 dev lan")
    root = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    hosts = {name: Host(name, start, root, stack) for name in HOSTS}
    for host in hosts.values():
        host.start_sentinel()
    time.sleep(2)
    for host in hosts.values():
        host.start()
    time.sleep(30)

    results, done = [], threading.Event()
    writer = threading.Thread(target=write, args=(results, done), daemon=True)
    writer.start()
    begin = time.monotonic()
    for at_s, action, names in SCENARIOS[scenario]:
        time.sleep(begin + at_s - time.monotonic())
        if action == "kill":
            last_fault = time.monotonic()
        for name in names.split():
            getattr(hosts[name], action)()
    time.sleep(last_fault + OBSERVED_S - time.monotonic())
    done.set()
    writer.join()

    steps = zip(results, results[1:], strict=False)
    down_s = sum(end - sent for (sent, ok), (end, _) in steps if not ok and end > last_fault)
    master = find_master()
    saved = {*map(int, Connection(master).call("SMEMBERS writes"))}
    lost = sum(ok and index not in saved for index, (_, ok) in enumerate(results))
    logs = "".join((host.directory / "log").read_text() for host in hosts.values())
    failovers = logs.count("+promoted-slave")
    return [start, scenario, f"{down_s:.1f}", lost, failovers, logs.count("+tilt")]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--start", choices=STARTS, required=True)
    parser.add_argument("--scenario", choices=SCENARIOS, required=True)
    arguments = parser.parse_args()
    require_namespaces()
    with ExitStack() as stack:
        print(*measure(arguments.start, arguments.scenario, stack), sep=",")
