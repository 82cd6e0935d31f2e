"""Plot the Pareto front: downtime against split brain, with each design's number of hosts."""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.figures.labels import (
    NO_SAMPLE,
    SampleText,
    add_legend_below,
    apply_layout,
    format_tick,
    log_tick_values,
    mark_clipped,
    set_footnote,
    set_heading,
    wrap_name,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.palette import MUTED, WHITE
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em, is_narrow
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.axis import Axis
    from matplotlib.text import Annotation
    from matplotlib.transforms import Bbox

    from sengu.experiments.figures.point_names import NamedPoint
    from sengu.experiments.results.statistics.interval import Interval

CLIP_FACTOR: Final = 30.0
"""Bounds are clipped at this multiple of the largest estimate, or they would dominate the axis."""

_ZERO_GAP: Final = 6.0
"""The factor by which an axis is extended downwards to make room for zero estimates."""
_ZERO_POSITION: Final = 1.35
"""The position of zero estimates, as a multiple of the lower axis limit."""

_MAX_LARGE: Final = 3
"""The maximum number of designs whose labels name their values, in the normal font size."""

MARKERS: Final = "osD^vPX*"
MAX_NAMED: Final = 6
"""The maximum number of designs labelled by name; with more designs, the markers are numbered."""


class DesignPoint(NamedTuple):
    """A design in the plot: its host count, and (estimate, low, high) for both metrics.

    Bounds may be None. A metric that was never observed has the estimate 0 and an upper bound.
    ``is_dominated`` is true if another design significantly dominates this one. ``means`` are
    the two metrics as they are written.
    """

    name: str
    hosts: int
    downtime: tuple[float, float | None, float | None]
    split_brain: tuple[float, float | None, float | None]
    is_dominated: bool = False
    means: Sequence[Interval] = ()


def plot_pareto(
    points: Sequence[NamedPoint],
    hosts: Mapping[str, int],
    ax: Axes,
    dominated: Collection[tuple[str, str]],
    *,
    title: str,
    sample: SampleText = NO_SAMPLE,
) -> Axes:
    """Draw each design as a point with error bars; significantly dominated designs are hollow.

    A metric that was never observed is drawn at the axis tick "none".

    Args:
        points: the designs, or the points of a sweep.
        hosts: the number of hosts, by design name.
        ax: the axes to draw on, which are also returned.
        dominated: the (design, profile) pairs that another design significantly dominates.
        title: the result.
        sample: the texts that describe the sample.

    Raises:
        NotDrawable: if a design is missing from ``hosts``.
    """
    designs = build_design_points(points, hosts, dominated)
    with figure_style(em(ax)):
        ax.set_xscale("log")
        ax.set_yscale("log")
        limits = [_limits([getattr(design, axis) for design in designs]) for axis in AXES]
        ax.set_xlim(*limits[0])
        ax.set_ylim(*limits[1])
        for number, design in enumerate(designs):
            _draw_error_bars(
                ax,
                design,
                "." if is_numbered(designs, ax) else MARKERS[number % len(MARKERS)],
                limits,
                series_style(number)[0],
            )
        units = [
            PanelUnit.fit(metric, (getattr(design, name)[0] for design in designs))
            for name, metric in zip(AXES, PARETO_METRICS, strict=True)
        ]
        for axis, name, unit in zip((ax.xaxis, ax.yaxis), AXES, units, strict=True):
            axis.set_label_text(unit.heading)
            _set_ticks(axis, unit, any(getattr(design, name)[0] == 0 for design in designs))
        ax.grid(True)
        set_heading(ax, title, sample.condition)
        if is_narrow(ax):
            add_legend_below(ax, ax.get_legend_handles_labels()[0])
        set_footnote(ax, f"{_footnote(designs, ax)} {sample.size}".strip())
        if not is_narrow(ax):
            _label_markers(ax, designs, limits, units)
    return ax


def _set_ticks(axis: Axis, unit: PanelUnit, has_unseen: bool) -> None:
    """Label a logarithmic axis; the position of zero estimates gets the tick "none"."""
    low, high = axis.get_view_interval()
    factor = unit.amounts.factor
    lowest = low * _ZERO_GAP / 2 if has_unseen else low
    numbers = log_tick_values(factor * lowest, factor * high, None)
    labels = {number / factor: format_tick(number) for number in numbers}
    if has_unseen:
        labels[low * _ZERO_POSITION] = "none"
    axis.set_ticks([], minor=True)
    axis.set_ticks([*labels], [*labels.values()])


def is_numbered(designs: Sequence[DesignPoint], ax: Axes) -> bool:
    """Return whether the markers are numbered; narrow figures use a legend instead."""
    return len(designs) > MAX_NAMED and not is_narrow(ax)


PARETO_METRICS: Final = (DOWNTIME, SPLIT_BRAIN)
AXES: Final = ("downtime", "split_brain")


def build_design_points(
    points: Sequence[NamedPoint],
    hosts: Mapping[str, int],
    dominated: Collection[tuple[str, str]],
) -> list[DesignPoint]:
    """Return each design's host count and metrics, and whether it is dominated."""
    if unknown := sorted({point.summary.design for point in points} - set(hosts)):
        raise NotDrawable(f"the number of hosts is unknown for {join_words(unknown)}")
    designs = []
    for point in points:
        summary = point.summary
        means = [collect_intervals([summary], metric.number)[0] for metric in PARETO_METRICS]
        downtime, split_brain = (
            (mean.estimate, None, None) if mean.needed else (mean.estimate, mean.low, mean.high)
            for mean in means
        )
        design = DesignPoint(
            name=point.label(),
            hosts=hosts[summary.design],
            downtime=downtime,
            split_brain=split_brain,
            is_dominated=summary.point in dominated,
            means=means,
        )
        designs.append(design)
    return designs


def _limits(harms: Sequence[tuple[float, float | None, float | None]]) -> tuple[float, float]:
    """Return the limits of a logarithmic axis, with space below the data for zero estimates."""
    observed = [harm[0] for harm in harms if harm[0] > 0]
    if not observed:
        return 0.01, 100.0
    lows = [low for estimate, low, _ in harms if estimate > 0 and low]
    highs = [
        min(high, CLIP_FACTOR * max(observed)) for estimate, _, high in harms if estimate and high
    ]
    smallest, largest = min([*observed, *lows]), max([*observed, *highs])
    smallest = max(smallest, min(observed) / CLIP_FACTOR)
    has_zero = any(estimate == 0 for estimate, _, _ in harms)
    return smallest / (_ZERO_GAP if has_zero else 1.6), largest * 1.8


def _draw_error_bars(
    ax: Axes, design: DesignPoint, marker: str, limits: Sequence[tuple[float, float]], colour: str
) -> None:
    position = marker_position(design, limits)
    for number, axis in enumerate(AXES):
        estimate, low, high = getattr(design, axis)
        ends = [low or limits[number][0] / 2, high or 2 * limits[number][1]]
        if estimate == 0:
            continue
        line = [tuple(end if n == number else position[n] for n in (0, 1)) for end in ends]
        ax.plot([x for x, _ in line], [y for _, y in line], color=colour, linewidth=1.6,
                linestyle="--" if design.is_dominated else "-", alpha=0.8, zorder=2,
                gid=f"{design.name}/{axis}")  # fmt: skip
        for x, y in line:
            mark_clipped(ax, x, y, colour)
    ax.plot(*position, marker, markersize=em(ax), color=WHITE if design.is_dominated else colour,
            markeredgecolor=colour, markeredgewidth=2.2, zorder=4, gid=design.name,
            label=f"{design.name}, {design.hosts} hosts")  # fmt: skip


def marker_position(
    design: DesignPoint, limits: Sequence[tuple[float, float]]
) -> tuple[float, float]:
    """Return the position of a design's marker; a zero estimate is placed just inside the edge."""
    x, y = (
        getattr(design, axis)[0] or limits[number][0] * _ZERO_POSITION
        for number, axis in enumerate(AXES)
    )
    return x, y


def _label_markers(
    ax: Axes,
    designs: Sequence[DesignPoint],
    limits: Sequence[tuple[float, float]],
    units: Sequence[PanelUnit],
) -> None:
    """Label each marker in free space; with many designs, use numbers and a key on the right."""
    has_key = is_numbered(designs, ax)
    if has_key:
        _add_key(ax, designs)
    apply_layout(ax)
    markers = [_marker_box(ax, marker_position(design, limits)) for design in designs]
    error_bars = [
        line.get_window_extent() for line in ax.get_lines() if line.get_marker() == "None"
    ]
    occupied = [*markers]
    for number, design in enumerate(designs):
        position, own = marker_position(design, limits), markers[number]
        text = str(number + 1) if has_key else _describe(ax, design, units, len(designs))
        label = ax.annotate(text, position, (0, 0), textcoords="offset points", linespacing=1.15,
                            zorder=5, fontsize="medium" if len(designs) <= _MAX_LARGE else "small",
                            color=series_style(number)[0], in_layout=False)  # fmt: skip
        others = [marker for marker in markers if marker is not own]
        faults = {}
        for offset in _OFFSETS:
            box = _move_label(label, offset)
            faults[offset] = (
                not _is_inside(box, ax),
                box.padded(3).count_overlaps(occupied),
                any(_distance(box, marker) < _distance(box, own) for marker in others),
                box.count_overlaps(error_bars),
            )
            if not any(faults[offset]):
                break
        offset = min(faults, key=faults.__getitem__)
        occupied.append(box := _move_label(label, offset))
        is_ambiguous = any(_distance(box, marker) <= _distance(box, own) for marker in others)
        if is_ambiguous or max(map(abs, offset)) > LEADER_POINTS:
            line = {"arrowstyle": "-", "color": MUTED, "linewidth": 0.8}
            ax.annotate("", position, xytext=offset, textcoords="offset points", arrowprops=line)


def _describe(ax: Axes, design: DesignPoint, units: Sequence[PanelUnit], count: int) -> str:
    """Return the label of one of ``count`` markers: the design, its hosts, and its two values."""
    downtime, split_brain = (u.estimate(mean) for u, mean in zip(units, design.means, strict=True))
    heading = wrap_name(f"{design.name}, {design.hosts}\N{NO-BREAK SPACE}hosts", ax, 40)
    if count > _MAX_LARGE:
        return f"{heading}\n{downtime}; {split_brain}"
    return f"{heading}\ndowntime {downtime}\nsplit brain {split_brain}"


def _move_label(label: Annotation, offset: tuple[float, float]) -> Bbox:
    """Place a label so that it extends away from its marker, and return its box."""
    label.set(position=offset, ha="left" if offset[0] > 0 else "right",
              va="bottom" if offset[1] > 0 else "top")  # fmt: skip
    return label.get_window_extent()


def _distance(label: Bbox, marker: Bbox) -> float:
    """Return the distance between the centres of a label and a marker."""
    return math.dist(label.get_points().mean(axis=0), marker.get_points().mean(axis=0))


def _add_key(ax: Axes, designs: Sequence[DesignPoint]) -> None:
    """Add the key to the numbered markers on the right."""
    lines = [
        f"{number} {wrap_name(design.name, ax, 30)}, {design.hosts} hosts"
        for number, design in enumerate(designs, start=1)
    ]
    ax.annotate("\n".join(lines), (1, 1), xycoords="axes fraction", xytext=(12, 0),
                textcoords="offset points", va="top", fontsize="small", linespacing=1.35,
                annotation_clip=False)  # fmt: skip


_OFFSETS: Final = tuple(
    sorted(
        (
            (sign * side, up)
            for up in (8.0, -8.0, 40.0, -40.0, 75.0, -75.0, 110.0, -110.0, 145.0, -145.0)
            for side in (12.0, 40.0, 90.0)
            for sign in (1, -1)
        ),
        key=lambda offset: abs(offset[0]) + abs(offset[1]),
    )
)
LEADER_POINTS: Final = 20.0
"""The distance from its marker beyond which a label gets a leader line."""


def _is_inside(box: Bbox, ax: Axes) -> bool:
    area = ax.bbox
    return bool(area.x0 <= box.x0 and box.x1 <= area.x1 and area.y0 <= box.y0 and box.y1 <= area.y1)


def _marker_box(ax: Axes, position: tuple[float, float]) -> Bbox:
    from matplotlib.transforms import Bbox

    x, y = ax.transData.transform(position)
    return Bbox([[x - 12, y - 12], [x + 12, y + 12]])


def _footnote(designs: Sequence[DesignPoint], ax: Axes) -> str:
    notes = {
        "Lower left is better. Lines: 95 % CI.": True,
        "Hollow: another design is significantly better.": any(
            design.is_dominated for design in designs
        ),
        "None: not seen, but not ruled out.": any(
            0 in (design.downtime[0], design.split_brain[0]) for design in designs
        ),
        "Arrow: the interval extends beyond the axis.": any(
            line.get_gid() == "clipped" for line in ax.lines
        ),
    }
    return " ".join(note for note, applies in notes.items() if applies)
