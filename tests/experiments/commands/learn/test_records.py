"""Outage records in real formats: each export, in several variants, gives the same outages."""

import json
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.learn.columns import detect_roles
from sengu.experiments.commands.learn.dates import read_date, read_length
from sengu.experiments.commands.learn.outage_tables import ParseOptions
from sengu.experiments.commands.learn.record_files import read_records
from sengu.experiments.spec.errors import SpecError

# Column names as in PagerDuty, Statuspage's API and hand-written lists.
PAGER = {
    "as exported": """\
id,description,service_name,created_on,resolved_on,seconds_to_resolve
Q1,host db1 crashed,shop,2025-03-19T09:15:00Z,2025-03-19T09:20:00Z,300
Q2,network between zones,shop,2026-02-03T05:05:00Z,2026-02-03T05:27:00Z,1320
""",
    "another time zone": """\
Description;Service;Created At;Resolved At
host db1 crashed;shop;2025-03-19 10:15:00 +0100;2025-03-19 10:20:00 +0100
network between zones;shop;2026-02-03 06:05:00 +0100;2026-02-03 06:27:00 +0100
""",
    "lengths only": """\
CreatedAt\tMessage\tTime to resolve (min)
19 Mar 2025 09:15\thost db1 crashed\t5
03 Feb 2026 05:05\tnetwork between zones\t22
""",
}
STATUS_PAGE = {
    "its API": json.dumps(
        {
            "page": {"name": "Shop"},
            "incidents": [
                {
                    "name": "host db1 crashed",
                    "created_at": "2025-03-19T09:15:00.000Z",
                    "resolved_at": "2025-03-19T09:20:00.000Z",
                },
                {
                    "name": "network between zones",
                    "created_at": "2026-02-03T05:05:00.000Z",
                    "resolved_at": "2026-02-03T05:27:00.000Z",
                },
            ],
        }
    ),
    "its page, copied": """\
Incident|Started|Resolved
host db1 crashed|Mar 19, 2025 - 09:15 UTC|Mar 19, 2025 - 09:20 UTC
network between zones|Feb 3, 2026 - 05:05 UTC|Feb 3, 2026 - 05:27 UTC
""",
    "a wiki": """\
| Incident | Date | Time | How long |
|---|---|---|---|
| host db1 crashed | March 19, 2025 | 09:15 UTC | 5 min |
| network between zones | February 3, 2026 | 00:05 -0500 | 22 min |
""",
    "changes only": """\
Status,DateTime,Message
Up,03/02/2026 05:27:00,200 OK
Down,03/02/2026 05:05:00,network between zones
Up,19/03/2025 09:20:00,200 OK
Down,19/03/2025 09:15:00,host db1 crashed
""",
    "a monitor's log": """\
Event,Date-Time,Reason,Duration
Up,2026-02-03 05:27:00,OK,"400 hrs, 0 mins"
Down,2026-02-03 05:05:00,network between zones,"0 hrs, 22 mins"
Up,2025-03-19 09:20:00,OK,"7000 hrs, 0 mins"
Down,2025-03-19 09:15:00,host db1 crashed,"0 hrs, 5 mins"
""",
}
SPREADSHEET = {
    "German": """\
Outages of the shop;;;
;;;
Date;Start;Cause;Downtime (min)
19.03.2025;09:15;host db1 crashed;5,0
03.02.2026;05:05;network between zones;22,0
Total;;;27,0
""",
    "American": """\
date,start,end,cause
3/19/2025,9:15 AM,9:20 AM,host db1 crashed
2/3/2026,5:05 AM,5:27 AM,network between zones
""",
    "days as numbers": """\
began;ended;cause
45735,385416667;45735,388888889;host db1 crashed
46056,211805556;46056,227083333;network between zones
""",
}
EXPECTED = [
    (datetime(2025, 3, 19, 9, 15), 300.0, "host db1 crashed"),
    (datetime(2026, 2, 3, 5, 5), 1320.0, "network between zones"),
]

