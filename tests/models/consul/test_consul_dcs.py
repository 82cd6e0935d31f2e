"""Consul as Patroni's DCS: expiry of the leader key, and the latency of calls."""

import pytest

from sengu.models.base.hosts.process import Process
from sengu.models.base.stores.dcs import find
from sengu.models.consul.sessions import SessionKeys
from sengu.models.patroni.consul import ConsulDcs
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed
from tests.support.consul_worlds import ConsulWorld
from tests.support.etcd_worlds import Caller


class PatroniWorld(ConsulWorld):
    """Consul servers on a, b and c, a client agent on d, and Patroni's client on each host."""

    def __init__(self, *, ttl_s: float = 30.0, seed: int = 1) -> None:
        super().__init__("abcd", 3, era="new", multiplier=1, seed=seed)
        keys = SessionKeys(self.cluster)
        self.callers: dict[str, Caller] = {}
        self.clients: dict[str, ConsulDcs] = {}
        for name, host in self.hosts.items():
            process = Process(
                self.kernel, f"patroni@{name}", host, supervisor=None, boot=Fixed(5.0)
            )
            self.clients[name] = client = ConsulDcs(
                process,
                self.cluster.http(name),
                keys,
                name,
                ttl_ns=from_seconds(ttl_s),
                loop_wait_ns=from_seconds(10),
                retry_timeout_ns=from_seconds(10),
            )
            self.callers[name] = Caller(process, client)
            process.start()
        self.run(2.0)

    def ended_s(self, since_ns: int) -> float:
        """Return the seconds from ``since_ns`` until the session of the leader key ended."""
        ended = [r for r in self.events("lease-expired") if "leader" in str(dict(r.fields)["keys"])]
        return (ended[0].time_ns - since_ns) / 1e9


@pytest.mark.parametrize(("ttl_s", "lifetime_s"), [(30.0, 30.0), (12.0, 20.0)])
def test_a_key_expires_after_the_ttl_but_not_before_20_s(ttl_s: float, lifetime_s: float) -> None:
    """If this fails, a session expires at half or twice the TTL, or has no minimum TTL."""
    world = PatroniWorld(ttl_s=ttl_s)
    leads = next(name for name in "abc" if world.cluster.servers[name] is not world.cluster.leader)
    client, caller = world.clients[leads], world.callers[leads]
    assert caller.call(client.attempt_to_acquire_leader)[1] is True
    assert caller.call(client.get_cluster)
    since_ns = world.kernel.now
    assert caller.call(client.update_leader)[1] is True
    caller.process.kill()
    world.run(60.0)
    assert world.ended_s(since_ns) == pytest.approx(lifetime_s, abs=0.2)


def test_a_new_leader_resets_all_session_timers() -> None:
    """If this fails, a dead host's key expires too early when the Consul leader died with it."""
    world = PatroniWorld()
    assert world.cluster.leader is not None
    assert world.callers["d"].call(world.clients["d"].attempt_to_acquire_leader)[1] is True
    world.run(20.0)
    since_ns = world.kernel.now
    world.isolate(world.cluster.leader.host)
    world.isolate("d")
    world.run(60.0)
    assert 31.0 < world.ended_s(since_ns) < 36.0


def test_only_one_member_acquires_the_key_and_can_release_it() -> None:
    """If this fails, two members become leader, or a switchover waits for the TTL."""
    world = PatroniWorld()
    a, b = world.clients["a"], world.clients["b"]
    assert world.callers["a"].call(a.attempt_to_acquire_leader)[1] is True
    assert world.callers["b"].call(b.attempt_to_acquire_leader)[1] is False
    world.callers["a"].call(a.get_cluster)
    assert world.callers["a"].call(a.delete_leader)[1] is True
    assert find(b.items, "leader") is None
    assert world.callers["b"].call(b.attempt_to_acquire_leader)[1] is True


def test_an_isolated_host_notices_after_retry_timeout() -> None:
    """If this fails, an old leader demotes itself too early or too late."""
    world = PatroniWorld()
    world.callers["a"].call(world.clients["a"].attempt_to_acquire_leader)
    world.isolate("a")
    world.run(5.0)
    took_s, answer = world.callers["a"].call(world.clients["a"].update_leader)
    assert answer == "DcsError"
    assert 8.0 < took_s < 14.0
