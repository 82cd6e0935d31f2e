"""The correction for overlapping faults, as a stratified sample of pairs.

This is the second term of an expansion in the fault rates. Three faults at once are left out; their
share is smaller again by the fraction of time in which a fault is active.

Each cause of a first fault has two samples: one of second faults that hit a master, and one of all
others. A long fault that is harmless alone is thus sure to meet a failover.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from typing import Final

import numpy as np

from sengu.experiments.annual.batches import Steps, in_parallel
from sengu.experiments.annual.cells import IMPLAUSIBLE, PLAUSIBLE, Cell
from sengu.experiments.annual.harm import (
    LONG,
    Floats,
    assume_single_episodes,
    harm_names,
    to_vector,
)
from sengu.experiments.annual.pairs import Opening, Pair, PairSampler, choose, to_shares
from sengu.experiments.annual.sampling import PointSequence, find_mean_age_s
from sengu.experiments.annual.second_faults import FirstFault, Potential, SecondFaults
from sengu.experiments.annual.strata import Stratum
from sengu.experiments.annual.table import OverlapSample, PairDetails

_FIRST_SIZES: Final = ((0.005, 4), (0.3, 8), (3.0, 16))
"""Heuristic: the first size of a sample whose pairs could add more than a share of some harm."""

_P_ESCAPE: Final = 0.75
"""Heuristic: the probability that one pair of two sources misses a harm that they can do."""

_MAX_UNCOVERED: Final = 0.05
"""Heuristic: the pairs are sampled again if they omit states with this share of the time."""

FirstFaults = Mapping[int, Sequence[tuple[float, FirstFault]]]
"""For each source, its typical incident in each state, with that state's share of the time."""


class PairCell:
    """The growing sample of the pairs whose first fault has one cause.

    ``strata`` are the states of the whole design, with their shares of the time.

    Attributes:
        key: the name of its random numbers.
        main_sources: the first and the second source that overlap for the longest time.
        pairs: the sample, each with the coordinate that chose its first fault; in that order.
    """

    def __init__(
        self,
        firsts: FirstFaults,
        seconds: SecondFaults,
        strata: Mapping[Stratum, float],
        *,
        hits_master: bool,
    ) -> None:
        numbers = list(firsts)
        self.key = f"{seconds.sources[numbers[0]].cause} {'master' if hits_master else 'other'}"
        self._sequence = PointSequence(next(iter(strata)).setup.seed, "overlaps", self.key)
        self._sampler = PairSampler(seconds, self._sequence, hits_master=hits_master)
        self._potential = _sum_potentials(firsts, seconds, hits_master=hits_master)
        row, second = divmod(int(self._potential.down_s.argmax()), len(seconds.sources))
        self.main_sources = numbers[row], second
        self._main_rate = float(seconds.rates[list(self.main_sources)].prod())

        by_source = to_shares(self._potential.down_s.sum(axis=1))
        by_source += to_shares(self._potential.writes_lost.sum(axis=1))
        self._scores = np.outer(by_source, list(strata.values())).ravel()
        self._openings = []
        for number, incidents in firsts.items():
            stores = (store for _, first in incidents for store in first.stores)
            is_stale = hits_master and any(store.has_stale_replica for store in stores)
            for stratum in strata:
                self._openings.append(Opening(number, stratum, "age" if is_stale else "length"))
        self.pairs: list[tuple[float, Pair]] = []

    @property
    def possible_harms(self) -> Floats:
        """The downtime, split brain and lost writes a year if every pair did its worst."""
        potential = self._potential
        harms: Floats = np.sum([potential.down_s, potential.split_s, potential.writes_lost], (1, 2))
        return harms

    @property
    def cost(self) -> int:
        """The work so far, in kernel events; doubling the sample takes as much again."""
        return sum(pair.cost for _, pair in self.pairs)

    def refine(self, min_size: int = 0) -> Steps:
        """Double the sample."""
        size = len(self.pairs)
        yield from in_parallel(map(self._simulate, range(size, max(min_size, 2 * size))))
        self.pairs.sort(key=lambda point: point[0])

    def _simulate(self, index: int) -> Steps:
        position = self._sequence.position(index)
        place, p_opening = choose(self._scores, position)
        pair = yield from self._sampler.simulate(self._openings[place], index)
        self.pairs.append((position, pair._replace(weight=pair.weight / p_opening)))

    def list_hidden(self, stores: tuple[str, ...]) -> OverlapSample:
        """Return what the sample may have missed: an outage, and a failover that goes wrong."""
        pairs, down_s, failovers, split_s, writes_lost = map(np.sum, self._potential)
        failover = {}
        for name, total in (("split_brain_s", split_s), ("writes_lost", writes_lost)):
            for key in (name, *(f"{name}:{store}" for store in stores)):
                failover[key] = float(total / (failovers or 1.0))
        outage = {"down_s": float(down_s / pairs)}
        harms = np.array([to_vector(outage, stores), to_vector(failover, stores)])
        assume_single_episodes(harms)
        weights = np.array([pairs, failovers]) * self._hidden_share() / self._main_rate
        return OverlapSample(np.array([self.main_sources] * 2), weights, harms)

    def _hidden_share(self) -> float:
        """Return the probability of a hidden outcome; it falls as pairs of sources recur."""
        counts = Counter((pair.opening, pair.second) for _, pair in self.pairs)
        escapes = sum(count * _P_ESCAPE ** (count - 1) for count in counts.values())
        p_escaped = escapes / len(self.pairs) if self.pairs else 1.0
        return max(IMPLAUSIBLE, PLAUSIBLE * p_escaped) / (len(self.pairs) + 1)


