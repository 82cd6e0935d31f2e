"""No difference, choice or verdict rests on what the years were too few to show."""

import pytest

import sengu
from sengu.experiments.estimate.annual.bounds import Estimate
from sengu.experiments.estimate.annual.model import random_signs
from sengu.experiments.estimate.decisions.materiality import judge_harm
from sengu.experiments.estimate.decisions.recommendation import recommend
from sengu.experiments.results.metrics import DOWNTIME, WRITES_LOST
from sengu.experiments.results.statistics.differences import difference_of_means
from sengu.experiments.results.statistics.interval import Interval
from sengu.sim.clock import YEAR_S
from tests.experiments.estimate.annual.small_cases import estimate, fault, profile

SWAPS = {"swaps": {"every": "365d", "stores": ["jobs"], "takes": "1s"}}
CRASHES = profile(crash=fault("down", "redis-hosts", "180d", "5h"))
BOTH_DOWN_S = (5 / 4325) ** 2 * YEAR_S


def make_redis(name, replicas, down_after):
    sentinel = {"down-after-milliseconds": down_after, "processes": ["s"], "quorum": 1}
    design = {
        "hosts": ["p", "q", "r", "s", "w"],
        "redis": {"jobs": {"master": "p", "replicas": replicas, "appendonly": True}},
        "sentinel": {"jobs": sentinel},
        "operator": SWAPS,
        "applications": {"api": {"instances": ["w"], "stores": ["jobs"]}},
    }
    return sengu.Design.of(design).named(name)


def subtract(results, metric):
    estimates = results._stored.estimates
    first, second = (summary.point for summary in estimates.summaries)
    return estimates.difference(metric, second, first)


def choose(results):
    estimates = results._stored.estimates
    return recommend(estimates, [summary.point for summary in estimates.summaries])


@pytest.mark.parametrize(("down_after", "slower_s"), [("10s", 14), ("3s", 0)])
def test_a_difference_allows_for_the_overlaps_that_the_years_missed(down_after, slower_s):
    """One replica would win by 14 s a year, although both servers are down for 42 s."""
    designs = [make_redis("one", ["q"], "3s"), make_redis("two", ["q", "r"], down_after)]
    results = sengu.compare(designs, CRASHES, workers=1)
    difference = subtract(results, DOWNTIME)
    assert 60 * difference.low < slower_s - BOTH_DOWN_S < 60 * difference.high
    assert choose(results).design != "one"


def test_a_difference_that_exceeds_the_allowance_stays_significant():
    """No comparison of whole years could be decided."""
    designs = [make_redis("slow", ["q"], "10min"), make_redis("fast", ["q"], "3s")]
    assert subtract(sengu.compare(designs, CRASHES, years=40, workers=1), DOWNTIME).high < 0


def test_the_judgement_of_a_step_allows_for_them_too():
    """The advice would call a second replica worse."""
    one = estimate(make_redis("one", ["q"], "3s"), CRASHES, rough=True)
    two = estimate(make_redis("two", ["q", "r"], "10s"), CRASHES, rough=True)
    assert judge_harm(DOWNTIME, one, two) != "worse"


def make_webs(name, instances):
    design = {
        "hosts": ["w1", "w2", "w3", "p", "q"],
        "redis": {"jobs": {"master": "p", "replicas": ["q"], "appendonly": True}},
        "operator": SWAPS,
        "applications": {"api": {"instances": instances, "stores": ["jobs"]}},
    }
    return sengu.Design.of(design).named(name)


def crash_webs(low):
    every = {"law": "exponential", "mean": "1y", "low": low, "high": "10y"}
    return profile(crash=fault("down", ["w1", "w2"], every, "8h"))


TENFOLD_S = (8 / (36.5 * 24 + 8)) ** 2 * YEAR_S
"""The downtime of two web servers at the highest plausible rate."""


def test_an_slo_allows_for_unseen_overlaps_at_both_rates():
    """An SLO would pass, although one month in 68 misses it at a plausible rate."""
    results = sengu.run(make_webs("two", ["w1", "w2"]), crash_webs("36.5d"), workers=1)
    [verdict] = results._stored.estimates.check_slo(0.9999, at_most=0.01)
    assert (verdict.answer, verdict.to_count) == ("not sure yet", "crash")
    assert verdict.missed.high > 1 / 68

    [summary] = results.summary().designs
    assert TENFOLD_S < 60 * summary.rate_range(DOWNTIME).high < 3 * TENFOLD_S


def test_an_slo_that_no_overlap_can_miss_is_met():
    """Outages of a minute would count against a budget of hours."""
    every = {"law": "exponential", "mean": "1y", "low": "0.7y", "high": "1.5y"}
    rates = profile(crash=fault("down", ["w1", "w2"], every, "1min"))
    results = sengu.run(make_webs("two", ["w1", "w2"]), rates, workers=1)
    [verdict] = results._stored.estimates.check_slo(0.99, at_most=0.01)
    assert verdict.answer == "yes"


def test_a_difference_scales_them_by_both_rates():
    """A third web server would seem to save at most ten times what it does at the stated rate."""
    designs = [make_webs("two", ["w1", "w2"]), make_webs("three", ["w1", "w2", "w3"])]
    results = sengu.compare(designs, crash_webs("36.5d"), workers=1)
    assert 60 * subtract(results, DOWNTIME).low < -TENFOLD_S


def make_callers(name, order):
    design = {
        "hosts": {"east": ["web", "api1", "api2"], "west": ["api3"]},
        "consul": {"servers": ["web"]},
        "names": {"consul-template": {"order": order}},
        "applications": {
            "web": {"instances": ["web"], "calls": {"api": "consul-template"}},
            "api": ["api1", "api2", "api3"],
        },
    }
    return sengu.Design.of(design).named(name)


