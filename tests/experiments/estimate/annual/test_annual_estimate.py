"""The annual estimate agrees with exact Markov models, and falls back where it must."""

import numpy as np
import pytest
from scipy.integrate import quad
from scipy.linalg import expm
from scipy.stats import poisson, weibull_min

import sengu
from sengu import SpecError
from sengu.experiments.estimate.analysis.first_year import describe_first_year
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual.harm import LOST, MEASURED
from sengu.experiments.estimate.annual.incidents import History, Incident, simulate
from sengu.experiments.estimate.annual.sampling import Injection, PointSequence
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.results.metrics import WRITES_LOST
from sengu.experiments.results.statistics.markov_chain import occupancy, occupancy_gradient
from sengu.experiments.simulation.recording import resettable
from sengu.experiments.text.estimates.annual_table import describe_method, format_estimate
from sengu.models.mysql.spec import THREAD_LAG
from sengu.sim.checkpoint import SnapshotError
from sengu.sim.clock import YEAR_S
from tests.experiments.estimate.annual.small_cases import ALONE, ONE_WAY, estimate, fault, profile
from tests.support.paths import STORED_FILES


def test_the_cost_of_a_fault_is_its_rate_times_its_duration() -> None:
    """Users would fix the most frequent fault instead of the most harmful one."""
    rates = profile(
        crash=fault("down", ["db"], "36.525d", "1h"), switch=fault("isolate", ["db"], "1y", "2h")
    )
    result = sengu.run(ALONE, rates, workers=1)
    by_fault = result.breakdown("fault")
    assert by_fault["fault"].tolist() == ["crash db", "switch db"]
    # The host takes 2 minutes to boot.
    assert by_fault["downtime_min_per_year"].tolist() == pytest.approx([10 * 62, 120], rel=0.02)
    assert result.downtime.estimate == pytest.approx(740, rel=0.02)
    # An uptime starts when the previous fault ends.
    rates = [8766 / (876.6 + 1), 8766 / (8766 + 2)]
    assert by_fault["times_per_year"].tolist() == pytest.approx(rates, abs=1e-4)


@pytest.mark.parametrize("seed", range(3))
def test_a_rare_fault_with_a_heavy_tail_is_integrated(seed: int) -> None:
    """The headline would depend on whether the seed draws a partition of several days."""
    lasts = {"law": "lognormal", "median": "2h", "log-sd": 1.6}
    year = estimate(ALONE, profile(cut=fault("cut", "site-paths", "40y", lasts)), seed)
    exact_s = 7200 * np.exp(1.6**2 / 2) / 40
    interval = year.interval_of("total_downtime_s")
    assert interval.estimate == pytest.approx(exact_s, rel=0.05)
    assert interval.low < exact_s * 1.01
    assert interval.high > exact_s


@pytest.mark.parametrize("seed", range(8))
def test_equal_durations_in_a_small_sample_do_not_pass_for_a_constant_harm(seed: int) -> None:
    """Two partitions of the longest duration would give twice the downtime, as an exact figure."""
    lasts = {"law": "empirical", "values": ["1min", "2min", "3min", "30min", "30min"]}
    year = estimate(ALONE, profile(cut=fault("cut", "site-paths", "1y", lasts)), seed)
    assert year.mean_of("total_downtime_s") == pytest.approx(66 * 60 / 5, rel=0.1)


def test_a_master_that_never_fails_back_matches_the_exact_chain() -> None:
    """Every year would count as the first, in which the master is still where the file puts it."""
    year = estimate(ONE_WAY, profile(crash=fault("down", ["a", "b"], "2y", "2h")))
    # State a is left at 0.5 a year; state b is absorbing, and each crash of b lasts until it boots.
    outages_s = 0.5 * (7200 + 120)

    def share_on_b(years: float) -> float:
        return 1 - (1 - np.exp(-0.5 * years)) / (0.5 * years)

    assert year.placements[("redis@b",)] == pytest.approx(share_on_b(10), rel=0.001)
    assert year.mean_of("total_downtime_s") == pytest.approx(outages_s * share_on_b(10), rel=0.01)
    assert year.first_year_downtime_s == pytest.approx(outages_s * share_on_b(1), rel=0.02)
    assert "leave redis@b as master 80 % of the time" in describe_first_year(year)


