"""Adaptive importance sampling: proposals learned from the incidents simulated so far.

For a given cost, the variance is lowest if each probability is proportional to the natural
probability times the root mean square of the outcome, divided by the square root of its cost in
events (Neyman allocation: J. Neyman, "On the two different aspects of the representative method",
J. R. Statist. Soc. 97 (1934) 558-625).

The first part of a study uses the biased distribution. Later parts learn from all earlier
incidents. A state with enough incidents also gets a proposal of its own, because a fault's effect
depends on the state: a host crash matters only while the master is on that host.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    INITIAL_LENGTH_S,
    BaseProposals,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    NO_FAULT,
    Floats,
    Ints,
    Mixture,
    Proposal,
    Starts,
    duration_stratum,
)
from sengu.experiments.study.estimators.importance_sampling.weighted_sample import (
    ratio,
    sum_by_index,
)

_NATURAL_SHARE: Final = 0.15
"""Heuristic: the natural distribution's share of every mixture; its inverse bounds the weights."""

_BIASED_SHARE: Final = 0.2
"""Heuristic: the share of every mixture that is reserved for exploration."""

_OWN_SHARE: Final = 0.2
"""Heuristic: the share learned from a state's own incidents, where there are enough of them."""

_MIN_OWN_INCIDENTS: Final = 100
"""Heuristic: the minimum number of incidents for a state's own proposal."""

_LEARNED_WEIGHT: Final = 0.9
"""The weight of the learned probabilities in a proposal.

In measurements, a higher weight was better for metrics that many incidents contribute to, but with
a weight of 1, rare events were hardly ever found.
"""

_PRIOR_INCIDENTS: Final = 30.0
"""Heuristic: the prior weight, in incidents, with which a fault is pooled with others of its kind.

The first part rarely samples the crash of the host to which the master will later move. In
measurements, values of 10 or 100 changed the variance by at most a tenth. Without pooling,
adaptation gained less than half as much for the split brain of ``deck-full`` under ``cloud-2015``.
"""

_P_OVERLAP: Final = 0.5
"""The approximate share of forced second faults that occur before the world is quiescent."""

_SHORTEST_S: Final = 1.0
"""Heuristic: the minimum length of an incident; for a dormant fault, the length would be 0."""


class Observations(NamedTuple):
    """Observations of incidents, as columns of shape (incidents,).

    Attributes:
        states: the names of the states in which the incidents began.
        starts: their initial conditions.
        weights: their likelihood ratios.
        deviations: each value minus its expectation given the start.
        costs: the simulation cost of each (see :class:`Cycle`).
    """

    states: Sequence[str]
    starts: Starts
    weights: Floats
    deviations: Floats
    costs: Floats

    def in_state(self, state: str) -> Observations:
        """Return the observations that began in ``state``."""
        (rows,) = np.nonzero(np.array(self.states) == state)
        return self._replace(
            states=[state] * rows.size,
            starts=self.starts.take(rows),
            weights=self.weights[rows],
            deviations=self.deviations[rows],
            costs=self.costs[rows],
        )


def build_initial_mixture(base: BaseProposals) -> Mixture:
    """Return the proposal mixture for the first part of a study, before any observations."""
    return Mixture((base.natural, base.biased), (0.5, 0.5))


def fit_mixture(base: BaseProposals, observed: Observations) -> Mixture:
    """Return the proposal mixture for the next part, fitted to the observations so far."""
    general = (base.natural, base.biased, fit_proposal(base, observed))
    learned_share = 1.0 - _NATURAL_SHARE - _BIASED_SHARE
    by_state = {}
    for state in dict.fromkeys(observed.states):
        in_state = observed.in_state(state)
        if in_state.deviations.size >= _MIN_OWN_INCIDENTS:
            shares = (_NATURAL_SHARE, _BIASED_SHARE, learned_share - _OWN_SHARE, _OWN_SHARE)
            by_state[state] = Mixture((*general, fit_proposal(base, in_state)), shares)
    return Mixture(general, (_NATURAL_SHARE, _BIASED_SHARE, learned_share), by_state)


