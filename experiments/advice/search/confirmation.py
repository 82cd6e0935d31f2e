"""The annual estimate that confirms a pass of the search, or rejects it."""

from collections.abc import Iterable, Sequence

from sengu.experiments.advice.search.dropping import measure_marginal_gain_s
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.race import MIN_GAIN_S
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings, list_new_steps
from sengu.experiments.advice.steps.vetoes import Veto
from sengu.experiments.assessment.differences.annual_effect import (
    AnnualEffect,
    price_hosts_s,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.estimate.annual.estimate import YearlyTotal


def estimate_effect(evaluator: FixEvaluator, settings: Settings) -> AnnualEffect:
    """Return the annual estimates without and with some overrides, and show the progress."""
    with evaluator.reporter.phase("annual estimate of the changes") as set_share:
        return evaluator.years.confirm(settings, set_share)


def estimate_final_effect(evaluator: FixEvaluator, settings: Settings) -> AnnualEffect:
    """Like `estimate_effect`, for the design whose split-brain risk is printed."""
    with evaluator.reporter.phase("annual estimate of the changes") as set_share:
        return evaluator.years.confirm_final(settings, set_share)


def confirm_first(
    search: StepSearch,
    *,
    start: PlanSteps,
    attempts: Iterable[PlanSteps],
    is_site_judged: bool = False,
) -> PlanSteps:
    """Return the first attempt whose year improves on that of ``start``; empty if none does.

    ``is_site_judged`` says that annual estimates have already shown that a new site pays.
    """
    previous: PlanSteps = ()
    for steps in attempts:
        settings = get_settings(steps)
        if not steps or settings == get_settings(start):
            continue

        year = estimate_effect(search.evaluator, settings).after
        _veto_harmful_step(search, rejected=previous, shorter=steps)
        previous = steps

        effect = search.history.compare(before=search.sample.year, after=year)
        new_steps = list_new_steps(steps, earlier=start)
        if not is_worth_making(new_steps, effect, search.history.original_s):
            continue
        if not is_site_judged and not _pays_for_site(search, new_steps, steps, year):
            continue

        # If the pass has only added one step, the two years show that step's own cost.
        if start and steps[:-1] == start:
            return (*start, steps[-1]._replace(annual_cost=effect.cost))
        return steps
    return ()


def _veto_harmful_step(search: StepSearch, *, rejected: PlanSteps, shorter: PlanSteps) -> None:
    """Veto the one step that a rejected attempt has more, if their years show that it does harm.

    The samples miss that harm, so the step would otherwise win each race against a sound one.
    """
    further = [step for step in list_new_steps(rejected, earlier=shorter) if not step.is_required]
    added = [step for step in list_new_steps(shorter, earlier=rejected) if not step.is_required]
    if len(further) != 1 or added:
        return

    without = estimate_effect(search.evaluator, get_settings(shorter)).after
    with_step = estimate_effect(search.evaluator, get_settings(rejected)).after
    effect = search.history.compare(before=without, after=with_step)
    if effect.is_ruinous or (effect.has_loss and effect.net_gain_s <= -MIN_GAIN_S):
        search.history.reject(Veto(further[0].remedy.change, objection="harmful"))


def _pays_for_site(
    search: StepSearch, new_steps: Sequence[PlanStep], steps: PlanSteps, year: YearlyTotal
) -> bool:
    """Return whether a new site, if any, gains more than its price and the harm of its own faults.

    The sample lacks those faults, and the gain of the whole pass would hide them.
    """
    site_step = next((step for step in new_steps if step.remedy.added_sites), None)
    if site_step is None or not search.sample.cases:
        return True

    known = {fault.name for fault in search.sample.year.faults}
    new_faults = year.restrict_to(fault for fault in year.faults if fault.name not in known)
    own_harm_s = search.history.priorities.weigh_year(new_faults)

    # Later steps may share its price, but they must not do better without it.
    index = steps.index(site_step)
    joint_gain_s = search.measure_left_s(steps[:index]) - search.measure_left_s(steps)
    if joint_gain_s - own_harm_s < search.history.host_price_s:
        return False
    return measure_marginal_gain_s(search.sample, search.evaluator, steps, index) >= own_harm_s


def is_worth_making(steps: Sequence[PlanStep], effect: AnnualEffect, original_s: float) -> bool:
    """Return whether the annual effect of a pass justifies its new steps and their hosts.

    ``original_s`` is the weighted harm of the unchanged design, which sets the price of a host.
    """
    if effect.is_ruinous:
        return False

    ranked_steps = [step for step in steps if not step.is_required]
    if not ranked_steps:
        # Required steps and drops need no gain, as long as no harm rises.
        return not effect.has_loss

    purchases = sum(step.purchases for step in ranked_steps)
    required_s = max(MIN_GAIN_S, price_hosts_s(purchases, original_s))
    return effect.has_gain and effect.net_gain_s >= required_s
