"""The one table that a sweep prints by default, with as many metrics as fit."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final

from sengu.experiments.commands.sweep.tables import (
    MAIN_METRICS,
    format_missing,
    is_seen,
    list_changing_metrics,
)
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.number_table import MAX_ROWS_WITH_INTERVALS, compact_table
from sengu.experiments.results.wrapping import count_columns, wrap
from sengu.experiments.spec.phrases import join_words
from sengu.experiments.study.analysis.sweep import group_into_lines, swept_values
from sengu.experiments.study.analysis.sweep_metrics import (
    FAILOVER_OUTAGE,
    define_metrics,
    to_display,
)

if TYPE_CHECKING:
    from rich.table import Table

    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.sweep_changes import SweptPoints

_WIDTH: Final = 80
_GAP: Final = 2
_HEADING_WIDTH: Final = 16
"""The widths for which the columns are chosen, so that every terminal shows the same metrics."""


def format_main_table(sweep: SweptPoints, required: Sequence[Metric]) -> Iterator[Table | str]:
    """Yield the table and its legend. The ``required`` metrics take precedence over the others."""
    name, *others = sweep.names
    unseen = [m for m in MAIN_METRICS if m not in (DOWNTIME, *required) and not is_seen(sweep, m)]
    metrics = _choose_metrics(sweep, required, unseen)
    rows = []
    for line in group_into_lines(sweep.summaries, name):
        if others:
            values = swept_values(line[0].design)
            rows.append([f"with {', '.join(f'{key}={values[key]}' for key in others)}"])
        for point in line:
            rows.append([_label(sweep, point), *(_format_cell(sweep, point, m) for m in metrics)])
    if not _name_labels(sweep):
        yield name
    yield compact_table(
        [_name_labels(sweep), *map(_name_column, metrics)], *rows, text_columns=None
    )
    if legend := " ".join(_describe_columns(sweep, metrics, unseen)):
        yield legend


def has_intervals(sweep: SweptPoints) -> bool:
    """Return whether the table is short enough to show confidence intervals."""
    return len(sweep.summaries) <= MAX_ROWS_WITH_INTERVALS


def _choose_metrics(
    sweep: SweptPoints, required: Sequence[Metric], unseen: Sequence[Metric]
) -> list[Metric]:
    """Return the required metrics, and those of the main and the changing ones that fit."""
    points = sweep.summaries
    labels_width = _GAP + _measure([_label(sweep, point) for point in points])
    width = max(labels_width, len(_name_labels(sweep)))
    changing = list_changing_metrics(sweep)
    main = sorted(MAIN_METRICS, key=lambda metric: metric not in (DOWNTIME, *changing))
    chosen = []
    for metric in dict.fromkeys((*required, *main, *changing)):
        if metric in unseen or not any(point.estimate(metric.number) for point in points):
            continue
        cells = [_format_cell(sweep, point, metric) for point in points]
        width += _GAP + _measure([_name_column(metric), *cells])
        if width <= _WIDTH or metric in (DOWNTIME, *required):
            chosen.append(metric)
    return [metric for metric in dict.fromkeys((*MAIN_METRICS, *chosen)) if metric in chosen]


def _measure(cells: Sequence[str]) -> int:
    return max(count_columns(line) for cell in cells for line in cell.split("\n"))


def _name_labels(sweep: SweptPoints) -> str:
    """Return the first heading; it is empty if the parameter's name needs a line of its own."""
    name = sweep.names[0]
    return name if len(name) <= _HEADING_WIDTH else ""


def _name_column(metric: Metric) -> str:
    name = metric.title if metric.name == metric.number else metric.name or metric.word
    name = name.removeprefix("the ").removeprefix("split-brain ")
    return "\n".join(wrap(name, _HEADING_WIDTH, break_long_words=False))


def _label(sweep: SweptPoints, point: DesignSummary) -> str:
    values = swept_values(point.design)
    label = values[sweep.names[0]]
    if values != sweep.current:
        return label
    return f"{label}\n(current)" if has_intervals(sweep) else f"{label} (current)"


def _format_cell(sweep: SweptPoints, point: DesignSummary, metric: Metric) -> str:
    """Format an estimate above its interval, and mark a difference that matters."""
    value = point.estimate(metric.number)
    if value is None:
        return format_missing(metric)
    value = to_display(value, metric)
    scale = sweep.fit_scale(metric).refine(value.estimate or value.high or 0.0)
    estimate, bounds = value.text_parts(scale.number, f" {scale.unit}".rstrip(), brief=True)
    if metric.total == SPLIT_BRAIN_RISK and not value.events:
        estimate = "none seen"
        bounds = f"at most {scale.number(value.high or 0.0)} %"
    elif value.is_rough:
        estimate += ", rough"
        bounds = bounds.removeprefix("rough").removeprefix(", ")
    reference = sweep.find_reference(sweep.summaries)
    change = None if point is reference else sweep.compare(metric, reference, point)
    if change and change.matters:
        estimate += " *"
    return f"{estimate}\n({bounds})" if bounds and has_intervals(sweep) else estimate


def _describe_columns(
    sweep: SweptPoints, metrics: Sequence[Metric], unseen: Sequence[Metric]
) -> Iterator[str]:
    reference = sweep.find_reference(sweep.summaries)
    if list_changing_metrics(sweep, metrics):
        yield f"* Differs clearly from {reference.design}."
        if missing := [name for name in sweep.names if name not in sweep.current]:
            yield f"The current {join_words(missing, 'or')} is not among the values."
    yield from define_metrics(
        sweep, [m for m in metrics if m.total in (FAILOVER_OUTAGE, SPLIT_BRAIN_RISK)]
    )
    if unseen:
        yield f"None seen: {join_words([_name_event(sweep, metric) for metric in unseen])}."
    omitted = [metric for metric in MAIN_METRICS if metric not in metrics]
    if changing := list_changing_metrics(sweep, omitted):
        yield f"Also affected: {join_words([metric.name for metric in changing])}."


def _name_event(sweep: SweptPoints, metric: Metric) -> str:
    """Name what a metric counts; the risk counts long split brains."""
    if metric != SPLIT_BRAIN_RISK:
        return metric.name
    return f"split brain over {format_seconds(sweep.summaries[0].long_split_brain_s)}"
