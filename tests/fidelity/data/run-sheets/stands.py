"""Test beds for executing runbooks: the clusters, their writers, and checks of command output."""

import asyncio
import contextlib
import json
import os
import random
import re
import socket
import struct
import subprocess
from pathlib import Path

from clusters import ADDRESSES, BALANCER, CLIENT, ServerError, haproxy_files
from hosts import Host, Switch
from planned import NAMES, Lab, PatroniLab, RedisConnection, RedisLab, redis


VIRTUAL_IP = "10.77.0.100"  # the address of keepalived


def count_matches(pattern: str, output: str) -> int:
    return len(re.findall(pattern, output))


def output_matches(expected: str, output: str, before: str = "") -> bool:
    """Return whether a command's output meets the runbook's condition; `before` is its first output."""
    if down := re.fullmatch(r"(\S+) is DOWN", expected):
        return f",{down[1]},DOWN" in output
    if expected.startswith("it prints an address other"):
        return output != before
    if expected.startswith("it has "):
        return f"{VIRTUAL_IP}/" in output
    return OUTPUT_CHECKS[expected](output)


OUTPUT_CHECKS = {
    "it answers running or degraded": lambda output: output.strip() in ("running", "degraded"),
    "a Leader, and all others running or streaming": lambda output: (
        count_matches(r"\| Leader ", output) == 1 and count_matches("running|streaming", output) == 3
    ),
    "streaming, for each standby": lambda output: count_matches("streaming", output) == 2,
    "healthy, for each member": lambda output: count_matches("is healthy", output) == 3,
    "one master, and up for all others": lambda output: (
        (count_matches("role:master", output), count_matches("link_status:up", output)) == (1, 2)
    ),
    "a master for each shard, and up for all replicas": lambda output: (
        (count_matches("role:master", output), count_matches("link_status:up", output)) == (3, 3)
    ),
    "Yes, Yes and 0 for each slave": lambda output: (
        (count_matches("Running: Yes", output), count_matches(r"Behind_(Source|Master): 0", output)) == (4, 2)
    ),
    "from each: slave, without s_down": lambda output: count_matches("slave", output) == 6 and "s_down" not in output,
    "it prints master": lambda output: output.strip() == "master",
    "UP, for each section on each host": lambda output: 0 < count_matches(",UP", output) == len(output.strip().splitlines()),
    "the moving address, on one of them": lambda output: count_matches(f"{VIRTUAL_IP}/", output) == 1,
    "one Leader, all others Follower, and each has all others as peers": lambda output: (
        (count_matches("= Leader", output), count_matches("= Follower", output), count_matches("num_peers = 2", output)) == (1, 2, 3)
    ),
}


class TestBed:
    """A lab from ../planned-real on which runbooks are executed."""

    clients = frozenset({"direct", "proxy", "pool"})
    needs_all = False  # whether the application needs all clients to succeed
    programs = "/usr/bin"  # PATH on the operator's machine
    environment: dict[str, str] = {}  # the operator's environment variables, such as passwords

    def __init__(self, work: Path) -> None:
        self.group, self.last_n = 0, 0
        self.switch = Switch("sheet", work / "image", work)
        self.reset_record()

    async def first(self, head: str, shell: object) -> None:
        """Carry out the runbook's preparations before its first step."""

    async def fill_placeholders(self, command: str, remark: str) -> str:
        """Replace the uppercase placeholders in a command, as an operator would."""
        return command


class Patroni(TestBed, PatroniLab):
    kind = "patroni-3.0.2"

    async def prepare(self) -> None:
        """Move the leader to the first host, as the runbook assumes; any member may have won at startup."""
        while (leader := await self.leader()) is not self.hosts[0]:
            await leader.run(f"{self.patronictl} switchover shop --candidate {self.hosts[0].name} --force")
            await self.wait_for_health()
        await super().prepare()


class Redis(TestBed, RedisLab):
    kind, scope = "redis-5s", "shop"


