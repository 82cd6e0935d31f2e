"""The simulations of `sengu FILE`: three findings, three yearly numbers and a next step."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from shlex import join
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.arguments import read_workers
from sengu.experiments.api.design_input import choose_profile
from sengu.experiments.api.display import Verbatim, format_notes
from sengu.experiments.api.evidence import describe_evidence
from sengu.experiments.api.progress import emit
from sengu.experiments.commands.faults.answer import Faults, analyse_design
from sengu.experiments.fmea.findings import SHOWN, rank_findings
from sengu.experiments.fmea.remedies import RemedySearch
from sengu.experiments.fmea.table import finding_lines, fix_line, other_findings
from sengu.experiments.results.formatting import (
    format_minutes,
    format_percent,
    format_seconds,
    short_number,
)
from sengu.experiments.study.worker_map import worker_map
from sengu.models.script.code import given_files, option_for

if TYPE_CHECKING:
    from sengu.experiments.api.argument_types import ProfileLike
    from sengu.experiments.api.designs import Design
    from sengu.experiments.commands.run.answer import Results

YEARS: Final = 100

CAPACITY: Final = "Not simulated: whether the remaining hosts can carry the load."

NOTABLE_SHARE: Final = 0.05
"""Chosen: a smaller share of the downtime from assumed parts is not mentioned."""


class FirstLook:
    """Simulates one design; ``word`` names it, and ``typed`` are the files that it comes from."""

    def __init__(
        self,
        design: Design,
        word: str,
        typed: Sequence[str],
        profile: ProfileLike | None,
        workers: int,
    ) -> None:
        self._design, self._typed, self._workers = design, typed, read_workers(workers)
        self._profile = choose_profile(design, profile)
        self._called = [word, *option_for(given_files())]

    def run(self, everything: bool) -> None:
        """Print each part as soon as it is simulated; ``everything``: the tables, too."""
        emit("")
        faults = analyse_design(self._design, workers=self._workers, called=self._called)
        self._print_findings(faults, everything)
        if everything:
            emit(*faults.table_parts(), CAPACITY)
        search = self._print_chain(everything)
        results = self._simulate_years()
        emit("", *(results.parts() if everything else self._yearly_numbers(results)))
        emit(*self._assumed_downtime(results), describe_evidence(self._design.spec), "")
        review = f"sengu review {join([*self._called, '--profile', self._profile.word])}"
        emit(Verbatim(f"Next: {review}"))
        if everything:
            emit(*(Verbatim(f"  or: {command}") for command in self._other_steps(faults, search)))
        else:
            emit("      writes a page for a design review. --all prints every fault and number.")

    def _print_findings(self, faults: Faults, everything: bool) -> None:
        findings = rank_findings(self._design.spec, self._profile.spec, faults.found)
        emit("")
        if not findings:
            emit(f"None of {faults.tried} single faults does harm.")
        with worker_map(self._workers, None, short=True) as map_over:
            remedies = RemedySearch(self._design, faults.found, map_over)
            for number, finding in enumerate(findings if everything else findings[:SHOWN], 1):
                emit(*finding_lines(number, finding))
                if number <= SHOWN:
                    emit(fix_line(finding._replace(remedy=remedies.find(finding))))
        if not everything:
            emit(*other_findings(findings))

    def _print_chain(self, everything: bool) -> str:
        """Print the result of a short search for fault chains; return the command of a full one."""
        from sengu.experiments.commands.faults.search.preview import preview

        chains = preview(self._design.spec, self._called)
        emit("", chains.text)
        if everything and chains.replay:
            emit(Verbatim(f"  {chains.replay}"))
        return chains.search

    def _simulate_years(self) -> Results:
        from sengu.experiments.api.studies import build_execution, simulate_designs
        from sengu.experiments.commands.run.answer import Results

        execution = build_execution(self._workers)
        return Results(*simulate_designs(self._design, self._profile, execution, years=YEARS))

    def _yearly_numbers(self, results: Results) -> Iterator[str]:
        from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, WRITES_LOST

        (summary,) = results.summary().designs
        yield f"A year under the failure rates of {summary.profile} ({summary.runs} simulated):"
        for label, metric, formatter in (
            ("downtime", DOWNTIME, format_minutes),
            ("split brain", SPLIT_BRAIN, format_seconds),
            ("lost writes", WRITES_LOST, short_number),
        ):
            if (interval := summary.told(metric.number)) is not None:
                yield Verbatim(f"  {label:<12} {interval.text(formatter)}")
        yield from format_notes(results.notes)

    def _assumed_downtime(self, results: Results) -> Iterator[str]:
        from sengu.experiments.results.assumed_parts import assumed_downtime_share

        if self._design.spec.provenance is not None:
            share = assumed_downtime_share(results.tables.incidents, self._design.spec)
            if share >= NOTABLE_SHARE:
                yield f"{format_percent(share)} of the downtime comes from assumed parts."

    def _other_steps(self, faults: Faults, search: str) -> Iterator[str]:
        from sengu.experiments.commands.tune.time_outs import time_outs_of

        yield from faults.commands[:1]
        yield search
        if time_outs_of(self._design.spec):
            yield f"sengu tune {join(self._typed)}"
