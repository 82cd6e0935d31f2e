"""The proposal distribution for the start of an incident, and its density.

An incident starts with one fault. It becomes a rare event if a second fault occurs during the
repair, or if the first fault lasts a long time. A proposal therefore chooses the first fault, its
duration or repair time, the second fault and its delay. If the world is quiescent before the second
fault is due, that fault does not occur. Any later faults occur at their natural rates.

A study draws from a mixture of proposals that always includes the natural distribution, which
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
"""The value of ``second_fault`` for an incident that had only one fault."""

DIMENSIONS: Final = 6
"""The number of uniform variates per start: one to select a proposal, and five to sample it."""

DURATION_STRATA: Final = np.exp2([*range(-1, -20, -1), -19])
"""The natural probabilities of the duration strata.

Durations are stratified by their exceedance probability: at least a half, at least a quarter, and
so on. Heuristic: the longest two in a million form the last stratum.
"""


class Start(NamedTuple):
    """The initial conditions of an incident.

    Attributes:
        first_fault, second_fault: the numbers of their sources. ``second_fault`` is NO_FAULT if the
            incident ended before that fault was due; ``second_after_s`` is then the incident's
            length.
        p_longer: the exceedance probability of the first fault's duration.
        duration_s: the first fault's duration or repair time; 0 if it is not random.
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
        """Convert a sequence of starts to columns."""
        columns = np.array(starts, np.float64).reshape(-1, len(cls._fields)).T
        first, p_longer, duration_s, second, after_s = columns
        return cls(first.astype(int), p_longer, duration_s, second.astype(int), after_s)

    def take(self, indices: Ints) -> Starts:
        """Return the starts at the given indices."""
        return Starts._make(column[indices] for column in self)


class FaultDistributions(NamedTuple):
    """Each fault source's natural rate, shape (n,), and duration distribution, if any."""

    rates_per_s: Floats
    durations: Sequence[Distribution | None]

    @property
    def rate_per_s(self) -> float:
        """The rate of all sources together."""
        return float(self.rates_per_s.sum())


class Proposal(NamedTuple):
    """A proposal distribution over the initial conditions of an incident, for n fault sources.

    Attributes:
        first_fault: the probability that each source fails first, shape (n,).
        duration: the probability of each duration stratum, by first fault, shape (n, strata).
        p_forced: the probability of a forced second fault, by first fault, shape (n,). Otherwise
            the second fault occurs at its natural rate.
        second_fault: the probability that each source is forced, by first fault, shape (n, n).
        after_repair_s: the length of an incident excluding the repair, by first fault, shape (n,).
            It scales the delay of a forced second fault.
        distributions: the natural rates and durations.
    """

    first_fault: Floats
    duration: Floats
    p_forced: Floats
    second_fault: Floats
    after_repair_s: Floats
    distributions: FaultDistributions

    def density(self, starts: Starts) -> Floats:
        """Return the density of each start, shape (starts,).

        The factor for the second fault and its time is relative to the natural density, which
        cancels in every likelihood ratio.
        """
        first, p_longer, duration_s, second, after_s = starts
        scales_s = duration_s + self.after_repair_s[first]
        p_later = scales_s / (after_s + scales_s)
        densities = self.second_fault[first, second] * p_later / (after_s + scales_s)
        rates_per_s = self.distributions.rates_per_s[second]
        forced = np.where(second == NO_FAULT, p_later, densities / rates_per_s)
        # The cap prevents overflow, and matters only for implausibly long gaps.
        forced *= np.exp(np.minimum(self.distributions.rate_per_s * after_s, 700.0))
        p_first = self.first_fault[first] * self.duration[first, duration_stratum(p_longer)]
        p_forced = self.p_forced[first]
        density: Floats = p_first * (1.0 - p_forced + p_forced * forced)
        return density

    def sample(self, uniforms: Sequence[float]) -> Start:
        """Sample the start of an incident from five uniform numbers."""
        u_first, u_force, u_duration, u_second, u_delay = uniforms
        first = sample_index(self.first_fault, u_first)
        p_forced = float(self.p_forced[first])
        p_longer, distribution = (
            _sample_exceedance(self.duration[first], u_duration),
            self.distributions.durations[first],
        )
        duration_s = 0.0 if distribution is None else distribution.value_at(1.0 - p_longer)
        begin = first, p_longer, duration_s
        if u_force < p_forced:
            scale_s = duration_s + float(self.after_repair_s[first])
            after_s = scale_s * u_delay / (1.0 - u_delay)
            return Start(*begin, sample_index(self.second_fault[first], u_second), after_s)
        shares = self.distributions.rates_per_s / self.distributions.rate_per_s
        after_s = -math.log(1.0 - u_delay) / self.distributions.rate_per_s
        return Start(*begin, sample_index(shares, u_second), after_s)


class Mixture(NamedTuple):
    """A mixture of proposals; ``by_state`` overrides it for some quiescent states.

    ``shares`` are the mixture's weights and add up to 1.
    """

    proposals: tuple[Proposal, ...]
    shares: tuple[float, ...]
    by_state: Mapping[str, Mixture] = {}

    def in_state(self, state: str) -> Mixture:
        """Return the mixture for incidents that start in ``state``."""
        return self.by_state.get(state, self)

    @property
    def first_fault(self) -> Floats:
        """The probability that each source fails first, shape (n,)."""
        parts = zip(self.proposals, self.shares, strict=True)
        mixed: Floats = np.sum([share * proposal.first_fault for proposal, share in parts], axis=0)
        return mixed

    def density(self, starts: Starts) -> Floats:
        """Return the density of each start; see :meth:`Proposal.density`."""
        parts = zip(self.proposals, self.shares, strict=True)
        mixed: Floats = np.sum(
            [share * proposal.density(starts) for proposal, share in parts], axis=0
        )
        return mixed

    def sample(self, uniforms: Sequence[float]) -> Start:
        """Sample the start of an incident from six uniform numbers."""
        chosen = sample_index(np.array(self.shares), uniforms[0])
        return self.proposals[chosen].sample(uniforms[1:])


def duration_stratum(p_longer: Floats) -> Ints:
    """Return the duration strata for these exceedance probabilities."""
    strata: Ints = np.minimum(-np.log2(p_longer), DURATION_STRATA.size - 1).astype(int)
    return strata


def _sample_exceedance(strata: Floats, uniform: float) -> float:
    """Sample a duration from the strata, and return its exceedance probability."""
    stratum = sample_index(strata, uniform)
    within = (uniform - float(strata[:stratum].sum())) / float(strata[stratum])
    # Guard against rounding, which could make the duration 0 or infinite.
    within = min(max(within, 1e-12), 1.0 - 1e-12)
    return float(DURATION_STRATA[stratum:].sum() - within * DURATION_STRATA[stratum])


def sample_index(probabilities: Floats, uniform: float) -> int:
    """Sample an index from probabilities that sum to 1, given a uniform number."""
    index = int(probabilities.cumsum().searchsorted(uniform, side="right"))
    if index < probabilities.size:
        return index
    # Rounding left the sum below 1; use the last possible index.
    return int(np.flatnonzero(probabilities)[-1])
