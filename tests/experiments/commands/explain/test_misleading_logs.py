"""Lines that look like an outage but are not, and outage lines that are easy to miss."""

# ruff: noqa: E501  (lines of logs are long)

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import sengu
from sengu.experiments.commands.explain.answer import Explanation
from sengu.experiments.commands.explain.log_events import identify_program
from sengu.experiments.commands.explain.log_merge import read_logs
from sengu.experiments.commands.explain.stages import find_failover_steps

BEGAN = datetime(2026, 3, 1, 12, 0, tzinfo=UTC)

Files = Mapping[str, Iterable[str]]


def at(seconds: float, form: str = "%Y-%m-%d %H:%M:%S") -> str:
    """Format a time of the test as a log timestamp."""
    return (BEGAN + timedelta(seconds=seconds)).strftime(form)


def syslog(seconds: float, rest: str) -> str:
    """Return a line of syslog; ``rest`` begins with the host."""
    return f"{at(seconds, '%Y-%m-%dT%H:%M:%S+00:00')} {rest}"


def postgres(seconds: float, text: str) -> str:
    """Return a line of PostgreSQL."""
    return f"{at(seconds)} UTC [7] {text if ':  ' in text else f'LOG:  {text}'}"


def sentinel(seconds: float, text: str) -> str:
    """Return a line of a Sentinel."""
    return f"7:X {at(seconds, '%d %b %Y %H:%M:%S')}.000 # {text}"


def make_leader_lines(times: Iterable[int], host: str = "db1") -> list[str]:
    """Return the routine status lines of a primary's Patroni."""
    message = f"INFO: no action. I am ({host}), the leader with the lock"
    return [f"{at(second)},000 {message}" for second in times]


def write_logs(directory: Path, files: Files) -> list[Path]:
    """Write log files, with a modification time later on the same day."""
    for name, lines in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text("\n".join(lines) + "\n")
        os.utime(directory / name, (BEGAN.timestamp() + 40_000,) * 2)
    return [directory / name for name in files]


def explain_logs(directory: Path, files: Files) -> Explanation:
    """Write log files, and return their explanation."""
    return sengu.explain(*write_logs(directory, files), trials=1)


NOW, COLLECTED_AT = at(7), at(7, "%Y-%m-%dT%H:%M:%S.000000000Z")
PROMOTED = "INFO: promoted self to leader by acquiring session lock"
REDIS = "7:M 01 Mar 2026 12:00:07.000 *"
UID = "0f6b1c2d-3e4f-4a5b-8c7d-9e0f1a2b3c4d"


def zap(caller: str, text: str, **fields: str) -> str:
    """Return a line in the zap format of etcd and many other Go programs."""
    return json.dumps(
        {"level": "warn", "ts": COLLECTED_AT, "caller": caller, "msg": text, **fields}
    )


MISSED = zap(
    "rafthttp/peer_status.go:66",
    "peer became inactive (message send to peer failed)",
    **{"peer-id": "8e9e"},
)
FULL = zap(
    "etcdserver/raft.go:1",
    "failed to save Raft hard state",
    error="write 0.wal: no space left on device",
)

