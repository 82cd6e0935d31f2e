"""Draw a table as a figure, with each estimate above its confidence interval.

Column widths follow the text, so cells never overlap.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import (
    LARGE,
    QUIET,
    SPACE,
    apply_layout,
    ensure_height,
    text_width_px,
    wrap_text,
)
from sengu.experiments.figures.size import SMALL, dpi_of, em

if TYPE_CHECKING:
    from matplotlib.axes import Axes

NUMBER: Final = 1.7
LINE: Final = 1.2
PADDING: Final = 0.9
"""The heights of an estimate, of a line below it, and of a row's padding, in ems."""

NAMES_SHARE: Final = 0.28
"""The maximum share of the width for row names; longer names are wrapped."""

_WRAP_POINTS: Final = re.compile(r" (?=to |in )|(?<=,) ")
"""Matches the positions at which an interval may be wrapped in a narrow figure."""

Lines = Sequence[str]


class Column(NamedTuple):
    """A column heading and its cells, each an estimate with its interval."""

    heading: str
    cells: Sequence[tuple[str, str]]


def write_table(
    ax: Axes, names: Sequence[str], columns: Sequence[Column], *, grow: bool = False
) -> None:
    """Draw one row for each name on hidden axes. Call this after the heading and footnote are set.

    With ``grow``, the figure is resized to the height of the table.
    """
    apply_layout(ax)
    em_px = em(ax) * dpi_of(ax) / 72
    width_px = float(ax.bbox.width)
    labels = [wrap_text(name, NAMES_SHARE * width_px, ax, weight="bold") for name in names]
    label_px = max(text_width_px(line, ax, 1.0, "bold") for lines in labels for line in lines)
    for in_two in (False, True):
        cells = [[_lines(*cell, in_two=in_two) for cell in column.cells] for column in columns]
        widths = [
            max(_width_px(lines, ax) for lines in [["", *column.heading.split("\n")], *of_column])
            for column, of_column in zip(columns, cells, strict=True)
        ]
        free = width_px - label_px - sum(widths)
        if free >= SPACE * em_px * len(columns):
            break
    gap = min(max(SPACE * em_px, free / len(columns)), 12 * em_px)
    ends = [
        label_px + sum(widths[: index + 1]) + gap * (index + 1) for index in range(len(columns))
    ]
    rows = list(zip(labels, zip(*cells, strict=True), strict=True))
    heads = max(column.heading.count("\n") + 1 for column in columns) * LINE + PADDING / 2
    heights = [NUMBER + LINE * (max(map(len, (name, *row))) - 1) + PADDING for name, row in rows]
    if grow:
        ensure_height(ax, heads + sum(heights), exactly=True)
    # A slide has a fixed height, so distribute the rows over it.
    spare = min(3.0, max(0.0, (ax.bbox.height / em_px - heads - sum(heights)) / len(heights)))
    # From here on, coordinates are ems from the upper left corner.
    ax.set_xlim(0, width_px / em_px)
    ax.set_ylim(float(ax.bbox.height) / em_px, 0)
    for column, end in zip(columns, ends, strict=True):
        ax.text(end / em_px, heads - PADDING / 2, column.heading, ha="right", va="bottom",
                fontsize="small", weight="bold")  # fmt: skip
    top = heads
    for (name, row), height in zip(rows, heights, strict=True):
        ax.axhline(top, color="#D0D0D0", linewidth=0.8)
        top += spare / 2
        ax.text(0, top + PADDING / 2 + NUMBER - 1.0, "\n".join(name), va="top", weight="bold")
        for lines, end in zip(row, ends, strict=True):
            _write(ax, lines, end / em_px, top + PADDING / 2 + NUMBER - 0.25)
        top += height + spare / 2


def _lines(number: str, interval: str, *, in_two: bool) -> Lines:
    return [number, *(_WRAP_POINTS.sub("\n", interval) if in_two else interval).split("\n")]


def _width_px(lines: Lines, ax: Axes) -> float:
    number, *others = lines
    weight = "normal" if number else "bold"  # Headings have no number.
    widths = (text_width_px(line, ax, weight=weight) for line in others)
    return max(text_width_px(number, ax, _size(number)), *widths)


def _size(number: str) -> float:
    """Return the font scale of a cell: numbers are large, and words are not."""
    return LARGE if number[:1].isdigit() else 1.0


def _write(ax: Axes, lines: Lines, right: float, base: float) -> None:
    """Draw the lines of a cell, the first on the baseline ``base``."""
    for index, line in enumerate(lines):
        ax.text(right, base + LINE * index, line, ha="right", va="baseline",
                fontsize=em(ax) * (SMALL if index else _size(line)),
                color=QUIET if index else "black")  # fmt: skip
