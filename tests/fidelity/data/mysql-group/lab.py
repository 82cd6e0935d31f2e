#!/usr/bin/env python3
"""Inject faults into real MySQL Group Replication clusters (single-primary), and record what clients observe.

Each trial is saved as one JSON line with all observations; table.py converts these lines to CSV rows.

    lab.py --work FOLDER --mysql PREFIX --side-by-side 6                  # as root; runs the whole plan
    lab.py --work FOLDER --mysql PREFIX --only default/killed/3           # repeats one trial with the same seed
"""

import argparse
import signal
import subprocess
import time
from pathlib import Path

from common import CONNECTION_ERRORS, HOSTS, NODES, Site, ask, connect, main, parse_duration_s, sh

SETTINGS = {  # the group_replication_* options member_expel_timeout, consistency, communication_stack
    "default": (5, "BEFORE_ON_PRIMARY_FAILOVER", "XCOM"),
    "expel-0": (0, "BEFORE_ON_PRIMARY_FAILOVER", "XCOM"),
    "expel-30": (30, "BEFORE_ON_PRIMARY_FAILOVER", "XCOM"),
    "eventual": (5, "EVENTUAL", "XCOM"),
    "mysql-stack": (5, "BEFORE_ON_PRIMARY_FAILOVER", "MYSQL"),  # what MySQL Shell sets for an InnoDB Cluster
}
FAULTS = {
    "control": "no fault, for 20 s",
    "killed": "SIGKILL to the primary, which stays down until writes resume",
    "killed-Ns": "the same, but restarted after N s",
    "host-silent": "the primary's host is isolated for 60 s",
    "partition": "the primary is partitioned from the other two for 60 s; HAProxy and the router client reach all",
    "hung-Ns": "SIGSTOP to the primary, SIGCONT after N s",
    "secondary-hung-Ns": "the same with a secondary",
    "readmitted-hung-Ns": "hung-Ns, after a killed secondary has rejoined between its expulsion and the new view",
    "restarted-hung-Ns": "the control: the secondary has rejoined after the new view",
    "secondary-killed": "SIGKILL to a secondary",
    "secondary-silent": "a secondary's host is isolated for 30 s",
    "two-silent": "both secondaries' hosts are isolated for 60 s",
    "two-killed": "SIGKILL to both secondaries; after 30 s an operator sets group_replication_force_members",
    "all-killed": "SIGKILL to all, restarted after 1 s; after 75 s an operator bootstraps the group",
    "secondary-gone": "a secondary's host is isolated for 150 s",
    "two-restarted": "SIGKILL to both secondaries, restarted after 1 s; no intervention for 100 s",
    "switchover": "group_replication_set_as_primary()",
    "stopped": "SIGTERM to the primary, as systemctl stop does",
    "rolling": "rolling restart with SIGTERM, the primary last, waiting for a healthy group each time",
}
PLAN = {
    "default/secondary-gone": 3, "default/two-restarted": 3,
    "default/control": 4, "default/killed": 10, "default/killed-1s": 8, "default/host-silent": 8,
    "default/partition": 8, "default/hung-3s": 4, "default/hung-8s": 8, "default/hung-20s": 8, "default/hung-30s": 4,
    "default/secondary-killed": 4, "default/secondary-silent": 8, "default/two-silent": 4, "default/two-killed": 4,
    "default/all-killed": 4, "default/switchover": 8, "default/stopped": 8, "default/rolling": 4,
    "expel-0/killed": 4, "expel-0/host-silent": 4, "expel-0/hung-8s": 4, "expel-30/killed": 4,
    "expel-30/host-silent": 4, "eventual/killed": 4, "eventual/host-silent": 4,
    "mysql-stack/killed": 2, "mysql-stack/host-silent": 2, "mysql-stack/stopped": 2,
}  # fmt: skip

CONFIG = """[mysqld]
datadir={folder}/{node}
socket={folder}/{node}.sock
pid_file={folder}/{node}.pid
log_error={folder}/{node}.log
log_error_verbosity=3
mysqlx=OFF
skip_name_resolve=ON
report_host={address}
server_id={number}
gtid_mode=ON
enforce_gtid_consistency=ON
innodb_buffer_pool_size=64M
innodb_redo_log_capacity=32M
table_open_cache=400
table_definition_cache=400
performance_schema_digests_size=200
performance_schema_events_statements_history_long_size=100
plugin_load_add=group_replication.so
group_replication_group_name=5a3c1c9e-8f0a-4d0e-9d7c-1f2e3d4c5b6a
group_replication_local_address={address}:33061
group_replication_group_seeds=10.77.0.1:33061,10.77.0.2:33061,10.77.0.3:33061
"""
INIT_SQL = """CREATE USER lab@'%' IDENTIFIED BY '';
GRANT ALL ON *.* TO lab@'%' WITH GRANT OPTION;
CREATE DATABASE lab;
CREATE TABLE lab.written (trial INT, client VARCHAR(9), n INT, PRIMARY KEY (trial, client, n));
"""
MEMBERS = """SELECT MEMBER_HOST, MEMBER_STATE, MEMBER_ROLE, @@super_read_only, @@offline_mode
FROM performance_schema.replication_group_members ORDER BY MEMBER_HOST"""
NAMES = {address: name for name, address in HOSTS.items()}


