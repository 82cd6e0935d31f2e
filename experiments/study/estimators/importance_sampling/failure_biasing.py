"""Failure biasing: the initial proposal, used before any incident has been simulated.

The natural distribution follows from a world's fault sources. The biased one makes rare faults
frequent (balanced failure biasing: P. Shahabuddin, "Importance sampling for the simulation of
highly reliable Markovian systems", Management Science 40 (1994) 333-352). Its second faults mostly
affect the same store as the first: a store survives the loss of one server but rarely of two, and
few pairs of faults have that effect.
"""

from __future__ import annotations

from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.simulation.world.world import World
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    DURATION_STRATA,
    FaultDistributions,
    Floats,
    Ints,
    Proposal,
)
from sengu.sim.fault_sources import FaultSource

_P_FORCED: Final = 0.5
"""Heuristic: the probability that the biased distribution forces a second fault."""

INITIAL_LENGTH_S: Final = 3600.0
"""Heuristic: the initial guess for the length of an incident, excluding the repair."""


class BaseProposals(NamedTuple):
    """The natural and the biased proposal, both of which are known before any simulation.

    ``natural`` is the unbiased distribution, and ``biased`` makes every fault frequent. ``kinds``
    has a number for each source; sources with the same cause have the same number.
    """

    natural: Proposal
    biased: Proposal
    kinds: Ints

    @classmethod
    def of(cls, distributions: FaultDistributions, kinds: Ints, partners: Floats) -> BaseProposals:
        """Build the proposals for fault sources with these distributions.

        ``partners`` has the probabilities of the second fault given the first, shape (n, n).
        """
        faults = distributions.rates_per_s / distributions.rate_per_s
        second_faults = np.tile(faults, (faults.size, 1))
        unknown_s = np.full(faults.size, INITIAL_LENGTH_S)
        never, fixed = np.zeros(faults.size), np.eye(1, DURATION_STRATA.size)[0]
        durations = np.array(
            [fixed if duration is None else DURATION_STRATA for duration in distributions.durations]
        )
        natural = Proposal(faults, durations, never, second_faults, unknown_s, distributions)
        biased = Proposal(
            _mix_with_uniform(faults[None])[0],
            _mix_with_uniform(durations),
            np.full(faults.size, _P_FORCED),
            (_mix_with_uniform(second_faults) + partners) / 2,
            unknown_s,
            distributions,
        )
        return cls(natural, biased, kinds)


def _mix_with_uniform(probabilities: Floats) -> Floats:
    """Mix each row equally with the uniform distribution over its support."""
    possible = probabilities > 0
    mixed: Floats = (probabilities + possible / possible.sum(axis=1, keepdims=True)) / 2
    return mixed


def base_proposals(world: World) -> BaseProposals:
    """Return the natural and the biased distribution of a world."""
    causes = [source.cause for source in world.sources]
    return BaseProposals.of(
        fault_distributions(world),
        np.unique(causes, return_inverse=True)[1],
        same_store_probabilities(world),
    )


def fault_distributions(world: World) -> FaultDistributions:
    """Return the rates of a world's fault sources, and the distributions of their durations."""
    rates_per_s = np.array([1.0 / source.every.mean_s for source in world.sources])
    lengths = (source.random_duration_source for source in world.sources)
    return FaultDistributions(rates_per_s, [length and length[0] for length in lengths])


def same_store_probabilities(world: World) -> Floats:
    """Return, for each source, a uniform distribution over other sources that affect its store.

    The shape is (sources, sources). For a source without such a partner, the distribution is
    uniform over all sources.
    """
    affected = [_affected_hosts(source) for source in world.sources]
    stores = [_store_hosts(world, name) for name in world.stores]
    is_partner = np.zeros((len(affected), len(affected)))
    for row, first in enumerate(affected):
        for column, second in enumerate(affected):
            is_partner[row, column] = first != second and any(
                first & hosts and second & hosts for hosts in stores
            )
    is_partner[~is_partner.any(axis=1)] = 1.0
    partners: Floats = is_partner / is_partner.sum(axis=1, keepdims=True)
    return partners


def _affected_hosts(source: FaultSource) -> frozenset[str]:
    """Return the hosts of a source's targets; a link matches no host."""
    return frozenset(target.rpartition("@")[2] for target in source.targets)


def _store_hosts(world: World, store: str) -> set[str]:
    """Return the hosts of a store's servers and monitors."""
    servers = (server.process for server in world.stores[store].servers.values())
    return {process.host.name for process in (*servers, *world.managers[store].loops)}
