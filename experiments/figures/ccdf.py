"""Plot the complementary distribution (CCDF) of yearly downtime, one line per design."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from math import ceil
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    add_legend_below,
    apply_layout,
    ensure_height,
    set_footnote,
    set_heading,
    set_log_ticks,
    space_px,
    summary_names,
    text_width_px,
)
from sengu.experiments.figures.palette import MUTED
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.results.formatting import format_minutes, format_percent
from sengu.experiments.results.metrics import WORST_YEAR
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.sim.clock import YEAR_S

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.annual.harm import Floats
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.annual_estimates import AnnualEstimates

P_BAD_YEAR = 0.95
"""The percentile that defines a bad year."""

_LOG_FROM_RUNS = 500
"""The minimum number of runs for a logarithmic y-axis."""

MARKED_PERCENTILES = ((0.5, "o", "median"), (0.95, "s", "p95"), (0.99, "^", "p99"))
NINES = ((1e-3, "99.9 %"), (1e-4, "99.99 %"), (1e-5, "99.999 %"), (1e-6, "99.9999 %"))
"""The availability levels that are marked, as (unavailability, label)."""


class DowntimeSample(NamedTuple):
    """The downtime of finished runs.

    Attributes:
        minutes: the sorted downtime of the runs, by design (and profile, if there are several).
        period: the word for one run, "year" or "run".
        length_min: the length of one run.
        bad_years: the p95 of each design, if the runs do not give its interval.
    """

    minutes: dict[str, Floats]
    period: str
    length_min: float
    bad_years: Mapping[str, Interval] = MappingProxyType({})


def collect_downtime(
    estimates: AnnualEstimates, summaries: Sequence[DesignSummary]
) -> DowntimeSample:
    """Return the downtime of some points, each of which has finished runs."""
    named = dict(zip(summary_names(summaries), summaries, strict=True))
    # Rounding residue must not count as a year with downtime.
    minutes = {
        name: estimates.sample_downtime(summary.point).round(9) for name, summary in named.items()
    }
    bad_years = {
        name: s.numbers[WORST_YEAR.number] for name, s in named.items() if minutes[name].size >= 20
    }
    first = summaries[0]
    years = 1.0 if first.period == "year" else first.years / first.runs
    return DowntimeSample(minutes, first.period, years * YEAR_S / 60.0, bad_years)


def plot_exceedance(
    downtime: DowntimeSample, ax: Axes, subtitle: str = "", grow: bool = False
) -> Axes:
    """Draw P(yearly downtime > x) over a logarithmic x-axis; ``grow`` makes room for the legend.

    Years without downtime cannot be shown on that axis, so the legend states their share. The
    median, p95 and p99 are marked if they are positive and the sample is large enough to estimate
    them. The y-axis is logarithmic if there are enough years to resolve the tail.
    """
    with figure_style(em(ax)):
        left, right = _limits(downtime.minutes)
        for number, name in enumerate(downtime.minutes):
            _draw_series(ax, downtime, name, number, left)
        _format_axes(ax, downtime, left, right)
        set_heading(ax, downtime_title(downtime), subtitle)
        add_legend_below(ax, ax.get_legend_handles_labels()[0], columns=2)
        set_footnote(ax)
        if grow:
            ensure_height(ax)
    return ax


def _draw_series(ax: Axes, downtime: DowntimeSample, name: str, number: int, left: float) -> None:
    colour, line = series_style(number)
    minutes, period = downtime.minutes[name], downtime.period
    n = minutes.size
    positive = minutes[minutes > 0]
    zeros = n - positive.size
    p, percentile = (P_BAD_YEAR, "p95") if n >= 20 else (0.5, "median")
    bad_year = downtime.bad_years.get(name) or quantile(minutes, p)
    label = f"{name}: {percentile} {bad_year.text(format_minutes)}"
    if zeros:
        label += f"; no downtime in {format_percent(zeros / n)} of the {period}s"
    # The curve starts at the share of years with any downtime, and drops by 1/n at each year.
    above = (positive.size - np.arange(positive.size + 1)) / n
    ax.step(np.append(left, positive).clip(left), above, where="post", color=colour, linestyle=line,
            linewidth=0.18 * em(ax), label=label)  # fmt: skip
    for p, marker, _ in MARKED_PERCENTILES:
        value = quantile(minutes, p).estimate
        if value > 0 and _is_resolved(p, n):
            ax.plot(value, 1 - p, marker, color=colour, markersize=0.8 * em(ax),
                    markeredgecolor="white", markeredgewidth=0.1 * em(ax), zorder=5)  # fmt: skip


def _is_resolved(p: float, n: int) -> bool:
    """Return whether ``n`` runs are enough to estimate quantile ``p`` and show it on the y-axis."""
    return n * (1 - p) >= 1 and (p <= P_BAD_YEAR or n >= _LOG_FROM_RUNS)


def _limits(series: dict[str, Floats]) -> tuple[float, float]:
    """Return the x-limits. The axis extends below a second only to show a median."""
    samples = [minutes[minutes > 0] for minutes in series.values() if minutes.any()]
    if not samples:
        return 0.1, 100.0
    floor = min(1 / 60, *(float(np.median(sample)) for sample in samples))
    positive = np.concatenate(samples)
    return max(floor, float(positive.min())) / 1.5, float(positive.max()) * 1.6


def _format_axes(ax: Axes, downtime: DowntimeSample, left: float, right: float) -> None:
    largest_n = max(minutes.size for minutes in downtime.minutes.values())
    ax.set_xscale("log")
    ax.set_xlim(left, right)
    set_log_ticks(ax.xaxis, unit_s=60)
    ax.set_ylim(0, 1.03)
    if largest_n >= _LOG_FROM_RUNS:
        ax.set_ylim(0.7 / largest_n, 1.3)
        ax.set_yscale("log")
        set_log_ticks(ax.yaxis)
    ax.yaxis.set_major_formatter(lambda share, _: format_percent(share))
    ax.set_xlabel(f"downtime in a {downtime.period}")
    ax.set_ylabel(f"{downtime.period}s with more downtime")
    ax.grid(True, which="major")
    _draw_guides(ax, downtime.length_min, largest_n)


def _draw_guides(ax: Axes, length_min: float, largest_n: int) -> None:
    """Label the marked percentiles on the right edge, and the availability levels along the top."""
    for p, marker, name in MARKED_PERCENTILES:
        if _is_resolved(p, largest_n):
            ax.axhline(1 - p, color=MUTED, linewidth=0.8, linestyle=":", zorder=1)
            symbol = {"o": "●", "s": "■", "^": "▲"}[marker]
            ax.annotate(f"{symbol} {name}", (1.005, 1 - p), xycoords=("axes fraction", "data"),
                        va="center", fontsize="small", annotation_clip=False)  # fmt: skip
    apply_layout(ax)
    left, right = ax.get_xlim()
    levels = {
        share * length_min: text for share, text in NINES if left < share * length_min < right
    }
    decade_px = ax.bbox.width / np.log10(right / left) - 2 * space_px(ax)
    suffix = " uptime" if text_width_px("99.9999 % uptime", ax) < decade_px else ""
    step = ceil(text_width_px("99.9999 %", ax) / max(decade_px, 1))
    for minutes, text in [*levels.items()][::step]:
        ax.axvline(minutes, color=MUTED, linewidth=0.8, linestyle=":", zorder=1)
        ax.annotate(text + suffix, (minutes, 1.01), xycoords=("data", "axes fraction"), ha="center",
                    va="bottom", fontsize="small", color=SECONDARY_TEXT)  # fmt: skip


def downtime_title(downtime: DowntimeSample) -> str:
    """Return a title with the p95 downtime of the worst and the best design.

    With fewer than 20 years, the median is used instead.
    """
    p = P_BAD_YEAR if min(minutes.size for minutes in downtime.minutes.values()) >= 20 else 0.5
    percentiles = {
        name: (downtime.bad_years.get(name) or quantile(minutes, p)).estimate
        for name, minutes in downtime.minutes.items()
    }
    prefix = (
        f"1 {downtime.period} in 20 has"
        if p == P_BAD_YEAR
        else f"Half of the {downtime.period}s have"
    )
    *better, worst = sorted(percentiles, key=percentiles.__getitem__)
    most, least = format_minutes(percentiles[worst]), format_minutes(min(percentiles.values()))
    title = f"{prefix} more than {most} of downtime"
    if not better:
        return f"{title} with {worst}"
    if least == most:
        return f"{title} in each case"
    return f"{title} with {worst}, {least} with {better[0]}"
