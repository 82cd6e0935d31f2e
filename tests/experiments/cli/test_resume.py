"""A study that is killed at any moment can be resumed, and ends with identical tables."""

import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

from sengu.experiments.cli import main
from sengu.experiments.simulation.recording import simulation
from tests.support.notes import DECK_REDIS_NOTE

POINT = ["deck-redis", "--profile", "cloud-2015", "--seed", "5"]
STUDY = [*POINT, "--years", "24", "--horizon", "8d"]
SHORT = [*POINT, "--years", "3", "--horizon", "4d"]
TABLES = ("runs", "incidents", "causes", "loads", "stages", "stores")
TIMEOUT_S = 60.0

Start = Callable[..., subprocess.Popen[str]]
CtrlC = Callable[[int], AbstractContextManager[None]]


def wait_for_chunks(out: Path, count: int) -> None:
    """Wait until ``count`` chunks are complete."""
    end_s = time.monotonic() + TIMEOUT_S
    while len(list((out / "chunks").glob("*.zip"))) < count:
        assert time.monotonic() < end_s, "no chunk was written"
        time.sleep(0.02)


def read_tables(directory: Path) -> list[bytes]:
    """Return the bytes of the Parquet files."""
    return [(directory / f"{name}.parquet").read_bytes() for name in TABLES]


@pytest.fixture(scope="module")
def uninterrupted(tmp_path_factory: pytest.TempPathFactory) -> list[bytes]:
    """The tables of the same study without interruption."""
    out = tmp_path_factory.mktemp("whole")
    assert main(["run", *STUDY, "--workers", "1", "--out", str(out)]) == 0
    return read_tables(out)


def count_saved_runs(out: Path) -> int:
    """Count the runs in the chunk files, from their names."""
    names = [path.stem.split("-") for path in (out / "chunks").glob("*.zip")]
    return sum(int(last) - int(first) + 1 for _, first, last in names)


@pytest.mark.parametrize(
    ("workers", "chunks", "resume_workers", "first_size"),
    [
        pytest.param("1", 2, "2", ["--chunk-runs", "7"], marks=pytest.mark.slow),
        pytest.param("2", 1, "1", [], marks=pytest.mark.slow),
        pytest.param("2", 9, "2", ["--chunk-runs", "1"], marks=pytest.mark.slow),
        ("1", 3, "1", ["--chunk-runs", "1"]),
    ],
)
def test_a_killed_study_resumes_to_identical_tables(
    workers: str,
    chunks: int,
    resume_workers: str,
    first_size: list[str],
    uninterrupted: list[bytes],
    tmp_path: Path,
    capfd: pytest.CaptureFixture[str],
    in_terminal: Start,
) -> None:
    """If this fails, a power failure would lose the finished runs, or change the results."""
    out = tmp_path / "results"
    process = in_terminal("run", *STUDY, "--workers", workers, "--out", str(out), *first_size)
    wait_for_chunks(out, chunks)
    os.kill(process.pid, signal.SIGKILL)
    # The pipes close only after the workers have exited. Python may warn about leaked resources.
    output, errors = process.communicate(timeout=TIMEOUT_S)
    assert (process.returncode, output) == (-signal.SIGKILL, "")
    assert "Traceback" not in errors
    saved = count_saved_runs(out)
    assert 0 < saved < 24 and not (out / "runs.parquet").exists()
    assert main(["resume", str(out), "--workers", resume_workers, "--chunk-runs", "5"]) == 0
    printed = capfd.readouterr()
    assert f"{saved} of 24 runs already done" in printed.err
    assert "downtime" in printed.out
    assert read_tables(out) == uninterrupted
    assert not (out / "chunks").exists()


