"""Estimate clock skew from events that two hosts both log.

A clock is corrected only if two independent pairs of such events agree on its offset. The reference
is the largest group of hosts whose clocks agree. With weaker evidence of skew, the host is marked
as uncertain, and its timestamps are not changed.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import permutations
from statistics import median
from typing import Final, NamedTuple
from zlib import crc32

TOLERANCE_S: Final = 2.0
"""Heuristic: the largest delay between two hosts' lines for one event. It limits the accuracy."""

_MAX_NAMES: Final = 2_000
_MAX_PAIRS: Final = 20
"""The maximum number of occurrence pairs per event name; more would match at too many offsets."""


class SharedEvents:
    """Timestamps of the events that several hosts log, by event name.

    If there are more than `_MAX_NAMES` names, they are sampled by hash, so that all hosts retain
    the same names.
    """

    def __init__(self) -> None:
        self.times: dict[str, list[float]] = defaultdict(list)
        self._sampling_modulus = 1

    def add(self, name: str, at_s: float) -> None:
        """Record one event."""
        if self._is_sampled(name):
            self.times[name].append(at_s)
        while len(self.times) > _MAX_NAMES:
            self._sampling_modulus *= 2
            for dropped in [key for key in self.times if not self._is_sampled(key)]:
                del self.times[dropped]

    def _is_sampled(self, name: str) -> bool:
        return not crc32(name.encode()) % self._sampling_modulus


class Clocks(NamedTuple):
    """The result of comparing clocks.

    Attributes:
        ahead_s: the seconds by which the clock of each corrected host was ahead.
        verified: groups of hosts whose clocks agree, after correction.
        uncertain: hosts that appear to be skewed, with too little evidence to correct them.
    """

    ahead_s: Mapping[str, float] = {}
    verified: Sequence[frozenset[str]] = ()
    uncertain: frozenset[str] = frozenset()

    def are_comparable(self, host: str, other: str) -> bool:
        """Return whether the times of two hosts are known to be comparable."""
        return host == other or any({host, other} <= group for group in self.verified)


class _EventPair(NamedTuple):
    """An event that two hosts both log, with its time on the first host and the clock offset."""

    name: str
    at_s: float
    ahead_s: float


def compare_clocks(events: Mapping[str, SharedEvents]) -> Clocks:
    """Compare the clocks of hosts, given the shared events of each."""
    pairs = {
        (host, other): _match_events(events[host], events[other])
        for host, other in permutations(events, 2)
    }
    groups = {host: frozenset({host}) for host in events}
    for (host, other), matches in pairs.items():
        if _select_pairs_near(matches, 0.0) and _estimate_offset(matches) is None:
            groups |= dict.fromkeys(joined := groups[host] | groups[other], joined)
    majority = max(groups.values(), key=len, default=frozenset())
    ahead_s, uncertain = dict[str, float](), set[str]()
    for host in sorted(events.keys() - majority):
        matches = [pair for other in majority for pair in pairs[host, other]]
        outvoted = len(groups[host]) < len(majority)
        if outvoted and (offset_s := _estimate_offset(matches)) is not None:
            ahead_s[host] = offset_s
    verified = majority | ahead_s.keys()
    for (host, other), matches in pairs.items():
        if matches and other not in groups[host] and (host not in verified or len(majority) == 1):
            uncertain.add(host)
    others = {group for group in groups.values() if group.isdisjoint(verified)}
    return Clocks(ahead_s, [frozenset(verified), *others], frozenset(uncertain))


def _match_events(events: SharedEvents, other: SharedEvents) -> list[_EventPair]:
    pairs = []
    for name in sorted(events.times.keys() & other.times.keys()):
        times, other_times = events.times[name], other.times[name]
        if len(times) * len(other_times) <= _MAX_PAIRS:
            pairs += [_EventPair(name, a_s, a_s - b_s) for a_s in times for b_s in other_times]
    return pairs


def _select_pairs_near(pairs: Iterable[_EventPair], ahead_s: float) -> list[_EventPair]:
    return [pair for pair in pairs if abs(pair.ahead_s - ahead_s) < TOLERANCE_S]


def _count_independent(pairs: Sequence[_EventPair]) -> int:
    """Count the independent event pairs: those with distinct names and timestamps.

    A host that was partitioned learns of many events at once, and all of them equally late.
    """
    names, last_s = set[str](), float("-inf")
    for pair in sorted(pairs, key=lambda pair: pair.at_s):
        if pair.name not in names and pair.at_s - last_s > TOLERANCE_S:
            names.add(pair.name)
            last_s = pair.at_s
    return len(names)


def _estimate_offset(pairs: Sequence[_EventPair]) -> float | None:
    """Return the clock offset that most independent pairs support, or None.

    The offset needs at least two pairs, and more support than an offset of zero has.
    """
    offsets = {round(pair.ahead_s) for pair in pairs if abs(pair.ahead_s) >= TOLERANCE_S}
    best = max(
        (_select_pairs_near(pairs, offset) for offset in sorted(offsets)),
        key=_count_independent,
        default=[],
    )
    if _count_independent(best) <= max(1, _count_independent(_select_pairs_near(pairs, 0.0))):
        return None
    return median(pair.ahead_s for pair in best)
