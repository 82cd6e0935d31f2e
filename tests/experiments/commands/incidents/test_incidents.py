"""Incidents of a study run again: exactly as they were, and with as few faults as they need."""

from __future__ import annotations

import shlex
import shutil
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from sengu.experiments.cli import main
from sengu.experiments.commands.incidents.listing import (
    IncidentError,
    find_incident,
    worst_incidents,
)
from sengu.experiments.commands.incidents.question import replay, shrink
from sengu.experiments.commands.incidents.shrinking import fewest
from sengu.experiments.commands.incidents.stored_run import NotReproduced
from sengu.experiments.results.parquet import read_tables
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.tables import Tables
from tests.support.stored_tables import write_tables

DESIGNS = ("deck-redis", "deck-full")


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Two designs, three runs of 120 days each."""
    out = tmp_path_factory.mktemp("incidents") / "study"
    words = ["--profile", "cloud-2015", "--years", "3", "--horizon", "120d", "--workers", "1"]
    assert main(["run", *DESIGNS, *words, "--out", str(out)]) == 0
    return out


def worst_ids(study: Path, by: str, limit: int) -> list[str]:
    return [str(one) for one in worst_incidents(study, by, limit)["id"]]


@pytest.mark.parametrize("by", ["downtime", "split-brain", "writes-lost", "duration", "start"])
def test_an_incident_is_replayed_as_it_was(study: Path, by: str) -> None:
    """A post-mortem would be of something that never happened in the study."""
    (identity,) = worst_ids(study, by, 1)
    # Replaying compares the row itself, column by column, and raises if one differs.
    again = replay(study, identity)
    stored = find_incident(study, identity)
    assert again.incident == stored
    assert sum(again.stages.values()) == pytest.approx(stored["downtime_s"], abs=1e-6)
    begun = [one for one in again.faults if again.start_ns <= one.start_ns <= again.end_ns]
    assert len(begun) >= min(1, stored["faults"])
    assert again.trace().count("fault-begin") >= len(begun)
    assert len(again.timeline.intervals)


def test_the_incidents_of_a_year_lose_all_that_the_year_loses(study: Path) -> None:
    """An old master drops its writes after service is back: no incident would show them."""
    tables = read_tables(study)
    run = ["design", "replication"]
    lost = tables.runs.set_index(run)["writes_lost"]
    assert (lost > 0).all()
    charged = tables.incidents.groupby(run)["writes_lost"].sum()
    assert charged.to_dict() == pytest.approx(lost.to_dict())


def test_the_last_incident_of_a_run_is_replayed_up_to_its_horizon(study: Path) -> None:
    """What the end of the run has cut off would come out longer."""
    table = read_tables(study).incidents
    last = table[table["design"] == "deck-full"].sort_values("end_s").iloc[-1]
    assert replay(study, str(last["id"])).incident["end_s"] == last["end_s"]


def test_a_post_mortem_says_what_why_and_who_believed_what(study: Path) -> None:
    """A reader would find a table of numbers and no story."""
    worst = worst_incidents(study, "split-brain", 1, cause="path-outage")
    again = replay(study, str(worst["id"].iloc[0]))
    text = again.post_mortem()
    row = again.incident
    assert text.startswith(f"# Post-mortem: {row['cause']} on {row['target']}\n")
    for part in ("## Impact", "## Causes", "## What happened", "## Who believed what"):
        assert part in text
    assert "| split brain | **begins** |" in text
    assert "+switch-master" in text
    assert "| Sentinel |" in text
    for line in text.splitlines():
        if line.startswith("|"):
            assert line.count("|") >= 3 and line.endswith("|")


def stored_otherwise(study: Path, place: Path, identity: str, **more: float) -> Path:
    """The study with other numbers in an incident, as another version may have found them."""
    shutil.copytree(study, place)
    tables = read_tables(study)
    incidents = tables.incidents.copy()
    for column, value in more.items():
        incidents.loc[incidents["id"] == identity, column] += value
    parts: dict[str, Any] = {name: getattr(tables, name) for name in TABLES}
    write_tables(place, Tables(**{**parts, "incidents": incidents}))
    # Which has the checksum of the table as it was.
    (place / "complete.json").unlink()
    return place


def test_what_comes_out_otherwise_is_shown_and_told(
    study: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """An incident of an earlier version could not be looked at, or would be taken for today's."""
    (identity,) = worst_ids(study, "downtime", 1)
    same = replay(study, identity)
    other = stored_otherwise(study, tmp_path / "other", identity, downtime_s=1.0)
    again = replay(other, identity)
    assert (again.trace(), again.incident) == (same.trace(), same.incident)
    assert same.difference == ""
    told = f"{identity} came out otherwise: downtime_s is {same.incident['downtime_s']} here and "
    assert again.difference.startswith(told)
    assert again.difference in again.post_mortem() and again.difference in repr(again)
    capsys.readouterr()
    assert main(["replay", str(other), identity]) == 0
    assert capsys.readouterr().err == f"sengu: {again.difference}\n"


