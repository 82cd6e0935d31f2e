"""Users' files are never removed, and damage to stored studies is detected."""

import json
import os
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pandas as pd
import pytest

from sengu.experiments.cli import main
from sengu.experiments.commands.base.studies import finish_study
from sengu.experiments.errors import StudyRefused
from sengu.experiments.results.parquet import read_tables
from sengu.experiments.results.schema import RECORDED_TABLES, ResultsError
from sengu.experiments.study import claiming
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.execution import Execution, end_study, resume_study, run_study
from sengu.experiments.study.storage import require_complete
from tests.support.small_study import interrupted, study, tables_of

SHORT = ["deck-redis", "--profile", "no-faults", "--horizon", "1d", "--years", "2"]


@pytest.fixture(scope="module")
def complete_study(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A complete study."""
    directory = tmp_path_factory.mktemp("whole")
    run_study(study(), directory=directory)
    return directory


@pytest.fixture
def stored(complete_study: Path, tmp_path: Path) -> Path:
    """A copy of the complete study."""
    return Path(shutil.copytree(complete_study, tmp_path / "stored"))


USER_FILES = ("chunks/thesis.txt", "chunks/2024/0-0-0.zip", ".thesis.tmp", "notes.parquet", "a.tmp")


def add_user_files(directory: Path) -> None:
    for name in USER_FILES:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text("mine")


def remaining_user_files(directory: Path) -> tuple[str, ...]:
    return tuple(name for name in USER_FILES if (directory / name).exists())


def test_force_removes_only_what_sengu_wrote(tmp_path: Path) -> None:
    """If this fails, a user's own files in the directory would be deleted."""
    add_user_files(tmp_path)
    (tmp_path / "chunks" / "0-0-0.zip").write_bytes(b"")
    (tmp_path / ".runs.parquet.77.tmp").write_bytes(b"")
    for _ in range(2):
        finish_study(study(years=1), Execution(), tmp_path, force=True)
        assert remaining_user_files(tmp_path) == USER_FILES and require_complete(tmp_path) == 0
    finish_study(study(years=2), Execution(), tmp_path)
    assert remaining_user_files(tmp_path) == USER_FILES and require_complete(tmp_path) == 0
    assert not [*tmp_path.glob("chunks/*.zip"), *tmp_path.glob(".runs*")]


def test_resuming_removes_only_what_sengu_wrote(complete_study: Path, tmp_path: Path) -> None:
    """If this fails, finishing a study would delete files that a user had added in the meantime."""
    interrupted(tmp_path, 3)
    add_user_files(tmp_path)
    resume_study(tmp_path, Execution())
    assert remaining_user_files(tmp_path) == USER_FILES
    assert tables_of(tmp_path) == tables_of(complete_study)


def test_a_foreign_file_of_the_same_name_is_not_overwritten(tmp_path: Path) -> None:
    """If this fails, an unrelated spec.json, such as an API description, would be lost."""
    spec, table = tmp_path / "api" / "spec.json", tmp_path / "data" / "runs.parquet"
    for path in (spec, table):
        path.parent.mkdir()
    spec.write_text('{"openapi": "3.1.0", "paths": {}}')
    pd.DataFrame({"athlete": ["a"], "km": [42.2]}).to_parquet(table)
    for path in (spec, table):
        before = path.read_bytes()
        with pytest.raises(StudyRefused, match=f"{path} is not a sengu file"):
            finish_study(study(), Execution(), path.parent, force=True)
        assert path.read_bytes() == before


@pytest.mark.parametrize("ending", [resume_study, end_study])
def test_editing_the_spec_does_not_discard_saved_years(
    ending: object, complete_study: Path, tmp_path: Path
) -> None:
    """If this fails, editing the seed would discard a night of simulation."""
    interrupted(tmp_path, 5)
    spec, chunks = tmp_path / "spec.json", sorted((tmp_path / "chunks").iterdir())
    original = spec.read_text()
    spec.write_text(original.replace('"seed": 3', '"seed": 4'))
    arguments = [tmp_path, Execution()] if ending is resume_study else [tmp_path]
    with pytest.raises(StudyRefused, match=r"was changed after 5 runs had been saved"):
        ending(*arguments)  # type: ignore[operator]
    assert sorted((tmp_path / "chunks").iterdir()) == chunks
    spec.write_text(original)
    resume_study(tmp_path, Execution())
    assert tables_of(tmp_path) == tables_of(complete_study)


def test_each_flipped_bit_is_noticed(stored: Path) -> None:
    """If this fails, one flipped bit would silently give results such as 2.68e+14 interventions a
    year.
    """
    draw = random.Random(5)
    for name in (*RECORDED_TABLES, "complete"):
        path = stored / (f"{name}.parquet" if name in RECORDED_TABLES else "complete.json")
        intact = path.read_bytes()
        for _ in range(4):
            damaged = bytearray(intact)
            damaged[draw.randrange(len(intact))] ^= 1 << draw.randrange(8)
            # Use a new inode, because bit rot does not update a file's timestamps.
            path.unlink()
            path.write_bytes(damaged)
            with pytest.raises((ResultsError, StudyRefused), match=path.name):
                require_complete(stored)
                read_tables(stored)
        path.write_bytes(intact)
    read_tables(stored)


def test_a_study_without_checksums_opens(stored: Path) -> None:
    """If this fails, studies from before checksums would be reported as damaged."""
    complete = stored / "complete.json"
    document = json.loads(complete.read_text())
    # The keys that 0.1.0 reads from this file are still present.
    assert {"runs", "failed", "spec", "years"} < document.keys()
    del document["tables"], document["checksum"]
    complete.write_text(json.dumps(document))
    assert require_complete(stored) == 0
    read_tables(stored)


@pytest.mark.slow
def test_an_extended_study_has_the_checks_of_a_fresh_one(tmp_path: Path) -> None:
    """If this fails, the interim checks would depend on how often a study was extended."""
    short = replace(study(years=12), precision=Decision("writes-lost", margin_share=0.01))
    longer = replace(short, replications=20)
    for item, name in ((short, "grown"), (longer, "grown"), (longer, "fresh")):
        finish_study(item, Execution(), tmp_path / name)
    records = [(tmp_path / name / "complete.json").read_bytes() for name in ("grown", "fresh")]
    looks = json.loads(records[0])["stopping"]["looks"]
    assert [item["years"] for item in looks] == [10, 20]
    assert records[0] == records[1]


@pytest.mark.slow
def test_a_time_limit_never_drops_saved_years(tmp_path: Path) -> None:
    """If this fails, extending a study with a short time limit would lose years."""
    short = replace(study(years=12), precision=Decision("writes-lost", margin_share=0.01))
    finish_study(short, Execution(), tmp_path)
    longer = replace(short, replications=20)
    assert len(finish_study(longer, Execution(max_time_s=0.0), tmp_path).tables.runs) == 2 * 10


def test_a_non_utf_8_name_is_refused_before_the_simulation(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, a night of simulation would end in a traceback from Arrow."""
    monkeypatch.chdir(tmp_path)
    assert main(["show", "deck-redis"]) == 0
    design = os.fsdecode(b"caf\xe9.yaml")
    try:
        Path(design).write_text(capsys.readouterr().out)
    except OSError:
        pytest.skip("this file system has UTF-8 names only")
    assert main(["run", design, *SHORT[1:]]) == 2
    assert main(["run", *SHORT, "--out", os.fsdecode(b"caf\xe9")]) == 2
    first, second = capsys.readouterr().err.splitlines()
    assert "is not valid UTF-8; rename the file" in first
    assert "is not valid UTF-8; choose another directory" in second


def test_a_permission_error_is_not_reported_as_damage(
    stored: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, users would rerun an intact study because of a missing permission."""

    def refused(self: Path, *_: object, **__: object) -> None:
        raise PermissionError(13, "Permission denied", str(self))

    with monkeypatch.context() as patch:
        patch.setattr(Path, "open", refused)
        with pytest.raises(ResultsError, match=r"runs\.parquet cannot be read: permission denied"):
            read_tables(stored)


@pytest.mark.parametrize("error", [MemoryError(), OSError("Failed to launch worker thread")])
def test_a_memory_error_is_not_reported_as_damage(
    error: Exception, stored: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, users would discard an intact study because their container is small."""

    def refused(*_: object, **__: object) -> None:
        raise error

    monkeypatch.setattr("pyarrow.parquet.ParquetFile", refused)
    with pytest.raises(ResultsError, match=r"runs\.parquet cannot be read: ") as caught:
        read_tables(stored)
    assert "--force" not in str(caught.value)


def test_the_advice_for_a_damaged_study_works(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, following the message would give the same error again."""
    words = ["run", *SHORT, "--workers", "1", "--out", str(tmp_path)]
    assert main(words) == 0
    (tmp_path / "runs.parquet").write_bytes(b"PAR1")
    capsys.readouterr()
    assert main(words) == 2
    assert "run the study again with --force" in capsys.readouterr().err
    assert main([*words, "--force"]) == 0


def test_a_missing_completion_marker_is_named(
    stored: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the error would not say which file is missing."""
    (stored / "complete.json").unlink()
    for words in (["resume"], ["run", *SHORT, "--out"]):
        assert main([*words, str(stored)]) == 2
        assert "complete.json" in capsys.readouterr().err


@pytest.mark.skipif(not hasattr(signal, "SIGHUP"), reason="no terminal hangs up here")
@pytest.mark.slow
@pytest.mark.parametrize("workers", ["1", "2"])
def test_a_closed_terminal_leaves_nothing_behind(
    workers: str, tmp_path: Path, in_terminal: Callable[..., subprocess.Popen[str]]
) -> None:
    """If this fails, each closed window would leave some megabytes in the temporary directory."""
    words = ["--profile", "cloud-2015", "--years", "100000", "--workers", workers]
    environment = {**os.environ, "TMPDIR": str(tmp_path)}
    process = in_terminal("run", "deck-redis", *words, env=environment)
    end_s = time.monotonic() + 60
    while not list(tmp_path.glob("sengu-*/chunks/*.zip")):
        assert time.monotonic() < end_s
        time.sleep(0.02)
    os.killpg(process.pid, signal.SIGHUP)
    _, errors = process.communicate(timeout=60)
    assert process.returncode == 128 + signal.SIGHUP
    assert errors.splitlines()[-1] == "sengu: terminated"
    assert list(tmp_path.iterdir()) == []


def test_a_finished_study_on_a_read_only_disk_is_shown(
    stored: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, reading a study would require a writable disk."""

    def refused(**_: object) -> None:
        raise OSError(30, "Read-only file system")

    monkeypatch.setattr(claiming, "TemporaryDirectory", refused)
    assert finish_study(study(), Execution(), stored).directory == stored
    with pytest.raises(StudyRefused, match=f"^{stored}: read-only file system$"):
        finish_study(study(), Execution(), stored, force=True)
