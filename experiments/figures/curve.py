"""Curves of a sweep: a metric against one parameter, with confidence intervals."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from sengu.experiments.figures.labels import (
    add_legend_below,
    apply_layout,
    describe_summaries,
    format_tick,
    mark_clipped,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.point_labels import label_points
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour, series_style
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.spec.phrases import pluralise
from sengu.experiments.study.analysis.sweep import (
    group_into_lines,
    parse_numeric_values,
    swept_values,
)
from sengu.experiments.study.analysis.sweep_metrics import (
    define_metrics,
    name_with_unit,
    to_display,
)

if TYPE_CHECKING:
    from matplotlib.artist import Artist
    from matplotlib.axes import Axes

    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.results.scale import Scale
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import SweptPoints

MARKERS: Final = "osD^vPX*"
"""The marker of each line. More lines than this would be indistinguishable."""

_LOG_FROM_RATIO: Final = 10.0
"""Heuristic: the x-axis is logarithmic if its values span more than this ratio."""

_MAX_HEADROOM: Final = 2.0
"""Heuristic: the y-axis ends at this multiple of the largest mean, however wide an interval is."""

_UNIT_WORDS: Final = {"h": "hours", "min": "minutes", "s": "seconds"}

_SHIFT_EMS: Final = 0.45
"""The horizontal offset between lines, which keeps their error bars apart."""


class CurveText(NamedTuple):
    """The wording of a curve.

    Attributes:
        title: the result.
        subject: what was simulated.
        names: each parameter in words.
        footnote, legend, x_ticks: the user's replacements, as in `PlotOptions`.
        zero: the label of a point without any event.
        named_points: the points that the title compares. They always have a label.
    """

    title: str
    subject: str
    names: Mapping[str, str]
    footnote: str | None = None
    legend: Sequence[str] | None = None
    x_ticks: Sequence[str] = ()
    zero: str = "none"
    named_points: frozenset[str] = frozenset()


def plot_curve(
    sweep: SweptPoints,
    ax: Axes,
    metrics: Sequence[Metric],
    x_parameter: str,
    text: CurveText,
    *,
    seed: int | None = None,
) -> Axes:
    """Draw a metric against a parameter, with one line for each value of the other parameters.

    Numbers and durations are placed to scale and joined; other values are spaced evenly.

    Args:
        sweep: the points to draw.
        ax: the axes to draw on, which are also returned.
        metrics: one metric, or two for a trade-off; the second is drawn in a panel below.
        x_parameter: the parameter on the x-axis.
        text: the title and the labels.
        seed: the seed of the study, for the footnote.

    Raises NotDrawable if no point has a value for a metric, or there are too many lines.
    """
    summaries = sweep.summaries
    lines = group_into_lines(summaries, x_parameter)
    _require_drawable(lines, metrics)
    legend = _label_lines(lines, x_parameter, text, sweep.current)
    with figure_style(em(ax)):
        panels = split_into_panels(ax, len(metrics), stacked=True)
        texts = [*dict.fromkeys(swept_values(point.design)[x_parameter] for point in summaries)]
        ticks = _label_ticks(texts, sweep.current.get(x_parameter), text.x_ticks)
        positions, is_numeric = _set_x_axis(panels, texts, ticks)
        panels[-1].set_xlabel(text.names[x_parameter])
        values: list[Interval] = []
        drawn = []
        for panel, metric in zip(panels, metrics, strict=True):
            curves = [_read_curve(line, metric, x_parameter, positions) for line in lines]
            panel_values = [value for curve in curves for value in curve.values()]
            _set_y_axis(panel, panel_values, metric, sweep.fit_scale(metric))
            handles = _draw_lines(panel, curves, metric, is_joined=is_numeric)
            for handle, label in zip(handles, legend, strict=False):
                handle.set_label(label)
            values += panel_values
            drawn.append((panel, curves, metric))
        set_heading(ax, text.title, text.subject)
        if legend:
            add_legend_below(ax, handles)
        method = f"{_footnote(values, panels)} Sample: {describe_summaries(summaries, seed)}."
        footnote = f"{' '.join(define_metrics(sweep, metrics))}\n{method}"
        set_footnote(ax, footnote if text.footnote is None else text.footnote)
        apply_layout(ax)
        named = _locate_points(lines, text.named_points, x_parameter, positions)
        for panel, curves, metric in drawn:
            colours = [_choose_style(n, len(curves), metric)[0] for n in range(len(curves))]
            label_points(panel, curves, colours, sweep.fit_scale(metric), text.zero, named)
    return ax


def _read_curve(
    line: Sequence[DesignSummary], metric: Metric, x_parameter: str, positions: Mapping[str, float]
) -> dict[float, Interval]:
    """Return a line's values by their position on the x-axis."""
    return {
        positions[swept_values(point.design)[x_parameter]]: to_display(value, metric)
        for point in line
        if (value := point.estimate(metric.number))
    }


