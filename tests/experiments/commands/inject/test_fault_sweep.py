"""Test ``inject --vary`` against closed forms, and its table, figures and errors."""

import csv
import json
import shlex
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from functools import cache
from math import inf
from pathlib import Path

import pytest

import sengu
from sengu.experiments.api.arguments import read_workers
from sengu.experiments.cli import main
from sengu.experiments.outcomes.fault_sweep import FaultPoint, SideEffect, Spread, list_side_effects
from sengu.experiments.results.metrics import SPLIT_BRAIN, WRITES_LOST
from tests.support.figure_texts import (
    read_footnote,
    read_headings,
    read_title,
    require_readable,
    require_slide,
)
from tests.support.paths import ROOT

DESIGN = """
hosts: [a, b, c]
redis: {shop: [a, b]}
sentinel: {shop: {processes: [a, b, c], quorum: 2, down-after-milliseconds: 5s}}
consul: {servers: [c], services: {shop: {check: {interval: 10s}}}}
applications:
  web:
    instances: [c]
    stores: {shop: {resolver: consul, read-timeout: 2s, connect-timeout: 1s}}
"""
INTERVAL = "consul.services.shop.check.interval"
TIMEOUT = "sentinel.shop.down-after-milliseconds"
QUORUM = "sentinel.shop.quorum"
DEATH = "down a at 60s"


def sweep(fault: str, vary: dict[str, object], trials: int) -> sengu.FaultSweep:
    return sengu.inject(sengu.parse_design(DESIGN), fault, vary=vary, trials=trials, workers=1)


@cache
def sweep_pauses() -> sengu.FaultSweep:
    vary = {"fault.lasts": ["3s", "20s", "40s"], TIMEOUT: ["5s", "30s"]}
    return sweep("hang redis@a at 60s for 10s", vary, trials=5)


@cache
def sweep_quorums() -> sengu.FaultSweep:
    return sweep(DEATH, {QUORUM: [2, 3]}, trials=3)


def test_the_mean_outage_grows_by_half_of_the_check_interval() -> None:
    """A new master would not wait half an interval, on average, for its name."""
    frame = sweep(DEATH, {INTERVAL: ["10s", "40s"]}, trials=60).frame
    means_s = frame.groupby("interval_s")["total_downtime_s"].mean()

    # The standard error of the difference is about 1.5 s.
    assert means_s[40] - means_s[10] == pytest.approx((40 - 10) / 2, abs=3)


def test_each_further_ping_adds_two_ping_waits() -> None:
    """The two rounds of pings, whose attempts are 3 s apart, would not both be counted."""
    vary = {"mysqlfailover.monitor.pings": [3, 4, 10]}
    result = sengu.inject("deck-mysql", "down mysql@db01 at 60s", vary=vary, trials=10, workers=1)
    outages_s = result.frame.pivot_table("total_downtime_s", "trial", "pings")

    for pings in (4, 10):
        # Clients retry once a second. About one trial in eight waits for only one round.
        added_s = outages_s[pings] - outages_s[3]
        rounds = (added_s / (3 * (pings - 3))).round()
        assert added_s.median() == pytest.approx(2 * 3 * (pings - 3), abs=1)
        assert set(rounds) <= {1, 2}


def test_only_a_pause_beyond_the_timeout_causes_a_failover() -> None:
    """The swept duration would not replace that of the fault, or a failover be miscounted."""
    frame = sweep_pauses().frame
    is_beyond = frame["lasts_s"] > frame["down-after-milliseconds_s"]

    assert len(frame) == 3 * 2 * 5
    assert list(frame["failed_over"]) == list(is_beyond)


def test_each_value_has_the_trials_of_a_plain_injection() -> None:
    """The values would differ by their seeds, or get each other's trials."""
    design = sengu.parse_design(DESIGN).set(TIMEOUT, "30s")
    plain = sengu.inject(design, "hang redis@a at 60s for 40s", trials=5, workers=1)

    assert sweep_pauses().trials["lasts=40s, down-after-milliseconds=30s"].rows == plain.rows


