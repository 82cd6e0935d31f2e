"""Heat map of a metric over the two parameters of a sweep."""

from collections.abc import Mapping, Sequence
from typing import Any, Final

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.colors import LinearSegmentedColormap, LogNorm, Normalize, to_hex

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.labels import apply_layout, set_footnote, set_heading
from sengu.experiments.figures.palette import PALE, WHITE, text_colour
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.plotted_sweep import PlottedPoint, PlottedSweep
from sengu.experiments.figures.point_names import mark_value
from sengu.experiments.figures.size import SMALL, em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.figures.text_size import space_px, text_width_px, wrap_name
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import Interval

_MAX_WITH_BOUNDS: Final = 6
"""The maximum number of rows or columns at which a cell has room for its interval."""

_ROW_EMS: Final = 2.6

_Cell = tuple[int, int]
"""The index of a row, and that of a column."""


def plot_heat(
    sweep: PlottedSweep,
    ax: Axes,
    metric: Metric,
    *,
    title: str,
    names: Mapping[str, str] | None = None,
    signs: str = "",
    notes: Sequence[str] = (),
    source: str = "",
    grow: bool = False,
) -> Axes:
    """Draw a cell for each point of a sweep over two parameters; darker is worse.

    The colour scale is logarithmic if the estimates span more than a decade.

    Args:
        sweep: the sweep.
        ax: the axes to draw on, which are also returned.
        metric: the metric to draw.
        title: the result.
        names: the parameters in words.
        signs, notes, source: the footnote on the signs, the metric and what was simulated.
        grow: enlarge the figure if the cells need it.

    Raises:
        NotDrawable: if a point lacks the metric.
    """
    x, y = sweep.parameters
    names = names or {x: x, y: y}
    for point in sweep.points:
        if point.estimate(metric) is None:
            raise NotDrawable(f"{point.summary.design} has no value for {metric.word}")

    columns = list(dict.fromkeys(point.values[x] for point in sweep.points))
    rows = list(dict.fromkeys(point.values[y] for point in sweep.points))
    cells = {
        (rows.index(point.values[y]), columns.index(point.values[x])): point
        for point in sweep.points
    }
    amounts = sweep.format_of(metric)

    with figure_style(em(ax)):
        fills = _shade_cells(ax, cells, metric, shape=(len(rows), len(columns)))
        name_rows(ax, _mark_values(sweep, y, rows))
        _name_columns(ax, _mark_values(sweep, x, columns))
        ax.set_xlabel(names[x])
        ax.set_ylabel(f"{PanelUnit(amounts).heading}. Rows: {names[y]}")
        ax.spines[:].set_visible(False)

        set_heading(ax, title)
        has_bounds = max(len(rows), len(columns)) <= _MAX_WITH_BOUNDS
        legend = "In brackets: 95 % CI." if has_bounds else "~: rough. ?: too few years."
        set_footnote(ax, signs, f"Darker is worse. {legend}", *notes, source=source)
        if grow:
            fit_rows(ax, _ROW_EMS + has_bounds)
        apply_layout(ax)

        for cell, point in cells.items():
            stays_down = point.leaves_users_down
            colour = text_colour(fills[cell])
            _label_cell(
                ax, cell, point, amounts, colour, has_bounds=has_bounds, stays_down=stays_down
            )
    return ax


def _mark_values(sweep: PlottedSweep, parameter: str, values: Sequence[str]) -> list[str]:
    labels = []
    for value in values:
        is_hypothetical = (parameter, value) in sweep.hypothetical
        label = mark_value(value, is_hypothetical=is_hypothetical, stays_down=False)
        labels.append(f"{label}\n(current)" if value == sweep.current.get(parameter) else label)
    return labels


def _name_columns(ax: Axes, names: Sequence[str]) -> None:
    """Name the columns; the names are turned if a column is too narrow for one of them."""
    apply_layout(ax)
    labels = [wrap_name(name, ax, 20) for name in names]
    widest_px = max(text_width_px(line, ax, 1.0) for label in labels for line in label.splitlines())
    if widest_px + space_px(ax) <= ax.bbox.width / len(labels):
        ax.tick_params(axis="x", length=0, labelsize=em(ax), rotation=0)
    else:
        labels = [wrap_name(" ".join(name.split()), ax, 32) for name in names]
        ax.tick_params(axis="x", length=0, labelsize=SMALL * em(ax), rotation=90)
    ax.set_xticks(range(len(labels)), labels)


def _shade_cells(
    ax: Axes, cells: Mapping[_Cell, PlottedPoint], metric: Metric, shape: tuple[int, int]
) -> dict[_Cell, str]:
    """Draw the grid, and return the colour of each cell."""
    estimates = np.zeros(shape)
    for cell, point in cells.items():
        value = point.estimate(metric)
        if value and not value.needed:  # Without a valid estimate, a colour would only show noise.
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
    point: PlottedPoint,
    amounts: AmountFormat,
    colour: str,
    *,
    has_bounds: bool,
    stays_down: bool,
) -> None:
    """Write a cell's estimate: large and above its interval if ``has_bounds``, otherwise small."""
    row, column = cell
    value = point.estimate(amounts.metric)
    assert value is not None
    estimate = str(amounts.estimate(value)) if has_bounds else _write_briefly(value, amounts)
    estimate = mark_value(estimate, is_hypothetical=False, stays_down=stays_down)
    style: dict[str, Any] = {"ha": "center", "color": colour, "in_layout": False}

    if not has_bounds:
        ax.text(column, row, _wrap_to_cell(ax, estimate), va="center", size="small", **style)
        return

    remarks = ["rough"] if value.is_rough and value.estimate else []
    remarks += filter(None, [amounts.bounds(value)])
    below = _wrap_to_cell(ax, f"({', '.join(remarks)})") if remarks else ""
    size = "large" if _wrap_to_cell(ax, estimate, scale=1.4) == estimate else "small"

    style["textcoords"] = "offset points"
    ax.annotate(estimate, (column, row), (0, 2), va="bottom", size=size, weight="bold", **style)
    ax.annotate(below, (column, row), (0, -2), va="top", size="small", **style)


def _write_briefly(value: Interval, amounts: AmountFormat) -> str:
    if value.needed:
        return "?"
    if not value.estimate:
        return "none"
    estimate = str(amounts.estimate(value))
    return f"~{estimate}" if value.is_rough else estimate


def _wrap_to_cell(ax: Axes, text: str, scale: float = SMALL) -> str:
    """Break a text at its last space if it is wider than a cell."""
    left, right = ax.get_xlim()
    fits = text_width_px(text, ax, scale) + space_px(ax) <= ax.bbox.width / (right - left)
    return text if fits else "\n".join(text.rsplit(" ", 1))
