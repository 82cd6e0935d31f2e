"""The plan without purchases: the steps of the whole plan that need no new host or site.

It is derived from that plan, since a second search would double the time.
"""

from collections.abc import Container
from dataclasses import replace
from itertools import takewhile

from sengu.experiments.advice.search.confirmation import estimate_effect, is_worth_making
from sengu.experiments.advice.search.doubtful_steps import seems_harmful
from sengu.experiments.advice.search.dropping import find_shortfall_s
from sengu.experiments.advice.search.fault_sample import draw_sample
from sengu.experiments.advice.search.final_check import check_final_design
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.free_safeguards import adds_grave_harm
from sengu.experiments.advice.search.required_steps import is_needed
from sengu.experiments.advice.steps.final_table import name_fatal_harms, screen_faults
from sengu.experiments.advice.steps.omission import omit_step, reapply_steps, remove_step
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, buys_anything, get_settings
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Settings
from sengu.models.assembly.design.constraints import ConstraintsSpec
from sengu.models.base.system import ProposedChange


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
    history = replace(first.history.copy(), samples=[first.sample, sample])
    search = StepSearch(evaluator, sample, history)

    free = _drop_harmful_steps(search, free, independent=_list_independent_changes(steps))
    if _may_split(evaluator, get_settings(free)):
        free = check_final_design(search, free)

    year = estimate_effect(evaluator, get_settings(free)).after
    effect = history.compare(before=first.sample.year, after=year)
    return free if free and is_worth_making(free, effect, history.original_s) else ()


def is_worth_buying(search: StepSearch, steps: PlanSteps, *, free: PlanSteps) -> bool:
    """Return whether some steps gain their price, and clearly, over the steps without purchases."""
    free_year = estimate_effect(search.evaluator, get_settings(free)).after
    year = estimate_effect(search.evaluator, get_settings(steps)).after
    effect = search.history.compare(before=free_year, after=year)

    price_s = sum(step.purchases for step in steps) * search.history.host_price_s
    return effect.has_gain and effect.net_gain_s >= price_s


def _list_independent_changes(steps: PlanSteps) -> list[ProposedChange]:
    """Return the changes that come before the first purchase, and wait for no later step."""
    earlier = takewhile(lambda step: not buys_anything((step,)), steps)
    return [step.remedy.change for step in earlier if not (step.completed_by or step.joint_fix)]


def _drop_harmful_steps(
    search: StepSearch, steps: PlanSteps, independent: Container[ProposedChange]
) -> PlanSteps:
    """Return the steps without those that paid, or were safe, only together with a purchase."""
    for index, step in enumerate(steps):
        if (step.is_required and not step.is_safeguard) or step.remedy.change in independent:
            continue

        remainder = omit_step(search.evaluator, steps, index)
        if remainder and _is_harmful(search, step, get_settings(steps), remainder.settings):
            fewer_steps = remove_step(search.evaluator, steps, index, remainder)
            return _drop_harmful_steps(search, fewer_steps, independent)
    return steps


def _is_harmful(search: StepSearch, step: PlanStep, settings: Settings, without: Settings) -> bool:
    """Return whether a step does not pay, and adds annual harm or, as a safeguard, a grave one."""
    if not (step.is_safeguard or seems_harmful(search, without)):
        return False
    if is_needed(search.evaluator, settings, without=without):
        return False
    if find_shortfall_s(search, settings, without=without, purchases=0) is None:
        return False

    rest = ChangedEvaluator(search.evaluator, without)
    return not step.is_safeguard or adds_grave_harm(rest, step.remedy.change)


def _may_split(evaluator: FixEvaluator, settings: Settings) -> bool:
    """Return whether any single fault has a lasting split brain, be it new or not."""
    tables = screen_faults(evaluator, settings, is_for_verdict=False).values()
    outcomes = [*table.values() for table in tables]
    return any("split brain" in name_fatal_harms(outcome) for outcome in outcomes)
