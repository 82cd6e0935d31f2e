"""A scorecard as a slide: a column for each design or value, and a row for each fault or metric.

The axes are measured in ems, the font size of their labels, with the origin at the top left.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final, NamedTuple

import numpy as np
from matplotlib.axes import Axes
from matplotlib.patches import Rectangle
from rich.cells import cell_len

from sengu.experiments.display.wrapping import wrap
from sengu.experiments.figures.labels import apply_layout, ensure_height, set_footnote, set_heading
from sengu.experiments.figures.palette import WHITE
from sengu.experiments.figures.size import SMALL, em, em_px, is_slide
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.text_size import text_width_px
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.scorecard import colours
from sengu.experiments.scorecard.grid import Grid, GridCell, GridColumn, GridRow, GridSection
from sengu.experiments.scorecard.scorecard import Scorecard

_LINE_EMS: Final = 1.25
_BAR_EMS: Final = 0.75
_PADDING_EMS: Final = 0.5
_HEADING_EMS: Final = 1.7
"""The heights of a line, a bar and a section's heading, and the room around the text of a cell."""

_INDENT_EMS: Final = 0.9
"""The indent of an item below its total."""

_NARROW_EMS: Final = 0.45
"""The mean width of the characters of a narrow text."""

_NOTE_SHARE: Final = 0.94
"""Heuristic: the share of the width for a note. Hinted glyphs are wider than their outlines."""

_MAX_STRETCH_EMS: Final = 1.3
"""The most that a row grows to fill a slide."""

_VALUE_SIZES: Final = (1.2, 1.1, 1.0, 0.9, SMALL)
"""The font sizes of the values, relative to the labels; the largest that fits is used."""

_LABEL_SHARES: Final = (0.44, 0.38, 0.31, 0.24, 0.17)
"""The shares of the width that the labels of the rows may take."""


class _Text(NamedTuple):
    """Wrapped lines in one style; ``size`` is relative to the font of the labels."""

    lines: Sequence[str]
    size: float
    colour: str = colours.INK
    weight: str = "normal"

    @property
    def height_ems(self) -> float:
        """The height of all lines."""
        return len(self.lines) * self.size * _LINE_EMS


