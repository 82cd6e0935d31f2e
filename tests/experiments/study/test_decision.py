"""The sequential comparison: its stopping rule, its outcome and its output."""

import json
import math
from pathlib import Path

import numpy as np
import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.base.planning import StudyRequest
from sengu.experiments.commands.review.plan import plan_page
from sengu.experiments.estimate.analysis.paired_comparison import rankings
from sengu.experiments.results.formatting import format_minutes
from sengu.experiments.results.statistics.decision import decision_distance
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.precision import GoalDistance
from sengu.experiments.study.stopping import Look, Stopping
from sengu.experiments.text.estimates.comparison_table import describe_decisions
from tests.support.run_rows import figures_of, run_row
from tests.validation.coverage.decisions import RISK, measure

pytestmark = pytest.mark.usefixtures("few_trials")

YEARS = np.tile([0.0, 2.0, 4.0, 1.0, 0.0, 3.0], 20)


def test_a_clear_difference_decides_and_a_noisy_one_does_not() -> None:
    """If this fails, a comparison would never stop, or would stop on noise."""
    assert decision_distance(YEARS + 2, YEARS, 0.05) <= 1
    noise = np.tile([1.0, -1.0, 0.5, -0.4], 30)
    assert decision_distance(YEARS + noise + 1, YEARS + 1, 0.05) > 1


def test_equal_designs_are_decided_with_enough_years() -> None:
    """If this fails, two designs that never differ would be simulated up to the limit."""
    assert decision_distance(YEARS, YEARS, 0.05) > 1
    assert decision_distance(np.tile(YEARS, 20), np.tile(YEARS, 20), 0.05) <= 1
    assert decision_distance(np.zeros(100), np.zeros(100), 0.05) == math.inf


def test_a_higher_confidence_needs_more_years() -> None:
    """If this fails, ten checks at 95 % each would find differences that do not exist."""
    nominal, strict = (
        decision_distance(1.3 * YEARS, YEARS, 0.05, confidence=share) for share in (0.95, 0.999)
    )
    assert strict > nominal


def test_the_error_rate_is_within_the_risk() -> None:
    """If this fails, the error rate would exceed 5 % on hard pairs: a difference of a fifth, and
    none.
    """
    for pair in ((5.0, 4.0, 0.0), (5.0, 5.0, 0.0)):
        rates = measure((pair, "exponential"), studies=10)
        assert rates.wrong <= RISK and rates.right >= 0.9


def test_the_decision_is_stated_in_a_sentence() -> None:
    """If this fails, a reader would have to find the answer in a table of differences."""
    down = [("worse", 600.0 + 60 * (k % 3)) for k in range(40)]
    rows = [run_row(name, "lab", k, s) for k, (name, s) in enumerate(down)]
    rows += [run_row("better", "lab", k, 60.0 * (k % 3)) for k in range(40)]
    reach = GoalDistance("worse", "lab", "downtime", 0.5, 40)
    stopping = Stopping(Decision("downtime"), (Look(40, (reach,)),))
    assert describe_decisions(rankings(figures_of(*rows)), stopping) == [
        "better has less downtime than worse under lab, by 10 min a year (95 % CI 8 to 12 min).",
        "Decided after 40 years (sequential test, error rate 5 %).",
    ]


def test_an_undecided_comparison_reports_its_bounds() -> None:
    """If this fails, after an hour, users would not know how large the difference could be."""
    down = [(name, k, 60.0 * ((3 * k + 2 * (name == "b")) % 5)) for k in range(40) for name in "ab"]
    reach = GoalDistance("b", "lab", "downtime", 3.0, 40)
    open_ = Stopping(Decision("downtime"), (Look(40, (reach,)),), "years")
    ranked = rankings(figures_of(*(run_row(name, "lab", k, s) for name, k, s in down)))
    (sentence,) = describe_decisions(ranked, open_)
    difference = ranked[0].standings[1].difference
    assert difference is not None and difference.low is not None and -5 < difference.low < 0
    assert sentence == (
        "Not decided after 40 years: which of a and b has less downtime under lab. The difference "
        f"(b minus a) is between -{format_minutes(-difference.low)} and "
        f"+{format_minutes(difference.high)} a year."
    )


