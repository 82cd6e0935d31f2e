"""Whether a difference matters: between annual figures, and between the trials of one fault.

Commands only word the `Judgement`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.annual.estimate import HARM_OF
from sengu.experiments.annual.harm import NEGLIGIBLE
from sengu.experiments.results.metrics import DOWNTIME, HARM, WORST_YEAR, Metric

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal

Judgement = Literal["better", "worse", "small", "unknown"]
"""A difference that matters, in either direction; one too small to matter; one not significant."""

MANY_WRITES: Final = 1000
"""Heuristic: the number of lost writes that is as serious as an outage of a minute."""

WEIGHTS_S: Final = {"down_s": 1.0, "split_brain_s": 1.0, "writes_lost": 60 / MANY_WRITES}
"""The seconds of downtime that one unit of each harm is worth."""

NOTEWORTHY: Final = NEGLIGIBLE | {"writes_lost": 100.0}
"""Heuristic: less of a harm a year gets no room on the first screen."""


class Margin(NamedTuple):
    """A difference matters if it exceeds both this share of the larger value and this amount."""

    share: float
    amount: float

    def is_exceeded(self, difference: float, level: float) -> bool:
        """Return whether a difference matters, given the larger of the two values."""
        return abs(difference) > max(self.share * level, self.amount)


ANNUAL_SHARE: Final = 0.05
_ANNUAL: Final = {
    metric: Margin(ANNUAL_SHARE, NEGLIGIBLE.get(harm, 0.01) / metric.scale)
    for metric, harm in (HARM_OF | {WORST_YEAR: "down_s"}).items()
}
FIRST_YEAR_S: Final = Margin(0.2, 30.0)
"""Heuristic: the margins of annual figures in their metrics' units, and of a first year's."""

NOTABLE_S, NOTABLE_WRITES = Margin(0.1, 2.0), Margin(0.1, 1.0)
LARGE_S, LARGE_WRITES = Margin(1 / 3, 15.0), Margin(1 / 3, 50.0)
SERIOUS_WRITES: Final = Margin(0.5, MANY_WRITES)
"""Heuristic: the margins of one fault's harm.

A *notable* difference is reported when two designs are compared, a *large* one is a cost of a fix,
and a *serious* one counts against that fix.
"""


def weigh(metric: Metric, amount: float) -> float:
    """Return an amount of a harm as seconds of downtime; 0 for any other metric."""
    if metric not in HARM:
        return 0.0
    return WEIGHTS_S[HARM_OF[metric]] * metric.scale * amount


def is_material(metric: Metric, difference: float, level: float) -> bool:
    """Return whether an annual difference is large enough to matter, given the larger mean."""
    return _ANNUAL.get(metric, Margin(ANNUAL_SHARE, 0.0)).is_exceeded(difference, level)


def judge_harm(harm: str, before: YearlyTotal, after: YearlyTotal) -> Judgement:
    """Judge the reduction of one annual harm; any other time counts like downtime."""
    metric = _find_metric(harm)
    gain = after.reduction(harm, before).scaled(1 / metric.scale)
    level = max(before.mean_of(harm), after.mean_of(harm)) / metric.scale
    if not gain.is_significant:
        return "unknown"
    if not is_material(metric, gain.estimate, level):
        return "small"
    return "better" if gain.estimate > 0 else "worse"


def may_gain(harm: str, before: YearlyTotal, after: YearlyTotal) -> bool:
    """Return whether the estimated reduction of a harm would matter, significant or not."""
    metric, gain = _find_metric(harm), after.reduction(harm, before).estimate
    return gain > 0 and is_material(
        metric, gain / metric.scale, before.mean_of(harm) / metric.scale
    )


def _find_metric(harm: str) -> Metric:
    return next((metric for metric, name in HARM_OF.items() if name == harm), DOWNTIME)


def judge_trials(before: float, after: float, margin: Margin) -> Judgement:
    """Judge one harm of a fault, in two designs that were tried with the same seeds."""
    if not margin.is_exceeded(after - before, max(before, after)):
        return "small"
    return "worse" if after > before else "better"
