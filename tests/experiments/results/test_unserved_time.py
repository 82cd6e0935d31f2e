"""The headline downtime and the split-brain risk, in new studies and in older ones."""

import json
import math
import shutil
from pathlib import Path

import pytest
from pyarrow import parquet

import sengu
from sengu.experiments.display.rendering import render_text
from sengu.experiments.results.downtime_breakdown import downtime_by_stage
from sengu.experiments.results.estimates import MINUTES_PER_YEAR

YEARS = 4
PROFILE = {
    "title": "Partitions",
    "faults": {
        "partition": {
            "fault": "cut",
            "on": "site-paths",
            "every": {"law": "exponential", "mean": "120d"},
            "lasts": {"law": "exponential", "mean": "3min"},
            "source": "-",
        }
    },
}
"""A partition replaces the master while the clients of one site stay on it."""


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a study in which users are not served during split brains."""
    out = tmp_path_factory.mktemp("unserved") / "study"
    sengu.run("deck-full", PROFILE, years=YEARS, workers=1, out=out)
    return out


def copy_without_unserved_column(study: Path, copy: Path) -> Path:
    """Copy the study as a version without ``total_downtime_s`` would have stored it."""
    shutil.copytree(study, copy)
    complete = json.loads((copy / "complete.json").read_text())
    # The first release wrote no checksums.
    del complete["tables"], complete["checksum"]
    for table in ("runs", "incidents", "causes"):
        file = copy / f"{table}.parquet"
        parquet.write_table(parquet.read_table(file).drop_columns("total_downtime_s"), file)
    (copy / "complete.json").write_text(json.dumps(complete))
    return copy


def test_the_headline_counts_unserved_time_of_a_split_brain(study: Path) -> None:
    """If this fails, an incident would be "down 6.9 s" while users fail for an hour, and nines
    would disagree.
    """
    results = sengu.open_study(study)
    tables, (summary,) = results.tables, results.summary().designs
    total_s = tables.runs["class_down_s"].sum() + tables.runs["split_brain_downtime_s"].sum()
    assert total_s > tables.runs["class_down_s"].sum() + 60
    for table in (tables.runs, tables.incidents, tables.causes, results.by("month")):
        assert table["total_downtime_s"].sum() == pytest.approx(total_s)
    minutes = summary.numbers["downtime_min_per_year"].estimate
    assert minutes == pytest.approx(total_s / 60 / YEARS)
    assert downtime_by_stage(study)["downtime_min_per_year"].sum() == pytest.approx(minutes)
    nines = summary.numbers["availability_nines"].estimate
    assert nines == pytest.approx(-math.log10(minutes / MINUTES_PER_YEAR))
    released = summary.numbers["class_down_min_per_year"].estimate
    assert released == pytest.approx(tables.runs["class_down_s"].sum() / 60 / YEARS)


def test_an_old_study_has_the_headline_and_reports_missing_data(
    study: Path, tmp_path: Path
) -> None:
    """If this fails, older studies would not open, or would report class down as the headline
    downtime.
    """
    directory = copy_without_unserved_column(study, tmp_path / "old")
    old, new = sengu.open_study(directory), sengu.open_study(study)
    assert old.tables.runs["total_downtime_s"].equals(new.tables.runs["total_downtime_s"])
    incidents = old.tables.incidents
    assert incidents["total_downtime_s"].isna().equals(incidents["split_brain_s"] > 0)
    (summary,) = old.summary().designs
    by_cause = {name: part.estimate for name, part in summary.downtime_by_cause.items()}
    assert by_cause["split-brain"] > 0
    total = summary.numbers["downtime_min_per_year"].estimate
    assert sum(by_cause.values()) == pytest.approx(total)
    assert "earlier version" in old.check_slo(0.999)[0].text
    assert "earlier version" not in new.check_slo(0.999)[0].text
    with pytest.warns(UserWarning, match="earlier version"):
        old.exceeds("1min")
    listed = sengu.incidents(directory, sort="split-brain", limit=1)
    assert "at least" in render_text(listed.parts())
    assert json.dumps(listed.rows, allow_nan=False)
    assert not old.replay(listed.frame).difference


def test_split_brain_risk_counts_years_with_a_long_one(study: Path) -> None:
    """If this fails, the risk would count the 10 s of a returning master, or be 0 without an upper
    bound.
    """
    results = sengu.open_study(study)
    longest_s = results.tables.incidents.groupby("replication")["longest_split_s"].max()
    for threshold_s in (60, int(longest_s.median())):
        risk = sengu.resume(study, long_split_brain=f"{threshold_s}s").split_brain_risk
        assert risk.estimate == (longest_s > threshold_s).sum() / YEARS > 0
    printed = render_text(sengu.resume(study, long_split_brain="1d").parts())
    assert "split-brain risk (over 86,400 s)" in printed
    assert f"none seen (at most {100 * (1 - 0.025 ** (1 / YEARS)):.0f} %)" in printed