KEEPALIVED = """vrrp_instance shop {{
    interface eth0
    state BACKUP
    virtual_router_id 51
    priority {priority}
    advert_int 1
    virtual_ipaddress {{
        {address}
    }}
}}
"""


class Balancers(Redis):
    """The Redis cluster behind two HAProxy hosts that share a keepalived address."""

    clients = frozenset({"proxy"})
    address = VIRTUAL_IP

    def balancer(self, text: str, port: int, check: str) -> None:
        for number, name in enumerate(("lb1", "lb2")):
            host = self.switch.add(name, f"10.77.0.{10 + number}")
            keepalived = KEEPALIVED.format(priority=101 - number, address=self.address)
            files = haproxy_files(text, NAMES, port, check) | {"/etc/keepalived/keepalived.conf": keepalived}
            host.install(["haproxy", "keepalived"], files)
        self.switch.add("app1", CLIENT)

    def writers(self) -> list[tuple[str, object]]:
        async def save(state: dict, n: int) -> None:
            try:
                if "link" not in state:
                    state["link"] = await asyncio.wait_for(RedisConnection.open(self.address, 6379), 1)
                await asyncio.wait_for(state["link"].ask(f"SET w:{n} {n}"), 1)
            except (OSError, EOFError, TimeoutError, ServerError):
                if "link" in state:
                    state.pop("link").close()
                raise

        return [("proxy", save)]


