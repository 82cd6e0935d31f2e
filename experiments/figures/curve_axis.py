"""The x-axis of a curve: the position of each swept value, and tick labels that do not collide.

Numbers and durations are placed to scale if their labels then fit, and otherwise evenly. Their
labels are turned if even that is too narrow.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise
from math import ceil, log
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.figures.errors import NoRoom
from sengu.experiments.figures.size import SMALL, cell_bbox, em, em_px
from sengu.experiments.figures.text_size import space_px, text_width_px, wrap_name

_LOG_FROM_RATIO: Final = 10.0
"""Heuristic: the axis is logarithmic if its values span more than this ratio."""

_PANEL_SHARE: Final = 0.78
"""Heuristic: the share of its column that a panel has, after margins and the labels of y."""

_MARGINS: Final = (0.1, 0.2)
"""The room before the first and after the last value, as shares of the distance between them.

Values are labelled on their right.
"""


class Tick(NamedTuple):
    """A swept value and its label."""

    value: str
    label: str


class CurveAxis(NamedTuple):
    """The layout of an x-axis.

    Attributes:
        positions: the x coordinate of each swept value.
        labels: the tick label of each value; of dozens of numbers, only every few have one.
        is_log: whether the scale is logarithmic.
        is_numeric: whether the values are numbers, so that lines may connect them.
        is_turned: whether the labels stand upright.
    """

    positions: Mapping[str, float]
    labels: Mapping[str, str]
    is_log: bool = False
    is_numeric: bool = True
    is_turned: bool = False


def plan_axis(ax: Axes, ticks: Sequence[Tick], panels: int, *, linear: bool = False) -> CurveAxis:
    """Return the layout of the x-axis, before ``ax`` is split into this number of panels.

    With ``linear``, even a wide range is logarithmic only if its labels need that.

    Raises NoRoom if the values are no numbers, and their labels do not fit side by side.
    """
    width_px = _PANEL_SHARE * float(cell_bbox(ax).width) / panels
    labels = {tick.value: wrap_name(tick.label, ax, 16) for tick in ticks}
    numbers = parse_numeric_values(list(labels))
    if numbers is None or len(set(numbers)) < len(ticks):
        evenly = {value: float(index) for index, value in enumerate(labels)}
        if not _labels_fit(ax, labels, evenly, width_px, is_log=False):
            raise NoRoom("the values do not fit side by side")
        return CurveAxis(evenly, labels, is_numeric=False)

    to_scale = dict(zip(labels, map(float, numbers), strict=True))
    if linear and _labels_fit(ax, labels, to_scale, width_px, is_log=False):
        return CurveAxis(to_scale, labels)

    is_log = 0 < _LOG_FROM_RATIO * min(numbers) < max(numbers)
    if _labels_fit(ax, labels, to_scale, width_px, is_log=is_log):
        return CurveAxis(to_scale, labels, is_log=is_log)

    ascending = sorted(to_scale, key=lambda value: to_scale[value])
    evenly = {value: float(index) for index, value in enumerate(ascending)}
    if _labels_fit(ax, labels, evenly, width_px, is_log=False):
        return CurveAxis(evenly, labels)

    step_px = width_px / (len(ticks) * (1 + sum(_MARGINS)))
    every = ceil(em_px(ax) / step_px)
    turned = {value: " ".join(labels[value].split()) for value in ascending[::every]}
    return CurveAxis(evenly, dict.fromkeys(labels, "") | turned, is_turned=True)


def set_x_axis(ax: Axes, axis: CurveAxis) -> None:
    """Apply a layout to one panel."""
    if axis.is_log:
        ax.set_xscale("log")
        ax.minorticks_off()
    ax.set_xticks(list(axis.positions.values()), [axis.labels[value] for value in axis.positions])
    if axis.is_turned:
        ax.tick_params(axis="x", labelsize=SMALL * em(ax), rotation=90)
    else:
        ax.tick_params(axis="x", labelsize=em(ax), rotation=0)

    low = min(axis.positions.values())
    high = max(axis.positions.values())
    before, after = _choose_margins(len(axis.positions))
    if axis.is_log:
        ax.set_xlim(low / (high / low) ** before, high * (high / low) ** after)
    else:
        span = (high - low) or 1.0
        ax.set_xlim(low - before * span, high + after * span)


def _choose_margins(count: int) -> tuple[float, float]:
    """Return `_MARGINS`, widened so that two values do not stand at the very edges."""
    return (0.45, 0.55) if count <= 2 else _MARGINS


def _label_width_px(ax: Axes, label: str) -> float:
    return max(text_width_px(line, ax, size=1.0) for line in label.split("\n")) + space_px(ax)


def _labels_fit(
    ax: Axes,
    labels: Mapping[str, str],
    positions: Mapping[str, float],
    width_px: float,
    *,
    is_log: bool,
) -> bool:
    """Return whether the labels of neighbouring values leave each other room."""
    places = {value: log(x) if is_log else x for value, x in positions.items()}
    margins = sum(_choose_margins(len(places)))
    span = (max(places.values()) - min(places.values())) * (1 + margins)

    for left, right in pairwise(sorted(places, key=lambda value: places[value])):
        gap_px = width_px * (places[right] - places[left]) / span
        needed_px = (_label_width_px(ax, labels[left]) + _label_width_px(ax, labels[right])) / 2
        if gap_px < needed_px:
            return False
    return True
