"""Rendering of results: tables fitted to a terminal, and the same tables as HTML for Jupyter.

Tables are built once, with rich, and converted here. All text is escaped, because names come from
the user's files.
"""

import os
import re
import shutil
import sys
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from io import StringIO
from textwrap import dedent
from typing import Final, Self

lazy from rich.console import Console
lazy from rich.table import Table
lazy from rich.text import Text

from sengu.models.base.unlisted import unlisted
from sengu.sim.process_lock import Exclusive
lazy from sengu.experiments.display.compact_table import CompactTable
lazy from sengu.experiments.display.hints import reword_hints
lazy from sengu.experiments.display.wrapping import fill

WIDTH: Final = 100
"""The width, in columns, that tables are designed for."""


def width() -> int:
    """Return the terminal width or ``$COLUMNS``, or `WIDTH` if the output is a pipe."""
    has_width = sys.stdout.isatty() or "COLUMNS" in os.environ
    return shutil.get_terminal_size().columns if has_width else WIDTH


_INDENT: Final = "&emsp;"

_LIST_PADDING: Final = 8
_LABEL_WIDTHS: Final = (WIDTH, 24, 18)
"""The maximum widths of a table's first column, tried in order."""

_BEFORE_INTERVAL: Final = re.compile(r" (?=\[|\((?!!))")
"""The break point of a cell in a narrow terminal: between a number and its interval."""


@unlisted("parts")
class Renderable(Exclusive, ABC):
    """An object made of tables and paragraphs, shown by `print` and in Jupyter."""

    @abstractmethod
    def parts(self) -> Iterable[Table | str]:
        """Return the tables, and the paragraphs between them."""

    def __str__(self) -> str:
        return render_text(self._reword_parts(), width())

    def _repr_html_(self) -> str | None:
        return "\n".join(map(_render_part, self._reword_parts()))

    def _reword_parts(self) -> Iterator[Table | str]:
        """Yield the parts, with hints that name Python arguments instead of options."""
        for part in self.parts():
            if isinstance(part, Labelled):
                yield Labelled(reword_hints(part), part.label_length)
            elif isinstance(part, str):
                yield type(part)(reword_hints(part))
            else:
                texts = map(_get_cell_text, (part.title, part.caption))
                part.title, part.caption = map(reword_hints, texts)
                yield part


class Verbatim(str):
    """Text that is never wrapped, such as a command to copy."""

    __slots__ = ()


class Labelled(Verbatim):
    """Formatted text whose first ``label_length`` characters are bold in a terminal."""

    label_length: int

    def __new__(cls, text: str, label_length: int = 0) -> Self:
        labelled = super().__new__(cls, text)
        labelled.label_length = label_length
        return labelled


class YamlText(Verbatim):
    """A design or a profile, which users redirect to a file."""

    __slots__ = ()


def format_paragraph(sentences: Sequence[str]) -> Iterable[str]:
    """Yield one sentence per line, with a blank line after the last."""
    yield from sentences[:-1]
    yield from (f"{last}\n" for last in sentences[-1:])


def format_notes(notes: Sequence[str]) -> Iterable[str]:
    """Format each note as a line that starts with "Note:"."""
    return (f"Note: {text}." for text in notes)


def render_text(parts: Iterable[Table | str], width: int = WIDTH) -> str:
    """Render parts as plain text, wrapped to ``width`` unless they are `Verbatim`."""
    out = StringIO()
    # In a kernel, rich would display the text instead of writing it.
    console = Console(
        file=out, width=width, color_system=None, legacy_windows=False, force_jupyter=False
    )
    for part in fit_parts(parts, width):
        print_part(console, part)
    return "\n".join(line.rstrip() for line in out.getvalue().rstrip().split("\n"))


def print_part(console: Console, part: Table | str) -> None:
    """Print a table, or text without interpreting markup."""
    markup, verbatim = not isinstance(part, str), isinstance(part, Verbatim)
    console.print(part, highlight=False, markup=markup, emoji=markup, soft_wrap=verbatim)


