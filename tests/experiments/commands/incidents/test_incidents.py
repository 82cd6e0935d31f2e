"""Replaying stored incidents exactly, and shrinking them to a minimal set of faults."""

import shlex
import shutil
from dataclasses import replace
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from hypothesis import given
from hypothesis import strategies as st

from sengu.experiments.cli import main
from sengu.experiments.commands.incidents.figure import _find_worst_incident
from sengu.experiments.commands.incidents.listing import (
    IncidentError,
    find_incident,
    find_worst_incidents,
)
from sengu.experiments.commands.incidents.question import replay, shrink
from sengu.experiments.commands.incidents.shrinking import ddmin
from sengu.experiments.commands.incidents.stored_run import NotReproduced
from sengu.experiments.results.parquet import read_tables
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.tables import Tables
from tests.support.stored_tables import write_tables
lazy from sengu.experiments.commands.incidents.shrinking import _SubsetRunner

DESIGNS = ("deck-redis", "deck-full")


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Two designs, three runs of 120 days each."""
    out = tmp_path_factory.mktemp("incidents") / "study"
    words = ["--profile", "cloud-2015", "--years", "3", "--horizon", "120d", "--workers", "1"]
    assert main(["run", *DESIGNS, *words, "--out", str(out)]) == 0
    return out


def list_worst_ids(study: Path, by: str, limit: int) -> list[str]:
    return [str(identity) for identity in find_worst_incidents(study, by, limit)["id"]]


@pytest.mark.parametrize("by", ["downtime", "split-brain", "writes-lost", "duration", "start"])
def test_an_incident_is_replayed_exactly(study: Path, by: str) -> None:
    """If this fails, a post-mortem would describe something that never happened in the study."""
    (identity,) = list_worst_ids(study, by, 1)
    # Replaying compares the row column by column, and reports any difference.
    replayed = replay(study, identity)
    stored = find_incident(study, identity)
    assert replayed.incident == stored
    assert sum(replayed.stages.values()) == pytest.approx(stored["class_down_s"], abs=1e-6)
    started = [
        fault for fault in replayed.faults if replayed.start_ns <= fault.start_ns <= replayed.end_ns
    ]
    assert len(started) >= min(1, stored["faults"])
    assert replayed.trace().count("fault-begin") >= len(started)
    assert len(replayed.timeline.intervals)


def test_incidents_account_for_all_lost_writes(study: Path) -> None:
    """If this fails, writes that an old master drops after service is restored would belong to no
    incident.
    """
    tables = read_tables(study)
    run = ["design", "replication"]
    lost = tables.runs.set_index(run)["writes_lost"]
    assert (lost > 0).all()
    charged = tables.incidents.groupby(run)["writes_lost"].sum()
    assert charged.to_dict() == pytest.approx(lost.to_dict())


def test_the_last_incident_of_a_run_is_replayed_up_to_its_horizon(study: Path) -> None:
    """If this fails, an incident that the end of the run cut short would be replayed as longer."""
    table = read_tables(study).incidents
    last = table[table["design"] == "deck-full"].sort_values("end_s").iloc[-1]
    assert replay(study, str(last["id"])).incident["end_s"] == last["end_s"]


def test_post_mortem_has_impact_causes_events_and_beliefs(study: Path) -> None:
    """If this fails, a reader would get only numbers, without the sequence of events."""
    worst = find_worst_incidents(study, "split-brain", 1, cause="path-outage")
    replayed = replay(study, str(worst["id"].iloc[0]))
    text = replayed.post_mortem()
    row = replayed.incident
    assert text.startswith(f"# Post-mortem: {row['cause']} on {row['target']}\n")
    for part in ("## Impact", "## Causes", "## What happened", "## Who believed what"):
        assert part in text
    assert "| split brain | **begins** |" in text
    assert "+switch-master" in text
    assert "| Sentinel |" in text
    for line in text.splitlines():
        if line.startswith("|"):
            assert line.count("|") >= 3 and line.endswith("|")


def copy_with_changes(study: Path, place: Path, identity: str, **more: float) -> Path:
    """Copy the study with different numbers in one incident, as another version might store."""
    shutil.copytree(study, place)
    tables = read_tables(study)
    incidents = tables.incidents.copy()
    for column, value in more.items():
        incidents.loc[incidents["id"] == identity, column] += value
    parts: dict[str, Any] = {name: getattr(tables, name) for name in TABLES}
    write_tables(place, Tables(**{**parts, "incidents": incidents}))
    # It has the checksum of the original table.
    (place / "complete.json").unlink()
    return place


def test_differing_replay_is_shown_with_a_note(
    study: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an earlier version's incident could not be inspected, or would be mistaken for
    the current one.
    """
    (identity,) = list_worst_ids(study, "downtime", 1)
    same = replay(study, identity)
    other = copy_with_changes(study, tmp_path / "other", identity, class_down_s=1.0)
    replayed = replay(other, identity)
    assert (replayed.trace(), replayed.incident) == (same.trace(), same.incident)
    assert same.difference == ""
    down_s = same.incident["class_down_s"]
    expected = f"{identity} differs from the stored incident: class_down_s is {down_s} here and "
    assert replayed.difference.startswith(expected)
    assert replayed.difference in replayed.post_mortem() and replayed.difference in repr(replayed)
    capsys.readouterr()
    assert main(["replay", str(other), identity]) == 0
    assert capsys.readouterr().err == f"sengu: {replayed.difference}\n"


