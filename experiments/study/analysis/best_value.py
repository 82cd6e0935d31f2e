"""The best value of a swept setting.

A *line* is the points of a sweep that differ in one setting only. `recommend` chooses among them.
If it finds a trade-off, the *weighted harm* decides: the sum of downtime, split brain and lost
writes, each converted to seconds of downtime.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.results.metrics import DOWNTIME, HARM, WORST_YEAR, Metric
from sengu.experiments.study.analysis.materiality import is_material, weigh
from sengu.experiments.study.analysis.recommendation import recommend
from sengu.experiments.study.analysis.sweep_record import FOUR_HARMS

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import SweptPoints


class Ranked(NamedTuple):
    """The outcome of ranking the points of a line.

    Attributes:
        best: one point, or several that are tied; the one with the least weighted harm first.
        is_weighted: whether no point is best in every harm, so that the weights have decided.
        needs_bad_year: whether only the downtime of a bad year shows a gain over the reference.
    """

    best: Sequence[DesignSummary]
    is_weighted: bool
    needs_bad_year: bool


def rank_values(sweep: SweptPoints, line: Sequence[DesignSummary]) -> Ranked | None:
    """Return the best of some points; None if the sample is too small to rank them."""
    if len({point.design for point in line}) < 2:
        return None
    advice = recommend(sweep.estimates, [point.point for point in line])
    if advice.outcome == "too few years" or (sweep.estimates.has_few_years and not advice.design):
        return None

    contenders = [point for point in line if point.design in advice.contenders]
    leader, *tied = sorted(contenders, key=weigh_point)
    is_weighted = advice.outcome == "trade-off"
    if is_weighted:
        tied = [point for point in tied if not _does_more_harm(sweep, point, leader)]
    best = [leader, *tied]

    # The table must show why a value beats the reference. If it cannot, the two are tied.
    reference = sweep.find_reference(line)
    needs_bad_year = False
    if reference not in best and not _gains(sweep, reference, leader, FOUR_HARMS):
        needs_bad_year = _gains(sweep, reference, leader, [WORST_YEAR])
        if not needs_bad_year:
            best.append(reference)
    return Ranked(best=best, is_weighted=is_weighted, needs_bad_year=needs_bad_year)


def weigh_point(point: DesignSummary) -> float:
    """Return the weighted harm of a point, in seconds a year."""
    return sum(weigh(metric, float(point.estimate(metric.number) or 0.0)) for metric in HARM)


def _gains(
    sweep: SweptPoints, start: DesignSummary, end: DesignSummary, metrics: Sequence[Metric]
) -> bool:
    """Return whether any of the metrics is clearly lower at the end."""
    for metric in metrics:
        change = sweep.compare(metric, start, end)
        if change and change.matters and change.after.estimate < change.before.estimate:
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
