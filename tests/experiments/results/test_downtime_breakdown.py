"""Annual downtime by cause and by stage, read from stored tables."""

from pathlib import Path

import pandas as pd
import pytest

from sengu.experiments.results.downtime_breakdown import downtime_by_cause, downtime_by_stage
from sengu.experiments.results.schema import TABLES, ResultsError
from sengu.experiments.results.tables import Tables, table_from_rows
from tests.support.stored_tables import write_tables

YEAR_S = 365.25 * 86_400


def run_row(design: str, replication: int) -> dict[str, object]:
    row: dict[str, object] = {c.name: 0 for c in TABLES["runs"] if c.kind != "text"}
    row |= {"design": design, "profile": "cloud", "replication": replication, "status": "ok"}
    return row | {"horizon_s": YEAR_S, "good_s": YEAR_S}


def part_row(design: str, table: str, part: str, down_s: float) -> dict[str, object]:
    row: dict[str, object] = {c.name: 0 for c in TABLES[table] if c.kind != "text"}
    row |= {"design": design, "profile": "cloud", "class_down_s": down_s}
    row |= {"total_downtime_s": down_s} if "total_downtime_s" in row else {}
    return row | {{"stages": "stage"}.get(table, "cause"): part}


@pytest.fixture
def study(tmp_path: Path) -> Path:
    """Return a stored study with two years of design `a` and four of design `b`."""
    rows: dict[str, list[dict[str, object]]] = {name: [] for name in TABLES}
    rows["runs"] = [run_row("a", k) for k in range(2)] + [run_row("b", k) for k in range(4)]
    rows["causes"] = [
        part_row("a", "causes", "crash", 120.0),
        part_row("b", "causes", "crash", 60.0),
        part_row("b", "causes", "cut", 120.0),
    ]
    rows["incidents"] = [
        part_row("a", "incidents", "crash", 100.0),
        part_row("a", "incidents", "crash", 20.0),
        part_row("a", "incidents", "crash", 0.0),
        part_row("b", "incidents", "crash", 60.0),
        part_row("b", "incidents", "cut", 120.0),
    ]
    rows["stages"] = [
        part_row("b", "stages", "repair", 60.0),
        part_row("b", "stages", "detect", 60.0),
        part_row("b", "stages", "detect", 60.0),
    ]
    write_tables(tmp_path, Tables(*(table_from_rows(name, of) for name, of in rows.items())))
    return tmp_path


def as_tuples(table: pd.DataFrame) -> list[tuple[object, ...]]:
    columns = ["design", "profile", table.columns[2], "downtime_min_per_year", "is_largest"]
    return list(table[columns].itertuples(index=False, name=None))


def test_causes_are_scaled_by_the_years_of_their_design(study: Path) -> None:
    """If this fails, a design would look worse just because it has more runs."""
    assert as_tuples(downtime_by_cause(study)) == [
        ("a", "cloud", "crash", pytest.approx(1.0), True),
        ("b", "cloud", "cut", pytest.approx(0.5), False),
        ("b", "cloud", "crash", pytest.approx(0.25), False),
    ]


def test_stages_are_in_outage_order(study: Path) -> None:
    """If this fails, stages would be listed in the order of their rows, such as repair before
    detection.
    """
    assert as_tuples(downtime_by_stage(study)) == [
        ("b", "cloud", "detect", pytest.approx(0.5), False),
        ("b", "cloud", "repair", pytest.approx(0.25), False),
    ]


def test_a_study_without_stages_is_reported(study: Path) -> None:
    """If this fails, a study from an older version would end in a traceback."""
    (study / "stages.parquet").unlink()
    with pytest.raises(ResultsError, match=r"stages\.parquet: table not found"):
        downtime_by_stage(study)
