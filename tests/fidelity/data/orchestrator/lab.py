#!/usr/bin/env python3
"""Inject faults into real MySQL sources that a real Orchestrator manages, and record what clients observe.

Each trial is saved as one JSON line with all observations; table.py converts these lines to CSV rows.

    lab.py --work FOLDER --mysql PREFIX --orchestrator PROGRAM --side-by-side 3     # as root; runs the whole plan
    lab.py ... --only default/killed/3                                              # repeats one trial
"""

import argparse
import contextlib
import json
import shutil
import signal
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import pymysql

sys.path.append(str(Path(__file__).resolve().parent.parent / "mysql-group"))
from common import CONNECTION_ERRORS, HOSTS, NODES, Site, ask, connect, main, sh  # noqa: E402

SETTINGS = {  # replica_net_timeout, SOURCE_CONNECT_RETRY, and the variant
    "default": (60, 60, ""),
    "quick": (4, 1, ""),  # as Orchestrator's docs advise
    "lag-query": (60, 60, "lag"),
    "raft": (4, 1, "raft"),  # an Orchestrator on each server's host; the one on the source's host is the leader
    "writable": (4, 1, "writable"),  # RecoverNonWriteableMaster
    "tuned": (10, 60, "poll"),  # InstancePollSeconds 2
    "semi-sync": (4, 1, "semi-sync"),
    "no-relay": (4, 1, "no-relay"),  # log_replica_updates = OFF
    "raft-slow-hook": (4, 1, "raft"),  # PreFailoverProcesses takes 5 s
}
FAULTS = {
    "killed": "SIGKILL to the source, which stays down until writes resume",
    "host-silent": "the source's host is isolated until writes resume",
    "hung": "SIGSTOP to the source; SIGCONT 5 s after writes resume",
    "partition": "the source is partitioned from its replicas for 30 s; Orchestrator and clients reach all",
    "unwatched": "Orchestrator and clients cannot reach the source for 30 s; its replicas can",
    "killed-twice": "SIGKILL to the source, then to the new source 10 s after writes resume; observed for 30 s",
    "with-replica": "the hosts of the source and of one replica are isolated",
    "read-only": "SET GLOBAL read_only = 1 at the source, as after its restart",
    "takeover": "graceful-master-takeover-auto",
    "killed-then-read-only": "SIGKILL to the source, and read_only = 1 at the new one; acknowledged after 30 s",
    "read-only-then-killed": "read_only = 1 at the source, then SIGKILL once it is writable; acknowledged after 30 s",
    "leader-killed": "SIGKILL to the source, and to the Raft leader in its hook; acknowledged after 30 s",
}
PLAN = {
    "default/killed": 8, "default/host-silent": 5, "default/hung": 3, "quick/killed": 4, "quick/host-silent": 8,
    "quick/hung": 5, "quick/partition": 2, "quick/unwatched": 2, "quick/killed-twice": 2, "quick/with-replica": 4,
    "quick/takeover": 4, "lag-query/host-silent": 5, "raft/killed": 4, "raft/host-silent": 5,
    "semi-sync/killed": 3, "semi-sync/partition": 3, "writable/read-only": 3,
    "tuned/host-silent": 3, "writable/killed-then-read-only": 2, "writable/read-only-then-killed": 2,
    "no-relay/killed": 2, "raft-slow-hook/leader-killed": 2,
}  # fmt: skip

