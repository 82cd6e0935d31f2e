"""Reading raw logs: timestamps, formats, clock skew, and errors that are not an outage."""

import bz2
import gzip
import json
import lzma
import os
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.explain.log_events import PROGRAMS
from sengu.experiments.commands.explain.log_merge import read_logs
from sengu.experiments.commands.explain.timestamps import find_timestamp

BEGAN = datetime(2026, 3, 1, 12, 0, tzinfo=UTC)


def at(seconds: float, form: str = "%Y-%m-%d %H:%M:%S") -> str:
    """Format a time of the test as a log timestamp."""
    return (BEGAN + timedelta(seconds=seconds)).strftime(form)


def make_error_log(start: int, end: int, text: str = "could not save: Connection refused") -> str:
    """Return the log of an application that fails once a second during a period."""
    return "".join(f"{at(second)} ERROR [main] shop: {text}\n" for second in range(start, end + 1))


def find_outage_spans(*files: Path) -> list[tuple[float, float]]:
    """Return the write outages, in seconds since the start of the test."""
    result = sengu.explain(*files).incidents
    began_s = BEGAN.timestamp()
    return [
        (round(start_s - began_s), round(end_s - began_s))
        for report in result
        for start_s, end_s in report.incident.interruptions
    ]


@pytest.mark.parametrize(
    "text",
    [
        "2026-12-22T15:26:46.5+00:00 db1 patroni[52]: x",
        "2026-12-22T16:26:46,500+01:00 x",
        "2026-12-22 16:26:46.500 CET [102] LOG:  x",
        "52:S 22 Dec 2026 15:26:46.500 * x",
        "Dec 22 15:26:46.5 db1 patroni[52]: x",
        "Tue Dec 22 15:26:46.5 2026: x",
        "raft2026/12/22 15:26:46.5 INFO: x",
        '{"ts": 1797953206.5, "msg": "x"}',
        "1797953206500 x",
    ],
)
def test_all_timestamp_formats_give_the_same_time(text: str) -> None:
    """If this fails, misread timestamps would shift an outage by hours, or the log would be
    skipped.
    """
    stamp = find_timestamp(text, datetime(2027, 1, 1, tzinfo=UTC).timestamp())
    assert stamp is not None
    expected = datetime(2026, 12, 22, 15, 26, 46, 500_000, tzinfo=UTC).timestamp()
    assert stamp.at_s == pytest.approx(expected)


def test_the_prefilter_passes_every_pattern() -> None:
    """If this fails, a pattern whose words the prefilter misses would never match."""
    for program in PROGRAMS:
        for line, literal, pattern in program.patterns:
            assert len(literal) > 3
            assert pattern.groups == line.template.count("{")


@pytest.mark.parametrize(
    ("name", "compress"),
    [
        ("shop.log", bytes),
        ("shop.log.1.gz", gzip.compress),
        ("shop.log.xz", lzma.compress),
        ("shop.log.bz2", bz2.compress),
    ],
)
def test_compressed_logs_are_read(tmp_path: Path, name: str, compress: object) -> None:
    """If this fails, an outage in rotated, compressed logs would be missed."""
    file = tmp_path / name
    file.write_bytes(compress(make_error_log(60, 100).encode()))
    ((start, end),) = find_outage_spans(file)
    assert (start, end) == (60, 100)


def test_a_truncated_log_is_read_to_its_end(tmp_path: Path) -> None:
    """If this fails, the lines before a truncation, as after a full disk or a crash, would be
    lost.
    """
    archive = gzip.compress(make_error_log(60, 100).encode())
    file = tmp_path / "shop.log.gz"
    file.write_bytes(archive[:-9])
    assert find_outage_spans(file)[0][0] == 60


def test_routine_errors_are_not_an_outage(tmp_path: Path) -> None:
    """If this fails, an occasional refused mail would be reported as a day-long outage."""
    file = tmp_path / "shop.log"
    file.write_text(
        "".join(
            make_error_log(second, second, "no mail: Connection refused")
            for second in range(0, 3600, 90)
        )
    )
    assert find_outage_spans(file) == []


