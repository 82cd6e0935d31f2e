#!/usr/bin/env python3
"""Stall one host's disk under real servers, and print the trial's result as JSON.

    lab.py WORK SCENARIO NUMBER      # logs are kept in WORK/SCENARIO-NUMBER

Needs root, PyMySQL, psycopg2, redis-py, and the scenario's servers on the PATH. The script moves
itself into new network, mount, PID and UTS namespaces, so everything that it creates ends with it.

The disk is ext4 on a loop device. Its image is in a second loop-mounted file system, in memory.
Freezing that outer file system stalls the device, while the page cache above it keeps working.
"""

import ctypes
import json
import os
import random
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path

import psycopg2
import pymysql
import redis

HERE = Path(__file__).resolve().parent
RUN = Path("/run/lab")  # on a private tmpfs
IP = {host: f"10.79.0.{n}" for n, host in enumerate("abck", 1)}
WRITE_EVERY_S, RETRY_S, GAP_S, OBSERVED_AFTER_S = 0.1, 0.5, 1.0, 45
ERRORS = (OSError, LookupError, TypeError, psycopg2.Error, pymysql.Error, redis.RedisError)


def require_own_namespace():
    if os.getpid() != 1 or os.readlink("/proc/thread-self/ns/net") == os.environ["LAB_OUTER_NET"]:
        sys.exit("not in the lab's namespace")


def sh(script):
    require_own_namespace()
    subprocess.run(["sh", "-ec", script], check=True, stdout=subprocess.DEVNULL)


def wait_for(condition, limit_s=240):
    deadline = time.time() + limit_s
    while time.time() < deadline:
        try:
            if condition():
                return
        except ERRORS:
            pass
        time.sleep(0.5)
    sys.exit("the servers did not start")


class Stack:
    """The programs of a scenario. Each host keeps all their files in RUN/host."""

    hosts, timeout_s = "abc", None

    def __init__(self, settings, logs, number):
        self.settings = {key.rpartition(".")[2]: value for key, value in settings.items()}
        self.logs, self.number = logs, number

    def start(self, host, name, command):
        require_own_namespace()
        with (self.logs / f"{name}-{host}.out").open("a") as out:
            inside = ["ip", "netns", "exec", host, *command.split()]
            subprocess.Popen(inside, stdin=subprocess.DEVNULL, stdout=out, stderr=out, cwd=RUN)

    def connect_client(self):
        return self.connect("a", self.timeout_s)


class Redis(Stack):
    timeout_s = 2

    def build(self):
        aof = f"--appendonly yes --appendfsync {self.settings['appendfsync']}" if self.settings else ""
        for host in self.hosts:
            follows = f"replicaof {IP['a']} 6379\n" * (host != "a")
            (RUN / host / "redis.conf").write_text(f"protected-mode no\ndir {RUN}/{host}\n{follows}")
            self.start(host, "redis", f"redis-server {RUN}/{host}/redis.conf {aof}")
        wait_for(lambda: self.connect("a", 2).execute_command("WAIT", 2, 500) == 2)
        for host in self.hosts:
            options = (f"monitor db {IP['a']} 6379 2", "down-after-milliseconds db 5000", "failover-timeout db 60000")
            (RUN / host / "sentinel.conf").write_text("".join(f"sentinel {option}\n" for option in options))
            self.start(host, "sentinel", f"redis-server {RUN}/{host}/sentinel.conf --sentinel")
            time.sleep(0.5)
        wait_for(lambda: all(self.sentinel(h).sentinel_master("db")["num-other-sentinels"] == 2 for h in self.hosts))

    def sentinel(self, host):
        return redis.Redis(IP[host], 26379, socket_timeout=2)

    def connect(self, host, timeout_s):
        return redis.Redis(IP[host], socket_timeout=timeout_s)

    def connect_client(self):
        for host in self.hosts:
            try:
                address, _ = self.sentinel(host).sentinel_get_master_addr_by_name("db")
                return redis.Redis(address.decode(), socket_timeout=self.timeout_s)
            except redis.RedisError:
                continue
        raise LookupError("no Sentinel answers")

    def write(self, connection):
        connection.rpush("t", "x" * 100)

    def checks(self, host):
        return {"PING": lambda: self.connect(host, 3).ping(), "Sentinel": lambda: self.sentinel(host).ping()}


