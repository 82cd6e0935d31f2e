"""Consul servers: election times, and the behaviour of a minority."""

import statistics

import pytest

from sengu.experiments.spec.catalogue import load_design
from sengu.models.consul.raft import Server
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld

# Time from a leader's crash to the next leader, from a simulation of raft's timers: servers,
# multiplier, mean and 95th percentile in seconds.
ELECTIONS = [
    (3, 1, 2.9, 3.8),
    pytest.param(5, 1, 2.7, 3.3, marks=pytest.mark.slow),
    pytest.param(3, 5, 14.7, 18.8, marks=pytest.mark.slow),
    pytest.param(5, 5, 13.4, 16.6, marks=pytest.mark.slow),
]
TRIALS = 1500


def _leader(world: ConsulWorld) -> Server:
    leader = world.cluster.leader
    assert leader is not None
    return leader


def election_times_s(servers: int, multiplier: int) -> list[float]:
    """Return crash-to-election times. The crashed server stays down until another one leads."""
    world = ConsulWorld("abcde"[:servers], servers, multiplier=multiplier, supervisor_s=60.0)
    jitter = world.kernel.stream("test", "jitter")
    times = []
    for _ in range(TRIALS):
        world.run(200.0 + 10.0 * jitter.uniform())
        crashed_ns = world.kernel.now
        world.processes[_leader(world).host].kill()
        world.run(59.0)
        elected = world.events("leader-elected")[-1]
        times.append(to_seconds(elected.time_ns - crashed_ns))
    return times


@pytest.mark.parametrize(("servers", "multiplier", "mean_s", "p95_s"), ELECTIONS)
def test_election_time(servers: int, multiplier: int, mean_s: float, p95_s: float) -> None:
    """If this fails, elections take too long or too little time."""
    times = election_times_s(servers, multiplier)
    assert min(times) > 0
    assert statistics.mean(times) == pytest.approx(mean_s, rel=0.10)
    assert statistics.quantiles(times, n=20)[-1] == pytest.approx(p95_s, rel=0.10)


@pytest.mark.parametrize("multiplier", [1, 5])
def test_isolated_leader_steps_down_within_its_lease(multiplier: int) -> None:
    """If this fails, an isolated leader keeps serving for too long."""
    world = ConsulWorld("abc", 3, multiplier=multiplier)
    for _ in range(30):
        world.run(200.0)
        leader = _leader(world)
        isolated_ns = world.kernel.now
        world.isolate(leader.host)
        world.run(50.0)
        lost = world.events("leader-lost")[-1]
        assert lost.fields == (("reason", "lease"),)
        waited_s = to_seconds(lost.time_ns - isolated_ns)
        assert 0.5 * multiplier <= waited_s <= 1.0 * multiplier
        assert _leader(world).host != leader.host
        world.isolate(leader.host, -1)


def test_isolated_minority_neither_leads_nor_serves_in_old_versions() -> None:
    """If this fails, the minority side of a partition answers without a leader."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.run(100.0)
    world.isolate("a")
    world.run(3600.0)
    assert world.cluster.servers["a"].role != "leader"
    assert world.cluster.dns.answer("foo-redis.service.consul", "a").status == "servfail"
    assert world.cluster.dns.answer("foo-redis.service.consul", "b").addresses == ("d",)


def test_isolated_minority_serves_stale_data_in_new_versions() -> None:
    """If this fails, the minority loses its stale view, or sees changes across the partition."""
    world = ConsulWorld("abcde", 3, era="new", redis="de")
    world.run(100.0)
    world.isolate("a")
    world.run(100.0)
    world.redis["d"].role, world.redis["e"].role = "slave", "master"
    world.run(100.0)
    answer = world.cluster.dns.answer
    assert answer("foo-redis.service.consul", "a").addresses == ("d",)
    assert answer("foo-redis.service.consul", "b").addresses == ("e",)
    world.isolate("a", -1)
    world.run(100.0)
    assert answer("foo-redis.service.consul", "a").addresses == ("e",)


def test_losing_two_of_three_servers_leaves_no_leader_until_one_returns() -> None:
    """If this fails, the quorum is counted wrongly."""
    world = ConsulWorld("abc", 3)
    world.hosts["a"].power_off()
    world.hosts["b"].power_off()
    world.run(3600.0)
    assert world.cluster.leader is None
    world.hosts["a"].power_on()
    world.run(60.0)
    assert _leader(world).host in ("a", "c")


def test_a_slow_fsync_deposes_the_leader() -> None:
    """If this fails, a stalled disk under a server goes unnoticed at the next commit."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.run(10.0)
    leader = _leader(world)
    world.hosts[leader.host].added_fsync_ns = from_seconds(1.5)
    world.redis["d"].role = "down"
    world.run(120.0)
    assert ("reason", "slow-fsync") in world.events("leader-lost")[0].fields
    assert _leader(world).host != leader.host


@pytest.mark.parametrize(
    ("version", "multiplier", "allows_stale", "max_stale_s", "suspicion"),
    [
        ("0.6.4", 1, False, 5, 5),
        ("0.7.0", 5, True, 5, 5),
        ("0.7.1", 5, True, 87600 * 3600, 5),
        ("0.9.3", 5, True, 87600 * 3600, 4),
    ],
)
def test_each_version_has_its_own_defaults(
    version: str, multiplier: int, allows_stale: bool, max_stale_s: int, suspicion: int
) -> None:
    """If this fails, Consul 0.7 to 0.9 get the defaults of 0.5."""
    consul = load_design("deck-names", [f"consul.version={version}"])[1].consul
    assert consul is not None
    assert (consul.multiplier, consul.allows_stale) == (multiplier, allows_stale)
    assert (to_seconds(consul.max_stale_ns), consul.suspicion_multiplier) == (
        max_stale_s,
        suspicion,
    )
