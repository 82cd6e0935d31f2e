"""Rank the points of a sweep by *weighted harm*.

That is the sum of downtime, split brain and lost writes, each converted to seconds of downtime.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.decisions.materiality import is_material, weigh
from sengu.experiments.decisions.recommendation import HEADLINE, recommend
from sengu.experiments.results.metrics import DOWNTIME, HARM, Metric

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep.changes import SweptPoints


def can_rank(sweep: SweptPoints, points: Sequence[DesignSummary]) -> bool:
    """Return whether the sample is large enough for `compare` to rank these points."""
    if sweep.estimates.totals and not sweep.estimates.has_few_years:
        return True  # Only whole years can be too few.

    advice = recommend(sweep.estimates, [point.point for point in points])
    if sweep.estimates.has_few_years:
        return bool(advice.design)
    return advice.outcome != "too few years"


def weigh_point(point: DesignSummary) -> float:
    """Return the weighted harm of a point, in seconds a year."""
    return sum(weigh(metric, float(point.estimate(metric) or 0.0)) for metric in HARM)


def is_tied(sweep: SweptPoints, point: DesignSummary, leader: DesignSummary) -> bool:
    """Return whether a point is tied with the one that has the least weighted harm.

    To win, the leader needs a clear gain, which must outweigh any clear cost.
    """
    if has_gain(sweep, leader, point, HARM):
        return not (has_gain(sweep, point, leader, HARM) and _does_more_harm(sweep, point, leader))
    return not has_gain(sweep, point, leader, HEADLINE)


def has_gain(
    sweep: SweptPoints, start: DesignSummary, end: DesignSummary, metrics: Sequence[Metric]
) -> bool:
    """Return whether any of the metrics is clearly lower at the end.

    A point can be lower in most years without a lower mean. So a sign test counts only against
    the reference, where the table marks it.
    """
    has_reference = sweep.find_reference(sweep.summaries) in (start, end)
    for metric in metrics:
        change = sweep.compare(metric, start, end)
        if change is None or (change.years and not has_reference):
            continue
        if change.matters and change.after.estimate < change.before.estimate:
            return True
    return False


def _does_more_harm(sweep: SweptPoints, point: DesignSummary, leader: DesignSummary) -> bool:
    """Return whether a point has significantly more weighted harm, by enough to matter.

    The sum of the harms' lower bounds is a lower bound, however the harms are correlated.
    """
    excess_low_s = 0.0
    for metric in HARM:
        change = sweep.compare(metric, leader, point)
        if not change:
            continue
        low = change.difference.low
        if low is None:
            low = -change.before.estimate  # A harm cannot fall below 0.
        excess_low_s += weigh(metric, low)

    level_min = weigh_point(point) / 60
    excess_min = level_min - weigh_point(leader) / 60
    return excess_low_s > 0 and is_material(DOWNTIME, excess_min, level_min)
