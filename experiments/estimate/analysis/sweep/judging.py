"""Decide what a sweep shows: compare the points with the reference."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from sengu.experiments.estimate.analysis.sweep.metrics import (
    SIDE_METRICS,
    TRIAL_METRICS,
)
from sengu.experiments.estimate.analysis.sweep.record import (
    FOUR_HARMS,
    Direction,
    PointPair,
    Shift,
    SweepLine,
    SweepPoint,
    SweepRecord,
)
from sengu.experiments.results.metrics import WORST_YEAR, Metric
from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.estimate.analysis.sweep.changes import MetricChange, SweptPoints

_Points = Mapping[str, SweepPoint]
"""The points of a sweep, by name."""


def judge_sweep(sweep: SweptPoints, asked: Sequence[Metric] = ()) -> SweepRecord:
    """Return the record of a sweep, for the usual metrics and the ``asked`` ones."""

    metrics = [*FOUR_HARMS, *sweep.store_metrics, *asked, *SIDE_METRICS]
    if sweep.varies_distribution:
        metrics.append(WORST_YEAR)
    metrics = list(dict.fromkeys(metrics))

    points = {each.design: _read_point(sweep, each, metrics) for each in sweep.summaries}
    lines = {
        name: [_build_line(sweep, points, name, line, metrics) for line in sweep.list_lines(name)]
        for name in sweep.names
    }

    marks = []
    for group in sweep.groups:
        reference = sweep.find_reference(group)
        marks += _compare_with(sweep, points, reference, group, metrics)

    return SweepRecord(
        points=list(points.values()),
        current=_label_current(sweep),
        reference=points[sweep.find_reference(sweep.summaries).design],
        marks={pair.end: pair for pair in marks},
        lines=lines,
        metrics=metrics,
        asked=asked,
        dead_host=sweep.outages.host if sweep.outages else "",
        rates=list(sweep.read_rates(sweep.summaries[0])),
        hypothetical=sweep.hypothetical_values,
        store_risks=sweep.store_risks,
    )


def _label_current(sweep: SweptPoints) -> dict[str, str]:
    """Return the labels of the current values."""
    current = dict(sweep.current)
    for point in sweep.summaries:
        for name, _ in point.swept_values.items() & sweep.current.items():
            current[name] = sweep.labels[point.design][name]
    return current


def _read_point(
    sweep: SweptPoints, summary: DesignSummary, metrics: Sequence[Metric]
) -> SweepPoint:
    estimates = {}
    for metric in metrics:
        value = summary.estimate(metric)
        if value is None:
            continue
        if value.lacks_rare_cause and not value.is_dwarfed:
            # Its interval covers only the causes that occurred.
            value = replace(value, low=None, high=None, thin=True, p_any_high=None)
        estimates[metric] = value

    return SweepPoint(
        name=summary.design,
        values=sweep.labels[summary.design],
        estimates=estimates,
        fatal_hosts=sweep.outages.list_fatal_hosts(summary.design) if sweep.outages else (),
    )


def _build_line(
    sweep: SweptPoints,
    points: _Points,
    parameter: str,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
) -> SweepLine:
    on_line = [points[summary.design] for summary in summaries]
    reference = sweep.find_reference(summaries)
    return SweepLine(
        parameter=parameter,
        points=on_line,
        reference=points[reference.design],
        pairs=_compare_with(sweep, points, reference, summaries, metrics),
    )


def _compare_with(
    sweep: SweptPoints,
    points: _Points,
    reference: DesignSummary,
    summaries: Sequence[DesignSummary],
    metrics: Sequence[Metric],
) -> list[PointPair]:
    """Return the pair from the reference to each of the other summaries."""
    start = points[reference.design]
    pairs = []
    for summary in summaries:
        if summary is reference:
            continue

        shifts = {}
        for metric in metrics:
            if shift := judge_metric(sweep, metric, reference, summary):
                shifts[metric] = shift
        pairs.append(PointPair(start=start, end=points[summary.design], shifts=shifts))
    return pairs


def judge_metric(
    sweep: SweptPoints, metric: Metric, start: DesignSummary, end: DesignSummary
) -> Shift | None:
    """Return the shift of a metric; None if it is unknown."""
    if metric in TRIAL_METRICS and sweep.outages:
        # An outage that does not end is a cost, even if the profile rarely causes one.
        recovers = metric.number in end.numbers
        if recovers != (metric.number in start.numbers):
            return Shift(metric, "lower" if recovers else "higher")

    change = sweep.compare(metric, start, end)
    return _judge_change(change) if change else None


def _judge_change(change: MetricChange) -> Shift:
    before = change.before.estimate
    after = change.after.estimate
    direction: Direction = "unclear"
    if change.matters:
        direction = "higher" if after > before else "lower"
    return Shift(change.metric, direction, abs(after - before) / (max(before, after) or 1.0))