def test_overlapping_faults_match_the_exact_chain() -> None:
    """A design that survives every single fault would have no downtime."""
    design = {**ALONE, "hosts": ["db", "web", "web2"]}
    design["applications"] = {"site": {"instances": ["web", "web2"], "stores": ["shop"]}}
    lasts = {"law": "exponential", "mean": "10h"}
    year = estimate(design, profile(crash=fault("down", ["web", "web2"], "100d", lasts)))
    total_downtime_s = 36_000 + 120
    exact_s = YEAR_S * (total_downtime_s / (total_downtime_s + 100 * 86_400)) ** 2
    interval = year.interval_of("total_downtime_s")
    assert interval.estimate == pytest.approx(exact_s, rel=0.1)
    assert interval.low < exact_s < interval.high


def test_a_fault_of_a_share_of_a_site_counts_with_that_share() -> None:
    """A zone outage that usually spares the only database would be missed, or always count."""
    year = estimate(ALONE, profile(zone=fault("isolate", ["east"], "1y", "2h", share=0.24)))
    assert year.mean_of("total_downtime_s") == pytest.approx(0.24 * 7200, rel=0.02)


@pytest.mark.parametrize("seed", range(4))
def test_a_site_fault_that_is_usually_harmless_is_sampled(seed: int) -> None:
    """Two harmless incidents would end the sampling of a fault that costs most of the downtime."""
    design = {**ALONE, "hosts": {"db": "east", "web": "west", "web2": "west"}}
    design["applications"] = {"site": {"instances": ["web", "web2"], "stores": ["shop"]}}
    lasts = {"law": "lognormal", "median": "2h", "log-sd": 1}
    zone, crash = fault("down", ["west"], "1y", lasts, share=0.3), fault("down", ["db"], "1y", "1h")
    year = estimate(design, profile(zone=zone, crash=crash), seed)
    interval = year.interval_of("total_downtime_s")
    assert interval.low < 3720 + 0.3**2 * (7200 * np.exp(0.5) + 120) < interval.high
    assert interval.high < 1.3 * interval.low


@pytest.mark.usefixtures("few_trials")
def test_a_key_without_a_ttl_does_not_force_the_fallback() -> None:
    """Patroni on Kubernetes would get a few noisy years, since one timer is centuries away."""
    assert not estimate(
        "patroni-kubernetes", profile(crash=fault("down", ["a"], "1y", "1h"))
    ).fallback


@pytest.mark.usefixtures("few_trials")
def test_a_client_without_a_timeout_does_not_force_the_fallback() -> None:
    """Its timer would make an incident last ten years, as if faults overlapped all the time."""
    crash = {"fault": "kill", "on": "stores", "every": "3y", "source": "made up"}
    design = STORED_FILES / "0.1.0b/stock.yaml"
    assert not estimate(design, profile(crash=crash), rough=True).fallback


def masters_after_a_crash(design, rates):
    crashes = (Injection("crash a", None, (), nonce) for nonce in range(12))
    incidents = (Incident(Setup(design, rates, 0), None, History(0), crash) for crash in crashes)
    return {simulate(incident).state.masters for incident in incidents}


def test_elections_do_not_depend_on_the_uuids_of_one_world() -> None:
    """If this fails, the seed would decide which member of a group is usually the primary."""
    design = sengu.Design.of("innodb-cluster").spec
    rates = sengu.Profile.of(profile(crash=fault("down", ["a"], "1y", "5min"))).spec
    assert masters_after_a_crash(design, rates) == {("mysql@b",), ("mysql@c",)}


def test_promotions_do_not_depend_on_the_run_ids_of_one_world() -> None:
    """The seed would decide which of two equal replicas Sentinel usually promotes."""
    design = {**ONE_WAY, "redis": {"shop": {"master": "a", "replicas": ["b", "web"]}}}
    spec = sengu.Design.of(design | {"sentinel": {"shop": {"processes": ["a", "b", "web"]}}}).spec
    rates = sengu.Profile.of(profile(crash=fault("down", ["a"], "1y", "5min"))).spec
    assert masters_after_a_crash(spec, rates) == {("redis@b",), ("redis@web",)}


