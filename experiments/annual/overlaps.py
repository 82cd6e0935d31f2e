"""The correction for overlapping faults: their joint harm minus the harm of each alone.

This is the second term of an expansion in the fault rates. Three faults at once are left out; their
share is smaller again by the fraction of time in which a fault is active.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

import numpy as np

from sengu.experiments.annual.cells import Cell, choose_history
from sengu.experiments.annual.harm import LONG, Floats, count_long_split_brains
from sengu.experiments.annual.incidents import History, IncidentRunner
from sengu.experiments.annual.sampling import Injection, PointSequence, select_injection
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.annual.table import OverlapSample
from sengu.experiments.simulation.recording.rest_state import RestState
from sengu.sim.clock import YEAR_S, from_seconds

_FIRST_SIZE: Final = 16

_MIN_DURATION_S: Final = 1.0
"""Heuristic: even a fault that is over at once can disturb another incident."""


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
        cells: Mapping[RestState, Sequence[Cell]],
        occupancy: Floats,
        sources: Sequence[IncidentSource],
        seed: int,
    ) -> None:
        """Create an empty sample. ``cells`` maps each state to the cell of each source."""
        self._cells, self._sources = [*cells.values()], sources
        self._sequence = PointSequence(seed, "overlaps")
        self._rates = rates = np.array([source.effective_per_year for source in sources])
        durations_s = [[cell.mean_duration_s for cell in row] for row in self._cells]
        first_s = np.maximum(durations_s, _MIN_DURATION_S)[:, :, None]
        self._potential_s2 = first_s * np.minimum(first_s, first_s.transpose(0, 2, 1))
        exposures = occupancy[:, None, None] * np.outer(rates, rates) * self._potential_s2 / YEAR_S
        is_planned = [bool(source.planned) for source in sources]
        exposures *= ~np.outer(is_planned, is_planned)  # Their windows are known to be apart.
        # Similar pairs are neighbours in the sequence if the state varies fastest.
        self._cumulative_s = exposures.transpose(1, 2, 0).cumsum()
        self.exposure_s = float(self._cumulative_s[-1])
        self._pairs: list[tuple[tuple[int, int], float, Floats]] = []
        self.size = self.refinement_cost = 0

    def to_sample(self) -> OverlapSample:
        """Return the sample as arrays."""
        sources, weights, harms = map(np.array, zip(*self._pairs, strict=True))
        return OverlapSample(sources, weights / self.size, harms)

    def refine(self, histories: Mapping[RestState, list[History]], runner: IncidentRunner) -> None:
        """Double the sample."""
        cost = runner.cost
        for index in range(self.size, max(_FIRST_SIZE, 2 * self.size)):
            self._pairs.append(self._simulate(index, histories, runner))
        self.size = len(self._pairs)
        self.refinement_cost += runner.cost - cost

    def _simulate(
        self, index: int, histories: Mapping[RestState, list[History]], runner: IncidentRunner
    ) -> tuple[tuple[int, int], float, Floats]:
        """Return the sources of a pair, its weight in a sample of one, and its excess harm."""
        sequence, count = self._sequence, len(self._sources)
        position = sequence.position(index)
        place = int(np.searchsorted(self._cumulative_s, position * self.exposure_s))
        first_number, rest = divmod(place, count * len(self._cells))
        second_number, state = divmod(rest, len(self._cells))
        first, first_ratio = self._injection(first_number, index, 0)
        second, second_ratio = self._injection(second_number, index, 1)
        second_cell = self._cells[state][second_number]
        history = choose_history(histories[second_cell.state], 0, sequence.coordinate(index, 3))
        alone = runner.run(history, first)
        delay_ns = from_seconds(alone.duration_s * sequence.coordinate(index, 2))
        excess = runner.run(history, first, (delay_ns, second)).harm - alone.harm
        if not second_cell.is_harmless:
            excess -= runner.run(history, second._replace(nonce=first.nonce)).harm
        weight = self.exposure_s * alone.duration_s * first_ratio * second_ratio
        potential_s2 = self._potential_s2[state, first_number, second_number]
        rates = self._rates[first_number] * self._rates[second_number]
        excess[LONG] = count_long_split_brains(excess)
        return (first_number, second_number), weight / potential_s2 / rates, excess

    def _injection(self, number: int, index: int, dimension: int) -> tuple[Injection, float]:
        nonce = self._sequence.nonce(2 * index + dimension)
        position = self._sequence.coordinate(index, dimension)
        return select_injection(number, self._sources[number], position, nonce / 2**52, nonce)