class RedisCluster(TestBed, Lab):
    """Three masters, each with a replica in a second Redis process on the next host."""

    kind = "redis-cluster"
    clients = frozenset({"1", "2", "3"})  # one for each shard, as an application needs them all
    needs_all = True
    tags = {"1": "b", "2": "c", "3": "a"}  # a key with {b} belongs to shard 1

    def build(self) -> None:
        self.hosts = [self.switch.add(name, ip) for name, ip in zip(NAMES, ADDRESSES, strict=True)]
        self.switch.add("app1", CLIENT)
        packaged = (self.switch.image / "etc/redis/redis.conf").read_text()
        lines = [line for line in packaged.splitlines() if line and not line.startswith(("#", "bind", "protected"))]
        common = "\n".join([*lines, "bind 0.0.0.0", "protected-mode no", "cluster-enabled yes",
                            "cluster-node-timeout 5000", "appendonly yes"])  # fmt: skip
        second = common.replace("redis-server.pid", "redis-server-6380.pid").replace("/run/redis/", "/run/redis-6380/")
        second = second.replace("port 6379", "port 6380").replace("redis-server.log", "redis-server-6380.log")
        files = {
            "/etc/redis/redis.conf": f"{common}\ncluster-config-file nodes-6379.conf\nappenddirname first\n",
            "/etc/redis/redis-6380.conf": f"{second}\ncluster-config-file nodes-6380.conf\n"
            "dbfilename second.rdb\nappenddirname second\n",
        }
        owner = (self.switch.image / "etc/redis/redis.conf").stat()
        for host in self.hosts:
            host.install(["redis-server", "redis-server@6380"], files)
            for path in ("etc/redis", *files):
                os.chown(host.root / path.lstrip("/"), owner.st_uid, owner.st_gid)

    async def info(self, address: str, port: int) -> str:
        return str(await redis(address, "INFO replication", port))

    async def is_healthy(self) -> bool:
        output = [await self.info(ip, port) for ip in ADDRESSES for port in (6379, 6380)]
        if not hasattr(self, "made"):
            return True
        return sum("role:master" in one for one in output) == 3 == sum("link_status:up" in one for one in output)

    async def prepare(self) -> None:
        first = self.hosts[0]
        masters = " ".join(f"{ip}:6379" for ip in ADDRESSES)
        await first.run(f"redis-cli --cluster create {masters} --cluster-yes")
        await asyncio.sleep(2)
        for number, ip in enumerate(ADDRESSES):
            master = await redis(ip, "CLUSTER MYID")
            replica = ADDRESSES[(number + 1) % 3]
            await first.run(
                f"redis-cli --cluster add-node {replica}:6380 {ip}:6379 --cluster-slave --cluster-master-id {master}"
            )
        self.made = True
        await self.wait_for_health()
        await asyncio.sleep(5)

    async def connect(self, shard: str) -> RedisConnection:
        """Connect to a shard's master, found through any responsive node, as clients do after MOVED."""
        slot = int(await self.query_any_node(f"CLUSTER KEYSLOT {{{self.tags[shard]}}}"))
        for first, last, (ip, port, *_), *_ in await self.query_any_node("CLUSTER SLOTS"):
            if int(first) <= slot <= int(last):
                return await asyncio.wait_for(RedisConnection.open(ip, int(port)), 1)
        raise ServerError("no such slot")

    async def fill_placeholders(self, command: str, remark: str) -> str:
        """Replace PORT with the port of a replica whose master is on the next host, from CLUSTER NODES."""
        if "PORT" not in command:
            return command
        if "ROLE" in command:
            return command.replace("PORT", self.port)
        nodes = [line.split() for line in str(await self.query_any_node("CLUSTER NODES")).splitlines()]
        place = {one[0]: one[1].partition("@")[0].split(":") for one in nodes}
        host = self.switch.hosts[command.split()[2]].address
        old = self.switch.hosts[re.search(r"master on (\w+)", remark)[1]].address
        port = next(place[one[0]][1] for one in nodes
                    if place[one[0]][0] == host and one[3] in place and place[one[3]][0] == old)  # fmt: skip
        self.port = port
        return command.replace("PORT", port)

    async def query_any_node(self, command: str) -> object:
        for ip in random.sample(ADDRESSES, 3):
            with contextlib.suppress(OSError, EOFError, TimeoutError):
                return await asyncio.wait_for(redis(ip, command), 0.3)
        raise TimeoutError("no node answers")

    async def read_stored_writes(self) -> set[int]:
        kept = set()
        for shard, tag in self.tags.items():
            link = await self.connect(shard)
            written = [n for _, path, n in self.acks if path == shard]
            for first in range(0, len(written), 500):
                part = written[first : first + 500]
                values = await link.ask("MGET " + " ".join(f"{{{tag}}}:{n}" for n in part))
                kept |= {n for n, value in zip(part, values, strict=True) if value is not None}
            link.close()
        return kept

    def writers(self) -> list[tuple[str, object]]:
        def writer(shard: str) -> tuple[str, object]:
            async def save(state: dict, n: int) -> None:
                try:
                    if "link" not in state:
                        state["link"] = await self.connect(shard)
                    await asyncio.wait_for(state["link"].ask(f"SET {{{self.tags[shard]}}}:{n} {n}"), 1)
                except (OSError, EOFError, TimeoutError, ServerError):
                    if "link" in state:
                        state.pop("link").close()
                    raise

            return shard, save

        return [writer(shard) for shard in self.tags]


class Unmanaged(TestBed, Lab):
    """A master and two replicas without a failover manager. The clients list all hosts."""

    kind = "alone"
    clients = frozenset({"direct"})
    units: tuple[str, ...] = ()
    made = False

    def files(self, number: int) -> dict[str, str]:
        return {}

    def build(self) -> None:
        self.hosts = [self.switch.add(name, ip) for name, ip in zip(NAMES, ADDRESSES, strict=True)]
        self.switch.add("app1", CLIENT)
        for number, host in enumerate(self.hosts, 1):
            host.install(list(self.units), self.files(number))

    async def run_on_all(self, command: str, hosts: list[Host]) -> None:
        await asyncio.gather(*(host.run(command) for host in hosts))


CLUSTER = """set -e
pg_createcluster 15 main >/dev/null
{copy}
cd /etc/postgresql/15/main
echo "listen_addresses = '*'" >>postgresql.conf
echo 'host all,replication all 10.77.0.0/24 trust' >>pg_hba.conf
systemctl daemon-reload
systemctl restart postgresql
"""
COPY = """rm -r /var/lib/postgresql/15/main
runuser -u postgres -- pg_basebackup -h 10.77.0.1 -U postgres -R -c fast -D /var/lib/postgresql/15/main"""