def test_separate_incidents_stay_separate(tmp_path: Path) -> None:
    """If this fails, two outages in one night would be reported as one of three hours."""
    file = tmp_path / "shop.log"
    file.write_text(make_error_log(60, 100) + make_error_log(9000, 9030))
    explained = sengu.explain(file)
    assert [round(report.incident.down_s) for report in explained.incidents] == [40, 30]
    assert str(explained).startswith("Some or all writes failed for at least 40 s")


def test_text_in_sql_statements_is_not_an_event(tmp_path: Path) -> None:
    """If this fails, a logged SQL statement with "received promote request" would count as a
    failover.
    """
    file = tmp_path / "postgresql.log"
    message = "INSERT INTO notes VALUES ('LOG:  received promote request')"
    file.write_text(f"{at(1)} UTC [7] LOG:  duration: 1 ms  statement: {message}\n" * 3)
    assert read_logs([file]).events == []


@pytest.mark.parametrize(
    "line",
    [
        "{} UTC [85] LOG:  database system is ready to accept connections",
        "{} UTC [85] postgres@shop LOG:  database system is ready to accept connections",
        "{} UTC,,,85,,6a,1,,2026-01-01 00:00:00 UTC,,0,LOG,00000,"
        '"database system is ready to accept connections",,',
    ],
)
def test_any_postgresql_prefix_is_recognised(tmp_path: Path, line: str) -> None:
    """If this fails, logs with a custom log_line_prefix, or in CSV, would not be recognised."""
    file = tmp_path / "postgresql.log"
    file.write_text(line.format(at(5, "%Y-%m-%d %H:%M:%S.000")) + "\n")
    (event,) = read_logs([file]).events
    assert (event.program, event.line.means) == ("postgresql", "promoted")


@pytest.mark.parametrize(
    ("elections", "hosts", "ahead_s", "uncertain"),
    [
        ((10, 90), ("db1", "db2", "db3"), {"db1": 300}, set()),
        ((10,), ("db1", "db2", "db3"), {}, {"db1"}),
        ((10, 11), ("db1", "db2", "db3"), {}, {"db1"}),
        ((10, 90), ("db1", "db2"), {}, {"db1", "db2"}),
    ],
    ids=["two pairs", "one pair", "one moment", "no majority"],
)
def test_a_clock_is_corrected_only_by_two_pairs_and_a_majority(
    tmp_path: Path,
    elections: tuple[int, ...],
    hosts: tuple[str, ...],
    ahead_s: dict[str, float],
    uncertain: set[str],
) -> None:
    """If this fails, one coincidence would shift correct clocks, and with them the length and the
    cause.
    """
    for host in hosts:
        message, skew_s = "6961 [term: 1] received a MsgVote message with higher term from 79c4", 0
        message += " [term: {}]"
        if host == "db1":
            message, skew_s = "79c4 became candidate at term {}", 300
        stamps = (at(second + skew_s, "%Y-%m-%dT%H:%M:%S+00:00") for second in elections)
        lines = (
            f"{stamp} {host} etcd[5]: {message.format(term)}\n" for term, stamp in enumerate(stamps)
        )
        (tmp_path / f"{host}.log").write_text("".join(lines))
    result = sengu.explain(tmp_path)
    assert (result.logs.clocks.ahead_s, result.logs.clocks.uncertain) == (ahead_s, uncertain)
    assert ("order of lines is uncertain" in str(result)) == bool(uncertain)


def test_the_year_comes_from_the_file(tmp_path: Path) -> None:
    """If this fails, December's syslog lines, which have no year, would be misdated in January."""
    file = tmp_path / "syslog"
    file.write_text(
        "Dec 31 23:59:58 db1 patroni[5]: INFO: no action. I am (db1), the leader with the lock\n"
    )
    changed = datetime(2026, 1, 2, tzinfo=UTC).timestamp()
    os.utime(file, (changed, changed))
    (event,) = read_logs([file]).events
    assert datetime.fromtimestamp(event.at_s, UTC).year == 2025


