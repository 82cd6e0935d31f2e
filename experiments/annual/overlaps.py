"""The correction for overlapping faults: their joint harm minus the harm of each alone.

This is the second term of an expansion in the fault rates. Three faults at once are left out; their
share is smaller again by the fraction of time in which a fault is active.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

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
        self._strata, self._sources, self._is_harmful = [*strata], sources, is_harmful
        self._cumulative_shares = np.cumsum([*strata.values()])
        self._sequence = PointSequence(self._strata[0].setup.seed, "overlaps")
        self._rates = rates = np.array([source.effective_per_year for source in sources])
        first_s = np.maximum(durations_s, _MIN_DURATION_S)[:, None]
        relevance = np.where(are_related, 1.0, _UNRELATED)
        self._potential_s2 = first_s * np.minimum(first_s, first_s.T) * relevance
        exposures = np.outer(rates, rates) * self._potential_s2 / YEAR_S
        is_planned = [bool(source.planned) for source in sources]
        exposures *= ~np.outer(is_planned, is_planned)  # Their windows are known to be apart.
        is_primary = [not source.follows for source in sources]
        exposures *= np.outer(is_primary, is_primary)  # A pair includes its at-boot faults.
        self._cumulative_s = exposures.cumsum()
        self.exposure_s = float(self._cumulative_s[-1])
        self._pairs: dict[int, tuple[tuple[int, int], float, Floats]] = {}
        self.size = self.refinement_cost = 0

    def to_sample(self) -> OverlapSample:
        """Return the sample as arrays."""
        pairs = (self._pairs[index] for index in range(self.size))
        sources, weights, harms = map(np.array, zip(*pairs, strict=True))
        return OverlapSample(sources, weights / self.size, harms)

    def refine(self) -> Steps:
        """Double the sample."""
        indices = range(self.size, max(_FIRST_SIZE, 2 * self.size))
        yield from in_parallel(map(self._simulate, indices))
        self.size = len(self._pairs)

    def _simulate(self, index: int) -> Steps:
        """Add the sources of a pair, its weight in a sample of one, and its excess harm."""
        sequence = self._sequence
        position_s = sequence.position(index) * self.exposure_s
        place = int(np.searchsorted(self._cumulative_s, position_s))
        numbers = first_number, second_number = divmod(place, len(self._sources))
        first, first_ratio = self._injection(first_number, index, 0)
        second, second_ratio = self._injection(second_number, index, 1)
        share = sequence.coordinate(index, 4) * self._cumulative_shares[-1]
        stratum = self._strata[int(np.searchsorted(self._cumulative_shares, share))]
        draw = Draw(first, 0, sequence.coordinate(index, 3))
        ((incident, alone),) = yield from stratum.simulate([draw])
        outcomes = [alone]
        delay_s = alone.duration_s * sequence.coordinate(index, 2)
        excess = np.zeros_like(alone.harm)
        # A source cannot fail again while its fault lasts, and its rate already allows for that.
        if first_number != second_number or delay_s >= alone.active_s:
            incidents = [incident._replace(second=(from_seconds(delay_s), second))]
            if self._is_harmful[second_number]:
                incidents.append(incident._replace(first=second._replace(nonce=first.nonce)))
            both, *later = yield incidents
            excess = both.harm - alone.harm - sum(outcome.harm for outcome in later)
            excess[LONG] = count_long_split_brains(excess)
            outcomes = [alone, both, *later]
        self.refinement_cost += sum(outcome.cost for outcome in outcomes)
        weight = self.exposure_s * alone.duration_s * first_ratio * second_ratio
        rates = self._rates[first_number] * self._rates[second_number]
        self._pairs[index] = numbers, weight / self._potential_s2[numbers] / rates, excess

    def _injection(self, number: int, index: int, dimension: int) -> tuple[Injection, float]:
        nonce = self._sequence.nonce(2 * index + dimension)
        position = self._sequence.coordinate(index, dimension)
        return select_injection(self._sources[number], position, nonce / 2**52, nonce)