def test_the_first_consul_leader_does_not_lead_for_ever() -> None:
    """Each crash of its host would cost an election, although only the first one does."""
    check = {"name": "api", "interval": "5s", "timeout": "2s"}
    design = {
        "hosts": ["a", "b", "c", "web"],
        "consul": {
            "servers": ["a", "b", "c"],
            "services": {"api": {"of": "api", "http-check": check}},
        },
        "applications": {
            "site": {"instances": ["web"], "calls": {"api": {"resolver": "consul"}}},
            "api": {"instances": ["web"], "traffic": "internal"},
        },
    }
    year = estimate(design, profile(crash=fault("down", ["a"], "1y", "5min")), rough=True)
    ratio = year.mean_of("total_downtime_s") / year.first_year_downtime_s
    assert ratio == pytest.approx(0.1 / (1 - np.exp(-1)), rel=0.02)


def test_the_full_estimate_does_not_depend_on_an_earlier_rough_one() -> None:
    """`sengu FILE`, which needs both, would print another figure than other commands."""
    rates = profile(crash=fault("down", ["a", "b"], "2y", {"law": "exponential", "mean": "1h"}))
    forget_outcomes()
    alone = estimate(ONE_WAY, rates)
    forget_outcomes()
    assert estimate(ONE_WAY, rates, rough=True).sample_size < alone.sample_size
    assert estimate(ONE_WAY, rates).interval_of("total_downtime_s") == alone.interval_of(
        "total_downtime_s"
    )


@pytest.mark.usefixtures("few_trials")
@pytest.mark.parametrize(
    ("restart", "faults", "reason"),
    [
        ("1s", fault("hang", ["db"], "60d", "20d"), "faults overlap often"),
        (None, fault("kill", "stores", "1y"), "does not recover"),
    ],
)
def test_whole_years_are_simulated_where_the_model_fails(restart, faults, reason) -> None:
    """A database that stays dead would cost a moment, and nobody would be warned."""
    design = {**ALONE, "redis": {"shop": {"master": "db", "replicas": [], "restart": restart}}}
    year = estimate(design, profile(fault=faults))
    assert reason in describe_method(year)
    runs = sengu.run(design, profile(fault=faults), years=year.sample_size, workers=1).tables.runs
    assert year.mean_of("total_downtime_s") == pytest.approx(runs["total_downtime_s"].mean())


@pytest.mark.usefixtures("few_trials")
def test_checkpoints_give_the_same_estimate_as_new_worlds(monkeypatch: pytest.MonkeyPatch) -> None:
    """What an incident leaves behind would be charged to the next one."""
    rates = profile(crash=fault("down", ["a", "b"], "2y", {"law": "exponential", "mean": "1min"}))
    restored = estimate(ONE_WAY, rates)

    def refuse(root: object) -> None:
        raise SnapshotError

    monkeypatch.setattr(resettable, "Checkpoint", refuse)
    forget_outcomes()
    assert estimate(ONE_WAY, rates).interval_of("total_downtime_s") == restored.interval_of(
        "total_downtime_s"
    )


def test_the_fallback_takes_fewer_years_of_very_frequent_faults() -> None:
    """Each fix of a review would cost many minutes."""
    design = {**ALONE, "hosts": ["db", "web", "idle"]}
    year = estimate(design, profile(blip=fault("hang", ["idle"], "1h", "1h")), rough=True)
    assert year.fallback and year.sample_size == 5


def test_a_fault_of_centuries_falls_back() -> None:
    """Its end would lie beyond the range of the simulator's random streams."""
    year = estimate(ONE_WAY, profile(gone=fault("down", ["b"], "1000y", "500y")), rough=True)
    assert "century" in year.fallback


def test_a_rare_fault_with_memory_is_integrated() -> None:
    """The fallback would meet a fault that occurs every 50 years twice, or never."""
    flood = fault("isolate", ["db"], "1y", "5h") | {"every": "50y"}
    year = estimate(ALONE, profile(flood=flood))
    assert year.mean_of("total_downtime_s") == pytest.approx(360, rel=0.02)
    assert year.distribution.exceedance(3600).estimate == pytest.approx(1 / 50, rel=0.02)


