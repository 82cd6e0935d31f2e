"""The annual model counts three faults at once, and weights an overlap by each of its rates."""

from dataclasses import replace

import pytest

import sengu
from sengu.experiments.commands.base.planning import StudyRequest, build_study
from sengu.experiments.estimate.analysis.annual_slo import estimate_slo
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.integration import Integration
from sengu.experiments.estimate.annual.sources import compute_three_faults_s, list_sources
from sengu.experiments.spec.shipped import shipped
from sengu.sim.clock import YEAR_S
from tests.experiments.estimate.annual.small_cases import estimate, fault, profile

WEBS = ["web1", "web2", "web3"]
TEN_DAYS = profile(disk=fault("down", WEBS, "1y", "10d"))
ALL_THREE_S = (10 / 375.25) ** 3 * YEAR_S


def serve_from(hosts):
    return {
        "hosts": {"dc": ["db", *hosts]},
        "redis": {"shop": {"master": "db"}},
        "applications": {"web": {"instances": hosts, "stores": ["shop"]}},
    }


@pytest.fixture(autouse=True)
def small_effort(monkeypatch):
    monkeypatch.setattr(estimator, "FULL", estimator.ROUGH._replace(max_events=3000))


def test_a_design_that_survives_every_pair_is_down_with_three_faults():
    """If this fails, such a design would seem never to be down."""
    results = sengu.run(serve_from(WEBS), TEN_DAYS, workers=1)
    assert 60 * results.downtime.estimate == pytest.approx(ALL_THREE_S, rel=0.05)
    assert results.downtime.low < ALL_THREE_S / 60 < results.downtime.high


def test_harmless_triples_add_nothing():
    """If this fails, every triple would count as an outage, though a fourth host serves."""
    assert (
        estimate(serve_from([*WEBS, "web4"]), TEN_DAYS).mean_of("total_downtime_s")
        < 0.01 * ALL_THREE_S
    )


def test_the_triples_of_harmful_pairs_are_not_counted_again():
    """If this fails, a third fault during an outage would double that outage."""
    hosts = [*WEBS, "web4"]
    design = serve_from(WEBS[:2]) | {"hosts": {"dc": ["db", *hosts]}}
    year = estimate(design, profile(disk=fault("down", hosts, "1y", "8d")))
    triples = year.distribution.model.table.triples
    assert abs(triples.frequencies @ triples.harms[:, 0]) < 0.01 * ALL_THREE_S


def test_each_row_of_a_stored_sweep_keeps_its_triples(tmp_path):
    """If this fails, a row would have the triples of another rate, or none when it is reopened."""
    vary = {"profile.faults.disk.mtbf": ["2y", "1y"]}
    for results in (
        sengu.sweep(serve_from(WEBS), TEN_DAYS, vary, out=tmp_path, workers=1),
        sengu.open_study(tmp_path),
    ):
        downtimes_s = 60 * results.frame["downtime_min_per_year"]
        exact_s = [(10 / 740.5) ** 3 * YEAR_S, ALL_THREE_S]
        assert list(downtimes_s) == pytest.approx(exact_s, rel=0.05)


@pytest.mark.parametrize(
    ("rates", "exact_s"),
    [
        (TEN_DAYS, ALL_THREE_S),
        (
            profile(
                reboot=fault("reboot", WEBS, "1y"),
                stuck={"fault": "down", "on": "applications", "at-boot": "50%", "lasts": "20d"},
            ),
            (10 / 365.25) ** 3 * YEAR_S,
        ),
    ],
)
def test_a_stored_table_without_triples_allows_for_them(rates, exact_s, monkeypatch, tmp_path):
    """If this fails, the upper bound of such a table would exclude the exact answer."""
    monkeypatch.setattr(Integration, "finish", lambda self, effort: self.table())
    monkeypatch.setattr(estimator, "FULL", estimator.FULL._replace(triples=0))  # Another cache key.
    sengu.run(serve_from(WEBS), rates, out=tmp_path, workers=1)
    downtime = sengu.open_study(tmp_path).downtime
    assert 60 * downtime.estimate < 0.1 * exact_s
    assert exact_s < 60 * downtime.high


@pytest.mark.parametrize("name", shipped("profile"))
def test_shipped_profiles_rarely_have_three_faults(name):
    """If this fails, ordinary estimates would spend time on triples."""
    [point] = build_study("deck-full", name, StudyRequest()).points
    assert compute_three_faults_s(list_sources(point.design, point.profile)) < 6


UNCERTAIN = {"law": "exponential", "mean": "1y", "low": "36.525d", "high": "10y"}


def find_range_high_s(year):
    """Omit the allowance for missed outcomes, which is large in so small a sample."""
    faults = tuple(each._replace(unseen=0 * each.unseen) for each in year.faults)
    return replace(year, faults=faults).rate_range_of("total_downtime_s").high


@pytest.mark.parametrize(
    ("causes", "factor"),
    [
        ({"crash": fault("down", WEBS[:2], UNCERTAIN, "5h")}, 100),
        (
            {
                "known": fault("down", ["web1"], "1y", "5h"),
                "guessed": fault("down", ["web2"], UNCERTAIN, "5h"),
            },
            10,
        ),
    ],
)
def test_the_range_of_a_pair_follows_both_rates(causes, factor):
    """If this fails, a tenfold rate would seem to give ten times the pairs, and not a hundred."""
    year = estimate(serve_from(WEBS[:2]), profile(**causes))
    pairs_s = (5 * 3600) ** 2 / YEAR_S
    assert find_range_high_s(year) == pytest.approx(factor * pairs_s, rel=0.3)


def test_the_range_of_a_triple_follows_all_three_rates():
    """If this fails, twice the rate would seem to give less than eight times the triples."""
    every = UNCERTAIN | {"low": "0.5y", "high": "2y"}
    year = estimate(serve_from(WEBS), profile(disk=fault("down", WEBS, every, "10d")))
    assert find_range_high_s(year) == pytest.approx(8 * ALL_THREE_S, rel=0.1)


def test_an_slo_is_judged_with_both_rates_of_a_pair():
    """If this fails, an SLO would count as kept, though plausible rates break it."""
    year = estimate(serve_from(WEBS[:2]), profile(crash=fault("down", WEBS[:2], UNCERTAIN, "5h")))
    pairs_per_year = 2 * 5 * 3600 / YEAR_S

    def judge(factor):
        at_most = factor * pairs_per_year
        return estimate_slo(("design", "profile"), year, 0.99999, at_most, "year").answer

    # A tenfold rate gives a hundred times the pairs.
    assert judge(50) == "not sure yet"
    assert judge(500) == "yes"
