"""The steps that are unsafe alone, and those that make the loss of a host or site fatal.

Both come from one trial of each loss and partition, in the design after each step.
"""

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from sengu.experiments.advice.steps.step import PlanSteps, get_settings
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.verdict.survival import select_lasting_trials
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.simulation.trials.causes import HarmKind

_MIN_NEW_TRIALS: Final = 2
"""Heuristic: a step must add this many fatal trials. One may be a rare race that it has shifted."""


class LastingHarm(NamedTuple):
    """A harm that ends only with the repair of a fault, or by an operator."""

    fault: Fault
    harm: HarmKind


class StepDependency(NamedTuple):
    """A harm that one step adds, and the number of the later step that removes all such harms."""

    lasting: LastingHarm
    step: int


def mark_dependencies(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    """Set ``completed_by`` in each step that adds a lasting harm which the final design lacks."""
    marked = []
    for index, step in enumerate(steps):
        dependency = find_dependency(evaluator, steps, index)
        marked.append(step._replace(completed_by=dependency.step if dependency else 0))
    return tuple(marked)


def find_dependency(evaluator: FixEvaluator, steps: PlanSteps, index: int) -> StepDependency | None:
    """Return what a step needs a later one for, if anything."""
    final = list_lasting_harms(evaluator, get_settings(steps))
    passing = [*_list_added_harms(evaluator, steps, index, lambda lasting: lasting not in final)]
    if not passing:
        return None

    number = index + 2
    while set(passing).intersection(list_lasting_harms(evaluator, get_settings(steps[:number]))):
        number += 1
    return StepDependency(lasting=passing[0], step=number)


def list_new_fatal_losses(
    evaluator: FixEvaluator, steps: PlanSteps, index: int
) -> list[LastingHarm]:
    """Return the losses that a step makes fatal, and that stay so with all steps."""
    final = list_lasting_harms(evaluator, get_settings(steps))
    fatal_losses = [lasting for lasting in final if lasting.fault.is_loss]
    if not fatal_losses:
        return []

    return [*_list_added_harms(evaluator, steps, index, lambda lasting: lasting in fatal_losses)]


def list_lasting_harms(evaluator: FixEvaluator, settings: Settings) -> list[LastingHarm]:
    """Return the lasting harms of one trial of each loss and partition."""
    scenario = Scenario(settings)
    faults = evaluator.variants.faults(scenario).items()
    modes = [mode for fault, mode in faults if fault.depends_on_placement]

    harms = []
    for mode, outcome in evaluator.trials.replay(scenario, modes, evaluator.seeds[:1]).items():
        harms += [LastingHarm(mode.fault, harm) for harm in select_lasting_trials(outcome)]
    return harms


def _list_added_harms(
    evaluator: FixEvaluator, steps: PlanSteps, index: int, is_wanted: Callable[[LastingHarm], bool]
) -> Iterator[LastingHarm]:
    """Yield the wanted lasting harms that a step adds, if all seeds confirm that."""
    before = get_settings(steps[:index])
    after = steps[index].settings
    known = list_lasting_harms(evaluator, before)
    for lasting in list_lasting_harms(evaluator, after):
        if lasting in known or not is_wanted(lasting):
            continue

        mode = evaluator.variants.faults(Scenario(after))[lasting.fault]
        old_count = _count_trials(evaluator, before, mode, lasting.harm)
        new_count = _count_trials(evaluator, after, mode, lasting.harm)
        if new_count - old_count >= min(_MIN_NEW_TRIALS, len(evaluator.seeds)):
            yield lasting


def _count_trials(
    evaluator: FixEvaluator, settings: Settings, mode: FailureMode, harm: HarmKind
) -> int:
    """Count the trials of a fault in which a harm lasts; 0 if the design lacks its target."""
    outcome = evaluator.trials.replay_one(Scenario(settings), mode)
    lasting = select_lasting_trials(outcome).get(harm) if outcome else None
    return len(lasting.trials) if lasting else 0
