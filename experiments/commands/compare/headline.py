"""The annual table of a comparison, in which clear differences are marked, and its conclusion."""

from collections.abc import Iterator, Sequence

lazy from rich.table import Table

from sengu.experiments.display.fields import Field, format_fields, format_heading
from sengu.experiments.text.estimates.year_table import describe_intervals, read_summary, year_table
lazy from sengu.experiments.estimate.analysis.paired_comparison import Ranking
lazy from sengu.experiments.estimate.conclusion.record import Choice
lazy from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.text.conclusion.text import Statement


def format_comparison(
    ranking: Ranking, summaries: Sequence[DesignSummary], choices: Sequence[Choice]
) -> Iterator[Table | str]:
    """Yield the table of the designs of a ranking, and its legend."""
    clearly_worse: set[tuple[str, str]] = set()
    for choice in choices:
        if choice.advice and choice.profile == ranking.profile:
            for (_, worse_design), metrics in choice.advice.clear.items():
                clearly_worse.update((worse_design, metric.word) for metric in metrics)

    columns = {}
    for summary in summaries:
        column = read_summary(summary)
        cells = dict(column.estimates)
        for metric, text in column.estimates.items():
            if (summary.design, metric.word) in clearly_worse:
                cells[metric] = _mark(text)
        columns[summary.design] = column._replace(estimates=cells)
    yield year_table(ranking.profile, columns)

    sample = f"{ranking.runs} paired {ranking.period}s" if ranking.runs else "paired incidents"
    legend = f"From {sample}. {describe_intervals(summaries)}"
    if clearly_worse:
        legend += " * Clearly above another design."
    yield legend


def format_statement(statement: Statement, causes: Sequence[str] = ()) -> Iterator[str]:
    """Yield the conclusion of a comparison or a sweep, with the ``causes`` of its differences."""
    if statement.headline:
        yield format_heading(f"Conclusion: {statement.headline}")
    if statement.fields:
        fields = [Field(label, facts) for label, facts in statement.fields.items()]
        yield f"With {statement.comparison}:"
        yield from format_fields([*fields, Field("Cause", causes)], indent=2)
    yield from statement.remarks


def _mark(cell: str) -> str:
    """Put an asterisk between an estimate and its confidence interval."""
    estimate, bracket, interval = cell.partition(" (")
    return f"{estimate} *{bracket}{interval}"
