"""Progress of long work: time estimates in a pipe, and progress bars in a terminal."""

import pickle
import sys
import time
from pathlib import Path

import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.display import progress
from sengu.experiments.workers.pace import TaskProgress
from tests.support.lone_design import LONE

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
    assert others[-1] == "sengu: about 5.1 min left"


def test_one_quick_run_does_not_set_the_estimate(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a run whose incidents were remembered would promise a fifth of the time."""
    now_s = 0.0
    monkeypatch.setattr(time, "monotonic", lambda: now_s)
    with progress.show_progress(0) as tracker:
        finished = tracker.make_counter(30)
        for run_s in (20, 1, *[5] * 28):
            now_s += run_s
            finished(1)
    assert capsys.readouterr().err.startswith("sengu: 30 runs, about 1.6 min\n")


@pytest.mark.usefixtures("few_trials")
def test_terminal_shows_interim_faults(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the user would see only a progress bar although the worst fault is already
    known.
    """
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setattr(
        "sengu.experiments.display.progress._REFRESH_S", 0.0
    )  # however fast it runs
    assert main(["faults", "sentinel-3-hosts", "--repeat", "1", "--workers", "1"]) == 0
    printed = capsys.readouterr()
    assert "The worst so far" in printed.err and "41/41" in printed.err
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


def test_pipe_gets_an_estimate_of_the_annual_phase(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, the annual model would work in silence, or keep a promise that is void."""
    now_s = 0.0
    monkeypatch.setattr(time, "monotonic", lambda: now_s)
    with progress.show_annual_progress() as report:
        for second in range(1, 200):
            now_s = second
            # After 40 s the plan grows from 50 s to 200 s.
            report(second / (50 if second < 40 else 200))
    assert capsys.readouterr().err.splitlines() == [
        "sengu: annual estimate, about 42 s",
        "sengu: about 2.6 min left",
    ]


def test_tasks_report_only_in_this_process() -> None:
    """If this fails, several designs would each count as the whole, or not reach a worker."""
    shares: list[float] = []
    report = TaskProgress(2, shares.append)
    pickle.loads(pickle.dumps(report))(0.9)
    for _ in report.track("ab"):
        report(0.5)
    assert shares == [0.25, 0.5, 0.75, 1.0]


@pytest.mark.parametrize("command", [["run"], ["faults"], []])
def test_terminal_shows_the_annual_phase(
    command: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, the annual estimate would have no progress bar, or be counted as runs."""
    (design := tmp_path / "lone.yaml").write_text(LONE, "utf-8")
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    main([*command, str(design), "--profile", "clean-lab", "--workers", "1"])
    # `sengu FILE` shows its stage in place of a progress bar.
    assert ("annual estimate" if command else "simulating a year") in capsys.readouterr().err


def test_a_very_high_rate_gets_a_note_with_the_time() -> None:
    """If this fails, a rate just below the limit keeps a user waiting for hours without a word."""
    rates = sengu.parse_profile("faults: {crash: {fault: down, on: hosts, mtbf: 30min, mttr: 1s}}")
    (note,) = sengu.run(sengu.parse_design(LONE), rates, years=1, horizon="1min").notes[:1]
    assert "check the mtbf of 'crash'. Each simulated year may take" in note


def test_a_mistyped_rate_is_reported_before_any_simulation(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, an MTBF of a minute would keep a user waiting for hours without a word."""
    text = "faults: {crash: {fault: down, on: hosts, mtbf: 1min, mttr: 10s}}"
    (profile := tmp_path / "typo.yaml").write_text(text, "utf-8")

    def interrupt(*args: object, **kwargs: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("sengu.experiments.commands.assess.request.analyse_design", interrupt)
    main(["sentinel-3-hosts", "--profile", str(profile)])
    assert "faults a year in sentinel-3-hosts" in " ".join(capsys.readouterr().out.split())
    design, rates = sengu.parse_design(LONE), sengu.parse_profile(text)
    notes = sengu.run(design, rates, years=1, horizon="1min").notes
    assert any("about 450,000 faults a year" in note and "'crash'" in note for note in notes)


def test_a_large_scale_is_blamed_for_too_many_faults(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, users would check an MTBF that is right, or look for an option `years`."""
    words = ["run", "sentinel-3-hosts", "--profile", "two-regions", "--set", "profile.scale=1e4"]
    assert main([*words, "--workers", "1"]) == 2

    printed = capsys.readouterr()
    (refusal,) = (printed.out + printed.err).splitlines()
    assert "check its scale of 10,000." in refusal
    assert refusal.endswith("with --years or --horizon")