def test_all_points_share_one_map_over_the_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Workers would be idle at the end of each value, or throughout."""
    maps = []

    def record_map(work: Callable[[object], object], batches: list[object]) -> Iterator[object]:
        maps.append(len(batches))
        return map(work, batches)

    def open_map(workers: int) -> nullcontext[object]:
        assert workers == read_workers(0)
        return nullcontext(record_map)

    monkeypatch.setattr("sengu.experiments.commands.inject.running.worker_map", open_map)
    sengu.inject(sengu.parse_design(DESIGN), DEATH, vary={QUORUM: [1, 2]}, trials=3)
    assert maps == [2 * 3]


def test_a_failover_of_any_store_counts() -> None:
    """Only the first data store of a design would be watched."""
    vary = {"fault.lasts": ["1s", "2min"]}
    baseline = ROOT / "notebooks/baseline.yaml"
    result = sengu.inject(baseline, "down mysql@db01 at 60s", vary=vary, trials=1, workers=1)

    assert list(result.frame["failed_over"]) == [False, True]


@pytest.mark.parametrize(
    ("ended", "lasting", "usual", "slow"),
    [
        ([10, 12, 20], [], 12, []),
        ([10, 12, 20, 900, 950], [], 12, [900, 950]),
        ([10, 900, 950], [], 925, []),
        ([10, 12], [300], 11, []),
        ([10], [300], inf, []),
        ([], [300], inf, []),
    ],
)
def test_the_usual_harm_never_lies_between_two_outcomes(
    ended: list[float], lasting: list[float], usual: float, slow: list[float]
) -> None:
    """Slow or unfinished trials would move the median, or be lost."""
    spread = Spread.of(ended, lasting)

    assert (spread.usual, spread.slow) == (usual, slow)
    assert sorted(spread.amounts) == ended + lasting


def test_the_table_omits_columns_that_are_zero() -> None:
    """A value that never recovers would show the length of its trials as its outage."""
    _, table, headline = str(sweep_quorums()).split("\n\n")
    heading, current, fatal = (" ".join(line.split()) for line in table.splitlines())

    assert heading == "Sentinel quorum usual outage still down failover"
    assert current.startswith("2 (current) ") and current.endswith(" 0 100 %")
    assert fatal == "3 outlasts the trial 100 % 0"
    assert headline.strip().endswith("with quorum 2; with 3, it outlasts the trial.")


def test_slow_trials_are_a_share_above_the_axis() -> None:
    """A few outages of many minutes would flatten the effect of the setting."""
    vary = {"consul.services.cache.check.interval": ["5s", "30s"]}
    baseline = ROOT / "notebooks/baseline.yaml"
    result = sengu.inject(baseline, "down web01 at 60s", vary=vary, trials=12, workers=1)
    slow = (result.frame["total_downtime_s"] > 300).groupby(result.frame["interval_s"]).mean()
    figure = result.figure().figure

    assert slow.all() and figure.axes[0].get_ylim()[1] < 60
    require_slide(figure, values=[f"{100 * share:.0f} % slow" for share in slow])


def test_a_swept_duration_has_a_row_for_each_value() -> None:
    """The figure would not show how long a pause must be to cause a failover."""
    figure = sweep_pauses().figure().figure
    (ax,) = figure.axes
    bars = [each.get_segments() for each in ax.collections if each.get_gid() == "shares"]
    bands = [each.get_datalim(ax.transData) for each in ax.collections[::2]]

    assert [[bool(base[1] - top[1]) for base, top in row] for row in bars] == [
        [False, True, True],
        [False, False, True],
    ]
    assert [*band.intervalx for band in bands] == pytest.approx([3, 20, 20, 40])
    assert read_title(figure).endswith("3 to 20 s with timeout 5 s, and 20 to 40 s with 30 s")
    values = ["timeout 5 s (current)", "timeout 30 s", *["0 %", "100 %"] * 3]
    require_slide(figure, values=values)
    assert "Sentinel" in ax.get_ylabel()


@pytest.mark.parametrize(
    ("durations", "timeouts", "ending"),
    [
        (["3s", "40s"], ["5s", "6s"], "a failover lasts between 3 s and 40 s."),
        (["20s", "25s"], ["5s", "30s"], "at most 20 s with timeout 5 s, and over 25 s with 30 s."),
        (["1s", "2s"], ["5s", "30s"], "A fault of up to 2 s never causes a failover."),
    ],
)
def test_a_threshold_lies_between_two_swept_durations(
    durations: list[str], timeouts: list[str], ending: str
) -> None:
    """The next swept duration would be called the threshold, although shorter faults suffice."""
    result = sweep("hang redis@a at 60s", {"fault.lasts": durations, TIMEOUT: timeouts}, trials=1)

    assert " ".join(str(result).split()).endswith(ending)
    require_slide(result.figure().figure)


@pytest.mark.parametrize("size", ["slide", "document"])
def test_many_durations_stay_readable(size: str) -> None:
    """The shares of neighbouring durations would overlap."""
    durations = [f"{seconds}s" for seconds in range(1, 25)]
    result = sweep("hang redis@a at 60s", {"fault.lasts": durations}, trials=1)

    require_readable(result.figure(size=size).figure, size)


def test_a_split_brain_that_the_setting_changes_stands_beside_the_outage() -> None:
    """The slide would say only that one ping is fastest, and omit its split brains."""
    vary = {"mysqlfailover.monitor.pings": [1, 10]}
    result = sengu.inject("deck-mysql", "kill mysql@db01 at 60s", vary=vary, trials=20, workers=1)
    is_split = result.frame["split_brain_s"] > 0
    shares = [f"{100 * share:.0f} %" for share in is_split.groupby(result.frame["pings"]).mean()]
    figure = result.figure().figure

    assert read_headings(figure)[1] == "Trials with split brain"
    assert all(share in read_title(figure) and share in str(result) for share in shares)
    require_slide(figure, values=shares)
    require_readable(result.figure(size="document").figure, "document")
    assert len(result.figure(metric="downtime").figure.axes) == 1


def test_lost_writes_that_the_setting_changes_stand_beside_the_outage() -> None:
    """The slide would show no outage with either value, and omit what the guard saves."""
    design = sengu.parse_design(
        "hosts: {a: east, b: west, c: west}\nredis: {shop: [a, b]}\n"
        "sentinel: {shop: {processes: [a, b, c]}}\napplications: {web: [a, b]}\n"
    )
    vary = {"redis.shop.min-replicas-to-write": [0, 1]}
    result = sengu.inject(design, "cut east-west at 60s for 2min", vary=vary, trials=3, workers=1)
    figure = result.figure().figure

    assert read_headings(figure)[1:] == ["Trials with split brain", "Usual lost writes"]
    require_slide(figure, values=["100 %", "0 %"])


@pytest.mark.parametrize(
    ("before", "after", "is_share"),
    [
        ([0] * 30, [0] * 24 + [9] * 6, True),
        ([0] * 30, [0] * 25 + [9] * 5, None),
        ([9] * 8 + [0] * 22, [0] * 18 + [9] * 12, None),
        ([10] * 30, [13] * 30, False),
        ([10] * 30, [12] * 30, None),
        ([0] * 2, [9] * 2, True),
    ],
)
def test_only_a_clear_change_of_a_split_brain_is_shown(
    before: list[float], after: list[float], is_share: bool | None
) -> None:
    """Noise would get a panel and the headline, or a longer split brain would get none."""
    points = []
    for amounts in (before, after):
        by_trial = {SPLIT_BRAIN: amounts, WRITES_LOST: [0] * len(amounts)}
        harms = {metric: Spread.of(each, []) for metric, each in by_trial.items()}
        points.append(FaultPoint({}, None, False, False, harms, by_trial, p_failover=1.0))

    expected = [] if is_share is None else [SideEffect(SPLIT_BRAIN, is_share)]
    assert list_side_effects(points) == expected


def test_a_harmless_fault_has_a_column_of_zeros() -> None:
    """The table would have labels, but no column."""
    _, table, _ = str(sweep("kill redis@b at 60s", {QUORUM: [1, 2]}, trials=1)).split("\n\n")

    assert " ".join(table.split()) == "Sentinel quorum usual outage 1 0 2 (current) 0"


@pytest.mark.parametrize("metric", ["downtime", "split-brain", "writes_lost"])
def test_a_harm_of_two_settings_has_a_row_for_each_point(metric: str) -> None:
    """A figure would drop points, or ignore the metric."""
    figure = sweep_pauses().figure(metric=metric).figure

    require_slide(figure, values=["fault duration 3 s", "fault duration 40 s"] * 2)
    assert "failover" not in figure.axes[0].get_ylabel()


def test_many_long_names_become_rows() -> None:
    """Labels would overlap, or be dropped."""
    names = {f"the proposal of working group {n}": f"{n}s" for n in range(1, 13)}
    figure = sweep(DEATH, {TIMEOUT: names}, trials=1).figure().figure

    require_slide(figure, values=list(names))


def test_the_command_writes_a_row_for_each_of_thirty_trials(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """CSV and JSON would lack the values, or differ."""
    design, table, picture = (tmp_path / name for name in ("a.yaml", "a.csv", "a.svg"))
    design.write_text(DESIGN, encoding="utf-8")
    words = ["inject", str(design), "--fault", "hang a at 1s", "--vary", "fault.lasts=1s,2s"]
    outputs = ["--json", "--csv", str(table), "--figure", str(picture)]

    assert main([*words, "--until", "10s", "--workers", "1", *outputs]) == 0
    rows = json.loads(capsys.readouterr().out)
    written = list(csv.DictReader(table.read_text(encoding="utf-8").splitlines()))
    assert [(row["lasts_s"], row["trial"]) for row in rows] == [
        (lasts_s, trial) for lasts_s in (1, 2) for trial in range(30)
    ]
    assert written == [{key: str(value) for key, value in row.items()} for row in rows]
    assert "never causes a failover" in picture.read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--vary sentinel.foo.quorun=1,2", "--vary sentinel.foo.quorun: unknown key"),
        ("--vary sentinel.foo.quorum=1,x", "expected a whole number"),
        ("--vary sentinel.foo.quorum=1,1", "expected values that differ"),
        ("--vary sentinel.foo.quorum=1,2 --set sentinel.foo.quorum=1", "also given with --vary"),
        ("--vary fault.last=1s,2s", "only fault.lasts can vary"),
        ("--vary fault.lasts=1s,2", "has no unit"),
        ("--vary fault.lasts=2s,40s,", "a value is empty; remove the extra comma"),
        ("--vary sentinel.foo.quorum=1,,2", "a value is empty"),
        ("--vary fault.lasts=2s", "give a single duration in the fault"),
        ("--set fault.lasts=2s", "only for --vary; give a single duration in the fault"),
        ("--vary fault.lasts=1s,2s --fault 'down b at 9s'", "exactly one fault, not 2"),
        ("--vary profile=a,b", "a trial uses only profile.people"),
        (f"--vary fault.lasts={'s,'.join(map(str, range(1, 102)))}s", "101 combinations"),
        ("--vary fault.lasts=1s,2s --repeat 600000", "--repeat: must be from 1 to 500,000"),
        ("--vary fault.lasts=1s,2s --timeline a.png", "use --figure"),
        ("--vary fault.lasts=1s,2s --figure a.gif", "figures are written as"),
        ("--vary fault.lasts=1s,2s --figure missing/a.png", "no such directory"),
        ("--vary fault.lasts=1s,2s --metric availability", "--metric: expected one of"),
        ("--metric downtime", "--metric: requires --vary"),
    ],
    ids=lambda text: text[:60],
)
def test_bad_input_is_refused_before_any_trial(
    options: str,
    message: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """A typo would cost the whole wait, or end in a traceback."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sengu.experiments.commands.inject.running.run_trial", None)
    command = f"inject sentinel-3-hosts --fault 'hang a at 60s for 5s' --workers 1 {options}"

    assert main(shlex.split(command)) == 2
    assert message in capsys.readouterr().err


