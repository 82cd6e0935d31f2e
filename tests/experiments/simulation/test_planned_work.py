"""Clean stops and switchovers: their cost, and how they differ from a crash."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.review.assumptions import main_cause
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.simulation.trials.trial import parse_script
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from tests.support.people_worlds import OperatorWorld
from tests.support.shipped_specs import design_of

HANDED_OVER = [
    pytest.param("patroni-3-hosts", "pg", (), 1.5, 4.0, 0, id="patroni"),
    # The old master accepts writes until a Sentinel demotes it, and these writes are lost.
    pytest.param("deck-redis", "foo", (), 0.0, 2.0, 1_000, id="sentinel"),
    pytest.param("deck-mysql", "foo-db", (), 1.0, 4.0, 0, id="mysql-by-hand"),
    pytest.param(
        "patroni-3-hosts",
        "pg",
        ("patroni={}", "etcd=null", "postgresql.pg.restart=null", "operator=null"),
        1.0,
        4.0,
        0,
        id="postgresql-by-hand",
    ),
    pytest.param("aurora", "orders", (), 25.0, 70.0, 0, id="managed"),
]


def no_master_s(world: OperatorWorld, store: str, until_s: int) -> float:
    """Return the time for which no server of the store accepts writes, to 0.1 s."""
    gap = 0
    for tenth in range(600, until_s * 10):
        world.run_until(tenth / 10)
        gap += not world.world.stores[store].writable_masters
    return gap / 10


@pytest.mark.parametrize(("design", "store", "sets", "low_s", "high_s", "lost"), HANDED_OVER)
def test_a_switchover_moves_the_master(
    design: str, store: str, sets: tuple[str, ...], low_s: float, high_s: float, lost: int
) -> None:
    """If this fails, a planned switchover counts as a failure, does nothing, or seems free."""
    world = OperatorWorld(design, *sets, faults=(f"switchover {store} at 60s",), on_call=False)
    (old,) = world.world.stores[store].writable_masters
    assert low_s <= no_master_s(world, store, 150) <= high_s
    (new,) = world.world.stores[store].writable_masters
    assert new is not old
    recorder = world.close()
    assert recorder.writes_lost == pytest.approx(lost, rel=0.2)
    failovers = recorder.failovers
    assert (failovers.true_count, failovers.false_count, failovers.missed_count) == (0, 0, 0)
    assert not world.world.runbooks[store].planned


def test_a_reboot_costs_less_than_a_power_failure() -> None:
    """If this fails, a planned reboot is charged the cost of a crash."""
    down_s = {}
    for word in ("reboot", "shutdown", "down"):
        world = OperatorWorld(
            "patroni-3-hosts", faults=(f"{word} a at 60s for 30s",), on_call=False
        )
        world.run_until(200.0)
        down_s[word] = world.close().class_seconds("down")
    assert down_s["reboot"] == pytest.approx(down_s["shutdown"], abs=0.5)
    assert down_s["reboot"] < 0.25 * down_s["down"]


def test_a_reboot_during_a_reboot_adds_nothing() -> None:
    """If this fails, the host is powered on twice, and counts as lost forever."""
    design = {"hosts": ["d", "w"], "postgresql": {"db": ["d"]}, "applications": {"web": ["w"]}}
    once = sengu.inject(design, "reboot d at 60s", until="10min")
    twice = sengu.inject(design, ["reboot d at 60s", "reboot d at 60.1s"], until="10min")
    assert twice.milestones["class_down_s"].iloc[0] == once.milestones["class_down_s"].iloc[0] < 150


@pytest.mark.parametrize("first", ["shutdown d at 60s for 30s", "reboot d at 60s"])
def test_a_shutdown_during_a_shutdown_lasts_until_its_own_end(first: str) -> None:
    """If this fails, the host is powered on twice, or returns while it should be off."""
    design = {"hosts": ["d", "w"], "postgresql": {"db": ["d"]}, "applications": {"web": ["w"]}}
    second = "shutdown d at 60.1s for 200s"
    alone, both = (
        sengu.inject(design, faults, until="10min").milestones["class_down_s"].iloc[0]
        for faults in ([second], [first, second])
    )
    assert both == pytest.approx(alone, abs=2)


def test_a_reboot_lasts_as_long_as_the_host_boots() -> None:
    """If this fails, a rebooting host never returns, or responds while it boots."""
    world = OperatorWorld("patroni-3-hosts", "hosts.c.boot=50s", faults=("reboot c at 60s",))
    host, patroni = world.world.hosts["c"], world.world.processes["patroni@c"]
    world.run_until(109.0)
    assert not host.running
    world.run_until(110.1)
    assert host.running and patroni.alive
    assert world.world.board.active == 0


def test_an_unknown_verb_gets_a_suggestion() -> None:
    """If this fails, the errors for `swap` and `stop` suggest nothing useful, or a crash."""
    design = design_of("patroni-3-hosts")
    for text, message in {
        "swap pg at 60s": "for a single switchover, write switchover pg",
        "stop a at 60s": "shutdown for a host",
        "failover pg at 60s": "switchover for a planned failover",
        "switchover a at 60s": "'a' is a host, not a data store",
    }.items():
        with pytest.raises(ValueError, match=message):
            parse_script(design, (text,))


def profile(fault: str) -> ProfileSpec:
    text = f"title: t\nfaults:\n  patches: {{{fault}, every: 30d, source: chosen}}\n"
    return parse_spec(text, "patches.yaml", ProfileSpec)


def test_a_profile_accepts_reboots_and_switchovers() -> None:
    """If this fails, a profile cannot have reboots and switchovers, or accepts invalid ones."""
    for fault in (
        "fault: reboot, on: hosts",
        "fault: shutdown, on: hosts, lasts: 5min",
        "fault: switchover, on: stores",
    ):
        assert profile(fault).faults["patches"].every is not None
    with pytest.raises(SpecError, match="'shutdown' needs either lasts or repaired-by"):
        profile("fault: shutdown, on: hosts")


PATCH_DAY = """title: t
planned:
  patch-day: {every: 30d, at: 3h, care: %s, counts: %s, source: chosen}