def test_a_rare_long_replication_lag_counts_in_the_lost_writes() -> None:
    """A sample without the one long lag in 200 would report a hundredth of the loss."""
    design = {
        "hosts": ["a", "b", "web"],
        "mysql": {"shop": ["a", "b"]},
        "mysqlfailover": {"monitor": "web"},
        "applications": {"site": {"instances": ["web"], "stores": {"shop": {"write-rate": "9/s"}}}},
    }
    people = dict.fromkeys(("acknowledge", "fix", "restart", "manual-failover"), "5min")
    rates = profile(crash=fault("down", ["a"], "5y", "5h")) | {"people": {"crew": 1, **people}}
    year = estimate(design, rates, rough=True)
    harms = year.distribution.harms
    lost = harms[harms[:, MEASURED.index("failovers_true")] > 0, LOST]
    # More is lost if the applier lags by over mysqlfailover's timeout of 300 s, which is rare.
    assert np.quantile(lost, [0, 0.99]) == pytest.approx(9 * THREAD_LAG.mean_s, rel=0.02)


@pytest.mark.parametrize("mtbf_years", [0.5, 50])
def test_a_loss_of_all_data_counts_the_writes_since_the_last_one(mtbf_years) -> None:
    """It would count the few weeks that a simulated world is old, instead of years."""
    design = {**ALONE, "redis": {"shop": {"master": "db", "replicas": [], "save": ""}}}
    design["applications"] = {
        "site": {"instances": ["web"], "stores": {"shop": {"write-rate": "2/s"}}}
    }
    year = estimate(design, profile(crash=fault("kill", "stores", f"{mtbf_years}y")), rough=True)
    last_loss_years = 10 - mtbf_years * (1 - np.exp(-10 / mtbf_years))
    assert year.mean_of("writes_lost") == pytest.approx(2 * YEAR_S * last_loss_years / 10, rel=0.01)
    assert year.mean_of("writes_lost:shop") == pytest.approx(year.mean_of("writes_lost"))


def test_the_dump_of_a_promoted_replica_survives_a_loss_of_all_data() -> None:
    """Lost writes would be 3.7 times too high, or the upper bound would rely on the dumps."""
    design = {
        "hosts": ["a", "b", "c"],
        "redis": {"shop": {"master": "a", "replicas": ["b"], "save": "", "restart": "1s"}},
        "sentinel": {"shop": {"processes": ["a", "b", "c"], "down-after-milliseconds": "5s"}},
        "applications": {"site": {"instances": ["c"], "stores": {"shop": {"write-rate": "2/s"}}}},
    }
    crashes = profile(
        process=fault("kill", "stores", "1y"), host=fault("down", ["a", "b"], "0.25y", "5min")
    )
    lost = estimate(design, crashes, rough=True).interval_of("writes_lost")

    # A year has one total loss, nine full resyncs and four promotions. So a write is still at risk
    # after t years with probability 1.8 exp(-5t) - 0.8 exp(-10t).
    def p_lost(rate: float) -> float:
        return (1 + np.expm1(-10 * rate) / (10 * rate)) / rate

    writes = 2 * YEAR_S
    assert lost.estimate == pytest.approx(writes * (1.8 * p_lost(5) - 0.8 * p_lost(10)), rel=0.01)
    assert lost.high == pytest.approx(1.05 * writes * p_lost(1), rel=0.04)


def test_the_dump_of_a_master_survives_a_loss_of_all_data() -> None:
    """With resyncs from disk, lost writes would be six times too high."""
    redis = {"master": "a", "replicas": ["b"], "save": "", "restart": "1s", "version": "6.2.14"}
    design = {
        "hosts": ["a", "b", "c"],
        "redis": {"shop": redis},
        "applications": {"site": {"instances": ["c"], "stores": {"shop": {"write-rate": "2/s"}}}},
    }
    crashes = profile(
        process=fault("kill", ["redis@a"], "0.5y"), host=fault("down", ["b"], "0.1y", "10min")
    )
    lost = estimate(design, crashes, rough=True).mean_of("writes_lost")

    # A write is lost if one of two crashes a year precedes all ten full resyncs.
    assert lost == pytest.approx(2 * YEAR_S * 2 / 12, rel=0.02)


def test_equal_designs_do_not_differ() -> None:
    """The sampling error of a level would hide a difference that paired incidents show."""
    rates = profile(cut=fault("cut", "site-paths", "1y", {"law": "exponential", "mean": "1h"}))
    first, second = (estimate(ALONE, rates, rough=True) for _ in range(2))
    assert first.interval_of("total_downtime_s").high > 1.01 * first.mean_of("total_downtime_s")
    difference = first.reduction("total_downtime_s", second)
    assert (difference.low, difference.high) == (0, 0)


