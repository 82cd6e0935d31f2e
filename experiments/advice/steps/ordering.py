"""A safe order of the steps: by their kind, as `ChangeKind` lists them. It needs no simulation."""

from collections.abc import Iterator, Sequence
from itertools import product

from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, count_purchases, restate_step
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.subjects import split_subjects
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.spec.overrides import read_override
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ChangeKind, ProposedChange


def sort_steps(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    """Return steps with one subject each, in a safe order, that end with the same design.

    They have no costs and no examples, since those depend on the order.
    """
    if not steps:
        return ()

    final = steps[-1]
    ordered = _order(evaluator, list(_split_steps(evaluator, steps)))
    if not ordered or set(ordered[-1].settings) != set(final.settings):
        ordered = _order(evaluator, list(steps), keeps_order=True)

    # The same overrides, in the same order, reuse the trials of the final design.
    *earlier, last = ordered
    is_still_last = last.remedy.change == final.remedy.change
    annual_cost = final.annual_cost if is_still_last else ""
    return *earlier, last._replace(settings=final.settings, annual_cost=annual_cost)


def _split_steps(evaluator: FixEvaluator, steps: PlanSteps) -> Iterator[PlanStep]:
    before: Settings = ()
    for step in steps:
        design = evaluator.variants.require(Scenario(before))
        for change in split_subjects(step.remedy.change, design):
            yield step._replace(remedy=step.remedy._replace(change=change))
        before = step.settings


def _order(
    evaluator: FixEvaluator, waiting: list[PlanStep], *, keeps_order: bool = False
) -> list[PlanStep]:
    """Take the valid step of the earliest kind, until none is left; empty if that is impossible."""
    ordered: list[PlanStep] = []
    current = ChangedEvaluator(evaluator, ())
    while waiting:
        changes = [step.remedy.change for step in waiting]
        index = 0 if keeps_order else _choose_next(current, changes)
        if index is None:
            return []

        ordered.append(restate_step(current, waiting.pop(index), changes[index]))
        current = ChangedEvaluator(evaluator, ordered[-1].settings)
    return ordered


def _choose_next(evaluator: ChangedEvaluator, changes: Sequence[ProposedChange]) -> int | None:
    """Return the index of the next change. Among those of one kind, the search's order stays."""
    purchases: list[int] = []
    for index in sorted(range(len(changes)), key=lambda index: changes[index].kind):
        change = changes[index]
        if purchases and change.kind > ChangeKind.PURCHASE:
            break

        builds_on_another = any(_overlap(change, earlier) for earlier in changes[:index])
        if builds_on_another or evaluator.variants.build(Scenario(change.settings)) is None:
            continue

        buys = max(count_purchases(evaluator, change.settings)) > 0
        if not buys or change.kind > ChangeKind.PURCHASE:
            return index
        purchases.append(index)
    return min(purchases, default=None)


def _overlap(first: ProposedChange, second: ProposedChange) -> bool:
    """Return whether two changes set the same key, so that their order decides its value."""
    for settings in product(first.settings, second.settings):
        one, other = (read_override(setting, DesignSpec) for setting in settings)
        if one.replaces(other.keys) or other.replaces(one.keys):
            return True
    return False
