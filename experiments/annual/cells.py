"""A cell: the incidents of one fault in one state, stratified by the fault's duration."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.harm import (
    COUNTS,
    DOWN,
    LONG,
    MEASURED,
    SPLIT,
    Floats,
    count_long_split_brains,
    harm_names,
    to_vector,
)
from sengu.experiments.annual.incidents import History, Outcome
from sengu.experiments.annual.sampling import (
    Injection,
    PointSequence,
    select_injection,
    select_probe,
)
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.annual.table import CellSample, weigh
from sengu.experiments.simulation.recording.rest_state import RestState

FIRST_SIZE: Final = 2
"""The size of a cell's first sample. Each refinement doubles it."""

_PLAUSIBLE, _IMPLAUSIBLE = 1 / 3, 0.005
"""Heuristic: a sample of n incidents may hide an outcome that has a probability of this / n.

The first applies to an outage if the fault caused any downtime, and to a split brain if it caused a
failover. For example, mysqlfailover exits in 1 failover of 130, and the outage lasts until the
repair.
"""

_INTERVENTION_S: Final = 300.0
"""Heuristic: how long a hidden outcome outlasts its fault, until an operator ends it."""

_SWITCHING_S: Final = 30.0
"""Heuristic: how long clients may write to an old master beyond the split brain that was seen."""

_FAILOVERS: Final = [MEASURED.index(name) for name in ("failovers_true", "failovers_false")]

Simulate = Callable[[History, Injection], Outcome]


class Point(NamedTuple):
    """A simulated incident; points sort by the duration of their fault."""

    position: float
    place: int
    likelihood_ratio: float
    outcome: Outcome


def choose_history(histories: list[History], index: int, coordinate: float) -> History:
    """Return the world for a point.

    Worlds in the same state still differ, for example in the leader of etcd, and in the offset
    between two timers of equal period. Each costs a checkpoint, so only larger samples use more.
    """
    available = histories[: max(FIRST_SIZE, index.bit_length() + 1, index // 2)]
    return available[int(coordinate * len(available))]


class Cell:
    """The growing sample of one fault in one state.

    A severe *probe* comes first. If it has no effect, the cell starts without a sample.

    Attributes:
        state: the state before each incident.
        number: the index of the source.
        points: the sample, ordered by position.
    """

    def __init__(self, state: RestState, number: int, source: IncidentSource, seed: int) -> None:
        self.state, self.number, self.source = state, number, source
        self._key = source.name, *state.masters
        self._sequence = PointSequence(seed, *self._key)
        self.points: list[Point] = []

    def run_probe(self, histories: list[History], simulate: Simulate) -> None:
        """Simulate the probe."""
        injection, position = select_probe(self.number, self.source, self._sequence.nonce(-1))
        history = choose_history(histories, 0, self._sequence.coordinate(-1, 1))
        self.probe = Point(position, -1, 0.0, simulate(history, injection))
        self._probe_quantile = injection.quantile

    @property
    def is_harmless(self) -> bool:
        """Whether no incident so far had any effect."""
        outcomes = (point.outcome for point in (self.probe, *self.points))
        return not any(outcome.harm.any() or outcome.state != self.state for outcome in outcomes)

    @property
    def weights(self) -> Floats:
        """The probability that each point represents."""
        return weigh(np.array([point.likelihood_ratio for point in self.points]))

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
    def refinement_cost(self) -> int:
        """The expected cost of doubling the sample, in kernel events."""
        costs = sum(point.outcome.cost for point in self.points)
        return costs or FIRST_SIZE * self.probe.outcome.cost

    def refine(self, histories: list[History], simulate: Simulate) -> None:
        """Double the sample."""
        sequence, size = self._sequence, len(self.points)
        for index in range(size, max(FIRST_SIZE, 2 * size)):
            position, hosts = sequence.position(index), sequence.coordinate(index, 0)
            injection, ratio = select_injection(
                self.number, self.source, position, hosts, sequence.nonce(index)
            )
            history = choose_history(histories, index, sequence.coordinate(index, 1))
            self.points.append(Point(position, index, ratio, simulate(history, injection)))
        self.points.sort(key=lambda point: point.position)

    def to_sample(
        self, number_of: Callable[[RestState], int], write_rates: dict[str, float]
    ) -> CellSample:
        """Return the sample as arrays; ``write_rates`` are the writes a second to each store."""
        outcomes = [point.outcome for point in self.points]
        width = len(harm_names(tuple(write_rates)))
        harms = np.array([outcome.harm for outcome in outcomes]).reshape(-1, width)
        return CellSample(
            number_of(self.state),
            self.number,
            self._key,
            np.array([point.place for point in self.points], dtype=np.int64),
            np.array([point.likelihood_ratio for point in self.points]),
            harms,
            np.array([number_of(outcome.state) for outcome in outcomes], dtype=np.int64),
            *self._hidden_outcomes(harms, write_rates),
        )

    def _hidden_outcomes(
        self, harms: Floats, write_rates: dict[str, float]
    ) -> tuple[Floats, Floats]:
        """Return the harms and the counts of what the sample may have missed.

        These are an outage until the fault's end, a split brain, and last a move to another state.
        Only a transient fault leaves two masters with clients for its whole duration.
        """
        source, seen = self.source, np.vstack([harms, self.probe.outcome.harm])
        fails_over, has_downtime = bool(seen[:, _FAILOVERS].any()), bool(seen[:, DOWN].any())
        lasts_s = source.duration.mean_s if source.duration else self.mean_duration_s
        mean_down_s = float(self.weights @ harms[:, DOWN])
        # A fault of some of a site's hosts may also be milder than all that were sampled.
        missed_s = max(0.0, lasts_s - mean_down_s * (not source.exposed_hosts))
        outage = {"down_s": missed_s + _INTERVENTION_S * fails_over}
        split_s = lasts_s if source.is_transient else _INTERVENTION_S * fails_over
        written_s = min(mean_down_s, 1.0)
        if source.is_transient:
            written_s = min(lasts_s, float(self.weights @ harms[:, SPLIT]) + _SWITCHING_S)
        split = {f"split_brain_s:{store}": split_s for store in write_rates}
        split |= {f"writes_lost:{store}": written_s * rate for store, rate in write_rates.items()}
        split |= dict.fromkeys((*COUNTS, "needless_failovers"), 1.0)
        split |= dict.fromkeys(("split_brain_s", "split_written_s"), split_s * bool(write_rates))
        split["writes_lost"] = written_s * max(write_rates.values(), default=0.0)
        vectors = np.array([to_vector(harm, tuple(write_rates)) for harm in (outage, split, {})])
        vectors[:, LONG] = count_long_split_brains(vectors)
        counts = np.where([has_downtime or fails_over, fails_over], _PLAUSIBLE, _IMPLAUSIBLE)
        return vectors, np.append(counts, _PLAUSIBLE * fails_over)
