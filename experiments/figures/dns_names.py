"""Bar chart of how long DNS names resolved to no address, a wrong address, or two addresses."""

from collections.abc import Sequence
from typing import Final

lazy from matplotlib.axes import Axes
lazy from matplotlib.patches import Patch

from sengu.experiments.figures.bars import Bar, choose_hatch, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import (
    add_legend_below,
    choose_title,
    set_footnote,
    set_heading,
    summary_names,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.sample_text import describe_study
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style, state_style
from sengu.experiments.results.metrics import NAME_DOUBLE, NAME_EMPTY, NAME_WRONG
from sengu.experiments.results.summary import DesignSummary

_TIME: Final = NAME_EMPTY._replace(name="time in each state of DNS", unit=" s")
"""The metric that gives the panel its heading and unit."""

_STATES: Final = {"empty": "no master", "wrong": "a wrong master", "double": "two masters"}
_METRICS: Final = {"empty": NAME_EMPTY, "wrong": NAME_WRONG, "double": NAME_DOUBLE}
"""The label and the metric of each state of a name."""


def plot_name_states(
    summaries: Sequence[DesignSummary], ax: Axes, *, seed: int | None = None, grow: bool = False
) -> Axes:
    """Plot the time per year for which a published name was empty, wrong or duplicated.

    With several names, one second may count towards two states.

    Args:
        summaries: the study points to plot, with one bar for each.
        ax: the axes to draw on, which are also returned.
        seed: the seed of the study, for the footnote.
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: if every name was always correct.
    """
    seconds = {
        state: collect_intervals(summaries, metric.number) for state, metric in _METRICS.items()
    }
    longest_s = {state: max(mean.estimate for mean in means) for state, means in seconds.items()}
    worst_state = max(longest_s, key=lambda state: longest_s[state])
    worst_estimates = [mean.estimate for mean in seconds[worst_state]]
    if not any(worst_estimates):
        raise NotDrawable("no design publishes a DNS name, or all names were always correct")
    unit = PanelUnit.fit(_TIME, worst_estimates)

    rows = {}
    for state, means in seconds.items():
        bars = []
        for number, mean in enumerate(means):
            colour, _ = series_style(number)
            if len(means) == 1:
                colour = state_style("name", state).face
            bars.append(
                Bar(
                    start=0.0,
                    length=mean.estimate,
                    label=unit.estimate(mean),
                    colour=colour,
                    remark=unit.bounds(mean),
                )
            )
        rows[_STATES[state]] = bars

    names = summary_names(summaries)
    worst_index = worst_estimates.index(longest_s[worst_state])
    worst_mean = seconds[worst_state][worst_index]
    amount = unit.approximate(worst_mean.estimate, is_rough=not worst_mean.has_mean)
    claim = f"With {names[worst_index]}, DNS has {_STATES[worst_state]} for {amount} a year"
    source = describe_study(summaries, seed)

    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, unit.heading)
        set_heading(ax, choose_title(claim, "Time in which DNS is wrong"))
        if len(names) > 1:
            _add_legend(ax, names)
        states = "No master: the name does not resolve. Wrong: it resolves to another host."
        set_footnote(ax, "Small text: 95 % CI.", states, source=source)
        draw_bars(ax, rows, grow=grow)
    return ax


def _add_legend(ax: Axes, names: Sequence[str]) -> None:
    handles = []
    for number, name in enumerate(names):
        colour, _ = series_style(number)
        hatch = choose_hatch(ax, number)
        handles.append(Patch(facecolor=colour, hatch=hatch, edgecolor="white", label=name))
    add_legend_below(ax, handles)
