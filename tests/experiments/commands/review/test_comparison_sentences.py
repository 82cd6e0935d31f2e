"""What pictures and the review page say of two designs is what their years say."""

from __future__ import annotations

import re
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest
from numpy.typing import NDArray
from scipy.stats import binomtest

from sengu.experiments.api.display import render_text
from sengu.experiments.results.metrics import DOWNTIME, HARM
from sengu.experiments.results.schema import TABLES
from sengu.experiments.results.statistics.decision import CONFIDENCE, distance
from sengu.experiments.results.statistics.interval import UNKNOWN_RATES
from sengu.experiments.results.tables import Tables, table_from_rows
from sengu.experiments.study.analysis.comparison_table import (
    describe_decisions,
    describe_typical_years,
    render_rankings,
)
from sengu.experiments.study.analysis.paired_comparison import (
    NEEDED,
    Ranking,
    rankings,
)
from sengu.experiments.study.analysis.verdict import verdicts
from sengu.experiments.study.decision import Decision
from sengu.experiments.study.precision import Reach
from sengu.experiments.study.stopping import Look, Stopping

STUDIES = 20
IN_YEARS = re.compile(r"(\w) has less downtime than (\w) in (\d+) of (\d+) years")

Floats = NDArray[np.float64]


def years(draw: np.random.Generator) -> dict[str, Floats]:
    """Minutes of two designs that share some luck: outages of one may be rare and long."""
    size = int(draw.integers(5, 60))
    luck = draw.exponential(10.0, size)
    found = {}
    for design in "ab":
        usual = luck * draw.choice([0.0, 0.5, 1.0]) + draw.exponential(
            draw.choice([0.1, 5.0]), size
        )
        rare = draw.exponential(400.0, size) * (draw.random(size) < draw.choice([0.0, 0.02, 0.2]))
        found[design] = np.round(usual + rare, 1)
    return found


def runs_of(minutes: dict[str, Floats]) -> pd.DataFrame:
    """The table of such a study."""
    rows = [
        {**dict.fromkeys(NEEDED, 0), "design": design, "profile": "p", "status": "ok",
         "replication": year, "horizon_s": 365.25 * 86_400, "unserved_s": 60 * value}
        for design, values in minutes.items()
        for year, value in enumerate(values)
    ]  # fmt: skip
    return pd.DataFrame(rows)


def ranking_of(runs: pd.DataFrame) -> Ranking:
    empty = {name: table_from_rows(name, []) for name in TABLES}
    found = rankings(Tables(**{**empty, "runs": runs}))
    return next(one for one in found if one.metric == DOWNTIME)


@pytest.mark.slow
def test_no_sentence_calls_chance_what_the_years_show() -> None:
    """Less in 28 of 30 years would be "these years do not show which has less"."""
    draw = np.random.default_rng(7)
    told = set()
    for _ in range(STUDIES):
        minutes = years(draw)
        runs = runs_of(minutes)
        ranking = ranking_of(runs)
        sentences = [one.text() for one in verdicts(ranking)]
        best = " ".join(describe_typical_years([ranking], "p"))
        marked = "(!)" in render_text([render_rankings([ranking], "p")]).partition("In brackets")[0]
        assert marked == ranking.standings[1].sure, best
        less = {"a": int((minutes["a"] < minutes["b"]).sum()),
                "b": int((minutes["b"] < minutes["a"]).sum())}  # fmt: skip
        differ = sum(less.values())
        apart = differ > 0 and binomtest(less["a"], differ).pvalue < 0.05
        assert apart <= (marked or bool(IN_YEARS.search(best))), best
        for said in sentences:
            sure = ranking.standings[1].sure
            open_ = "Not decided" in said
            assert open_ == (not sure and not apart and differ > 0), said
            if match := IN_YEARS.search(said):
                one, other, number, of = match.groups()
                assert (int(number), int(of)) == (less[one], minutes[one].size), said
                assert less[one] > less[other] and not sure, said
            told.add((open_, sure, bool(match)))
    # Each kind of sentence was there.
    assert {(True, False, False), (False, True, False), (False, False, True)} <= told


def test_what_is_decided_is_marked_in_the_table() -> None:
    """The first line would name a winner that the table below it leaves open."""
    draw = np.random.default_rng(11)
    told = set()
    for _ in range(STUDIES // 2):
        minutes = years(draw)
        runs = runs_of(minutes)
        empty = {name: table_from_rows(name, []) for name in TABLES}
        found = rankings(Tables(**{**empty, "runs": runs}), (), {DOWNTIME: CONFIDENCE})
        ranking = next(one for one in found if one.metric == DOWNTIME)
        best, other = ranking.standings
        goal = Decision("downtime")
        pair = minutes[other.design], minutes[best.design]
        share = distance(*pair, goal.worth_share, (other.value, best.value))
        look = Look(len(pair[0]), (Reach(other.design, "p", "downtime", share, None),))
        stopping = Stopping(goal, (look,), "" if share <= 1 else "years")
        said, *_ = describe_decisions([ranking], stopping)
        marked = "(!)" in render_text([render_rankings([ranking], "p")]).partition("In brackets")[0]
        wins = f"{best.design} has less downtime than {other.design}" in said
        assert marked or not wins, said
        assert not (marked and said.startswith("Not decided")), said
        told.add((marked, wins))
    assert {(True, True), (False, False)} <= told


def test_nothing_is_decided_where_the_rates_are_open() -> None:
    """'Decided after 80 years' would stand between 'may have more' and 'not decided'."""
    minutes = {"a": np.arange(30.0), "b": np.arange(30.0) + 9}
    ranking = ranking_of(runs_of(minutes))
    best, other = ranking.standings
    look = Look(30, (Reach(other.design, "p", "downtime", 0.1, None),))
    stopping = Stopping(Decision("downtime"), (look,), "")
    assert other.difference is not None
    for low, decided in ((-9.0, False), (3.0, True)):
        more = replace(other.difference, low=low, high=12.0, method=UNKNOWN_RATES)
        found = replace(ranking, standings=(best, replace(other, difference=more)))
        said = " ".join(describe_decisions([found], stopping))
        assert ("Decided after 30 years" in said) == decided, said
        assert ("uncertainty of these rates" in said) != decided, said


def test_designs_are_close_by_downtime_only() -> None:
    """A cut in 231 years may lose more writes than all else: 400 years could have none of them."""
    luck = 50 + np.arange(40.0)
    (found,) = verdicts(ranking_of(runs_of({"a": luck, "b": luck + np.tile([1.0, -1.0], 20)})))
    assert "a year at most" in found.close
    assert [one for one in HARM if found._replace(metric=one).close] == [DOWNTIME]
