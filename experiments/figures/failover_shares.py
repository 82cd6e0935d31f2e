"""The share of the trials with a failover against the duration of the fault."""

from collections.abc import Sequence

lazy from matplotlib.axes import Axes
lazy from matplotlib.lines import Line2D

from sengu.experiments.figures.curve_axis import Tick, plan_axis, set_x_axis
from sengu.experiments.figures.labels import choose_title, set_footnote, set_heading
from sengu.experiments.figures.line_labels import LineLabel, label_lines
from sengu.experiments.figures.picture import PlotTarget
from sengu.experiments.figures.point_labels import LabelPlacer
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.figures.text_size import wrap_name
from sengu.experiments.figures.trial_dots import explain_mark, mark_label
from sengu.experiments.outcomes.fault_sweep import FaultPoint
from sengu.experiments.text.outcomes.fault_sweep import (
    describe_failovers,
    drop_duration,
    group_by_settings,
    name_values,
)
from sengu.experiments.text.parameter_names import FAULT_DURATION, spell_value
from sengu.sim.clock import format_duration


def draw_failover_shares(points: Sequence[FaultPoint], target: PlotTarget, source: str) -> Axes:
    """Draw a line for each combination of the other swept values."""
    ax = target.axes()
    groups = group_by_settings(points)
    ticks = [
        Tick(format_duration(point.lasts_ns or 0), spell_value(point.values[FAULT_DURATION]))
        for point in groups[0]
    ]
    axis = plan_axis(ax, ticks, panels=1, linear=True)
    positions = [axis.positions[tick.value] for tick in ticks]

    with figure_style(em(ax)):
        set_x_axis(ax, axis)
        ax.set(xlabel=FAULT_DURATION, ylabel="Trials with a failover, %", ylim=(-5, 105))
        lines = [_draw_line(ax, positions, group, number) for number, group in enumerate(groups)]

        set_heading(ax, choose_title(*describe_failovers(points)))
        set_footnote(ax, explain_mark(points), source=source)

        names = [mark_label(name_values(drop_duration(first)), first) for first, *_ in groups]
        if len(lines) > 1 and not LabelPlacer(ax).label_lines(lines, names):
            labels = [
                LineLabel(
                    wrap_name(name, ax),
                    (positions[-1], 100 * last.p_failover),
                    str(line.get_color()),
                )
                for name, line, (*_, last) in zip(names, lines, groups, strict=True)
            ]
            label_lines(ax, labels, grow=target.is_resizable)
    return ax


def _draw_line(
    ax: Axes, positions: Sequence[float], points: Sequence[FaultPoint], number: int
) -> Line2D:
    colour, dashes = series_style(number)
    (line,) = ax.plot(
        positions,
        [100 * point.p_failover for point in points],
        color=colour,
        linestyle=dashes,
        linewidth=0.18 * em(ax),
        marker="o",
        markersize=0.6 * em(ax),
        gid="curve",
    )
    return line