@pytest.mark.parametrize(
    ("number", "code", "word", "workers", "whole_group"),
    [
        (signal.SIGINT, 130, "interrupted", "1", True),
        (signal.SIGTERM, 143, "terminated", "1", True),
        pytest.param(signal.SIGINT, 130, "interrupted", "2", True, marks=pytest.mark.slow),
        pytest.param(signal.SIGTERM, 143, "terminated", "2", True, marks=pytest.mark.slow),
        pytest.param(signal.SIGTERM, 143, "terminated", "2", False, marks=pytest.mark.slow),
    ],
)
def test_a_signal_leaves_a_resumable_study(
    number: signal.Signals,
    code: int,
    word: str,
    workers: str,
    whole_group: bool,
    tmp_path: Path,
    in_terminal: Start,
) -> None:
    """If this fails, Ctrl-C or a shutdown would print tracebacks, or lose the finished runs."""
    out = tmp_path / "results"
    arguments = ["--profile", "cloud-2015", "--years", "100000", "--workers", workers]
    process = in_terminal("run", "deck-redis", *arguments, "--out", str(out))
    wait_for_chunks(out, 1)
    if whole_group:
        os.killpg(process.pid, number)
    else:
        os.kill(process.pid, number)
    output, errors = process.communicate(timeout=TIMEOUT_S)
    saved = count_saved_runs(out)
    expected = (
        f"sengu: {word}; {saved} runs are saved, and `sengu resume {out}` continues the study\n"
    )
    assert (process.returncode, output, errors) == (code, "", DECK_REDIS_NOTE + expected)
    assert saved > 0
    assert not list((out / "chunks").glob(".*"))


@pytest.mark.slow
def test_repeated_ctrl_c_does_not_hang(tmp_path: Path, in_terminal: Start) -> None:
    """If this fails, after repeated Ctrl-C, the command and its idle workers would never exit."""
    out = tmp_path / "results"
    arguments = ["--profile", "cloud-2015", "--years", "100000", "--workers", "2"]
    process = in_terminal("run", "deck-redis", *arguments, "--out", str(out))
    wait_for_chunks(out, 1)
    for _ in range(4):
        os.killpg(process.pid, signal.SIGINT)
        time.sleep(0.1)
    _, errors = process.communicate(timeout=TIMEOUT_S)
    assert process.returncode == 130
    assert errors.startswith(f"{DECK_REDIS_NOTE}sengu: interrupted; ") and "Traceback" not in errors


@pytest.mark.slow
def test_ctrl_c_does_not_reach_dask_workers(tmp_path: Path, in_terminal: Start) -> None:
    """If this fails, Ctrl-C would kill the workers, and the study would wait for them forever."""
    pytest.importorskip("distributed")
    out = tmp_path / "results"
    arguments = [
        "--profile",
        "cloud-2015",
        "--years",
        "100000",
        "--dask",
        "local",
        "--workers",
        "2",
    ]
    process = in_terminal("run", "deck-redis", *arguments, "--out", str(out))
    wait_for_chunks(out, 1)
    os.killpg(process.pid, signal.SIGINT)
    _, errors = process.communicate(timeout=TIMEOUT_S)
    saved = count_saved_runs(out)
    expected = (
        f"sengu: interrupted; {saved} runs are saved, "
        f"and `sengu resume {out}` continues the study\n"
    )
    # On a slow disk, Dask may print a warning first.
    assert process.returncode == 130 and errors.endswith(expected) and saved > 0
    assert "Traceback" not in errors


@pytest.mark.slow
def test_an_interrupted_study_without_a_directory_leaves_nothing(
    tmp_path: Path, in_terminal: Start
) -> None:
    """If this fails, every Ctrl-C would leave several megabytes in the temporary directory."""
    arguments = ["--years", "100000", "--workers", "1", "--chunk-runs", "1"]
    process = in_terminal("run", *POINT, *arguments, env={**os.environ, "TMPDIR": str(tmp_path)})
    end_s = time.monotonic() + TIMEOUT_S
    while not list(tmp_path.glob("sengu-*/chunks/*.zip")):
        assert time.monotonic() < end_s
        time.sleep(0.02)
    process.send_signal(signal.SIGTERM)
    _, errors = process.communicate(timeout=TIMEOUT_S)
    assert (process.returncode, errors) == (143, f"{DECK_REDIS_NOTE}sengu: terminated\n")
    assert list(tmp_path.iterdir()) == []


