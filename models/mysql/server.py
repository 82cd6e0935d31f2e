"""A MySQL server: its role, which writes it accepts, and the statements that it obeys.

Model card: ``docs/models/mysql.md``. A server without a configured master is called a master.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from typing import ClassVar, Final, Literal, NamedTuple

from sengu.models.base.hosts.process import Process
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
"""The wait for a server that cannot be reached: longer than anybody waits."""


class MySqlServer(Transactions):
    """One server. ``address`` (``mysql@db01``) also stands for its server UUID.

    ``read_only`` is the present value; a restart takes the configured one. ``failover_console`` is
    the monitor registered in the table of that name, "" for none; it survives restarts. Only
    operators and scripts drop its clients: MySQL drops nobody at a promotion. ``sql_running`` is
    ``Slave_SQL_Running``, without meaning on a master. ``attempted_per_s`` are the writes that
    clients send, accepted or not.
    """

    greets: ClassVar[bool] = True
    io_thread: Final[IoThread]
    semisync: Final[SemiSync]
    recovery: Final[CrashRecovery]
    group: tuple[MySqlServer, ...] = state(())
    written_read_only: bool | None = hidden(None)
    read_only: bool = state(False)
    failover_console: str = hidden("")
    sql_running: bool = state(True)
    attempted_per_s: float = state(0.0)

    def __init__(
        self, process: Process, spec: MySqlSpec, acked_writes: AckedWrites, network: Network
    ) -> None:
        super().__init__(process, spec, acked_writes, network)
        self.read_only = spec.starts_read_only
        acked_writes.on_loss(self.address, self._writes_lost)
        self.recovery = CrashRecovery(self)
        self.semisync = SemiSync(self)
        self.io_thread = IoThread(self)
        process.program = self

    # What others see ---------------------------------------------------------------------------

    @property
    def role(self) -> Role:
        """``slave`` while SHOW SLAVE STATUS names a master, whether that one lives or not."""
        return "master" if self.master is None else "slave"

    @property
    def is_master(self) -> bool:
        """Whether it is no slave."""
        return self.master is None

    @property
    def listening(self) -> bool:
        """Whether its port is open; not during crash recovery."""
        return self.process.listening and not self.recovery.running

    @property
    def is_eligible(self) -> bool:
        """Whether mysqlfailover may promote it: GTIDs are on and the replication account exists."""
        return self.spec.gtid_mode and self.spec.rpl_user

    @property
    def may_lead(self) -> bool:
        """Whether it is a slave that may be promoted."""
        return self.listening and not self.is_master and self.is_eligible

    @property
    def display_state(self) -> str:
        """Its role, or that it recovers. A slave is read-only as a rule; a master that is lets
        nobody write.
        """
        if self.recovery.running:
            return "recovering"
        return "read-only" if self.is_master and self.read_only else self.role

    @property
    def news(self) -> Hashable:
        """The state that may give it errant transactions: writing clients, a crash, a master."""
        written = self.attempted_per_s > 0
        return self.master, self.process.incarnation, self.read_only, written, self.sql_running

    @property
    def accepts_writes(self) -> bool:
        """Whether it acknowledges the writes that reach it, and is the master or has such clients.

        A slave that is not read-only executes them, too: who writes there takes it for the master.
        A server that was promoted with an unknown defect (a drifted configuration) serves nobody
        until that has been repaired.
        """
        return (self.is_master or self.attempted_per_s > 0.0) and self.acknowledges

    @property
    def acknowledges(self) -> bool:
        """Whether a client that writes there gets an OK, whatever the server's role."""
        refuses = self.recovery.running or self.read_only or self.semisync.blocks
        return self.process.running and not (refuses or self.process.latent_noticed)

    @property
    def refusal(self) -> tuple[str, str]:
        """Why a master that runs acknowledges no write, and the option that has it so, if any."""
        if self.read_only:
            return "is read-only", "super_read_only" if self.spec.super_read_only else "read_only"
        if self.semisync.blocks:
            return "waits for a slave to acknowledge", "rpl_semi_sync_master_timeout"
        return super().refusal

    def answer(self, question: str) -> bool | None:
        """A script beside it that looks for the master also asks for ``read_only``."""
        if question.endswith(("master", "primary", "source")):
            return self.is_master and not self.read_only
        return super().answer(question)

    # Commands ----------------------------------------------------------------------------------

    def stop_slave(self) -> None:
        """STOP SLAVE: both threads stop; the relay log stays."""
        if self.master is not None:
            self.io_thread.stop()
            self.sql_thread.stop(self.received, self.kernel.now)
            self.sql_running = False

    def start_slave(self) -> None:
        """START SLAVE: both threads start, without last errors."""
        if self.listening:
            self._start_threads()

    def _start_threads(self) -> None:
        if self.master is not None:
            self.sql_thread.start(self.kernel.now)
            self.sql_running = True
            self.io_thread.start()

    def stop_sql_thread(self) -> None:
        """Stop applying with an error. What arrives waits until START SLAVE."""
        self.stop_receiving()
        self.sql_thread.stop(self.received, self.kernel.now)
        self.sql_running = False
        if self.io_thread.flows:
            self.start_receiving()

    def change_master(self, master: MySqlServer) -> None:
        """STOP SLAVE and CHANGE MASTER with auto-position; drops what has not been applied.

        If this server was the authoritative one, its new master (or the master of that one, and so
        on) becomes it. Raises ValueError for a server that is to follow itself.
        """
        if master is self:
            raise ValueError(f"{self.address} cannot be its own master")
        hands_over = self.acked_writes.authoritative is self
        if hands_over:
            self.acked_writes.promoted(master._source_of_all())
        self.stop_slave()
        self.purge_relay_log()
        was_master = self.master is None
        self.master = master
        if was_master:
            self.sql_thread.stop(self.received, self.kernel.now)
            self.sql_running = False
            self._changed_role()
            return
        self.record("CHANGE MASTER", master=master.address)
        if hands_over:
            self.announce_role()

    def _source_of_all(self) -> MySqlServer:
        """Return the master at the top of the chain; itself if the servers form a ring."""
        seen, above = [self], self.master
        while above is not None and above not in seen:
            seen.append(above)
            above = above.master
        return self if above is not None else seen[-1]

    def reset_slave_all(self) -> None:
        """STOP SLAVE and RESET SLAVE ALL: become a master, with what has been applied."""
        if self.master is None:
            return
        self.stop_slave()
        self.purge_relay_log()
        self.master = None
        self.acked_writes.promoted(self)
        self.process.reveal_latent_faults()
        self._changed_role()

    def fetch_from(self, other: MySqlServer) -> int:
        """CHANGE MASTER to ``other`` and START SLAVE; return ns until all is here and applied.

        :data:`NEVER_NS` if ``other`` cannot be reached.
        """
        self.change_master(other)
        done = self.received_now()
        self.start_slave()
        if not self.io_thread.flows:
            return NEVER_NS
        here, there = self.process.host.name, other.process.host.name
        takes_ns = self.network.path(here, there).delay_ns + self.network.path(there, here).delay_ns
        offered = other.offered_at(self.kernel.now)
        if offered.beyond(done):
            takes_ns += self.sql_lag_ns()
            self.received = self.received.union(offered)
            self.sql_thread.fall_behind(done, takes_ns, self.kernel.now)
        return takes_ns

    def relay_wait_ns(self) -> int | None:
        """Return ns until all that has been received is applied; None: SQL thread stopped."""
        if not self.sql_thread.running:
            return None
        waits_ns = self.sql_thread.wait_ns(self.kernel.now)
        return max(waits_ns, self.sql_lag_ns()) if self.receiving else waits_ns

    def missing_sources(self, other: MySqlServer) -> int:
        """Return of how many sources ``other`` has applied transactions that this one has not."""
        return len(other.executed_now().beyond(self.executed_now()))

    def errant_sources(self, others: tuple[MySqlServer, ...]) -> int:
        """Return of how many sources it has transactions that none of ``others`` has.

        Those of its present master do not count.
        """
        known = EMPTY
        for other in others:
            known = known.union(other.executed_now())
        sources = self.executed_now().beyond(known)
        return len(sources - {self.master.address} if self.master is not None else sources)

    def rebuild_from(self, master: MySqlServer) -> None:
        """Set it up anew as a slave (mysqlreplicate, a clone). What it had beyond that is
        discarded.
        """
        self.stop_receiving()
        self.acked_writes.count_losses()
        kept = master.executed_now()
        discarded = self.received_now().beyond(kept)
        self.replace_all(kept, master.skipped)
        self.change_master(master)
        self.record("rebuilt", master=master.address, discarded_sources=len(discarded))
        self.start_slave()

    def set_read_only(self, read_only: bool, *, written: bool = False) -> None:
        """SET GLOBAL read_only; forgotten at the next restart, unless its files have it, too."""
        self.read_only = read_only
        if written:
            self.written_read_only = read_only
        self.record("read_only", value="ON" if read_only else "OFF")

    def kill_connections(self) -> None:
        """KILL the connections of all clients, as a hook script or an operator may."""
        self.disconnections += 1
        self.record("connections-killed")
        self.acked_writes.count_losses()

    def _changed_role(self) -> None:
        self.acked_writes.count_losses()
        self._record_role()

    def _record_role(self) -> None:
        self.record("role", role=self.role, master=self.master.address if self.master else "-")
        self.announce_role()

    # Writes ------------------------------------------------------------------------------------

    def accept_rate(self, rate_per_s: float) -> None:
        """Acknowledge writes at this rate from now on."""
        self.own_count.set_rate(self.kernel.now, rate_per_s)
        if self.acked_writes.authoritative is self:
            return
        if rate_per_s > 0.0 and self._has_all_clients:
            self.acked_writes.went_back_to(self)
            self.announce_role()
        self.acked_writes.count_losses()

    @property
    def _has_all_clients(self) -> bool:
        """Whether clients go on with its data though nobody has promoted it.

        They write to a slave while no master serves, and leave it when the master is back.
        """
        line = next(one for one in self.group if one is self.acked_writes.authoritative)
        return line.master is not None if self.is_master else not line.accepts_writes

    def log_ends_lost(self, *, binlog: float, tables: float) -> None:
        """Trace how many transactions a crash has taken from the ends of both logs."""
        self.record("log-ends-lost", binlog=round(binlog), tables=round(tables))

    def _writes_lost(self, count: float) -> None:
        self.record("writes-lost", count=round(count))

    # The life of the process -------------------------------------------------------------------

    def started(self) -> None:
        """Start with the configured read_only and the recorded master."""
        written = self.written_read_only
        self.read_only = self.spec.starts_read_only if written is None else written
        self.semisync.started()
        self._record_role()
        self.recovery.started()

    def ready(self) -> None:
        """Open the port; the slave threads start by themselves, unless ``skip_slave_start`` is on.

        The first start was before the run, and somebody has started them since.
        """
        if self.spec.skip_slave_start and self.process.incarnation > 1:
            if self.master is not None:
                self.sql_running = False
            return
        self._start_threads()

    def stopped(self) -> None:
        """Die. Slaves keep what they have received."""
        waiting = self.semisync.unacked()
        for other in self.group:
            if other.master is self:
                other.stop_receiving()
        self.accept_rate(0.0)
        self.io_thread.stop()
        self.sql_thread.stop(self.received, self.kernel.now)
        self.recovery.stopped()
        if self.recovery.crashed and waiting > 0.0:
            self._keep_unacked(waiting)
        self.acked_writes.count_losses()

    def _keep_unacked(self, waiting: float) -> None:
        """Keep the transactions that waited for a slave: recovery commits what is in the binary
        log.

        No client was reported for them. With AFTER_COMMIT other clients may have read them before.
        """
        self.keep_unacked(waiting)
        was_read = "yes" if self.spec.semi_sync == "after_commit" else "no"
        self.record("unacked-tail", count=round(waiting, 3), readable=was_read)


class Rates(NamedTuple):
    """Writes a second: tried by connected clients, and acknowledged."""

    attempted_per_s: float
    accepted_per_s: float


_NOTHING = Rates(0.0, 0.0)


class WriteMeter:
    """Lets the transactions of a server grow with the writes that its clients send.

    ``attempted_per_s`` returns what the connected clients send, executed or not: a client whose
    commit waits for a slave has not gone away.
    """

    def __init__(self, server: MySqlServer, attempted_per_s: Callable[[], float]) -> None:
        self.server = server
        self.attempted_per_s = attempted_per_s
        Watch(server.kernel, f"{server.path}/writes", self._rates, self._set, initial=_NOTHING)

    def _rates(self) -> Rates:
        tried = self.attempted_per_s()
        return Rates(tried, tried if self.server.acknowledges else 0.0)

    def _set(self, rates: Rates) -> None:
        self.server.attempted_per_s = rates.attempted_per_s
        self.server.accept_rate(rates.accepted_per_s)