def fit_parts(parts: Iterable[Table | str], width: int) -> Iterator[Table | str]:
    """Fit parts to ``width`` columns, without breaking a number.

    If a table is too wide, intervals move below their numbers. If that is not enough, the columns
    are split over several tables or, failing that, each row becomes a list.
    """
    for part in parts:
        if isinstance(part, str):
            yield part if isinstance(part, Verbatim) else _wrap_text(part, width)
            continue
        title, caption = _get_cell_text(part.title), _get_cell_text(part.caption)
        if title:
            yield _wrap_text(title, width)
        yield from _narrow_table(part, width)
        if caption:
            yield _wrap_text(caption, width)


def _wrap_text(text: str, width: int) -> str:
    """Rewrap text if any line is too long; indented lines are not joined."""
    if _measure_width([text]) <= width:
        return text
    paragraphs = re.sub(r"(?<=\S)\n(?=\S)", " ", text).split("\n")
    return "\n".join(
        _fold_lines(paragraph, width, hang=2 * paragraph.startswith(" "))
        for paragraph in paragraphs
    )


def _narrow_table(table: Table, width: int) -> Iterator[Table | str]:
    """Yield the table without its title and caption, rearranged if it is wider than ``width``."""
    if isinstance(table, CompactTable) and (text := table.format(width)):
        yield Verbatim(text)
        return
    labels, *columns = (
        [_get_cell_text(column.header), *map(_get_cell_text, column.cells)]
        for column in table.columns
    )
    whole = _rebuild_table(table, [labels, *columns])
    needed = Console(width=10_000).measure(whole).maximum
    if needed <= width:
        yield whole
        return
    edges = needed - sum(map(_measure_width, [labels, *columns])) - 2 * table.pad_edge
    for per_table in range(len(columns), 0, -1):
        for longest in _LABEL_WIDTHS:
            narrow = [_fold_lines(label, longest, hang=2) for label in labels]
            free_width = (
                width - _measure_width(narrow) + -edges * (per_table + 1) // len(table.columns)
            )
            groups = [
                columns[first : first + per_table] for first in range(0, len(columns), per_table)
            ]
            squeezed = [_squeeze_columns(group, free_width) for group in groups]
            if all(squeezed):
                yield from (
                    _rebuild_table(table, [narrow, *group], pad_edge=False) for group in squeezed
                )
                return
    yield from _transpose_rows([labels, *columns], width)


def _squeeze_columns(columns: Sequence[Sequence[str]], free_width: int) -> list[list[str]]:
    """Wrap as few cells as needed for the columns to fit; return [] if they cannot."""
    lengths = {len(line) for column in columns for cell in column for line in cell.splitlines()}
    for longest in sorted(lengths, reverse=True):
        squeezed = []
        for head, *cells in columns:
            broken = [_break_cell(cell, longest) for cell in cells]
            widest = max(longest, _measure_width(broken))
            squeezed.append([_fold_lines(head, widest, at_hyphens=True), *broken])
        if sum(map(_measure_width, squeezed)) <= free_width:
            return squeezed
    return []


def _rebuild_table(
    table: Table, columns: Sequence[Sequence[str]], *, pad_edge: bool | None = None
) -> Table:
    """Build a table in the style of ``table`` from columns that each start with a header."""
    edge = table.pad_edge if pad_edge is None else pad_edge
    rebuilt = Table(box=table.box, pad_edge=edge, show_header=table.show_header)
    heads, *rows = zip(*columns, strict=True)
    for index, head in enumerate(heads):
        rebuilt.add_column(Text(head), justify=table.columns[min(index, 1)].justify, no_wrap=True)
    for original, row in zip(table.rows, rows, strict=True):
        rebuilt.add_row(*map(Text, row), style=original.style, end_section=original.end_section)
    return rebuilt


def _transpose_rows(columns: Sequence[Sequence[str]], width: int) -> Iterator[Table | str]:
    """Yield each row as a list: its first cell, then a line for each other cell."""
    (_, *heads), *rows = zip(*columns, strict=True)
    free_width = width - _measure_width(heads) - _LIST_PADDING
    for label, *cells in rows:
        yield label
        listing = Table(box=None, show_header=False, padding=(0, 2))
        for head, cell in zip(heads, cells, strict=True):
            if cell:
                listing.add_row(Text(head.replace("\n", " ")), Text(_break_cell(cell, free_width)))
        if listing.rows:
            yield listing