def test_the_journal_export_format_is_read(tmp_path: Path) -> None:
    """If this fails, hosts without rsyslog, which have only `journalctl -o export`, would be
    unreadable.
    """
    entry = {
        "__REALTIME_TIMESTAMP": str(round((BEGAN.timestamp() + 7) * 1e6)),
        "_HOSTNAME": "db1",
        "SYSLOG_IDENTIFIER": "patroni",
        "MESSAGE": f"{at(7)},000 INFO: promoted self to leader by acquiring session lock",
    }
    exported = tmp_path / "journal.export"
    exported.write_text("".join(f"{name}={value}\n" for name, value in entry.items()) + "\n")
    lines = tmp_path / "journal.json"
    lines.write_text(json.dumps(entry) + "\n")
    for file in (exported, lines):
        (event,) = read_logs([file]).events
        assert (event.host, event.line.means) == ("db1", "elected")
        assert event.at_s - BEGAN.timestamp() == pytest.approx(7)


def test_blocked_writes_are_an_outage(tmp_path: Path) -> None:
    """Blocked writes end without an error, so no application logs them, but users still wait."""
    form = "%Y-%m-%dT%H:%M:%S+00:00"
    patroni, server = tmp_path / "syslog", tmp_path / "postgresql.log"
    leads = "no action. I am (db1), the leader with the lock"
    patroni.write_text(
        f"{at(5, form)} db1 patroni[5]: {at(5)},000 INFO: {leads}\n"
        f"{at(15, form)} db1 patroni[5]: {at(15)},000 WARNING: No standbys available!\n"
    )
    waits = 'LOG:  standby "db2" is now a synchronous standby with priority 1'
    server.write_text(f"{at(52)} UTC [7] {waits}\n")
    (result,) = sengu.explain(patroni, server).incidents
    assert round(result.incident.down_s) == 37
    assert result.advice[0].setting == "synchronous_mode_strict"


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (
            "Mar  1 12:00:07 lb2 Keepalived_vrrp[58]: VRRP_Instance(shop) Entering MASTER STATE",
            ("lb2", "keepalived", "Entering MASTER STATE"),
        ),
        (
            "[ALERT] 059/120007 (8) : backend 'orders' has no server available!",
            ("", "haproxy", "no-server"),
        ),
        (
            "Mar  1 12:00:07 lb1 haproxy/proxy/haproxy[8]: Server orders/db1 is DOWN, reason: x",
            ("lb1", "haproxy", "DOWN"),
        ),
        (
            'Mar  1 12:00:07 db1 etcd[5]: {"level":"warn","ts":"2026-03-01T12:00:06Z",'
            '"msg":"slow fdatasync","took":"2s"}',
            ("db1", "etcd", "slow-disk"),
        ),
        (
            "\x1b[36mdb_1  |\x1b[0m 2026-03-01 12:00:07 UTC [1] LOG:  received promote request",
            ("db", "postgresql", "promoting"),
        ),
        (
            "Mar  1 12:00:07 db1 kernel: [ 99.5] Out of memory: Kill process 7 (postgres) score 9 "
            "or sacrifice child",
            ("db1", "host", "killed"),
        ),
        (
            "Mar  1 12:00:07 redis-sentinel[6]: 6:X 01 Mar 12:00:07.315 # +sdown master shop "
            "10.0.0.1 6379",
            ("", "sentinel", "+sdown"),
        ),
        (
            "2026-03-01 12:00:07,000 INFO: no action. I am (db1) the leader with the lock",
            ("", "patroni", "leads"),
        ),
        (
            "2026-03-01 12:00:07,000 INFO: no action. I am a secondary (db2) and following a "
            "leader (db1)",
            ("", "patroni", "follows"),
        ),
    ],
)
def test_formats_of_other_versions_are_recognised(
    tmp_path: Path, line: str, expected: tuple[str, str, str]
) -> None:
    """If this fails, logs of older versions or of containers would show no outage."""
    file = tmp_path / "syslog"
    file.write_text(line + "\n")
    changed = BEGAN.timestamp() + 60
    os.utime(file, (changed, changed))
    (event,) = read_logs([file]).events
    assert (event.host, event.program, event.line.event) == expected
    assert event.at_s - BEGAN.timestamp() == pytest.approx(7)


