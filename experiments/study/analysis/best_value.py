"""The best value of a swept setting: by `recommend`, and in a trade-off by the weighted harm."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.results.metrics import DOWNTIME, HARM, Metric
from sengu.experiments.study.analysis.materiality import WEIGHTS_S, is_material
from sengu.experiments.study.analysis.recommendation import recommend

if TYPE_CHECKING:
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import SweptPoints


class BestValues(NamedTuple):
    """The best points of a line.

    Attributes:
        points: one point, or several that are tied; the one with the least weighted harm first.
        is_trade_off: whether no point is best in every respect.
        are_all: whether all points of the line are tied.
    """

    points: Sequence[DesignSummary]
    is_trade_off: bool
    are_all: bool


def find_best(sweep: SweptPoints, line: Sequence[DesignSummary]) -> BestValues | None:
    """Return the best of some points; None if the sample is too small to rank them."""
    if len({point.design for point in line}) < 2:
        return None
    advice = recommend(sweep.estimates, [point.point for point in line])
    if advice.outcome == "too few years" or (sweep.estimates.has_few_years and not advice.design):
        return None
    best = [point for point in line if point.design in advice.contenders]
    best.sort(key=_weigh_point)
    is_trade_off = advice.outcome == "trade-off"
    if is_trade_off:
        least, *others = best
        best = [least, *(point for point in others if not _does_more_harm(sweep, point, least))]
    # Giving up the failover is a cost, even if the profile rarely needs one.
    if any(map(sweep.stays_down, best)) and not all(map(sweep.stays_down, line)):
        is_trade_off = True
    return BestValues(best, is_trade_off, are_all=len(best) == len(line))


def weigh(metric: Metric, amount: float) -> float:
    """Return an amount of a harm as seconds of downtime; 0 for any other metric."""
    if metric not in HARM:
        return 0.0
    return WEIGHTS_S[HARM_OF[metric]] * metric.scale * amount


def _weigh_point(point: DesignSummary) -> float:
    return sum(weigh(metric, float(point.estimate(metric.number) or 0.0)) for metric in HARM)


def _does_more_harm(sweep: SweptPoints, point: DesignSummary, least: DesignSummary) -> bool:
    """Return whether a point has significantly more weighted harm, by enough to matter.

    The sum of the harms' lower bounds is a lower bound, however the harms are correlated.
    """
    changes = filter(None, (sweep.compare(metric, least, point) for metric in HARM))
    low_s = 0.0
    for change in changes:
        low = change.difference.low
        low_s += weigh(change.metric, -change.before.estimate if low is None else low)
    level_min = _weigh_point(point) / 60
    excess_min = level_min - _weigh_point(least) / 60
    return low_s > 0 and is_material(DOWNTIME, excess_min, level_min)
