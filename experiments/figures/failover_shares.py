"""The share of the trials with a failover against the duration of the fault.

No line joins the durations, since the share may jump anywhere between two of them.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

lazy from matplotlib.axes import Axes

from sengu.experiments.figures.bars import fit_rows, name_rows
from sengu.experiments.figures.curve_axis import Tick, plan_axis, set_x_axis
from sengu.experiments.figures.labels import apply_layout, choose_title, set_footnote, set_heading
from sengu.experiments.figures.palette import AT_RISK, BASELINE, INK, MASTER
from sengu.experiments.figures.picture import PlotTarget
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style
from sengu.experiments.figures.text_size import text_width_px, to_points
from sengu.experiments.figures.trial_dots import explain_mark, mark_label
from sengu.experiments.outcomes.fault_sweep import FaultPoint, Threshold
from sengu.experiments.phrases import join_words
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.text.outcomes.fault_sweep import (
    describe_failovers,
    drop_duration,
    group_by_settings,
    name_values,
)
from sengu.experiments.text.parameter_names import FAULT_DURATION, spell_value
from sengu.sim.clock import format_duration

_ROW_EMS: Final = 3.4

_BASE: Final = 0.45
_FULL_HEIGHT: Final = 0.5
"""The distance from the middle of a row to its base, and the height of 100 %. A row is 1 high."""

_MAX_SHORT_NAME: Final = 22
"""Heuristic: longer names of rows may leave the durations only half of the width."""

Positions = Mapping[int | None, float]
"""The x coordinate of each duration."""


def draw_failover_shares(points: Sequence[FaultPoint], target: PlotTarget, source: str) -> Axes:
    """Draw a row of bars for each combination of the other swept values."""
    ax = target.axes()
    lines = group_by_settings(points)
    names = [_name_row(first) for first, *_ in lines]
    ticks = {
        point.lasts_ns: Tick(
            format_duration(point.lasts_ns or 0), spell_value(point.values[FAULT_DURATION])
        )
        for point in lines[0]
    }
    has_long_names = max(map(len, names)) > _MAX_SHORT_NAME
    axis = plan_axis(ax, list(ticks.values()), panels=2 if has_long_names else 1, linear=True)
    positions = {lasts_ns: axis.positions[tick.value] for lasts_ns, tick in ticks.items()}

    heading = "Trials with a failover"
    if settings := list(drop_duration(points[0])):
        heading += f", by {join_words(settings)}"

    with figure_style(em(ax)):
        set_x_axis(ax, axis)
        name_rows(ax, names)
        ax.set(xlabel=FAULT_DURATION, ylabel=heading)
        ax.spines["left"].set_visible(False)

        has_band = any(all(Threshold.of(line)) for line in lines)
        legend = "Shaded: the threshold lies between these durations." if has_band else ""
        set_heading(ax, choose_title(*describe_failovers(points)))
        set_footnote(ax, explain_mark(points), legend, source=source)
        if target.is_resizable:
            fit_rows(ax, _ROW_EMS)
        apply_layout(ax)

        for row, line in enumerate(lines):
            _draw_row(ax, row + _BASE, line, positions)
    return ax


def _name_row(point: FaultPoint) -> str:
    values = drop_duration(point)
    return mark_label(name_values(values), point) if values else ""


def _draw_row(ax: Axes, base: float, line: Sequence[FaultPoint], positions: Positions) -> None:
    """Draw a bar for each duration, and shade the gap that contains the threshold."""
    xs = [positions[point.lasts_ns] for point in line]
    tops = [base - _FULL_HEIGHT * point.p_failover for point in line]
    xs_px = ax.transData.transform([(x, base) for x in xs])[:, 0]
    gap_px = min((right - left for left, right in pairwise(xs_px)), default=ax.bbox.width)

    below, above = Threshold.of(line)
    if below and above:
        ends = [positions[below.lasts_ns], positions[above.lasts_ns]]
        ax.fill_between(ends, base, base - _FULL_HEIGHT, color=AT_RISK, gid="threshold")

    ax.axhline(base, color=BASELINE, linewidth=1)
    width_points = min(1.2 * em(ax), 0.6 * to_points(gap_px, ax))
    ax.vlines(xs, base, tops, color=MASTER, linewidth=width_points, gid="shares")

    if text_width_px("100 %", ax) > gap_px:
        return
    for point, x, top in zip(line, xs, tops, strict=True):
        ax.annotate(
            format_percent(point.p_failover),
            (x, top),
            xytext=(0, 0.2 * em(ax)),
            textcoords="offset points",
            ha="center",
            va="bottom",
            color=INK,
            fontsize="small",
        )
