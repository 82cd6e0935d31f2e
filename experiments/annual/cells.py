"""A cell: the incidents of one fault in one state, stratified by the fault's duration."""

from __future__ import annotations

from collections.abc import Callable
from math import sqrt
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.harm import Floats
from sengu.experiments.annual.incidents import History, Outcome
from sengu.experiments.annual.sampling import (
    Injection,
    PointSequence,
    select_injection,
    select_probe,
)
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.simulation.recording.rest_state import RestState

FIRST_SIZE: Final = 2
"""The size of a cell's first sample. Each refinement doubles it."""

Simulate = Callable[[History, Injection], Outcome]


class Point(NamedTuple):
    """A simulated incident; points sort by the duration of their fault."""

    position: float
    likelihood_ratio: float
    outcome: Outcome


def choose_history(histories: list[History], index: int, coordinate: float) -> History:
    """Return the world for a point.

    Worlds in the same state still differ, for example in the leader of etcd. Each costs a
    checkpoint, so only larger samples use more of them.
    """
    available = histories[: max(FIRST_SIZE, index.bit_length() + 1)]
    return available[int(coordinate * len(available))]


class Cell:
    """The sample of one fault in one state.

    A severe *probe* comes first. If it does no harm and leaves the state unchanged, the cell is
    taken to be harmless and is not sampled.

    Attributes:
        state: the state before each incident.
        number: the index of the source.
        points: the sample, ordered by position.
        weights: the probability that each point represents.
        harms: the harm vector of each point.
    """

    def __init__(self, state: RestState, number: int, source: IncidentSource, seed: int) -> None:
        self.state, self.number, self.source = state, number, source
        self._sequence = PointSequence(seed, *self.key)
        self.points: list[Point] = []
        self.weights: Floats = np.zeros(0)
        self.harms: Floats = np.zeros(0)

    @property
    def key(self) -> tuple[str, ...]:
        """The name of its random numbers. Cells with the same key have correlated errors."""
        return self.source.name, *self.state.masters

    def run_probe(self, histories: list[History], simulate: Simulate) -> None:
        """Simulate the probe."""
        injection, position = select_probe(self.number, self.source, self._sequence.nonce(-1))
        history = choose_history(histories, 0, self._sequence.coordinate(-1, 1))
        self.probe = Point(position, 0.0, simulate(history, injection))
        self._probe_quantile = injection.quantile

    @property
    def is_harmless(self) -> bool:
        """Whether the probe had no effect."""
        return not self.probe.outcome.harm.any() and self.probe.outcome.state == self.state

    @property
    def mean_duration_s(self) -> float:
        """The mean time from the fault until the world is at rest; a guess without a sample."""
        if self.points:
            return float(self.weights @ [point.outcome.duration_s for point in self.points])
        duration, probed_s = self.source.duration, self.probe.outcome.duration_s
        if duration is None or self._probe_quantile is None:
            return probed_s
        # Timers that a long fault leaves running are not started by one that is over at once.
        settling_s = max(0.0, probed_s - duration.value_at(self._probe_quantile))
        return min(probed_s, duration.mean_s + min(settling_s, 10 * duration.mean_s))

    @property
    def lasting_outage_s(self) -> float:
        """The mean downtime if every fault were an outage until its end; 0 if the probe is not."""
        duration, probed = self.source.duration, self.probe.outcome
        if duration is None or self._probe_quantile is None:
            return 0.0
        return duration.mean_s * float(probed.harm[0] > duration.value_at(self._probe_quantile) / 2)

    @property
    def refinement_cost(self) -> int:
        """The expected cost of doubling the sample, in kernel events."""
        return sum(point.outcome.cost for point in self.points)

    def refine(self, histories: list[History], simulate: Simulate) -> None:
        """Double the sample."""
        sequence, size = self._sequence, len(self.points)
        for index in range(size, max(FIRST_SIZE, 2 * size)):
            position, hosts = sequence.position(index), sequence.coordinate(index, 0)
            injection, ratio = select_injection(
                self.number, self.source, position, hosts, sequence.nonce(index)
            )
            history = choose_history(histories, index, sequence.coordinate(index, 1))
            self.points.append(Point(position, ratio, simulate(history, injection)))
        self.points.sort(key=lambda point: point.position)
        self.harms = np.array([point.outcome.harm for point in self.points])
        self.weights = np.array([point.likelihood_ratio for point in self.points]) / len(
            self.points
        )
        # The shortest fault takes the remaining probability, which makes a constant harm exact.
        self.weights[0] = max(0.0, 1.0 - self.weights[1:].sum())

    def error_terms(self, values: Floats) -> Floats:
        """Return terms whose squares add up to the variance of ``weights @ values``.

        With one point in each stratum, the variance is estimated from successive differences (K.
        Wolter, "Introduction to Variance Estimation", 2007, chapter 8). That is conservative.
        """
        size = len(self.points)
        contributions = self.weights[:, None] * (values - values[0])
        terms: Floats = np.diff(contributions, axis=0) * sqrt(size / (2 * (size - 1)))
        return terms
