"""The harm in each trial of one fault, and its median, against the swept values."""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import inf
from statistics import median
from typing import Any, Final

lazy from matplotlib.axes import Axes
lazy from matplotlib.axis import Axis
lazy from matplotlib.text import Annotation
lazy from matplotlib.ticker import MaxNLocator
lazy from matplotlib.transforms import offset_copy

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.curve_axis import Tick, plan_axis, set_x_axis
from sengu.experiments.figures.errors import NoRoom
from sengu.experiments.figures.labels import choose_title, set_footnote, set_heading
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.picture import PlotTarget
from sengu.experiments.figures.point_labels import LabelPlacer, PointLabel
from sengu.experiments.figures.point_names import mark_value
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.figures.text_size import fit_xlim_to_labels, text_width_px
from sengu.experiments.figures.ticks import format_tick
from sengu.experiments.outcomes.fault_sweep import FaultPoint, SideEffect, Spread
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import Metric
from sengu.experiments.text.outcomes.fault_sweep import (
    HARM_WORDS,
    describe_harm,
    describe_side_effect,
    format_side_effect,
    label_point,
    name_side_effect,
)

_LANES_EMS: Final = (0.0, -0.3, 0.3, -0.15, 0.15)
"""The sideways offsets of consecutive trials, so that equal ones do not hide each other."""

_MINUTES_FROM_S: Final = 300.0
"""Heuristic: a longer axis is in minutes."""

_ROW_EMS: Final = 1.7

_DOTS_WIDTH: Final = 1.6
"""The width of the panel of dots, relative to that of a side effect."""


def draw_trial_dots(
    points: Sequence[FaultPoint],
    metric: Metric,
    target: PlotTarget,
    source: str,
    effects: Sequence[SideEffect] = (),
) -> Axes:
    """Draw the values of one setting side by side if they fit, and otherwise as rows.

    Each of the ``effects`` gets a panel of bars beside the rows.
    """
    if len(points[0].values) == 1 and not effects:
        try:
            return _draw_columns(target.axes(), points, metric, source)
        except NoRoom:
            pass
    return _draw_rows(target.axes(), points, metric, source, effects, grow=target.is_resizable)


def mark_label(label: str, point: FaultPoint, gap: str = " ") -> str:
    """Mark a label if its point is hypothetical or current."""
    label = mark_value(label, is_hypothetical=point.is_hypothetical, stays_down=False)
    return f"{label}{gap}(current)" if point.is_current else label


def explain_mark(points: Sequence[FaultPoint]) -> str:
    """Return the footnote's words on the sign of `mark_label`, if any point has it."""
    return "* Hypothetical." if any(point.is_hypothetical for point in points) else ""


def _draw_columns(ax: Axes, points: Sequence[FaultPoint], metric: Metric, source: str) -> Axes:
    (setting,) = points[0].values
    words = HARM_WORDS[metric]
    ticks = [Tick(p.values[setting], mark_label(label_point(p), p, "\n")) for p in points]
    axis = plan_axis(ax, ticks, panels=1, linear=True)
    spreads = {axis.positions[point.values[setting]]: point.harms[metric] for point in points}

    with figure_style(em(ax)):
        set_x_axis(ax, axis)
        unit = _scale_axis(ax.yaxis, points, metric)
        heading = ", ".join(filter(None, (capitalise_first(words.noun), unit)))
        ax.set(xlabel=setting, ylabel=heading)

        remarks = []
        for x, spread in spreads.items():
            _draw_trials(ax, x, spread, metric, is_row=False)
            text = "\n".join(_list_remarks(spread, metric, "\n"))
            place: dict[str, Any] = {"xytext": (0, 0.3 * em(ax)), "ha": "center", "va": "bottom"}
            remarks.append(_annotate(ax, text, (x, 1), ("data", "axes fraction"), metric, place))

        medians = {x: spreads[x].usual for x in sorted(spreads) if spreads[x].usual < inf}
        is_joined = axis.is_numeric and len(medians) == len(points)
        style = _style_medians(ax, metric)
        style["linestyle"] = "--" if is_joined else "None"
        (line,) = ax.plot(list(medians), list(medians.values()), gid="curve", **style)
        set_heading(ax, choose_title(*describe_harm(points, metric)))
        _add_footnote(ax, points, metric, source, remarks_place="Above the axis")

        boxes = [remark.get_window_extent() for remark in remarks if remark.get_text()]
        boxes.sort(key=lambda box: box.x0)
        if any(left.x1 > right.x0 for left, right in pairwise(boxes)):
            raise NoRoom("the remarks do not fit side by side")

        texts = map(words.format, medians.values())
        labels = [PointLabel(line, index, text, text) for index, text in enumerate(texts)]
        if not LabelPlacer(ax).label_points(labels):
            raise NoRoom("the medians do not fit beside their points")
    return ax


