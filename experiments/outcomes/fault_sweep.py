"""The record of a sweep of one fault: how each harm is spread over the trials of each point."""

from collections.abc import Mapping, Sequence
from math import inf
from statistics import fmean, median
from typing import Final, NamedTuple

lazy from scipy.special import bdtr

from sengu.experiments.outcomes.trial_summary import split_at_gaps
from sengu.experiments.results.metrics import SPLIT_BRAIN, WRITES_LOST, Metric

_SIGNIFICANCE_LEVEL: Final = 0.05

_MIN_RATIO: Final = 1.25
"""Heuristic: a usual harm matters to a choice if it grows by this factor, and by 1 s or write."""


class Spread(NamedTuple):
    """One harm in the trials of a point, grouped as in a scorecard's cell.

    Attributes:
        usual: the median of the largest group; infinite if at least half of the trials are lasting.
        ordinary: the amounts of that group, and any smaller ones.
        slow: the amounts that a wide gap separates from those.
        lasting: the amounts that were still growing when their trials ended.
    """

    usual: float
    ordinary: Sequence[float]
    slow: Sequence[float]
    lasting: Sequence[float]

    @classmethod
    def of(cls, ended: Sequence[float], lasting: Sequence[float]) -> Spread:
        """Group the amounts of the trials in which the harm ended, and of the others."""
        if not ended:
            return cls(usual=inf, ordinary=[], slow=[], lasting=lasting)

        largest_group, *_ = split_at_gaps(ended)
        limit = max(largest_group)
        return cls(
            usual=median(largest_group) if len(ended) > len(lasting) else inf,
            ordinary=[amount for amount in ended if amount <= limit],
            slow=[amount for amount in ended if amount > limit],
            lasting=lasting,
        )

    @property
    def amounts(self) -> list[float]:
        """The amounts of all trials."""
        return [*self.ordinary, *self.slow, *self.lasting]

    def share_of(self, amounts: Sequence[float]) -> float:
        """Return the share of the trials that some of their amounts make up."""
        return len(amounts) / len(self.amounts)


class FaultPoint(NamedTuple):
    """One combination of the swept values, and the results of its trials.

    Attributes:
        values: the label of each value, by the name of its setting in words.
        lasts_ns: the duration of the first fault, if it has one.
        is_current: whether the swept settings, apart from that duration, have their current values.
        is_hypothetical: whether the design has an option that the real program lacks.
        harms: the downtime and split brain in seconds, and the lost writes.
        by_trial: the same amounts in the order of the seeds, which all points share.
        p_failover: the share of the trials in which any data store failed over.
    """

    values: Mapping[str, str]
    lasts_ns: int | None
    is_current: bool
    is_hypothetical: bool
    harms: Mapping[Metric, Spread]
    by_trial: Mapping[Metric, Sequence[float]]
    p_failover: float


class Threshold(NamedTuple):
    """The swept durations between which a fault begins to cause a failover in half of the trials.

    ``below`` is None if the shortest one does already, and ``above`` if not even the longest does.
    """

    below: FaultPoint | None
    above: FaultPoint | None

    @classmethod
    def of(cls, line: Sequence[FaultPoint]) -> Threshold:
        """Find the threshold among points that are sorted by their duration."""
        below = None
        for point in line:
            if point.p_failover >= 0.5:
                return cls(below, point)
            below = point
        return cls(below, None)

    @property
    def upper_ns(self) -> float:
        """The duration that is known to suffice."""
        return (self.above.lasts_ns or 0) if self.above else inf


class SideEffect(NamedTuple):
    """A measure of the split brain or the lost writes: their share of the trials, or their size."""

    metric: Metric
    is_share: bool

    def measure(self, point: FaultPoint) -> float:
        """Return the share of a point's trials that have the harm, or its usual amount."""
        if self.is_share:
            return fmean(self._list_values(point))
        if self.metric == WRITES_LOST:
            return median(point.by_trial[self.metric])
        return point.harms[self.metric].usual

    def find_extremes(self, points: Sequence[FaultPoint]) -> tuple[FaultPoint, FaultPoint]:
        """Return the points with the least and the most; among equals, the current one."""
        current_first = sorted(points, key=lambda point: not point.is_current)
        return min(current_first, key=self.measure), max(current_first, key=self.measure)

    def is_changed(self, points: Sequence[FaultPoint]) -> bool:
        """Return whether the extremes differ in all paired trials, or by the sign test."""
        least, most = self.find_extremes(points)
        low, high = self.measure(least), self.measure(most)
        is_small = high < max(_MIN_RATIO * low, low + 1)
        if low == high or (is_small and not self.is_share):
            return False

        pairs = list(zip(self._list_values(least), self._list_values(most), strict=True))
        more = sum(after > before for before, after in pairs)
        less = sum(after < before for before, after in pairs)
        p_value = 2 * float(bdtr(less, less + more, 0.5))
        # The extremes were chosen among all points.
        return more == len(pairs) or p_value * (len(points) - 1) < _SIGNIFICANCE_LEVEL

    def _list_values(self, point: FaultPoint) -> Sequence[float]:
        amounts = point.by_trial[self.metric]
        return [float(amount > 0) for amount in amounts] if self.is_share else amounts


def list_side_effects(points: Sequence[FaultPoint]) -> list[SideEffect]:
    """Return a measure of the split brain and one of the lost writes, if the values change them."""
    effects = []
    for metric, prefers_share in ((SPLIT_BRAIN, True), (WRITES_LOST, False)):
        measures = (SideEffect(metric, prefers_share), SideEffect(metric, not prefers_share))
        changed = [measure for measure in measures if measure.is_changed(points)]
        effects += changed[:1]
    return effects