def test_the_command_ends_when_it_is_decided(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, `sengu compare --decide` would not reach a verdict, or its study would not
    reopen.
    """
    alone, often, out = (tmp_path / name for name in ("alone.yaml", "often.yaml", "study"))
    alone.write_text("{hosts: [a, b, c], redis: {foo: [a]}, applications: {web: c}}", "utf-8")
    death = "{fault: down, on: [a], every: 2d, lasts: 1h, source: a toy}"
    often.write_text(f"title: A host dies\nfaults: {{death: {death}}}", "utf-8")
    words = ["compare", "sentinel-3-hosts", str(alone), "--profile", str(often), "--workers", "1"]
    options = ["--horizon", "5d", "--years", "30", "--decide", "downtime"]
    main([*words, *options, "--out", str(out), "--json"])
    document = json.loads(capsys.readouterr().out)
    assert document["stopping"]["reached"] and document["years"] < 10_000
    assert " has less downtime than " in document["conclusion"]["decisions"][0]
    main(["resume", str(out)])


@pytest.mark.slow
def test_an_unobserved_metric_is_not_decided(capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, a script would treat designs as equal although neither had a chance to
    fail.
    """
    words = ["compare", "sentinel-2-hosts", "sentinel-3-hosts", "--profile", "no-faults"]
    limits = ["--horizon", "1d", "--years", "30", "--max-years", "30", "--workers", "1"]
    assert main([*words, *limits, "--decide", "downtime"]) == 1
    output = capsys.readouterr()
    assert "Not decided after 30 runs" in output.out
    assert "not decided within --max-years" in output.err


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--decide", "luck"], "--decide: expected one of downtime, split-brain, writes-lost"),
        (["--worth", "5%"], "--worth requires --decide"),
        (["--decide", "downtime", "--worth", "0"], "between 0 % and 100 %"),
    ],
)
def test_invalid_decision_options_are_rejected(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, a typo would start a study of ten thousand years."""
    designs = ("sentinel-2-hosts", "sentinel-3-hosts")
    assert main(["compare", *designs, "--profile", "no-faults", *words]) == 2
    assert message in capsys.readouterr().err


@pytest.mark.slow
def test_run_prints_the_decision_first(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """If this fails, `sengu run --decide` would leave it to the reader to compare two columns."""
    words = ["sentinel-2-hosts", "sentinel-3-hosts", "--profile", "no-faults", "--workers", "1"]
    options = ["--horizon", "1d", "--years", "30", "--max-years", "30", "--decide", "downtime"]
    out = tmp_path / "study"
    assert main(["run", *words, *options, "--out", str(out)]) == 1
    first = capsys.readouterr().out
    assert first.startswith("Not decided after 30 runs: which of sentinel-2-hosts and sentinel-3-")
    assert main(["resume", str(out)]) == 0
    assert capsys.readouterr().out == first
    assert main(["compare", *words, *options, "--out", str(out)]) == 1
    output = capsys.readouterr()
    assert "already contains this study" in output.err and "least downtime" not in output.out
    assert sengu.open_study(out).decisions[0] in " ".join(first.split())


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["sentinel-2-hosts", "--decide", "downtime"], "--decide: needs at least two designs"),
        (["a", "b", "--decide", "downtime", "--precision", "5%"], "cannot be combined"),
        (["a", "b", "--max-years", "9"], "--max-years requires --decide or --precision"),
        (["a", "b", "--decide", "downtime", "--metric", "pages"], "--metric requires --precision"),
    ],
)
def test_run_rejects_conflicting_options(
    words: list[str], message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, one of two goals would silently be ignored."""
    assert main(["run", *words, "--profile", "no-faults"]) == 2
    assert message in capsys.readouterr().err


def test_a_review_page_quotes_an_equivalent_command() -> None:
    """If this fails, the command on the page would produce a different page."""
    designs = [sengu.design("sentinel-2-hosts"), "sentinel-3-hosts"]
    request = StudyRequest(years=40, decide="writes-lost", worth=0.2, max_years=500)
    plan = plan_page(designs, "no-faults", request)
    assert plan.study.precision == Decision("writes-lost", 0.2, 40)
    assert plan.command == (
        "sengu review sentinel-2-hosts sentinel-3-hosts --profile no-faults --years 40 --seed 0"
        " --decide writes-lost --worth 20% --max-years 500"
    )