def test_the_logs_of_patroni_are_enough(tmp_path: Path) -> None:
    """If this fails, a failover would be missed without other logs, or given a length that they do
    not show.
    """
    old, new = tmp_path / "db1" / "patroni.log", tmp_path / "db2" / "patroni.log"
    for file in (old, new):
        file.parent.mkdir()
    leads = "INFO: no action. I am ({}), the leader with the lock\n"
    old.write_text("".join(f"{at(second)},000 {leads.format('db1')}" for second in (0, 10, 20)))
    new.write_text(
        f"{at(21)},000 INFO: no action. I am (db2), a secondary, and following a leader (db1)\n"
        f"{at(48)},000 WARNING: Request failed to db1: GET http://db1:8008/patroni (timed out)\n"
        f"{at(49)},000 INFO: promoted self to leader by acquiring session lock\n"
        f"{at(50)},000 {leads.format('db2')}"
    )
    (result,) = sengu.explain(old, new).incidents
    assert [reign.host for reign in result.incident.reigns] == ["db1", "db2"]
    assert result.incident.moments["elected"] - BEGAN.timestamp() == 49
    assert result.row()["length"] == "unknown"
    assert result.incident.two_masters == []


def test_the_log_of_a_sentinel_is_enough(tmp_path: Path) -> None:
    """If this fails, a failover would be missed. A Sentinel's log starts at detection, so the
    length is a lower bound.
    """
    file = tmp_path / "sentinel.log"
    form = "7:X %d %b %Y %H:%M:%S.000 #"
    file.write_text(
        f"{at(5, form)} +sdown master shop 10.0.0.1 6379\n"
        f"{at(6, form)} +odown master shop 10.0.0.1 6379 #quorum 2/2\n"
        f"{at(8, form)} +switch-master shop 10.0.0.1 6379 10.0.0.2 6379\n"
    )
    (result,) = sengu.explain(file).incidents
    assert result.incident.start_s - BEGAN.timestamp() <= 5
    assert result.incident.end_s - BEGAN.timestamp() == pytest.approx(8, abs=2)


def test_a_cluster_without_a_master_uses_its_design_as_is(tmp_path: Path) -> None:
    """If this fails, adding Galera's configuration to the logs would make the command fail."""
    (tmp_path / "shop.log").write_text(make_error_log(5, 9))
    use = {"instances": ["x"], "stores": {"db": {"resolver": "hosts"}}}
    members = {"galera": {"db": ["a", "b", "c"]}, "applications": {"app": use}}
    design = sengu.design({"hosts": dict.fromkeys("abcx", "lan"), **members})
    (result,) = sengu.explain(tmp_path, design=design).incidents
    assert [*result.incident.stood.spec.hosts] == [*design.spec.hosts]


def test_the_logs_of_galera_are_enough(tmp_path: Path) -> None:
    """If this fails, a cluster that stalled for 6 s would appear healthy, or to have had two
    masters.
    """
    peer = "8d85358c-84d3"
    for number, host in enumerate(("db2", "db3")):
        node = f"({number}dc45645-a3dc, 'tcp://0.0.0.0:4567')"
        state = f"evs::proto({number}dc45645-a3dc, OPERATIONAL, view_id(REG,{peer},3))"
        relays = "turning message relay requesting"
        lines = (
            (7, f"{node} {relays} on, nonlive peers: tcp://10.77.0.1:4567 "),
            (12, f"{state} suspecting node: {peer}"),
            (13, "New COMPONENT: primary = yes, bootstrap = no, my_idx = 0, memb_num = 2"),
            (13, f"forgetting {peer} (tcp://10.77.0.1:4567)"),
            (13, f"{node} {relays} off"),
        )
        text = (
            f"2026-12-23  1:53:{second:02d} 0 [Note] WSREP: {message}\n"
            for second, message in lines
        )
        (tmp_path / host).mkdir()
        (tmp_path / host / "error.log").write_text("".join(text))
    (result,) = sengu.explain(tmp_path).incidents
    assert result.incident.down_s == pytest.approx(6, abs=1)
    assert "false-alarm" not in result.incident.stages
    assert result.incident.two_masters == []


