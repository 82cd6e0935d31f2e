"""Leave-one-out plans: the steps that remain if one is omitted."""

from functools import reduce
from itertools import pairwise
from typing import NamedTuple

from sengu.experiments.advice.steps.step import PlanSteps, get_settings, restate_step
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import measure_change, proposed_changes
from sengu.experiments.assessment.candidates.redundancy import preserve_redundancy
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import combine
from sengu.models.base.system import ChangeKind, ProposedChange


class Remainder(NamedTuple):
    """The changes after an omitted step, and the overrides of all other steps."""

    changes: list[ProposedChange]
    settings: Settings


def omit_step(evaluator: FixEvaluator, steps: PlanSteps, index: int) -> Remainder | None:
    """Return what is left without a step; None if a later one depends on it."""
    changes = []
    settings = get_settings(steps[:index])
    for previous, step in pairwise(steps[index:]):
        changed = ChangedEvaluator(evaluator, settings)
        old_design = evaluator.variants.require(Scenario(previous.settings))
        change = choose_hosts_again(step.remedy.change, old_design, changed.design.spec)
        if changed.variants.build(Scenario(change.settings)) is None:
            return None

        changes.append(change)
        settings = changed.add(change.settings)

    if set(settings) >= set(steps[index].remedy.change.settings):
        return None
    return Remainder(changes, settings)


def remove_step(
    evaluator: FixEvaluator, steps: PlanSteps, index: int, remainder: Remainder
) -> PlanSteps:
    """Return the steps without one, given the ``remainder`` that `omit_step` has found."""
    kept = steps[:index]
    for step, change in zip(steps[index + 1 :], remainder.changes, strict=True):
        current = ChangedEvaluator(evaluator, get_settings(kept))
        kept = (*kept, restate_step(current, step, change))
    return kept


def reapply_steps(
    evaluator: FixEvaluator, steps: PlanSteps, omitted: int | None = None
) -> PlanSteps:
    """Return what is still valid of some steps: without one, or under an evaluator's constraints.

    A step loses the actions that have become invalid. A safeguard that has lost its replica gets
    another, or is left out.
    """
    kept: PlanSteps = ()
    for index, step in enumerate(steps):
        if index == omitted:
            continue

        current = ChangedEvaluator(evaluator, get_settings(kept))
        old_design = evaluator.variants.require(Scenario(get_settings(steps[:index])))
        wanted = choose_hosts_again(step.remedy.change, old_design, current.design.spec)

        change = _select_valid_actions(current, wanted)
        if change and change != wanted and change.kind == ChangeKind.WRITE_GUARD:
            change = preserve_redundancy(current, change)
        if change:
            kept = (*kept, restate_step(current, step, change))
    return kept


def _select_valid_actions(
    evaluator: ChangedEvaluator, change: ProposedChange
) -> ProposedChange | None:
    """Return a change if it is valid, or else its valid actions; None if it has none."""

    def is_valid(part: ProposedChange) -> bool:
        return evaluator.variants.build(Scenario(part.settings)) is not None

    if is_valid(change):
        return change

    valid = None
    for action in change.actions:
        extended = combine(valid, action) if valid else action
        if is_valid(extended):
            valid = extended
    return valid


def choose_hosts_again(
    change: ProposedChange, old_design: DesignSpec, new_design: DesignSpec
) -> ProposedChange:
    """Return a change as another design proposes it, where a better host may be free."""
    old_actions = _list_actions(old_design)
    new_actions = _list_actions(new_design)
    replacements = [action for key, action in new_actions.items() if key not in old_actions]

    actions = []
    for action in change.actions:
        choices = []
        if action.settings in old_actions and action.settings not in new_actions:
            choices = [other for other in replacements if _can_replace(other, action)]
        actions.append(min(choices, key=measure_change, default=action))

    if tuple(actions) == change.actions:
        return change
    return reduce(combine, actions)


def _list_actions(design: DesignSpec) -> dict[Settings, ProposedChange]:
    changes = proposed_changes(design)
    return {action.settings: action for change in changes for action in change.actions}


def _can_replace(new: ProposedChange, old: ProposedChange) -> bool:
    """Return whether two actions set the same options, and the new one buys no more."""
    if new.adds_site > old.adds_site or len(new.new_hosts) > len(old.new_hosts):
        return False
    return bool(_list_options(old)) and _list_options(new) == _list_options(old)


def _list_options(action: ProposedChange) -> set[str]:
    return {override.path for override in action.overrides if override.keys[0] != "hosts"}
