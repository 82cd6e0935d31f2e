"""Errors, warnings and notes in the Python API."""

import subprocess
import sys
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.results.metrics import parse_metric

PROGRAM = """
import sengu

base = sengu.design("patroni-2-sites")
calm = base.set("patroni.pg.ttl", "20s", name="calm")
print(sengu.run([base, calm], "no-faults", years=1, workers=1, horizon="1d").summary())
"""


@pytest.mark.parametrize("text", ["--two", "it's --set x"])
def test_error_quotes_the_input_unchanged(text: str) -> None:
    """If this fails, the error would quote a string that is not in the user's program."""
    with pytest.raises(sengu.SpecError) as refused:
        sengu.design("deck-redis").set("sentinel.foo.quorum", text)
    assert f"got '{text}'" in str(refused.value)


@pytest.mark.slow
def test_warning_is_raised_once_at_the_calling_line(tmp_path: Path) -> None:
    """If this fails, a notebook would show a warning from inside pydantic for every table."""
    program = tmp_path / "program.py"
    program.write_text(PROGRAM, "utf-8")
    words = [sys.executable, str(program)]
    process = subprocess.run(words, capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stderr
    assert process.stderr.count("Patroni requires") == 1
    assert f"{program}:5: UserWarning" in process.stderr


def test_a_metric_has_the_same_name_everywhere(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a metric name that one command accepts would be an error in another."""
    assert parse_metric("false-failovers").column == "failovers_false"
    words = ["sensitivity", "sentinel-2-hosts", "--profile", "no-faults", "--workers", "1"]
    words += ["--vary", "sentinel.foo.quorum=1,2", "--years", "1", "--horizon", "1d"]
    assert main([*words, "--metric", "false-failovers"]) == 0
    assert "false-failovers a year" in capsys.readouterr().out


@pytest.mark.slow
def test_notes_reach_python_callers() -> None:
    """If this fails, a design that no fault affects would be compared without a warning."""
    name, profile = "patroni-2-sites", "clean-lab"
    note = "PostgreSQL never crashes in patroni-2-sites: no fault of clean-lab kills it"
    studied = sengu.run([name, "sentinel-2-hosts"], profile, years=1, workers=1, horizon="1d")
    assert note in studied.notes
    assert note in studied.compare().notes
    varied = sengu.sensitivity(
        name, profile, {"profile.people.crew": [1, 2]}, years=1, workers=1, horizon="1d"
    )
    assert f"Note: {note.replace(name, 'design')}"[:30] in str(varied)