class Cluster(Site):
    poll_interval_s = 0.2
    trial_durations_s = {"secondary-gone": 200, "two-restarted": 160, "host-silent": 145, "partition": 145, "two-silent": 145, "two-killed": 120, "all-killed": 120,
             "rolling": 120, "stopped": 90, "secondary-silent": 90}  # fmt: skip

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
        for number, node in enumerate(NODES, 1):
            subprocess.run(["cp", "-r", self.args.work / "template", self.work / node], check=True)
            text = CONFIG.format(folder=self.work, node=node, address=HOSTS[node], number=number)
            (self.work / f"{node}.cnf").write_text(text)
            sh(f"chown -R {self.user}: {self.work}")
            self.start(node, "--group_replication_start_on_boot=OFF")
        for node in NODES:
            self.threads.append(self.thread(node, self.watch, node))
        self.wait_until(lambda: all("OFFLINE" in self.views.get(node, "") for node in NODES), 60)
        for node in NODES:
            self.run_sql(node, "CHANGE REPLICATION SOURCE TO SOURCE_USER='lab' FOR CHANNEL 'group_replication_recovery'")
            if node == "a":
                self.bootstrap(node)
            else:
                self.run_sql(node, "START GROUP_REPLICATION")
        self.known_primary: tuple | None = None
        self.stack = "XCOM"
        self.threads += [self.thread("k", self.poll_primary), self.thread("k", self.monitor_timer_lag)]
        self.start_proxy()

    def start(self, node: str, *options: str) -> None:
        program = f"{self.args.mysql}/bin/mysqld"
        words = [program, f"--defaults-file={self.work}/{node}.cnf", *options]
        self.processes[node] = self.spawn(node, words, f"{node}.out")

    def run_sql(self, node: str, *commands: str) -> list:
        link = connect(HOSTS[node], patience=90)
        try:
            return [ask(link, command) for command in commands]
        finally:
            link.close()

    def bootstrap(self, node: str) -> None:
        option = "SET GLOBAL group_replication_bootstrap_group"
        self.run_sql(node, f"{option}=ON", "START GROUP_REPLICATION", f"{option}=OFF")

    def configure(self, setting: str) -> None:
        self.expel, consistency, stack = SETTINGS[setting]
        for node in NODES:
            self.run_sql(node, f"SET PERSIST group_replication_member_expel_timeout={self.expel}",
                      f"SET PERSIST group_replication_consistency={consistency}")  # fmt: skip
        if stack != self.stack:  # changing the stack requires a new group
            self.stack, port, first = stack, 3306 if stack == "MYSQL" else 33061, self.primary()
            nodes = sorted(NODES, key=lambda node: node == first)
            for node in nodes:
                self.run_sql(node, "STOP GROUP_REPLICATION", f"SET PERSIST group_replication_communication_stack={stack}",
                          f"SET PERSIST group_replication_local_address='{HOSTS[node]}:{port}'",
                          "SET PERSIST group_replication_group_seeds="
                          f"'{','.join(f'{HOSTS[other]}:{port}' for other in NODES)}'")  # fmt: skip
            self.bootstrap(first)
            for node in nodes[:-1]:
                self.run_sql(node, "START GROUP_REPLICATION")

    # --- server status

    def view(self, link: object) -> str:
        """Return a member's view, such as "a=ONLINE/PRIMARY b=ONLINE/SECONDARY c=UNREACHABLE/SECONDARY rw"."""
        rows = ask(link, MEMBERS)
        members = " ".join(f"{NAMES.get(host, '-')}={state}/{role}" for host, state, role, _, _ in rows)
        return members + (" ro" if rows[0][3] else " rw") + (" offline_mode" if rows[0][4] else "")

    def is_writable(self, link: object) -> bool:
        rows = ask(link, f"{MEMBERS.split(' ORDER')[0]} WHERE MEMBER_ID = @@server_uuid")
        return len(rows) == 1 and rows[0][1:4] == ("ONLINE", "PRIMARY", 0)

    def primary(self) -> str | None:
        """Return the writable primary if all members are ONLINE and agree on it, or else None."""
        views = {self.views.get(node, "").rsplit(" ", 1)[0] for node in NODES}
        members = views.pop().split() if len(views) == 1 else []
        if len(members) != 3 or not all("=ONLINE/" in member for member in members):
            return None
        found = [member[0] for member in members if member.endswith("/PRIMARY")]
        return found[0] if len(found) == 1 and self.views[found[0]].endswith(" rw") else None

    def is_cluster_healthy(self) -> bool:
        return self.primary() is not None

    def get_expected_backends(self) -> set[str]:
        """Return the servers that HAProxy should mark UP."""
        return {self.primary()}

    def poll_primary(self) -> None:
        """Imitate MySQL Router: twice a second, get the primary from any member that sees a majority."""
        links = {}
        while not self.is_finished:
            started, primary_address = time.time(), None
            for node in NODES:
                try:
                    links[node] = links.get(node) or connect(HOSTS[node])
                    rows = ask(links[node], MEMBERS)
                except CONNECTION_ERRORS:
                    links.pop(node, None)
                    continue
                if 2 * sum(row[1] in ("ONLINE", "RECOVERING") for row in rows) > len(rows):
                    primary_address = next(((row[0], 3306) for row in rows if row[1:3] == ("ONLINE", "PRIMARY")), None)
                    break
            self.known_primary = primary_address
            time.sleep(max(0.05, started + 0.5 - time.time()))

    def clients(self, fault: str, record: dict) -> dict[str, tuple]:
        """Return the clients: router polls for the primary, proxy and fresh use HAProxy, local uses its own host."""
        old = self.primary()
        others = [node for node in NODES if node != old]
        self.random.shuffle(others)
        record["nodes"] = [old, *others]
        return {
            "router": ("k", lambda: self.known_primary),
            "proxy": ("k", lambda: ("127.0.0.1", 3307)),
            "fresh": ("k", lambda: ("127.0.0.1", 3307)),
            "local": (old, lambda: (HOSTS[old], 3306)),
        }

    # --- faults

    def inject_fault(self, fault: str, record: dict) -> None:
        """Inject the fault and undo it; record when it took effect (``t0``) and when it ended (``undone``)."""
        if fault.startswith(("readmitted", "restarted")):
            self.readmit(record, delay=0 if fault.startswith("readmitted") else 3)
        old, second, third = record["nodes"]
        patience = 45 + self.expel

        def wait(seconds: float) -> None:
            time.sleep(max(0, record["t0"] + seconds - time.time()))

        def has_failed_over() -> bool:
            view = self.views[second]
            return f"{old}=" not in view and "/PRIMARY" in view and self.are_writing("router", "proxy")

        def is_serving() -> bool:
            return self.is_cluster_healthy() and self.are_writing("router", "proxy")

        if fault == "control":
            record["t0"] = time.time()
            wait(20)
        elif fault == "killed":
            record["t0"] = self.kill(old)
            self.wait_until(has_failed_over, patience, steady=2)
        elif fault.startswith("killed-"):
            record["t0"] = self.kill(old)
            wait(parse_duration_s(fault))
            self.start(old)
            record["undone"] = time.time()
            self.wait_until(is_serving, 90, steady=3)
        elif fault in ("host-silent", "partition", "secondary-silent", "secondary-gone", "two-silent"):
            if fault == "host-silent":
                record["t0"] = self.cut(old, second + third + "k")
            elif fault == "partition":
                record["t0"] = self.cut(old, second + third)
            elif fault in ("secondary-silent", "secondary-gone"):
                record["t0"] = self.cut(second, old + third + "k")
            else:
                record["t0"] = self.cut(second, third, old + "k")
            wait({"secondary-silent": 30, "secondary-gone": 150}.get(fault, 60))
            record["undone"] = self.heal_partition()
            self.wait_until(is_serving, 120, steady=3)
        elif "hung" in fault:
            process = self.processes[second if fault.startswith("secondary") else old]
            process.send_signal(signal.SIGSTOP)
            record["t0"] = time.time()
            wait(parse_duration_s(fault))
            process.send_signal(signal.SIGCONT)
            record["undone"] = time.time()
            time.sleep(5)
            self.wait_until(is_serving, 60, steady=3)
        elif fault == "secondary-killed":
            record["t0"] = self.kill(second)
            self.wait_until(lambda: f"{second}=" not in self.views[old], patience)
            time.sleep(3)
        elif fault == "two-restarted":
            record["t0"] = self.kill(second, third)
            wait(1)
            for node in (second, third):
                self.start(node)
            record["undone"] = time.time()
            wait(100)
            record["people"] = time.time()
            force = "SET GLOBAL group_replication_force_members"
            try:
                self.run_sql(old, f"{force}='{HOSTS[old]}:33061'", f"{force}=''")
            except Exception as error:
                record["refused"] = repr(error)
            record["answered"] = time.time()
            self.wait_until(lambda: self.are_writing("router", "proxy"), 30, steady=3)
        elif fault == "two-killed":
            record["t0"] = self.kill(second, third)
            wait(30)
            record["people"] = time.time()
            force = "SET GLOBAL group_replication_force_members"
            self.run_sql(old, f"{force}='{HOSTS[old]}:33061'", f"{force}=''")
            record["answered"] = time.time()
            self.wait_until(lambda: self.are_writing("router", "proxy"), 30, steady=3)
        elif fault == "all-killed":
            record["t0"] = self.kill(old, second, third)
            wait(1)
            for node in NODES:
                self.start(node)
            record["undone"] = time.time()
            if not self.wait_until(is_serving, 74, steady=3):
                self.restore(record)
                self.wait_until(is_serving, 90, steady=3)
        elif fault == "switchover":
            uuid = self.run_sql(second, "SELECT @@server_uuid")[0][0][0]
            record["t0"] = time.time()
            record["answer"] = self.run_sql(old, f"SELECT group_replication_set_as_primary('{uuid}')")[0][0][0]
            record["answered"] = time.time()
            self.wait_until(is_serving, 30, steady=3)
        elif fault == "stopped":
            record["t0"] = time.time()
            self.stop(old)
            record["stopped"] = time.time()
            self.wait_until(has_failed_over, patience, steady=3)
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

    def readmit(self, record: dict, delay: float) -> None:
        """Kill a secondary, and have it ask to join `delay` seconds after its expulsion is issued.

        Afterwards the primary is the member that neither was killed nor issued the expulsion.
        """
        primary, victim, third = record["nodes"]
        since = {node: (self.work / f"{node}.log").stat().st_size for node in NODES}
        self.kill(victim)
        self.start(victim, "--group_replication_start_on_boot=OFF")
        suspected = self.wait_until(lambda: "has become unreachable" in self.logs(since)[primary], 15)
        time.sleep(max(0, suspected + 14.5 + delay - time.time()))  # START takes up to 1 s to send its request
        self.run_sql(victim, "START GROUP_REPLICATION")
        self.wait_until(self.is_cluster_healthy, 90, steady=1)
        logs = self.logs(since)
        record["readmitted"] = "Members removed" not in logs[primary]
        if "xcom_client_remove_node" in logs[primary]:
            uuid = self.run_sql(third, "SELECT @@server_uuid")[0][0][0]
            self.run_sql(primary, f"SELECT group_replication_set_as_primary('{uuid}')")
            record["nodes"] = [third, primary, victim]
        self.wait_until(lambda: self.is_cluster_healthy() and self.are_writing("router", "proxy"), 30, steady=2)
        record["began"] = time.time()

    def stop(self, node: str) -> None:
        process = self.processes.pop(node)
        process.terminate()
        process.wait(150)

    def restore(self, record: dict) -> None:
        """Recover a lost group as an operator would: bootstrap the most advanced member, then join the others."""
        record["people"] = time.time()
        gtids = {node: self.run_sql(node, "SELECT @@gtid_executed")[0][0][0] for node in NODES}
        record["gtids"] = gtids
        best = max(NODES, key=lambda node: count_transactions(gtids[node]))
        for node in (best, *(node for node in NODES if node != best)):
            self.run_sql(node, "STOP GROUP_REPLICATION")
            if node == best:
                self.bootstrap(node)
            else:
                self.run_sql(node, "START GROUP_REPLICATION")

    def repair(self, fault: str, record: dict) -> None:
        """Restart the nodes that the trial left down."""
        record["left"] = dict(self.views)
        missing = [node for node in NODES if node not in self.processes]
        if missing:
            record["restarted"] = time.time()
            for node in missing:
                self.start(node)
        if not self.wait_until(self.is_cluster_healthy, 60):
            record["mended_by_hand"] = time.time()
            for node in NODES:
                if f"{node}=ONLINE" not in self.views[node]:
                    self.run_sql(node, "STOP GROUP_REPLICATION", "START GROUP_REPLICATION")


def count_transactions(gtids: str) -> int:
    """Return the number of transactions in a GTID set such as "UUID:1-5:7,UUID:1-3"."""
    spans = [span.split("-") for source in gtids.split(",") for span in source.split(":")[1:]]
    return sum(int(span[-1]) - int(span[0]) + 1 for span in spans)


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--mysql", type=Path, default=Path("/usr"), help="the directory that contains bin/mysqld")


if __name__ == "__main__":
    main(__doc__, Cluster, PLAN, FAULTS, add_options)