def test_a_post_mortem_quotes_any_name(study: Path) -> None:
    """If this fails, its commands would fail for `my design.yaml`, or execute part of a name."""
    replayed = replay(study, *list_worst_ids(study, "downtime", 1))
    name = "my `id` | *x* $(id).yaml"
    odd = {**replayed.incident, "design": name, "id": f"{name}/cloud-2015/1/0"}
    text = replace(replayed, incident=odd).post_mortem()
    command = next(line for line in text.splitlines() if line.startswith("sengu replay"))
    assert shlex.split(command, comments=True)[3] == odd["id"]
    assert f"Incident `` {odd['id']} ``: design my \\`id\\` \\| \\*x\\* \\$(id).yaml under" in text


@pytest.mark.slow
def test_longer_replay_is_followed_to_its_end(study: Path, tmp_path: Path) -> None:
    """If this fails, the trace would stop where the incident ended in the earlier version."""
    (identity,) = list_worst_ids(study, "downtime", 1)
    same = replay(study, identity)
    shorter = 1.0 - same.incident["duration_s"]
    other = copy_with_changes(
        study, tmp_path / "other", identity, end_s=shorter, duration_s=shorter
    )
    replayed = replay(other, identity)
    assert (replayed.incident, replayed.trace()) == (same.incident, same.trace())
    assert "end_s is" in replayed.difference


def test_an_incident_that_no_longer_occurs_is_refused(study: Path, tmp_path: Path) -> None:
    """If this fails, a different incident would be shown instead."""
    table = read_tables(study).incidents
    of_run = table[(table["design"] == "deck-redis") & (table["replication"] == 0)]
    gaps = of_run["start_s"].shift(-1) - of_run["end_s"]
    before = of_run.loc[gaps.idxmax()]
    middle_s = float(gaps.max() / 2)
    moved = {"start_s": float(before["duration_s"]) + middle_s, "end_s": middle_s}
    place = copy_with_changes(study, tmp_path / "other", str(before["id"]), **moved)
    with pytest.raises(
        NotReproduced, match="this version of sengu simulates no incident at that time"
    ):
        replay(place, str(before["id"]))


@pytest.mark.slow
def test_the_worst_incidents_shrink_to_their_causes(study: Path) -> None:
    """If this fails, the user would have to read a hundred faults to find the one responsible."""
    for design in DESIGNS:
        for identity in find_worst_incidents(study, "downtime", 3, design=design)["id"]:
            shrunk = shrink(study, str(identity))
            assert shrunk.kept_share >= 0.5
            assert 0 < len(shrunk.faults) < shrunk.considered
            assert len(shrunk.faults) <= 4


@pytest.mark.slow
def test_every_remaining_fault_is_needed(study: Path) -> None:
    """If this fails, irrelevant faults would be reported as causes."""
    (identity,) = list_worst_ids(study, "split-brain", 1)
    shrunk = shrink(study, identity, keep="split-brain", least_share=0.9)
    trials = _SubsetRunner(replay(study, identity), "split-brain", 0.9)
    assert trials.reproduces(shrunk.faults)
    for left_out in shrunk.faults:
        assert not trials.reproduces([fault for fault in shrunk.faults if fault != left_out])


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ({"keep": "tears"}, "expected one of downtime, split-brain, writes-lost; got 'tears'"),
        ({"least_share": 0.0}, "above 0 and at most 1"),
        ({"least_share": 1.5}, "above 0 and at most 1"),
    ],
)
def test_invalid_shrink_options_are_rejected(
    study: Path, words: dict[str, Any], message: str
) -> None:
    """If this fails, a typo would cost a hundred runs."""
    (identity,) = list_worst_ids(study, "downtime", 1)
    with pytest.raises(IncidentError, match=message):
        shrink(study, identity, **words)


def test_an_incident_without_harm_is_not_shrunk(study: Path) -> None:
    """If this fails, every set of faults, even the empty one, would count as a cause."""
    table = read_tables(study).incidents
    harmless = table[(table[["class_down_s", "split_brain_s", "writes_lost"]] == 0).all(axis=1)]
    with pytest.raises(IncidentError, match="caused no downtime"):
        shrink(study, str(harmless["id"].iloc[0]))


def test_id_prefix_must_be_unique(study: Path) -> None:
    """If this fails, a truncated id would select another incident."""
    with pytest.raises(IncidentError, match="matches several ids"):
        find_incident(study, "deck-redis/cloud-2015/0/")
    with pytest.raises(IncidentError, match=r"no incident .*did you mean deck-redis/cloud-2015"):
        find_incident(study, "deck-redis/cloud-2015/0/99999")


@given(st.sets(st.integers(0, 30), max_size=5), st.integers(1, 31))
def test_ddmin_finds_exactly_the_needed_items(needed: set[int], size: int) -> None:
    """If this fails, an irrelevant fault would stay in the result."""
    needed = {item for item in needed if item < size}
    assert ddmin(range(size), lambda part: needed <= set(part)) == sorted(needed)


@given(st.lists(st.integers(1, 9), min_size=1, max_size=12), st.data())
def test_ddmin_result_is_1_minimal(weights: list[int], data: st.DataObject) -> None:
    """If this fails, the result would not be minimal if several subsets satisfy the predicate."""
    least = data.draw(st.integers(1, sum(weights)))
    items = list(enumerate(weights))

    def predicate(part: object) -> bool:
        return sum(weight for _, weight in part) >= least  # type: ignore[attr-defined]

    minimal = ddmin(items, predicate)
    assert predicate(minimal)
    assert all(
        not predicate([item for item in minimal if item != left_out]) for left_out in minimal
    )


def test_the_worst_incident_of_an_old_study_is_drawn():
    """A study without the total downtime would draw its first incident instead."""
    columns = {"total_downtime_s": float("nan"), "class_down_s": [5, 90, 20], "split_brain_s": 0}
    assert _find_worst_incident(pd.DataFrame(columns))["class_down_s"] == 90
