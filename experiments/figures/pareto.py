"""Plot the Pareto front: downtime against a second harm, with each design's number of hosts."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.axis import Axis
lazy from matplotlib.lines import Line2D

from sengu.experiments.figures.labels import (
    LINE_EMS,
    add_legend_below,
    apply_layout,
    ensure_height,
    mark_clipped,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.palette import WHITE
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.pareto_labels import MarkerLabelPlacer
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.point_names import NamedPoint, add_parameter, explain_signs
from sengu.experiments.figures.size import em, is_narrow, is_slide
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.figures.text_size import wrap_name
from sengu.experiments.figures.ticks import format_tick, log_tick_values
from sengu.experiments.phrases import join_words
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.statistics.interval import Interval

CLIP_FACTOR: Final = 30.0
"""Bounds are clipped at this multiple of the largest estimate, or they would dominate the axis."""

_LOG_FROM_RATIO: Final = 10.0
"""Heuristic: an axis is logarithmic if its estimates span this ratio."""

_MAX_HEADROOM: Final = 2.5
_MARGIN_SHARE: Final = 0.12
"""On a linear axis: where bounds are clipped, relative to the largest estimate; and its margin."""

_ZERO_GAP: Final = 6.0
"""The factor by which an axis is extended downwards to make room for zero estimates."""
_ZERO_POSITION: Final = 1.35
"""The position of zero estimates, as a multiple of the lower axis limit."""

_MAX_LARGE: Final = 3
"""The maximum number of designs whose labels have the normal font size."""

MARKERS: Final = "osD^vPX*"
MAX_NAMED: Final = 6
_MAX_NAMED_CHARS: Final = 240
"""The limits on the designs labelled by name; beyond them, the markers are numbered."""


class Coordinate(NamedTuple):
    """A design's estimate on one axis, with the bounds of its 95 % CI if they are known.

    A metric that was never observed has the estimate 0.
    """

    estimate: float
    low: float | None
    high: float | None


class DesignPoint(NamedTuple):
    """A design in the plot.

    Attributes:
        is_dominated: whether another design significantly dominates this one.
        means: the estimates of both axes, for its label.
        label: its name, with its number of hosts if the designs differ in that.
    """

    name: str
    hosts: int
    downtime: Coordinate
    harm: Coordinate
    is_dominated: bool = False
    means: Sequence[Interval] = ()
    label: str = ""


class _AxisRange(NamedTuple):
    """The limits, unit and scale of an axis; ``has_zero`` if a logarithmic one shows 0."""

    low: float
    high: float
    unit: PanelUnit
    is_log: bool
    has_zero: bool = False

    def locate(self, estimate: float) -> float:
        """Return the position of an estimate; with ``has_zero``, 0 is just inside the limit."""
        return self.low * _ZERO_POSITION if self.has_zero and not estimate else estimate

    def locate_bounds(self, coordinate: Coordinate) -> list[float]:
        """Return the ends of an error bar; a missing bound lies beyond the limits."""
        return [coordinate.low or min(self.low, self.low / 2), coordinate.high or 2 * self.high]


def plot_pareto(
    points: Sequence[NamedPoint],
    hosts: Mapping[str, int],
    ax: Axes,
    dominated: Collection[tuple[str, str]],
    *,
    title: str,
    metric: Metric = SPLIT_BRAIN,
    notes: Sequence[str] = (),
    source: str = "",
    grow: bool = False,
) -> Axes:
    """Draw each design as a point with error bars; significantly dominated designs are hollow.

    A metric that was never observed is drawn at 0, or at the tick "none" of a logarithmic axis.

    Args:
        points: the designs, or the points of a sweep.
        hosts: the number of hosts, by design name.
        ax: the axes to draw on, which are also returned.
        dominated: the (design, profile) pairs that another design significantly dominates.
        title: the result.
        metric: the metric on the y-axis.
        notes, source: sentences on the metric and on what was simulated, for the footnote.
        grow: enlarge the figure if the key needs it.

    Raises:
        NotDrawable: if a design is missing from ``hosts``.
    """
    designs = build_design_points(points, hosts, dominated, metric)
    x_axis = _fit_axis(DOWNTIME, [design.downtime for design in designs])
    y_axis = _fit_axis(metric, [design.harm for design in designs])

    with figure_style(em(ax)):
        ax.set_xscale("log" if x_axis.is_log else "linear")
        ax.set_yscale("log" if y_axis.is_log else "linear")
        ax.set_xlim(x_axis.low, x_axis.high)
        ax.set_ylim(y_axis.low, y_axis.high)

        markers = []
        for index, design in enumerate(designs):
            marker = MARKERS[index % len(MARKERS)]
            colour, _ = series_style(index)
            markers.append(_draw_design(ax, design, x_axis, y_axis, marker=marker, colour=colour))

        _label_axis(ax.xaxis, x_axis)
        _label_axis(ax.yaxis, y_axis)
        ax.grid(True)

        ax.set_ylabel(add_parameter(ax.get_ylabel(), points))

        set_heading(ax, title)
        labels = [str(each.get_label()) for each in markers]
        is_numbered = len(designs) > MAX_NAMED or len("".join(labels)) > _MAX_NAMED_CHARS
        if is_narrow(ax) or is_numbered:
            for number, each in enumerate(markers, start=1):
                each.set_label(f"{number}  {each.get_label()}")
            if grow:  # The legend takes its height from the axes; a slide has several columns.
                lines = sum(len(label.splitlines()) for label in labels)
                ensure_height(ax, LINE_EMS * lines / (3 if is_slide(ax) else 1))
            add_legend_below(ax, markers)
            labels = [str(number) for number in range(1, len(designs) + 1)]

        set_footnote(ax, explain_signs(points), *_list_notes(designs, ax), *notes, source=source)
        if grow:
            ensure_height(ax)
        _label_markers(ax, [_locate(design, x_axis, y_axis) for design in designs], labels)
    return ax


def build_design_points(
    points: Sequence[NamedPoint],
    hosts: Mapping[str, int],
    dominated: Collection[tuple[str, str]],
    metric: Metric = SPLIT_BRAIN,
) -> list[DesignPoint]:
    """Return each design's host count and metrics, and whether it is dominated."""
    unknown = sorted({point.summary.design for point in points} - set(hosts))
    if unknown:
        raise NotDrawable(f"the number of hosts is unknown for {join_words(unknown)}")

    has_same_hosts = len({hosts[point.summary.design] for point in points}) == 1
    designs = []
    for point in points:
        summary = point.summary
        count = "" if has_same_hosts else f", {hosts[summary.design]}\N{NO-BREAK SPACE}hosts"
        downtime = collect_intervals([summary], DOWNTIME.number)[0]
        harm = collect_intervals([summary], metric.number)[0]
        design = DesignPoint(
            name=point.label(),
            hosts=hosts[summary.design],
            downtime=_to_coordinate(downtime),
            harm=_to_coordinate(harm),
            is_dominated=summary.point in dominated,
            means=[downtime, harm],
            label=point.label() + count,
        )
        designs.append(design)
    return designs


