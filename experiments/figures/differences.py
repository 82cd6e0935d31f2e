"""Plot each design's paired difference from the best one, with its confidence interval."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.figures.bars import Bar, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import format_tick, set_footnote, set_heading
from sengu.experiments.figures.palette import INK, MUTED
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.study.analysis.verdict import verdicts

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.study.analysis.paired_comparison import Ranking


def plot_differences(
    rankings: Sequence[Ranking], ax: Axes, *, sample: str = "", note: str = "", grow: bool = False
) -> Axes:
    """Draw a bar for each design's excess over the best; it is grey unless it is significant.

    ``rankings`` has one metric under each profile. ``sample`` is the subtitle, and ``note`` the
    footnote. ``grow`` may enlarge the figure.
    """
    metric, rows = rankings[0].metric, {}
    for ranking in rankings:
        best, gaps = ranking.standings[0], verdicts(ranking)
        under = f", {ranking.profile}" if len(rankings) > 1 else ""
        rows[best.design + under] = [
            Bar(0.0, 0.0, f"best: {metric.format(best.value.estimate)}", INK)
        ]
        for gap in gaps:
            more = gap.more
            colour = harm_colour(metric.number) if more.is_significantly_positive else MUTED
            ends = None if more.low is None or more.high is None else (more.low, more.high)
            label = f"+{metric.format(more.estimate)}" if more.estimate else "no difference"
            rows[gap.other + under] = [Bar(0.0, more.estimate, label, colour, ends)]
    title, rival = gaps[0].text(), best.design
    if len(rankings) > 1:
        title, rival = f"Differences in {metric.name} under each profile", "the best design"
    unit = f",{metric.unit}" * bool(metric.unit)
    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, (), f"{metric.name} in excess of {rival}{unit} a year")
        ax.xaxis.set_major_formatter(lambda x, _: "−" * bool(x < 0) + format_tick(abs(x)))
        ax.axvline(0, color=INK, linewidth=1)
        set_heading(ax, title, sample)
        level = f"{100 * gaps[0].more.confidence:g} %"
        set_footnote(
            ax, f"Lines: {level} CI of the paired difference. Grey: not significant.\n{note}"
        )
        draw_bars(ax, rows, grow=grow)
    return ax
