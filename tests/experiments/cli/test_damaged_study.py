"""A damaged study directory is reported in one line, without a traceback."""

import json
import shutil
from collections.abc import Callable
from pathlib import Path

import pandas as pd
import pytest

from sengu.experiments.cli import main

INCIDENT = "deck-redis/cloud-2015/0/0"
READERS = {
    "runs": [["plot", "ccdf"], ["plot", "nines"], ["resume"]],
    "incidents": [["plot", "convergence"], ["incidents"], ["replay"], ["shrink"], ["resume"]],
    "causes": [["plot", "waterfall"], ["resume"]],
}
CASES = [(table, arguments) for table, commands in READERS.items() for arguments in commands]


@pytest.fixture(scope="module")
def intact(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A complete study."""
    out = tmp_path_factory.mktemp("sound") / "results"
    arguments = ["run", "deck-redis", "--profile", "cloud-2015", "--years", "2", "--horizon", "20d"]
    assert main([*arguments, "--workers", "1", "--out", str(out)]) == 0
    return out


@pytest.fixture
def study(intact: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A copy of the complete study, in the current directory."""
    monkeypatch.chdir(tmp_path)
    return Path(shutil.copytree(intact, "results"))


def truncate(path: Path) -> None:
    path.write_bytes(path.read_bytes()[:-100])


def replace_with_text(path: Path) -> None:
    path.write_text("design,profile\n")


def replace_columns(path: Path) -> None:
    pd.DataFrame({"design": ["x"] * 2, "height": [1.0, 2.0]}).to_parquet(path)


def replace_numbers_with_text(path: Path) -> None:
    table = pd.read_parquet(path)
    table["replication"] = table["class_down_s" if "class_down_s" in table else "value"] = "first"
    table.to_parquet(path)


@pytest.mark.parametrize(
    "damage", [truncate, replace_with_text, replace_columns, replace_numbers_with_text, Path.unlink]
)
@pytest.mark.parametrize(
    ("table", "arguments"), CASES, ids=[f"{t}, {' '.join(w)}" for t, w in CASES]
)
def test_a_damaged_table_is_reported(
    table: str,
    arguments: list[str],
    damage: Callable[[Path], None],
    study: Path,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, users would get an Arrow traceback instead of the name of the file."""
    damage(study / f"{table}.parquet")
    incident = [INCIDENT] if arguments[0] in ("replay", "shrink") else []
    assert main([*arguments, str(study), *incident]) == 2
    captured = capsys.readouterr()
    assert captured.out == ""
    assert captured.err.count("\n") == 1
    assert f"{table}.parquet" in captured.err
    assert not list(Path().glob("*.png"))


@pytest.mark.parametrize("arguments", [["plot", "ccdf"], ["resume"]])
def test_mixed_files_of_two_studies_are_reported(
    arguments: list[str], study: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, one study's years would be reported under the name and seed of another."""
    completion, spec = json.loads((study / "complete.json").read_text()), study / "spec.json"
    original = spec.read_text()

    def read_error_output() -> str:
        assert main([*arguments, str(study)]) == 2
        return capsys.readouterr().err

    # Without checksums, as sengu 0.1.0 wrote it.
    older = {"runs": 3, "failed": 0, "spec": completion["spec"]}
    (study / "complete.json").write_text(json.dumps(older))
    assert "runs.parquet has 2 runs, but complete.json lists 3" in read_error_output()
    (study / "complete.json").write_text("{}")
    assert "complete.json is damaged" in read_error_output()
    (study / "complete.json").write_text(json.dumps(completion))
    spec.write_text(original.replace('"seed": 0', '"seed": 1'))
    assert "spec.json was changed after the study was run" in read_error_output()
    spec.write_text(original[:100])
    assert "spec.json is damaged" in read_error_output()


def test_a_damaged_sensitivity_table_is_reported(
    study: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, ``sengu plot tornado`` would end in a pandas traceback."""
    (study / "sensitivity.csv").write_bytes(b"\xff\x00")
    assert main(["plot", "tornado", str(study)]) == 2
    assert "sensitivity.csv cannot be read" in capsys.readouterr().err


def test_a_damaged_spec_is_not_overwritten(study: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, running into a directory with a damaged spec would end in a traceback."""
    (study / "complete.json").unlink()
    (study / "chunks").mkdir()
    (study / "spec.json").write_text('{"points": 3}')
    arguments = ["run", "deck-redis", "--profile", "no-faults", "--years", "1"]
    assert main([*arguments, "--out", str(study)]) == 2
    assert "spec.json is damaged" in capsys.readouterr().err