class MySql(Stack):
    hosts, timeout_s = "ab", 5
    OPTIONS = """--no-defaults --user=root --gtid-mode=ON --enforce-gtid-consistency=ON --log-bin=binlog
    --log-slave-updates --master-info-repository=TABLE --relay-log-info-repository=TABLE --relay-log=relay
    --skip-name-resolve --performance-schema=OFF --innodb-log-file-size=16M --innodb-buffer-pool-size=32M
    --tmpdir=/run/lab"""
    SETUP = """SET sql_log_bin = 0; CREATE USER lab IDENTIFIED BY 'lab'; GRANT ALL ON *.* TO lab WITH GRANT OPTION;
    CREATE DATABASE shop; CREATE TABLE shop.t (n SERIAL, x CHAR(100))"""

    def build(self):
        template = self.logs.parent / "empty"
        if not template.exists():
            sh(f"mysqld {' '.join(self.OPTIONS.split())} --server-id=1 --initialize-insecure --datadir={RUN}/empty 2>&1")
            shutil.copytree(RUN / "empty", template, ignore=shutil.ignore_patterns("auto.cnf", "binlog.*"))
        for n, host in enumerate(self.hosts, 1):
            shutil.copytree(template, RUN / host / "data")
            options = f"{self.OPTIONS} --datadir={RUN}/{host}/data --socket={RUN}/{host}.sock --server-id={n}"
            if "rpl-semi-sync-slave-enabled" in self.settings:
                role, plugins = "master" if host == "a" else "slave", Path(shutil.which("mysqld")).resolve().parents[1]
                options += f" --plugin-dir={plugins}/lib/plugin --plugin-load=semisync_{role}.so --rpl-semi-sync-{role}-enabled=ON"
            else:
                options += "".join(f" --{key}={value}" for key, value in self.settings.items())
            self.start(host, "mysql", f"mysqld {options}")
        for host in self.hosts:
            wait_for(lambda: self.ask(pymysql.connect(unix_socket=f"{RUN}/{host}.sock", user="root"), self.SETUP) == ())
        login = f"MASTER_HOST='{IP['a']}', MASTER_USER='lab', MASTER_PASSWORD='lab'"
        self.ask(self.connect("b", 30), f"CHANGE MASTER TO {login}, MASTER_AUTO_POSITION=1; START SLAVE")
        log, servers = self.logs / "monitor.log", f"--master=lab:lab@{IP['a']}:3306 --slaves=lab:lab@{IP['b']}:3306"
        self.start("k", "monitor", f"mysqlfailover {servers} --log={log} --pidfile={RUN}/monitor.pid --daemon=nodetach")
        wait_for(lambda: "Health Status" in log.read_text())

    def connect(self, host, timeout_s):
        return pymysql.connect(host=IP[host], user="lab", password="lab", autocommit=True, read_timeout=timeout_s)

    def ask(self, connection, sql):
        cursor = connection.cursor()
        for statement in sql.split(";"):
            cursor.execute(statement)
        return cursor.fetchall()

    def write(self, connection):
        if connection.host != IP["a"] and self.ask(connection, "SHOW SLAVE STATUS"):
            raise LookupError("a replica")
        self.ask(connection, "INSERT INTO shop.t (x) VALUES (REPEAT('x', 100))")

    def checks(self, host):
        queries = ("SELECT @@read_only", "SHOW DATABASES", "SHOW MASTER STATUS", "SHOW SLAVE STATUS")
        return {sql: lambda sql=sql: self.ask(self.connect(host, 3), sql) for sql in queries}


