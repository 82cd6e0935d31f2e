"""The tables of ``sweep --all``: each point's metrics, and their paired differences."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from math import isclose
from typing import Final

lazy from rich.table import Table

from sengu.experiments.display.number_table import fit_number_table, stacked_cell
from sengu.experiments.estimate.analysis.sweep.labels import (
    HYPOTHETICAL,
    format_values,
    quote_label,
)
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_LIMIT,
    FAILOVER_OUTAGE,
    LOAD_METRICS,
    MEASURED_METRICS,
    TRIAL_METRICS,
    define_metrics,
    name_with_unit,
    to_display,
)
from sengu.experiments.phrases import join_words
from sengu.experiments.results.estimate_text import is_unseen, write_probability
from sengu.experiments.results.metrics import HARM, SPLIT_BRAIN_RISK, WORST_YEAR, Metric
from sengu.experiments.results.scale import Scale
from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints

MAIN_METRICS: Final = (*HARM, SPLIT_BRAIN_RISK)
"""The metrics that have a column whether or not they change."""


def _list_compared(sweep: SweptPoints) -> list[DesignSummary]:
    """Return the points that are not their own reference."""
    return [point for point in sweep.summaries if point is not sweep.references[point.design]]


def _has_material_change(sweep: SweptPoints, metrics: Sequence[Metric]) -> bool:
    """Return whether some point differs from the reference enough to matter, in any metric."""
    for metric in metrics:
        for point in _list_compared(sweep):
            change = sweep.compare(metric, sweep.references[point.design], point)
            if change and change.matters:
                return True
    return False


def choose_columns(sweep: SweptPoints, asked: Sequence[Metric] = ()) -> list[Metric]:
    """Return the metrics that some point has an estimate of, in the order of the columns.

    The main metrics come first, then those that were ``asked`` for, then the others. The load has
    a table of its own, so it is a column only on request, at the end.
    """
    candidates = [*asked, *sweep.store_metrics]
    if sweep.varies_distribution:
        candidates.append(WORST_YEAR)
    if sweep.outages and len(sweep.outages.seconds) < len(sweep.summaries):
        candidates.append(FAILOVER_OUTAGE)  # Some point does not recover.
    candidates.extend(MEASURED_METRICS)

    columns = list(MAIN_METRICS)
    for metric in candidates:
        if metric not in columns and metric not in LOAD_METRICS:
            columns.append(metric)
    columns.extend(metric for metric in asked if metric in LOAD_METRICS)

    return [
        metric for metric in columns if any(point.estimate(metric) for point in sweep.summaries)
    ]


def render_levels(sweep: SweptPoints, metrics: Sequence[Metric], title: str) -> Table:
    """Return a table of each point's estimates, with their confidence intervals."""
    notes = define_metrics(sweep, metrics)
    return _render(sweep, sweep.summaries, metrics, _format_level, title, notes)


def render_differences(sweep: SweptPoints, metrics: Sequence[Metric]) -> Table:
    """Return each other point's differences from the current one, or else from the first."""
    reference = sweep.find_reference(sweep.summaries)
    rates = sweep.read_rates(reference)
    values = {
        name: text for name, text in sweep.labels[reference.design].items() if name not in rates
    }

    # The first metric always has a column; the others only if they are not 0 throughout.
    columns = list(metrics[:1])
    columns.extend(metric for metric in metrics[1:] if _is_seen(sweep, metric))

    notes = []
    if _has_material_change(sweep, columns):
        notes.append("(!) Significant, and large enough to matter.")
    for name in values:
        if name not in sweep.current:
            notes.append(f"The current {name} is another value or unset, so the first is used.")

    title = f"Paired difference from {format_values(values)}"
    if rates:
        title += f" with the same {join_words(list(rates))}"
    format_cell = partial(_format_difference, sweep)
    return _render(sweep, _list_compared(sweep), columns, format_cell, title, notes)


def _is_seen(sweep: SweptPoints, metric: Metric) -> bool:
    """Return whether a metric's estimate is not 0 at some point."""
    return any(float(point.estimate(metric) or 0.0) for point in sweep.summaries)


def _render(
    sweep: SweptPoints,
    points: Sequence[DesignSummary],
    metrics: Sequence[Metric],
    format_cell: Callable[[DesignSummary, Metric, Scale, int], str],
    title: str,
    notes: Sequence[str],
) -> Table:
    """Return a table with a row for each point, and a column for each metric."""
    scales = {metric: sweep.fit_scale(metric) for metric in metrics}
    headings = [name_with_unit(metric, scale.unit) for metric, scale in scales.items()]
    labels = _label_rows(sweep, points)

    def build_rows(width: int) -> list[list[str]]:
        rows = []
        for point in points:
            cells = [format_cell(point, metric, scale, width) for metric, scale in scales.items()]
            rows.append(cells)
        return rows

    return fit_number_table(title, labels, headings, build_rows, notes, complete=True)


def _label_rows(sweep: SweptPoints, points: Sequence[DesignSummary]) -> list[str]:
    """Return the first column with its heading: the swept values, or else the points' names."""
    values_by_point = [sweep.labels[point.design] for point in points]
    parameters = list(values_by_point[0])
    share_parameters = all(list(values) == parameters for values in values_by_point)
    if not parameters or not share_parameters:
        return ["", *(point.design for point in points)]

    labels = [",\n".join(parameters)]
    for point, values in zip(points, values_by_point, strict=True):
        label = ", ".join(map(quote_label, values.values()))
        if not sweep.hypothetical_values.isdisjoint(values.items()):
            label += f" ({HYPOTHETICAL})"
        labels.append(f"{label} (current)" if point.swept_values == sweep.current else label)
    return labels


def format_missing(metric: Metric) -> str:
    """Return the cell of a point without an estimate."""
    return f"over {FAILOVER_LIMIT}" if metric in TRIAL_METRICS else "-"


def _format_level(point: DesignSummary, metric: Metric, scale: Scale, width: int) -> str:
    """Format a point's estimate above its confidence interval."""
    value = point.estimate(metric)
    if value is None:
        return format_missing(metric)

    value = to_display(value, metric)
    magnitude = value.estimate or value.high or 0.0
    format_number = scale.refine(magnitude).number
    if metric.total == SPLIT_BRAIN_RISK and is_unseen(value):
        return write_probability(value, format_number).join("\n")
    return stacked_cell(value, format_number, width=width)


def _format_difference(
    sweep: SweptPoints,
    point: DesignSummary,
    metric: Metric,
    scale: Scale,
    width: int,
) -> str:
    """Format a point's signed difference from the reference above its confidence interval."""
    change = sweep.compare(metric, sweep.references[point.design], point)
    if change is None:
        return "-"
    if isclose(change.before.estimate, change.after.estimate):
        return "0"

    difference = replace(to_display(change.difference, metric), p_any_high=None)
    numbers = (difference.low, difference.estimate, difference.high)
    magnitude = max(abs(number or 0.0) for number in numbers)
    format_number = partial(scale.refine(magnitude).number, sign="+")
    mark = " (!)" if change.matters else ""
    return stacked_cell(difference, format_number, mark, width)
