"""Plot the complementary distribution (CCDF) of yearly downtime, one line per design."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

import numpy as np
lazy from matplotlib.axes import Axes
lazy from matplotlib.transforms import Bbox

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    apply_layout,
    choose_title,
    set_footnote,
    set_heading,
)
from sengu.experiments.figures.line_labels import LineLabel, label_lines
from sengu.experiments.figures.palette import DOWN, MUTED
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.point_names import NamedPoint
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.figures.text_size import space_px, wrap_name
from sengu.experiments.phrases import lowercase_first
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates

P_BAD_YEAR = 0.95
"""The percentile that defines a bad year."""

_LOG_FROM_RATIO = 100.0
"""Heuristic: the x-axis is logarithmic if the bad years are this multiple of the typical ones."""

_TAIL_FROM_RUNS = 500
"""The minimum number of runs for a p99, and for a logarithmic y-axis."""

_P95_FROM_RUNS = 20
"""The minimum number of runs for a p95, which one run in twenty exceeds."""

_VISIBLE_FACTOR = 1.25
"""Heuristic: two medians that differ by this factor are visibly apart."""


class Percentile(NamedTuple):
    """A marked percentile: its matplotlib ``marker``, and the same shape as a text ``symbol``."""

    p: float
    name: str
    marker: str
    symbol: str

    @property
    def odds(self) -> str:
        """The share of the runs that exceed it: ``1 in 20``."""
        return f"1 in {round(1 / (1 - self.p))}"


MARKED_PERCENTILES = (
    Percentile(p=0.5, name="median", marker="o", symbol="●"),
    Percentile(p=0.95, name="p95", marker="s", symbol="■"),
    Percentile(p=0.99, name="p99", marker="^", symbol="▲"),
)

NINES = ((1e-3, "99.9 %"), (1e-4, "99.99 %"), (1e-5, "99.999 %"), (1e-6, "99.9999 %"))
"""The availability levels that are marked, as (unavailability, label)."""


class DowntimeSample(NamedTuple):
    """The downtime of finished runs.

    Attributes:
        minutes: the sorted downtime of the runs, by design (and profile, if there are several).
        period: the word for one run, "year" or "run".
        length_min: the length of one run.
        bad_years: the p95 from each design's summary; a missing one is computed from ``minutes``.
    """

    minutes: dict[str, Floats]
    period: str
    length_min: float
    bad_years: Mapping[str, Interval] = frozendict()


def collect_downtime(estimates: AnnualEstimates, points: Sequence[NamedPoint]) -> DowntimeSample:
    """Return the downtime of each run of some points, which must have finished runs."""
    by_name = {point.signed_name: point.summary for point in points}
    minutes = {}
    bad_years = {}
    for name, summary in by_name.items():
        # Rounding residue must not count as a year with downtime.
        minutes[name] = estimates.sample_downtime(summary.point).round(9)
        if minutes[name].size >= _P95_FROM_RUNS:
            bad_years[name] = summary.numbers[WORST_YEAR.number]

    first = points[0].summary
    years_per_run = 1.0 if first.period == "year" else first.years / first.runs
    return DowntimeSample(
        minutes=minutes,
        period=first.period,
        length_min=years_per_run * YEAR_S / 60.0,
        bad_years=bad_years,
    )


def plot_exceedance(
    downtime: DowntimeSample, ax: Axes, *, note: str = "", source: str = "", grow: bool = False
) -> Axes:
    """Draw P(yearly downtime > x), with a mark at each percentile that the sample can estimate.

    Args:
        downtime: the years of each design.
        ax: the axes to draw on, which are also returned.
        note, source: sentences on the names and on what was simulated, for the footnote.
        grow: enlarge the figure if the names of the lines need it.
    """
    quoted = _estimate_quoted_percentiles(downtime)
    unit = PanelUnit.fit(DOWNTIME, (value.estimate for value in quoted.values()))

    with figure_style(em(ax)):
        _format_axes(ax, downtime, unit)
        for number, name in enumerate(downtime.minutes):
            _draw_series(ax, downtime, name, number)
        set_heading(ax, _compose_title(downtime, quoted, unit))

        shown = [each for each in MARKED_PERCENTILES if _is_resolved(each.p, downtime)]
        keys = [f"{each.symbol} {each.name}: {each.odds} is worse." for each in shown]
        set_footnote(ax, note, *keys, source=source)

        if len(quoted) == 1:
            _label_percentiles(ax, downtime, unit)
        else:
            label_lines(ax, _list_line_labels(ax, downtime, quoted, unit), grow=grow)
        _draw_availability_guides(ax, downtime.length_min)
    return ax


def _has_p95(downtime: DowntimeSample) -> bool:
    """Return whether every design has enough runs for a p95."""
    return min(minutes.size for minutes in downtime.minutes.values()) >= _P95_FROM_RUNS


def _estimate_quoted_percentiles(downtime: DowntimeSample) -> dict[str, Interval]:
    """Return each design's p95 for the title and the legend, or its median if runs are few."""
    if not _has_p95(downtime):
        return {name: quantile(minutes, 0.5) for name, minutes in downtime.minutes.items()}
    return {
        name: downtime.bad_years.get(name) or quantile(minutes, P_BAD_YEAR)
        for name, minutes in downtime.minutes.items()
    }


