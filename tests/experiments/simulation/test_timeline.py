"""Timeline lanes and marks, of a trial or of a window of a year."""

from itertools import pairwise

import pandas as pd
import pytest

import sengu
from sengu.experiments.figures.picture import PlotTarget, to_picture
from sengu.experiments.figures.style import STATE_STYLES
from sengu.experiments.figures.timeline import draw_timeline
from sengu.experiments.simulation.recording.driven_world import RunConfig, build_run
from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.simulation.timeline.lanes import CLASS_LANE, SPLIT_BRAIN_LANE
from sengu.experiments.simulation.timeline.marks import LaneMap, collect_marks
from sengu.experiments.simulation.timeline.record import Timeline
from sengu.experiments.simulation.timeline.selection import MAX_LANES
from sengu.experiments.simulation.timeline.timeline import build_timeline, record_timeline
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.spec.catalogue import load_design, load_profile
from sengu.models.assembly.systems import SYSTEMS
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel
from sengu.sim.trace import Record

DAY_S = 86_400.0


def order(design: str, *faults: str, until_s: int = 240) -> TrialConfig:
    _, spec = load_design(design)
    return TrialConfig(spec, parse_script(spec, faults), until_s * NS_PER_S)


def picture(design: str, *faults: str, until_s: int = 240) -> Timeline:
    return record_timeline(order(design, *faults, until_s=until_s))[1]


def states(timeline: Timeline, lane: str) -> list[str]:
    rows = timeline.intervals[timeline.intervals["lane"] == lane]
    return list(rows["state"])


def assert_gapless(intervals: pd.DataFrame) -> None:
    for lane, rows in intervals.groupby("lane"):
        assert (rows["end_s"] > rows["start_s"]).all(), lane
        starts, ends = list(rows["start_s"])[1:], list(rows["end_s"])[:-1]
        assert starts == pytest.approx(ends), lane
        following = list(rows["state"])
        assert all(a != b for a, b in pairwise(following)), lane


@pytest.fixture(scope="module")
def cut() -> Timeline:
    return picture("deck-redis", "cut east-west at 60s for 45s")


def test_an_event_has_the_same_label_in_every_system() -> None:
    """If this fails, a timeline shows another system's label for an event, or raises."""
    labels: dict[str, set[object]] = {}
    for system in SYSTEMS:
        for event, label in system.marks.items():
            labels.setdefault(event, set()).add(label)
    assert [event for event, variants in labels.items() if len(variants) > 1] == []
    marks = picture("innodb-cluster", "down a at 60s for 1min").marks
    assert {"expels a", "elects b", "routes to b"} <= set(marks["label"])


def test_every_state_has_a_style(cut: Timeline) -> None:
    """If this fails, a state is drawn white because the palette does not know it."""
    for _, row in cut.intervals.iterrows():
        assert row["state"] in STATE_STYLES[row["kind"]], row["lane"]


def test_lanes_have_neither_gaps_nor_overlaps(cut: Timeline) -> None:
    """If this fails, a moment of a lane has no state, or two."""
    assert_gapless(cut.intervals)


def test_a_split_brain_reads_from_top_to_bottom(cut: Timeline) -> None:
    """If this fails, the timeline misses the partition, the two masters or the downtime."""
    assert states(cut, "host a01") == ["up", "cut", "up"]
    assert states(cut, "redis@a01") == ["master", "slave"]
    assert states(cut, "redis@a02") == ["slave", "master"]
    assert states(cut, CLASS_LANE)[:2] == ["good", "down"]
    assert states(cut, SPLIT_BRAIN_LANE) == ["none", "split-brain", "none"]
    assert "stale" in states(cut, "app1@a01")
    lanes = list(dict.fromkeys(cut.intervals["lane"]))
    assert lanes[0] == "host a01"
    assert lanes[-1] == "class of second"


def test_marks_are_on_the_lane_of_the_entity_that_logged_them(cut: Timeline) -> None:
    """If this fails, a failover is marked on the wrong Sentinel, or a fault nowhere."""
    marks = set(zip(cut.marks["lane"], cut.marks["label"], strict=True))
    assert {("host a01", "cut east-west begins"), ("host a01", "cut east-west ends")} <= marks
    assert ("s1@a01", "+switch-master") in marks
    assert ("s1@a01", "+promoted-slave") not in marks
    assert set(cut.marks["lane"]) <= set(cut.intervals["lane"])


