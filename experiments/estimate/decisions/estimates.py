"""The annual estimates that a decision reads, whichever method has estimated them."""

from typing import Protocol

lazy from sengu.experiments.results.metrics import Metric
lazy from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.results.summary import Point


class PointEstimates(Protocol):
    """The estimates of some points, and their differences, in the units of their metrics."""

    def estimate(self, point: Point, metric: Metric) -> Interval | None:
        """Return the estimate of one point; None if it is unknown."""

    def difference(
        self, metric: Metric, first: Point, second: Point, confidence: float = 0.95
    ) -> Interval | None:
        """Return ``first`` minus ``second``; None if it is unknown."""
