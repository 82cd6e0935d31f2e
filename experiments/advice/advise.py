"""The advice: the steps, the findings that they reduce, and what remains."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from sengu.experiments.advice.cached_plan import recall_alternative, recall_examples, recall_plan
from sengu.experiments.advice.effects.rises import find_rises
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Settings
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.estimate.annual.estimate import YearlyTotal


def plan_changes(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    on_plan: Callable[[AdvicePlan], object] = lambda plan: None,
    *,
    with_details: bool = True,
) -> AdvicePlan:
    """Return the recommended changes. ``on_plan`` gets each draft, so that Ctrl-C loses none.

    ``with_details`` adds each step's costs and example, and the alternative.
    """
    plan = replace(recall_plan(evaluator, findings, year, on_plan), findings=findings[:SHOWN])
    return add_details(evaluator, findings, year, plan) if with_details else plan


def add_details(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    plan: AdvicePlan,
    *,
    with_examples: bool = True,
) -> AdvicePlan:
    """Add the alternative to a plan, and each step's own costs and example. Both are slow."""
    if year is None:
        return plan

    if with_examples:
        plan = recall_examples(evaluator, findings, year, plan)
    return recall_alternative(evaluator, findings, year, plan)


def estimate_in_full(evaluator: FixEvaluator, plan: AdvicePlan) -> AdvicePlan:
    """Replace the search's quick annual estimates of a plan by those that `run` gives."""
    if plan.effect and plan.residual:
        effect = plan.effect._replace(after=estimate_full_year(evaluator, plan.settings))
        residual = plan.residual._replace(rises=find_rises(effect))
        plan = replace(plan, effect=effect, residual=residual)

    if plan.alternative:
        year = estimate_full_year(evaluator, plan.alternative.settings)
        plan = replace(plan, alternative=plan.alternative._replace(year=year))
    return plan


def estimate_full_year(evaluator: FixEvaluator, settings: Settings) -> YearlyTotal:
    """Return the annual estimate that `run` gives for the design with some valid overrides."""
    with evaluator.reporter.phase("full annual estimate of the changes"):
        (year,) = evaluator.years.estimate(settings)
    return year
