"""`learn` reads the tables of an analyst: DataFrames, their CSV, process names and numbers."""

import pandas as pd
import pytest

import sengu
from sengu.experiments.commands.learn import yearly_counts
from sengu.experiments.commands.learn.causes import CauseClassifier, add_program_crashes
from sengu.experiments.commands.learn.outage_tables import ParseOptions, read_csv, read_frame
from tests.experiments.estimate.annual.small_cases import ALONE, fault, profile

LENGTHS_S = [4346.25, 100_000, None]
LOG = pd.DataFrame(
    {
        "start": pd.to_datetime(["2024-03-29 12:22", "2024-07-05 22:46", "2025-01-31 04:29"]),
        "duration": pd.to_timedelta(LENGTHS_S, unit="s"),
        "cause": ["host crash", "<b>gremlins", "host crash"],
        "host": ["db", None, "web"],
    }
)
VARIANTS = {
    "plain": LOG,
    "index": LOG.set_index("start"),
    "two levels": LOG.set_index(["cause", "start"]),
    "zone": LOG.assign(start=LOG["start"].dt.tz_localize("UTC").dt.tz_convert("Asia/Tokyo")),
    "end": LOG.assign(end=LOG["start"] + LOG["duration"]).drop(columns="duration"),
    "hours": LOG.assign(hours=LOG["duration"] / pd.Timedelta("1h")).drop(columns="duration"),
    "nullable": LOG.convert_dtypes().astype({"cause": "category"}),
}


@pytest.mark.parametrize("name", VARIANTS)
def test_a_data_frame_and_its_csv_give_the_same_outages(name) -> None:
    """An ordinary table of incidents would be refused or misread."""
    frame = VARIANTS[name]
    options = ParseOptions()
    for records in (read_frame(frame, options), read_csv(frame.to_csv(), "log.csv", options)):
        assert [outage.start for outage in records.outages] == [*LOG["start"]]
        assert [outage.lasted_s for outage in records.outages] == LENGTHS_S
        assert [outage.what for outage in records.outages] == [*LOG["cause"]]


def test_an_unnamed_index_of_dates_is_the_start() -> None:
    """A time series of incidents would have no start column."""
    records = read_frame(LOG.set_index("start").rename_axis(None), ParseOptions())
    assert [outage.start for outage in records.outages] == [*LOG["start"]]


def read_minutes(separator, *cells):
    rows = [f"2024-03-0{day}{separator}{cell}" for day, cell in enumerate(cells, start=1)]
    text = "\n".join([f"start{separator}minutes", *rows])
    return read_csv(text, "log.csv", ParseOptions()).outages[0].lasted_s / 60


@pytest.mark.parametrize(
    ("separator", "cells", "advice"),
    [
        (";", ["1.235", "8,5"], "write '1235' or '1,2350'"),
        (";", ["1.235", "8"], "write '1235'"),
        ("\t", ["12.345 s", "0,125 s"], "write '12345 s'"),
        (",", ["1.235", '"8,5"'], "write '1235'"),
        (";", ["1 235", "8,5"], "as in 1235min"),
        (";", ["1.235,5", "8,5"], "as in 1500.5min"),
    ],
)
def test_an_ambiguous_number_is_refused(separator, cells, advice) -> None:
    """An outage would be a thousand times too short, or sixty times after following the advice."""
    with pytest.raises(sengu.SpecError, match=advice):
        read_minutes(separator, *cells)


@pytest.mark.parametrize(
    ("separator", "cells"),
    [(",", ["1.235", "8"]), (";", ["1.235", "8.5"]), (";", ["1,2350"]), (";", ["1.235E+00"])],
)
def test_a_clear_decimal_is_read(separator, cells) -> None:
    """A table with three decimals would be refused, or the advised spelling would be."""
    assert read_minutes(separator, *cells) == pytest.approx(1.235)


@pytest.mark.parametrize(
    ("words", "cause"),
    [
        ("mysqld crash", "data-store-crash"),
        ("OOM killed mariadbd", "data-store-crash"),
        ("redis-server crashed", "data-store-crash"),
        ("valkey-server segfault", "data-store-crash"),
        ("postmaster on host db1 died", "data-store-crash"),
        ("redis-sentinel crashed", "sentinel-crash"),
        ("crash of haproxy", "haproxy-crash"),
        ("consul-template died", "consul-template-crash"),
        ("mysqlrouter crash", "mysql-router-crash"),
        ("mysqlfailover killed", "mysqlfailover-crash"),
        ("host db1 crashed, mysqld down", "host-crash"),
        ("mysqld down after host db1 failed", "host-crash"),
        ("kernel panic, mysqld down", "host-crash"),
        ("mysqld hung", "pause"),
        ("mysqld slow", None),
    ],
)
def test_process_names_are_recognised(words, cause) -> None:
    """Crashes of a server would be spread over all causes, or charged to its host."""
    faults = sengu.profile("evidence-2026").spec.faults
    assert CauseClassifier(faults, {}, add_program_crashes(faults)).classify(words) == cause


def test_a_program_without_a_published_rate_gets_a_fault() -> None:
    """Recorded crashes of ProxySQL would be missing from the profile."""
    learned = sengu.learn(LOG.assign(cause="proxysql crash"), count={"proxysql": 2})
    assert learned.spec.faults["proxysql-crash"].on == "proxysql"


def test_a_count_distributes_the_rows_without_a_known_cause() -> None:
    """One blank cell would stop `learn`, or its outage would be missing from the rates."""
    causes = ["host crash", "host crash", "host crash", "redis crash", "", None, "ticket 7", "?"]
    log = pd.DataFrame({"start": pd.date_range("2024-01-05", periods=8, freq="40D"), "minutes": 9})
    known = {"count": {"hosts": 5, "stores": 2}, "since": "2024-01-01", "until": "2024-12-31"}

    learned = sengu.learn(log.assign(cause=causes), **known)
    faults = learned.spec.faults.values()
    recorded = [fault.every.events for fault in faults if fault.source.startswith("your")]
    assert sorted(recorded) == [1.8, 5.2]  # three blanks, in the ratio 1 to 3
    assert len(learned.unclassified) == 4
    assert "3 outages without a stated cause" in learned.spec.description
    assert "1 outage without a recognised cause ('ticket 7') was left" in learned.spec.description

    with pytest.raises(sengu.SpecError, match="no outage has a known cause"):
        sengu.learn(log, **known)


def test_jupyter_shows_the_unclassified_rows(monkeypatch) -> None:
    """A notebook would hide that part of the table was not understood."""
    monkeypatch.setattr(yearly_counts, "YEARS", 2)
    base = profile(crash=fault("down", "hosts", "1y", "1h"))
    since = pd.Timestamp("2024-01-01")
    learned = sengu.learn(LOG, design=ALONE, profile=base, since=since, workers=1).named("ours")
    assert learned.unclassified["what"].tolist() == ["<b>gremlins"]

    html = learned._repr_html_()
    assert "2024-07-05 22:46" in html
    assert "&lt;b&gt;gremlins" in html
    assert "<b>gremlins" not in html
    assert "Use cause= to assign" in html
