"""The tables of a study and the summaries computed from them."""

import io
import json
import re
from pathlib import Path

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from pyarrow import compute as pc
from rich.console import Console

from sengu.experiments.commands.run.headline import headline
from sengu.experiments.display.rendering import render_text
from sengu.experiments.results.estimates import downtime_min
from sengu.experiments.results.outages import Outages
from sengu.experiments.results.parquet import read_tables, to_arrow
from sengu.experiments.results.sample import Sample, read_sample
from sengu.experiments.results.schema import TABLES, ResultsError, incident_id
from sengu.experiments.results.summary import summarise_sample
from sengu.experiments.results.tables import Tables, conform, table_from_rows
from sengu.experiments.text.estimates.estimate_json import point_to_json
from sengu.experiments.text.estimates.summary_table import render_summary
from sengu.experiments.text.estimates.year_table import read_summary, year_table
from tests.support.paths import ROOT
from tests.support.stored_tables import summarise, write_tables

YEAR_S = 365.25 * 86_400


def run_row(
    design: str, replication: int, down_s: float = 0.0, **more: object
) -> dict[str, object]:
    """Return a finished one-year run with the given downtime."""
    row: dict[str, object] = {c.name: 0 for c in TABLES["runs"] if c.kind != "text"}
    row |= {"design": design, "profile": "cloud", "replication": replication, "status": "ok"}
    row |= {
        "horizon_s": YEAR_S,
        "request_success_share": 1 - down_s / YEAR_S,
        "class_down_s": down_s,
    }
    row |= {"good_s": YEAR_S - down_s, "writes_acked": 1e6, "total_downtime_s": down_s}
    return row | more


def incident_row(design: str, replication: int, down_s: float) -> dict[str, object]:
    """Return an incident with the given downtime."""
    row: dict[str, object] = {c.name: 0 for c in TABLES["incidents"]}
    row |= {"design": design, "profile": "cloud", "replication": replication}
    row |= {"id": incident_id(design, "cloud", replication, 0), "class_down_s": down_s}
    return row | {"cause": "crash", "target": "a01", "total_downtime_s": down_s}


def cause_row(design: str, replication: int, cause: str, down_s: float) -> dict[str, object]:
    """Return a row that attributes downtime to a cause."""
    place = {"design": design, "profile": "cloud", "replication": replication, "cause": cause}
    return place | {
        "class_down_s": down_s,
        "total_downtime_s": down_s,
        "split_brain_s": 0.0,
        "incidents": 1,
    }


def study() -> Tables:
    """Design `calm` never fails in 40 years; `weak` is down every year, mostly due to `power`."""
    runs, incidents, causes = [], [], []
    for replication in range(40):
        down_s = 60.0 * (1 + replication)
        runs += [run_row("weak", replication, down_s, failovers_true=2, split_brains=0)]
        runs += [run_row("calm", replication)]
        incidents += [incident_row("weak", replication, down_s)]
        causes += [cause_row("weak", replication, "crash", 60.0)]
        if replication:
            causes += [cause_row("weak", replication, "power", down_s - 60.0)]
    return Tables(
        table_from_rows("runs", runs),
        table_from_rows("incidents", incidents),
        table_from_rows("causes", causes),
        table_from_rows("loads", []),
        table_from_rows("stages", []),
        table_from_rows("controls", []),
        table_from_rows("stores", []),
    )


def printed(width: int, *designs: str) -> str:
    """Return the summary table as printed at this terminal width."""
    tables = study()
    if designs:
        weak = tables.runs[tables.runs["design"] == "weak"]
        tables = tables._replace(runs=pd.concat([weak.assign(design=d) for d in designs]))
    out = io.StringIO()
    Console(file=out, width=width).print(render_summary(summarise(tables)))
    return out.getvalue()


