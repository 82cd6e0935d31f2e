"""The headline figures as bars: a row for each design or point, and a panel for each metric."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Final, NamedTuple

lazy from matplotlib.axes import Axes
lazy from matplotlib.patheffects import withStroke

from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_LIMIT, TRIAL_METRICS
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    apply_layout,
    ensure_height,
    mark_clipped,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import BASELINE, INK, WHITE
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.panels import split_into_panels
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.point_names import NamedPoint, explain_signs
from sengu.experiments.figures.size import SMALL, cell_bbox, em, em_px, is_narrow, is_slide
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.figures.text_size import text_width_px, wrap_name
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.formatting import format_availability
from sengu.experiments.results.metrics import AVAILABILITY, DOWNTIME, Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.trials.waits import FAILURE_DURATION_S

MAX_PANELS: Final = 4

_MAX_HEADROOM: Final = 1.5
"""Heuristic: a panel ends at this multiple of its largest estimate, however wide an interval is."""

_WIDE_FACTOR: Final = 3.0
"""Heuristic: an upper bound of this multiple of its estimate is also written out."""

_MIN_INTERVAL_SHARE: Final = 0.01
"""A shorter interval, relative to its panel, would be drawn as a stray dot."""

_LINE_EMS: Final = 1.25
"""The height of a line of text. An em is the font size of the labels."""

_MIN_ROW_EMS: Final = 2.6
_MAX_ROW_EMS: Final = 12.0
"""The height of a row with one line of text above its bar."""

_GROUP_ROWS: Final = 0.6
"""The height of a group's heading, relative to a row."""

_MAX_VALUE_SCALE: Final = 1.6
"""The font size of a value in the highest rows, relative to the labels."""

_MAX_NAME_SHARE: Final = 0.26
"""The share of the width beyond which the names of the rows are wrapped."""


class _Cell(NamedTuple):
    """A value, its label, and the small text beside that; ``value`` is None if it is unknown."""

    value: Interval | None
    label: str
    remark: str


class _Column(NamedTuple):
    """The content of a panel; ``end`` is the limit of its x-axis."""

    unit: PanelUnit
    cells: list[_Cell]
    end: float


class _RowStyle(NamedTuple):
    """The sizes in a row. With ``is_stacked``, a remark has its own line below the bar."""

    height_ems: float
    value_scale: float
    is_stacked: bool


def plot_nines(
    points: Sequence[NamedPoint],
    ax: Axes,
    metrics: Sequence[Metric],
    *,
    title: str,
    notes: Sequence[str] = (),
    source: str = "",
    grow: bool = False,
) -> Axes:
    """Draw a bar with its value and confidence interval for each point and metric.

    Args:
        points: the rows. With several designs and several profiles, they are grouped by profile.
        ax: the axes to draw on, which become the first panel and are returned.
        metrics: one metric for each panel.
        title: the result.
        notes, source: sentences on the metrics and on what was simulated, for the footnote.
        grow: fit the figure to the rows.

    Raises NotDrawable for too many metrics, or if no point has a value for one.
    """
    require_panels([point.summary for point in points], metrics)

    groups = list(dict.fromkeys(point.group for point in points))
    points = sorted(points, key=lambda point: groups.index(point.group))
    has_availability = len(metrics) < MAX_PANELS  # It would need a line of its own.
    columns = [
        _read_column(points, metric, has_availability=has_availability) for metric in metrics
    ]

    with figure_style(em(ax)):
        panels = split_into_panels(ax, len(metrics), share_y=True)
        positions = _label_rows(ax, points)
        for panel, column in zip(panels, columns, strict=True):
            panel.set(ylabel=column.unit.name, xlim=(0, column.end), xticks=[])
            panel.tick_params(axis="y", length=0, pad=0.8 * em(ax), labelsize=em(ax))
            panel.spines[:].set_visible(False)
        set_heading(ax, title)
        set_footnote(ax, *_explain_marks(points, columns), *notes, source=source)

        height_rows = positions[-1] + 1
        style = _fit_rows(ax, columns, height_rows, grow=grow)
        for panel, column in zip(panels, columns, strict=True):
            for point, cell, top in zip(points, column.cells, positions, strict=True):
                colour = BASELINE if point.is_reference else harm_colour(column.unit.metric.number)
                _draw_cell(panel, cell, top, colour, style, gid=point.name)
    return ax


def require_panels(summaries: Sequence[DesignSummary], metrics: Sequence[Metric]) -> None:
    """Raise NotDrawable for too many metrics, or if no point has a value for one."""
    if len(metrics) > MAX_PANELS:
        raise NotDrawable(f"nines has at most {MAX_PANELS} metrics")
    for metric in metrics:
        if all(summary.estimate(metric) is None for summary in summaries):
            raise NotDrawable(f"the study has no value for {metric.word}")