def test_operator_actions_are_marked() -> None:
    """If this fails, an outage seems to end by itself although an operator was paged."""
    (_, design), (_, profile) = load_design("deck-redis"), load_profile("cloud-2015")
    places = LaneMap.from_world(build_world(design, profile, Kernel(), traced=False))
    records = [
        Record(1, "on-call", "page", (("job", "stuck/foo"),)),
        Record(2, "on-call", "fixed", (("job", "stuck/foo"),)),
        Record(2, "operator/clients/foo", "reconnects", (("application", "app1@a01"),)),
    ]
    assert collect_marks(records, {CLASS_LANE, "app1@a01"}, places) == [
        (CLASS_LANE, 1, "operator paged"),
        (CLASS_LANE, 2, "operator tries a fix"),
        ("app1@a01", 2, "reconnects"),
    ]


def test_idle_lanes_are_dropped_if_there_are_many() -> None:
    """If this fails, uneventful hosts crowd out the lanes that matter."""
    shown = picture("deck-redis", "down a01 at 60s for 2min")
    lanes = set(shown.intervals["lane"])
    assert "host a01" in lanes
    assert "host consul01" not in lanes
    assert len(lanes) <= MAX_LANES
    few = picture("sentinel-3-hosts", "hang redis@a at 60s for 6s")
    assert "host c" in set(few.intervals["lane"])


def test_a_hang_freezes_the_process_but_not_its_host() -> None:
    """If this fails, a stopped process looks like a dead one."""
    shown = picture("sentinel-3-hosts", "hang redis@a at 60s for 6s", until_s=100)
    assert states(shown, "redis@a") == ["master", "frozen", "master", "slave"]
    assert states(shown, "host a") == ["up"]


def test_only_the_isolated_host_is_partitioned() -> None:
    """If this fails, healthy hosts get the bar of a partition, since they cannot reach that one."""
    shown = picture("sentinel-3-hosts", "isolate a at 60s for 6s", until_s=100).intervals
    marked = shown[(shown["kind"] == "host") & (shown["state"] != "up")]
    assert list(zip(marked["lane"], marked["state"], strict=True)) == [("host a", "isolated")]


def test_the_figure_of_several_trials_names_its_trial() -> None:
    """If this fails, one trial of many is taken for the usual outcome."""
    trials = sengu.inject("sentinel-3-hosts", "down a at 60s", trials=2, until="70s", workers=1)
    assert trials.figure(1).about.endswith("(trial 1 of 2)")


def record_window(config: RunConfig, start_s: float, end_s: float) -> Timeline:
    start_ns, end_ns = round(start_s * NS_PER_S), round(end_s * NS_PER_S)
    run = build_run(config, traced=True)
    collector = Collector(run.world)
    run.kernel.run_until(end_ns)
    collector.close()
    return build_timeline(collector, start_ns, end_ns, start_ns)


def test_a_window_of_a_year_is_clipped_to_its_bounds() -> None:
    """If this fails, an incident's timeline starts or ends at the wrong time."""
    design, profile = load_design("deck-redis"), load_profile("cloud-2015")
    run = RunConfig(*design, *profile, horizon_ns=int(9 * DAY_S) * NS_PER_S)
    shown = record_window(run, 8 * DAY_S, 8.5 * DAY_S)
    assert_gapless(shown.intervals)
    assert shown.intervals["start_s"].min() == 8 * DAY_S
    assert shown.intervals["end_s"].max() == 8.5 * DAY_S
    assert shown.origin_s == 8 * DAY_S


@pytest.mark.slow
def test_pictures_are_written(tmp_path) -> None:
    """If this fails, the demo has no picture of its worst incident."""
    again = picture("sentinel-3-hosts", "kill redis@a at 60s")
    lanes = to_picture(draw_timeline(again, PlotTarget(), title="again"), "again")
    assert lanes.save(tmp_path / "a.png").read_bytes()[:4] == b"\x89PNG"
    assert "<svg" in lanes.save(tmp_path / "b.svg").read_text()
    with pytest.raises(ValueError, match=r"\.png, \.svg or \.pdf"):
        lanes.save(tmp_path / "c.gif")


def select_lane(timeline: Timeline, lane: str) -> set[str]:
    return set(timeline.marks[timeline.marks["lane"] == lane]["label"])


@pytest.fixture(scope="module")
def database() -> Timeline:
    return picture("deck-full", "down mysql@db01 at 60s", until_s=150)


def test_a_database_failover_shows_server_monitor_name_and_hosts_file(
    database: Timeline,
) -> None:
    """If this fails, the timeline omits what replaced the master, or how clients found it."""
    assert states(database, "mysql@db01") == ["master", "down"]
    assert states(database, "mysql@db02") == ["slave", "master"]
    assert states(database, "monitor@admin01") == ["calm", "suspects", "failing-over", "calm"]
    assert {"exec-before", "exec-after", "failover-complete"} <= select_lane(
        database, "monitor@admin01"
    )
    assert select_lane(database, "name foo-db-master") == {"deregistered", "registered"}
    assert states(database, "names on b01").count("stale") >= 1
    assert select_lane(database, "names on b01") == {"rewritten"}
    for _, row in database.intervals.iterrows():
        assert row["state"] in STATE_STYLES[row["kind"]], row["lane"]
    assert_gapless(database.intervals)


