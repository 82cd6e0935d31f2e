"""Progress of long work: time estimates in a pipe, and progress bars in a terminal."""

from __future__ import annotations

import sys
import time

import pytest

from sengu.experiments.api import progress
from sengu.experiments.cli import main

START_S, EACH_S = 5.0, 0.1


@pytest.fixture
def _no_time_estimates() -> None:
    """Override the fixture that suppresses estimates: these tests have their own clock."""


@pytest.mark.parametrize(("runs", "expected"), [
    (1000, "sengu: 1,000 runs, about 1.6 min\n"), (50, ""),
])  # fmt: skip
def test_pipe_gets_one_time_estimate(
    runs: int, expected: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, CI would show nothing for minutes, or count the workers' start-up time for
    every run.
    """
    now_s = START_S
    monkeypatch.setattr(time, "monotonic", lambda: now_s)
    with progress.show_progress(0) as tracker:
        finished = tracker.make_counter(runs)
        for number in range(runs):
            now_s += EACH_S if number else START_S
            finished(1)
    assert capsys.readouterr().err == expected


def test_pipe_gets_a_new_estimate_after_a_slowdown(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a user would be promised two minutes and wait for eight."""
    now_s = 0.0
    monkeypatch.setattr(time, "monotonic", lambda: now_s)
    with progress.show_progress(0) as tracker:
        finished = tracker.make_counter(1000)
        for number in range(1000):
            now_s += EACH_S if number < 300 else 5 * EACH_S
            finished(1)
    first, *others = capsys.readouterr().err.splitlines()
    assert first == "sengu: 1,000 runs, about 1.5 min"
    assert 1 <= len(others) <= 3
    assert others[-1] == "sengu: about 5.2 min left"


def test_terminal_shows_interim_faults(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the user would see only a progress bar although the worst fault is already
    known.
    """
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setattr("sengu.experiments.api.progress._REFRESH_S", 0.0)  # however fast it runs
    assert main(["faults", "sentinel-3-hosts", "--repeat", "1", "--workers", "1"]) == 0
    printed = capsys.readouterr()
    assert "The worst so far" in printed.err and "38/38" in printed.err
    assert "so far" not in printed.out


def test_terminal_shows_progress_of_trials(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a thousand trials would be half a minute of silence."""
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    kill = ("--fault", "kill redis@a at 60s", "--repeat", "9")
    assert main(["inject", "sentinel-3-hosts", *kill]) == 0
    assert "9/9" in capsys.readouterr().err
