"""Operator actions on a PostgreSQL cluster, through its manager or else with ``pg_ctl``."""

from collections.abc import Sequence
from functools import partial

from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import Manager
from sengu.models.base.stores.runbook import RunbookOf
from sengu.models.base.stores.store import Clusters
from sengu.models.postgresql.server import PostgresqlServer
from sengu.models.postgresql.store import PostgresqlStore
from sengu.models.postgresql.system import SERVER_UNITS
from sengu.sim.state import state
from sengu.sim.watch import Watch


class PostgresqlRunbook(RunbookOf[PostgresqlStore]):
    """An operator's actions on a PostgreSQL cluster.

    ``successor`` is the standby to promote as soon as the old primary has shut down.
    """

    successor: PostgresqlServer | None = state(None)

    def __init__(self, store: PostgresqlStore, manager: Manager, clusters: Clusters) -> None:
        super().__init__(store, manager, clusters)
        path = f"{self.path}/old-primary"
        Watch(store.kernel, path, lambda: self._may_promote, self._promote_successor, initial=False)

    def in_sync_replicas(self) -> list[PostgresqlServer]:
        """Return the eligible standbys that are streaming from a primary."""
        return [
            standby
            for server in self.store.servers.values()
            if server.is_ready and not server.in_recovery and server.process.running
            for standby in self.store.in_sync_replicas(server)
            if self._is_eligible(standby)
        ]

    def ranked_replicas(self) -> Sequence[Server]:
        """Return the standbys in order of preference; without a manager, in the design's order."""
        if self.manager.programs:
            return super().ranked_replicas()
        spec = self.store.first_master.spec
        order = [spec.primary, *spec.replicas]
        return [
            *sorted(group, key=lambda server: order.index(server.process.host.name))
            for group in (self.in_sync_replicas(), self.promotable_replicas())
        ]

    def _is_eligible(self, standby: PostgresqlServer) -> bool:
        """Return whether the standby could serve, and the manager would accept it."""
        is_broken = standby.process.latent_noticed or standby.has_stalled_disk
        return not is_broken and self.manager.accepts(standby)

    def promotable_replicas(self) -> list[PostgresqlServer]:
        """Return the eligible running standbys."""
        return [standby for standby in self._standbys() if self._is_eligible(standby)]

    def _standbys(self) -> list[PostgresqlServer]:
        """Return the running standbys that may be promoted."""
        return [
            server
            for server in self.store.servers.values()
            if server.is_ready and server.in_recovery and server.process.running
            if self.manager.may_promote(server)
        ]

    def list_survivors(self) -> Sequence[Server]:
        """Return the working standbys, even those that the manager would not promote."""
        standbys = (each for each in self.store.spares if each.is_ready and each.in_recovery)
        return [*self.ranked_replicas(), *standbys]

    def has_caught_up(self, server: Server) -> bool:
        """Return whether the standby is still receiving from its primary."""
        return self.store.servers[server.address].receiver.is_streaming

    def stop_writes(self) -> None:
        """Set ``default_transaction_read_only`` on the primary, until it becomes a standby.

        A failover manager does not need this step, but operators run their checks while writes are
        stopped (for the ``takes`` time of a planned swap).
        """
        for server in self.store.servers.values():
            if server.accepts_writes:
                server.writes_stopped = True

    def resume_writes(self) -> None:
        """Undo `stop_writes`."""
        for server in self.store.servers.values():
            server.writes_stopped = False

    @property
    def is_promoting(self) -> bool:
        """Whether a requested switchover is in progress."""
        return self.successor is not None or self.manager.is_promoting

    def promote(self, server: Server) -> None:
        """Have the manager switch over to this server, or else switch over manually."""
        if self.request_switchover(server):
            return
        for other in self.store.servers.values():
            if other.process.running and not other.in_recovery:
                ssh = f"ssh {other.process.host.name}"
                stop_command, undo_command = (
                    f'{ssh} "systemctl stop {SERVER_UNITS}"',
                    f"{ssh} systemctl start postgresql",
                )
                self.execute(partial(other.stop, "fast"), stop_command, undo=undo_command)
        self.successor = self.store.servers[server.address]

    def force_promotion(self, server: Server) -> None:
        """Take the cluster from its manager, run ``pg_ctl promote``, and repoint the standbys."""
        chosen = self.store.servers[server.address]
        self.manager.overrule(chosen)
        chosen.promote()
        for other in self.manager.select_present(self.store.servers.values()):
            if other is not chosen:
                other.follow(chosen)
            if other is not chosen and other.is_master and other.process.running:
                self.take_back(other, chosen)

    def take_back(self, server: Server, master: Server) -> None:
        """Rebuild the server from the primary, unless the manager does so."""
        if not self.manager.demotes_second_master:
            servers = self.store.servers
            servers[server.address].rebuild(servers[master.address])

    @property
    def _may_promote(self) -> bool:
        servers = self.store.servers.values()
        return self.successor is not None and not any(
            server.process.running and not server.in_recovery for server in servers
        )

    def _promote_successor(self, may_promote: bool) -> None:
        """Run ``pg_ctl promote``, and repoint the others, including a cleanly stopped primary."""
        chosen = self.successor
        if not may_promote or chosen is None:
            return
        self.successor = None
        host = chosen.process.host.name
        self.execute(chosen.promote, f'{_psql(host)} <<< "SELECT pg_promote()"')
        for other in self.store.servers.values():
            if other is not chosen:
                self.execute(partial(_follow, other, chosen), *_follow_commands(other, host))

    def start_replaced_master(self, old: Server, new: Server) -> None:
        """Start an old primary as a standby. If it has diverged, it is rebuilt later."""
        servers = self.store.servers
        servers[old.address].start(standby=True, primary=servers[new.address])

    def restore_service(self) -> None:
        """Re-enable writes on the primary, or have the manager appoint one if there is none."""
        if self.store.writable_masters:
            return
        self.resume_writes()
        # A primary in synchronous mode may wait for a standby that cannot follow it.
        self.reconfigure()
        standbys = self.manager.access.select([*self.ranked_replicas(), *self._standbys()])
        self.manager.force_master(next(iter(standbys), None))

    def _surviving_primary(self) -> PostgresqlServer | None:
        """Return the primary to keep: the one that was promoted last.

        If no primary accepts writes, consider primaries that are only waiting for a synchronous
        standby.
        """
        servers = [*self.store.writable_masters] or [
            server
            for server in self.store.servers.values()
            if server.process.running and server.is_ready and not server.read_only
        ]
        if len(servers) > 1 and self.manager.demotes_second_master:
            return None
        return max(servers, key=lambda server: server.timeline, default=None)

    def misconfigured_servers(self) -> tuple[str, ...]:
        """Return the running servers that cannot follow the primary.

        Without a manager that repoints servers, this includes every server that does not follow the
        primary now.
        """
        primary = self._surviving_primary()
        if primary is None:
            return ()
        demotes = self.manager.demotes_second_master
        return tuple(
            server.address
            for server in self.manager.select_present(self.store.servers.values())
            if server is not primary and server.process.running
            if server.receiver.diverged_from is not None
            or not (demotes or server.primary is primary)
        )

    def reconfigure(self) -> None:
        """Rebuild the misconfigured servers from the primary, through the manager or manually."""
        primary = self._surviving_primary()
        if primary is None:
            return
        for address in self.misconfigured_servers():
            server = self.store.servers[address]
            if not self.manager.rebuild(server):
                server.rebuild(primary)


