"""The grid of a scorecard as a table for a terminal. Jupyter shows the same table in colour."""

from collections.abc import Iterator, Sequence

from sengu.experiments.display import compact_table
from sengu.experiments.scorecard.grid import MAX_COLUMNS, Grid, GridCell, GridColumn, GridRow
from sengu.experiments.scorecard.html import render_grid


class GridTable(compact_table.CompactTable):
    """A table that has its own HTML."""

    def __init__(self, grid: Grid, heads: Sequence[str], rows: Iterator[Sequence[str]]) -> None:
        super().__init__(heads, rows)
        self._grid = grid

    def _repr_html_(self) -> str:
        return render_grid(self._grid)


def format_grid(grid: Grid) -> compact_table.CompactTable:
    """Return the table; with many columns, it is turned, and has a line for each of them."""
    if len(grid.columns) <= MAX_COLUMNS:
        heads = [grid.subject, *(_write_heading(column, "\n") for column in grid.columns)]
        return GridTable(grid, heads, _list_rows(grid))
    return _turn(grid)


def _list_rows(grid: Grid) -> Iterator[list[str]]:
    for section in grid.sections:
        has_bounds = any(cell.bounds for row in section.rows for cell in row.cells)
        if section.heading:
            yield [compact_table.Section(section.heading + (" (95 % CI)" if has_bounds else ""))]

        for row in section.rows:
            label = _write_label(row) if section.heading else compact_table.Section(row.label)
            yield [label, *(_write_cell(cell, has_bounds=True) for cell in row.cells)]


def _turn(grid: Grid) -> compact_table.CompactTable:
    """Return a block of lines for each section."""
    width = max(len(section.rows) for section in grid.sections)
    rows: list[list[str]] = []
    for section in grid.sections:
        padding = [""] * (width - len(section.rows))
        labels = [row.label for row in section.rows]
        rows.append([compact_table.Section(section.heading), *labels, *padding])

        for index, column in enumerate(grid.columns):
            cells = [_write_cell(row.cells[index], has_bounds=False) for row in section.rows]
            rows.append([_write_heading(column, " "), *cells, *padding])
    return compact_table.CompactTable([grid.subject, *[""] * width], rows)


def _write_label(row: GridRow) -> str:
    label = f"{row.label} ({row.aside})" if row.aside else row.label
    return f"- {label}" if row.kind == "item" else label


def _write_heading(column: GridColumn, gap: str) -> str:
    if not column.notes:
        return column.label
    return f"{column.label}{gap}({'; '.join(column.notes)})"


def _write_cell(cell: GridCell, *, has_bounds: bool) -> str:
    verdict = "trade-off" if cell.is_trade_off else cell.mark
    text = f"{verdict}: {cell.text}" if verdict else cell.text
    remarks = list(cell.remarks)
    if cell.end:
        text += f" {remarks.pop(0)}"

    bounds = f"\n({cell.bounds})" if has_bounds and cell.bounds else ""
    return "; ".join([text, *remarks]) + bounds
