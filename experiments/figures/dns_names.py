"""Bar chart of how long DNS names resolved to no address, a wrong address, or two addresses."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.figures.bars import Bar, draw_bars, set_up_bar_axes
from sengu.experiments.figures.labels import (
    describe_summaries,
    set_footnote,
    set_heading,
    summary_names,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, state_style
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.spec.phrases import join_words

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.results.summary import DesignSummary

_STATES: Final = {"empty": "no master", "wrong": "a wrong master", "double": "two masters"}


def plot_name_states(
    summaries: Sequence[DesignSummary], ax: Axes, *, seed: int | None = None, grow: bool = False
) -> Axes:
    """Plot the time per year for which a published name was empty, wrong or duplicated.

    With several names, one second may count towards two states.

    Args:
        summaries: the study points to plot, with one bar for each.
        ax: the axes to draw on, which are also returned.
        seed: the seed of the study, for the subtitle.
        grow: enlarge the figure if the bars need it.

    Raises:
        NotDrawable: if every name was always correct.
    """
    seconds = {state: collect_intervals(summaries, f"name_{state}_s_per_year") for state in _STATES}
    rows = {
        _STATES[state]: [
            Bar(0.0, mean.estimate / 60, mean.text(format_seconds), state_style("name", state).face)
            for mean in means
        ]
        for state, means in seconds.items()
    }
    worst = max(seconds, key=lambda state: max(mean.estimate for mean in seconds[state]))
    if not any(mean.estimate for mean in seconds[worst]):
        raise NotDrawable("no design publishes a DNS name, or all names were always correct")
    names = summary_names(summaries)
    ranked = sorted(zip(seconds[worst], names, strict=True), key=lambda pair: -pair[0].estimate)
    extremes = [
        f"{'roughly ' * (not mean.has_mean)}{format_seconds(mean.estimate)} a year with {name}"
        for mean, name in (ranked[0], *ranked[1:][-1:])
    ]
    with figure_style(em(ax)):
        set_up_bar_axes(ax, rows, names, "time in this state, min/year")
        title = f"DNS has {_STATES[worst]} for {join_words(extremes)}"
        set_heading(ax, title, describe_summaries(summaries, seed))
        set_footnote(
            ax, "No master: the name does not resolve. Wrong: it resolves to another host."
        )
        draw_bars(ax, rows, grow=grow)
    return ax
