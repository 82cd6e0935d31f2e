"""The steps with their credits and residual risk, cached so that all commands share one search."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final, cast

from sengu.experiments.advice.effects.credit import Credit, credit_steps
from sengu.experiments.advice.effects.missing_failover import explain_missing_failover
from sengu.experiments.advice.effects.residual import RemainingCost, Residual, find_residual
from sengu.experiments.advice.effects.rises import AnnualRise
from sengu.experiments.advice.forbidden_plan import find_forbidding_constraints
from sengu.experiments.advice.plan import (
    CLOSING,
    SEARCH_STAGES,
    TRYING,
    AdvicePlan,
    search_plan,
    search_unconfirmed,
)
from sengu.experiments.advice.search.confirmation import estimate_effect, estimate_final_effect
from sengu.experiments.advice.search.fault_sample import draw_sample
from sengu.experiments.advice.search.sample import HarmSample
from sengu.experiments.advice.steps.alternative import Alternative, find_alternative
from sengu.experiments.advice.steps.costs import assign_final_costs
from sengu.experiments.advice.steps.details import examine_steps
from sengu.experiments.advice.steps.step import PlanStep, PlanSteps, get_settings
from sengu.experiments.advice.steps.vetoes import Veto
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.errors import (
    CheckError,
    ErrorFix,
    RemainingError,
    list_remaining_errors,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.regressions import Regression
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.verdict.failovers import Failover
from sengu.experiments.assessment.verdict.survival import FatalFault, Survival
from sengu.experiments.cache.memoize import cached
from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import MEASURED
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placements import Placement
from sengu.models.assembly.design.design import DesignSpec

PLAN_RECORDS: Final = (
    PlanStep,
    Credit,
    Veto,
    Residual,
    RemainingCost,
    RemainingError,
    ErrorFix,
    CheckError,
    AnnualRise,
    Survival,
    FatalFault,
    FaultCase,
    Failover,
    Regression,
    Placement,
    FailureMode,
    Fault,
    Consequences,
)
"""The records in a plan that its annotations name only for the type checker."""


def recall_plan(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    on_plan: Callable[[AdvicePlan], object],
) -> AdvicePlan:
    """Return the plan without its findings. It is searched for only if the cache lacks it."""
    evaluator.reporter.expect_stages(*SEARCH_STAGES)
    plan = _make_plan(_fork(evaluator), findings, year, on_plan)
    if plan.residual is None:
        return plan

    plan = restore_effect(evaluator, plan, year)
    plan = replace(plan, steps=_restore_lines(evaluator, plan.steps))
    on_plan(replace(plan, residual=None))
    return plan


def restore_effect(
    evaluator: FixEvaluator, plan: AdvicePlan, year: YearlyTotal | None
) -> AdvicePlan:
    """Add the changed design and its annual estimates to a plan from the cache."""
    if plan.residual is None:
        return plan

    design = evaluator.variants.require(Scenario(plan.settings))
    return replace(
        plan,
        effect=estimate_final_effect(evaluator, plan.settings) if year else None,
        residual=_replace_design(plan.residual, design),
    )


def recall_examples(
    evaluator: FixEvaluator, findings: Sequence[Finding], year: YearlyTotal, plan: AdvicePlan
) -> AdvicePlan:
    """Add each step's own costs and its example to the result of `recall_plan`."""
    steps = _make_examples(_fork(evaluator), findings, year, plan)
    return replace(plan, steps=_restore_lines(evaluator, steps))


def recall_alternative(
    evaluator: FixEvaluator, findings: Sequence[Finding], year: YearlyTotal, plan: AdvicePlan
) -> AdvicePlan:
    """Add the alternative, if there is one, to the result of `recall_plan`."""
    alternative = _make_alternative(_fork(evaluator), findings, year, plan)
    if alternative:
        year = estimate_effect(evaluator, alternative.settings).after
        alternative = alternative._replace(year=year)
    return replace(plan, alternative=alternative)


def _fork(evaluator: FixEvaluator) -> FixEvaluator:
    """Return the evaluator of a search, which obeys the design's constraints."""
    return evaluator.fork().constrain(evaluator.design.spec.constraints)