LAST = {
    "short": """\
runlevel (to lvl 5)   5.10.0-9-amd64   Sun Mar  1 02:01   still running
reboot   system boot  5.10.0-9-amd64   Sun Mar  1 02:01   still running
shutdown system down  5.10.0-8-amd64   Sun Mar  1 02:00 - 02:01  (00:01)
reboot   system boot  5.10.0-8-amd64   Wed Jan 14 11:25 - 02:00 (45+14:35)
root     pts/0        192.0.2.9        Tue Dec 30 09:00 - crash (15+02:25)
reboot   system boot  5.10.0-8-amd64   Sun Nov  2 08:00 - 02:00 (118+18:00)

wtmp begins Sun Nov  2 08:00:00 2025
""",
    "-F": """\
reboot   system boot  5.10.0-9-amd64   Sun Mar  1 02:01:00 2026   still running
shutdown system down  5.10.0-8-amd64   Sun Mar  1 02:00:00 2026 - Sun Mar  1 02:01:00 2026
reboot   system boot  5.10.0-8-amd64   Wed Jan 14 11:25:00 2026 - Sun Mar  1 02:00:00 2026
reboot   system boot  5.10.0-8-amd64   Sun Nov  2 08:00:00 2025 - Sun Mar  1 02:00:00 2026

wtmp begins Sun Nov  2 08:00:00 2025
""",
    "iso": """\
reboot   system boot  5.10.0-9-amd64   2026-03-01T02:01:00+00:00   still running
shutdown system down  5.10.0-8-amd64   2026-03-01T02:00:00+00:00 - 2026-03-01T02:01:00+00:00
reboot   system boot  5.10.0-8-amd64   2026-01-14T11:25:00+00:00 - 2026-03-01T02:00:00+00:00
reboot   system boot  5.10.0-8-amd64   2025-11-02T08:00:00+00:00 - 2026-03-01T02:00:00+00:00

wtmp begins 2025-11-02T08:00:00+00:00
""",
}
BOOTS = {
    "systemd 247": """\
-1 0123456789abcdef0123456789abcdef Sun 2025-11-02 08:00:00 UTC—Wed 2026-01-14 11:20:00 UTC
 0 123456789abcdef0123456789abcdef0 Wed 2026-01-14 11:25:00 UTC—Sun 2026-03-01 02:00:00 UTC
""",
    "systemd 254": """\
IDX BOOT ID                          FIRST ENTRY                 LAST ENTRY
 -1 0123456789abcdef0123456789abcdef Sun 2025-11-02 08:00:00 UTC Wed 2026-01-14 11:20:00 UTC
  0 123456789abcdef0123456789abcdef0 Wed 2026-01-14 11:25:00 UTC Sun 2026-03-01 02:00:00 UTC
""",
    "-o json": json.dumps(
        [
            {
                "index": -1,
                "boot_id": "0",
                "first_entry": 1762070400000000,
                "last_entry": 1768389600000000,
            },
            {
                "index": 0,
                "boot_id": "1",
                "first_entry": 1768389900000000,
                "last_entry": 1772330400000000,
            },
        ]
    ),
}


def _make_up_response(*series: tuple[str, str, str]) -> str:
    """Return a Prometheus response; each series has a job, an instance and a digit per minute."""
    result = [
        {
            "metric": {"__name__": "up", "job": job, "instance": instance},
            "values": [[1_768_000_000 + 60 * minute, value] for minute, value in enumerate(values)],
        }
        for job, instance, values in series
    ]
    return json.dumps({"status": "success", "data": {"resultType": "matrix", "result": result}})


UP = {
    "one job": _make_up_response(("node", "db1:9100", "1110011"), ("node", "db2:9100", "1111111")),
    "another exporter down": _make_up_response(
        ("node", "db1:9100", "1110011"),
        ("postgres", "db1:9187", "0110001"),
        ("node", "db2:9100", "1111111"),
    ),
    "all away at once": _make_up_response(
        ("node", "db1", "1010011"), ("node", "db2", "1011111"), ("node", "web", "1011111")
    ),
}


def _read(tmp_path: Path, text: str, encoding: str = "utf-8", **options: object):
    file = tmp_path / "db1.txt"
    file.write_text(text, encoding=encoding)
    return read_records(file, ParseOptions(**options))


