"""What becomes of a promise: a rate and a risk, as the months of the tables have them."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.run.promises import slo_exit_code
from sengu.experiments.study.analysis.promise import Promise, promises
from sengu.sim.clock import YEAR_S

CAUSES = ("zone-outage", "host-crash")
MINUTE_S = 60.0


def study(
    draw: np.random.Generator, years: int, often: float, down_s: tuple[float, ...]
) -> tuple[pd.DataFrame, pd.DataFrame]:
    """Runs and incidents of a design that is down so often a year, for one of these times."""
    runs = pd.DataFrame({"design": "d", "profile": "p", "replication": range(years),
                         "status": "ok", "horizon_s": YEAR_S})  # fmt: skip
    number = int(draw.poisson(often * years))
    starts, downtime = draw.uniform(0, YEAR_S - 90_000, number), draw.choice(down_s, number)
    incidents = pd.DataFrame(
        {"design": "d", "profile": "p", "replication": draw.integers(0, years, number),
         "cause": draw.choice(CAUSES, number), "start_s": starts, "end_s": starts + downtime,
         "downtime_s": downtime, "unserved_s": downtime, "split_brain_s": 0.0, "writes_lost": 0.0}
    )  # fmt: skip
    return runs, incidents


def promise(often: float, years: int, at_most: float = 0.01, seed: int = 1) -> Promise:
    """What becomes of 99.95 % if an outage of an hour comes so often a year."""
    (found,) = promises(
        *study(np.random.default_rng(seed), years, often, (3600.0,)), [], 0.9995, at_most
    )
    return found


def test_months_years_and_causes_are_those_of_the_incidents() -> None:
    """An architect would sign a service level that one month in 240 breaks."""
    draw, years = np.random.default_rng(3), 20
    for _ in range(6):
        runs, incidents = study(draw, years, 0.5, (5.0, 60.0, 1_500.0, 9_000.0, 20_000.0))
        (found,) = promises(runs, incidents, [], share := float(draw.choice([0.999, 0.9995])))
        month_s = YEAR_S / 12
        lost = np.zeros((years, 12))
        for one in incidents.itertuples():
            for second in np.linspace(one.start_s, one.end_s, 500, endpoint=False):
                lost[one.replication, int(second // month_s)] += one.downtime_s / 500
        bad = int((lost > (1 - share) * month_s + 20).sum())
        assert (found.months.seen, found.months.periods) == (bad, 240)
        assert found.years is not None
        assert found.years.seen == (lost.sum(axis=1) > (1 - share) * YEAR_S).sum()
        assert sum(found.causes.values()) == bad


@pytest.mark.parametrize(
    ("often", "years", "at_most", "answer", "said"),
    [
        (0.02, 1000, 0.01, "yes", "a missed month once in 59 years (95 % CI 37 to 100 years)"),
        (0.06, 400, 0.001, "no", " has more than 21 min 55 s of downtime, "),
        (0.12, 50, 0.01, "not sure yet", "years would settle it. About 1 month in"),
        (3.0, 100, 0.01, "no", "times a year (95 % CI"),
        (0.0, 100, 0.01, "yes", "None of 1,200 months has more than 21 min 55 s of downtime: "
         "expect a missed month at most once in 27 years. "
         "As an annual SLO, it is met in all 100 years."),
    ],
)  # fmt: skip
def test_the_answer_is_a_rate_and_a_risk(
    often: float, years: int, at_most: float, answer: str, said: str
) -> None:
    """One bad month in centuries would be a no, or a no would not say how often."""
    found = promise(often, years, at_most)
    assert found.answer == answer
    assert said in found.text
    assert found.text.startswith(f"99.95 % with d under p: {answer}")


@pytest.mark.slow
def test_more_years_never_turn_an_answer_round() -> None:
    """A yes after 100 years would be a no after 800: any design breaks any promise one day."""
    for often in (0.01, 0.06, 0.12, 0.2, 0.6):
        for seed in range(2):
            runs, incidents = study(np.random.default_rng(seed), 1600, often, (3600.0,))
            answers = []
            for years in (100, 400, 1600):
                first = incidents[incidents["replication"] < years]
                (found,) = promises(runs[:years], first, [], 0.9995)
                answers.append(found.answer)
            told = [one for one in answers if one != "not sure yet"]
            assert len(set(told)) < 2, (often, answers)
            assert answers[-len(told) :] == told or not told, (often, answers)


def test_the_years_that_would_tell_do() -> None:
    """Somebody would simulate as many as advised, and be told the same again."""
    found = promise(0.05, 30)
    assert found.answer == "not sure yet"
    assert found.years_needed is not None
    told = [promise(0.05, found.years_needed, seed=seed).answer for seed in range(9)]
    assert told.count("yes") >= 4


@pytest.mark.slow
def test_who_has_not_met_a_rare_cause_promises_nothing() -> None:
    """Two years without a lost zone would be a yes to 99.9 %."""
    results = sengu.run("patroni-2-sites", "cloud-2026", years=2)
    (found,) = results.promise(0.999)
    assert not found.kept
    assert found.answer == "not sure yet"
    assert "; 2 years are too few" in found.text
    assert "not sure yet" in str(results.promise(0.999))


def test_where_nothing_fails_any_promise_is_kept() -> None:
    """A year without faults is like any other: more of them would tell nothing."""
    (found,) = sengu.run("sentinel-2-hosts", "no-faults", years=1).promise(0.9999)
    assert (found.answer, found.credit) == ("yes", "never")
    assert "as nothing fails under no-faults" in found.text


@pytest.mark.parametrize("share", [0.0, 1.0, 99.95])
def test_a_share_lies_between_0_and_1(share: float) -> None:
    """99.95 would be a promise that nobody can break."""
    results = sengu.run("sentinel-2-hosts", "no-faults", years=1)
    with pytest.raises(ValueError, match="promise: expected a percentage between"):
        results.promise(share)
    with pytest.raises(ValueError, match="at_most: expected a share between"):
        results.promise(0.999, at_most=share)


def test_the_exit_code_tells_yes_no_and_not_yet_apart(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """A pipeline would sign what nobody knows, or stop for a study that is too short."""
    few = ["run", "sentinel-2-hosts", "--profile", "cloud-2026", "--years", "1"]
    assert main([*few, "--promise", "99.9%"]) == 3
    assert "under cloud-2026: not sure yet whether" in capsys.readouterr().out
    open_answer, worse = promise(0.12, 50), promise(0.9, 50)
    assert (open_answer.answer, worse.answer) == ("not sure yet", "no")
    assert slo_exit_code([open_answer]) == 3
    assert slo_exit_code([open_answer, worse]) == 1
    for wrong in ("150%", "0", "100%", "lots"):
        assert main([*few, "--promise", wrong]) == 2
        assert "--promise: expected a share" in capsys.readouterr().err
