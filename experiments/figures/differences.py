"""Plot each design's paired difference from the best one, with its confidence interval."""

from collections.abc import Mapping, Sequence

lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.verdict import Verdict, verdicts
from sengu.experiments.figures.bars import Bar, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import choose_title, set_footnote, set_heading
from sengu.experiments.figures.palette import BASELINE, INK
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.point_names import NamedPoint, add_parameter, explain_signs
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
lazy from sengu.experiments.estimate.analysis.paired_comparison import Ranking


def plot_differences(
    rankings: Sequence[Ranking],
    points: Sequence[NamedPoint],
    ax: Axes,
    *,
    caveats: Sequence[str] = (),
    source: str = "",
    grow: bool = False,
) -> Axes:
    """Draw a bar for each design's excess over the best; it is grey unless it is significant.

    Args:
        rankings: the designs, ranked by the same metric under each profile.
        points: their names.
        ax: the axes to draw on, which are also returned.
        caveats, source: sentences on other metrics and on what was simulated, for the footnote.
        grow: enlarge the figure if the bars need it.
    """
    metric = rankings[0].metric
    means = [standing.value.estimate for ranking in rankings for standing in ranking.standings]
    unit = PanelUnit.fit(metric, means)

    by_point = {point.summary.point: point for point in points}
    rows: dict[str, list[Bar]] = {}
    for ranking in rankings:
        best = ranking.standings[0]
        label = f"lowest: {unit.estimate(best.value)}"
        bars = {best.design: Bar(start=0.0, length=0.0, label=label, colour=INK)}
        bars |= {gap.other: _make_bar(gap, unit) for gap in verdicts(ranking)}
        rows |= {by_point[name, ranking.profile].label(): [bar] for name, bar in bars.items()}

    gaps = verdicts(rankings[0])
    names = {point.summary.design: point.signed_name for point in points}
    description = f"Differences in {metric.name} between the designs"
    claims = _state_lead(gaps, unit, names) if len(rankings) == 1 else ()
    marks = f"Thin lines: {100 * gaps[0].more.confidence:g} % CI of the paired difference."

    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, add_parameter(f"{unit.heading}, in excess of the lowest", points))
        ax.axvline(0, color=INK, linewidth=1)
        set_heading(ax, choose_title(*claims, description))
        set_footnote(ax, explain_signs(points), marks, *caveats, source=source)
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


def _state_lead(gaps: Sequence[Verdict], unit: PanelUnit, names: Mapping[str, str]) -> list[str]:
    """Return ever shorter claims about the best design; none if only some gaps are significant."""
    metric = unit.metric
    nearest = gaps[0]
    significant = [gap for gap in gaps if gap.more.is_significantly_positive]
    if not significant:
        return [f"No clear difference in mean {metric.name} between the designs"]
    if len(significant) < len(gaps):
        return []

    best = names[nearest.best]
    if len(gaps) > 1:
        return [f"{best} has the {metric.least}"]

    saving = f"{best} has {unit.text(nearest.more.estimate)} {metric.less} a year"
    return [f"{saving} than {names[nearest.other]}", saving]
