"""The headline table as a figure: availability, downtime, split brain and lost writes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.figures.labels import (
    describe_summaries,
    interval_note,
    set_footnote,
    set_heading,
    summary_names,
    wrap_name,
)
from sengu.experiments.figures.metrics_table import collect_intervals
from sengu.experiments.figures.size import em
from sengu.experiments.figures.style import figure_style, harm_colour
from sengu.experiments.figures.text_table import Column, draw_table
from sengu.experiments.results.formatting import format_minutes, format_range
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK
from sengu.experiments.results.wording import choose_formatter, format_probability

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary

_MAX_DESIGN_COLUMNS: Final = 3
"""The maximum number of designs that are shown as columns; more are shown as rows."""

_RISK: Final = SPLIT_BRAIN_RISK.number
_HEADINGS: Final = {
    "uptime": "availability\n(of time)",
    "uptime_nines": "nines",
    "unserved_minutes_per_year": "downtime\na year",
    "unserved_minutes_p95": "downtime in a\nbad {period} (p95)",
    "split_brain_s_per_year": "split brain\na year",
    _RISK: "split-brain\nrisk",
    "writes_lost_per_year": "lost writes\na year",
}


def plot_nines(
    summaries: Sequence[DesignSummary],
    ax: Axes,
    *,
    title: str = "",
    seed: int | None = None,
    grow: bool = False,
) -> Axes:
    """Draw the table, with the confidence interval below each estimate.

    Args:
        summaries: one summary for each design and profile.
        ax: the axes to draw on, which are also returned. Their frame and ticks are hidden.
        title: the title; by default it states the range of the downtime.
        seed: the seed of the study, for the subtitle.
        grow: fit the figure to the table.

    Raises:
        NotDrawable: if a metric is missing.
    """
    # Only six metrics fit into a document, and the nines repeat the availability.
    omitted = "uptime_nines" if _has_risk(summaries) else _RISK
    metrics = [metric for metric in _HEADINGS if metric != omitted]
    values = {metric: collect_intervals(summaries, metric) for metric in metrics}
    headings = [_HEADINGS[metric].format(period=summaries[0].period) for metric in metrics]
    cells = [[_format_cell(metric, value) for value in values[metric]] for metric in metrics]
    bars = [_scale_bars(metric, [*map(float, values[metric])]) for metric in metrics]
    names = summary_names(summaries)
    if len(names) <= _MAX_DESIGN_COLUMNS:
        names, headings = headings, [wrap_name(name, ax) for name in names]
        cells = [[*column] for column in zip(*cells, strict=True)]
        bars = [[*column] for column in zip(*bars, strict=True)]
    columns = [Column(*column) for column in zip(headings, cells, bars, strict=True)]
    with figure_style(em(ax)):
        ax.set_axis_off()
        set_heading(ax, title or _describe_downtime(summaries), describe_summaries(summaries, seed))
        all_values = [value for column in values.values() for value in column]
        bar_note = " Bars: relative to the worst design." * (len(summaries) > 1)
        set_footnote(ax, interval_note("Below each estimate", all_values) + bar_note)
        draw_table(ax, names, columns, grow=grow)
    return ax


def _has_risk(summaries: Sequence[DesignSummary]) -> bool:
    """Return whether each design has an estimate of the split-brain risk, and one is above 0."""
    risks = [summary.estimate(_RISK) for summary in summaries]
    return None not in risks and any(risk.estimate for risk in risks if risk is not None)


def _format_cell(metric: str, value: Interval) -> tuple[str, str]:
    """Return an estimate, and the interval that goes below it."""
    if metric != _RISK:
        return value.text_parts(choose_formatter(metric), brief=True)
    estimate, _, interval = format_probability(value, gap="\n").partition("\n")
    return estimate, interval.strip("()")


def _scale_bars(metric: str, estimates: Sequence[float]) -> list[tuple[str, float]]:
    """Return bars relative to the worst design; availability and a single design have none."""
    worst = max(estimates) if len(estimates) > 1 and not metric.startswith("uptime") else 0.0
    return [(harm_colour(metric), worst and estimate / worst) for estimate in estimates]


def _describe_downtime(summaries: Sequence[DesignSummary]) -> str:
    """Describe the downtime of a single design, or the range of downtime over several designs."""
    downtimes = collect_intervals(summaries, DOWNTIME.number)
    if any(value.needed for value in downtimes):
        return f"Too few {summaries[0].period}s to estimate the downtime"
    estimates = [value.estimate for value in downtimes]
    if not any(estimates):
        return "No downtime was seen"
    roughly = "roughly " * any(value.thin for value in downtimes)
    amount = f"{roughly}{format_range(min(estimates), max(estimates), format_minutes)} a year"
    if len(summaries) == 1:
        return f"{summaries[0].design} is down {amount}"
    if len({summary.profile for summary in summaries}) > 1:
        return f"Downtime is {amount}, depending on design and profile"
    return f"The designs are down {amount}; none is clearly the best"