def fit_proposal(base: BaseProposals, observed: Observations) -> Proposal:
    """Return the proposal that minimises the variance, as estimated from these observations.

    Most harmful starts are still unobserved, so the result is blended with the base proposals.
    """
    natural, biased, kinds = base
    first, p_longer, duration_s, second, after_s = observed.starts
    size = natural.first_fault.size

    def sum_by_first_fault(values: Floats) -> Floats:
        return sum_by_index(first, values, size)

    def mean_s(each_s: Floats) -> Floats:
        weights = sum_by_first_fault(observed.weights)
        return np.maximum(
            ratio(sum_by_first_fault(observed.weights * each_s), weights, INITIAL_LENGTH_S),
            _SHORTEST_S,
        )

    after_repair_s = mean_s(np.maximum(after_s - duration_s, 0.0))
    counts = sum_by_first_fault(np.ones(first.size))
    costs = ratio(sum_by_first_fault(observed.costs), counts, observed.costs.mean())
    # Sums of weighted squares estimate probability x mean square. Neyman allocation needs
    # probability x root mean square, which is the root of probability x that sum.
    squares = observed.weights * observed.deviations**2
    (with_second,) = np.nonzero(second != NO_FAULT)
    pair_squares = np.zeros((size, size))
    np.add.at(pair_squares, (first[with_second], second[with_second]), squares[with_second])
    single_squares = np.maximum(sum_by_first_fault(squares) - pair_squares.sum(axis=1), 0.0)
    single_effort = np.sqrt(
        _pool_by_kind(single_squares, counts, natural.first_fault, kinds) * natural.first_fault
    )
    # A pair of faults is harmful in either order, though only one may have been observed.
    overlaps = np.outer(natural.first_fault * mean_s(after_s), natural.distributions.rates_per_s)
    pair_effort = overlaps * np.sqrt((pair_squares + pair_squares.T) / (overlaps + overlaps.T))
    joint = pair_effort.sum(axis=1)
    share = np.minimum(ratio(joint, single_effort, biased.p_forced * _P_OVERLAP), _P_OVERLAP)
    # One source represents all sources of its kind.
    examples, first_kinds = np.unique(kinds, return_index=True)[1], kinds[first]
    learned = Proposal(
        _normalise(
            np.sqrt((single_effort**2 + ratio(joint**2, share, 0.0)) / costs), biased.first_fault
        ),
        _neyman_allocation(
            natural.duration[examples], first_kinds, duration_stratum(p_longer), squares
        )[kinds],
        share / _P_OVERLAP,
        _normalise(pair_effort, biased.second_fault),
        after_repair_s,
        natural.distributions,
    )
    return _blend_proposals(learned, biased._replace(first_fault=natural.first_fault))


def _blend_proposals(learned: Proposal, other: Proposal) -> Proposal:
    """Blend the learned probabilities with another proposal's, weighted by `_LEARNED_WEIGHT`."""

    def blend(own: Floats, fallback: Floats) -> Floats:
        return _LEARNED_WEIGHT * own + (1.0 - _LEARNED_WEIGHT) * fallback

    return learned._replace(
        first_fault=blend(learned.first_fault, other.first_fault),
        duration=blend(learned.duration, other.duration),
        p_forced=blend(learned.p_forced, other.p_forced),
        second_fault=blend(learned.second_fault, other.second_fault),
    )


def _pool_by_kind(squares: Floats, counts: Floats, natural: Floats, kinds: Ints) -> Floats:
    """Return sums of weighted squares by fault, pooled by kind where incidents are few."""
    size = int(kinds.max()) + 1
    by_kind = ratio(sum_by_index(kinds, squares, size), sum_by_index(kinds, natural, size))
    return _shrink_estimates(squares, by_kind[kinds] * natural, counts)


def _neyman_allocation(natural: Floats, rows: Ints, columns: Ints, squares: Floats) -> Floats:
    """Return each row's Neyman allocation, or its natural probabilities if it has no data."""
    sums = sum_by_index(rows * natural.shape[1] + columns, squares, natural.size).reshape(
        natural.shape
    )
    counts = sum_by_index(rows, np.ones(rows.size), len(natural))[:, None]
    sums = _shrink_estimates(sums, sums.sum(axis=1, keepdims=True) * natural, counts)
    return _normalise(np.sqrt(sums * natural), natural)


def _shrink_estimates(own: Floats, others: Floats, counts: Floats) -> Floats:
    """Shrink each source's estimate towards the others', more so for small ``counts``."""
    return (counts * own + _PRIOR_INCIDENTS * others) / (counts + _PRIOR_INCIDENTS)


def _normalise(efforts: Floats, default: Floats) -> Floats:
    """Normalise each row to sum to 1; rows of zeros get ``default``."""
    return ratio(efforts, efforts.sum(axis=-1, keepdims=True), default)
