"""Curves of a sweep: up to four metrics against a parameter, with confidence intervals."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.ticker import MaxNLocator
lazy from matplotlib.transforms import offset_copy

from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_LIMIT,
    name_briefly,
    to_display,
)
from sengu.experiments.figures import palette
from sengu.experiments.figures.curve_axis import Tick, plan_axis, set_x_axis
from sengu.experiments.figures.errors import NoRoom
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    add_legend_below,
    mark_clipped,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.plotted_sweep import PlottedPoint, PlottedSweep
from sengu.experiments.figures.point_labels import LabelPlacer, PointLabel
from sengu.experiments.figures.point_names import NamedPoint, mark_value
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour, series_style
from sengu.experiments.figures.ticks import format_tick
from sengu.experiments.phrases import capitalise_first, pluralise
from sengu.experiments.results.amounts import Amount, AmountFormat
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import NONE_SEEN, Interval
from sengu.experiments.text.parameter_names import describe_value

if TYPE_CHECKING:
    from matplotlib.lines import Line2D


MARKERS: Final = "osD^vPX*"
"""The marker of each line. More lines than this would be indistinguishable."""

_MAX_HEADROOM: Final = 2.0
"""Heuristic: the y-axis ends at this multiple of the largest mean, however wide an interval is."""

_ENDLESS_HEADROOM: Final = 5.0
"""Heuristic: outages that end stay this far below the mark of those that outlast their trials."""

_MAX_LABELLED_LINES: Final = 3
"""Heuristic: more lines get colours of their own and a legend."""

MAX_LABELLED_POINTS: Final = 24
"""Heuristic: a panel with more points has only its scale."""

_SHIFT_EMS: Final = 0.6
"""The horizontal offset between lines, which keeps their intervals apart."""


class CurveText(NamedTuple):
    """The wording of a curve.

    Attributes:
        names: each parameter in words.
        signs, definitions, source: the footnote on the signs, the metrics and what was simulated.
        legend, x_ticks: the user's replacements, as in `PlotOptions`.
        zero: the label of a point without any event.
    """

    title: str
    names: Mapping[str, str]
    signs: str = ""
    definitions: Sequence[str] = ()
    source: str = ""
    legend: Sequence[str] | None = None
    x_ticks: Sequence[str] = ()
    zero: str = NONE_SEEN


type _Line = Sequence[PlottedPoint]


class _Curve(NamedTuple):
    """One drawn line: its points from left to right, and its artist."""

    points: Sequence[PlottedPoint]
    artist: Line2D


def plot_curve(
    sweep: PlottedSweep, ax: Axes, metrics: Sequence[Metric], x_parameter: str, text: CurveText
) -> Axes:
    """Draw metrics against a parameter, with one line for each value of the other parameters.

    Args:
        sweep: the sweep.
        ax: the axes to draw on, which are also returned.
        metrics: one for each panel.
        x_parameter: the parameter on the x-axis.
        text: the title and the labels.

    Raises:
        NotDrawable: if no point has a value for a metric, or there are too many lines.
        NoRoom: if a value or its name would have to be omitted; see `name_as_rows`.
    """
    lines = sweep.list_lines(x_parameter)
    _require_drawable(sweep, lines, metrics)

    line_labels = _label_lines(sweep, lines, x_parameter, text)
    ticks = _list_ticks(sweep, x_parameter, text.x_ticks)
    has_few_lines = len(lines) <= _MAX_LABELLED_LINES
    may_label_directly = text.legend is None and has_few_lines and len(metrics) == 1
    headroom = 1.4 if may_label_directly and line_labels else 1.2

    with figure_style(em(ax)):
        axis = plan_axis(ax, ticks, panels=len(metrics))
        is_choice = len(lines) == 1 and len(ticks) <= 3 and all(t.value.isdigit() for t in ticks)
        is_joined = axis.is_numeric and not is_choice

        panels = split_into_panels(ax, len(metrics))
        curves_by_panel = []
        for panel, metric in zip(panels, metrics, strict=True):
            set_x_axis(panel, axis)
            panel.set_xlabel(text.names[x_parameter])
            _set_y_axis(panel, sweep, metric, headroom)
            if x_parameter in sweep.current:
                x = axis.positions.get(sweep.current[x_parameter])
                _mark_current(panel, x, label="" if text.x_ticks else "current")

            colours = _choose_colours(sweep, lines, metric, is_only_panel=len(metrics) == 1)
            xs = {
                point.summary.design: axis.positions[point.values[x_parameter]]
                for line in lines
                for point in line
            }
            curves = _draw_lines(panel, lines, colours, metric, xs, is_joined)
            curves_by_panel.append(curves)
            _mark_endless(panel, sweep, metric, x_parameter, axis.positions)

        artists = [curve.artist for curve in curves_by_panel[0]]
        for artist, label in zip(artists, line_labels, strict=False):
            artist.set_label(label)
        set_heading(ax, text.title)
        notes = [text.signs, *_list_notes(sweep, panels, metrics), *text.definitions]
        set_footnote(ax, *notes, source=text.source)

        placers = [LabelPlacer(panel) for panel in panels]
        if line_labels and not (
            may_label_directly and placers[0].label_lines(artists, line_labels)
        ):
            _remove_footnote(ax)
            add_legend_below(ax, artists)
            set_footnote(ax, *notes, source=text.source)
            placers = [LabelPlacer(panel) for panel in panels]  # The layout has changed.

        if len(sweep.points) > MAX_LABELLED_POINTS:
            return ax
        for placer, metric, curves in zip(placers, metrics, curves_by_panel, strict=True):
            labels = _list_values(sweep, curves, sweep.format_of(metric), text)
            if not placer.label_points(list(labels)):
                raise NoRoom("the values do not fit beside their points")
    return ax


def name_as_rows(
    sweep: PlottedSweep, points: Sequence[NamedPoint], x_parameter: str, text: CurveText
) -> list[NamedPoint]:
    """Name the points of a curve as the rows of bars, in a group for each line."""
    lines = sweep.list_lines(x_parameter)
    groups = _label_lines(sweep, lines, x_parameter, text) or [""] * len(lines)
    ticks = dict(_list_ticks(sweep, x_parameter, text.x_ticks))
    by_name = {point.summary.design: point for point in points}

    rows = []
    for line, group in zip(lines, groups, strict=True):
        for swept in line:
            value = swept.values[x_parameter]
            name = ticks[value] if text.x_ticks else value
            if group:
                name = describe_value(text.names[x_parameter], name)

            point = by_name[swept.summary.design]
            row = point._replace(
                short_name=name,
                group=group or text.names[x_parameter],
                is_current=point.is_current and not text.x_ticks,
            )
            rows.append(row)
    return rows


def _require_drawable(
    sweep: PlottedSweep, lines: Sequence[_Line], metrics: Sequence[Metric]
) -> None:
    if len(lines) > len(MARKERS):
        raise NotDrawable(
            f"the plot would have {len(lines)} lines, but the limit is "
            f"{len(MARKERS)}. Select points with --design, or another axis with --by"
        )
    for metric in metrics:
        is_endless = any(sweep.outlasts_trials(point, metric) for point in sweep.points)
        if not (is_endless or sweep.list_estimates(metric)):
            raise NotDrawable(f"no point of the sweep has a value for {metric.word}")


# Axes ---------------------------------------------------------------------------------------------


def _list_ticks(sweep: PlottedSweep, parameter: str, custom_labels: Sequence[str]) -> list[Tick]:
    """Return a tick for each value. It has a sign if that is hypothetical or fatal."""
    values = list(dict.fromkeys(point.values[parameter] for point in sweep.points))
    if custom_labels:
        labels = _require_one_each(custom_labels, values, "tick")
        return [Tick(value, label) for value, label in zip(values, labels, strict=True)]

    ticks = []
    for value in values:
        is_hypothetical = (parameter, value) in sweep.hypothetical
        stays_down = _is_fatal(sweep, parameter, value)
        label = mark_value(value, is_hypothetical=is_hypothetical, stays_down=stays_down)
        ticks.append(Tick(value, label))
    return ticks


def _is_fatal(sweep: PlottedSweep, parameter: str, value: str) -> bool:
    """Return whether every point with this value leaves users down."""
    points = (point for point in sweep.points if point.values[parameter] == value)
    return all(point.leaves_users_down for point in points)


def _mark_current(ax: Axes, x: float | None, label: str) -> None:
    """Shade the current value, if it is drawn."""
    if x is None:
        return
    width = 1.6 * em(ax)
    ax.axvline(x, color=palette.PALE, linewidth=width, solid_capstyle="butt", zorder=0)
    place = ax.get_xaxis_transform()
    ax.text(
        x, 1, label, transform=place, ha="center", va="bottom", color=SECONDARY_TEXT, size="small"
    )


def _set_y_axis(ax: Axes, sweep: PlottedSweep, metric: Metric, headroom: float) -> None:
    """Set the ticks and the heading in the unit of the labels. The data keep the metric's unit."""
    values = sweep.list_estimates(metric)
    if not values:  # Every outage outlasts its trials.
        ax.set_yticks([])
        ax.set_ylabel(capitalise_first(name_briefly(metric)))
        return

    largest_mean = max(value.estimate_or_bound for value in values)
    highest_bound = max(value.high or 0.0 for value in values)
    highest_shown = max(largest_mean, highest_bound)
    if largest_mean:
        highest_shown = min(highest_shown, _MAX_HEADROOM * largest_mean)

    if any(sweep.outlasts_trials(point, metric) for point in sweep.points):
        headroom = _ENDLESS_HEADROOM

    # Round ticks are chosen in the unit of the labels, and then converted to that of the data.
    amounts = sweep.format_of(metric)
    top = (amounts.factor * headroom * highest_shown) or 1.0
    ticks = [float(tick) for tick in MaxNLocator(5, steps=[1, 2, 5, 10]).tick_values(0, top)]
    if amounts.unit == "%":
        ticks = [tick for tick in ticks if tick <= 100]
    to_data = 1.0 if amounts.unit == "%" else 1 / amounts.factor

    ax.set_yticks([tick * to_data for tick in ticks], map(format_tick, ticks))
    ax.set_ylim(0, top * to_data)

    ax.set_ylabel(PanelUnit(amounts).heading)
    ax.grid(True, axis="y")
    ax.spines["left"].set_visible(False)
    ax.tick_params(axis="y", length=0)