class Patroni(Stack):
    HAPROXY = """defaults\n mode tcp\n timeout client 30m\n timeout server 30m\n timeout connect 4s\n timeout check 5s
listen db\n bind 127.0.0.1:5000\n option httpchk OPTIONS /primary
 default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions\n"""

    def config(self, host):
        parameters = {"shared_buffers": "128MB", "synchronous_commit": self.settings.get("synchronous-commit", "on")}
        dcs = {"synchronous_mode": "synchronous-mode" in self.settings, "postgresql": {"use_pg_rewind": True, "parameters": parameters}}
        return {
            "scope": "db",
            "name": host,
            "restapi": {"listen": f"{IP[host]}:8008", "connect_address": f"{IP[host]}:8008"},
            "etcd3": {"hosts": [f"{IP[member]}:2379" for member in self.hosts]},
            "bootstrap": {"dcs": dcs, "initdb": ["data-checksums", {"locale": "C"}]},
            "postgresql": {
                "listen": f"{IP[host]}:5432",
                "connect_address": f"{IP[host]}:5432",
                "data_dir": f"{RUN}/{host}/data",
                "bin_dir": "/usr/lib/postgresql/15/bin",
                "pgpass": f"{RUN}/{host}/pgpass",
                "pg_hba": ["local all all trust", "host all all 10.79.0.0/24 trust", "host replication all 10.79.0.0/24 trust"],
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator", "password": "x"}},
                "parameters": {"unix_socket_directories": f"{RUN}/{host}"},
            },
        }

    def build(self):
        peers = ",".join(f"{host}=http://{IP[host]}:2380" for host in self.hosts)
        for host in self.hosts:
            data = RUN / host / "etcd" if "members" in self.settings else RUN / f"etcd-{host}"
            peer, client = (f"http://{IP[host]}:{port}" for port in (2380, 2379))
            urls = f"--listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --listen-client-urls {client}"
            self.start(host, "etcd", f"etcd --name {host} --data-dir {data} {urls} --advertise-client-urls {client} --initial-cluster {peers}")
        for n, host in enumerate(self.hosts):
            (RUN / f"{host}.yml").write_text(json.dumps(self.config(host)))
            shutil.chown(RUN / host, "postgres")
            self.start(host, "patroni", f"setpriv --reuid postgres --regid postgres --clear-groups patroni {RUN}/{host}.yml")
            wait_for(lambda: self.ask("a", "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name IN ('b', 'c')") == n)
            if host == "b" and "synchronous-mode" in self.settings:
                wait_for(lambda: self.ask("a", "SHOW synchronous_standby_names") == "b")
        self.connect("a", None).cursor().execute("CREATE TABLE t (x text)")
        servers = "".join(f" server {host} {IP[host]}:5432 check port 8008\n" for host in self.hosts)
        (RUN / "haproxy.cfg").write_text(self.HAPROXY + servers)
        self.start("k", "haproxy", f"haproxy -db -f {RUN}/haproxy.cfg")
        # The trials of a scenario put etcd's leader on each host in turn.
        etcdctl = ["etcdctl", "--endpoints", ",".join(f"{IP[host]}:2379" for host in self.hosts)]
        members = json.loads(subprocess.check_output([*etcdctl, "member", "list", "-w", "json"]))["members"]
        (leader,) = (member["ID"] for member in members if member["name"] == self.hosts[self.number % 3])
        subprocess.run([*etcdctl, "move-leader", f"{leader:x}"], check=True, stdout=subprocess.DEVNULL)

    def connect(self, host, timeout_s, port=5432):
        connection = psycopg2.connect(host=IP.get(host, host), port=port, user="postgres", connect_timeout=2, sslmode="disable")
        connection.autocommit = True
        return connection

    def connect_client(self):
        return self.connect("127.0.0.1", None, 5000)

    def ask(self, host, sql):
        cursor = self.connect(host, None).cursor()
        cursor.execute(sql)
        return cursor.fetchone()[0]

    def write(self, connection):
        connection.cursor().execute("INSERT INTO t VALUES (repeat('x', 100))")

    def checks(self, host):
        def get_health():
            subprocess.run(["curl", "--noproxy", "*", "-sfm3", f"http://{IP[host]}:8008/health"], check=True, capture_output=True)

        return {"login": lambda: self.ask(host, "SELECT 1"), "/health": get_health}


def keep_writing(stack, connect, acks, retry_s):
    """Write on one connection, and reconnect after an error. A read-only error keeps a prober's connection."""
    connection = None
    while True:
        try:
            connection = connection or connect()
            stack.write(connection)
            acks.append(time.time())
            time.sleep(WRITE_EVERY_S)
        except ERRORS as error:
            is_rejected = isinstance(error, (LookupError, redis.ReadOnlyError, psycopg2.errors.ReadOnlySqlTransaction))
            if retry_s == RETRY_S or not is_rejected:
                connection = None
            time.sleep(retry_s)


