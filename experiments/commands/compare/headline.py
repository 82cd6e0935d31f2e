"""The annual table of a comparison, in which clear differences are marked."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from sengu.experiments.api.year_table import describe_intervals, read_summary, year_table

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.paired_comparison import Ranking
    from sengu.experiments.study.analysis.recommendation import Recommendation


def format_comparison(
    ranking: Ranking, summaries: Sequence[DesignSummary], advice: Recommendation
) -> Iterator[Table | str]:
    """Yield the table of the designs of a ranking, and its legend."""
    worse = {(other, m.word) for (_, other), metrics in advice.clear.items() for m in metrics}
    columns = {}
    for summary in summaries:
        column = read_summary(summary)
        marked = {
            metric: _mark(text) if (summary.design, metric.word) in worse else text
            for metric, text in column.estimates.items()
        }
        columns[summary.design] = column._replace(estimates=marked)
    yield year_table(ranking.profile, columns)
    sample = f"{ranking.runs} paired {ranking.period}s" if ranking.runs else "paired incidents"
    legend = f"From {sample}. {describe_intervals(summaries)}"
    yield f"{legend} * Clearly above another design." if worse else legend


def _mark(cell: str) -> str:
    estimate, bracket, interval = cell.partition(" (")
    return f"{estimate} *{bracket}{interval}"