LINES: Mapping[str, tuple[str, str, str]] = {
    "a start limit": ("syslog", syslog(7, "db1 systemd[1]: patroni.service: Start request repeated too quickly."), "db1 patroni "),
    "etcd misses a peer": ("db1.log", MISSED, "db1 etcd cut off"),
    "etcd has a full disk": ("db1.log", FULL, "db1 etcd full disk"),
    "etcd in Docker's file": ("db1.log", json.dumps({"log": MISSED + "\n", "time": COLLECTED_AT}), "db1 etcd cut off"),
    "compose": ("all.log", f"db1-1  | {COLLECTED_AT} {NOW},000 {PROMOTED}", "db1 patroni elected"),
    "kubectl": ("all.log", f"[pod/pg-1/postgres] {COLLECTED_AT} {NOW},000 {PROMOTED}", "pg-1 patroni elected"),
    "CRI": (f"pods/shop_pg-1_{UID}/postgres/0.log", f"{COLLECTED_AT} stdout F {NOW},000 {PROMOTED}", "pg-1 patroni elected"),
    "CRI's link": (f"containers/lb-0_shop_haproxy-{'a' * 64}.log", f"{COLLECTED_AT} stdout F Server pg/db1 is DOWN, reason: x", "lb-0 haproxy withdrawn"),
    "Loki": ("db1.log", f'{COLLECTED_AT} {{job="pg"}} {NOW},000 {PROMOTED}', "db1 patroni elected"),
    "Valkey": ("db1.log", f"{REDIS} PRIMARY MODE enabled (user request)", "db1 redis promoted"),
    "Redis 4": ("db1.log", f"{REDIS} SLAVE OF 10.0.0.1:6379 enabled (user request)", "db1 redis follows"),
    "Redis 2.8": ("db1.log", "[7] 01 Mar 12:00:07.000 * MASTER MODE enabled", "db1 redis promoted"),
    "Sentinel in syslog": ("syslog", syslog(7, "db1 redis[7]: +sdown master shop 10.0.0.1 6379"), "db1 sentinel noticed"),
    "verbose": ("db1.log", postgres(7, "00000: database system is ready to accept connections"), "db1 postgresql promoted"),
    "jsonlog": ("db1.json", json.dumps({"timestamp": f"{NOW}.000 UTC", "error_severity": "LOG", "message": "database system is ready to accept connections"}), "db1 postgresql promoted"),
    "Patroni's JSON": ("db1.log", json.dumps({"asctime": f"{NOW},000", "levelname": "INFO", "message": PROMOTED[6:]}), "db1 patroni elected"),
    "PostgreSQL 18": ("db1.log", postgres(7, "client backend (PID 9) was terminated by signal 9: Killed"), "db1 postgresql killed"),
    "a PANIC": ("db1.log", postgres(7, "server process (PID 9) was terminated by signal 6: Aborted"), "db1 postgresql crashed"),
    "São Paulo": ("db1.log", f"{at(7 - 3 * 3600)}.000 -03 [7] LOG:  received fast shutdown request", "db1 postgresql steps down"),
    "RFC 5424": ("syslog", f"<134>1 {at(7, '%Y-%m-%dT%H:%M:%SZ')} lb1 haproxy 7 - - Server pg/db1 is UP", "lb1 haproxy published"),
    "a German month": ("syslog", f"Mär 01 12:00:07 db1 patroni[7]: {PROMOTED}", "db1 patroni elected"),
    "MySQL is no vip-manager": ("db1.log", f"{COLLECTED_AT[:26]}Z 0 [Warning] [MY-010055] [Server] IP address '10.0.0.9' could not be resolved\n{COLLECTED_AT[:26]}Z 0 [System] [MY-010229] [Server] Starting XA crash recovery...", "db1 mysql crashed"),
    "mysqlfailover": ("db1.log", f"{NOW} PM INFO Failover complete.", "db1 mysqlfailover promoted"),
    "vip-manager": ("syslog", syslog(7, "db1 vip-manager[7]: Configuring address 10.0.0.5/24 on eth0"), "db1 vip_manager published"),
    "a server that was not stopped": ("syslog", syslog(7, "db1 patroni[7]:   Database cluster state: in production"), "db1 patroni crashed"),
    "keepalived's FAULT": ("syslog", syslog(7, "lb1 Keepalived_vrrp[7]: (VI_1) entering FAULT state"), "lb1 keepalived withdrawn"),
    "a file that keepalived skips": ("syslog", syslog(7, "lb1 Keepalived[7]: Configuration file 'a' is not a regular non-executable file - skipping"), "lb1 keepalived "),
    "an exporter": ("syslog", syslog(7, "db1 systemd[1]: Stopping postgres_exporter.service..."), "db1  ordered"),
    "dmesg": ("db1.txt", "[Sun Mar  1 12:00:07 2026] Out of memory: Killed process 9 (postgres) oom-kill", "db1 postgresql killed"),
}  # fmt: skip
"""A file name and a line, with the expected host, program and meaning."""


@pytest.mark.parametrize("name", LINES)
def test_each_log_format_is_parsed(tmp_path: Path, name: str) -> None:
    """If this fails, logs of another version or collector would show no outage."""
    file, line, expected = LINES[name]
    event = read_logs(write_logs(tmp_path, {file: [line]})).events[-1]
    assert f"{event.host} {identify_program(event)} {event.line.means}" == expected
    assert event.at_s - BEGAN.timestamp() == pytest.approx(7)


