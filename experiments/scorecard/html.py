"""The grid of a scorecard as HTML, with inline styles, for Jupyter and for the review page."""

from collections.abc import Iterator, Sequence
from html import escape
from typing import Final

from sengu.experiments.display.wrapping import keep_units_attached
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.scorecard import colours
from sengu.experiments.scorecard.grid import Grid, GridCell, GridColumn, GridRow

_CELL: Final = "text-align: left; vertical-align: top; padding: 0.3em 0.6em; border: 0;"
_SMALL: Final = "display: block; font-size: 0.86em; font-weight: 400;"
_BOUNDS: Final = "font-size: 0.86em; color: inherit; white-space: nowrap;"
_PRINTED: Final = "print-color-adjust: exact; -webkit-print-color-adjust: exact;"


def render_grid(grid: Grid) -> str:
    """Return a table in which today's column is shaded, and the chosen one framed.

    Each cell names its column in attributes, so that a narrow page can rearrange the table.
    """
    style = f"border-collapse: collapse; background: white; color: {colours.INK}; {_PRINTED}"
    columns = "".join(f'<col style="{_style_column(column)}">' for column in grid.columns)
    heads = "".join(
        f'<th scope="col" {_write_attributes(column)}>'
        f"{escape(column.label)}{_render_notes(column.notes)}</th>"
        for column in grid.columns
    )
    corner = f'<td style="{_CELL} color: {colours.NOTES}">{escape(grid.subject)}</td>'
    return "\n".join(
        [
            f'<table class="scorecard" style="{style}"><colgroup><col>{columns}</colgroup>',
            f'<thead><tr style="background: none">{corner}{heads}</tr></thead><tbody>',
            *(f'<tr style="background: none">{row}</tr>' for row in _list_rows(grid)),
            "</tbody></table>",
        ]
    )


def _style_column(column: GridColumn) -> str:
    shade = f"background: {colours.TODAY};" if column.is_reference else ""
    frame = f"border: 2px solid {colours.INK};" if column.is_chosen else ""
    return shade + frame


def _write_attributes(column: GridColumn) -> str:
    label = f"{column.label} ({'; '.join(column.notes)})" if column.notes else column.label
    roles = {"reference": column.is_reference, "chosen": column.is_chosen}
    classes = " ".join(role for role, applies in roles.items() if applies)
    return f'class="{classes}" data-label="{escape(label)}" style="{_CELL}"'


def _list_rows(grid: Grid) -> Iterator[str]:
    for section in grid.sections:
        if section.heading:
            style = f"{_CELL} color: {colours.NOTES}; font-size: max(0.8em, 12px)"
            blank = f'<td style="{_CELL}"></td>' * len(grid.columns)
            yield f'<th scope="row" style="{style}">{escape(section.heading)}</th>{blank}'

        for row in section.rows:
            scale = row.scale if row.kind == "total" else 0.0
            cells = (
                f"<td {_write_attributes(column)}>{_render_cell(cell, scale)}</td>"
                for column, cell in zip(grid.columns, row.cells, strict=True)
            )
            yield _render_label(row) + "".join(cells)


def _render_label(row: GridRow) -> str:
    style = f"{_CELL} font-weight: {700 if row.kind == 'total' else 400};"
    if row.kind == "item":
        style += " padding-left: 1.6em;"

    frequency = f' <small style="{_BOUNDS}">({escape(row.aside)})</small>' if row.aside else ""
    return f'<th scope="row" style="{style}">{escape(row.label)}{frequency}</th>'


def _render_cell(cell: GridCell, scale: float) -> str:
    text = escape(cell.text)
    if cell.harm:
        is_split = cell.harm is Harm.TWO_MASTERS
        fill = colours.TWO_MASTERS if is_split else colours.OUTAGE
        frame = "outline: 0.1em solid white; outline-offset: -0.25em;"
        style = f"background: {fill}; color: white; padding: 0.4em 0.7em;"
        style += frame if is_split else ""
        return f'<div class="tile" style="{style}"><b>{text}</b>{_render_notes(cell.remarks)}</div>'

    colour = colours.MARKS[cell.mark]
    if cell.mark:
        text = f'<b style="color: {colour}" title="{cell.mark}">{text}</b>'
    if cell.bounds:
        text += f' <small style="{_BOUNDS}">({_escape_amounts(cell.bounds)})</small>'
    if cell.value and scale:
        width = f"width: {100 * cell.value / scale:.0f}%; min-width: 1px; height: 0.5em"
        text += f'<div class="bar" style="{width}; background: {colour}"></div>'

    notes = list(cell.remarks)
    if cell.rate_bounds:
        notes.append(f"other rates: {cell.rate_bounds}")
    return text + _render_notes(notes)


def _escape_amounts(text: str) -> str:
    return escape(keep_units_attached(text))


def _render_notes(notes: Sequence[str]) -> str:
    return "".join(f'<span style="{_SMALL}">{_escape_amounts(note)}</span>' for note in notes)
