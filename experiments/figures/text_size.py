"""The size of text in a figure, and wrapping it to fit.

Lengths are in pixels (``_px``), in points (1/72 inch), or in ems (the font size of the labels).
"""

from collections.abc import Sequence
from functools import lru_cache

from rich.cells import cell_len
lazy import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.font_manager import FontProperties
lazy from matplotlib.textpath import TextPath

from sengu.experiments.display.wrapping import wrap
from sengu.experiments.figures.fonts import choose_fonts
from sengu.experiments.figures.size import SMALL, em, figure_dpi, is_narrow
from sengu.experiments.figures.style import figure_style, list_font_families

FILL_SHARE = 0.98
"""The share of the available width that a line of text may fill."""


PADDING_EMS = 0.4
"""The padding around a label, in ems."""


def to_points(length_px: float, ax: Axes) -> float:
    """Convert pixels to points."""
    return float(length_px) * 72 / figure_dpi(ax)


def to_pixels(length_points: float, ax: Axes) -> float:
    """Convert points to pixels."""
    return length_points * figure_dpi(ax) / 72


def count_fitting_characters(
    text: str, available_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> int:
    """Return the number of characters of this text that fit into ``available_px`` pixels.

    ``size`` is the font size relative to that of the axis labels. A wide character counts as two.
    """
    lines = text.split("\n")
    char_ems = max(_width_ems(line, weight) / max(1, cell_len(line)) for line in lines)
    char_px = to_pixels(char_ems * size * em(ax), ax)
    if not char_px:
        return 80

    # Leave a margin, because some lines have more wide characters than the average.
    return max(12, int(0.92 * available_px / char_px))


def wrap_text(
    text: str, available_px: float, ax: Axes, size: float = 1.0, weight: str = "normal"
) -> list[str]:
    """Wrap a text into lines of at most ``available_px`` pixels."""
    return wrap(text, count_fitting_characters(text, available_px, ax, size, weight))


def wrap_name(name: str, ax: Axes, max_chars: int = 26) -> str:
    """Wrap a name into lines of about ``max_chars`` characters, preferably after a comma."""
    if is_narrow(ax):
        max_chars //= 2

    lines = []
    for line in name.splitlines():
        parts = line.replace(", ", ",\n", 1) if cell_len(line) > max_chars else line
        for part in parts.splitlines():
            lines += wrap(part, max_chars, break_long_words=cell_len(part) > 1.5 * max_chars)
    return "\n".join(lines)


def text_width_px(text: str, ax: Axes, size: float = SMALL, weight: str = "normal") -> float:
    """Return the width of a label in pixels."""
    return to_pixels(_width_ems(text, weight) * size * em(ax), ax)


def space_px(ax: Axes) -> float:
    """Return the padding around a label in pixels."""
    return to_pixels(PADDING_EMS * em(ax), ax)


def fit_xlim_to_labels(starts: Sequence[float], widths_px: Sequence[float], ax: Axes) -> float:
    """Return the smallest right limit of an axis from 0 at which labels of these widths fit."""
    ends = []
    for start, width_px in zip(starts, widths_px, strict=True):
        share = (width_px + 2 * space_px(ax)) / float(ax.bbox.width)
        # Clip a label that takes most of the axes, rather than lose the bars.
        ends.append(start / (1 - min(0.75, share)))
    return max(ends)


def _width_ems(text: str, weight: str) -> float:
    """Return the width of one line of text in the current fonts."""
    return _measure_ems(text, weight, tuple(list_font_families()))


@lru_cache(maxsize=1024)
def _measure_ems(text: str, weight: str, families: tuple[str, ...]) -> float:
    """Measure a line from the outlines of its glyphs; ``families`` is part of the cache's key."""
    if not text.strip():
        return 0.0

    # A character that no font has is drawn as a box, which is wider than any letter.
    with figure_style():
        font = FontProperties(family=choose_fonts(text, weight), weight=weight)
        path = TextPath((0, 0), text, size=100, prop=font)

    # The control points bound each glyph, and are ten times faster than the exact extents.
    is_control_point = np.asarray(path.codes) != path.CLOSEPOLY
    xs = np.asarray(path.vertices)[is_control_point, 0]
    return float(np.ptp(xs)) / 100 if len(xs) else 0.0
