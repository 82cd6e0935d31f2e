"""The late effects of a fault count towards that fault, while the stored rows stay as they are."""

from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.results import aftermath, parquet
from sengu.experiments.results.aftermath import MAX_QUIET_S, read_attributed_incidents
from sengu.experiments.results.schema import AFTERMATH, TABLES
from sengu.experiments.results.tables import Tables, table_from_rows
from sengu.experiments.text.estimates.annual_table import remark_on_year
from sengu.sim.clock import YEAR_S
from tests.support.stored_tables import summarise, write_tables

PAIR = """
hosts: {db1: east, db2: west, ops: west, web1: east}
mysql: {db: {master: db1, slaves: [db2], gtid-mode: yes}}
mysqlfailover: {monitor: {of: db, host: ops}}
applications: {web: {instances: [web1], stores: [db]}}
"""
NO_PEOPLE = "faults:\n  crash: {fault: down, on: hosts, mtbf: 2y, mttr: 1h}\n"

Incident = tuple[int, str, float, float]
"""A run, a cause, and the start and end of a split brain."""


def make_row(table: str, **values: object) -> dict[str, object]:
    blank = {column.name: "" if column.kind == "text" else 0 for column in TABLES[table]}
    return blank | {"design": "d", "profile": "p"} | values


def make_tables(incidents: list[Incident], service_years: tuple[int, ...] = (1, 2)) -> Tables:
    """Return a study in which each incident is a split brain of one store, with users unserved."""
    rows: dict[str, list[dict[str, object]]] = {name: [] for name in TABLES}
    for run, service_year in enumerate(service_years):
        own = [incident[1:] for incident in incidents if incident[0] == run]
        seconds: dict[str, float] = {}
        for number, (cause, start_s, end_s) in enumerate(own):
            seconds[cause] = seconds.get(cause, 0.0) + end_s - start_s
            key = {"replication": run, "incident": number, "cause": cause, "target": cause.upper()}
            harm = dict.fromkeys(("split_brain_s", "total_downtime_s"), end_s - start_s)
            rows["incidents"].append(
                make_row("incidents", **key, **harm, start_s=start_s, end_s=end_s)
            )
        for cause, split_s in (seconds or {"": 0.0}).items():
            key = {"replication": run, "cause": cause, "split_brain_s": split_s}
            rows["causes"].append(make_row("causes", **key, total_downtime_s=split_s))
            rows["stores"].append(make_row("stores", **key, store="db"))

        total_s = sum(seconds.values())
        harm = dict.fromkeys(
            ("split_brain_s", "total_downtime_s", "split_brain_downtime_s"), total_s
        )
        key = {"replication": run, "status": "ok", "service_year": service_year}
        rows["runs"].append(
            make_row("runs", **key, **harm, horizon_s=YEAR_S, good_s=YEAR_S - total_s)
        )
    return Tables(**{name: table_from_rows(name, rows[name]) for name in TABLES})


LATE_S = 2 * MAX_QUIET_S
NEW_YEAR: list[Incident] = [(0, "a", 0, 10), (0, AFTERMATH, 130, YEAR_S), (1, AFTERMATH, 0, 50)]


