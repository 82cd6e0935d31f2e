"""The runbooks of a MySQL group: what mysqlrpladmin, mysqlreplicate and an operator's scripts do.

The statements are those of the MySQL 5.7 Reference Manual: RESET SLAVE, KILL, MASTER_POS_WAIT().
"""

from __future__ import annotations

from functools import partial
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.base.stores.store import Clusters
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.http_api import HttpApi
from sengu.models.consul.scripts import deregister_master_db, register_master_db
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysql.store import MySqlStore
from sengu.models.mysql.versions import in_words_of
from sengu.sim.state import hidden


class MySqlRunbook(RunbookOf[MySqlStore]):
    """Scripts are run on the host of the server that is being promoted.

    ``stopped``: the server at which somebody has stopped writes for a swap.
    """

    consul: Final[ConsulCluster | None]
    stopped: MySqlServer | None = hidden(None)

    def __init__(self, store: MySqlStore, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        self.consul = clusters.get("consul")

    def for_version(self, command: str) -> str:
        """Return a command as the version of the servers understands it."""
        return in_words_of(command, self.store.spec.version)

    def promotable_replicas(self) -> list[MySqlServer]:
        """Return the slaves that run, without those that are known not to work."""
        return [
            one
            for one in self.store.servers.values()
            if not one.is_master and _up(one) and not one.process.latent_noticed
        ]

    def in_sync(self) -> list[MySqlServer]:
        """Return those of them that receive the writes of a master."""
        return [one for one in self.promotable_replicas() if self.store.group.in_sync(one)]

    def caught_up(self, server: Server) -> bool:
        """Whether all that its master has is in its tables (SHOW SLAVE STATUS: the GTID sets)."""
        slave = self.store.servers[server.address]
        master, now = slave.master, self.kernel.now
        if master is None or not slave.io_thread.flows or not slave.sql_running:
            return False
        if slave.sql_thread.wait_ns(now):
            return False
        behind_ns = slave.io_lag_ns() + slave.sql_lag_ns()
        return not master.offered_at(now).beyond(master.offered_at(now - behind_ns))

    def start_as_replica(self, server: Server) -> None:
        """Start it, and have it refuse writes: this alone makes it no slave."""
        server.process.start()
        self.store.servers[server.address].set_read_only(True)

    def prepare_replica(self) -> None:
        """SET GLOBAL read_only at the slaves as my.cnf has it, for a program that promotes them.

        Where operators do that, they write it into the files: who boots as a slave must refuse
        writes, and the master must not.
        """
        if not self.manager.programs:
            for one in self.store.servers.values():
                if one.process.running:
                    read_only = not one.is_master
                    writes = partial(one.set_read_only, read_only, written=True)
                    self.execute(writes, self._written(one, read_only))
            return
        read_only = self.store.spec.starts_read_only
        for slave in self.promotable_replicas():
            if slave.read_only != read_only:
                sets = f'{_cli(slave)} -e "SET GLOBAL read_only = {int(read_only)}"'
                self.execute(partial(slave.set_read_only, read_only), sets)

    def _written(self, server: MySqlServer, read_only: bool) -> str:
        """``SET PERSIST`` came with 8.0; before, that is a file that is read last."""
        if self.store.spec.version.startswith("8"):
            return f'{_cli(server)} -e "SET PERSIST read_only = {int(read_only)}"'
        text = f'printf "[mysqld]\\nread_only = {int(read_only)}\\n"'
        return f"ssh {server.process.host.name} '{text} > /etc/mysql/mysql.conf.d/zz-role.cnf'"

    def stop_writes(self) -> None:
        """SET GLOBAL read_only at the master; its slaves catch up meanwhile."""
        for server in self.store.servers.values():
            if server.accepts_writes:
                self.stopped = server
                refuses, back = (f'{_cli(server)} -e "SET GLOBAL read_only = {n}"' for n in (1, 0))
                self.execute(partial(server.set_read_only, True), refuses, undo=back)

    def resume_writes(self) -> None:
        """Take that back."""
        server, self.stopped = self.stopped, None
        if server is not None and server.is_master and _up(server):
            accepts = f'{_cli(server)} -e "SET GLOBAL read_only = 0"'
            self.execute(partial(server.set_read_only, False), accepts)

    def promote(self, server: Server) -> None:
        """Make it the master and the others that run its slaves, and give them the names.

        An operator lets the new master write and the old one not.
        """
        master = self.store.servers[server.address]
        host = master.process.host.name
        published, api = self.store.spec.published, self._api(master)
        if published is not None and api is not None:
            takes = partial(deregister_master_db, api, published, lambda code: None)
            self.execute(takes, f"ssh {host} ./deregister-master-db.sh")
        promotes = _PROMOTES if self._has_gtids else _PROMOTES_AT
        accepts = (one.format(host) for one in promotes)
        self.execute(partial(_accept, master), *self._catches_up(master), *accepts)
        for other in self.store.servers.values():
            if other is not master and _up(other):
                place = "MASTER_AUTO_POSITION=1" if self._has_gtids else "$AT"
                follows = _FOLLOWS.format(other.process.host.name, host, place)
                self.execute(partial(_follow, other, master), follows)
        if published is not None and api is not None:
            named = partial(self._name_slave, master)
            gives = partial(register_master_db, api, published, host, lambda code: named())
            self.execute(gives, f"ssh {host} ./register-master-db.sh {host}")
        self.manager.restart(master)
        self.typed_last = self.manager.restart_commands(master)

    @property
    def _has_gtids(self) -> bool:
        return bool(self.store.spec.gtid_mode)

    def _catches_up(self, master: MySqlServer) -> list[str]:
        """Wait until it has all that the old master has, which :meth:`caught_up` sees here."""
        old = self.stopped
        if old is None or old is master or not _up(old):
            return []
        if not self._has_gtids:
            place = f"$({_cli(old)} -Ne 'SHOW MASTER STATUS' | {_QUOTED})"
            return [f'{_cli(master)} -e "SELECT MASTER_POS_WAIT({place})"']
        # Those of two masters stand on two lines; without --raw there is a \\n between them.
        gtids = f"$({_cli(old)} --raw -Ne 'SELECT @@global.gtid_executed')"
        is_old = self.store.spec.version == "5.6"
        wait = "WAIT_UNTIL_SQL_THREAD_AFTER_GTIDS" if is_old else "WAIT_FOR_EXECUTED_GTID_SET"
        waits = f"SELECT {wait}('{gtids}')"
        return [f'{_cli(master)} -e "{waits}"']

    def drop_clients(self, old: Server) -> None:
        """KILL the connections of its clients: with read_only alone they stay."""
        server = self.store.servers[old.address]
        lists = f'{_cli(server)} -Ne "{CLIENTS}"'
        self.execute(server.kill_connections, f'{_cli(server)} --force <<< "$({lists})"')

    def is_name_stale(self) -> bool:
        """Whether the name that the scripts give is not the master's: nothing repairs it by itself.

        The talk's scripts use ``curl``. Without a Consul leader a call is lost in silence.
        """
        published, master = self.store.spec.published, self.store.line
        if published is None or self.consul is None or master is None:
            return False
        named = dict(self.consul.catalogue.external).get(published.master_name)
        return named != master.process.host.name

    def restore_service(self) -> None:
        """Let the master write, which a failover may not have done, and correct its name."""
        published, master = self.store.spec.published, self.store.line
        if master is None or not _up(master):
            return
        if master.is_master and master.read_only:
            master.set_read_only(False)
        if self.is_name_stale() and published and self.consul is not None:
            host = master.process.host.name
            self.consul.http(host).register_node(published.master_name, host, lambda status: None)

    # After a failover ------------------------------------------------------------------------

    def _strays(self, master: MySqlServer) -> list[MySqlServer]:
        """Return the other servers that run, and do not replicate from it or have given up."""
        return [
            one
            for one in self.store.servers.values()
            if one is not master
            and _up(one)
            and (one.master is not master or one.io_thread.running == "No" or not one.sql_running)
        ]

    def misconfigured(self) -> tuple[str, ...]:
        """Return the servers that do not follow the master, and the monitors that are blind."""
        master = self.store.line
        if master is None or not _up(master):
            return ()
        servers = [one.address for one in self._strays(master)]
        return (*servers, *self.manager.needs_restart(master))

    def reconfigure(self) -> None:
        """Clone the strays from the master, publish the slave's name, start the monitors anew.

        Of two masters the one stays to which the clients write, whoever was promoted last:
        operators look before they wipe. The others' clients are cut off first and find the name. A
        stray that has no way to the master is left for another time.
        """
        self._settle_on_one()
        master = self.store.line
        if master is None or not _up(master):
            return
        master.reset_slave_all()  # Clients may have chosen a slave.
        network, here = master.network, master.process.host.name
        strays = [
            one for one in self._strays(master) if network.route(here, one.process.host.name).open
        ]
        for server in strays:
            server.kill_connections()
            server.rebuild_from(master)
            if self.store.spec.starts_read_only and not server.read_only:
                server.set_read_only(True, written=True)
        if strays:
            self.restore_service()
            if self.store.spec.read_only == "replicas":
                master.set_read_only(False, written=True)
            self._name_slave(master)
        if strays or self.manager.needs_restart(master):
            self.manager.restart(master)

    def _settle_on_one(self) -> None:
        """Make the master with the most client writes the one that stays, if there are two.

        One that was promoted and does not work is no match for another that serves.
        """
        masters = [one for one in self.store.servers.values() if one.accepts_writes]
        line = self.store.line
        is_broken = line is not None and line.process.latent_noticed
        if len(masters) > 1 or (masters and is_broken):
            busiest = max(masters, key=lambda one: (one.attempted_per_s, one is line))
            if busiest is not line:
                self.store.follow_by_hand(busiest)

    def _api(self, master: MySqlServer) -> HttpApi | None:
        return self.consul.http(master.process.host.name) if self.consul is not None else None

    def _name_slave(self, master: MySqlServer) -> None:
        """Give the slave's name, which the script of slide 70 has taken away, to one that runs."""
        published, api = self.store.spec.published, self._api(master)
        servers = self.store.servers.values()
        slave = next((one for one in servers if one.master is master and _up(one)), None)
        if published is not None and api is not None and slave is not None:
            api.register_node(published.slave_name, slave.process.host.name, lambda status: None)


_PROMOTES: Final = ('mysql -h {} -e "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = 0"',)

_PROMOTES_AT: Final = (
    "AT=$(mysql -h {} -Ne 'STOP SLAVE; RESET SLAVE ALL; SHOW MASTER STATUS' | "
    'awk \'{{print "MASTER_LOG_FILE=\\047" $1 "\\047, MASTER_LOG_POS=" $2}}\')',
    'mysql -h {} -e "SET GLOBAL read_only = 0"',
)
"""Without GTIDs the others begin at the place at which it stands before it takes writes."""

_QUOTED: Final = """awk '{print "\\047" $1 "\\047," $2}'"""
"""From ``mysql-bin.000003 154`` to ``'mysql-bin.000003',154``."""

_FOLLOWS: Final = (
    "mysql -h {} -e \"SET GLOBAL read_only = 1; STOP SLAVE; CHANGE MASTER TO MASTER_HOST='{}', "
    "MASTER_USER='USER', MASTER_PASSWORD='PASSWORD', {}; START SLAVE\""
)

CLIENTS: Final = (
    "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist "
    "WHERE command NOT LIKE 'Binlog Dump%' AND user NOT IN ('system user', 'event_scheduler') "
    "AND id <> CONNECTION_ID()"
)
"""All connections but those of slaves and of the server's own threads; --force goes on after the
one that has ended by then. Not by a pipe: its reader is in the list, and would kill itself."""


def _cli(server: MySqlServer) -> str:
    return f"mysql -h {server.process.host.name}"


def _accept(master: MySqlServer) -> None:
    master.reset_slave_all()
    master.set_read_only(False)


def _follow(server: MySqlServer, master: MySqlServer) -> None:
    server.set_read_only(True)
    server.rebuild_from(master)


def _up(server: MySqlServer) -> bool:
    return server.process.running and server.listening