def _to_coordinate(mean: Interval) -> Coordinate:
    if mean.needed:  # The sample is too small for bounds.
        return Coordinate(mean.estimate, low=None, high=None)
    return Coordinate(mean.estimate_or_bound, low=mean.low, high=mean.high)


def _fit_axis(metric: Metric, coordinates: Sequence[Coordinate]) -> _AxisRange:
    """Return an axis that spans the estimates and their clipped bounds."""
    unit = PanelUnit.fit(metric, (coordinate.estimate for coordinate in coordinates))
    estimates = [coordinate.estimate for coordinate in coordinates]
    seen = [coordinate for coordinate in coordinates if coordinate.estimate > 0]
    if not seen:
        high = 1.0 if metric.total == SPLIT_BRAIN_RISK else 100.0
        return _AxisRange(low=high / 10_000, high=high, unit=unit, is_log=True, has_zero=True)

    least = min(coordinate.estimate for coordinate in seen)
    smallest = min(coordinate.low or coordinate.estimate for coordinate in seen)
    largest = max(coordinate.high or coordinate.estimate for coordinate in seen)
    if max(estimates) < _LOG_FROM_RATIO * least:
        low = min(smallest, *estimates)
        high = min(largest, _MAX_HEADROOM * max(estimates))
        margin = _MARGIN_SHARE * ((high - low) or high)
        return _AxisRange(low=low - margin, high=high + margin, unit=unit, is_log=False)

    has_zero = len(seen) < len(coordinates)
    low = max(smallest, least / CLIP_FACTOR) / (_ZERO_GAP if has_zero else 1.6)
    high = 1.8 * min(largest, CLIP_FACTOR * max(estimates))
    return _AxisRange(low=low, high=high, unit=unit, is_log=True, has_zero=has_zero)