CONFIG = """[mysqld]
datadir={folder}/{node}
socket={folder}/{node}.sock
pid_file={folder}/{node}.pid
log_error={folder}/{node}.log
mysqlx=OFF
skip_name_resolve=ON
report_host={address}
server_id={number}
gtid_mode=ON
enforce_gtid_consistency=ON
read_only=ON
innodb_buffer_pool_size=64M
innodb_redo_log_capacity=32M
table_open_cache=400
table_definition_cache=400
performance_schema_digests_size=200
plugin_load_add=semisync_source.so;semisync_replica.so
"""
INIT_SQL = """CREATE USER admin@'%' IDENTIFIED BY '';
GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION;
CREATE DATABASE lab;
CREATE USER lab@'%' IDENTIFIED BY '';
GRANT ALL ON lab.* TO lab@'%';
GRANT REPLICATION CLIENT ON *.* TO lab@'%';
CREATE TABLE lab.written (trial INT, client VARCHAR(9), n INT, PRIMARY KEY (trial, client, n));
CREATE TABLE lab.heartbeat (id INT PRIMARY KEY, ts DATETIME(3));
INSERT INTO lab.heartbeat VALUES (1, NOW(3));
"""
ORCHESTRATOR = {
    "BackendDB": "sqlite", "MySQLTopologyUser": "admin", "MySQLTopologyPassword": "",
    "MySQLTopologyUseMixedTLS": False, "HostnameResolveMethod": "none", "MySQLHostnameResolveMethod": "@@report_host",
    "DiscoverByShowSlaveHosts": True, "DiscoverySeeds": [f"{HOSTS['a']}:3306"], "RecoverMasterClusterFilters": ["*"],
}  # fmt: skip
NAMES = {address: name for name, address in HOSTS.items()}