class _Layout(NamedTuple):
    """The font size of the values, and the widths of the labels and of a column in ems."""

    ax: Axes
    size: float
    label_ems: float
    column_ems: float
    has_intervals: bool

    def measure_line(self, text: str, size: float, weight: str) -> float:
        """Return the width of a line in ems."""
        return text_width_px(text, self.ax, size, weight) / em_px(self.ax)

    def wrap(self, text: str, width_ems: float, style: _Text) -> _Text:
        """Return a text in a style, in as few lines as fit the width."""
        lines = [text]
        characters = min(cell_len(text), round(width_ems / style.size / _NARROW_EMS))
        while characters > 1:
            if all(
                self.measure_line(line, style.size, style.weight) <= width_ems for line in lines
            ):
                break
            lines = wrap(text, characters)
            characters -= 1
        return style._replace(lines=lines)

    def fit_subject(self, grid: Grid) -> _Text:
        """Return the text above the labels of the rows."""
        style = _Text((), min(self.size, 1.0), colours.NOTES)
        return self.wrap(grid.subject, self.label_ems - 1, style)

    def fit_label(self, row: GridRow) -> list[_Text]:
        """Return the label of a row, above any frequency that has no room beside it."""
        size = min(self.size, 1.0)
        style = _Text((), size)
        if row.kind == "total":
            style = _Text((), min(self.size, 1.1), weight="bold")

        width_ems = self.label_ems - 1 - _INDENT_EMS * (row.kind == "item")
        label = self.wrap(_write_label(row), width_ems, style)
        if not row.aside or self.has_room_beside(row):
            return [label]
        return [label, self.wrap(row.aside, width_ems, _Text((), SMALL, colours.NOTES))]

    def has_room_beside(self, row: GridRow) -> bool:
        """Return whether the frequency of an item fits on the line of its label."""
        return row.kind == "item" and _measure_label(self.ax, row, self.size) <= self.label_ems

    def fit_notes(self, notes: Sequence[str], width_ems: float) -> list[_Text]:
        """Return the grey lines below the table."""
        style = _Text((), min(self.size, 0.95), colours.NOTES)
        return [self.wrap(note, _NOTE_SHARE * width_ems, style) for note in notes]

    def fit_heading(self, column: GridColumn) -> list[_Text]:
        """Return the label of a column above its notes."""
        label = self._fit(column.label, _Text((), self.size, weight="bold"))
        return [label, *(self._fit(note, _Text((), SMALL, colours.NOTES)) for note in column.notes)]

    def fit_cell(self, cell: GridCell, row: GridRow) -> list[_Text]:
        """Return the value of a cell above its remarks."""
        is_plain = row.kind in ("item", "text")
        weight = "bold" if row.kind == "total" else "normal"
        value = _Text((), min(self.size, 1.0) if is_plain else self.size, weight=weight)
        note = _Text((), SMALL, colours.NOTES)
        if cell.harm:
            value = _Text((), min(self.size, 1.0), WHITE, "bold")
            note = _Text((), SMALL, WHITE)
        elif cell.mark:
            value = _Text((), self.size, colours.MARKS[cell.mark], "bold")

        # The text of a tile stays inside its border.
        border_ems = 1.4 * _PADDING_EMS if cell.harm else 0.0
        layout = self._replace(column_ems=self.column_ems - border_ems)
        remarks = [layout._fit(remark, note) for remark in self.list_remarks(cell)]
        return [layout._fit(cell.text, value), *remarks]

    def list_remarks(self, cell: GridCell) -> list[str]:
        """Return the lines below a value. "None seen" always has its upper bound."""
        remarks = list(cell.remarks)
        if cell.bounds and (cell.value == 0 or self.has_intervals):
            remarks.append(cell.bounds)
        if cell.rate_bounds and self.has_intervals:
            remarks.append(f"other rates: {cell.rate_bounds}")
        return remarks

    def _fit(self, text: str, style: _Text) -> _Text:
        return self.wrap(text, self.column_ems - 2.6 * _PADDING_EMS, style)

    def measure_heading(self, grid: Grid) -> float:
        """Return the height of the columns' headings."""
        heights = [_sum_heights(self.fit_heading(column)) for column in grid.columns]
        return max(self.fit_subject(grid).height_ems, *heights) + _PADDING_EMS

    def measure_row(self, row: GridRow) -> float:
        """Return the least height of a row."""
        heights = [_sum_heights(self.fit_label(row))]
        for cell in row.cells:
            extra_ems = _PADDING_EMS if cell.harm else _BAR_EMS * _has_bar(cell, row)
            heights.append(_sum_heights(self.fit_cell(cell, row)) + extra_ems)
        return max(heights) + _PADDING_EMS * (0.3 if row.kind == "item" else 1)

    def measure(self, scorecard: Scorecard) -> float:
        """Return the least height of the table with its grey lines."""
        grid = scorecard.grid
        headings_ems = _HEADING_EMS * sum(section.is_qualified for section in grid.sections)
        table_ems = (
            self.measure_heading(grid) + headings_ems + sum(map(self.measure_row, grid.rows))
        )

        notes = self.fit_notes(scorecard.notes, self.ax.bbox.width / em_px(self.ax))
        return table_ems + _sum_heights(notes) + _PADDING_EMS * bool(notes)

    def splits_words(self, grid: Grid) -> bool:
        """Return whether a word of a cell is wider than its column."""
        for row in grid.rows:
            for cell in row.cells:
                words = " ".join([cell.text, *self.list_remarks(cell)]).split()
                lines = [*text.lines for text in self.fit_cell(cell, row)]
                if " ".join(lines).split() != words:
                    return True
        return False


def _sum_heights(texts: Sequence[_Text]) -> float:
    return sum(text.height_ems for text in texts)


def _has_bar(cell: GridCell, row: GridRow) -> bool:
    return row.kind == "total" and bool(cell.value)


def _write_label(row: GridRow) -> str:
    return f"{row.label} {row.period}".rstrip()


def _measure_label(ax: Axes, row: GridRow, size: float) -> float:
    """Return the width in ems that a row's label needs to stay on one line."""
    is_total = row.kind == "total"
    style = (min(size, 1.1), "bold") if is_total else (min(size, 1.0), "normal")
    width_ems = text_width_px(_write_label(row), ax, *style) / em_px(ax) + 1.5
    if row.kind == "item":
        width_ems += _INDENT_EMS + text_width_px(row.aside, ax, SMALL) / em_px(ax)
    return width_ems