def _make_key(
    evaluator: FixEvaluator, findings: Sequence[Finding], year: YearlyTotal | None, ignored: object
) -> object:
    """Describe the evaluator's arguments, and what identifies the findings and the year.

    The last argument is a callback, or the plan, which follows from the others.
    """
    # Only some commands try operators on the findings, and all of them share the search.
    outcomes = [replace(each.outcome, yields_to_operator=None) for each in findings]
    return (
        evaluator.describe(),
        outcomes,
        [(each.harm, each.placement, each.per_year) for each in findings],
        [(each.reason, each.blamed) for each in findings[:SHOWN]],
        [float(year.mean_of(harm)) for harm in MEASURED] if year else None,
    )


@cached(_make_key, records=PLAN_RECORDS)
def _make_plan(
    evaluator: FixEvaluator,
    findings: Sequence[Finding],
    year: YearlyTotal | None,
    on_plan: Callable[[AdvicePlan], object],
) -> AdvicePlan:
    """Search for steps, and examine them.

    The result omits what `recall_plan` restores: the changed design, its annual estimates, and the
    lines for the real programs, which may quote configuration files.
    """
    sample = None
    if year:
        with evaluator.reporter.stage(TRYING):
            sample = draw_sample(evaluator, year)
        plan = search_plan(evaluator, sample, on_plan)
    else:
        plan = search_unconfirmed(evaluator, on_plan)
    on_plan(plan)

    with evaluator.reporter.stage(CLOSING):
        plan = replace(plan, missing_failover=explain_missing_failover(evaluator, plan.settings))
    if not plan.steps:
        errors = list_remaining_errors(evaluator, ())
        forbidden_by = find_forbidding_constraints(evaluator, year)
        return replace(plan, errors=errors, forbidden_by=forbidden_by)

    with evaluator.reporter.stage(CLOSING):
        if year:
            plan = replace(plan, effect=estimate_final_effect(evaluator, plan.settings))

        steps = assign_final_costs(evaluator, plan.steps)
        residual = find_residual(evaluator, steps, plan.effect, findings)
        return replace(
            plan,
            steps=_strip_lines(steps),
            effect=None,
            credits=credit_findings(evaluator, plan, findings[:SHOWN], sample),
            residual=_replace_design(residual, cast("DesignSpec", None)),
        )


@cached(_make_key, records=PLAN_RECORDS)
def _make_examples(
    evaluator: FixEvaluator, findings: Sequence[Finding], year: YearlyTotal, plan: AdvicePlan
) -> PlanSteps:
    """Return the examined steps, without their lines."""
    return _strip_lines(examine_steps(evaluator, plan.steps, findings))


@cached(_make_key, records=PLAN_RECORDS)
def _make_alternative(
    evaluator: FixEvaluator, findings: Sequence[Finding], year: YearlyTotal, plan: AdvicePlan
) -> Alternative | None:
    """Return the alternative, without its year."""
    alternative = find_alternative(evaluator, plan.spare_parts, plan.steps)
    return alternative._replace(year=cast("YearlyTotal", None)) if alternative else None


def credit_findings(
    evaluator: FixEvaluator,
    plan: AdvicePlan,
    findings: Sequence[Finding],
    sample: HarmSample | None = None,
) -> dict[int, Credit]:
    """Return what a plan's steps do to each finding that has evidence, by its number from 1."""
    credits = {}
    for number, finding in enumerate(findings, 1):
        if finding.reason or (finding.annual and plan.effect):
            credits[number] = credit_steps(finding, evaluator, plan.steps, plan.effect, sample)
    return credits


def _strip_lines(steps: PlanSteps) -> PlanSteps:
    return tuple(_replace_lines(step, ()) for step in steps)


def _restore_lines(evaluator: FixEvaluator, steps: PlanSteps) -> PlanSteps:
    restored = []
    for index, step in enumerate(steps):
        earlier = ChangedEvaluator(evaluator, get_settings(steps[:index]))
        restored.append(_replace_lines(step, earlier.variants.list_steps(step.remedy.change)))
    return tuple(restored)


def _replace_lines(step: PlanStep, lines: tuple[Step, ...]) -> PlanStep:
    return step._replace(remedy=step.remedy._replace(steps=lines))


def _replace_design(residual: Residual, design: DesignSpec) -> Residual:
    return residual._replace(survival=residual.survival._replace(design=design))
