"""Test DNS answers and lost status updates while Consul has no leader.

Source: ``serviceLookup`` in ``command/agent/dns.go`` and ``antiEntropy`` in
``command/agent/local.go`` of consul v0.5.2.
"""

import statistics

import pytest

from sengu.models.consul.spec import Era
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld

NAME = "master.foo-redis.service.dc1.consul"


def _make_leaderless_world(era: Era) -> ConsulWorld:
    world = ConsulWorld("abcde", 3, era=era, redis="de")
    world.run(50.0)
    for host in "ab":
        world.processes[host].stop()
    world.run(100.0)
    assert world.cluster.leader is None
    return world


def test_2015_dns_fails_without_a_leader_and_the_check_fails_open() -> None:
    """If this fails, the talk's check does not fail open, or 2015 DNS answers without a leader."""
    world = _make_leaderless_world("2015")
    for host in "cde":
        assert world.cluster.dns.answer(NAME, host).status == "servfail"
    world.redis["e"].role = "master"
    world.run(60.0)
    # Both masters pass, because condition 1 counts no addresses.
    assert world.checks["d"].status == "passing"
    assert world.checks["e"].status == "passing"
    assert world.listed() == ("d",)
    assert world.cluster.agents["e"].anti_entropy.failing


def test_new_dns_answers_from_any_server_indefinitely() -> None:
    """If this fails, new versions give no stale answers."""
    world = _make_leaderless_world("new")
    world.run(3600.0)
    assert world.cluster.dns.answer(NAME, "e").addresses == ("d",)


def test_new_dns_fails_on_a_server_that_has_started_without_a_leader() -> None:
    """If this fails, a restarted server answers from its old state.

    The server must first hear from a leader (``canServeReadRequest`` in ``agent/consul/rpc.go`` of
    v1.19.2). A client uses another server meanwhile.
    """
    world = ConsulWorld("abcde", 3, era="new", redis="de")
    world.run(50.0)
    for host in "ab":
        world.hosts[host].power_off()
    world.run(100.0)
    assert world.cluster.dns.answer(NAME, "c").addresses == ("d",)
    world.processes["c"].kill()
    world.run(60.0)
    assert world.processes["c"].running
    assert world.cluster.dns.answer(NAME, "c").status == "servfail"
    world.hosts["a"].power_on()
    while world.cluster.leader is None:
        assert world.cluster.dns.answer(NAME, "c").status == "servfail"
        world.run(1.0)
    assert world.cluster.dns.answer(NAME, "c").addresses == ("d",)


def test_new_clients_wait_for_7_s_on_a_server_that_may_not_answer() -> None:
    """If this fails, clients never try a restarted server, or they stay on it."""
    world = ConsulWorld("abcdef", 5, era="new", redis="ef")
    world.run(50.0)
    for host in "abc":
        world.hosts[host].power_off()
    world.run(100.0)
    world.processes["d"].kill()
    world.run(60.0)
    assert world.cluster.leader is None
    assert world.cluster.dns.answer(NAME, "d").status == "servfail"
    assert world.cluster.dns.answer(NAME, "e").addresses == ("e",)
    statuses = ""
    for _ in range(300):
        world.run(1.0)
        statuses += world.cluster.dns.answer(NAME, "f").status[0]
    assert set(statuses) == {"n", "t"}  # noerror and timeout
    outages = statuses.strip("t").replace("n", " ").split()
    assert {len(outage) for outage in outages} == {7}
    assert 8 <= len(outages) <= 11


def test_dead_agent_refuses_and_dead_host_is_silent() -> None:
    """If this fails, a resolver cannot distinguish a closed port from a lost packet."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.processes["d"].stop()
    assert world.cluster.dns.answer(NAME, "d").status == "refused"
    world.hosts["e"].pause()
    assert world.cluster.dns.answer(NAME, "e").status == "timeout"


def test_isolated_client_is_served_again_after_the_partition() -> None:
    """If this fails, an agent never reconnects to a server."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.isolate("e")
    world.run(1.0)
    assert world.cluster.dns.answer(NAME, "e").status == "timeout"
    world.run(60.0)
    assert world.cluster.dns.answer(NAME, "e").status == "servfail"
    world.isolate("e", -1)
    world.run(1.0)
    assert world.cluster.dns.answer(NAME, "e").addresses == ("d",)


def measure_publication_delays_s(era: Era, trials: int) -> list[float]:
    """Return the publication delays of changes that are pushed during an election."""
    world = ConsulWorld("abcde", 3, era=era, multiplier=1, redis="de", supervisor_s=60.0)
    jitter = world.kernel.stream("test", "jitter")
    delays_s = []
    for _ in range(trials):
        world.run(400.0 + 60.0 * jitter.uniform())
        due_ns = world.checks["e"].ticker.grid.first_tick_after(
            world.kernel.now + from_seconds(1.0)
        )
        world.kernel.run_until(due_ns - from_seconds(0.5))
        leader = world.cluster.leader
        assert leader is not None
        world.processes[leader.host].kill()
        world.redis["d"].role, world.redis["e"].role = "down", "master"
        world.history = world.history[-1:]
        world.run(330.0)
        listed_ns = next(at for at, listed in world.history if "e" in listed)
        delays_s.append(to_seconds(listed_ns - due_ns))
        world.redis["d"].role, world.redis["e"].role = "master", "slave"
    return delays_s


@pytest.mark.slow
def test_2015_dropped_push_waits_for_the_next_full_sync() -> None:
    """If this fails, a push lost in an election is retried, which Consul 0.5 did not do."""
    delays_s = measure_publication_delays_s("2015", 1500)
    assert statistics.mean(delays_s) == pytest.approx(46.7, rel=0.05)
    assert 60.0 < max(delays_s) <= 125.0


def test_new_dropped_push_waits_for_the_leader_only() -> None:
    """If this fails, new versions delay a push by more than the election plus 3 s."""
    delays_s = measure_publication_delays_s("new", 300)
    assert max(delays_s) < 9.0


def test_a_change_during_a_partition_is_sent_when_the_full_sync_is_retried() -> None:
    """If this fails, an agent never sends the changes from a long partition."""
    world = ConsulWorld("abcde", 3, redis="de")
    world.run(100.0)
    world.isolate("e")
    world.redis["d"].role, world.redis["e"].role = "down", "master"
    world.run(600.0)
    assert world.cluster.agents["e"].anti_entropy.failing
    world.isolate("e", -1)
    world.run(35.0)
    assert world.listed() == ("e",)
