"""The proposal distribution: how incidents are made to start, and how likely each start is.

An incident starts with one fault. It becomes a rare one if a second fault strikes while the first
is still being repaired, or if the first lasts long; neither happens often by itself. So a proposal
chooses the first fault, how long it lasts or takes to be repaired, the next fault and how soon that
follows. If the world is at rest before the next fault is due, none follows. All faults after the
second come at their natural rates.

A study draws from a mixture of proposals. One of them is always the natural distribution: this
bounds every weight (a defensive mixture: T. Hesterberg, "Weighted average importance sampling and
defensive mixture distributions", Technometrics 37 (1995) 185-194).
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

from sengu.sim.distributions import Distribution

Floats = NDArray[np.float64]
Ints = NDArray[np.int64]

NO_FAULT: Final = -1
"""In place of the second fault of an incident that had only one."""

DIMENSIONS: Final = 6
"""Uniform numbers that a start takes: one for the proposal of the mixture, five for its parts."""

DURATION_STRATA: Final = np.exp2([*range(-1, -20, -1), -19])
"""Durations are stratified by the share of durations that are longer: at least a half, at least a
quarter, and so on. These are the natural probabilities of the strata. Chosen: the longest two in a
million are one stratum."""


class Start(NamedTuple):
    """The initial conditions of an incident.

    Attributes:
        first_fault, second_fault: the numbers of their sources. ``second_fault`` is NO_FAULT if the
            world was at rest before it was due; ``second_after_s`` is then the time until rest.
        p_longer: the probability that the first fault lasts longer than this one.
        duration_s: how long the first fault lasts or takes to be repaired; 0 if that is not chosen.
        second_after_s: the time from the first fault to the second.
    """

    first_fault: int
    p_longer: float
    duration_s: float
    second_fault: int
    second_after_s: float


class Starts(NamedTuple):
    """The starts of many incidents: the fields of :class:`Start` as arrays, shape (incidents,)."""

    first_fault: Ints
    p_longer: Floats
    duration_s: Floats
    second_fault: Ints
    second_after_s: Floats

    @classmethod
    def of(cls, starts: Sequence[Start]) -> Starts:
        """Put single starts together."""
        columns = np.array(starts, np.float64).reshape(-1, len(cls._fields)).T
        first, p_longer, duration_s, second, after_s = columns
        return cls(first.astype(int), p_longer, duration_s, second.astype(int), after_s)

    def at(self, places: Ints) -> Starts:
        """Return the starts at the given places."""
        return Starts._make(column[places] for column in self)


class FaultLaws(NamedTuple):
    """The natural rate of each fault source, shape (n,), and the law of its duration if random."""

    rates_per_s: Floats
    durations: Sequence[Distribution | None]

    @property
    def rate_per_s(self) -> float:
        """The rate of all sources together."""
        return float(self.rates_per_s.sum())


class Proposal(NamedTuple):
    """The probabilities of each part of a start, for n fault sources.

    Attributes:
        first_fault: of each source to strike first, shape (n,).
        duration: of each stratum of the duration, by first fault, shape (n, strata).
        p_forced: that a second fault is forced, by first fault, shape (n,). If not, the second
            fault comes at its natural rate.
        second_fault: of each source to be the forced one, by first fault, shape (n, n).
        after_repair_s: how long incidents go on apart from the repair, by first fault, shape (n,).
            A forced second fault comes soon enough for that.
        laws: the natural rates and durations.
    """

    first_fault: Floats
    duration: Floats
    p_forced: Floats
    second_fault: Floats
    after_repair_s: Floats
    laws: FaultLaws

    def density(self, starts: Starts) -> Floats:
        """The density of each start, shape (starts,).

        That of the second fault and its time is relative to the natural one, which cancels out of
        every likelihood ratio.
        """
        first, p_longer, duration_s, second, after_s = starts
        scales_s = duration_s + self.after_repair_s[first]
        later = scales_s / (after_s + scales_s)
        densities = self.second_fault[first, second] * later / (after_s + scales_s)
        rates_per_s = self.laws.rates_per_s[second]
        forced = np.where(second == NO_FAULT, later, densities / rates_per_s)
        # By itself, the world hardly ever stays without faults for so long that this limit matters.
        forced *= np.exp(np.minimum(self.laws.rate_per_s * after_s, 700.0))
        begun = self.first_fault[first] * self.duration[first, duration_stratum(p_longer)]
        p_forced = self.p_forced[first]
        found: Floats = begun * (1.0 - p_forced + p_forced * forced)
        return found

    def sample(self, uniforms: Sequence[float]) -> Start:
        """Return the start that five uniform numbers choose."""
        which, force, duration, second, after = uniforms
        first = index_at(self.first_fault, which)
        p_forced = float(self.p_forced[first])
        p_longer, law = _p_longer(self.duration[first], duration), self.laws.durations[first]
        duration_s = 0.0 if law is None else law.value_at(1.0 - p_longer)
        begin = first, p_longer, duration_s
        if force < p_forced:
            scale_s = duration_s + float(self.after_repair_s[first])
            after_s = scale_s * after / (1.0 - after)
            return Start(*begin, index_at(self.second_fault[first], second), after_s)
        shares = self.laws.rates_per_s / self.laws.rate_per_s
        after_s = -math.log(1.0 - after) / self.laws.rate_per_s
        return Start(*begin, index_at(shares, second), after_s)


class Mixture(NamedTuple):
    """A mixture of proposals; ``by_state`` has other mixtures for some states of a world at rest.

    ``shares`` are the mixture's weights and add up to 1.
    """

    proposals: tuple[Proposal, ...]
    shares: tuple[float, ...]
    by_state: Mapping[str, Mixture] = {}

    def in_state(self, state: str) -> Mixture:
        """The mixture for incidents that start in ``state``."""
        return self.by_state.get(state, self)

    @property
    def first_fault(self) -> Floats:
        """The probability of each source to strike first, shape (n,)."""
        parts = zip(self.proposals, self.shares, strict=True)
        found: Floats = np.sum([share * one.first_fault for one, share in parts], axis=0)
        return found

    def density(self, starts: Starts) -> Floats:
        """The density of each start, as :meth:`Proposal.density` has it."""
        parts = zip(self.proposals, self.shares, strict=True)
        found: Floats = np.sum([share * one.density(starts) for one, share in parts], axis=0)
        return found

    def sample(self, uniforms: Sequence[float]) -> Start:
        """Return the start that six uniform numbers choose."""
        chosen = index_at(np.array(self.shares), uniforms[0])
        return self.proposals[chosen].sample(uniforms[1:])


def duration_stratum(p_longer: Floats) -> Ints:
    """The stratum of durations that are exceeded with these probabilities."""
    found: Ints = np.minimum(-np.log2(p_longer), DURATION_STRATA.size - 1).astype(int)
    return found


def _p_longer(strata: Floats, uniform: float) -> float:
    """Choose a duration by the probabilities of its strata; return how likely a longer one is."""
    stratum = index_at(strata, uniform)
    within = (uniform - float(strata[:stratum].sum())) / float(strata[stratum])
    # Sums are rounded; no duration is 0 or infinite.
    within = min(max(within, 1e-12), 1.0 - 1e-12)
    return float(DURATION_STRATA[stratum:].sum() - within * DURATION_STRATA[stratum])


def index_at(probabilities: Floats, uniform: float) -> int:
    """Return the index that a uniform number chooses; the probabilities add up to 1."""
    place = int(probabilities.cumsum().searchsorted(uniform, side="right"))
    if place < probabilities.size:
        return place
    # The sum is short of 1 by rounding; the last possible index takes what is left.
    return int(np.flatnonzero(probabilities)[-1])
