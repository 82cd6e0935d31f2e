"""Divide the probability of any event in a period among the causes of the events.

A cause's part is the probability times its share of the events. For independent Poisson causes,
that is exactly the probability that the first event of the period has this cause (competing risks).
The parts add up to the probability. Removing a cause lowers it by less than the cause's part, since
another may occur in the same period.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.rates import poisson_rate

_ROUGH_BELOW: Final = 16
"""Fewer events have a relative standard error of over 25 %."""


def count_events(count: int, periods: int) -> Interval:
    """Return the mean count of a cause's events in a period, as `apportion_risk` takes it."""
    return replace(poisson_rate(count, periods), thin=count < _ROUGH_BELOW)


def apportion_risk(risk: Interval, events: Mapping[str, Interval]) -> dict[str, Interval]:
    """Return each cause's part of ``risk``, the largest first; ``events`` are their mean counts.

    A part has the relative error of its count. That is conservative, since a probability grows more
    slowly than the count.
    """
    seen = {cause: count for cause, count in events.items() if count.estimate > 0}
    total = sum(count.estimate for count in seen.values())

    parts = {}
    for cause in sorted(seen, key=lambda cause: -seen[cause].estimate):
        part = seen[cause].scaled(risk.estimate / total)
        parts[cause] = replace(part, high=min(part.high or 1.0, risk.high or 1.0))
    return parts
