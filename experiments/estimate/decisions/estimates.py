"""The annual estimates that a decision reads, whichever method has estimated them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from sengu.experiments.results.metrics import Metric
    from sengu.experiments.results.statistics.interval import Interval
    from sengu.experiments.results.summary import Point


class Estimates(Protocol):
    """The estimates of some points, and their differences, in the units of their metrics."""

    def estimate(self, point: Point, metric: Metric) -> Interval | None:
        """Return the estimate of one point; None if it is unknown."""

    def difference(
        self, metric: Metric, first: Point, second: Point, confidence: float = 0.95
    ) -> Interval | None:
        """Return ``first`` minus ``second``; None if it is unknown."""
