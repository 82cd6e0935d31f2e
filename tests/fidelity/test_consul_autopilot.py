"""Test the Consul quorum after servers fail, return or leave.

Source: ``pruneDeadServers`` and ``AddServer`` of raft-autopilot v0.1.6 with the defaults of consul
v1.19.2; ``requestVote`` in ``raft.go`` of hashicorp/raft v1.5.0; ``handleDeregisterMember`` in
``consul/leader.go`` and ``Leave`` in ``consul/server.go`` of consul v0.5.2.
"""

import pytest

from sengu.models.consul.spec import Era
from sengu.sim.clock import to_seconds
from tests.support.consul_worlds import ConsulWorld


def _power_off(world: ConsulWorld, *hosts: str) -> None:
    for host in hosts:
        world.hosts[host].power_off()
    world.run(120.0)


@pytest.mark.parametrize(("era", "survived"), [("2015", 2), ("new", 3)])
def test_the_quorum_shrinks_with_dead_servers_only_in_new_versions(era: Era, survived: int) -> None:
    """If this fails, dead servers stay in the quorum of a new Consul, or leave that of 0.5."""
    world = ConsulWorld("abcde", 5, era=era)
    for lost, host in enumerate("abcd", 1):
        _power_off(world, host)
        assert (world.cluster.leader is not None) == (lost <= survived)


def test_five_servers_that_lose_three_at_once_have_no_leader() -> None:
    """If this fails, autopilot removes servers without a quorum to commit the change."""
    world = ConsulWorld("abcde", 5, era="new")
    _power_off(world, *"abc")
    assert world.cluster.leader is None


@pytest.mark.parametrize("era", ["2015", "new"])
def test_a_removed_server_cannot_restore_the_quorum(era: Era) -> None:
    """If this fails, ``new`` elects a leader while one of its two remaining voters is down.

    Once a is removed, both b and c are needed. In the 2015 version, any two of the three suffice.
    """
    world = ConsulWorld("abc", 3, era=era)
    _power_off(world, "a")
    _power_off(world, "b")
    assert world.cluster.leader is None
    world.hosts["a"].power_on()
    world.run(600.0)
    assert (world.cluster.leader is not None) == (era == "2015")
    world.hosts["b"].power_on()
    world.run(60.0)
    assert world.cluster.leader is not None


def test_two_servers_that_fail_before_autopilot_runs_keep_their_votes() -> None:
    """If this fails, a server loses its vote before gossip and autopilot notice its failure."""
    world = ConsulWorld("abc", 3, era="new")
    world.run(100.0)
    world.hosts["a"].power_off()
    world.run(4.0)
    _power_off(world, "b")
    world.hosts["a"].power_on()
    world.run(60.0)
    assert world.cluster.leader is not None


def test_a_dead_server_leaves_within_ten_seconds_of_its_failure() -> None:
    """If this fails, autopilot does not run every 10 s.

    The node and its services leave the catalogue, as after ``consul force-leave``.
    """
    waits = []
    for seed in range(20):
        world = ConsulWorld("abcd", 3, era="new", seed=seed)
        world.run(100.0)
        dead = next(host for host in "abc" if world.cluster.servers[host].role != "leader")
        world.hosts[dead].power_off()
        world.run(20.0)
        (failed,), (left,) = world.events("EventMemberFailed"), world.events("EventMemberLeave")
        waits.append(to_seconds(left.time_ns - failed.time_ns))
        assert not world.cluster.catalogue.has_node(dead)
    assert min(waits) < 3.0 and 7.0 < max(waits) <= 10.0


def test_a_dead_client_stays_registered() -> None:
    """If this fails, autopilot removes client agents."""
    world = ConsulWorld("abcd", 3, era="new")
    _power_off(world, "d")
    assert world.cluster.dns.answer("d.node.consul", "a").addresses == ("d",)


def test_a_returning_server_votes_after_ten_healthy_seconds() -> None:
    """If this fails, a returning server counts towards the quorum at once, or never again."""
    waits = []
    for seed in range(20):
        world = ConsulWorld("abc", 3, era="new", seed=seed)
        _power_off(world, "a")
        server = world.cluster.servers["a"]
        assert (server.suffrage, server.majority) == ("none", 2)
        world.hosts["a"].power_on()
        while server.suffrage != "voter":
            world.run(0.1)
        # The boot takes 20 s.
        waits.append(to_seconds(world.kernel.now) - 140.0)
        assert server.known_leader is world.cluster.leader
    assert min(waits) >= 10.0 and max(waits) <= 22.2


def test_a_removed_server_deposes_the_leader_when_it_rejoins() -> None:
    """If this fails, healing a long partition deposes no leader, or does so before serf's merge."""
    world = ConsulWorld("abc", 3, era="new")
    world.run(100.0)
    leader = world.cluster.leader
    assert leader is not None
    cut_off = next(server for server in world.cluster.servers.values() if server is not leader)
    world.isolate(cut_off.host)
    world.run(300.0)
    assert world.cluster.leader is leader and cut_off.suffrage == "none"
    world.isolate(cut_off.host, -1)
    world.run(60.0)
    (lost,), joined = world.events("leader-lost"), world.events("EventMemberJoin")
    assert lost.fields == (("reason", "newer-term"),)
    assert 0.0 <= to_seconds(lost.time_ns - joined[-1].time_ns) < 1.0
    world.run(60.0)
    assert cut_off.suffrage == "voter"


@pytest.mark.parametrize("era", ["2015", "new"])
def test_the_quorum_shrinks_when_servers_leave(era: Era) -> None:
    """If this fails, Consul loses its leader when servers leave gracefully one by one."""
    world = ConsulWorld("abc", 3, era=era, supervisor_s=1e6)
    for _ in range(2):
        world.run(120.0)
        leader = world.cluster.leader
        assert leader is not None
        world.cluster.agents[leader.host].leave()
    world.run(120.0)
    assert world.cluster.leader is not None
