"""Weighted incidents as columns, and the annual mean that they estimate.

**Weights.** An incident's weight is its likelihood ratio: the natural density of its start, divided
by the proposal density that was used for that state in that part of the study. Dividing by the
density of all parts would reduce the variance (the balance heuristic: E. Veach and L. Guibas,
"Optimally combining sampling techniques for Monte Carlo rendering", SIGGRAPH 1995), but it is
biased under adaptation: a start with a high value is later drawn more often and so loses weight,
while one with a low value does not. In six studies of ``deck-full`` under ``clean-lab``, the mean
was 1 to 5 % too low.

**Strata.** Within a state, incidents are stratified by first fault, whose natural probabilities are
known. The number simulated in each stratum therefore adds no error.

**Annual mean.** The quiescent states form a Markov chain. The annual mean is the number of
incidents that begin in each state times their mean value. That number follows from the time in each
state, averaged over the service life (``results/statistics/markov_chain.py``).
"""

from __future__ import annotations

from collections.abc import Sequence
from copy import copy
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.results.statistics.markov_chain import time_in_states
from sengu.experiments.study.estimators.importance_sampling.cycles import Cycle
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import BaseProposals
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    Floats,
    Ints,
    Mixture,
    Starts,
)
from sengu.sim.clock import YEAR_S

_MIN_EXPECTED: Final = 5.0
"""The expected number of incidents below which strata are merged.

Merging by the observed count would bias the mean downwards, because a stratum would get its full
probability only when it is sampled often.
"""

_MIN_OBSERVED: Final = 10.0
"""Heuristic: the minimum number of incidents for estimating a state's transitions. A state that was
observed twice without a change would otherwise be absorbing. States with fewer incidents are
assumed to return to the initial state.
"""

_FIRST_PART_COUNT: Final = 0.25
"""The relative weight of the first part, whose unadapted values have about four times the variance
(measured on the split brain of ``deck-full`` under ``cloud-2015``).
"""


class IncidentStream(NamedTuple):
    """The incidents of one stream, with the index of the study part that produced them."""

    incidents: Sequence[Cycle]
    part: int