def _read_column(
    points: Sequence[NamedPoint], metric: Metric, *, has_availability: bool
) -> _Column:
    values = [point.summary.estimate(metric) for point in points]
    known = [value for value in values if value is not None]

    # A value that needs more years, or has only a bound, gets no bar.
    drawn = [value for value in known if value.needed is None and not value.is_dwarfed]
    unit = PanelUnit.fit(metric, (value.estimate for value in drawn))

    longest_bar = max((value.estimate for value in drawn), default=0.0)
    highest_bound = max((value.high or 0.0 for value in drawn), default=0.0)
    visible_bound = min(highest_bound, _MAX_HEADROOM * longest_bar)
    end = max(longest_bar, visible_bound) or 1.0
    if metric in TRIAL_METRICS and len(known) < len(values):
        end = FAILURE_DURATION_S

    cells = []
    for point, value in zip(points, values, strict=True):
        if value is None and metric in TRIAL_METRICS:
            endless = Interval(end, end, 2 * end, "outlasts its trials", n=0, events=None)
            cells.append(_Cell(value=endless, label=f"over {FAILOVER_LIMIT}", remark=""))
        elif value is None:
            cells.append(_Cell(value=None, label="no value", remark=""))
        else:
            availability = point.summary.estimate(AVAILABILITY) if has_availability else None
            remark = _choose_remark(value, unit, end, availability)
            cells.append(_Cell(value=value, label=unit.estimate(value), remark=remark))
    return _Column(unit=unit, cells=cells, end=end)


def _choose_remark(
    value: Interval, unit: PanelUnit, end: float, availability: Interval | None
) -> str:
    """Return a bound that the bar does not show, or else the availability beside the downtime."""
    if value.is_undersampled or is_unseen(value):
        return unit.bounds(value)
    if value.high is None:
        return "no upper bound"

    is_clipped = value.high > end
    is_wide = value.high > _WIDE_FACTOR * value.estimate
    if is_clipped or (is_wide and unit.text(value.high) != unit.text(value.estimate)):
        return f"up to {unit.text(value.high)}"

    if unit.metric == DOWNTIME and availability is not None:
        return f"{format_availability(availability.estimate)} available"
    return ""


def _explain_marks(points: Sequence[NamedPoint], columns: Sequence[_Column]) -> list[str]:
    values = [cell.value for column in columns for cell in column.cells if cell.value]
    notes = [explain_signs(points), "Thin lines: 95 % CI."]
    if any(value.is_rough for value in values):
        notes.append("Pale: from few events.")
    if any(point.is_reference for point in points):
        notes.append("Grey: the baseline.")
    return notes


def _label_rows(ax: Axes, points: Sequence[NamedPoint]) -> list[float]:
    """Name the rows and their groups, and return the top of each row; a row is 1 high."""
    name_ems = _MAX_NAME_SHARE * cell_bbox(ax).width / em_px(ax)
    char_ems = 0.55
    max_chars = round(name_ems / char_ems)
    if is_narrow(ax):
        max_chars *= 2  # `wrap_name` halves it again.

    positions: list[float] = []
    labels: dict[float, str] = {}
    heading_indices = []
    top = 0.0
    for index, point in enumerate(points):
        starts_group = index == 0 or point.group != points[index - 1].group
        if point.group and starts_group:
            heading_indices.append(len(labels))
            labels[top + 0.6 * _GROUP_ROWS] = wrap_name(point.group, ax, max_chars)
            top += _GROUP_ROWS
        labels[top + 0.5] = wrap_name(point.label(in_group=True), ax, max_chars)
        positions.append(top)
        top += 1

    ax.set_yticks(list(labels), list(labels.values()))
    ax.set_ylim(top, 0)
    for index in heading_indices:
        ax.get_yticklabels()[index].set_fontweight("bold")
    return positions


def _fit_rows(ax: Axes, columns: Sequence[_Column], rows: float, *, grow: bool) -> _RowStyle:
    """Give the rows the height that their texts need, and return their style."""
    is_stacked = not _fits_on_one_line(ax, columns, 1.0)

    cell_ems = _MIN_ROW_EMS
    if is_stacked:
        cell_ems += 1.3 * _LINE_EMS
    needed_ems = max(cell_ems, _measure_names(ax))
    if grow:
        ensure_height(ax, needed_ems * rows, exactly=not is_slide(ax))
    apply_layout(ax)

    available_ems = ax.bbox.height / em_px(ax)
    height_ems = min(_MAX_ROW_EMS, available_ems / rows)
    ax.set_ylim(available_ems / height_ems, 0)

    # Values grow with the square root of the height ratio, but shrink in proportion to it.
    # Only axes that the caller supplied can be too low.
    height_ratio = height_ems / cell_ems
    scale = min(_MAX_VALUE_SCALE, height_ratio**0.5, height_ratio)
    while scale > 1 and not _fits_on_one_line(ax, columns, scale):
        scale = max(1.0, scale - 0.1)

    if height_ems < needed_ems:
        ax.tick_params(axis="y", labelsize=em(ax) * height_ems / needed_ems)
    return _RowStyle(height_ems=height_ems, value_scale=scale, is_stacked=is_stacked)


