"""The runbook of a MySQL group, modelled on mysqlrpladmin, mysqlreplicate and manual scripts.

The statements follow the MySQL 5.7 Reference Manual: RESET SLAVE, KILL and MASTER_POS_WAIT().
"""

from functools import partial
from typing import Final

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.base.stores.store import Clusters
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.consul.http_api import HttpApi
from sengu.models.consul.scripts import deregister_master_db, register_master_db
from sengu.models.consul.spec import DEREGISTER_SCRIPT, REGISTER_SCRIPT
from sengu.models.mysql.server import MySqlServer
from sengu.models.mysql.store import MySqlStore
from sengu.models.mysql.versions import command_for_version
from sengu.sim.state import hidden


class MySqlRunbook(RunbookOf[MySqlStore]):
    """An operator's actions on a MySQL group. The manager says where its hooks run.

    ``stopped_master`` is the server on which writes were stopped for a switchover.
    """

    consul: Final[ConsulCluster | None]
    stopped_master: MySqlServer | None = hidden(None)

    def __init__(self, store: MySqlStore, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        self.consul = clusters.get("consul")

    def translate_command(self, command: str) -> str:
        """Translate a statement into the syntax of the servers' version."""
        return command_for_version(command, self.store.spec.version)

    def promotable_replicas(self) -> list[MySqlServer]:
        """Return the running replicas, excluding those known to be broken."""
        return [server for server in self.store.servers.values() if _is_promotable(server)]

    @property
    def promotes_after_fencing(self) -> bool:
        """True: the monitor may be stuck in a query to the stalled master."""
        return True

    def in_sync_replicas(self) -> list[MySqlServer]:
        """Return the promotable replicas that are receiving a master's writes."""
        return [slave for slave in self.promotable_replicas() if self.store.group.is_in_sync(slave)]

    def ranked_replicas(self) -> list[MySqlServer]:
        """Prefer the replicas that replicate, even once writes are stopped for a switchover."""
        replicas = self.promotable_replicas()
        replicating = (replica for replica in replicas if replica.is_replicating)
        return [*self.in_sync_replicas(), *replicating, *replicas]

    def has_caught_up(self, server: Server) -> bool:
        """Return whether a replica has applied all of its master's transactions."""
        slave = self.store.servers[server.address]
        master = slave.master
        now = self.kernel.now
        if master is None or not slave.is_replicating:
            return False
        if slave.sql_thread.wait_ns(now):
            return False

        behind_ns = slave.io_lag_ns() + slave.sql_lag_ns()
        offered = master.offered_gtids_at(now)
        applied = master.offered_gtids_at(now - behind_ns)
        return not offered.sources_ahead_of(applied)

    def start_as_replica(self, server: Server) -> None:
        """Start a server read-only, without configuring replication."""
        server.process.start()
        self.store.servers[server.address].set_read_only(True)

    def prepare_replica(self) -> None:
        """Set ``read_only`` to the values that the next failover needs.

        With a manager, the replicas get the value in my.cnf. With manual failover, the value is
        persisted, so that replicas restart read-only and the master does not.
        """
        if not self.manager.programs:
            self._persist_roles()
            return

        read_only = self.store.spec.starts_read_only
        for slave in self.promotable_replicas():
            if slave.read_only != read_only:
                command = _read_only_command(slave, read_only=read_only)
                self.execute(partial(slave.set_read_only, read_only), command)

    def _persist_roles(self) -> None:
        for server in self.store.servers.values():
            if server.process.running:
                read_only = not server.is_master
                effect = partial(server.set_read_only, read_only, persist=True)
                self.execute(effect, self._persist_command(server, read_only))

    def _persist_command(self, server: MySqlServer, read_only: bool) -> str:
        """Return the command that persists read_only: ``SET PERSIST``, or a file before 8.0."""
        if self.store.spec.version.startswith("8"):
            return f'{_cli(server)} -e "SET PERSIST read_only = {int(read_only)}"'

        text = f'printf "[mysqld]\\nread_only = {int(read_only)}\\n"'
        return f"ssh {server.process.host.name} '{text} > /etc/mysql/mysql.conf.d/zz-role.cnf'"

    def stop_writes(self) -> None:
        """Make the master read-only, so that its replicas can catch up."""
        for server in self.store.servers.values():
            if server.accepts_writes:
                self.stopped_master = server
                command = _read_only_command(server, read_only=True)
                undo = _read_only_command(server, read_only=False)
                self.execute(partial(server.set_read_only, True), command, undo=undo)

    def resume_writes(self) -> None:
        """Make the stopped master writable again."""
        server = self.stopped_master
        self.stopped_master = None

        if server is not None and server.is_master and _is_up(server):
            command = _read_only_command(server, read_only=False)
            self.execute(partial(server.set_read_only, False), command)

    def promote(self, server: Server) -> None:
        """Make a server the writable master, repoint the others, and update the names."""
        master = self.store.servers[server.address]
        host = master.process.host.name
        old = master.master or self.stopped_master or master
        self._run_hook(DEREGISTER_SCRIPT, old, master)

        templates = _PROMOTE if self._has_gtids else _PROMOTE_AT_POSITION
        commands = (template.format(host) for template in templates)
        self.execute(partial(_make_master, master), *self._catch_up_commands(master), *commands)

        for other in self.manager.select_present(self.store.servers.values()):
            if other is not master and _is_up(other):
                position = "MASTER_AUTO_POSITION=1" if self._has_gtids else "$AT"
                command = _FOLLOW.format(other.process.host.name, host, position)
                self.execute(partial(_follow, other, master), command)

        self._run_hook(REGISTER_SCRIPT, old, master)
        self.manager.restart(master)
        self.final_commands = self.manager.restart_commands(master)

    def force_promotion(self, server: Server) -> None:
        """Promote a server as usual; no monitor is asked."""
        self.promote(server)

    def take_back(self, server: Server, master: Server) -> None:
        """Stop the server's writes, and rebuild it from the master."""
        self.store.servers[server.address].set_read_only(True)
        self.reconfigure()

    def _run_hook(self, script: str, old: MySqlServer, new: MySqlServer) -> None:
        """Run a script that changes the master's name, with the arguments of mysqlfailover.

        Source: ``failover`` in ``common/topology.py`` of MySQL Utilities 1.5.3 and 1.6.5.
        """
        published = self.store.spec.published
        if published is None or self.consul is None:
            return

        old_host = old.process.host.name
        new_host = new.process.host.name
        host = self.manager.find_hook_host(script, new)
        if not host:
            return

        api = self.consul.http(host)
        command = f"ssh {host} ./{script} {old_host} 3306 {new_host} 3306"
        if script == DEREGISTER_SCRIPT:
            self.execute(partial(deregister_master_db, api, published, lambda code: None), command)
            return

        def publish_slave(code: int) -> None:
            self._publish_slave(new)

        self.execute(partial(register_master_db, api, published, new_host, publish_slave), command)

    @property
    def _has_gtids(self) -> bool:
        return bool(self.store.spec.gtid_mode)

    def _catch_up_commands(self, master: MySqlServer) -> list[str]:
        """Return the commands that wait for catch-up; `has_caught_up` simulates them."""
        old = self.stopped_master
        if old is None or old is master or not _is_up(old):
            return []

        if not self._has_gtids:
            position = f"$({_cli(old)} -Ne 'SHOW MASTER STATUS' | {_QUOTE_POSITION})"
            return [f'{_cli(master)} -e "SELECT MASTER_POS_WAIT({position})"']
        # Each source's GTIDs are on a separate line. Without --raw, the line break would be
        # escaped.
        gtids = f"$({_cli(old)} --raw -Ne 'SELECT @@global.gtid_executed')"
        is_old = self.store.spec.version == "5.6"
        wait = "WAIT_UNTIL_SQL_THREAD_AFTER_GTIDS" if is_old else "WAIT_FOR_EXECUTED_GTID_SET"
        query = f"SELECT {wait}('{gtids}')"
        return [f'{_cli(master)} -e "{query}"']

    def drop_clients(self, old: Server) -> None:
        """Kill the client connections, which ``read_only`` leaves open."""
        server = self.store.servers[old.address]
        list_command = f'{_cli(server)} -Ne "{CLIENTS}"'
        self.execute(server.kill_connections, f'{_cli(server)} --force <<< "$({list_command})"')

    def is_name_stale(self) -> bool:
        """Return whether the published name points to a host other than the master's.

        The talk's scripts use ``curl``, which fails silently if Consul has no leader. Nothing
        retries.
        """
        published = self.store.spec.published
        master = self.store.authoritative
        if published is None or self.consul is None or master is None:
            return False

        published_host = dict(self.consul.catalogue.external).get(published.master_name)
        return published_host != master.process.host.name

    def restore_service(self) -> None:
        """Make the master writable and correct its name, in case the failover did not."""
        published = self.store.spec.published
        master = self.store.authoritative
        if master is None or not _is_up(master):
            return

        if master.is_master and master.read_only:
            master.set_read_only(False)

        if self.is_name_stale() and published and self.consul is not None:
            host = master.process.host.name
            self.consul.http(host).register_node(published.master_name, host, lambda status: None)

    # After a failover ------------------------------------------------------------------------

    def _detached_servers(self, master: MySqlServer) -> list[MySqlServer]:
        """Return the other running servers that accept writes, or do not follow ``master``."""
        detached = []
        for server in self.manager.select_present(self.store.servers.values()):
            if server is master or not _is_up(server):
                continue
            if server.master is not master or server.accepts_writes or _has_stopped_thread(server):
                detached.append(server)
        return detached

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return the detached servers, and the monitors that need a restart."""
        master = self.store.authoritative
        if master is None or not _is_up(master):
            return ()

        servers = [server.address for server in self._detached_servers(master)]
        return (*servers, *self.manager.programs_to_restart(master))

    def reconfigure(self) -> None:
        """Clone detached servers from the master, publish the replica's name, restart monitors.

        If there are two masters, operators keep the one that clients write to, regardless of which
        was promoted last. The other master's clients are disconnected first, so that they look the
        name up again. A server that cannot reach the master is left for a later attempt.
        """
        self._choose_surviving_master()
        master = self.store.authoritative
        if master is None or not _is_up(master):
            return

        master.semisync.clear_stall()
        master.reset_slave_all()  # Clients may have been writing to a replica.

        network = master.network
        master_host = master.process.host.name
        detached = [
            server
            for server in self._detached_servers(master)
            if network.route(master_host, server.process.host.name).open
        ]
        for server in detached:
            server.kill_connections()
            server.rebuild_from(master)
            self._reset_read_only(server)

        if detached:
            self.restore_service()
            if self.store.spec.read_only == "replicas":
                master.set_read_only(False, persist=True)
            self._publish_slave(master)

        if detached or self.manager.programs_to_restart(master):
            self.manager.restart(master)

    def _reset_read_only(self, replica: MySqlServer) -> None:
        """Give a rebuilt replica the ``read_only`` of my.cnf, which its monitor expects."""
        if not self.store.spec.starts_read_only:
            if replica.read_only and self.manager.programs:
                replica.set_read_only(False)
        elif not replica.read_only or replica.persisted_read_only is False:
            replica.set_read_only(True, persist=True)

    def _choose_surviving_master(self) -> None:
        """If there are two masters, keep the one with more client writes.

        A promoted server that is broken always loses to one that accepts writes.
        """
        masters = self.manager.select_present(self.store.writable_masters)
        current = self.store.authoritative
        is_broken = current is not None and current.process.latent_noticed
        must_choose = len(masters) > 1 or (masters and is_broken)
        if not must_choose:
            return

        busiest = max(masters, key=lambda server: (server.attempted_per_s, server is current))
        if busiest is not current and not self._would_lose_more(busiest):
            self.store.make_authoritative(busiest)

    def _would_lose_more(self, old: MySqlServer) -> bool:
        """Return whether a careful operator sees that going back to an old master loses more."""
        current = self.store.authoritative
        if not (self.manager.has_disaster_recovery and current and current.accepts_writes):
            return False
        count = self.store.count_exclusive_writes
        return count(current, [old]) > count(old, [current])

    def _get_consul_api(self, master: MySqlServer) -> HttpApi | None:
        return self.consul.http(master.process.host.name) if self.consul is not None else None

    def _publish_slave(self, master: MySqlServer) -> None:
        """Point the replica's DNS name to a running replica.

        The failover hook, the script on slide 70 of the talk, has removed that name.
        """
        published = self.store.spec.published
        api = self._get_consul_api(master)

        servers = self.store.servers.values()
        slaves = (server for server in servers if server.master is master and _is_up(server))
        slave = next(slaves, None)
        if published is not None and api is not None and slave is not None:
            api.register_node(published.slave_name, slave.process.host.name, lambda status: None)


_PROMOTE: Final = ('mysql -h {} -e "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = 0"',)

_PROMOTE_AT_POSITION: Final = (
    "AT=$(mysql -h {} -Ne 'STOP SLAVE; RESET SLAVE ALL; SHOW MASTER STATUS' | "
    'awk \'{{print "MASTER_LOG_FILE=\\047" $1 "\\047, MASTER_LOG_POS=" $2}}\')',
    'mysql -h {} -e "SET GLOBAL read_only = 0"',
)
"""Without GTIDs, the replicas start from the new master's position before its first write."""

_QUOTE_POSITION: Final = """awk '{print "\\047" $1 "\\047," $2}'"""
"""An awk command that converts ``mysql-bin.000003 154`` into ``'mysql-bin.000003',154``."""

_FOLLOW: Final = (
    "mysql -h {} -e \"SET GLOBAL read_only = 1; STOP SLAVE; CHANGE MASTER TO MASTER_HOST='{}', "
    "MASTER_USER='USER', MASTER_PASSWORD='PASSWORD', {}; START SLAVE\""
)

CLIENTS: Final = (
    "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist "
    "WHERE command NOT LIKE 'Binlog Dump%' AND user NOT IN ('system user', 'event_scheduler') "
    "AND id <> CONNECTION_ID()"
)
"""A query that generates KILL statements for all client connections.

The statements are run with --force, which skips connections that have already ended. A pipe would
not work, because the client that reads from it would be in the list and kill itself.
"""


def _cli(server: MySqlServer) -> str:
    return f"mysql -h {server.process.host.name}"


def _read_only_command(server: MySqlServer, *, read_only: bool) -> str:
    return f'{_cli(server)} -e "SET GLOBAL read_only = {int(read_only)}"'


def _is_promotable(server: MySqlServer) -> bool:
    if server.is_master or not _is_up(server):
        return False
    return not (server.process.latent_noticed or server.has_stalled_disk)


def _has_stopped_thread(replica: MySqlServer) -> bool:
    """Return whether operators see a stopped thread. They miss those that a fault has stopped."""
    faults = replica.replication_faults
    if replica.io_thread.running == "No" and not faults.receiver:
        return True
    return not (replica.sql_running or faults.applier)


def _make_master(master: MySqlServer) -> None:
    master.semisync.clear_stall()
    master.reset_slave_all()
    master.set_read_only(False)


def _follow(server: MySqlServer, master: MySqlServer) -> None:
    server.set_read_only(True)
    if server.replication_faults.is_active:
        server.change_master(master)
        server.start_slave()
    else:
        server.rebuild_from(master)


def _is_up(server: MySqlServer) -> bool:
    return server.process.running and server.listening
