"""Output and error messages of ``sengu adjust``."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from sengu.experiments.cli import main

DESIGNS = ("deck-redis", "deck-redis-never-moved")


def run_comparison(out: Path, years: int, horizon: str, workers: str = "1") -> Path:
    """Run a study of two designs and return its directory."""
    arguments = ["--profile", "cloud-2015", "--years", str(years), "--horizon", horizon]
    assert main(["compare", *DESIGNS, *arguments, "--workers", workers, "--out", str(out)]) == 0
    return out


@pytest.fixture(scope="module")
def study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A small study that is large enough to print every table."""
    return run_comparison(tmp_path_factory.mktemp("adjust") / "study", 20, "20d")


@pytest.fixture(scope="module")
def long_study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A study that is long enough for a measurable variance reduction."""
    return run_comparison(tmp_path_factory.mktemp("adjust") / "study", 120, "90d", "2")


@pytest.mark.slow
def test_split_brain_variance_is_greatly_reduced(
    long_study: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, control variates would not exploit that partitions largely determine
    split-brain time.
    """
    capsys.readouterr()
    assert main(["adjust", str(long_study), "--json"]) == 0
    rows = json.loads(capsys.readouterr().out)
    split = [row for row in rows if row["metric"] == "split brain, s/year"]
    assert [(row["design"], row["less"]) for row in split] == [
        (DESIGNS[0], ""),
        (DESIGNS[1], ""),
        (DESIGNS[1], DESIGNS[0]),
    ]
    first = split[0]
    assert first["variance_factor"] > 20 and split[2]["variance_factor"] > 3
    assert first["plain_low"] < first["adjusted"] < first["plain_high"]
    adjusted_width = first["adjusted_high"] - first["adjusted_low"]
    assert adjusted_width < (first["plain_high"] - first["plain_low"]) / 5
    assert first["years"] == 120 and not first["thin"]


@pytest.mark.parametrize(
    ("name", "years"), [("study", 20), pytest.param("long_study", 120, marks=pytest.mark.slow)]
)
def test_the_tables_are_readable(
    name: str, years: int, request: pytest.FixtureRequest, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, lines would overflow the terminal, or the table's notes would be missing."""
    study = request.getfixturevalue(name)
    capsys.readouterr()
    assert main(["adjust", str(study)]) == 0
    printed = capsys.readouterr().out
    assert f"deck-redis-never-moved minus deck-redis, under cloud-2015, {years} years" in printed
    assert "1 means no gain" in " ".join(printed.split())
    assert max(map(len, printed.splitlines())) <= 100


def test_an_unusable_study_is_reported(
    study: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a missing study or table would cause a traceback or an empty table."""
    assert main(["adjust", str(tmp_path)]) == 2
    assert "contains no complete study" in capsys.readouterr().err
    old = tmp_path / "old"
    shutil.copytree(study, old)
    (old / "controls.parquet").unlink()
    assert main(["adjust", str(old)]) == 2
    assert "there is no controls.parquet" in capsys.readouterr().err


def test_a_study_without_events_is_explained(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an empty table would look like an error."""
    out = tmp_path / "quiet"
    arguments = ["--profile", "no-faults", "--years", "2", "--horizon", "1d", "--workers", "1"]
    assert main(["run", "sentinel-3-hosts", *arguments, "--out", str(out)]) == 0
    capsys.readouterr()
    assert main(["adjust", str(out)]) == 0
    assert "no events occurred" in capsys.readouterr().out
