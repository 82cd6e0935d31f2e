"""Adjusted means of stored tables: each year is matched with its own control variates."""

from __future__ import annotations

import math
from io import StringIO
from pathlib import Path

import numpy as np
import pytest
from rich.console import Console

from sengu.experiments.commands.run.adjusted import build_adjusted_row, build_adjusted_table
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.tables import Tables, table_from_rows
from sengu.experiments.study.analysis.adjusted_means import AdjustedMean, adjusted_means
from tests.support.stored_tables import write_tables

YEAR_S = 365.25 * 86_400
YEARS = 60


def surprise(year: int) -> float:
    """Return a year's control variate, which has mean 0."""
    return (year * 7) % YEARS - (YEARS - 1) / 2


def run_row(design: str, year: int, minutes: float, **more: object) -> dict[str, object]:
    """Return a run with this much downtime."""
    row: dict[str, object] = {c.name: 0 for c in TABLES["runs"] if c.kind != "text"}
    row |= {"design": design, "profile": "cloud", "replication": year, "status": "ok"}
    row |= {"horizon_s": YEAR_S, "availability": 1.0, "writes_acked": 1.0}
    row |= {"unserved_s": 60 * minutes}
    return row | {"downtime_s": 60 * minutes, "good_s": YEAR_S - 60 * minutes} | more


def control_row(design: str, year: int, value: float) -> dict[str, object]:
    """Return the control variate of one run."""
    where = {"design": design, "profile": "cloud", "replication": year}
    return where | {"control": "every/cut", "value": value}


def failed(design: str, year: int) -> dict[str, object]:
    """Return a failed run, which has no measurements or variates."""
    where = {"design": design, "profile": "cloud", "replication": year}
    return where | {"status": "failed", "error": "run: ..."}


@pytest.fixture(scope="module")
def estimates(tmp_path_factory: pytest.TempPathFactory) -> list[AdjustedMean]:
    """The means of two designs with downtime 100 + 2 x and 130 + 2 x, and one failed run each."""
    runs, controls = [], []
    for year in range(YEARS):
        for design, level in (("a", 100.0), ("b", 130.0)):
            if (design, year) in (("a", 3), ("b", 44)):
                runs.append(failed(design, year))
                continue
            runs.append(run_row(design, year, level + 2 * surprise(year)))
            if surprise(year):
                controls.append(control_row(design, year, surprise(year)))
    runs.sort(key=lambda row: (str(row["design"]), int(str(row["replication"]))))
    controls.sort(key=lambda row: (str(row["design"]), int(str(row["replication"]))))
    rows = {name: [] for name in TABLES} | {"runs": runs, "controls": controls}
    directory: Path = tmp_path_factory.mktemp("adjustment")
    write_tables(directory, Tables(**{name: table_from_rows(name, rows[name]) for name in TABLES}))
    return adjusted_means(directory)


def downtime(estimates: list[AdjustedMean]) -> dict[tuple[str, str], AdjustedMean]:
    return {
        (mean.design, mean.against): mean
        for mean in estimates
        if mean.metric.column == "unserved_s"
    }


@pytest.mark.parametrize(("design", "level"), [("a", 100.0), ("b", 130.0)])
def test_each_year_is_corrected_with_its_own_variates(
    estimates: list[AdjustedMean], design: str, level: float
) -> None:
    """If this fails, after a failed run, later years would be corrected with their neighbours'
    variates.
    """
    mean = downtime(estimates)[design, ""]
    assert mean.plain.n == YEARS - 1
    assert mean.adjusted.estimate == pytest.approx(level)
    assert mean.plain.estimate != pytest.approx(level, abs=0.1)


def test_a_difference_uses_the_years_that_both_finished(
    estimates: list[AdjustedMean],
) -> None:
    """If this fails, years of one design would be compared with other years of the other."""
    by_pair = downtime(estimates)
    mean = by_pair["b", "a"]
    assert mean.plain.n == YEARS - 2
    assert mean.plain.estimate == pytest.approx(30.0)
    assert set(by_pair) == {("a", ""), ("b", ""), ("b", "a")}


def test_a_fully_explained_mean_is_exact(estimates: list[AdjustedMean]) -> None:
    """If this fails, the table would show a gain of 3.4e+30, which is a ratio of rounding
    errors.
    """
    assert {mean.factor for mean in downtime(estimates).values()} == {math.inf, None}
    assert [build_adjusted_row(mean)["variance_factor"] for mean in estimates] == [None] * 3
    console = Console(width=100, file=StringIO())
    console.print(build_adjusted_table(estimates[:1]))
    assert "exact" in console.file.getvalue()  # type: ignore[attr-defined]


def test_metrics_that_are_always_zero_are_omitted(estimates: list[AdjustedMean]) -> None:
    """If this fails, a table full of zeros would hide the numbers."""
    assert all(mean.metric.column == "unserved_s" for mean in estimates)


def test_an_adjustment_that_adds_variance_is_dropped(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a weight fitted to one extreme year would make the mean worse."""
    from sengu.experiments.study.analysis import adjusted_means as means

    runs = [run_row("a", year, 1.0 + year % 3) for year in range(YEARS)]
    rows = {name: [] for name in TABLES} | {"runs": runs}
    write_tables(tmp_path, Tables(**{name: table_from_rows(name, rows[name]) for name in TABLES}))
    monkeypatch.setattr(means, "adjusted", lambda values, _: values * np.linspace(-9, 9, YEARS))
    mean = downtime(adjusted_means(tmp_path))["a", ""]
    assert mean.factor == 1.0
    assert mean.adjusted.estimate == mean.plain.estimate == pytest.approx(2.0)
