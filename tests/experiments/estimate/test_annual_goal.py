"""A precision or a decision with the annual model: larger samples, and what is stored."""

import math
import re
from pathlib import Path

import pytest

import sengu
from sengu.experiments.results.statistics.decision import distance_of_excess
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from tests.support.lone_design import LONE
from tests.support.paths import ROOT

CRASH = {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": {"law": "exponential", "mean": "1h"}}
SHOP = {
    "hosts": ["a", "b", "c", "web"],
    "redis": {"shop": ["a", "b"]},
    "sentinel": {"shop": ["a", "b", "c"]},
    "applications": {"web": ["b"]},
}
GOAL = 0.048
CRASHES = {"faults": {"crash": CRASH}}


def mean(estimate: float, low: float, high: float | None) -> Interval:
    return Interval(estimate, low, high, "known", 1024, 100)


def test_the_difference_of_two_means_keeps_their_asymmetry() -> None:
    """If this fails, symmetric bounds would favour a design whose rare outage has not occurred
    yet.
    """
    interval = difference_of_means(mean(10, 7, 18), mean(4, 1, 8))
    assert (interval.estimate, interval.low, interval.high) == (
        6,
        6 - math.hypot(3, 4),
        6 + math.hypot(8, 3),
    )
    assert difference_of_means(mean(10, 7, 18), mean(0, 0, None)).low is None


def test_two_means_are_decided_as_different_or_equivalent() -> None:
    """If this fails, means from incidents would not be decided by the same rule as those from
    years.
    """
    assert distance_of_excess(mean(6, 4.5, 7.5), 0.2) <= 1
    assert distance_of_excess(mean(0.0, -0.15, 0.15), 0.5) <= 1
    assert distance_of_excess(mean(1, -6, 8), 0.45) > 1
    # The paired sample may contradict the order of the means.
    assert distance_of_excess(mean(-1, -1.1, -0.9), 0.5) > 1


def test_a_higher_confidence_widens_the_interval() -> None:
    """If this fails, repeated checks at 95 % would stop a study by chance."""
    nominal, strict = (
        difference_of_means(mean(10, 7, 18), mean(4, 1, 8), confidence=share)
        for share in (0.95, 0.999)
    )
    assert strict.low is not None and nominal.low is not None and strict.low < nominal.low


def run_shop(**options):
    return sengu.run(SHOP, CRASHES, workers=1, **options)


def count_incidents(results):
    return results.json()["points"][0]["sample"]["incidents"]


def test_a_precision_enlarges_the_sample_and_is_saved(tmp_path: Path) -> None:
    """A study would miss its precision, simulate whole years for it, or lose it on reopening."""
    default = run_shop()
    precise = run_shop(precision=GOAL, out=tmp_path)

    downtime = precise.downtime
    assert downtime.high - downtime.estimate <= GOAL * downtime.estimate
    assert downtime.estimate == pytest.approx(default.downtime.estimate, rel=2 * GOAL)
    assert count_incidents(precise) > count_incidents(default)
    assert re.fullmatch(r".* % reached after [\d,]+ single incidents", *precise.ending.why)
    assert not list(tmp_path.glob("*.parquet"))
    assert sengu.open_study(tmp_path).json() == precise.json()

    assert len(sengu.open_study(tmp_path).tables.runs) == 100
    assert sengu.open_study(tmp_path).json() == precise.json()


def test_a_coarse_precision_takes_a_smaller_sample() -> None:
    """There would be no quick estimate for exploring."""
    coarse = run_shop(precision=0.3)
    assert count_incidents(coarse) < count_incidents(run_shop())
    assert coarse.downtime.high < 1.3 * coarse.downtime.estimate


def test_whole_years_take_over_where_the_model_cannot_reach_the_goal(tmp_path: Path) -> None:
    """The model would sample without end, or a reopened study would show other figures."""
    results = run_shop(precision=0.01, max_years=100, out=tmp_path)
    assert "because the annual model cannot reach this precision" in " ".join(str(results).split())
    assert results.ending.exit_code == 1
    assert results.json()["points"][0]["method"] == "years"
    assert sengu.open_study(tmp_path).json() == results.json()


def test_a_study_that_ran_out_of_time_can_continue(tmp_path: Path) -> None:
    """A time limit would be ignored, or would be final."""
    stopped = run_shop(precision=GOAL, max_time="1ms", out=tmp_path)
    assert stopped.ending.exit_code == 1
    assert "not reached within --max-time" in stopped.ending.why[0]

    continued = sengu.resume(tmp_path, max_time="1h", workers=1)
    assert continued.json()["stopping"]["reached"]
    assert count_incidents(continued) > count_incidents(stopped)


def test_a_decision_pairs_the_incidents() -> None:
    """The common error of two means would hide a small difference between them."""
    quick = sengu.parse_design(LONE, "quick")
    slow = sengu.parse_design(LONE.replace("boot: 30s", "boot: 2min"), "slow")
    results = sengu.run([quick, slow], CRASHES, decide="downtime", worth=0.01, workers=1)

    assert results.decisions[0].startswith("quick has less downtime")
    assert re.match(r"Decided after [\d,]+ single incidents of each design", results.decisions[-1])
    assert results.best == "quick"
    assert not difference_of_means(*results.downtime.values()).is_significant


def test_a_sweep_takes_a_precision() -> None:
    """A sweep could not be made quicker or more precise."""
    vary = {"profile.faults.crash.mttr": ["1h", "2h"]}
    sweep = sengu.sweep(sengu.parse_design(LONE), CRASHES, vary, precision=0.3, workers=1)
    assert sweep.json()["stopping"]["reached"]


@pytest.mark.slow
def test_incidents_can_rank_designs() -> None:
    """The model ranks designs for which rare long repairs would need over 1,000 years."""
    base = sengu.design(ROOT / "tests/benchmarks/inputs/readme.yaml")
    designs = [base.set("sentinel.shop.quorum", n, name=f"quorum-{n}") for n in (2, 3)]
    comparison = sengu.run(designs, "two-regions", decide="downtime").compare()
    assert comparison.decisions[0].startswith("quorum-2 has less downtime")
    assert re.match(r"Decided after [\d,]+ single incidents", comparison.decisions[-1])
