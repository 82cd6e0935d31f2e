"""Unwritable output paths are reported before the work starts, and leave nothing behind."""

import os
import shlex
from pathlib import Path

import pytest

from sengu.experiments.cli import main

LONG = "x" * 300
FAULT = ["--fault", "kill redis@a01 at 60s", "--until", "61s"]
STUDY = ["deck-redis", "--profile", "no-faults", "--years", "1", "--workers", "1"]
OUTPUT_OPTIONS = [
    (["inject", "deck-redis", *FAULT], "--csv", ".csv"),
    (["inject", "deck-redis", *FAULT], "--timeline", ".png"),
    (["review", *STUDY], "--out", ".html"),
]
UNWRITABLE = [
    ("nowhere/x", "no such directory"),
    ("file/x", "no such directory"),
    (LONG, "file name too long"),
    ("/proc/x", "no such file or directory"),
]


@pytest.mark.parametrize(("stem", "reason"), UNWRITABLE, ids=[case[0][:9] for case in UNWRITABLE])
@pytest.mark.parametrize(
    ("words", "option", "suffix"), OUTPUT_OPTIONS, ids=[case[1] for case in OUTPUT_OPTIONS]
)
def test_unwritable_file_is_reported_before_the_work(
    words: list[str],
    option: str,
    suffix: str,
    stem: str,
    reason: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, hours of work would produce nothing, or leave empty directories behind."""
    monkeypatch.chdir(tmp_path)
    Path("file").touch()
    monkeypatch.setattr("sengu.experiments.study.chunk_work.simulate_all", None)
    monkeypatch.setattr("sengu.experiments.commands.inject.running.run_trial", None)
    assert main([*words, option, stem + suffix]) == 2
    captured = capsys.readouterr()
    assert captured.out == ""
    assert captured.err == f"sengu: {option}: {stem}{suffix}: {reason}\n"
    assert [path.name for path in tmp_path.iterdir()] == ["file"]


def test_directory_is_rejected_as_an_output_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the review would be computed, and then fail to write its page."""
    monkeypatch.chdir(tmp_path)
    Path("d.html").mkdir()
    assert main(["review", *STUDY, "--out", "d.html"]) == 2
    assert "--out: d.html is a directory" in capsys.readouterr().err


@pytest.mark.parametrize(
    "words",
    [
        ["run", *STUDY, "--out", LONG],
        ["run", *STUDY, "--out", f"{LONG}/x"],
        ["review", *STUDY, "--study", LONG],
        ["incidents", LONG],
        ["replay", LONG, "x/y/0/0"],
        ["resume", LONG],
        ["plot", "ccdf", LONG],
        ["check", f"{LONG}.yaml"],
    ],
    ids=lambda words: " ".join(words)[:40],
)
def test_an_overlong_name_gives_a_one_line_error(
    words: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, pasting the wrong text as a path would cause a traceback."""
    monkeypatch.chdir(tmp_path)
    assert main(words) == 2
    captured = capsys.readouterr()
    assert captured.out == "" and captured.err.count("\n") == 1
    assert "file name too long" in captured.err
    assert list(tmp_path.iterdir()) == []


def test_a_pipe_is_written_to(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, ``--csv /dev/stdout`` would be rejected, or replace the device with a file."""
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    assert main(["inject", "deck-redis", *FAULT, "--csv", str(pipe)]) == 0
    assert os.read(reader, 100).startswith(b"trial,")
    os.close(reader)
    assert pipe.is_fifo()
    capsys.readouterr()


def test_a_printed_command_can_be_pasted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a directory name with a space would be two arguments in the suggested
    command.
    """
    monkeypatch.chdir(tmp_path)
    assert main(["run", *STUDY, "--out", "our study"]) == 0
    _, _, command = capsys.readouterr().out.partition("sengu ")
    assert shlex.split(command)[:3] == ["resume", "our study", "--all"]
