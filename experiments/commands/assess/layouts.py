"""The two layouts of ``sengu FILE``: the first screen, and the full report of ``--all``."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.assessment.findings.harm_coverage import measure_coverage
from sengu.experiments.commands.assess import brief_remarks
from sengu.experiments.commands.assess.brief_chain import format_chain
from sengu.experiments.commands.assess.introduction import format_design, list_lesser_violations
from sengu.experiments.commands.assess.request import AssessmentRequest
from sengu.experiments.commands.assess.stage import Stage
from sengu.experiments.commands.assess.violations import format_blocking_errors, format_headlines
from sengu.experiments.commands.base.planning import NO_RESTART, describe_unmodelled
from sengu.experiments.commands.base.saving import format_command
from sengu.experiments.config_files.blocking_errors import find_design_errors
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.display.progress import Part
from sengu.experiments.display.rendering import Verbatim, format_notes
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.text.advice.before_after import format_with_years
from sengu.experiments.text.advice.brief_changes import format_advice
from sengu.experiments.text.advice.brief_findings import format_brief_findings
from sengu.experiments.text.advice.brief_outlook import format_outlook
from sengu.experiments.text.advice.report import format_changes
from sengu.experiments.text.estimates.annual_table import remark_on_year, yearly_table
from sengu.experiments.text.estimates.assumed_rates import (
    describe_mistakes,
    describe_profile_guess,
    describe_profile_mismatch,
)
from sengu.experiments.text.estimates.guessed_rates import describe_guessed_rates
from sengu.experiments.text.estimates.latent_faults import describe_latent_faults
from sengu.experiments.text.estimates.year_table import read_year, year_table
from sengu.experiments.text.evidence import describe_unmeasured
from sengu.experiments.text.outcomes.fault_table import format_all
from sengu.experiments.text.outcomes.findings_text import format_findings
from sengu.experiments.text.outcomes.source_table import format_sources
lazy from sengu.experiments.estimate.frequent_faults import describe_frequent_faults

if TYPE_CHECKING:
    from sengu.experiments.commands.assess.assessment import Assessment

CAPACITY: Final = "Not simulated: whether the remaining hosts can carry the load."


def format_opening(request: AssessmentRequest) -> Iterator[Part]:
    """Yield what follows the introduction: implausible rates, and errors that prevent failover."""
    (point,) = request.study.points
    yield from format_notes([*describe_frequent_faults(point)])
    yield ""

    design = request.design
    yield from format_blocking_errors(find_design_errors(design.spec, design.deployment))


class ReportLayout(ABC):
    """The parts of an assessment, in the order in which they become known. None simulates."""

    @abstractmethod
    def format_unrated(self, assessment: Assessment) -> Iterator[Part]:
        """Yield what the single faults show, if the annual estimate is interrupted or refused."""

    @abstractmethod
    def format_answer(self, assessment: Assessment) -> Iterator[Part]:
        """Yield the annual figures and their causes."""

    @abstractmethod
    def format_chain(self, assessment: Assessment) -> Iterator[Part]:
        """Yield the result of the short search for chains of faults, if there was one."""

    @abstractmethod
    def format_advice(self, assessment: Assessment) -> Iterator[Part]:
        """Yield the changes and the last table, or after Ctrl-C what is known of them."""


class FirstScreen(ReportLayout):
    """The answer, three findings, the changes, a few faults, and what gets worse or remains."""

    def format_whole(self, assessment: Assessment) -> Iterator[Part]:
        """Yield all parts of a complete assessment."""
        yield from format_design(assessment.design, everything=False)
        yield from format_opening(assessment.request)
        yield from self.format_answer(assessment)
        yield from self.format_chain(assessment)
        yield from self.format_advice(assessment)

    def format_unrated(self, assessment: Assessment) -> Iterator[Part]:
        yield assessment.verdict.simulated
        yield ""
        yield from format_brief_findings(assessment.findings[:SHOWN], assessment.design.spec)
        yield from format_headlines(list_lesser_violations(assessment.design))

    def format_answer(self, assessment: Assessment) -> Iterator[Part]:
        request = assessment.request
        year = _get_year(assessment)

        yield brief_remarks.describe_year(
            year, request.profile, is_default=request.is_profile_guessed
        )
        yield from brief_remarks.describe_soundness(assessment.verdict)
        if assessment.findings:
            yield ""
            yield from format_brief_findings(assessment.findings[:SHOWN], request.design.spec)

    def format_chain(self, assessment: Assessment) -> Iterator[Part]:
        if assessment.chains:
            yield from format_chain(assessment.chains, assessment.design.spec)

    def format_advice(self, assessment: Assessment) -> Iterator[Part]:
        year = _get_year(assessment)
        outlook = assessment.outlook
        assert outlook is not None

        plan = assessment.plan
        if len(outlook.table.names) == 1:  # Ctrl-C may have come before the table of the steps.
            plan = replace(plan, residual=None)
        yield from format_advice(plan, assessment.verdict, outlook.made_fatal)

        years = [year]
        if plan.effect and plan.residual:
            years.append(plan.effect.after)
        elif plan.steps:
            yield from self._format_interrupted(plan, assessment.request)

        shown = assessment.findings[:SHOWN]
        yield ""
        yield format_with_years(outlook.omit_repeated_lines([each.fault for each in shown]), years)

        if not plan.residual:
            outlook = outlook.mark_explained([(each.fault, each.placement) for each in shown])
        coverage = measure_coverage(shown, year, assessment.design.spec, assessment.profile.spec)
        yield from format_outlook(outlook, plan, coverage)
        yield ""
        if remarks := list(self._list_remarks(assessment)):
            yield from (*remarks, "")

    def _format_interrupted(self, plan: AdvicePlan, request: AssessmentRequest) -> Iterator[str]:
        """Yield what is known of the steps so far, and the only command that gives these steps."""
        if plan.effect:
            yield f"After the steps, a year has {brief_remarks.summarise_year(plan.effect.after)}."
        else:
            yield "No annual estimate has confirmed these changes."

        command = format_command(plan, request.design, request.arguments)
        yield from format_fields([Field("Save", [Verbatim(command)])])

    def _list_remarks(self, assessment: Assessment) -> Iterator[str]:
        request = assessment.request
        year = _get_year(assessment)

        yield from brief_remarks.describe_blocking_errors(assessment.plan, assessment.verdict)
        yield from brief_remarks.describe_decisive_assumptions(assessment.verdict)
        yield from remark_on_year(year, brief=True)
        yield from format_notes(_select_notes(request))
        yield from _list_caveats(request, year)


class FullReport(ReportLayout):
    """Every finding, fault and source. The steps' configuration lines precede its advice."""

    def format_unrated(self, assessment: Assessment) -> Iterator[Part]:
        yield assessment.verdict.simulated
        yield from format_findings(assessment.findings, is_rated=False, everything=True)

    def format_answer(self, assessment: Assessment) -> Iterator[Part]:
        request = assessment.request
        profile = request.profile
        year = _get_year(assessment)

        yield assessment.verdict.simulated
        yield ""
        yield yearly_table(year, "Annual cost of each fault")
        yield year_table(profile.name, {request.design.name: read_year(year)})
        yield from describe_guessed_rates(year, profile.spec)
        yield from describe_mistakes([profile.spec])
        if request.is_profile_guessed:
            yield from describe_profile_guess([request.design.spec])
        yield from remark_on_year(year)
        yield from format_notes(request.notes)
        yield from _list_caveats(request, year)

        yield ""
        yield from format_sources(year, profile.spec, assessment.findings)
        yield from format_findings(assessment.findings, request.arguments, everything=True)
        yield from format_all(assessment.verdict.survival.outcomes)
        yield CAPACITY

    def format_chain(self, assessment: Assessment) -> Iterator[Part]:
        if chains := assessment.chains:
            yield chains.text
            if chains.replay:
                yield Verbatim(f"  {chains.replay}")

    def format_advice(self, assessment: Assessment) -> Iterator[Part]:
        request = assessment.request
        assert assessment.outlook is not None

        command = format_command(assessment.plan, request.design, request.arguments)
        with_lines = request.no_fixes or assessment.stage < Stage.STEPS_FOUND
        yield from format_changes(assessment.plan, command, everything=True, with_lines=with_lines)
        yield ""
        yield assessment.outlook.table.format()
        yield ""


def _get_year(assessment: Assessment) -> YearlyTotal:
    assert assessment.year is not None
    return assessment.year


def _select_notes(request: AssessmentRequest) -> list[str]:
    """Return the notes of the first screen. It only counts the warnings, so none repeats one."""
    design = request.design
    unmodelled = describe_unmodelled(design.name, design.spec, request.profile.spec)
    notes = [note for note in request.notes if note != unmodelled]

    warned = {violation.rule.name for violation in list_lesser_violations(design)}
    if "nobody-restarts-it" in warned:
        return [note for note in notes if NO_RESTART not in note]
    return notes


def _list_caveats(request: AssessmentRequest, year: YearlyTotal) -> Iterator[str]:
    """Yield what else would make the figures misleading."""
    design = request.design.spec
    profile = request.profile
    if not request.is_profile_guessed:
        yield from describe_profile_mismatch(design, profile.name, profile.spec)

    assumed_share = year.assumed_share(design)
    if assumed_share >= ANNUAL_SHARE:
        yield f"{format_percent(assumed_share)} of the downtime comes from assumed parts."

    arguments = [*request.arguments, "--profile", profile.word]
    yield from describe_latent_faults(design, profile.spec, arguments)
    yield from describe_unmeasured(design)
