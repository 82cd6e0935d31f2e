"""A MySQL server: its role, whether it accepts writes, and the statements that it supports.

Any server without a configured master counts as a master. Model card: ``docs/models/mysql.md``.
"""

from collections.abc import Callable, Hashable
from typing import ClassVar, Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Refusal
from sengu.models.base.stores.cause import Cause
from sengu.models.base.stores.replication_faults import ReplicationFaults
from sengu.models.mysql.acked_writes import AckedWrites
from sengu.models.mysql.crash_recovery import CrashRecovery
from sengu.models.mysql.gtid import EMPTY
from sengu.models.mysql.io_thread import IoThread
from sengu.models.mysql.semisync import SemiSync
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysql.transactions import Transactions
from sengu.sim.clock import YEAR_NS
from sengu.sim.network import Network
from sengu.sim.state import hidden, state
from sengu.sim.watch import Watch

Role = Literal["master", "slave"]

NEVER_NS: Final = YEAR_NS
"""The duration of a catch-up that never ends, longer than any timeout."""


class MySqlServer(Transactions):
    """A MySQL server. Its ``address``, such as ``mysql@db01``, also serves as its server UUID.

    MySQL does not disconnect clients at a promotion; only operators and scripts do.

    Attributes:
        read_only: the current value. A restart resets it to the persisted or configured value.
        persisted_read_only: the value that survives a restart, or None to use the design's.
        is_fenced: whether ``read_only`` is on only because the server was fenced.
        stays_fenced: whether that survives a restart.
        failover_console: the monitor registered in ``mysql.failover_console``, or "". It survives
            restarts.
        sql_running: ``Slave_SQL_Running``; meaningless on a master.
        has_sql_error: whether a fault, and not a statement, has stopped the SQL thread.
        has_bad_event: whether its master has logged an event that it cannot apply.
        attempted_per_s: the rate of incoming writes, whether or not they are accepted.
    """

    sends_greeting: ClassVar[bool] = True
    io_thread: Final[IoThread]
    semisync: Final[SemiSync]
    recovery: Final[CrashRecovery]
    replication_faults: Final[ReplicationFaults]
    group: tuple[MySqlServer, ...] = state(())
    persisted_read_only: bool | None = hidden(None)
    read_only: bool = state(False)
    is_fenced: bool = hidden(False)
    stays_fenced: bool = hidden(False)
    failover_console: str = hidden("")
    sql_running: bool = state(True)
    has_sql_error: bool = hidden(False)
    has_bad_event: bool = hidden(False)
    attempted_per_s: float = state(0.0)

    def __init__(
        self, process: Process, spec: MySqlSpec, acked_writes: AckedWrites, network: Network
    ) -> None:
        super().__init__(process, spec, acked_writes, network)
        self.read_only = spec.starts_read_only
        acked_writes.on_loss(self.address, self._on_writes_lost)

        self.recovery = CrashRecovery(self)
        self.replication_faults = ReplicationFaults(self, self._on_replication_fault)
        self.semisync = SemiSync(self)
        self.io_thread = IoThread(self)
        process.program = self

    # Observable state --------------------------------------------------------------------------

    @property
    def role(self) -> Role:
        """The role: ``slave`` while a master is configured, even if that master is dead."""
        return "master" if self.master is None else "slave"

    @property
    def is_master(self) -> bool:
        """Whether the server has no configured master."""
        return self.master is None

    @property
    def listening(self) -> bool:
        """Whether the server's port is open, which it is not during crash recovery."""
        return self.process.listening and not self.recovery.running

    @property
    def is_connected_to_master(self) -> bool:
        """Whether ``Slave_IO_Running`` is Yes."""
        return self.io_thread.running == "Yes"

    @property
    def is_replicating(self) -> bool:
        """Whether the server is receiving its master's transactions, and applying them."""
        applies = self.sql_running and not self.semisync.stalls_after_start
        return applies and self.io_thread.is_receiving

    @property
    def is_eligible(self) -> bool:
        """Whether mysqlfailover may promote it: GTIDs are on and the replication account exists."""
        return self.spec.gtid_mode and self.spec.rpl_user

    @property
    def can_become_master(self) -> bool:
        """Whether the server is a replica that may be promoted."""
        return self.listening and not self.is_master and self.spec.gtid_mode

    @property
    def display_state(self) -> str:
        """The server's role, ``recovering``, or ``read-only`` for a master that rejects writes."""
        if self.recovery.running:
            return "recovering"
        return "read-only" if self.is_master and self.read_only else self.role

    @property
    def errant_check_state(self) -> Hashable:
        """The state that determines which of the server's transactions are errant."""
        has_writes = self.attempted_per_s > 0
        return self.master, self.process.incarnation, self.read_only, has_writes, self.sql_running

    @property
    def accepts_writes(self) -> bool:
        """Whether the server acknowledges writes, as a master or a replica that clients write to.

        A replica that is not read-only executes writes too, so its clients take it for the master.
        A server promoted with a latent fault, such as configuration drift, rejects writes until
        the fault is repaired.
        """
        acts_as_master = self.is_master or self.attempted_per_s > 0.0
        return acts_as_master and self.acknowledges_writes

    @property
    def acknowledges_writes(self) -> bool:
        """Whether the server would acknowledge a write, whatever its role."""
        refuses = self.recovery.running or self.read_only or self.semisync.withholds_acks
        is_broken = self.process.latent_noticed or self.has_stalled_disk
        return self.process.running and not (refuses or is_broken)

    @property
    def blocks_writes(self) -> bool:
        """Whether commits wait for a replica or for the disk, so that clients get no reply.

        On a stalled disk, even commits that are not synced blocked within 4 s (measured).
        """
        commits_wait = self.semisync.blocks_commits or self.has_stalled_disk
        return commits_wait and not self.read_only

    @property
    def write_quorum(self) -> int:
        """The number of acknowledgements for which semi-sync makes a commit wait."""
        is_active = self.semisync.enabled and self.semisync.on
        return self.spec.rpl_semi_sync_master_wait_for_slave_count if is_active else 0

    @property
    def acknowledging_replicas(self) -> int:
        """The number of semi-synchronous replicas that are receiving."""
        return self.semisync.acks

    @property
    def blocking_disk(self) -> str:
        """The host of the stalled disk: its own, or that of a replica that it waits for."""
        if self.has_stalled_disk or not self.semisync.blocks_commits:
            return super().blocking_disk

        hosts = (server.process.host for server in self.group if server.master is self)
        return next((host.name for host in hosts if host.blocks_writes), "")

    @property
    def blocks_status_queries(self) -> bool:
        """Whether SHOW MASTER STATUS waits for ``LOCK_log``, which a stalled commit holds.

        Since 5.7, the InnoDB log is synced under that lock (``ordered_commit`` in ``binlog.cc``).
        """
        is_stalled = self.has_stalled_disk and self.process.alive
        if not is_stalled or self.spec.version == "5.6":
            return False

        if self.is_master:
            is_committing = not self.read_only
        else:
            is_committing = self.sql_running
        return is_committing and self.spec.innodb_flush_log_at_trx_commit == 1

    @property
    def is_sql_thread_blocked(self) -> bool:
        """Whether the SQL thread is stuck in a commit, so that STOP SLAVE does not return.

        :meth:`stop_slave` returns at once, so a program must check this first.
        """
        waits_for_disk = self.has_stalled_disk and self.master is not None and self.sql_running
        return self.process.alive and (waits_for_disk or self.semisync.blocks_sql_thread)

    @property
    def refusal(self) -> Refusal:
        """The reason why a running master acknowledges no writes, and the responsible option."""
        if self.read_only:
            return Refusal(
                "is read-only",
                key="read-only",
                option="super_read_only" if self.spec.super_read_only else "read_only",
            )
        if self.semisync.blocks_commits:
            return Refusal(
                "waits for a replica to acknowledge",
                key="semisync",
                option="rpl_semi_sync_master_timeout",
            )
        return super().refusal

    def answer(self, question: str) -> bool | None:
        """Answer a health check that logs in. To pass as master, ``read_only`` must be off."""
        if self.refuses_logins:
            return False
        if question.endswith(("master", "primary", "source")):
            return self.is_master and not self.read_only
        return super().answer(question)

    # Commands ----------------------------------------------------------------------------------

    def stop_slave(self) -> None:
        """Handle STOP SLAVE: stop both threads and keep the relay log."""
        if self.master is not None:
            self.io_thread.stop()
            self.sql_thread.stop(self.received, self.kernel.now)
            self.sql_running = False
            self.has_sql_error = False

    def request_stop_slave(self) -> None:
        """Send STOP SLAVE without waiting. A stalled SQL thread stops after its commit."""
        if self.semisync.stalls_after_start:
            self.semisync.stops_after_stall = True
        elif not self.is_sql_thread_blocked:
            self.stop_slave()

    def start_slave(self) -> None:
        """Handle START SLAVE: start both threads and clear their errors."""
        if self.listening:
            self._start_threads()

    def _start_threads(self) -> None:
        if self.master is not None:
            self._start_sql_thread()
            self.io_thread.start()

    def _start_sql_thread(self) -> None:
        self.has_sql_error = self._is_applier_broken
        self.sql_running = not self.has_sql_error
        self.semisync.stall_if_applying()
        self.set_applying(self.sql_running and not self.semisync.is_stalled)

    def stop_at_bad_event(self, error: str) -> None:
        """Fail at an event of the master, and again after each start, until the server is moved."""
        self.has_bad_event = True
        self.record("Last_SQL_Error", error=error)
        self._on_replication_fault()

    @property
    def _is_applier_broken(self) -> bool:
        return self.has_bad_event or self.replication_faults.applier > 0

    def start_receiving(self) -> None:
        """Start receiving. The first transaction may stall the SQL thread."""
        self.semisync.stall_if_applying()
        super().start_receiving()

    def _on_replication_fault(self) -> None:
        """Stop the threads that a fault breaks, and start those that are repaired."""
        if not self.process.alive or self.recovery.running:
            return

        is_broken = self._is_applier_broken
        must_stop = is_broken and self.sql_running
        may_resume = not is_broken and self.has_sql_error
        if must_stop or may_resume:
            self._start_sql_thread()
            self.record("Slave_SQL_Running", value="Yes" if self.sql_running else "No")
        self.io_thread.on_fault_change()

    def change_master(self, master: MySqlServer) -> None:
        """Handle STOP SLAVE and CHANGE MASTER with auto-position, which purges the relay log.

        If this server was authoritative, the root of its new replication chain takes over. A ring
        has no root, so the server stays authoritative. Raises ValueError if ``master`` is itself.
        """
        if master is self:
            raise ValueError(f"{self.address} cannot be its own master")

        was_authoritative = self.acked_writes.authoritative is self
        if was_authoritative:
            self.acked_writes.make_authoritative(master._root_master() or self)

        self.stop_slave()
        self.purge_relay_log()
        self.has_bad_event = False
        was_master = self.master is None
        self.master = master

        if was_master:
            self.semisync.hand_over(master.semisync)
            self.sql_thread.stop(self.received, self.kernel.now)
            self.sql_running = False
            self._on_role_changed()
            return

        self.record("CHANGE MASTER", master=master.address)
        if was_authoritative:
            self.notify_role_listeners()

    def _root_master(self) -> MySqlServer | None:
        """Return the root of the server's replication chain, or None if the chain is a ring."""
        seen = [self]
        upstream = self.master
        while upstream is not None and upstream not in seen:
            seen.append(upstream)
            upstream = upstream.master
        return None if upstream is not None else seen[-1]

    def reset_slave_all(self) -> None:
        """Handle STOP SLAVE and RESET SLAVE ALL: become a master with the applied data."""
        if self.master is None:
            return

        self.stop_slave()
        if self.semisync.has_left_backlog():
            text = (
                "{} is promoted without applying its relay log: with rpl_semi_sync_master_enabled, "
                "it applies nothing for rpl_semi_sync_master_timeout after a restart"
            )
            self.replication_faults.loss_cause = Cause(
                text, (self.process.host.name,), key="relay-log-not-applied"
            )

        if self.has_bad_event:
            self.has_bad_event = False
            self.replication_faults.blame_stopped_replication()

        self.replication_faults.on_promotion()
        self.purge_relay_log()
        self.master = None
        self.acked_writes.make_authoritative(self)
        self.process.reveal_latent_faults()
        self._on_role_changed()

    def fetch_from(self, other: MySqlServer) -> int:
        """Replicate from ``other``, and return the time to catch up with it, in ns.

        Return :data:`NEVER_NS` if ``other`` is unreachable. If the SQL thread fails, the wait
        ends at once, and nothing is applied.
        """
        self.change_master(other)
        before = self.received_gtids()
        self.start_slave()
        if self.has_sql_error:
            return 0
        if not self.io_thread.is_receiving:
            return NEVER_NS

        own_host = self.process.host.name
        other_host = other.process.host.name
        takes_ns = (
            self.network.path(own_host, other_host).delay_ns
            + self.network.path(other_host, own_host).delay_ns
        )

        offered = other.offered_gtids_at(self.kernel.now)
        if offered.sources_ahead_of(before):
            takes_ns += self.sql_lag_ns()
            self.received = self.received.union(offered)
            self.sql_thread.fall_behind(before, takes_ns, self.kernel.now)
        return takes_ns + self.semisync.stall_left_ns()

    def relay_wait_ns(self) -> int | None:
        """Return the time to apply the relay log in ns, or None if the SQL thread is stopped."""
        is_stalled = self.semisync.stalls_after_start
        if not (self.sql_thread.running or is_stalled):
            return None
        if self.is_sql_thread_blocked and (self.has_stalled_disk or not is_stalled):
            return NEVER_NS

        waits_ns = self.sql_thread.wait_ns(self.kernel.now)
        if self.receiving:
            waits_ns = max(waits_ns, self.sql_lag_ns())
        return waits_ns + self.semisync.stall_left_ns()

    def count_missing_sources(self, other: MySqlServer) -> int:
        """Count the sources from which ``other`` has applied more transactions."""
        return len(other.executed_gtids().sources_ahead_of(self.executed_gtids()))

    def count_errant_sources(self, others: tuple[MySqlServer, ...]) -> int:
        """Count the sources from which this server has transactions that all ``others`` lack.

        Such transactions are errant, unless they come from this server's current master.
        """
        elsewhere = EMPTY
        for other in others:
            elsewhere = elsewhere.union(other.executed_gtids())

        sources = self.executed_gtids().sources_ahead_of(elsewhere)
        if self.master is not None:
            sources -= {self.master.address}
        return len(sources)

    def rebuild_from(self, master: MySqlServer) -> None:
        """Rebuild the server as a clone of ``master``, discarding any extra transactions."""
        self.stop_receiving()
        self.acked_writes.count_losses()
        discarded = self.received_gtids().sources_ahead_of(master.executed_gtids())

        self.restore_from(master)
        self.change_master(master)
        if self.is_fenced:
            self.set_read_only(self._configured_read_only)

        self.record("rebuilt", master=master.address, discarded_sources=len(discarded))
        self.start_slave()

    def set_read_only(self, read_only: bool, *, persist: bool = False) -> None:
        """Handle SET GLOBAL read_only. The value survives a restart only if ``persist``."""
        self.read_only = read_only
        self.is_fenced = False
        self.stays_fenced = False
        if persist:
            self.persisted_read_only = read_only
        self.record("read_only", value="ON" if read_only else "OFF")

    def fence(self, *, persist: bool) -> None:
        """Turn ``read_only`` on and drop the clients. ``persist`` makes it survive a restart."""
        if self.process.alive:
            self.set_read_only(True)
            self.kill_connections()

        self.is_fenced = True
        self.stays_fenced = persist

    def kill_connections(self) -> None:
        """Kill all client connections, as a hook script or an operator would."""
        self.disconnections += 1
        self.record("connections-killed")
        self.acked_writes.count_losses()

    def _on_role_changed(self) -> None:
        self.acked_writes.count_losses()
        self._record_role()

    def _record_role(self) -> None:
        self.record("role", role=self.role, master=self.master.address if self.master else "-")
        self.notify_role_listeners()

    # Writes ------------------------------------------------------------------------------------

    def set_write_rate(self, rate_per_s: float) -> None:
        """Acknowledge writes at this rate from now on."""
        self.own_count.set_rate(self.kernel.now, rate_per_s)
        if self.acked_writes.authoritative is self:
            return

        if rate_per_s > 0.0 and self._has_all_clients:
            self.acked_writes.revert_to(self)
            self.notify_role_listeners()
        self.acked_writes.count_losses()

    @property
    def _has_all_clients(self) -> bool:
        """Whether all clients write to this server although it was not promoted.

        Clients may write to a replica while no master accepts writes. They leave the replica when
        the master returns.
        """
        authoritative = next(
            server for server in self.group if server is self.acked_writes.authoritative
        )
        if self.is_master:
            return authoritative.master is not None
        return not authoritative.accepts_writes

    def record_truncation(self, *, binlog: float, tables: float) -> None:
        """Trace the transactions that a crash has removed from the tails of both logs."""
        self.record("log-ends-lost", binlog=round(binlog), tables=round(tables))

    def _on_writes_lost(self, count: float) -> None:
        self.record("writes-lost", count=round(count))

    # Lifecycle ---------------------------------------------------------------------------------

    @property
    def _configured_read_only(self) -> bool:
        persisted = self.persisted_read_only
        return self.spec.starts_read_only if persisted is None else persisted

    def on_start(self) -> None:
        """Start with the configured read_only and the recorded master."""
        self.is_fenced = self.stays_fenced
        self.read_only = self._configured_read_only or self.is_fenced
        self.semisync.on_start()
        self._record_role()
        self.recovery.on_start()

    def finish_startup(self) -> None:
        """Open the port and start the replication threads, unless ``skip_slave_start`` is set.

        The option is ignored at the first start, because an operator is assumed to have started the
        threads before the run.
        """
        skips_start = self.spec.skip_slave_start and self.process.incarnation > 1
        if not skips_start:
            self._start_threads()
        elif self.master is not None:
            self.sql_running = False
            self.has_sql_error = False

    def on_stop(self) -> None:
        """Handle the end of the process. Replicas keep what they have received."""
        waiting = self.semisync.count_unacked()
        for other in self.group:
            if other.master is self:
                other.stop_receiving()

        self.set_write_rate(0.0)
        self.io_thread.stop()
        self.sql_thread.stop(self.received, self.kernel.now)

        self.recovery.on_stop()
        if self.recovery.crashed and waiting > 0.0:
            self._keep_unacked(waiting)
        self.acked_writes.count_losses()

    def _keep_unacked(self, waiting: float) -> None:
        """Keep the commits that were waiting for a replica; recovery finds them in the binlog.

        They were never acknowledged. With AFTER_COMMIT, other clients may already have read them.
        """
        self.keep_unacked(waiting)
        readable = "yes" if self.spec.semi_sync == "after_commit" else "no"
        self.record("unacked-tail", count=round(waiting, 3), readable=readable)


class Rates(NamedTuple):
    """The rates of attempted and of acknowledged writes, per second."""

    attempted_per_s: float
    accepted_per_s: float


_IDLE = Rates(0.0, 0.0)


class WriteMeter:
    """A meter that advances a server's transaction count at the rate of its clients' writes.

    ``attempted_per_s`` returns the rate at which connected clients send writes, whether or not they
    are executed. A client whose commit waits for a replica still counts.
    """

    def __init__(self, server: MySqlServer, attempted_per_s: Callable[[], float]) -> None:
        self.server = server
        self.attempted_per_s = attempted_per_s
        Watch(server.kernel, f"{server.path}/writes", self._rates, self._set_rates, initial=_IDLE)

    def _rates(self) -> Rates:
        attempted = self.attempted_per_s()
        accepted = attempted if self.server.acknowledges_writes else 0.0
        return Rates(attempted_per_s=attempted, accepted_per_s=accepted)

    def _set_rates(self, rates: Rates) -> None:
        self.server.attempted_per_s = rates.attempted_per_s
        self.server.set_write_rate(rates.accepted_per_s)