"""


def run_year(tmp_path: Path, care: str, counts: str = "yes") -> sengu.Results:
    profile = sengu.parse_profile(PATCH_DAY % (care, counts), name="patches")
    return sengu.run("patroni-haproxy", profile, years=1, workers=1, out=tmp_path / care)


@pytest.mark.slow
def test_patch_days_are_reported_separately(tmp_path: Path) -> None:
    """If this fails, a year has no patch days, or the cost of each strategy is not reported."""
    careful, careless = run_year(tmp_path, "yes"), run_year(tmp_path, "no", "no")
    incidents = careful.tables.incidents
    assert {*incidents["cause"]} == {"patch-day"}
    assert len(incidents) == 12
    assert incidents["start_s"].min() == 30 * 86_400 + 3 * 3600
    down_s = incidents["class_down_s"].sum()
    assert 60 < down_s < careless.tables.incidents["class_down_s"].sum() / 2
    (counted,), (left_out,) = (results.check_slo(0.999999) for results in (careful, careless))
    assert counted.months.seen == 12 and "Planned work (patch-day) counts." in counted.text
    assert left_out.months.seen == 0 and "Planned work (patch-day) is excluded." in left_out.text
    spec = parse_spec(PATCH_DAY % ("yes", "yes"), "patches.yaml", ProfileSpec)
    year = estimate_year(sengu.design("patroni-haproxy").spec, spec, rough=True)
    assert main_cause(year, spec).startswith("patch-day, with 100 % of the downtime.")


def test_a_patch_day_is_shrunk_to_the_relevant_reboots(tmp_path: Path) -> None:
    """If this fails, an outage from planned work has no cause, or blames all earlier work."""
    text = PATCH_DAY % ("no", "yes") + "  kernel: {every: 31d, on: [web1], source: chosen}\n"
    profile = sengu.parse_profile(text, name="patches")
    days = sengu.run(
        "patroni-haproxy", profile, years=1, horizon="65d", workers=1, out=tmp_path / "days"
    )
    shrunk = days.shrink()
    assert {fault.cause for fault in shrunk.faults} == {"patch-day"}
    assert {fault.kind for fault in shrunk.faults} == {"reboot"}
    # Neither the HAProxy hosts alone nor the previous month's reboots cause downtime.
    assert {fault.target for fault in shrunk.faults} <= {"a", "b", "c"}
    assert 0.5 <= shrunk.kept_share < 1.1
    assert len(shrunk.faults) < shrunk.considered


def test_planned_work_occurs_at_most_daily() -> None:
    """If this fails, a profile can schedule rounds that never end, or at 25 o'clock."""
    for words, message in {
        "every: 1h": "must be at least 1d",
        "every: 30d, at: 25h": "less than 24h",
    }.items():
        text = f"title: t\nplanned:\n  patch-day: {{{words}, source: chosen}}\n"
        with pytest.raises(SpecError, match=message):
            parse_spec(text, "patches.yaml", ProfileSpec)
