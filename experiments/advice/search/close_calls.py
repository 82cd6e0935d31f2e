"""A free safeguard that ends most of the remaining split-brain risk, and adds little harm.

Weighted harm counts the minutes of a split brain, so it undervalues many short ones.
"""

from typing import Final

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.safeguards import list_safeguards
from sengu.experiments.advice.steps.step import PlanSteps, get_settings, make_step
from sengu.experiments.assessment.differences.annual_effect import (
    HOST_GAIN_S,
    AnnualEffect,
    weigh_year,
)
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.assessment.incidents.harm_groups import is_notable_risk
from sengu.experiments.results.metrics import SPLIT_BRAIN

_MAX_ADDED_SHARE: Final = 0.1
"""Heuristic: such a safeguard may add this share of the weighted harm, or a minute a year."""


def add_close_safeguard(search: StepSearch, steps: PlanSteps) -> PlanSteps | None:
    """Return the steps with one such safeguard more; None if there is none.

    The sample of ``search`` must be from the design with all ``steps``.
    """
    sample = search.sample
    settings = get_settings(steps)
    risk = sample.year.risk().estimate
    splits = sample.list_long_splits()
    if not (splits and is_notable_risk(risk)):
        return None

    def ends_most(changed: Settings) -> bool:
        left = sample.count_long_splits(changed, settings, splits)
        return 2 * left < sample.count_long_splits(settings, settings, splits)

    limit_s = max(HOST_GAIN_S, _MAX_ADDED_SHARE * weigh_year(sample.year))
    for change in list_safeguards(search, steps, ends_most):
        step = make_step(search.apply(steps), change)
        if step.purchases > 0:
            continue
        if search.measure_left_s((*steps, step)) - search.measure_left_s(steps) >= limit_s:
            continue

        year = estimate_effect(search.evaluator, step.settings).after
        added_s = -AnnualEffect(before=sample.year, after=year).net_gain_s
        if added_s < limit_s and 2 * year.risk().estimate < risk:
            return *steps, step._replace(is_safeguard=True, reduced_harm=SPLIT_BRAIN.name)
    return None