class UnmanagedPostgresql(Unmanaged, PatroniLab):
    units = ("postgresql",)

    async def leader(self) -> Host:
        for host in self.hosts:
            with contextlib.suppress(OSError, EOFError, TimeoutError, ServerError):
                if await self.sql(host, "SELECT pg_is_in_recovery()") == ["f"]:
                    return host
        raise ValueError("no primary")

    async def is_healthy(self) -> bool:
        return True  # the runbook's own commands check this

    async def prepare(self) -> None:
        await self.hosts[0].run(CLUSTER.format(copy=""))
        await self.run_on_all(CLUSTER.format(copy=COPY), self.hosts[1:])
        await super().prepare()

    async def fill_placeholders(self, command: str, remark: str) -> str:
        return command.replace("user=USER password=PASSWORD", "user=postgres password=none")


MYSQL_UNIT = """[Unit]
After=network.target
[Service]
Type=notify
ExecStartPre=/bin/sh -c '[ -d /var/lib/mysql/mysql ] || /opt/mysql/bin/mysqld --initialize-insecure --user=root'
ExecStart=/opt/mysql/bin/mysqld --user=root
Restart=on-failure
"""
MYSQL_CONF = """[mysqld]
server-id = {number}
basedir = /opt/mysql
datadir = /var/lib/mysql
socket = /var/lib/mysql/mysql.sock
gtid_mode = ON
enforce_gtid_consistency = ON
innodb_buffer_pool_size = 64M
mysqlx = OFF
"""
ACCOUNTS = """CREATE USER admin@'%'; GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION;
CREATE USER copies@'%' IDENTIFIED BY 'its-password'; GRANT REPLICATION SLAVE ON *.* TO copies@'%';
CREATE DATABASE lab; CREATE USER lab@'%'; GRANT SELECT, INSERT ON lab.* TO lab@'%';
CREATE TABLE lab.written (n BIGINT PRIMARY KEY)"""
REPLICATE_SQL = """CHANGE REPLICATION SOURCE TO SOURCE_HOST='db1', SOURCE_USER='copies', SOURCE_PASSWORD='its-password',
SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1; START REPLICA; SET PERSIST read_only = 1"""


class MySqlConnection:
    """A minimal MySQL client that can run an INSERT, for an account without a password."""

    @classmethod
    async def open(cls, host: str) -> "MySqlConnection":
        self = cls()
        self.reader, self.writer = await asyncio.open_connection(host, 3306)
        await self.packet()
        flags = 0x200 | 0x8000 | 0x80000  # protocol 4.1, its passwords, and their plugins
        self.send(1, struct.pack("<IIB23x", flags, 1 << 24, 45) + b"lab\0\0caching_sha2_password\0")
        await self.packet()
        return self

    def send(self, number: int, body: bytes) -> None:
        self.writer.write(struct.pack("<I", len(body))[:3] + bytes([number]) + body)

    async def packet(self) -> bytes:
        head = await self.reader.readexactly(4)
        body = await self.reader.readexactly(int.from_bytes(head[:3], "little"))
        if body[0] == 0xFF:
            raise ServerError(str(int.from_bytes(body[1:3], "little")))
        return body

    async def do(self, sql: str) -> None:
        self.send(0, b"\x03" + sql.encode())
        await self.packet()

    def close(self) -> None:
        self.writer.transport.abort()