def test_every_column_is_described() -> None:
    """If this fails, some columns would be undocumented."""
    for columns in TABLES.values():
        assert len({column.name for column in columns}) == len(columns)
        for column in columns:
            assert column.description
            assert column.unit or column.kind == "text" or column.name == "replication"
            assert not column.name.endswith("_s") or column.unit.rpartition("/")[2] == "s"


def test_tables_round_trip(tmp_path: Path) -> None:
    """If this fails, analysis of a stored study would differ from that of the study itself."""
    written = study()
    write_tables(tmp_path / "new", written)
    for before, after in zip(written, read_tables(tmp_path / "new"), strict=True):
        pd.testing.assert_frame_equal(before, after)
    names = sorted(path.name for path in (tmp_path / "new").iterdir())
    assert names == sorted(f"{name}.parquet" for name in TABLES)


def test_nanoseconds_are_stored_exactly(tmp_path: Path) -> None:
    """If this fails, the stages of a long outage would not add up to its downtime."""
    ns = 2**54 + 1
    place = {"design": "weak", "profile": "cloud", "replication": 0, "incident": 0}
    rows = [{**place, "stage": "repair", "class_down_ns": ns, "class_down_s": ns / 1e9}]
    tables = study()._replace(stages=table_from_rows("stages", rows))
    write_tables(tmp_path, tables)
    assert list(read_tables(tmp_path).stages["class_down_ns"]) == [ns]


def test_a_study_without_incidents_can_be_written(tmp_path: Path) -> None:
    """If this fails, writing the study of a design that never failed would crash."""
    runs = table_from_rows("runs", [run_row("calm", 0)])
    nothing = (table_from_rows(name, []) for name in list(TABLES)[1:])
    write_tables(tmp_path, Tables(runs, *nothing))
    assert len(read_tables(tmp_path).incidents) == 0


def test_a_failed_run_is_a_row_without_measurements(tmp_path: Path) -> None:
    """If this fails, one crash would lose the study, or be counted as a NaN or a zero."""
    failed = {"design": "weak", "profile": "cloud", "replication": 40, "status": "failed"}
    failed |= {"error": "run: ZeroDivisionError"}
    tables = study()
    runs = conform("runs", pd.concat([tables.runs, table_from_rows("runs", [failed])]))
    write_tables(tmp_path, tables._replace(runs=runs))
    back = read_tables(tmp_path).runs
    assert back["class_down_s"].iloc[-1] is pd.NA
    assert back["error"].iloc[-1] == "run: ZeroDivisionError"
    summary = summarise(read_tables(tmp_path))[0]
    assert (summary.runs, summary.failed) == (40, 1)
    lost = summarise(tables._replace(runs=back[back["status"] == "failed"]))[0]
    assert (lost.runs, lost.failed, lost.numbers) == (0, 1, {})


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"good_s": 5.0}, "weak/cloud/0 add up to"),
        ({"class_down_s": None}, "class_down_s is missing in weak/cloud/0"),
        ({"status": "maybe"}, "status must be ok or failed"),
        ({"pages": "many"}, "pages is not integer"),
        ({"pages": 1.5}, "pages is not integer"),
        ({"nonsense": 1}, "unknown columns nonsense"),
    ],
)
def test_an_invalid_run_is_rejected(change: dict[str, object], message: str) -> None:
    """If this fails, a bug in the meters would reach the report as a number."""
    with pytest.raises(ResultsError, match=message):
        table_from_rows("runs", [run_row("weak", 0) | change])


def test_a_directory_without_a_study_is_reported(tmp_path: Path) -> None:
    """If this fails, a mistyped path would end in a traceback of the Parquet library."""
    with pytest.raises(ResultsError, match=r"lacks runs\.parquet, .*a study directory"):
        read_tables(tmp_path)


