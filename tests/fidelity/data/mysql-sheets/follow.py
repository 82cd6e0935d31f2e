#!/usr/bin/env python3
"""Execute an upgrade runbook on real Galera, Group Replication or Orchestrator clusters, as in ../run-sheets.

follow.py galera galera-upgrade.md --work FOLDER     # as root; image.sh creates FOLDER/image
"""

import asyncio
import json
import runpy
import subprocess
import sys
from pathlib import Path

DATA = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(DATA / "run-sheets"), str(DATA / "planned-real")]
import stands  # noqa: E402
from clusters import ADDRESSES, BALANCER, ServerError  # noqa: E402
from hosts import Host, Switch  # noqa: E402
from planned import NAMES  # noqa: E402
from stands import ACCOUNTS, REPLICATE_SQL, MYSQL_CONF, MYSQL_UNIT, MySql, MySqlConnection, count_matches  # noqa: E402

stands.OUTPUT_CHECKS |= {
    "the whole size, and Synced but after wsrep_desync": lambda output: (
        count_matches(r"size\s+3", output) == 3 and count_matches("Synced|Desynced", output) == 3
    ),
    "all ONLINE, one PRIMARY": lambda output: (count_matches("ONLINE", output), count_matches("PRIMARY", output)) == (3, 1),
    "it lists nothing": lambda output: not output.strip(),
}


class Upgraded(MySql):
    """Hosts with MySQL 8.0, which the package upgrade replaces with 8.4."""

    more = ""

    def __init__(self, work: Path) -> None:
        stands.Switch = lambda name, image, work: Switch("my-sheet", image, work)
        super().__init__(work)

    def files(self, number: int) -> dict[str, str]:
        conf = MYSQL_CONF.format(number=number) + f"report_host = db{number}\n" + self.more.format(number=number)
        texts = {"/etc/systemd/system/mysql.service": MYSQL_UNIT, "/etc/my.cnf": conf}
        return {path: text.replace("/opt/mysql", "/opt/mysql-in-use") for path, text in texts.items()}

    def build(self) -> None:
        self.units = ()
        super().build()
        for host in self.hosts:
            subprocess.run(["rm", "-rf", host.root / "var/lib/mysql", host.root / "etc/mysql"], check=True)
            words = ["chroot", host.root, "dpkg", "--force-conflicts", "-i", "/opt/next/mysql-server_8.0_all.deb"]
            subprocess.run(words, check=True, capture_output=True)
            wanted = host.root / "etc/systemd/system/multi-user.target.wants/mysql.service"
            wanted.symlink_to("/etc/systemd/system/mysql.service")

    async def read_stored_writes(self) -> set[int]:
        versions = [(await self.sql(host, "SELECT @@version")).strip() for host in self.hosts]
        print(json.dumps({"versions": versions}), file=sys.stderr)
        return await super().read_stored_writes()


class Group(Upgraded):
    more = """plugin_load_add = group_replication.so
loose_group_replication_group_name = 5a3c1c9e-8f0a-4d0e-9d7c-1f2e3d4c5b6a
loose_group_replication_local_address = db{number}:33061
loose_group_replication_group_seeds = db1:33061,db2:33061,db3:33061
loose_group_replication_recovery_get_public_key = ON
loose_group_replication_start_on_boot = OFF
"""

    async def prepare(self) -> None:
        await self.sql(self.hosts[0], ACCOUNTS)
        channel = "SOURCE_USER='copies', SOURCE_PASSWORD='its-password' FOR CHANNEL 'group_replication_recovery'"
        for host in self.hosts:
            begins = f"SET GLOBAL group_replication_bootstrap_group = {int(host is self.hosts[0])}"
            await self.sql(host, f"CHANGE REPLICATION SOURCE TO {channel}; {begins}; START GROUP_REPLICATION")
            await self.sql(host, "SET GLOBAL group_replication_bootstrap_group = 0")
            await self.sql(host, "SET PERSIST group_replication_start_on_boot = 1; SET PERSIST_ONLY super_read_only = 1")


ORCHESTRATOR = {
    "BackendDB": "sqlite", "SQLite3DataFile": "/run/orchestrator.db", "MySQLTopologyUser": "admin",
    "MySQLTopologyUseMixedTLS": False, "HostnameResolveMethod": "none", "DiscoverByShowSlaveHosts": True,
    "DiscoverySeeds": ["db1:3306"], "RecoverMasterClusterFilters": ["*"],
}  # fmt: skip


