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
from sengu.experiments.figures.palette import MUTED, WHITE
from sengu.experiments.figures.size import SMALL, em, em_px, is_slide
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.text_size import text_width_px
from sengu.experiments.scorecard import colours
from sengu.experiments.scorecard.grid import Grid, GridCell, GridColumn, GridRow, GridSection
from sengu.experiments.scorecard.scorecard import Scorecard

_LINE_EMS: Final = 1.25
_BAR_EMS: Final = 0.75
_PADDING_EMS: Final = 0.5
_HEADING_EMS: Final = 1.7
"""The heights of a line, a bar and a section's heading, and the room around the text of a cell."""

_NARROW_EMS: Final = 0.45
"""The mean width of the characters of a narrow text."""

_MAX_STRETCH_EMS: Final = 1.3
"""The most that a row grows to fill a slide."""

_VALUE_SIZES: Final = (1.2, 1.1, 1.0, 0.9, SMALL)
"""The font sizes of the values, relative to the labels; the largest that fits is used."""

_LABEL_SHARES: Final = (0.31, 0.24, 0.17)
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

    def measure(self, text: str, size: float, weight: str) -> float:
        """Return the width of a line in ems."""
        return text_width_px(text, self.ax, size, weight) / em_px(self.ax)

    def wrap(self, text: str, width_ems: float, style: _Text) -> _Text:
        """Return a text in a style, in as few lines as fit the width."""
        lines = [text]
        characters = min(cell_len(text), round(width_ems / style.size / _NARROW_EMS))
        while characters > 1:
            if all(self.measure(line, style.size, style.weight) <= width_ems for line in lines):
                break
            lines = wrap(text, characters)
            characters -= 1
        return style._replace(lines=lines)

    def fit_label(self, text: str, colour: str = colours.INK) -> _Text:
        """Return the label of a row."""
        return self.wrap(text, self.label_ems - 1, _Text((), min(self.size, 1.0), colour))

    def fit_heading(self, column: GridColumn) -> list[_Text]:
        """Return the label of a column above its notes."""
        label = self._fit(column.label, _Text((), self.size, weight="bold"))
        return [label, *(self._fit(note, _Text((), SMALL, colours.NOTES)) for note in column.notes)]

    def fit_cell(self, cell: GridCell) -> list[_Text]:
        """Return the value of a cell above its remarks."""
        value = _Text((), self.size)
        note = _Text((), SMALL, colours.NOTES)
        if cell.is_lasting:
            value = _Text((), min(self.size, 1.0), WHITE, "bold")
            note = _Text((), SMALL, WHITE)
        elif cell.mark:
            value = _Text((), self.size, colours.MARKS[cell.mark], "bold")

        remarks = list(cell.remarks)
        if cell.value == 0 and cell.bounds:
            remarks.append(cell.bounds)
        if cell.rate_bounds:
            remarks.append(f"other rates: {cell.rate_bounds}")

        # The text of a tile stays inside its border.
        border_ems = 1.4 * _PADDING_EMS if cell.is_lasting else 0.0
        layout = self._replace(column_ems=self.column_ems - border_ems)
        return [layout._fit(cell.text, value), *(layout._fit(remark, note) for remark in remarks)]

    def _fit(self, text: str, style: _Text) -> _Text:
        return self.wrap(text, self.column_ems - 2.6 * _PADDING_EMS, style)

    def measure_heading(self, grid: Grid) -> float:
        """Return the height of the columns' headings."""
        heights = [_sum_heights(self.fit_heading(column)) for column in grid.columns]
        return max(self.fit_label(grid.subject).height_ems, *heights) + _PADDING_EMS

    def measure_row(self, row: GridRow) -> float:
        """Return the least height of a row."""
        heights = [self.fit_label(row.label).height_ems]
        for cell in row.cells:
            extra_ems = _PADDING_EMS if cell.is_lasting else _BAR_EMS * _has_bars(row)
            heights.append(_sum_heights(self.fit_cell(cell)) + extra_ems)
        return max(heights) + _PADDING_EMS

    def measure_grid(self, grid: Grid) -> float:
        """Return the least height of the whole table."""
        headings_ems = _HEADING_EMS * sum(bool(section.heading) for section in grid.sections)
        return self.measure_heading(grid) + headings_ems + sum(map(self.measure_row, grid.rows))

    def splits_words(self, grid: Grid) -> bool:
        """Return whether a word of a cell is wider than its column."""
        cells = [*row.cells for row in grid.rows]
        texts = [*self.fit_cell(cell) for cell in cells]
        words = {*f"{cell.text} {' '.join(cell.remarks)} {cell.bounds}".split() for cell in cells}
        words |= {*f"other rates: {cell.rate_bounds}".split() for cell in cells}
        return any(word not in words for text in texts for word in " ".join(text.lines).split())