def test_containers_of_one_service_are_several_hosts(tmp_path: Path) -> None:
    """If this fails, three servers would be one that is master and replica at once."""
    names = ("db-1", "db-2", "redis-a-1", "sentinel-a-1", "redis-master-1")
    lines = [f"{name} | {postgres(7, 'received promote request')}" for name in names]
    hosts = [event.host for event in read_logs(write_logs(tmp_path, {"all.log": lines})).events]
    assert hosts == ["db-1", "db-2", "a", "a", "redis-master"]


ALL_DAY = range(0, 600, 10)
FAILSAFE = "INFO: Got response from db2 http://10.0.0.2:8008/failsafe: Accepted"
STANDBY = "database system is ready to accept read-only connections"

QUIET: Mapping[str, Files] = {
    "a reload": {"db1.log": [postgres(5, 'configuration file "a.conf" contains errors; unaffected changes were applied')]},
    "a check that always fails": {"syslog": [syslog(second, "db2 consul[7]: Check is now critical: check=primary") for second in ALL_DAY]},
    "a login": {"syslog": [syslog(0, "db1 CRON[7]: x"), syslog(900, "db1 systemd[4711]: Startup finished in 62ms.")], "db1.log": make_leader_lines(ALL_DAY)},
    "failsafe mode": {"db1.log": sorted([*make_leader_lines(ALL_DAY), *(f"{at(second)},500 {FAILSAFE}" for second in range(100, 160, 10))])},
    "a standby that is stopped": {"db2.log": [postgres(0, STANDBY), postgres(900, "received fast shutdown request"), postgres(960, STANDBY)]},
    "a port scan": {"syslog": [syslog(second / 4, "db1 sshd[7]: error: read: Connection reset by peer") for second in range(40)]},
    "another service that is unavailable": {
        "web1/shop.log": [f"{at(second)} ERROR no mail sent: Connection refused" for second in range(100, 200)],
        "db1/patroni.log": make_leader_lines(ALL_DAY),
    },
}  # fmt: skip


@pytest.mark.parametrize("name", QUIET)
def test_harmless_lines_are_not_an_outage(tmp_path: Path, name: str) -> None:
    """If this fails, users would investigate hours of downtime that never happened."""
    assert explain_logs(tmp_path, QUIET[name]).rows == []


@pytest.mark.parametrize(
    "message",
    [
        "Exception on / [GET]\nTraceback (most recent call last):\npsycopg2.OperationalError: could not connect to server",
        "Connection to db:5432 refused. Check that the hostname and port are correct",
        "Redis command timed out",
        "Connection terminated unexpectedly",
        "Retrying save in 30 seconds as it raised OperationalError: connection refused",
    ],
)  # fmt: skip
def test_the_errors_of_a_driver_are_found(tmp_path: Path, message: str) -> None:
    """If this fails, the outage would be missed, or backdated by an announced retry delay."""
    lines = [f"{at(second)},000 ERROR {message}" for second in range(60, 101, 2)]
    (result,) = explain_logs(tmp_path, {"shop.log": lines}).incidents
    assert result.incident.start_s - BEGAN.timestamp() == pytest.approx(60, abs=1)
    assert result.incident.down_s == pytest.approx(40, abs=2)


def test_requests_with_a_thread_each_fail_together(tmp_path: Path) -> None:
    """If this fails, the outage would be missed, because no thread of a large pool fails twice."""
    lines = [
        f"{at(second)} ERROR [exec-{second}] Communications link failure"
        for second in range(60, 81, 2)
    ]
    assert explain_logs(tmp_path, {"shop.log": lines}).rows[0]["down_s"] == pytest.approx(20, abs=2)


def test_a_go_application_is_not_mistaken_for_etcd(tmp_path: Path) -> None:
    """If this fails, the errors of a Go application would be lost, because it logs the same fields
    as etcd.
    """
    line = zap("orders/save.go:12", "not saved", error="driver: bad connection")
    lines = [line.replace(":07.", f":{second}.") for second in range(10, 40)]
    assert len(explain_logs(tmp_path, {"shop.log": lines}).incidents) == 1


