"""Whether a difference between annual figures matters.

A difference is *significant* if its confidence interval excludes 0, and *material* if it exceeds a
`Margin`. A *harm* is downtime, split brain or lost writes.
Commands only word the `Judgement`.
"""

from typing import Final

from sengu.experiments.results.margins import NEGLIGIBLE, Judgement, Margin
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal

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
    gain = after.reduction(metric, before)
    if gain.estimate <= 0 or gain.is_dwarfed:
        return False
    return _is_material_mean(metric, gain.estimate, before.mean_of(metric))


def _is_material_mean(metric: Metric, difference: float, level: float) -> bool:
    """Apply `is_material` to seconds or counts. A metric without a margin has that of downtime."""
    judged_as = metric if metric in _ANNUAL_AMOUNTS else DOWNTIME
    return is_material(judged_as, difference / judged_as.scale, level / judged_as.scale)
