"""The paired differences of each point from its reference, for data frames and JSON."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

lazy import pandas as pd

from sengu.experiments.api.arguments import read_choice
from sengu.experiments.estimate.analysis.sweep.metrics import FAILOVER_OUTAGE
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.estimate.analysis.sweep.changes import SweptPoints
lazy from sengu.experiments.results.summary import DesignSummary

if TYPE_CHECKING:
    from sengu.experiments.results.summary import Point

_NUMBERS: Final = ("difference", "difference_low", "difference_high")


class PairedDifference(NamedTuple):
    """The paired difference in a metric between a point and its reference."""

    point: Point
    reference: str
    metric: Metric
    excess: Interval
    is_significant: bool


def choose_references(points: SweptPoints, to: str | None = None) -> dict[Point, DesignSummary]:
    """Return the reference of each point: ``to``, the current values, or the first design.

    Raises ArgumentError if no design is called ``to``.
    """
    by_point = {summary.point: summary for summary in points.summaries}
    designs = list(dict.fromkeys(design for design, _ in by_point))
    if to is None and points.names:
        return {summary.point: points.references[summary.design] for summary in points.summaries}

    reference = designs[0] if to is None else read_choice("to", to, designs)
    return {
        (design, profile): by_point[reference, profile]
        for design, profile in by_point
        if (reference, profile) in by_point
    }


def list_differences(
    points: SweptPoints,
    references: Mapping[Point, DesignSummary],
    metrics: Sequence[Metric],
    confidences: Mapping[Metric, float],
) -> list[PairedDifference]:
    """Return each difference that is known; ``confidences`` replace the level of 95 %."""
    differences = []
    for summary in points.summaries:
        reference = references.get(summary.point, summary)
        if reference is summary:
            continue

        for metric in metrics:
            if change := points.compare(metric, reference, summary):
                excess = change.difference
                if metric in confidences:
                    pair = summary.point, reference.point
                    level = confidences[metric]
                    excess = points.estimates.difference(metric, *pair, level) or excess
                is_significant = change.has_reliable_means and excess.is_significant
            elif gap := _subtract_endless(points, metric, summary.design, reference.design):
                excess = gap
                is_significant = gap.is_significant
            else:
                continue

            differences.append(
                PairedDifference(summary.point, reference.design, metric, excess, is_significant)
            )
    return differences


def _subtract_endless(
    points: SweptPoints, metric: Metric, design: str, reference: str
) -> Interval | None:
    """Return the difference in the outage per failover if one design does not recover."""
    if metric != FAILOVER_OUTAGE or points.outages is None:
        return None
    return points.outages.subtract_endless(design, reference)


def tabulate_differences(differences: Sequence[PairedDifference]) -> pd.DataFrame:
    """Return the rows of `sengu.Results.differences`."""
    rows = []
    for each in differences:
        numbers = each.excess.estimate, each.excess.low, each.excess.high
        rows.append(
            (*each.point, each.reference, each.metric.number, *numbers, each.is_significant)
        )

    columns = ["design", "profile", "reference", "metric", *_NUMBERS, "significant"]
    return pd.DataFrame(rows, columns=columns).astype(dict.fromkeys(_NUMBERS, float))
