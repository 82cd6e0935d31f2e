"""The attempts of one pass: the sets of steps that annual estimates judge, the boldest first."""

from collections.abc import Iterator

from sengu.experiments.advice.search.companions import list_joint_steps
from sengu.experiments.advice.search.confirmation import confirm_first
from sengu.experiments.advice.search.doubtful_steps import drop_doubtful_step
from sengu.experiments.advice.search.dropping import drop_steps
from sengu.experiments.advice.search.forward_pass import StepSearch
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.steps.step import PlanSteps, list_new_steps, make_steps
from sengu.experiments.advice.steps.vetoes import adds_constant_split
from sengu.experiments.assessment.candidates.changed_design import merge_changes
from sengu.experiments.assessment.candidates.first_failover import (
    find_first_failovers,
    list_likely_fatal_losses,
)


def run_pass(search: StepSearch, steps: PlanSteps) -> PlanSteps | None:
    """Return the steps after one pass; None if a further pass would change nothing."""
    fewer_steps = drop_doubtful_step(search, steps)
    if fewer_steps is not None:
        return fewer_steps

    vetoed = len(search.history.disproven)
    if confirmed := confirm_first(search, start=steps, attempts=_list_attempts(search, steps)):
        return confirmed

    # After a veto, another change can win its race.
    return steps if len(search.history.disproven) > vetoed else None


def _improve(search: StepSearch, steps: PlanSteps, *, start: PlanSteps) -> PlanSteps:
    """Add steps while one qualifies, and then drop those that they have overtaken."""
    steps = search.add_steps(steps)
    if steps == start:
        return steps
    return drop_steps(search, add_required_steps(search, steps))


def _list_attempts(search: StepSearch, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield the result of a pass, and then more modest ones, in case the estimate rejects it."""
    if search.sample.cases:
        steps = _improve(search, start, start=start)
        yield from _shorten(search, steps, start=start)

    if search.sample.cases and not start:
        yield _cure_fatal_losses(search)

    yield add_required_steps(search, start)

    # These come last, so that no gain of an unrelated change is left to pay for them.
    for joint_step in list_joint_steps(search, start):
        yield _improve(search, (*start, joint_step), start=start)


def _cure_fatal_losses(search: StepSearch) -> PlanSteps:
    """Return changes that end a fatal loss only together, and those that pay on top of them.

    A race ranks single changes, and the recipe has only the usual ones.
    """
    evaluator = search.evaluator
    cures = find_first_failovers(evaluator, list_likely_fatal_losses(evaluator))
    if any(map(search.history.is_rejected, cures)):
        return ()
    if not cures or adds_constant_split(evaluator, merge_changes(cures)):
        return ()

    steps = search.add_steps(make_steps(evaluator, cures))
    return add_required_steps(search, steps)


def _shorten(search: StepSearch, steps: PlanSteps, *, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield some steps, and then ever fewer, as long as they differ from ``start`` by choice."""
    dropped = list_new_steps(start, earlier=steps)
    if any(not step.is_required for step in dropped):
        yield steps

    while any(not step.is_required for step in list_new_steps(steps, earlier=start)):
        yield add_required_steps(search, steps)
        steps = steps[:-1]
