"""Dominance between designs: their pairwise advantages, and which of those matter.

An advantage is *decisive* if it is significant and large enough to matter (``materiality.py``),
and *possible* if it is as large but not significant. A design *dominates* another if it has a
decisive advantage in one metric, and the other has neither kind in any.

Time with two masters is only potential harm: an old master that reboots is writable for some
seconds even in a good design, and no client may be connected to it. So a difference in split brain
is decisive only if the same design also loses more writes or has more long split brains, or if the
difference exceeds both a minute a year and the downtime that this design saves.

A sample can lack the overlaps that do most of a harm. An advantage is also possible if the other
design's allowance for them outweighs all that it is known to gain.
"""

from collections.abc import Collection, Mapping, Sequence
from itertools import permutations
from typing import NamedTuple

from sengu.experiments.estimate.decisions.materiality import is_material
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.experiments.results.metrics import (
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.decision import CONFIDENCE
from sengu.experiments.results.statistics.interval import Interval
lazy from sengu.experiments.estimate.decisions.estimates import PointEstimates
lazy from sengu.experiments.results.summary import Point

Pair = tuple[str, str]
"""The names of two designs: ``(design, other)``."""

Advantages = Mapping[Pair, tuple[Metric, ...]]
"""For each ``(design, other)``, the metrics in which the design is better than the other."""


class Shortfall(NamedTuple):
    """The number of years, or runs, that it takes to compare the designs in a metric."""

    needed: int
    metric_name: str
    period: str


def list_dominating(
    design: str, decisive: Advantages, possible: Advantages, counted: Collection[Metric]
) -> list[str]:
    """Return the designs that dominate this one in the ``counted`` metrics."""
    dominating = []
    for (winner, loser), wins in decisive.items():
        if loser != design or set(wins).isdisjoint(counted):
            continue

        own_advantages = {*decisive[design, winner], *possible.get((design, winner), ())}
        if own_advantages.isdisjoint(counted):
            dominating.append(winner)
    return dominating


class Evidence:
    """The differences between each two designs in each metric, classified by how they matter.

    Attributes:
        points: the point of each design, by the design's name.
        reference: the first design, from which every change counts.
        metrics: the metrics that are compared.
        decided: the metric of ``--decide``, if any. Every significant difference in it is decisive.
        priorities: weigh the harms against each other.
        counted: the metrics that decide dominance: ``decided`` alone, or else all of them.
        gains: for each ``(design, other)``, how much less of each metric the design has.
        better: the significant advantages.
        clear: those of ``better`` that are large.
        decisive: those of ``clear`` that pass the rule for split brain too.
        possible: the advantages that would be decisive if they were significant.
    """

    def __init__(
        self,
        estimates: PointEstimates,
        points: Mapping[str, Point],
        metrics: Sequence[Metric],
        decided: Metric | None,
        priorities: Priorities = NO_PRIORITIES,
    ) -> None:
        self.priorities = priorities
        self.estimates = estimates
        self.points = points
        self.designs = list(points)
        self.reference = self.designs[0]
        self.metrics = metrics
        self.decided = decided
        self.counted = [decided] if decided else metrics
        self._means: dict[tuple[Metric, str], Interval | None] = {}

        pairs = permutations(self.designs, 2)
        self.gains = {
            (design, other): self._measure_gains(design, other) for design, other in pairs
        }

        self.better: dict[Pair, tuple[Metric, ...]] = {}
        self.clear: dict[Pair, tuple[Metric, ...]] = {}
        self.decisive: dict[Pair, tuple[Metric, ...]] = {}
        self.possible: dict[Pair, tuple[Metric, ...]] = {}
        for pair in self.gains:
            self._classify_gains(pair)

    def _measure_gains(self, design: str, other: str) -> dict[Metric, Interval]:
        """Return how much less of each metric a design has than another."""
        gains = {}
        for metric in self.metrics:
            confidence = CONFIDENCE if metric == self.decided else 0.95
            gain = self.estimates.difference(
                metric, self.points[other], self.points[design], confidence
            )
            if gain is None:
                continue

            # Designs that never differed are equal, unless the sample is known to be too small.
            never_differed = gain.p_any_high is not None
            if gain.needed or not never_differed:
                gains[metric] = gain

        # A bad year does not show the rare harm that could reverse the mean.
        if DOWNTIME in gains and gains[DOWNTIME].is_left_open:
            gains.pop(WORST_YEAR, None)
        return gains

    def _classify_gains(self, pair: Pair) -> None:
        """Fill in a pair's entries of `better`, `clear`, `decisive` and `possible`."""
        gains = self.gains[pair]
        significant = tuple(metric for metric in gains if gains[metric].is_significantly_positive)

        clear = []
        decisive = []
        possible = []
        for metric in gains:
            if metric in significant:
                if metric == self.decided or self._is_large(pair, metric):
                    clear.append(metric)
                if metric == self.decided or self._matters(pair, metric, backed_by=significant):
                    decisive.append(metric)
            elif self._is_either_dwarfed(pair, metric):
                if self._may_outweigh(pair, metric):
                    possible.append(metric)
            elif self._matters(pair, metric, backed_by=gains):
                possible.append(metric)

        self.better[pair] = significant
        self.clear[pair] = tuple(clear)
        self.decisive[pair] = tuple(decisive)
        self.possible[pair] = tuple(possible)

    def mean_of(self, metric: Metric, design: str) -> float:
        """Return a design's annual mean, or its bound if it has only that; 0 if it is unknown."""
        mean = self._find_mean(metric, design)
        return 0.0 if mean is None else mean.estimate_or_bound

    def _find_mean(self, metric: Metric, design: str) -> Interval | None:
        if (metric, design) not in self._means:
            self._means[metric, design] = self.estimates.estimate(self.points[design], metric)
        return self._means[metric, design]

    def _is_either_dwarfed(self, pair: Pair, metric: Metric) -> bool:
        """Return whether either design has only a bound, and so no estimated gain."""
        means = (self._find_mean(metric, design) for design in pair)
        return any(mean is not None and mean.is_dwarfed for mean in means)

    def _may_outweigh(self, pair: Pair, metric: Metric) -> bool:
        """Return whether the middle of a gain's interval exceeds the other design's sure gains."""
        design, other = pair
        gain = self.gains[pair][metric]
        middle = ((gain.low or 0.0) + (gain.high or 0.0)) / 2
        if middle <= 0 or not is_material(metric, middle, self.mean_of(metric, other)):
            return False

        weigh = self.priorities.weigh
        others_gains = self.gains[other, design].items()
        sure_s = sum(weigh(harm, max(0.0, each.low or 0.0)) for harm, each in others_gains)
        return weigh(metric, middle) > sure_s

    def _is_large(self, pair: Pair, metric: Metric) -> bool:
        """Return whether the first design's estimated gain is material for the second design."""
        _, other = pair
        gain = max(0.0, self.gains[pair][metric].estimate)
        return is_material(metric, gain, self.mean_of(metric, other))

    def _matters(self, pair: Pair, metric: Metric, backed_by: Collection[Metric]) -> bool:
        """Return whether the first design's estimated gain is large enough to decide.

        Less split brain must also be much less, or come with less of a harm that split brain
        causes. Only the harms in ``backed_by`` count for that.
        """
        if not self._is_large(pair, metric):
            return False
        if metric != SPLIT_BRAIN:
            return True

        gains = self.gains[pair]
        extra_downtime_s = 0.0
        if DOWNTIME in gains:
            extra_downtime_s = -gains[DOWNTIME].estimate * DOWNTIME.scale
        if gains[SPLIT_BRAIN].estimate > max(LONG_SPLIT_BRAIN_S, extra_downtime_s):
            return True

        harms = [harm for harm in (WRITES_LOST, SPLIT_BRAIN_RISK) if harm in backed_by]
        return any(self._is_large(pair, harm) for harm in harms)

    def list_dominating(self, design: str) -> list[str]:
        """Return the designs that dominate this one."""
        return list_dominating(design, self.decisive, self.possible, self.counted)

    def list_leading(self, designs: Sequence[str]) -> list[str]:
        """Return those of the designs that have a decisive advantage over another of them."""
        return [
            design
            for design in designs
            if any(self.has_decisive_advantage(design, other) for other in designs)
        ]

    def has_decisive_advantage(self, design: str, other: str) -> bool:
        """Return whether a design is decisively better than another in a metric that counts."""
        wins = self.decisive.get((design, other), ())
        return any(metric in self.counted for metric in wins)

    def list_undecided_metrics(self, designs: Sequence[str]) -> tuple[Metric, ...]:
        """Return the metrics in which no two designs differ significantly, but may differ much."""
        pairs = list(permutations(designs, 2))

        undecided = []
        for metric in self.metrics:
            may_be_large = any(self._may_be_large(pair, metric) for pair in pairs)
            is_significant = any(metric in self.better[pair] for pair in pairs)
            if may_be_large and not is_significant:
                undecided.append(metric)
        return tuple(undecided)

    def _may_be_large(self, pair: Pair, metric: Metric) -> bool:
        """Return whether the upper bound of the first design's gain is material, or unknown."""
        gain = self.gains[pair].get(metric)
        if gain is None:
            return False

        _, other = pair
        return gain.high is None or is_material(metric, gain.high, self.mean_of(metric, other))

    def find_shortfall(self) -> Shortfall | None:
        """Return the counted metric that needs the most years; None if the sample is enough."""
        shortfalls = []
        for gains in self.gains.values():
            for metric, gain in gains.items():
                if gain.needed and metric in self.counted:
                    shortfalls.append(Shortfall(gain.needed, metric.name, gain.period))
        return max(shortfalls, default=None)
