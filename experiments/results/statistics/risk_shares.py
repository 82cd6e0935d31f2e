"""Divide the probability of any event in a period among the causes of the events.

A cause's part is the probability times its share of the events. For independent Poisson causes,
that is exactly the probability that the first event of the period has this cause (competing risks).
The parts add up to the probability. Removing a cause lowers it by less than the cause's part, since
another may occur in the same period.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from sengu.experiments.results.statistics.interval import Interval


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