def _locate_percentiles(downtime: DowntimeSample, name: str, ax: Axes) -> dict[Percentile, float]:
    """Return the downtime at each percentile that a design's line shows."""
    values = {}
    for percentile in MARKED_PERCENTILES:
        value = quantile(downtime.minutes[name], percentile.p)
        if percentile.p == P_BAD_YEAR:
            value = downtime.bad_years.get(name, value)
        if value.estimate >= ax.get_xlim()[0] and _is_resolved(percentile.p, downtime):
            values[percentile] = value.estimate
    return values


def _is_resolved(p: float, downtime: DowntimeSample) -> bool:
    """Return whether every design has enough runs to estimate quantile ``p``."""
    runs = min(minutes.size for minutes in downtime.minutes.values())
    return runs * (1 - p) >= 1 and (p <= P_BAD_YEAR or runs >= _TAIL_FROM_RUNS)


def _label_percentiles(ax: Axes, downtime: DowntimeSample, unit: PanelUnit) -> None:
    """Write the percentiles of the only design beside their markers, on the side that has room."""
    apply_layout(ax)
    (name,) = downtime.minutes
    taken: list[Bbox] = []
    for percentile, value in reversed(_locate_percentiles(downtime, name, ax).items()):
        label = ax.annotate(
            f"{percentile.name}: {unit.text(value)}",
            (value, 1 - percentile.p),
            xytext=(0.7 * em(ax), 0.2 * em(ax)),
            textcoords="offset points",
            va="bottom",
            color=DOWN,
            weight="bold",
            in_layout=False,
        )
        if label.get_window_extent().x1 > ax.bbox.x1:
            label.set(x=-0.7 * em(ax), ha="right")
        if label.get_window_extent().count_overlaps(taken):
            label.set_y(1.6 * em(ax))
        taken.append(label.get_window_extent())


def _list_line_labels(
    ax: Axes, downtime: DowntimeSample, quoted: Mapping[str, Interval], unit: PanelUnit
) -> list[LineLabel]:
    """Label each line at a height of its own; the line with the worst years is the highest."""
    percentile = "p95" if _has_p95(downtime) else "median"
    ranked = sorted(quoted, key=lambda name: -quoted[name].estimate)
    to_data = ax.transAxes + ax.transData.inverted()
    heights = np.linspace(0.85, 0.1, len(ranked) + 2)[1:-1]

    labels = []
    for name, height in zip(ranked, heights, strict=True):
        minutes = downtime.minutes[name]
        _, share = to_data.transform((0, height))
        share = max(min(share, float(np.mean(minutes > 0))), ax.get_ylim()[0])
        x = max(float(np.quantile(minutes, 1 - share, method="higher")), ax.get_xlim()[0])

        text = f"{wrap_name(name, ax, 28)}\n{percentile}: {unit.text(quoted[name].estimate)}"
        colour, _ = series_style(list(quoted).index(name))
        labels.append(LineLabel(text, point=(x, share), colour=colour))
    return labels


def _draw_series(ax: Axes, downtime: DowntimeSample, name: str, number: int) -> None:
    """Draw the curve of one design, and mark its percentiles."""
    colour, line_style = series_style(number)
    if len(downtime.minutes) == 1:
        colour = DOWN

    # The curve starts at the share of years with any downtime, and drops at each of those years.
    left, _ = ax.get_xlim()
    minutes = downtime.minutes[name]
    positive = minutes[minutes > 0]
    xs = np.append(left, positive).clip(left)
    years_above = positive.size - np.arange(positive.size + 1)
    ax.step(
        xs,
        years_above / minutes.size,
        where="post",
        color=colour,
        linestyle=line_style,
        linewidth=0.18 * em(ax),
        label=name,
    )

    for percentile, value in _locate_percentiles(downtime, name, ax).items():
        ax.plot(
            value,
            1 - percentile.p,
            percentile.marker,
            color=colour,
            markersize=0.8 * em(ax),
            markeredgecolor="white",
            markeredgewidth=0.1 * em(ax),
            zorder=5,
            clip_on=False,
        )


