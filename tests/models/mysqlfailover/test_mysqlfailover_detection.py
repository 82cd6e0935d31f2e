"""Failure detection by mysqlfailover: which faults it notices, and when."""

import pytest

from sengu.models.mysqlfailover.hooks import Hook
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.engine import Kernel
from sengu.sim.tcp import SYNS_LINEAR_NS
from tests.support.mysqlfailover_worlds import FailoverWorld, Script

# Offsets in a console's cycle of 18.046 s: early in the ping, in the errant check, in the master's
# report, in the replicas' report, and in the sleep.
PING, ERRANT, REPORT, SURVEY, SLEEP = 1.0, 3.02, 3.1, 3.16, 10.0
FAR = {"db01": "far"}
FAILED_OVER = "failover-starting"


def test_a_crash_while_it_sleeps_is_detected_after_the_sleep_and_24_s() -> None:
    """If this fails, one of the seven connects, or a wait between them, would be missing."""
    world = FailoverWorld(settled=SLEEP)
    world.servers["db01"].process.kill()
    world.run(60)
    assert world.time_of("master-may-be-down") == pytest.approx(8.046 + 9, abs=0.01)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 24, abs=0.01)


@pytest.mark.parametrize(("pings", "wait_s"), [(1, 3), (5, 3), (3, 10)])
def test_each_ping_adds_its_wait_twice(pings: int, wait_s: int) -> None:
    """If this fails, the what-if keys would miss one of the two rounds of retries."""
    world = FailoverWorld(settled=SLEEP, pings=pings, ping_wait=wait_s * NS_PER_S)
    world.servers["db01"].process.kill()
    world.run(120)
    retries_s = 2 * pings * wait_s + 6
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + retries_s, abs=0.01)
    assert world.tool.spec.detection_ns == (15 + retries_s) * NS_PER_S


def test_a_crash_while_it_pings_is_detected_within_12_s() -> None:
    """If this fails, the tool would query the master before its 3 s ping has ended, or too late."""
    world = FailoverWorld(settled=PING)
    world.servers["db01"].process.kill()
    world.run(60)
    assert world.time_of(FAILED_OVER) == pytest.approx(3.005 - PING + 9, abs=0.01)
    assert world.time_of("master-may-be-down") is None


@pytest.mark.parametrize("moment", [ERRANT, REPORT])
def test_a_crash_during_the_report_ends_the_console(moment: float) -> None:
    """If this fails, the tool would survive a failed query that has no error handling."""
    world = FailoverWorld(settled=moment)
    world.servers["db01"].process.kill()
    world.run(100)
    assert world.reason() == "query-on-master-failed"
    assert world.phase() == "gone"
    assert not world.events(FAILED_OVER)


@pytest.mark.parametrize(("moment", "survives"), [(ERRANT, True), (REPORT, False), (SURVEY, True)])
def test_a_daemon_checks_the_master_before_its_report(moment: float, survives: bool) -> None:
    """If this fails, the daemon would die in different steps than its source implies."""
    world = FailoverWorld(settled=moment, daemon=True)
    world.servers["db01"].process.kill()
    world.run(100)
    assert bool(world.events(FAILED_OVER)) == survives
    assert (world.reason() == "") == survives


def test_a_hung_mysqld_is_never_detected() -> None:
    """If this fails, the tool would have a timeout that the real one lacks."""
    world = FailoverWorld(settled=SLEEP)
    world.servers["db01"].process.hang()
    world.run(86_400)
    assert world.phase() == "suspects"
    assert not world.events(FAILED_OVER)
    world.servers["db01"].process.end_hang()
    world.run(60)
    assert world.phase() == "calm"


def test_a_connector_timeout_would_detect_a_hung_mysqld() -> None:
    """If this fails, the what-if option `connector-timeout` would have no effect."""
    world = FailoverWorld(settled=SLEEP, connector_timeout=10 * NS_PER_S)
    world.servers["db01"].process.hang()
    world.run(120)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 24 + 70, abs=0.1)


def test_a_hung_mysqld_whose_host_loses_power_blocks_forever() -> None:
    """If this fails, the tool would give up on an acknowledged query that is never answered."""
    world = FailoverWorld(settled=PING)
    world.servers["db01"].process.hang()
    world.at(600, world.hosts["db01"].power_off)
    world.at(700, world.hosts["db01"].power_on)
    world.run(86_400)
    assert world.servers["db01"].process.running
    assert world.phase() == "suspects"


