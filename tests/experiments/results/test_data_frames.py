"""The tables as data frames: plain types, swept parameters, months and probabilities."""

import shutil
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from scipy import stats

import sengu
from sengu.experiments.commands.run.data_frames import add_swept_columns, convert_to_numpy_types
from sengu.experiments.estimate.analysis.periods import HARMS, count_periods, split_by_period
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.statistics.shares import share_of_periods
from sengu.sim.clock import YEAR_S
from tests.support.paths import STORED_STUDIES


def open_copy(name: str, directory: Path) -> sengu.Results:
    shutil.copytree(STORED_STUDIES / f"0.1.0a-{name}", directory / name)
    return sengu.open_study(directory / name)


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> sengu.Results:
    """Six years of two designs."""
    return open_copy("run-two-designs", tmp_path_factory.mktemp("frames"))


def test_numpy_and_scipy_accept_the_tables(results: sengu.Results) -> None:
    """If this fails, NumPy would raise TypeError on columns of nullable types."""
    for table in results.tables:
        kinds = {str(kind) for kind in table.dtypes}
        assert kinds <= {"int64", "float64", "str"}
    values = results.tables.runs[["class_down_s", "split_brain_s"]]
    assert np.cov(values.T).shape == (2, 2)
    assert np.isfinite(np.log(values.to_numpy() + 1)).all()
    factors = np.column_stack([np.ones(len(values)), values["split_brain_s"]])
    assert np.linalg.lstsq(factors, values["class_down_s"].to_numpy(), rcond=None)[0].shape == (2,)
    assert stats.linregress(values["split_brain_s"], values["class_down_s"]).rvalue <= 1


def test_a_failed_run_is_nan_not_zero() -> None:
    """If this fails, means would count a failed run as one without downtime."""
    table = pd.DataFrame({"pages": pd.array([1, None], dtype="Int64"), "n": [1, 2]})
    converted = convert_to_numpy_types(table)
    assert converted["pages"].dtype == "float64" and converted["pages"].isna().tolist() == [
        False,
        True,
    ]


def test_swept_parameters_have_columns(tmp_path: Path) -> None:
    """If this fails, users would have to parse the parameters out of the design names."""
    swept = open_copy("sweep-two-values", tmp_path)
    runs = swept.tables.runs.drop(columns="total_downtime_s")
    names = [
        name for name in runs.columns if name not in {column.name for column in TABLES["runs"]}
    ]
    assert names == [
        "down-after-milliseconds",
        "min-replicas-to-write",
        "down-after-milliseconds_s",
    ]
    assert all(runs[name].dtype in ("int64", "float64") for name in names)
    pivoted = runs.pivot_table(index=names[0], columns=names[1], values="class_down_s")
    assert pivoted.notna().all(axis=None)
    assert set(names) <= set(swept.summary().frame.columns)


def test_non_numeric_parameters_stay_text() -> None:
    """If this fails, booleans and host names would raise an error, or durations would be in
    nanoseconds.
    """
    values = {"a": {"wait": "5s", "reset": "yes"}, "b": {"wait": "1min", "reset": "no"}}
    designs = list(values)
    table = add_swept_columns(pd.DataFrame({"design": designs}), values)
    assert table["wait"].tolist() == [5.0, 60.0] and table["reset"].tolist() == ["yes", "no"]
    own = pd.DataFrame({"design": ["deck-redis", "wait=5s"]})
    assert add_swept_columns(own, {}).columns.tolist() == ["design"]


def test_months_add_up_to_the_year(results: sengu.Results) -> None:
    """If this fails, downtime would vanish between two months, or quiet months from the mean."""
    months = results.by("month")
    assert len(months) == 12 * len(results.tables.runs)
    assert months["class_down_s"].sum() == pytest.approx(results.tables.runs["class_down_s"].sum())
    assert set(results.tables.incidents["month"]) <= set(range(1, 13))


def test_an_outage_is_divided_among_its_months() -> None:
    """If this fails, one outage from spring to autumn would be a single bad month."""
    runs = pd.DataFrame({"design": ["d"], "profile": ["p"], "replication": [4], "status": ["ok"]})
    month_s = YEAR_S / 12
    row = {"design": "d", "profile": "p", "replication": 4}
    row |= {"start_s": 0.5 * month_s, "end_s": 3.0 * month_s, "writes_lost": 5.0}
    incidents = pd.DataFrame([{**row, "class_down_s": 2.5 * month_s, "split_brain_s": 0.0}])
    incidents["total_downtime_s"] = 3.0 * month_s
    months = split_by_period(runs.assign(horizon_s=YEAR_S), incidents, "month")
    assert months["class_down_s"][:4].tolist() == pytest.approx(
        [month_s / 2, month_s, month_s, 0.0]
    )
    assert months[list(HARMS)].sum().tolist() == pytest.approx([2.5 * month_s, 0, 5, 3 * month_s])


@pytest.mark.parametrize(
    ("days", "period", "number"),
    [(30, "month", 1), (365, "year", 1), (365.25, "month", 12), (45, "month", 1), (5, "week", 0)],
)
def test_a_run_has_whole_periods(days: float, period: str, number: int) -> None:
    """If this fails, a study of 30 days would be refused as too short for a month."""
    assert count_periods(days * 86_400, period) == number


@pytest.mark.filterwarnings("ignore:This study was saved by an earlier version")
def test_the_probability_of_a_bad_month_has_an_interval(results: sengu.Results) -> None:
    """If this fails, an SLO would be based on a bare share from six years."""
    probabilities = results.exceeds("30min", per="month")
    months = results.by("month")
    for row in probabilities.to_dict("records"):
        own = months[months["design"] == row["design"]]
        assert row["seen"] == (own["class_down_s"] > 1800).sum()
        assert row["periods"] == len(own) == 72
        assert 0 <= row["low"] <= row["chance"] <= row["high"] <= 1
    assert (results.exceeds("0s", per="year")["chance"] == 1).all()
    with pytest.raises(ValueError, match=r"per: expected one of .*; got 'moth'; did you mean"):
        results.exceeds("30min", per="moth")
    with pytest.raises(ValueError, match="amount: expected a number of writes"):
        results.exceeds("30min", metric="writes-lost")


@pytest.mark.parametrize("alike", [0.0, 0.15])
def test_the_interval_covers_the_probability(alike: float) -> None:
    """If this fails, correlated months would give too narrow an interval."""
    random, truth, covered, samples = np.random.default_rng(20261222), 0.1, 0, 600
    for _ in range(samples):
        # Some years have their own probability, with the same mean.
        chance = np.where(random.random(60) < alike, random.choice([0.0, 0.2], 60), truth)
        interval = share_of_periods(random.binomial(12, chance), 12)
        assert interval.low is not None and interval.high is not None
        covered += interval.low <= truth <= interval.high
    assert covered / samples > 0.93