def test_the_summary_matches_the_tables() -> None:
    """If this fails, the report would not say what was simulated."""
    weak, calm = summarise(study())
    assert (weak.design, weak.runs, weak.outages, weak.period) == ("weak", 40, 40, "year")
    down = weak.numbers["class_down_min_per_year"]
    assert down.estimate == pytest.approx(20.5)
    assert down.low is not None and down.low < 20.5 < (down.high or 0)
    assert not down.thin
    assert weak.numbers["request_success_share"].estimate == pytest.approx(1 - 20.5 / 525_960)
    assert weak.numbers["availability_nines"].estimate == pytest.approx(4.409, abs=1e-3)
    assert weak.numbers["failovers_true_per_year"].estimate == pytest.approx(2.0)
    assert weak.numbers["downtime_min_p50"].estimate == pytest.approx(20.0)
    by_cause = {cause: i.estimate for cause, i in weak.class_down_by_cause.items()}
    assert list(by_cause) == ["power", "crash"]
    assert by_cause["power"] + by_cause["crash"] == pytest.approx(20.5)
    assert sum(i.estimate for i in weak.seconds_by_class.values()) == pytest.approx(YEAR_S)
    assert list(weak.seconds_by_class)[-1] == "split-brain"
    assert calm.design == "calm"


def test_half_a_year_is_scaled_and_called_a_run() -> None:
    """If this fails, runs of another length would be reported as if they were years."""
    half = {"horizon_s": YEAR_S / 2, "good_s": YEAR_S / 2 - 60.0}
    rows = [run_row("weak", k, 60.0, pages=k % 2) | half for k in range(10)]
    nothing = (table_from_rows(name, []) for name in list(TABLES)[1:])
    summary = summarise(Tables(table_from_rows("runs", rows), *nothing))[0]
    assert summary.period == "run"
    assert summary.numbers["class_down_min_per_year"].estimate == pytest.approx(2.0)
    assert summary.numbers["pages_per_year"].estimate == pytest.approx(1.0)


def test_a_design_that_never_failed_has_an_interval() -> None:
    """If this fails, forty uneventful years would give an availability of 1.0 to 1.0."""
    calm = summarise(study())[1]
    assert calm.numbers["request_success_share"].estimate == 1.0
    assert calm.numbers["request_success_share"].low == pytest.approx(0.05 ** (1 / 40))
    assert "none seen (at most " in str(calm.numbers["class_down_min_per_year"])
    assert 0 < (calm.numbers["p_split_brain"].high or 0) < 0.1
    assert 0 < (calm.numbers["failovers_false_per_year"].high or 0) < 0.1


def test_the_manual_quotes_the_printed_forms() -> None:
    """If this fails, users could not look up the table's wording in the manual."""
    page = (ROOT / "docs/reference/statistics.md").read_text()
    quoted = {_without_numbers(words) for words in re.findall(r"`([^`\n]+)`", page)}
    printed = [*column.cells for column in render_summary(summarise(study())).columns]
    forms = {_without_numbers(str(cell)) for cell in printed if "seen" in str(cell)}
    assert len(forms) >= 2 and forms <= quoted


def _without_numbers(cell: str) -> str:
    return re.sub(r"[0-9][0-9.,]*", "N", cell.replace("\\[", "["))


def few_outages(spare_s: float) -> Tables:
    """Return fifty years with three outages in two of them, each with `spare_s` unprotected."""
    runs = []
    for replication in range(50):
        down_s = {3: 90.0, 7: 30.0}.get(replication, 0.0)
        good_s = YEAR_S - down_s - spare_s
        row = run_row("rare", replication, down_s, good_s=good_s, unprotected_s=spare_s)
        runs += [row]
    incidents = [incident_row("rare", k, down_s) for k, down_s in ((3, 60.0), (3, 30.0), (7, 30.0))]
    incidents += [incident_row("rare", 9, 0.0)]
    return Tables(
        table_from_rows("runs", runs),
        table_from_rows("incidents", incidents),
        table_from_rows("causes", []),
        table_from_rows("loads", []),
        table_from_rows("stages", []),
        table_from_rows("controls", []),
        table_from_rows("stores", []),
    )


