"""The simulations of `sengu FILE`: single faults, an average year, and the search for changes."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from functools import cached_property, partial
from pathlib import Path
from typing import Final

from sengu.experiments.advice.advise import add_details, plan_changes
from sengu.experiments.advice.plan import SEARCH_STAGES, Plan
from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.api.arguments import read_workers, report_write_errors
from sengu.experiments.api.design_types import ProfileLike
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.assess import DesignAssessment, assess_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.cache.codec import Decoder, Uncacheable
from sengu.experiments.cache.memoize import Shelf
from sengu.experiments.cache.session import find_session
from sengu.experiments.commands.base.cache_keys import describe_arguments
from sengu.experiments.commands.base.edited_file import save_design
from sengu.experiments.commands.base.profile_choice import choose_profile
from sengu.experiments.commands.base.saving import choose_file, list_saved_settings
from sengu.experiments.commands.faults.answer import Faults, analyse_design
from sengu.experiments.commands.faults.search.preview import preview
from sengu.experiments.commands.overview.assessment import Assessment
from sengu.experiments.commands.overview.estimate import estimate_quietly, report_slo
from sengu.experiments.commands.overview.records import (
    SCREEN_RECORDS,
    RatedAssessment,
    ScreenRecords,
    restore_records,
    strip_records,
)
from sengu.experiments.commands.overview.reports import (
    FirstScreen,
    FullReport,
    Report,
)
from sengu.experiments.commands.overview.saving import list_warning_comments
from sengu.experiments.commands.overview.violations import format_blocking_errors
from sengu.experiments.config_files.base.findings import Finding as Violation
from sengu.experiments.config_files.blocking_errors import find_design_errors
from sengu.experiments.display.fields import Field, format_fields
from sengu.experiments.display.progress import (
    Part,
    emit,
    is_command_line,
    print_status,
    show_annual_progress,
)
from sengu.experiments.display.provisional import is_watched, show_provisional
from sengu.experiments.display.rendering import Verbatim, format_notes, width
from sengu.experiments.display.stages import ProgressDisplay
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.estimate.size_limit import refuse_large_design
from sengu.experiments.phrases import pluralise
from sengu.experiments.text.advice.before_after import BeforeAfter, Outlook
from sengu.experiments.text.advice.brief_changes import list_steps_so_far
from sengu.experiments.text.advice.report import format_lines
from sengu.models.base.local_shell import join
from sengu.models.script.code import available_files, format_script_args
lazy from sengu.experiments.commands.base.planning import StudyRequest, build_study
lazy from sengu.experiments.commands.run.promises import SloRequest
lazy from sengu.experiments.commands.tune.timeouts import list_timeouts
lazy from sengu.experiments.estimate.frequent_faults import describe_frequent_faults

_IGNORED: Final = ("_workers", "_faults", "_reporter")
"""The attributes that cannot change the records."""

_TRYING_FAULTS: Final = "trying each fault"
_ESTIMATING: Final = "simulating a year, and finding its causes"
_SEARCHING: Final = "searching for changes; Ctrl-C stops the search, and --no-fixes skips it"

Show = Callable[..., object]
"""Prints or keeps the parts that it is given."""


class FirstLook:
    """Simulates one design under one profile, and prints the results.

    Args:
        design: the design to simulate.
        path: the command-line argument that names the design; empty in Python.
        sources: the files that it was made from.
        profile: the failure profile; None selects one that fits the design's sites.
        workers: the number of processes.
    """

    def __init__(
        self,
        design: Design,
        path: str,
        sources: Sequence[str],
        profile: ProfileLike | None,
        workers: int,
    ) -> None:
        self._design = design
        self._sources = sources
        self._workers = read_workers(workers)
        self._profile = choose_profile(design, profile)
        self._is_profile_guessed = profile is None
        self._reporter = ProgressDisplay()
        # The arguments that select this design in the suggested commands.
        self._arguments = [path or design.name, *format_script_args(available_files())]
        if not path:
            self._arguments = design.command_arguments() or self._arguments

    def run(
        self,
        violations: Sequence[Violation],
        *,
        everything: bool,
        no_fixes: bool,
        save: Path | None,
        can_save: bool,
    ) -> None:
        """Print the answer as soon as it is simulated, and then the changes and the table.

        ``violations`` are the warnings and notices of the design that are not printed yet.
        ``can_save`` says whether the same command would accept ``--save``.
        """
        refuse_large_design(self._design.name, self._design.spec)
        (point,) = build_study(self._design, self._profile, StudyRequest(years=1)).points
        emit(*format_notes([*describe_frequent_faults(point)]), "")
        errors = find_design_errors(self._design.spec, self._design.deployment)
        emit(*format_blocking_errors(errors))

        report = self._make_report(violations, everything=everything)
        records = self._show(report, emit, no_fixes=no_fixes)
        if save:
            emit(self._save(records.plan, save))

        has_steps = bool(list_saved_settings(records.plan, self._design))
        saving = ""
        if has_steps and can_save and not save:
            saving = join(["--save", choose_file("improved", self._sources)])

        if everything:
            commands = [saving, self._name_command("review"), *self._suggest_commands(records)]
            lines = [Verbatim(line) for line in commands if line]
            emit(*format_fields([Field("More:", lines)]))
        else:
            emit(*self._format_next_steps(violations, saving, has_steps=has_steps))

    def assess(self, *, no_fixes: bool, save: Path | None = None) -> Assessment:
        """Return the records of the first screen, for Python and JSON."""
        refuse_large_design(self._design.name, self._design.spec)
        errors = find_design_errors(self._design.spec, self._design.deployment)
        screen: list[Part] = [*format_blocking_errors(errors)]

        report = self._make_report((), everything=False)
        records = self._show(report, lambda *parts: screen.extend(parts), no_fixes=no_fixes)
        if save:
            print_status(self._save(records.plan, save))

        return Assessment(
            self._design,
            self._profile,
            records,
            screen,
            lambda: self._faults,
            self._arguments,
            self._workers,
        )

    def check_slo(self, share: float, at_most: float, assessment: Assessment | None) -> ExitStatus:
        """Print the verdict on an SLO, add it to any ``assessment``, and return the exit status."""
        slo = SloRequest(share, at_most)
        if assessment is None:
            results = estimate_quietly(self._design, self._profile, self._workers, slo)
        else:
            results = assessment.estimate = assessment._estimate(slo)
        return report_slo(results, slo)

    def _make_report(self, violations: Sequence[Violation], *, everything: bool) -> Report:
        layout = FullReport if everything else FirstScreen
        return layout(
            design=self._design,
            profile=self._profile,
            is_profile_guessed=self._is_profile_guessed,
            arguments=self._arguments,
            violations=violations,
        )

    def _show(self, report: Report, show: Show, *, no_fixes: bool) -> ScreenRecords:
        """Show all results, and return their records; they come from the cache if it has them."""
        make_key = partial(self._make_key, report, no_fixes=no_fixes)
        decoder = partial(Decoder, ScreenRecords, *SCREEN_RECORDS)
        shelf = Shelf[ScreenRecords](find_session(), make_key, decoder)
        try:
            stored = shelf.read()
        except LookupError:
            pass
        else:
            return self._repeat(stored, report, show)

        self._reporter.expect_stages(*_list_stages(no_fixes=no_fixes))
        records = self._simulate(report, show, no_fixes=no_fixes)
        shelf.write(strip_records(records))
        return records

    def _make_key(self, report: Report, *, no_fixes: bool) -> object:
        """Describe all attributes, except the `_IGNORED` ones."""
        if isinstance(report, FullReport) or self._design.deployment is not None:
            raise Uncacheable("the records may quote configuration files")
        return __name__, describe_arguments(vars(self), ignored=_IGNORED), no_fixes

    def _repeat(self, stored: ScreenRecords, report: Report, show: Show) -> ScreenRecords:
        """Complete the records of the cache, and show them."""
        evaluator = FixEvaluator(
            self._design, map, profile=self._profile.spec, reporter=self._reporter
        )
        with evaluator.workers.start(self._workers):
            records = restore_records(stored, evaluator)

        show(*report.format_answer(records.assessment))
        if records.chains:
            show(*report.format_chain(records.chains))
        show(*report.format_advice(records.assessment, records.plan, records.outlook))
        return records

    @cached_property
    def _faults(self) -> Faults:
        """The first trials of each single fault."""
        with self._reporter.stage(_TRYING_FAULTS):
            return analyse_design(
                self._design,
                workers=self._workers,
                called=self._arguments,
                profile=self._profile.spec,
                profile_name="" if self._is_profile_guessed else self._profile.name,
            )

    def _simulate(self, report: Report, show: Show, *, no_fixes: bool) -> ScreenRecords:
        """Assess the design and search for steps; show each part as soon as it is known."""
        evaluator = self._faults._evaluator
        evaluator.reporter = self._reporter
        with evaluator.workers.start(self._workers):
            assessment = self._assess(evaluator, report)
            show(*report.format_answer(assessment))

            # A single fault that is not survived matters more than any chain of faults.
            chains = None
            if isinstance(report, FullReport) or not assessment.verdict.worst_flaw:
                chains = preview(self._design.spec, self._arguments)
                show(*report.format_chain(chains))

            plan, outlook = _advise(evaluator, assessment, report, show, no_fixes=no_fixes)
        return ScreenRecords(assessment, chains, plan, outlook)

    def _assess(self, evaluator: FixEvaluator, report: Report) -> RatedAssessment:
        """Estimate a year, and find its causes.

        If the estimate is interrupted or refused, print the findings of the single faults alone.
        """
        unrated: list[DesignAssessment] = []

        def estimate(evaluator: FixEvaluator) -> YearlyTotal:
            stage.close()
            show = stage.enter_context(show_provisional())
            stage.enter_context(self._reporter.stage(_ESTIMATING))
            show([unrated[0].verdict.simulated])

            with show_annual_progress() as progress:
                return estimate_year(
                    self._design.spec,
                    self._profile.spec,
                    on_progress=progress,
                    map_over=evaluator.workers.map_over,
                )

        try:
            with ExitStack() as stage:
                stage.enter_context(self._reporter.stage(_TRYING_FAULTS))
                verdict, findings, year = assess_design(
                    evaluator, estimate, on_faults=unrated.append
                )
        except BaseException:
            for verdict, findings, _ in unrated:
                emit(*report.format_unrated(verdict, findings))
            raise

        assert year is not None
        return RatedAssessment(verdict=verdict, findings=findings, year=year)

    def _save(self, plan: Plan, path: Path) -> str:
        """Write the design with all steps, if there are any, and say so."""
        settings = list_saved_settings(plan, self._design)
        comments = tuple(list_warning_comments(plan))
        if not settings:
            return f"There is no step to apply, so {path} was not written."

        with report_write_errors("save", path):
            is_replaced = save_design(self._design, settings, path, comments)

        text = f"Saved {path}" + (" (replaced the existing file)" if is_replaced else "")
        return f"{text}; read the warnings at its end." if comments else f"{text}."

    def _format_next_steps(
        self, violations: Sequence[Violation], saving: str, *, has_steps: bool
    ) -> Iterator[str]:
        """Yield where the details are, and what to run next. No command is wrapped."""
        warnings = Counter(violation.rule.level for violation in violations)["warning"]
        details = "Config lines" if has_steps else "All findings"
        if warnings:
            details += f" and {pluralise(warnings, 'warning')}"

        faults = f"Every fault: {self._name_command('faults')}"
        yield from _share_line(faults, f"{details}: --all", gap="   ")

        review = self._name_command("review")
        if saving:
            yield from _share_line(f"Next: {saving},", f"or {review}", gap=" ")
        else:
            yield Verbatim(f"Next: {review}")

    def _name_command(self, name: str) -> str:
        """Return another command for the same design and profile."""
        words = ["sengu", name, *self._arguments]
        if self._profile != choose_profile(self._design, None):
            words += ["--profile", self._profile.word]
        return join(words)

    def _suggest_commands(self, records: ScreenRecords) -> Iterator[str]:
        yield from self._faults.commands[:1]
        if records.chains:
            yield records.chains.search
        if list_timeouts(self._design.spec):
            yield f"sengu tune {join(self._sources)}"


def _list_stages(*, no_fixes: bool) -> tuple[str, ...]:
    """Return the stages that the status counts; a run without a search is too short for any."""
    return () if no_fixes else (_TRYING_FAULTS, _ESTIMATING, *SEARCH_STAGES)


def _share_line(first: str, second: str, gap: str) -> list[str]:
    """Return two texts on one line if they fit, or else on a line each."""
    line = first + gap + second
    return [Verbatim(line)] if len(line) <= width() else [Verbatim(first), Verbatim(second)]


def _advise(
    evaluator: FixEvaluator,
    assessment: RatedAssessment,
    report: Report,
    show: Show,
    *,
    no_fixes: bool,
) -> tuple[Plan, Outlook]:
    """Print the recommended changes and the table; after Ctrl-C, the steps so far."""
    verdict, findings, year = assessment
    tables = BeforeAfter(evaluator, verdict, findings)
    plan = Plan()
    outlook = report.tabulate(tables, plan)
    everything = isinstance(report, FullReport)
    if no_fixes:
        show(*report.format_advice(assessment, plan, outlook))
        return plan, outlook

    if is_command_line() and not is_watched():
        print_status(_SEARCHING)
    try:
        with show_provisional(_SEARCHING) as show_draft:

            def keep_draft(draft: Plan) -> None:
                nonlocal plan
                plan = draft
                show_draft([*list_steps_so_far(draft), outlook.table.format()])

            keep_draft(plan)
            keep_draft(plan_changes(evaluator, findings, year, keep_draft, with_details=False))
            if plan.residual and not everything:
                outlook = report.tabulate(tables, plan)

        if everything:
            show(*format_lines(plan))
            report.has_shown_lines = True
            plan = add_details(evaluator, findings, year, plan)
            if plan.residual:
                outlook = report.tabulate(tables, plan)
    finally:
        show(*report.format_advice(assessment, plan, outlook))
    return plan, outlook
