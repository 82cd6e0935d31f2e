"""Plot the complementary distribution (CCDF) of yearly downtime, one line per design."""

from collections.abc import Mapping, Sequence
from math import ceil
from typing import NamedTuple

import numpy as np
from matplotlib.lines import Line2D
lazy from matplotlib.axes import Axes

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.figures.labels import (
    SECONDARY_TEXT,
    add_legend_below,
    apply_layout,
    choose_title,
    ensure_height,
    set_footnote,
    set_heading,
    summary_names,
)
from sengu.experiments.figures.palette import DOWN, MUTED
from sengu.experiments.figures.panel_unit import PanelUnit
from sengu.experiments.figures.point_names import add_warning
from sengu.experiments.figures.sample_text import NO_SAMPLE, SampleText
from sengu.experiments.figures.size import em, is_narrow
from sengu.experiments.figures.style import figure_style, series_style
from sengu.experiments.figures.text_size import space_px, text_width_px
from sengu.experiments.figures.ticks import set_log_ticks
from sengu.experiments.phrases import lowercase_first
from sengu.experiments.results.formatting import format_percent
from sengu.experiments.results.metrics import DOWNTIME, WORST_YEAR
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.quantiles import quantile
from sengu.experiments.results.summary import DesignSummary
from sengu.sim.clock import YEAR_S
lazy from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates

P_BAD_YEAR = 0.95
"""The percentile that defines a bad year."""

_LOG_FROM_RUNS = 500
"""The minimum number of runs for a logarithmic y-axis."""

_P95_FROM_RUNS = 20
"""The minimum number of runs for a p95, which one run in twenty exceeds."""

_VISIBLE_FACTOR = 1.25
"""Heuristic: two medians that differ by this factor are visibly apart on the logarithmic axis."""


