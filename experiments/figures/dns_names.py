"""Bar chart of how long DNS names resolved to no address, a wrong address, or two addresses."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.figures.bars import Bar, choose_hatch, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import (
    add_legend_below,
    choose_title,
    describe_study,
    set_footnote,
    set_heading,
    summary_names,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style, state_style
from sengu.experiments.results.metrics import NAME_EMPTY

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.results.summary import DesignSummary

_TIME: Final = NAME_EMPTY._replace(name="time in each state of DNS", unit=" s")
_STATES: Final = {"empty": "no master", "wrong": "a wrong master", "double": "two masters"}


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
    seconds = {state: collect_intervals(summaries, f"name_{state}_s_per_year") for state in _STATES}
    worst = max(seconds, key=lambda state: max(mean.estimate for mean in seconds[state]))
    if not any(mean.estimate for mean in seconds[worst]):
        raise NotDrawable("no design publishes a DNS name, or all names were always correct")
    unit = PanelUnit.fit(_TIME, (mean.estimate for mean in seconds[worst]))

    names = summary_names(summaries)
    rows = {}
    for state, means in seconds.items():
        colours = [series_style(number)[0] for number in range(len(means))]
        if len(means) == 1:
            colours = [state_style("name", state).face]
        rows[_STATES[state]] = [
            Bar(0.0, mean.estimate, unit.estimate(mean), colour, remark=unit.bounds(mean))
            for mean, colour in zip(means, colours, strict=True)
        ]

    mean, name = max(zip(seconds[worst], names, strict=True), key=lambda pair: pair[0].estimate)
    amount = unit.approximate(mean.estimate, is_rough=not mean.has_mean)
    claim = f"With {name}, DNS has {_STATES[worst]} for {amount} a year"
    sample = describe_study(summaries, seed)
    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, unit.heading)
        set_heading(ax, choose_title(claim, "Time in which DNS is wrong"), sample.condition)
        if len(names) > 1:
            _add_legend(ax, names)
        states = "No master: the name does not resolve. Wrong: it resolves to another host."
        set_footnote(ax, f"{states} Small text: 95 % CI. {sample.size}")
        draw_bars(ax, rows, grow=grow)
    return ax


def _add_legend(ax: Axes, names: Sequence[str]) -> None:
    from matplotlib.patches import Patch

    handles = [
        Patch(facecolor=series_style(number)[0], hatch=choose_hatch(ax, number), edgecolor="white",
              label=name)
        for number, name in enumerate(names)
    ]  # fmt: skip
    add_legend_below(ax, handles)
