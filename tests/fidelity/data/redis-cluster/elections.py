"""Repeatedly kill several masters of a real Redis Cluster at once, and record the resulting elections.

All nodes listen on loopback, in a network namespace that this script creates for itself.
"""

import argparse
import csv
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

FIRST_PORT = 7000
LINE = re.compile(r"\d+:\w (\d+ \w+ \d+ [\d:]+)(\.\d+) . (.*)")
COLUMNS = ("version", "timeout", "masters", "killed", "trial", "shard", "fail_s", "delay_ms", "started_s", "epoch", "won_s")


def nodes_conf(myself: int, masters: int, killed: int) -> str:
    """Return a node's nodes.conf: all masters, then the replicas of the masters that will be killed."""
    lines = []
    for node in range(masters + killed):
        own = "myself," if node == myself else ""
        role = f"{own}master -" if node < masters else f"{own}slave {node - masters + 1:040x}"
        slots = "" if node >= masters else f" {16384 * node // masters}-{16384 * (node + 1) // masters - 1}"
        port, epoch = FIRST_PORT + node, (node if node < masters else node - masters) + 1
        lines.append(f"{node + 1:040x} 127.0.0.1:{port}@{port + 10000} {role} 0 0 {epoch} connected{slots}")
    return "\n".join([*lines, f"vars currentEpoch {masters} lastVoteEpoch 0", ""])


def start_node(server: str, folder: Path, node: int, conf: str, timeout: int) -> subprocess.Popen:
    """Start a node that is preconfigured with all the others."""
    folder.mkdir(parents=True)
    (folder / "nodes.conf").write_text(conf)
    options = {
        "port": FIRST_PORT + node, "bind": "127.0.0.1", "dir": folder, "logfile": "log", "save": "",
        "cluster-enabled": "yes", "cluster-node-timeout": timeout, "cluster-config-file": "nodes.conf",
        "repl-diskless-sync": "yes", "repl-diskless-sync-delay": 0,
    }  # fmt: skip
    words = [word for key, value in options.items() for word in (f"--{key}", str(value))]
    return subprocess.Popen([server, *words], stdout=subprocess.DEVNULL)


def enter_own_network() -> None:
    """Re-execute this script in a new network namespace, unless only loopback is present."""
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        words = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
        os.execvp(words[0], words)


def read_events(log: Path) -> list[tuple[float, str]]:
    """Return a node's log as (time, message) pairs."""
    found = (LINE.match(line) for line in log.read_text(errors="replace").splitlines())
    return [
        (time.mktime(time.strptime(one[1], "%d %b %Y %H:%M:%S")) + float(one[2]), one[3]) for one in found if one
    ]


def wait_until(condition, seconds: float) -> bool:
    """Wait until a condition is true; return False on timeout."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if condition():
            return True
        time.sleep(0.1)
    return False


def run_trial(args: argparse.Namespace, number: int) -> list[dict]:
    """Start a fresh cluster, kill some masters, and wait until each has been replaced."""
    timeout = args.timeout / 1000
    shutil.rmtree(args.work, ignore_errors=True)
    folders = [args.work / str(node) for node in range(args.masters + args.killed)]
    logs = [folder / "log" for folder in folders]
    processes = []
    try:
        for node, folder in enumerate(folders):
            conf = nodes_conf(node, args.masters, args.killed)
            processes.append(start_node(args.server, folder, node, conf, args.timeout))
            time.sleep(0.013)  # keep the nodes' timers out of phase

        def all_logged(words: str, which: list[Path]) -> bool:
            return all(words in log.read_text(errors="replace") for log in which if log.exists())

        replicas = logs[args.masters :]
        if not wait_until(lambda: all_logged("Cluster state changed: ok", logs) and all_logged("Finished with success", replicas), 20):
            raise TimeoutError("the cluster did not become healthy")
        time.sleep(1.5 * timeout)
        if any("FAIL" in text or "failing" in text for log in logs for _, text in read_events(log)):
            raise TimeoutError("a node was suspected before the fault")
        at = time.time()
        for process in processes[: args.killed]:
            process.send_signal(signal.SIGKILL)
        wait_until(lambda: all_logged("Failover election won", replicas), 8 * timeout + 4)
        return [row | {"trial": number} for log in replicas for row in parse_elections(log, at, replicas.index(log) + 1)]
    finally:
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()


def parse_elections(log: Path, at: float, shard: int) -> list[dict]:
    """Return each election that a replica started, with times in seconds since the masters were killed."""
    rows: list[dict] = []
    fail, delay = "", ""
    for when, text in read_events(log):
        since = round(when - at, 3)
        if f"{shard:040x}" in text and ("FAIL message" in text or "as failing" in text):
            fail = since
        elif found := re.match(r"Start of election delayed for (\d+)", text):
            delay = found[1]
        elif found := re.match(r"Starting a failover election for epoch (\d+)", text):
            rows.append({"shard": shard, "fail_s": fail, "delay_ms": delay, "started_s": since, "epoch": found[1]})
        elif text.startswith("Failover election won") and rows:
            rows[-1]["won_s"] = since
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default="redis-server")
    parser.add_argument("--work", type=Path, required=True, help="a scratch directory; its contents are deleted")
    parser.add_argument("--out", type=Path, required=True, help="the CSV file to append to")
    parser.add_argument("--masters", type=int, default=30)
    parser.add_argument("--killed", type=int, default=10)
    parser.add_argument("--timeout", type=int, default=2000, help="cluster-node-timeout, ms")
    parser.add_argument("--seconds", type=float, default=300, help="start no new trial after this many seconds")
    args = parser.parse_args()
    enter_own_network()
    text = subprocess.run([args.server, "--version"], capture_output=True, text=True, check=True).stdout
    about = {"version": re.search(r"v=([\d.]+)", text)[1]}
    about |= {key: getattr(args, key) for key in ("timeout", "masters", "killed")}
    is_new, end, number = not args.out.exists(), time.monotonic() + args.seconds, 0
    with args.out.open("a", newline="", encoding="utf-8") as file:
        table = csv.DictWriter(file, COLUMNS, restval="")
        if is_new:
            table.writeheader()
        while time.monotonic() < end:
            number += 1
            try:
                rows = run_trial(args, number)
            except TimeoutError as error:
                print(number, error, flush=True)
                continue
            table.writerows(about | row for row in rows)
            file.flush()
            late = sum(row.get("won_s", "") == "" for row in rows)
            print(number, "elections:", len(rows), "lost:", late, flush=True)


if __name__ == "__main__":
    main()
