"""Plot the complementary distribution (CCDF) of yearly downtime, one line per design."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from math import ceil
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from sengu.experiments.figures.labels import (
    NO_SAMPLE,
    SECONDARY_TEXT,
    SampleText,
    add_legend_below,
    apply_layout,
    choose_title,
    ensure_height,
    set_footnote,
    set_heading,
    set_log_ticks,
    space_px,
    summary_names,
    text_width_px,
)
from sengu.experiments.figures.palette import DOWN, MUTED
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.size import em, is_narrow
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR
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
    downtime: DowntimeSample, ax: Axes, sample: SampleText = NO_SAMPLE, grow: bool = False
) -> Axes:
    """Draw P(yearly downtime > x) over a logarithmic x-axis; ``grow`` makes room for the legend.

    Years without downtime cannot be shown on that axis, so the legend states their share. The
    median, p95 and p99 are marked if they are positive and the sample is large enough to estimate
    them. The y-axis is logarithmic if there are enough years to resolve the tail.
    """
    bad_years = _estimate_bad_years(downtime)
    unit = PanelUnit.fit(DOWNTIME, (value.estimate for value in bad_years.values()))
    with figure_style(em(ax)):
        left, right = _limits(downtime.minutes)
        for number, name in enumerate(downtime.minutes):
            label = _describe_series(downtime, name, bad_years[name], unit)
            _draw_series(ax, downtime, name, number, left, label)
        _format_axes(ax, downtime, left, right, unit)
        set_heading(ax, _compose_title(downtime, bad_years, unit), sample.condition)
        add_legend_below(ax, ax.get_legend_handles_labels()[0], columns=2)
        set_footnote(ax, sample.size)
        if grow:
            ensure_height(ax)
        _label_directly(ax, downtime, unit)
    return ax


def _has_bad_year(downtime: DowntimeSample) -> bool:
    """Return whether every design has enough runs for a p95; otherwise, the median is quoted."""
    return min(minutes.size for minutes in downtime.minutes.values()) >= 20


def _estimate_bad_years(downtime: DowntimeSample) -> dict[str, Interval]:
    if not _has_bad_year(downtime):
        return {name: quantile(minutes, 0.5) for name, minutes in downtime.minutes.items()}
    return {
        name: downtime.bad_years.get(name) or quantile(minutes, P_BAD_YEAR)
        for name, minutes in downtime.minutes.items()
    }


def _describe_series(
    downtime: DowntimeSample, name: str, bad_year: Interval, unit: PanelUnit
) -> str:
    percentile = "p95" if _has_bad_year(downtime) else "median"
    label = f"{name}: {percentile} {bad_year.text(unit.text)}"
    if calm_share := float(np.mean(downtime.minutes[name] == 0)):
        label += f"; no downtime in {format_percent(calm_share)} of the {downtime.period}s"
    return label


def _label_directly(ax: Axes, downtime: DowntimeSample, unit: PanelUnit) -> None:
    """Write the percentiles of one design, or the names of two, beside their markers."""
    medians = {name: quantile(minutes, 0.5).estimate for name, minutes in downtime.minutes.items()}
    if len(medians) == 1:
        ((name, minutes),) = downtime.minutes.items()
        for p, _, percentile in MARKED_PERCENTILES:
            value = quantile(minutes, p).estimate
            if p == P_BAD_YEAR and name in downtime.bad_years:
                value = downtime.bad_years[name].estimate
            if value > 0 and _is_resolved(p, minutes.size):
                _label_marker(ax, f"{percentile}: {unit.text(value)}", (value, 1 - p), DOWN, 1)
    elif len(medians) == 2 and all(medians.values()):
        for number, (name, median) in enumerate(medians.items()):
            side = 1 if name == max(medians, key=medians.__getitem__) else -1
            _label_marker(ax, name, (median, 0.5), series_style(number)[0], side)


def _label_marker(ax: Axes, text: str, point: tuple[float, float], colour: str, side: int) -> None:
    """Write above and right of a falling curve (side 1), or below and left; only if it fits."""
    offset = (0.7 * side * em(ax), 0.2 * side * em(ax))
    ha, va = ("left", "bottom") if side > 0 else ("right", "top")
    label = ax.annotate(text, point, offset, textcoords="offset points", ha=ha, va=va,
                        color=colour, weight="bold", in_layout=False)  # fmt: skip
    box = label.get_window_extent()
    others = [other.get_window_extent() for other in ax.texts if other is not label]
    if box.x0 < ax.bbox.x0 or box.x1 > ax.bbox.x1 or box.count_overlaps(others):
        label.remove()


def _draw_series(
    ax: Axes, downtime: DowntimeSample, name: str, number: int, left: float, label: str
) -> None:
    colour, line = series_style(number)
    if len(downtime.minutes) == 1:
        colour = DOWN
    minutes = downtime.minutes[name]
    n = minutes.size
    positive = minutes[minutes > 0]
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
    return max(floor, float(positive.min())) / 1.5, float(positive.max()) * 2.0


def _format_axes(
    ax: Axes, downtime: DowntimeSample, left: float, right: float, unit: PanelUnit
) -> None:
    largest_n = max(minutes.size for minutes in downtime.minutes.values())
    ax.set_xscale("log")
    ax.set_xlim(left, right)
    unit.set_ticks(ax.xaxis)
    ax.set_ylim(0, 1.03)
    if largest_n >= _LOG_FROM_RUNS:
        ax.set_ylim(0.7 / largest_n, 1.3)
        ax.set_yscale("log")
        set_log_ticks(ax.yaxis)
    ax.yaxis.set_major_formatter(lambda share, _: format_percent(share))
    ax.set_xlabel(unit.add_unit(f"Downtime in a {downtime.period}"))
    ax.set_ylabel(f"Share of {downtime.period}s with more downtime")
    ax.grid(True, which="major")
    _draw_guides(
        ax, downtime.length_min, largest_n, has_key=len(downtime.minutes) > 1 or is_narrow(ax)
    )


def _draw_guides(ax: Axes, length_min: float, largest_n: int, *, has_key: bool) -> None:
    """Label the marked percentiles on the right edge, and the availability levels along the top."""
    for p, marker, name in MARKED_PERCENTILES:
        if _is_resolved(p, largest_n):
            ax.axhline(1 - p, color=MUTED, linewidth=0.8, linestyle=":", zorder=1)
            if not has_key:
                continue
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


def _compose_title(
    downtime: DowntimeSample, bad_years: Mapping[str, Interval], unit: PanelUnit
) -> str:
    """Give the p95 downtime of the worst and the best design, or the median if runs are few."""
    period = downtime.period
    subject = f"1 {period} in 20 has" if _has_bad_year(downtime) else f"Half of the {period}s have"
    ranked = sorted(bad_years, key=lambda name: bad_years[name].estimate)
    best, worst = ranked[0], ranked[-1]
    least = bad_years[best].estimate
    most = bad_years[worst].estimate

    description = f"Downtime in good and bad {period}s"
    if not most:
        return description
    claim = f"{subject} more than {unit.text(most)} of downtime"
    if unit.text(least) == unit.text(most):
        return choose_title(claim, description)
    return choose_title(
        f"{subject} over {unit.text(most)} down with {worst}, {unit.number(least)} with {best}",
        f"{subject} over {unit.range(least, most)} of downtime, depending on the case",
        description,
    )
