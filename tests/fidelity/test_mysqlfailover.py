"""Test the mysqlfailover model against the real tool's detection times and false failovers.

`make validate` makes the same comparison with twenty times as many phases.
"""

import csv
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest

from tests.validation.__main__ import main
from tests.validation.real_programs.mysqlfailover import ROWS, Row, compare, validate_mysqlfailover
from tests.validation.real_programs.mysqlfailover_bench import (
    FaultKind,
    run_bench_trial,
    run_stratified_trials,
)
from tests.validation.report import Report

PHASES = 200


@pytest.fixture(scope="module")
def reports() -> list[Report]:
    """The reports of the whole validation."""
    return validate_mysqlfailover(PHASES)


def test_every_figure_agrees(reports: list[Report]) -> None:
    """If this fails, a detection time or a false-failover probability has moved."""
    assert [*report.missed for report in reports] == []


def test_every_row_is_compared(reports: list[Report]) -> None:
    """If this fails, a row was dropped from the table, and the validation passes without it."""
    titles = [report.title for report in reports]
    assert all(any(row.title in title for title in titles) for row in ROWS)
    assert all(len(report.figures) > 1 for report in reports)
    judged = [figure for report in reports for figure in report.figures if figure.judged]
    assert len(judged) > 60


@pytest.mark.parametrize(
    ("fault", "trouble", "shares", "within_s"),
    [
        ("killed", "crash", (0.0, 0.25, 0.5, 0.75, 1.0), 1.5),
        # Half of these trials ended after 100 s without a verdict.
        ("silent", "silence", (0.0, 0.25, 0.49), 4.0),
    ],
)
def test_real_masters_are_declared_down_when_the_model_predicts(
    fault: str, trouble: FaultKind, shares: tuple[float, ...], within_s: float
) -> None:
    """If this fails, the model matches the tool on stub servers, but not on real ones."""
    file = Path(__file__).parent / "data/mysqlfailover-real/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if row["fault"] == fault]
    measured_s = [float(row["confirmed"] or "inf") for row in rows]
    outcomes = run_stratified_trials(replace(ROWS[1].bench, trouble=trouble, real=True), PHASES)
    simulated_s = [outcome.detected_s for outcome in outcomes if outcome.detected_s is not None]
    assert np.quantile(simulated_s, shares, method="lower") == pytest.approx(
        np.quantile(measured_s, shares, method="lower"), abs=within_s
    )


@pytest.mark.parametrize(
    "worse",
    [
        replace(ROWS[0], bench=replace(ROWS[0].bench, delay_s=0.2)),
        replace(ROWS[0], bench=ROWS[2].bench),
        replace(ROWS[5], bench=ROWS[4].bench),
    ],
    ids=["slow network", "another interval", "another SYN retry"],
)
def test_the_comparison_rejects_a_wrong_model(worse: Row) -> None:
    """If this fails, the comparison also accepts a model of a different loop."""
    assert compare(worse, run_stratified_trials(worse.bench, PHASES)).missed


@pytest.mark.parametrize(("fraction", "exits"), [(0.17, True), (0.5, False)])
def test_a_trial_starts_at_the_given_phase_of_the_loop(fraction: float, exits: bool) -> None:
    """If this fails, a trial's fault does not occur at the requested phase of the loop."""
    outcome = run_bench_trial(ROWS[0].bench, fraction)
    assert outcome.exited == exits
    assert (outcome.detected_s is None) == exits


@pytest.mark.slow
def test_the_command_prints_the_table(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, the validation prints nothing, or the wrong model."""
    assert main(["mysqlfailover", "--trials", "20", "--workers", "1"]) in (0, 1)
    out = capsys.readouterr().out
    for row in ROWS:
        assert row.title in out
    assert "failover after 26 s" in out
    assert "figures judged" in out


def test_an_option_that_a_validation_does_not_read_is_refused(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a user may believe that another seed has confirmed a result."""
    with pytest.raises(SystemExit, match="2"):
        main(["mysqlfailover", "--seed", "3"])
    assert "--seed has no effect" in capsys.readouterr().err
