"""Print each part of an assessment as soon as it is known, and the results so far after Ctrl-C."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import Final

from sengu.experiments.commands.assess.assessment import Assessment
from sengu.experiments.commands.assess.computation import OnUpdate
from sengu.experiments.commands.assess.layouts import ReportLayout
from sengu.experiments.commands.assess.stage import Stage
from sengu.experiments.display.progress import Part, emit, print_status
from sengu.experiments.display.provisional import is_watched, show_provisional
from sengu.experiments.text.advice.brief_changes import list_steps_so_far
from sengu.experiments.text.advice.report import format_lines

_SEARCHING: Final = "searching for changes; Ctrl-C stops the search, and --no-fixes skips it"


@contextmanager
def print_stages(layout: ReportLayout) -> Iterator[OnUpdate]:
    """Yield the callback of `assess_design`. The last part is printed however the block ends."""
    printer = _StagePrinter(layout)
    try:
        yield printer.update
    finally:
        printer.finish()


class _StagePrinter:
    """Follows one assessment. A terminal shows provisional results until the next stage."""

    def __init__(self, layout: ReportLayout) -> None:
        self._layout = layout
        self._latest: Assessment | None = None
        self._provisional = ExitStack()
        self._show_provisional: Callable[[Sequence[Part]], None] = lambda parts: None

    def update(self, assessment: Assessment) -> None:
        """Print what is new in an assessment; one from the cache skips the stages."""
        previous = self._latest.stage if self._latest else 0
        self._latest = assessment
        if assessment.stage != previous:
            self._provisional.close()
            self._print_results(assessment, after=previous)
            self._open_provisional(assessment.stage)

        if assessment.stage is Stage.FAULTS_TRIED:
            self._show_provisional([assessment.verdict.simulated])
        elif assessment.stage is Stage.SEARCHING_STEPS and assessment.outlook:
            table = assessment.outlook.table.format()
            self._show_provisional([*list_steps_so_far(assessment.plan), table])

    def _print_results(self, assessment: Assessment, after: int) -> None:
        if after < Stage.YEAR_EXPLAINED <= assessment.stage:
            emit(*self._layout.format_answer(assessment))
        if after < Stage.CHAINS_SEARCHED <= assessment.stage:
            emit(*self._layout.format_chain(assessment))
        if assessment.stage is Stage.STEPS_FOUND:
            emit(*format_lines(assessment.plan))

    def _open_provisional(self, stage: Stage) -> None:
        if stage is Stage.FAULTS_TRIED:
            self._show_provisional = self._provisional.enter_context(show_provisional())
        elif stage is Stage.SEARCHING_STEPS:
            if not is_watched():
                print_status(_SEARCHING)
            self._show_provisional = self._provisional.enter_context(show_provisional(_SEARCHING))

    def finish(self) -> None:
        """Print the steps and the table; without an annual estimate, the single faults alone."""
        self._provisional.close()
        assessment = self._latest
        if assessment is None:
            return

        if assessment.stage is Stage.FAULTS_TRIED:
            emit(*self._layout.format_unrated(assessment))
        elif assessment.outlook:
            emit(*self._layout.format_advice(assessment))
