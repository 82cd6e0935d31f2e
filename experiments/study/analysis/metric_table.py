"""The overview of a study: designs as rows, and metrics as columns."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.number_table import fit_number_table, stacked_cell
from sengu.experiments.results.wording import format_probability

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary


def render_metrics(
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
    title: str,
    names: Sequence[str],
) -> Table:
    """Return the table, without the metrics that are zero in every row.

    Args:
        summaries: one for each row.
        metrics: one for each column; the first is always shown.
        title: the line above the table.
        names: the heading of the first column, followed by the name of each row.
    """
    unseen = [metric for metric in metrics[1:] if not _is_seen(metric, summaries)]
    columns = [metric for metric in metrics if metric not in unseen]
    headings = [_heading(summaries[0], metric) for metric in columns]

    notes = []
    if unseen:
        unseen_names = [_name(summaries[0], metric) for metric in unseen]
        notes.append(f"None seen: {join_words(unseen_names)}.")

    def build_rows(width: int) -> list[list[str]]:
        rows = []
        for summary in summaries:
            rows.append([_cell(summary, metric, width) for metric in columns])
        return rows

    return fit_number_table(title, names, headings, build_rows, notes)


def _is_seen(metric: Metric, summaries: Sequence[DesignSummary]) -> bool:
    """Return whether a metric is above 0 in any row."""
    values = [summary.numbers.get(metric.number) for summary in summaries]
    return any(value is not None and value.estimate > 0 for value in values)


def _name(summary: DesignSummary, metric: Metric) -> str:
    if metric == SPLIT_BRAIN_RISK:
        return f"split brain over {summary.long_split_brain_s:,.10g} s"
    return metric.name


def _heading(summary: DesignSummary, metric: Metric) -> str:
    if metric == SPLIT_BRAIN_RISK:
        # Break the line before the part in brackets.
        return re.sub(r" (?=\()", "\n", summary.label_of(metric.number))
    if metric.is_per_year and not metric.store:
        return f"{metric.name}\na year"
    return metric.name.replace(" ", "\n", 1)


def _cell(summary: DesignSummary, metric: Metric, width: int) -> str:
    value = summary.estimate(metric)
    if metric == SPLIT_BRAIN_RISK:
        return format_probability(value, "\n")
    return stacked_cell(value, metric.format, width=width)