class Percentile(NamedTuple):
    """A marked percentile: its matplotlib ``marker``, and the same shape as a text ``symbol``."""

    p: float
    name: str
    marker: str
    symbol: str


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
        fatal: the designs that leave users down when some host dies.
    """

    minutes: dict[str, Floats]
    period: str
    length_min: float
    bad_years: Mapping[str, Interval] = frozendict()
    fatal: Sequence[str] = ()


def collect_downtime(
    estimates: AnnualEstimates, summaries: Sequence[DesignSummary]
) -> DowntimeSample:
    """Return the downtime of each run of the summarised designs, which must have finished runs."""
    by_name = dict(zip(summary_names(summaries), summaries, strict=True))
    minutes = {}
    bad_years = {}
    for name, summary in by_name.items():
        # Rounding residue must not count as a year with downtime.
        minutes[name] = estimates.sample_downtime(summary.point).round(9)
        if minutes[name].size >= _P95_FROM_RUNS:
            bad_years[name] = summary.numbers[WORST_YEAR.number]

    first = summaries[0]
    years_per_run = 1.0 if first.period == "year" else first.years / first.runs
    return DowntimeSample(
        minutes=minutes,
        period=first.period,
        length_min=years_per_run * YEAR_S / 60.0,
        bad_years=bad_years,
    )


def plot_exceedance(
    downtime: DowntimeSample, ax: Axes, sample: SampleText = NO_SAMPLE, grow: bool = False
) -> Axes:
    """Draw P(yearly downtime > x) over a logarithmic x-axis; ``grow`` makes room for the legend.

    Years without downtime cannot be shown on that axis, so the legend states their share. The
    median, p95 and p99 are marked if they are positive and the sample is large enough to estimate
    them. The y-axis is logarithmic if there are enough years to resolve the tail.
    """
    quoted = _estimate_quoted_percentiles(downtime)
    unit = PanelUnit.fit(DOWNTIME, (value.estimate for value in quoted.values()))

    with figure_style(em(ax)):
        left, right = _choose_x_limits(downtime.minutes)
        curves = []
        for number, name in enumerate(downtime.minutes):
            label = _describe_series(downtime, name, quoted[name], unit)
            curves.append(_draw_series(ax, downtime, name, number, left, label))
        _format_axes(ax, downtime, left, right, unit)

        set_heading(ax, _compose_title(downtime, quoted, unit), sample.condition)
        add_legend_below(ax, curves, columns=2)
        set_footnote(ax, sample.size)

        if grow:
            ensure_height(ax)
        _label_directly(ax, downtime, unit)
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


def _describe_series(downtime: DowntimeSample, name: str, quoted: Interval, unit: PanelUnit) -> str:
    """Return the legend entry of a design."""
    percentile = "p95" if _has_p95(downtime) else "median"
    label = f"{name}: {percentile} {quoted.text(unit.text)}"

    zero_share = float(np.mean(downtime.minutes[name] == 0))
    if zero_share:
        label += f"; no downtime in {format_percent(zero_share)} of the {downtime.period}s"
    return label


def _label_directly(ax: Axes, downtime: DowntimeSample, unit: PanelUnit) -> None:
    """Write the percentiles of one design, or the names of two, beside their markers."""
    medians = {name: quantile(minutes, 0.5).estimate for name, minutes in downtime.minutes.items()}

    if len(medians) == 1:
        (name,) = medians
        minutes = downtime.minutes[name]
        for percentile in MARKED_PERCENTILES:
            value = quantile(minutes, percentile.p).estimate
            if percentile.p == P_BAD_YEAR and name in downtime.bad_years:
                value = downtime.bad_years[name].estimate
            if value > 0 and _is_resolved(percentile.p, minutes.size):
                text = f"{percentile.name}: {unit.text(value)}"
                _label_marker(ax, text, (value, 1 - percentile.p), DOWN, is_above=True)

    elif len(medians) == 2 and all(medians.values()):
        rightmost = max(medians, key=lambda name: medians[name])
        for number, (name, median) in enumerate(medians.items()):
            colour, _ = series_style(number)
            _label_marker(ax, name, (median, 0.5), colour, is_above=name == rightmost)


def _label_marker(
    ax: Axes, text: str, point: tuple[float, float], colour: str, *, is_above: bool
) -> None:
    """Label a point of a falling curve, above and right of it or below and left, if that fits."""
    direction = 1 if is_above else -1
    label = ax.annotate(
        text,
        point,
        xytext=(0.7 * direction * em(ax), 0.2 * direction * em(ax)),
        textcoords="offset points",
        ha="left" if is_above else "right",
        va="bottom" if is_above else "top",
        color=colour,
        weight="bold",
        in_layout=False,
    )

    box = label.get_window_extent()
    other_boxes = [other.get_window_extent() for other in ax.texts if other is not label]
    is_outside = box.x0 < ax.bbox.x0 or box.x1 > ax.bbox.x1
    if is_outside or box.count_overlaps(other_boxes):
        label.remove()


def _draw_series(
    ax: Axes, downtime: DowntimeSample, name: str, number: int, left: float, label: str
) -> Line2D:
    """Draw and return the curve of one design from x = ``left``, and mark its percentiles."""
    colour, line_style = series_style(number)
    if len(downtime.minutes) == 1:
        colour = DOWN

    # The curve starts at the share of years with any downtime, and drops at each of those years.
    minutes = downtime.minutes[name]
    positive = minutes[minutes > 0]
    xs = np.append(left, positive).clip(left)
    years_above = positive.size - np.arange(positive.size + 1)
    (curve,) = ax.step(
        xs,
        years_above / minutes.size,
        where="post",
        color=colour,
        linestyle=line_style,
        linewidth=0.18 * em(ax),
        label=label,
    )

    for percentile in MARKED_PERCENTILES:
        value = quantile(minutes, percentile.p).estimate
        if value > 0 and _is_resolved(percentile.p, minutes.size):
            ax.plot(
                value,
                1 - percentile.p,
                percentile.marker,
                color=colour,
                markersize=0.8 * em(ax),
                markeredgecolor="white",
                markeredgewidth=0.1 * em(ax),
                zorder=5,
            )
    return curve


def _is_resolved(p: float, runs: int) -> bool:
    """Return whether there are enough runs to estimate quantile ``p`` and show it on the y-axis."""
    runs_above = runs * (1 - p)
    is_visible = p <= P_BAD_YEAR or runs >= _LOG_FROM_RUNS
    return runs_above >= 1 and is_visible


def _choose_x_limits(series: dict[str, Floats]) -> tuple[float, float]:
    """Return the x-limits in minutes. The axis extends below a second only to show a median."""
    samples = [minutes[minutes > 0] for minutes in series.values() if minutes.any()]
    if not samples:
        return 0.1, 100.0

    one_second = 1 / 60
    lowest_median = min(float(np.median(sample)) for sample in samples)
    floor = min(one_second, lowest_median)

    positive = np.concatenate(samples)
    shortest = max(floor, float(positive.min()))
    longest = float(positive.max())
    return shortest / 1.5, longest * 2.0


def _format_axes(
    ax: Axes, downtime: DowntimeSample, left: float, right: float, unit: PanelUnit
) -> None:
    ax.set_xscale("log")
    ax.set_xlim(left, right)
    unit.set_ticks(ax.xaxis)

    most_runs = max(minutes.size for minutes in downtime.minutes.values())
    ax.set_ylim(0, 1.03)
    if most_runs >= _LOG_FROM_RUNS:
        ax.set_ylim(0.7 / most_runs, 1.3)
        ax.set_yscale("log")
        set_log_ticks(ax.yaxis)
    ax.yaxis.set_major_formatter(lambda share, _: format_percent(share))

    ax.set_xlabel(unit.add_unit(f"Downtime in a {downtime.period}"))
    ax.set_ylabel(f"Share of {downtime.period}s with more downtime")
    ax.grid(True, which="major")

    _draw_percentile_guides(ax, most_runs, has_key=len(downtime.minutes) > 1 or is_narrow(ax))
    _draw_availability_guides(ax, downtime.length_min)


def _draw_percentile_guides(ax: Axes, runs: int, *, has_key: bool) -> None:
    """Draw a horizontal line at each marked percentile; ``has_key`` names it on the right edge."""
    for percentile in MARKED_PERCENTILES:
        if not _is_resolved(percentile.p, runs):
            continue
        y = 1 - percentile.p
        ax.axhline(y, color=MUTED, linewidth=0.8, linestyle=":", zorder=1)
        if has_key:
            ax.annotate(
                f"{percentile.symbol} {percentile.name}",
                (1.005, y),
                xycoords=("axes fraction", "data"),
                va="center",
                fontsize="small",
                annotation_clip=False,
            )


def _draw_availability_guides(ax: Axes, length_min: float) -> None:
    """Draw a vertical line at the downtime of each level in `NINES`, and name it along the top."""
    apply_layout(ax)
    left, right = ax.get_xlim()
    levels = []
    for unavailability, label in NINES:
        minutes = unavailability * length_min
        if left < minutes < right:
            levels.append((minutes, label))

    # The levels are a decade apart. Labels that are too wide for that are shortened or skipped.
    decade_px = ax.bbox.width / np.log10(right / left) - 2 * space_px(ax)
    suffix = " available" if text_width_px("99.9999 % available", ax) < decade_px else ""
    step = ceil(text_width_px("99.9999 %", ax) / max(decade_px, 1))

    for minutes, label in levels[::step]:
        ax.axvline(minutes, color=MUTED, linewidth=0.8, linestyle=":", zorder=1)
        ax.annotate(
            label + suffix,
            (minutes, 1.01),
            xycoords=("data", "axes fraction"),
            ha="center",
            va="bottom",
            fontsize="small",
            color=SECONDARY_TEXT,
        )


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
    return choose_title(
        add_warning(both, [worst, best], downtime.fatal),
        add_warning(one, [worst], downtime.fatal),
        description,
    )
