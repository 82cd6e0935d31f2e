"""How incidents are forced and simulated: loops, second faults, durations, awaited repairs."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

import numpy as np
import pytest

from sengu.experiments.simulation.world.world import World
from sengu.experiments.study.estimators.importance_sampling.cycles import (
    StreamOrder,
    driven_world,
    simulate_stream,
    sobol_points,
    stratified_points,
)
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    base_proposals,
    same_store,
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


def place(world: World, source: str) -> int:
    return [one.path for one in world.sources].index(f"fault/{source}")


def test_an_incident_of_which_nobody_hears_costs_something() -> None:
    """What is learnt is divided by what it cost."""
    design, profile = design_of("deck-redis"), profile_of("cloud-2015")
    world = driven_world(design, profile, 0, 0).world
    base = base_proposals(world)
    mixture = Mixture((base.biased,), (1.0,))
    orders = [StreamOrder(design, profile, 0, number, "unserved_s", mixture) for number in range(4)]
    assert min(one.cost for order in orders for one in simulate_stream(order)) == 20


@pytest.mark.slow
def test_repairs_take_as_long_as_was_chosen_and_faults_follow_when_they_should() -> None:
    """Incidents would be weighted for a repair, or for a second fault, that they did not have."""
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    world = driven_world(design, profile, 0, 0).world
    base = base_proposals(world)
    order = StreamOrder(design, profile, 0, 0, "unserved_s", Mixture((base.biased,), (1.0,)))
    host = place(world, "host-crash/a01")
    alone = [
        one
        for number in range(8)
        for one in simulate_stream(replace(order, number=number))
        if one.start.first_fault == host and one.start.second_fault == NO_FAULT
    ]
    assert len(alone) > 10
    for one in alone:
        assert one.lasted_s == pytest.approx(one.start.second_after_s)
        assert one.lasted_s > one.start.duration_s
    # What else it takes, until somebody comes, does not depend on the repair.
    lasted, repaired = np.array([(one.lasted_s, one.start.duration_s) for one in alone]).T
    assert (lasted - repaired).std() < repaired.std() / 3


def test_partners_strike_the_same_store(world: World) -> None:
    """Of the pairs that are looked at hardly any would do harm."""
    after = same_store(world)[place(world, "host-crash/db01")]
    likely = {world.sources[other].path for other in np.flatnonzero(after)}
    assert {"fault/host-crash/db02", "fault/host-crash/admin01"} <= likely
    assert not any("a01" in path or "db01" in path for path in likely)
    assert after.sum() == pytest.approx(1)


def test_the_excess_of_an_awaited_duration_adds_up_and_is_0_on_average() -> None:
    """Means would move with how long repairs had already lasted when an outage began."""
    law, random = Lognormal(4500.0, 1.253), np.random.default_rng(7)
    moments = [from_seconds(at_s) for at_s in (0.0, 600.0, 3000.0, 9000.0, 1e12)]
    drawn_ns = [from_seconds(law.quantile(one)) for one in random.random(4000)]
    parts = np.array(
        [
            [
                AwaitedDuration(frozenset({"repair"}), law, 0, end_ns).excess_s(*ends)
                for ends in pairwise(moments)
            ]
            for end_ns in drawn_ns
        ]
    )
    assert np.allclose(parts.sum(axis=1), np.array(drawn_ns) / NS_PER_S - law.mean_s)
    errors = parts.std(axis=0) / np.sqrt(len(drawn_ns))
    assert (np.abs(parts.mean(axis=0)) < 4 * errors).all()
    # One that is over at once is no wait: what others take on average was never to be expected.
    assert AwaitedDuration(frozenset({"repair"}), law, 5, 5).excess_s(0, 10) == 0


def test_an_outage_counts_with_the_mean_of_what_it_waited_for() -> None:
    """One host that asks the wrong name server for days would decide a study."""
    design, profile = design_of("deck-full"), profile_of("cloud-2015")
    overwritten = profile.faults["resolv-conf-at-boot"].model_copy(update={"at_boot": 1.0})
    faults = {**profile.faults, "resolv-conf-at-boot": overwritten}
    profile = profile.model_copy(update={"faults": faults})
    world = driven_world(design, profile, 0, 0).world
    base = base_proposals(world)
    firsts = np.eye(len(world.sources))[place(world, "host-crash/b01")]
    mixture = Mixture((base.natural._replace(first_fault=firsts),), (1.0,))
    found = [
        (one.value, one.value - one.awaited)
        for number in range(3)
        for one in simulate_stream(StreamOrder(design, profile, 0, number, "unserved_s", mixture))
        if one.start.second_fault == NO_FAULT and one.value > 300.0
    ]
    drawn_s, expected_s = np.array(found).T
    assert drawn_s.size > 50 and expected_s.std() < drawn_s.std() / 4


def test_starts_are_spread_as_scipy_spreads_them() -> None:
    """If this fails, incidents repeat each other, and their mean needs more of them."""
    from scipy.stats.qmc import Sobol

    assert sobol_points() == Sobol(DIMENSIONS, scramble=False).random(32).tolist()


def test_what_an_incident_meets_says_nothing_of_the_next_one() -> None:
    """The same fault twice in a row would be met less often than it is weighted for."""
    points = np.array([stratified_points(7, number) for number in range(640)])
    assert ((points > 0) & (points < 1)).all()
    # The first incidents of 32 streams are spread evenly, as are the second ones ...
    places = np.floor(points[:32, 0, 1] * 8).astype(int)
    assert (np.bincount(places, minlength=8) == 4).all()
    # ... and neighbours are as often alike as independent ones: an eighth of the pairs.
    parts = np.floor(points[:, :, 1] * 8)
    alike = float((parts[:, 1:] == parts[:, :-1]).mean())
    assert alike == pytest.approx(1 / 8, abs=4 * (7 / 64 / parts[:, 1:].size) ** 0.5)
