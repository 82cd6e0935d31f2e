"""Terminal tables of estimates, for comparisons and sweeps."""

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Final

lazy from rich import box
lazy from rich.table import Table

from sengu.experiments.display.wrapping import wrap
from sengu.experiments.results.formatting import Formatter, short_number
from sengu.experiments.results.statistics.interval import MIN_RELIABLE_EVENTS, Interval
lazy from sengu.experiments.display.compact_table import CompactTable

ROUGH_NOTE: Final = f"Rough: based on fewer than {MIN_RELIABLE_EVENTS} events."
"""The caption line for a table that contains rough estimates."""

UNDERSAMPLED_NOTE: Final = "Undersampled: faults that the sample lacks may dominate this figure."
"""The caption line for a table that has a bound in place of a mean."""

TABLE_WIDTH: Final = 100
_PADDING: Final = 3
_CELL_WIDTHS: Final = range(29, 10, -2)
"""The width of a table, the padding of a column, and the cell widths to try in turn."""

_INTERVAL_BREAK: Final = re.compile(r"(?<=rough,) | (?=to |needed|in \d)|(?<= to) |(?<=most) ")
"""The spaces at which the text of an interval may be wrapped."""

MAX_ROWS_WITH_INTERVALS: Final = 8
"""Heuristic: with their intervals, more rows would not fit on one screen."""


def number_table(title: str, heads: Iterable[str], caption: str | None = None) -> Table:
    """Return an empty table with an unwrapped label column and one column per heading."""
    table = Table(
        box=box.SIMPLE_HEAD,
        title=title,
        title_justify="left",
        caption=caption,
        caption_justify="left",
    )
    table.add_column("", no_wrap=True)
    for head in heads:
        table.add_column(head, justify="right")
    return table


def compact_table(
    heads: Sequence[str], *rows: Sequence[str], text_columns: int | None = 1
) -> Table:
    """Return a `CompactTable`. It is imported only here, because rich is slow to import."""
    return CompactTable(heads, rows, text_columns)


def fit_number_table(
    title: str,
    names: Sequence[str],
    headings: Sequence[str],
    build_rows: Callable[[int], list[list[str]]],
    notes: Sequence[str],
    *,
    complete: bool = False,
) -> Table:
    """Return a table of `stacked_cell` rows, built for the widest cells that fit.

    ``names`` are the heading of the first column, and the name of each row. Unless ``complete``, a
    long table has no intervals.
    """
    has_intervals = complete or len(names) - 1 <= MAX_ROWS_WITH_INTERVALS
    for width in _CELL_WIDTHS:
        rows = build_rows(width)
        if not has_intervals:
            rows = [[_drop_interval(cell) for cell in row] for row in rows]
        columns = [names, *zip(headings, *rows, strict=True)]
        if _measure_table(columns) <= TABLE_WIDTH:
            break

    is_rough = any("rough" in cell for row in rows for cell in row)
    caption = ["In brackets: 95 % CI." if has_intervals else "", *notes]
    if is_rough:
        caption.append(ROUGH_NOTE)

    table = number_table(title, headings, " ".join(filter(None, caption)))
    table.columns[0].header = names[0]
    for name, row in zip(names[1:], rows, strict=True):
        table.add_row(name, *row)
    return table


def _measure_table(columns: Iterable[Sequence[str]]) -> int:
    """Return the width of a table whose cells may have several lines."""
    width = 1
    for cells in columns:
        lines = "\n".join(cells).split("\n")
        width += max(len(line) for line in lines) + _PADDING
    return width


def _drop_interval(cell: str) -> str:
    estimate, _, _ = cell.partition("\n(")
    return f"{estimate} (rough)" if "rough" in cell else estimate


def number_cell(value: Interval | None, unit: str = "", number: Formatter = short_number) -> str:
    """Format an estimate and its interval for a table cell: ``12 min (10 to 16 min)``."""
    return "-" if value is None else value.text(number, unit, brief=True)


def stacked_cell(
    value: Interval | None, number: Formatter = short_number, mark: str = "", width: int = 19
) -> str:
    """Like `number_cell`, but with the interval below the estimate, for narrow columns.

    ``mark`` follows the estimate. An interval wider than ``width`` is wrapped between its parts.
    """
    if value is None:
        return "-"

    estimate, bounds = value.text_parts(number, mark, brief=True)
    lines = wrap(estimate, width, break_long_words=False)
    if bounds:
        lines += _wrap_interval(f"({bounds})", width)
    return "\n".join(lines)


def _wrap_interval(text: str, width: int) -> list[str]:
    lines = [""]
    for part in _INTERVAL_BREAK.split(text):
        if lines[-1] and len(f"{lines[-1]} {part}") > width:
            lines.append("")
        lines[-1] = f"{lines[-1]} {part}".lstrip()
    return lines


def difference_cell(value: Interval, number: Formatter = short_number) -> str:
    """Format a difference for a table cell, and mark it if it is significant."""
    if value.p_any_high is not None:
        return "no difference"

    cell = number_cell(value, number=number)
    return f"{cell} (!)" if value.is_significant else cell