def test_an_ongoing_outage_is_reported(tmp_path: Path) -> None:
    """If this fails, a disk that is still full would be reported as no outage."""
    file = tmp_path / "postgresql.log"
    message = 'could not write to file "pg_wal/xlogtemp.7": No space left on device'
    file.write_text(f"{at(1)} UTC [7] PANIC:  {message}\n")
    text = str(sengu.explain(file))
    assert text.startswith("Writes may have failed; the logs do not show for how long")
    assert "a disk was full on this host" in text


def test_an_application_is_not_mistaken_for_patroni(tmp_path: Path) -> None:
    """If this fails, a Python application with the default log format would be mistaken for
    Patroni.
    """
    file = tmp_path / "shop.log"
    lines = [
        f"{at(second)},123 ERROR: could not save: Connection refused" for second in range(10, 41)
    ]
    file.write_text("\n".join([f"{at(1)},123 INFO: started", *lines]) + "\n")
    assert find_outage_spans(file) == [(10, 40)]


def test_patroni_and_its_server_may_share_a_log(tmp_path: Path) -> None:
    """In a container, Patroni and PostgreSQL write to the same output."""
    file = tmp_path / "db1.log"
    leads = "INFO: no action. I am (db1), the leader with the lock"
    file.write_text(
        f"{at(1)}.200 UTC [40] LOG:  listening on Unix socket\n"
        f"{at(2)},100 {leads}\n"
        f"{at(5)}.000 UTC [40] LOG:  server process (PID 77) was terminated by signal 9: Killed\n"
        f"{at(9)}.000 UTC [40] LOG:  database system is ready to accept connections\n"
        f"{at(12)},100 {leads}\n"
    )
    assert find_outage_spans(file) == [(5, 9)]
    (result,) = sengu.explain(file).incidents
    assert result.incident.cause.kind == "program killed"


def test_a_host_without_a_name_is_one_host(tmp_path: Path) -> None:
    """If this fails, the log of a single server would be attributed to several."""
    file = tmp_path / "postgresql.log"
    file.write_text(
        f"{at(5)} UTC [4] LOG:  server process (PID 7) was terminated by signal 9: Killed\n"
        f"{at(9)} UTC [4] LOG:  database system is ready to accept connections\n"
    )
    assert "PostgreSQL on this host crashed or was killed" in str(sengu.explain(file))


def test_requests_that_time_out_in_a_row_are_an_outage(tmp_path: Path) -> None:
    """If this fails, sparse timeouts would be missed, or a bracketed time would be mistaken for a
    thread name.
    """
    template = (
        "[{},186] ERROR in sessions: cannot store: TimeoutError: Timeout reading from 10.0.0.1\n"
    )
    (tmp_path / "shop.log").write_text(
        "".join(template.format(at(second)) for second in (5, 11, 17))
    )
    assert find_outage_spans(tmp_path / "shop.log") == [(5, 17)]


def test_service_between_evenly_spaced_outages_is_not_counted(tmp_path: Path) -> None:
    """If this fails, the pauses of a rolling restart would be mistaken for a retry loop."""
    (tmp_path / "shop.log").write_text(
        make_error_log(0, 9) + make_error_log(16, 25) + make_error_log(32, 41)
    )
    assert find_outage_spans(tmp_path / "shop.log") == [(0, 9), (16, 25), (32, 41)]


def test_etcd_does_not_reveal_the_zone_of_its_host(tmp_path: Path) -> None:
    """If this fails, Patroni's local times would be read as UTC, which etcd always uses."""
    etcd, patroni = tmp_path / "etcd.log", tmp_path / "patroni.log"
    etcd.write_text(
        f'{{"level":"warn","ts":"{at(0, "%Y-%m-%dT%H:%M:%S")}.0Z","caller":"etcdserver/raft.go",'
        '"msg":"leader failed to send out heartbeat on time; took too long"}\n'
    )
    message = "INFO: demoted self because DCS is not accessible and I was a leader"
    patroni.write_text(f"{at(9 * 3600 + 20)},000 {message}\n")
    times = [event.at_s - BEGAN.timestamp() for event in read_logs([etcd, patroni], print).events]
    assert times == [0, 20]
