"""The x-axis of a curve: the position of each swept value, and tick labels that do not collide.

Numbers and durations are placed to scale if their labels then fit, and otherwise evenly.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise
from math import log
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.sweep.grid import parse_numeric_values
from sengu.experiments.figures.size import cell_bbox, em, is_narrow
from sengu.experiments.figures.text_size import space_px, text_width_px, wrap_text

_LOG_FROM_RATIO: Final = 10.0
"""Heuristic: the axis is logarithmic if its values span more than this ratio."""

_PANEL_SHARE: Final = 0.78
"""Heuristic: the share of its column that a panel has, after margins and the labels of y."""

_MARGINS: Final = (0.13, 0.32)
"""The room before the first and after the last value, as shares of the distance between them.

Values are labelled on their right.
"""


class Tick(NamedTuple):
    """A swept value, its label, and the remarks below that."""

    value: str
    label: str
    remarks: Sequence[str] = ()


class CurveAxis(NamedTuple):
    """The layout of an x-axis.

    Attributes:
        positions: the x coordinate of each swept value.
        labels: the tick label of each value; it is empty if there is no room for it.
        is_log: whether the scale is logarithmic.
        is_joined: whether the values are numbers, so that lines may connect them.
        is_centred: whether few values are spaced evenly, with their labels above them.
        is_stacked: whether two panels need the whole width each.
    """

    positions: Mapping[str, float]
    labels: Mapping[str, str]
    is_log: bool
    is_joined: bool
    is_centred: bool
    is_stacked: bool


def plan_axis(ax: Axes, ticks: Sequence[Tick], panels: int, *, centre: bool = False) -> CurveAxis:
    """Return the layout of the x-axis, before ``ax`` is split into this number of panels."""
    numbers = parse_numeric_values([tick.value for tick in ticks])
    is_numeric = numbers is not None and len(set(numbers)) == len(ticks)
    to_scale = {}
    if numbers is not None and is_numeric:
        to_scale = {tick.value: float(number) for tick, number in zip(ticks, numbers, strict=True)}
        ticks = sorted(ticks, key=lambda tick: to_scale[tick.value])
    evenly = {tick.value: float(index) for index, tick in enumerate(ticks)}

    # Panels are stacked if even the narrowest labels would collide side by side.
    whole_px = _PANEL_SHARE * float(cell_bbox(ax).width)
    narrowest = {tick.value: _break_label(tick) for tick in ticks}
    fits_beside = _labels_fit(ax, narrowest, evenly, whole_px / panels, is_log=False)
    is_stacked = panels > 1 and (is_narrow(ax) or not fits_beside)
    width_px = whole_px if is_stacked else whole_px / panels

    labels = {tick.value: _wrap_label(ax, tick, width_px / len(ticks)) for tick in ticks}
    is_log = is_numeric and 0 < _LOG_FROM_RATIO * min(to_scale.values()) < max(to_scale.values())
    fits_to_scale = is_numeric and _labels_fit(ax, labels, to_scale, width_px, is_log=is_log)
    if fits_to_scale and not centre:
        positions = to_scale
    else:
        positions = evenly
        is_log = False
        labels = _thin_out(ax, ticks, labels, width_px)

    return CurveAxis(
        positions=positions,
        labels=labels,
        is_log=is_log,
        is_joined=is_numeric,
        is_centred=centre,
        is_stacked=is_stacked,
    )


def set_x_axis(ax: Axes, axis: CurveAxis) -> None:
    """Apply a layout to one panel."""
    if axis.is_log:
        ax.set_xscale("log")
        ax.minorticks_off()
    ax.set_xticks(list(axis.positions.values()), [axis.labels[value] for value in axis.positions])
    ax.tick_params(axis="x", labelsize=em(ax))

    low = min(axis.positions.values())
    high = max(axis.positions.values())
    before, after = _choose_margins(len(axis.positions))
    if axis.is_centred:
        ax.set_xlim(low - 0.5, high + 0.5)
    elif axis.is_log:
        ax.set_xlim(low / (high / low) ** before, high * (high / low) ** after)
    else:
        span = (high - low) or 1.0
        ax.set_xlim(low - before * span, high + after * span)


def _choose_margins(count: int) -> tuple[float, float]:
    """Return `_MARGINS`, widened so that two values do not stand at the very edges."""
    return (0.45, 0.55) if count <= 2 else _MARGINS


def _break_label(tick: Tick) -> str:
    """Return a label in its narrowest form, with a line for each word."""
    return "\n".join([*tick.label.split(), *tick.remarks])


def _wrap_label(ax: Axes, tick: Tick, slot_px: float) -> str:
    """Return a label with its remarks, wrapped if it is too wide and is not a number."""
    is_too_wide = _label_width_px(ax, tick.label) > slot_px
    if is_too_wide and not parse_numeric_values([tick.value]):
        lines = []
        for part in tick.label.split("\n"):
            lines += wrap_text(part, slot_px, ax)
    else:
        lines = [tick.label]
    return "\n".join([*lines, *tick.remarks])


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


def _thin_out(
    ax: Axes, ticks: Sequence[Tick], labels: Mapping[str, str], width_px: float
) -> dict[str, str]:
    """Return the labels of evenly spaced ticks, with "" for each one that would collide.

    Ticks with remarks have priority.
    """
    margins = sum(_choose_margins(len(ticks)))
    step_px = width_px / (max(1, len(ticks) - 1) * (1 + margins))
    by_priority = sorted(range(len(ticks)), key=lambda index: not ticks[index].remarks)

    shown = {tick.value: "" for tick in ticks}
    shown_widths_px: dict[int, float] = {}
    for index in by_priority:
        value = ticks[index].value
        label_px = _label_width_px(ax, labels[value])
        has_room = all(
            abs(index - other_index) * step_px >= (label_px + other_px) / 2
            for other_index, other_px in shown_widths_px.items()
        )
        if has_room:
            shown[value] = labels[value]
            shown_widths_px[index] = label_px
    return shown
