"""The form in which the cache holds an assessment: without its designs and annual estimates."""

from collections.abc import Sequence
from dataclasses import fields, replace
from functools import partial
from typing import Final, cast

from sengu.experiments.advice.cached_plan import PLAN_RECORDS, restore_effect
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import BlamedOption, Finding
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.harm_groups import Extent, HarmGroup
from sengu.experiments.assessment.incidents.incident_causes import IncidentCause
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.cache.codec import Decoder, Uncacheable
from sengu.experiments.cache.memoize import Shelf
from sengu.experiments.cache.session import find_session
from sengu.experiments.commands.assess.assessment import Assessment
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.assess.stage import Stage
from sengu.experiments.commands.base.cache_keys import describe_arguments
from sengu.experiments.commands.faults.search.preview import Preview
from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.config_files.blocking_errors import BlockingError
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.estimate.annual.incident_rows import FaultPair, IncidentRow
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual_study import read_only_total
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.outcomes.placed_results import PlacedResults
from sengu.experiments.text.advice.before_after import FaultEffect, Outlook
from sengu.experiments.text.outcomes.outcome_table import OutcomeTable
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.distributions import (
    Counted,
    Empirical,
    Exponential,
    Fixed,
    Gamma,
    Lognormal,
    Mixture,
    Ranged,
    Replay,
    Uniform,
    Weibull,
)

_DISTRIBUTIONS: Final = (
    *(Counted, Empirical, Exponential, Fixed, Gamma, Lognormal),
    *(Mixture, Ranged, Replay, Uniform, Weibull),
)
_OF_FINDINGS: Final = (
    *(AnnualShare, BlamedOption, Extent, FaultPair),
    *(HarmGroup, IncidentCause, IncidentRow, IncidentSource),
)
_OF_OUTCOMES: Final = (BlockingError, FaultEffect, OutcomeTable, PlacedResults)

SCREEN_RECORDS: Final = (*PLAN_RECORDS, Step, *_DISTRIBUTIONS, *_OF_FINDINGS, *_OF_OUTCOMES)
"""The types in `StoredResults` that its annotations name only for the type checker."""

_NO_DESIGN: Final = cast("DesignSpec", None)

_IGNORED: Final = ("workers", "slo")
"""The fields of a request that cannot change the stored results."""

type StoredResults = tuple[DesignVerdict, list[Finding], Preview | None, AdvicePlan, Outlook]


def find_shelf(request: AssessmentRequest) -> Shelf[StoredResults]:
    """Return the place in the cache of a request's results."""

    def make_key() -> object:
        if request.everything or request.design.deployment is not None:
            raise Uncacheable("the records may quote configuration files")
        values = {field.name: getattr(request, field.name) for field in fields(request)}
        return __name__, describe_arguments(values, ignored=_IGNORED)

    return Shelf(find_session(), make_key, partial(Decoder, StoredResults, *SCREEN_RECORDS))


def strip_results(assessment: Assessment) -> StoredResults:
    """Omit the designs and the annual estimates, and the trials that the screen does not show."""
    verdict = assessment.verdict
    verdict = verdict._replace(survival=_strip_survival(verdict.survival))

    outlook = assessment.outlook
    assert outlook is not None
    outlook = outlook._replace(design=_NO_DESIGN, table=outlook.table._replace(rows=()))

    plan = replace(assessment.plan, effect=None)
    if plan.residual:
        residual = plan.residual._replace(survival=_strip_survival(plan.residual.survival))
        plan = replace(plan, residual=residual)
    return verdict, assessment.findings, assessment.chains, plan, outlook


def restore_results(
    stored: StoredResults, request: AssessmentRequest, result: StudyResult, notes: Sequence[str]
) -> Assessment:
    """Complete stored results with today's estimate; that of the steps has its own cache."""
    verdict, findings, chains, plan, outlook = stored
    design = request.design.spec
    year = read_only_total(result)

    reporter = ProgressDisplay()
    evaluator = FixEvaluator(request.design, map, profile=request.profile.spec, reporter=reporter)
    evaluator.years.reuse_baseline(year)
    with evaluator.workers.start(request.workers):
        plan = restore_effect(evaluator, plan, year)

    return Assessment(
        request=request,
        stage=Stage.COMPLETE,
        evaluator=evaluator,
        verdict=verdict._replace(survival=verdict.survival._replace(design=design)),
        findings=findings,
        year=year,
        result=result,
        notes=notes,
        chains=chains,
        plan=plan,
        outlook=outlook._replace(design=plan.residual.survival.design if plan.residual else design),
    )


def _strip_survival(survival: Survival) -> Survival:
    return survival._replace(design=_NO_DESIGN, cases=())
