"""mysqlfailover compared with published production and lab logs, to the second.

Each test reproduces its log: which server died when, and where the tool was in its cycle. The trace
must then have the same timestamps.
"""

import pytest

from sengu.models.mysqlfailover.hooks import Hook
from sengu.sim.distributions import Fixed
from sengu.sim.engine import Kernel
from sengu.sim.trace import Record
from tests.support.mysqlfailover_worlds import FailoverWorld, Script

MAY_BE_DOWN = "master-may-be-down"
CONFIRMED = "master-is-confirmed-down"


def seconds_of_day(clock: str) -> int:
    """Convert hh:mm:ss to seconds."""
    hours, minutes, seconds = (int(part) for part in clock.split(":"))
    return 3600 * hours + 60 * minutes + seconds


def format_wall_clock(record: Record, began: str) -> str:
    """Return a record's wall-clock time, for a run that started at ``began``."""
    at = seconds_of_day(began) + record.time_ns // 1_000_000_000
    return f"{at // 3600:02}:{at // 60 % 60:02}:{at % 60:02}"


def list_log_events(world: FailoverWorld, began: str, *events: str) -> list[tuple[str, str]]:
    """Return (wall-clock time, event) for each record of these events, in order."""
    records = [record for record in world.trace.records if record.event in events]
    return [(format_wall_clock(record, began), record.event) for record in records]


def test_vagrant_demo_of_2015() -> None:
    """If this fails, the time from suspicion to verdict would differ from the logged 15 s."""
    # The log's first line is the suspicion, 24 - 15 = 9 s after the end of the sleep.
    world = FailoverWorld(settled=10.0)
    world.servers["db01"].process.kill()
    world.run(120)
    suspicion, verdict = list_log_events(world, "07:45:37", MAY_BE_DOWN, CONFIRMED)
    assert suspicion == ("07:45:54", MAY_BE_DOWN)
    assert verdict == ("07:46:09", CONFIRMED)


def test_korean_lab_of_2014() -> None:
    """Detection takes the remaining sleep plus 24 s, and a cycle takes 18 s."""
    world = FailoverWorld(settled=16.0)
    period_s = world.tool.current_cycle.period_ns / 1e9
    assert period_s == pytest.approx(18.0, abs=0.3)
    world.servers["db01"].process.kill()
    world.run(60)
    lines = list_log_events(world, "08:29:56", "failover-starting", "failover-complete")
    assert lines == [("08:30:22", "failover-starting"), ("08:30:22", "failover-complete")]


def test_chinese_lab_of_2019() -> None:
    """Two forced monitors and slow DNS lookups behave as in the log.

    The two alias checks took 60 and 70 s in the log; here each takes 65 s.
    """
    world = FailoverWorld(
        admins=("admin01", "admin02"), force=True, settled=None, alias_check=Fixed(65.0)
    )
    first, second = world.tools.values()
    # Monitor 1 has just reported, at 15:10:26, and is disconnected; monitor 2 is 4 s behind.
    first.settle(first.current_cycle.offsets_ns[3])
    second.settle(first.current_cycle.period_ns - 1_000_000_000)
    world.kernel.settle()
    world.at(5.0, world.servers["db01"].process.kill)
    world.run(260)
    began = "15:10:26"
    records = world.trace.records
    own_records = [record for record in records if record.entity == "mysqlfailover@admin01"]
    times = {record.event: format_wall_clock(record, began) for record in own_records}
    assert times[MAY_BE_DOWN] == "15:10:50"
    assert times[CONFIRMED] == "15:11:05"
    promoted = seconds_of_day(times["starting-slaves"]) - seconds_of_day(times[CONFIRMED])
    assert promoted == pytest.approx(132, abs=2)
    assert len(world.events("failover-complete")) == 2
    # The second monitor finds the first one's registration, and falls back to mode fail.
    assert sorted(tool.mode for tool in world.tools.values()) == ["auto", "fail"]
    promoted_server = world.tool.master.process
    world.at(300.0, promoted_server.kill)
    world.run(400)
    reasons = [dict(record.fields)["reason"] for record in world.events("exit")]
    assert "mode-fail" in reasons


def test_pacemaker_recipe_of_2017() -> None:
    """A script in the middle of a failover is waited for, and not interrupted."""
    scripts: list[Script] = []

    def hooks(kernel: Kernel) -> dict[str, Hook]:
        scripts.append(Script(kernel, "before", 53.0))
        return {"exec_before": scripts[0]}

    world = FailoverWorld(settled=16.05, hooks=hooks)
    world.servers["db01"].process.kill()
    world.run(120)
    before, stopping = world.time_of("exec-before"), world.time_of("stopping-slaves")
    assert before is not None
    assert stopping is not None
    assert stopping - before == 53.0
    assert world.time_of("creating-replication-user") == before
    assert scripts[0].calls == [(before, "mysql@db01", "mysql@db02")]
