"""Outages of MySQL and MariaDB, explained from the servers' own logs."""

from __future__ import annotations

import lzma
from pathlib import Path

import pytest

import sengu

LOGS = Path(__file__).parent / "mysql-logs"


@pytest.mark.parametrize(
    ("name", "kind", "host", "down_s"),
    [
        ("galera-killed", "program killed", "a", 6.2),
        ("galera-partition", "network cut", "a", 7.4),
        ("galera-hung-20s", "program hung", "a", 8.4),
        ("mysql-group-killed", "program killed", "a", 21.7),
        ("mysql-group-partition", "network cut", "b", 21.7),
    ],
)
def test_real_server_logs_show_the_fault(name: str, kind: str, host: str, down_s: float) -> None:
    """MariaDB's timestamps have whole seconds, and commits stall again when the node rejoins."""
    explanation = sengu.explain(LOGS / name, trials=1)
    (incident,) = (report.incident for report in explanation.incidents)
    assert (incident.cause.kind, incident.cause.where) == (kind, (host,))
    assert 2 <= incident.down_s <= down_s
    assert str(explanation).startswith("Writes could not commit for at least ")


def test_a_group_never_has_two_primaries(tmp_path: Path) -> None:
    """A primary that hung until it was expelled logs the expulsion only later."""
    for log in (LOGS / "mysql-group-partition").glob("*/*"):
        lines = lzma.decompress(log.read_bytes()).decode().splitlines(keepends=True)
        if log.parent.name == "b":  # as if it had been frozen during the partition
            lines = [line for line in lines if line[11:16] != "01:31"]
        (tmp_path / f"{log.parent.name}.log").write_text("".join(lines))
    old, new = sengu.explain(tmp_path).worst.incident.reigns
    assert (old.host, old.end_s) == ("b", new.start_s)
