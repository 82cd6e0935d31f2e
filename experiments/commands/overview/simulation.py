"""The simulations of `sengu FILE`: a verdict, annual figures, three findings, and changes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.arguments import read_workers, report_write_errors
from sengu.experiments.api.cache_keys import describe_arguments
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.display import Verbatim, format_notes, width
from sengu.experiments.api.edited_file import save_design
from sengu.experiments.api.evidence import describe_unmeasured
from sengu.experiments.api.fields import Field, format_fields
from sengu.experiments.api.latent_faults import describe_latent_faults
from sengu.experiments.api.progress import (
    collect_output,
    emit,
    is_printing,
    print_status,
    show_annual_progress,
)
from sengu.experiments.api.year_table import read_year, year_table
from sengu.experiments.cache.codec import Uncacheable
from sengu.experiments.cache.memoize import cached
from sengu.experiments.commands.check.documents import split_assumptions
from sengu.experiments.commands.faults.answer import Faults, analyse_design
from sengu.experiments.commands.overview.brief_changes import format_advice
from sengu.experiments.commands.overview.brief_findings import format_brief_findings, format_chain
from sengu.experiments.commands.overview.brief_verdict import (
    format_safeguard,
    format_verdict,
)
from sengu.experiments.commands.overview.brief_year import format_year
from sengu.experiments.commands.overview.screen import Screen, record
from sengu.experiments.commands.overview.violations import (
    format_blocking_errors,
    format_headlines,
    select_warnings,
)
from sengu.experiments.config_files.base.findings import Finding as Violation
from sengu.experiments.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.fixes.advice import fix_fatal_faults, plan_changes
from sengu.experiments.fixes.causes import find_causes
from sengu.experiments.fixes.plan import Plan
from sengu.experiments.fixes.proposals import choose_file, format_command
from sengu.experiments.fixes.report import format_changes
from sengu.experiments.fmea.analysis import analyse, find_weaknesses
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.findings import SHOWN, Finding
from sengu.experiments.fmea.safeguards import describe_safeguards, try_without_safeguards
from sengu.experiments.fmea.source_table import format_sources
from sengu.experiments.fmea.table import format_findings
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.spec.blocking_errors import (
    find_design_errors,
)
from sengu.experiments.study.analysis.assumed_rates import (
    describe_mistakes,
    describe_profile_guess,
    describe_profile_mismatch,
)
from sengu.experiments.study.annual_study import estimate_year
from sengu.experiments.study.size_limit import refuse_large_design
from sengu.experiments.study.worker_map import worker_map
from sengu.models.base.local_shell import join
from sengu.models.script.code import available_files, format_script_args

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.api.argument_types import ProfileLike
    from sengu.experiments.api.designs import Design
    from sengu.experiments.fmea.verdict import DesignVerdict

CAPACITY: Final = "Not simulated: whether the remaining hosts can carry the load."

_IGNORED: Final = ("_workers", "_command", "is_saved", "violations")
"""The values that cannot change a `Screen`. The violations follow from the design's text."""


class _Assessment(NamedTuple):
    """The results of the single faults and of the annual model for one design."""

    verdict: DesignVerdict
    findings: list[Finding]
    year: YearlyTotal


