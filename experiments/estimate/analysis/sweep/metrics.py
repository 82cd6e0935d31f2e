"""The metrics of a sweep: the usual summary metrics, plus those of failovers and load."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from sengu.experiments.estimate.analysis.loads import read_balances
from sengu.experiments.estimate.analysis.stages import detection_times
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.metrics import (
    DETECTION_TIME,
    DOWNTIME,
    ESTIMATED,
    FAILOVERS_FALSE,
    FAILOVERS_TRUE,
    REPORTED_COUNTERS,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    STORE_METRICS,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
from sengu.experiments.simulation.trials.waits import FAILURE_DURATION_S
lazy from sengu.experiments.estimate.failover_outages import FailoverOutages

if TYPE_CHECKING:
    from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
    from sengu.experiments.estimate.result import StudyResult

FAILOVER_OUTAGE: Final = Metric(
    column="",
    label="median outage per failover, s",
    number="failover_outage_s",
    word="failover-outage",
    name="the median outage per failover",
    unit=" s",
)
WRITE_OUTAGE: Final = Metric(
    column="",
    label="median write outage, s",
    number="write_outage_s",
    word="write-outage",
    name="the write outage",
    unit=" s",
)
BUSIEST_SHARE: Final = Metric(
    column="",
    label="share of the busiest instance, %",
    number="busiest_instance_percent",
    word="busiest-share",
    name="the busiest instance's share",
    unit=" %",
)
PEAK_LOAD: Final = Metric(
    column="",
    label="peak load after an instance dies, requests/s",
    number="takeover_per_s",
    word="peak-load",
    name="the peak load after an instance dies",
    unit=" requests/s",
)
OVERLOAD: Final = Metric(
    column="",
    label="overloaded, min/year",
    number="overload_minutes_per_year",
    word="overload",
    name="overload",
    unit=" min",
    is_additive=True,
)

FAILOVER_LIMIT: Final = format_seconds(FAILURE_DURATION_S)
"""The length of the trials that measure the outage per failover."""

STILL_DOWN: Final = f"still down after {FAILOVER_LIMIT}"
"""The mark of a point at which most of those trials end with users down."""

TRIAL_METRICS: Final = (FAILOVER_OUTAGE, WRITE_OUTAGE)
"""The medians of those trials. A point lacks one if its outage outlasts them."""

LOAD_METRICS: Final = (BUSIEST_SHARE, PEAK_LOAD, OVERLOAD)
"""The metrics that only whole years measure."""

SIDE_METRICS: Final = (
    FAILOVER_OUTAGE,
    BUSIEST_SHARE,
    OVERLOAD,
    FAILOVERS_FALSE,
    *REPORTED_COUNTERS,
)
"""The metrics that a sweep mentions beside the four harms, if they matter."""

_SHORT_NAMES: Final = {
    FAILOVER_OUTAGE: "outage per failover",
    PEAK_LOAD: "peak load after a crash",
}

MEASURED_METRICS: Final = (
    DOWNTIME,
    SPLIT_BRAIN,
    WRITES_LOST,
    FAILOVER_OUTAGE,
    FAILOVERS_FALSE,
    DETECTION_TIME,
    SPLIT_BRAIN_RISK,
    FAILOVERS_TRUE,
    *REPORTED_COUNTERS,
    *LOAD_METRICS,
)
"""The metrics of ``--all`` and JSON, in the order of their columns."""

SWEPT: Final = tuple(dict.fromkeys((*ESTIMATED, WORST_YEAR, *MEASURED_METRICS)))
"""The metrics that ``--metric`` accepts by name."""


def add_sweep_metrics(
    result: StudyResult, summaries: Sequence[DesignSummary]
) -> list[DesignSummary]:
    """Return the summaries with the detection time and the load, if these were measured apart.

    If several applications are called by others, each load metric takes the highest value among
    them.
    """
    years = result.own_years
    times = {} if years is None else detection_times(years.stored.directory)
    added = {point: {DETECTION_TIME.number: time} for point, time in times.items()}
    for point, numbers in result.measured.items():
        added.setdefault(point, {}).update(numbers)
    for balance in read_balances(result):
        numbers = added.setdefault((balance.design, balance.profile), {})
        for metric, value in (
            (BUSIEST_SHARE, balance.busiest_percent),
            (PEAK_LOAD, balance.takeover_per_s),
            (OVERLOAD, balance.overload_minutes),
        ):
            if value is None:
                continue
            highest = numbers.get(metric.number)
            if highest is None or value.estimate >= highest.estimate:
                numbers[metric.number] = value

    extended = []
    for summary in summaries:
        measured = added.get(summary.point, {})
        missing = {key: value for key, value in measured.items() if key not in summary.numbers}
        extended.append(replace(summary, numbers=summary.numbers | missing))
    return extended


def add_store_metrics(summary: DesignSummary) -> DesignSummary:
    """Return the summary with the metrics of each data store among its own."""
    numbers = {}
    for store, harm in summary.stores.items():
        for metric in STORE_METRICS:
            if metric.number in harm.numbers:
                numbers[metric.of_store(store).number] = harm.numbers[metric.number]
    return replace(summary, numbers=summary.numbers | numbers)


def add_write_outage(summary: DesignSummary, outages: FailoverOutages | None) -> DesignSummary:
    """Return the summary with the time in which the swept store cannot be written, if known."""
    if outages is None or summary.design not in outages.write_seconds:
        return summary
    added = {WRITE_OUTAGE.number: outages.of_writes.median(summary.design)}
    return replace(summary, numbers=summary.numbers | added)


def to_display(value: Interval, metric: Metric) -> Interval:
    """Convert the split-brain risk to a percentage; other values are unchanged."""
    return value.scaled(100) if metric.total == SPLIT_BRAIN_RISK else value


def name_briefly(metric: Metric) -> str:
    """Return a metric's name in a sweep's table, conclusion and figure."""
    if metric.name == metric.number:
        return metric.title
    return _SHORT_NAMES.get(metric) or metric.name.removeprefix("the ") or metric.word


def name_with_unit(metric: Metric, unit: str) -> str:
    """Return the heading of a column or an axis, in two lines."""
    if metric.name == metric.number:
        return metric.title

    name = name_briefly(metric)
    period = " a year" if metric.is_per_year else ""
    if metric.store:
        suffix = f", {unit}{period}" if unit else period
        return f"{metric.total.name}\nin {metric.store}{suffix}"
    if metric == FAILOVER_OUTAGE:
        return f"median outage per\nfailover, {unit}"
    if len(unit) == 1 and not period:
        # A unit such as "s" shares the second line with the last word.
        return "\n".join(name.rsplit(" ", 1)) + f", {unit}"
    if unit:
        return f"{name},\n{unit}{period}"
    return f"{name}\n{period.strip()}".rstrip()


def define_metrics(
    sweep: SweptPoints, metrics: Sequence[Metric], *, brief: bool = False
) -> list[str]:
    """Return a sentence on each of the metrics whose name does not explain it."""
    point = sweep.summaries[0]
    host = sweep.outages.host if sweep.outages else ""
    store = sweep.outages.store if sweep.outages else ""
    limit = format_seconds(point.long_split_brain_s)
    definitions = {
        DETECTION_TIME: (
            "Detection time: from a master's failure until its failover begins; the mean of "
            "all stores' true failovers in which users wait for that."
        ),
        FAILOVER_OUTAGE: f"Outage per failover: the median when the master's host {host} dies.",
        WRITE_OUTAGE: f"Write outage: the median time without writes to {store} when {host} dies.",
        BUSIEST_SHARE: "Busiest instance: of an application, by its share of the requests.",
        WORST_YEAR: "Bad year: 1 year in 20 has more downtime.",
        SPLIT_BRAIN_RISK: f"Risk: a split brain of over {limit} in a {point.period}.",
    }
    if brief:
        definitions[DETECTION_TIME] = (
            "Detection time: the mean wait for a needed failover to begin."
        )

    totals = dict.fromkeys(metric.total for metric in metrics)
    return [definitions[metric] for metric in totals if metric in definitions]


def read_sweep_points(result: StudyResult) -> list[DesignSummary]:
    """Return the headline summaries with the load and the outage per failover, if measured."""
    summaries = add_sweep_metrics(result, result.estimates.summaries)
    return add_failover_outages(summaries, result.context.outages)


def add_failover_outages(
    summaries: list[DesignSummary], outages: FailoverOutages | None
) -> list[DesignSummary]:
    """Return the summaries with the outage per failover, where that was measured."""
    if outages is None:
        return summaries
    added = {name: {FAILOVER_OUTAGE.number: outages.median(name)} for name in outages.seconds}
    return [replace(s, numbers=s.numbers | added.get(s.design, {})) for s in summaries]
