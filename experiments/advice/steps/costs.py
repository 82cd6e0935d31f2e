"""The costs of the steps: those that the final design has, and those that a later step removes.

A *cost* is a `Regression`: a fault whose outcome a change makes worse.
"""

from bisect import bisect_left
from collections import defaultdict
from dataclasses import replace
from typing import Final

from sengu.experiments.advice.steps.final_table import list_worse_cases
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings
from sengu.experiments.assessment.differences.changes import is_reduced, worsened_harm
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.survey import BATCH_SEEDS
from sengu.experiments.outcomes.trial_summary import summarise

CLEAN_TRIALS: Final = 60
"""After so many trials without a harm, its probability is below 5 % (the rule of three)."""


def list_final_costs(evaluator: FixEvaluator, settings: Settings) -> list[Regression]:
    """Return the single faults that are worse with some overrides than without; the worst first."""
    by_fault: dict[FailureMode, Regression] = {}
    for cost in list_worse_cases(evaluator, settings):
        by_fault.setdefault(cost.mode, cost)
    return list(by_fault.values())


def assign_final_costs(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    """Give each cost of the design with all steps to the step from which on it appears."""
    costs_by_index = defaultdict[int, list[Regression]](list)
    for cost in list_final_costs(evaluator, get_settings(steps)):
        costs_by_index[find_origin(evaluator, steps, cost)].append(cost)

    checked = []
    for index, step in enumerate(steps):
        costs = tuple(costs_by_index[index])
        remedy = step.remedy._replace(regressions=costs, worst_cost=costs[0] if costs else None)
        checked.append(step._replace(remedy=remedy, has_final_costs=True))
    return tuple(checked)


def find_origin(evaluator: FixEvaluator, steps: PlanSteps, cost: Regression) -> int:
    """Return the index of a step with which a cost appears, by bisection."""
    needs_all_seeds = _is_intermittent(cost) or _is_brief_outage(cost)
    seeds = evaluator.seeds if needs_all_seeds else evaluator.seeds[:1]

    def has_cost(step: PlanStep) -> bool:
        outcome = evaluator.trials.replay_one(
            Scenario(step.settings, cost.placement), cost.mode, seeds
        )
        return outcome is not None and _appears_in(cost, outcome)

    return bisect_left(steps, True, hi=len(steps) - 1, key=has_cost)


def replay_cost(
    evaluator: FixEvaluator, settings: Settings, cost: Regression
) -> FaultOutcome | None:
    """Simulate the fault of a cost with other overrides; None if they remove its target.

    An intermittent cost is tried until it appears, at most `CLEAN_TRIALS` times.
    """
    scenario = Scenario(settings, cost.placement)
    outcome = evaluator.trials.replay_one(scenario, cost.mode)
    if outcome is None or not _is_intermittent(cost):
        return outcome

    while len(outcome.trials) < CLEAN_TRIALS and not _appears_in(cost, outcome):
        unused_seeds = range(outcome.seeds.stop, outcome.first_seed + CLEAN_TRIALS)
        batch = evaluator.trials.replay(scenario, [cost.mode], unused_seeds[:BATCH_SEEDS])[
            cost.mode
        ]
        all_trials = outcome.trials + batch.trials
        outcome = replace(batch, first_seed=outcome.first_seed, trials=all_trials)
    return outcome


def removes_cost(evaluator: FixEvaluator, settings: Settings, cost: Regression) -> bool:
    """Return whether a design is valid with some overrides, and then does not have a cost."""
    after = replay_cost(evaluator, settings, cost)
    return after is not None and not _appears_in(cost, after)


def find_completion(
    evaluator: FixEvaluator, steps: PlanSteps, index: int, cost: Regression | None
) -> int:
    """Return the number of the first step that removes a cost of the step at ``index``, or 0."""
    if cost is None or _is_brief_outage(cost):
        return 0
    if not _is_removed(evaluator, steps[-1], cost):
        return 0  # The final design still has it.

    for number, later_step in enumerate(steps[index + 1 :], index + 2):
        if _is_removed(evaluator, later_step, cost):
            return number
    return 0


def _is_removed(evaluator: FixEvaluator, step: PlanStep, cost: Regression) -> bool:
    after = replay_cost(evaluator, step.settings, cost)
    if after is None or not summarise(after).duration_of(cost.harm).is_brief:
        return False
    return is_reduced(cost.outcome, after, cost.harm) and not _appears_in(cost, after)


def _is_brief_outage(cost: Regression) -> bool:
    return cost.harm == "outage" and summarise(cost.outcome).worst_outage.is_brief


def _is_intermittent(cost: Regression) -> bool:
    """Return whether a cost appears in only some of its trials."""
    if _is_brief_outage(cost):
        return False  # It is judged by its median, not by single trials.

    single_trials = (replace(cost.outcome, trials=(trial,)) for trial in cost.outcome.trials)
    return not all(_appears_in(cost, outcome) for outcome in single_trials)


def _appears_in(cost: Regression, outcome: FaultOutcome) -> bool:
    if cost.harm == "lost redundancy":
        return summarise(outcome).requires_operator
    return worsened_harm(cost.before, outcome) == cost.harm
