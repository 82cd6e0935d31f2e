"""A safe order of the steps: one that harms alone stands beside the step that removes its cost."""

from __future__ import annotations

from collections.abc import Sequence

from sengu.experiments.fixes.changed_design import merge_changes
from sengu.experiments.fixes.costs import mark_dependencies
from sengu.experiments.fixes.search import StepSearch
from sengu.experiments.fixes.steps import PlanStep, PlanSteps, get_settings
from sengu.experiments.fmea.evaluator import Scenario


def order_steps(search: StepSearch, steps: PlanSteps) -> PlanSteps:
    """Return the same steps with each harmful one beside its partner, if that order is valid."""
    order = _sort_by_partner(tuple(mark_dependencies(search.evaluator, steps)))
    moved = [place for place, index in enumerate(order) if place != index]
    if not moved:
        return steps

    start = moved[0]
    stop = moved[-1] + 1
    changes = [steps[index].remedy.change for index in order[:stop]]
    stages = [merge_changes(changes[:count]) for count in range(1, stop + 1)]
    is_valid = all(search.evaluator.build(Scenario(settings)) for settings in stages)
    if not is_valid or set(stages[-1]) != set(get_settings(steps[:stop])):
        return steps

    # From the last moved step on, the designs are the same. Equal settings reuse their trials.
    reordered = tuple(steps[index] for index in order[start:stop])
    *checked, last = search.check_again(steps[:start], reordered, changes[start:])
    old_last = steps[stop - 1]
    last = last._replace(settings=old_last.settings, annual_cost=reordered[-1].annual_cost)
    return *checked, last, *steps[stop:]


def _sort_by_partner(steps: Sequence[PlanStep]) -> list[int]:
    """Return the indices of some steps, with each partner and those that it completes as a group.

    A group waits for its last step, whose cure may rest on all earlier ones. But later steps may
    rest on a new host or site, so a group that buys one takes the place of that step.
    """
    last_of = list(range(len(steps)))
    for index in reversed(last_of):
        if steps[index].completed_by:
            last_of[index] = last_of[steps[index].completed_by - 1]

    place_of = {last: last for last in last_of}
    for index, last in enumerate(last_of):
        if steps[index].purchases:
            place_of[last] = min(place_of[last], index)
    return sorted(range(len(steps)), key=lambda index: place_of[last_of[index]])
