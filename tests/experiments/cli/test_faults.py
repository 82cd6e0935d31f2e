"""The output and exit code of ``sengu faults`` as a CI check."""

import csv
import json
from pathlib import Path

import pytest

from sengu.experiments.cli import main

QUICK = ["--repeat", "1", "--workers", "1"]
DESIGN = "sentinel-2-hosts"


def test_a_long_outage_fails_the_check(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a pull request would pass that makes an outage of an hour possible."""
    assert main(["faults", DESIGN, *QUICK, "--all", "--max-down", "60s"]) == 1
    captured = capsys.readouterr()
    assert "sengu inject sentinel-2-hosts --fault 'down a at 60s for 30min'" in captured.out
    assert captured.err.startswith("sengu: service is down for more than 60s after down a, ")
    assert main(["faults", DESIGN, *QUICK, "--against", DESIGN, "--max-down", "60s"]) == 0
    assert "nothing is worse" in capsys.readouterr().out


@pytest.mark.slow
def test_all_faults_are_in_the_files(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, exported files would contain less than the terminal shows."""
    table, picture = tmp_path / "faults.csv", tmp_path / "faults.png"
    words = ["--csv", str(table), "--figure", str(picture), "--json"]
    assert main(["faults", DESIGN, *QUICK, *words]) == 0
    rows = json.loads(capsys.readouterr().out)
    with table.open(encoding="utf-8") as file:
        assert [row["fault"] for row in csv.DictReader(file)] == [row["fault"] for row in rows]
    assert picture.read_bytes().startswith(b"\x89PNG")


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--against", "deck-redys"], "did you mean 'deck-redis'?"),
        (["--max-down", "60"], "--max-down: "),
        (["--lasts", "0s"], "--lasts: "),
        (["--figure", "faults.gif"], "--figure: "),
    ],
)
def test_invalid_arguments_fail_before_simulating(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, users would wait half a minute to learn that an option is invalid."""
    assert main(["faults", "deck-full", "--repeat", "1000000", *words]) == 2
    captured = capsys.readouterr()
    assert message in captured.err
    assert captured.err.count("\n") == 1