def _fold_lines(text: str, longest: int, *, hang: int = 0, at_hyphens: bool = False) -> str:
    """Wrap each line at ``longest`` columns, between words."""
    indent = len(text) - len(text.lstrip())
    lines = (
        fill(
            line,
            longest,
            subsequent_indent=" " * (indent + hang),
            break_long_words=False,
            break_on_hyphens=at_hyphens,
        )
        for line in text.split("\n")
    )
    return "\n".join(lines)


def _break_cell(cell: str, longest: int) -> str:
    """Move a cell's confidence interval below its number if the line is too long."""
    lines = (
        line if len(line) <= longest else _BEFORE_INTERVAL.sub("\n", line)
        for line in cell.splitlines()
    )
    return "\n".join(lines)


def _measure_width(texts: Iterable[str]) -> int:
    return max((len(line) for text in texts for line in text.splitlines()), default=0)


def _render_part(part: Table | str) -> str:
    if isinstance(part, Labelled):
        return _render_labelled(part)
    if isinstance(part, str):
        return f"<p>{_escape_lines(part)}</p>"
    return part._repr_html_() if hasattr(part, "_repr_html_") else render_html(part)


def _render_labelled(part: Labelled) -> str:
    """Render a bold label, with its values indented below it."""
    label = part[: part.label_length].strip()
    lines = [f"<b>{escape(label)}</b>"] if label else []

    values = dedent(" " * part.label_length + part[part.label_length :])
    lines += [_INDENT + _escape_lines(line) for line in values.splitlines()]
    return f"<p>{'<br>'.join(lines)}</p>"


def render_html(table: Table) -> str:
    """Render a rich table as HTML: title, header, rows and caption."""
    heads = [_get_cell_text(column.header) for column in table.columns]
    columns = [[_get_cell_text(cell) for cell in column.cells] for column in table.columns]
    styles = [str(row.style or "") for row in table.rows]
    bold = [any(word in style for word in ("bold", "title")) for style in styles]
    rows = list(zip(*columns, strict=True))
    return render_html_table(
        heads,
        rows,
        title=_get_cell_text(table.title),
        note=_get_cell_text(table.caption),
        bold=bold,
    )


def render_html_table(
    heads: Sequence[str],
    rows: Iterable[Sequence[str]],
    *,
    title: str = "",
    note: str = "",
    bold: Sequence[bool] = (),
) -> str:
    """Render a table of plain strings as HTML.

    ``note`` is shown below the table; ``bold`` has a flag for each row.
    """
    parts = [f"<p><b>{_escape_lines(title)}</b></p>"] if title else []
    parts.append("<table>")
    if any(heads):
        parts.append(f"<thead>{_render_row(heads, 'th')}</thead>")
    is_bold = dict(enumerate(bold))
    body = (
        _render_row(row, "th" if is_bold.get(index) else "td", heads)
        for index, row in enumerate(rows)
    )
    parts += ["<tbody>", *body, "</tbody></table>"]
    if note:
        parts.append(f"<p><small>{_escape_lines(note)}</small></p>")
    return "\n".join(parts)


def _render_row(cells: Sequence[str], kind: str, heads: Sequence[str] = ()) -> str:
    """Render a row. Its values carry their ``heads``, so that a narrow page can stack them."""
    labels = dict(enumerate(heads[1:], 1))
    rendered = []
    for index, cell in enumerate(cells):
        label = f' data-label="{escape(labels[index])}"' if labels.get(index) else ""
        rendered.append(f'<{kind} style="text-align: left"{label}>{_escape_lines(cell)}</{kind}>')
    return f"<tr>{''.join(rendered)}</tr>"


def _escape_lines(text: str) -> str:
    """Escape text for HTML, and preserve its line breaks and indentation."""
    indented = len(text) - len(text.lstrip(" "))
    return _INDENT * (indented // 2) + escape(text.strip()).replace("\n", "<br>")


def _get_cell_text(cell: object) -> str:
    """Return the literal text of a rich cell, so that `shards=[[a, b]]` is not read as markup."""
    return "" if cell is None else str(cell)
