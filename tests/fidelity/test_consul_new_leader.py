"""Test that a new Consul leader makes agents retry a failed full sync.

Source: ``antiEntropy`` in ``command/agent/local.go`` and ``leaderLoop`` in ``consul/leader.go`` of
consul v0.5.2; ``StateSyncer`` in ``agent/ae/ae.go`` of v1.19.2.
"""

import pytest

from sengu.models.consul.anti_entropy import AntiEntropy
from sengu.models.consul.spec import Era
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld

TRIALS = 40
# From the event to the sync: U(0, 3 s); the commit takes 0.05 s.
MAX_SYNC_DELAY_S = 3.06


def _get_last_election_s(world: ConsulWorld) -> float:
    return to_seconds(world.events("leader-established")[-1].time_ns)


@pytest.mark.parametrize("era", ["2015", "new"])
def test_a_reelection_triggers_a_sync(era: Era) -> None:
    """If this fails, a dropped change waits for 15 to 120 s instead of 0 to 3 s."""
    world = ConsulWorld("abc", 1, era=era, multiplier=1, redis="bc", supervisor_s=200.0)
    delays_s = []
    for new, old in ("cb", "bc") * (TRIALS // 2):
        world.run(400.0)
        world.processes["a"].kill()
        world.run(130.0)
        world.redis[old].role, world.redis[new].role = "down", "master"
        world.run(200.0)
        listed_s = to_seconds(next(at for at, listed in world.history[1:] if new in listed))
        delays_s.append(listed_s - _get_last_election_s(world))
        world.history = world.history[-1:]
    assert max(delays_s) <= MAX_SYNC_DELAY_S
    assert max(delays_s) - min(delays_s) > 2.0


def _fail_one_sync(world: ConsulWorld, sync: AntiEntropy) -> float:
    """Isolate the agent on e for one full sync, and return the time until a sync succeeds."""
    due_ns = sync.full.grid.first_tick_after(world.kernel.now + from_seconds(1.0))
    world.kernel.run_until(due_ns - from_seconds(0.01))
    world.refuse("e")
    world.run(0.02)
    assert sync.failing
    world.refuse("e", -1)
    while sync.failing:
        world.run(0.1)
    return to_seconds(world.kernel.now - due_ns)


def test_a_buffered_event_is_used_once_in_2015() -> None:
    """If this fails, the retry after a failed sync ignores the event buffered in ``consulCh``."""
    world = ConsulWorld("abcde", 3, redis="de")
    sync = world.cluster.agents["e"].anti_entropy
    world.run(100.0)
    assert _fail_one_sync(world, sync) <= MAX_SYNC_DELAY_S + 0.1
    assert 15.0 <= _fail_one_sync(world, sync) <= 30.1


def test_a_client_that_returns_is_in_sync_soon() -> None:
    """If this fails, a client waits 15 s + U(0, 15 s) although its servers have rejoined."""
    delays_s = []
    for seed in range(TRIALS):
        world = ConsulWorld("abcde", 3, redis="de", seed=seed)
        sync = world.cluster.agents["e"].anti_entropy
        world.run(100.0)
        world.refuse("e")
        world.run(200.0)
        assert sync.failing
        world.refuse("e", -1)
        while not world.events("EventMemberJoin"):
            world.run(0.05)
        back_s = to_seconds(world.events("EventMemberJoin")[-1].time_ns)
        while sync.failing:
            world.run(0.05)
        delays_s.append(to_seconds(world.kernel.now) - back_s)
    assert max(delays_s) <= MAX_SYNC_DELAY_S + 0.1
