"""Annual figures are right when a second fault meets the first."""

import gzip
import json

import numpy as np
import pytest

import sengu
from sengu.experiments.cache.settings import disable_cache
from sengu.experiments.estimate.annual.cache_keys import make_incident_key
from sengu.experiments.estimate.annual.harm import (
    assume_single_episodes,
    count_long_split_brains,
    subtract_excess,
    subtract_harms,
    to_vector,
)
from sengu.experiments.estimate.annual.incidents import History, Incident, simulate
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import NS_PER_S, YEAR_S
from tests.experiments.estimate.annual.small_cases import ALONE, estimate, fault, profile
from tests.support.parameters import slow_unless
from tests.validation.campaign.closed_forms import (
    CASES,
    REDIS,
    cut_replica,
    two_second_causes,
)
from tests.validation.campaign.exact import contains, estimate_case, read_last_row, sweep_case

SLOW_CASES = ("both-stuck-at-boot", "two-second-causes")


@pytest.mark.parametrize("name", slow_unless(lambda name: name not in SLOW_CASES, CASES))
def test_the_estimate_matches_the_closed_form(name):
    """If this fails, a long fault that is harmless alone would seem to cost nothing."""
    case = CASES[name]()
    year = estimate_case(case)
    assert bool(year.fallback) == (name == "mostly-dead-monitor")
    assert not any(year.mean_of(f"data_lost:{store}") for store in year.stores)
    for harm, answer in case.answers.items():
        interval = year.interval_of(harm)
        assert contains(interval, answer)
        assert year.fallback or interval.high - interval.low < 0.7 * answer


def test_each_row_of_a_sweep_has_its_own_pairs():
    """If this fails, pairs chosen at a high rate would put a low rate's loss 45 times too low."""
    case = two_second_causes()
    sweep = sweep_case(case)
    assert contains(read_last_row(sweep).interval_of("writes_lost"), case.answers["writes_lost"])


def test_a_stored_sweep_keeps_the_pairs_of_each_row(tmp_path):
    """If this fails, a reopened sweep would print other figures."""
    rates = profile(db=fault("down", ["db"], "1y", "9d"), web=fault("down", ["web"], "1y", "9d"))
    vary = {"profile.faults.db.mtbf": ["1y", "1000y"]}
    sweep = sengu.sweep(ALONE, rates, vary, out=tmp_path, workers=1)
    often, rarely = (
        year.distribution.model.table for year in sweep._stored.estimates.totals.values()
    )
    assert often.pair_details.sizes != rarely.pair_details.sizes
    assert sengu.open_study(tmp_path).frame.equals(sweep.frame)

    # Before 0.12.0, all rows shared the pairs of one table.
    path = tmp_path / "annual" / "0.json.gz"
    document = json.loads(gzip.decompress(path.read_bytes()))
    del document["further_pairs"]
    path.write_bytes(gzip.compress(json.dumps(document).encode()))
    years = sengu.open_study(tmp_path)._stored.estimates.totals.values()
    first, last = (year.distribution.model.table for year in years)
    assert first.pair_details.sizes == last.pair_details.sizes == often.pair_details.sizes
    assert first.cells is last.cells


@pytest.mark.parametrize(
    ("key", "values", "forcing"), [("lasts", ["1d", "90d"], "90d"), ("mtbf", ["1y", "50d"], "50d")]
)
def test_a_sweep_names_the_value_that_needs_whole_years(key, values, forcing):
    """If this fails, one extreme value would make all rows rough, with no hint which to drop."""
    rates = profile(crash=fault("down", ["db"], "1y", "10d"))
    sweep = sengu.sweep(ALONE, rates, {f"profile.faults.crash.{key}": values}, workers=1)
    assert f"because faults overlap often with crash.{key}={forcing}." in " ".join(
        str(sweep).split()
    )


@pytest.mark.parametrize("seed", range(6))
def test_the_seed_does_not_decide_on_whole_years(seed):
    """If this fails, two sampled durations would turn a load of 0.09 into one above the limit."""
    rates = profile(crash=fault("down", ["db"], "1y", {"law": "exponential", "mean": "36d"}))
    assert not estimate(ALONE, rates, seed, rough=True).fallback


