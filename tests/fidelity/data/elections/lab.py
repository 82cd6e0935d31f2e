#!/usr/bin/env python3
"""Measure which of a near and a far replica Sentinel promotes. Prints one CSV row.

    unshare --net --pid --mount-proc --kill-child python3 lab.py --fault kill --rate 40

Run it as root, on Debian 12 with redis-server, vde-switch and vde-wirefilter. Each host is a
network namespace on one bridge. Every process ends with the PID namespace.
"""

import argparse
import json
import os
import random
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from statistics import median

HOSTS = {"first": "192.0.2.11", "near": "192.0.2.12", "far": "192.0.2.13"}
REPLICAS = ("near", "far")
DELAY_MS = 5
SENTINEL_PORT = 26379


def sh(script: str) -> str:
    return subprocess.check_output(["sh", "-ec", script], text=True)


def spawn(command: str) -> subprocess.Popen:
    quiet = subprocess.DEVNULL
    return subprocess.Popen(command.split(), stdin=subprocess.PIPE, stdout=quiet, stderr=quiet)


def require_namespaces() -> None:
    links = [link["ifname"] for link in json.loads(sh("ip -json link"))]
    if links != ["lo"] or os.getpid() != 1:
        sys.exit("run this in new namespaces; see --help")


class Connection:
    """A Redis connection for commands with one value as their reply."""

    def __init__(self, host: str, port: int = 6379) -> None:
        self.file = socket.create_connection((HOSTS[host], port), 1).makefile("rwb")

    def call(self, command: str) -> str:
        self.file.write(f"{command}\r\n".encode())
        self.file.flush()

        line = self.file.readline().decode().strip()
        if not line or line[0] == "-":
            raise OSError(line)
        return self.file.read(int(line[1:]) + 2).decode() if line[0] == "$" else line[1:]

    def info(self) -> dict[str, str]:
        return dict(line.split(":", 1) for line in self.call("INFO").splitlines() if ":" in line)


def wait_for(condition: Callable[[], object]) -> None:
    for _ in range(200):
        with suppress(OSError):
            if condition():
                return
        time.sleep(0.3)
    sys.exit("timed out")


def build_network() -> subprocess.Popen:
    """Connect the hosts, and return the process that delays the far one's packets."""
    sh("""mount -t tmpfs lab /run
        ip link add east address 02:00:00:00:00:01 up type bridge; ip link add west up type bridge
        ip address add 192.0.2.1/24 dev east""")
    for host, address in HOSTS.items():
        sh(f"""mkdir /run/{host}; ip netns add {host}
            ip link add {host} type veth peer name eth0 netns {host}
            ip link set {host} master {"west" if host == "far" else "east"} up
            ip -n {host} address add {address}/24 dev eth0
            ip -n {host} link set eth0 up; ip -n {host} link set lo up""")

    for site in ("east", "west"):
        sh(f"ip tuntap add tap-{site} mode tap; ip link set tap-{site} master {site} up")
    spawn("vde_switch --daemon --hub --tap tap-west --sock /run/hub").wait()
    wait_for(Path("/run/hub/ctl").exists)
    return spawn(f"wirefilter -v /run/hub:tap://tap-east -d {DELAY_MS}")


def start_server(host: str) -> subprocess.Popen:
    options = f"--dir /run/{host} --protected-mode no --repl-diskless-sync no"
    if host in REPLICAS:
        options += f" --replicaof {HOSTS['first']} 6379"
    return spawn(f"ip netns exec {host} redis-server {options}")


def start_sentinel(host: str) -> None:
    file = Path(f"/run/{host}/sentinel.conf")
    file.write_text(
        f"sentinel monitor cache {HOSTS['first']} 6379 2\n"
        "sentinel down-after-milliseconds cache 2000\n"
        "sentinel failover-timeout cache 5000\n"
    )
    spawn(f"ip netns exec {host} redis-server {file} --sentinel")


def knows_everyone(host: str) -> bool:
    return "slaves=2,sentinels=3" in Connection(host, SENTINEL_PORT).info()["master0"]


def write(rate_per_s: int, acknowledged: list[float]) -> None:
    """Increment a counter at a fixed rate until the first error, and record each reply's time."""
    master = Connection("first")
    begin = time.monotonic()
    with suppress(OSError):
        while True:
            time.sleep(max(0, begin + len(acknowledged) / rate_per_s - time.monotonic()))
            master.call("INCR writes")
            acknowledged.append(time.monotonic())


def time_ping_ms(connection: Connection) -> float:
    sent = time.monotonic()
    connection.call("PING")
    return 1000 * (time.monotonic() - sent)


def measure(fault: str, rate_per_s: int) -> list[object]:
    delay = build_network()
    servers = {host: start_server(host) for host in HOSTS}
    wait_for(lambda: Connection("first").call("INFO replication").count("state=online") == 2)
    for host in HOSTS:
        start_sentinel(host)
    wait_for(lambda: all(map(knows_everyone, HOSTS)))

    replicas = {host: Connection(host) for host in REPLICAS}
    acknowledged: list[float] = []
    threading.Thread(target=write, args=(rate_per_s, acknowledged), daemon=True).start()
    round_trip_ms = median(time_ping_ms(replicas["far"]) for _ in range(9))
    time.sleep(1 + random.random())

    if fault == "down":
        sh("ip link set first nomaster")
    servers["first"].kill()

    time.sleep(0.6)  # The last packets have arrived, and no Sentinel has acted yet.
    infos = {host: replica.info() for host, replica in replicas.items()}
    counts = {host: int(replica.call("GET writes")) for host, replica in replicas.items()}
    lead_bytes = int(infos["near"]["slave_repl_offset"]) - int(infos["far"]["slave_repl_offset"])
    lower_run_id = min(REPLICAS, key=lambda host: infos[host]["run_id"])

    def find_masters() -> list[str]:
        return [host for host in REPLICAS if Connection(host).info()["role"] == "master"]

    wait_for(find_masters)
    (promoted,) = find_masters()
    delay.kill()

    achieved_per_s = sum(at > acknowledged[-1] - 1 for at in acknowledged)
    lost = max(0, len(acknowledged) - counts[promoted])
    setup = [fault, rate_per_s, achieved_per_s, f"{round_trip_ms:.1f}"]
    return [*setup, lead_bytes, counts["near"] - counts["far"], lower_run_id, promoted, lost]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--fault", choices=("kill", "down"), required=True)
    parser.add_argument("--rate", type=int, required=True, help="writes per second")
    arguments = parser.parse_args()
    require_namespaces()
    print(*measure(arguments.fault, arguments.rate), sep=",")
