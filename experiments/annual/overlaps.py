"""The correction for overlapping faults: their joint harm minus the harm of each alone.

This is the second term of an expansion in the fault rates. Three faults at once are left out; their
share is smaller again by the fraction of time in which a fault is active.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.annual.batches import Steps, in_parallel
from sengu.experiments.annual.harm import LONG, Floats, count_long_split_brains
from sengu.experiments.annual.sampling import Injection, PointSequence, select_injection
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.annual.strata import Draw, Stratum
from sengu.experiments.annual.table import OverlapSample
from sengu.sim.clock import YEAR_S, from_seconds

_FIRST_SIZE: Final = 16

_MIN_DURATION_S: Final = 1.0
"""Heuristic: even a fault that is over at once can disturb another incident."""

_UNRELATED: Final = 0.1
"""Heuristic: faults of different parts share only the operators, so they are sampled less often."""


_FIRST_FAULT, _SECOND_FAULT, _DELAY, _WORLD, _STATE = range(5)
"""The meaning of each coordinate of a quasi-random point."""


class _Pair(NamedTuple):
    """The sources of two faults, their weight in a sample of one, and their excess harm."""

    sources: tuple[int, int]
    weight: float
    excess: Floats


class Overlaps:
    """An importance sample of pairs of faults.

    A pair is drawn in proportion to its *exposure*: the seconds a year in which both are active.

    Attributes:
        exposure_s: the exposure of all pairs; roughly the downtime if every overlap were an outage.
        size: the number of sampled pairs.
        refinement_cost: the expected cost of doubling the sample, in kernel events.
    """

    def __init__(
        self,
        strata: Mapping[Stratum, float],
        sources: Sequence[IncidentSource],
        durations_s: Floats,
        is_harmful: NDArray[np.bool_],
        are_related: NDArray[np.bool_],
    ) -> None:
        """Create an empty sample.

        ``strata`` are the states of the whole design with their shares of the time.
        ``durations_s`` is the mean duration of each source's incidents, and ``is_harmful`` whether
        any of them had an effect. ``are_related`` says which pairs of sources touch a common part.
        """
        self._strata = list(strata)
        self._sources = sources
        self._is_harmful = is_harmful
        self._cumulative_shares = np.cumsum(list(strata.values()))
        self._sequence = PointSequence(self._strata[0].setup.seed, "overlaps")
        self._rates = np.array([source.effective_per_year for source in sources])
        first_s = np.maximum(durations_s, _MIN_DURATION_S)[:, None]
        relevance = np.where(are_related, 1.0, _UNRELATED)
        self._potential_s2 = first_s * np.minimum(first_s, first_s.T) * relevance
        exposures = np.outer(self._rates, self._rates) * self._potential_s2 / YEAR_S
        is_planned = [bool(source.planned) for source in sources]
        exposures *= ~np.outer(is_planned, is_planned)  # Their windows are known to be apart.
        is_primary = [not source.follows for source in sources]
        exposures *= np.outer(is_primary, is_primary)  # A pair includes its at-boot faults.
        self._cumulative_s = exposures.cumsum()
        self.exposure_s = float(self._cumulative_s[-1])
        self._pairs: dict[int, _Pair] = {}
        self.size = 0
        self.refinement_cost = 0

    def to_sample(self) -> OverlapSample:
        """Return the sample as arrays."""
        pairs = [self._pairs[index] for index in range(self.size)]
        return OverlapSample(
            sources=np.array([pair.sources for pair in pairs]),
            weights=np.array([pair.weight for pair in pairs]) / self.size,
            harms=np.array([pair.excess for pair in pairs]),
        )

    def refine(self) -> Steps:
        """Double the sample."""
        indices = range(self.size, max(_FIRST_SIZE, 2 * self.size))
        yield from in_parallel(map(self._simulate, indices))
        self.size = len(self._pairs)

    def _simulate(self, index: int) -> Steps:
        """Add the pair at a point of the sequence."""
        numbers = self._select_sources(index)
        first_number, second_number = numbers
        first, first_ratio = self._injection(first_number, index, _FIRST_FAULT)
        second, second_ratio = self._injection(second_number, index, _SECOND_FAULT)
        draw = Draw(first, place=0, coordinate=self._sequence.coordinate(index, _WORLD))
        simulated = yield from self._select_stratum(index).simulate([draw])
        incident, alone = simulated[0]
        self.refinement_cost += alone.cost

        delay_s = alone.duration_s * self._sequence.coordinate(index, _DELAY)
        excess = np.zeros_like(alone.harm)
        # A source cannot fail again while its fault lasts, and its rate already allows for that.
        if first_number != second_number or delay_s >= alone.active_s:
            incidents = [incident._replace(second=(from_seconds(delay_s), second))]
            if self._is_harmful[second_number]:
                incidents.append(incident._replace(first=second._replace(nonce=first.nonce)))
            outcomes = yield incidents
            self.refinement_cost += sum(outcome.cost for outcome in outcomes)
            both, *second_alone = outcomes
            excess = both.harm - alone.harm - sum(outcome.harm for outcome in second_alone)
            excess[LONG] = count_long_split_brains(excess)

        # The importance weight: how often the pair occurs, over the probability of drawing it.
        weight = self.exposure_s * alone.duration_s * first_ratio * second_ratio
        weight /= self._potential_s2[numbers]
        weight /= self._rates[first_number] * self._rates[second_number]
        self._pairs[index] = _Pair(numbers, weight, excess)

    def _select_sources(self, index: int) -> tuple[int, int]:
        position_s = self._sequence.position(index) * self.exposure_s
        place = int(np.searchsorted(self._cumulative_s, position_s))
        return divmod(place, len(self._sources))

    def _select_stratum(self, index: int) -> Stratum:
        share = self._sequence.coordinate(index, _STATE) * self._cumulative_shares[-1]
        return self._strata[int(np.searchsorted(self._cumulative_shares, share))]

    def _injection(self, number: int, index: int, dimension: int) -> tuple[Injection, float]:
        nonce = self._sequence.nonce(2 * index + dimension)
        position = self._sequence.coordinate(index, dimension)
        return select_injection(
            self._sources[number], position, hosts_position=nonce / 2**52, nonce=nonce
        )
