"""The compact table of `compare` and `sweep`: designs as rows, and metrics as columns."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.number_table import ROUGH_NOTE, number_table, stacked_cell
from sengu.experiments.results.wording import format_probability
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary

_WIDTH: Final = 100
_PADDING: Final = 3
_CELL_WIDTHS: Final = range(29, 10, -2)
"""The width of the table, the padding of a column, and the cell widths to try in turn."""

_MAX_ROWS_WITH_INTERVALS: Final = 8
"""Heuristic: with their intervals, more rows would not fit on one screen."""


def render_metrics(
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
    title: str,
    names: Sequence[str],
    *,
    note: str = "",
    mark: Callable[[DesignSummary, Metric], str] = lambda summary, metric: "",
    complete: bool = False,
    max_width: int = _WIDTH,
) -> Table:
    """Return the table. Unless ``complete``, it omits the metrics that are zero in every row.

    Args:
        summaries: one for each row.
        metrics: one for each column; the first is always shown.
        title: the line above the table.
        names: the heading of the first column, followed by the name of each row.
        note: a sentence for the caption.
        mark: returns the text that follows an estimate.
        complete: show every column and every interval.
        max_width: intervals are wrapped until the table has at most this many characters a line.
    """
    unseen = [m for m in metrics[1:] if not complete and not any(_is_seen(s, m) for s in summaries)]
    columns = [metric for metric in metrics if metric not in unseen]
    has_intervals = complete or len(summaries) <= _MAX_ROWS_WITH_INTERVALS
    headings = [_heading(summaries[0], metric) for metric in columns]
    for width in _CELL_WIDTHS:
        rows = [
            [_cell(point, metric, mark(point, metric), width, has_intervals) for metric in columns]
            for point in summaries
        ]
        if _total_width([names, *zip(headings, *rows, strict=True)]) <= max_width:
            break
    caption = [
        "In brackets: 95 % CI." * has_intervals,
        note,
        ROUGH_NOTE * any("rough" in cell for row in rows for cell in row),
        f"None seen: {join_words([_name(summaries[0], m) for m in unseen])}." if unseen else "",
    ]
    table = number_table(title, headings, " ".join(filter(None, caption)))
    table.columns[0].header = names[0]
    for name, row in zip(names[1:], rows, strict=True):
        table.add_row(name, *row)
    return table


def _total_width(columns: Iterable[Iterable[str]]) -> int:
    lines = ([line for cell in column for line in cell.split("\n")] for column in columns)
    return 1 + sum(max(map(len, column)) + _PADDING for column in lines)


def _is_seen(summary: DesignSummary, metric: Metric) -> bool:
    value = summary.numbers.get(metric.number)
    return value is not None and value.estimate > 0


def _name(summary: DesignSummary, metric: Metric) -> str:
    if metric == SPLIT_BRAIN_RISK:
        return f"split brain over {summary.long_split_brain_s:,.10g} s"
    return metric.name


def _heading(summary: DesignSummary, metric: Metric) -> str:
    if metric == SPLIT_BRAIN_RISK:
        return re.sub(r" (?=\()", "\n", summary.label_of(metric.number))
    if metric.number.endswith("_per_year"):
        return f"{metric.name}\na year"
    return metric.name.replace(" ", "\n", 1)


def _cell(summary: DesignSummary, metric: Metric, mark: str, width: int, has_interval: bool) -> str:
    value = summary.estimate(metric.number)
    if metric == SPLIT_BRAIN_RISK:
        text = format_probability(value, f"{mark}\n")
    else:
        text = stacked_cell(value, metric.format, mark, width)
    if has_interval:
        return text
    return text.partition("\n(")[0] + " (rough)" * ("rough" in text)
