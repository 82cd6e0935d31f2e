#!/usr/bin/env python3
"""Measure when mysqlfailover replaces a failed master, and when writes resume. Prints one CSV row per trial.

The master, two replicas with `read_only = ON` and the tool's host each have a network namespace on one bridge.

    lab.py --group a --rounds 8      # as root; mysqld and mysql 5.7 and mysqlfailover on the PATH; groups can run in parallel
"""

import argparse
import contextlib
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

HOSTS = {"m": "10.78.0.1", "s": "10.78.0.2", "t": "10.78.0.3", "tool": "10.78.0.4"}
OPTIONS = """[mysqld]
gtid_mode = ON
enforce_gtid_consistency = ON
log_bin = binlog
log_slave_updates = ON
master_info_repository = TABLE
innodb_log_file_size = 4M
"""
USERS = """SET sql_log_bin = 0;
CREATE USER IF NOT EXISTS tool IDENTIFIED BY 'tool';
GRANT ALL ON *.* TO tool WITH GRANT OPTION;
CREATE USER IF NOT EXISTS app IDENTIFIED BY 'app';
GRANT INSERT ON shop.* TO app;
"""
EXEC_AFTER_HOOK = "#!/bin/sh\nexec mysql -utool -ptool -h$3 -P$4 -e 'SET GLOBAL read_only = OFF'\n"
OBSERVED_S = 100
COLUMNS = "fault,suspected,confirmed,written"
LINES = {"suspected": "Master may be down", "confirmed": "confirmed to be down"}


def sh(command: str, check: bool = True) -> str:
    return subprocess.run(command, shell=True, text=True, check=check, capture_output=True).stdout


class Lab:
    def __init__(self, group: str) -> None:
        self.spaces = {host: f"mf-{group}-{host}" for host in HOSTS}
        self.switch = f"mf-{group}-switch"
        self.work = Path(tempfile.mkdtemp(prefix="mysqlfailover-"))

    def build(self) -> None:
        """Create the network, and an empty data directory that each trial copies."""
        sh(f"ip netns add {self.switch}; ip -n {self.switch} link add br0 type bridge; ip -n {self.switch} link set br0 up")
        for host, space in self.spaces.items():
            sh(f"ip netns add {space}")
            sh(f"ip link add port-{host} netns {self.switch} type veth peer name eth0 netns {space}")
            sh(f"ip -n {self.switch} link set port-{host} master br0 up")
            sh(f"ip -n {space} addr add {HOSTS[host]}/24 dev eth0; ip -n {space} link set eth0 up; ip -n {space} link set lo up")
        (self.work / "my.cnf").write_text(OPTIONS)
        (self.work / "users.sql").write_text(USERS)
        (self.work / "after").write_text(EXEC_AFTER_HOOK)
        (self.work / "after").chmod(0o755)
        sh(f"mysqld --defaults-file={self.work}/my.cnf --server-id=1 --user=root --initialize-insecure --datadir={self.work}/empty")
        (self.work / "empty/auto.cnf").unlink()

    def end(self) -> None:
        """Kill all processes on the hosts."""
        for space in self.spaces.values():
            for pid in sh(f"ip netns pids {space}", check=False).split():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)

    def destroy(self) -> None:
        self.end()
        for space in [*self.spaces.values(), self.switch]:
            sh(f"ip netns del {space}", check=False)
        sh(f"rm -r {self.work}")

    def start(self, host: str, *command: str) -> subprocess.Popen:
        with (self.work / f"{host}.log").open("w") as log:
            return subprocess.Popen(["ip", "netns", "exec", self.spaces[host], *command], stdout=log, stderr=log)

    def ask(self, host: str, sql: str, check: bool = True) -> str:
        return sh(f'mysql -NB -uroot -S{self.work}/{host}/socket -e "{sql}"', check)

    def servers(self) -> None:
        for number, host in enumerate("mst", 1):
            data = self.work / host
            sh(f"rm -rf {data}; cp -r {self.work}/empty {data}")
            own = (f"--datadir={data}", f"--socket={data}/socket", f"--server-id={number}")
            self.start(host, "mysqld", f"--defaults-file={self.work}/my.cnf", "--user=root", f"--init-file={self.work}/users.sql", *own)
        for host in "mst":
            while not self.ask(host, "SELECT 1", check=False):
                time.sleep(0.2)
        for host in "st":
            master = f"MASTER_HOST = '{HOSTS['m']}', MASTER_USER = 'tool', MASTER_PASSWORD = 'tool', MASTER_AUTO_POSITION = 1"
            self.ask(host, f"CHANGE MASTER TO {master}; START SLAVE; SET GLOBAL read_only = ON")
        self.ask("m", "CREATE DATABASE shop; CREATE TABLE shop.t (a INT)")

    def trial(self, fault: str) -> str:
        self.end()
        self.servers()
        log = self.work / "tool.txt"
        log.unlink(missing_ok=True)
        login = {host: f"tool:tool@{HOSTS[host]}:3306" for host in "mst"}
        servers = (f"--master={login['m']}", f"--slaves={login['s']},{login['t']}", "--rpl-user=tool:tool")
        rest = (f"--exec-after={self.work}/after", f"--log={log}", "--daemon=nodetach", "--force", "auto")
        tool = self.start("tool", "mysqlfailover", *servers, *rest)
        while not log.exists() or "Health Status" not in log.read_text():
            time.sleep(0.1)
        time.sleep(random.uniform(5, 23))  # a cycle lasts 18 s
        began, seen = time.time(), {}
        if fault == "killed":
            os.kill(int(sh(f"ip netns pids {self.spaces['m']}").split()[0]), signal.SIGKILL)
        else:
            sh(f"ip -n {self.switch} link set port-m nomaster")
        write = f"ip netns exec {self.spaces['tool']} mysql -uapp -papp -h{HOSTS['s']} -e 'INSERT INTO shop.t VALUES (1)'"
        while time.time() < began + OBSERVED_S and tool.poll() is None and "written" not in seen:
            text = log.read_text()
            for name, line in LINES.items():
                if line in text:
                    seen.setdefault(name, time.time() - began)
            if subprocess.run(write, shell=True, capture_output=True).returncode == 0:
                seen["written"] = time.time() - began
            time.sleep(0.1)
        if fault == "silent":
            sh(f"ip -n {self.switch} link set port-m master br0")
        return ",".join([fault, *(f"{seen[name]:.1f}" if name in seen else "" for name in COLUMNS.split(",")[1:])])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--group", default="a")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--faults", nargs="+", default=["killed", "silent"])
    args = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lab = Lab(args.group)
    try:
        lab.build()
        print(COLUMNS, flush=True)
        for _ in range(args.rounds):
            for fault in args.faults:
                print(lab.trial(fault), flush=True)
    finally:
        lab.destroy()


if __name__ == "__main__":
    main()
