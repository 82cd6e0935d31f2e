"""The ground truth of a real trial, from acknowledged writes and the observer's probes."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations, pairwise
from typing import Final, NamedTuple

from tests.validation.chains.outcomes import Outcome

PROBE_S: Final = 0.5
_GAP_S: Final = 0.5
_BACK_S: Final = 2.0

Interval = tuple[float, float]


class Ack(NamedTuple):
    """An acknowledged write; times are seconds since the start of the script."""

    at_s: float
    number: int
    writer: str
    server: str


class Observations(NamedTuple):
    """The observations of a trial.

    ``probes`` has the times at which each server accepted the observer's write, and ``stored`` the
    numbers on each running server at the end.
    """

    until_s: float
    writers: Sequence[str]
    acks: Sequence[Ack]
    probes: Mapping[str, Sequence[float]]
    stored: Mapping[str, set[int]]
    masters: Sequence[str]

    @property
    def accepting(self) -> dict[str, list[Interval]]:
        """The intervals in which each server accepted writes."""
        return {
            server: merge(map(_make_probe_interval, times)) for server, times in self.probes.items()
        }

    @property
    def two_masters(self) -> list[Interval]:
        """The intervals in which two servers accepted writes."""
        pairs = combinations(self.accepting.values(), 2)
        return merge(both for first, second in pairs for both in intersect(first, second))

    @property
    def gaps(self) -> list[Interval]:
        """The intervals in which a writer got no acknowledgement."""
        intervals: list[Interval] = []
        for writer in self.writers:
            times = [0.0, *(ack.at_s for ack in self.acks if ack.writer == writer), self.until_s]
            intervals += [(start, end) for start, end in pairwise(times) if end - start > _GAP_S]
        return merge(intervals)

    @property
    def lost(self) -> list[Ack]:
        """The writes missing from the best master or, if none is running, from all servers."""
        holders = [self.stored[server] for server in self.masters if server in self.stored]
        candidates = holders or [set[int]().union(*self.stored.values())]
        return min(
            ([ack for ack in self.acks if ack.number not in numbers] for numbers in candidates),
            key=len,
        )

    @property
    def outcome(self) -> Outcome:
        """The summary that is compared with simulated trials."""
        gaps, two_masters = self.gaps, self.two_masters
        down_s = _sum_lengths_s(gaps) - _sum_lengths_s(intersect(gaps, two_masters))
        is_back = not any(end == self.until_s and end - start > _BACK_S for start, end in gaps)
        masters = "+".join(self.masters)
        return Outcome(
            _sum_lengths_s(two_masters), len(self.lost), round(down_s, 1), masters, is_back
        )


def merge(intervals: Iterable[Interval]) -> list[Interval]:
    """Return the union of intervals, bridging the jitter of a probe."""
    merged: list[Interval] = []
    for start_s, end_s in sorted(intervals):
        if merged and start_s <= merged[-1][1] + PROBE_S / 2:
            merged[-1] = merged[-1][0], max(merged[-1][1], end_s)
        else:
            merged.append((start_s, end_s))
    return merged


def intersect(first: Iterable[Interval], second: Sequence[Interval]) -> list[Interval]:
    """Return the intersection of two sets of intervals."""
    shared = (
        (max(left[0], right[0]), min(left[1], right[1])) for left in first for right in second
    )
    return [(start_s, end_s) for start_s, end_s in shared if start_s < end_s]


def _make_probe_interval(probed_s: float) -> Interval:
    return round(probed_s - PROBE_S / 2, 2), round(probed_s + PROBE_S / 2, 2)


def _sum_lengths_s(intervals: Iterable[Interval]) -> float:
    return round(sum(end_s - start_s for start_s, end_s in intervals), 1)