class FirstLook:
    """Simulates one design under one profile, and prints the results.

    Args:
        design: the design to simulate.
        path: the command-line argument that names the design.
        sources: the files that it was made from.
        profile: the failure profile; None selects one that fits the design's sites.
        workers: the number of processes.
        inputs: the arguments that read or draft it again.
    """

    def __init__(
        self,
        design: Design,
        path: str,
        sources: Sequence[str],
        profile: ProfileLike | None,
        workers: int,
        inputs: Sequence[str],
    ) -> None:
        self._design = design
        self._sources = sources
        self._workers = read_workers(workers)
        self._profile = choose_profile(design, profile)
        self._is_profile_guessed = profile is None
        # The arguments that select this design in the suggested commands.
        self._arguments = [path, *format_script_args(available_files())]

        self._command = ["sengu", *inputs, *format_script_args(available_files())]
        if profile is not None:
            self._command += ["--profile", self._profile.word]
        if workers:
            self._command += ["--workers", str(workers)]

    def run(
        self,
        violations: Sequence[Violation],
        *,
        everything: bool,
        no_fixes: bool,
        save: Path | None,
    ) -> None:
        """Print each part as soon as it is simulated; with ``everything``, include the tables.

        ``violations`` are the warnings and notices of the design that are not printed yet.
        """
        from sengu.experiments.api.planning import StudyRequest, build_study
        from sengu.experiments.study.frequent_faults import describe_frequent_faults

        refuse_large_design(self._design.name, self._design.spec)
        (point,) = build_study(self._design, self._profile, StudyRequest(years=1)).points
        emit(*format_notes([*describe_frequent_faults(point)]), "")
        errors = find_design_errors(self._design.spec, self._design.deployment)
        emit(*format_blocking_errors(errors))

        with collect_output() as printed:
            screen = self._simulate(
                violations=violations, everything=everything, no_fixes=no_fixes, is_saved=bool(save)
            )
        if not printed:  # The cache had it.
            emit(*screen.restore(is_saved=bool(save)))

        saving = self._save(screen, save) if save else self._suggest_saving(screen)
        review = join(["sengu", "review", *self._arguments, "--profile", self._profile.word])
        more = Field("More", screen.more)
        emit("", *format_fields([saving, Field("Report", [Verbatim(review)]), more]))

    def _make_key(self, **arguments: object) -> object:
        """Describe all attributes and arguments, except the `_IGNORED` ones."""
        if arguments["everything"] or self._design.deployment is not None:
            raise Uncacheable("the text depends on other files")
        if not is_printing():
            raise Uncacheable("no text is recorded")
        return describe_arguments(vars(self) | arguments, ignored=_IGNORED), width()

    @cached(_make_key)
    def _simulate(
        self, *, violations: Sequence[Violation], everything: bool, no_fixes: bool, is_saved: bool
    ) -> Screen:
        """Simulate and print everything but the closing lines."""
        profile = self._profile.spec
        faults = analyse_design(
            self._design, workers=self._workers, called=self._arguments, profile=profile
        )
        with collect_output() as printed, worker_map(self._workers) as map_over:
            evaluator = FixEvaluator(self._design, map_over, faults.outcomes, profile=profile)
            assessment = self._assess(evaluator, faults, violations, everything)
            verdict, findings, year = assessment
            warnings = select_warnings(violations, findings[:SHOWN])

            if everything:
                emit("", *format_sources(year, profile, findings))
                emit(*format_findings(findings, self._arguments, everything=True))
                emit(*faults.table_parts(), CAPACITY)
            else:
                emit(*format_brief_findings(findings[:SHOWN], self._design.spec))
                if warnings:
                    emit("", *format_headlines(warnings))

            # A single fault that is not survived matters more than any chain of faults.
            search_command = ""
            if everything or not verdict.worst_flaw:
                search_command = self._print_chain(everything)
            emit(*describe_unmeasured(self._design.spec))
            answer = record(printed)

            plan = Plan()
            if not no_fixes:
                plan = self._print_changes(evaluator, assessment, everything, is_saved=is_saved)

        more: list[str]
        if everything:
            more = [Verbatim(command) for command in self._suggest_commands(faults, search_command)]
        else:
            unprinted = [violation for violation in violations if violation not in warnings]
            more = [self._describe_omitted(findings[SHOWN:], unprinted)]

        return Screen(
            answer=answer,
            advice=record(format_advice(plan, verdict)),
            saved_advice=record(format_advice(plan, verdict, full_warnings=True)),
            more=tuple(more),
            settings=plan.settings,
            has_warning=any(step.remedy.warning for step in plan.steps),
        )

    def _save(self, screen: Screen, path: Path) -> Field:
        """Write the design with all steps, if there are any, and say so."""
        if not screen.settings:
            return Field(
                "Saved", [f"nothing: there is no step to apply, so {path} was not written"]
            )

        with report_write_errors("save", path):
            is_replaced = save_design(self._design, screen.settings, path)

        lines = [f"{path} (replaced the existing file)" if is_replaced else str(path)]
        if screen.has_warning:
            lines.append("read the warnings above before you change the real system")
        return Field("Saved", lines)

    def _suggest_saving(self, screen: Screen) -> Field:
        command = join([*self._command, "--save", choose_file("improved", self._sources)])
        return Field("Save", [Verbatim(command)] if screen.settings else [])

    def _describe_omitted(
        self, findings: Sequence[Finding], violations: Sequence[Violation]
    ) -> str:
        """Count what only ``--all`` prints."""
        counts = Counter({"more finding": len(findings)})
        counts.update(violation.rule.level for violation in violations)
        if self._design.deployment is None:  # A draft lists its own assumptions.
            _, minor_assumptions = split_assumptions(self._design)
            counts["assumed value"] = len(minor_assumptions)

        items = [pluralise(count, noun) for noun, count in counts.items() if count]
        return f"--all: {', '.join(items) or 'the single faults'}"

    def _assess(
        self,
        evaluator: FixEvaluator,
        faults: Faults,
        violations: Sequence[Violation],
        everything: bool,
    ) -> _Assessment:
        """Print the verdict and the annual figures, and find their causes.

        If the estimate is interrupted or refused, print the findings of the single faults alone.
        """
        outcomes = faults.outcomes
        weaknesses = find_weaknesses(evaluator, outcomes)
        verdict, findings = analyse(evaluator, outcomes, weaknesses, None)

        # The annual estimate may still find a flaw; it changes no other verdict.
        is_verdict_final = verdict.worst_flaw is not None
        if is_verdict_final:
            emit(*self._format_verdict(verdict, everything))

        try:
            with show_annual_progress() as progress:
                year = estimate_year(
                    self._design.spec,
                    self._profile.spec,
                    on_progress=progress,
                    map_over=evaluator.map_over,
                )
            if not is_verdict_final:
                verdict, findings = find_causes(evaluator, outcomes, weaknesses, year)
                emit(*self._format_verdict(verdict, everything))

            emit(*_format_safeguards(evaluator, everything), "")
            emit(*self._describe_year(year, verdict, everything))
            if is_verdict_final:
                _, findings = find_causes(evaluator, outcomes, weaknesses, year)
        except BaseException:
            if everything:
                emit(*format_findings(findings, is_rated=False, everything=True))
            else:
                emit(*format_brief_findings(findings[:SHOWN], self._design.spec, with_shares=False))
            emit(*format_headlines(violations))
            raise
        return _Assessment(verdict=verdict, findings=findings, year=year)

    def _format_verdict(self, verdict: DesignVerdict, everything: bool) -> list[Table | str]:
        if everything:
            return [verdict.simulated, *verdict.table.parts()]
        return list(format_verdict(verdict))

    def _print_changes(
        self, evaluator: FixEvaluator, assessment: _Assessment, everything: bool, *, is_saved: bool
    ) -> Plan:
        """Print the recommended changes; after Ctrl-C, those that were found so far."""
        verdict, findings, year = assessment
        drafts = [Plan()]
        try:
            print_status("the answer above is complete; Ctrl-C stops the search for changes")
            plan = plan_changes(evaluator, findings, year, drafts.append, with_others=everything)
            drafts.append(plan)
            if everything:
                drafts.append(fix_fatal_faults(evaluator, plan, findings))
        finally:
            latest = drafts[-1]
            command = format_command(latest, self._design, self._arguments)
            if everything:
                emit(*format_changes(latest, command, everything=True))
            else:
                emit(*format_advice(latest, verdict, full_warnings=is_saved))

                # --save would finish the search, so only this command gives these very steps.
                is_interrupted = latest.residual is None
                if latest.steps and is_interrupted:
                    emit(*format_fields([Field("Save", [Verbatim(command)])]))
        return plan

    def _print_chain(self, everything: bool) -> str:
        """Print a quick search for harmful sequences of faults; return the full search command."""
        from sengu.experiments.commands.faults.search.preview import preview

        result = preview(self._design.spec, self._arguments)
        if everything:
            emit(result.text)
        else:
            emit(*format_chain(result, self._design.spec))
        if everything and result.replay:
            emit(Verbatim(f"  {result.replay}"))
        return result.search

    def _describe_year(
        self, year: YearlyTotal, verdict: DesignVerdict, everything: bool
    ) -> Iterator[Table | str]:
        """Yield the annual table, and the caveats about the profile and the design."""
        from sengu.experiments.api.annual_table import remark_on_year, yearly_table
        from sengu.experiments.api.planning import StudyRequest, build_study

        design = self._design.spec
        profile = self._profile

        # The study is built only for its warnings.
        notes: list[str] = []
        build_study(self._design, profile, StudyRequest(years=1), notes.append)

        if everything:
            yield yearly_table(year, "Annual cost of each fault")
            yield year_table(profile.name, {self._design.name: read_year(year)})
            yield from describe_mistakes([profile.spec])
        else:
            condition = "once failover works" if verdict.errors else ""
            yield from format_year(year, profile, condition)

        if self._is_profile_guessed:
            yield from describe_profile_guess([design])
        else:
            yield from describe_profile_mismatch(design, profile.name, profile.spec)

        yield from remark_on_year(year, brief=not everything)
        yield from format_notes(notes)
        assumed_share = year.assumed_share(design)
        if assumed_share >= ANNUAL_SHARE:
            yield f"{format_percent(assumed_share)} of the downtime comes from assumed parts."

        arguments = [*self._arguments, "--profile", profile.word]
        yield from describe_latent_faults(design, profile.spec, arguments)

    def _suggest_commands(self, faults: Faults, search_command: str) -> Iterator[str]:
        from sengu.experiments.commands.tune.timeouts import list_timeouts

        yield from faults.commands[:1]
        yield search_command
        if list_timeouts(self._design.spec):
            yield f"sengu tune {join(self._sources)}"


def _format_safeguards(evaluator: FixEvaluator, everything: bool) -> Iterator[str]:
    if everything:
        yield from describe_safeguards(evaluator)
    else:
        for safeguard, effect in try_without_safeguards(evaluator):
            yield from format_safeguard(safeguard, effect)
