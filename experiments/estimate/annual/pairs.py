"""Simulate one pair of overlapping faults: their joint harm minus the harm of each alone.

The first fault is simulated alone beforehand. That shows where the masters are while it lasts, so
the second fault can be aimed at one.

An at-boot fault is simulated with the fault that boots its host. That one has pairs of its own,
with clean boots, so their excess is subtracted.
"""

from collections.abc import Generator
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import (
    FAILOVERS,
    LOST,
    Floats,
    subtract_excess,
    subtract_harms,
)
from sengu.experiments.estimate.annual.incidents import GRID_NS, Incident, Outcome
from sengu.experiments.estimate.annual.sampling import (
    Injection,
    PointSequence,
    Proposal,
    select_injection,
)
from sengu.experiments.estimate.annual.second_faults import FirstFault, SecondFaults, SecondGroup
from sengu.experiments.estimate.annual.strata import Draw, Stratum
from sengu.sim.clock import YEAR_S, from_seconds

_FIRST_DURATION, _DELAY, _SECOND_SOURCE, _SECOND_DURATION, _WORLD = range(5)
"""The meaning of each further coordinate of a quasi-random point."""

_AT_RETURN: Final = 0.25
"""Heuristic: the share of the master's faults that are timed to meet a dead server's return."""

_FOLLOWS_RATES: Final = 0.2
"""Heuristic: the weight of a source's rate in choosing it, beside that of each possible harm."""

_STALE_LOSS: Final = 3.0
"""Heuristic: the weight of the possible loss while a replica is stale."""

_Measurement = Generator[list[Incident], list[Outcome], tuple[Floats, int]]
"""Work that returns an excess harm, and the cost of measuring it."""


class PairStart(NamedTuple):
    """The source of a first fault, the state that it meets, and how its duration is drawn."""

    number: int
    stratum: Stratum
    proposal: Proposal


class Pair(NamedTuple):
    """A simulated pair; `PairDetails` describes the other fields.

    Attributes:
        weight: its occurrences for each first fault, if the second source has a rate of 1 a year.
        excess: the joint harm minus the harm of each fault alone.
        cost: the work of simulating it, in kernel events.
        incident: both faults; None if no second fault was possible.
    """

    opening: PairStart
    second: int
    weight: float
    excess: Floats
    cost: int
    times_s: tuple[float, float, float] = (0.0, 0.0, 0.0)
    rivals: float = 0.0
    incident: Incident | None = None


