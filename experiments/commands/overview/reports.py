"""The two layouts of ``sengu FILE``: the first screen, and the full report of ``--all``."""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from sengu.experiments.advice.plan import Plan
from sengu.experiments.api.designs import Design, Profile
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.findings.harm_coverage import measure_coverage
from sengu.experiments.assessment.verdict.verdict import DesignVerdict
from sengu.experiments.commands.base.planning import StudyRequest, build_study, describe_unmodelled
from sengu.experiments.commands.base.saving import format_command
from sengu.experiments.commands.overview import brief_remarks
from sengu.experiments.commands.overview.brief_chain import format_chain
from sengu.experiments.commands.overview.violations import format_headlines
from sengu.experiments.config_files.base.findings import Finding as Violation
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.display.progress import Part
from sengu.experiments.display.rendering import Verbatim, format_notes
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.text.advice.before_after import BeforeAfter, Outlook, format_with_years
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
lazy from sengu.experiments.commands.faults.search.preview import Preview
lazy from sengu.experiments.commands.overview.records import RatedAssessment

CAPACITY: Final = "Not simulated: whether the remaining hosts can carry the load."


@dataclass
class Report(ABC):
    """A layout, whose methods are called in this order as the results become known.

    Attributes:
        arguments: those that select the design in suggested commands.
        violations: the design's warnings and notices, which are not printed yet.
        has_shown_lines: the steps' configuration lines are printed already.
    """

    design: Design
    profile: Profile
    is_profile_guessed: bool
    arguments: Sequence[str]
    violations: Sequence[Violation]
    has_shown_lines: bool = False

    @abstractmethod
    def format_unrated(self, verdict: DesignVerdict, findings: Sequence[Finding]) -> Iterator[Part]:
        """Yield what the single faults show, if the annual estimate is interrupted or refused."""

    @abstractmethod
    def format_answer(self, assessment: RatedAssessment) -> Iterator[Part]:
        """Yield the annual figures and their causes."""

    @abstractmethod
    def format_chain(self, chains: Preview) -> Iterator[Part]:
        """Yield the result of the short search for chains of faults."""

    @abstractmethod
    def tabulate(self, tables: BeforeAfter, plan: Plan) -> Outlook:
        """Simulate the single faults that `format_advice` shows of a plan."""

    @abstractmethod
    def format_advice(
        self, assessment: RatedAssessment, plan: Plan, outlook: Outlook
    ) -> Iterator[Part]:
        """Yield the changes and the last table. It may follow Ctrl-C, so it simulates nothing."""

    def _list_notes(self) -> list[str]:
        """Return the warnings about this design under this profile."""
        notes: list[str] = []
        build_study(self.design, self.profile, StudyRequest(years=1), notes.append)
        return notes

    def _list_caveats(self, year: YearlyTotal) -> Iterator[str]:
        """Yield what else would make the figures misleading."""
        design = self.design.spec
        profile = self.profile
        if not self.is_profile_guessed:
            yield from describe_profile_mismatch(design, profile.name, profile.spec)

        assumed_share = year.assumed_share(design)
        if assumed_share >= ANNUAL_SHARE:
            yield f"{format_percent(assumed_share)} of the downtime comes from assumed parts."

        arguments = [*self.arguments, "--profile", profile.word]
        yield from describe_latent_faults(design, profile.spec, arguments)
        yield from describe_unmeasured(design)


