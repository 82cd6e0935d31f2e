"""The attempts of one pass: the sets of steps that annual estimates judge, the boldest first."""

from __future__ import annotations

from collections.abc import Iterator

from sengu.experiments.fixes.search.confirmation import confirm_first
from sengu.experiments.fixes.search.doubtful_steps import drop_doubtful_step
from sengu.experiments.fixes.search.dropping import drop_step
from sengu.experiments.fixes.search.forward_pass import StepSearch
from sengu.experiments.fixes.search.joined_fixes import lacks_failover, list_joined_fixes
from sengu.experiments.fixes.search.required_steps import add_required_steps
from sengu.experiments.fixes.steps.step import PlanSteps, list_new_steps
from sengu.experiments.fmea.analysis import explain_year


def run_pass(search: StepSearch, steps: PlanSteps) -> PlanSteps | None:
    """Return the steps after one pass; None if it changes nothing."""
    fewer_steps = drop_doubtful_step(search, steps)
    if fewer_steps is not None:
        return fewer_steps

    attempts = _list_attempts(search, steps)
    return confirm_first(search, start=steps, attempts=attempts) or None


def _improve(search: StepSearch, start: PlanSteps) -> PlanSteps:
    """Add steps while one qualifies, and drop those that they overtake, until neither happens."""
    steps = search.add_steps(start)
    while steps != start:
        steps = add_required_steps(search, steps)
        fewer_steps = drop_step(search, steps)
        if fewer_steps is None:
            break
        steps = search.add_steps(fewer_steps)
    return steps


def _list_attempts(search: StepSearch, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield the result of a pass, and then more modest ones, in case the estimate rejects it."""
    if search.sample.cases:
        steps = _improve(search, start)
        yield from _shorten(search, steps, start=start)

    # The recipe adds no first failover manager, and a race cannot join one with its replica.
    if not search.sample.cases or not start or lacks_failover(search.evaluator, start):
        findings = search.findings
        if start:
            findings = explain_year(search.apply(start), search.sample.year)
        for steps in list_joined_fixes(search.evaluator, start, findings):
            yield from _shorten(search, steps, start=start)

    yield add_required_steps(search, start)


def _shorten(search: StepSearch, steps: PlanSteps, *, start: PlanSteps) -> Iterator[PlanSteps]:
    """Yield some steps, and then ever fewer, as long as they differ from ``start`` by choice."""
    dropped = list_new_steps(start, earlier=steps)
    if any(not step.is_required for step in dropped):
        yield steps

    while any(not step.is_required for step in list_new_steps(steps, earlier=start)):
        yield add_required_steps(search, steps)
        steps = steps[:-1]
