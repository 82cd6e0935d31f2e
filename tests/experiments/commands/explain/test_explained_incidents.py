"""`sengu explain` on the logs of real outages, compared with what actually happened."""

import json
from datetime import datetime
from pathlib import Path

import pytest

import sengu
from tests.support.parameters import one_in

INCIDENTS = Path(__file__).parent / "incidents"


def difference_s(reported: str, truth: str) -> float:
    """Return the difference between two times, in seconds."""
    return abs((datetime.fromisoformat(reported) - datetime.fromisoformat(truth)).total_seconds())


@pytest.mark.parametrize("name", one_in(3, ["killed-agent", "power-lost", "no-failover"]))
def test_a_real_outage_is_reported_correctly(name: str) -> None:
    """If this fails, users would look for the cause of their outage at the wrong time or on the
    wrong host.
    """
    truth = json.loads((INCIDENTS / name / "truth.json").read_text())
    explanation = sengu.explain(INCIDENTS / name / "logs", INCIDENTS / name / "config", trials=2)
    (incident,) = explanation.incidents
    row = incident.row()
    assert difference_s(row["from"], truth["users"]["from"]) < 1
    assert -1 < row["down_s"] - truth["users"]["seconds_without_writes"] <= 0
    for stage, moment in truth["stages"].items():
        if moment and stage in ("elected", "promoted", "published") and "promoted" in row["stages"]:
            assert difference_s(row["stages"][stage], moment) < 0.5, stage
    assert (row["kind"], row["where"]) == (truth["kind"], truth["where"])
    assert row["setting"] == truth["setting"]["name"]


def test_server_logs_alone_show_an_outage() -> None:
    """If this fails, sengu would report no outage unless it had an application's log."""
    hosts = [INCIDENTS / "power-lost" / "logs" / name for name in ("db1", "db2", "db3", "lb1")]
    (incident,) = sengu.explain(*hosts).incidents
    assert incident.incident.inferred
    assert 25 < incident.incident.down_s <= 39


def test_two_masters_are_named() -> None:
    """If this fails, a split brain would go unreported, and nobody would look for the lost
    writes.
    """
    (report,) = sengu.explain(INCIDENTS / "killed-agent" / "logs").incidents
    ((start_s, end_s),) = report.incident.two_masters
    assert end_s - start_s == pytest.approx(55, abs=1)
    assert "db3 was primary, and db1 had not given up that role" in " ".join(report.observations())


@pytest.mark.slow
def test_a_better_setting_is_simulated() -> None:
    """If this fails, the advice would disagree with the real rerun, in which ttl 20 gave 30 s
    instead of 39 s.
    """
    directory = INCIDENTS / "power-lost"
    (report,) = sengu.explain(directory / "logs", directory / "config").incidents
    assert report.advice[0].setting == "ttl"
    assert report.usual is not None
    assert report.usual.explains(report.incident.down_s)
    assert report.advice[0].down_s == pytest.approx(30, abs=3)