@pytest.mark.parametrize("seed", range(6))
def test_a_shuffled_order_is_one_draw_for_each_life(seed):
    """Two lives often have the same first line, and the orders would seem to be exactly equal.

    The caller uses the first line. That is api1 by name, and in a third of the shuffled files.
    """
    designs = [make_callers("by-name", "by-name"), make_callers("shuffled", "shuffled")]
    rates = profile(hang=fault("hang", ["api1"], "30d", "5s"))
    results = sengu.compare(designs, rates, years=20, seed=seed, workers=1)
    by_name = results.downtime["by-name"].estimate
    difference = subtract(results, DOWNTIME)
    assert by_name > 0
    assert difference.low <= -2 / 3 * by_name <= difference.high


VIP = {
    "hosts": {"dc": ["m1", "m2", "ops", "app"]},
    "mysql": {"orders": {"master": "m1", "slaves": ["m2"], "crash-recovery": "30s"}},
    "mysqlfailover": {"monitor": {"host": "ops", "force": True, "exec-after": ["move-address"]}},
    "address": {"vip": {"hosts": ["m1", "m2"]}},
    "applications": {"app": {"instances": ["app"], "stores": {"orders": "address"}}},
}
STALE = {
    "people": {"acknowledge": "5min", "restart": "3min", "manual-failover": "30min"},
    "faults": {
        "app-crash": {"fault": "down", "on": ["app"], "mtbf": "1y", "lasts": "5h"},
        "broken": {"fault": "stop-replication", "on": "mysql", "mtbf": "2y", "mttr": "2d"},
        "stop": {"fault": "down", "on": "mysql", "mtbf": "2y", "lasts": "20min"},
    },
}


def test_whole_years_without_a_stale_promotion_give_only_a_bound():
    """The years would read 0.56 lost writes, where the formula gives 11,771."""
    results = sengu.run(VIP, STALE, years=100, seed=11, workers=1)
    assert results.writes_lost.is_undersampled
    assert results.writes_lost.high > 11_771
    assert "at most 13,000 (undersampled)" in str(results)
    assert "0.56" not in str(results)
    assert results.frame["writes_lost_per_year_undersampled"].all()
    assert not results.downtime.is_undersampled

    [point] = results.json()["points"]
    assert point["metrics"]["writes_lost_per_year"]["undersampled"]

    texts = [text.get_text() for ax in results.figure("nines").figure.axes for text in ax.texts]
    assert "at most 13,000" in texts


@pytest.mark.slow
def test_a_loss_that_needs_three_faults_gives_only_a_bound():
    """The model would read 0.049 lost writes, where whole years have about 330,000."""
    design = {
        "hosts": ["p", "q", "r", "s", "w"],
        "redis": {"jobs": {"master": "p", "replicas": ["q", "r"], "save": ""}},
        "sentinel": {"jobs": {"down-after-milliseconds": "3s", "processes": ["s"], "quorum": 1}},
        "applications": {"api": {"instances": ["w"], "stores": ["jobs"]}},
    }
    year = estimate(design, profile(crash=fault("down", ["p", "q", "r"], "90d", "3d")))
    lost = year.interval_of(WRITES_LOST)
    assert lost.is_undersampled
    assert lost.high > 330_000


@pytest.mark.parametrize(("hidden", "is_significant"), [(1.0, True), (1000.0, False)])
def test_missed_outcomes_do_not_cancel_if_they_dwarf_a_mean(hidden, is_significant):
    """Two designs that may each lose thousands of writes would be ranked by five of them."""
    errors = 0.01 * random_signs(1, "test")[:, 0]
    difference = Estimate(6.0, errors, hidden).minus(Estimate(1.0, errors, hidden), 100)
    assert difference.is_significant == is_significant
    assert difference.is_undersampled != is_significant


class FixedMeans:
    """Independent means, by design and metric."""

    def __init__(self, means):
        self._means = means

    def estimate(self, point, metric):
        return self._means[point[0]].get(metric)

    def difference(self, metric, first, second, confidence=0.95):
        means = self.estimate(first, metric), self.estimate(second, metric)
        return difference_of_means(*means) if all(means) else None


@pytest.mark.parametrize(("bound", "design"), [(20, "fast"), (2e6, "")])
def test_a_design_does_not_win_while_its_bound_outweighs_its_gain(bound, design):
    """A design that may lose two million writes would be chosen for a minute less downtime."""

    def build_means(minutes, writes_bound):
        writes = Interval(0.05, 0.0, writes_bound, "", 99, 99).mark_if_dwarfed(writes_bound)
        downtime = Interval(minutes, minutes - 0.1, minutes + 0.1, "", 99, 99)
        return {DOWNTIME: downtime, WRITES_LOST: writes}

    estimates = FixedMeans({"safe": build_means(2.0, 10), "fast": build_means(1.0, bound)})
    assert recommend(estimates, [("safe", "p"), ("fast", "p")]).design == design


def test_a_sweep_does_not_count_years_where_overlaps_could_reverse_the_mean():
    """The sign test would mark a row as clearly worse, because most years lack an overlap."""
    vary = {"sentinel.jobs.down-after-milliseconds": ["3s", "10s"]}
    results = sengu.sweep(make_redis("one", ["q"], "3s"), CRASHES, vary, years=40, workers=1)
    change = results._sweep.compare(DOWNTIME, *results._sweep.summaries)
    assert change.difference.estimate > 0
    assert 60 * change.difference.low < -BOTH_DOWN_S
    assert not change.is_significant