@pytest.mark.parametrize(("far", "retries", "connect_s"), [(0, 6, 3), (1, 5, 63), (1, 6, 127)])
def test_detecting_a_dead_host_takes_seven_connection_attempts(
    far: int, retries: int, connect_s: int
) -> None:
    """If this fails, the connect timeouts would differ from those of Linux."""
    world = FailoverWorld(settled=SLEEP, site_of=FAR if far else None, tcp_syn_retries=retries)
    world.tool.master_link.arp_stale_ns = None
    world.hosts["db01"].power_off()
    world.run(2000)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 24 + 7 * connect_s, abs=0.01)


@pytest.mark.parametrize(
    ("arp_stale_s", "fails_s"),
    [(None, 3), (-5, 14), (2, 14), (5, 22), (10, 38), (19, 38), (30, 70)],
)
def test_a_fresh_arp_entry_delays_the_failure_of_a_connect(
    arp_stale_s: int | None, fails_s: int
) -> None:
    """Linux sends no ARP requests while an entry is valid. Measured: 3.1, 14, 23, 39 s."""
    world = FailoverWorld(syns_ns=SYNS_LINEAR_NS)
    link = world.tool.master_link
    link.arp_stale_ns = None if arp_stale_s is None else from_seconds(arp_stale_s)
    assert world.tool.connections.plan_attempt(link, 0).fails_ns == from_seconds(fails_s)


def test_only_the_first_connect_to_a_silent_host_takes_longer() -> None:
    """If this fails, the ARP entry of a silent host would never expire, or never exist."""
    world = FailoverWorld(settled=SLEEP, syns_ns=SYNS_LINEAR_NS)
    world.hosts["db01"].power_off()
    world.run(200)
    first_s = world.time_of(FAILED_OVER) - (8.046 + 24 + 6 * 3)
    assert min(abs(first_s - fails_s) for fails_s in (14, 22, 38, 70)) < 0.01


def test_a_newer_kernel_tries_for_four_seconds_more() -> None:
    """With `tcp_syn_linear_timeouts` of Linux 6.5, a connect lasts longer than 127 s."""
    world = FailoverWorld(settled=SLEEP, site_of=FAR, syns_ns=SYNS_LINEAR_NS)
    world.hosts["db01"].power_off()
    world.run(2000)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 24 + 7 * 131, abs=0.01)


def test_a_host_that_dies_under_an_open_connection_takes_924_s() -> None:
    """If this fails, a query to a silent host would time out before TCP does."""
    world = FailoverWorld(settled=PING)
    world.hosts["db01"].power_off()
    world.run(2000)
    expected_s = 3.005 - PING + 924.6 + 3 * (3 + 3)
    assert world.time_of(FAILED_OVER) == pytest.approx(expected_s, abs=0.01)


def test_an_open_connection_resumes_after_a_partition() -> None:
    """A partition that begins during the ping causes no failover if TCP survives it."""
    world = FailoverWorld(settled=PING)
    world.cut("admin01", "db01")
    world.at(300, lambda: world.cut("admin01", "db01", -1))
    world.run(400)
    assert world.phase() == "calm"
    assert not world.events("failed-to-reconnect")


def test_a_retransmitted_syn_completes_a_connect() -> None:
    """If this fails, a connect that is pending when the partition heals would still fail."""
    world = FailoverWorld(settled=SLEEP, site_of=FAR)
    world.cut("admin01", "db01")
    # The first connect begins at 8.046 s; its SYNs leave 0, 1, 3, 7, 15, 31, 63 s later.
    world.at(8.046 + 20, lambda: world.cut("admin01", "db01", -1))
    world.run(8.046 + 30)
    assert world.phase() == "suspects"
    world.run(1.1)
    assert world.phase() == "calm"
    assert not world.events("master-may-be-down")


def test_a_rejecting_path_fails_at_once_and_ends_the_ping() -> None:
    """If this fails, an interface that is down would take as long to detect as a black hole."""
    world = FailoverWorld(settled=SLEEP)
    world.cut("admin01", "db01", refuse=True)
    world.run(60)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 21, abs=0.01)


@pytest.mark.parametrize(("lasts_s", "fails_over"), [(17.9, False), (18.2, True)])
def test_a_rejecting_link_causes_a_false_failover_after_18_s(
    lasts_s: float, fails_over: bool
) -> None:
    """If this fails, the model card would misstate the shortest outage that causes a failover."""
    world = FailoverWorld(settled=18.0)
    world.cut("admin01", "db01", refuse=True)
    world.at(lasts_s, lambda: world.cut("admin01", "db01", -1, refuse=True))
    world.run(60)
    assert bool(world.events(FAILED_OVER)) == fails_over


