"""Drop the steps for a program that no client uses any more."""

from sengu.experiments.advice.steps.omission import omit_step, remove_step
from sengu.experiments.advice.steps.step import PlanSteps, get_settings
from sengu.experiments.assessment.candidates.errors import (
    count_errors,
    count_removed_errors,
    is_abandoned,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario


def drop_unused_steps(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    """Return the steps that concern a part which is in use after all of them."""
    for index in reversed(range(len(steps))):
        is_unused = _sets_only_unused(evaluator, steps, index)
        if not is_unused and not _fixes_only_unused(evaluator, steps, index):
            continue

        remainder = omit_step(evaluator, steps, index)
        if remainder:
            steps = remove_step(evaluator, steps, index, remainder)
    return steps


def _sets_only_unused(evaluator: FixEvaluator, steps: PlanSteps, index: int) -> bool:
    """Return whether a step changes only unused parts, apart from the hosts that it adds."""
    design = evaluator.variants.require(Scenario(get_settings(steps)))
    change = steps[index].remedy.change
    new_hosts = {f"hosts.{host}" for host in change.new_hosts}
    paths = [override.path for override in change.overrides if override.path not in new_hosts]
    return bool(paths) and all(is_abandoned(evaluator.design.spec, design, path) for path in paths)


def _fixes_only_unused(evaluator: FixEvaluator, steps: PlanSteps, index: int) -> bool:
    """Return whether a step, such as the move of a host, is only for errors of unused parts."""
    remainder = omit_step(evaluator, steps, index) if steps[index].fixed_rules else None
    if remainder is None:
        return False

    design = evaluator.variants.require(Scenario(get_settings(steps)))
    without = evaluator.variants.require(Scenario(remainder.settings))
    original = evaluator.design.spec
    removes_errors = bool(count_errors(without) - count_errors(design))
    return removes_errors and not count_removed_errors(original, before=without, after=design)