@pytest.mark.parametrize("rows_per_group", [1, 2, 100])
@pytest.mark.parametrize(
    ("incidents", "service_years", "causes"),
    [
        ([(0, "a", 0, 10), (0, "b", 20, 30), (0, AFTERMATH, 150, 160)], (1,), "a b b"),
        ([(0, AFTERMATH, 5, 6), (0, "a", 20, 30)], (1,), "aftermath a"),
        ([(0, "a", 0, 10), (0, AFTERMATH, LATE_S, LATE_S + 1)], (1,), "a aftermath"),
        (NEW_YEAR, (1, 2), "a a a"),
        (NEW_YEAR, (1, 1), "a a aftermath"),
    ],
    ids=["last fault", "no fault yet", "long ago", "next year", "another life"],
)
def test_a_late_effect_has_the_cause_of_its_fault(
    incidents: list[Incident],
    service_years: tuple[int, ...],
    causes: str,
    rows_per_group: int,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """If this fails, harm would be blamed on an unrelated fault, or on none."""
    monkeypatch.setattr(parquet, "ROWS_PER_GROUP", rows_per_group)
    write_tables(tmp_path, make_tables(incidents, service_years))

    rows = read_attributed_incidents(tmp_path, ["cause", "target"])

    assert [*rows["cause"]] == causes.split()
    assert [*rows["target"]] == causes.upper().split()


def test_periodic_harm_is_not_blamed_on_one_old_fault(tmp_path: Path) -> None:
    """If this fails, a daily job's outages would all count towards the first fault of a life."""
    starts_s = [MAX_QUIET_S * 0.6 * day for day in (1, 2, 3)]
    periodic = [(0, AFTERMATH, start_s, start_s + 1) for start_s in starts_s]
    write_tables(tmp_path, make_tables([(0, "a", 0, 10), *periodic]))

    causes = read_attributed_incidents(tmp_path, ["cause"])["cause"]

    assert [*causes] == ["a", "a", AFTERMATH, AFTERMATH]


def test_the_sums_of_a_run_are_divided_among_the_origins() -> None:
    """If this fails, the downtime would have other causes than the split brain."""
    incidents: list[Incident] = [
        *((0, "a", 0, 1), (0, AFTERMATH, 100, 159)),
        *((0, "b", 1000, 1000), (0, AFTERMATH, 1100, 1220)),
        (0, AFTERMATH, LATE_S, LATE_S + 30),
    ]
    (summary,) = summarise(make_tables(incidents, (1,)))

    for parts, scale in (
        (summary.by_origin("split_brain_s_per_year"), 1),
        (summary.by_origin("downtime_min_per_year"), 60),
    ):
        seconds = {cause: scale * part.estimate for cause, part in parts.items()}
        assert seconds == pytest.approx({"a": 60, "b": 120, AFTERMATH: 30})


@pytest.fixture(name="files")
def _files(tmp_path: Path) -> tuple[Path, Path]:
    (tmp_path / "pair.yaml").write_text(PAIR)
    (tmp_path / "no-people.yaml").write_text(NO_PEOPLE)
    return tmp_path / "pair.yaml", tmp_path / "no-people.yaml"


def test_a_restarted_master_splits_because_of_its_crash(files: tuple[Path, Path]) -> None:
    """If this fails, the sources would omit MySQL's split brain, or studies could not resume."""
    results = sengu.run(*files, years=100, workers=1)
    (summary,) = results.summary().designs

    for metric in ("split_brain_s_per_year", "writes_lost_per_year"):
        parts = summary.by_origin(metric)
        assert parts["crash"].estimate == pytest.approx(summary.numbers[metric].estimate)
        assert parts["crash"].estimate > 0
        assert summary.by_cause(metric)[AFTERMATH].estimate > 0, "released keys keep their values"

        by_cause = results.breakdown("cause").set_index("cause")[metric]
        assert by_cause["crash"] == pytest.approx(by_cause.sum())
        assert by_cause["crash"] == pytest.approx(parts["crash"].estimate)

    stored = results.tables.incidents.groupby("cause")["split_brain_s"].sum()
    assert stored[AFTERMATH] > stored["crash"] == 0


def test_the_findings_include_a_late_split_brain(
    files: tuple[Path, Path], capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the findings would omit 96 days of split brain a year."""
    assert main([*map(str, files), "--no-fixes", "--workers", "1"]) == 0

    findings = " ".join(capsys.readouterr().out.split()).partition(" A ")[2]

    assert findings.startswith("Two masters (100 % of the split-brain risk)")
    assert "The findings do not cover most of the lost writes" not in findings
    assert "nothing fences the old master" in findings


def test_harm_without_a_fault_is_still_shown(
    files: tuple[Path, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, harm that no trial can reproduce would vanish from the first screen."""
    design, profile = sengu.design(files[0]).spec, sengu.profile(files[1]).spec
    explained = " ".join(remark_on_year(estimate_year(design, profile), brief=True))
    monkeypatch.setattr(aftermath, "MAX_QUIET_S", 1.0)

    unexplained = " ".join(remark_on_year(estimate_year(design, profile), brief=True))

    assert "No recent fault" not in explained
    assert "100 % of the split brain and 100 % of the lost writes, so the findings" in unexplained