class Overlaps:
    """The samples of all pairs.

    ``shares`` has the occupancy of each cell's state, and ``strata`` that of each state of the
    whole design.
    """

    def __init__(
        self,
        seconds: SecondFaults,
        representatives: Sequence[int],
        shares: Mapping[Cell, float],
        strata: Mapping[Stratum, float],
    ) -> None:
        self._strata = strata
        self.cells = []
        for firsts in _group_first_faults(seconds, representatives, shares):
            for hits_master in (True, False):
                cell = PairCell(firsts, seconds, strata, hits_master=hits_master)
                if cell.possible_harms.any():
                    self.cells.append(cell)

    @property
    def size(self) -> int:
        """The number of sampled pairs."""
        return sum(len(cell.pairs) for cell in self.cells)

    def covers(self, strata: Mapping[Stratum, float]) -> bool:
        """Return whether the pairs are drawn from nearly all these states."""
        uncovered = sum(share for stratum, share in strata.items() if not self._strata.get(stratum))
        return uncovered <= _MAX_UNCOVERED

    def explore(self, levels: Floats) -> list[Steps]:
        """Return the first work on the samples that could matter beside these headline harms."""
        steps = []
        for cell in self.cells:
            share = (cell.possible_harms / levels[:LONG]).max()
            sizes = [size for min_share, size in _FIRST_SIZES if share > min_share]
            if sizes and not cell.pairs:
                steps.append(cell.refine(max(sizes)))
        return steps

    def to_sample(self, stores: tuple[str, ...]) -> OverlapSample:
        """Return the pairs as arrays, cell by cell."""
        sources = []
        weights = []
        harms = []
        for cell in self.cells:
            for _, pair in cell.pairs:
                sources.append((pair.opening.number, pair.second))
                weights.append(pair.weight / len(cell.pairs))
                harms.append(pair.excess)
        return OverlapSample.of(sources, weights, harms, len(harm_names(stores)))

    def describe(self, stores: tuple[str, ...], states: Sequence[Stratum]) -> PairDetails:
        """Return the details of `to_sample`; ``states`` are in the order of the table."""
        numbers = {stratum: number for number, stratum in enumerate(states)}
        pairs = [pair for cell in self.cells for _, pair in cell.pairs]
        hidden = [cell.list_hidden(stores) for cell in self.cells]
        return PairDetails(
            sizes={cell.key: len(cell.pairs) for cell in self.cells},
            states=np.array([numbers[pair.opening.stratum] for pair in pairs], np.int64),
            times_s=np.reshape([pair.times_s for pair in pairs], (-1, 3)),
            rivals=np.array([pair.rivals for pair in pairs]),
            hidden=OverlapSample.of(
                sources=[sample.sources for sample in hidden],
                weights=[sample.weights for sample in hidden],
                harms=[sample.harms for sample in hidden],
                width=len(harm_names(stores)),
            ),
        )


def _group_first_faults(
    seconds: SecondFaults, representatives: Sequence[int], shares: Mapping[Cell, float]
) -> list[FirstFaults]:
    """Return the first faults of each cause."""
    typical = defaultdict[int, list[tuple[float, FirstFault]]](list)
    for cell, share in shares.items():
        typical[cell.number].append((share, _describe_first_fault(cell)))
    by_cause = defaultdict[str, dict[int, list[tuple[float, FirstFault]]]](dict)
    for number, source in enumerate(seconds.sources):
        if not source.follows:
            by_cause[source.cause][number] = [
                (share, first._replace(number=number))
                for share, first in typical[representatives[number]]
            ]
    return list(by_cause.values())


def _describe_first_fault(cell: Cell) -> FirstFault:
    """Return a cell's mean incident, with the effect of its probe."""
    duration = cell.source.duration
    return FirstFault(
        number=cell.number,
        active_s=duration.mean_s if duration else cell.probe.active_s,
        duration_s=cell.mean_disturbance_s,
        age_s=max(find_mean_age_s(cell.source), cell.mean_disturbance_s / 2),
        stores=cell.probe.redundancy,
    )


def _sum_potentials(firsts: FirstFaults, seconds: SecondFaults, *, hits_master: bool) -> Potential:
    """Return the annual potential; each field has the shape (first sources, second sources)."""
    sums = np.zeros((len(Potential._fields), len(firsts), len(seconds.sources)))
    for row, (number, incidents) in enumerate(firsts.items()):
        for share, first in incidents:
            potential = seconds.assess(first, hits_master=hits_master)
            sums[:, row] += share * seconds.rates[number] * np.array(potential)
    return Potential(*sums)
