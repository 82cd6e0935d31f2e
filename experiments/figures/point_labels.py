"""Place the labels of a curve's points and lines where they cover nothing."""

import math
from collections.abc import Iterator, Sequence
from itertools import product
from typing import Final, Literal, NamedTuple

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.lines import Line2D
lazy from matplotlib.text import Annotation
lazy from matplotlib.transforms import Bbox

from sengu.experiments.figures.size import SMALL, em, em_px
from sengu.experiments.figures.text_size import wrap_text


class _Side(NamedTuple):
    """The offset of a label from its point in ems, and its alignment."""

    right_ems: float
    up_ems: float
    horizontal: Literal["left", "center", "right"]
    vertical: Literal["bottom", "center", "top"]


_BESIDE: Final = (
    _Side(0.6, 0.0, "left", "center"),
    _Side(0.55, 0.2, "left", "bottom"),
    _Side(0.55, -0.2, "left", "top"),
    _Side(-0.6, 0.0, "right", "center"),
    _Side(-0.55, 0.2, "right", "bottom"),
    _Side(-0.55, -0.2, "right", "top"),
    _Side(0.55, 0.7, "left", "bottom"),
    _Side(0.55, -0.7, "left", "top"),
    _Side(0.0, 0.6, "center", "bottom"),
    _Side(0.0, -0.6, "center", "top"),
    _Side(1.2, 0.0, "left", "center"),
    _Side(1.2, 0.3, "left", "bottom"),
    _Side(1.2, -0.3, "left", "top"),
)
"""The places of a value, in the order in which they are tried."""

_MAX_BESIDE: Final = 8
"""Heuristic: with more points on a line, a value between two of them could belong to either."""

_LINE_DISTANCES_EMS: Final = (1.6, 2.2, 3.0, 3.8)
"""The distances of a line's label, which leave room for the value between the two."""

_OVERHANG_EMS: Final = 0.9
"""The maximum overhang of a label into its panel's right margin."""


class PointLabel(NamedTuple):
    """The value of one point of a line, with its unit and without it."""

    line: Line2D
    point_index: int
    text: str
    number: str