FAILOVER = [
    sentinel(65, "+sdown master shop 10.0.0.1 6379"),
    sentinel(65, "+odown master shop 10.0.0.1 6379 #quorum 2/2"),
    sentinel(
        65, "Next failover delay: I will not start a failover before Sun Mar  1 12:07:05 2026"
    ),
    sentinel(66, "+elected-leader master shop 10.0.0.1 6379"),
    sentinel(67, "+switch-master shop 10.0.0.1 6379 10.0.0.2 6379"),
]


def test_unknown_errors_count_during_a_server_fault(tmp_path: Path) -> None:
    """If this fails, the errors of an unknown driver would be ignored during a failover."""
    failed = [f"{at(second)} ERROR cart: RedisTimeout: no answer" for second in range(60, 68)]
    (result,) = explain_logs(
        tmp_path, {"web1/shop.log": failed, "b/sentinel.log": FAILOVER}
    ).incidents
    assert not result.incident.inferred
    assert result.incident.down_s == pytest.approx(8, abs=1.5)
    assert result.incident.cause.where == ("10.0.0.1",)


def test_no_setting_is_guessed(tmp_path: Path) -> None:
    """If this fails, advice would name a value that the user never had."""
    failed = [
        f"{at(second)} ERROR READONLY You can't write against a replica" for second in range(40, 68)
    ]
    result = explain_logs(tmp_path, {"web1/shop.log": failed, "b/sentinel.log": FAILOVER})
    assert result.rows[0]["advice"] == []
    assert any("add configuration files" in note for note in result.notes)


def test_an_unreachable_master_gives_no_outage_length(tmp_path: Path) -> None:
    """During a partition, clients may have continued to write to the unreachable master."""
    seen = [
        sentinel(900, "+sdown master shop 10.0.0.1 6379"),
        sentinel(940, "-sdown master shop 10.0.0.1 6379"),
    ]
    (row,) = explain_logs(tmp_path, {"a.log": seen}).rows
    assert (row["down_s"], row["length"]) == (0, "unknown")


def test_start_up_errors_are_not_part_of_an_outage(tmp_path: Path) -> None:
    """If this fails, start-up errors would lengthen the outage, and move its start away from its
    cause.
    """
    ready = "database system is ready to accept connections"
    killed = "server process (PID 9) was terminated by signal 9: Killed"
    server = {20: "starting PostgreSQL 15.1", 21: ready, 100: killed, 110: ready}
    seconds = (*range(22), *range(100, 110))
    files = {
        "db1/postgresql.log": [postgres(second, text) for second, text in server.items()],
        "web1/shop.log": [f"{at(second)} ERROR could not connect to server" for second in seconds],
    }
    result = explain_logs(tmp_path, files)
    assert [(row["kind"], row["down_s"]) for row in result.rows] == [("program killed", 10)]
    assert any("the cluster was starting" in note for note in result.notes)


def test_no_cause_is_named_without_server_evidence(tmp_path: Path) -> None:
    """If this fails, any fault of the right duration would be accepted, since it fits the client
    errors.
    """
    failed = [
        f"{at(second)} ERROR FATAL: the database system is starting up"
        for second in range(100, 160)
    ]
    result = explain_logs(
        tmp_path, {"web1/shop.log": failed, "db1/patroni.log": make_leader_lines(ALL_DAY)}
    )
    assert result.rows[0]["kind"] == "unknown"
    assert '"the database system is ..."' in result.rows[0]["observed"][0]


def test_connection_exhaustion_is_the_cause(tmp_path: Path) -> None:
    """No host has failed, and the log states the cause explicitly."""
    message = "FATAL:  sorry, too many clients already"
    files = {
        "web1/shop.log": [
            f"{at(second)} ERROR {message.replace('  ', ' ')}" for second in range(100, 160)
        ],
        "db1/postgresql.log": [postgres(second, message) for second in range(100, 160)],
    }
    (row,) = explain_logs(tmp_path, files).rows
    assert (row["kind"], row["setting"]) == ("no connections", "max_connections")


def test_var_log_files_are_not_read_as_configuration(tmp_path: Path) -> None:
    """If this fails, a log without timestamps would be mistaken for invalid configuration."""
    files = {"b/sentinel.log": FAILOVER, "b/apt/term.log": ["Log started: x: [", "a: b: c"]}
    assert not any("not used" in note for note in explain_logs(tmp_path, files).notes)


