"""HAProxy's log bounds an outage, and joins the periods in which clients logged errors."""

from __future__ import annotations

from pathlib import Path

import pytest

import sengu


def line(seconds: int, text: str) -> str:
    return f"2026-03-01T12:{seconds // 60:02}:{seconds % 60:02}+00:00 {text}\n"


def proxy_log(backend: str, until_s: int) -> str:
    messages = (
        (10, f"Server {backend}/db1 is DOWN, reason: Layer4 timeout, check duration: 4001ms."),
        (10, f"proxy '{backend}' has no server available!"),
        (15, "Server other/db3 is UP, reason: Layer7 check passed"),
        (until_s, f"Server {backend}/db2 is UP, reason: Layer7 check passed"),
    )
    return "".join(line(at_s, f"lb1 haproxy[58]: {text}") for at_s, text in messages)


@pytest.mark.parametrize(("backend", "down_s"), [("shop", 190), ("shop_replicas", 0)])
def test_no_server_until_the_next_up_is_an_outage(
    tmp_path: Path, backend: str, down_s: int
) -> None:
    """If this fails, the length would be unknown, or the loss of all readers would count as failed
    writes.
    """
    (tmp_path / "haproxy.log").write_text(proxy_log(backend, 200))
    reports = sengu.explain(tmp_path, trials=1).incidents
    assert sum(report.incident.down_s for report in reports) == down_s


@pytest.mark.parametrize(("pause_s", "end_s"), [(20, 70), (200, 500)])
def test_clients_that_wait_do_not_split_an_outage(tmp_path: Path, pause_s: int, end_s: int) -> None:
    """If this fails, errors before and after a silent wait would be reported as two outages."""
    error = (
        "app1 shop[9]: ERROR psycopg2.OperationalError: server closed the connection unexpectedly"
    )
    times = (*range(11), *range(10 + pause_s, end_s + 1))
    (tmp_path / "haproxy.log").write_text(proxy_log("shop", 10 + pause_s))
    (tmp_path / "shop.log").write_text("".join(line(at_s, error) for at_s in times))
    (report,) = sengu.explain(tmp_path, trials=1).incidents
    assert (len(report.incident.interruptions), report.incident.down_s) == (1, end_s)
