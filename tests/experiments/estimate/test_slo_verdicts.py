"""SLO verdicts, computed from the months of the tables."""

import numpy as np
import pandas as pd
import pytest

import sengu
from sengu.experiments.cli import main
from sengu.experiments.commands.run.promises import derive_slo_exit_code
from sengu.experiments.estimate.analysis.promise import Promise
from sengu.experiments.estimate.analysis.whole_years_slo import evaluate_slo
from sengu.sim.clock import YEAR_S

CAUSES = ("zone-outage", "host-crash")
MINUTE_S = 60.0


def study(
    draw: np.random.Generator, years: int, per_year: float, down_s: tuple[float, ...]
) -> tuple[pd.DataFrame, pd.DataFrame]:
    """Return runs and incidents with this annual outage rate and these possible durations."""
    runs = pd.DataFrame({"design": "d", "profile": "p", "replication": range(years),
                         "status": "ok", "horizon_s": YEAR_S})  # fmt: skip
    number = int(draw.poisson(per_year * years))
    starts, downtime = draw.uniform(0, YEAR_S - 90_000, number), draw.choice(down_s, number)
    incidents = pd.DataFrame(
        {"design": "d", "profile": "p", "replication": draw.integers(0, years, number),
         "cause": draw.choice(CAUSES, number), "start_s": starts, "end_s": starts + downtime,
         "class_down_s": downtime, "total_downtime_s": downtime,
         "split_brain_s": 0.0, "writes_lost": 0.0}
    )  # fmt: skip
    return runs, incidents


def promise(per_year: float, years: int, at_most: float = 0.01, seed: int = 1) -> Promise:
    """Check 99.95 % against one-hour outages at this annual rate."""
    (verdict,) = evaluate_slo(
        *study(np.random.default_rng(seed), years, per_year, (3600.0,)), [], 0.9995, at_most
    )
    return verdict


