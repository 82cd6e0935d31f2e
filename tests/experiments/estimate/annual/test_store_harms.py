"""The split-brain risk and the lost writes of each data store."""

from math import exp, hypot, log, sqrt
from statistics import NormalDist

import numpy as np
import pytest

import sengu
from sengu.experiments.estimate.annual import chains, estimator
from sengu.experiments.simulation.recording.driven_world import (
    SERVICE_LIFE_YEARS,
    RunConfig,
    build_run,
)
from sengu.sim.clock import YEAR_NS, to_seconds
from tests.experiments.estimate.annual.small_cases import estimate, fault, profile


def pairs(down_after="5s"):
    """Return two Redis pairs on hosts of their own, with Sentinels that no fault affects."""
    sentinels = {"processes": ["s1", "s2", "s3"], "down-after-milliseconds": "5s"}
    return {
        "hosts": {"east": ["c1", "q1"], "west": ["c2", "q2"], "north": ["s1", "s2", "s3", "web"]},
        "redis": {"cache": ["c1", "c2"], "queue": ["q1", "q2"]},
        "sentinel": {
            "cache": sentinels | {"down-after-milliseconds": down_after},
            "queue": sentinels,
        },
        "applications": {"site": {"instances": ["web"], "stores": ["cache", "queue"]}},
    }


RATES = profile(
    long=fault("isolate", ["c1", "c2"], "5y", "3min"),
    short=fault("isolate", ["q1", "q2"], "1y", "30s"),
)


@pytest.fixture(scope="module")
def year():
    return estimate(pairs(), RATES, rough=True)


def test_a_store_has_the_risk_of_its_own_split_brains(year) -> None:
    """A store with many short split brains would get a share of another store's risk."""
    assert year.stores == ("cache", "queue")
    assert year.mean_of("split_brain_s:queue") > 0.3 * year.mean_of("split_brain_s")
    assert year.store_risk("cache").estimate == pytest.approx(1 - exp(-1 / 5), rel=0.03)
    assert year.store_risk("queue").estimate < 1e-4
    assert year.store_risk("queue", 10).estimate == pytest.approx(1 - exp(-1), rel=0.03)


def test_a_change_reduces_the_risk_of_its_own_store(year) -> None:
    """A sweep would credit a setting of one store to another."""
    patient = estimate(pairs("10min"), RATES, rough=True)
    cache = patient.store_risk_reduction("cache", year)
    assert 0 < cache.low < 1 - exp(-1 / 5) < cache.high
    queue = patient.store_risk_reduction("queue", year, 10)
    assert queue.low <= 0 <= queue.high
    assert queue.high - queue.low < 0.03
    assert patient.store_risk_reduction("orders", year) is None


def cut_offs(median_s):
    lasts = {"law": "lognormal", "median": f"{median_s}s", "log-sd": 0.7}
    # Long outages and large losses leave no other reason to sample the cut-offs.
    return profile(
        cut=fault("isolate", ["c1", "c2"], "2y", lasts),
        outage=fault("down", ["web"], "1y", "2h"),
        loss=fault("kill", "stores", "1y"),
    )


def risk_of_cut_offs(median_s, limit_s):
    """Return the calculated risk: a split brain lasts about 4.3 s longer than its cut-off."""
    p_long = 1 - NormalDist(log(median_s), 0.7).cdf(log(limit_s - 4.3))
    return 1 - exp(-0.5 * p_long)


@pytest.mark.parametrize("seed", [0, 1])
def test_the_tail_of_the_durations_counts_in_the_risk(seed) -> None:
    """A small sample would miss the 3 % of cut-offs that last long enough, and look certain."""
    risk = estimate(pairs(), cut_offs(15), seed).risk()
    assert 0 < risk.low < risk_of_cut_offs(15, 60) < risk.high < 0.04


def test_an_unsampled_tail_widens_the_risk_at_any_limit(tmp_path, monkeypatch) -> None:
    """With a limit of the user's own, or in a reopened study, the upper bound would be too low."""
    monkeypatch.setattr(estimator, "FULL", estimator.FULL._replace(error_share=10.0))
    new = sengu.run(pairs(), cut_offs(15), long_split_brain="100s", workers=1, out=tmp_path)
    risk = new.split_brain_risk
    assert risk.estimate == 0, "the smallest sample must miss the tail"
    assert risk_of_cut_offs(15, 100) < risk.high
    assert sengu.open_study(tmp_path).split_brain_risk == risk


def test_an_unknown_store_is_refused(year) -> None:
    """A mistyped store would have no risk."""
    with pytest.raises(ValueError, match="split_brain_s:cache"):
        year.store_risk("cash")