def test_a_small_sample_allows_for_a_failover_that_fails() -> None:
    """If this fails, ten years of short failovers would give a narrow interval far below the true
    mean.
    """
    draw, years, repair_s, p_fails = np.random.default_rng(3), 10, 4 * 3600.0, 0.02
    true_min = 6 * (30 + p_fails * (repair_s - 30)) / 60
    covered = 0
    for _ in range(40):
        down_s = np.where(draw.random((years, 6)) < p_fails, repair_s, 30.0)
        runs = [run_row("a", year, outages.sum()) for year, outages in enumerate(down_s)]
        incidents = [
            incident_row("a", year, outage_s) | {"duration_s": repair_s}
            for (year, _), outage_s in np.ndenumerate(down_s)
        ]
        sample = read_sample([pa.Table.from_pylist(runs)], [pa.Table.from_pylist(incidents)])
        interval = downtime_min(sample)
        covered += (interval.low or 0.0) <= true_min <= (interval.high or 0.0)
    # Without the allowance, the 30 % of the samples that have no long outage all miss.
    assert covered >= 38


def accumulate_outages(runs: pd.DataFrame, incidents: pd.DataFrame) -> Outages:
    """Accumulate the incidents of the runs."""
    outages = Outages(runs["replication"].to_numpy(dtype=np.int64))
    columns = {
        c: incidents[c].to_numpy(dtype=float)
        for c in ("class_down_s", "split_brain_s", "total_downtime_s")
    }
    outages.add(incidents["replication"].to_numpy(dtype=np.int64), columns)
    return outages


def test_a_mean_is_split_into_individual_outages() -> None:
    """If this fails, two outages in one year would count as one of their combined length."""
    tables = few_outages(0.0)
    outages = accumulate_outages(tables.runs, tables.incidents)
    seconds = tables.runs["class_down_s"].to_numpy(dtype=float)
    # Parts of 30, 30 and 60 s; the squares are relative to that of the longest.
    assert outages.parts(seconds, "class_down_s") == pytest.approx((3, 120.0, 60.0, 1.5))
    assert outages.parts(seconds / 3, "class_down_s") == pytest.approx((3, 40.0, 20.0, 1.5))
    # Without incidents, each year is a single part.
    assert outages.parts(seconds, "split_brain_s") == pytest.approx((2, 120.0, 90.0, 1 + 1 / 9))
    assert outages.parts(0 * seconds, "class_down_s") == (0, 0.0, 0.0, 0.0)
    assert outages.count == 3
    assert accumulate_outages(tables.runs.iloc[::-1].iloc[:46], tables.incidents).count == 1