def _sum_heights(texts: Sequence[_Text]) -> float:
    return sum(text.height_ems for text in texts)


def _has_bars(row: GridRow) -> bool:
    return any(cell.value for cell in row.cells)


def plot_scorecard(scorecard: Scorecard, ax: Axes, *, grow: bool = False) -> Axes:
    """Draw a scorecard on some axes, and return them. With ``grow``, the figure fits its rows."""
    grid = scorecard.grid
    with figure_style(em(ax)):
        ax.set_axis_off()
        set_heading(ax, scorecard.headline)
        set_footnote(ax, *scorecard.legend, source=scorecard.source)

        layout = _fit_layout(ax, grid, grow=grow)
        width_ems = ax.bbox.width / em_px(ax)
        height_ems = ax.bbox.height / em_px(ax)
        needed_ems = layout.measure_grid(grid)

        # Only axes that the caller supplied can be too low; everything in them then shrinks.
        zoom = min(1.0, height_ems / needed_ems)
        ax.set(xlim=(0, width_ems), ylim=(height_ems / zoom, 0))
        spare_ems = max(0.0, height_ems - needed_ems) / (len(grid.rows) + 1)
        _Painter(layout, zoom, min(spare_ems, _MAX_STRETCH_EMS)).draw(grid)
    return ax


def _fit_layout(ax: Axes, grid: Grid, *, grow: bool) -> _Layout:
    """Return the layout with the largest values that fits the axes, which may have to grow."""
    while True:
        apply_layout(ax)
        height_ems = ax.bbox.height / em_px(ax)
        layouts = list(_list_layouts(ax, grid))
        whole = [layout for layout in layouts if not layout.splits_words(grid)]

        if grow and not is_slide(ax):
            layout = next((each for each in whole if each.size <= 1), layouts[-1])
            ensure_height(ax, layout.measure_grid(grid), exactly=True)
            return layout
        for layout in whole:
            if layout.measure_grid(grid) <= height_ems:
                return layout
        if not grow:
            return min(whole or layouts, key=lambda layout: layout.measure_grid(grid))

        # A slide grows in both directions, so that it stays 16:9.
        ensure_height(ax, 1.12 * height_ems)


def _list_layouts(ax: Axes, grid: Grid) -> Iterator[_Layout]:
    """Yield the possible layouts, the most legible first."""
    width_ems = ax.bbox.width / em_px(ax)
    labels = [grid.subject, *(row.label for row in grid.rows)]
    longest_ems = max(text_width_px(label, ax, 1.0) for label in labels) / em_px(ax)

    for size in _VALUE_SIZES:
        for share in _LABEL_SHARES:
            label_ems = min(share * width_ems, max(longest_ems + 2, 0.2 * width_ems))
            column_ems = (width_ems - label_ems) / len(grid.columns)
            yield _Layout(ax, size, label_ems, min(column_ems, 0.4 * width_ems))


