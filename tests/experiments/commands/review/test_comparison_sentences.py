"""The sentences that compare two designs agree with their paired years."""

import re
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest
from numpy.typing import NDArray
from scipy.stats import binomtest

from sengu.experiments.display.rendering import render_text
from sengu.experiments.estimate.analysis.paired_comparison import (
    RANKED,
    Ranking,
    rankings,
)
from sengu.experiments.estimate.analysis.verdict import SignTestCounts, verdicts
from sengu.experiments.results.metrics import DOWNTIME, HARM
from sengu.experiments.results.statistics.decision import CONFIDENCE, decision_distance
from sengu.experiments.results.statistics.interval import UNKNOWN_RATES
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.precision import GoalDistance
from sengu.experiments.study.stopping import Look, Stopping
from sengu.experiments.text.estimates.comparison_table import (
    describe_decisions,
    describe_gaps,
    render_rankings,
)
from tests.support.given_years import given_years

STUDIES = 20
IN_YEARS = re.compile(r"(\w) has less downtime than (\w) in (\d+) of (\d+) years")

Floats = NDArray[np.float64]


def years(rng: np.random.Generator) -> dict[str, Floats]:
    """Return the downtime of two correlated designs, either of which may have rare long outages."""
    size = int(rng.integers(5, 60))
    shared = rng.exponential(10.0, size)
    minutes = {}
    for design in "ab":
        usual = shared * rng.choice([0.0, 0.5, 1.0]) + rng.exponential(rng.choice([0.1, 5.0]), size)
        rare = rng.exponential(400.0, size) * (rng.random(size) < rng.choice([0.0, 0.02, 0.2]))
        minutes[design] = np.round(usual + rare, 1)
    return minutes


def make_runs(minutes: dict[str, Floats]) -> pd.DataFrame:
    """Return the runs table of such a study."""
    rows = [
        {**{m.column: 0 for m in RANKED}, "design": design, "profile": "p", "status": "ok",
         "replication": year, "horizon_s": 365.25 * 86_400, "total_downtime_s": 60 * value}
        for design, values in minutes.items()
        for year, value in enumerate(values)
    ]  # fmt: skip
    return pd.DataFrame(rows)


def make_ranking(runs: pd.DataFrame) -> Ranking:
    results = rankings(given_years(runs))
    return next(ranking for ranking in results if ranking.metric == DOWNTIME)


@pytest.mark.slow
def test_a_consistent_difference_is_never_called_undecided() -> None:
    """If this fails, less downtime in 28 of 30 years is reported as "not decided"."""
    rng = np.random.default_rng(7)
    kinds = set()
    for _ in range(STUDIES):
        minutes = years(rng)
        runs = make_runs(minutes)
        ranking = make_ranking(runs)
        sentences = [winner.text() for winner in verdicts(ranking)]
        best = " ".join(describe_gaps([ranking], "p"))
        marked = "(!)" in render_text([render_rankings([ranking], "p")]).partition("In brackets")[0]
        assert marked == ranking.standings[1].sure, best
        less = {"a": int((minutes["a"] < minutes["b"]).sum()),
                "b": int((minutes["b"] < minutes["a"]).sum())}  # fmt: skip
        differ = sum(less.values())
        apart = differ > 0 and binomtest(less["a"], differ).pvalue < 0.05
        assert apart <= (marked or bool(IN_YEARS.search(best))), best
        for sentence in sentences:
            sure = ranking.standings[1].sure
            open_ = "Not decided" in sentence
            assert open_ == (not sure and not apart and differ > 0), sentence
            if match := IN_YEARS.search(sentence):
                winner, other, number, total = match.groups()
                assert (int(number), int(total)) == (less[winner], minutes[winner].size), sentence
                assert less[winner] > less[other] and not sure, sentence
            kinds.add((open_, sure, bool(match)))
    # Every kind of sentence occurred.
    assert {(True, False, False), (False, True, False), (False, False, True)} <= kinds


def test_a_decision_is_marked_as_significant_in_the_table() -> None:
    """If this fails, the first line names a winner that the table does not mark."""
    rng = np.random.default_rng(11)
    kinds = set()
    for _ in range(STUDIES // 2):
        minutes = years(rng)
        runs = make_runs(minutes)
        results = rankings(given_years(runs), {DOWNTIME: CONFIDENCE})
        ranking = next(each for each in results if each.metric == DOWNTIME)
        best, other = ranking.standings
        goal = Decision("downtime")
        pair = minutes[other.design], minutes[best.design]
        share = decision_distance(*pair, goal.margin_share, (other.value, best.value))
        look = Look(len(pair[0]), (GoalDistance(other.design, "p", "downtime", share, None),))
        stopping = Stopping(goal, (look,), "" if share <= 1 else "years")
        sentence, *_ = describe_decisions([ranking], stopping)
        marked = "(!)" in render_text([render_rankings([ranking], "p")]).partition("In brackets")[0]
        wins = f"{best.design} has less downtime than {other.design}" in sentence
        assert marked or not wins, sentence
        assert not (marked and sentence.startswith("Not decided")), sentence
        kinds.add((marked, wins))
    assert {(True, True), (False, False)} <= kinds


def test_uncertain_rates_prevent_a_decision() -> None:
    """If this fails, "Decided after 80 years" is printed beside "may have more"."""
    minutes = {"a": np.arange(30.0), "b": np.arange(30.0) + 9}
    ranking = make_ranking(make_runs(minutes))
    best, other = ranking.standings
    look = Look(30, (GoalDistance(other.design, "p", "downtime", 0.1, None),))
    stopping = Stopping(Decision("downtime"), (look,), "")
    assert other.difference is not None
    for low, decided in ((-9.0, False), (3.0, True)):
        more = replace(other.difference, low=low, high=12.0, method=UNKNOWN_RATES)
        changed = replace(ranking, standings=(best, replace(other, difference=more)))
        text = " ".join(describe_decisions([changed], stopping))
        assert ("Decided after 30 years" in text) == decided, text
        assert ("uncertainty of these rates" in text) != decided, text


def test_only_downtime_is_called_close() -> None:
    """If this fails, lost writes are bounded although one unseen partition may dominate them."""
    shared = 50 + np.arange(40.0)
    (verdict,) = verdicts(
        make_ranking(make_runs({"a": shared, "b": shared + np.tile([1.0, -1.0], 20)}))
    )
    assert "a year at most" in verdict.upper_bound_text
    assert [metric for metric in HARM if verdict._replace(metric=metric).upper_bound_text] == [
        DOWNTIME
    ]


def test_an_annual_estimate_counts_no_years() -> None:
    """If this fails, a tie between annual estimates is "not decided after 0 years"."""
    minutes = {"a": np.tile([5.0, 6.0], 20), "b": np.tile([6.0, 5.0], 20)}
    (verdict,) = verdicts(make_ranking(make_runs(minutes)))
    estimated = verdict._replace(apart=SignTestCounts(0, 0, 0))
    assert estimated.text() == "No significant difference in downtime between a and b"
