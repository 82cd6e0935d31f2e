"""Heat map of a metric over the two parameters of a sweep."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np

from sengu.experiments.figures.labels import (
    describe_summaries,
    interval_note,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.palette import PALE, WHITE, text_colour
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.results.wording import choose_formatter
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.sweep import swept_values

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary

_MAX_WITH_BOUNDS: Final = 6
"""The maximum number of rows or columns at which a cell has room for its interval."""


class _Grid(NamedTuple):
    """The parameters on the two axes, their values, and the estimates by (y value, x value)."""

    x: str
    y: str
    columns: list[str]
    rows: list[str]
    cells: dict[tuple[str, str], Interval]


def plot_heat(
    summaries: Sequence[DesignSummary],
    ax: Axes,
    *,
    title: str,
    metric: str = "unserved_minutes_per_year",
    names: Mapping[str, str] | None = None,
    seed: int | None = None,
) -> Axes:
    """Draw a cell for each point of a sweep over two parameters; darker is worse.

    The colour scale is logarithmic if the estimates span more than a decade.

    Args:
        summaries: the points of the sweep, named ``name=value, name=value``.
        ax: the axes to draw on, which are also returned.
        title: the title, which should state the result.
        metric: a key of `DesignSummary.numbers`.
        names: the parameters in words.
        seed: the seed of the study, for the subtitle.

    Raises:
        NotDrawable: if the points do not vary two parameters, or lack the metric.
    """
    grid = _build_grid(summaries, metric)
    with figure_style(em(ax)):
        _draw_cells(ax, grid, metric)
        ax.set_xticks(range(len(grid.columns)), grid.columns)
        ax.set_yticks(range(len(grid.rows)), grid.rows)
        ax.tick_params(length=0, labelsize=em(ax))
        ax.set_xlabel(names[grid.x] if names else grid.x)
        ax.set_ylabel(names[grid.y] if names else grid.y)
        ax.spines[:].set_visible(False)
        set_heading(ax, title, describe_summaries(summaries, seed))
        note = interval_note("Below each estimate", grid.cells.values())
        pairing = "All cells are simulated with the same fault sequence (common random numbers)."
        set_footnote(ax, f"Darker is worse. {pairing} {note}")
    return ax


def _build_grid(summaries: Sequence[DesignSummary], metric: str) -> _Grid:
    if len({summary.profile for summary in summaries}) > 1:
        raise NotDrawable("a heat map needs a single profile; select one with --profile")
    varied = [swept_values(summary.design) for summary in summaries]
    names = sorted({tuple(values) for values in varied})
    if len(names) != 1 or len(names[0]) != 2:
        present = join_words(list(names[0])) if len(names) == 1 and names[0] else "none"
        raise NotDrawable(f"a heat map needs a sweep over two parameters (swept here: {present})")
    x, y = names[0]
    columns, rows = ([*dict.fromkeys(values[name] for values in varied)] for name in (x, y))
    positions = [(values[y], values[x]) for values in varied]
    cells = dict(zip(positions, collect_intervals(summaries, metric), strict=True))
    return _Grid(x, y, columns, rows, cells)


def _draw_cells(ax: Axes, grid: _Grid, metric: str) -> None:
    from matplotlib.colors import LinearSegmentedColormap, LogNorm, Normalize, to_hex

    estimates = np.zeros((len(grid.rows), len(grid.columns)))
    for (row, column), value in grid.cells.items():
        # Without a valid estimate, a colour would only show noise.
        estimates[grid.rows.index(row), grid.columns.index(column)] = value.estimate * (
            not value.needed
        )
    positive = estimates[estimates > 0]
    low, high = (float(positive.min()), float(positive.max())) if positive.size else (0.1, 1.0)
    norm = LogNorm(low / 2, high) if high > 10 * low else Normalize(0, high)
    shades = LinearSegmentedColormap.from_list("", [WHITE, harm_colour(metric)])
    colours = shades.with_extremes(bad=PALE)
    ax.imshow(np.ma.masked_equal(estimates, 0), cmap=colours, norm=norm, aspect="auto")
    ax.hlines(np.arange(len(grid.rows)) - 0.5, *ax.get_xlim(), color=WHITE, linewidth=3)
    ax.vlines(np.arange(len(grid.columns)) - 0.5, *ax.get_ylim(), color=WHITE, linewidth=3)
    for (row, column), value in grid.cells.items():
        x, y = grid.columns.index(column), grid.rows.index(row)
        fill = to_hex(colours(float(norm(estimates[y, x])))) if estimates[y, x] else PALE
        text: dict[str, Any] = {"ha": "center", "color": text_colour(fill)}
        estimate, bounds = value.text_parts(choose_formatter(metric), brief=True)
        if max(estimates.shape) > _MAX_WITH_BOUNDS:
            brief = "?" if value.needed else "~" * value.thin + estimate
            ax.text(x, y, brief if value.estimate else "none", va="center", size="small", **text)
            continue
        ax.annotate(estimate, (x, y), (0, 2), textcoords="offset points", va="bottom",
                    size="large", weight="bold", **text)  # fmt: skip
        ax.annotate(bounds, (x, y), (0, -2), textcoords="offset points", va="top", size="small",
                    **text)  # fmt: skip