@pytest.mark.parametrize("size", [1, 3, 7])
def test_a_summary_does_not_depend_on_the_batch_size(size: int) -> None:
    """If this fails, a summary from files would differ from one from tables in memory."""
    lengths = [0.1 * k**3 + 1e-7 for k in range(9)]
    incidents = [incident_row("d", k // 3, down_s) for k, down_s in enumerate(lengths)]
    runs = [run_row("d", k, sum(lengths[3 * k : 3 * k + 3])) for k in range(3)]
    causes = [cause_row("d", k // 2, "crash", 0.1 * k) for k in range(6)]
    rows = {"runs": runs, "incidents": incidents, "causes": causes}
    unbatched = {name: to_arrow(name, table_from_rows(name, of)) for name, of in rows.items()}
    pieces = [
        [table.slice(first, size) for first in range(0, table.num_rows, size)]
        for table in unbatched.values()
    ]
    expected = summarise_sample(
        "d", "cloud", read_sample(*([table] for table in unbatched.values()))
    )
    assert summarise_sample("d", "cloud", read_sample(*pieces)) == expected
    by_run = [
        read_sample(
            *([t.filter(pc.equal(t["replication"], k))] for t in unbatched.values()),
        )
        for k in range(3)
    ]
    assert summarise_sample("d", "cloud", Sample.concatenate(by_run)) == expected


def test_a_mean_of_few_outages_is_marked_rough() -> None:
    """If this fails, three outages in fifty years would be quoted as a certain `2.4 s a year`."""
    [rare] = summarise(few_outages(0.0))
    interval = rare.numbers["class_down_min_per_year"]
    assert (interval.events, interval.thin, interval.estimate) == (3, True, pytest.approx(0.04))
    assert "Fay-Feuer" in interval.method
    out = io.StringIO()
    Console(file=out, width=100).print(render_summary([rare]))
    [line] = [line for line in out.getvalue().splitlines() if "downtime a year  " in line]
    assert "2.4 s (rough, " in line
    assert "fewer than 30 events" in out.getvalue()
    assert point_to_json(rare, {}, [])["metrics"]["downtime_min_per_year"]["rough"]


def test_rare_outages_are_bounded_by_the_repair_time() -> None:
    """If this fails, a design that hardly failed would be bounded by seconds, though its repairs
    take hours.
    """
    [short], [long] = summarise(few_outages(0.0)), summarise(few_outages(36_000.0))
    bounds = [s.numbers["class_down_min_per_year"].high or 0.0 for s in (short, long)]
    assert bounds[1] > 5 * bounds[0]
    never = long.numbers["split_brain_s_per_year"]
    assert never.high == pytest.approx(3.689 / 50 * 36_090, rel=1e-3)
    assert (short.numbers["split_brain_s_per_year"].high or 0) < 10
    out = io.StringIO()
    Console(file=out, width=100).print(render_summary([long]))
    assert "nothing lasts longer than the longest" in out.getvalue()
    assert all(len(line) <= 100 for line in out.getvalue().splitlines())


def test_the_bound_of_a_part_does_not_exceed_the_total() -> None:
    """If this fails, one long outage of a cause would be "at most" more than all
    downtime together.
    """
    tables = study()
    rare = tables.causes[tables.causes["replication"] == 39].query("cause == 'power'")
    weak, _ = summarise(tables._replace(causes=rare))
    part = weak.class_down_by_cause["power"]
    assert part.high == weak.numbers["class_down_min_per_year"].high
    assert part.method.endswith("at most the whole")


def test_the_table_fits_a_hundred_columns() -> None:
    """If this fails, the table would wrap illegibly on a terminal, or hide designs."""
    two = printed(100)
    assert all(len(line) <= 100 for line in two.splitlines())
    for expected in ("weak", "calm", "99.996", "20 min (", "p95 year", "power", "split-brain"):
        assert expected in two
    four = printed(100, "d1", "d2", "d3", "d4")
    assert all(f"d{k}, cloud" in four for k in (1, 2, 3, 4))


def test_json_has_no_infinity_and_no_nan() -> None:
    """If this fails, other programs would reject the output."""
    text = json.dumps([point_to_json(each, {}, []) for each in summarise(study())], allow_nan=False)
    weak, calm = json.loads(text)
    assert weak["metrics"]["class_down_min_per_year"]["estimate"] == pytest.approx(20.5)
    assert calm["metrics"]["availability_nines"]["estimate"] is None
    assert calm["metrics"]["availability_nines"]["low"] > 1


def test_the_headline_omits_uninformative_rows() -> None:
    """If this fails, the main cause would be repeated, or a stateless design list split brain."""
    weak = summarise(study())[0]
    full = render_text([*headline([weak])]).lower()
    assert [full.count(row) for row in ("comes from", "split-brain risk", "\n  lost writes")] == [
        1
    ] * 3
    short = render_text([year_table("p", {"weak": read_summary(weak, has_stores=False)})])
    assert "downtime" in short
    assert not any(row in short for row in ("split brain", "lost writes"))