def test_an_outage_at_boot_is_counted_once():
    """If this fails, pairs would repeat a boot's harm, or cut a long at-boot fault short."""
    stuck = {"fault": "down", "on": "redis", "at-boot": "50%", "lasts": "20d"}
    rates = profile(
        reboot=fault("reboot", ["db"], "1y"), stuck=stuck, crash=fault("down", ["web"], "1y", "20d")
    )
    model = estimate(ALONE, rates).distribution.model
    excess_s = model.table.overlaps.harms[:, 0]
    from_pairs_s = model.frequencies[model.singles :][: excess_s.size] @ excess_s
    # Either outage begins during the other, and they share 10 of their 20 days on average.
    overlaps_per_year = 2 * 0.5 * 20 / (365.25 + 20)
    assert from_pairs_s == pytest.approx(-overlaps_per_year * 10 * 86400, rel=0.4)


@pytest.mark.parametrize(("cause", "matters"), [("crash", True), ("pause", False)])
def test_an_at_boot_pair_depends_only_on_the_rates_in_its_cache_key(cause, matters):
    """If this fails, a changed rate would get the cached pairs of the rate before it."""
    rates = profile(
        crash=fault("down", ["db"], "1y", "1h"),
        reboot=fault("reboot", ["db"], "1y"),
        pause=fault("hang", ["web"], "1y", "1min"),
        stuck={"fault": "down", "on": "redis", "at-boot": "50%", "lasts": "2h"},
    )

    def simulate_pairs(loaded):
        setup = Setup(sengu.design(ALONE).spec, loaded.spec, 0)
        pairs = []
        for nonce in range(8):
            both = [Injection(name, None, (), nonce) for name in ("stuck redis@db", "pause web")]
            for first, second in (both, both[::-1]):
                pairs.append(Incident(setup, None, History(0), first, (NS_PER_S, second)))
        with disable_cache():
            return [*map(make_incident_key, pairs)], [
                simulate(pair).harm.tolist() for pair in pairs
            ]

    keys, harms = simulate_pairs(sengu.profile(rates))
    new_keys, new_harms = simulate_pairs(sengu.profile(rates).set(f"faults.{cause}.mtbf", "1000y"))
    assert (new_keys != keys) == (new_harms != harms) == matters


def test_a_stored_study_names_the_long_fault(tmp_path):
    """If this fails, the loss would be blamed on the crash, or change when it is reopened."""
    case = cut_replica()
    [summary] = sengu.run(
        case.design, case.profile, out=tmp_path / "study", workers=1
    )._stored.estimates.summaries
    [reopened] = sengu.open_study(tmp_path / "study")._stored.estimates.summaries
    assert next(iter(summary.by_cause("writes_lost_per_year"))) == "replication-cut"
    assert reopened.numbers == summary.numbers
    drawn = sengu.open_study(tmp_path / "study").years["writes_lost"]
    assert contains(summary.numbers["writes_lost_per_year"], drawn.mean())


def test_whole_years_allow_for_a_pair_that_they_missed():
    """If this fails, 100 years would bound a mean of 100,000 lost writes by 1,900."""
    case = cut_replica()
    [summary] = sengu.run(case.design, case.profile, years=100, workers=1).summary().designs
    lost = summary.numbers["writes_lost_per_year"]
    answer = case.answers["writes_lost"]
    assert lost.estimate < 1000 and lost.thin
    assert answer < lost.high < 4 * answer
    assert lost.text() == f"{lost.bound()} (undersampled)"


def test_a_replica_that_stays_behind_loses_all_writes_since():
    """If this fails, a replica that gave up years ago would count as weeks behind."""
    design = {
        "hosts": ["db1", "db2", "admin", "web"],
        "mysql": {
            "shop": {
                "master": "db1",
                "slaves": ["db2"],
                "master-retry-count": 3,
                "read-only": "yes",
            }
        },
        "orchestrator": {"shop": ["admin"]},
        "haproxy": {
            "lb": {
                "hosts": ["web"],
                "listen": {"shop": {"of": "shop", "on-marked-down": "shutdown-sessions"}},
            }
        },
        "applications": {"web": {"instances": ["web"], "stores": {"shop": {"write-rate": "50/s"}}}},
    }
    rates = profile(
        cut=fault("cut", ["db1-db2"], "1y", "1h"), stop=fault("down", ["db1"], "2y", "1h")
    )
    year = estimate(design, rates)
    assert "can stay behind" in year.fallback

    # In two lives of three, the cut comes first, and the crash then loses two years of writes.
    per_year = 2 / 3 * 2 * YEAR_S * 50 / SERVICE_LIFE_YEARS
    assert contains(year.interval_of("writes_lost"), per_year)


