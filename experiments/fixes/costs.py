"""Replay the costs of a step after later steps, which may have removed them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.fixes.steps import PlanStep
from sengu.experiments.fmea.changes import is_reduced, worsened_harm
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.regressions import Regression
from sengu.experiments.fmea.survey import BATCH_SEEDS, FaultOutcome
from sengu.experiments.fmea.wording import fault_row

CLEAN_TRIALS: Final = 60
"""After so many trials without a harm, its probability is below 5 % (the rule of three)."""


def mark_dependencies(evaluator: FixEvaluator, steps: Sequence[PlanStep]) -> Iterator[PlanStep]:
    """Yield each step with its ``completed_by``."""
    for number, step in enumerate(steps, 1):
        yield step._replace(completed_by=_find_completion(evaluator, steps, number))


def replay_cost(
    evaluator: FixEvaluator, settings: Settings, cost: Regression
) -> FaultOutcome | None:
    """Simulate the fault of a cost with other overrides; None if they remove its target.

    An intermittent cost is tried until it appears, at most `CLEAN_TRIALS` times.
    """
    scenario = Scenario(settings, cost.placement)
    outcome = evaluator.replay_one(scenario, cost.mode)
    if outcome is None or not _is_intermittent(cost):
        return outcome
    while len(outcome.trials) < CLEAN_TRIALS and not _shows(cost, outcome):
        seeds = range(outcome.seeds.stop, outcome.first_seed + CLEAN_TRIALS)[:BATCH_SEEDS]
        more = evaluator.replay(scenario, [cost.mode], seeds)[cost.mode]
        outcome = replace(more, first_seed=outcome.first_seed, trials=outcome.trials + more.trials)
    return outcome


def _find_completion(evaluator: FixEvaluator, steps: Sequence[PlanStep], number: int) -> int:
    """Return the number of the step that removes another's worst cost; 0 if that remains."""
    cost = steps[number - 1].remedy.worst_cost
    if cost is None or _is_wait(cost) or not _is_removed(evaluator, steps[-1], cost):
        return 0
    for later, step in enumerate(steps[number:], number + 1):
        if _is_removed(evaluator, step, cost):
            return later
    return 0


def _is_removed(evaluator: FixEvaluator, step: PlanStep, cost: Regression) -> bool:
    after = replay_cost(evaluator, step.settings, cost)
    if after is None or not fault_row(after).duration_of(cost.harm).is_brief:
        return False
    return is_reduced(cost.outcome, after, cost.harm) and not _shows(cost, after)


def _is_wait(cost: Regression) -> bool:
    return cost.harm == "outage" and fault_row(cost.outcome).worst.is_brief


def _is_intermittent(cost: Regression) -> bool:
    """Return whether only some trials show a cost. A wait is judged by its median instead."""
    singles = (replace(cost.outcome, trials=(trial,)) for trial in cost.outcome.trials)
    return not _is_wait(cost) and not all(_shows(cost, single) for single in singles)


def _shows(cost: Regression, outcome: FaultOutcome) -> bool:
    if cost.harm == "lost redundancy":
        return fault_row(outcome).requires_operator
    return worsened_harm(cost.before, outcome) == cost.harm
