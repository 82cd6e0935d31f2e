#!/usr/bin/env python3
"""Inject faults into real MariaDB Galera clusters, and record what their clients observe.

Each trial is saved as one JSON line with all observations; table.py converts these lines to CSV rows.

    lab.py --work FOLDER --side-by-side 4                     # as root; runs the whole plan
    lab.py --work FOLDER --only default/killed/3              # repeats one trial with the same random seed
"""

import argparse
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "mysql-group"))
from common import HOSTS, NODES, Site, ask, connect, main, parse_duration_s, sh  # noqa: E402

SETTINGS = {
    "default": "",
    "patient": ";evs.suspect_timeout=PT8S;evs.inactive_timeout=PT24S",
    "inactive-30": ";evs.inactive_timeout=PT30S",
    "suspect-10": ";evs.suspect_timeout=PT10S;evs.inactive_timeout=PT20S",
    "suspect-7": ";evs.suspect_timeout=PT7S",
    "suspect-4": ";evs.suspect_timeout=PT4S",
}
FAULTS = {
    "control": "no fault, for 20 s",
    "killed": "SIGKILL to the node that HAProxy uses, which stays down until writes resume",
    "killed-Ns": "the same, but restarted after N s; the package's unit waits 5 s",
    "host-silent": "that node's host is isolated for 30 s",
    "partition": "that node is partitioned from the other two for 30 s; HAProxy reaches all nodes",
    "hung-Ns": "SIGSTOP to that node, SIGCONT after N s",
    "pair-started": "SIGTERM to that node and another one, then both start simultaneously",
    "two-silent": "the hosts of the other two nodes are isolated for 30 s",
    "two-killed": "SIGKILL to the two others; after 20 s an operator sets pc.bootstrap on the last one",
    "all-killed": "SIGKILL to all, restarted after 5 s",
    "all-killed-one-lost": "the same, but only two start; after 30 s an operator bootstraps the one with the last write",
    "all-stopped": "SIGTERM to all, one after the other, and started again; after 30 s an operator bootstraps the last",
    "stopped": "SIGTERM to the node that HAProxy uses, as systemctl stop does",
    "rolling": "rolling restart with SIGTERM, HAProxy's node last, waiting for a healthy cluster each time",
}
PLAN = {f"default/{fault}": trials for fault, trials in {
    "control": 2, "killed": 10, "killed-5s": 6, "host-silent": 10, "partition": 6, "hung-3s": 8, "hung-8s": 8,
    "hung-20s": 8, "two-silent": 4, "two-killed": 4, "all-killed": 8, "all-killed-one-lost": 4, "all-stopped": 4,
    "stopped": 8, "rolling": 4,
}.items()}  # fmt: skip

CONFIG = """[mysqld]
datadir={folder}/{node}
socket={folder}/{node}.sock
pid_file={folder}/{node}.pid
log_error={folder}/{node}.log
bind_address=0.0.0.0
skip_name_resolve=ON
server_id={number}
binlog_format=ROW
innodb_autoinc_lock_mode=2
innodb_buffer_pool_size=64M
innodb_log_file_size=32M
wsrep_on=ON
wsrep_provider=/usr/lib/galera/libgalera_smm.so
wsrep_provider_options=gcache.size=32M
wsrep_cluster_name=lab
wsrep_cluster_address=gcomm://10.77.0.1,10.77.0.2,10.77.0.3
wsrep_node_address={address}
wsrep_node_name={node}
wsrep_sst_method=rsync
"""
INIT_SQL = """FLUSH PRIVILEGES;
CREATE USER lab@'%' IDENTIFIED BY '';
GRANT ALL ON *.* TO lab@'%' WITH GRANT OPTION;
CREATE DATABASE lab;
CREATE TABLE lab.written (trial INT, client VARCHAR(9), n INT, PRIMARY KEY (trial, client, n)) ENGINE=InnoDB;
"""
STATUS = """SHOW GLOBAL STATUS WHERE Variable_name IN
('wsrep_cluster_size', 'wsrep_cluster_status', 'wsrep_local_state_comment', 'wsrep_ready')"""
HEALTHY_VIEW = "3 Primary Synced ON"


