"""Simulation of forced incidents: second faults, durations and awaited repairs."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

import numpy as np
import pytest

from sengu.experiments.simulation.world.world import World
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    StreamConfig,
    driven_world,
    simulate_stream,
    sobol_points,
    stratified_points,
)
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    base_proposals,
    same_store_probabilities,
)
from sengu.experiments.study.estimators.importance_sampling.martingale_control import (
    AwaitedDuration,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    DIMENSIONS,
    NO_FAULT,
    Mixture,
)
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.distributions import Lognormal
from tests.support.shipped_specs import design_of, profile_of


@pytest.fixture(scope="module")
def world() -> World:
    return driven_world(design_of("deck-full"), profile_of("clean-lab"), 0, 0).world


def source_index(world: World, source: str) -> int:
    return [candidate.path for candidate in world.sources].index(f"fault/{source}")


def test_an_incident_without_events_has_a_cost() -> None:
    """If this fails, the adaptation would divide by a cost of zero."""
    design, profile = design_of("deck-redis"), profile_of("cloud-2015")
    world = driven_world(design, profile, 0, 0).world
    base = base_proposals(world)
    mixture = Mixture((base.biased,), (1.0,))
    configs = [
        StreamConfig(design, profile, 0, number, "unserved_s", mixture) for number in range(4)
    ]
    assert min(cycle.cost for config in configs for cycle in simulate_stream(config)) == 20


@pytest.mark.slow
def test_simulated_starts_match_the_proposal() -> None:
    """If this fails, incidents would be weighted for a repair, or for a second fault, that they did
    not have.
    """
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    world = driven_world(design, profile, 0, 0).world
    base = base_proposals(world)
    config = StreamConfig(design, profile, 0, 0, "unserved_s", Mixture((base.biased,), (1.0,)))
    host = source_index(world, "host-crash/a01")
    alone = [
        cycle
        for number in range(8)
        for cycle in simulate_stream(replace(config, number=number))
        if cycle.start.first_fault == host and cycle.start.second_fault == NO_FAULT
    ]
    assert len(alone) > 10
    for cycle in alone:
        assert cycle.lasted_s == pytest.approx(cycle.start.second_after_s)
        assert cycle.lasted_s > cycle.start.duration_s
    # The rest of the incident, such as the operator's response, is independent of the repair.
    lasted, repaired = np.array([(cycle.lasted_s, cycle.start.duration_s) for cycle in alone]).T
    assert (lasted - repaired).std() < repaired.std() / 3


def test_partners_affect_the_same_store(world: World) -> None:
    """If this fails, almost none of the forced pairs would do harm."""
    after = same_store_probabilities(world)[source_index(world, "host-crash/db01")]
    likely = {world.sources[other].path for other in np.flatnonzero(after)}
    assert {"fault/host-crash/db02", "fault/host-crash/admin01"} <= likely
    assert not any("a01" in path or "db01" in path for path in likely)
    assert after.sum() == pytest.approx(1)


def test_the_excess_is_additive_and_has_mean_zero() -> None:
    """If this fails, means would be biased by how long a repair had lasted when an outage began."""
    distribution, random = Lognormal(4500.0, 1.253), np.random.default_rng(7)
    moments = [from_seconds(at_s) for at_s in (0.0, 600.0, 3000.0, 9000.0, 1e12)]
    drawn_ns = [from_seconds(distribution.quantile(uniform)) for uniform in random.random(4000)]
    parts = np.array(
        [
            [
                AwaitedDuration(frozenset({"repair"}), distribution, 0, end_ns).excess_s(*ends)
                for ends in pairwise(moments)
            ]
            for end_ns in drawn_ns
        ]
    )
    assert np.allclose(parts.sum(axis=1), np.array(drawn_ns) / NS_PER_S - distribution.mean_s)
    errors = parts.std(axis=0) / np.sqrt(len(drawn_ns))
    assert (np.abs(parts.mean(axis=0)) < 4 * errors).all()
    # A duration of zero has no excess, because nobody waited for it.
    assert AwaitedDuration(frozenset({"repair"}), distribution, 5, 5).excess_s(0, 10) == 0


def test_an_outage_counts_with_the_mean_repair_time() -> None:
    """If this fails, one host that uses the wrong name server for days would dominate a study."""
    design, profile = design_of("deck-full"), profile_of("cloud-2015")
    overwritten = profile.faults["resolv-conf-at-boot"].model_copy(update={"at_boot": 1.0})
    faults = {**profile.faults, "resolv-conf-at-boot": overwritten}
    profile = profile.model_copy(update={"faults": faults})
    world = driven_world(design, profile, 0, 0).world
    base = base_proposals(world)
    firsts = np.eye(len(world.sources))[source_index(world, "host-crash/b01")]
    mixture = Mixture((base.natural._replace(first_fault=firsts),), (1.0,))
    pairs = [
        (cycle.value, cycle.value - cycle.awaited)
        for number in range(3)
        for cycle in simulate_stream(
            StreamConfig(design, profile, 0, number, "unserved_s", mixture)
        )
        if cycle.start.second_fault == NO_FAULT and cycle.value > 300.0
    ]
    drawn_s, expected_s = np.array(pairs).T
    assert drawn_s.size > 50 and expected_s.std() < drawn_s.std() / 4


def test_sobol_points_match_scipy() -> None:
    """If this fails, the starts would be less even, and the mean would need more incidents."""
    from scipy.stats.qmc import Sobol

    assert sobol_points() == Sobol(DIMENSIONS, scramble=False).random(32).tolist()


def test_consecutive_starts_are_independent() -> None:
    """If this fails, the same fault twice in a row would be sampled less often than its weight
    assumes.
    """
    points = np.array([stratified_points(7, number) for number in range(640)])
    assert ((points > 0) & (points < 1)).all()
    # The first incidents of 32 streams are spread evenly, as are the second ones ...
    bins = np.floor(points[:32, 0, 1] * 8).astype(int)
    assert (np.bincount(bins, minlength=8) == 4).all()
    # ... and neighbours match as often as independent draws would: one pair in eight.
    parts = np.floor(points[:, :, 1] * 8)
    share_equal = float((parts[:, 1:] == parts[:, :-1]).mean())
    assert share_equal == pytest.approx(1 / 8, abs=4 * (7 / 64 / parts[:, 1:].size) ** 0.5)
