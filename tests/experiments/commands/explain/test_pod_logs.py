"""Outages on Kubernetes, from what ``kubectl logs --prefix`` prints; model-written lines."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import sengu

Lines = Iterator[tuple[float, str]]
BEGIN = datetime(2026, 3, 4, 2, 10, tzinfo=UTC)
OPERATOR = "cnpg-controller-manager-6f9c5-x2k4p"


def at(seconds: float) -> datetime:
    return BEGIN + timedelta(seconds=seconds)


def json_line(seconds: float, pod: str, message: str, **fields: object) -> tuple[float, str]:
    identity = (
        {"controllerGroup": "postgresql.cnpg.io"} if pod == OPERATOR else {"logging_pod": pod}
    )
    entry = {"level": "info", "ts": f"{at(seconds):%Y-%m-%dT%H:%M:%S.%fZ}", "msg": message}
    return (
        seconds,
        f"[pod/{pod}/postgres] {json.dumps(entry | identity | fields, separators=(',', ':'))}",
    )


def postgres(seconds: float, pod: str, message: str, level: str = "LOG") -> tuple[float, str]:
    record = {"error_severity": level, "sql_state_code": "00000", "message": message}
    return json_line(seconds, pod, "record", logger="postgres", record=record)


def routine_lines(pod: str, until_s: int) -> Lines:
    step = "checkpoint" if pod == "orders-1" else "restartpoint"
    return (
        postgres(second, pod, f"{step} starting: time") for second in range(-3000, until_s, 300)
    )


def takeover(seconds: float, lease_s: float) -> Lines:
    yield json_line(seconds, "orders-2", "Acquiring primary lease")
    seconds += lease_s
    yield json_line(seconds, "orders-2", "Setting myself as primary")
    yield postgres(seconds + 0.1, "orders-2", "received promote request")
    yield postgres(seconds + 0.5, "orders-2", "database system is ready to accept connections")
    yield json_line(seconds + 1.0, "orders-2", "Finished setting myself as primary")
    streams = "started streaming WAL from primary at 0/7000000 on timeline 2"
    yield postgres(seconds + 2.0, "orders-3", streams)
    yield from (line for pod in ("orders-2", "orders-3") for line in routine_lines(pod, 900))


def make_lost_node_log() -> Lines:
    yield from routine_lines("orders-1", 0)
    for pod in ("orders-2", "orders-3"):
        yield postgres(5, pod, "terminating walreceiver due to timeout", "FATAL")
    yield json_line(48.0, OPERATOR, "Current primary isn't healthy, initiating a failover")
    yield json_line(49.0, OPERATOR, "Failing over", newPrimary="orders-2")
    yield from takeover(49.2, 16)


def make_drained_node_log() -> Lines:
    yield from routine_lines("orders-1", 0)
    message = "Current primary is running on unschedulable node, triggering a switchover"
    yield json_line(0.0, OPERATOR, message)
    message = "This is the former primary instance. Shutting it down to allow it to be demoted."
    yield json_line(0.3, "orders-1", message)
    yield postgres(0.5, "orders-1", "received fast shutdown request")
    yield postgres(0.9, "orders-1", "database system is shut down")
    yield from takeover(0.4, 1.5)


def patroni(seconds: float, pod: str, message: str, level: str = "INFO") -> tuple[float, str]:
    return seconds, f"[pod/{pod}/postgres] {at(seconds):%Y-%m-%d %H:%M:%S},000 {level}: {message}"


def make_api_outage_log() -> Lines:
    leads = "no action. I am (orders-0), the leader with the lock"
    follows = "no action. I am (orders-1), a secondary, and following a leader (orders-0)"
    for second in (*range(-595, 0, 10), *range(130, 600, 10)):
        yield from (patroni(second, "orders-0", leads), patroni(second, "orders-1", follows))
    for pod in ("orders-0", "orders-1"):
        failed = "ObjectCache.run K8sConnectionFailed('No more API server nodes in the cluster')"
        yield from (patroni(second, pod, failed, "ERROR") for second in range(10, 120, 11))
        for second in range(15, 120, 10):
            yield patroni(second, pod, "Error communicating with DCS", "ERROR")
            yield patroni(second + 0.5, pod, "DCS is not accessible")
    yield patroni(15, "orders-0", "demoting self because DCS is not accessible and I was a leader")
    yield patroni(15, "orders-0", "Demoting self (offline)")
    yield patroni(121, "orders-0", "promoted self to leader because I had the session lock")


@pytest.mark.parametrize(
    ("lines", "kind", "down_s"),
    [
        (make_lost_node_log, "host lost", 0),
        (make_drained_node_log, "planned work", 0),
        (make_api_outage_log, "unknown", 106),
    ],
)
def test_pod_logs_show_the_fault(
    lines: Callable[[], Lines], kind: str, down_s: float, tmp_path: Path
) -> None:
    """If this fails, pod logs would go unrecognised, or be blamed on an etcd that the cluster does
    not have.
    """
    (tmp_path / "pods.log").write_text("".join(f"{line}\n" for _, line in sorted(lines())))
    explanation = sengu.explain(tmp_path)
    (incident,) = (report.incident for report in explanation.incidents)
    assert incident.down_s == pytest.approx(down_s, abs=8)
    assert "etcd" not in str(explanation)
    assert incident.cause.kind == kind
    assert ("DCS" in str(explanation)) if kind == "unknown" else ("promoted" in incident.moments)
