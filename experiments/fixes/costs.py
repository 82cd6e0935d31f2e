"""Replay the costs of a step after later steps, which may have removed them.

A *cost* of a step is a `Regression`: a fault whose outcome the step makes worse.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from sengu.experiments.fixes.steps import PlanStep
from sengu.experiments.fmea.changes import is_reduced, worsened_harm
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario, Settings
from sengu.experiments.fmea.rates import FaultRates
from sengu.experiments.fmea.regressions import Regression, find_regression
from sengu.experiments.fmea.survey import BATCH_SEEDS, FaultOutcome
from sengu.experiments.fmea.wording import fault_row

CLEAN_TRIALS: Final = 60
"""After so many trials without a harm, its probability is below 5 % (the rule of three)."""


def mark_dependencies(evaluator: FixEvaluator, steps: Sequence[PlanStep]) -> Iterator[PlanStep]:
    """Yield each step, with ``completed_by`` set to the later step that removes its worst cost."""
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

    while len(outcome.trials) < CLEAN_TRIALS and not _appears_in(cost, outcome):
        unused_seeds = range(outcome.seeds.stop, outcome.first_seed + CLEAN_TRIALS)
        batch = evaluator.replay(scenario, [cost.mode], unused_seeds[:BATCH_SEEDS])[cost.mode]
        all_trials = outcome.trials + batch.trials
        outcome = replace(batch, first_seed=outcome.first_seed, trials=all_trials)
    return outcome


def replay_costs(
    evaluator: FixEvaluator, step: PlanStep, settings: Settings, rates: FaultRates
) -> Iterator[Regression]:
    """Yield the costs of a step that the design with ``settings`` still has."""
    for cost in step.remedy.regressions:
        scenario = Scenario(settings, cost.placement)
        if cost in step.remedy.main_costs:
            after = replay_cost(evaluator, settings, cost)
        else:
            after = evaluator.replay_one(scenario, cost.mode)
        if after is None:
            continue

        design = evaluator.require(scenario)
        remaining = find_regression(cost.before, after, cost.placement, design, rates)
        if remaining:
            yield remaining


def _find_completion(evaluator: FixEvaluator, steps: Sequence[PlanStep], number: int) -> int:
    """Return the number of the first step that removes the worst cost of step ``number``, or 0."""
    cost = steps[number - 1].remedy.worst_cost
    if cost is None or _is_brief_outage(cost):
        return 0
    if not _is_removed(evaluator, steps[-1], cost):
        return 0  # The final design still has it.

    for later_number, later_step in enumerate(steps[number:], number + 1):
        if _is_removed(evaluator, later_step, cost):
            return later_number
    return 0


def _is_removed(evaluator: FixEvaluator, step: PlanStep, cost: Regression) -> bool:
    after = replay_cost(evaluator, step.settings, cost)
    if after is None or not fault_row(after).duration_of(cost.harm).is_brief:
        return False
    return is_reduced(cost.outcome, after, cost.harm) and not _appears_in(cost, after)


def _is_brief_outage(cost: Regression) -> bool:
    return cost.harm == "outage" and fault_row(cost.outcome).worst.is_brief


def _is_intermittent(cost: Regression) -> bool:
    """Return whether a cost appears in only some of its trials."""
    if _is_brief_outage(cost):
        return False  # It is judged by its median, not by single trials.

    single_trials = (replace(cost.outcome, trials=(trial,)) for trial in cost.outcome.trials)
    return not all(_appears_in(cost, outcome) for outcome in single_trials)


def _appears_in(cost: Regression, outcome: FaultOutcome) -> bool:
    if cost.harm == "lost redundancy":
        return fault_row(outcome).requires_operator
    return worsened_harm(cost.before, outcome) == cost.harm
