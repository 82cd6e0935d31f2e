"""The downtime from three faults at once, as a stratified sample of triples.

This is the third term of the expansion in ``overlaps.py``. It matters if repairs are long, and the
design survives every pair. Each point of the sample is a random moment at which three faults are
active. Their excess is the joint downtime, minus that of each pair, plus that of each fault alone.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.batches import Steps, in_parallel
from sengu.experiments.estimate.annual.cells import IMPLAUSIBLE
from sengu.experiments.estimate.annual.harm import DOWN, Floats, keep_downtime
from sengu.experiments.estimate.annual.incidents import Incident
from sengu.experiments.estimate.annual.sampling import Injection, PointSequence, select_injection
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.annual.strata import Draw, Stratum
from sengu.experiments.estimate.annual.table import TripleSample
from sengu.sim.clock import YEAR_S, from_seconds

FIRST_TRIPLES: Final = 16


class _ActiveFault(NamedTuple):
    """A fault that is active at the sampled moment, since ``age_s`` and for ``remaining_s``."""

    number: int
    injection: Injection
    age_s: float
    remaining_s: float


class _Triple(NamedTuple):
    """A simulated triple; its sources are in the order of their faults."""

    position: float
    sources: tuple[int, ...]
    overlap_s: float
    excess: Floats
    cost: int


class Triples:
    """The growing sample of triples. ``strata`` are the whole design's states, with their shares.

    Attributes:
        total_s: the seconds a year in which a triple is active, summed over all triples.
    """

    def __init__(self, sources: Sequence[IncidentSource], strata: Mapping[Stratum, float]) -> None:
        self._sources = sources
        self._strata = strata
        self._seed = next(iter(strata)).setup.seed
        self._sequence = PointSequence(self._seed, "triples")
        self._triples: list[_Triple] = []

        # Entry i of row k: the probability that source i is active, and k of the later ones.
        self._p_active = np.array([source.p_active for source in sources])
        self._p_leading = [self._p_active]
        for _ in range(2):
            p_later = np.append(self._p_leading[-1][:0:-1].cumsum()[::-1], 0.0)
            self._p_leading.append(self._p_active * p_later)
        self.total_s = YEAR_S * float(self._p_leading[-1].sum())

    @property
    def per_year(self) -> float:
        """The triples that begin in a year: as many as end, at the end of any of their faults."""
        ends_per_s = [1 / source.mean_active_s for source in self._sources if source.p_active]
        p_active = self._p_active[self._p_active > 0]
        p_others = p_active.sum() - p_active
        p_two_others = (p_others**2 - (p_active**2).sum() + p_active**2) / 2
        return YEAR_S * float((p_active * p_two_others) @ ends_per_s) if self.total_s else 0.0

    @property
    def size(self) -> int:
        """The number of sampled triples."""
        return len(self._triples)

    @property
    def cost(self) -> int:
        """The work so far, in kernel events; doubling the sample takes as much again."""
        return sum(triple.cost for triple in self._triples)

    def refine(self) -> Steps:
        """Double the sample."""
        indices = range(self.size, max(FIRST_TRIPLES, 2 * self.size))
        yield from in_parallel(map(self._simulate, indices))
        self._triples.sort(key=lambda triple: triple.position)

    def to_sample(self) -> TripleSample:
        """Return the triples as arrays. Each stands for an equal part of `total_s`."""
        part_s = self.total_s / self.size
        seen = {frozenset(triple.sources) for triple in self._triples}
        seen_s = YEAR_S * sum(float(self._p_active[sorted(each)].prod()) for each in seen)
        return TripleSample(
            sources=np.array([triple.sources for triple in self._triples], np.int64),
            frequencies=np.array([part_s / triple.overlap_s for triple in self._triples]),
            harms=np.array([triple.excess for triple in self._triples]),
            unseen_s=float(np.clip(self.total_s - seen_s, IMPLAUSIBLE * part_s, part_s)),
        )

    def _simulate(self, index: int) -> Steps:
        position = self._sequence.position(index)
        numbers, stratum = self._choose(position)
        faults = [self._draw_fault(number, index) for number in numbers]
        faults.sort(key=lambda fault: -fault.age_s)
        first, second, third = faults

        draw = Draw(first.injection, place=0, coordinate=self._sequence.coordinate(index, 0))
        [(incident, alone)] = yield from stratum.simulate([draw])
        all_three = incident._replace(
            second=(from_seconds(first.age_s - second.age_s), second.injection),
            third=(from_seconds(first.age_s - third.age_s), third.injection),
        )
        [joint] = yield [all_three]

        excess = np.zeros_like(joint.harm)
        cost = alone.cost + joint.cost
        if joint.harm[DOWN]:
            signs = dict(_list_subsets(all_three))
            outcomes = yield list(signs)
            harms = np.array([outcome.harm for outcome in outcomes])
            excess = keep_downtime(joint.harm + alone.harm + np.array([*signs.values()]) @ harms)
            cost += sum(outcome.cost for outcome in outcomes)

        triple = _Triple(
            position=position,
            sources=tuple(fault.number for fault in faults),
            overlap_s=third.age_s + min(fault.remaining_s for fault in faults),
            excess=excess,
            cost=cost,
        )
        self._triples.append(triple)

    def _choose(self, position: float) -> tuple[list[int], Stratum]:
        """Return the three sources and the state at a coordinate, in proportion to their time."""
        numbers = []
        start = 0
        for p_leading in reversed(self._p_leading):
            offset, position = _decode(p_leading[start:], position)
            numbers.append(start + offset)
            start += offset + 1

        place, _ = _decode(np.array([*self._strata.values()]), position)
        return numbers, list(self._strata)[place]

    def _draw_fault(self, number: int, index: int) -> _ActiveFault:
        """Draw a fault that is active at a random moment; long ones are more likely to be."""
        source = self._sources[number]
        sequence = PointSequence(self._seed, "triples", source.name)
        injection, _ = select_injection(
            source,
            position=sequence.coordinate(index, 0),
            hosts_position=sequence.coordinate(index, 1),
            nonce=sequence.nonce(index),
            proposal="length",
        )
        if source.booted_hosts:
            injection = injection.without_boot_faults()

        lasts_s = source.mean_active_s
        if source.duration is not None and injection.quantile is not None:
            lasts_s = source.duration.value_at(injection.quantile)
        age_s = lasts_s * sequence.coordinate(index, 2)
        return _ActiveFault(number, injection, age_s=age_s, remaining_s=lasts_s - age_s)


def _decode(scores: Floats, position: float) -> tuple[int, float]:
    """Return the index that a coordinate selects by its score, and the coordinate within that."""
    bounds = np.append(0.0, scores.cumsum())
    point = min(position, 1.0 - 1e-9) * bounds[-1]
    index = int(np.searchsorted(bounds, point, side="right")) - 1
    return index, float((point - bounds[index]) / scores[index])


def _list_subsets(all_three: Incident) -> Iterator[tuple[Incident, int]]:
    """Yield each pair and each later fault alone, with its sign in the excess."""
    for omits_first, sign in ((False, -1), (True, 1)):
        for later in (all_three.second, all_three.third):
            yield all_three._replace(omits_first=omits_first, second=later, third=None), sign
    yield all_three._replace(omits_first=True), -1