def _format_axes(ax: Axes, downtime: DowntimeSample, unit: PanelUnit) -> None:
    """Choose the scales and limits from the years that have any downtime."""
    samples = [minutes[minutes > 0] for minutes in downtime.minutes.values() if minutes.any()]
    typical = min((float(np.median(sample)) for sample in samples), default=1.0)
    bad = max((float(np.quantile(sample, 0.99)) for sample in samples), default=1.0)
    most_runs = max(minutes.size for minutes in downtime.minutes.values())

    ax.set(xlim=(0, 1.25 * bad), ylim=(0, 1.12), yticks=np.linspace(0, 1, 6))
    if bad >= _LOG_FROM_RATIO * typical:
        # The axis extends below a second only to show a median.
        positive = np.concatenate(samples)
        shortest = max(min(1 / 60, typical), float(positive.min()))
        ax.set(xlim=(shortest / 1.5, 2.0 * float(positive.max())), xscale="log")
        if most_runs >= _TAIL_FROM_RUNS:
            ax.set(ylim=(0.7 / most_runs, 2.5), yscale="log")
            ax.set_yticks([10.0**-power for power in range(int(np.log10(most_runs)) + 1)])
            ax.minorticks_off()

    unit.set_ticks(ax.xaxis)
    ax.yaxis.set_major_formatter(lambda share, _: format_percent(share))
    ax.set_xlabel(unit.add_unit(f"Downtime in a {downtime.period}"))
    heading = f"Share of {downtime.period}s with more downtime"
    name, *others = downtime.minutes
    ax.set_ylabel(heading if others else f"{heading}: {name}")
    ax.grid(True, which="major")


def _draw_availability_guides(ax: Axes, length_min: float) -> None:
    """Draw a line at the downtime of each level in `NINES` whose name has room along the top."""
    left, right = ax.get_xlim()
    taken = [text.get_window_extent() for text in ax.texts if text.get_text()]
    for unavailability, name in NINES:
        minutes = unavailability * length_min
        if not left < minutes < right:
            continue

        label = ax.annotate(
            f"{name} available",
            (minutes, 1),
            xycoords=("data", "axes fraction"),
            xytext=(0.3 * em(ax), 0),
            textcoords="offset points",
            va="top",
            fontsize="small",
            color=SECONDARY_TEXT,
            in_layout=False,
        )
        box = label.get_window_extent().padded(space_px(ax))
        if box.x1 > ax.bbox.x1 or box.count_overlaps(taken):
            label.remove()
        else:
            taken.append(box)
            ax.axvline(minutes, color=MUTED, linewidth=1.2, linestyle=":", zorder=1)


def _compose_title(
    downtime: DowntimeSample, quoted: Mapping[str, Interval], unit: PanelUnit
) -> str:
    """Give the p95 downtime of the worst and the best design, or the median if runs are few."""
    period = downtime.period
    subject = f"1 {period} in 20 has" if _has_p95(downtime) else f"Half of the {period}s have"

    ranked = sorted(quoted, key=lambda name: quoted[name].estimate)
    best = ranked[0]
    worst = ranked[-1]
    least = quoted[best].estimate
    most = quoted[worst].estimate

    description = f"Downtime in good and bad {period}s"
    if not most:
        return description

    if (quoted[best].high or least) >= (quoted[worst].low or most):
        # The designs tie in a bad year, but may differ in a typical one.
        medians = [quantile(minutes, 0.5).estimate for minutes in downtime.minutes.values()]
        span = unit.range(min(medians), max(medians))
        if max(medians) > _VISIBLE_FACTOR * min(medians):
            return choose_title(f"Downtime in the median {period} ranges from {span}", description)

    claim = f"{subject} more than {unit.text(most)} of downtime"
    if unit.text(least) == unit.text(most):
        return choose_title(claim, description)

    both = f"{subject} over {unit.text(most)} down with {worst}, {unit.text(least)} with {best}"
    one = f"With {worst}, {lowercase_first(subject)} over {unit.text(most)} of downtime"
    span = f"{subject} over {unit.range(least, most)} of downtime"
    return choose_title(both, one, span, description)
