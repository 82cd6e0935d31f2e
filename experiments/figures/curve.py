"""Curves of a sweep: a metric against one varied value, with confidence intervals."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.figures.labels import (
    legend_below,
    mark_clipped,
    sample_of_summaries,
    set_footnote,
    set_heading,
    tick_text,
)
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import SMALL, em
from sengu.experiments.figures.style import house_style, series
from sengu.experiments.results.estimates import FEW_YEARS
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.sweep import as_numbers, lines_along, swept_values
from sengu.experiments.study.analysis.sweep_metrics import shown_label, shown_value

if TYPE_CHECKING:
    from matplotlib.artist import Artist
    from matplotlib.axes import Axes

    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.results.summary import DesignSummary

MARKERS: Final = "osD^vPX*"
"""One for each line; more lines could not be distinguished."""

_LOGARITHMIC_FROM: Final = 10.0
"""Chosen: the ratio of the greatest to the least value from which the x-axis is logarithmic."""

_HIGHEST: Final = 3.0
"""Chosen: the y-axis ends at so many times the greatest mean, however wide an interval is."""

_SHIFT_EMS: Final = 0.45
"""Lines are drawn so far apart, so that their error bars do not cover each other."""


def plot_curve(
    summaries: Sequence[DesignSummary],
    ax: Axes,
    metrics: Sequence[Metric],
    along: str,
    *,
    title: str = "",
    seed: int | None = None,
) -> Axes:
    """Draws a metric against a varied value, a line for each value of the other varied ones.

    Numbers and durations are placed by size and joined; other values stand side by side.

    Args:
        summaries: the points of a sweep.
        ax: where to draw; returned.
        metrics: one, or two for a trade-off: the second has its axis on the right.
        along: the varied value on the x-axis.
        title: the finding; default: that there is no significant effect.
        seed: of the study, for the words under the title.

    Raises:
        NotDrawable: if no point has a metric, or there are too many lines.
    """
    lines = lines_along(summaries, along)
    if len(lines) * len(metrics) > len(MARKERS):
        raise NotDrawable(
            f"{len(lines) * len(metrics)} lines are too many for a curve, which has room for "
            f"{len(MARKERS)}; choose points with --design, or another axis with --by"
        )
    with house_style(em(ax)):
        texts = [*dict.fromkeys(swept_values(point.design)[along] for point in summaries)]
        places, is_ordered = _x_axis(ax, texts, along)
        handles: list[Artist] = []
        values: list[Interval] = []
        for side, metric in enumerate(metrics):
            axes = _right_axes(ax) if side else ax
            curves = [
                {
                    places[swept_values(point.design)[along]]: value
                    for point in line
                    if (value := shown_value(point, metric)) is not None
                }
                for line in lines
            ]
            drawn = [value for points in curves for value in points.values()]
            if not drawn:
                raise NotDrawable(f"no point has {metric.word}")
            colour = series(side)[0] if len(metrics) > len(lines) else "black"
            _y_axis(axes, drawn, shown_label(summaries[0], metric), colour)
            values += drawn
            for number, (line, points) in enumerate(zip(lines, curves, strict=True), len(handles)):
                shift = number - (len(lines) * len(metrics) - 1) / 2
                handles.append(_draw_line(axes, points, number, shift, joined=is_ordered))
                handles[-1].set_label(_line_name(line[0], along, metric, side, len(metrics)))
        if len(handles) > 1:
            legend_below(ax, handles)
        set_heading(
            ax, title or _no_effect(values, metrics, along), sample_of_summaries(summaries, seed)
        )
        set_footnote(ax, _note(values, ax))
    return ax


def _x_axis(ax: Axes, texts: Sequence[str], label: str) -> tuple[dict[str, float], bool]:
    """Set the x-axis; return the place of each value, and whether they are numbers."""
    numbers = as_numbers(texts)
    is_ordered = numbers is not None and len({*numbers}) == len(texts)
    places = [*map(float, numbers if numbers and is_ordered else range(len(texts)))]
    if is_ordered and 0 < _LOGARITHMIC_FROM * min(places) < max(places):
        ax.set_xscale("log")
        ax.minorticks_off()
        label += " (log scale)"
    ax.set_xticks(places, [text.replace(", ", ",\n") for text in texts])
    ax.update_datalim([(place, 0) for place in places])
    ax.margins(x=0.06 if is_ordered else 0.5 / max(1, len(texts) - 1))
    ax.tick_params(axis="x", labelsize=em(ax))
    ax.set_xlabel(label)
    ax.grid(True, axis="y")
    return dict(zip(texts, places, strict=True)), is_ordered


def _right_axes(ax: Axes) -> Axes:
    right = ax.twinx()
    right.spines["right"].set_visible(True)
    right.tick_params(labelsize=SMALL * em(ax))
    return right


def _draw_line(
    ax: Axes, points: dict[float, Interval], number: int, shift: float, *, joined: bool
) -> Artist:
    """Draw one line with its error bars; return the handle for the legend."""
    from matplotlib.transforms import offset_copy

    colour, dashes = series(number)
    figure = ax.get_figure(root=True)
    moved = offset_copy(ax.transData, figure, shift * _SHIFT_EMS * em(ax), 0, "points")
    places = sorted(points)
    size = 0.6 * em(ax)
    look = {"color": colour, "transform": moved, "marker": MARKERS[number], "markersize": size}
    (line,) = ax.plot(places, [points[place].estimate for place in places], linewidth=size / 4,
                      linestyle=dashes if joined else "none", clip_on=False, gid="curve",
                      **look)  # type: ignore[arg-type]  # fmt: skip
    for place, value in points.items():
        if value.low is not None and value.high is not None:
            ax.plot([place, place], [value.low, value.high], color=colour, transform=moved,
                    marker="_", markersize=size, linewidth=size / 6, gid="interval")  # fmt: skip
            mark_clipped(ax, place, value.high, colour, transform=moved)
        if _is_thin(value):
            ax.plot([place], [value.estimate], markerfacecolor="white", clip_on=False,
                    zorder=3, **look)  # type: ignore[arg-type]  # fmt: skip
    return line


def _y_axis(ax: Axes, values: Sequence[Interval], label: str, colour: str) -> None:
    greatest = max(value.estimate for value in values)
    highest = max(greatest, *(value.high or 0.0 for value in values))
    ax.set_ylim(0, 1.06 * min(highest, _HIGHEST * greatest or highest) or 1.0)
    ax.yaxis.set_major_formatter(tick_text)
    ax.set_ylabel(label.replace(", ", ",\n") if len(label) > 40 else label, color=colour)


def _line_name(point: DesignSummary, along: str, metric: Metric, side: int, sides: int) -> str:
    others = [f"{key}={text}" for key, text in swept_values(point.design).items() if key != along]
    axis = [f"{metric.name} ({('left', 'right')[side]})"] if sides > 1 else []
    return ", ".join([*axis, *others])


def _is_thin(value: Interval) -> bool:
    return not value.has_mean or value.p_any_high is not None


def _no_effect(values: Sequence[Interval], metrics: Sequence[Metric], along: str) -> str:
    are_few = min(value.n for value in values) < FEW_YEARS
    verdict = "Too few years to show an effect" if are_few else "No significant effect"
    return f"{verdict} of {along} on {join_words([metric.name for metric in metrics], 'or')}"


def _note(values: Sequence[Interval], ax: Axes) -> str:
    notes = {
        "Bars: 95 % CI.": True,
        "Arrow: the interval goes on.": ax.figure.findobj(lambda art: art.get_gid() == "clipped"),
        "Hollow: a rough estimate, from few events.": any(map(_is_thin, values)),
    }
    return " ".join(note for note, applies in notes.items() if applies)
