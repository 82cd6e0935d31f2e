"""The table that a sweep prints by default. It renders a `SweepRecord`, and decides nothing."""

from collections.abc import Iterator, Sequence
from typing import Final

from rich.table import Table

from sengu.experiments.commands.sweep.tables import format_missing
from sengu.experiments.display.block_table import BlockTable
from sengu.experiments.display.number_table import MAX_ROWS_WITH_INTERVALS
from sengu.experiments.estimate.analysis.sweep.labels import HYPOTHETICAL, format_values
from sengu.experiments.estimate.analysis.sweep.metrics import (
    FAILOVER_OUTAGE,
    OVERLOAD,
    TRIAL_METRICS,
    WRITE_OUTAGE,
    define_metrics,
    describe_slow_trials,
    name_briefly,
)
from sengu.experiments.estimate.analysis.sweep.record import FOUR_HARMS, SweepPoint, SweepRecord
from sengu.experiments.phrases import capitalise_first, join_words
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WORST_YEAR, Metric
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints

_MAX_HEADING: Final = 12
"""Heuristic: a parameter with a longer name stands above the table, and not in its heading."""


def format_main_table(record: SweepRecord, sweep: SweptPoints) -> Iterator[Table | str]:
    """Yield the table, a line for each further metric that matters, and the legend.

    The columns are downtime, the other harms that occurred, the risk of each swept store, the bad
    year if a distribution is swept, and the metrics that the user asked for. A side metric has one
    line below the table instead.
    """
    harms = [metric for metric in FOUR_HARMS if metric == DOWNTIME or record.is_seen(metric)]
    columns = list(harms)
    if SPLIT_BRAIN_RISK in harms:
        columns += record.store_risks
    tails = [WORST_YEAR] if sweep.varies_distribution else []
    for metric in (*tails, *record.asked):
        if record.is_measured(metric) and metric not in columns:
            columns.append(metric)

    side_metrics = []
    for metric in record.metrics:
        if metric in FOUR_HARMS or metric in columns:
            continue
        if record.varies(metric) or (metric in (OVERLOAD, WRITE_OUTAGE) and record.is_seen(metric)):
            side_metrics.append(metric)

    heading = record.settings[0]
    if len(heading) > _MAX_HEADING:
        yield heading
        heading = ""
    headings = [heading] + [name_briefly(metric) for metric in columns]
    yield BlockTable(headings, _list_rows(record, columns), first_block=len(harms))

    for metric in side_metrics:
        yield _format_side_line(record, sweep, metric)
    if legend := " ".join(_describe_table(record, sweep, columns, side_metrics)):
        yield legend


def has_intervals(record: SweepRecord) -> bool:
    """Return whether the table is short enough to show confidence intervals."""
    return len(record.points) <= MAX_ROWS_WITH_INTERVALS


def _group_points(record: SweepRecord) -> dict[str, list[SweepPoint]]:
    """Group the points by the values of all parameters but the first setting."""
    others = [name for name in record.parameters if name != record.settings[0]]
    groups: dict[str, list[SweepPoint]] = {}
    for point in record.points:
        condition = format_values({name: point.values[name] for name in others})
        groups.setdefault(condition, []).append(point)
    return groups


def _list_rows(record: SweepRecord, columns: Sequence[Metric]) -> Iterator[list[str]]:
    formats = [record.format_of(metric) for metric in columns]
    for condition, points in _group_points(record).items():
        if condition:
            rates = {name: points[0].values[name] for name in record.rates}
            is_current = (
                condition == format_values(rates) and rates.items() <= record.current.items()
            )
            remark = " (current)" if is_current else ""
            _, *others = record.read_settings(points[0]).items()
            if not record.hypothetical.isdisjoint(others):
                remark = f" ({HYPOTHETICAL})"
            yield [f"with {condition}{remark}"]
        for point in points:
            cells = [_format_cell(record, point, amounts) for amounts in formats]
            yield [_label_row(record, point), *cells]


def _label_row(record: SweepRecord, point: SweepPoint) -> str:
    setting = record.settings[0]
    parts = [point.values[setting]]
    if record.is_current(point):
        parts.append("(current)")
    if (setting, point.values[setting]) in record.hypothetical:
        parts.append(f"({HYPOTHETICAL})")
    return ("\n" if has_intervals(record) else " ").join(parts)


def _format_cell(record: SweepRecord, point: SweepPoint, amounts: AmountFormat) -> str:
    """Format an estimate above its confidence interval."""
    text = _format_estimate(record, point, amounts, rough_template="{}, rough")
    value = point.estimates.get(amounts.metric)
    if value is None or not has_intervals(record):
        return text

    bounds = amounts.bounds(value)
    return f"{text}\n({bounds})" if bounds else text


def _format_estimate(
    record: SweepRecord, point: SweepPoint, amounts: AmountFormat, *, rough_template: str
) -> str:
    """Format an estimate, with an asterisk if it differs clearly from the reference point's.

    An imprecise estimate is inserted into ``rough_template``.
    """
    metric = amounts.metric
    value = point.estimates.get(metric)
    if value is None:
        text = format_missing(metric)
    else:
        text = str(amounts.estimate(value))
        if value.is_rough and not is_unseen(value):
            text = rough_template.format(text)
    return f"{text} *" if record.is_marked(point, metric) else text


def _format_side_line(record: SweepRecord, sweep: SweptPoints, metric: Metric) -> str:
    """List a metric's values in the order of the table's rows."""
    amounts = record.format_of(metric)
    groups = []
    for points in _group_points(record).values():
        estimates = [
            _format_estimate(record, point, amounts, rough_template="roughly {}")
            for point in points
        ]
        groups.append(", ".join(estimates))

    name = capitalise_first(name_briefly(metric))
    if metric == WRITE_OUTAGE and sweep.outages:
        name += f" of {sweep.outages.store}"
    if metric in TRIAL_METRICS:
        name += f" (median, if {record.dead_host} dies)"
    elif metric.is_per_year and not metric.store:
        name += " a year"
    return f"{name}, by row: {'; '.join(groups)}"


def _describe_table(
    record: SweepRecord,
    sweep: SweptPoints,
    columns: Sequence[Metric],
    side_metrics: Sequence[Metric],
) -> Iterator[str]:
    """Yield the sentences of the legend."""
    shown = [*columns, *side_metrics]
    if any(record.is_marked(point, metric) for point in record.points for metric in shown):
        reference = format_values(record.read_settings(record.reference))
        scope = f" with the same {join_words(record.rates)}" if record.rates else ""
        yield f"* Differs clearly from {reference}{scope}."
        if missing := [name for name in record.parameters if name not in record.current]:
            yield f"The current {join_words(missing, 'or')} is another value or unset."

    yield from define_metrics(sweep, columns)
    if FAILOVER_OUTAGE in shown:
        yield from describe_slow_trials(sweep)

    if unseen := [metric for metric in FOUR_HARMS if metric not in columns]:
        yield f"None seen: {join_words([_name_event(sweep, metric) for metric in unseen])}."


def _name_event(sweep: SweptPoints, metric: Metric) -> str:
    """Name what a metric counts; the risk counts long split brains."""
    if metric != SPLIT_BRAIN_RISK:
        return metric.name
    return f"split brain over {format_seconds(sweep.summaries[0].long_split_brain_s)}"
