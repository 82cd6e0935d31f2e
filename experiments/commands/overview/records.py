"""The records behind the first screen, and the form in which the cache holds them."""

from dataclasses import replace
from typing import Final, NamedTuple, cast

from sengu.experiments.advice.cached_plan import PLAN_RECORDS, restore_effect
from sengu.experiments.advice.plan import Plan
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import BlamedOption, Finding
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.harm_groups import Extent, HarmGroup
from sengu.experiments.assessment.incidents.incident_causes import IncidentCause
from sengu.experiments.assessment.verdict.survival import Survival
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.commands.faults.search.preview import Preview
from sengu.experiments.config_files.base.instructions import Step
from sengu.experiments.config_files.blocking_errors import BlockingError
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.incident_rows import FaultPair, IncidentRow
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual_study import estimate_year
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
_OF_OUTCOMES: Final = (BlockingError, FaultEffect, OutcomeTable)

SCREEN_RECORDS: Final = (*PLAN_RECORDS, Step, *_DISTRIBUTIONS, *_OF_FINDINGS, *_OF_OUTCOMES)
"""The types in `ScreenRecords` that its annotations name only for the type checker."""

_NO_DESIGN: Final = cast("DesignSpec", None)
_NO_YEAR: Final = cast("YearlyTotal", None)


class RatedAssessment(NamedTuple):
    """A `DesignAssessment` that has its year, without which there is no first screen."""

    verdict: DesignVerdict
    findings: list[Finding]
    year: YearlyTotal


class ScreenRecords(NamedTuple):
    """All that ``sengu FILE`` simulates.

    Attributes:
        chains: the short search for chains; None if a single fault already shows a flaw.
        outlook: the single faults without and with the steps.
    """

    assessment: RatedAssessment
    chains: Preview | None
    plan: Plan
    outlook: Outlook


def strip_records(records: ScreenRecords) -> ScreenRecords:
    """Omit the designs and the annual estimates, and the trials that the screen does not show."""
    (verdict, findings, _), chains, plan, outlook = records
    verdict = verdict._replace(survival=_strip_survival(verdict.survival))
    outlook = outlook._replace(design=_NO_DESIGN, table=outlook.table._replace(rows=()))

    plan = replace(plan, effect=None)
    if plan.residual:
        residual = plan.residual._replace(survival=_strip_survival(plan.residual.survival))
        plan = replace(plan, residual=residual)
    return ScreenRecords(RatedAssessment(verdict, findings, _NO_YEAR), chains, plan, outlook)


def restore_records(records: ScreenRecords, evaluator: FixEvaluator) -> ScreenRecords:
    """Rebuild the designs and the annual estimates, whose incidents have their own cache."""
    (verdict, findings, _), chains, plan, outlook = records
    design = evaluator.design.spec
    verdict = verdict._replace(survival=verdict.survival._replace(design=design))

    year = estimate_year(design, evaluator.profile, map_over=evaluator.workers.map_over)
    evaluator.years.reuse_baseline(year)

    plan = restore_effect(evaluator, plan, year)
    outlook = outlook._replace(design=plan.residual.survival.design if plan.residual else design)
    return ScreenRecords(RatedAssessment(verdict, findings, year), chains, plan, outlook)


def _strip_survival(survival: Survival) -> Survival:
    return survival._replace(design=_NO_DESIGN, cases=())
