"""The plan without purchases: the steps of the whole plan that need no new host or site.

It is derived from that plan, since a second search would double the time.
"""

from dataclasses import replace

from sengu.experiments.advice.search.confirmation import estimate_effect, is_worth_making
from sengu.experiments.advice.search.doubtful_steps import seems_harmful
from sengu.experiments.advice.search.dropping import find_shortfall_s
from sengu.experiments.advice.search.fault_sample import draw_sample
from sengu.experiments.advice.search.final_check import check_final_design
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.steps.omission import omit_step, reapply_steps, remove_step
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import PlanSteps, get_settings
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.models.assembly.design.constraints import ConstraintsSpec


def forbid_purchases(evaluator: FixEvaluator) -> FixEvaluator:
    """Return an evaluator with the design's own constraints, and nothing to buy."""
    constraints = evaluator.design.spec.constraints or ConstraintsSpec()
    return evaluator.constrain(constraints.without_purchases())


def find_free_steps(first: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Return checked steps that buy nothing; empty if they gain nothing clear.

    ``first`` is the pass of the unchanged design, and ``steps`` buy something.
    """
    evaluator = forbid_purchases(first.evaluator)
    free = sort_steps(evaluator, reapply_steps(evaluator, steps))
    if not free:
        return ()

    # The later samples have the faults of hosts and sites that this design lacks.
    settings = get_settings(free)
    sample = draw_sample(evaluator, estimate_effect(evaluator, settings).after, settings)
    history = replace(first.history.copy(), samples=[first.sample, sample], safeguards=0)
    search = StepSearch(evaluator, sample, history)

    free = check_final_design(search, _drop_harmful_steps(search, free))
    effect = estimate_effect(evaluator, get_settings(free))
    return free if free and is_worth_making(free, effect, history.original_s) else ()


def is_worth_buying(first: StepSearch, steps: PlanSteps, *, free: PlanSteps) -> bool:
    """Return whether the purchases of some steps gain clearly over the steps without any."""
    free_year = estimate_effect(first.evaluator, get_settings(free)).after
    year = estimate_effect(first.evaluator, get_settings(steps)).after

    effect = AnnualEffect(before=free_year, after=year)
    return bool(effect.better) and effect.net_gain_s > 0


def _drop_harmful_steps(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Return the steps without those that paid only together with a purchase."""
    for index, step in enumerate(steps):
        remainder = None if step.is_required else omit_step(search.evaluator, steps, index)
        if remainder is None or not seems_harmful(search, remainder.settings):
            continue

        settings = get_settings(steps)
        if find_shortfall_s(search, settings, without=remainder.settings, purchases=0) is not None:
            fewer_steps = remove_step(search.evaluator, steps, index, remainder)
            return _drop_harmful_steps(search, fewer_steps)
    return steps