def test_each_doubling_fills_the_empty_strata() -> None:
    """A larger sample would leave some durations unsampled, and converge slowly."""
    sequence = PointSequence(3, "fault")
    for size in (2, 4, 32):
        assert {int(size * sequence.position(index)) for index in range(size)} == {*range(size)}


def test_occupancy_and_its_gradient_match_the_matrix_exponential() -> None:
    """States would get wrong weights, or the sample would be refined in the wrong places."""
    rates = np.array([[0.0, 2.0, 0.01], [0.3, 0.0, 0.2], [0.0, 5.0, 0.0]])
    generator = rates - np.diag(rates.sum(axis=1))
    exact = expm(np.block([[generator, np.eye(3)], [np.zeros((3, 6))]]) * 10)[0, 3:] / 10
    assert occupancy(rates, 10) == pytest.approx(exact, rel=1e-6)
    nudged = rates + 1e-4 * np.eye(3)[[1]].T @ np.eye(3)[[2]]
    slope = (occupancy(nudged, 10) - occupancy(rates, 10)) / 1e-4
    assert occupancy_gradient(rates, 10)[1, 2] == pytest.approx(slope, rel=0.03)


def test_faults_ranks_its_findings_under_the_given_profile() -> None:
    """``faults --profile`` would mean something else than ``sengu FILE --profile``."""
    rates = sengu.profile(profile(switch=fault("isolate", ["db"], "1y", "2h")))
    table = sengu.faults(ALONE, rates, trials=1, workers=1, no_fixes=True)
    assert table.findings[0].per_year == pytest.approx(1, rel=0.01)
    assert f"An average year under {rates.name}:" in str(table)
    assert "Profile guessed" not in str(table)

    twice = ["profile.faults.switch.every=0.5y"]
    table = sengu.faults(ALONE, rates, trials=1, workers=1, settings=twice)
    assert table.findings[0].per_year == pytest.approx(2, rel=0.01)

    with pytest.raises(SpecError, match="cloud-2062"):
        sengu.faults(ALONE, profile="cloud-2062")


@pytest.mark.slow
def test_needless_failovers_match_whole_years() -> None:
    """One command would count 0.52 needless failovers, and another 0.09."""
    design = {
        **ONE_WAY,
        "sentinel": {"shop": {**ONE_WAY["sentinel"]["shop"], "processes": ["a", "b", "web"]}},
    }
    rates = profile(pause=fault("hang", ["a", "b"], "30d", "20s"))
    year = estimate(design, rates)
    (summary,) = sengu.run(design, rates, years=10, workers=1).summary().designs
    needless, down = (
        summary.numbers[f"{name}_per_year"] for name in ("failovers_needless", "downtime_min")
    )
    assert needless.low < year.mean_of("needless_failovers") < needless.high
    assert down.low < year.mean_of("total_downtime_s") / 60 < down.high
    rates = profile(pause=fault("hang", ["a", "b"], "30d", "1h"))
    assert estimate(design, rates).mean_of("needless_failovers") == 0


def test_the_risk_matches_the_exact_chain() -> None:
    """The split-brain risk would ignore that it ends once the master has moved."""
    year = estimate(ONE_WAY, profile(cut=fault("isolate", ["a"], "2y", "10min")), rough=True)
    # Only the first partition of a life finds the master on a, so a life has at most one.
    exact = (1 - np.exp(-10 / 2)) / 10
    risk = year.risk()
    assert risk.estimate == pytest.approx(exact, rel=0.005)
    assert risk.low < exact < risk.high
    assert year.risk(longer_than_s=3600).estimate == 0


def test_drawn_years_match_the_poisson_distribution() -> None:
    """Percentiles and missed months would not follow from the rate and the duration of a fault."""
    year = estimate(ALONE, profile(switch=fault("isolate", ["db"], "0.5y", "1h")))
    each_s, drawn = year.mean_of("total_downtime_s") / 2, year.distribution
    for p in (0.5, 0.9, 0.99):
        assert drawn.quantile(p).estimate == pytest.approx(poisson.ppf(p, 2) * each_s, rel=0.01)
    for outages in (0, 1):
        missed = drawn.exceedance((outages + 0.5) * each_s, per_year=12)
        assert missed.estimate == pytest.approx(poisson.sf(outages, 2 / 12), rel=0.03)
    assert [*drawn.main_causes(60, per_year=12)] == ["switch"]


