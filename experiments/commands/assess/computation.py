"""`assess_design`: single faults, an average year and its causes, and the search for steps.

Nothing here prints. A callback gets the `Assessment` after each stage, and with each draft of the
plan. The review and the board have their own trials and estimates, so they call the stages.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import Final

from sengu.experiments.advice.advise import add_details, estimate_in_full, plan_changes
from sengu.experiments.advice.plan import SEARCH_STAGES, AdvicePlan
from sengu.experiments.assessment.assess import assess_causes, assess_faults
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.commands.assess.assessment import Assessment
from sengu.experiments.commands.assess.cached_results import (
    find_shelf,
    restore_results,
    strip_results,
)
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.assess.stage import Stage
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.commands.base.missing_operators import describe_missing_operators
from sengu.experiments.commands.base.studies import build_execution, simulate_study
from sengu.experiments.commands.faults.search.preview import preview
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import read_only_total
from sengu.experiments.estimate.result import StudyResult
from sengu.experiments.workers.command_scope import share_workers

_TRYING_FAULTS: Final = "trying each fault"
_ESTIMATING: Final = "simulating a year, and finding its causes"

type OnUpdate = Callable[[Assessment], object]


def assess_design(request: AssessmentRequest, on_update: OnUpdate = lambda _: None) -> Assessment:
    """Return the whole assessment. It is simulated only if the cache lacks it."""
    if not request.no_fixes:
        request.design.require_constraints()

    with share_workers():
        shelf = find_shelf(request)
        try:
            stored = shelf.read()
        except LookupError:
            assessment = _simulate(request, on_update)
            shelf.write(strip_results(assessment))
        else:
            assessment = restore_results(stored, request, *_estimate(request))

    on_update(assessment)
    return assessment


def _simulate(request: AssessmentRequest, on_update: OnUpdate) -> Assessment:
    reporter = ProgressDisplay()
    if not request.no_fixes:  # Without the search, the run is too short to count its stages.
        reporter.expect_stages(_TRYING_FAULTS, _ESTIMATING, *SEARCH_STAGES)

    with reporter.stage(_TRYING_FAULTS):
        evaluator = request.faults._evaluator
    evaluator.reporter = reporter

    with evaluator.workers.start(request.workers):
        with reporter.stage(_TRYING_FAULTS):
            assessment = judge_faults(request, evaluator)
        on_update(assessment)

        with reporter.stage(_ESTIMATING):
            result, notes = _estimate(request)
            assessment = replace(assessment, result=result, notes=notes)
            assessment = explain_year(assessment, read_only_total(result))
        on_update(assessment)

        # A single fault that is not survived matters more than any chain of faults.
        if request.everything or not assessment.verdict.worst_flaw:
            assessment = search_chains(assessment)
            on_update(assessment)

        return _advise(assessment, on_update)


def _estimate(request: AssessmentRequest) -> tuple[StudyResult, list[str]]:
    """Return the result of `sengu.run`, and its warnings about the input."""
    execution = replace(build_execution(request.workers), on_error="raise")
    result = simulate_study(request.study, execution)
    return result, [*request.notes, *describe_missing_operators(request.study, result)]


def judge_faults(request: AssessmentRequest, evaluator: FixEvaluator) -> Assessment:
    """Begin an assessment with the verdict on the evaluator's single faults."""
    verdict, findings = assess_faults(evaluator)
    return Assessment(request, Stage.FAULTS_TRIED, evaluator, verdict, findings)


def explain_year(
    assessment: Assessment, year: YearlyTotal | None, verified: int = SHOWN
) -> Assessment:
    """Rank the findings by an annual estimate, and test the causes of the first ``verified``."""
    verdict, findings = assess_causes(assessment.evaluator, year, verified)
    return replace(
        assessment, stage=Stage.YEAR_EXPLAINED, verdict=verdict, findings=findings, year=year
    )


def search_chains(assessment: Assessment) -> Assessment:
    """Add the result of a short search for chains of faults."""
    request = assessment.request
    chains = preview(request.design.spec, request.arguments, assessment.evaluator.seeds.start)
    return replace(assessment, stage=Stage.CHAINS_SEARCHED, chains=chains)


def _advise(assessment: Assessment, on_update: OnUpdate) -> Assessment:
    """Add the steps, and the table of single faults without and with them."""
    request = assessment.request
    tables = BeforeAfter(assessment.evaluator, assessment.verdict, assessment.findings)
    tabulate = tables.tabulate_whole if request.everything else tables.summarise

    # Today's table comes first, so that an interrupted search has one.
    today = tables.tabulate_whole(AdvicePlan()) if request.everything else tables.outline()
    assessment = replace(assessment, outlook=today)
    if request.no_fixes:
        return replace(assessment, stage=Stage.COMPLETE, outlook=tables.attend(today))

    plan = _search_steps(assessment, on_update)
    if request.everything:
        on_update(replace(assessment, stage=Stage.STEPS_FOUND, plan=plan))
        plan = add_details(assessment.evaluator, assessment.findings, assessment.year, plan)

    outlook = tabulate(plan) if plan.residual else tables.attend(today)
    return replace(assessment, stage=Stage.COMPLETE, plan=plan, outlook=outlook)


def advise_in_full(
    assessment: Assessment, on_update: OnUpdate = lambda _: None, *, with_alternative: bool = False
) -> Assessment:
    """Add the steps for a page, whose annual figures are those of `sengu.run`."""
    assessment.request.design.require_constraints()
    evaluator = assessment.evaluator
    findings = assessment.findings

    plan = _search_steps(assessment, on_update)
    if with_alternative:
        plan = add_details(evaluator, findings, assessment.year, plan, with_examples=False)
    plan = estimate_in_full(evaluator, plan)

    outlook = BeforeAfter(evaluator, assessment.verdict, findings).summarise(plan)
    return replace(assessment, stage=Stage.COMPLETE, plan=plan, outlook=outlook)


def _search_steps(assessment: Assessment, on_update: OnUpdate) -> AdvicePlan:
    def report(draft: AdvicePlan) -> None:
        on_update(replace(assessment, stage=Stage.SEARCHING_STEPS, plan=draft))

    report(AdvicePlan())
    plan = plan_changes(
        assessment.evaluator, assessment.findings, assessment.year, report, with_details=False
    )
    report(plan)
    return plan