def _require_drawable(lines: Sequence[Sequence[DesignSummary]], metrics: Sequence[Metric]) -> None:
    if len(lines) > len(MARKERS):
        raise NotDrawable(
            f"the plot would have {len(lines)} lines, but the limit is "
            f"{len(MARKERS)}. Select points with --design, or another axis with --by"
        )
    for metric in metrics:
        if not any(point.estimate(metric.number) for line in lines for point in line):
            raise NotDrawable(f"no point of the sweep has a value for {metric.word}")


def _set_x_axis(
    panels: Sequence[Axes], texts: Sequence[str], ticks: Sequence[str]
) -> tuple[dict[str, float], bool]:
    """Set up the shared x-axis; return each value's position, and whether all are numbers."""
    ax = panels[-1]
    numbers = parse_numeric_values(texts)
    is_numeric = numbers is not None and len({*numbers}) == len(texts)
    positions = [*map(float, numbers if numbers and is_numeric else range(len(texts)))]
    if is_numeric and 0 < _LOG_FROM_RATIO * min(positions) < max(positions):
        ax.set_xscale("log")
        ax.minorticks_off()
    ax.set_xticks(positions, ticks)
    ax.tick_params(axis="x", labelsize=em(ax))
    for panel in panels:
        panel.update_datalim([(position, 0) for position in positions])
        panel.margins(x=0.06 if is_numeric else 0.5 / max(1, len(texts) - 1))
    return dict(zip(texts, positions, strict=True)), is_numeric


def _set_y_axis(ax: Axes, values: Sequence[Interval], metric: Metric, scale: Scale) -> None:
    from matplotlib.ticker import MaxNLocator

    largest = max(value.estimate for value in values)
    highest = max(largest, *(value.high or 0.0 for value in values))
    top = 1.25 * min(highest, _MAX_HEADROOM * largest or highest) or 1.0
    ticks = MaxNLocator(6, steps=[1, 2, 5, 10]).tick_values(0, top * scale.factor)
    ax.set_yticks([tick / scale.factor for tick in ticks], [*map(format_tick, ticks)])
    ax.set_ylim(0, top)
    ax.set_ylabel(name_with_unit(metric, _UNIT_WORDS.get(scale.unit, scale.unit)))
    ax.grid(True, axis="y")