class MySql(Unmanaged):
    units = ("mysql",)

    def __init__(self, work: Path) -> None:
        super().__init__(work)
        home = self.switch.work / "home"
        home.mkdir(parents=True)
        (home / ".my.cnf").write_text("[client]\nuser=admin\n")
        self.environment = {"HOME": str(home)}

    def files(self, number: int) -> dict[str, str]:
        return {"/lib/systemd/system/mysql.service": MYSQL_UNIT, "/etc/my.cnf": MYSQL_CONF.format(number=number)}

    async def sql(self, host: Host, text: str) -> str:
        words = ["mysql", "-u", "root", "-S", f"{host.root}/var/lib/mysql/mysql.sock", "-N", "-e", text]
        done = await asyncio.to_thread(subprocess.run, words, check=True, capture_output=True, text=True)
        return done.stdout

    async def is_healthy(self) -> bool:
        for host in self.hosts:
            try:
                await self.sql(host, "SELECT 1")
            except subprocess.CalledProcessError:
                return False
        return True

    async def prepare(self) -> None:
        await self.sql(self.hosts[0], ACCOUNTS)
        for host in self.hosts[1:]:
            await self.sql(host, REPLICATE_SQL)
        await asyncio.sleep(2)

    async def fill_placeholders(self, command: str, remark: str) -> str:
        return command.replace("'USER'", "'copies'").replace("'PASSWORD'", "'its-password'")

    async def read_stored_writes(self) -> set[int]:
        for host in self.hosts:
            if "0" in await self.sql(host, "SELECT @@read_only"):
                return {int(n) for n in (await self.sql(host, "SELECT n FROM lab.written")).split()}
        return set()

    def writers(self) -> list[tuple[str, object]]:
        def writer(host: Host) -> tuple[str, object]:
            async def save(state: dict, n: int) -> None:
                try:
                    if "link" not in state:
                        state["link"] = await asyncio.wait_for(MySqlConnection.open(host.address), 1)
                    await asyncio.wait_for(state["link"].do(f"INSERT INTO lab.written VALUES ({n})"), 1)
                except (OSError, EOFError, TimeoutError, ServerError) as error:
                    if "link" in state and str(error) != "1290":  # read-only error: keep the connection
                        state.pop("link").close()
                    raise

            return f"direct-{host.name}", save

        return [writer(host) for host in self.hosts]


class MySqlAddress(MySql):
    """MySQL behind a keepalived address that has no tracking script."""

    units = ("mysql", "keepalived")

    def files(self, number: int) -> dict[str, str]:
        keepalived = KEEPALIVED.format(priority=103 - number, address=VIRTUAL_IP)
        return super().files(number) | {"/etc/keepalived/keepalived.conf": keepalived}

    def writers(self) -> list[tuple[str, object]]:
        async def save(state: dict, n: int) -> None:
            try:
                if "link" not in state:
                    state["link"] = await asyncio.wait_for(MySqlConnection.open(VIRTUAL_IP), 1)
                await asyncio.wait_for(state["link"].do(f"INSERT INTO lab.written VALUES ({n})"), 1)
            except (OSError, EOFError, TimeoutError, ServerError) as error:
                if "link" in state and str(error) != "1290":
                    state.pop("link").close()
                raise

        return [("direct", save)]


class OwnNames(TestBed, Lab):
    """Redis without Sentinel behind HAProxy, with the custom ports, names and password in own-names/."""

    kind = "own-names"
    clients = frozenset({"proxy"})
    environment = {"REDIS_PASSWORD": "not-a-secret"}

    def build(self) -> None:
        owner = (self.switch.image / "etc/redis/redis.conf").stat()
        hosts = [self.switch.add(name, ip) for name, ip in zip((*NAMES, "lb1"), (*ADDRESSES, BALANCER), strict=True)]
        self.switch.add("app1", CLIENT)
        for host in hosts:
            copy = Path(__file__).parent / "own-names" / host.name
            files = {f"/{one.relative_to(copy)}": one.read_text() for one in copy.rglob("*.c*")}
            host.install(["haproxy" if host.name == "lb1" else "redis-server"], files)
            for path in ("etc/redis", "etc/redis/redis.conf"):
                os.chown(host.root / path, owner.st_uid, owner.st_gid)

    async def connect(self) -> RedisConnection:
        link = await asyncio.wait_for(RedisConnection.open(BALANCER, 6379), 1)
        await asyncio.wait_for(link.ask(f"AUTH {self.environment['REDIS_PASSWORD']}"), 1)
        return link

    async def is_healthy(self) -> bool:
        return True  # the runbook's own commands check this

    async def prepare(self) -> None:
        await asyncio.sleep(10)  # until HAProxy has checked all servers

    async def read_stored_writes(self) -> set[int]:
        return {int(key[2:]) for key in await (await self.connect()).ask("KEYS w:*")}

    def writers(self) -> list[tuple[str, object]]:
        async def save(state: dict, n: int) -> None:
            try:
                if "link" not in state:
                    state["link"] = await self.connect()
                await asyncio.wait_for(state["link"].ask(f"SET w:{n} {n}"), 1)
            except (OSError, EOFError, TimeoutError, ServerError) as error:
                if "link" in state and not isinstance(error, ServerError):
                    state.pop("link").close()
                raise

        return [("proxy", save)]