def plot_scorecard(
    scorecard: Scorecard, ax: Axes, *, grow: bool = False, intervals: bool = False
) -> Axes:
    """Draw a scorecard on some axes, and return them. With ``grow``, the figure fits its rows."""
    legend = [*scorecard.legend, "" if intervals else scorecard.rate_range]
    if intervals:
        legend.insert(1, "Lines: 95 % CI.")

    with figure_style(em(ax)):
        ax.set_axis_off()
        set_heading(ax, scorecard.headline)
        set_footnote(ax, *legend, source=scorecard.source)

        layout = _fit_layout(ax, scorecard, grow=grow, intervals=intervals)
        width_ems = ax.bbox.width / em_px(ax)
        height_ems = ax.bbox.height / em_px(ax)
        needed_ems = layout.measure(scorecard)

        # Only axes that the caller supplied can be too low; everything in them then shrinks.
        zoom = min(1.0, height_ems / needed_ems)
        ax.set(xlim=(0, width_ems), ylim=(height_ems / zoom, 0))
        spare_ems = max(0.0, height_ems - needed_ems) / (len(scorecard.grid.rows) + 1)
        _Painter(layout, zoom, min(spare_ems, _MAX_STRETCH_EMS)).draw(scorecard)
    return ax


def _fit_layout(ax: Axes, scorecard: Scorecard, *, grow: bool, intervals: bool) -> _Layout:
    """Return the layout with the largest values that fits the axes, which may have to grow."""
    grid = scorecard.grid
    while True:
        apply_layout(ax)
        height_ems = ax.bbox.height / em_px(ax)
        layouts = list(_list_layouts(ax, grid, intervals=intervals))
        whole = [layout for layout in layouts if not layout.splits_words(grid)]

        if grow and not is_slide(ax):
            layout = next((each for each in whole if each.size <= 1), layouts[-1])
            ensure_height(ax, layout.measure(scorecard), exactly=True)
            return layout
        for layout in whole:
            if layout.measure(scorecard) <= height_ems:
                return layout
        if not grow:
            return min(whole or layouts, key=lambda layout: layout.measure(scorecard))

        # A slide grows in both directions, so that it stays 16:9.
        ensure_height(ax, 1.12 * height_ems)


def _list_layouts(ax: Axes, grid: Grid, *, intervals: bool) -> Iterator[_Layout]:
    """Yield the possible layouts, the most legible first."""
    width_ems = ax.bbox.width / em_px(ax)
    subject_ems = text_width_px(grid.subject, ax, 1.0) / em_px(ax) + 1.5

    for size in _VALUE_SIZES:
        longest_ems = max(subject_ems, *(_measure_label(ax, row, size) for row in grid.rows))
        for share in _LABEL_SHARES:
            label_ems = min(share * width_ems, max(longest_ems + 0.5, 0.2 * width_ems))
            column_ems = (width_ems - label_ems) / len(grid.columns)
            yield _Layout(ax, size, label_ems, min(column_ems, 0.4 * width_ems), intervals)