def test_a_tiny_probability_is_not_lost_among_the_drawn_years() -> None:
    """A fault that 80,000 drawn years do not contain would have a probability of zero."""
    faults = profile(flood=fault("isolate", ["db"], "1y", "5h") | {"every": "1000000y"})
    assert estimate(ALONE, faults).distribution.exceedance(60).estimate == pytest.approx(1e-6, 0.01)


@pytest.mark.parametrize("shape", [0.5, 3])
def test_weibull_arrivals_change_the_mean(shape) -> None:
    """Wear-out would be treated as exponential, or cost a fallback to few whole years."""
    every = {"law": "weibull", "mean": "10y", "shape": shape}
    year = estimate(ONE_WAY, profile(cut=fault("isolate", ["a"], every, "10min")), rough=True)
    lifetime = weibull_min(shape, scale=10 / weibull_min(shape).mean())
    # Only the first fault splits the brain; it comes after a residual life.
    exact = quad(lifetime.sf, 0, 10)[0] / 10 / 10
    assert not year.fallback
    assert year.mean_of("long_split_brains") == pytest.approx(exact, rel=0.03)
    assert year.risk().estimate == pytest.approx(exact, rel=0.03)


def test_an_outcome_that_was_not_seen_has_an_upper_bound() -> None:
    """Lost writes of "0 to 0" would promise what a sample cannot show."""
    year = estimate(ONE_WAY, profile(blip=fault("isolate", ["a"], "1y", "2s")))
    lost = year.interval_of("writes_lost")
    assert lost.estimate == 0 < lost.high
    assert "none seen (at most" in format_estimate(year, WRITES_LOST)


def test_a_difference_is_that_of_the_two_estimates() -> None:
    """A comparison would print a difference that the two figures beside it do not have."""
    rates = profile(cut=fault("cut", "site-paths", "1y", {"law": "exponential", "mean": "1h"}))
    rough, full = (estimate(ALONE, rates, rough=is_rough) for is_rough in (True, False))
    difference = full.reduction("total_downtime_s", rough)
    assert (
        difference.estimate
        == rough.mean_of("total_downtime_s") - full.mean_of("total_downtime_s")
        != 0
    )
    assert difference.low < 0 < difference.high


def test_pairing_does_not_widen_a_difference() -> None:
    """Designs that spend their lives in different states would never differ significantly."""
    lasts = {"law": "lognormal", "median": "1min", "log-sd": 1.5}
    rates = profile(cut=fault("cut", "site-paths", "30d", lasts))
    manual = {key: block for key, block in ONE_WAY.items() if key != "sentinel"}
    first, second = (estimate(design, rates, rough=True) for design in (ONE_WAY, manual))
    one, other = first.interval_of("total_downtime_s"), second.interval_of("total_downtime_s")
    difference = second.reduction("total_downtime_s", first)
    above = np.hypot(one.high - one.estimate, other.estimate - other.low)
    below = np.hypot(one.estimate - one.low, other.high - other.estimate)
    assert 0 < difference.high - difference.estimate <= above * (1 + 1e-9)
    assert 0 < difference.estimate - difference.low <= below * (1 + 1e-9)


def test_a_fault_does_not_overlap_with_itself() -> None:
    """A fault that is active a tenth of the time would cost a tenth too little."""
    year = estimate(ALONE, profile(cut=fault("cut", "site-paths", "10d", "1d")))
    assert not year.fallback
    assert year.mean_of("total_downtime_s") == pytest.approx(YEAR_S / 11, rel=0.005)


def test_two_similar_response_times_do_not_end_the_sampling() -> None:
    """Two slow operators in a row would give a high estimate with a narrow interval."""
    # Lost writes would be another reason to sample.
    durable = {"master": "db", "restart": None, "appendonly": True, "appendfsync": "always"}
    design = ALONE | {"redis": {"shop": durable}}
    rates = profile(crash=fault("kill", "stores", "1y"))
    response = {"law": "lognormal", "median": "10min", "log-sd": 0.4}
    rates["people"] = {"acknowledge": response, "restart": "1min", "fix": "1min"}
    means_s = np.array(
        [estimate(design, rates, seed).mean_of("total_downtime_s") for seed in range(30)]
    )
    # The intended standard error is 4 %.
    assert np.sum(np.abs(means_s / means_s.mean() - 1) > 0.1) <= 2