class Cluster(Site):
    backup = " backup"
    trial_durations_s = {"all-killed-one-lost": 120, "all-stopped": 120, "rolling": 90}

    # --- servers

    @staticmethod
    def prepare(args: argparse.Namespace) -> None:
        """Create the template data directory that every node copies."""
        template = args.work / "template"
        if not template.exists():
            alone = "unshare -n"
            words = f"""{alone} mariadb-install-db --no-defaults --user=root --datadir={template} --skip-test-db
                --auth-root-authentication-method=normal --innodb-log-file-size=32M"""
            subprocess.run(words.split(), check=True, capture_output=True)
            words = f"{alone} mariadbd --no-defaults --bootstrap --user=root --datadir={template}"
            subprocess.run([*words.split(), "--innodb-log-file-size=32M"], input=INIT_SQL, text=True, check=True,
                           capture_output=True)  # fmt: skip

    def build(self) -> None:
        self.lines: list[tuple] = []  # time, node, log line; Galera's own timestamps have only whole seconds
        for number, node in enumerate(NODES, 1):
            subprocess.run(["cp", "-r", self.args.work / "template", self.work / node], check=True)
            text = CONFIG.format(folder=self.work, node=node, address=HOSTS[node], number=number)
            (self.work / f"{node}.cnf").write_text(text)
            (self.work / f"{node}.log").touch()
            sh(f"chown -R {self.user}: {self.work}")
            self.threads += [self.thread(node, self.watch, node), self.thread(node, self.follow, node)]
        self.start("a", "--wsrep-new-cluster")
        for size, node in enumerate(NODES[1:], 1):
            before = NODES[size - 1]
            if not self.wait_until(lambda view=f"{size} Primary Synced ON", node=before: self.views.get(node) == view, 60):
                raise TimeoutError(f"{before} did not start")
            self.start(node)
        self.threads.append(self.thread("k", self.monitor_timer_lag))
        self.start_proxy()

    def start(self, node: str, *options: str) -> None:
        """Start a node as the package's systemd unit does: recover its last position, then start from there."""
        self.launch(node, self.recover(node), *options)

    def start_together(self, *nodes: str) -> None:
        for node, position in [(node, self.recover(node)) for node in nodes]:
            self.launch(node, position)

    def launch(self, node: str, position: str, *options: str) -> None:
        words = ["mariadbd", f"--defaults-file={self.work}/{node}.cnf"]
        self.processes[node] = self.spawn(node, [*words, f"--wsrep-start-position={position}", *options], f"{node}.out")

    def recover(self, node: str) -> str:
        log = self.work / f"{node}.recover"
        log.unlink(missing_ok=True)
        words = ["mariadbd", f"--defaults-file={self.work}/{node}.cnf", "--wsrep-recover", "--disable-log-error"]
        self.spawn(node, words, log.name).wait()
        return re.search(r"WSREP: Recovered position: (\S+)", log.read_text())[1]

    def follow(self, node: str) -> None:
        with open(self.work / f"{node}.log", errors="replace") as file:
            while not self.is_finished:
                for line in file.read().splitlines():
                    if "WSREP" in line:
                        self.lines.append((round(time.time(), 3), node, line[:300]))
                time.sleep(0.05)

    def reset_record(self) -> None:
        super().reset_record()
        self.lines = []

    def configure(self, setting: str) -> None:
        """Restart each node with new provider options; evs.install_timeout is derived only at startup."""
        for node in NODES:
            path = self.work / f"{node}.cnf"
            text = re.sub("(gcache.size=32M).*", rf"\1{SETTINGS[setting]}", path.read_text())
            if text != path.read_text():
                self.wait_until(self.is_cluster_healthy, 90, steady=1)
                path.write_text(text)
                self.stop(node)
                self.start(node)

    def run_sql(self, node: str, command: str) -> tuple:
        link = connect(HOSTS[node], patience=30)
        try:
            return ask(link, command)
        finally:
            link.close()

    # --- server status

    def view(self, link: object) -> str:
        """Return a node's cluster size, quorum status, state and readiness, such as "3 Primary Synced ON"."""
        return " ".join(value for _, value in sorted(ask(link, STATUS)))

    def is_writable(self, link: object) -> bool:
        rows = ask(link, "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready', 'wsrep_local_state')")
        return dict(rows) == {"wsrep_ready": "ON", "wsrep_local_state": "4"}

    def is_cluster_healthy(self) -> bool:
        return all(self.views.get(node) == HEALTHY_VIEW for node in NODES)

    def get_expected_backends(self) -> set[str]:
        """Return the servers that HAProxy should mark UP, including backups."""
        return set(NODES)

    def clients(self, fault: str, record: dict) -> dict[str, tuple]:
        """Return the clients: one on each host that uses only the local server, and one behind HAProxy."""
        others = ["b", "c"]
        self.random.shuffle(others)
        record["nodes"] = ["a", *others]
        local = {node: (node, lambda node=node: (HOSTS[node], 3306)) for node in NODES}
        return local | {"proxy": ("k", lambda: ("127.0.0.1", 3307))}

    # --- faults

    def inject_fault(self, fault: str, record: dict) -> None:
        """Inject the fault and undo it; record when it took effect (``t0``) and when it ended (``undone``)."""
        old, second, third = record["nodes"]

        def wait(seconds: float) -> None:
            time.sleep(max(0, record["t0"] + seconds - time.time()))

        def has_failed_over() -> bool:
            return self.views[second].startswith("2 Primary") and self.are_writing(second, third, "proxy")

        def is_serving() -> bool:
            return self.is_cluster_healthy() and self.are_writing(*NODES, "proxy")

        if fault == "control":
            record["t0"] = time.time()
            wait(20)
        elif fault == "killed":
            record["t0"] = self.kill(old)
            self.wait_until(has_failed_over, 45, steady=2)
        elif fault.startswith("killed-"):
            record["t0"] = self.kill(old)
            wait(parse_duration_s(fault))
            self.start(old)
            record["undone"] = time.time()
            self.wait_until(is_serving, 90, steady=3)
        elif fault in ("host-silent", "partition", "two-silent"):
            if fault == "host-silent":
                record["t0"] = self.cut(old, second + third + "k")
            elif fault == "partition":
                record["t0"] = self.cut(old, second + third)
            else:
                record["t0"] = self.cut(second, third, old + "k")
            wait(30)
            record["undone"] = self.heal_partition()
            self.wait_until(is_serving, 90, steady=3)
        elif fault.startswith("hung"):
            self.processes[old].send_signal(signal.SIGSTOP)
            record["t0"] = time.time()
            wait(parse_duration_s(fault))
            self.processes[old].send_signal(signal.SIGCONT)
            record["undone"] = time.time()
            time.sleep(5)
            self.wait_until(is_serving, 60, steady=3)
        elif fault == "pair-started":
            record["t0"] = time.time()
            for node in (old, second):
                self.stop(node)
            self.start_together(old, second)
            record["undone"] = time.time()
            self.wait_until(is_serving, 90, steady=3)
        elif fault == "two-killed":
            record["t0"] = self.kill(second, third)
            wait(20)
            record["people"] = time.time()
            self.run_sql(old, "SET GLOBAL wsrep_provider_options='pc.bootstrap=YES'")
            self.wait_until(lambda: self.are_writing(old, "proxy"), 30, steady=3)
        elif fault.startswith("all"):
            if fault == "all-stopped":
                record["t0"] = time.time()
                for node in (second, third, old):
                    self.stop(node)
                record["stopped"] = time.time()
            else:
                record["t0"] = self.kill(old, second, third)
                wait(5)
            back = [old, second] if fault.endswith("lost") else [old, second, third]
            for node in back:
                self.start(node)
            record["undone"] = time.time()
            if not self.wait_until(lambda: self.are_writing(*back, "proxy"), 30, steady=1):
                record["before_people"] = dict(self.views)
                self.restore(back, record)
            self.wait_until(lambda: self.are_writing(*back, "proxy"), 60, steady=3)
        elif fault == "stopped":
            record["t0"] = time.time()
            self.stop(old)
            record["stopped"] = time.time()
            self.wait_until(has_failed_over, 30, steady=3)
        elif fault == "rolling":
            record["t0"] = time.time()
            for node in (second, third, old):
                self.stop(node)
                self.start(node)
                self.wait_until(lambda: not self.is_cluster_healthy(), 5)
                if not self.wait_until(self.is_cluster_healthy, 90, steady=1):
                    raise TimeoutError(f"{node} did not come back")
            record["undone"] = time.time()
            self.wait_until(is_serving, 30, steady=3)

    def stop(self, node: str) -> None:
        process = self.processes.pop(node)
        process.terminate()
        process.wait(150)

    def restore(self, nodes: list[str], record: dict) -> None:
        """Recover from a lost quorum as an operator would: bootstrap from the node with the latest write."""
        record["people"] = time.time()
        self.kill(*(node for node in nodes if node in self.processes))
        at = {node: self.recover(node) for node in nodes}
        record["positions"] = at
        record["grastate"] = {node: (self.work / node / "grastate.dat").read_text() for node in nodes}
        best = max(nodes, key=lambda node: int(at[node].split(":")[1]))
        state = self.work / best / "grastate.dat"
        state.write_text(state.read_text().replace("safe_to_bootstrap: 0", "safe_to_bootstrap: 1"))
        self.start(best, "--wsrep-new-cluster")
        self.wait_until(lambda: "Primary Synced ON" in self.views[best], 30)
        for node in nodes:
            if node != best:
                self.start(node)

    def repair(self, fault: str, record: dict) -> None:
        """Restart the nodes that the trial left down."""
        record["left"] = dict(self.views)
        record["lines"] = list(self.lines)
        missing = [node for node in NODES if node not in self.processes or self.processes[node].poll() is not None]
        if missing:
            record["restarted"] = time.time()
            for node in missing:
                self.start(node)


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add no options beyond those of common.py."""


if __name__ == "__main__":
    main(__doc__, Cluster, PLAN, FAULTS, add_options)
