"""Horizontal bar charts, with one row per category and one labelled bar per design."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes

from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    apply_layout,
    ensure_height,
    mark_clipped,
)
from sengu.experiments.figures.palette import INK, WHITE
from sengu.experiments.figures.size import em, em_px, is_narrow, is_print
from sengu.experiments.figures.text_size import fit_xlim_to_labels, text_width_px, wrap_name

_HATCHES: Final = ("", "//", "..", "\\\\", "xx", "--")

_BAR_SHARE: Final = 0.72
"""The share of a row's height that its bars occupy."""

_MIN_BAR_EMS: Final = 2.3
"""The minimum height of a bar together with its gap. An em is the font size of the labels."""

_MAX_BAR_EMS: Final = 3.5
"""The maximum height of a bar itself."""

_MAX_HEADROOM: Final = 1.5
"""Heuristic: an interval is drawn up to this multiple of the longest bar."""

_GAP_EMS: Final = 0.5
"""The space between a bar and its label, and between the label and the remark."""


class Bar(NamedTuple):
    """A bar from ``start`` to ``start + length``.

    Attributes:
        label: its value, which is written at its end.
        interval: the ends of the line below it, if it has one.
        remark: small text after the label.
    """

    start: float
    length: float
    label: str
    colour: str
    interval: tuple[float, float] | None = None
    remark: str = ""

    @property
    def end(self) -> float:
        """The position at which the label begins."""
        return self.start + self.length


Rows = Mapping[str, Sequence[Bar]]
"""The bars of each row, one for each design, keyed by the row's name."""


def name_rows(ax: Axes, rows: Iterable[str]) -> None:
    """Name the rows of a figure, from the top. Each is 1 high, and its middle is its index."""
    names = [wrap_name(row, ax, 32) for row in rows]
    ax.set_ylim(len(names) - 0.5, -0.5)
    ax.set_yticks(range(len(names)), names)
    ax.tick_params(axis="y", length=0, pad=8, labelsize=em(ax))


def fit_rows(ax: Axes, row_ems: float) -> None:
    """Enlarge the figure until each named row has this height, and room for its name."""
    names = [label.get_text() for label in ax.get_yticklabels()]
    name_ems = 1.4 * max(len(name.splitlines()) for name in names)
    bottom, top = ax.get_ylim()
    ensure_height(ax, max(row_ems, name_ems) * (bottom - top))


def set_up_bar_axes(ax: Axes, rows: Iterable[str], heading: str) -> None:
    """Name the rows and the panel. Every bar has its value, so there is no x-axis."""
    name_rows(ax, rows)
    ax.set(ylabel=heading, xticks=[])
    ax.spines[:].set_visible(False)


def draw_bars(ax: Axes, rows: Rows, *, grow: bool) -> None:
    """Draw the bars with space for their labels. Call this after the heading and footnote.

    With ``grow``, the figure is enlarged if the bars or the names of the rows need it.
    """
    bars = [*row for row in rows.values()]
    if grow:
        fit_rows(ax, _MIN_BAR_EMS * len(bars) / len(rows))
    apply_layout(ax)
    _set_limits(ax, bars)

    # A row is 1 high. The pitch is the distance between the centres of its bars.
    row_ems = ax.bbox.height / em_px(ax) / len(rows)
    max_pitch = _MAX_BAR_EMS / _BAR_SHARE / row_ems
    for position, (name, row) in enumerate(rows.items()):
        slots = len(row) + 0.4 if len(row) > 1 else 1  # Leave a gap between groups.
        pitch = min(1 / slots, max_pitch)
        middle = (len(row) - 1) / 2

        for number, bar in enumerate(row):
            y = position + (number - middle) * pitch
            ax.barh(
                y,
                bar.length,
                height=_BAR_SHARE * pitch,
                left=bar.start,
                color=bar.colour,
                linewidth=0,
                edgecolor=WHITE,
                hatch=choose_hatch(ax, number),
                gid=f"{name}/{number}",
            )
            if bar.interval:
                # Halfway between the edge of the bar and the edge of its slot.
                below = y + (1 + _BAR_SHARE) / 4 * pitch
                _draw_interval(ax, bar.interval, below, gid=f"{name}/interval")
            _label_bar(ax, bar, y)


def _draw_interval(ax: Axes, interval: tuple[float, float], y: float, *, gid: str) -> None:
    ax.plot(interval, (y, y), color=INK, linewidth=0.1 * em(ax), gid=gid)
    for end in interval:
        mark_clipped(ax, end, y, INK)


def _set_limits(ax: Axes, bars: Sequence[Bar]) -> None:
    """Fit the x-axis to the bars, their labels, and as much of their intervals as is useful."""
    longest = max(bar.end for bar in bars)
    bounds: list[float] = []
    for bar in bars:
        if bar.interval:
            bounds.extend(bar.interval)

    # Intervals are clipped at this distance from zero.
    reach = _MAX_HEADROOM * longest
    if reach == 0:
        farthest_bound = max((abs(bound) for bound in bounds), default=0.0)
        reach = farthest_bound or 1.0
    left = max(-reach, min([0.0, *bounds]))
    right = min(reach, max([longest, *bounds]))

    widths_px = [_measure_label(ax, bar) for bar in bars]
    width = fit_xlim_to_labels([bar.end - left for bar in bars], widths_px, ax)
    ax.set_xlim(left, max(right, left + width))


def _measure_label(ax: Axes, bar: Bar) -> float:
    """Return the width of a bar's label and remark, in pixels."""
    label_px = text_width_px(bar.label, ax, 1.0, "bold")
    remark_px = text_width_px(bar.remark, ax)
    if is_narrow(ax) or not bar.remark:
        return max(label_px, remark_px)
    return label_px + _GAP_EMS * em_px(ax) + remark_px


def _label_bar(ax: Axes, bar: Bar, y: float) -> None:
    """Write the value at the end of a bar, and the remark after it or, if narrow, below it."""
    gap = (_GAP_EMS * em(ax), 0)
    is_stacked = is_narrow(ax) and bool(bar.remark)
    label = ax.annotate(
        bar.label,
        (bar.end, y),
        xytext=gap,
        textcoords="offset points",
        color=INK,
        va="bottom" if is_stacked else "center",
        weight="bold",
        in_layout=False,
    )
    if not bar.remark:
        return

    # The remark is anchored to the label: at its lower left corner, or its right edge.
    ax.annotate(
        bar.remark,
        (0, 0) if is_stacked else (1, 0.5),
        xycoords=label,
        xytext=(0, 0) if is_stacked else gap,
        textcoords="offset points",
        va="top" if is_stacked else "center",
        color=SECONDARY_TEXT,
        fontsize="small",
        in_layout=False,
    )


def choose_hatch(ax: Axes, number: int) -> str | None:
    """Return the hatch of the design with this index, or None unless the figure is for print."""
    if not is_print(ax):
        return None
    return _HATCHES[number % len(_HATCHES)] or None
