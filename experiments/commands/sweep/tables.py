"""The tables of ``sweep --all``: each point's metrics, and their paired differences."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from math import isclose
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.estimate_text import is_unseen, write_probability
from sengu.experiments.results.metrics import HARM, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.number_table import fit_number_table, stacked_cell
from sengu.experiments.results.scale import Scale
from sengu.experiments.study.analysis.sweep import swept_values
from sengu.experiments.study.analysis.sweep_metrics import (
    FAILOVER_LIMIT,
    FAILOVER_OUTAGE,
    LOAD_METRICS,
    MEASURED_METRICS,
    define_metrics,
    describe_slow_trials,
    name_with_unit,
    to_display,
)

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import SweptPoints

MAIN_METRICS: Final = (*HARM, SPLIT_BRAIN_RISK)
"""The metrics that have a column whether or not they change."""


def _list_changing_metrics(sweep: SweptPoints, metrics: Sequence[Metric]) -> list[Metric]:
    """Return the metrics in which some point differs from the current one enough to matter."""
    reference = sweep.find_reference(sweep.summaries)
    others = [point for point in sweep.summaries if point is not reference]
    return [
        metric
        for metric in metrics
        if any((c := sweep.compare(metric, reference, point)) and c.matters for point in others)
    ]


def choose_columns(sweep: SweptPoints, asked: Sequence[Metric] = ()) -> list[Metric]:
    """Return all measured metrics, the main ones first; the load has a table of its own."""
    others = [*MEASURED_METRICS]
    if sweep.outages and len(sweep.outages.seconds) < len(sweep.summaries):
        others.insert(0, FAILOVER_OUTAGE)  # Some point does not recover.
    wanted = dict.fromkeys((*asked, *others))
    extra = [metric for metric in wanted if metric not in (*MAIN_METRICS, *LOAD_METRICS)]
    loads = [metric for metric in asked if metric in LOAD_METRICS]
    columns = *MAIN_METRICS, *extra, *loads
    return [m for m in columns if any(point.estimate(m.number) for point in sweep.summaries)]


def render_levels(sweep: SweptPoints, metrics: Sequence[Metric], title: str) -> Table:
    """Return a row for each point."""
    notes = define_metrics(sweep, metrics)
    if FAILOVER_OUTAGE in metrics:
        notes += describe_slow_trials(sweep)
    return _render(sweep, sweep.summaries, metrics, _format_level, title, notes)


def render_differences(sweep: SweptPoints, metrics: Sequence[Metric]) -> Table:
    """Return each other point's differences from the current one, or else from the first."""
    reference = sweep.find_reference(sweep.summaries)
    others = [point for point in sweep.summaries if point is not reference]
    columns = [*metrics[:1], *(metric for metric in metrics[1:] if _is_seen(sweep, metric))]
    notes = []
    if _list_changing_metrics(sweep, columns):
        notes.append("(!) Significant, and large enough to matter.")
    for name in swept_values(reference.design):
        if name not in sweep.current:
            notes.append(f"The current {name} is not among the values, so the first is used.")
    title = f"Paired difference from {reference.design}"
    cell = partial(_format_difference, sweep, reference)
    return _render(sweep, others, columns, cell, title, notes)


def _is_seen(sweep: SweptPoints, metric: Metric) -> bool:
    """Return whether any point has some of a metric."""
    return any(float(point.estimate(metric.number) or 0.0) for point in sweep.summaries)


def _render(
    sweep: SweptPoints,
    points: Sequence[DesignSummary],
    metrics: Sequence[Metric],
    cell: Callable[[DesignSummary, Metric, Scale, int], str],
    title: str,
    notes: Sequence[str],
) -> Table:
    scales = {metric: sweep.fit_scale(metric) for metric in metrics}
    headings = [name_with_unit(metric, scale.unit) for metric, scale in scales.items()]
    values = [swept_values(point.design) for point in points]
    names = ["", *(point.design for point in points)]
    if values[0] and len({tuple(point) for point in values}) == 1:
        names = [",\n".join(values[0])]
        for point_values in values:
            label = ", ".join(point_values.values())
            names.append(f"{label} (current)" if point_values == sweep.current else label)

    def build_rows(width: int) -> list[list[str]]:
        return [[cell(point, *column, width) for column in scales.items()] for point in points]

    return fit_number_table(title, names, headings, build_rows, notes, complete=True)


def format_missing(metric: Metric) -> str:
    """Return the cell of a point without an estimate."""
    return f"over {FAILOVER_LIMIT}" if metric == FAILOVER_OUTAGE else "-"


def _format_level(point: DesignSummary, metric: Metric, scale: Scale, width: int) -> str:
    if (value := point.estimate(metric.number)) is None:
        return format_missing(metric)
    value = to_display(value, metric)
    number = scale.refine(value.estimate or value.high or 0.0).number
    if metric.total == SPLIT_BRAIN_RISK and is_unseen(value):
        return write_probability(value, number).join("\n")
    return stacked_cell(value, number, width=width)


def _format_difference(
    sweep: SweptPoints,
    reference: DesignSummary,
    point: DesignSummary,
    metric: Metric,
    scale: Scale,
    width: int,
) -> str:
    if (change := sweep.compare(metric, reference, point)) is None:
        return "-"
    if isclose(change.before.estimate, change.after.estimate):
        return "0"
    gap = replace(to_display(change.difference, metric), p_any_high=None)
    largest = max(abs(end or 0.0) for end in (gap.low, gap.estimate, gap.high))
    number = partial(scale.refine(largest).number, sign="+")
    return stacked_cell(gap, number, " (!)" if change.matters else "", width)