TABLES = {"pager": PAGER, "status page": STATUS_PAGE, "spreadsheet": SPREADSHEET}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("source", TABLES)
def test_outages_are_the_same_however_a_table_is_saved(
    tmp_path: Path, source: str, encoding: str
) -> None:
    """If this fails, a team with a German spreadsheet would get different rates from the same
    outages.
    """
    for spelling, text in TABLES[source].items():
        outages = _read(tmp_path, text, encoding).outages
        parsed = sorted((outage.start, outage.lasted_s, outage.what) for outage in outages)
        assert parsed == EXPECTED, spelling


EXPORTS = {
    "PagerDuty": (
        "id,incident_number,description,status,urgency,service_name,escalation_policy_name,"
        "created_on,resolved_on,acknowledged_by,assigned_to,seconds_to_first_ack,"
        "seconds_to_resolve,auto_resolved",
        {"start": 7, "end": 8, "length": 12, "what": 2, "where": 5},
    ),
    "Opsgenie": (
        "TinyId,Alias,Message,Status,CreatedAt,Owner,Priority,Tags,AckTime,CloseTime,ClosedBy",
        {"start": 4, "length": 9, "what": 2},
    ),
    "Rootly": (
        "ID,Sequential ID,Title,Severity,Started At,Mitigated At,Resolved At,Services",
        {"start": 4, "end": 5, "what": 2, "where": 7},
    ),
    "Datadog": (
        "title,detected,customer_impact_start,customer_impact_end,resolved",
        {"start": 2, "end": 3, "what": 0},
    ),
    "ServiceNow": (
        "number,opened_at,short_description,category,resolved_at,closed_at",
        {"start": 1, "end": 4, "what": 2},
    ),
    "Statuspage": (
        "id,name,status,created_at,updated_at,monitoring_at,resolved_at,impact,shortlink,started_at",
        {"start": 9, "end": 6, "what": 1},
    ),
}


@pytest.mark.parametrize("product", EXPORTS)
def test_columns_of_pagers_and_status_pages_are_recognised(product: str) -> None:
    """If this fails, a column of people, such as resolved_by, would be read as a time."""
    heads, roles = EXPORTS[product]
    assert detect_roles(heads.split(","), {}) == roles


RESPONSES = {
    "Datadog": {
        "data": [
            {"id": "1", "type": "incidents", "attributes": {
                "title": "host db1 crashed", "customer_impact_start": "2025-03-19T09:15:00Z",
                "customer_impact_end": "2025-03-19T09:20:00Z"}},
            {"id": "2", "type": "incidents", "attributes": {
                "title": "nobody noticed", "customer_impact_start": None}},
        ]
    },
    "Opsgenie": {
        "data": [{"message": "host db1 crashed", "createdAt": "2025-03-19T09:15:00Z",
                  "snoozedUntil": "2025-03-21T00:00:00Z", "report": {"closeTime": 300_000}}]
    },
    "Pingdom": {
        "summary": {"states": [
            {"status": "up", "timefrom": 1742000000, "timeto": 1742375700},
            {"status": "down", "timefrom": 1742375700, "timeto": 1742376000},
            {"status": "unknown", "timefrom": 1742376000, "timeto": 1742376060},
        ]}
    },
    "UptimeRobot": {
        "stat": "ok",
        "monitors": [{"friendly_name": "shop", "create_datetime": 1600000000, "logs": [
            {"type": 1, "datetime": 1742375700, "duration": 300, "reason": {"detail": "down"}},
            {"type": 2, "datetime": 1742376000, "duration": 9, "reason": {"detail": "OK"}}]}],
    },
    "Grafana": [
        {"prevState": "Normal", "newState": "Alerting", "time": 1742375700000},
        {"prevState": "Alerting", "newState": "Normal", "time": 1742376000000},
    ],
}  # fmt: skip
"""One outage of 5 min, as the APIs of monitors and pagers return it."""