def test_a_post_mortem_takes_any_name(study: Path) -> None:
    """Its commands would fail for `my design.yaml`, or run what a name holds."""
    again = replay(study, *worst_ids(study, "downtime", 1))
    name = "my `id` | *x* $(id).yaml"
    odd = {**again.incident, "design": name, "id": f"{name}/cloud-2015/1/0"}
    text = replace(again, incident=odd).post_mortem()
    command = next(line for line in text.splitlines() if line.startswith("sengu replay"))
    assert shlex.split(command, comments=True)[3] == odd["id"]
    assert f"Incident `` {odd['id']} ``: design my \\`id\\` \\| \\*x\\* \\$(id).yaml under" in text


@pytest.mark.slow
def test_an_incident_that_lasts_longer_than_it_did_is_told_to_its_end(
    study: Path, tmp_path: Path
) -> None:
    """The trace would break off where the incident was over in the earlier version."""
    (identity,) = worst_ids(study, "downtime", 1)
    same = replay(study, identity)
    shorter = 1.0 - same.incident["duration_s"]
    other = stored_otherwise(study, tmp_path / "other", identity, end_s=shorter, duration_s=shorter)
    again = replay(other, identity)
    assert (again.incident, again.trace()) == (same.incident, same.trace())
    assert "end_s is" in again.difference


def test_an_incident_that_does_not_happen_any_more_is_refused(study: Path, tmp_path: Path) -> None:
    """Another one would be shown in its place."""
    table = read_tables(study).incidents
    of_run = table[(table["design"] == "deck-redis") & (table["replication"] == 0)]
    gaps = of_run["start_s"].shift(-1) - of_run["end_s"]
    before = of_run.loc[gaps.idxmax()]
    middle_s = float(gaps.max() / 2)
    moved = {"start_s": float(before["duration_s"]) + middle_s, "end_s": middle_s}
    place = stored_otherwise(study, tmp_path / "other", str(before["id"]), **moved)
    with pytest.raises(NotReproduced, match="this sengu has no incident at that time"):
        replay(place, str(before["id"]))


@pytest.mark.slow
def test_the_worst_incidents_shrink_to_what_they_need(study: Path) -> None:
    """A hundred faults of a run would be left to be read through for the one that did it."""
    for design in DESIGNS:
        for identity in worst_incidents(study, "downtime", 3, design=design)["id"]:
            found = shrink(study, str(identity))
            assert found.kept_share >= 0.5
            assert 0 < len(found.faults) < found.considered
            assert len(found.faults) <= 4


@pytest.mark.slow
def test_what_is_left_is_needed(study: Path) -> None:
    """Faults that have nothing to do with it would be reported as its causes."""
    from sengu.experiments.commands.incidents.shrinking import _Trials

    (identity,) = worst_ids(study, "split-brain", 1)
    found = shrink(study, identity, keep="split-brain", least_share=0.9)
    trials = _Trials(replay(study, identity), "split-brain", 0.9)
    assert trials.still_causes(found.faults)
    for left_out in found.faults:
        assert not trials.still_causes([one for one in found.faults if one != left_out])


@pytest.mark.parametrize(
    ("words", "told"),
    [
        ({"keep": "tears"}, "expected one of downtime, split-brain, writes-lost; got 'tears'"),
        ({"least_share": 0.0}, "above 0 and at most 1"),
        ({"least_share": 1.5}, "above 0 and at most 1"),
    ],
)
def test_what_cannot_be_kept_is_told(study: Path, words: dict[str, Any], told: str) -> None:
    """A typing error would be searched for with a hundred runs."""
    (identity,) = worst_ids(study, "downtime", 1)
    with pytest.raises(IncidentError, match=told):
        shrink(study, identity, **words)


def test_an_incident_without_harm_is_not_shrunk(study: Path) -> None:
    """Every set of faults keeps no harm, the empty one too."""
    table = read_tables(study).incidents
    harmless = table[(table[["downtime_s", "split_brain_s", "writes_lost"]] == 0).all(axis=1)]
    with pytest.raises(IncidentError, match="did no harm"):
        shrink(study, str(harmless["id"].iloc[0]))


def test_the_beginning_of_an_id_is_enough_if_it_is_the_only_one(study: Path) -> None:
    """Whoever copies an id without its end would get another incident."""
    with pytest.raises(IncidentError, match="begins several ids"):
        find_incident(study, "deck-redis/cloud-2015/0/")
    with pytest.raises(IncidentError, match=r"no incident .*did you mean deck-redis/cloud-2015"):
        find_incident(study, "deck-redis/cloud-2015/0/99999")


@given(st.sets(st.integers(0, 30), max_size=5), st.integers(1, 31))
def test_the_fewest_are_found_if_all_of_some_are_needed(needed: set[int], size: int) -> None:
    """A fault would stay in the list that nothing depends on."""
    needed = {one for one in needed if one < size}
    assert fewest(range(size), lambda part: needed <= set(part)) == sorted(needed)


@given(st.lists(st.integers(1, 9), min_size=1, max_size=12), st.data())
def test_without_any_one_it_holds_no_more(weights: list[int], data: st.DataObject) -> None:
    """What is found would not be minimal where several parts would do."""
    least = data.draw(st.integers(1, sum(weights)))
    things = list(enumerate(weights))

    def still(part: object) -> bool:
        return sum(weight for _, weight in part) >= least  # type: ignore[attr-defined]

    found = fewest(things, still)
    assert still(found)
    assert all(not still([one for one in found if one != left_out]) for left_out in found)
