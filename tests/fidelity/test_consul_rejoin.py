"""Test how long the old Redis master reappears in DNS after a partition heals.

A (on d) is isolated as master, and B (on e) is promoted. After the heal, A is listed at once with
the status that its agent last sent, and reports role:master for another D seconds. The expected
values come from a simulation of the check's rules alone.
"""

import statistics
from typing import NamedTuple

import pytest

from sengu.sim.clock import NS_PER_S
from tests.support.consul_worlds import ConsulWorld


class Rejoin(NamedTuple):
    """What DNS returns after the partition heals.

    Attributes:
        old_listed_s: the seconds for which A is listed.
        only_old_s: the seconds for which only A is listed.
        none_s: the seconds for which the name has no address.
        p_new_removed: the probability that B is removed at some point.
    """

    old_listed_s: float
    only_old_s: float
    none_s: float
    p_new_removed: float


# Columns: D in seconds, the expected means, and the number of trials.
ROWS = [
    pytest.param(5, Rejoin(15.5, 5.4, 9.8, 0.50), 3000, marks=pytest.mark.slow),
    (10, Rejoin(17.0, 6.6, 8.7, 0.51), 600),
    pytest.param(10, Rejoin(17.0, 6.6, 8.7, 0.51), 3000, marks=pytest.mark.slow),
    pytest.param(40, Rejoin(38.0, 19.5, 3.9, 0.77), 3000, marks=pytest.mark.slow),
]


def _simulate_rejoin(world: ConsulWorld, demoted_after_s: float, u: float) -> Rejoin:
    for host in ("d", "e"):
        world.cluster.agents[host].reload()
    world.run(100.0 + 30.1 * u)
    world.isolate("d")
    world.redis["e"].role = "master"
    world.run(100.0)
    assert world.listed() == ("e",)
    world.history = world.history[-1:]
    world.isolate("d", -1)
    while "d" not in world.listed():
        world.run(0.05)
    since_ns = world.history[-1][0]
    world.kernel.run_until(since_ns + round(demoted_after_s * NS_PER_S))
    world.redis["d"].role = "slave"
    world.run(200.0)
    listed_s = world.listed_s(since_ns)
    removed = any("e" not in listed for at, listed in world.history if at >= since_ns)
    world.redis["d"].role, world.redis["e"].role = "master", "slave"
    return Rejoin(
        sum(seconds for listed, seconds in listed_s.items() if "d" in listed),
        listed_s.get(("d",), 0.0),
        listed_s.get((), 0.0),
        float(removed),
    )


@pytest.mark.parametrize(("demoted_after_s", "expected", "trials"), ROWS)
def test_old_master_is_listed_again_at_once(
    demoted_after_s: float, expected: Rejoin, trials: int
) -> None:
    """If this fails, the old master is listed for too long or too short after a partition."""
    world = ConsulWorld("abcde", 3, redis="de", seed=3)
    jitter = world.kernel.stream("test", "jitter")
    trials_run = [_simulate_rejoin(world, demoted_after_s, jitter.uniform()) for _ in range(trials)]
    means = Rejoin(*(statistics.mean(column) for column in zip(*trials_run, strict=True)))
    # The table is a Monte Carlo estimate from 4,000 runs; its rare events are accurate to a few
    # percent.
    assert tuple(means) == pytest.approx(tuple(expected), rel=4.4 / trials**0.5)
