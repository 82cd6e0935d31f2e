"""Infer the observation period of a list of outages, if the user has not specified it.

Observation does not end with the last outage. Most lists cover calendar years, so the years of the
first and last outage count in full, unless that would create a longer gap than any between outages.
"""

from collections.abc import Sequence
from datetime import datetime, timedelta
from itertools import pairwise
from typing import NamedTuple

from sengu.experiments.commands.learn.outage import ObservedSpan

YEAR = timedelta(days=365.25)


class ObservationPeriod(NamedTuple):
    """The period that records cover; ``assumed`` is set if at least one end was inferred."""

    since: datetime
    until: datetime
    assumed: bool

    @property
    def years(self) -> float:
        """The length of the period in years."""
        return (self.until - self.since) / YEAR

    def __str__(self) -> str:
        return f"{self.since:%Y-%m-%d} to {self.until:%Y-%m-%d}"


def infer_period(
    starts: Sequence[datetime], given: ObservedSpan, now: datetime
) -> ObservationPeriod:
    """Return the period in which outages were recorded; raise ValueError if it is unknown."""
    if given.since is None and len(starts) < 2:
        subject = "one outage" if starts else "a list without outages"
        raise ValueError(
            f"cannot infer the observation period from {subject}; add --since 2024-01-01"
        )
    starts = sorted(starts)
    gaps = [later - earlier for earlier, later in pairwise(starts)] or [timedelta()]
    mean_gap, longest = sum(gaps, timedelta()) / len(gaps), max(gaps)
    since, until = given.since, given.until
    if since is None:
        since = datetime(starts[0].year, 1, 1)
        if starts[0] - since > longest:
            since = starts[0] - mean_gap
    if until is None:
        until = now
        if starts:
            until = min(now, datetime(starts[-1].year + 1, 1, 1))
            if given.since is None and until - starts[-1] > longest:
                until = min(until, starts[-1] + mean_gap)
        if given.since is not None and given.since >= until:
            until = now
    if until <= since:
        raise ValueError(f"the observation period ends ({until:%Y-%m-%d}) before it begins")
    return ObservationPeriod(since, until, None in (given.since, given.until))


def merge_spans(spans: Sequence[ObservedSpan]) -> list[ObservedSpan]:
    """Merge overlapping periods, such as those of two monthly exports."""
    merged = list[ObservedSpan]()
    for span in sorted(spans, key=lambda span: span.since or datetime.min):
        last = merged[-1] if merged else None
        if last is None or (last.until is not None and (span.since or datetime.min) > last.until):
            merged.append(span)
        elif last.until is not None and (span.until is None or span.until > last.until):
            merged[-1] = ObservedSpan(last.since, span.until)
    return merged
