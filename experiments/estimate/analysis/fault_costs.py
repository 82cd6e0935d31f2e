"""The annual cost of each fault and target, from the annual model or from whole years."""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

lazy import pandas as pd

from sengu.experiments.results.aftermath import IS_LATE, iter_attributed_points
from sengu.experiments.results.metrics import CLASS_DOWN, DOWNTIME, HARM, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.estimate.annual.estimate import YearlyTotal
lazy from sengu.experiments.results.summary import DesignSummary, Point


class FaultCost(NamedTuple):
    """The frequency of a fault, and each harm that it causes a year, in the metric's unit.

    Only the annual model counts its ``long_split_brains`` a year.
    """

    cause: str
    target: str
    times_per_year: float
    harms: Mapping[Metric, Interval]
    long_split_brains: float = 0.0

    @property
    def name(self) -> str:
        """The cause and the target, such as ``zone-outage room-b``."""
        return f"{self.cause} {self.target}".strip()


def list_fault_costs(year: YearlyTotal) -> list[FaultCost]:
    """Return the cost of each fault of an estimate, the most harmful first."""
    costs = []
    for fault in year.faults:
        alone = year.restrict_to([fault])
        harms = {metric: alone.interval_of(metric).scaled(1 / metric.scale) for metric in HARM}
        source = fault.source
        long = fault.mean_of(SPLIT_BRAIN_RISK)
        costs.append(FaultCost(source.cause, source.target, source.per_year, harms, long))
    return costs


def measure_fault_costs(
    directory: Path, summaries: Sequence[DesignSummary]
) -> dict[Point, list[FaultCost]]:
    """Return the cost of each fault that began an incident in whole years, without intervals."""
    columns = ("cause", "target", CLASS_DOWN.column, *(metric.column for metric in HARM))
    by_point = {summary.point: summary for summary in summaries}

    costs: dict[Point, list[FaultCost]] = {point: [] for point in by_point}
    for point, batches in iter_attributed_points(directory, {"runs": (), "incidents": columns}):
        sums = []
        for batch in batches["incidents"]:
            rows = batch.select([*columns, IS_LATE]).to_pandas()
            # An old study lacks the downtime of an incident with a split brain.
            rows[DOWNTIME.column] = rows[DOWNTIME.column].fillna(rows[CLASS_DOWN.column])
            rows["times"] = ~rows[IS_LATE]
            sums.append(rows.groupby(["cause", "target"], as_index=False).sum())
        if not sums:
            continue

        totals = pd.concat(sums).groupby(["cause", "target"], as_index=False).sum()
        ranked = totals.sort_values([metric.column for metric in HARM], ascending=False)
        costs[point] = [_read_cost(row, by_point[point]) for row in ranked.to_dict("records")]
    return costs


def _read_cost(totals: Mapping[Any, Any], summary: DesignSummary) -> FaultCost:
    harms = {}
    for metric in HARM:
        mean = float(totals[metric.column]) / metric.scale / summary.years
        harms[metric] = Interval(mean, None, None, "mean", summary.runs, events=None)
    return FaultCost(totals["cause"], totals["target"], totals["times"] / summary.years, harms)
