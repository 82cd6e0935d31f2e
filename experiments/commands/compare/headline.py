"""The annual table of a comparison, in which clear differences are marked."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.year_table import describe_intervals, read_summary, year_table

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.decisions.recommendation import Recommendation
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.paired_comparison import Ranking


def format_comparison(
    ranking: Ranking, summaries: Sequence[DesignSummary], advice: Recommendation
) -> Iterator[Table | str]:
    """Yield the table of the designs of a ranking, and its legend."""
    clearly_worse: set[tuple[str, str]] = set()
    for (_, worse_design), metrics in advice.clear.items():
        for metric in metrics:
            clearly_worse.add((worse_design, metric.word))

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


def _mark(cell: str) -> str:
    """Put an asterisk between an estimate and its confidence interval."""
    estimate, bracket, interval = cell.partition(" (")
    return f"{estimate} *{bracket}{interval}"