@pytest.mark.parametrize("product", RESPONSES)
def test_each_api_gives_one_outage(tmp_path: Path, product: str) -> None:
    """If this fails, monitors, recoveries and incidents without impact would count as outages."""
    (outage,) = _read(tmp_path, json.dumps(RESPONSES[product])).outages
    assert (outage.start, outage.lasted_s) == (datetime(2025, 3, 19, 9, 15), 300)


def test_ambiguous_optional_columns_are_ignored(tmp_path: Path) -> None:
    """If this fails, an export would be rejected: Jira repeats columns, and ServiceNow has two
    durations.
    """
    text = (
        "opened_at,resolved_at,calendar_duration,business_duration,Component/s,Component/s\n"
        "2025-03-19 09:15,2025-03-19 09:20,300,0,db,web\n"
    )
    assert [outage.lasted_s for outage in _read(tmp_path, text).outages] == [300]


def test_low_urgency_is_marked(tmp_path: Path) -> None:
    """If this fails, alerts that users never noticed could not be excluded."""
    text = "created_on,description,urgency\n2025-03-19 09:15,disk,low\n2025-03-20 09:15,disk,high\n"
    assert [outage.what for outage in _read(tmp_path, text).outages] == [
        "disk [low urgency]",
        "disk",
    ]
    known = {"count": {"hosts": 3}, "since": "2025-01-01", "until": "2025-12-31"}
    description = sengu.learn(tmp_path / "db1.txt", **known).spec.description
    assert "1 outage marked 'low urgency'" in description
    fewer = sengu.learn(tmp_path / "db1.txt", cause={"low urgency": "none"}, **known)
    assert fewer.spec.description.startswith("1 outage in")


def test_summary_rows_of_a_german_list_are_skipped(tmp_path: Path) -> None:
    """If this fails, the sum of all minutes would be the longest outage of all."""
    text = (
        "Ausfallliste;;;;;\nNr.;System;Beginn;Ende;Dauer (Min.);Ursache\n"
        "1;db1;19.03.2025 10:15;19.03.2025 10:20;5,0;host db1 crashed\n;;;Summe;1.350,8;\n"
    )
    (outage,) = _read(tmp_path, text, "cp1252").outages
    assert (outage.lasted_s, outage.what, outage.where) == (300, "host db1 crashed", "db1")


@pytest.mark.parametrize("spelling", LAST)
def test_a_boot_without_a_shutdown_is_a_crash(tmp_path: Path, spelling: str) -> None:
    """If this fails, reboots for a new kernel would count as failures."""
    records = _read(tmp_path, LAST[spelling])
    (crash,) = records.outages
    assert (crash.start, crash.what) == (datetime(2026, 1, 14, 11, 25), "host crash")
    assert records.machines["db1"].since == datetime(2025, 11, 2, 8)
    assert records.machines["db1"].until is None


@pytest.mark.parametrize("spelling", BOOTS)
def test_gap_between_two_boots_is_downtime(tmp_path: Path, spelling: str) -> None:
    """If this fails, the downtime of a host and its observation period would be unknown."""
    records = _read(tmp_path, BOOTS[spelling])
    (outage,) = records.outages
    assert (outage.start, outage.lasted_s) == (datetime(2026, 1, 14, 11, 20), 300)
    span = records.machines["db1"]
    assert (span.since, span.until) == (datetime(2025, 11, 2, 8), datetime(2026, 3, 1, 2))


@pytest.mark.parametrize("spelling", UP)
def test_a_host_is_down_when_nothing_on_it_answers(tmp_path: Path, spelling: str) -> None:
    """If this fails, a stopped exporter, or Prometheus without a network, would count as crashes of
    hosts.
    """
    records = _read(tmp_path, UP[spelling])
    (down,) = records.outages
    assert (down.where, down.lasted_s) == ("db1", 120)
    assert {"db1", "db2"} <= records.machines.keys()