def test_a_total_loss_is_not_in_the_lower_bound_of_its_store() -> None:
    """A rough estimate would get an interval of 4 %, or widen that of a durable store."""
    design = pairs()
    design["redis"]["cache"] = {"master": "c1", "replicas": ["c2"], "save": ""}
    every = {"law": "exponential", "mean": "3y", "low": "1y", "high": "9y"}
    year = estimate(design, profile(crash=fault("kill", "stores", every)), rough=True)
    durable = year.interval_of("writes_lost:queue")
    assert durable == year.estimate_of("writes_lost:queue").interval(year.sample_size)
    for harm in ("writes_lost", "writes_lost:cache"):
        by_cause = year.intervals_by_cause(harm)["crash"]
        for interval in (year.interval_of(harm), year.rate_range_of(harm), by_cause):
            assert interval.low < durable.estimate < 1e8 < interval.estimate < interval.high
    saved = estimate(pairs(), profile(crash=fault("kill", "stores", every)), rough=True)
    assert saved.reduction("writes_lost", year).is_significantly_positive


def test_whole_years_give_each_store_its_whole_split_brain_but_no_risk(monkeypatch) -> None:
    """Two stores that are split together would get half of the time each."""
    monkeypatch.setattr(chains, "_MAX_STATES", 1)
    year = estimate(pairs(), profile(cut=fault("isolate", ["east"], "2y", "10min")), rough=True)
    assert year.fallback
    total_s = year.mean_of("split_brain_s")
    assert total_s > 0
    for store in ("cache", "queue"):
        assert year.mean_of(f"split_brain_s:{store}") == pytest.approx(total_s, rel=0.02)
        assert year.interval_of(f"split_brain_s:{store}").estimate == pytest.approx(
            total_s, rel=0.02
        )
        assert year.store_risk(store) is None
        assert year.store_risk_reduction(store, year) is None


def on_three_sites(resolver, **blocks):
    """Return a design whose clients keep writing to a master at their own, isolated site."""
    stores = {"cache": "sentinel", "queue": resolver}
    return {
        "hosts": {"east": ["c1", "q1", "web1"], "west": ["c2", "q2", "web2"], "north": ["ops"]},
        "applications": {"site": {"instances": ["web1", "web2"], "stores": stores}},
        **blocks,
    }


TWO_REDIS = on_three_sites(
    "sentinel",
    redis={"cache": ["c1", "c2"], "queue": ["q1", "q2"]},
    sentinel={
        "cache": {"processes": ["c1", "c2", "ops"], "down-after-milliseconds": "60s"},
        "queue": {"processes": ["q1", "q2", "ops"], "down-after-milliseconds": "5s"},
    },
)
WITH_MYSQL = on_three_sites(
    "consul",
    redis={"cache": ["c1", "c2"]},
    sentinel={"cache": ["c1", "c2", "ops"]},
    mysql={"queue": ["q1", "q2"]},
    mysqlfailover={"monitor": "ops"},
    consul=["q1", "q2", "ops"],
)


def count_in_whole_years(design, rates, lives):
    """Return each store's share of years with a long split brain, and its lost writes a year."""
    design = sengu.Design.of(design).spec
    rates = sengu.Profile.of(rates).spec
    risks = {store: [] for store in design.stores}
    losses = {store: [] for store in design.stores}
    for life in range(lives):
        run = build_run(RunConfig("", design, "", rates, seed=1, replication=life))
        run.kernel.run_until(SERVICE_LIFE_YEARS * YEAR_NS)
        run.recorder.close()
        for name, store in run.world.stores.items():
            bad_years = {
                incident.start_ns // YEAR_NS
                for incident in run.recorder.incidents
                if to_seconds(incident.split_ns.get(name, 0)) > 60
            }
            risks[name].append(len(bad_years) / SERVICE_LIFE_YEARS)
            losses[name].append(store.lost_writes / SERVICE_LIFE_YEARS)
    return risks, losses


def assert_agrees(interval, by_life) -> None:
    """Require a difference of less than three of its standard errors."""
    error = np.std(by_life, ddof=1) / sqrt(len(by_life))
    own_error = (interval.high - interval.low) / 4
    assert np.mean(by_life) > 4 * error, "the reference has too few events"
    assert abs(interval.estimate - np.mean(by_life)) < 3 * hypot(error, own_error)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "median"), [(TWO_REDIS, "2min"), (WITH_MYSQL, "20min")], ids=["redis", "mysql"]
)
def test_each_store_agrees_with_a_count_in_whole_years(design, median) -> None:
    """Split brains that two stores share would be divided between them, or counted for one."""
    lasts = {"law": "lognormal", "median": median, "log-sd": 0.5}
    rates = profile(
        site=fault("isolate", ["east", "west"], "2y", lasts),
        host=fault("isolate", ["q1", "q2"], "5y", lasts),
    )
    rates["people"] = {"acknowledge": "4min", "fix": "20min", "restart": "3min"}
    year = estimate(design, rates)
    risks, losses = count_in_whole_years(design, rates, lives=60)
    for store in ("cache", "queue"):
        assert_agrees(year.store_risk(store), risks[store])
        own_loss = year.interval_of(f"writes_lost:{store}")
        assert own_loss.low < np.mean(losses[store]) < own_loss.high
    own_risks = [year.store_risk(store).estimate for store in year.stores]
    assert max(own_risks) <= year.risk().estimate < sum(own_risks)
    lost = sum(year.mean_of(f"writes_lost:{store}") for store in year.stores)
    assert lost == pytest.approx(year.mean_of("writes_lost"))
