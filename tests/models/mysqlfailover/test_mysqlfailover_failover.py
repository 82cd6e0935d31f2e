"""The steps of a failover: their order, and the effect of a failure in each."""

from collections.abc import Callable, Mapping

import pytest

from sengu.models.mysqlfailover.hooks import Hook
from sengu.sim.clock import NS_PER_S, to_seconds
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from tests.support.mysqlfailover_worlds import FailoverWorld, Script

# db01 dies 2 s before the tool wakes, and is declared dead 26 s later.
BEGIN, VERDICT_S = 16.046, 26.0
STEPS = (
    *("master-is-confirmed-down", "failover-starting", "will-become-the-new-master"),
    *("preparing-candidate", "creating-replication-user", "exec-before", "stopping-slaves"),
    *("switching-slaves-to-new-master", "disconnecting-new-master-as-slave", "starting-slaves"),
    *("exec-after", "failover-complete", "exec-post-failover", "registering"),
)


def scripts(**specs: tuple[float, int]) -> Callable[[Kernel], Mapping[str, Hook]]:
    """Return a hook factory from arguments of the form name=(seconds, exit code)."""
    return lambda kernel: {
        name: Script(kernel, name, seconds, code) for name, (seconds, code) in specs.items()
    }


def run_failover(run_s: float = 200.0, **options: object) -> FailoverWorld:
    """Return a world after the master has died and the tool has reacted."""
    world = FailoverWorld(settled=BEGIN, **options)  # type: ignore[arg-type]
    world.servers["db01"].process.kill()
    world.run(run_s)
    return world


def new_master(world: FailoverWorld) -> str:
    """Return the host of the tool's master."""
    return world.tool.master.process.host.name


def test_failover_steps_run_in_the_real_order() -> None:
    """If this fails, a script would run at the wrong point of the failover."""
    world = run_failover(
        hooks=scripts(exec_before=(1.0, 0), exec_after=(2.0, 0), exec_post_failover=(0.0, 0))
    )
    lines = [
        record for record in world.trace.records if record.event in STEPS and record.time_ns > 0
    ]
    assert [record.event for record in lines] == list(STEPS)
    since_s = [round(to_seconds(record.time_ns) - VERDICT_S, 1) for record in lines]
    # One CHANGE MASTER of 50 ms; the post-failover script comes after a pause of 5 s.
    assert since_s == [0, 0, 0, 0, 0, 0, 1.0, 1.0, 1.1, 1.1, 1.1, 3.1, 8.1, 8.1]
    assert new_master(world) == "db02"
    assert world.servers["db02"].statements == ("stop", "stop", "reset")
    assert world.servers["db03"].statements == ("stop", "change mysql@db02", "start")
    assert world.servers["db01"].statements == ()


def test_it_monitors_the_new_master() -> None:
    """If this fails, the tool would monitor nothing after its first failover."""
    world = run_failover()
    assert world.phase() == "calm"
    assert not world.tool.busy
    assert world.tool.slaves == (world.servers["db03"],)
    world.servers["db02"].process.kill()
    world.run(60)
    assert new_master(world) == "db03"


def test_the_tool_exits_if_no_replica_is_left() -> None:
    """A second failover with a single replica does not pick a server that does not exist."""
    world = run_failover(slaves=1)
    assert new_master(world) == "db02"
    world.servers["db02"].process.kill()
    world.run(60)
    assert world.reason() == "no-candidate-found"


def test_the_first_listed_replica_is_promoted_not_the_most_advanced() -> None:
    """Like the real tool, the model does not look for the most advanced replica."""
    world = FailoverWorld(settled=BEGIN)
    world.servers["db03"].sources = ("db01",)
    world.servers["db01"].process.kill()
    world.run(200)
    assert new_master(world) == "db02"
    # It first fetches the missing transactions from the other replica.
    assert world.servers["db02"].statements[:3] == ("stop", "fetch mysql@db03", "stop")
    assert world.servers["db02"].sources == ("db01",)


def test_candidates_come_before_slaves() -> None:
    """If this fails, --candidates would not take precedence."""
    assert new_master(run_failover(candidates=("db03",))) == "db03"


def test_a_dead_candidate_aborts_the_whole_failover() -> None:
    """If this fails, mode auto would fall back to the replicas after an unreachable candidate."""
    world = FailoverWorld(settled=BEGIN, candidates=("db03", "db02"))
    world.servers["db03"].process.kill()
    world.servers["db01"].process.kill()
    world.run(200)
    assert world.reason() == "candidate-unreachable"
    assert world.servers["db02"].master is world.servers["db01"]


