"""Plot each design's paired difference from the best one, with its confidence interval."""

from collections.abc import Collection, Sequence

lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.verdict import Verdict, verdicts
from sengu.experiments.figures.bars import Bar, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import choose_title, set_footnote, set_heading
from sengu.experiments.figures.palette import BASELINE, INK
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.point_names import add_warning
from sengu.experiments.figures.sample_text import NO_SAMPLE, SampleText
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
lazy from sengu.experiments.estimate.analysis.paired_comparison import Ranking


def plot_differences(
    rankings: Sequence[Ranking],
    ax: Axes,
    *,
    sample: SampleText = NO_SAMPLE,
    caveat: str = "",
    fatal: Collection[str] = (),
    grow: bool = False,
) -> Axes:
    """Draw a bar for each design's excess over the best; it is grey unless it is significant.

    Args:
        rankings: the designs, ranked by the same metric under each profile.
        ax: the axes to draw on, which are also returned.
        sample: what was simulated, for the subtitle and the footnote.
        caveat: a sentence that begins the subtitle.
        fatal: the designs that leave users down when some host dies.
        grow: enlarge the figure if the bars need it.
    """
    metric = rankings[0].metric
    means = [standing.value.estimate for ranking in rankings for standing in ranking.standings]
    unit = PanelUnit.fit(metric, means)

    rows = {}
    for ranking in rankings:
        best = ranking.standings[0]
        suffix = f", {ranking.profile}" if len(rankings) > 1 else ""
        label = f"lowest: {unit.estimate(best.value)}"
        rows[best.design + suffix] = [Bar(start=0.0, length=0.0, label=label, colour=INK)]
        for gap in verdicts(ranking):
            rows[gap.other + suffix] = [_make_bar(gap, unit)]

    gaps = verdicts(rankings[0])
    description = f"Differences in {metric.name} between the designs"
    claims = _state_lead(gaps, unit, fatal) if len(rankings) == 1 else ()
    level = f"{100 * gaps[0].more.confidence:g} %"

    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, f"{unit.heading}, in excess of the lowest")
        ax.axvline(0, color=INK, linewidth=1)
        set_heading(ax, choose_title(*claims, description), f"{caveat} {sample.condition}".strip())
        marks = f"Thin lines: {level} CI of the paired difference. Grey: not significant."
        set_footnote(ax, f"{marks} {sample.size}".strip())
        draw_bars(ax, rows, grow=grow)
    return ax


def _make_bar(gap: Verdict, unit: PanelUnit) -> Bar:
    excess = gap.more
    is_significant = excess.is_significantly_positive
    colour = harm_colour(gap.metric.number) if is_significant else BASELINE

    interval = None
    if excess.low is not None and excess.high is not None:
        interval = (excess.low, excess.high)

    if not excess.estimate:
        return Bar(start=0.0, length=0.0, label="no difference", colour=colour, interval=interval)
    return Bar(
        start=0.0,
        length=excess.estimate,
        label=f"{unit.text(excess.estimate)} more",
        colour=colour,
        interval=interval,
        remark="" if is_significant else "not significant",
    )


def _state_lead(gaps: Sequence[Verdict], unit: PanelUnit, fatal: Collection[str]) -> list[str]:
    """Return ever shorter claims about the best design; none if only some gaps are significant."""
    metric = unit.metric
    nearest = gaps[0]
    significant = [gap for gap in gaps if gap.more.is_significantly_positive]
    if not significant:
        return [f"No clear difference in mean {metric.name} between the designs"]
    if len(significant) < len(gaps):
        return []
    if len(gaps) > 1:
        return [add_warning(f"{nearest.best} has the {metric.least}", [nearest.best], fatal)]

    saving = f"{nearest.best} has {unit.text(nearest.more.estimate)} {metric.less} a year"
    return [
        add_warning(f"{saving} than {nearest.other}", [nearest.best, nearest.other], fatal),
        add_warning(saving, [nearest.best], fatal),
    ]
