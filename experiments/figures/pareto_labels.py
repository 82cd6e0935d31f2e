"""Place the label of each marker of a Pareto plot where it covers the least."""

import math
from collections.abc import Sequence
from itertools import product
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.text import Annotation
lazy from matplotlib.transforms import Bbox

from sengu.experiments.figures.palette import MUTED

_LEADER_POINTS: Final = 20.0
"""The distance from its marker beyond which a label gets a leader line."""

_MARKER_RADIUS_PX: Final = 12


class _Offset(NamedTuple):
    """The position of a label relative to its marker, in points."""

    right: float
    up: float


class _Flaws(NamedTuple):
    """The flaws of a label's position. It sorts by its fields, the worst flaw first."""

    is_outside: bool
    covered_markers_and_labels: int
    is_nearer_another_marker: bool
    covered_error_bars: int


def _list_offsets() -> list[_Offset]:
    """Return the places to try for a label, the nearest first."""
    ups = (8.0, -8.0, 40.0, -40.0, 75.0, -75.0, 110.0, -110.0, 145.0, -145.0)
    rights = (12.0, -12.0, 40.0, -40.0, 90.0, -90.0)
    offsets = [_Offset(right=right, up=up) for up, right in product(ups, rights)]
    return sorted(offsets, key=lambda offset: abs(offset.right) + abs(offset.up))


class MarkerLabelPlacer:
    """The occupied places of a plot with markers at ``positions``, in data coordinates.

    Create it after the layout is final.
    """

    def __init__(self, ax: Axes, positions: Sequence[tuple[float, float]]) -> None:
        self._ax = ax
        self._positions = positions
        self._markers = [_enclose_marker(ax, position) for position in positions]
        self._labels: list[Bbox] = []
        self._error_bars = [
            line.get_window_extent() for line in ax.get_lines() if line.get_marker() == "None"
        ]

    def label_marker(self, index: int, text: str, *, colour: str, size: str) -> None:
        """Write a label near a marker, with a leader line if it is far away or ambiguous."""
        position = self._positions[index]
        label = self._ax.annotate(
            text,
            position,
            (0, 0),
            textcoords="offset points",
            linespacing=1.15,
            zorder=5,
            fontsize=size,
            color=colour,
            in_layout=False,
        )
        offset = self._choose_offset(label, index)
        box = _move_label(label, offset)
        self._labels.append(box)

        to_own, to_nearest_other = self._measure_distances(box, index)
        is_ambiguous = to_nearest_other <= to_own
        is_far = max(abs(offset.right), abs(offset.up)) > _LEADER_POINTS
        if is_ambiguous or is_far:
            leader = {"arrowstyle": "-", "color": MUTED, "linewidth": 0.8}
            self._ax.annotate(
                "", position, xytext=offset, textcoords="offset points", arrowprops=leader
            )

    def _choose_offset(self, label: Annotation, index: int) -> _Offset:
        """Return the nearest place without a flaw, or else the one with the least flaws."""
        flaws_by_offset = {}
        for offset in _list_offsets():
            box = _move_label(label, offset)
            to_own, to_nearest_other = self._measure_distances(box, index)
            flaws = _Flaws(
                is_outside=not _is_inside(box, self._ax.bbox),
                covered_markers_and_labels=box.padded(3).count_overlaps(
                    self._markers + self._labels
                ),
                is_nearer_another_marker=to_nearest_other < to_own,
                covered_error_bars=box.count_overlaps(self._error_bars),
            )
            if not any(flaws):
                return offset
            flaws_by_offset[offset] = flaws

        return min(flaws_by_offset, key=lambda offset: flaws_by_offset[offset])

    def _measure_distances(self, label: Bbox, index: int) -> tuple[float, float]:
        """Return the distances of a label from its own marker and from the nearest other one."""
        distances = [math.dist(_centre(label), _centre(marker)) for marker in self._markers]
        to_own = distances.pop(index)
        return to_own, min(distances, default=math.inf)


def _move_label(label: Annotation, offset: _Offset) -> Bbox:
    """Place a label so that it extends away from its marker, and return its box."""
    label.set(
        position=offset,
        ha="left" if offset.right > 0 else "right",
        va="bottom" if offset.up > 0 else "top",
    )
    return label.get_window_extent()


def _centre(box: Bbox) -> tuple[float, float]:
    return (box.x0 + box.x1) / 2, (box.y0 + box.y1) / 2


def _is_inside(box: Bbox, area: Bbox) -> bool:
    return bool(area.x0 <= box.x0 and box.x1 <= area.x1 and area.y0 <= box.y0 and box.y1 <= area.y1)


def _enclose_marker(ax: Axes, position: tuple[float, float]) -> Bbox:
    centre_px = ax.transData.transform(position)
    return Bbox([centre_px, centre_px]).padded(_MARKER_RADIUS_PX)