def _measure_names(ax: Axes) -> float:
    """Return the height of a row at which no two names or group headings touch, in ems."""
    lines = [label.get_text().count("\n") + 1 for label in ax.get_yticklabels()]
    needs_ems = [_LINE_EMS * lines[0] + 0.4]
    for (y, count), (next_y, next_count) in pairwise(zip(ax.get_yticks(), lines, strict=True)):
        needs_ems.append((_LINE_EMS * (count + next_count) / 2 + 0.4) / (next_y - y))
    return max(needs_ems)


def _fits_on_one_line(ax: Axes, columns: Sequence[_Column], value_scale: float) -> bool:
    """Return whether every value and its remark fit side by side in a panel."""
    widths_px = (
        text_width_px(cell.label, ax, value_scale, "bold") + text_width_px(cell.remark, ax)
        for column in columns
        for cell in column.cells
    )
    return bool(max(widths_px) + 0.8 * em_px(ax) <= ax.bbox.width)


def _draw_cell(
    ax: Axes, cell: _Cell, top: float, colour: str, style: _RowStyle, *, gid: str
) -> None:
    """Draw a value with its remark above its bar, and its interval on the bar."""
    remark_scale = SMALL * min(1.0, style.value_scale)
    text_ems = 1.2 * style.value_scale
    remark_ems = 1.4 * remark_scale if style.is_stacked else 0.0
    bar_ems = min(3.6, 0.45 * (style.height_ems - text_ems - remark_ems))
    bar_bottom_ems = text_ems + bar_ems
    margin_ems = (style.height_ems - text_ems - bar_ems - remark_ems - 0.5) / 2

    def y_at(ems: float) -> float:
        """Return the y coordinate at this distance below the row's top margin."""
        return top + (margin_ems + ems) / style.height_ems

    label_y = y_at(0.85 * style.value_scale)
    ax.text(
        0,
        label_y,
        cell.label,
        color=INK,
        weight="bold",
        fontsize=style.value_scale * em(ax),
        in_layout=False,
        gid=f"{gid}/value",
    )

    if cell.remark:
        if style.is_stacked:
            remark_y = y_at(bar_bottom_ems + 0.2 + remark_ems)
            indent_ems = 0.0
        else:
            remark_y = label_y
            label_px = text_width_px(cell.label, ax, style.value_scale, "bold")
            indent_ems = label_px / em_px(ax) + 0.8
        ax.annotate(
            cell.remark,
            (0, remark_y),
            xytext=(indent_ems * em(ax), 0),
            textcoords="offset points",
            color=SECONDARY_TEXT,
            in_layout=False,
            fontsize=remark_scale * em(ax),
            gid=f"{gid}/remark",
        )

    value = cell.value
    if value is None or value.needed is not None or value.is_dwarfed:
        return

    ax.barh(
        y_at(text_ems + bar_ems / 2),
        value.estimate,
        height=bar_ems / style.height_ems,
        color=colour,
        alpha=0.5 if value.is_rough else 1.0,
        gid=gid,
    )
    # A line at the base of the bar, which is visible even if the value is zero.
    ax.plot(
        [0, 0],
        [y_at(text_ems), y_at(bar_bottom_ems)],
        color=colour,
        linewidth=1.5,
        solid_capstyle="butt",
        clip_on=False,
    )
    _draw_interval(ax, value, y_at(text_ems + bar_ems / 2), gid=f"{gid}/interval")


def _draw_interval(ax: Axes, value: Interval, y: float, *, gid: str) -> None:
    if value.low is None or value.high is None or not value.estimate:
        return

    _, right = ax.get_xlim()
    if value.high - value.low <= _MIN_INTERVAL_SHARE * right:
        return

    # The white edge keeps the line visible on a dark bar.
    width = 0.11 * em(ax)
    ax.plot(
        [value.low, value.high],
        [y, y],
        color=INK,
        linewidth=width,
        marker="|",
        markersize=0.55 * em(ax),
        markeredgewidth=width,
        path_effects=[withStroke(linewidth=2 * width, foreground=WHITE)],
        gid=gid,
    )
    mark_clipped(ax, value.high, y, INK)