def test_the_first_failure_can_end_the_command(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a bug would be reported only after thousands of successful years."""
    original = simulation.simulate

    def raise_in_run(
        order: simulation.RunConfig, run: simulation.DrivenWorld
    ) -> simulation.RunRecord:
        if order.replication == 1:
            raise RuntimeError("the second run is broken")
        return original(order, run)

    out = str(tmp_path)
    command = ["run", *SHORT, "--workers", "1", "--out", out, "--on-error", "raise"]
    with monkeypatch.context() as patch:
        patch.setattr(simulation, "simulate", raise_in_run)
        assert main([*command, "--chunk-runs", "1"]) == 1
        assert main(["resume", out, "--workers", "1", "--on-error", "raise"]) == 1
    first, _, second = capsys.readouterr().err.removeprefix(DECK_REDIS_NOTE).splitlines()
    failed = "sengu: run deck-redis/cloud-2015/1 failed: RuntimeError: the second run is broken"
    assert first == f"{failed}; 1 runs are saved, and `sengu resume {tmp_path}` continues the study"
    assert second.startswith(failed)
    assert main(["resume", out, "--workers", "1"]) == 0


def test_resuming_a_complete_study_prints_its_summary(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, resuming a complete study would fail, or simulate everything again."""
    assert main(["run", *SHORT, "--workers", "1", "--out", str(tmp_path)]) == 0
    summary = capsys.readouterr().out
    before = (tmp_path / "runs.parquet").stat().st_mtime_ns
    assert main(["resume", str(tmp_path)]) == 0
    printed = capsys.readouterr()
    assert (printed.out, printed.err) == (
        summary,
        f"sengu: {tmp_path}: the study is already complete\n",
    )
    assert (tmp_path / "runs.parquet").stat().st_mtime_ns == before
    assert main(["resume", str(tmp_path), "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["points"][0]["sample"]["runs"] == 3


@pytest.mark.slow
def test_a_complete_study_says_that_max_time_changes_nothing(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, users would not learn that more time cannot extend a study that hit its year
    limit.
    """
    arguments = [*POINT, "--precision", "1%", "--max-years", "100", "--horizon", "1d"]
    assert main(["run", *arguments, "--workers", "1", "--out", str(tmp_path)]) == 1
    capsys.readouterr()
    assert main(["resume", str(tmp_path), "--max-time", "1h"]) == 0
    errors = capsys.readouterr().err
    assert (
        errors == f"sengu: {tmp_path}: the study is already complete, so --max-time has no effect\n"
    )
    assert main(["resume", str(tmp_path), "--max-time", "soon"]) == 2


def test_a_path_without_a_study_is_reported(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a mistyped directory would end in a traceback."""
    (tmp_path / "spec.json").write_text("{")
    for name, message in {
        "": "is damaged",
        "nowhere": "contains no study",
        "spec.json": "no study",
    }.items():
        assert main(["resume", str(tmp_path / name)]) == 2
        printed = capsys.readouterr()
        assert printed.out == ""
        assert message in printed.err and printed.err.count("\n") == 1
    (tmp_path / "spec.json").write_text("{}")
    assert main(["resume", str(tmp_path)]) == 2
    assert "contains no unfinished study" in capsys.readouterr().err


def test_an_unfinished_study_is_not_overwritten(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], ctrl_c_after: CtrlC
) -> None:
    """If this fails, repeating a command would discard the runs of an unfinished study."""
    out = tmp_path / "results"
    with ctrl_c_after(1):
        first_command = ["run", *STUDY, "--workers", "1", "--chunk-runs", "1", "--out", str(out)]
        assert main(first_command) == 130
    capsys.readouterr()
    command = ["run", *SHORT, "--workers", "1", "--out", str(out)]
    assert main(command) == 2
    errors = capsys.readouterr().err.removeprefix(DECK_REDIS_NOTE)
    assert "contains another unfinished study" in errors and "years: was 24, now 3" in errors
    assert f"run `sengu resume {out}` to continue, or use `--force` to start over" in errors
    assert errors.count("\n") == 1
    assert main([*command, "--force"]) == 0
    assert not (out / "chunks").exists()