def test_the_promoted_candidate_blocks_the_next_failover() -> None:
    """After a failover, the tool still remembers its candidates and connects to them."""
    world = run_failover(candidates=("db02",))
    world.servers["db02"].process.kill()
    world.run(60)
    assert world.reason() == "candidate-unreachable"


def test_an_ineligible_candidate_is_skipped() -> None:
    """A candidate without the replication user is not promoted, and does not end the tool."""
    world = FailoverWorld(settled=BEGIN, candidates=("db02",))
    world.servers["db02"].is_eligible = False
    world.servers["db01"].process.kill()
    world.run(200)
    assert world.events("candidate-not-eligible")
    assert new_master(world) == "db03"


def test_mode_elect_promotes_only_candidates() -> None:
    """If this fails, mode elect would fall back to the list of replicas."""
    world = FailoverWorld(settled=BEGIN, candidates=("db02",), failover_mode="elect")
    world.servers["db02"].is_eligible = False
    world.servers["db01"].process.kill()
    world.run(200)
    assert world.reason() == "no-candidate-found"


def test_mode_fail_runs_its_script_and_exits() -> None:
    """If this fails, mode fail would promote, or would skip its script for lack of a new master."""
    world = FailoverWorld(
        settled=BEGIN, failover_mode="fail", hooks=scripts(exec_post_failover=(4.0, 0))
    )
    world.servers["db01"].process.kill()
    world.run(200)
    script = world.tool.hooks.exec_post_failover
    assert isinstance(script, Script)
    (at_s, old, new) = script.calls[0]
    assert (round(at_s, 1), old, new) == (VERDICT_S, "mysql@db01", "")
    assert world.reason() == "mode-fail"
    assert world.time_of("exit") == pytest.approx(VERDICT_S + 4, abs=0.01)


def test_an_isolated_monitor_ends_without_promoting() -> None:
    """If this fails, a monitor that reaches no server would promote one."""
    world = FailoverWorld(settled=BEGIN, candidates=("db02",))
    world.isolate("admin01")
    world.run(3000)
    assert world.reason() == "candidate-unreachable"
    assert all(server.statements == () for server in world.servers.values())


def test_an_isolated_monitor_without_candidates_blocks_for_each_slave() -> None:
    """Each replica behind a black hole is skipped only after 924 s."""
    world = FailoverWorld(settled=BEGIN)
    world.tool.master_link.arp_stale_ns = None
    world.isolate("admin01")
    world.run(4000)
    assert world.reason() == "no-candidate-found"
    # On the same network without an ARP entry, each connect fails after 3 s: 26 + 21 s in total.
    assert world.time_of("exit") == pytest.approx(VERDICT_S + 21 + 2 * 924.6, abs=0.01)


def test_a_monitor_partitioned_with_a_replica_causes_split_brain() -> None:
    """If this fails, the tool would fence the old master, or check whether clients can reach it."""
    world = FailoverWorld(settled=BEGIN)
    world.cut("admin01", "db01")
    world.run(200)
    assert world.servers["db01"].process.running
    assert world.servers["db02"].master is None
    assert world.servers["db01"].statements == ()


def test_promotion_waits_for_the_relay_log() -> None:
    """A replica is promoted only after its SQL thread has applied the relay log."""
    world = FailoverWorld(settled=BEGIN)
    world.servers["db02"].relay_s = 40.0
    world.servers["db03"].relay_s = None
    world.servers["db01"].process.kill()
    world.run(200)
    assert world.time_of("stopping-slaves") == pytest.approx(VERDICT_S + 40, abs=0.01)
    assert dict(world.events("slave-problem")[0].fields)["problem"] == "sql-thread"


def test_a_catch_up_timeout_is_ignored() -> None:
    """If this fails, a slow catch-up would abort the promotion instead of losing data."""
    world = FailoverWorld(settled=BEGIN, timeout=30 * NS_PER_S)
    ahead, behind = world.servers["db03"], world.servers["db02"]
    ahead.sources, ahead.relay_s = ("db00", "db01"), 400.0
    behind.fetch_s = 1000.0
    world.servers["db01"].process.kill()
    world.run(400)
    # 30 s for db03's relay log, and 30 s for each of the two sources that db02 lacks.
    assert world.time_of("stopping-slaves") == pytest.approx(VERDICT_S + 90, abs=0.01)
    assert world.events("catch-up-timed-out")
    assert new_master(world) == "db02"


def test_host_alias_checks_stall_two_steps() -> None:
    """If this fails, broken reverse DNS would not delay the failover."""
    world = run_failover(alias_check=Fixed(60.0))
    assert world.time_of("creating-replication-user") == pytest.approx(VERDICT_S + 60, abs=0.01)
    assert world.time_of("starting-slaves") == pytest.approx(VERDICT_S + 120.05, abs=0.01)


