"""Heat map of a metric over the two parameters of a sweep."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.colors import LinearSegmentedColormap, LogNorm, Normalize, to_hex

from sengu.experiments.estimate.analysis.sweep.labels import HYPOTHETICAL
from sengu.experiments.figures.labels import set_footnote, set_heading
from sengu.experiments.figures.palette import PALE, WHITE, text_colour
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import Metric
lazy from sengu.experiments.estimate.analysis.sweep.record import SweepPoint, SweepRecord

_MAX_WITH_BOUNDS: Final = 6
"""The maximum number of rows or columns at which a cell has room for its interval."""

_DOWN_MARK: Final = "still down"
"""The mark of a cell that leaves users down; the footnote says when."""

_Cell = tuple[int, int]
"""The index of a row, and that of a column."""


def plot_heat(
    record: SweepRecord,
    ax: Axes,
    metric: Metric,
    *,
    title: str,
    subtitle: str = "",
    names: Mapping[str, str] | None = None,
    sample: str = "",
) -> Axes:
    """Draw a cell for each point of a sweep over two parameters; darker is worse.

    The colour scale is logarithmic if the estimates span more than a decade.

    Args:
        record: the sweep.
        ax: the axes to draw on, which are also returned.
        metric: the metric to draw.
        title, subtitle: the result, and its main condition.
        names: the parameters in words.
        sample: the cautions and what was simulated, for the footnote.

    Raises:
        NotDrawable: if a point lacks the metric.
    """
    x, y = record.parameters
    names = names or {x: x, y: y}
    for point in record.points:
        if metric not in point.estimates:
            raise NotDrawable(f"{point.name} has no value for {metric.word}")

    columns = list(dict.fromkeys(point.values[x] for point in record.points))
    rows = list(dict.fromkeys(point.values[y] for point in record.points))
    cells = {
        (rows.index(point.values[y]), columns.index(point.values[x])): point
        for point in record.points
    }
    amounts = record.format_of(metric)

    with figure_style(em(ax)):
        fills = _shade_cells(ax, cells, metric, shape=(len(rows), len(columns)))
        has_bounds = max(len(rows), len(columns)) <= _MAX_WITH_BOUNDS
        for cell, point in cells.items():
            _label_cell(
                ax,
                cell,
                point,
                amounts,
                text_colour(fills[cell]),
                has_bounds=has_bounds,
                leaves_users_down=record.leaves_users_down(point),
            )

        ax.set_xticks(range(len(columns)), _mark_values(record, x, columns))
        ax.set_yticks(range(len(rows)), _mark_values(record, y, rows))
        ax.tick_params(length=0, labelsize=em(ax))
        ax.set_xlabel(names[x])
        ax.set_ylabel(f"{PanelUnit(amounts).heading}. Rows: {names[y]}")
        ax.spines[:].set_visible(False)

        set_heading(ax, title, subtitle)
        legend = "In brackets: 95 % CI." if has_bounds else "~: rough. ?: too few years."
        set_footnote(ax, " ".join(["Darker is worse.", legend, sample]))
    return ax


def _mark_values(record: SweepRecord, parameter: str, values: Sequence[str]) -> list[str]:
    labels = []
    for value in values:
        lines = [value]
        if value == record.current.get(parameter):
            lines.append("(current)")
        if (parameter, value) in record.hypothetical:
            lines.append(f"({HYPOTHETICAL})")
        labels.append("\n".join(lines))
    return labels


def _shade_cells(
    ax: Axes, cells: Mapping[_Cell, SweepPoint], metric: Metric, shape: tuple[int, int]
) -> dict[_Cell, str]:
    """Draw the grid, and return the colour of each cell."""
    estimates = np.zeros(shape)
    for cell, point in cells.items():
        value = point.estimates[metric]
        if not value.needed:  # Without a valid estimate, a colour would only show noise.
            estimates[cell] = value.estimate_or_bound

    positive = estimates[estimates > 0]
    low = float(positive.min()) if positive.size else 0.1
    high = float(positive.max()) if positive.size else 1.0
    norm = LogNorm(low / 2, high) if high > 10 * low else Normalize(0, high)
    shades = LinearSegmentedColormap.from_list("", [WHITE, harm_colour(metric.number)])
    colours = shades.with_extremes(bad=PALE)

    row_count, column_count = shape
    ax.imshow(np.ma.masked_equal(estimates, 0), cmap=colours, norm=norm, aspect="auto")
    ax.hlines(np.arange(row_count) - 0.5, *ax.get_xlim(), color=WHITE, linewidth=3)
    ax.vlines(np.arange(column_count) - 0.5, *ax.get_ylim(), color=WHITE, linewidth=3)

    fills = {}
    for cell in cells:
        if estimates[cell]:
            darkness = float(norm(estimates[cell]))
            fills[cell] = to_hex(colours(darkness))
        else:
            fills[cell] = PALE
    return fills


def _label_cell(
    ax: Axes,
    cell: _Cell,
    point: SweepPoint,
    amounts: AmountFormat,
    colour: str,
    *,
    has_bounds: bool,
    leaves_users_down: bool,
) -> None:
    """Write a cell's estimate: large and above its interval if ``has_bounds``, otherwise small."""
    row, column = cell
    value = point.estimates[amounts.metric]
    estimate = str(amounts.estimate(value))
    style: dict[str, Any] = {"ha": "center", "color": colour}

    if not has_bounds:
        if value.needed:
            estimate = "?"
        elif not value.estimate:
            estimate = "none"
        elif value.is_rough:
            estimate = f"~{estimate}"
        if leaves_users_down:
            estimate += f"\n{_DOWN_MARK}"
        ax.text(column, row, estimate, va="center", size="small", **style)
        return

    remarks = []
    if value.is_rough and value.estimate:
        remarks.append("rough")
    bounds = amounts.bounds(value)
    if bounds:
        remarks.append(bounds)

    below = [f"({', '.join(remarks)})"] if remarks else []
    if leaves_users_down:
        below.append(_DOWN_MARK)

    style["textcoords"] = "offset points"
    ax.annotate(estimate, (column, row), (0, 2), va="bottom", size="large", weight="bold", **style)
    ax.annotate("\n".join(below), (column, row), (0, -2), va="top", size="small", **style)