AMBIGUOUS: Mapping[str, tuple[str, str]] = {
    "dates": (
        "start,cause\n01/02/2026,x\n03/04/2026,y\n",
        "2:1: '01/02/2026': is the day 1 or 2? Add --dates",
    ),
    "two orders": ("start\n1/31/2026\n31/1/2026\n", "2:1: '1/31/2026' has the month first"),
    "columns": (
        "Start (UTC),Start (local)\n2026-01-02,2026-01-02\n",
        "add --column 'start=Start (UTC)'",
    ),
    "no start": ("a,b\n1,2\n", "the columns are 'a', 'b'. Add --column start=NAME"),
    "unit": ("start,duration\n2026-01-02,5\n", "2:1: '5' has no unit; add --unit s, min"),
    "clock": ("start,duration\n2026-01-02,1:05\n", "add --unit h or --unit min"),
    "thousands": ('start,min\n2026-01-02,"1,234"\n', '2:1: "1,234min" is ambiguous'),
    "no date": ("start\n2026-01-02\nsoon\n", "3:1: 'soon' is not a date"),
    "end first": ("start,end\n2026-01-02,2026-01-01\n", "ends (2026-01-01 00:00) before it begins"),
    "empty": (" \n", "the file is empty"),
    "samples": (
        "Time,db1\n" + "".join(f"2026-01-02 10:{at:02}:00,1\n" for at in range(9)),
        "has a row every 60 s, so these are samples, not outages",
    ),
    "alerts": (
        _make_up_response(("node", "db1", "11")).replace('"job"', '"alertname"'),
        "contains alerts",
    ),
}


@pytest.mark.parametrize("doubt", AMBIGUOUS)
def test_ambiguous_input_is_rejected_with_a_hint(tmp_path: Path, doubt: str) -> None:
    """If this fails, a wrong guess would give wrong rates, and nobody would notice."""
    text, question = AMBIGUOUS[doubt]
    with pytest.raises(SpecError) as caught:
        _read(tmp_path, text)
    assert question in str(caught.value)


def test_suggested_options_resolve_the_ambiguity(tmp_path: Path) -> None:
    """If this fails, the option that an error suggests would not help."""
    text = "began,lasted\n01/02/2026 10:00,1:05\n"
    for dates, day in (("day-first", (2, 1)), ("month-first", (1, 2))):
        (outage,) = _read(tmp_path, text, dates=dates, unit="h").outages
        assert (outage.start.month, outage.start.day, outage.lasted_s) == (*day, 3900)
    (outage,) = _read(tmp_path, "a,b\n2026-01-02,x\n", columns={"start": "a", "what": "b"}).outages
    assert outage.what == "x"


def test_unrecognised_end_column_is_pointed_out(tmp_path: Path) -> None:
    """If this fails, durations would come from public data, although the team has recorded its
    own.
    """
    records = _read(tmp_path, "start,Fin,cause\n2026-01-02 10:00,2026-01-02 10:05,x\n")
    assert records.notes == ("no end column; if 'Fin' holds the end times, add --column end=Fin",)


@pytest.mark.parametrize("zone", ["", " -0500", " +0900"])
def test_an_outage_over_midnight_ends_the_next_day(tmp_path: Path, zone: str) -> None:
    """If this fails, such an outage would last an extra day in some time zones."""
    text = f"date,start,end\n2026-01-02,23:50{zone},00:10{zone}\n"
    (outage,) = _read(tmp_path, text).outages
    assert outage.lasted_s == 1200


@pytest.mark.parametrize(
    ("zone", "hour", "minute"), [("CET", 11, 0), ("JST", 3, 0), ("AEST", 2, 0), ("ACST", 2, 30)]
)
def test_a_time_with_a_zone_is_converted_to_utc(zone: str, hour: int, minute: int) -> None:
    """If this fails, an outage that starts in JST and ends in UTC would be nine hours too short."""
    assert read_date(f"2026-01-14 12:00 {zone}") == datetime(2026, 1, 14, hour, minute)


def test_times_with_and_without_a_year() -> None:
    """If this fails, a date without a year would be assumed to be in the current year."""
    assert read_date("Wed Jan 14 2026 11:20:00 GMT+0100 (CET)") == datetime(2026, 1, 14, 10, 20)
    assert read_date("1768389600") == datetime(2026, 1, 14, 11, 20)
    with pytest.raises(ValueError, match="is not a date"):
        read_date("14 Jan")
    assert read_length("1h 5m", "") == 3900
