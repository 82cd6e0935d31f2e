"""A table without rules, whose cells wrap between words and never inside a figure."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import zip_longest
from typing import Final

from rich.cells import cell_len
from rich.table import Table

from sengu.experiments.display.wrapping import keep_units_attached

_INDENT: Final = "  "
_GAP: Final = 2
_WIDE_GAP: Final = 3
"""The spaces between columns: at least, and if there is room."""

_MIN_WIDTH: Final = 14
"""Heuristic: text that is wrapped to fewer characters is hard to read."""

_WORD: Final = re.compile(r"\([^()]{,34}\)[^ ]*|(?:up to |\d[^ ]* to |[<+] |^[^ :]{1,12}: )?[^ ]+")
"""Unbreakable text: a short parenthesis, a range, a bound, a named value, or a word."""


class Section(str):
    """The label of a row that heads the following ones, and is not indented."""

    __slots__ = ()


class CompactTable(Table):
    """A table whose first heading serves as its title.

    A row with only one cell is a remark, which spans all columns. The first ``text_columns``
    columns (by default all) are aligned left, and the others right.
    """

    def __init__(
        self, heads: Sequence[str], rows: Iterable[Sequence[str]], text_columns: int | None = None
    ) -> None:
        super().__init__(box=None, pad_edge=False)
        for index, head in enumerate(heads):
            is_text = text_columns is None or index < text_columns
            self.add_column(head, justify="left" if is_text else "right")

        self._texts = [list(heads)]
        for label, *cells in rows:
            indent = "" if isinstance(label, Section) else _INDENT
            indented = indent + label.replace("\n", f"\n{indent}")
            self._texts.append([indented, *cells])
            self.add_row(indented, *cells)

    def format(self, width: int) -> str | None:
        """Return the table as text of at most ``width`` columns; None if it cannot fit."""
        text = self._format_rows(self._texts, width)
        return text or self._format_rows(self._lift_labels(), width)

    def _lift_labels(self) -> list[list[str]]:
        """Return the rows with each label on a line of its own, to make room for the cells."""
        rows = []
        for label, *cells in self._texts:
            rows.append([label])
            if cells:
                rows.append([_INDENT, *cells])
        return rows

    def _format_rows(self, rows: Sequence[Sequence[str]], width: int) -> str | None:
        full_rows = [row for row in rows if len(row) > 1]
        gaps = len(self.columns) - 1
        widths = _fit_columns(full_rows, width - _GAP * gaps)
        if widths is None:
            return None

        has_room = sum(widths) + _WIDE_GAP * gaps <= width
        gap = _WIDE_GAP if has_room else _GAP

        lines: list[str] = []
        for row in rows:
            if len(row) > 1:
                lines += self._format_row(row, widths, gap)
            else:
                lines += _wrap(row[0], width)
        return "\n".join(lines)

    def _format_row(self, row: Sequence[str], widths: Sequence[int], gap: int) -> Iterator[str]:
        for texts in zip_longest(*map(_wrap, row, widths, strict=True), fillvalue=""):
            cells = []
            for text, width, column in zip(texts, widths, self.columns, strict=True):
                padding = " " * (width - cell_len(text))
                cells.append(text + padding if column.justify == "left" else padding + text)
            yield (" " * gap).join(cells).rstrip()


def _fit_columns(rows: Sequence[Sequence[str]], total: int) -> list[int] | None:
    """Return the columns' widths. Each step narrows the column that adds the fewest lines."""
    columns = zip(*rows, strict=True)
    possible = [list(_list_widths(column, total)) for column in columns]
    widths = [choices[0] for choices in possible]

    def measure_cost(narrowed: Sequence[int]) -> float:
        gain = sum(widths) - max(sum(narrowed), total)
        added_lines = _count_lines(rows, narrowed) - _count_lines(rows, widths)
        return added_lines / gain

    while sum(widths) > total:
        options = []
        for index, choices in enumerate(possible):
            for width in choices:
                if width < widths[index]:
                    options.append([*widths[:index], width, *widths[index + 1 :]])
        if not options:
            return None
        widths = min(options, key=measure_cost)

    # The last step may have freed room that an earlier one can use.
    for index, choices in enumerate(possible):
        room = widths[index] + total - sum(widths)
        widths[index] = next(width for width in choices if width <= room)
    return widths


def _list_widths(column: Sequence[str], limit: int) -> Iterator[int]:
    """Yield the widths to which a column can be wrapped, the widest first."""
    width = _measure(column, max(limit, _MIN_WIDTH))
    yield width
    while (narrower := _measure(column, max(width - 1, _MIN_WIDTH))) < width:
        width = narrower
        yield width


def _count_lines(rows: Sequence[Sequence[str]], widths: Sequence[int]) -> int:
    """Count the lines of all cells. Those of labels count twice, since they look like new rows."""
    total = 0
    for row in rows:
        label, *cells = map(_wrap, row, widths, strict=True)
        total += 2 * len(label) + sum(len(lines) for lines in cells)
    return total


def _measure(column: Sequence[str], limit: int) -> int:
    return max(cell_len(line) for cell in column for line in _wrap(cell, limit))


def _wrap(cell: str, width: int) -> list[str]:
    """Wrap each line of a cell. An indented line continues with a deeper indent."""
    lines = []
    for text in cell.split("\n"):
        if cell_len(text) <= width:
            lines.append(text)
            continue

        indent = text.removesuffix(text.lstrip())
        hanging_indent = indent + _INDENT if indent else ""
        first, *words = _WORD.findall(keep_units_attached(text))
        lines.append(indent + first)
        for word in words:
            if cell_len(f"{lines[-1]} {word}") <= width:
                lines[-1] += f" {word}"
            else:
                lines.append(hanging_indent + word)

    return [line.replace("\N{NO-BREAK SPACE}", " ") for line in lines]
