"""Accounting of lost writes: an acknowledged write survives if the last promoted server has it.

That server is the *authoritative* one. Any write that it has not received by the time it is
promoted is lost, as is every write that an old master acknowledges afterwards. A lost write is
counted once. The write stays lost even if a server that has it is promoted later, because clients
could not see it in the meantime.
"""

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, NamedTuple

from sengu.models.mysql.gtid import GtidSet, Stream, TransactionCount
from sengu.sim.engine import Kernel

if TYPE_CHECKING:
    from sengu.models.mysql.transactions import Transactions

Interval = tuple[float, float]


class Balance(NamedTuple):
    """Acknowledged writes by outcome; ``acked_writes`` is the sum of the other three.

    ``surviving_writes`` are on the authoritative server and at least one other. ``at_risk_writes``
    are only on the authoritative server.
    """

    acked_writes: float
    surviving_writes: float
    at_risk_writes: float
    lost_writes: float


def _merge(intervals: list[Interval]) -> list[Interval]:
    """Merge overlapping intervals, and return them in order."""
    merged: list[Interval] = []
    for start, end in sorted(intervals):
        if merged and start <= merged[-1][1]:
            last_start, last_end = merged[-1]
            merged[-1] = (last_start, max(last_end, end))
        elif end > start:
            merged.append((start, end))
    return merged


def _length(intervals: list[Interval], below: float = float("inf")) -> float:
    return sum(max(0.0, min(end, below) - start) for start, end in intervals)


def _highest_count(sets: list[GtidSet], stream: Stream) -> float:
    return max((gtids.count(stream) for gtids in sets), default=0.0)


class AckedWrites:
    """The acknowledged and the lost writes of one replication group.

    ``authoritative`` is the server whose data survives. ``counts`` has each stream's transaction
    count, and ``number_before`` the GTID number that precedes its first transaction.
    """

    def __init__(self, kernel: Kernel) -> None:
        self.kernel = kernel
        self.authoritative: Transactions | None = None
        self.counts: dict[Stream, TransactionCount] = {}
        self.number_before: dict[Stream, float] = {}
        self._lost: dict[Stream, list[Interval]] = {}
        self._listeners: dict[str, Callable[[float], object]] = {}
        self._unreported: dict[str, float] = {}

    def open(self, stream: Stream, number_before: float = 0.0) -> TransactionCount:
        """Open a stream whose first transaction has the number ``number_before`` + 1."""
        self.counts[stream] = TransactionCount()
        self.number_before[stream] = number_before
        self._lost[stream] = []
        return self.counts[stream]

    def on_loss(self, source: str, listener: Callable[[float], object]) -> None:
        """Call ``listener(count)`` when writes that ``source`` acknowledged are lost."""
        self._listeners[source] = listener
        self._unreported[source] = 0.0

    def highest_number(self, gtids: GtidSet, source: str) -> float:
        """Return the highest transaction number of ``source`` in a GTID set."""
        numbers = [
            self.number_before[stream] + gtids.count(stream)
            for stream in gtids.streams()
            if stream.source == source and stream.kind == "acked"
        ]
        return max(numbers, default=0.0)

    # The authoritative server ------------------------------------------------------------------

    def make_authoritative(self, server: Transactions) -> None:
        """Make ``server`` authoritative. The writes that it lacks are lost."""
        self.count_losses()
        self.authoritative = server
        self.count_losses()

    def revert_to(self, server: Transactions) -> None:
        """Make ``server`` authoritative again, and stop counting its writes as lost."""
        gtids = server.received_gtids()
        for stream in self._streams():
            count = gtids.count(stream)
            self._lost[stream] = [
                (max(low, count), high) for low, high in self._lost[stream] if high > count
            ]

        self.authoritative = server
        self.count_losses()

    def _authoritative_set(self) -> GtidSet | None:
        return None if self.authoritative is None else self.authoritative.received_gtids()

    def _find_lost_intervals(self, stream: Stream, gtids: GtidSet | None) -> list[Interval]:
        """Return the lost intervals of a stream, given the authoritative server's ``gtids``."""
        lost = self._lost[stream]
        if self.authoritative is None or gtids is None:
            return lost

        acked = self.counts[stream].value_at(self.kernel.now)
        surviving = min(acked, gtids.count(stream))
        if surviving == acked and not self.authoritative.skipped:
            return lost

        skipped = [
            (0.0, min(count, acked))
            for other, count in self.authoritative.skipped
            if other == stream
        ]
        return _merge([*lost, *skipped, (surviving, acked)])

    def _streams(self) -> list[Stream]:
        return [stream for stream in self.counts if stream.kind == "acked"]

    @property
    def lost_count(self) -> float:
        """The number of acknowledged writes lost so far."""
        gtids = self._authoritative_set()
        return sum(_length(self._find_lost_intervals(stream, gtids)) for stream in self._streams())

    def count_losses(self) -> None:
        """Count the writes lost so far, and notify the listeners."""
        gtids = self._authoritative_set()
        for stream in self._streams():
            before = _length(self._lost[stream])
            self._lost[stream] = self._find_lost_intervals(stream, gtids)
            newly_lost = _length(self._lost[stream]) - before
            self._notify(stream.source, newly_lost)

    def _notify(self, source: str, count: float) -> None:
        # Accumulate fractions until they reach half a write.
        unreported = self._unreported.get(source, 0.0) + count
        if unreported >= 0.5 and source in self._listeners:
            self._unreported[source] = 0.0
            self._listeners[source](unreported)
        else:
            self._unreported[source] = unreported

    @property
    def acked_count(self) -> float:
        """The number of writes acknowledged so far."""
        return sum(self.counts[stream].value_at(self.kernel.now) for stream in self._streams())

    def count_missing(self, server: Transactions, others: Iterable[Transactions]) -> float:
        """Return the number of acknowledged writes that ``server`` has and the ``others`` lack."""
        gtids = server.received_gtids()
        other_sets = [other.received_gtids() for other in others]

        leads = (
            gtids.count(stream) - _highest_count(other_sets, stream) for stream in self._streams()
        )
        return sum(max(0.0, lead) for lead in leads)

    def count_skipped(self, server: Transactions) -> float:
        """Return the writes that ``server`` has skipped, and that are lost if it is promoted."""
        return sum(
            count - _length(self._lost[stream], below=count) for stream, count in server.skipped
        )

    def balance(self, others: tuple[Transactions, ...]) -> Balance:
        """Return the acknowledged writes by outcome. ``others`` are the servers of the group."""
        gtids = self._authoritative_set() or GtidSet()
        sets = [other.received_gtids() for other in others if other is not self.authoritative]

        surviving = 0.0
        at_risk = 0.0
        for stream in self._streams():
            lost = self._find_lost_intervals(stream, gtids)
            acked = self.counts[stream].value_at(self.kernel.now)
            present = min(gtids.count(stream), acked)
            copied = min(present, _highest_count(sets, stream))

            # A write that was once lost stays lost, even if it is present again.
            present -= _length(lost, below=present)
            copied -= _length(lost, below=copied)
            surviving += copied
            at_risk += present - copied

        return Balance(
            acked_writes=self.acked_count,
            surviving_writes=surviving,
            at_risk_writes=at_risk,
            lost_writes=self.lost_count,
        )
