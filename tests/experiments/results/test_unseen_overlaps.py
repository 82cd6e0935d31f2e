"""The upper bounds of whole years allow for overlaps that the years were too few to meet."""

from collections import Counter

import numpy as np
import pyarrow as pa
import pytest

import sengu
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.unseen_overlaps import (
    FaultClass,
    UnseenOverlaps,
    count_fault_classes,
)
from sengu.sim.clock import YEAR_S
from tests.experiments.estimate.annual.small_cases import ALONE, fault, profile

HOUR_S = 3600.0
DAY_S = 24 * HOUR_S
YEARS = 100
NARROW = Interval(0.001, 0.0009, 0.0011, "test", n=YEARS, events=200)


def count_faults(targets: list[str], per_year: float, lasts_s: float) -> Counter[FaultClass]:
    faults = [FaultClass(target, lasts_s, stale_s=0.0, writes_missed=0.0) for target in targets]
    return Counter(dict.fromkeys(faults, round(YEARS * per_year)))


def bound_minutes(faults: Counter[FaultClass]) -> float:
    overlaps = UnseenOverlaps(faults, YEARS, failovers={}, failover_fault_s=0.0)
    high = overlaps.widen_downtime(NARROW).high
    assert high is not None
    return high


def compute_minutes(per_year: float, lasts_s: float, at_once: int) -> float:
    return (per_year * lasts_s / YEAR_S) ** at_once * YEAR_S / 60


@pytest.mark.parametrize(("per_year", "lasts_s"), [(2, 5 * HOUR_S), (10, 600), (100, 30)])
def test_the_bound_reaches_a_pair_of_any_length(per_year: float, lasts_s: float) -> None:
    """Two servers with short faults would seem never to be down together."""
    exact = compute_minutes(per_year, lasts_s, at_once=2)
    assert exact < bound_minutes(count_faults(["a", "b"], per_year, lasts_s)) < 3 * exact


@pytest.mark.parametrize("mean_count", [10, 25, 50])
def test_the_bound_allows_for_a_sample_with_few_or_short_faults(mean_count: int) -> None:
    """With 25 faults of each kind, one bound in six would lie below the true mean."""
    generator = np.random.default_rng(0)
    overlaps_s = mean_count**2 * HOUR_S**2 / (YEARS * YEAR_S) / YEARS

    def draw_faults(target: str) -> Counter[FaultClass]:
        durations_s = generator.exponential(HOUR_S, generator.poisson(mean_count))
        return Counter(FaultClass(target, each, each, writes_missed=each) for each in durations_s)

    covers_downtime = []
    covers_writes = []
    for _ in range(300):
        pair = UnseenOverlaps(draw_faults("a") + draw_faults("b"), YEARS, {}, failover_fault_s=0.0)
        covers_downtime.append(60 * pair.downtime_minutes.unseen > overlaps_s)

        failovers = {"crash": generator.poisson(mean_count)}
        stale = UnseenOverlaps(draw_faults("a"), YEARS, failovers, failover_fault_s=0.0)
        covers_writes.append(stale.writes_lost.unseen > overlaps_s)
    assert min(np.mean(covers_downtime), np.mean(covers_writes)) > 0.9


def test_harmless_pairs_do_not_hide_a_rare_one() -> None:
    """The many overlaps of web hosts would pass for evidence about the two database hosts."""
    hosts = ["a", "b", *(f"web{number}" for number in range(30))]
    exact = compute_minutes(2, 5 * HOUR_S, at_once=2)
    assert bound_minutes(count_faults(hosts, 2, 5 * HOUR_S)) > exact


def test_the_bound_reaches_three_faults_where_pairs_are_frequent() -> None:
    """A design that survives every pair would seem never to be down."""
    exact = compute_minutes(4, 2 * DAY_S, at_once=3)
    assert exact < bound_minutes(count_faults(["a", "b", "c"], 4, 2 * DAY_S)) < 3 * exact


def test_an_overlap_ends_with_its_shorter_fault() -> None:
    """A pause of seconds during a fault of a day would count as half a day of downtime."""
    faults = count_faults(["a"], 0.1, DAY_S) + count_faults(["b"], 20, 5)
    assert bound_minutes(faults) < 0.01


@pytest.mark.parametrize(("targets", "per_year"), [(["a"], 2), (["a", "b"], 50), ([], 0)])
def test_impossible_and_frequent_pairs_widen_nothing(targets: list[str], per_year: float) -> None:
    """Every interval of whole years would be rough, however many overlaps they had."""
    assert bound_minutes(count_faults(targets, per_year, 5 * HOUR_S)) == NARROW.high


def test_similar_faults_share_a_class() -> None:
    """A million years would need a record of each fault, or an old study could not be read."""
    durations_s = [*range(1000, 2000), 0, None]
    unknown = pa.nulls(len(durations_s), pa.float64())
    incidents = pa.table(
        {
            "target": ["a"] * len(durations_s),
            "longest_fault_s": pa.array(durations_s, pa.float64()),
            "cause": ["crash"] * len(durations_s),
            "stale_s": unknown,
            "writes_missed": unknown,
        }
    )
    faults = count_fault_classes(incidents)
    assert len(faults) == 5
    total_s = sum(count * each.longest_fault_s for each, count in faults.items())
    assert total_s == pytest.approx(sum(range(1000, 2000)), rel=0.01)


def test_a_design_without_a_replica_has_a_useful_bound() -> None:
    """Its year without redundancy would count as an outage: "33 min, at most 67 days"."""
    rates = profile(crash=fault("down", ["db", "web"], "2y", "20min"))
    downtime = sengu.run(ALONE, rates, years=20, workers=1).downtime
    assert downtime.is_rough
    assert downtime.low < 20 < downtime.high < 100


@pytest.mark.parametrize("lasts_h", [5, 200])
def test_the_range_of_whole_years_follows_both_rates_of_a_pair(lasts_h: float) -> None:
    """Five times the rate would seem to give five times the pairs, whether seen or unseen."""
    web = {"instances": ["a", "b"], "stores": ["shop"]}
    design = {"hosts": ["a", "b", "db"], "redis": {"shop": "db"}, "applications": {"web": web}}
    every = {"law": "exponential", "mean": "0.5y", "low": "0.1y", "high": "2.5y"}
    rates = profile(crash=fault("down", ["a", "b"], every, f"{lasts_h}h"))
    [summary] = sengu.run(design, rates, years=YEARS, workers=1).summary().designs

    per_year = YEAR_S / (0.1 * YEAR_S + lasts_h * HOUR_S)
    exact = compute_minutes(per_year, lasts_h * HOUR_S, at_once=2)
    assert exact < summary.rate_range(DOWNTIME).high