class FirstScreen(Report):
    """The answer, three findings, the changes, a few faults, and what gets worse or remains."""

    _remarks: Sequence[str] = ()

    def format_unrated(self, verdict: DesignVerdict, findings: Sequence[Finding]) -> Iterator[Part]:
        yield verdict.simulated
        yield ""
        yield from format_brief_findings(findings[:SHOWN], self.design.spec)
        yield from format_headlines(self.violations)

    def format_answer(self, assessment: RatedAssessment) -> Iterator[Part]:
        verdict, findings, year = assessment
        unmodelled = describe_unmodelled(self.design.name, self.design.spec, self.profile.spec)
        self._remarks = [
            *brief_remarks.describe_decisive_assumptions(verdict),
            *remark_on_year(year, brief=True),
            *format_notes([note for note in self._list_notes() if note != unmodelled]),
            *self._list_caveats(year),
        ]

        yield brief_remarks.describe_year(year, self.profile, is_default=self.is_profile_guessed)
        yield from brief_remarks.describe_soundness(verdict)
        if findings:
            yield ""
            yield from format_brief_findings(findings[:SHOWN], self.design.spec)

    def format_chain(self, chains: Preview) -> Iterator[Part]:
        return format_chain(chains, self.design.spec)

    def tabulate(self, tables: BeforeAfter, plan: Plan) -> Outlook:
        return tables.summarise(plan)

    def format_advice(
        self, assessment: RatedAssessment, plan: Plan, outlook: Outlook
    ) -> Iterator[Part]:
        verdict, findings, year = assessment
        table = outlook.table
        if len(table.names) == 1:  # Ctrl-C may have come before the table of the steps.
            plan = replace(plan, residual=None)
        yield from format_advice(plan, verdict)

        years = [year]
        if plan.effect and plan.residual:
            years.append(plan.effect.after)
        elif plan.steps:
            yield from self._format_interrupted(plan)

        yield ""
        yield format_with_years(table, years)
        yield ""

        coverage = measure_coverage(findings[:SHOWN], year, self.design.spec, self.profile.spec)
        statements = list(format_outlook(outlook, plan, coverage))

        remarks = list(brief_remarks.describe_blocking_errors(plan, verdict))
        remarks += self._remarks

        for paragraph in filter(None, (statements, remarks)):
            yield from (*paragraph, "")

    def _format_interrupted(self, plan: Plan) -> Iterator[str]:
        """Yield what is known of the steps so far, and the only command that gives these steps."""
        if plan.effect:
            yield f"With them, a year has {brief_remarks.summarise_year(plan.effect.after)}."
        else:
            yield "No annual estimate has confirmed these changes."

        command = format_command(plan, self.design, self.arguments)
        yield from format_fields([Field("Save", [Verbatim(command)])])


class FullReport(Report):
    """Every finding, fault and source, and the lines that apply each change."""

    def format_unrated(self, verdict: DesignVerdict, findings: Sequence[Finding]) -> Iterator[Part]:
        yield verdict.simulated
        yield from format_findings(findings, is_rated=False, everything=True)

    def format_answer(self, assessment: RatedAssessment) -> Iterator[Part]:
        verdict, findings, year = assessment
        profile = self.profile
        yield verdict.simulated
        yield ""

        yield yearly_table(year, "Annual cost of each fault")
        yield year_table(profile.name, {self.design.name: read_year(year)})
        yield from describe_guessed_rates(year, profile.spec)
        yield from describe_mistakes([profile.spec])
        if self.is_profile_guessed:
            yield from describe_profile_guess([self.design.spec])
        yield from remark_on_year(year)
        yield from format_notes(self._list_notes())
        yield from self._list_caveats(year)

        yield ""
        yield from format_sources(year, profile.spec, findings)
        yield from format_findings(findings, self.arguments, everything=True)
        yield from format_all(verdict.survival.outcomes)
        yield CAPACITY

    def format_chain(self, chains: Preview) -> Iterator[Part]:
        yield chains.text
        if chains.replay:
            yield Verbatim(f"  {chains.replay}")

    def tabulate(self, tables: BeforeAfter, plan: Plan) -> Outlook:
        design = plan.residual.survival.design if plan.residual else self.design.spec
        return Outlook(tables.tabulate(plan), design)

    def format_advice(
        self, assessment: RatedAssessment, plan: Plan, outlook: Outlook
    ) -> Iterator[Part]:
        command = format_command(plan, self.design, self.arguments)
        yield from format_changes(
            plan, command, everything=True, with_lines=not self.has_shown_lines
        )
        yield ""
        yield outlook.table.format()
        yield ""