CONSUL_UNIT = """[Unit]
After=network.target
[Service]
ExecStart=/usr/bin/consul agent -config-dir=/etc/consul.d/
KillMode=process
Restart=on-failure
"""
QUESTION = struct.pack(">6H", 1, 0x100, 1, 0, 0, 0) + b"\3api\7service\6consul\0" + struct.pack(">2H", 1, 1)


class Consul(TestBed, Lab):
    """Three Consul servers, and an agent that answers DNS queries only while there is a leader."""

    kind = "consul"
    clients = frozenset({"names"})

    def build(self) -> None:
        hosts = [self.switch.add(name, ip) for name, ip in zip((*NAMES, "lb1"), (*ADDRESSES, BALANCER), strict=True)]
        self.switch.add("app1", CLIENT)
        for host in hosts:
            agent = {"data_dir": "/var/lib/consul", "bind_addr": host.address, "retry_join": ADDRESSES}
            agent |= {"dns_config": {"allow_stale": False}, "disable_update_check": True}
            if host.name in NAMES:
                agent |= {"server": True, "bootstrap_expect": 3}
            else:
                agent |= {"addresses": {"dns": host.address}, "service": {"name": "api", "port": 80}}
            files = {"/lib/systemd/system/consul.service": CONSUL_UNIT, "/etc/consul.d/consul.json": json.dumps(agent)}
            host.install(["consul"], files)

    async def is_healthy(self) -> bool:
        await self.ask({}, 0)
        return True

    async def prepare(self) -> None:
        await asyncio.sleep(10)

    async def first(self, head: str, shell: object) -> None:
        """If the real leader is not the one that the runbook assumes, swap the two hosts in its commands."""
        taken = re.search(r"leader is on (\w+)", head)[1]
        leads = [one for one in NAMES if "Leader" in await shell.type(f"ssh {one} consul info | grep 'state ='")][0]
        self.swapped = {taken: leads, leads: taken}

    async def fill_placeholders(self, command: str, remark: str) -> str:
        return re.sub(r"db\d", lambda host: self.swapped.get(host[0], host[0]), command)

    async def ask(self, state: dict, n: int) -> None:
        loop = asyncio.get_running_loop()
        with socket.socket(type=socket.SOCK_DGRAM) as link:
            link.setblocking(False)
            link.connect((BALANCER, 8600))
            link.send(QUESTION)
            answer = await asyncio.wait_for(loop.sock_recv(link, 512), 1)
        if not struct.unpack(">H", answer[6:8])[0]:
            raise ServerError("no address")

    async def read_stored_writes(self) -> set[int]:
        return {n for _, _, n in self.acks}  # nothing is written

    def writers(self) -> list[tuple[str, object]]:
        return [("names", self.ask)]


TEST_BEDS = {
    "patroni": Patroni, "redis": Redis, "balancers": Balancers, "redis-cluster": RedisCluster,
    "postgresql": UnmanagedPostgresql, "mysql": MySql, "mysql-address": MySqlAddress, "own-names": OwnNames,
    "consul": Consul,
}  # fmt: skip