def test_stores_in_which_nothing_happens_are_left_out(database: Timeline) -> None:
    """If this fails, a failure of MySQL is drawn among the idle lanes of two Redis groups."""
    lanes = set(database.intervals["lane"])
    assert not any(lane.startswith(("redis@", "a-s", "b-s", "load on")) for lane in lanes)


def test_a_name_is_wrong_and_writes_are_stale_after_a_false_failover() -> None:
    """If this fails, writes to a MySQL master that has been replaced look like good ones."""
    shown = picture("deck-mysql", "cut admin01-db01 at 60s for 45s refuse", until_s=150)
    assert states(shown, "web1@web01") == ["ok", "stale"]
    assert states(shown, SPLIT_BRAIN_LANE)[-1] == "split-brain"


def test_the_load_moves_from_backend_to_backend() -> None:
    """If this fails, the timeline does not show which backend has the load, or its health check."""
    shown = picture("deck-names", "down foo1@foo-app01 at 60s", until_s=120)
    assert states(shown, "load on foo1@foo-app01")[:2] == ["all", "none"]
    assert states(shown, "load on foo2@foo-app02")[-1] == "all"
    assert states(shown, "load on foo3@foo-app03") == ["none"]
    assert select_lane(shown, "load on foo1@foo-app01") == {"critical"}


def test_consul_without_a_leader_and_without_members_are_two_states() -> None:
    """If this fails, a lost member looks like a lost quorum."""
    hung = picture("deck-redis", "hang a02 at 60s for 20s", until_s=150)
    assert {"a02 failed", "a02 joined"} <= select_lane(hung, "consul")
    assert "members failed" in states(hung, "consul")
    servers = ("down consul@admin01 at 60s", "down consul@consul01 at 60s")
    assert states(picture("deck-redis", *servers, until_s=90), "consul")[-1] == "no leader"


def test_hosts_with_the_same_history_share_a_lane_if_there_are_many() -> None:
    """If this fails, a partition between two sites is drawn as nine identical lanes."""
    shown = picture("deck-full", "cut east-west at 60s for 45s")
    hosts = [lane for lane in shown.intervals["lane"].unique() if lane.startswith("host ")]
    assert hosts == ["host b01"], "a host whose program blocks users"


def test_a_planned_switchover_is_marked_on_its_server() -> None:
    """If this fails, a planned switchover looks like an unintended failover."""
    _, spec = load_design("deck-redis")
    _, profile = load_profile("cloud-2015")
    sets = ("operator.swaps={every: 1h, stores: [foo], takes: 5s, p-goes-wrong: 0}",)
    _, spec = load_design("deck-redis", sets)
    run = RunConfig("swapped", spec, "cloud-2015", profile, horizon_ns=2 * 3600 * NS_PER_S)
    shown = record_window(run, 3500.0, 3700.0)
    assert {"swap-begins", "swap-done"} <= select_lane(shown, "redis@a01")


ENDS: list[tuple[str, str, str, str, str]] = [
    (
        "deck-redis",
        "cut east-west at 60s for 45s",
        "down",
        "app1@a01",
        "keeps its connection to redis@a01, which is no longer the master",
    ),
    ("deck-mysql", "down db01 at 60s", "down", "web1@web01", "no connection to mysql@db01"),
    ("deck-mysql", "isolate db01 at 60s", "down", "web1@web01", "no connection to mysql@db01"),
]


@pytest.mark.parametrize(("design", "fault", "second", "instance", "reason"), ENDS)
def test_a_lasting_outage_is_shown_to_the_end_with_its_reason(
    design: str, fault: str, second: str, instance: str, reason: str
) -> None:
    """If this fails, a reader mistakes the last event for the end of the outage."""
    trial, timeline = record_timeline(order(design, fault))
    users = timeline.intervals.query("kind == 'class' and state == 'down'")
    assert users["end_s"].max() == pytest.approx(trial.end_ns / NS_PER_S)
    assert (users["end_s"] - users["start_s"]).sum() == pytest.approx(trial.total_downtime_s)
    marks = set(zip(timeline.marks["lane"], timeline.marks["label"], strict=True))
    assert (CLASS_LANE, f"{second} until the end →") in marks
    assert (instance, reason) in marks


def test_a_recovered_timeline_has_no_closing_note() -> None:
    """If this fails, a dead replica is reported as an outage."""
    timeline = picture("deck-redis", "down a02 at 60s")
    assert states(timeline, CLASS_LANE)[-1] == "unprotected"
    assert not states(timeline, SPLIT_BRAIN_LANE)
    assert not timeline.marks["label"].str.contains("until the end").any()
