"""Draw a table as a figure, with each estimate above its confidence interval.

Column widths follow the text, so cells never overlap.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import (
    LARGE,
    PADDING_EMS,
    SECONDARY_TEXT,
    apply_layout,
    ensure_height,
    text_width_px,
    wrap_text,
)
from sengu.experiments.figures.size import SMALL, em, figure_dpi

if TYPE_CHECKING:
    from matplotlib.axes import Axes

ESTIMATE_EMS: Final = 1.7
LINE_EMS: Final = 1.2
ROW_PADDING_EMS: Final = 0.9
"""The heights of an estimate, of a line below it, and of a row's padding, in ems."""

MAX_NAME_SHARE: Final = 0.28
"""The maximum share of the width for row names; longer names are wrapped."""

_WRAP_POINTS: Final = re.compile(r" (?=to |in )|(?<=,) ")
"""Matches the positions at which an interval may be wrapped in a narrow figure."""

Lines = Sequence[str]


class Column(NamedTuple):
    """A column heading and its cells, each an estimate with its interval.

    ``bars`` has the colour and the length (0 to 1) of the bar above each estimate.
    """

    heading: str
    cells: Sequence[tuple[str, str]]
    bars: Sequence[tuple[str, float]]


def draw_table(
    ax: Axes, names: Sequence[str], columns: Sequence[Column], *, grow: bool = False
) -> None:
    """Draw one row for each name on hidden axes. Call this after the heading and footnote are set.

    With ``grow``, the figure is resized to the height of the table.
    """
    apply_layout(ax)
    em_px = em(ax) * figure_dpi(ax) / 72
    width_px = float(ax.bbox.width)
    labels = [wrap_text(name, MAX_NAME_SHARE * width_px, ax, weight="bold") for name in names]
    label_px = max(text_width_px(line, ax, 1.0, "bold") for lines in labels for line in lines)
    for wrapped in (False, True):
        cells = [
            [_cell_lines(*cell, wrapped=wrapped) for cell in column.cells] for column in columns
        ]
        widths = [
            max(
                _width_px(lines, ax) for lines in [["", *column.heading.split("\n")], *column_cells]
            )
            for column, column_cells in zip(columns, cells, strict=True)
        ]
        free_px = width_px - label_px - sum(widths)
        if free_px >= PADDING_EMS * em_px * len(columns):
            break
    gap = min(max(PADDING_EMS * em_px, free_px / len(columns)), 12 * em_px)
    ends = [
        label_px + sum(widths[: index + 1]) + gap * (index + 1) for index in range(len(columns))
    ]
    rows = list(zip(labels, zip(*cells, strict=True), strict=True))
    header_ems = (
        max(column.heading.count("\n") + 1 for column in columns) * LINE_EMS + ROW_PADDING_EMS / 2
    )
    heights = [
        ESTIMATE_EMS + LINE_EMS * (max(map(len, (name, *row))) - 1) + ROW_PADDING_EMS
        for name, row in rows
    ]
    if grow:
        ensure_height(ax, header_ems + sum(heights), exactly=True)
    # A slide has a fixed height, so distribute the rows over it.
    free_ems = ax.bbox.height / em_px - header_ems - sum(heights)
    spare_ems = min(3.0, max(0.0, free_ems / len(heights)))
    # From here on, coordinates are ems from the upper left corner.
    ax.set_xlim(0, width_px / em_px)
    ax.set_ylim(float(ax.bbox.height) / em_px, 0)
    for column, end in zip(columns, ends, strict=True):
        ax.text(end / em_px, header_ems - ROW_PADDING_EMS / 2, column.heading, ha="right",
                va="bottom", fontsize="small", weight="bold")  # fmt: skip
    top, bar_ems = header_ems, (min(widths) + 0.7 * gap) / em_px
    for index, ((name, row), height) in enumerate(zip(rows, heights, strict=True)):
        ax.axhline(top, color="#D0D0D0", linewidth=0.8)
        top += spare_ems / 2
        bottom = top + ROW_PADDING_EMS / 2 + ESTIMATE_EMS
        ax.text(0, bottom - 1.0, "\n".join(name), va="top", weight="bold")
        for lines, end, column in zip(row, ends, columns, strict=True):
            colour, share = column.bars[index]
            ax.barh(bottom - 1.75, -share * bar_ems, 0.45, end / em_px, color=colour)
            _draw_cell(ax, lines, end / em_px, bottom - 0.25)
        top += height + spare_ems / 2
    _shrink_to_fit(ax, top)


def _shrink_to_fit(ax: Axes, height_ems: float) -> None:
    """Scale down a table that is higher than its axes, as the caller's own axes may be."""
    if (scale := ax.get_ylim()[0] / height_ems) < 0.99:
        ax.set_ylim(height_ems, 0)
        for text in ax.texts:
            if text.get_gid() is None:  # not the subtitle or the footnote
                text.set_fontsize(scale * float(text.get_fontsize()))


def _cell_lines(number: str, interval: str, *, wrapped: bool) -> Lines:
    return [number, *(_WRAP_POINTS.sub("\n", interval) if wrapped else interval).split("\n")]


def _width_px(lines: Lines, ax: Axes) -> float:
    number, *others = lines
    weight = "normal" if number else "bold"  # Headings have no number.
    widths = (text_width_px(line, ax, weight=weight) for line in others)
    return max(text_width_px(number, ax, _font_scale(number)), *widths)


def _font_scale(number: str) -> float:
    """Return the font scale of a cell: large for a number, normal for words."""
    return LARGE if number[:1].isdigit() else 1.0


def _draw_cell(ax: Axes, lines: Lines, right: float, base: float) -> None:
    """Draw the lines of a cell, the first on the baseline ``base``."""
    for index, line in enumerate(lines):
        ax.text(right, base + LINE_EMS * index, line, ha="right", va="baseline",
                fontsize=em(ax) * (SMALL if index else _font_scale(line)),
                color=SECONDARY_TEXT if index else "black")  # fmt: skip