def _draw_rows(
    ax: Axes,
    points: Sequence[FaultPoint],
    metric: Metric,
    source: str,
    effects: Sequence[SideEffect],
    *,
    grow: bool,
) -> Axes:
    words = HARM_WORDS[metric]
    heading = capitalise_first(words.noun)
    if len(points[0].values) == 1:
        heading += f" by {next(iter(points[0].values))}"

    with figure_style(em(ax)):
        widths = [_DOTS_WIDTH] + [1.0] * len(effects)
        _, *panels = split_into_panels(ax, len(widths), share_y=True, widths=widths)
        name_rows(ax, [mark_label(label_point(point), point) for point in points])
        ax.set(xlabel=_scale_axis(ax.xaxis, points, metric), ylabel=heading)
        ax.grid(axis="y")

        for y, point in enumerate(points):
            spread = point.harms[metric]
            _draw_trials(ax, y, spread, metric, is_row=True)
            texts = list(_list_remarks(spread, metric, " "))
            if spread.usual < inf:
                ax.plot(spread.usual, y, **_style_medians(ax, metric))
                texts.insert(0, words.format(spread.usual))
            place: dict[str, Any] = {"xytext": (0.6 * em(ax), 0), "va": "center"}
            _annotate(ax, "; ".join(texts), (1, y), ("axes fraction", "data"), metric, place)

        for panel, effect in zip(panels, effects, strict=True):
            panel.set(ylabel=name_side_effect(effect), xticks=[])
            panel.tick_params(axis="y", length=0)
            panel.spines["bottom"].set_visible(False)

        titles = describe_harm(points, metric)
        if effects:
            titles = describe_side_effect(points, effects[0])
        set_heading(ax, choose_title(*titles))
        _add_footnote(ax, points, metric, source, remarks_place="On the right")
        if grow:
            fit_rows(ax, _ROW_EMS)
        for panel, effect in zip(panels, effects, strict=True):
            _draw_side_effect(panel, points, effect)
    return ax


def _draw_side_effect(ax: Axes, points: Sequence[FaultPoint], effect: SideEffect) -> None:
    """Draw a labelled bar in each row. That of a lasting harm is longer than all others."""
    values = [effect.measure(point) for point in points]
    longest = max((value for value in values if value < inf), default=0.0)
    lengths = [min(value, 1.3 * longest or 1.0) for value in values]
    labels = [format_side_effect(point, effect) for point in points]
    colour = harm_colour(effect.metric.number)

    bars = ax.barh(range(len(points)), lengths, height=0.4, color=colour)
    ax.bar_label(bars, labels, padding=0.4 * em(ax), color=colour, weight="bold", in_layout=False)
    widths_px = [text_width_px(label, ax, 1.0, "bold") for label in labels]
    ax.set_xlim(0, fit_xlim_to_labels(lengths, widths_px, ax))


def _scale_axis(axis: Axis, points: Sequence[FaultPoint], metric: Metric) -> str:
    """Make an axis reach from 0 to the largest ordinary trial, and return its unit."""
    amounts = [*point.harms[metric].ordinary for point in points]
    end = 1.1 * max([1.0, *amounts])
    unit, size = "", 1
    if metric.unit_s:
        unit, size = ("minutes", 60) if end > _MINUTES_FROM_S else ("seconds", 1)

    locator = MaxNLocator(7, steps=[1, 2, 5, 10], integer=True)
    numbers = [number for number in locator.tick_values(0, end / size) if number * size <= end]
    axis.set_ticks([number * size for number in numbers], map(format_tick, numbers))
    set_limits = axis.axes.set_xlim if axis is axis.axes.xaxis else axis.axes.set_ylim
    set_limits(-0.03 * end, end)
    return unit


def _draw_trials(
    ax: Axes, position: float, spread: Spread, metric: Metric, *, is_row: bool
) -> None:
    """Draw a pale dot for each trial whose harm ended within the axis."""
    _, end = ax.get_xlim() if is_row else ax.get_ylim()
    amounts = [amount for amount in (*spread.ordinary, *spread.slow) if amount <= end]

    for lane, offset_ems in enumerate(_LANES_EMS[: len(amounts)]):
        own = amounts[lane :: len(_LANES_EMS)]
        positions = [position] * len(own)
        offset = offset_ems * em(ax)
        xs, ys, right, up = (own, positions, 0, offset) if is_row else (positions, own, offset, 0)
        ax.plot(
            xs,
            ys,
            "o",
            transform=offset_copy(ax.transData, ax.get_figure(root=True), right, up, "points"),
            color=harm_colour(metric.number),
            alpha=0.3,
            markersize=0.4 * em(ax),
            markeredgewidth=0,
            gid="interval",  # Labels avoid these.
        )


def _style_medians(ax: Axes, metric: Metric) -> dict[str, Any]:
    return {
        "color": harm_colour(metric.number),
        "linewidth": 1.0,
        "marker": "o",
        "markersize": 0.85 * em(ax),
        "markeredgecolor": "white",
    }


def _list_remarks(spread: Spread, metric: Metric, gap: str) -> Iterator[str]:
    """Yield the shares of the slow and of the lasting trials."""
    words = HARM_WORDS[metric]
    if spread.slow:
        share = format_percent(spread.share_of(spread.slow))
        yield f"{share} {words.slow}{gap}({words.format(median(spread.slow))})"
    if spread.lasting:
        yield f"{format_percent(spread.share_of(spread.lasting))}{gap}{words.lasting}"


def _annotate(
    ax: Axes,
    text: str,
    anchor: tuple[float, float],
    coordinates: tuple[str, str],
    metric: Metric,
    place: dict[str, Any],
) -> Annotation:
    return ax.annotate(
        text,
        anchor,
        xycoords=coordinates,
        textcoords="offset points",
        color=harm_colour(metric.number),
        fontsize="small",
        annotation_clip=False,
        **place,
    )


def _add_footnote(
    ax: Axes, points: Sequence[FaultPoint], metric: Metric, source: str, *, remarks_place: str
) -> None:
    spreads = [point.harms[metric] for point in points]
    legend = ["Small dots: trials. Large dot: the median of the usual outcome."]
    if any(spread.slow or spread.lasting for spread in spreads):
        legend.append(f"{remarks_place}: the share of worse outcomes.")

    set_footnote(ax, explain_mark(points), *legend, source=source)