class _Painter:
    """Draws a grid from top to bottom. Each row gets ``spare_ems`` more than it needs."""

    def __init__(self, layout: _Layout, zoom: float, spare_ems: float) -> None:
        self._layout = layout
        self._ax = layout.ax
        self._zoom = zoom
        self._spare_ems = spare_ems

    def draw(self, scorecard: Scorecard) -> None:
        """Draw the headings and the rows, shade and frame their columns, and add the grey lines."""
        grid = scorecard.grid
        layout = self._layout
        lefts = layout.label_ems + layout.column_ems * np.arange(len(grid.columns) + 1)

        top = _PADDING_EMS / 2 + self._spare_ems / 3
        self._write([layout.fit_subject(grid)], 0, top + 0.1)
        for column, left in zip(grid.columns, lefts, strict=False):
            self._write(layout.fit_heading(column), left + 1.3 * _PADDING_EMS, top)

        top = layout.measure_heading(grid) + self._spare_ems / 2
        for section in grid.sections:
            top = self._draw_section(section, list(lefts), top)

        for column, left in zip(grid.columns, lefts, strict=False):
            box = left, 0, layout.column_ems, top
            if column.is_reference:
                self._fill(*box, color=colours.TODAY, zorder=0, gid="today")
            if column.is_chosen:
                self._fill(*box, fill=False, color=colours.INK, linewidth=1.6, gid="chosen")

        notes = layout.fit_notes(scorecard.notes, self._ax.get_xlim()[1])
        self._write(notes, 0, top + _PADDING_EMS + self._spare_ems / 3)

    def _draw_section(self, section: GridSection, lefts: Sequence[float], top: float) -> float:
        """Draw a section from ``top`` on, and return where it ends."""
        for number, row in enumerate(section.rows):
            if row.kind != "item":
                self._ax.hlines(top, 0, lefts[-1], colours.MARKS[""], linewidth=0.8)
            if section.is_qualified and not number:
                self._write([_Text([section.heading], SMALL, colours.NOTES, "bold")], 0, top + 0.5)
                top += _HEADING_EMS

            height_ems = self._layout.measure_row(row) + self._spare_ems
            self._draw_label(row, top, height_ems)
            for cell, left in zip(row.cells, lefts, strict=False):
                if cell.harm:
                    self._draw_tile(cell, row, left, top, height_ems)
                else:
                    self._draw_value(cell, row, left, top, height_ems)
            top += height_ems
        return top

    def _draw_label(self, row: GridRow, top: float, height_ems: float) -> None:
        layout = self._layout
        texts = layout.fit_label(row)
        indent_ems = _INDENT_EMS * (row.kind == "item")
        self._write(texts, indent_ems, top + (height_ems - _sum_heights(texts)) / 2)

        if row.aside and layout.has_room_beside(row):
            frequency = _Text([row.aside], SMALL, colours.NOTES)
            width_ems = self._zoom * layout.measure_line(row.aside, SMALL, "normal")
            left = layout.label_ems - _PADDING_EMS - width_ems
            self._write([frequency], left, top + (height_ems - frequency.height_ems) / 2)

    def _draw_tile(
        self, cell: GridCell, row: GridRow, left: float, top: float, height_ems: float
    ) -> None:
        width_ems = self._layout.column_ems
        is_split = cell.harm is Harm.TWO_MASTERS
        colour = colours.TWO_MASTERS if is_split else colours.OUTAGE
        self._fill(left + 0.2, top + 0.2, width_ems - 0.4, height_ems - 0.4, color=colour)
        if is_split:
            box = left + 0.35, top + 0.35, width_ems - 0.7, height_ems - 0.7
            self._fill(*box, fill=False, color=WHITE, linewidth=1.0, linestyle=(0, (3, 1.5)))

        texts = self._layout.fit_cell(cell, row)
        self._write(texts, left + 1.5 * _PADDING_EMS, top + (height_ems - _sum_heights(texts)) / 2)

    def _draw_value(
        self, cell: GridCell, row: GridRow, left: float, top: float, height_ems: float
    ) -> None:
        """Draw a value above its bar and its remarks. The totals of a row share their top."""
        value, *remarks = texts = self._layout.fit_cell(cell, row)
        left += 1.3 * _PADDING_EMS
        margin_ems = (height_ems - _sum_heights(texts)) / 2
        if row.kind == "total":
            margin_ems = (self._spare_ems + _PADDING_EMS) / 2

        top = self._write([value], left, top + margin_ems, gid=f"{cell.design}/value")
        if _has_bar(cell, row):
            self._draw_bar(cell, left, top, row.scale)
            top += _BAR_EMS + 0.05
        self._write(remarks, left, top)

    def _draw_bar(self, cell: GridCell, left: float, top: float, scale: float) -> None:
        room_ems = self._layout.column_ems - 3 * _PADDING_EMS
        thickness_ems = _BAR_EMS - 0.15

        def locate(amount: float | None) -> float:
            return left + room_ems * min(1.0, (amount or 0.0) / scale)

        def draw_line(low: float | None, high: float | None, y: float, colour: str) -> None:
            self._ax.hlines(y, locate(low), locate(high), colour, linewidth=1.2, zorder=3, gid="ci")
            if (high or 0.0) > scale:
                self._ax.plot(locate(high), y, ">", color=colour, markersize=0.3 * em(self._ax))

        width_ems = max(locate(cell.value) - left, 0.08)
        self._fill(left, top, width_ems, thickness_ems, color=colours.MARKS[cell.mark])
        if self._layout.has_intervals and cell.high is not None:
            draw_line(cell.low, cell.high, top + thickness_ems / 2, colours.INK)

    def _write(self, texts: Iterable[_Text], left: float, top: float, gid: str = "") -> float:
        """Write some texts below each other, and return where they end."""
        for text in texts:
            self._ax.text(
                left,
                top + text.height_ems / 2,
                "\n".join(text.lines),
                fontsize=self._zoom * text.size * em(self._ax),
                color=text.colour,
                weight=text.weight,
                va="center",
                linespacing=1.1,
                in_layout=False,
                gid=gid or None,
            )
            top += text.height_ems
        return top

    def _fill(self, left: float, top: float, width: float, height: float, **style: Any) -> None:
        box = Rectangle((left, top), width, height, linewidth=0, clip_on=False, in_layout=False)
        box.set(**style)
        self._ax.add_patch(box)
