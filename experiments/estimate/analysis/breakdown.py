"""Each point's downtime, split brain, risk or lost writes, split into causes, faults or stages."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from sengu.experiments.results.downtime_breakdown import leads_all_others
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.estimate.analysis.annual_estimates import AnnualEstimates
lazy from sengu.experiments.estimate.analysis.fault_costs import FaultCost
lazy from sengu.experiments.results.summary import DesignSummary, Point

UNATTRIBUTED: Final = "unattributed"
"""The cause of the harm that a study counts in its runs, but in none of its incidents."""

_ROUNDING_SHARE: Final = 1e-6
_MINUTES: Final = "downtime_min_per_year"


class Part(NamedTuple):
    """The yearly mean of a cause or a stage, in the unit of its metric.

    ``is_rough`` if it is based on few events; ``is_largest`` if it significantly exceeds the rest.
    """

    mean: float
    is_rough: bool = False
    is_largest: bool = False


class Breakdown(NamedTuple):
    """The total of a metric at one point, and the parts that were observed, by their keys."""

    total: Interval
    parts: Mapping[str, Part]


def split_metric(estimates: AnnualEstimates, metric: Metric, by: str) -> dict[Point, Breakdown]:
    """Split one of `HARM` or the risk by "cause", a harm by "fault", or the downtime by "stage".

    A point is omitted if it lacks the metric, or did not record the causes of its risk.
    Raises ResultsError if the study lacks the table.
    """
    summaries = [summary for summary in estimates.summaries if metric.number in summary.numbers]
    if by == "fault":
        costs = estimates.list_fault_costs()
        return {
            summary.point: _split_total(summary, metric, _read_means(costs[summary.point], metric))
            for summary in summaries
        }

    if metric == SPLIT_BRAIN_RISK:
        summaries = [summary for summary in summaries if _explains_risk(summary)]
    if metric != DOWNTIME:
        return {
            summary.point: _split_total(summary, metric, summary.by_origin(metric))
            for summary in summaries
        }

    parts: dict[Point, dict[str, Part]] = {summary.point: {} for summary in summaries}
    for row in estimates.split_downtime(by).to_dict("records"):
        point = (row["design"], row["profile"])
        cause_or_stage = row[by]
        part = Part(mean=row[_MINUTES], is_rough=row["is_rough"], is_largest=row["is_largest"])
        if part.mean:
            parts[point][cause_or_stage] = part

    return {
        summary.point: Breakdown(total=summary.numbers[metric.number], parts=parts[summary.point])
        for summary in summaries
    }


def _explains_risk(summary: DesignSummary) -> bool:
    return bool(summary.risk_by_cause) or not summary.numbers[SPLIT_BRAIN_RISK.number].estimate


def _read_means(costs: Sequence[FaultCost], metric: Metric) -> dict[str, Interval]:
    return {cost.name: cost.harms[metric] for cost in costs}


def _split_total(
    summary: DesignSummary, metric: Metric, means: Mapping[str, Interval]
) -> Breakdown:
    """Split a harm into the parts with these means; any remainder is `UNATTRIBUTED`."""
    parts = {
        cause: Part(mean.estimate, is_rough=mean.thin, is_largest=leads_all_others(cause, means))
        for cause, mean in means.items()
        if mean.estimate
    }

    total = summary.numbers[metric.number]
    remainder = total.estimate - sum(part.mean for part in parts.values())
    if remainder > _ROUNDING_SHARE * total.estimate:
        parts[UNATTRIBUTED] = Part(remainder, is_rough=total.thin)
    return Breakdown(total, parts)
