"""The steps after which a year is estimated, and the annual figures that clearly change."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from sengu.experiments.advice.effects.free_plan import SHOWN_HARMS, HarmLevel, judge_change
from sengu.experiments.advice.steps.step import needs_later_step
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.incidents.harm_groups import count_total_losses
from sengu.experiments.estimate.analysis.first_year import list_erased_stores
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.estimate_text import write_amount
from sengu.experiments.results.formatting import format_rate
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR, WRITES_LOST, Metric
from sengu.experiments.scorecard.annual_rows import write_level
from sengu.experiments.text.advice.free_plan_words import format_level
lazy from sengu.experiments.advice.plan import AdvicePlan

MAX_ESTIMATES: Final = 3
"""Heuristic: the steps after which a year is estimated, since each takes as long as the first."""

_NAMES: Final = {harm: harm.name for harm in SHOWN_HARMS} | {WORST_YEAR: "downtime in a bad year"}
_TOTAL_LOSSES: Final = "losses of all data"


class AnnualChange(NamedTuple):
    """An annual figure with both its values as text, and "better", "worse" or "unclear"."""

    name: str
    before: str
    after: str
    verdict: str

    @property
    def text(self) -> str:
        """The change, as it follows the figure's name."""
        if self.verdict == "better":
            return f"cut to {self.after}"
        if self.verdict == "worse":
            return f"raised from {self.before} to {self.after}"
        return f"ends at {self.after} (no clear change)"


def select_milestones(plan: AdvicePlan) -> list[int]:
    """Return the numbers of the steps after which a year is estimated, including the last."""
    numbers = range(1, len(plan.steps) + 1)
    reducing = [number for number in numbers if plan.list_reduced_findings(number)]

    # The steps for one finding share an estimate, unless there is one to spare.
    last_for_finding = {}
    for number in reducing:
        for finding in plan.list_reduced_findings(number):
            last_for_finding[finding] = number
    candidates = [last_for_finding[finding] for finding in sorted(last_for_finding)] + reducing

    complete = [number for number in candidates if not needs_later_step(plan.steps, number)]
    chosen = list(dict.fromkeys([*numbers[-1:], *complete]))
    return sorted(chosen[:MAX_ESTIMATES])


def list_annual_changes(
    effect: AnnualEffect, final: YearlyTotal, long_s: float
) -> list[AnnualChange]:
    """Return the figures that clearly change, written as the scorecard does.

    A figure that the later steps do not clearly change has its ``final`` value, since two estimates
    of it would differ by chance. ``long_s`` is the threshold of the risk.
    """
    changes = []
    for metric in (*SHOWN_HARMS, WORST_YEAR):
        verdict = _judge(metric, effect)
        if verdict in ("better", "worse"):
            name, before, after = _describe(metric, _prefer_final(metric, effect, final), long_s)
            changes.append(AnnualChange(name, before, after, verdict))
    return changes


def list_final_values(
    printed: Mapping[str, str], final: YearlyTotal, long_s: float
) -> list[AnnualChange]:
    """Return the figures whose last ``printed`` value, by their name, is not the final one."""
    values = {name: _format(final, metric, long_s) for metric, name in _NAMES.items()}
    values[_TOTAL_LOSSES] = _format_total_losses(final)
    return [
        AnnualChange(name, before, values[name], "unclear")
        for name, before in printed.items()
        if before != values[name]
    ]


def _judge(metric: Metric, effect: AnnualEffect) -> str:
    """Like `judge_change`; a bad year counts only if the mean downtime does not clearly change."""
    if metric != WORST_YEAR:
        return judge_change(metric, effect)
    if _is_clear(DOWNTIME, effect) or metric not in (*effect.better, *effect.worse):
        return "unclear"
    return "better" if metric in effect.better else "worse"


def _prefer_final(metric: Metric, effect: AnnualEffect, final: YearlyTotal) -> AnnualEffect:
    """Let an effect end at the final year, if that value is within its confidence interval."""
    after = effect.after.estimate(metric)
    last = final.estimate(metric)
    if after is None or last is None or after.high is None:
        return effect

    is_compatible = (after.low or 0.0) <= last.estimate <= after.high
    changes_again = metric in SHOWN_HARMS and _is_clear(metric, AnnualEffect(effect.after, final))
    return effect._replace(after=final) if is_compatible and not changes_again else effect


def _is_clear(harm: Metric, effect: AnnualEffect) -> bool:
    return judge_change(harm, effect) in ("better", "worse")


def _describe(metric: Metric, effect: AnnualEffect, long_s: float) -> tuple[str, str, str]:
    """Return the name of a figure, and its values before and after."""
    if metric == WRITES_LOST:
        # A loss of all data has a frequency, as in the annual table.
        before, after = map(_format_total_losses, effect.years)
        if before != after:
            return _TOTAL_LOSSES, before, after

    before, after = (_format(year, metric, long_s) for year in effect.years)
    return _NAMES[metric], before, after


def _format(year: YearlyTotal, metric: Metric, long_s: float) -> str:
    """Write a figure as the scorecard does; a risk or a loss that was never seen as its bound."""
    value = year.estimate(metric, long_s)
    if metric.unit_s is None and not (value and value.estimate):
        return format_level(HarmLevel.of(year, metric, long_s))
    return write_level(value, AmountFormat.fit(metric, [float(value or 0.0)]))


def _format_total_losses(year: YearlyTotal) -> str:
    per_year = sum(count_total_losses(year, store) for store in list_erased_stores(year))
    return write_amount(per_year, format_rate)