class _Painter:
    """Draws a grid from top to bottom. Each row gets ``spare_ems`` more than it needs."""

    def __init__(self, layout: _Layout, zoom: float, spare_ems: float) -> None:
        self._layout = layout
        self._ax = layout.ax
        self._zoom = zoom
        self._spare_ems = spare_ems

    def draw(self, grid: Grid) -> None:
        """Draw the headings and the rows, and then shade and frame their columns."""
        layout = self._layout
        lefts = layout.label_ems + layout.column_ems * np.arange(len(grid.columns) + 1)

        top = _PADDING_EMS / 2 + self._spare_ems / 3
        self._write([layout.fit_label(grid.subject, colours.NOTES)], 0, top + 0.1)
        for column, left in zip(grid.columns, lefts, strict=False):
            self._write(layout.fit_heading(column), left + 1.3 * _PADDING_EMS, top)

        top = layout.measure_heading(grid) + self._spare_ems / 2
        for number, section in enumerate(grid.sections):
            if number:
                self._ax.hlines(top, 0, lefts[-1], colours.MARKS[""], linewidth=0.8)
            top = self._draw_section(section, lefts, top)

        for column, left in zip(grid.columns, lefts, strict=False):
            box = left, 0, layout.column_ems, top
            if column.is_reference:
                self._fill(*box, color=colours.TODAY, zorder=0, gid="today")
            if column.is_chosen:
                self._fill(*box, fill=False, color=colours.INK, linewidth=1.6, gid="chosen")

    def _draw_section(self, section: GridSection, lefts: Iterable[float], top: float) -> float:
        """Draw a section from ``top`` on, and return where it ends."""
        layout = self._layout
        if section.heading:
            self._write([_Text([section.heading], SMALL, colours.NOTES, "bold")], 0, top + 0.5)
            top += _HEADING_EMS

        for row in section.rows:
            height_ems = layout.measure_row(row) + self._spare_ems
            label = layout.fit_label(row.label)
            self._write([label], 0, top + (height_ems - label.height_ems) / 2)

            for cell, left in zip(row.cells, lefts, strict=False):
                if cell.is_lasting:
                    self._draw_tile(cell, left, top, height_ems)
                elif _has_bars(row):
                    margin_ems = (self._spare_ems + _PADDING_EMS) / 2
                    self._draw_value(cell, left, top + margin_ems, section.find_scale(row))
                else:
                    margin_ems = (height_ems - _sum_heights(layout.fit_cell(cell))) / 2
                    self._draw_value(cell, left, top + margin_ems, scale=0.0)
            top += height_ems
        return top

    def _draw_tile(self, cell: GridCell, left: float, top: float, height_ems: float) -> None:
        width_ems = self._layout.column_ems
        colour = colours.TWO_MASTERS if cell.has_two_masters else colours.OUTAGE
        self._fill(left + 0.2, top + 0.2, width_ems - 0.4, height_ems - 0.4, color=colour)
        if cell.has_two_masters:
            box = left + 0.4, top + 0.4, width_ems - 0.8, height_ems - 0.8
            self._fill(*box, fill=False, color=WHITE, linewidth=1.4, linestyle=(0, (3, 1.5)))

        texts = self._layout.fit_cell(cell)
        self._write(texts, left + 1.5 * _PADDING_EMS, top + (height_ems - _sum_heights(texts)) / 2)

    def _draw_value(self, cell: GridCell, left: float, top: float, scale: float) -> None:
        """Draw a value above its bar and its remarks; without a ``scale``, there is no bar."""
        value, *remarks = self._layout.fit_cell(cell)
        left += 1.3 * _PADDING_EMS
        top = self._write([value], left, top, gid=f"{cell.design}/value")
        self._write(remarks, left, top + (_BAR_EMS + 0.05 if scale else 0.0))
        if not scale or cell.value is None:
            return

        room_ems = self._layout.column_ems - 3 * _PADDING_EMS
        thickness_ems = _BAR_EMS - 0.15

        def locate(amount: float | None) -> float:
            return left + room_ems * min(1.0, (amount or 0.0) / scale)

        def draw_line(low: float | None, high: float | None, y: float, colour: str) -> None:
            self._ax.hlines(y, locate(low), locate(high), colour, linewidth=1.2, zorder=3)
            if (high or 0.0) > scale:
                self._ax.plot(locate(high), y, ">", color=colour, markersize=0.3 * em(self._ax))

        width_ems = max(locate(cell.value) - left, 0.08 if cell.value else 0.0)
        self._fill(left, top, width_ems, thickness_ems, color=colours.MARKS[cell.mark])
        if cell.high is not None:
            draw_line(cell.low, cell.high, top + thickness_ems / 2, colours.INK)
        if rates := cell.rate_range:
            draw_line(rates.low, rates.high, top + _BAR_EMS - 0.02, MUTED)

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