class Cluster(Site):
    poll_interval_s = 0.2
    relays = True
    trial_durations_s = {"host-silent": 120, "hung": 130, "killed-twice": 90}

    # --- servers

    @staticmethod
    def prepare(args: argparse.Namespace) -> None:
        """Create the template data directory that every node copies."""
        template = args.work / "template"
        if not template.exists():
            (args.work / "first.sql").write_text(INIT_SQL)
            words = f"""unshare -n {args.mysql}/bin/mysqld --no-defaults --initialize-insecure --user=root
                --datadir={template} --init-file={args.work}/first.sql --skip-log-bin --innodb-redo-log-capacity=32M
                --log-error={args.work}/template.log"""
            subprocess.run(words.split(), check=True)
            (template / "auto.cnf").unlink()

    def build(self) -> None:
        self.folders.insert(0, self.args.mysql)
        self.watchers: dict[str, subprocess.Popen] = {}
        for number, node in enumerate(NODES, 1):
            subprocess.run(["cp", "-r", self.args.work / "template", self.work / node], check=True)
            text = CONFIG.format(folder=self.work, node=node, address=HOSTS[node], number=number)
            (self.work / f"{node}.cnf").write_text(text)
            sh(f"chown -R {self.user}: {self.work}")
            self.start(node)
            self.threads.append(self.thread(node, self.watch, node))
        self.threads.append(self.thread("k", self.monitor_timer_lag))
        self.start_proxy()

    def start(self, node: str) -> None:
        words = [f"{self.args.mysql}/bin/mysqld", f"--defaults-file={self.work}/{node}.cnf"]
        self.processes[node] = self.spawn(node, words, f"{node}.out")

    def run_sql(self, node: str, *commands: str) -> list:
        """Run SQL as the administrator, who, unlike the clients, is exempt from read_only."""
        link = pymysql.connect(host=HOSTS[node], user="admin", ssl_disabled=True, read_timeout=90, autocommit=True)
        try:
            return [ask(link, command) for command in commands]
        finally:
            link.close()

    def configure(self, setting: str) -> None:
        """Make host a the source again, and restart Orchestrator with an empty state."""
        timeout, retry, self.extra = SETTINGS[setting]
        self.hook_s = 5 if setting == "raft-slow-hook" else 0
        self.set_relaying(self.extra != "no-relay")
        if not self.wait_until(self.is_cluster_healthy, 90):
            raise TimeoutError("the servers did not start")
        semi_sync = int(self.extra == "semi-sync")
        for node in NODES:
            self.run_sql(
                node, "SET GLOBAL rpl_semi_sync_source_enabled = 0", "SET GLOBAL read_only = 1", "STOP REPLICA",
                "RESET REPLICA ALL",
            )  # fmt: skip
        for node in NODES:
            self.run_sql(
                node, "RESET BINARY LOGS AND GTIDS", f"SET PERSIST replica_net_timeout = {timeout}",
                f"SET GLOBAL rpl_semi_sync_source_enabled = {semi_sync}, rpl_semi_sync_replica_enabled = {semi_sync}",
            )  # fmt: skip
        for node in NODES[1:]:
            source = f"SOURCE_HOST='{HOSTS['a']}', SOURCE_USER='admin', SOURCE_AUTO_POSITION=1"
            self.run_sql(node, f"CHANGE REPLICATION SOURCE TO {source}, SOURCE_CONNECT_RETRY={retry}", "START REPLICA")
        # With semi-sync, a replica stalls for 10 s on its first transaction; trigger that before the trial.
        self.run_sql("a", "SET GLOBAL read_only = 0", "UPDATE lab.heartbeat SET ts = NOW(3)")
        self.beating = self.extra == "lag"
        if self.beating:
            self.thread("a", self.write_heartbeats)
        self.start_orchestrator()

    def set_relaying(self, wanted: bool) -> None:
        """Restart the servers with log_replica_updates on or off."""
        if wanted != self.relays:
            self.relays = wanted
            self.kill(*NODES)
            for node in NODES:
                with open(self.work / f"{node}.cnf", "a") as file:
                    file.write(f"log_replica_updates={int(wanted)}\n")
                self.start(node)
            time.sleep(1)

    def write_heartbeats(self) -> None:
        """Update the heartbeat row once a second, like pt-heartbeat --update."""
        with contextlib.suppress(*CONNECTION_ERRORS):
            link = connect(HOSTS["a"])
            while self.beating and not self.is_finished:
                ask(link, "UPDATE lab.heartbeat SET ts = NOW(3)")
                time.sleep(1)

    # --- Orchestrator

    def start_orchestrator(self) -> None:
        hosts = NODES if self.extra == "raft" else "k"
        (self.work / "hooks").unlink(missing_ok=True)
        for host in hosts:
            folder = self.work / f"orchestrator-{host}"
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            shutil.chown(folder, self.user)
            config = ORCHESTRATOR | {"SQLite3DataFile": f"{folder}/db"}
            for hook in ("OnFailureDetection", "PreFailover", "PostMasterFailover", "PostUnsuccessfulFailover"):
                config[f"{hook}Processes"] = [f"echo $EPOCHREALTIME {hook} {{failureType}} >> {self.work}/hooks"]
            if self.hook_s:
                config["PreFailoverProcesses"].append(f"sleep {self.hook_s}")
            if self.extra == "lag":
                config["ReplicationLagQuery"] = "SELECT TIMESTAMPDIFF(SECOND, ts, NOW(3)) FROM lab.heartbeat"
            if self.extra == "poll":
                config["InstancePollSeconds"] = 2
            if self.extra == "writable":
                config["RecoverNonWriteableMaster"] = True
            if self.extra == "raft":
                nodes = [HOSTS[node] for node in NODES]
                config |= {"RaftEnabled": True, "RaftDataDir": str(folder), "RaftBind": HOSTS[host], "RaftNodes": nodes}
            (folder / "conf.json").write_text(json.dumps(config))
            words = [self.args.orchestrator, "-verbose", "-config", folder / "conf.json", "http"]
            self.watchers[host] = self.spawn(host, words, f"orchestrator-{host}/log")
        begun = time.time()
        if self.extra == "raft" and not self.wait_until(self.ensure_a_leads, 60, steady=2):
            raise TimeoutError("host a did not become the Raft leader")
        if not self.wait_until(lambda: all(len(self.api(host, "all-instances") or ()) == 3 for host in hosts), 60):
            raise TimeoutError("Orchestrator did not find the servers")
        time.sleep(max(0, begun + 16 - time.time()) + self.random.uniform(0, 6))  # Orchestrator is idle for three polls

    def ensure_a_leads(self) -> bool:
        if self.api("a", "raft-state") == "Leader":
            return True
        for node in NODES[1:]:  # only the leader accepts this request
            self.api(node, f"raft-yield/{HOSTS['a']}:10008")
        time.sleep(2)
        return False

    def api(self, host: str, path: str) -> object:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with contextlib.suppress(OSError), direct.open(f"http://{HOSTS[host]}:3000/api/{path}", timeout=30) as answer:
            return json.load(answer)
        return None

    # --- server status

    def view(self, link: object) -> str:
        """Return a server's read-only state, its source and Replica_IO_Running, such as "read-only a Yes"."""
        role = "read-only" if ask(link, "SELECT @@read_only")[0][0] else "writable"
        return " ".join([role, *(f"{NAMES.get(row[1], row[1])} {row[10]}" for row in ask(link, "SHOW REPLICA STATUS"))])

    def is_writable(self, link: object) -> bool:
        return not ask(link, "SELECT @@read_only")[0][0]

    def is_cluster_healthy(self) -> bool:
        return all(str(self.views.get(node)).startswith(("read-only", "writable")) for node in NODES)

    def get_expected_backends(self) -> set[str]:
        return {"a"}

    def clients(self, fault: str, record: dict) -> dict[str, tuple]:
        return {"proxy": ("k", lambda: ("127.0.0.1", 3307))}

    # --- faults

    def inject_fault(self, fault: str, record: dict) -> None:
        """Inject the fault, and record the time at which it took effect as ``t0``."""

        def has_failed_over() -> bool:
            return self.are_writing("proxy") and (self.acks[-1][2] != "a" or fault == "read-only")

        if fault in ("killed-then-read-only", "read-only-then-killed", "leader-killed"):
            return self.inject_two_faults(fault, record)
        if fault.startswith("killed"):
            record["t0"] = self.kill("a")
        elif fault == "hung":
            self.processes["a"].send_signal(signal.SIGSTOP)
            record["t0"] = time.time()
        elif fault == "read-only":
            self.run_sql("a", "SET GLOBAL read_only = 1")
            record["t0"] = time.time()
            time.sleep(1)
        elif fault == "takeover":
            record["t0"] = time.time()
            self.api("k", f"graceful-master-takeover-auto/{HOSTS['a']}/3306/{HOSTS['b']}/3306")
        else:
            sides = {"host-silent": "a bck", "partition": "a bc", "unwatched": "a k", "with-replica": "a b ck"}
            record["t0"] = self.cut(*sides[fault].split())
        self.wait_until(has_failed_over, 30 if fault in ("partition", "unwatched") else 120, steady=3)
        if fault == "hung":
            time.sleep(2)
            self.processes["a"].send_signal(signal.SIGCONT)
            record["undone"] = time.time()
            time.sleep(12)
        elif fault == "killed-twice":
            time.sleep(7)
            record["again"] = self.kill(self.acks[-1][2])
            time.sleep(30)
        record["left"] = dict(self.views)

    def inject_two_faults(self, fault: str, record: dict) -> None:
        """Inject a second fault while the first recovery blocks others; ``unblocked`` records the acknowledgement."""
        record["t0"] = time.time()
        if fault == "read-only-then-killed":
            self.run_sql("a", "SET GLOBAL read_only = 1")
        else:
            self.kill("a")
        time.sleep(1)
        if fault == "leader-killed":
            hooks = self.work / "hooks"
            self.wait_until(lambda: hooks.exists() and "PreFailover" in hooks.read_text(), 60)
            time.sleep(1)
            self.watchers["a"].kill()
        elif not self.wait_until(lambda: self.are_writing("proxy"), 60, steady=10):
            raise TimeoutError("the first recovery did not happen")
        elif fault == "read-only-then-killed":
            self.kill("a")
        else:
            self.run_sql(self.acks[-1][2], "SET GLOBAL read_only = 1")
        record["again"] = time.time()
        time.sleep(30)
        record["unblocked"] = time.time()
        for host in self.watchers:
            self.api(host, "ack-all-recoveries?comment=lab")
        self.wait_until(lambda: self.are_writing("proxy"), 40, steady=3)
        record["left"] = dict(self.views)

    def repair(self, fault: str, record: dict) -> None:
        """Count the writes missing from the last server written to, and restart the stopped servers."""
        self.beating = False
        hooks = self.work / "hooks"
        record["hooks"] = hooks.read_text().splitlines() if hooks.exists() else []
        record["watchers"] = {host: (self.work / f"orchestrator-{host}/log").read_text() for host in self.watchers}
        while self.watchers:
            _, process = self.watchers.popitem()
            process.kill()
            process.wait()
        if self.acks[-1][2] in self.processes:
            kept = self.read_stored_writes(self.acks[-1][2])
            record["missing"] = sum((ack[1], ack[3]) not in kept for ack in self.acks)
        for node in NODES:
            if node not in self.processes:
                self.start(node)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--mysql", type=Path, required=True, help="the directory that contains bin/mysqld")
    parser.add_argument("--orchestrator", type=Path, required=True, help="the orchestrator executable")


if __name__ == "__main__":
    main(__doc__, Cluster, PLAN, FAULTS, add_options)