def _follow(server: PostgresqlServer, primary: PostgresqlServer) -> None:
    server.follow(primary)
    if server.clean:
        server.start(standby=True, primary=primary)


def _psql(host: str) -> str:
    """Return the psql command; Debian's pg_hba.conf trusts the local postgres account."""
    return f"ssh {host} runuser -u postgres psql"


def _follow_commands(server: PostgresqlServer, primary: str) -> tuple[str, ...]:
    """Return the commands that make ``server`` a standby of the host ``primary``, on Debian.

    Source: "Setting Up a Standby Server" in the manual of PostgreSQL 12 and later. A running server
    is already a standby, and only reloads its settings (since 13).
    """
    host, conninfo = server.process.host.name, f"'host={primary} user=USER password=PASSWORD'"
    if server.process.running:
        sql = f"ALTER SYSTEM SET primary_conninfo = {conninfo}; SELECT pg_reload_conf()"
        return (f'{_psql(host)} <<< "{sql}"',)
    append_conninfo = f'echo \\"primary_conninfo = {conninfo}\\" >> postgresql.auto.conf'
    touch_signal = "runuser -u postgres touch standby.signal"
    return (
        f'ssh {host} "cd /var/lib/postgresql/*/main && {append_conninfo} && {touch_signal}"',
        f"ssh {host} systemctl start postgresql",
    )
