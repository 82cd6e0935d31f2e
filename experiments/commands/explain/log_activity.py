"""An index of when each program logged, so that gaps in a log can serve as evidence."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import chain, pairwise
from math import inf
from typing import Final

from sengu.experiments.commands.explain.log_events import LogSource, Span

SAMPLE_S: Final = 10.0
"""The sampling period: the scanner records only the first and last line of each period.

Gaps that are longer than this are therefore measured exactly.
"""

_START_UP_GAP_S: Final = 5.0
"""Heuristic: the longest gap between the lines of a program that is starting up."""


class ActivityIndex:
    """Sampled timestamps of every log source, in seconds since 1970.

    ``first_s`` and ``last_s`` are the times of the first and last line of all logs.
    """

    def __init__(self, lines: Iterable[tuple[LogSource, float]] = ()) -> None:
        times: dict[LogSource, set[float]] = defaultdict(set)
        for source, at_s in lines:
            times[source].add(at_s)
            times[LogSource(source.host)].add(at_s)
        self._times = {source: sorted(samples) for source, samples in times.items()}
        self.first_s = min((samples[0] for samples in self._times.values()), default=0.0)
        self.last_s = max((samples[-1] for samples in self._times.values()), default=0.0)

    def __contains__(self, source: LogSource) -> bool:
        return source in self._times

    def __iter__(self) -> Iterator[LogSource]:
        return iter(self._times)

    def times(self, source: LogSource) -> list[float]:
        """Return the sampled times of a source, in order; empty if it has no log."""
        return self._times.get(source, [])

    def find_adjacent_times(self, source: LogSource, at_s: float) -> Span:
        """Return the times of the lines just before and after ``at_s``; infinite if none."""
        times = self.times(source)
        index = bisect_left(times, at_s)
        return times[index - 1] if index else -inf, times[index] if index < len(times) else inf

    def find_last_line_before_restart(self, source: LogSource, start_s: float) -> float:
        """Return the time of the last line before the start-up that was logged at ``start_s``."""
        times = self.times(source)
        backwards = (times[index] for index in reversed(range(bisect_right(times, start_s))))
        gaps = pairwise(chain([start_s], backwards))
        return next((earlier for later, earlier in gaps if later - earlier > _START_UP_GAP_S), -inf)
