"""Registration, multiple monitors and restarts: how a database silently loses its monitor."""

import pytest

from sengu.models.mysqlfailover.spec import MysqlFailoverSpec
from sengu.sim.clock import NS_PER_S
from tests.support.mysqlfailover_worlds import FailoverWorld

ROW = "mysqlfailover@admin01"


def test_a_second_monitor_falls_back_to_mode_fail_after_a_notice_of_10_s() -> None:
    """If this fails, two monitors without --force would both fail over."""
    world = FailoverWorld(admins=("admin01", "admin02"), settled=None)
    world.run(60)
    first, second = world.tools.values()
    assert (first.mode, second.mode) == ("auto", "fail")
    assert world.servers["db01"].failover_console == ROW
    assert [record.time_ns for record in world.events("started")[-2:]] == [0, 10 * NS_PER_S]


def test_a_monitor_in_mode_fail_exits_at_the_first_failure() -> None:
    """If this fails, a monitor in mode fail would keep monitoring after the first failure."""
    world = FailoverWorld(admins=("admin01", "admin02"))
    world.servers["db01"].process.kill()
    world.run(100)
    assert world.tools["admin02"].phase == "gone"
    assert world.reason() == "mode-fail"
    assert world.tool.master is world.servers["db02"]


def test_a_supervised_restart_comes_back_in_mode_fail() -> None:
    """If this fails, a restarted monitor would still promote, despite its own old registration."""
    world = FailoverWorld(supervisor_s=2.0)
    world.at(30.0, world.tool.process.kill)
    world.run(60)
    assert world.tool.mode == "fail"
    assert world.phase() == "calm"
    world.servers["db01"].process.kill()
    world.run(100)
    assert world.reason() == "mode-fail"


def test_force_takes_the_registration_over() -> None:
    """If this fails, --force in the unit file would not restore a restarted monitor's mode."""
    world = FailoverWorld(supervisor_s=2.0, force=True)
    world.at(30.0, world.tool.process.kill)
    world.run(60)
    assert world.tool.mode == "auto"


def test_a_restart_after_a_failover_cannot_start() -> None:
    """If this fails, the command line would be updated by a failover."""
    world = FailoverWorld(supervisor_s=600.0, settled=16.0)
    world.servers["db01"].process.kill()
    world.run(100)
    assert world.tool.master is world.servers["db02"]
    world.tool.process.kill()
    world.run(601)
    assert world.reason() == "master-unreachable"
    assert not world.tool.process.alive


def test_a_restart_watches_the_old_master_if_it_is_back() -> None:
    """If this fails, a restarted monitor would find the new master instead of the old one."""
    world = FailoverWorld(supervisor_s=5.0, settled=16.0, force=True)
    world.servers["db01"].process.kill()
    world.run(100)
    world.servers["db01"].process.start()
    world.tool.process.kill()
    world.run(60)
    assert world.tool.master is world.servers["db01"]
    assert world.servers["db02"].master is None


def test_a_candidate_that_is_down_keeps_the_tool_from_starting() -> None:
    """If this fails, the privilege check at start-up would skip the candidates."""
    world = FailoverWorld(settled=None, candidates=("db03",), supervisor_s=5.0)
    world.servers["db03"].process.kill()
    world.tool.process.kill()
    world.run(6)
    assert world.reason() == "candidate-unreachable"


@pytest.mark.parametrize(
    ("version", "at_s", "row"), [("1.5.3", 10.0, ROW), ("1.5.3", 1.0, ""), ("1.6.5", 10.0, ROW)]
)
def test_a_normal_stop_leaves_the_row_while_the_tool_sleeps(
    version: str, at_s: float, row: str
) -> None:
    """A console can unregister only while it has a connection."""
    world = FailoverWorld(version=version)
    world.at(at_s, world.tool.process.terminate)
    world.run(20)
    assert world.servers["db01"].failover_console == row


def test_a_killed_tool_leaves_its_row() -> None:
    """If this fails, SIGKILL would remove the registration."""
    world = FailoverWorld(version="1.6.5")
    world.at(1.0, world.tool.process.kill)
    world.run(20)
    assert world.servers["db01"].failover_console == ROW


def test_two_forced_monitors_both_fail_over() -> None:
    """If this fails, monitors with --force would still exclude each other."""
    world = FailoverWorld(admins=("admin01", "admin02"), force=True)
    world.servers["db01"].process.kill()
    world.run(100)
    assert len(world.events("failover-complete")) == 2
    assert sorted(tool.mode for tool in world.tools.values()) == ["auto", "fail"]


def test_a_hung_monitor_is_only_delayed() -> None:
    """If this fails, a paused monitor would lose its position, or fail over when it resumes."""
    world = FailoverWorld(settled=10.0)
    world.at(1.0, world.tool.process.hang)
    world.at(501.0, world.tool.process.end_hang)
    world.run(600)
    assert world.phase() == "calm"
    assert not world.events("master-may-be-down")
    world.at(610.0, world.tool.process.hang)
    world.at(612.0, world.servers["db01"].process.kill)
    world.at(910.0, world.tool.process.end_hang)
    world.run(400)
    verdict = world.time_of("failover-starting")
    assert verdict is not None
    assert 910 + 9 <= verdict <= 910 + 24.1


def test_it_can_be_restarted_with_a_new_topology() -> None:
    """If this fails, an operator who repairs the topology could not repair its monitor."""
    world = FailoverWorld(settled=16.0, candidates=("db03",))
    world.servers["db01"].process.kill()
    world.run(100)
    world.servers["db01"].process.start()
    world.servers["db01"].master = world.servers["db03"]
    world.tool.restart_with("db03", ("db01", "db02"))
    world.run(40)
    assert world.tool.mode == "auto"
    assert world.phase() == "calm"
    world.servers["db03"].process.kill()
    world.run(100)
    assert world.tool.master is world.servers["db01"]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"interval": 4 * NS_PER_S, "slaves": ("b",)}, "5s or more"),
        ({"interval": 15 * NS_PER_S + 1, "slaves": ("b",)}, "whole seconds"),
        ({}, "discover-slaves-login"),
        ({"slaves": ("b",), "failover_mode": "elect"}, "elect needs candidates"),
        ({"slaves": ("a",)}, "also among its slaves"),
        ({"slaves": ("b",), "master_fail_retry": NS_PER_S}, "1.6.4 or later"),
        (
            {"slaves": ("b",), "master_fail_retry": NS_PER_S, "version": "1.6.5", "daemon": True},
            "no effect in a daemon",
        ),
        ({"slaves": ("b",), "connection_timeout": NS_PER_S}, "not permitted"),
    ],
)
def test_invalid_options_are_rejected(options: dict[str, object], message: str) -> None:
    """If this fails, an option that the real program rejects or ignores would be accepted."""
    with pytest.raises(ValueError, match=message):
        MysqlFailoverSpec.model_validate({"master": "a", **options})