# Lines --------------------------------------------------------------------------------------------


def _draw_lines(
    ax: Axes,
    lines: Sequence[_Line],
    colours: Sequence[str],
    metric: Metric,
    positions: Mapping[str, float],
    is_joined: bool,
) -> list[_Curve]:
    """Draw some lines; ``positions`` has the x of each point, by its name."""
    figure = ax.get_figure(root=True)
    middle = (len(lines) - 1) / 2

    curves = []
    for number, line in enumerate(lines):
        points = [point for point in line if point.estimate(metric)]
        points.sort(key=lambda point: positions[point.summary.design])
        xs = [positions[point.summary.design] for point in points]
        values = [
            to_display(value, metric) for point in points if (value := point.estimate(metric))
        ]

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
    ax: Axes, sweep: PlottedSweep, metric: Metric, parameter: str, positions: Mapping[str, float]
) -> None:
    """Write the limit of the trials at the top, above each value whose outage outlasts them."""
    for value, x in positions.items():
        points = [point for point in sweep.points if point.values[parameter] == value]
        if all(sweep.outlasts_trials(point, metric) for point in points):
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
    sweep: PlottedSweep, lines: Sequence[_Line], metric: Metric, *, is_only_panel: bool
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
        if any(point.summary is sweep.reference.summary for point in line):
            colours.append(main)
        else:
            colours.append(neutral.pop(0))
    return colours


