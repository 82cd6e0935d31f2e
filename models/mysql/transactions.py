"""The transactions of a server: received, applied, and logged for its replicas.

When a connection ends, a slave has what its master had a lag earlier, so a crash loses rate times
lag. The lag is drawn for that moment. While events arrive, the median lags tell how far a slave is.
After an absence it catches up at once, and applies what it missed in one ``sql-thread-lag``: a
slave that was away for hours is in step too early.
"""

from __future__ import annotations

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
    """The transactions of one server; ``MySqlServer`` adds the rest.

    ``received`` is what it has of others, up to the last change. ``own`` is the stream of the
    writes that it acknowledges, which grows by itself. ``log_ends`` are streams of which its binary
    log holds less than its tables, ``skipped`` those of which it lacks the beginning.
    """

    spec: Final[MySqlSpec]
    acked_writes: Final[AckedWrites]
    sql_thread: Final[SqlThread]
    steady_io_ns: Final[int]
    steady_sql_ns: Final[int]
    master: MySqlServer | None = state(None)
    own: Stream = hidden(Stream(""))
    received: GtidSet = hidden(EMPTY)
    log_ends: tuple[tuple[Stream, float], ...] = hidden(())
    skipped: tuple[tuple[Stream, float], ...] = hidden(())
    receiving: bool = hidden(False)
    received_until_ns: int = hidden(-1)

    def __init__(
        self, process: Process, spec: MySqlSpec, acked_writes: AckedWrites, network: Network
    ) -> None:
        super().__init__(process, network)
        self.spec = spec
        self.acked_writes = acked_writes
        self.sql_thread = SqlThread()
        self.steady_io_ns = from_seconds(spec.io_thread_lag.median_s)
        self.steady_sql_ns = from_seconds(spec.sql_thread_lag.median_s)
        self.own = Stream(self.address)
        acked_writes.open(self.own)

    @property
    def own_count(self) -> TransactionCount:
        """How many writes it has acknowledged in its present stream, at any time."""
        return self.acked_writes.counts[self.own]

    # What it has now ---------------------------------------------------------------------------

    def _with_own(self, held: GtidSet, at_ns: int) -> GtidSet:
        return held.with_count(self.own, self.own_count.at(at_ns))

    def received_now(self) -> GtidSet:
        """Return all transactions that it has, applied or still in its relay log."""
        held = self._with_own(self.received, self.kernel.now)
        if self.receiving and self.master is not None:
            waited_for = self.master.semisync.fastest() is self
            lag_ns = 0 if waited_for else self.steady_io_ns
            held = held.union(self.master.offered_at(self.kernel.now - lag_ns))
        return held

    @property
    def _applies_at_once(self) -> bool:
        """Whether its relay log holds nothing but what has just arrived."""
        return self.sql_thread.running and not self.sql_thread.wait_ns(self.kernel.now)

    def executed_now(self) -> GtidSet:
        """Return ``gtid_executed``: the transactions that are in its tables."""
        now = self.kernel.now
        done = self.sql_thread.executed(self.received, now)
        if self.receiving and self.master is not None and self._applies_at_once:
            lag_ns = self.steady_io_ns + self.steady_sql_ns
            done = done.union(self.master.offered_at(now - lag_ns))
        return self._with_own(done, now)

    def offered_at(self, at_ns: int) -> GtidSet:
        """Return what its binary log held for slaves at a time (ns) of its present connections."""
        held = self.received if self.master is None else self.executed_now()
        held = self._with_own(held, at_ns)
        for stream, end in self.log_ends:
            held = held.with_count(stream, min(end, held.count(stream)))
        return held

    def receives_from(self, master: MySqlServer) -> bool:
        """Whether the events of ``master`` arrive, or did until now."""
        if self.master is not master:
            return False
        return self.receiving or self.received_until_ns == self.kernel.now

    def _lag_ns(self, law: Distribution, purpose: str) -> int:
        """Return the lag at this moment: the same, however often it is asked for."""
        draw = self.kernel.stream(self.path, purpose).uniform_at(self.kernel.now)
        return from_seconds(law.value_at(draw))

    def io_lag_ns(self) -> int:
        """Return how far the relay log is behind the master now."""
        return self._lag_ns(self.spec.io_thread_lag, "io-thread-lag")

    def sql_lag_ns(self) -> int:
        """Return how long it takes to apply what has just been received."""
        return self._lag_ns(self.spec.sql_thread_lag, "sql-thread-lag")

    # Receiving ---------------------------------------------------------------------------------

    def start_receiving(self) -> None:
        """Receive what the master logs from now on, and what was missing."""
        self.receiving = True

    def stop_receiving(self) -> None:
        """Keep what the master had a lag ago, or everything if the master waits for this slave."""
        master, now = self.master, self.kernel.now
        if not self.receiving or master is None:
            return
        io_ns = 0 if master.semisync.fastest() is self else self.io_lag_ns()
        sql_ns = self.sql_lag_ns()
        done = self.sql_thread.executed(self.received, now)
        if self._applies_at_once:
            done = done.union(master.offered_at(now - io_ns - sql_ns))
        self.received = self.received.union(master.offered_at(now - io_ns))
        if self.sql_thread.running:
            self.sql_thread.fall_behind(done, max(sql_ns, self.sql_thread.wait_ns(now)), now)
        self.receiving = False
        self.received_until_ns = now

    def skip(self, stream: Stream, count: float) -> None:
        """Never get the first ``count`` of a stream, because it took them for others."""
        self.skipped = (*self.skipped, (stream, count))

    def purge_relay_log(self) -> None:
        """Drop what has been received and not applied."""
        self.received = self.executed_now()
        self.sql_thread.forget()

    def replace_all(self, kept: GtidSet, skipped: tuple[tuple[Stream, float], ...]) -> None:
        """Have ``kept`` and nothing else, as after a restore. Its own numbers go on after it."""
        self._begin_stream(self.acked_writes.highest_number(kept, self.address))
        self.received, self.log_ends, self.skipped = kept, (), skipped
        self.sql_thread.forget()

    def keep_unacked(self, count: float) -> None:
        """Keep so many more transactions, which no client saw acknowledged."""
        tail = Stream(self.address, self.own.epoch, "unacked")
        self.received = self.received.with_count(tail, self.received.count(tail) + count)

    def _begin_stream(self, number_before: float) -> None:
        """Use the numbers after ``number_before`` from now on; others may have seen them before."""
        rate_per_s = self.own_count.rate_per_s
        self.own_count.set_rate(self.kernel.now, 0.0)
        self.received = self._with_own(self.received, self.kernel.now)
        self.own = self.own._replace(epoch=self.own.epoch + 1)
        self.acked_writes.open(self.own, number_before).set_rate(self.kernel.now, rate_per_s)

    def lose_ends(self, *, logged: float, held: float) -> bool:
        """Keep ``held`` of its own transactions, ``logged`` of them in the binary log.

        Returns whether that is less than before.
        """
        had, old = self.own_count.at(self.kernel.now), self.own
        if logged >= had and held >= had:
            return False
        self._begin_stream(self.acked_writes.number_before[old] + logged)
        self.received = self.received.with_count(old, held)
        self.log_ends = (*self.log_ends, (old, logged))
        return True