class WeightedSample:
    """All incidents of a study, with means for any weighting of its streams.

    ``mixtures`` has the proposal of each part. State 0 is the initial state of the first stream,
    and of every service life of ``life_years``. ``before`` and ``after`` hold the index of the
    state before and after each incident.
    """

    def __init__(
        self,
        streams: Sequence[IncidentStream],
        base: BaseProposals,
        mixtures: Sequence[Mixture],
        life_years: int = 1,
    ) -> None:
        self.life_years = life_years
        incidents = [incident for stream in streams for incident in stream.incidents]
        names: dict[str, int] = {}
        for incident in incidents:
            names.setdefault(incident.state_before, len(names))
            names.setdefault(incident.state_after, len(names))
        self.state_names, self.states = tuple(names), len(names)
        self.rest_s = 1.0 / base.natural.distributions.rate_per_s
        self.before = np.array([names[incident.state_before] for incident in incidents])
        self.after = np.array([names[incident.state_after] for incident in incidents])
        self.values = np.array([incident.value for incident in incidents])
        self.awaited = np.array([incident.awaited for incident in incidents])
        self.costs = np.array([float(incident.cost) for incident in incidents])
        self.lasted_s = np.array([incident.lasted_s for incident in incidents])
        self.parts = np.array([stream.part for stream in streams])
        sizes = [len(stream.incidents) for stream in streams]
        self.stream = np.repeat(np.arange(len(streams)), sizes)
        cells = self.before * len(mixtures) + self.parts[self.stream]
        counts = np.bincount(cells, minlength=self.states * len(mixtures))
        by_part = counts.reshape(self.states, len(mixtures)).astype(np.float64)
        self.is_undersampled = by_part.sum(axis=1) < _MIN_OBSERVED
        self.base, self.starts = base, Starts.of([incident.start for incident in incidents])
        p_first_fault = np.array(
            [
                [mixture.in_state(name).first_fault for mixture in mixtures]
                for name in self.state_names
            ]
        )
        first = self.starts.first_fault
        p_drawn = p_first_fault[self.before, self.parts[self.stream], first]
        self.start_weights = base.natural.first_fault[first] / p_drawn
        self.weights = base.natural.density(self.starts) / self._proposal_density(mixtures)
        self.stratum, self.p_strata = self._assign_strata(
            np.einsum("sp,spf->sf", by_part, p_first_fault)
        )

    def _proposal_density(self, mixtures: Sequence[Mixture]) -> Floats:
        """Return the proposal density of each start, for its part and state."""
        densities, parts = np.zeros(self.before.size), self.parts[self.stream]
        for state, name in enumerate(self.state_names):
            for part, mixture in enumerate(mixtures):
                (rows,) = np.nonzero((self.before == state) & (parts == part))
                densities[rows] = mixture.in_state(name).density(self.starts.take(rows))
        return densities

    def _assign_strata(self, expected: Floats) -> tuple[Ints, Floats]:
        """Return each incident's stratum index across all states, and the strata's probabilities.

        A stratum is a first fault. Strata with too few ``expected`` incidents (shape (states,
        faults)) are merged into the first stratum of their state. The probabilities have shape
        (states, strata).
        """
        first, is_separate = self.starts.first_fault, expected >= _MIN_EXPECTED
        p_separate = np.where(is_separate, self.base.natural.first_fault, 0.0)
        p_strata = np.column_stack([1.0 - p_separate.sum(axis=1), p_separate])
        offsets = np.where(is_separate[self.before, first], 1 + first, 0)
        return self.before * p_strata.shape[1] + offsets, p_strata

    @property
    def stream_counts(self) -> Floats:
        """The weight of each stream: 1, except in the first part."""
        return np.where(self.parts == 0, _FIRST_PART_COUNT, 1.0)

    def means_by_state(self, counts: Floats) -> Floats:
        """Return the annual mean by initial state, for these stream weights."""
        shares = self._incident_shares(counts)
        value = sum_by_index(self.before, shares * self.weights * self.values, self.states)
        means: Floats = self._annual_visits(shares) @ value
        return means

    @property
    def mean(self) -> float:
        """The annual mean."""
        return float(self.means_by_state(self.stream_counts)[0])

    def per_year(self, counts: Floats | None = None) -> Floats:
        """Return the annual frequency that each incident represents, for these stream weights."""
        shares = self._incident_shares(self.stream_counts if counts is None else counts)
        frequencies: Floats = self._annual_visits(shares)[0, self.before] * shares * self.weights
        return frequencies

    def contributions(self) -> Floats:
        """Return each incident's contribution to the annual mean."""
        contributions: Floats = self.per_year() * self.values
        return contributions

    def subtract(self, values: Floats) -> WeightedSample:
        """Return a copy with ``values`` subtracted from the incidents' values."""
        sample = copy(self)
        sample.values = self.values - values
        return sample

    @property
    def merged_share(self) -> float:
        """The share of a year's incidents that fall into merged strata."""
        visits = self._annual_visits(self._incident_shares(self.stream_counts))[0]
        return float(visits @ self.p_strata[:, 0] / visits.sum())

    def _annual_visits(self, shares: Floats) -> Floats:
        """Return the annual incidents in each state (columns), by initial state (rows)."""
        factors = shares * self.weights
        lasted_s = sum_by_index(self.before, factors * self.lasted_s, self.states)
        moves = np.zeros((self.states, self.states))
        np.add.at(moves, (self.before, self.after), factors)
        moves[self.is_undersampled | ~moves.any(axis=1)] = np.eye(1, self.states)
        moves /= moves.sum(axis=1, keepdims=True)
        rates_per_s = 1.0 / (self.rest_s + lasted_s)
        times_s = time_in_states(rates_per_s[:, None] * moves, self.life_years * YEAR_S)
        visits: Floats = times_s * rates_per_s / self.life_years
        return visits

    def _incident_shares(self, counts: Floats) -> Floats:
        """Return each incident's share of all incidents in its initial state, per unit of weight.

        Start weights are self-normalised within a stratum. The merged stratum is too heterogeneous
        for that, since a few low-weight incidents could represent all of it, so its weights are
        used as they are. The same applies everywhere to the weight of what followed the start.
        """
        stream_weights = counts[self.stream]
        totals = sum_by_index(self.stratum, self.start_weights * stream_weights, self.p_strata.size)
        totals = totals.reshape(self.p_strata.shape)
        # The probability of empty strata is redistributed among the others.
        p_sampled = np.where(totals > 0, self.p_strata, 0.0)[:, 1:]
        spread = _scale_rows(1.0 - self.p_strata[:, :1], p_sampled)
        incidents = sum_by_index(self.before, stream_weights, self.states)
        shares = np.column_stack([incidents > 0, spread])
        totals[:, 0] = incidents
        shares = np.divide(shares, totals, out=np.zeros_like(totals), where=totals > 0)
        by_incident: Floats = stream_weights * shares.ravel()[self.stratum]
        return by_incident


def sum_by_index(indices: Ints, values: Floats, size: int) -> Floats:
    """Sum the values by index, into an array of length ``size``."""
    return np.bincount(indices, values, size).astype(np.float64)


def ratio(sums: Floats, parts: Floats, default: Floats | float = 0.0) -> Floats:
    """Divide element-wise, giving ``default`` where the divisor is 0."""
    return np.where(parts > 0, sums / np.where(parts > 0, parts, 1.0), default)


def _scale_rows(total: Floats, parts: Floats) -> Floats:
    """Scale the last axis to sum to ``total``; rows of zeros stay 0."""
    sums = parts.sum(axis=-1, keepdims=True)
    scaled: Floats = parts * np.divide(total, sums, out=np.zeros_like(sums), where=sums > 0)
    return scaled
