"""Individual rules of mysqlfailover's loop and failover that only unusual faults exercise."""

from itertools import pairwise

import pytest

from sengu.sim.clock import to_seconds
from tests.support.mysqlfailover_worlds import FailoverWorld, Script

# Offsets in a console's cycle of 18.046 s: in the ping, in the replicas' report, in the sleep.
PING, SURVEY, SLEEP = 1.0, 3.16, 10.0
FAILED_OVER = "failover-starting"


@pytest.mark.parametrize("ping_answered", [True, False])
def test_an_unanswered_ping_forces_a_reconnect(ping_answered: bool) -> None:
    """With ICMP blocked, the open connection does not hide a master that refuses new logins."""
    world = FailoverWorld(settled=PING, ping_answered=ping_answered)
    world.servers["db01"].refuses_logins = True
    world.run(12)
    assert bool(world.events(FAILED_OVER)) != ping_answered


def test_blocked_icmp_is_logged_in_each_cycle_while_the_only_slave_is_silent() -> None:
    """The reconnects are not skipped together with the probes of the silent replica."""
    world = FailoverWorld(slaves=1, ping_answered=False)
    world.isolate("db02")
    world.run(2000)
    assert to_seconds(world.events("master-ok")[-1].time_ns) > 1950


def test_a_crash_at_the_end_of_the_report_is_noticed_after_the_full_sleep() -> None:
    """A console that stops skipping ticks during its report keeps its alarm."""
    world = FailoverWorld(settled=SURVEY)
    world.servers["db01"].process.kill()
    world.run(60)
    assert world.time_of(FAILED_OVER) == pytest.approx(18.046 - SURVEY + 24, abs=0.01)


def test_killing_a_hung_mysqld_ends_the_wait() -> None:
    """If this fails, the tool would keep waiting although the connection has been reset."""
    world = FailoverWorld(settled=SLEEP)
    world.servers["db01"].process.hang()
    world.at(100, world.servers["db01"].process.kill)
    world.run(130)
    assert 100 < world.time_of(FAILED_OVER) < 125


@pytest.mark.parametrize(("is_dead", "period_s"), [(False, 15.215), (True, 18.215)])
def test_every_report_pings_a_dead_slave(is_dead: bool, period_s: float) -> None:
    """A tool that runs step by step spends 3 s on a dead replica in each cycle."""
    world = FailoverWorld(
        version="1.6.2",
        daemon=True,
        hooks=lambda kernel: {"exec_fail_check": Script(kernel, "check")},
    )
    if is_dead:
        world.servers["db03"].process.kill()
    world.run(100)
    checks_s = [to_seconds(record.time_ns) for record in world.events("exec-fail-check")]
    periods_s = [later - earlier for earlier, later in pairwise(checks_s)]
    assert periods_s[-3:] == pytest.approx([period_s] * 3, abs=0.01)


def test_the_slowest_slave_determines_the_query_time() -> None:
    """If this fails, one slow replica among fast ones would not lengthen the cycle."""
    world = FailoverWorld()
    normal_ns = world.tool.current_cycle.errant_check_ns
    world.hosts["db03"].slow_factor = 10.0
    assert world.tool.current_cycle.errant_check_ns == 10 * normal_ns


def test_a_slave_that_dies_while_it_applies_its_relay_log_ends_the_tool() -> None:
    """If this fails, the wait for the relay log would survive an exception that nothing catches."""
    world = FailoverWorld(settled=SLEEP)
    world.servers["db03"].relay_s = 40.0
    world.servers["db01"].process.kill()
    world.at(50, world.servers["db03"].process.kill)
    world.run(100)
    assert world.reason() == "relay-log-wait-failed"


def test_discovered_slaves_are_forgotten_after_a_failover() -> None:
    """A discovered replica that is dead is not part of the new master's topology."""
    world = FailoverWorld(discover_slaves_login=True)
    world.tool.restart_with("db01", ("db02",))
    world.run(10)
    assert world.servers["db03"] in world.tool.slaves
    world.servers["db03"].process.kill()
    world.servers["db01"].process.kill()
    world.run(100)
    assert (world.tool.master, world.tool.slaves) == (world.servers["db02"], ())


def test_a_restart_in_mode_elect_makes_the_remaining_slaves_candidates() -> None:
    """A restarted tool can still fail over after its only candidate became the master."""
    world = FailoverWorld(failover_mode="elect", candidates=("db02",))
    world.servers["db01"].process.kill()
    world.run(100)
    world.tool.restart_with("db02", ("db03",))
    world.run(10)
    world.servers["db02"].process.kill()
    world.run(100)
    assert world.tool.master is world.servers["db03"]
