"""Validation reports: pass/fail checks and comparison tables."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from rich.console import Console, Group, RenderableType
from rich.markup import escape
from rich.table import Table

from sengu.experiments.phrases import pluralise
from tests.validation.comparison import (
    MEDIAN_WITHIN_S,
    P90_WITHIN_S,
    Comparison,
    Figure,
    make_figure_table,
    quantiles,
)

WIDTH = 140
"""The report width, in columns, when the output is not a terminal."""


class Fact(NamedTuple):
    """A pass/fail check and its description.

    A check that is marked as a known difference is documented, and does not fail the validation.
    """

    text: str
    holds: bool
    is_known_difference: bool = False

    @property
    def verdict(self) -> str:
        """The label of the check: ``ok``, ``known`` or ``MISS``."""
        if self.holds:
            return "ok"
        return "known" if self.is_known_difference else "MISS"


@dataclass(frozen=True)
class Report:
    """The result of validating one configuration."""

    title: str
    comparisons: list[Comparison] = field(default_factory=list)
    facts: list[Fact] = field(default_factory=list)
    figures: list[Figure] = field(default_factory=list)

    @property
    def missed(self) -> list[str]:
        """Descriptions of the failures, excluding sampling error and known differences."""
        rows = [
            comparison.describe_intervals()
            for comparison in self.comparisons
            if comparison.verdict == "MISS"
        ]
        rows += [figure.sentence() for figure in self.figures if figure.verdict == "MISS"]
        return rows + [fact.text for fact in self.facts if fact.verdict == "MISS"]

    def render(self) -> RenderableType:
        """Return the report as tables and lines."""
        parts: list[RenderableType] = [f"[bold]{self.title}[/bold]"]
        if self.comparisons:
            parts.append(_make_table(self.comparisons))
        if self.figures:
            parts.append(make_figure_table(self.figures))
        parts += [f"  {fact.verdict:5} {escape(fact.text)}" for fact in self.facts]
        deviating = [
            comparison
            for comparison in self.comparisons
            if comparison.verdict in ("sample", "MISS")
        ]
        if deviating:
            parts.append("  99 % confidence intervals of the measured quantiles:")
            parts += [
                f"    {comparison.verdict:6}  {comparison.describe_intervals()}"
                for comparison in deviating
            ]
        return Group(*parts, "")


def _make_table(comparisons: Sequence[Comparison]) -> Table:
    table = Table(box=None, pad_edge=False, padding=(0, 1), header_style="")
    for name in ("milestone", "n", "p10", "median", "p90", "n sim", "p10", "median", "p90"):
        table.add_column(name, justify="left" if name == "milestone" else "right", no_wrap=True)
    for name in ("d median", "d p90", "KS", ""):
        table.add_column(name, justify="right", no_wrap=True)
    for comparison in comparisons:
        table.add_row(*_format_cells(comparison))
    return table


def _format_cells(comparison: Comparison) -> list[str]:
    def format_quantiles(values: Sequence[float]) -> list[str]:
        if not values:
            return ["-"] * 3
        digits = 0 if comparison.counts_writes else 3
        return [f"{value:.{digits}f}" for value in quantiles(values)]

    differences = ["-", "-"]
    if comparison.real and comparison.simulated:
        scale, unit = (1.0, "") if comparison.counts_writes else (1000.0, " ms")
        differences = [
            f"{scale * off:+.0f}{unit}" for off in (comparison.median_off, comparison.p90_off)
        ]
    real, simulated = format_quantiles(comparison.real), format_quantiles(comparison.simulated)
    counts = [str(len(comparison.real)), str(len(comparison.simulated))]
    return [
        comparison.column,
        counts[0],
        *real,
        counts[1],
        *simulated,
        *differences,
        f"{comparison.distance:.2f}",
        comparison.verdict,
    ]


def print_reports(reports: Sequence[Report], console: Console) -> None:
    """Print all reports, a summary, and the failures."""
    for report in reports:
        console.print(report.render(), soft_wrap=True, highlight=False)
    if summary := _format_summary(reports):
        console.print(f"{summary}.", soft_wrap=True, highlight=False)
    for report in reports:
        for text in report.missed:
            console.print(
                escape(f"missed: {report.title}: {text}"), soft_wrap=True, highlight=False
            )


def _format_summary(reports: Sequence[Report]) -> str:
    """Return the number of verdicts of each kind, and the tolerance; empty without verdicts."""
    parts = []
    rows = [
        comparison.verdict
        for report in reports
        for comparison in report.comparisons
        if comparison.judged
    ]
    if rows:
        parts.append(
            f"{len(rows)} milestones judged ({_describe_tolerance(reports)}): "
            f"{_count_verdicts(rows)}"
        )
    figures = [figure.verdict for report in reports for figure in report.figures if figure.judged]
    if figures:
        parts.append(f"{len(figures)} figures judged: {_count_verdicts(figures)}")
    facts = [*report.facts for report in reports]
    if facts:
        verdicts = [fact.verdict for fact in facts]
        known = verdicts.count("known")
        note = f", {pluralise(known, 'known difference')}" if known else ""
        parts.append(f"{verdicts.count('ok')} of {len(facts)} checks pass{note}")
    return "; ".join(parts)


def _describe_tolerance(reports: Sequence[Report]) -> str:
    """Describe the tolerance for medians and 90th percentiles."""
    rules = {
        comparison.tolerance
        for report in reports
        for comparison in report.comparisons
        if comparison.judged
    }
    times = next((rule for rule in rules if rule is not None and rule.median_s < 1.0), None)
    if times is None:
        return (
            f"median within {1000 * MEDIAN_WITHIN_S:.0f} ms, p90 within "
            f"{1000 * P90_WITHIN_S:.0f} ms, median of writes within 3 %"
        )
    return (
        f"median within {times.median_share:.0%} or {times.median_s} s, p90 within "
        f"{times.p90_share:.0%} or {times.p90_s} s"
    )


def _count_verdicts(verdicts: Sequence[str]) -> str:
    return (
        f"{verdicts.count('ok')} ok, {verdicts.count('sample')} off by no more than the sampling "
        f"error of the measured trials, {verdicts.count('MISS')} missed"
    )