def test_the_zone_of_local_times_is_taken_from_postgresql(tmp_path: Path) -> None:
    """If this fails, the outage would be reported an hour late."""
    files = {
        "db1/postgresql.log": [f"{at(3600 + 590)} CET [7] LOG:  checkpoint starting: time"],
        "db1/patroni.log": make_leader_lines(range(3600, 4200, 10)),
    }
    assert read_logs(write_logs(tmp_path, files)).events[0].at_s == BEGAN.timestamp()


def test_one_sentinel_refusing_a_client_is_not_an_outage(tmp_path: Path) -> None:
    """If this fails, an outage would be reported, although the client simply asks the next
    Sentinel.
    """
    message = "WARN Cannot reconnect to [10.0.5.33:26379]: Connection refused"
    files = {"web1/shop.log": [f"{at(second)} {message}" for second in range(0, 12, 2)]}
    assert not explain_logs(tmp_path, files).incidents


def test_a_cause_named_by_server_and_clients_is_accepted(tmp_path: Path) -> None:
    """If this fails, a stated cause would be rejected because simulated pools keep their
    connections.
    """
    message = "remaining connection slots are reserved for non-replication superuser connections"
    files = {
        "db1/postgresql.log": [postgres(second, f"FATAL:  {message}") for second in range(45)],
        "web1/shop.log": [
            f"{at(second)} ERROR not saved: FATAL: {message}" for second in range(12, 45)
        ],
    }
    (result,) = explain_logs(tmp_path, files).incidents
    assert result.incident.cause[:2] == ("no connections", ("db1",))


def test_the_proxy_is_updated_when_it_has_the_new_master(tmp_path: Path) -> None:
    """If this fails, an UP in the replicas' backend would be mistaken for the end of the failover."""
    files = {
        "db2/patroni.log": [
            f"{at(0)},000 WARNING: Request failed to db1: GET http://db1:8008/patroni",
            f"{at(1)},000 INFO: promoted self to leader by acquiring session lock",
            postgres(2, "database system is ready to accept connections"),
        ],
        "lb1/haproxy.log": [
            syslog(3, "lb1 haproxy[7]: Server replicas/db3 is UP, reason: Layer7 check passed"),
            syslog(6, "lb1 haproxy[7]: Server primary/db2 is UP, reason: Layer7 check passed"),
        ],
    }
    events, began_s = read_logs(write_logs(tmp_path, files)).events, BEGAN.timestamp()
    assert find_failover_steps(events, "db1")["published"] == began_s + 6


def test_clients_alone_may_name_the_cause(tmp_path: Path) -> None:
    """Redis logs nothing when it refuses writes for its ``maxmemory``."""
    message = "ERROR not saved: OOM command not allowed when used memory > 'maxmemory'."
    result = explain_logs(
        tmp_path, {"web1/shop.log": [f"{at(second)} {message}" for second in range(30)]}
    )
    assert result.rows[0]["kind"] == "memory full"
    assert "reached its maxmemory" in str(result)


def test_a_reload_that_empties_a_backend_is_the_cause(tmp_path: Path) -> None:
    """If this fails, a reload with a wrong check port would be blamed on the healthy servers."""
    proxy = {
        0: "[NOTICE]   (56) : Reloading HAProxy",
        1: "[NOTICE]   (56) : New worker (76) forked",
        2: "Server primary/db1 is DOWN, reason: Layer4 connection problem",
        3: "proxy primary has no server available!",
        40: "[NOTICE]   (56) : Reloading HAProxy",
        41: "[NOTICE]   (56) : New worker (89) forked",
    }
    message = "ERROR not saved: server closed the connection unexpectedly"
    files = {
        "db1/patroni.log": make_leader_lines(range(-100, 100, 10)),
        "lb1/haproxy.log": [
            syslog(second, f"lb1 haproxy[56]: {text}") for second, text in proxy.items()
        ],
        "web1/shop.log": [f"{at(second)} {message}" for second in range(3, 42)],
    }
    (result,) = explain_logs(tmp_path, files).incidents
    assert result.incident.cause[:2] == ("bad change", ("lb1",))
    del files["web1/shop.log"]
    files["lb1/haproxy.log"] = files["lb1/haproxy.log"][:2]
    assert not explain_logs(tmp_path / "well", files).incidents
