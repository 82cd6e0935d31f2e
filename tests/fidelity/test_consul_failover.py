"""Test how Consul's DNS name for the Redis master changes during a failover.

The tests set the roles: A (on host d) fails, and F seconds later B (on e) reports role:master. The
expected means come from formulas for the check's rules, or from a simulation of those rules alone.
"""

import statistics
from typing import Literal, NamedTuple

import pytest

from sengu.models.consul.spec import Era
from sengu.sim.clock import to_seconds
from tests.support.consul_worlds import ConsulWorld
from tests.support.parameters import slow_unless

Fault = Literal["process", "host", "hang"]
TRIALS = 4000


class Case(NamedTuple):
    """A scenario and its expected times in seconds.

    Attributes:
        fault: how A fails.
        members: the number of Consul agents.
        promoted_s: F, the time from the fault to B's promotion.
        dead_listed_s: the mean time for which the failed master stays listed.
        no_record_s: the mean time for which the name has no address.
        name_useless_s: the mean time from the fault until B is listed.
        longest_s: an upper bound on that time.
    """

    fault: Fault
    members: int
    promoted_s: float
    dead_listed_s: float
    no_record_s: float
    name_useless_s: float
    longest_s: float


# For a killed process there are closed forms, with the check interval T: A is listed for U(0, T) +
# 0.15 s, and there is no record for F + (T - F)^3 / (6 T^2).
CASES = [
    Case("process", 5, 2, 15.2, 6.0, 17.3, 32.5),
    Case("process", 5, 7, 15.2, 9.3, 22.3, 37.5),
    Case("process", 5, 32, 15.2, 32, 47, 62.5),
    Case("host", 5, 7, 6.9, 15.3, 22.2, 37.5),
    Case("host", 5, 32, 6.9, 40, 47, 62.5),
    Case("host", 10, 32, 12, 35, 47, 62.5),
    Case("hang", 5, 7, 36.5, 0.1, 22.2, 37.5),
    Case("hang", 5, 32, 45, 6.1, 47, 62.5),
]


class Means(NamedTuple):
    """The simulated values of the last four fields of `Case`."""

    dead_listed_s: float
    no_record_s: float
    name_useless_s: float
    longest_s: float


def simulate_failovers(row: Case, era: Era = "2015") -> Means:
    """Fail over and back repeatedly, with new phases for both checks each time."""
    hosts = [f"{letter}{n}" for n in range(row.members // 5) for letter in "abcde"]
    world = ConsulWorld(sorted(hosts), 3, era=era, redis=("d0", "e0"), boot_s=5.0, seed=row.members)
    jitter = world.kernel.stream("test", "jitter")
    trials = [_simulate_failover(world, row, jitter.uniform()) for _ in range(TRIALS)]
    columns = list(zip(*trials, strict=True))
    dead, none, useless = (statistics.mean(column) for column in columns)
    return Means(dead, none, useless, max(columns[2]))


def _simulate_failover(world: ConsulWorld, row: Case, u: float) -> tuple[float, float, float]:
    old, new = world.redis["d0"], world.redis["e0"]
    for host in ("d0", "e0"):
        world.cluster.agents[host].reload()
    world.run(100.0 + 30.1 * u)
    assert world.listed() == ("d0",)
    world.history = world.history[-1:]
    failed_ns = world.kernel.now
    if row.fault == "host":
        world.hosts["d0"].power_off()
    old.role = "hung" if row.fault == "hang" else "down"
    world.run(row.promoted_s)
    new.role = "master"
    world.run(140.0)
    listed_s = world.listed_s(failed_ns)
    dead_s = sum(seconds for listed, seconds in listed_s.items() if "d0" in listed)
    listed_ns = next(at for at, listed in world.history if "e0" in listed)
    if row.fault == "host":
        world.hosts["d0"].power_on()
    old.role, new.role = "master", "slave"
    return dead_s, listed_s.get((), 0.0), to_seconds(listed_ns - failed_ns)


@pytest.mark.parametrize(
    "row",
    slow_unless(lambda row: row.promoted_s == 7 and row.fault != "host", CASES),
    ids=lambda row: f"{row.fault}-{row.members}-{row.promoted_s}",
)
def test_the_name_follows_a_failover_with_the_expected_delay(row: Case) -> None:
    """If this fails, the delay that Consul adds to a failover is wrong."""
    means = simulate_failovers(row)
    assert means.dead_listed_s == pytest.approx(row.dead_listed_s, rel=0.03)
    assert means.no_record_s == pytest.approx(row.no_record_s, rel=0.03, abs=0.05)
    assert means.name_useless_s == pytest.approx(row.name_useless_s, rel=0.03)
    assert means.longest_s <= row.longest_s


def test_a_promotion_is_not_published_without_a_leader() -> None:
    """If this fails, the catalogue is written without a leader."""
    world = ConsulWorld("abcde", 3, redis="de")
    for host in "ab":
        world.processes[host].stop()
    world.redis["d"].role, world.redis["e"].role = "down", "master"
    world.run(600.0)
    assert world.listed() == ("d",)
