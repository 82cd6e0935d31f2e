"""A real MySQL 5.7 group with mysqlfailover and Consul, under a plan."""

import asyncio
import configparser
import shutil
import subprocess
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from typing import Final

from sengu.models.application.spec import StoreUseSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.distributions import Fixed
from tests.validation.chains.cluster import NO_ANSWER, Client, ServerError, wait_until
from tests.validation.chains.hosts import WORK, Hosts, Program
from tests.validation.plans.files import replace_options
from tests.validation.plans.machines import restart, run_on
from tests.validation.plans.mysql_client import MysqlClient
from tests.validation.plans.mysqlfailover import Monitor
from tests.validation.plans.printed import Instruction, InstructionError, Rules

_PORT: Final = 3306
_ANSWER_S: Final = 2.0

# What mysqlfailover needs, and then what makes a server small.
_FILE: Final = """[mysqld]
server_id = {number}
datadir = {directory}/data
socket = {directory}/mysql.sock
tmpdir = {directory}
user = root
gtid_mode = ON
enforce_gtid_consistency = ON
log_bin = binlog
log_slave_updates = ON
relay_log = relay
master_info_repository = TABLE
relay_log_info_repository = TABLE
skip_name_resolve = ON
performance_schema = OFF
innodb_log_file_size = 4M
innodb_buffer_pool_size = 16M
innodb_use_native_aio = OFF
innodb_read_io_threads = 1
innodb_write_io_threads = 1
innodb_purge_threads = 1
"""
_ACCOUNTS: Final = (
    "SET sql_log_bin = 0",
    "CREATE USER tool, app, repl IDENTIFIED BY 'repl'",
    "GRANT ALL ON *.* TO tool WITH GRANT OPTION",
    "GRANT REPLICATION SLAVE ON *.* TO repl",
    "GRANT INSERT ON shop.* TO app",
    "CREATE DATABASE shop",
    "CREATE TABLE shop.written (n BIGINT)",
)
_FOLLOW: Final = (
    "CHANGE MASTER TO MASTER_HOST = '{}', MASTER_USER = 'repl', MASTER_PASSWORD = 'repl', "
    "MASTER_AUTO_POSITION = 1"
)


class MysqlDeployment:
    """The design's MySQL group and its monitor."""

    def __init__(self, design: DesignSpec, name: str, hosts: Hosts) -> None:
        self.spec = design.mysql[name]
        self.hosts = hosts
        self.addresses = hosts.network.addresses
        self.servers: tuple[str, ...] = (self.spec.master, *self.spec.slaves)
        self.monitor = Monitor(design, name, hosts)

    @property
    def rules(self) -> Rules:
        """The instructions for MySQL and its monitor."""
        return {
            r"^in \[mysqld\] of my\.cnf": self._edit_options,
            r"^in the systemd unit of MySQL": self._set_restart_delay,
            r"^afterwards, systemd itself supervises mysqld": self._check_supervisor,
            **self.monitor.rules,
        }

    async def set_up(self) -> None:
        """Initialise and start the servers, and then Consul and the monitor."""
        for number, host in enumerate(self.servers, start=1):
            text = _FILE.format(number=number, directory=WORK / host)
            command = f"mysqld --defaults-file={self.hosts.write(host, 'my.cnf', text)}"
            run_on(host, f"{command} --initialize-insecure")
            self.hosts.start(Program("mysql", host, command, self.spec.restart))
        self.monitor.consul.start_servers()

        master, *slaves = self.servers
        for host in self.servers:
            await wait_until(host, partial(_is_up, host))
            await _query(host, *_ACCOUNTS)
        for host in slaves:
            await _query(host, _FOLLOW.format(self.addresses[master]), "START SLAVE")
        await wait_until("the replicas", self._replicas_are_connected)
        await self.monitor.set_up()

    async def restart_servers(self) -> None:
        """Restart the master and then the replicas, while the monitor is stopped."""
        async with self.monitor.paused():
            for host in self.servers:
                await restart(self.hosts, f"mysql@{host}")
                await wait_until(host, partial(_is_up, host))

            # The plan warns that a master that restarts with read_only must be made writable.
            await _query(self.spec.master, "SET GLOBAL read_only = OFF")
            await wait_until("the replicas", self._replicas_are_connected)

    async def connect(self, host: str, use: StoreUseSpec) -> Client:
        """Connect to the server that Consul's DNS names on a host."""
        address = await self.monitor.consul.look_up_master(host)
        return await MysqlClient.log_in(
            await self.hosts.network.connect(host, address, _PORT), "app"
        )

    async def probe(self, server: str) -> bool:
        """Return whether a server is a master that is not read-only."""
        is_replica = await _query(server, "SHOW SLAVE STATUS")
        return not is_replica and await _query(server, "SELECT @@read_only") == ["0"]

    async def numbers(self, server: str) -> set[int]:
        """Return the numbers in the server's table."""
        return set(map(int, await _query(server, "SELECT n FROM shop.written")))

    async def masters(self) -> list[str]:
        """Return the running servers that are writable masters."""
        masters = []
        for server in self.servers:
            with suppress(ServerError, *NO_ANSWER):
                if await self.probe(server):
                    masters.append(server)
        return masters

    async def switch_over(self) -> None:
        """Refuse, since mysqlfailover has no switchover."""
        raise ServerError("mysqlfailover has no switchover")

    def versions(self) -> dict[str, str]:
        """Return the versions of the three programs."""
        word_of = {"mysqld": 2, "mysqlfailover": 4, "consul": 1}
        return {
            program: subprocess.check_output([program, "--version"], text=True)
            .split()[word]
            .removeprefix("v")
            for program, word in word_of.items()
        }

    async def _replicas_are_connected(self) -> bool:
        return len(await _query(self.spec.master, "SHOW SLAVE HOSTS")) == len(self.spec.slaves)

    async def _edit_options(self, instruction: Instruction) -> None:
        for host in instruction.list_hosts(self.addresses):
            file = WORK / host / "my.cnf"
            replace_options(file, instruction.lines, lambda line: line.partition("=")[0].strip())

    async def _set_restart_delay(self, instruction: Instruction) -> None:
        """Give the lab's supervisor the unit's delay, since no systemd runs."""
        unit = configparser.ConfigParser()
        unit.read_string("\n".join(instruction.lines))
        if unit["Service"]["Restart"] != "always":
            raise InstructionError("the lab's supervisor supports only Restart=always")

        delay = Fixed(float(unit["Service"]["RestartSec"].removesuffix("s")))
        for host in instruction.list_hosts(self.addresses):
            process = f"mysql@{host}"
            self.hosts.programs[process] = self.hosts.programs[process]._replace(restart=delay)

    async def _check_supervisor(self, instruction: Instruction) -> None:
        """Check that the supervisor starts mysqld itself, and not a wrapper."""
        for host in self.servers:
            (pid,) = self.hosts.pids(f"mysql@{host}")
            if not Path(f"/proc/{pid}/exe").samefile(shutil.which("mysqld") or ""):
                raise InstructionError("mysqld runs under a wrapper")


async def _is_up(server: str) -> bool:
    return bool(await _query(server, "SELECT 1"))


async def _query(server: str, *statements: str) -> list[str]:
    """Run statements as root over the server's socket, and return the last result."""
    async with asyncio.timeout(_ANSWER_S):
        streams = await asyncio.open_unix_connection(WORK / server / "mysql.sock")
        with closing(await MysqlClient.log_in(streams, "root")) as client:
            return [await client.query(statement) for statement in statements][-1]
