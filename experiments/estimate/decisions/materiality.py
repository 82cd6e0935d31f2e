"""Whether a difference matters: between annual figures, and between the trials of one fault.

A difference is *significant* if its confidence interval excludes 0, and *material* if it exceeds a
`Margin`. A *harm* is downtime, split brain or lost writes.
Commands only word the `Judgement`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.estimate.annual.harm import NEGLIGIBLE, WEIGHTS_S
from sengu.experiments.results.metrics import (
    DOWNTIME,
    HARM,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)

if TYPE_CHECKING:
    from sengu.experiments.estimate.annual.estimate import YearlyTotal

Judgement = Literal["better", "worse", "small", "unknown"]
"""A difference that matters, in either direction; one too small to matter; one not significant."""

MANY_WRITES: Final = 1000
"""Heuristic: the number of lost writes that is as serious as an outage of a minute."""


NOTEWORTHY: Final = NEGLIGIBLE | {WRITES_LOST: 100.0}
"""Heuristic: the smallest annual amount of each harm that the brief output mentions."""


class Margin(NamedTuple):
    """A difference matters if it exceeds both this share of the larger value and this amount."""

    share: float
    amount: float

    def is_exceeded(self, difference: float, level: float) -> bool:
        """Return whether a difference matters, given the larger of the two values."""
        return abs(difference) > max(self.share * level, self.amount)


ANNUAL_SHARE: Final = 0.05
"""Heuristic: the share of an annual figure that a material difference exceeds."""

_ANNUAL_AMOUNTS: Final = {
    DOWNTIME: NEGLIGIBLE[DOWNTIME] / DOWNTIME.scale,
    WORST_YEAR: NEGLIGIBLE[DOWNTIME] / WORST_YEAR.scale,
    SPLIT_BRAIN: NEGLIGIBLE[SPLIT_BRAIN],
    SPLIT_BRAIN_RISK: 0.01,
    WRITES_LOST: NEGLIGIBLE[WRITES_LOST],
}
"""Heuristic: the amount that a material annual difference exceeds, in the unit of its metric."""

FIRST_YEAR_S: Final = Margin(share=0.2, amount=30.0)
"""Heuristic: the margin between the downtime of the first year and the annual mean."""

NOTABLE_S: Final = Margin(share=0.1, amount=2.0)
NOTABLE_WRITES: Final = Margin(share=0.1, amount=1.0)
"""Heuristic: a difference in one fault's harm that is reported when two designs are compared."""

LARGE_S: Final = Margin(share=1 / 3, amount=15.0)
LARGE_WRITES: Final = Margin(share=1 / 3, amount=50.0)
"""Heuristic: an increase in one fault's harm that is reported as a cost of a fix."""

SERIOUS_WRITES: Final = Margin(share=0.5, amount=MANY_WRITES)
"""Heuristic: an increase in one fault's lost writes that counts against a fix."""


def weigh(metric: Metric, amount: float) -> float:
    """Return an amount of a harm as seconds of downtime; 0 for any other metric."""
    if metric not in HARM:
        return 0.0
    return WEIGHTS_S[metric] * metric.scale * amount


def is_material(metric: Metric, difference: float, level: float) -> bool:
    """Return whether an annual difference is large enough to matter, given the larger mean."""
    margin = Margin(share=ANNUAL_SHARE, amount=_ANNUAL_AMOUNTS.get(metric, 0.0))
    return margin.is_exceeded(difference, level)


def judge_harm(metric: Metric, before: YearlyTotal, after: YearlyTotal) -> Judgement:
    """Judge how one annual mean changes from ``before`` to ``after``."""
    gain = after.reduction(metric, before)
    level = max(before.mean_of(metric), after.mean_of(metric))

    if not gain.is_significant:
        return "unknown"
    if not _is_material_mean(metric, gain.estimate, level):
        return "small"
    return "better" if gain.estimate > 0 else "worse"


def may_gain(metric: Metric, before: YearlyTotal, after: YearlyTotal) -> bool:
    """Return whether the estimated reduction of a mean would matter, significant or not."""
    gain = after.reduction(metric, before).estimate
    return gain > 0 and _is_material_mean(metric, gain, before.mean_of(metric))


def _is_material_mean(metric: Metric, difference: float, level: float) -> bool:
    """Apply `is_material` to seconds or counts. A metric without a margin has that of downtime."""
    judged_as = metric if metric in _ANNUAL_AMOUNTS else DOWNTIME
    return is_material(judged_as, difference / judged_as.scale, level / judged_as.scale)


def judge_trials(before: float, after: float, margin: Margin) -> Judgement:
    """Judge one harm of a fault, in two designs that were tried with the same seeds."""
    if not margin.is_exceeded(after - before, max(before, after)):
        return "small"
    return "worse" if after > before else "better"
