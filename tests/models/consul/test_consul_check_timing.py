"""The timing of health checks around hangs, pauses, reloads and a brief loss of quorum."""

import pytest

from sengu.models.consul.spec import CheckSpec
from sengu.sim.clock import NS_PER_S
from tests.support.consul_worlds import ConsulWorld


class CheckedRedis:
    """A passing check of a Redis master on host a, whose agent is not a server."""

    def __init__(self) -> None:
        self.world = ConsulWorld("bcda", 3, redis="a", check=CheckSpec(name="redis"))
        self.world.run(60)
        self.kernel = self.world.kernel
        self.check, self.redis = self.world.checks["a"], self.world.redis["a"]
        self.result_ns = self.check.spec.run_time_ns + self.check.commit_ns
        assert self.check.status == "passing"

    def next_run_ns(self) -> int:
        return self.check.ticker.grid.first_tick_after(self.kernel.now)

    def assert_turns_critical_at(self, at_ns: int) -> None:
        self.kernel.run_until(at_ns - 1000)
        assert self.check.status == "passing"
        self.kernel.run_until(at_ns + 1000)
        assert self.check.status == "critical"


@pytest.fixture
def checked() -> CheckedRedis:
    return CheckedRedis()


def test_a_result_appears_after_the_run_and_its_commit(checked: CheckedRedis) -> None:
    """If this fails, a check would report its result before its script has finished."""
    checked.redis.role = "down"
    checked.assert_turns_critical_at(checked.next_run_ns() + checked.result_ns)


def test_a_hung_run_ends_when_redis_answers(checked: CheckedRedis) -> None:
    """If this fails, a run that is answered before its timeout would report at the wrong time."""
    checked.redis.role = "hung"
    checked.kernel.run_until(checked.next_run_ns() + NS_PER_S)
    checked.redis.role = "slave"
    checked.assert_turns_critical_at(checked.kernel.now + checked.result_ns)


@pytest.mark.parametrize("misses_a_run", [False, True])
def test_a_resumed_agent_runs_a_check_at_once_only_if_it_is_overdue(
    checked: CheckedRedis, misses_a_run: bool
) -> None:
    """A pause of the agent neither delays an overdue run nor advances one that is not yet due."""
    kernel, agent = checked.kernel, checked.world.processes["a"]
    kernel.run_until(checked.next_run_ns() + 1)
    due_ns = checked.next_run_ns()
    kernel.run_until(due_ns - NS_PER_S)
    agent.hang()
    checked.redis.role = "down"
    kernel.run_until(due_ns + (1 if misses_a_run else -1) * NS_PER_S // 2)
    agent.end_hang()
    checked.assert_turns_critical_at(max(kernel.now, due_ns) + checked.result_ns)


def test_a_reload_discards_the_run_in_progress(checked: CheckedRedis) -> None:
    """If this fails, the result of a run would be published after its check has been restarted."""
    checked.redis.role = "down"
    checked.kernel.run_until(checked.next_run_ns() + 1)
    checked.check.reload()
    checked.assert_turns_critical_at(checked.next_run_ns() + checked.result_ns)


def test_a_member_that_fails_while_the_leader_lacks_a_quorum_is_marked_afterwards() -> None:
    """If this fails, a failure during a brief loss of quorum would never reach the catalogue."""

    def world_with_dead_client() -> ConsulWorld:
        world = ConsulWorld("abcd", 3)
        world.run(10)
        world.hosts["d"].power_off()
        return world

    rehearsal = world_with_dead_client()
    rehearsal.run(60)
    failed_ns = rehearsal.events("EventMemberFailed")[0].time_ns
    world = world_with_dead_client()
    leader = world.cluster.leader
    followers = [world.processes[host] for host in "abc" if host != leader.host]
    world.kernel.run_until(failed_ns - NS_PER_S // 20)
    for follower in followers:
        follower.hang()
    world.run(0.1)
    for follower in followers:
        follower.end_hang()
    world.run(60)
    assert world.cluster.leader is leader
    assert world.cluster.catalogue.node("d").serf == "critical"
