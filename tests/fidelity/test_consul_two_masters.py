"""Test what DNS lists when two Redis masters both run the talk's three-condition health check.

The expected shares of time are derived from the script's rules.
"""

import pytest

from sengu.models.consul.spec import CheckSpec, Script
from sengu.sim.clock import to_seconds
from sengu.sim.grid import Regular
from tests.support.consul_worlds import ConsulWorld

# The check's period: the interval of 30 s and the 0.1 s that the script runs.
PERIOD_S = 30.1
WINDOW_S = 0.15
CYCLES = 40


def make_world_with_two_masters(
    seed: int, *, lockstep: bool = False, script: Script = "three-conditions"
) -> tuple[ConsulWorld, float]:
    """Return a world in which d and e have long been masters, and the offset of their checks."""
    spec = CheckSpec(name="redis", script=script)
    world = ConsulWorld("abcde", 3, seed=seed, redis="de", check=spec)
    first, second = world.checks["d"].ticker, world.checks["e"].ticker
    assert isinstance(first.grid, Regular)
    assert isinstance(second.grid, Regular)
    if lockstep:
        second.reschedule_ticks(Regular(first.grid.phase_ns, first.grid.period_ns))
    gap_s = abs(to_seconds(first.grid.phase_ns - second.grid.phase_ns))
    world.redis["e"].role = "master"
    world.run(10 * PERIOD_S)
    return world, min(gap_s, PERIOD_S - gap_s)


def measure_shares(world: ConsulWorld, period_s: float) -> dict[tuple[str, ...], float]:
    """Return the fraction of time for which each set of hosts is listed, over whole cycles."""
    start_ns = world.kernel.now
    world.run(CYCLES * period_s)
    listed_s = world.listed_s(start_ns)
    return {listed: duration_s / (CYCLES * period_s) for listed, duration_s in listed_s.items()}


@pytest.mark.parametrize("seed", range(8))
def test_offset_checks_list_one_the_other_and_both_for_a_third_of_the_time_each(seed: int) -> None:
    """If this fails, the name lacks the three equal phases that the talk's check implies."""
    world, gap_s = make_world_with_two_masters(seed)
    assert gap_s > WINDOW_S
    start_ns = world.kernel.now
    share = measure_shares(world, 3 * PERIOD_S)
    for listed in (("d",), ("e",), ("d", "e")):
        assert share[listed] == pytest.approx(1 / 3, abs=1e-9)
    assert share.get((), 0.0) == 0.0
    changes = [at for at, _ in world.history if at > start_ns]
    assert len(changes) == 4 * CYCLES
    assert to_seconds(changes[4] - changes[0]) == pytest.approx(3 * PERIOD_S)
    assert pytest.approx(90, rel=0.01) == 3 * PERIOD_S


def test_simultaneous_checks_alternate_between_listing_none_and_both() -> None:
    """If this fails, checks that run in lockstep do not fail together."""
    world, gap_s = make_world_with_two_masters(1, lockstep=True)
    assert gap_s == 0
    share = measure_shares(world, 2 * PERIOD_S)
    assert share[()] == pytest.approx(0.5, abs=1e-9)
    assert share["d", "e"] == pytest.approx(0.5, abs=1e-9)


def test_without_condition_1_both_stay_listed() -> None:
    """If this fails, the variant ``role-only`` tests more than the role."""
    world, _ = make_world_with_two_masters(1, script="role-only")
    assert measure_shares(world, 3 * PERIOD_S)["d", "e"] == pytest.approx(1.0)


@pytest.mark.parametrize("seed", range(4))
def test_yield_keeps_the_incumbent(seed: int) -> None:
    """If this fails, the variant ``yield`` flaps where it must be stable."""
    world, gap_s = make_world_with_two_masters(seed, script="yield")
    assert gap_s > WINDOW_S
    assert measure_shares(world, 3 * PERIOD_S)[("d",)] == pytest.approx(1.0)
