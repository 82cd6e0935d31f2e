"""The steps after which a year is estimated, and the annual figures that clearly change."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.advice.effects.free_plan import SHOWN_HARMS, HarmLevel, judge_change
from sengu.experiments.advice.steps.step import needs_later_step
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.incidents.harm_groups import count_total_losses
from sengu.experiments.estimate.analysis.first_year import list_erased_stores
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.estimate_text import write_amount
from sengu.experiments.results.formatting import format_rate
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR, WRITES_LOST, Metric
from sengu.experiments.scorecard.annual_rows import fit_unit, write_level
from sengu.experiments.text.advice.free_plan_words import format_level
lazy from sengu.experiments.advice.plan import AdvicePlan

MAX_ESTIMATES: Final = 3
"""Heuristic: the steps after which a year is estimated, since each takes as long as the first."""


class AnnualChange(NamedTuple):
    """An annual figure that clearly falls or rises, with both its values as text."""

    name: str
    before: str
    after: str
    is_better: bool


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
    effect: AnnualEffect, today: YearlyTotal, final: YearlyTotal, long_s: float
) -> list[AnnualChange]:
    """Return the figures that clearly change, with times in the unit that suits ``today``.

    A figure that the later steps do not clearly change has its ``final`` value, since two estimates
    of it would differ by chance. ``long_s`` is the threshold of the risk.
    """
    changes = []
    for harm in SHOWN_HARMS:
        is_better = judge_change(harm, effect) == "better"
        is_clear = _is_clear(harm, effect)
        quoted = _prefer_final(harm, effect, final)
        if harm == DOWNTIME and is_clear:
            changes.append(AnnualChange(harm.name, *_format_times(harm, quoted, today), is_better))
        elif harm == DOWNTIME:
            changes += _describe_bad_year(effect, today, final)
        elif is_clear:
            changes.append(_describe_mean(harm, quoted, long_s, is_better=is_better))
    return [change for change in changes if change.before != change.after]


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


def _format_times(metric: Metric, effect: AnnualEffect, today: YearlyTotal) -> tuple[str, str]:
    """Write two values as the scorecard does."""
    amounts = fit_unit(metric, [float(today.estimate(metric) or 0.0)])._replace(has_one_unit=False)
    before, after = (write_level(year.estimate(metric), amounts) for year in effect.years)
    return before, after


def _describe_mean(
    harm: Metric, effect: AnnualEffect, long_s: float, *, is_better: bool
) -> AnnualChange:
    if harm == WRITES_LOST:
        # A loss of all data has a frequency, as in the annual table.
        before, after = map(_format_total_losses, effect.years)
        if before != after:
            return AnnualChange("losses of all data", before, after, is_better)

    before, after = (_format_mean(year, harm, long_s) for year in effect.years)
    return AnnualChange(harm.name, before, after, is_better)


def _format_mean(year: YearlyTotal, harm: Metric, long_s: float) -> str:
    """Write a figure as the scorecard does; a harm that was never seen as its bound."""
    value = year.estimate(harm, long_s)
    if not (value and value.estimate):
        return format_level(HarmLevel.of(year, harm, long_s))
    return write_level(value, fit_unit(harm, [value.estimate_or_bound]))


def _format_total_losses(year: YearlyTotal) -> str:
    per_year = sum(count_total_losses(year, store) for store in list_erased_stores(year))
    return write_amount(per_year, format_rate)


def _describe_bad_year(
    effect: AnnualEffect, today: YearlyTotal, final: YearlyTotal
) -> Iterator[AnnualChange]:
    is_better = WORST_YEAR in effect.better
    if is_better or WORST_YEAR in effect.worse:
        before, after = _format_times(WORST_YEAR, _prefer_final(WORST_YEAR, effect, final), today)
        yield AnnualChange("downtime in a bad year", before, after, is_better)
