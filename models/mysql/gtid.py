"""GTID sets, represented as a transaction count per source.

Binary logs are sent and applied in order, so a server always has a prefix of each source's
transactions, and one number per source describes it. Writes are modelled as a rate, and a count is
the integral of that rate.
"""

from bisect import bisect_right
from collections.abc import Mapping
from math import floor
from typing import Literal, NamedTuple

from sengu.sim.clock import to_seconds

Kind = Literal["acked", "unacked"]

# Tolerance for counts that are equal but were accumulated in different ways.
_ROUNDING = 1e-6


class Stream(NamedTuple):
    """A sequence of transactions from one source (a server UUID), numbered from 1.

    ``kind`` is ``acked`` if they were acknowledged to clients, and ``unacked`` if the server
    committed them but crashed before acknowledging. ``epoch`` increases when the source loses the
    tail of its binary log and reuses those numbers.
    """

    source: str
    epoch: int = 0
    kind: Kind = "acked"


def whole(count: float) -> int:
    """Return the number of whole transactions in a continuous count."""
    return floor(count + _ROUNDING)


class GtidSet:
    """An immutable GTID set, which contains a prefix of each stream."""

    __slots__ = ("_counts",)

    def __init__(self, counts: Mapping[Stream, float] | None = None) -> None:
        self._counts = {stream: count for stream, count in (counts or {}).items() if count > 0.0}

    def __eq__(self, other: object) -> bool:
        return isinstance(other, GtidSet) and self._counts == other._counts

    def __hash__(self) -> int:
        return hash(frozenset(self._counts.items()))

    def __repr__(self) -> str:
        entries = (
            f"{key.source}/{key.epoch}/{key.kind}:{count:g}" for key, count in self._counts.items()
        )
        return f"GtidSet({', '.join(entries)})"

    def count(self, stream: Stream) -> float:
        """Return how many transactions of ``stream`` are in the set."""
        return self._counts.get(stream, 0.0)

    def streams(self) -> tuple[Stream, ...]:
        """Return the streams that have transactions in the set, sorted."""
        return tuple(sorted(self._counts))

    def with_count(self, stream: Stream, count: float) -> GtidSet:
        """Return a copy in which ``stream`` has ``count`` transactions."""
        return GtidSet({**self._counts, stream: count})

    def union(self, other: GtidSet) -> GtidSet:
        """Return the union of the two sets."""
        counts = dict(self._counts)
        for stream, count in other._counts.items():
            counts[stream] = max(count, counts.get(stream, 0.0))
        return GtidSet(counts)

    def interpolate(self, later: GtidSet, share: float) -> GtidSet:
        """Interpolate linearly between this set (``share`` 0) and ``later`` (``share`` 1)."""
        if share >= 1.0:
            return later

        counts = {}
        for stream in self._counts.keys() | later._counts.keys():
            growth = later.count(stream) - self.count(stream)
            counts[stream] = self.count(stream) + share * growth
        return GtidSet(counts)

    def count_ahead_of(self, other: GtidSet) -> int:
        """Return the number of transactions that ``other`` lacks, to the nearest whole one."""
        gaps = (count - other.count(stream) for stream, count in self._counts.items())
        return round(sum(gap for gap in gaps if gap > 0.0))

    def sources_ahead_of(self, other: GtidSet) -> frozenset[str]:
        """Return the sources from which this set has whole transactions that ``other`` lacks."""
        return frozenset(
            stream.source
            for stream, count in self._counts.items()
            if whole(count) > whole(other.count(stream))
        )


EMPTY = GtidSet()


class TransactionCount:
    """The transaction count of a stream over time. It starts at 0 and never decreases.

    The history is needed because a replica has what its master had a moment earlier. It also makes
    results independent of the order of reactions to one event.
    """

    __slots__ = ("_positions", "_rates_per_s", "_since_ns")

    def __init__(self) -> None:
        self._since_ns = [0]
        self._positions = [0.0]
        self._rates_per_s = [0.0]

    @property
    def rate_per_s(self) -> float:
        """The current rate, in transactions per second."""
        return self._rates_per_s[-1]

    def value_at(self, at_ns: int) -> float:
        """Return the count at a past or present time, or 0 before the start."""
        step = bisect_right(self._since_ns, at_ns) - 1
        if step < 0:
            return 0.0

        elapsed_s = to_seconds(at_ns - self._since_ns[step])
        return self._positions[step] + self._rates_per_s[step] * elapsed_s

    def set_rate(self, now_ns: int, rate_per_s: float) -> None:
        """Change the rate from ``now_ns`` on."""
        if rate_per_s == self._rates_per_s[-1]:
            return

        position = self.value_at(now_ns)
        if self._since_ns[-1] == now_ns:
            self._rates_per_s[-1] = rate_per_s
            return

        self._since_ns.append(now_ns)
        self._positions.append(position)
        self._rates_per_s.append(rate_per_s)
