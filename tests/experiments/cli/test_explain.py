"""The `sengu explain` command line."""

import json
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.explain.timeline import build_timeline
from tests.support.paths import TESTS

POWER_LOST = TESTS / "experiments/commands/explain/incidents/power-lost"


def test_the_first_line_says_how_long_and_why(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, the length and the cause would be buried in the report."""
    monkeypatch.setenv("COLUMNS", "100")
    note, picture, table = (tmp_path / name for name in ("note.md", "outage.svg", "outages.csv"))
    written = ["--out", str(note), "--timeline", str(picture), "--csv", str(table)]
    assert main(["explain", str(POWER_LOST / "logs"), *written]) == 0
    out = capsys.readouterr().out
    impact, cause, *_ = out.splitlines()
    assert impact.startswith("Some or all writes failed for at least 38 s")
    assert cause == "Inferred cause: probably db1 went down without a shutdown."
    assert "the clock of db2 was 40 s ahead" in out
    assert 0 < note.read_text().index("## Observed") < note.read_text().index("## Inferred")
    assert "<svg" in picture.read_text()
    assert table.read_text().splitlines()[1].endswith("host lost,db1")


def test_json_has_the_worst_incident_at_the_top_level(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, scripts that read these keys would break."""
    assert main(["explain", "--json", str(POWER_LOST / "logs")]) == 0
    result = json.loads(capsys.readouterr().out)
    assert {"from", "until", "kind", "where", "stages", "setting"} <= {*result}
    assert len(result["incidents"]) == 1


def test_configuration_files_alone_are_refused(capsys: pytest.CaptureFixture[str]) -> None:
    """Without a log there is nothing to explain, so the command reports an error."""
    assert main(["explain", str(POWER_LOST / "config")]) == 2
    assert "none of these files is a log" in capsys.readouterr().err


def test_unrecognised_logs_are_not_reported_as_healthy(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """If this fails, a bare "no outage" would suggest that all was well, even for a table of
    outages.
    """
    healthy, table = tmp_path / "patroni.log", tmp_path / "outages.csv"
    healthy.write_text(
        "2026-12-22 10:01:00,123 INFO: no action. I am (db1), the leader with the lock\n"
    )
    table.write_text("start,end,cause\n2026-02-11 03:12:00,2026-02-11 03:13:05,crash\n")
    outputs = []
    for file in (healthy, table):
        assert main(["explain", str(file)]) == 0
        outputs.append(capsys.readouterr().out)
    assert all("no outage" in output for output in outputs)
    assert ["sengu learn" in output for output in outputs] == [False, True]


def test_a_primary_that_falls_silent_is_drawn_as_primary() -> None:
    """If this fails, the figure would show a replica failing, because a dead primary logs no final
    line.
    """
    result = sengu.explain(str(POWER_LOST / "logs"))
    lane = build_timeline(result.incidents[0].incident).intervals.query("lane == 'db1'")
    assert [*lane["state"]] == ["primary"]


def test_a_host_is_silent_while_it_boots() -> None:
    """If this fails, a host would refuse connections while it boots, which shortens the election by
    two seconds.
    """
    worst = sengu.explain(POWER_LOST / "logs", POWER_LOST / "config").worst
    assert worst is not None
    assert worst.usual is not None
    low_s, high_s = worst.usual.of_stage("elect")
    assert low_s - 0.1 <= worst.incident.stages["elect"] <= high_s + 0.1


@pytest.mark.slow
def test_released_advice_attributes_still_work() -> None:
    """If this fails, a program that was written for 0.3.0 would end in an AttributeError."""
    worst = sengu.explain(POWER_LOST / "logs", POWER_LOST / "config").worst
    assert worst is not None
    assert worst.advice[0].gain_s == pytest.approx(worst.incident.down_s - worst.would_be_s[0])
    assert worst.incident.said
    assert not worst.incident.began_earlier
    assert worst.usual.stages[0]["no-spare"] == 0.0
