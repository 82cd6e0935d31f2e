"""Test when a Consul agent runs its anti-entropy full syncs, and how it retries a failed one.

Source: ``antiEntropy`` in ``local.go`` and ``aeScale`` in ``util.go`` of ``command/agent`` in
consul v0.5.2; ``nextFSMState``, ``retrySyncFullEventFn`` and ``resetNextFullSyncCh`` in
``agent/ae/ae.go`` of v1.19.2.
"""

from itertools import pairwise

import pytest

from sengu.models.consul.spec import CheckSpec, Era
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.consul_worlds import ConsulWorld

TRIALS = 15


@pytest.mark.parametrize("era", ["2015", "new"])
def test_nothing_is_sent_while_a_failed_full_sync_waits(era: Era) -> None:
    """If this fails, an isolated agent publishes a change as soon as the partition heals.

    It must wait for a leader event, or for the retry 15 s + U(0, 15 s) after its last attempt.
    """
    delays_s = []
    for seed in range(TRIALS):
        check = CheckSpec(name="redis", interval=from_seconds(1.0), script="role-only")
        world = ConsulWorld("abcde", 3, era=era, redis="de", check=check, seed=seed)
        sync, record = world.cluster.agents["e"].anti_entropy, world.checks["e"].record
        world.run(100.0)
        world.refuse("e")
        world.run(200.0)
        assert sync.failing
        healed_ns = world.kernel.now
        world.refuse("e", -1)
        world.redis["e"].role = "master"
        while record.status != "passing":
            world.run(0.1)
            assert not (sync.failing and record.status == "passing")
        delays_s.append(to_seconds(world.kernel.now - healed_ns))
    assert 10.0 < max(delays_s) <= 30.1


@pytest.mark.parametrize(
    ("era", "members", "shortest_s", "longest_s"),
    [
        ("2015", 128, 60.0, 120.0),
        ("2015", 129, 120.0, 240.0),
        ("new", 128, 60.0, 120.0),
        ("new", 129, 60.0, 180.0),
    ],
)
def test_full_syncs_are_rarer_in_a_large_cluster(
    era: Era, members: int, shortest_s: float, longest_s: float
) -> None:
    """If this fails, a dropped change is repaired too early in a large cluster."""
    world = ConsulWorld([f"h{number}" for number in range(members)], 1, era=era)
    grid = world.cluster.agents["h1"].anti_entropy.full.grid
    ticks = [grid.first_tick_after(0)]
    for _ in range(400):
        ticks.append(grid.first_tick_after(ticks[-1]))
    gaps_s = [to_seconds(later - earlier) for earlier, later in pairwise(ticks)]
    assert shortest_s <= min(gaps_s) < shortest_s + 3.0
    assert longest_s - 3.0 < max(gaps_s) <= longest_s