def run_checks(checks, failed):
    """Note the checks that fail or block. Each runs in a thread of its own."""

    def run(name):
        failed.add(name)
        try:
            checks[name]()
            failed.remove(name)
        except (*ERRORS, subprocess.CalledProcessError):
            pass

    for name in checks:
        threading.Thread(target=run, args=[name], daemon=True).start()


def build_hosts(victim):
    sh(f"mount -t tmpfs lab /run; mkdir {RUN}; cd {RUN}; mkdir a b c outer; ip link set lo up; ip link add br0 up type bridge")
    (RUN / "hosts").write_text("127.0.0.1 localhost lab\n" + "".join(f"{ip} {host}\n" for host, ip in IP.items()))
    (RUN / "nsswitch").write_text("passwd: files\ngroup: files\nhosts: files\n")
    sh(f"hostname lab; mount --bind {RUN}/hosts /etc/hosts; mount --bind {RUN}/nsswitch /etc/nsswitch.conf")
    for host, ip in IP.items():
        sh(f"""ip netns add {host}; ip link add v{host} type veth peer name eth0 netns {host}
            ip link set v{host} master br0 up; ip -n {host} addr add {ip}/24 dev eth0
            ip -n {host} link set eth0 up; ip -n {host} link set lo up""")
    mkfs = "mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0"
    sh(f"""cd {RUN}; truncate -s 1200M outer.img; {mkfs} outer.img; mount -o loop outer.img outer
        truncate -s 1G outer/disk.img; {mkfs} outer/disk.img; mount -o loop outer/disk.img {victim}""")
    with open("/run/netns/k") as space:
        if ctypes.CDLL(None).setns(space.fileno(), 0):
            sys.exit("cannot enter the client's namespace")


def run_trial(work, name, number):
    scenario = json.loads((HERE / "scenarios.json").read_text())[name]
    logs, stall_s = work / f"{name}-{number}", scenario["stall_s"]
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    build_hosts(scenario["host"])
    stack = {"redis": Redis, "mysql": MySql, "patroni": Patroni}[scenario["design"]](scenario["set"], logs, number)
    stack.build()
    # Besides the client, a prober without a timeout writes to each server whenever it is a master.
    acks, failed = {writer: [] for writer in ("client", *stack.hosts)}, set()
    for writer, times in acks.items():
        connect = stack.connect_client if writer == "client" else lambda host=writer: stack.connect(host, None)
        threading.Thread(target=keep_writing, args=[stack, connect, times, RETRY_S if writer == "client" else 0.25], daemon=True).start()
    time.sleep(15 + random.uniform(0, 18))
    try:
        sh(f"fsfreeze --freeze {RUN}/outer")
        began = time.time()
        time.sleep(stall_s - 3.5)
        run_checks(stack.checks(scenario["host"]), failed)
        time.sleep(3.4)
        failed_checks = "; ".join(sorted(failed))
    finally:
        sh(f"fsfreeze --unfreeze {RUN}/outer")
    stalled_s = time.time() - began
    time.sleep(OBSERVED_AFTER_S)
    end = time.time()
    after = {writer: [at - began for at in times if began < at < end] for writer, times in acks.items()}
    (logs / "acks.json").write_text(json.dumps({"began": began, "acks": after}))
    times = [0, *after["client"], end - began]
    gaps = [(start, stop - start) for start, stop in zip(times, times[1:]) if stop - start > GAP_S]
    # The half seconds in which at least two servers acknowledged writes.
    slots = [slot for host in stack.hosts for slot in {int(at * 2) for at in after[host]}]
    return {
        "scenario": name,
        "trial": number,
        "stalled_s": round(stalled_s, 1),
        "outage_1_s": round(sum(length for _, length in gaps), 1),
        "failover": "yes" if any(after[host] for host in stack.hosts[1:]) else "no",
        "two_writable_s": sum(slots.count(slot) > 1 for slot in set(slots)) / 2,
        "outage_began_s": round(gaps[0][0], 1) if gaps else "",
        "failed_checks": failed_checks,
    }


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    if "LAB_OUTER_NET" not in os.environ:
        os.environ["LAB_OUTER_NET"] = os.readlink("/proc/self/ns/net")
        os.execvp("unshare", ["unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child", sys.executable, "-B", *sys.argv])
    print(json.dumps(run_trial(Path(sys.argv[1]).resolve(), sys.argv[2], int(sys.argv[3]))), flush=True)
    os._exit(0)


if __name__ == "__main__":
    main()