def _draw_lines(
    ax: Axes, curves: Sequence[dict[float, Interval]], metric: Metric, *, is_joined: bool
) -> list[Artist]:
    """Draw each curve with its error bars, and return the handles for the legend."""
    from matplotlib.transforms import offset_copy

    handles: list[Artist] = []
    size = 0.6 * em(ax)
    for number, curve in enumerate(curves):
        colour, dashes = _choose_style(number, len(curves), metric)
        shift = (number - (len(curves) - 1) / 2) * _SHIFT_EMS * em(ax)
        shifted = offset_copy(ax.transData, ax.get_figure(root=True), shift, 0, "points")
        style = {
            "color": colour,
            "transform": shifted,
            "marker": MARKERS[number],
            "markersize": size,
        }
        xs = sorted(curve)
        if not is_joined and len(curves) == 1:
            ax.bar(xs, [curve[x].estimate for x in xs], 0.45, color=colour, alpha=0.3)
            ax.set_xlim(-0.6, ax.get_xticks()[-1] + 0.6)
        handles += ax.plot(xs, [curve[x].estimate for x in xs], linewidth=size / 4,
                           linestyle=dashes if is_joined else "none", clip_on=False, gid="curve",
                           **style)  # type: ignore[arg-type]  # fmt: skip
        for x, value in curve.items():
            if value.low is not None and value.high is not None:
                ax.plot([x, x], [value.low, value.high], color=colour, transform=shifted,
                        marker="_", markersize=size, linewidth=size / 6,
                        gid="interval")  # fmt: skip
                mark_clipped(ax, x, value.high, colour, transform=shifted)
            if _is_rough(value):
                ax.plot([x], [value.estimate], markerfacecolor="white", clip_on=False,
                        zorder=3, **style)  # type: ignore[arg-type]  # fmt: skip
    return handles


def _choose_style(number: int, count: int, metric: Metric) -> tuple[str, Any]:
    """Return the colour and the dashes of one of ``count`` lines."""
    return series_style(number) if count > 1 else (harm_colour(metric.total.number), "-")


def _locate_points(
    lines: Sequence[Sequence[DesignSummary]],
    names: frozenset[str],
    x_parameter: str,
    positions: Mapping[str, float],
) -> list[tuple[int, float]]:
    """Return the index of the line and the x position of each named point."""
    return [
        (number, positions[swept_values(point.design)[x_parameter]])
        for number, line in enumerate(lines)
        for point in line
        if point.design in names
    ]


def _label_ticks(values: Sequence[str], current: str | None, own: Sequence[str]) -> Sequence[str]:
    """Return the user's label for each value, or else the values with the current one marked."""
    if own:
        return _require_one_each(own, values, "tick")
    marked = (f"{value}\n(current)" if value == current else value for value in values)
    return [label.replace(", ", ",\n") for label in marked]


def _label_lines(
    lines: Sequence[Sequence[DesignSummary]],
    x_parameter: str,
    text: CurveText,
    current: Mapping[str, str],
) -> Sequence[str]:
    """Return the labels of the legend; none if the figure has no legend."""
    generated = [_legend_label(line[0], x_parameter, text, current) for line in lines]
    if text.legend is None:
        return generated if len(lines) > 1 else []
    return _require_one_each(text.legend, generated, "legend") if any(text.legend) else []


def _require_one_each(labels: Sequence[str], replaced: Sequence[str], kind: str) -> Sequence[str]:
    if len(labels) != len(replaced):
        expected = pluralise(len(replaced), f"{kind} label")
        order = f", in this order: {'; '.join(replaced)}" if len(replaced) > 1 else ""
        raise NotDrawable(f"expected {expected}{order}; got {len(labels)}")
    return labels


def _legend_label(
    point: DesignSummary, x_parameter: str, text: CurveText, current: Mapping[str, str]
) -> str:
    return ", ".join(
        f"{text.names[key]}: {value}" + " (current)" * (current.get(key) == value)
        for key, value in swept_values(point.design).items()
        if key != x_parameter
    )


def _is_rough(value: Interval) -> bool:
    return not value.has_mean or value.p_any_high is not None


def _footnote(values: Sequence[Interval], panels: Sequence[Axes]) -> str:
    is_clipped = any(line.get_gid() == "clipped" for panel in panels for line in panel.lines)
    notes = {
        "Error bars: 95 % CI.": True,
        "Arrow: the interval extends beyond the axis.": is_clipped,
        "Hollow: a rough estimate, from few events.": any(map(_is_rough, values)),
    }
    return " ".join(note for note, applies in notes.items() if applies)
