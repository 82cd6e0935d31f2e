"""Curves of a sweep: up to four metrics against a parameter, with confidence intervals."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.ticker import MaxNLocator
lazy from matplotlib.transforms import offset_copy

from sengu.experiments.estimate.analysis.sweep.labels import HYPOTHETICAL
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_LIMIT,
    STILL_DOWN,
    name_briefly,
    to_display,
)
from sengu.experiments.figures import palette
from sengu.experiments.figures.curve_axis import Tick, plan_axis, set_x_axis
from sengu.experiments.figures.labels import (
    add_legend_below,
    mark_clipped,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.panels import list_panels, split_into_panels
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.point_labels import LabelPlacer
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour, series_style
from sengu.experiments.figures.ticks import format_tick
from sengu.experiments.phrases import capitalise_first, pluralise
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import NONE_SEEN, Interval
from sengu.experiments.text.parameter_names import describe_value, name_failure_pattern
lazy from sengu.experiments.estimate.analysis.sweep.record import SweepLine, SweepRecord

if TYPE_CHECKING:
    from matplotlib.lines import Line2D

    from sengu.experiments.estimate.analysis.sweep.record import SweepPoint

MARKERS: Final = "osD^vPX*"
"""The marker of each line. More lines than this would be indistinguishable."""

_DOWN_MARK: Final = STILL_DOWN.replace(" after", "\nafter")
"""The mark of a value that leaves users down, in two lines."""

_MAX_HEADROOM: Final = 2.0
"""Heuristic: the y-axis ends at this multiple of the largest mean, however wide an interval is."""

_ENDLESS_HEADROOM: Final = 5.0
"""Heuristic: outages that end stay this far below the mark of those that outlast their trials."""

_MAX_LABELLED_LINES: Final = 3
"""Heuristic: more lines get colours of their own and a legend, and few labels."""

_MAX_WIDE_PANELS: Final = 2
"""Heuristic: more panels are compact, and several lines in them have few labels."""

_MAX_LABELLED_POINTS: Final = 4
"""Heuristic: so few points all have their values, which then need the room of the ticks."""

_SHIFT_EMS: Final = 0.6
"""The horizontal offset between lines, which keeps their intervals apart."""


class CurveText(NamedTuple):
    """The wording of a curve.

    Attributes:
        names: each parameter in words.
        definitions: the cautions, and sentences on the metrics, for the footnote.
        sample: what was simulated, for the footnote.
        footnote, legend, x_ticks: the user's replacements, as in `PlotOptions`.
        zero: the label of a point without any event.
        named_points: the points that the title compares. They are labelled first.
    """

    title: str
    subtitle: str
    names: Mapping[str, str]
    definitions: Sequence[str] = ()
    sample: str = ""
    footnote: str | None = None
    legend: Sequence[str] | None = None
    x_ticks: Sequence[str] = ()
    zero: str = NONE_SEEN
    named_points: frozenset[str] = frozenset()


class _Curve(NamedTuple):
    """One drawn line: its points from left to right, and its artist."""

    points: Sequence[SweepPoint]
    artist: Line2D


class _PointLabel(NamedTuple):
    """The label of one point of a line. Required labels are placed before the others."""

    artist: Line2D
    point_index: int
    text: str
    is_required: bool


def plot_curve(
    record: SweepRecord, ax: Axes, metrics: Sequence[Metric], x_parameter: str, text: CurveText
) -> Axes:
    """Draw metrics against a parameter, with one line for each value of the other parameters.

    Args:
        record: the sweep.
        ax: the axes to draw on, which are also returned.
        metrics: up to four. They stand side by side, or stacked if that is too narrow.
        x_parameter: the parameter on the x-axis.
        text: the title and the labels.

    Raises NotDrawable if no point has a value for a metric, or there are too many lines.
    """
    order = {point: index for index, point in enumerate(record.points)}
    lines = sorted(record.lines[x_parameter], key=lambda line: order[line.points[0]])
    _require_drawable(record, lines, metrics)

    line_labels = _label_lines(record, lines, text)
    ticks = _list_ticks(record, x_parameter, text.x_ticks)
    is_compact = len(metrics) > _MAX_WIDE_PANELS
    has_few_lines = len(lines) <= _MAX_LABELLED_LINES
    may_label_directly = text.legend is None and has_few_lines and len(metrics) == 1
    headroom = 1.4 if may_label_directly and line_labels else 1.2

    with figure_style(em(ax)):
        shown_ticks = _drop_warnings(ticks) if is_compact else ticks
        centre = is_compact and len(ticks) <= _MAX_LABELLED_POINTS
        axis = plan_axis(ax, shown_ticks, panels=len(metrics), centre=centre)
        panels = split_into_panels(ax, len(metrics), stacked=axis.is_stacked)
        curves_by_panel = []
        for panel, metric in zip(panels, metrics, strict=True):
            set_x_axis(panel, axis)
            _set_y_axis(panel, record, metric, headroom, is_compact=is_compact)
            colours = _choose_colours(record, lines, metric, is_only_panel=len(metrics) == 1)
            curves = _draw_lines(panel, lines, colours, metric, axis.positions, axis.is_joined)
            curves_by_panel.append(curves)
            _mark_endless(panel, record, metric, x_parameter, axis.positions)

        bottom_panels = panels[-1:] if axis.is_stacked else panels
        x_label = text.names[x_parameter]
        if not text.x_ticks and any(name == x_parameter for name, _ in record.hypothetical):
            x_label += f"\n* {HYPOTHETICAL}"
        for panel in bottom_panels:
            panel.set_xlabel(x_label)

        legend_curves = curves_by_panel[0]
        for curve, label in zip(legend_curves, line_labels, strict=False):
            curve.artist.set_label(label)
        set_heading(ax, text.title, text.subtitle)
        footnote = _compose_footnote(record, panels, metrics, text)
        set_footnote(ax, footnote)

        is_tight = centre and len(panels) > _MAX_WIDE_PANELS + 1
        placers = [LabelPlacer(panel, above=is_tight) for panel in panels]
        if line_labels:
            is_labelled = False
            if may_label_directly:
                artists = [curve.artist for curve in legend_curves]
                is_labelled = placers[0].label_lines(artists, line_labels)
            if not is_labelled:
                _insert_legend(ax, legend_curves, footnote)
                placers = [LabelPlacer(panel) for panel in panels]  # The layout has changed.

        for placer, metric, curves in zip(placers, metrics, curves_by_panel, strict=True):
            amounts = record.format_of(metric)
            _label_points(record, placer, curves, amounts, text, ticks, x_parameter, is_compact)
    return ax


def _require_drawable(
    record: SweepRecord, lines: Sequence[SweepLine], metrics: Sequence[Metric]
) -> None:
    if len(lines) > len(MARKERS):
        raise NotDrawable(
            f"the plot would have {len(lines)} lines, but the limit is "
            f"{len(MARKERS)}. Select points with --design, or another axis with --by"
        )
    for metric in metrics:
        if not record.is_measured(metric):
            raise NotDrawable(f"no point of the sweep has a value for {metric.word}")


# Axes ---------------------------------------------------------------------------------------------


def _list_ticks(record: SweepRecord, parameter: str, custom_labels: Sequence[str]) -> list[Tick]:
    """Return a tick for each value. It says if that is current, hypothetical or fatal."""
    values = list(dict.fromkeys(point.values[parameter] for point in record.points))
    if custom_labels:
        labels = _require_one_each(custom_labels, values, "tick")
        return [Tick(value, label) for value, label in zip(values, labels, strict=True)]

    ticks = []
    for value in values:
        remarks = [pattern] if (pattern := name_failure_pattern(parameter, value)) else []
        if value == record.current.get(parameter):
            remarks.append("(current)")
        points = [point for point in record.points if point.values[parameter] == value]
        if all(record.leaves_users_down(point) for point in points):
            remarks.append(_DOWN_MARK)
        label = f"{value}*" if (parameter, value) in record.hypothetical else value
        ticks.append(Tick(value=value, label=label, remarks=remarks))
    return ticks


def _drop_warnings(ticks: Sequence[Tick]) -> list[Tick]:
    """Leave it to the title and the footnote to say that a value leaves users down."""
    return [
        tick._replace(remarks=[text for text in tick.remarks if text != _DOWN_MARK])
        for tick in ticks
    ]


def _set_y_axis(
    ax: Axes, record: SweepRecord, metric: Metric, headroom: float, *, is_compact: bool
) -> None:
    """Set the ticks and the heading in the unit of the labels. The data keep the metric's unit.

    A compact panel has the unit at its ticks, which keeps its heading short.
    """
    values = [point.estimates[metric] for point in record.points if metric in point.estimates]
    if not values:  # Every outage outlasts its trials.
        ax.set_yticks([])
        ax.set_ylabel(capitalise_first(name_briefly(metric)))
        return

    largest_mean = max(value.estimate_or_bound for value in values)
    highest_bound = max(value.high or 0.0 for value in values)
    highest_shown = max(largest_mean, highest_bound)
    if largest_mean:
        highest_shown = min(highest_shown, _MAX_HEADROOM * largest_mean)

    if any(record.outlasts_trials(point, metric) for point in record.points):
        headroom = _ENDLESS_HEADROOM

    # Round ticks are chosen in the unit of the labels, and then converted to that of the data.
    amounts = record.format_of(metric)
    top = (amounts.factor * headroom * highest_shown) or 1.0
    ticks = [float(tick) for tick in MaxNLocator(5, steps=[1, 2, 5, 10]).tick_values(0, top)]
    if amounts.unit == "%":
        ticks = [tick for tick in ticks if tick <= 100]
    to_data = 1.0 if amounts.unit == "%" else 1 / amounts.factor

    if is_compact and len(record.parameters) == 1 and len(values) <= _MAX_LABELLED_POINTS:
        ticks = [0.0]
    unit = amounts.unit if is_compact else ""
    labels = [f"{format_tick(tick)} {unit}".rstrip() if tick else "0" for tick in ticks]
    ax.set_yticks([tick * to_data for tick in ticks], labels)
    ax.set_ylim(0, top * to_data)

    ax.set_ylabel(PanelUnit(amounts).name if is_compact else PanelUnit(amounts).heading)
    ax.grid(True, axis="y")
    ax.spines["left"].set_visible(False)
    ax.tick_params(axis="y", length=0)


# Lines --------------------------------------------------------------------------------------------


def _draw_lines(
    ax: Axes,
    lines: Sequence[SweepLine],
    colours: Sequence[str],
    metric: Metric,
    positions: Mapping[str, float],
    is_joined: bool,
) -> list[_Curve]:
    figure = ax.get_figure(root=True)
    middle = (len(lines) - 1) / 2

    curves = []
    for number, line in enumerate(lines):
        points = [point for point in line.points if metric in point.estimates]
        points.sort(key=lambda point: positions[line.value_of(point)])
        xs = [positions[line.value_of(point)] for point in points]
        values = [to_display(point.estimates[metric], metric) for point in points]

        shift = (number - middle) * _SHIFT_EMS * em(ax)
        style: dict[str, Any] = {
            "color": colours[number],
            "transform": offset_copy(ax.transData, figure, shift, 0, "points"),
        }
        for x, value in zip(xs, values, strict=True):
            _draw_interval(ax, x, value, style)

        style |= {"marker": MARKERS[number], "markersize": 0.7 * em(ax), "clip_on": False}
        _, line_style = series_style(number)
        (artist,) = ax.plot(
            xs,
            [value.estimate_or_bound for value in values],
            linewidth=0.15 * em(ax),
            linestyle=line_style if is_joined else "none",
            gid="curve",
            **style,
        )
        for x, value in zip(xs, values, strict=True):
            if _is_rough(value):
                ax.plot([x], [value.estimate_or_bound], markerfacecolor="white", zorder=3, **style)
        curves.append(_Curve(points, artist))
    return curves


def _mark_endless(
    ax: Axes, record: SweepRecord, metric: Metric, parameter: str, positions: Mapping[str, float]
) -> None:
    """Write the limit of the trials at the top, above each value whose outage outlasts them."""
    for value, x in positions.items():
        points = [point for point in record.points if point.values[parameter] == value]
        if all(record.outlasts_trials(point, metric) for point in points):
            place = ax.get_xaxis_transform()
            text = f"> {FAILOVER_LIMIT}"
            style: dict[str, Any] = {"transform": place, "color": harm_colour(metric.number)}
            ax.plot([x], [0.98], "^", markersize=0.8 * em(ax), clip_on=False, **style)
            figure = ax.get_figure(root=True)
            style["transform"] = offset_copy(place, figure, 0, -0.7 * em(ax), "points")
            ax.text(x, 0.98, text, ha="center", va="top", weight="bold", gid="limit", **style)


def _draw_interval(ax: Axes, x: float, value: Interval, style: Mapping[str, Any]) -> None:
    if value.low is None or value.high is None:
        return
    ax.plot(
        [x, x],
        [value.low, value.high],
        alpha=0.25,
        linewidth=0.55 * em(ax),
        solid_capstyle="butt",
        gid="interval",
        **style,
    )
    mark_clipped(ax, x, value.high, style["color"], transform=style["transform"], alpha=0.5)


def _choose_colours(
    record: SweepRecord, lines: Sequence[SweepLine], metric: Metric, *, is_only_panel: bool
) -> list[str]:
    """Return the colour of each line.

    Among few lines, the one through the sweep's reference point has the metric's colour, and the
    others are neutral. Panels that share a legend have the same colours.
    """
    if len(lines) > _MAX_LABELLED_LINES:
        return [series_style(number)[0] for number in range(len(lines))]

    main = harm_colour(metric.total.number)
    if len(lines) > 1 and (main == palette.INK or not is_only_panel):
        main = palette.DESIGNS[0]
    neutral = [palette.INK, palette.MUTED, palette.BASELINE]

    colours = []
    for line in lines:
        if record.reference in line.points:
            colours.append(main)
        else:
            colours.append(neutral.pop(0))
    return colours


def _is_rough(value: Interval) -> bool:
    """Return whether a marker is hollow: its mean is unreliable, or no event was seen."""
    return not value.has_mean or value.p_any_high is not None


# Labels -------------------------------------------------------------------------------------------


def _label_lines(record: SweepRecord, lines: Sequence[SweepLine], text: CurveText) -> Sequence[str]:
    """Return the label of each line; none if the figure needs none."""
    generated = []
    for line in lines:
        parts = []
        for name, value in line.conditions.items():
            remark = " (current)" if record.current.get(name) == value else ""
            if (name, value) in record.hypothetical:
                remark += f" ({HYPOTHETICAL})"
            parts.append(describe_value(text.names[name], value) + remark)
        if all(map(record.leaves_users_down, line.points)):
            parts.append(STILL_DOWN)
        generated.append(", ".join(parts))

    if text.legend is None:
        return generated if len(lines) > 1 else []
    if not any(text.legend):
        return []
    return _require_one_each(text.legend, generated, "legend")


def _require_one_each(labels: Sequence[str], replaced: Sequence[str], kind: str) -> Sequence[str]:
    """Return the user's labels; raise NotDrawable unless there is one for each generated label."""
    if len(labels) != len(replaced):
        expected = pluralise(len(replaced), f"{kind} label")
        order = f", in this order: {'; '.join(replaced)}" if len(replaced) > 1 else ""
        raise NotDrawable(f"expected {expected}{order}; got {len(labels)}")
    return labels