def _is_rough(value: Interval) -> bool:
    """Return whether a marker is hollow: its mean is unreliable, or no event was seen."""
    return not value.has_mean or value.p_any_high is not None


# Labels -------------------------------------------------------------------------------------------


def _label_lines(
    sweep: PlottedSweep, lines: Sequence[_Line], x_parameter: str, text: CurveText
) -> Sequence[str]:
    """Return the label of each line; none if the figure needs none."""
    generated = []
    for line in lines:
        parts = []
        conditions = {name: value for name, value in line[0].values.items() if name != x_parameter}
        for name, value in conditions.items():
            is_hypothetical = (name, value) in sweep.hypothetical
            stays_down = _is_fatal(sweep, name, value)
            label = describe_value(text.names[name], value)
            label = mark_value(label, is_hypothetical=is_hypothetical, stays_down=stays_down)
            remark = " (current)" if sweep.current.get(name) == value else ""
            parts.append(label + remark)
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


def _remove_footnote(ax: Axes) -> None:
    for footnote in [text for text in ax.texts if text.get_gid() == "notes"]:
        footnote.remove()


def _list_values(
    sweep: PlottedSweep, curves: Sequence[_Curve], amounts: AmountFormat, text: CurveText
) -> Iterator[PointLabel]:
    """Yield the label of each point. It has a sign if neither its tick nor its line has that."""
    for curve in curves:
        for index, point in enumerate(curve.points):
            value = point.estimate(amounts.metric)
            assert value is not None
            amount = Amount(text.zero) if is_unseen(value) else amounts.estimate(value)
            number = amount.number if amount.unit == amounts.unit else str(amount)
            if is_unseen(value):
                number = "0"  # Its marker is hollow.

            is_signed = any(_is_fatal(sweep, *item) for item in point.values.items())
            stays_down = point.leaves_users_down and not (is_signed or text.x_ticks)
            sign = mark_value("", is_hypothetical=False, stays_down=stays_down)
            yield PointLabel(curve.artist, index, text=f"{amount}{sign}", number=number + sign)


def _list_notes(
    sweep: PlottedSweep, panels: Sequence[Axes], metrics: Sequence[Metric]
) -> Iterator[str]:
    yield "Pale bars: 95 % CI."
    if any(line.get_gid() == "clipped" for panel in panels for line in panel.lines):
        yield "Arrow: it extends further."

    values = (*sweep.list_estimates(metric) for metric in metrics)
    if any(map(_is_rough, values)):
        yield "Hollow: from few or no events."
