"""Weighted incidents as columns, and the mean of a year that they estimate.

**Weights.** The weight of an incident is its likelihood ratio: the natural density of its start
over the density with which its own part of the study has drawn it in that state. Over the density
of all parts together weights would vary less (the balance heuristic: E. Veach and L. Guibas,
"Optimally combining sampling techniques for Monte Carlo rendering", SIGGRAPH 1995). But later parts
have learned from earlier ones: a start that happened to bring much is then drawn more often and so
weighs less, and one that happened to bring little keeps its weight. Measured on six studies of
``deck-full`` under ``clean-lab``, the mean would be 1 to 5 % too low.

**Strata.** The mean of a state's incidents is taken in strata, by first fault, whose natural
probabilities are known. So how often each was simulated adds no error of its own.

**A year.** The states at rest form a Markov chain. A year's mean is how many incidents begin in
each state, times what they bring. How many begin follows from the time in each state, as a mean
over the service life (``results/statistics/markov_chain.py``).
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

_LEAST_EXPECTED: Final = 5.0
"""Strata in which fewer incidents than this are expected are merged. Expected and not found: were
strata merged by the number found, one would count with its probability if it is found often and
with less if seldom, and so with too little on average."""

_LEAST_SEEN: Final = 10.0
"""Chosen: fewer incidents than this do not tell how a state is left. A state that was met twice,
and was the same afterwards, would never be left at all. After an incident in such a state the next
one begins in the state in which years begin."""

_FIRST_PART_COUNT: Final = 0.25
"""The first part of a study samples blindly, so its weighted values vary about four times as much
as those of later parts (measured on split brain of ``deck-full`` under ``cloud-2015``)."""


class IncidentStream(NamedTuple):
    """The incidents of one stream, and the part of the study that it belongs to."""

    incidents: Sequence[Cycle]
    part: int


class WeightedSample:
    """All incidents of a study; gives means for any counts of its streams.

    ``mixtures``: from which each part of the study has drawn. The first state is that in which the
    first stream began, and in which every service life of ``life_years`` begins.
    """

    def __init__(
        self,
        streams: Sequence[IncidentStream],
        base: BaseProposals,
        mixtures: Sequence[Mixture],
        life_years: int = 1,
    ) -> None:
        self.life_years = life_years
        incidents = [one for stream in streams for one in stream.incidents]
        names: dict[str, int] = {}
        for one in incidents:
            names.setdefault(one.state_before, len(names))
            names.setdefault(one.state_after, len(names))
        self.state_names, self.states = tuple(names), len(names)
        self.rest_s = 1.0 / base.natural.laws.rate_per_s
        self.before = np.array([names[one.state_before] for one in incidents])
        self.after = np.array([names[one.state_after] for one in incidents])
        self.values = np.array([one.value for one in incidents])
        self.awaited = np.array([one.awaited for one in incidents])
        self.costs = np.array([float(one.cost) for one in incidents])
        self.lasted_s = np.array([one.lasted_s for one in incidents])
        self.parts = np.array([stream.part for stream in streams])
        sizes = [len(stream.incidents) for stream in streams]
        self.stream = np.repeat(np.arange(len(streams)), sizes)
        places = self.before * len(mixtures) + self.parts[self.stream]
        counts = np.bincount(places, minlength=self.states * len(mixtures))
        by_part = counts.reshape(self.states, len(mixtures)).astype(np.float64)
        self.little_seen = by_part.sum(axis=1) < _LEAST_SEEN
        self.base, self.starts = base, Starts.of([one.start for one in incidents])
        drawn = np.array(
            [[one.in_state(name).first_fault for one in mixtures] for name in self.state_names]
        )
        first = self.starts.first_fault
        drawn_here = drawn[self.before, self.parts[self.stream], first]
        self.start_weights = base.natural.first_fault[first] / drawn_here
        self.weights = base.natural.density(self.starts) / self._drawn_density(mixtures)
        self.stratum, self.p_strata = self._strata(np.einsum("sp,spf->sf", by_part, drawn))

    def _drawn_density(self, mixtures: Sequence[Mixture]) -> Floats:
        """The density with which its part has drawn each start in its state."""
        found, parts = np.zeros(self.before.size), self.parts[self.stream]
        for state, name in enumerate(self.state_names):
            for part, mixture in enumerate(mixtures):
                (here,) = np.nonzero((self.before == state) & (parts == part))
                found[here] = mixture.in_state(name).density(self.starts.at(here))
        return found

    def _strata(self, expected: Floats) -> tuple[Ints, Floats]:
        """The stratum of each incident, counted through all states, and their probabilities.

        A stratum is a first fault. Those in which too few incidents are ``expected`` (shape
        (states, faults)) are merged into the first stratum of their state. Probabilities: shape
        (states, strata).
        """
        first, alone = self.starts.first_fault, expected >= _LEAST_EXPECTED
        kept = np.where(alone, self.base.natural.first_fault, 0.0)
        p_strata = np.column_stack([1.0 - kept.sum(axis=1), kept])
        places = np.where(alone[self.before, first], 1 + first, 0)
        return self.before * p_strata.shape[1] + places, p_strata

    @property
    def stream_counts(self) -> Floats:
        """How many times each stream counts: once, but for those of the first part."""
        return np.where(self.parts == 0, _FIRST_PART_COUNT, 1.0)

    def means_by_state(self, counts: Floats) -> Floats:
        """Means of years that begin in each state, if each stream counts so many times."""
        shares = self._shares(counts)
        value = sums_by(self.before, shares * self.weights * self.values, self.states)
        found: Floats = self._visits(shares) @ value
        return found

    @property
    def mean(self) -> float:
        """The mean of a year."""
        return float(self.means_by_state(self.stream_counts)[0])

    def per_year(self, counts: Floats | None = None) -> Floats:
        """How many incidents like each come in a year, if each stream counts so many times."""
        shares = self._shares(self.stream_counts if counts is None else counts)
        found: Floats = self._visits(shares)[0, self.before] * shares * self.weights
        return found

    def contributions(self) -> Floats:
        """Each incident's contribution to the yearly mean; they add up to it."""
        found: Floats = self.per_year() * self.values
        return found

    def less(self, values: Floats) -> WeightedSample:
        """The same incidents, with ``values`` subtracted from their own."""
        sample = copy(self)
        sample.values = self.values - values
        return sample

    @property
    def gathered_share(self) -> float:
        """The share of a year's incidents that fall into merged strata."""
        visits = self._visits(self._shares(self.stream_counts))[0]
        return float(visits @ self.p_strata[:, 0] / visits.sum())

    def _visits(self, shares: Floats) -> Floats:
        """How many incidents begin in each state (columns) in a year from each state (rows)."""
        factors = shares * self.weights
        lasted_s = sums_by(self.before, factors * self.lasted_s, self.states)
        moves = np.zeros((self.states, self.states))
        np.add.at(moves, (self.before, self.after), factors)
        moves[self.little_seen | ~moves.any(axis=1)] = np.eye(1, self.states)
        moves /= moves.sum(axis=1, keepdims=True)
        rates_per_s = 1.0 / (self.rest_s + lasted_s)
        times_s = time_in_states(rates_per_s[:, None] * moves, self.life_years * YEAR_S)
        visits: Floats = times_s * rates_per_s / self.life_years
        return visits

    def _shares(self, counts: Floats) -> Floats:
        """The share of its state's incidents that each would stand for if its weight were 1.

        Within a stratum, the weights of the starts are divided by their sum. Merged strata differ
        too much for that: a few incidents of little weight would stand for all of them. There an
        incident counts with its weight, as it does everywhere for what followed its start.
        """
        times = counts[self.stream]
        totals = sums_by(self.stratum, self.start_weights * times, self.p_strata.size)
        totals = totals.reshape(self.p_strata.shape)
        # The probability of empty strata goes to the others.
        seen = np.where(totals > 0, self.p_strata, 0.0)[:, 1:]
        spread = _scaled_to(1.0 - self.p_strata[:, :1], seen)
        incidents = sums_by(self.before, times, self.states)
        shares = np.column_stack([incidents > 0, spread])
        totals[:, 0] = incidents
        shares = np.divide(shares, totals, out=np.zeros_like(totals), where=totals > 0)
        found: Floats = times * shares.ravel()[self.stratum]
        return found


def sums_by(places: Ints, values: Floats, size: int) -> Floats:
    """The sum of the values at each of ``size`` places."""
    return np.bincount(places, values, size).astype(np.float64)


def ratio(sums: Floats, parts: Floats, unknown: Floats | float = 0.0) -> Floats:
    """The quotient, and ``unknown`` where the divisor is 0."""
    return np.where(parts > 0, sums / np.where(parts > 0, parts, 1.0), unknown)


def _scaled_to(whole: Floats, parts: Floats) -> Floats:
    """Parts of the last axis, scaled so that they add up to the whole; 0 if all of them are 0."""
    sums = parts.sum(axis=-1, keepdims=True)
    found: Floats = parts * np.divide(whole, sums, out=np.zeros_like(sums), where=sums > 0)
    return found