def test_blocked_icmp_alone_never_fails_over() -> None:
    """If this fails, a firewall that drops ICMP would cause a failover."""
    world = FailoverWorld(ping_answered=False)
    world.run(86_400)
    assert not world.events(FAILED_OVER)
    assert world.phase() == "calm"


def test_a_master_without_a_free_connection_is_failed_over() -> None:
    """If this fails, error 1040 (too many connections) would count as a sign of life."""
    world = FailoverWorld(settled=SLEEP)
    world.servers["db01"].refuses_logins = True
    world.run(60)
    assert world.events(FAILED_OVER)
    assert world.servers["db01"].process.running


@pytest.mark.parametrize(("recovers_s", "fails_over"), [(20.0, False), (40.0, True)])
def test_crash_recovery_races_with_failure_detection(recovers_s: float, fails_over: bool) -> None:
    """If this fails, a mysqld that recovers in time would be replaced, or a slow one would not."""
    world = FailoverWorld(settled=SLEEP)
    server = world.servers["db01"]
    server.process.kill()
    server.recovering = True
    world.at(1.0, server.process.start)
    world.at(recovers_s, lambda: setattr(server, "recovering", False))
    world.run(100)
    assert bool(world.events(FAILED_OVER)) == fails_over


@pytest.mark.parametrize("ping", [1, 30])
def test_the_option_ping_does_not_change_detection(ping: int) -> None:
    """If this fails, --ping would do what its help text claims, although the program ignores it."""
    world = FailoverWorld(settled=SLEEP, ping=ping * NS_PER_S)
    world.servers["db01"].process.kill()
    world.run(100)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 24, abs=0.01)


def test_master_fail_retry_adds_its_wait() -> None:
    """If this fails, --master-fail-retry would not delay the failover."""
    world = FailoverWorld(settled=SLEEP, version="1.6.5", master_fail_retry=30 * NS_PER_S)
    world.servers["db01"].process.kill()
    world.run(100)
    assert world.time_of(FAILED_OVER) == pytest.approx(8.046 + 24 + 30, abs=0.01)
    assert world.events("master-still-not-reachable")


@pytest.mark.parametrize("code", [0, 1])
def test_the_fail_check_script_replaces_all_checks(code: int) -> None:
    """If this fails, a non-zero exit code would be retried, or exit code 0 would be ignored."""

    def hooks(kernel: Kernel) -> dict[str, Hook]:
        return {"exec_fail_check": Script(kernel, "check", 2.0, code)}

    world = FailoverWorld(settled=SLEEP, hooks=hooks, version="1.6.2")
    world.run(60)
    assert bool(world.events(FAILED_OVER)) == bool(code)
    assert not world.events("master-may-be-down")


def test_1_5_3_never_calls_the_fail_check_script() -> None:
    """1.5.3 never runs the script, which it passes as fail_check but reads as exec_fail."""

    def hooks(kernel: Kernel) -> dict[str, Hook]:
        return {"exec_fail_check": Script(kernel, "check", 2.0, 1)}

    world = FailoverWorld(settled=SLEEP, hooks=hooks, version="1.5.3")
    world.run(60)
    assert not world.events(FAILED_OVER)
    assert not world.events("exec-fail-check")


def test_a_slave_behind_a_black_hole_hides_the_masters_death() -> None:
    """If this fails, the loop would continue although its query to a replica blocks for 924 s."""
    world = FailoverWorld(settled=PING, site_of={"db03": "far"})
    world.hosts["db03"].power_off()
    world.at(30, world.servers["db01"].process.kill)
    world.run(900)
    assert not world.events("master-may-be-down")
    world.run(600)
    assert world.reason() == "query-on-master-failed"


def test_a_dead_slave_makes_the_loop_longer() -> None:
    """If this fails, the report would skip its 3 s ping of an unreachable replica."""
    world = FailoverWorld(settled=SLEEP, daemon=True)
    calm_s = world.tool.current_cycle.period_ns / 1e9
    world.servers["db03"].process.kill()
    world.run(100)
    assert world.phase() == "calm"
    assert world.tool.current_cycle.period_ns / 1e9 == pytest.approx(calm_s + 3.0)
    assert not world.tool.busy


def test_a_slow_admin_host_lengthens_the_report() -> None:
    """If this fails, slow queries would not widen the window in which a crash ends the tool."""
    world = FailoverWorld(settled=SLEEP)
    world.hosts["admin01"].slow_factor = 30.0
    world.run(30)
    cycle = world.tool.cycle
    assert cycle is not None
    assert cycle.report_master_ns == 3 * NS_PER_S