def _insert_legend(ax: Axes, curves: Sequence[_Curve], footnote: str) -> None:
    """Put a legend between the panels and the footnote."""
    for panel in list_panels(ax):
        old_footnotes = [text for text in panel.texts if text.get_gid() == "notes"]
        for old_footnote in old_footnotes:
            old_footnote.remove()

    add_legend_below(ax, [curve.artist for curve in curves])
    set_footnote(ax, footnote)


def _label_points(
    record: SweepRecord,
    placer: LabelPlacer,
    curves: Sequence[_Curve],
    amounts: AmountFormat,
    text: CurveText,
    ticks: Sequence[Tick],
    x_parameter: str,
    is_compact: bool,
) -> None:
    """Write the estimates beside their points, where there is room."""
    # A point does not repeat the mark of its tick or line, and adds none to a user's own ticks.
    exempt_values = {tick.value for tick in ticks if _DOWN_MARK in tick.remarks or text.x_ticks}

    labels = []
    for curve in curves:
        is_line_marked = text.legend is None and all(map(record.leaves_users_down, curve.points))
        for index, point in enumerate(curve.points):
            value = point.estimates[amounts.metric]
            label_text = text.zero if is_unseen(value) else str(amounts.estimate(value))

            is_exempt = is_line_marked or point.values[x_parameter] in exempt_values
            has_warning = record.leaves_users_down(point) and not (is_exempt or is_compact)
            if has_warning:
                label_text += f",\n{_DOWN_MARK}"

            is_required = has_warning or point.name in text.named_points
            labels.append(
                _PointLabel(
                    artist=curve.artist, point_index=index, text=label_text, is_required=is_required
                )
            )

    to_place = [label for label in labels if label.is_required]
    if len(curves) <= (1 if is_compact else _MAX_LABELLED_LINES):
        to_place += [label for label in labels if not label.is_required]
    for label in to_place:
        placer.label_point(label.artist, label.point_index, label.text)


def _compose_footnote(
    record: SweepRecord, panels: Sequence[Axes], metrics: Sequence[Metric], text: CurveText
) -> str:
    if text.footnote is not None:
        return text.footnote

    values = []
    for point in record.points:
        values += [point.estimates[metric] for metric in metrics if metric in point.estimates]

    notes = ["Pale bars: 95 % CI."]
    if any(line.get_gid() == "clipped" for panel in panels for line in panel.lines):
        notes.append("Arrow: it extends further.")
    if any(_is_rough(value) for value in values):
        notes.append("Hollow: from few or no events.")
    return " ".join([*notes, *text.definitions, text.sample])