class Orchestrated(Upgraded):
    more = "read_only = ON\n"

    def build(self) -> None:
        host = self.switch.add("orc", BALANCER)
        super().build()
        unit = "[Service]\nExecStart=/usr/local/bin/orchestrator -verbose http\n"
        files = {"/lib/systemd/system/orchestrator.service": unit, "/etc/orchestrator.conf.json": json.dumps(ORCHESTRATOR)}
        host.install(["orchestrator"], files)
        self.environment |= {"ORCHESTRATOR_API": "http://orc:3000/api"}
        self.programs = f"/usr/bin:{self.switch.image}/usr/local/bin"

    async def prepare(self) -> None:
        await self.sql(self.hosts[0], f"{ACCOUNTS}; SET GLOBAL read_only = 0")
        for host in self.hosts[1:]:
            await self.sql(host, REPLICATE_SQL.partition("; SET PERSIST")[0])
        await asyncio.sleep(20)  # until Orchestrator has discovered the servers


GALERA = """[mysqld]
bind_address = 0.0.0.0
skip_name_resolve = ON
binlog_format = ROW
innodb_buffer_pool_size = 64M
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = gcache.size=32M
wsrep_cluster_address = gcomm://db1,db2,db3
wsrep_node_address = {address}
"""
CLUSTERCHECK = """#!/bin/sh
# As clustercheck: only a node that is synced passes.
state=$(mariadb -Ne "SHOW STATUS LIKE 'wsrep_local_state'" 2>/dev/null | cut -f2)
if [ "$state" = 4 ]; then printf 'HTTP/1.0 200 OK\\r\\n\\r\\n'; else printf 'HTTP/1.0 503 No\\r\\n\\r\\n'; fi
sleep 0.1
"""
CHECKS = "[Service]\nExecStart=/usr/bin/socat TCP-LISTEN:9200,fork,reuseaddr 'EXEC:sh /etc/clustercheck'\n"
HAPROXY = """global
    stats socket /run/haproxy/admin.sock level admin
defaults
    mode tcp
    timeout connect 4s
    timeout client 30m
    timeout server 30m
listen shop
    bind :3306
    option httpchk
    default-server check port 9200 on-marked-down shutdown-sessions
""" + "".join(f"    server {name} {ip}:3306{' backup' * (name != 'db1')}\n" for name, ip in zip(NAMES, ADDRESSES))


class Galera(Upgraded):
    clients = frozenset({"proxy"})

    def files(self, number: int) -> dict[str, str]:
        return {
            "/etc/mysql/mariadb.conf.d/70-cluster.cnf": GALERA.format(address=ADDRESSES[number - 1]),
            "/etc/clustercheck": CLUSTERCHECK,
            "/lib/systemd/system/clustercheck.service": CHECKS,
        }

    def build(self) -> None:
        self.units = ("clustercheck",)
        balancer = self.switch.add("lb1", BALANCER)
        MySql.build(self)
        balancer.install(["haproxy"], {"/etc/haproxy/haproxy.cfg": HAPROXY})

    async def sql(self, host: Host, text: str) -> str:
        return await asyncio.to_thread(host.do, "mariadb -N", text)

    async def is_healthy(self) -> bool:
        try:
            await self.run_on_all("systemctl is-active clustercheck", self.hosts)
        except subprocess.CalledProcessError:
            return False
        return True

    async def prepare(self) -> None:
        await self.run_on_all("systemctl enable mariadb", self.hosts)
        await self.hosts[0].run("galera_new_cluster")
        await self.sql(self.hosts[0], ACCOUNTS)
        for host in self.hosts[1:]:
            await host.run("systemctl start mariadb")
        await asyncio.sleep(8)  # until HAProxy has marked the nodes UP

    def writers(self) -> list[tuple[str, object]]:
        async def save(state: dict, n: int) -> None:
            try:
                if "link" not in state:
                    state["link"] = await asyncio.wait_for(MariaDbConnection.open(BALANCER), 1)
                await asyncio.wait_for(state["link"].do(f"INSERT INTO lab.written VALUES ({n})"), 1)
            except (OSError, EOFError, TimeoutError, ServerError):
                if "link" in state:
                    state.pop("link").close()
                raise

        return [("proxy", save)]


class MariaDbConnection(MySqlConnection):
    def send(self, number: int, body: bytes) -> None:
        super().send(number, body.replace(b"caching_sha2_password", b"mysql_native_password"))


stands.TEST_BEDS |= {"galera": Galera, "group": Group, "orchestrator": Orchestrated}

if __name__ == "__main__":
    runpy.run_path(str(DATA / "run-sheets" / "follow.py"), run_name="__main__")
