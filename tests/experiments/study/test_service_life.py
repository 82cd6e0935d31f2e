"""The years of a study form service lives, in which each continues where the last one ended."""

import json
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.commands.base.planning import ADVANCED_OPTIONS, AdvancedOptions
from sengu.experiments.migration.document import FORMAT, migrate
from sengu.experiments.results.statistics.clustering import design_effect

# After its first failover the master is on b, with two of the three Sentinels, and stays there.
ONE_WAY = {
    "hosts": {"a": "east", "b": "west", "web": "north"},
    "redis": {"shop": {"master": "a", "replicas": ["b"]}},
    "sentinel": {"shop": {"processes": ["a", "b", "b"], "down-after-milliseconds": "5s"}},
    "applications": {"site": {"instances": ["web"], "stores": ["shop"]}},
}
CRASH = {"fault": "down", "on": ["a", "b"], "lasts": "5min", "source": "made up"}
CRASHES = {
    "title": "Crashes",
    "faults": {"crash": {**CRASH, "every": {"law": "exponential", "mean": "200d"}}},
}


def run(**options):
    return sengu.run(ONE_WAY, CRASHES, workers=1, **options)


def test_a_moved_master_stays_moved_until_the_service_life_ends() -> None:
    """If this fails, every year would be the first, and a design would differ from its own mirror
    image.
    """
    runs = run(years=20).tables.runs
    assert runs["service_year"].tolist() == [*range(1, 11)] * 2
    assert runs.groupby(runs["replication"] // 10)["failovers_true"].sum().tolist() == [1, 1]
    fresh = run(years=20, fresh_start=True).tables.runs
    assert fresh["failovers_true"].sum() > 10
    pd.testing.assert_series_equal(fresh.iloc[10], runs.iloc[10])


def test_a_first_year_that_differs_is_reported() -> None:
    """If this fails, users would expect the mean of a service life in a year that has much less
    downtime.
    """
    faults = {
        host: {**CRASH, "on": [host], "every": {"law": "exponential", "mean": mtbf}}
        for host, mtbf in {"a": "3y", "b": "60d"}.items()
    }
    results = sengu.run(ONE_WAY, {"faults": faults}, years=60, workers=1)
    assert "The first year of design has" in str(results)
    assert "The first year" not in str(run(years=20))


def test_the_years_of_a_life_add_up_to_one_long_run() -> None:
    """If this fails, a counter would start a year with the totals of the years before it."""
    years, single_run = run(years=10).tables.runs, run(years=1, horizon="10y").tables.runs
    columns = years.select_dtypes("number").columns.drop(
        ["replication", "service_year", "request_success_share"]
    )
    assert years[columns].sum().tolist() == pytest.approx(single_run[columns].iloc[0].tolist())


def test_an_outage_at_new_year_counts_in_both_years() -> None:
    """If this fails, the rest of the outage would belong to no incident, and the run would fail its
    own checks.
    """
    stuck = {
        "title": "Long",
        "faults": {"crash": {**CRASH, "on": ["web"], "every": "300d", "lasts": "2y"}},
    }
    tables = sengu.run(ONE_WAY, stuck, years=2, workers=1).tables
    continued = tables.incidents.query("replication == 1").iloc[0]
    assert (continued["start_s"], continued["cause"]) == (0, "crash")
    assert continued["class_down_s"] == tables.runs["horizon_s"][1]


def test_chunks_that_split_a_service_life_give_the_same_years() -> None:
    """If this fails, results would depend on the number of workers, or on an interruption."""
    token = ADVANCED_OPTIONS.set(AdvancedOptions(chunk_runs=3))
    try:
        chunked = run(years=7).tables.incidents
    finally:
        ADVANCED_OPTIONS.reset(token)
    pd.testing.assert_frame_equal(chunked, run(years=7).tables.incidents)


def test_an_incident_of_a_later_year_is_replayed_and_shrunk() -> None:
    """If this fails, the replay would start with the master on its first host, and show another
    incident.
    """
    results = run(years=10)
    incident = results.tables.incidents.query("replication > 4 and class_down_s > 300").iloc[0]
    replay = results.replay(incident)
    assert not replay.difference
    assert replay.figure().png()
    earlier, fatal = results.shrink(incident).json()["faults"]
    assert (earlier["target"], fatal["target"]) == ("a", "b")
    assert fatal["start_s"] == pytest.approx(incident["start_s"])


def test_a_study_with_fresh_starts_is_extended_with_fresh_starts(tmp_path: Path) -> None:
    """If this fails, a study of an earlier version would be refused, or get years of another
    kind.
    """
    run(years=2, fresh_start=True, out=tmp_path)
    assert run(years=4, out=tmp_path).tables.runs["service_year"].tolist() == [1] * 4
    document = json.loads((tmp_path / "spec.json").read_text())
    assert document.pop("life_runs") == 1
    assert migrate(document | {"format": 4}, tmp_path) == document | {
        "format": FORMAT,
        "life_runs": 1,
    }


def test_the_design_effect_measures_the_correlation_within_lives() -> None:
    """If this fails, ten equal years of one life would count as ten independent observations."""
    lives = np.array([0.0, 1.0, 3.0, 2.0])
    assert design_effect(np.repeat(lives, 10), 10) == pytest.approx(10)
    assert design_effect(np.tile(np.arange(10.0), 4), 10) == 1
    assert design_effect(np.repeat(lives, 10), 1) == 1
