"""Grouped horizontal bar charts, with one row per category and one labelled bar per design."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import (
    PADDING_EMS,
    add_legend_below,
    apply_layout,
    ensure_height,
    fit_xlim_to_labels,
    wrap_name,
)
from sengu.experiments.figures.palette import INK
from sengu.experiments.figures.size import em, is_print
from sengu.experiments.figures.style import series_style

if TYPE_CHECKING:
    from matplotlib.axes import Axes

_HATCHES: Final = ("", "//", "..", "\\\\", "xx", "--")
_BAR_SHARE: Final = 0.74
"""The share of a row's height that its bars occupy."""
_BAR_EMS: Final = 1.45
"""The minimum height of a bar plus its gap, in ems; any less makes the label illegible."""


class Bar(NamedTuple):
    """A bar from ``start`` to ``start + length``; ``colour`` applies only to a single design.

    ``interval`` holds the ends of its error bar, if it has one.
    """

    start: float
    length: float
    label: str
    colour: str
    interval: tuple[float, float] | None = None

    @property
    def end(self) -> float:
        """The position at which the label begins."""
        return max(self.start + self.length, self.interval[1] if self.interval else 0.0)


Rows = Mapping[str, Sequence[Bar]]
"""The bars of each row, one for each design, keyed by the row's name."""


def set_up_bar_axes(ax: Axes, rows: Rows, designs: Sequence[str], x_label: str) -> None:
    """Label the axes and add the legend. Call this before the heading and footnote."""
    from matplotlib.patches import Patch

    ax.set_xlabel(x_label)
    ax.grid(True, axis="x")
    ax.spines["left"].set_visible(False)
    ax.tick_params(axis="y", length=0, pad=8, labelsize=em(ax))
    ax.set_yticks(range(len(rows)), [wrap_name(name, ax, 32) for name in rows])
    ax.set_ylim(len(rows) - 0.45, -0.55)
    if len(designs) > 1:
        handles = [
            Patch(facecolor=series_style(number)[0], hatch=choose_hatch(ax, number),
                  edgecolor="white", label=design)
            for number, design in enumerate(designs)
        ]  # fmt: skip
        add_legend_below(ax, handles)


def draw_bars(ax: Axes, rows: Rows, *, grow: bool) -> None:
    """Draw the bars with space for their labels. Call this after the heading and footnote."""
    bars = [bar for row in rows.values() for bar in row]
    if grow:
        ensure_height(ax, _BAR_EMS * max(len(bars), 1.6 * len(rows)))
    apply_layout(ax)
    left = 1.1 * min((0.0, *(bar.interval[0] for bar in bars if bar.interval)))
    ends = [bar.end - left for bar in bars]
    width = fit_xlim_to_labels(ends, [bar.label for bar in bars], 1.04 * max(ends) or 1.0, ax)
    ax.set_xlim(left, left + width)
    for position, (name, row) in enumerate(rows.items()):
        height = _BAR_SHARE / max(len(row), 1.3)
        for number, bar in enumerate(row):
            y = position + (number - (len(row) - 1) / 2) * height
            colour = series_style(number)[0] if len(row) > 1 else bar.colour
            ax.barh(y, bar.length, 0.92 * height, left=bar.start, color=colour, linewidth=0,
                    edgecolor="white", hatch=choose_hatch(ax, number),
                    gid=f"{name}/{number}")  # fmt: skip
            if bar.interval:
                ax.plot(bar.interval, (y, y), color=INK, marker="|", markersize=em(ax),
                        gid=f"{name}/interval")  # fmt: skip
            label_bar(ax, bar.label, bar.end, y)


def label_bar(ax: Axes, label: str, x: float, y: float) -> None:
    """Write a label to the right of a bar; its background hides the grid lines."""
    ax.annotate(label, (x, y), xytext=(PADDING_EMS * em(ax), 0), textcoords="offset points",
                va="center", fontsize="small", in_layout=False,
                bbox={"facecolor": ax.get_facecolor(), "linewidth": 0, "pad": 1})  # fmt: skip


def choose_hatch(ax: Axes, number: int) -> str | None:
    """Return the hatch of the design with this index, or None unless the figure is for print."""
    return _HATCHES[number % len(_HATCHES)] or None if is_print(ax) else None