def test_a_total_loss_does_not_widen_the_interval_of_another_store():
    """If this fails, a store that loses a second of writes would get a bound of millions."""
    stores = ("volatile", "durable")
    design = {
        "hosts": ["a", "b", "c", "d", "web"],
        "redis": {
            "volatile": {"master": "a", "replicas": ["b"], "save": ""},
            "durable": {"master": "c", "replicas": ["d"], "appendonly": True},
        },
        "sentinel": {store: {"processes": ["web"], "quorum": 1} for store in stores},
        "applications": {"site": {"instances": ["web"], "stores": list(stores)}},
    }
    year = estimate(design, profile(crash=fault("down", "redis", "1y", "10min")), rough=True)
    volatile, durable = (year.interval_of(f"writes_lost:{store}") for store in stores)
    assert durable.high < 100
    assert volatile.high > 1000


@pytest.mark.parametrize(("gap_min", "splits"), [(14, 3), (16, 1)])
def test_close_splits_form_one_episode(gap_min, splits):
    """If this fails, flapping would be harmless, or a week's short splits would be a long one."""
    design = sengu.Design.of(REDIS).spec
    hosts = enumerate(["r1", "r2", "r1"])
    faults = [f"isolate {host} at {1 + n * gap_min}min for 30s" for n, host in hosts]
    trial = run_trial(TrialConfig(design, parse_script(design, faults), 3600 * NS_PER_S))
    incidents = trial.recorder.incidents
    splits_ns = sorted(incident.split_ns["cache"] for incident in incidents)
    assert len(splits_ns) == 3
    assert max(incident.episode_ns["cache"] for incident in incidents) == sum(splits_ns[-splits:])


def test_short_splits_in_a_long_incident_are_no_long_split_brain():
    """If this fails, splits of 22 s would give a risk of 94 % for one of over 60 s."""
    cuts = profile(vpn=fault("cut", ["east-west"], "30d", "15s"))
    results = sengu.run("deck-redis", cuts, years=10, workers=1)
    incidents = results.tables.incidents
    assert incidents["split_brain_s"].max() > 60 > incidents["longest_split_s"].max() > 10
    assert results.summary().designs[0].numbers["split_brain_risk"].estimate == 0


def test_the_model_has_the_risk_at_any_threshold():
    """If this fails, the risk would ignore ``--long-split-brain``."""
    year = estimate(REDIS, profile(card=fault("isolate", ["r1", "r2"], "1y", "30s")), rough=True)
    assert year.risk(10).estimate == pytest.approx(1 - np.exp(-1), rel=0.05)
    assert year.risk(120).estimate == 0


@pytest.mark.parametrize(
    ("together_s", "apart_s", "count"),
    [(80, (40, 40), 1), (900, (100, 0), 0), (100, (100, 100), 0), (50, (70, 0), -1)],
)
def test_a_pair_subtracts_indicators(together_s, apart_s, count):
    """If this fails, a pair that only prolongs a long split brain would count as another one."""
    harms = np.array([to_vector({"split_brain_s": s}, ("db",)) for s in (together_s, *apart_s)])
    assume_single_episodes(harms)
    assert count_long_split_brains(subtract_harms(harms[0], harms[1:])) == count


@pytest.mark.parametrize(
    ("with_fault_s", "without_s", "count"),
    [((90, 0), (0, 0), 1), ((90, 0), (90, 0), 0), ((0, 90), (0, 90), 0), ((90, 90), (0, 0), 0)],
)
def test_an_at_boot_pair_subtracts_the_episodes_of_its_boot(with_fault_s, without_s, count):
    """If this fails, a split brain that the boot causes or prevents would count twice."""
    times_s = (*with_fault_s, *without_s)
    harms = np.array([to_vector({"split_brain_s": s}, ("db",)) for s in times_s])
    assume_single_episodes(harms)
    larger = subtract_harms(harms[0], [harms[1]])
    smaller = subtract_harms(harms[2], [harms[3]])
    assert count_long_split_brains(subtract_excess(larger, smaller)) == count
