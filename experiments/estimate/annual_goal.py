"""Reach a precision or a decision with the annual model, by enlarging its sample.

Each interim check estimates all points with a multiple of the default effort, so all their figures
come from one sample. The multiples depend only on the seed and the goal, never on the machine.
"""

import math
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from sengu.experiments.estimate.annual.incidents import NotIntegrable
from sengu.experiments.estimate.annual.model import HIDDEN_STATE_ERROR
from sengu.experiments.results.metrics import HARM, Metric, parse_metric
from sengu.experiments.results.statistics.decision import distance_of_excess
from sengu.experiments.results.statistics.stopping import relative_half_width
from sengu.experiments.study.decision import Decision, Goal
from sengu.experiments.study.precision import GoalDistance
from sengu.experiments.study.stopping import Look, Stopping
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.results.summary import Point

type Totals = Mapping[Point, YearlyTotal]

MODELLED_GOALS: Final = frozenset(metric.word for metric in HARM)
"""The metrics to which the annual model can apply a goal."""

_MIN_EFFORT: Final = 1 / 16
_MAX_EFFORT: Final = 64.0
"""Heuristic: this multiple of the default effort takes about ten CPU minutes for each design."""

_DEFAULT_HALF_WIDTH: Final = 0.1
"""Heuristic: the relative half-width that the default effort usually gives the downtime."""

_MIN_HALF_WIDTH: Final = 2 * HIDDEN_STATE_ERROR
"""The relative half-width that no larger sample reduces."""

_TOO_PRECISE: Final = "the annual model cannot reach this precision"

_MAX_GROWTH: Final = 4.0
"""The growth of the effort between two checks. It gives a decision at most four checks."""


def reach_goal(
    goal: Goal, estimate: Callable[[float], Totals], max_time_s: float | None = None
) -> tuple[Totals, Stopping]:
    """Call ``estimate`` with ever larger multiples of the default effort, until a goal is reached.

    The last estimates are returned, also if the next check would exceed the time limit. Raises
    NotIntegrable if the model cannot reach the goal.
    """
    started_s = time.monotonic()
    effort = _choose_first_effort(goal)
    looks: list[Look] = []
    while True:
        totals = estimate(effort)
        incidents = min(year.sample_size for year in totals.values())
        look = Look(years=0, reaches=tuple(_measure(goal, totals)), incidents=incidents)
        looks.append(look)
        if look.reaches_goal(goal):
            return totals, Stopping(goal, tuple(looks))

        growth = _choose_growth(goal, look, effort)
        elapsed_s = time.monotonic() - started_s
        if max_time_s is not None and elapsed_s * (1 + growth) > max_time_s:
            return totals, Stopping(goal, tuple(looks), limit="time")
        effort *= growth


def _choose_first_effort(goal: Goal) -> float:
    if isinstance(goal, Decision):
        return 1.0
    if goal.bound <= _MIN_HALF_WIDTH:
        raise NotIntegrable(_TOO_PRECISE)
    return min(1.0, max(_MIN_EFFORT, (_DEFAULT_HALF_WIDTH / goal.bound) ** 2))


def _choose_growth(goal: Goal, look: Look, effort: float) -> float:
    """Return the factor on the effort for the next check; raises NotIntegrable if none will do."""
    distance = look.worst().share
    if isinstance(goal, Decision):
        # The distance of a close decision varies too much to predict the sample.
        if effort < _MAX_EFFORT and math.isfinite(distance):
            return _MAX_GROWTH
        raise NotIntegrable("the annual model cannot decide this")

    needed = (distance**2 - _MIN_HALF_WIDTH**2) / (goal.bound**2 - _MIN_HALF_WIDTH**2)
    # A stratified sample often gains precision faster than with the square root of its size.
    if effort < _MAX_EFFORT and (effort < 1 or effort * needed <= _MAX_GROWTH * _MAX_EFFORT):
        return min(_MAX_GROWTH, max(2.0, needed), _MAX_EFFORT / effort)
    raise NotIntegrable(_TOO_PRECISE)


def _measure(goal: Goal, totals: Totals) -> Iterator[GoalDistance]:
    """Yield the distance of each point from the goal."""
    if isinstance(goal, Decision):
        yield from _measure_decision(goal, totals)
        return

    for point, year in totals.items():
        for word in goal.metrics:
            share = relative_half_width(year.interval_of(parse_metric(word)))
            yield GoalDistance(*point, word, share, events=None)


def _measure_decision(goal: Decision, totals: Totals) -> Iterator[GoalDistance]:
    """Yield how far each comparison with the best design of a profile is from being decided."""
    metric = parse_metric(goal.metric)
    for profile in dict.fromkeys(profile for _, profile in totals):
        years = {design: year for (design, under), year in totals.items() if under == profile}
        means = {design: year.mean_of(metric) for design, year in years.items()}
        best, *others = sorted(means, key=means.__getitem__)

        for design in others:
            excess = _estimate_excess(years[design], years[best], metric)
            share = distance_of_excess(excess, margin=goal.margin_share * means[best])
            yield GoalDistance(design, profile, goal.metric, share, events=None)


def _estimate_excess(year: YearlyTotal, other: YearlyTotal, metric: Metric) -> Interval:
    """Return the paired difference ``year`` minus ``other``, in the column's unit.

    Pairing cancels common errors, but not an outcome that one of the samples missed. Each bound
    therefore allows for as much as that skews the interval of the mean.
    """
    excess = other.reduction(metric, year)
    reach = (excess.high or 0.0) - excess.estimate
    above = math.hypot(reach, _measure_skew(year, metric))
    below = math.hypot(reach, _measure_skew(other, metric))
    return replace(excess, low=excess.estimate - below, high=excess.estimate + above)


def _measure_skew(year: YearlyTotal, metric: Metric) -> float:
    mean = year.interval_of(metric)
    return (mean.high or 0.0) + (mean.low or 0.0) - 2 * mean.estimate
