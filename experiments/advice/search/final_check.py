"""The check of the final design against the unchanged one, in all single faults.

A *weakness* is a lasting split brain, a large loss of writes or a lasting outage, in a fault that
had none, and that no free safeguard ends. A split brain gets a costlier safeguard if there is one.
Otherwise the step that is to blame is dropped: always for a split brain, and else unless it saves
over a minute a year.
"""

from functools import partial

from sengu.experiments.advice.search.confirmation import estimate_effect
from sengu.experiments.advice.search.dropping import drop_steps, measure_marginal_gain_s
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.race import MIN_GAIN_S
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.search.safeguards import list_safeguards
from sengu.experiments.advice.steps.costs import find_origin, removes_cost
from sengu.experiments.advice.steps.final_table import list_worse_cases
from sengu.experiments.advice.steps.omission import omit_step, reapply_steps, remove_step
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings, make_step
from sengu.experiments.advice.steps.vetoes import Veto
from sengu.experiments.assessment.differences.annual_effect import HOST_GAIN_S, AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.assessment.incidents.harm_groups import METRIC_OF_HARM
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.outcomes.failure_modes import STOP_ALL
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.margins import MANY_WRITES


def check_final_design(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Return sorted steps with the safeguards that they need, and without those that add too much.

    ``search`` is the last pass.
    """
    while steps and (revised := _remove_weakness(search, steps)) is not None:
        steps = sort_steps(search.evaluator, revised)
    return steps


def is_weakness(cost: Regression) -> bool:
    """Return whether a cost needs the check. Of rare or planned faults, only split brains do."""
    before = summarise(cost.before)
    after = summarise(cost.outcome)
    if cost.harm == "split brain":
        return before.worst_split_brain.is_brief and not after.worst_split_brain.is_brief

    if cost.is_rare or cost.is_planned or not cost.is_serious:
        return False
    if cost.harm == "lost writes":
        return before.most_writes_lost < MANY_WRITES

    if cost.mode.fault.kind == STOP_ALL:
        return False  # The operator who restarts all servers can make the master writable.
    if cost.placement != INITIAL and not cost.mode.fault.is_loss:
        return False  # Some cut link keeps users from a moved master in nearly any design.

    # An outage in place of two masters is what a safeguard is for.
    return cost.harm == "outage" and not before.is_lasting


def _list_weaknesses(evaluator: FixEvaluator, settings: Settings) -> list[Regression]:
    """Return the outages first, so that a step which goes for one of them gets no safeguard."""
    costs = filter(is_weakness, list_worse_cases(evaluator, settings))
    return sorted(costs, key=lambda cost: cost.harm != "outage")


def _remove_weakness(search: StepSearch, steps: PlanSteps) -> PlanSteps | None:
    """Return the steps with a safeguard more or a step less; None if each weakness stays."""
    for cost in _list_weaknesses(search.evaluator, get_settings(steps)):
        index = find_origin(search.evaluator, steps, cost)
        is_valuable = _saves_minute(search, steps, index)

        if cost.harm == "split brain":
            if safeguard := _find_safeguard(search, steps, index, cost, is_valuable=is_valuable):
                return *steps, safeguard

            search.history.reject(Veto(steps[index].remedy.change, cost=cost))
            return _tidy(search, reapply_steps(search.evaluator, steps, omitted=index))

        fewer_steps = None if is_valuable else _drop_blamed_step(search, steps, index, cost)
        if fewer_steps is not None:
            return fewer_steps
    return None


def _saves_minute(search: StepSearch, steps: PlanSteps, index: int) -> bool:
    """Return whether a step, or the one that it guards, saves over a minute a year in a sample."""
    if set(steps[index].remedy.change.settings) <= search.history.guards_valuable:
        return True

    return _saves_over(search, steps, index, HOST_GAIN_S)


def _saves_over(search: StepSearch, steps: PlanSteps, index: int, harm_s: float) -> bool:
    """Return whether a step saves more than some harm a year in any sample."""
    samples = search.history.samples
    gains_s = (measure_marginal_gain_s(each, search.evaluator, steps, index) for each in samples)
    return any(gain_s > harm_s for gain_s in gains_s)


def _find_safeguard(
    search: StepSearch, steps: PlanSteps, index: int, cost: Regression, *, is_valuable: bool
) -> PlanStep | None:
    """Return a further step that ends the split brain of the one at ``index``.

    For a step that ``is_valuable``, it may add as much harm as that saves, and buy a host.
    """
    limit_s = MIN_GAIN_S
    if is_valuable:
        limit_s = max(HOST_GAIN_S, ANNUAL_SHARE * search.measure_left_s(steps))

    stores = set(cost.outcome.trial_of(cost.harm).stores_of(cost.harm))
    removes = partial(removes_cost, search.evaluator, cost=cost)

    for change in list_safeguards(search, steps, removes, stores):
        step = make_step(search.apply(steps), change)
        if step.purchases and not is_valuable:
            continue

        added_s = search.measure_left_s((*steps, step)) - search.measure_left_s(steps)
        if added_s > limit_s and not (is_valuable and _saves_over(search, steps, index, added_s)):
            continue
        if not is_valuable and _is_harmful(search, get_settings(steps), step.settings, limit_s):
            continue

        if is_valuable:
            if _may_cancel_gain(search, steps, index, step, limit_s):
                continue
            search.history.guards_valuable.update(change.settings)
        return step._replace(is_safeguard=True, reduced_harm=METRIC_OF_HARM[cost.harm].name)
    return None


def _may_cancel_gain(
    search: StepSearch, steps: PlanSteps, index: int, safeguard: PlanStep, limit_s: float
) -> bool:
    """Return whether a safeguard's estimated harm exceeds a limit and the gain of its step.

    That harm need not be significant, because a safeguard can make the estimate imprecise.
    """
    if not search.sample.has_year:
        return False

    added_s = -_estimate_change(search, get_settings(steps), safeguard.settings).net_gain_s
    return added_s > limit_s and not _saves_over(search, steps, index, added_s)


def _drop_blamed_step(
    search: StepSearch, steps: PlanSteps, index: int, cost: Regression
) -> PlanSteps | None:
    """Return the steps without one; None if a later one depends on it, or it saves a minute."""
    remainder = omit_step(search.evaluator, steps, index)
    if remainder is None:
        return None
    if _is_harmful(search, get_settings(steps), remainder.settings, HOST_GAIN_S):
        return None  # The samples have missed its gain.

    search.history.reject(Veto(steps[index].remedy.change, cost=cost))
    return _tidy(search, remove_step(search.evaluator, steps, index, remainder))


def _tidy(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Drop the steps that only served a dropped one, and look for another fix of its error."""
    return add_required_steps(search, drop_steps(search, steps))


def _is_harmful(search: StepSearch, before: Settings, after: Settings, limit_s: float) -> bool:
    """Return whether annual estimates show that other overrides add more than some harm a year."""
    if not search.sample.has_year:
        return False

    effect = _estimate_change(search, before, after)
    return effect.has_loss and -effect.net_gain_s > limit_s


def _estimate_change(search: StepSearch, before: Settings, after: Settings) -> AnnualEffect:
    old_year = estimate_effect(search.evaluator, before).after
    new_year = estimate_effect(search.evaluator, after).after
    return search.history.compare(before=old_year, after=new_year)