def _label_axis(axis: Axis, scale: _AxisRange) -> None:
    """Set the label and the ticks; on a logarithmic axis, zero gets the tick "none"."""
    axis.set_label_text(scale.unit.heading)
    if not scale.is_log:
        scale.unit.set_ticks(axis)
        largest = 1.0 if scale.unit.metric.total == SPLIT_BRAIN_RISK else scale.high
        ticks = [tick for tick in axis.get_ticklocs() if 0 <= tick <= largest]
        scale.unit.label_ticks(axis, [tick * scale.unit.amounts.factor for tick in ticks])
        return

    low, high = axis.get_view_interval()
    lowest_tick = low * _ZERO_GAP / 2 if scale.has_zero else low
    factor = scale.unit.amounts.factor
    numbers = log_tick_values(factor * lowest_tick, factor * high, None)
    if scale.unit.metric.total == SPLIT_BRAIN_RISK:
        numbers = [percent for percent in numbers if percent <= 100]

    labels = {number / factor: format_tick(number) for number in numbers}
    if scale.has_zero:
        labels[low * _ZERO_POSITION] = "none"
    axis.set_ticks([], minor=True)
    axis.set_ticks(list(labels), list(labels.values()))


def _locate(design: DesignPoint, x_axis: _AxisRange, y_axis: _AxisRange) -> tuple[float, float]:
    return x_axis.locate(design.downtime.estimate), y_axis.locate(design.harm.estimate)


def _draw_design(
    ax: Axes,
    design: DesignPoint,
    x_axis: _AxisRange,
    y_axis: _AxisRange,
    *,
    marker: str,
    colour: str,
) -> Line2D:
    """Draw and return a design's marker, with an error bar for each metric that was observed."""
    x, y = _locate(design, x_axis, y_axis)

    def draw_error_bar(name: str, xs: Sequence[float], ys: Sequence[float]) -> None:
        ax.plot(
            xs,
            ys,
            color=colour,
            linewidth=1.6,
            linestyle="--" if design.is_dominated else "-",
            alpha=0.8,
            zorder=2,
            gid=f"{design.name}/{name}",
        )
        for end_x, end_y in zip(xs, ys, strict=True):
            mark_clipped(ax, end_x, end_y, colour)

    if design.downtime.estimate != 0:
        draw_error_bar("downtime", x_axis.locate_bounds(design.downtime), [y, y])
    if design.harm.estimate != 0:
        draw_error_bar("split_brain", [x, x], y_axis.locate_bounds(design.harm))

    (point,) = ax.plot(
        x,
        y,
        marker,
        markersize=em(ax),
        color=WHITE if design.is_dominated else colour,
        markeredgecolor=colour,
        markeredgewidth=2.2,
        zorder=4,
        gid=design.name,
        label=_describe_design(ax, design, x_axis, y_axis),
    )
    return point


def _describe_design(ax: Axes, design: DesignPoint, x_axis: _AxisRange, y_axis: _AxisRange) -> str:
    """Return the label of a marker: the design, above its values on the two axes."""
    downtime, harm = design.means
    values = f"{x_axis.unit.estimate(downtime)}; {y_axis.unit.estimate(harm)}"
    return f"{wrap_name(design.label, ax, 40)}\n{values}"


def _label_markers(
    ax: Axes, positions: Sequence[tuple[float, float]], labels: Sequence[str]
) -> None:
    """Label each marker in free space."""
    apply_layout(ax)
    size = "medium" if len(labels) <= _MAX_LARGE else "small"
    placer = MarkerLabelPlacer(ax, positions)
    for index, label in enumerate(labels):
        colour, _ = series_style(index)
        placer.label_marker(index, label, colour=colour, size=size)


def _list_notes(designs: Sequence[DesignPoint], ax: Axes) -> Iterator[str]:
    """Explain the symbols that the figure uses."""
    yield "Lower left is better. Lines: 95 % CI."
    if any(design.is_dominated for design in designs):
        yield "Hollow: another point is clearly better."
    if any(line.get_gid() == "clipped" for line in ax.lines):
        yield "Arrow: it extends further."
