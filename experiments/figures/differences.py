"""Plot each design's paired difference from the best one, with its confidence interval."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from sengu.experiments.figures.bars import Bar, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import (
    NO_SAMPLE,
    SampleText,
    choose_title,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import BASELINE, INK
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.study.analysis.verdict import Verdict, verdicts

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.study.analysis.paired_comparison import Ranking


def plot_differences(
    rankings: Sequence[Ranking],
    ax: Axes,
    *,
    sample: SampleText = NO_SAMPLE,
    caveat: str = "",
    grow: bool = False,
) -> Axes:
    """Draw a bar for each design's excess over the best; it is grey unless it is significant.

    ``rankings`` has one metric under each profile. ``caveat`` begins the subtitle. ``grow`` may
    enlarge the figure.
    """
    metric = rankings[0].metric
    means = [standing.value.estimate for ranking in rankings for standing in ranking.standings]
    unit = PanelUnit.fit(metric, means)

    rows = {}
    for ranking in rankings:
        best = ranking.standings[0]
        under = f", {ranking.profile}" if len(rankings) > 1 else ""
        rows[best.design + under] = [Bar(0.0, 0.0, f"lowest: {unit.estimate(best.value)}", INK)]
        for gap in verdicts(ranking):
            rows[gap.other + under] = [_make_bar(gap, unit)]

    gaps = verdicts(rankings[0])
    description = f"Differences in {metric.name} between the designs"
    claim = _state_lead(gaps, unit) if len(rankings) == 1 else ()
    level = f"{100 * gaps[0].more.confidence:g} %"
    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, f"{unit.heading}, in excess of the lowest")
        ax.axvline(0, color=INK, linewidth=1)
        set_heading(ax, choose_title(*claim, description), f"{caveat} {sample.condition}".strip())
        marks = f"Thin lines: {level} CI of the paired difference. Grey: not significant."
        set_footnote(ax, f"{marks} {sample.size}".strip())
        draw_bars(ax, rows, grow=grow)
    return ax


def _make_bar(gap: Verdict, unit: PanelUnit) -> Bar:
    more = gap.more
    colour = harm_colour(gap.metric.number) if more.is_significantly_positive else BASELINE
    ends = None if more.low is None or more.high is None else (more.low, more.high)
    if not more.estimate:
        return Bar(0.0, 0.0, "no difference", colour, interval=ends)
    remark = "" if more.is_significantly_positive else "not significant"
    label = f"{unit.text(more.estimate)} more"
    return Bar(0.0, more.estimate, label, colour, interval=ends, remark=remark)


def _state_lead(gaps: Sequence[Verdict], unit: PanelUnit) -> list[str]:
    """Return ever shorter claims about the best design; none if only some gaps are significant."""
    metric = unit.metric
    nearest = gaps[0]
    significant = [gap for gap in gaps if gap.more.is_significantly_positive]
    if not significant:
        return [f"No clear difference in mean {metric.name} between the designs"]
    if len(significant) < len(gaps):
        return []
    if len(gaps) > 1:
        return [f"{nearest.best} has the {metric.least}"]

    saving = f"{nearest.best} has {unit.text(nearest.more.estimate)} {metric.less} a year"
    return [f"{saving} than {nearest.other}", saving]
