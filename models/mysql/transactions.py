"""The transactions of a server: received, applied, and logged for its replicas.

When its connection ends, a replica is behind the master by the replication lag, so the number of
writes lost in a crash is the write rate times that lag. The lag is drawn at the moment of the
failure; during normal replication the median lags apply.

After an absence, a replica receives its backlog at once and applies it within one
``sql-thread-lag``. A replica that was unavailable for hours is therefore in sync too early.
"""

from typing import TYPE_CHECKING, Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.mysql.acked_writes import AckedWrites
from sengu.models.mysql.gtid import EMPTY, GtidSet, Stream, TransactionCount
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysql.sql_thread import SqlThread
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Distribution
from sengu.sim.network import Network
from sengu.sim.state import hidden, state

if TYPE_CHECKING:
    from sengu.models.mysql.server import MySqlServer


class Transactions(Server):
    """The transaction state of a server; ``MySqlServer`` adds its behaviour.

    Attributes:
        received: the transactions from other streams, as of the last change.
        own_stream: the continuously growing stream of the writes that this server acknowledges.
        log_ends: the streams that are shorter in the binary log than in the tables, each with its
            length in the log.
        skipped: the streams whose first transactions are missing, each with the number missing.
    """

    spec: Final[MySqlSpec]
    acked_writes: Final[AckedWrites]
    sql_thread: Final[SqlThread]
    steady_io_ns: Final[int]
    steady_sql_ns: Final[int]
    master: MySqlServer | None = state(None)
    own_stream: Stream = hidden(Stream(""))
    received: GtidSet = hidden(EMPTY)
    log_ends: tuple[tuple[Stream, float], ...] = hidden(())
    skipped: tuple[tuple[Stream, float], ...] = hidden(())
    receiving: bool = hidden(False)
    received_until_ns: int = hidden(-1)
    uses_mean_lag: bool = hidden(False)

    def __init__(
        self, process: Process, spec: MySqlSpec, acked_writes: AckedWrites, network: Network
    ) -> None:
        super().__init__(process, network)
        self.spec = spec
        self.acked_writes = acked_writes
        self.sql_thread = SqlThread()
        self.steady_io_ns = from_seconds(spec.io_thread_lag.median_s)
        self.steady_sql_ns = from_seconds(spec.sql_thread_lag.median_s)

        self.own_stream = Stream(self.address)
        acked_writes.open(self.own_stream)

    @property
    def own_count(self) -> TransactionCount:
        """The transaction count of the server's current stream over time."""
        return self.acked_writes.counts[self.own_stream]

    # Current state -----------------------------------------------------------------------------

    def _add_own_stream(self, gtids: GtidSet, at_ns: int) -> GtidSet:
        return gtids.with_count(self.own_stream, self.own_count.value_at(at_ns))

    def received_gtids(self) -> GtidSet:
        """Return all of the server's transactions, whether applied or still in the relay log."""
        gtids = self._add_own_stream(self.received, self.kernel.now)
        if self.receiving and self.master is not None:
            is_acknowledger = self.master.semisync.fastest_replica() is self
            lag_ns = 0 if is_acknowledger else self.steady_io_ns
            gtids = gtids.union(self.master.offered_gtids_at(self.kernel.now - lag_ns))
        return gtids

    @property
    def _applies_immediately(self) -> bool:
        """Whether the server's SQL thread is running and has no backlog."""
        return self.sql_thread.running and not self.sql_thread.wait_ns(self.kernel.now)

    def executed_gtids(self) -> GtidSet:
        """Return ``gtid_executed``: the transactions in the server's tables."""
        now = self.kernel.now
        executed = self.sql_thread.executed_gtids(self.received, now)
        if self.receiving and self.master is not None and self._applies_immediately:
            lag_ns = self.steady_io_ns + self.steady_sql_ns
            executed = executed.union(self.master.offered_gtids_at(now - lag_ns))
        return self._add_own_stream(executed, now)

    def has_backlog(self) -> bool:
        """Return whether the relay log has a transaction that is not applied yet."""
        return self.received_gtids().count_ahead_of(self.executed_gtids()) > 0

    def offered_gtids_at(self, at_ns: int) -> GtidSet:
        """Return the transactions that the binary log offered to replicas at a recent time."""
        gtids = self.received if self.master is None else self.executed_gtids()
        return self.omit_unlogged(self._add_own_stream(gtids, at_ns))

    def omit_unlogged(self, gtids: GtidSet) -> GtidSet:
        """Return ``gtids`` without the transactions that are only in the tables."""
        for stream, end in self.log_ends:
            gtids = gtids.with_count(stream, min(end, gtids.count(stream)))
        return gtids

    def receives_from(self, master: MySqlServer) -> bool:
        """Return whether the server is receiving from ``master``, or was until this instant."""
        if self.master is not master:
            return False
        return self.receiving or self.received_until_ns == self.kernel.now

    def _lag_ns(self, distribution: Distribution, purpose: str) -> int:
        """Draw the lag at this instant. Repeated calls return the same value."""
        draw = self.kernel.stream(self.path, purpose).uniform_at(self.kernel.now)
        return from_seconds(distribution.value_at(draw))

    def io_lag_ns(self) -> int:
        """Return the current lag of the relay log behind the master, in ns."""
        return self._lag_ns(self.spec.io_thread_lag, "io-thread-lag")

    def sql_lag_ns(self) -> int:
        """Return the current time to apply a transaction from the relay log, in ns."""
        return self._lag_ns(self.spec.sql_thread_lag, "sql-thread-lag")

    # Receiving ---------------------------------------------------------------------------------

    def start_receiving(self) -> None:
        """Start receiving the master's transactions, including any that were missed."""
        self.receiving = True

    def stop_receiving(self) -> None:
        """Stop receiving. The replica lags the master, unless it was acknowledging semi-sync."""
        master = self.master
        now = self.kernel.now
        if not self.receiving or master is None:
            return

        if master.semisync.fastest_replica() is self:
            io_ns = 0
        elif self.uses_mean_lag:
            io_ns = from_seconds(self.spec.io_thread_lag.mean_s)
        else:
            io_ns = self.io_lag_ns()
        sql_ns = self.sql_lag_ns()

        executed = self.sql_thread.executed_gtids(self.received, now)
        if self._applies_immediately:
            executed = executed.union(master.offered_gtids_at(now - io_ns - sql_ns))
        self.received = self.received.union(master.offered_gtids_at(now - io_ns))
        backlog_ns = max(sql_ns, self.sql_thread.wait_ns(now))
        self.sql_thread.fall_behind(executed, backlog_ns, now)

        self.receiving = False
        self.received_until_ns = now

    def set_applying(self, applies: bool) -> None:
        """Resume or halt the SQL thread. While it is halted, the relay log keeps growing."""
        if applies == self.sql_thread.running:
            return

        was_receiving = self.receiving
        self.stop_receiving()  # This brings the backlog up to date.
        if applies:
            self.sql_thread.start(self.kernel.now)
        else:
            self.sql_thread.stop(self.received, self.kernel.now)
        self.receiving = was_receiving

    def skip(self, stream: Stream, count: float) -> None:
        """Skip the first ``count`` transactions of a stream, whose numbers were reused."""
        self.skipped = (*self.skipped, (stream, count))

    def purge_relay_log(self) -> None:
        """Drop the transactions that were received but not applied."""
        self.received = self.executed_gtids()
        self.sql_thread.clear_backlog()

    def restore_from(self, source: Transactions) -> None:
        """Replace all data with a copy of ``source``, and continue numbering from there.

        Transactions that the source's binary log has lost are copied as rows, without their GTIDs.
        """
        gtids = source.executed_gtids()
        self._begin_stream(self.acked_writes.highest_number(gtids, self.address))

        self.received = gtids
        self.log_ends = source.log_ends
        self.skipped = source.skipped
        self.sql_thread.clear_backlog()

    def keep_unacked(self, count: float) -> None:
        """Add ``count`` committed transactions that were never acknowledged to a client."""
        tail = Stream(self.address, self.own_stream.epoch, "unacked")
        self.received = self.received.with_count(tail, self.received.count(tail) + count)

    def _begin_stream(self, number_before: float) -> None:
        """Start a new stream after ``number_before``, possibly reusing numbers."""
        rate_per_s = self.own_count.rate_per_s
        self.own_count.set_rate(self.kernel.now, 0.0)
        self.received = self._add_own_stream(self.received, self.kernel.now)

        self.own_stream = self.own_stream._replace(epoch=self.own_stream.epoch + 1)
        count = self.acked_writes.open(self.own_stream, number_before)
        count.set_rate(self.kernel.now, rate_per_s)

    def truncate_logs(self, *, logged: float, in_tables: float) -> bool:
        """Truncate the server's own transactions, and return whether any were lost.

        ``in_tables`` transactions remain in the tables, and ``logged`` in the binary log.
        """
        old = self.own_stream
        acked = self.own_count.value_at(self.kernel.now)
        if logged >= acked and in_tables >= acked:
            return False

        self._begin_stream(self.acked_writes.number_before[old] + logged)
        self.received = self.received.with_count(old, in_tables)
        self.log_ends = (*self.log_ends, (old, logged))
        if self.master is None:  # Its own transactions do not wait for the SQL thread.
            self.sql_thread.clear_backlog()
        return True