def test_an_instantaneous_fault_has_no_duration_to_sweep() -> None:
    """Every duration would silently give the same result."""
    with pytest.raises(sengu.ArgumentError, match="kill is instantaneous"):
        sweep("kill redis@a at 60s", {"fault.lasts": ["1s", "2s"]}, trials=1)


def test_sweep_refers_a_fault_to_inject(capsys: pytest.CaptureFixture[str]) -> None:
    """A user who guesses the other command would not find this one."""
    assert main(["sweep", "deck-redis", "--fault", DEATH, "--vary", f"{QUORUM}=1,2"]) == 2
    assert "sengu inject DESIGN --fault FAULT --vary" in capsys.readouterr().err

    with pytest.raises(TypeError, match=r"call inject\(design, fault, vary="):
        sengu.sweep("deck-redis", vary={QUORUM: [1, 2]}, fault=DEATH)


def test_the_default_trial_is_the_median_one() -> None:
    """A timeline would contradict the median in the text, without saying so."""
    design = sengu.parse_design(DESIGN).set(INTERVAL, "60s")
    trials = sengu.inject(design, DEATH, trials=7, workers=1)
    downtimes_s = trials.frame["total_downtime_s"]
    (number,) = downtimes_s.index[downtimes_s == downtimes_s.median()]
    which = f"trial {number}, the median of 7"

    assert number != 0
    assert trials.trace().equals(trials.trace(number)) and which in str(trials.trace())
    assert which in read_footnote(trials.figure().figure)
