"""The steps that clearly raise the annual downtime, as a safeguard that refuses writes may."""

from typing import Final

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.steps.omission import omit_step
from sengu.experiments.advice.steps.step import PlanSteps, get_settings
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.results.margins import Margin
from sengu.experiments.results.metrics import DOWNTIME

_CLEAR_RISE: Final = Margin(share=0.1, amount=60.0)
"""Heuristic: a smaller rise in the sample is not worth an annual estimate."""


def add_downtime_costs(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Give each such step the downtime of the plan without it; ``search`` is the last pass."""
    if not (steps and search.sample.has_year):
        return steps

    settings = get_settings(steps)
    year = estimate_effect(search.evaluator, settings).after

    marked = list(steps)
    for index, step in enumerate(steps):
        if step.reduced_harm == DOWNTIME.name:
            continue

        remainder = omit_step(search.evaluator, steps, index)
        if remainder is None or not _seems_to_raise(search, settings, remainder.settings):
            continue

        without = estimate_effect(search.evaluator, remainder.settings).after
        if judge_harm(DOWNTIME, before=without, after=year) == "worse":
            downtime_s = without.mean_of(DOWNTIME)
            marked[index] = step._replace(downtime_without_s=downtime_s, annual_cost="")
    return tuple(marked)


def _seems_to_raise(search: StepSearch, settings: Settings, without: Settings) -> bool:
    """Return whether the sample has clearly less downtime ``without`` a step."""
    sample = search.sample
    with_step_s = sample.measure_downtime(settings, sample.settings)
    total_s = float(with_step_s.sum())

    # The longest outages come first. The others need no replay if they cannot make up a rise.
    rise_s = 0.0
    unseen_s = total_s
    for number in (-with_step_s).argsort(kind="stable").tolist():
        if not _CLEAR_RISE.is_exceeded(rise_s + unseen_s, total_s):
            return False

        (without_s,) = sample.measure_downtime(without, settings, [number])
        rise_s += with_step_s[number] - without_s
        unseen_s -= with_step_s[number]
    return _CLEAR_RISE.is_exceeded(rise_s, total_s)
