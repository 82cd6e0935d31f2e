"""The details that only the full reports show: each step's own costs and its example."""

from collections.abc import Sequence

from sengu.experiments.advice.steps.costs import find_completion
from sengu.experiments.advice.steps.dependencies import find_dependency
from sengu.experiments.advice.steps.example import find_example
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings, make_step
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.causes.finding_trials import list_regressions
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.screening import screen_change
from sengu.experiments.assessment.findings.finding import Finding
from sengu.models.base.system import ProposedChange


def examine_steps(
    evaluator: FixEvaluator, steps: PlanSteps, findings: Sequence[Finding]
) -> PlanSteps:
    """Check each step against all single faults, on top of those before it."""
    examined = []
    with evaluator.reporter.phase("costs of each step") as set_share:
        for index in range(len(steps)):
            examined.append(_examine_step(evaluator, steps, index, findings))
            set_share(len(examined) / len(steps))
    return tuple(examined)


def check_step(
    evaluator: ChangedEvaluator, change: ProposedChange, findings: Sequence[Finding]
) -> PlanStep:
    """Simulate a valid change against all single faults, and choose its example."""
    step = make_step(evaluator, change)
    change = step.remedy.change
    example = find_example(evaluator, change, findings)
    if example:
        costs = list_regressions(example.before, evaluator, change)
    else:
        costs = tuple(screen_change(evaluator.trials, change))

    remedy = step.remedy._replace(regressions=costs, worst_cost=costs[0] if costs else None)
    return step._replace(remedy=remedy, example=example)


def _examine_step(
    evaluator: FixEvaluator, steps: PlanSteps, index: int, findings: Sequence[Finding]
) -> PlanStep:
    """Return a step with its example, its costs, and the step that removes the worst of them."""
    step = steps[index]
    earlier = ChangedEvaluator(evaluator, get_settings(steps[:index]))
    checked = check_step(earlier, step.remedy.change, findings)
    remedy = checked.remedy

    # The cost that the first screen's mark is about comes first.
    dependency = find_dependency(evaluator, steps, index) if step.completed_by else None
    if dependency:
        fault = dependency.lasting.fault
        costs = sorted(remedy.regressions, key=lambda cost: cost.mode.fault != fault)
        remedy = remedy._replace(regressions=tuple(costs), worst_cost=next(iter(costs), None))

    completed_by = step.completed_by or find_completion(evaluator, steps, index, remedy.worst_cost)
    return step._replace(
        remedy=remedy, example=checked.example, completed_by=completed_by, has_final_costs=False
    )
