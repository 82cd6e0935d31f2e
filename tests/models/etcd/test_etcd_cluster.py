"""An etcd cluster as its clients see it: leadership, lease expiry and request times."""

import pytest

from sengu.models.base.stores.dcs import find
from tests.support.etcd_worlds import TTL_S, EtcdWorld


def _lease_end_s(world: EtcdWorld, since_ns: int) -> float:
    """Return when the lease of the leader key expired, in seconds after ``since_ns``."""
    (ended,) = (r for r in world.events("lease-expired") if dict(r.fields)["keys"] == "leader")
    return (ended.time_ns - since_ns) / 1e9


@pytest.mark.parametrize("seed", range(5))
def test_new_leader_restarts_every_lease(seed: int) -> None:
    """If this fails, a dead host's key would expire too early if etcd's leader was on that host."""
    world = EtcdWorld(seed=seed, leader="a")
    assert world.call("a", world["a"].attempt_to_acquire_leader)[1] is True
    world.run(20.0)
    since_ns = world.kernel.now
    world.isolate("a")
    world.run(60.0)
    # One to two election timeouts, one more on top of the ttl, and the check every 0.5 s.
    assert TTL_S + 2.0 <= _lease_end_s(world, since_ns) <= TTL_S + 4.0


@pytest.mark.parametrize("seed", range(5))
def test_a_lease_ends_a_ttl_after_its_renewal(seed: int) -> None:
    """If this fails, a failover would start at the wrong time although etcd is healthy."""
    world = EtcdWorld(seed=seed, leader="b")
    world.call("a", world["a"].attempt_to_acquire_leader)
    world.run(5.0)
    since_ns = world.kernel.now
    world.call("a", world["a"].update_leader)
    world.run(7.0)
    world.isolate("a")
    world.run(60.0)
    assert TTL_S <= _lease_end_s(world, since_ns) <= TTL_S + 0.6
    assert find(world["b"].items, "leader") is None


def test_only_one_client_acquires_the_key() -> None:
    """If this fails, two members would become the leader."""
    world = EtcdWorld()
    assert world.call("a", world["a"].attempt_to_acquire_leader)[1] is True
    assert world.call("b", world["b"].attempt_to_acquire_leader)[1] is False
    assert world.call("b", world["b"].delete_leader)[1] is False
    assert world.call("a", world["a"].delete_leader)[1] is True
    assert world.call("b", world["b"].attempt_to_acquire_leader)[1] is True


def test_only_the_sync_key_is_retried() -> None:
    """If this fails, a primary without etcd would keep running for one retry_timeout too long.

    The client gives each member a third of its 10 s.
    """
    for key, least_s, most_s in (("status", 3.3, 3.4), ("sync", 8.0, 25.0)):
        world = EtcdWorld()
        client = world["a"]
        assert world.call("a", lambda client=client: client.put("status", 1))[1] is True
        world.isolate("a")
        world.run(5.0)
        took_s, written = world.call("a", lambda client=client, key=key: client.put(key, 2))
        assert written is False
        assert least_s < took_s < most_s
