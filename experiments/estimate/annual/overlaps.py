"""The correction for overlapping faults, as a stratified sample of pairs.

This is the second term of an expansion in the fault rates; ``triples.py`` has the third.

Each cause of a first fault has two samples: one of second faults that hit a master, and one of all
others. A long fault that is harmless alone is thus sure to meet a failover. A second cause that
could do much of their harm is split off as a further sample, so that it cannot crowd out the rest.
"""

from collections import Counter, defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from typing import Final

import numpy as np

from sengu.experiments.estimate.annual.batches import Steps, in_parallel
from sengu.experiments.estimate.annual.cells import IMPLAUSIBLE, PLAUSIBLE, Cell
from sengu.experiments.estimate.annual.harm import (
    DOWN,
    LONG,
    MEAN_AGE_S,
    Floats,
    assume_single_episodes,
    harm_names,
    to_vector,
)
from sengu.experiments.estimate.annual.pairs import Pair, PairSampler, PairStart, choose, to_shares
from sengu.experiments.estimate.annual.sampling import PointSequence, find_mean_age_s
from sengu.experiments.estimate.annual.second_faults import (
    Bools,
    FirstFault,
    Potential,
    SecondFaults,
    SecondGroup,
)
from sengu.experiments.estimate.annual.strata import Stratum
from sengu.experiments.estimate.annual.table import OverlapSample, PairDetails
from sengu.experiments.results.metrics import DOWNTIME

_FIRST_SIZES: Final = ((0.005, 4), (0.3, 8), (3.0, 16))
"""Heuristic: the first size of a sample whose pairs could add more than a share of some harm."""

_UNATTENDED_SIZE: Final = 8
"""Heuristic: the least first size of a sample whose pairs could leave a lasting outage."""

_MIN_LASTING_SHARE: Final = 0.02
"""Heuristic: pairs get that size if their lasting outages could add this share to the downtime."""

_MAJOR_OF_HARM: Final = 0.3
_MAJOR_OF_PAIRS: Final = 0.1
"""Heuristic: a second cause has its own sample if its worst case exceeds both these shares: of an
annual harm, and of the worst case of all second causes."""

_P_ESCAPE: Final = 0.75
"""Heuristic: the probability that one pair of two sources misses a harm that they can do."""

_MAX_UNCOVERED: Final = 0.05
"""Heuristic: the pairs are sampled again if they omit states with this share of the time."""

FirstFaults = Mapping[int, Sequence[tuple[float, FirstFault]]]
"""For each source, its typical incident in each state, with that state's share of the time."""


