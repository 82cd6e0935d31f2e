"""Operators replace a Redis master that is down, but not one that only refuses writes."""

from pathlib import Path

import pytest

from tests.support.people_worlds import OperatorWorld

DESIGN = """
hosts: [a, b, c, web]
redis: {cache: {master: a, replicas: [b, c], appendonly: yes}}
sentinel: {cache: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [web], stores: {cache: {resolver: hosts, write-rate: 10/s}}}}
"""
BY_HAND = "operator={promote-by-hand: [cache]}"
NO_QUORUM = "sentinel.cache.quorum=3"
NEEDS_REPLICA = "redis.cache.min-replicas-to-write=1"
SLOW_RESYNC = "redis.cache.repl-diskless-sync-delay=90s"
WAITS = "operator.disaster-recovery=no"
LONE_SENTINEL = "sentinel.cache={processes: [a]}"


@pytest.fixture
def design(tmp_path: Path) -> str:
    (path := tmp_path / "cache.yaml").write_text(DESIGN)
    return str(path)


def masters_at(world: OperatorWorld, at_s: float) -> list[str]:
    world.run_until(at_s)
    return [server.address for server in world.world.stores["cache"].writable_masters]


@pytest.mark.parametrize("sets", [(), (BY_HAND,), (BY_HAND, "redis.cache.replica-priority=0")])
def test_a_dead_master_is_replaced_without_a_quorum(design: str, sets: tuple[str, ...]) -> None:
    """If this fails, a logged promotion does not happen, or a returning Sentinel undoes it."""
    world = OperatorWorld(design, NO_QUORUM, *sets, faults=("down a at 60s for 20min",))
    promoted = masters_at(world, 600)
    assert len(promoted) == 1
    assert [fields["server"] for _, fields in world.log("promotes")] == promoted
    assert masters_at(world, 2000) == promoted
    assert world.world.stores["cache"].lost_writes < 200


def test_the_newest_replica_is_promoted(design: str) -> None:
    """If this fails, the operator asks a Sentinel that reaches only a stale replica."""
    world = OperatorWorld(design, faults=("isolate b at 10s", "down a at 60s"))
    assert masters_at(world, 600) == ["redis@c"]


def test_a_waiting_team_needs_promote_by_hand_without_a_sentinel(design: str) -> None:
    """If this fails, REPLICAOF NO ONE is never sent, is sent unasked, or seems to be safe."""
    faults = ("down a at 60s for 20min",)
    assert masters_at(OperatorWorld(design, LONE_SENTINEL, WAITS, faults=faults), 1000) == []
    world = OperatorWorld(design, LONE_SENTINEL, BY_HAND, WAITS, faults=faults)
    assert masters_at(world, 600) == ["redis@b"]
    assert masters_at(world, 2000) == ["redis@a"]
    assert world.world.stores["cache"].lost_writes > 5000


@pytest.mark.parametrize("sets", [(), (BY_HAND,), (BY_HAND, "sentinel={}")])
def test_a_master_without_replicas_is_not_replaced(design: str, sets: tuple[str, ...]) -> None:
    """If this fails, operators discard the writes that the isolated replicas have missed."""
    faults = ("isolate b at 60s for 20min", "isolate c at 60s for 20min")
    world = OperatorWorld(design, NEEDS_REPLICA, *sets, faults=faults)
    assert masters_at(world, 1250) == []
    assert not world.log("promotes")


@pytest.mark.parametrize("verb", ["hang", "isolate"])
def test_a_live_master_is_replaced_by_hand(design: str, verb: str) -> None:
    """If this fails, a team waits for a hung master, or hastily replaces one that is cut off."""
    sets, faults = (NO_QUORUM, NEEDS_REPLICA), (f"{verb} a at 60s",)
    assert not masters_at(OperatorWorld(design, *sets, WAITS, faults=faults), 900)
    assert bool(masters_at(OperatorWorld(design, *sets, faults=faults), 900)) == (verb == "hang")
    assert masters_at(OperatorWorld(design, *sets, BY_HAND, faults=faults), 900)


@pytest.mark.parametrize("on_call", [False, True])
@pytest.mark.parametrize("needed", [1, 2])
def test_a_switchover_waits_for_the_resync(design: str, needed: int, on_call: bool) -> None:
    """If this fails, a slow resync after one switchover causes more failovers."""
    sets = f"redis.cache.min-replicas-to-write={needed}", SLOW_RESYNC
    world = OperatorWorld(design, *sets, faults=("switchover cache at 60s",), on_call=on_call)
    assert not masters_at(world, 130)
    assert masters_at(world, 300)
    assert not world.log("swap-back")
    assert len(world.log("+promoted-slave")) == 1


@pytest.mark.parametrize("on_call", [False, True])
def test_only_operators_roll_a_switchover_back(design: str, on_call: bool) -> None:
    """If this fails, operators wait for a resync that cannot finish, or act while off call."""
    faults = ("switchover cache at 60s", "isolate b at 130s", "isolate c at 130s")
    world = OperatorWorld(design, NEEDS_REPLICA, SLOW_RESYNC, faults=faults, on_call=on_call)
    world.run_until(200)
    assert bool(world.log("swap-back")) == on_call


@pytest.mark.parametrize("sets", [(), (BY_HAND,)])
def test_a_refused_failover_is_repeated_at_once(design: str, sets: tuple[str, ...]) -> None:
    """If this fails, stale INFO costs another whole manual failover.

    The alerts span one INFO period, so the command is refused after half of them.
    """
    old = 'sentinel.cache={version: "2015", processes: [a, b], quorum: 2}'
    sets = old, "redis.cache.replicas=[b]", *sets
    for step in range(10):
        alert = f"operator.alert-after={120 + step}s"
        world = OperatorWorld(design, *sets, alert, faults=("down a at 60s",), replication=1)
        assert masters_at(world, 560) == ["redis@b"]
        assert len(world.log("+promoted-slave")) <= 1
