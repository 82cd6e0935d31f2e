"""Curves of a sweep: a metric against one parameter, with confidence intervals."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.figures.labels import (
    add_legend_below,
    describe_summaries,
    finish_axis_labels,
    format_tick,
    mark_clipped,
    name_in_words,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.picture import NotDrawable, add_panel_below
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour, series_style
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.analysis.sweep import (
    group_into_lines,
    parse_numeric_values,
    swept_values,
)
from sengu.experiments.study.analysis.sweep_metrics import display_label, display_value

if TYPE_CHECKING:
    from matplotlib.artist import Artist
    from matplotlib.axes import Axes

    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.results.summary import DesignSummary

MARKERS: Final = "osD^vPX*"
"""The marker of each line. More lines than this would be indistinguishable."""

_LOG_FROM_RATIO: Final = 10.0
"""Heuristic: the x-axis is logarithmic if its values span more than this ratio."""

_MAX_HEADROOM: Final = 2.0
"""Heuristic: the y-axis ends at this multiple of the largest mean, however wide an interval is."""

_SHIFT_EMS: Final = 0.45
"""The horizontal offset between lines, which keeps their error bars apart."""


def plot_curve(
    summaries: Sequence[DesignSummary],
    ax: Axes,
    metrics: Sequence[Metric],
    x_parameter: str,
    *,
    title: str,
    x_label: str = "",
    seed: int | None = None,
) -> Axes:
    """Draw a metric against a parameter, with one line for each value of the other parameters.

    Numbers and durations are placed to scale and joined; other values are spaced evenly.

    Args:
        summaries: the points of a sweep.
        ax: the axes to draw on, which are also returned.
        metrics: one metric, or two for a trade-off; the second is drawn in a panel below.
        x_parameter: the parameter on the x-axis.
        title: the title, which should state the result.
        x_label: the label of the x-axis; by default ``x_parameter``.
        seed: the seed of the study, for the subtitle.

    Raises NotDrawable if no point has a value for a metric, or there are too many lines.
    """
    lines = group_into_lines(summaries, x_parameter)
    if len(lines) > len(MARKERS):
        raise NotDrawable(
            f"the plot would have {len(lines)} lines, but the limit is "
            f"{len(MARKERS)}. Select points with --design, or another axis with --by"
        )
    for metric in metrics:
        if not any(display_value(point, metric) for point in summaries):
            raise NotDrawable(f"no point of the sweep has a value for {metric.word}")
    with figure_style(em(ax)):
        panels = [ax, add_panel_below(ax)] if len(metrics) > 1 else [ax]
        texts = [*dict.fromkeys(swept_values(point.design)[x_parameter] for point in summaries)]
        positions, is_numeric = _set_x_axis(panels, texts, x_label or x_parameter)
        values: list[Interval] = []
        for panel, metric in zip(panels, metrics, strict=True):
            curves = [
                {
                    positions[swept_values(point.design)[x_parameter]]: value
                    for point in line
                    if (value := display_value(point, metric)) is not None
                }
                for line in lines
            ]
            panel_values = [value for curve in curves for value in curve.values()]
            _set_y_axis(panel, panel_values, display_label(summaries[0], metric))
            handles = _draw_lines(panel, curves, metric, is_joined=is_numeric)
            for handle, line in zip(handles, lines, strict=True):
                handle.set_label(_legend_label(line[0], x_parameter))
            values += panel_values
        finish_axis_labels(panels[-1])
        if len(handles) > 1:
            add_legend_below(panels[-1], handles)
        set_heading(ax, title, describe_summaries(summaries, seed))
        set_footnote(panels[-1], _footnote(values, panels))
    return ax


def _set_x_axis(
    panels: Sequence[Axes], texts: Sequence[str], label: str
) -> tuple[dict[str, float], bool]:
    """Set up the shared x-axis; return each value's position, and whether all are numbers."""
    ax = panels[-1]
    numbers = parse_numeric_values(texts)
    is_numeric = numbers is not None and len({*numbers}) == len(texts)
    positions = [*map(float, numbers if numbers and is_numeric else range(len(texts)))]
    if is_numeric and 0 < _LOG_FROM_RATIO * min(positions) < max(positions):
        ax.set_xscale("log")
        ax.minorticks_off()
    ax.set_xticks(positions, [text.replace(", ", ",\n") for text in texts])
    ax.tick_params(axis="x", labelsize=em(ax))
    ax.set_xlabel(label)
    for panel in panels:
        panel.update_datalim([(position, 0) for position in positions])
        panel.margins(x=0.06 if is_numeric else 0.5 / max(1, len(texts) - 1))
    return dict(zip(texts, positions, strict=True)), is_numeric


def _set_y_axis(ax: Axes, values: Sequence[Interval], label: str) -> None:
    largest = max(value.estimate for value in values)
    highest = max(largest, *(value.high or 0.0 for value in values))
    ax.set_ylim(0, 1.06 * min(highest, _MAX_HEADROOM * largest or highest) or 1.0)
    ax.yaxis.set_major_formatter(format_tick)
    ax.set_ylabel(label)
    ax.grid(True, axis="y")


def _draw_lines(
    ax: Axes, curves: Sequence[dict[float, Interval]], metric: Metric, *, is_joined: bool
) -> list[Artist]:
    """Draw each curve with its error bars, and return the handles for the legend."""
    from matplotlib.transforms import offset_copy

    handles: list[Artist] = []
    size = 0.6 * em(ax)
    for number, curve in enumerate(curves):
        colour, dashes = (
            series_style(number) if len(curves) > 1 else (harm_colour(metric.number), "-")
        )
        shift = (number - (len(curves) - 1) / 2) * _SHIFT_EMS * em(ax)
        shifted = offset_copy(ax.transData, ax.get_figure(root=True), shift, 0, "points")
        style = {
            "color": colour,
            "transform": shifted,
            "marker": MARKERS[number],
            "markersize": size,
        }
        xs = sorted(curve)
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


def _legend_label(point: DesignSummary, x_parameter: str) -> str:
    values = swept_values(point.design)
    others = ((key, text) for key, text in values.items() if key != x_parameter)
    return ", ".join(f"{name_in_words(key)}: {text}" for key, text in others)


def _is_rough(value: Interval) -> bool:
    return not value.has_mean or value.p_any_high is not None


def _footnote(values: Sequence[Interval], panels: Sequence[Axes]) -> str:
    is_clipped = any(line.get_gid() == "clipped" for panel in panels for line in panel.lines)
    notes = {
        "Bars: 95 % CI.": True,
        "Arrow: the interval extends beyond the axis.": is_clipped,
        "Hollow: a rough estimate, from few events.": any(map(_is_rough, values)),
    }
    return " ".join(note for note, applies in notes.items() if applies)
