"""Test the Raft terms of isolated Consul servers, which campaign without pre-vote.

Source: ``runCandidate``, ``electSelf``, ``requestVote`` and ``appendEntries`` in ``raft.go``, and
``handleStaleTerm`` in ``replication.go`` of hashicorp/raft as pinned by consul v0.5.2.
"""

import pytest

from sengu.models.consul.raft import Server
from sengu.sim.clock import to_seconds
from tests.support.consul_worlds import ConsulWorld

TRIALS = 30
# One attempt every U(1, 2) election timeouts.
ELECTION_PERIOD_S = 1.5


def _get_leader(world: ConsulWorld) -> Server:
    leader = world.cluster.leader
    assert leader is not None
    return leader


@pytest.mark.parametrize("multiplier", [1, 5])
def test_a_returning_old_leader_forces_an_election(multiplier: int) -> None:
    """If this fails, the failed elections of an isolated leader have no effect after the heal."""
    world = ConsulWorld("abc", 3, multiplier=multiplier)
    for _ in range(TRIALS):
        world.run(200.0)
        old = _get_leader(world)
        world.isolate(old.host)
        world.run(60.0 * multiplier)
        new = _get_leader(world)
        assert new is not old
        world.trace.records.clear()
        world.isolate(old.host, -1)
        world.run(40.0 * multiplier)
        lost = world.events("leader-lost")
        assert [record.fields for record in lost] == [(("reason", "newer-term"),)]
        gap_s = to_seconds(world.events("leader-established")[0].time_ns - lost[0].time_ns)
        assert 1.0 * multiplier < gap_s < 6.5 * multiplier


def test_a_server_with_a_stale_log_is_not_elected() -> None:
    """If this fails, an isolated server returns as leader with an old catalogue."""
    world = ConsulWorld("abc", 3)
    for _ in range(TRIALS):
        world.run(200.0)
        old = _get_leader(world)
        world.isolate(old.host)
        # Too short for gossip to notice, so the new leader's first entry is the only write.
        world.run(5.0)
        assert _get_leader(world) is not old
        world.isolate(old.host, -1)
        world.run(1.0)
        while world.cluster.leader is None:
            world.run(1.0)
        assert _get_leader(world) is not old


def test_an_isolated_server_raises_its_term_at_each_attempt() -> None:
    """If this fails, failed elections are not counted, or not once for each election timeout."""
    world = ConsulWorld("abc", 3)
    world.run(100.0)
    cut_off = _get_leader(world)
    term = cut_off.term
    world.isolate(cut_off.host)
    world.run(3000.0)
    world.isolate(cut_off.host, -1)
    world.run(30.0)
    assert _get_leader(world).term - term == pytest.approx(3000.0 / ELECTION_PERIOD_S, rel=0.02)


def test_elections_without_a_quorum_generate_no_events() -> None:
    """If this fails, each election timeout of an isolated server generates an event."""
    world = ConsulWorld("abc", 3)
    world.run(100.0)
    world.isolate("a")
    world.run(3600.0)
    so_far = world.kernel.events
    world.run(30 * 86400.0)
    assert world.kernel.events == so_far
