"""What a pipe hears of long work: one line, with a time that is about right."""

from __future__ import annotations

import sys
import time

import pytest

from sengu.experiments.api import progress
from sengu.experiments.cli import main

START_S, EACH_S = 5.0, 0.1


@pytest.mark.parametrize(("runs", "said"), [
    (1000, "sengu: 1,000 runs, about 1.6 min\n"), (50, ""),
])  # fmt: skip
def test_a_pipe_hears_once_how_long_it_will_take(
    runs: int, said: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """CI would show nothing for minutes, or count the start of processes for every run."""
    now_s = START_S
    monkeypatch.setattr(time, "monotonic", lambda: now_s)
    with progress.show_progress(0) as shown:
        finished = shown.make_counter(runs)
        for number in range(runs):
            now_s += EACH_S if number else START_S
            finished(1)
    assert capsys.readouterr().err == said


def test_a_pipe_hears_when_it_will_take_much_longer(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Somebody would wait for the two minutes that were told, and then for six more."""
    now_s = 0.0
    monkeypatch.setattr(time, "monotonic", lambda: now_s)
    with progress.show_progress(0) as shown:
        finished = shown.make_counter(1000)
        for number in range(1000):
            now_s += EACH_S if number < 300 else 5 * EACH_S
            finished(1)
    first, *others = capsys.readouterr().err.splitlines()
    assert first == "sengu: 1,000 runs, about 1.5 min"
    assert 1 <= len(others) <= 3
    assert others[-1] == "sengu: about 5.2 min left"


def test_a_terminal_shows_the_first_faults_while_others_are_tried(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Somebody with a large design would look at a bar, though the worst is known."""
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setattr("sengu.experiments.api.progress._REFRESH_S", 0.0)  # however fast it runs
    assert main(["faults", "sentinel-3-hosts", "--repeat", "1", "--workers", "1"]) == 0
    printed = capsys.readouterr()
    assert "The worst so far" in printed.err and "38/38" in printed.err
    assert "so far" not in printed.out


def test_a_terminal_shows_how_long_many_trials_will_take(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A thousand trials would be half a minute of silence."""
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    kill = ("--fault", "kill redis@a at 60s", "--repeat", "9")
    assert main(["inject", "sentinel-3-hosts", *kill]) == 0
    assert "9/9" in capsys.readouterr().err
