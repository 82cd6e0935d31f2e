"""The metrics of a sweep: the usual summary metrics, plus detection time and load."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from sengu.experiments.results.metrics import (
    DETECTION_TIME,
    ESTIMATED,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    Metric,
)
from sengu.experiments.results.wording import risk_label
from sengu.experiments.study.analysis.loads import read_balances
from sengu.experiments.study.analysis.stages import detection_times

if TYPE_CHECKING:
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import DesignSummary
    from sengu.experiments.study.analysis.whole_years import WholeYears
    from sengu.experiments.study.result import StudyResult

FALSE_REMOVALS: Final = Metric(
    *("false_removals", "false removals/year", 1.0, "false_removals_per_year"),
    *("false-removals", "false removals"),
)
BUSIEST_SHARE: Final = Metric(
    *("", "share of the busiest instance, %", 1.0, "busiest_instance_percent"),
    *("busiest-share", "the busiest instance's share", " %"),
)
PEAK_LOAD: Final = Metric(
    *("", "peak load after an instance dies, requests/s", 1.0, "takeover_per_s"),
    *("peak-load", "the peak load after an instance dies", " requests/s"),
)
OVERLOAD: Final = Metric(
    *("", "overloaded, min/year", 1.0, "overload_minutes_per_year"),
    *("overload", "overload", " min"),
)

LOAD_METRICS: Final = (BUSIEST_SHARE, PEAK_LOAD, OVERLOAD)
"""The metrics that only whole years measure."""

_AXIS_NAMES: Final = {
    BUSIEST_SHARE: "busiest instance's share",
    PEAK_LOAD: "peak load after a crash",
    WORST_YEAR: "downtime in a p95 year",
}

SWEPT: Final = (
    *ESTIMATED,
    *(SPLIT_BRAIN_RISK, WORST_YEAR, DETECTION_TIME, FALSE_REMOVALS, *LOAD_METRICS),
)
"""The metrics that ``--metric`` accepts by name."""


def add_sweep_metrics(years: WholeYears, summaries: Sequence[DesignSummary]) -> list[DesignSummary]:
    """Return the summaries with the detection time and load of some whole runs, if they lack them.

    If several applications are called by others, each load metric takes the highest value among
    them.
    """
    directory = years.result.directory
    added: dict[tuple[str, str], dict[str, Interval]] = {
        point: {DETECTION_TIME.number: time} for point, time in detection_times(directory).items()
    }
    for balance in read_balances(directory, years.summaries):
        numbers = added.setdefault((balance.design, balance.profile), {})
        for metric, value in (
            (BUSIEST_SHARE, balance.busiest_percent),
            (PEAK_LOAD, balance.takeover_per_s),
            (OVERLOAD, balance.overload_minutes),
        ):
            if value is not None and value.estimate >= numbers.get(metric.number, value).estimate:
                numbers[metric.number] = value
    return [replace(s, numbers=s.numbers | added.get(s.point, {}) | s.numbers) for s in summaries]


def display_value(summary: DesignSummary, metric: Metric) -> Interval | None:
    """Return a point's value in the unit of `display_label`; the split-brain risk is in %."""
    value = summary.estimate(metric.number)
    if value is None or metric != SPLIT_BRAIN_RISK:
        return value
    low, high = (100 * (bound or 0.0) for bound in (value.low, value.high))
    return replace(value, estimate=100 * value.estimate, low=low, high=high)


def display_label(summary: DesignSummary, metric: Metric) -> str:
    """Return the name and unit of a metric for an axis; a compound unit gets its own line."""
    if metric == SPLIT_BRAIN_RISK:
        risk = risk_label(summary.long_split_brain_s, summary.period)
        return risk.replace(" >", "\n>") + ", %"
    if metric.name == metric.number:
        return metric.title
    name = _AXIS_NAMES.get(metric) or metric.name or metric.word
    unit = f"{metric.unit}{' a year' * metric.number.endswith('_per_year')}".strip()
    separator = "," * bool(metric.unit) + ("\n" if " " in unit else " ")
    return f"{name}{separator}{unit}".rstrip()


def read_sweep_points(result: StudyResult) -> list[DesignSummary]:
    """Return the headline summaries with the metrics of a sweep.

    Only whole runs measure the load, so an annual estimate has it only if there are some.
    """
    summaries, runs = result.figures.summaries, result.load_runs
    return summaries if runs is None else add_sweep_metrics(runs.whole_years, summaries)