@pytest.mark.parametrize("version", ["1.5.3", "1.6.5"])
def test_a_script_over_the_threshold(version: str) -> None:
    """If this fails, a failed script would not end 1.5.3, or would still end 1.6.5."""
    world = run_failover(version=version, script_threshold=1, hooks=scripts(exec_before=(1.0, 1)))
    assert world.events("script-failed")
    if version == "1.5.3":
        assert world.reason() == "script-threshold"
        assert world.servers["db03"].master is world.servers["db01"]
    else:
        assert world.servers["db03"].master is world.servers["db02"]


def test_a_failing_script_without_threshold_stops_nothing() -> None:
    """If this fails, a non-zero exit code would abort the failover without --script-threshold."""
    world = run_failover(hooks=scripts(exec_before=(1.0, 1)))
    assert world.events("failover-complete")


def test_a_script_that_never_ends_blocks_the_failover() -> None:
    """If this fails, scripts would have a timeout."""
    world = run_failover(86_400.0, hooks=scripts(exec_before=(1e6, 0)))
    assert world.phase() == "failing-over"
    assert not world.events("stopping-slaves")


def test_a_new_master_that_dies_in_the_middle_leaves_half_a_topology() -> None:
    """If this fails, the tool would survive an exception that it does not catch."""
    world = FailoverWorld(settled=BEGIN, hooks=scripts(exec_before=(10.0, 0)))
    world.servers["db01"].process.kill()
    world.at(VERDICT_S + 5, world.servers["db02"].process.kill)
    world.run(200)
    assert world.reason() == "reset-slave-all-failed"
    assert world.servers["db03"].master is world.servers["db02"]
    assert world.servers["db03"].is_replicating is False


def test_a_slave_that_cannot_reach_the_new_master_costs_ping_seconds() -> None:
    """If this fails, the check of the replicas would wait forever, fail, or ignore --ping."""
    world = FailoverWorld(settled=BEGIN, ping=7 * NS_PER_S)
    world.cut("db02", "db03")
    world.servers["db01"].process.kill()
    world.run(200)
    started, complete = world.time_of("starting-slaves"), world.time_of("failover-complete")
    assert started is not None
    assert complete == pytest.approx(started + 7)


@pytest.mark.parametrize("problem", ["dead", "sql-thread"])
def test_pedantic_exits_instead_of_promoting(problem: str) -> None:
    """If this fails, --pedantic would only warn."""
    world = FailoverWorld(settled=BEGIN, pedantic=True)
    if problem == "dead":
        world.servers["db03"].process.kill()
    else:
        world.servers["db03"].relay_s = None
    world.servers["db01"].process.kill()
    world.run(200)
    assert world.reason() == "slave-problem"


def test_errant_transactions_end_a_pedantic_tool() -> None:
    """With --pedantic, errant transactions end the tool at the expected time."""
    world = FailoverWorld(settled=0.0, pedantic=True)
    world.at(20.0, lambda: setattr(world.servers["db03"], "sources", ("db03",)))
    world.run(100)
    assert world.reason() == "errant-transactions"
    # At the end of the errant check of the second cycle.
    assert world.time_of("exit") == pytest.approx(18.046 + 3.046, abs=0.001)


def test_errant_transactions_are_a_warning_otherwise() -> None:
    """Without --pedantic the tool keeps running, and warns even while it runs step by step."""
    world = FailoverWorld(settled=0.0)
    world.servers["db03"].sources = ("db03",)
    world.run(55)
    assert not world.events("errant-transactions")
    # A restart during the ping forces a reconnect, so the cycle runs step by step.
    world.servers["db01"].process.kill()
    world.servers["db01"].process.start()
    world.run(100)
    assert len(world.events("errant-transactions")) == 1
    assert world.phase() == "calm"


def test_a_single_slave_is_never_errant() -> None:
    """A pedantic tool with one replica keeps running, as it only compares replicas."""
    world = FailoverWorld(settled=0.0, slaves=1, pedantic=True)
    world.servers["db02"].sources = ("db02",)
    world.run(100)
    assert world.reason() == ""


def test_discovery_finds_a_slave_that_was_attached_later() -> None:
    """If this fails, an old master that has become a replica would never be a candidate."""
    world = run_failover(discover_slaves_login=True)
    old = world.servers["db01"]
    old.process.start()
    old.master = world.servers["db02"]
    world.run(40)
    assert world.tool.slaves == (world.servers["db03"], old)
    world.servers["db02"].process.kill()
    world.servers["db03"].process.kill()
    world.run(100)
    assert new_master(world) == "db01"