class LabelPlacer:
    """The occupied places of a panel. Create it after the layout is final."""

    def __init__(self, ax: Axes) -> None:
        self._ax = ax
        self._em_px = em_px(ax)
        self._curves = [line for line in ax.lines if line.get_gid() == "curve"]
        self._taken = [text.get_window_extent() for text in ax.texts if text.get_gid() == "limit"]

        intervals = [line for line in ax.lines if line.get_gid() == "interval"]
        self._bars = [self._enclose(_to_pixels(line), 0.25) for line in intervals]
        self._markers = [
            self._enclose([point], 0.3) for line in self._curves for point in _to_pixels(line)
        ]

    def label_points(self, labels: Sequence[PointLabel]) -> bool:
        """Write every value beside its point, or none; return whether there is room for all.

        The values lose first their unit, then their size, and at last they may cover lines.
        """
        briefly = [label._replace(text=label.number) for label in labels]
        is_dense = any(label.point_index >= _MAX_BESIDE for label in labels)
        return (
            (not is_dense and self._place_values(labels, "medium"))
            or self._place_values(briefly, "medium")
            or self._place_values(briefly, "small")
            or self._place_values(briefly, "small", may_cross=True)
        )

    def _place_values(
        self, labels: Sequence[PointLabel], size: str, *, may_cross: bool = False
    ) -> bool:
        placed: list[Annotation] = []
        for index, label in enumerate(labels):
            value = self._place_value(label, size, may_cross=False)
            if value is None and any(self._coincide(label, other) for other in labels[:index]):
                continue
            if value is None and may_cross:
                value = self._place_value(label, size, may_cross=True)
            if value is None:
                self._remove(placed)
                return False
            placed.append(value)
        return True

    def _coincide(self, label: PointLabel, other: PointLabel) -> bool:
        """Return whether two points have one value and nearly one place, and can share a label."""
        first, second = (_to_pixels(each.line)[each.point_index] for each in (label, other))
        return label.text == other.text and math.dist(first, second) < 1.5 * self._em_px

    def _place_value(self, label: PointLabel, size: str, *, may_cross: bool) -> Annotation | None:
        line, index, text, _ = label
        for side in self._list_value_places(line, _to_pixels(line)[index]):
            value = self._annotate(line, index, text, side, weight="bold", size=size)
            box = value.get_window_extent()
            if self._is_free(box, may_cross=may_cross):
                if may_cross:
                    value.set_bbox({"facecolor": "white", "alpha": 0.8, "linewidth": 0, "pad": 0.5})
                self._taken.append(box.padded(0.1 * self._em_px))
                return value
            value.remove()
        return None

    def _list_value_places(self, line: Line2D, point: np.ndarray) -> list[_Side]:
        """Return the places of a value; those that face the nearest other line come last."""
        x, y = point
        gaps_px = [other_y - y for other_y in self._list_other_heights(line, x)]
        nearest_px = min(gaps_px, key=abs, default=0.0)
        places = [*_BESIDE, *self._list_bar_ends(point)]
        if len(_to_pixels(line)) > _MAX_BESIDE:
            places.sort(key=lambda side: side.horizontal != "center")
        return sorted(places, key=lambda side: side.up_ems * nearest_px > 0)

    def _list_bar_ends(self, point: np.ndarray) -> Iterator[_Side]:
        """Yield the places above and below a point's interval, if no other line can claim them."""
        x, y = point
        for bar in self._bars:
            if len(self._curves) == 1 and bar.contains(x, y):
                above_ems = (bar.y1 - y) / self._em_px + 0.1
                yield _Side(0.0, above_ems, "center", "bottom")
                yield _Side(-0.8, above_ems, "left", "bottom")
                yield _Side(0.0, (bar.y0 - y) / self._em_px - 0.1, "center", "top")

    def _list_other_heights(self, line: Line2D, x: float) -> list[float]:
        """Return the height of each other line at a horizontal position, in pixels."""
        others = [_to_pixels(other) for other in self._curves if other is not line]
        return [float(np.interp(x, other[:, 0], other[:, 1])) for other in others if len(other)]

    def label_lines(self, lines: Sequence[Line2D], texts: Sequence[str]) -> bool:
        """Write a label at each line if there is room for all of them; return whether there is."""
        labels: list[Annotation] = []
        for line, text in zip(lines, texts, strict=True):
            wrapped = "\n".join(wrap_text(text, 0.8 * self._ax.bbox.width, self._ax, SMALL))
            label = self._place_line_label(line, wrapped)
            if label is None:
                self._remove(labels)
                return False
            labels.append(label)
        return True

    def _place_line_label(self, line: Line2D, text: str) -> Annotation | None:
        for index, side in self._list_line_places(line):
            label = self._annotate(line, index, text, side, size="small")
            box = label.get_window_extent()
            if self._is_free(box, may_cross=False) and self._is_nearest(line, index, box):
                self._taken.append(box)
                return label
            label.remove()
        return None

    def _list_line_places(self, line: Line2D) -> Iterator[tuple[int, _Side]]:
        """Yield the places of a line's label, nearest first: the index of a point, and a side."""
        indices = range(len(_to_pixels(line)))
        for distance, index in product(_LINE_DISTANCES_EMS, indices):
            yield index, _Side(-0.4, distance, "left", "bottom")
            yield index, _Side(-0.4, -distance, "left", "top")
            yield index, _Side(0.4, distance, "right", "bottom")
            yield index, _Side(0.4, -distance, "right", "top")

    def _is_nearest(self, line: Line2D, index: int, box: Bbox) -> bool:
        """Return whether a label is clearly nearer to its own line than to any other."""
        x, y = _to_pixels(line)[index]
        middle = (box.y0 + box.y1) / 2
        least_px = abs(y - middle) + 1.5 * self._em_px
        return all(abs(other - middle) >= least_px for other in self._list_other_heights(line, x))

    def _is_free(self, box: Bbox, *, may_cross: bool) -> bool:
        """Return whether a label fits here; with ``may_cross``, it may cover lines and bars."""
        panel = self._ax.bbox
        right = box.x1 - _OVERHANG_EMS * self._em_px
        is_inside = panel.contains(box.x0, box.y0) and panel.contains(max(box.x0, right), box.y1)
        if not is_inside or box.count_overlaps([*self._taken, *self._markers]):
            return False
        if may_cross:
            return True

        joined = [line for line in self._curves if line.get_linestyle() != "None"]
        paths = [line.get_path().transformed(line.get_transform()) for line in joined]
        is_crossed = any(path.intersects_bbox(box, filled=False) for path in paths)
        return not (is_crossed or box.count_overlaps(self._bars))

    def _annotate(
        self,
        line: Line2D,
        index: int,
        text: str,
        side: _Side,
        weight: str = "normal",
        size: str = "medium",
    ) -> Annotation:
        points = em(self._ax)
        return self._ax.annotate(
            text,
            tuple(np.asarray(line.get_xydata())[index]),
            (side.right_ems * points, side.up_ems * points),
            xycoords=line.get_transform(),
            textcoords="offset points",
            color=line.get_color(),
            ha=side.horizontal,
            va=side.vertical,
            weight=weight,
            size=size,
            in_layout=False,
            annotation_clip=False,
        )

    def _remove(self, labels: Sequence[Annotation]) -> None:
        """Remove the labels that were placed last."""
        for label in labels:
            label.remove()
            self._taken.pop()

    def _enclose(self, points: Sequence[np.ndarray] | np.ndarray, padding_ems: float) -> Bbox:
        corners = [np.min(points, axis=0), np.max(points, axis=0)]
        return Bbox(corners).padded(padding_ems * self._em_px)


def _to_pixels(line: Line2D) -> np.ndarray:
    return line.get_transform().transform(np.reshape(line.get_xydata(), (-1, 2)))
