"""Scatter plot that compares two designs over paired years, with one point for each year."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy import pandas as pd
lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.analysis.paired_comparison import paired_years
from sengu.experiments.estimate.analysis.verdict import Verdict
from sengu.experiments.figures.labels import (
    add_legend_below,
    choose_title,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.palette import INK, MUTED
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.picture import NotDrawable
from sengu.experiments.figures.point_names import NamedPoint, explain_signs
from sengu.experiments.figures.sample_text import describe_sample, infer_period_name
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.figures.ticks import log_tick_values
from sengu.experiments.phrases import abbreviate, capitalise_first
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.differences import subtract_paired

Floats = NDArray[np.float64]

_MAX_RATIO: Final = 1e4
"""The maximum ratio that the logarithmic part of an axis spans; below it, the axis is linear."""


class _YearGroup(NamedTuple):
    """The years above, below or on the diagonal, and how they are drawn."""

    name: str
    label: str
    selected: NDArray[np.bool_]
    colour: str
    marker: str


def plot_paired(
    runs: pd.DataFrame,
    ax: Axes,
    verdict: Verdict,
    points: Sequence[NamedPoint],
    *,
    first: str = "",
    seed: int | None = None,
) -> Axes:
    """Plot the yearly values of two designs against each other, with the line y = x.

    Replication k of both designs uses the same fault sequence, so any distance from the diagonal is
    due to the designs. The axes are logarithmic, because one outage can dwarf all other years.

    Args:
        runs: rows of `results.RUNS` under one profile, with the columns design, profile,
            replication, status, horizon_s and the metric's column.
        ax: the axes to draw on, which are also returned.
        verdict: the verdict on the two designs, for the title and the footnote.
        points: their names.
        first: the design on the y-axis; by default the one with the higher mean.
        seed: the seed of the study, for the footnote.

    Raises:
        NotDrawable: if the designs have no finished year in common, or there are several profiles.
    """
    metric = verdict.metric
    first = first or verdict.other
    second = verdict.other if first == verdict.best else verdict.best
    ys, xs = read_paired_values(runs, first, second, metric)
    names = {point.summary.design: point.signed_name for point in points}
    groups = _group_years(names, first, second, excess=subtract_paired(ys, xs))

    period = infer_period_name(runs)
    unit = PanelUnit.fit(metric, [float(xs.mean()), float(ys.mean())])
    source = describe_sample([xs.size], period, list(runs["profile"]), seed)

    with figure_style(em(ax)):
        handles = []
        for group in groups:
            count = np.count_nonzero(group.selected)
            if not count:
                continue
            handles += ax.plot(
                xs[group.selected],
                ys[group.selected],
                group.marker,
                color=group.colour,
                alpha=0.7,
                gid=group.name,
                markersize=0.6 * em(ax),
                clip_on=False,
                label=f"{group.label}: {count:,} of {xs.size:,} {period}s",
            )

        _set_axes(ax, np.concatenate([xs, ys]), unit)
        amount = unit.add_unit(f"{metric.name} in a {period}")
        ax.set_xlabel(f"{names[second]}: {amount}")
        ax.set_ylabel(f"{names[first]}: {amount}")

        set_heading(ax, _compose_title(verdict, names))

        add_legend_below(ax, handles, columns=3)
        set_footnote(
            ax,
            explain_signs(points),
            _compare_means(verdict, unit, names),
            f"Point: one {period}, with the same faults for both.",
            "Dashed: no difference.",
            source=source,
        )
    return ax


def _group_years(
    names: Mapping[str, str], first: str, second: str, excess: Floats
) -> list[_YearGroup]:
    """Group the years by the sign of ``excess``, the first design's value minus the second's."""
    designs = list(names)
    first_colour, _ = series_style(designs.index(first))
    second_colour, _ = series_style(designs.index(second))
    return [
        _YearGroup(first, f"{names[first]} has more", excess > 0, colour=first_colour, marker="^"),
        _YearGroup(
            second, f"{names[second]} has more", excess < 0, colour=second_colour, marker="v"
        ),
        _YearGroup("equal", "equal", excess == 0, colour=MUTED, marker="o"),
    ]


def _compose_title(verdict: Verdict, names: Mapping[str, str]) -> str:
    """Say in how many years a design is better, if the sign test is significant."""
    metric = verdict.metric
    counts = verdict.apart
    description = (
        f"{capitalise_first(metric.name)} of two designs, {verdict.period} by {verdict.period}"
    )
    if not counts.is_significant():
        return description

    better, worse = names[verdict.best], names[verdict.other]
    if counts.more > counts.less:
        better, worse = worse, better
    how_often = f"in {max(counts.less, counts.more):,} of {counts.years:,} {verdict.period}s"
    return choose_title(
        f"{better} has {metric.less} than {worse} {how_often}",
        f"{better} has {metric.less} {how_often}",
        description,
    )


def _compare_means(verdict: Verdict, unit: PanelUnit, names: Mapping[str, str]) -> str:
    more = verdict.more
    if not more.is_significantly_positive:
        return "The means do not differ significantly."
    return f"{abbreviate(names[verdict.other])} averages {more.text(unit.text)} more a year."


def read_paired_values(
    runs: pd.DataFrame, first: str, second: str, metric: Metric
) -> tuple[Floats, Floats]:
    """Return the yearly values of two designs for the runs that finished in both designs."""
    selected = runs[runs["design"].isin([first, second])]
    if selected["profile"].nunique() > 1:
        raise NotDrawable("a paired comparison needs one profile; choose one with --profile")

    years = paired_years(selected, metric)
    if years is None or len(years) < 2:
        raise NotDrawable(f"{first} and {second} have no finished year in common")
    return years[first], years[second]


def _set_axes(ax: Axes, values: Floats, unit: PanelUnit) -> None:
    """Give both axes the same log scale, with a linear part near zero if it is needed."""
    positive = values[values > 0] if values.any() else np.ones(1)
    high = 1.5 * float(positive.max())
    low = max(float(positive.min()) / 1.5, high / _MAX_RATIO)
    has_zero = bool((values < low).any())
    limits = (0.0 if has_zero else low, high)

    factor = unit.amounts.factor
    numbers = log_tick_values(factor * low, factor * high, None, limit=7)
    if has_zero:
        numbers.insert(0, 0.0)

    ax.set_xscale("symlog", linthresh=low, linscale=0.5)
    ax.set_yscale("symlog", linthresh=low, linscale=0.5)
    for axis in (ax.xaxis, ax.yaxis):
        unit.label_ticks(axis, numbers)
    ax.minorticks_off()
    ax.set(xlim=limits, ylim=limits)

    ax.plot(limits, limits, color=INK, linestyle="--", linewidth=1.0, gid="diagonal")
    ax.grid(True)
