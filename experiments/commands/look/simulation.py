"""The simulations of `sengu FILE`: a verdict, annual figures, three findings, and changes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from shlex import join
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.arguments import read_workers
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.display import Verbatim, format_notes
from sengu.experiments.api.evidence import describe_unmeasured
from sengu.experiments.api.progress import emit, show_annual_progress
from sengu.experiments.api.year_table import read_year, year_table
from sengu.experiments.commands.faults.answer import Faults, analyse_design
from sengu.experiments.fixes.causes import find_causes
from sengu.experiments.fixes.plan import Plan, plan_changes
from sengu.experiments.fixes.proposals import format_command
from sengu.experiments.fixes.report import format_changes
from sengu.experiments.fmea.analysis import analyse, find_weaknesses
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.findings import Finding
from sengu.experiments.fmea.safeguards import describe_safeguards
from sengu.experiments.fmea.source_table import format_sources
from sengu.experiments.fmea.table import format_findings, select_shown
from sengu.experiments.results.formatting import (
    format_percent,
)
from sengu.experiments.study.analysis.assumed_rates import (
    describe_mistakes,
    describe_profile_guess,
    describe_profile_mismatch,
)
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.size_limit import refuse_large_design
from sengu.experiments.study.worker_map import worker_map
from sengu.models.script.code import available_files, format_script_args

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.api.argument_types import ProfileLike
    from sengu.experiments.api.designs import Design

CAPACITY: Final = "Not simulated: whether the remaining hosts can carry the load."


class FirstLook:
    """The simulations of one design.

    ``word`` is the command-line argument that names the design, and ``sources`` lists the files
    that it was made from.
    """

    def __init__(
        self,
        design: Design,
        word: str,
        sources: Sequence[str],
        profile: ProfileLike | None,
        workers: int,
    ) -> None:
        self._design, self._sources, self._workers = design, sources, read_workers(workers)
        self._profile = choose_profile(design, profile)
        self._is_guessed = profile is None
        self._called = [word, *format_script_args(available_files())]

    def run(self, *, everything: bool, no_fixes: bool) -> None:
        """Print each part as soon as it is simulated; with ``everything``, include the tables."""
        from sengu.experiments.api.planning import StudyRequest, build_study
        from sengu.experiments.study.frequent_faults import describe_frequent_faults

        refuse_large_design(self._design.name, self._design.spec)
        (point,) = build_study(self._design, self._profile, StudyRequest(years=1)).points
        emit(*format_notes([*describe_frequent_faults(point)]), "")
        faults = analyse_design(
            self._design, workers=self._workers, called=self._called, profile=self._profile.spec
        )
        with worker_map(self._workers) as map_over:
            profile = self._profile.spec
            evaluator = FixEvaluator(self._design, map_over, faults.outcomes, profile=profile)
            findings, year = self._print_findings(evaluator, faults, everything)
            if everything:
                emit(*faults.table_parts(), CAPACITY)
            search = self._print_chain(everything)
            emit(*describe_unmeasured(self._design.spec))
            if not no_fixes:
                self._print_changes(evaluator, findings, year, everything)
        review = f"sengu review {join([*self._called, '--profile', self._profile.word])}"
        emit(Verbatim(f"Next: {review}"))
        if everything:
            emit(
                *(
                    Verbatim(f"  or: {command}")
                    for command in self._suggest_commands(faults, search)
                )
            )

    def _print_findings(
        self, evaluator: FixEvaluator, faults: Faults, everything: bool
    ) -> tuple[list[Finding], YearlyTotal]:
        """Print the verdict, the annual figures, their sources and the findings.

        If the estimate is interrupted or refused, the findings come from the single faults alone.
        """
        spec, profile, outcomes = self._design.spec, self._profile.spec, faults.outcomes
        weaknesses = find_weaknesses(evaluator, outcomes)
        verdict, findings = analyse(evaluator, outcomes, weaknesses, None)
        # The annual estimate may still find a flaw; it changes no other verdict.
        if is_early := verdict.worst_flaw is not None:
            emit(verdict.text, *verdict.table.parts())
        try:
            with show_annual_progress() as progress:
                year = estimate_year(
                    spec, profile, on_progress=progress, map_over=evaluator.map_over
                )
            if not is_early:
                verdict, findings = find_causes(evaluator, outcomes, weaknesses, year)
                emit(verdict.text, *verdict.table.parts())
            emit(*describe_safeguards(evaluator), "")
            emit(*self._describe_year(year, everything), "")
            if is_early:
                _, findings = find_causes(evaluator, outcomes, weaknesses, year)
        except BaseException:
            emit(*format_findings(findings, is_rated=False, everything=everything))
            raise
        emit(*format_sources(year, profile, select_shown(findings, everything=everything)))
        emit(*format_findings(findings, self._called, everything=everything))
        return findings, year

    def _print_changes(
        self, evaluator: FixEvaluator, findings: list[Finding], year: YearlyTotal, everything: bool
    ) -> None:
        """Print the recommended changes; after Ctrl-C, those that were found so far."""
        drafts = [Plan()]
        try:
            plan = plan_changes(evaluator, findings, year, drafts.append, with_others=everything)
            drafts.append(plan)
        finally:
            command = format_command(drafts[-1], self._design, self._called)
            emit(*format_changes(drafts[-1], command, everything=everything))

    def _print_chain(self, everything: bool) -> str:
        """Print the result of a quick search for chains; return the command for a full search."""
        from sengu.experiments.commands.faults.search.preview import preview

        chains = preview(self._design.spec, self._called)
        # A single fault would repeat a finding.
        if everything or chains.chain is None or len(chains.chain.outcome.mode.faults) > 1:
            emit(chains.text)
        if everything and chains.replay:
            emit(Verbatim(f"  {chains.replay}"))
        return chains.search

    def _describe_year(self, year: YearlyTotal, everything: bool) -> Iterator[Table | str]:
        from sengu.experiments.api.annual_table import remark_on_year, yearly_table
        from sengu.experiments.api.planning import StudyRequest, build_study

        notes: list[str] = []
        build_study(self._design, self._profile, StudyRequest(years=1), notes.append)
        if everything:
            yield yearly_table(year, "Annual cost of each fault")
        design, profile = self._design.spec, self._profile
        if self._is_guessed:
            yield from describe_profile_guess([design])
        else:
            yield from describe_profile_mismatch(design, profile.name, profile.spec)
        yield year_table(profile.name, {self._design.name: read_year(year)})
        yield from remark_on_year(year, brief=not everything)
        yield from describe_mistakes([profile.spec])
        yield from format_notes(notes)
        if (share := year.assumed_share(self._design.spec)) >= ANNUAL_SHARE:
            yield f"{format_percent(share)} of the downtime comes from assumed parts."

    def _suggest_commands(self, faults: Faults, search: str) -> Iterator[str]:
        from sengu.experiments.commands.tune.timeouts import list_timeouts

        yield from faults.commands[:1]
        yield search
        if list_timeouts(self._design.spec):
            yield f"sengu tune {join(self._sources)}"
