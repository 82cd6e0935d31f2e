"""Paired differences of two designs, a bar for each simulated year."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.figures.bars import hatch_of
from sengu.experiments.figures.labels import (
    legend_below,
    log_tick_values,
    period_of,
    sample,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import INK
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import house_style, series
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.differences import gaps, turned
from sengu.experiments.study.analysis.paired_comparison import paired_years
from sengu.experiments.study.analysis.verdict import Verdict

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.axes import Axes

Floats = NDArray[np.float64]


def plot_paired(
    runs: pd.DataFrame,
    ax: Axes,
    found: Verdict,
    *,
    first: str = "",
    seed: int | None = None,
) -> Axes:
    """Draw how much more of a metric one design has than another, year by year, sorted by size.

    Replication k of both designs has the same faults, so a difference is due to the designs. The
    scale is logarithmic on both sides of zero, because one outage can dwarf all other years.

    Args:
        runs: rows of `results.RUNS` under one profile; needs design, profile, replication, status,
            horizon_s and the metric's column.
        ax: where to draw; returned.
        found: the verdict on the two designs, which is the title.
        first: the design whose surplus points up; by default the one with the higher mean.
        seed: of the study, for the subtitle.

    Raises:
        NotDrawable: if there is no year that both have finished, or more than one profile.
    """
    metric, first = found.metric, first or found.other
    mean, second = found.more, found.best
    if first == second:
        mean, second = turned(mean), found.other
    values = np.sort(differences(runs, first, second, metric))[::-1]
    period, designs = period_of(runs), list(dict.fromkeys(runs["design"]))
    with house_style(em(ax)):
        for design, side in ((first, values.clip(min=0)), (second, values.clip(max=0))):
            count = f"{np.count_nonzero(side):,} of {values.size:,} {period}s"
            number = designs.index(design)
            ax.stairs(side, fill=True, facecolor=series(number)[0], hatch=hatch_of(ax, number),
                      edgecolor="white", linewidth=0, gid=design,
                      label=f"{design} has more: {count}")  # fmt: skip
        _scale_y(ax, values, metric)
        if mean.needed is None and mean.estimate:
            ax.axhline(mean.estimate, color=INK, linestyle="--", gid="mean",
                       label=f"mean difference: {mean.text(metric.format)}")  # fmt: skip
        ax.set_xlim(0, values.size)
        ax.locator_params(axis="x", integer=True)
        ax.set_xlabel(f"simulated {period}s, sorted by the difference")
        ax.set_ylabel(f"difference in {metric.name}")
        legend_below(ax, ax.get_legend_handles_labels()[0], columns=2)
        set_heading(ax, found.text(), sample([values.size], period, list(runs["profile"]), seed))
        set_footnote(ax, f"Both designs have the same faults in each {period}. Log scale.")
    return ax


def differences(runs: pd.DataFrame, first: str, second: str, metric: Metric) -> Floats:
    """The first design minus the second, per year, in the years that both finished."""
    chosen = runs[runs["design"].isin([first, second])]
    if chosen["profile"].nunique() > 1:
        raise NotDrawable("pairs are of one profile; choose one of several")
    years = paired_years(chosen, metric)
    if years is None or len(years) < 2:
        raise NotDrawable(f"no year that both {first} and {second} have finished")
    return gaps(years[first], years[second])


def _scale_y(ax: Axes, values: Floats, metric: Metric) -> None:
    """A symmetric log axis that ends on each side where the bars end."""
    largest = float(np.abs(values).max()) or 1.0
    ticks = log_tick_values(largest / 300, 1.5 * largest, metric.unit_s, most=4)
    ax.set_yscale("symlog", linthresh=ticks[0], linscale=0.6)
    ticks = [*(-tick for tick in ticks), 0.0, *ticks]
    ax.set_yticks(ticks, ["+" * (tick > 0) + metric.format(tick) for tick in ticks])
    ax.minorticks_off()
    room = largest / 300
    ax.set_ylim(min(1.6 * float(values.min()), -room), max(1.6 * float(values.max()), room))
    ax.axhline(0, color=INK, linewidth=1.0)
    ax.grid(True, axis="y")
