"""A safe order of the steps: one that harms alone stands beside the step that removes its cost."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from sengu.experiments.fixes.changed_design import merge_changes
from sengu.experiments.fixes.costs import mark_dependencies
from sengu.experiments.fixes.search import StepSearch
from sengu.experiments.fixes.steps import PlanSteps, get_settings
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario

_ROUNDS: Final = 3
"""Heuristic: the times that the steps are sorted. In a new place, a step may have a new cost."""


def order_steps(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Return the same steps with each harmful one beside its partner, where that order is valid."""
    for _ in range(_ROUNDS):
        steps = _move_to_partners(search, steps)
    return steps


def _move_to_partners(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Sort the steps by their present costs, and check those that have moved."""
    order = _sort_by_partner(search.evaluator, tuple(mark_dependencies(search.evaluator, steps)))
    moved = [place for place, index in enumerate(order) if place != index]
    if not moved:
        return steps

    start = moved[0]
    stop = moved[-1] + 1

    # From the last moved step on, the designs are the same. Equal settings reuse their trials.
    reordered = tuple(steps[index] for index in order[start:stop])
    changes = [step.remedy.change for step in reordered]
    *checked, last = search.check_again(steps[:start], reordered, changes)
    old_last = steps[stop - 1]
    last = last._replace(settings=old_last.settings, annual_cost=reordered[-1].annual_cost)
    return *checked, last, *steps[stop:]


def _sort_by_partner(evaluator: FixEvaluator, steps: PlanSteps) -> list[int]:
    """Return the indices of some steps, with each partner and those that it completes as a group.

    A group waits for its last step, whose cure may rest on all earlier ones. But later steps may
    rest on a new host or site, so a group that buys one takes the place of that step.
    """
    last_of = list(range(len(steps)))
    for index in reversed(last_of):
        if steps[index].completed_by:
            last_of[index] = last_of[steps[index].completed_by - 1]

    order = list(range(len(steps)))
    for last in sorted(set(last_of)):
        group = [index for index in order if last_of[index] == last]
        anchor = next((index for index in group if steps[index].purchases), last)
        before = [index for index in order[: order.index(anchor)] if index not in group]
        after = [index for index in order[order.index(anchor) :] if index not in group]

        grouped = [*before, *group, *after]
        if grouped != order and _is_valid(evaluator, steps, grouped):
            order = grouped
    return order


def _is_valid(evaluator: FixEvaluator, steps: PlanSteps, order: Sequence[int]) -> bool:
    """Return whether the steps can be made in some order, and end with the same design."""
    changes = [steps[index].remedy.change for index in order]
    stages = [merge_changes(changes[:count]) for count in range(1, len(changes) + 1)]
    is_same = set(stages[-1]) == set(get_settings(steps))
    return is_same and all(evaluator.build(Scenario(settings)) for settings in stages)
