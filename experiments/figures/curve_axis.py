"""The x-axis of a curve: where each swept value stands, and tick labels that do not collide.

Numbers and durations are placed to scale if their labels then fit, and otherwise evenly.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import pairwise
from math import log
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import space_px, text_width_px, wrap_text
from sengu.experiments.figures.size import cell_bbox, em, is_narrow
from sengu.experiments.study.analysis.sweep import parse_numeric_values

if TYPE_CHECKING:
    from matplotlib.axes import Axes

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
        positions, labels: those of each value. A label is empty if there is no room for it.
        is_joined: whether the values are numbers, so that lines may connect them.
        is_stacked: whether two panels need the whole width each.
    """

    positions: Mapping[str, float]
    labels: Mapping[str, str]
    is_log: bool
    is_joined: bool
    is_stacked: bool


def plan_axis(ax: Axes, ticks: Sequence[Tick], panels: int) -> CurveAxis:
    """Return the layout of the x-axis that some panels in the place of ``ax`` will have."""
    numbers = parse_numeric_values([tick.value for tick in ticks])
    is_numeric = numbers is not None and len(set(numbers)) == len(ticks)
    to_scale = {}
    if numbers is not None and is_numeric:
        to_scale = {tick.value: float(number) for tick, number in zip(ticks, numbers, strict=True)}
        ticks = sorted(ticks, key=lambda tick: to_scale[tick.value])
    evenly = {tick.value: float(index) for index, tick in enumerate(ticks)}

    whole_px = _PANEL_SHARE * float(cell_bbox(ax).width)
    shortest = {tick.value: _break_label(tick) for tick in ticks}
    fits_beside = _fit(ax, shortest, evenly, whole_px / panels, is_log=False)
    is_stacked = panels > 1 and (is_narrow(ax) or not fits_beside)
    width_px = whole_px if is_stacked else whole_px / panels

    labels = {tick.value: _wrap_label(ax, tick, width_px / len(ticks)) for tick in ticks}
    is_log = is_numeric and 0 < _LOG_FROM_RATIO * min(to_scale.values()) < max(to_scale.values())
    positions = to_scale
    if not (is_numeric and _fit(ax, labels, to_scale, width_px, is_log=is_log)):
        positions = evenly
        is_log = False
        labels = _thin_out(ax, ticks, labels, width_px)

    return CurveAxis(
        positions=positions,
        labels=labels,
        is_log=is_log,
        is_joined=is_numeric,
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
    if axis.is_log:
        ax.set_xlim(low / (high / low) ** before, high * (high / low) ** after)
    else:
        span = high - low or 1.0
        ax.set_xlim(low - before * span, high + after * span)


def _choose_margins(count: int) -> tuple[float, float]:
    """Return `_MARGINS`, widened so that two values do not stand at the very edges."""
    return (0.45, 0.55) if count <= 2 else _MARGINS


def _break_label(tick: Tick) -> str:
    """Return a label in its narrowest form, with a line for each word."""
    return "\n".join([*tick.label.split(), *tick.remarks])


def _wrap_label(ax: Axes, tick: Tick, slot_px: float) -> str:
    lines = [tick.label]
    if _measure(ax, tick.label) > slot_px and not parse_numeric_values([tick.value]):
        lines = [line for part in tick.label.split("\n") for line in wrap_text(part, slot_px, ax)]
    return "\n".join([*lines, *tick.remarks])


def _measure(ax: Axes, label: str) -> float:
    return max(text_width_px(line, ax, size=1.0) for line in label.split("\n")) + space_px(ax)


def _fit(
    ax: Axes,
    labels: Mapping[str, str],
    positions: Mapping[str, float],
    width_px: float,
    *,
    is_log: bool,
) -> bool:
    """Return whether the labels of neighbouring values leave each other room."""
    places = {value: log(x) if is_log else x for value, x in positions.items()}
    span = (max(places.values()) - min(places.values())) * (1 + sum(_choose_margins(len(places))))
    for left, right in pairwise(sorted(places, key=lambda value: places[value])):
        gap_px = width_px * (places[right] - places[left]) / span
        if gap_px < (_measure(ax, labels[left]) + _measure(ax, labels[right])) / 2:
            return False
    return True


def _thin_out(
    ax: Axes, ticks: Sequence[Tick], labels: Mapping[str, str], width_px: float
) -> dict[str, str]:
    """Return the labels of evenly spaced ticks that have room; those with remarks come first."""
    step_px = width_px / (max(1, len(ticks) - 1) * (1 + sum(_choose_margins(len(ticks)))))
    kept: dict[int, float] = {}
    for index, tick in sorted(enumerate(ticks), key=lambda each: not each[1].remarks):
        own_px = _measure(ax, labels[tick.value])
        if all(abs(index - other) * step_px >= (own_px + px) / 2 for other, px in kept.items()):
            kept[index] = own_px
    return {t.value: labels[t.value] if index in kept else "" for index, t in enumerate(ticks)}