class PairCell:
    """The growing sample of the pairs whose first fault has one cause.

    ``strata`` are the states of the whole design, with their shares of the time, and ``potential``
    is the result of `_sum_potentials`. ``losses`` is the result of `_sum_losses`.

    Attributes:
        key: the name of its random numbers.
        worst_harms: the annual `Potential.worst_harms`.
        per_year: the number of its pairs that occur in a year.
        main_sources: the first and the second source that could cause the most downtime.
        pairs: the sample, each with the coordinate that chose its first fault; in that order.
    """

    def __init__(
        self,
        firsts: FirstFaults,
        seconds: SecondFaults,
        strata: Mapping[Stratum, float],
        *,
        key: str,
        group: SecondGroup,
        potential: Potential,
        losses: Mapping[str, Floats],
    ) -> None:
        numbers = list(firsts)
        self.key = key
        self._sequence = PointSequence(next(iter(strata)).setup.seed, "overlaps", key)
        self._sampler = PairSampler(seconds, self._sequence, group)
        self._potential = potential.select(group.sources)
        self._losses = {store: float(lost @ group.sources) for store, lost in losses.items()}
        self.worst_harms = self._potential.worst_harms
        self.per_year = float(self._potential.pairs.sum())
        row, second = divmod(int(self._potential.downtime_s.argmax()), len(seconds.sources))
        self.main_sources = numbers[row], second
        self._main_rate = float(seconds.rates[list(self.main_sources)].prod())

        by_source = to_shares(self._potential.downtime_s.sum(axis=1))
        by_source += to_shares(self._potential.writes_lost.sum(axis=1))
        self._scores = np.outer(by_source, list(strata.values())).ravel()
        self._openings = []
        for number, incidents in firsts.items():
            stores = (store for _, first in incidents for store in first.stores)
            is_stale = group.hits_master and any(store.has_stale_replica for store in stores)
            for stratum in strata:
                self._openings.append(PairStart(number, stratum, "age" if is_stale else "length"))
        self.pairs: list[tuple[float, Pair]] = []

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
        pairs, _, downtime_s, failovers, split_s, writes_lost = map(np.sum, self._potential)
        totals = {"split_brain_s": float(split_s), "writes_lost": float(writes_lost)}
        for store in stores:
            totals[f"split_brain_s:{store}"] = float(split_s)
            totals[f"writes_lost:{store}"] = self._losses.get(store, 0.0)
        failover = {name: float(total / (failovers or 1.0)) for name, total in totals.items()}
        outage = {DOWNTIME.harm: float(downtime_s / pairs)}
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
    """The samples of all pairs, at one set of fault rates.

    ``shares`` has the occupancy of each cell's state, and ``strata`` that of each state of the
    whole design. ``levels`` are the headline harms of single faults. ``min_sizes`` has the sizes
    that samples have needed at other rates, by key.
    """

    def __init__(
        self,
        seconds: SecondFaults,
        representatives: Sequence[int],
        shares: Mapping[Cell, float],
        strata: Mapping[Stratum, float],
        levels: Floats,
        min_sizes: Mapping[str, int],
    ) -> None:
        self._strata = strata
        self._min_sizes = min_sizes
        self.cells = []
        causes = [source.cause for source in seconds.sources]
        for cause, firsts in _group_first_faults(seconds, representatives, shares).items():
            for name, hits_master in ((f"{cause} master", True), (f"{cause} other", False)):
                potential = _sum_potentials(firsts, seconds, hits_master=hits_master)
                losses = _sum_losses(firsts, seconds) if hits_master else {}
                for key, sources in _split_by_cause(name, potential, causes, levels, min_sizes):
                    group = SecondGroup(sources, hits_master)
                    cell = PairCell(
                        firsts,
                        seconds,
                        strata,
                        key=key,
                        group=group,
                        potential=potential,
                        losses=losses,
                    )
                    if cell.worst_harms.any():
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
            share = (cell.worst_harms / levels[:LONG]).max()
            sizes = [size for min_share, size in _FIRST_SIZES if share > min_share]
            if sizes and not cell.pairs:
                steps.append(cell.refine(max(*sizes, self._min_sizes.get(cell.key, 0))))
        return steps

    def search_lasting(self, levels: Floats) -> list[Steps]:
        """Return more work for a design without operators, where any pair could leave an outage."""
        min_per_year = _MIN_LASTING_SHARE * levels[DOWN] / MEAN_AGE_S
        return [
            cell.refine(max(_UNATTENDED_SIZE, self._min_sizes.get(cell.key, 0)))
            for cell in self.cells
            if len(cell.pairs) < _UNATTENDED_SIZE and cell.per_year > min_per_year
        ]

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


def _split_by_cause(
    name: str, potential: Potential, causes: Sequence[str], levels: Floats, known: Container[str]
) -> Iterator[tuple[str, Bools]]:
    """Yield the key and the sources of each major or ``known`` second cause, and then the rest."""
    least = np.maximum(_MAJOR_OF_HARM * levels[:LONG], _MAJOR_OF_PAIRS * potential.worst_harms)
    rest = np.ones(len(causes), np.bool_)
    for cause in dict.fromkeys(causes):
        key = f"{name} {cause}"
        sources = np.array(causes) == cause
        if key in known or (potential.select(sources).worst_harms > least).any():
            rest &= ~sources
            yield key, sources
    yield name, rest


def _group_first_faults(
    seconds: SecondFaults, representatives: Sequence[int], shares: Mapping[Cell, float]
) -> Mapping[str, FirstFaults]:
    """Return the first faults of each cause."""
    typical = defaultdict[int, list[tuple[float, FirstFault]]](list)
    for cell, share in shares.items():
        typical[cell.number].append((share, _describe_first_fault(cell)))
    by_cause = defaultdict[str, dict[int, list[tuple[float, FirstFault]]]](dict)
    for number, source in enumerate(seconds.sources):
        by_cause[source.cause][number] = [
            (share, first._replace(number=number))
            for share, first in typical[representatives[number]]
        ]
    return by_cause


def _describe_first_fault(cell: Cell) -> FirstFault:
    """Return a cell's mean incident, with the effect of its probe."""
    return FirstFault(
        number=cell.number,
        active_s=cell.mean_active_s,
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


def _sum_losses(firsts: FirstFaults, seconds: SecondFaults) -> Mapping[str, Floats]:
    """Return each data store's part of the annual `Potential.writes_lost`, by second source."""
    losses = defaultdict[str, Floats](lambda: np.zeros(len(seconds.sources)))
    for number, incidents in firsts.items():
        for share, first in incidents:
            for store in first.stores:
                potential = seconds.assess(first._replace(stores=(store,)), hits_master=True)
                losses[store.name] += share * seconds.rates[number] * potential.writes_lost
    return losses
