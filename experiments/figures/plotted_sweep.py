"""The points of a sweep, arranged for a curve or a heat map. Nothing is decided here.

A figure varies a parameter along a *line*, on which the other parameters are constant.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from sengu.experiments.estimate.analysis.sweep.metrics import TRIAL_METRICS
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import Metric
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.summary import DesignSummary
lazy from sengu.experiments.estimate.analysis.sweep.changes import MetricChange, SweptPoints


class PlottedPoint(NamedTuple):
    """One combination of the swept values, with the label of each."""

    summary: DesignSummary
    values: Mapping[str, str]
    leaves_users_down: bool

    def estimate(self, metric: Metric) -> Interval | None:
        """Return a metric, without an interval that covers only the causes that occurred."""
        value = self.summary.estimate(metric)
        if value and value.lacks_rare_cause and not value.is_dwarfed:
            return replace(value, low=None, high=None, thin=True, p_any_high=None)
        return value


class PlottedSweep:
    """A sweep's points in their order, and the label of each parameter's ``current`` value."""

    def __init__(self, sweep: SweptPoints) -> None:
        self._sweep = sweep
        self.parameters = sweep.names
        self.hypothetical = sweep.hypothetical_values
        self.points = [self._read(summary) for summary in sweep.summaries]
        self.reference = self._read(sweep.find_reference(sweep.summaries))

        self.current = dict(sweep.current)
        for point in self.points:
            for name, _ in point.summary.swept_values.items() & sweep.current.items():
                self.current[name] = point.values[name]

    def _read(self, summary: DesignSummary) -> PlottedPoint:
        name = summary.design
        return PlottedPoint(summary, self._sweep.labels[name], self._sweep.leaves_users_down(name))

    def list_lines(self, parameter: str) -> list[list[PlottedPoint]]:
        """Return the finished points of each line, in the order of the sweep."""
        order = [point.summary.design for point in self.points]
        lines = sorted(
            self._sweep.list_lines(parameter), key=lambda each: order.index(each[0].design)
        )
        return [[*map(self._read, line)] for line in lines]

    def list_estimates(self, metric: Metric) -> list[Interval]:
        """Return a metric at the points that have it."""
        return [value for point in self.points if (value := point.estimate(metric)) is not None]

    def outlasts_trials(self, point: PlottedPoint, metric: Metric) -> bool:
        """Return whether a point lacks a metric because its outage usually does not end."""
        outages = self._sweep.outages
        is_tried = metric in TRIAL_METRICS and outages is not None and bool(outages.host)
        return is_tried and point.estimate(metric) is None

    def select_varying(self, metrics: Sequence[Metric], limit: int) -> list[Metric]:
        """Return up to ``limit`` of some metrics, in their order: those that differ most.

        One that does not differ clearly is omitted, unless none does and it is the first.
        """
        shares = {metric: self._measure_variation(metric) for metric in metrics}
        largest = sorted(filter(shares.get, metrics), key=lambda metric: -shares[metric])[:limit]
        return [metric for metric in metrics if metric in largest] or [metrics[0]]

    def format_of(self, metric: Metric) -> AmountFormat:
        """Return the format of a metric's values, in which clear differences are visible."""
        pairs = [(each.before.estimate, each.after.estimate) for each in self._list_changes(metric)]
        values = [value.estimate for value in self.list_estimates(metric)]
        return AmountFormat.fit(metric, values).distinguish(pairs)

    def _measure_variation(self, metric: Metric) -> float:
        """Return the largest clear difference, as a share of the larger value."""
        if len({self.outlasts_trials(point, metric) for point in self.points}) > 1:
            return 1.0
        levels = [
            sorted(map(float, (each.before, each.after))) for each in self._list_changes(metric)
        ]
        return max((1 - low / high for low, high in levels if high), default=0.0)

    def _list_changes(self, metric: Metric) -> Iterator[MetricChange]:
        """Yield the clear changes from the reference of each group, and of each line."""
        sweep = self._sweep
        for points in (
            *sweep.groups,
            *(line for name in sweep.names for line in sweep.list_lines(name)),
        ):
            reference = sweep.find_reference(points)
            changes = (
                sweep.compare(metric, reference, each) for each in points if each is not reference
            )
            yield from (change for change in changes if change and change.matters)