class PairSampler:
    """Simulates the pairs at the points of a sequence."""

    def __init__(self, seconds: SecondFaults, sequence: PointSequence, group: SecondGroup) -> None:
        self._seconds = seconds
        self._sequence = sequence
        self._group = group

    def simulate(
        self, opening: PairStart, index: int
    ) -> Generator[list[Incident], list[Outcome], Pair]:
        """Return the pair at a point; its weight is 0 if no second fault is possible."""
        injection, ratio = self._inject(opening.number, index, _FIRST_DURATION, opening.proposal)
        draw = Draw(injection, place=0, coordinate=self._sequence.coordinate(index, _WORLD))
        [(incident, alone)] = yield from opening.stratum.simulate([draw])
        first = FirstFault(
            number=opening.number,
            active_s=alone.active_s,
            duration_s=alone.duration_s,
            age_s=alone.duration_s / 2,
            stores=alone.redundancy,
        )
        scores = self._score_sources(first)
        if not scores.any():
            return Pair(opening, opening.number, 0.0, np.zeros_like(alone.harm), alone.cost)

        number, p_source = choose(scores, self._sequence.coordinate(index, _SECOND_SOURCE))
        second, second_ratio = self._inject(number, index, _SECOND_DURATION, "defensive")
        second_s = self._find_duration_s(number, second)
        delay_s, window_s = self._choose_delay(first, number, second_s, index)
        both = incident._replace(second=(from_seconds(delay_s), second))
        excess, cost = yield from self._measure_pair(both, alone, opening.number, number)
        return Pair(
            opening=opening,
            second=number,
            weight=ratio * second_ratio * window_s / YEAR_S / p_source,
            excess=excess,
            cost=alone.cost + cost,
            times_s=(alone.active_s, delay_s, second_s),
            rivals=self._count_rivals(first, number, delay_s, excess),
            incident=both,
        )

    def _measure_pair(
        self, both: Incident, alone: Outcome, first: int, second: int
    ) -> _Measurement:
        """Measure the excess of two sources, without that of a boot before the first one."""
        excess, cost = yield from self._measure_second(both, alone, second)
        if not self._seconds.sources[first].follows:
            return excess, cost
        assert both.second is not None
        delay_ns, _ = both.second
        clean = both._replace(first=both.first.without_boot_faults())
        [boot] = yield [clean._replace(second=None)]
        cost += boot.cost
        if delay_ns >= from_seconds(boot.duration_s):
            return excess, cost
        clean_excess, clean_cost = yield from self._measure_second(clean, boot, second)
        return subtract_excess(excess, clean_excess), cost + clean_cost

    def _measure_second(self, both: Incident, alone: Outcome, second: int) -> _Measurement:
        """Measure the excess of a second fault, without that of a boot before it."""
        is_harmful = self._seconds.is_harmful[second]
        excess, cost = yield from _measure_excess(both, alone, is_harmful)
        if not self._seconds.sources[second].follows:
            return excess, cost
        assert both.second is not None
        delay_ns, injection = both.second
        clean = both._replace(second=(delay_ns, injection.without_boot_faults()))
        clean_excess, clean_cost = yield from _measure_excess(clean, alone, is_harmful)
        return subtract_excess(excess, clean_excess), cost + clean_cost

    def _inject(
        self, number: int, index: int, dimension: int, proposal: Proposal
    ) -> tuple[Injection, float]:
        nonce = self._sequence.nonce(2 * index + (dimension == _SECOND_DURATION))
        source = self._seconds.sources[number]
        injection, ratio = select_injection(
            source,
            position=self._sequence.coordinate(index, dimension),
            hosts_position=nonce / 2**52,
            nonce=nonce,
            proposal=proposal,
        )
        if source.booted_hosts:
            injection = injection.without_boot_faults()
        return injection, ratio

    def _score_sources(self, first: FirstFault) -> Floats:
        """Return a mixture of the sources' shares in the possible downtime, loss and pairs."""
        potential = self._seconds.assess(first, hits_master=self._group.hits_master)
        potential = potential.select(self._group.sources)
        losses = to_shares(potential.writes_lost)
        if any(store.has_stale_replica for store in first.stores):
            losses *= _STALE_LOSS
        return (
            to_shares(potential.downtime_s) + losses + _FOLLOWS_RATES * to_shares(potential.pairs)
        )

    def _find_duration_s(self, number: int, injection: Injection) -> float:
        duration = self._seconds.sources[number].duration
        if duration is None or injection.quantile is None:
            return float(self._seconds.active_s[number])
        return duration.value_at(injection.quantile)

    def _choose_delay(
        self, first: FirstFault, number: int, second_s: float, index: int
    ) -> tuple[float, float]:
        """Return the delay of the second fault, and the reciprocal of its probability density.

        A server that was dead for a week can be promoted if it returns while the master is down.
        Uniform delays would rarely show that.
        """
        position = self._sequence.coordinate(index, _DELAY)
        window_s = float(self._seconds.find_windows_s(first)[number])
        start_s = first.duration_s - window_s
        has_dead_server = any(store.has_dead_server for store in first.stores)
        is_brief = 0 < second_s < _AT_RETURN * (first.active_s - start_s)
        if not (self._group.hits_master and has_dead_server and is_brief):
            return start_s + position * window_s, window_s

        edges_s = np.array([start_s, first.active_s - second_s, first.active_s, first.duration_s])
        widths_s = np.diff(edges_s)
        shares = (1 - _AT_RETURN) * to_shares(widths_s)
        shares[1] += _AT_RETURN
        piece, p_piece = choose(shares, position)
        delay_s = np.interp(position, [0.0, *shares.cumsum()], edges_s)
        return float(delay_s), float(widths_s[piece]) / p_piece

    def _count_rivals(
        self, first: FirstFault, number: int, delay_s: float, excess: Floats
    ) -> float:
        """Return `PairDetails.rivals`. The loss shows whether a stale replica was promoted."""
        backlogs = [
            store.writes_per_s * delay_s for store in first.stores if store.has_stale_replica
        ]
        if not backlogs or excess[LOST] <= min(backlogs) / 2:
            return 0.0
        per_year = self._seconds.rate_promotions(first, number)
        return per_year * delay_s / YEAR_S / float(self._seconds.rates[number])


def _measure_excess(both: Incident, first: Outcome, is_second_harmful: bool) -> _Measurement:
    """Measure the joint harm of two incidents, minus the harm of each.

    The second fault is repeated alone with the same random numbers and timer phases. The cells
    count it in the state that the first one leaves, so after a failover it follows that one.
    """
    assert both.second is not None
    delay_ns, second = both.second
    apart = [first.harm]
    controls = []
    if is_second_harmful and first.harm[FAILOVERS].any():
        rested_ns = (from_seconds(first.duration_s) // GRID_NS + 2) * GRID_NS
        apart = []
        controls.append(both._replace(second=(rested_ns + delay_ns, second)))
    elif is_second_harmful:
        controls.append(both._replace(omits_first=True))
    outcomes = yield [both, *controls]
    apart += [outcome.harm for outcome in outcomes[1:]]
    return subtract_harms(outcomes[0].harm, apart), sum(outcome.cost for outcome in outcomes)


def choose(scores: Floats, position: float) -> tuple[int, float]:
    """Return the index that a coordinate selects in proportion to scores, and its probability."""
    cumulative = scores.cumsum()
    index = int(np.searchsorted(cumulative, position * cumulative[-1], side="right"))
    return index, float(scores[index] / cumulative[-1])


def to_shares(values: Floats) -> Floats:
    """Scale values so that they sum to 1, unless all are 0."""
    return values / (float(values.sum()) or 1.0)