def test_months_years_and_causes_match_the_incidents() -> None:
    """If this fails, the missed months would be miscounted."""
    draw, years = np.random.default_rng(3), 20
    for _ in range(6):
        runs, incidents = study(draw, years, 0.5, (5.0, 60.0, 1_500.0, 9_000.0, 20_000.0))
        (verdict,) = evaluate_slo(runs, incidents, [], share := float(draw.choice([0.999, 0.9995])))
        month_s = YEAR_S / 12
        lost = np.zeros((years, 12))
        for incident in incidents.itertuples():
            for second in np.linspace(incident.start_s, incident.end_s, 500, endpoint=False):
                lost[incident.replication, int(second // month_s)] += incident.class_down_s / 500
        bad = int((lost > (1 - share) * month_s + 20).sum())
        assert (verdict.months.seen, verdict.months.periods) == (bad, 240)
        assert verdict.years is not None
        assert verdict.years.seen == (lost.sum(axis=1) > (1 - share) * YEAR_S).sum()
        assert sum(verdict.causes.values()) == bad


@pytest.mark.parametrize(
    ("often", "years", "at_most", "answer", "expected_text"),
    [
        (0.02, 1000, 0.01, "yes", "miss the SLO once in 59 years (95 % CI 37 to 100 years)"),
        (0.06, 400, 0.001, "no", " has more than 21 min 55 s of downtime, "),
        (0.12, 50, 0.01, "not sure yet", "takes about 600 years. About 1 month in"),
        (3.0, 100, 0.01, "no", "times a year (95 % CI"),
        (0.0, 100, 0.01, "yes", "None of 1,200 months has more than 21 min 55 s of downtime: "
         "expect to miss the SLO at most once in 27 years. "
         "As an annual SLO, it is met in all 100 years."),
    ],
)  # fmt: skip
def test_the_verdict_states_the_frequency_of_misses(
    often: float, years: int, at_most: float, answer: str, expected_text: str
) -> None:
    """If this fails, one bad month in centuries would give "no", or the rate would be omitted."""
    verdict = promise(often, years, at_most)
    assert verdict.answer == answer
    assert expected_text in verdict.text
    assert verdict.text.startswith(f"99.95 % a month with d under p: {answer}")


@pytest.mark.parametrize(
    ("outages_per_year", "per", "expected_text"),
    [
        (50.0, "year", ". 1 of 1 year has more than"),
        (0.0, "year", ". 0 of 1 year has more than"),
        (50.0, "month", "As an annual SLO, it is met in 0 of 1 year."),
        (0.0, "month", "As an annual SLO, it is met in 1 of 1 year."),
    ],
)
def test_a_single_year_is_counted_exactly_and_in_the_singular(
    outages_per_year: float, per: str, expected_text: str
) -> None:
    """If this fails, a study of one year would print "About 1 of 1 years" or "all 1 years"."""
    runs, incidents = study(np.random.default_rng(1), 1, outages_per_year, (3600.0,))
    (verdict,) = evaluate_slo(runs, incidents, [], 0.9995, per=per)
    assert expected_text in verdict.text


@pytest.mark.slow
def test_more_years_never_reverse_a_verdict() -> None:
    """If this fails, a "yes" after 100 years would become a "no" after 800."""
    for per_year in (0.01, 0.06, 0.12, 0.2, 0.6):
        for seed in range(2):
            runs, incidents = study(np.random.default_rng(seed), 1600, per_year, (3600.0,))
            answers = []
            for years in (100, 400, 1600):
                first = incidents[incidents["replication"] < years]
                (verdict,) = evaluate_slo(runs[:years], first, [], 0.9995)
                answers.append(verdict.answer)
            decided = [answer for answer in answers if answer != "not sure yet"]
            assert len(set(decided)) < 2, (per_year, answers)
            assert answers[-len(decided) :] == decided or not decided, (per_year, answers)


def test_the_estimated_years_suffice() -> None:
    """If this fails, simulating the advised number of years would still give no verdict."""
    verdict = promise(0.05, 30)
    assert verdict.answer == "not sure yet"
    assert verdict.years_needed is not None
    answers = [promise(0.05, verdict.years_needed, seed=seed).answer for seed in range(9)]
    assert answers.count("yes") >= 4


@pytest.mark.slow
def test_an_slo_is_not_confirmed_without_the_rare_causes() -> None:
    """If this fails, two years without a zone outage would confirm 99.9 %."""
    results = sengu.run("patroni-2-sites", "cloud-2026", years=2)
    (verdict,) = results.check_slo(0.999)
    assert not verdict.kept
    assert verdict.answer == "not sure yet"
    assert "; 2 years are too few" in verdict.text
    assert "not sure yet" in str(results.check_slo(0.999))


def test_without_faults_any_slo_is_met() -> None:
    """If this fails, a profile without faults would ask for more years."""
    (verdict,) = sengu.run("sentinel-2-hosts", "no-faults", years=1).check_slo(0.9999)
    assert (verdict.answer, verdict.credit) == ("yes", "never")
    assert "because nothing fails under no-faults" in verdict.text


@pytest.mark.parametrize("share", [0.0, 1.0, 99.95])
def test_a_share_lies_between_0_and_1(share: float) -> None:
    """If this fails, 99.95 without a percent sign would be accepted as a share."""
    results = sengu.run("sentinel-2-hosts", "no-faults", years=1)
    with pytest.raises(ValueError, match="slo: expected a share between"):
        results.check_slo(share)
    with pytest.raises(ValueError, match="at_most: expected a share between"):
        results.check_slo(0.999, at_most=share)


def test_the_exit_code_distinguishes_yes_no_and_undecided(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """If this fails, a pipeline could not distinguish an undecided SLO from a met or missed one."""
    few = ["run", "sentinel-2-hosts", "--profile", "cloud-2026", "--years", "1"]
    assert main([*few, "--slo", "99.9%"]) == 3
    assert "under cloud-2026: not sure yet whether" in capsys.readouterr().out
    open_answer, worse = promise(0.12, 50), promise(0.9, 50)
    assert (open_answer.answer, worse.answer) == ("not sure yet", "no")
    assert derive_slo_exit_code([open_answer]) == 3
    assert derive_slo_exit_code([open_answer, worse]) == 1
    for invalid in ("150%", "0", "100%", "lots"):
        assert main([*few, "--slo", invalid]) == 2
        expected = "percentage" if invalid == "lots" else "share"
        assert f"--slo: expected a {expected}" in capsys.readouterr().err
