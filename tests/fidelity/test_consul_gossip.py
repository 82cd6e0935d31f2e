"""Test how quickly Consul's gossip protocol detects failed and returning members.

The expected means come from a simulation of the probes in memberlist (``state.go``, ``config.go``).
"""

import statistics
from collections.abc import Callable

import pytest

from sengu.models.consul.spec import Era
from sengu.sim.clock import to_seconds
from tests.support.consul_worlds import ConsulWorld
from tests.support.parameters import one_in

# Columns: members, Consul era, and the mean and 95th percentile of the detection time in seconds.
DETECTION: list[tuple[int, Era, float, float]] = [
    (3, "2015", 6.7, 7.8),
    (5, "2015", 6.9, 8.3),
    (10, "2015", 12.0, 13.5),
    (100, "2015", 17.2, 19.1),
    (3, "new", 5.7, 6.8),
    (5, "new", 5.9, 7.3),
    (10, "new", 6.1, 7.9),
    (100, "new", 10.2, 12.1),
]


def _make_world(members: int, era: Era) -> ConsulWorld:
    hosts = [f"h{number:03d}" for number in range(members)]
    return ConsulWorld(hosts, 1, era=era, supervisor_s=30.0)


def _measure_detection_times_s(
    world: ConsulWorld, trials: int, fail: Callable[[], object]
) -> list[float]:
    times = []
    for _ in range(trials):
        world.run(100.0 + world.kernel.stream("test").uniform())
        failed_ns = world.kernel.now
        fail()
        world.run(29.0)
        times.append(to_seconds(world.events("EventMemberFailed")[-1].time_ns - failed_ns))
        world.trace.records.clear()
    return times


@pytest.mark.parametrize(("members", "era", "mean_s", "p95_s"), one_in(3, DETECTION))
def test_a_dead_member_is_detected_in_the_expected_time(
    members: int, era: Era, mean_s: float, p95_s: float
) -> None:
    """If this fails, a dead host is removed from DNS too early or too late."""
    world = _make_world(members, era)
    victim = world.processes[sorted(world.processes)[-1]]
    times = _measure_detection_times_s(world, 1000, victim.kill)
    assert statistics.mean(times) == pytest.approx(mean_s, rel=0.10)
    assert statistics.quantiles(times, n=20)[-1] == pytest.approx(p95_s, rel=0.10)


def test_short_freeze_is_refuted() -> None:
    """If this fails, a pause shorter than the detection time delists a healthy host."""
    world = _make_world(5, "2015")
    for _ in range(100):
        world.hosts["h004"].pause()
        world.run(5.9)
        world.hosts["h004"].resume()
        world.run(30.0)
    assert not world.events("EventMemberFailed")


def test_indirect_probes_keep_a_member_alive_that_the_leader_cannot_reach() -> None:
    """If this fails, indirect probes are missing: one cut link would delist a host."""
    world = _make_world(5, "2015")
    world.network.path("h000", "h004").dropping += 1
    world.run(3600.0)
    assert not world.events("EventMemberFailed")


@pytest.mark.parametrize(("era", "mean_s", "max_s"), [("2015", 10.8, 30.0), ("new", 5.9, 30.0)])
def test_a_member_rejoins_in_the_expected_time_after_a_partition(
    era: Era, mean_s: float, max_s: float
) -> None:
    """If this fails, a healed host returns to DNS sooner or later than with serf.

    The isolated host tries to reconnect after U(0, 30 s). Each of the four other hosts also tries,
    with probability 1/4. The first attempt thus comes after 10.8 s on average. In ``new``, half of
    the hosts rejoin after 1 s.
    """
    world = _make_world(5, era)
    times = []
    for _ in range(1000):
        world.isolate("h004")
        world.run(15.0)
        world.isolate("h004", -1)
        healed_ns = world.kernel.now
        world.run(100.0 + world.kernel.stream("test").uniform())
        times.append(to_seconds(world.events("EventMemberJoin")[-1].time_ns - healed_ns))
        world.trace.records.clear()
    assert statistics.mean(times) == pytest.approx(mean_s, rel=0.05)
    assert max(times) <= max_s


def test_restarted_agent_is_back_at_once() -> None:
    """If this fails, a rebooted host waits for serf's reconnect before it is listed."""
    world = _make_world(5, "2015")
    world.hosts["h004"].power_off()
    world.run(60.0)
    assert world.cluster.catalogue.node("h004").serf == "critical"  # type: ignore[union-attr]
    world.hosts["h004"].power_on()
    world.run(20.1)  # The boot takes 20 s.
    assert world.cluster.catalogue.node("h004").serf == "passing"  # type: ignore[union-attr]


def test_leaving_deregisters_at_once() -> None:
    """If this fails, an agent that leaves gracefully stays in the catalogue."""
    world = ConsulWorld("abcd", 3, redis="d")
    world.run(100.0)
    assert world.listed() == ("d",)
    world.cluster.agents["d"].leave()
    world.run(1.0)
    assert world.listed() == ()
    assert not world.cluster.catalogue.has_node("d")
    assert world.cluster.dns.answer("d.node.consul", "a").status == "nxdomain"
