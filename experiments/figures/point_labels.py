"""The values that are printed beside the points of a curve."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.figures.size import em, is_narrow

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.text import Annotation
    from matplotlib.transforms import Bbox

    from sengu.experiments.results.scale import Scale
    from sengu.experiments.results.statistics.interval import Interval

_SIDES: Final = {
    "above": (0.0, 0.4, "center", "bottom"),
    "below": (0.0, -0.4, "center", "top"),
    "right": (0.9, 0.1, "left", "bottom"),
    "left": (-0.9, 0.1, "right", "bottom"),
}
"""The offset of a label from its anchor in ems, and its alignment."""

_MAX_POINTS: Final = 8
"""Heuristic: a label at each point would crowd a longer curve."""


def label_points(
    ax: Axes,
    curves: Sequence[Mapping[float, Interval]],
    colours: Sequence[str],
    scale: Scale,
    zero: str,
    named: Sequence[tuple[int, float]],
) -> None:
    """Print the estimates of the ``named`` points, and of the others where there is room.

    A point is the index of its curve and its x position. ``zero`` is the label for no event.
    """
    points = [(number, x) for number, curve in enumerate(curves) for x in curve]
    if len(curves) > 2 or is_narrow(ax) or max(map(len, curves)) > _MAX_POINTS:
        points = [point for point in points if point in named]
    taken = [_measure_bar(ax, x, value) for curve in curves for x, value in curve.items()]
    for number, x in sorted(points, key=lambda point: point not in named):
        value = curves[number][x]
        if value.needed:
            continue
        text = scale.text(value.estimate) if value.estimate else zero
        is_highest = all(curve.get(x, value).estimate <= value.estimate for curve in curves)
        sides = ["above", "below"] if is_highest else ["below", "above"]
        if (number, x) in named:
            sides += ["right", "left"]
        for side in sides:
            label = _annotate(ax, text, x, value, side, colours[number])
            box = label.get_window_extent()
            is_inside = ax.bbox.y0 <= box.y0 and box.y1 <= ax.bbox.y1 + box.height / 2
            if side == "left" or (is_inside and not box.count_overlaps(taken)):
                taken.append(box)
                break
            label.remove()


def _measure_bar(ax: Axes, x: float, value: Interval) -> Bbox:
    """Return the extent of an error bar in pixels."""
    from matplotlib.transforms import Bbox

    ends = [(x, value.low or value.estimate), (x, value.high or value.estimate)]
    return Bbox(ax.transData.transform(ends)).padded(1)


def _annotate(ax: Axes, text: str, x: float, value: Interval, side: str, colour: str) -> Annotation:
    right_ems, up_ems, horizontal, vertical = _SIDES[side]
    y = {"above": value.high, "below": value.low}.get(side) or value.estimate
    return ax.annotate(
        text,
        (x, y),
        (right_ems * em(ax), up_ems * em(ax)),
        textcoords="offset points",
        color=colour,
        ha=horizontal,
        va=vertical,
        weight="bold",
        in_layout=False,
        annotation_clip=False,
    )
