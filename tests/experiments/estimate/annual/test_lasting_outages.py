"""An outage that overlapping faults leave behind counts for as long as it lasts."""

from math import expm1

import numpy as np
import pytest

import sengu
from sengu.experiments.estimate.analysis.annual_slo import estimate_slo
from sengu.experiments.estimate.analysis.model_limits import describe_lasting_outages
from sengu.experiments.estimate.annual import estimator
from sengu.experiments.estimate.annual.harm import DOWN, LASTING
from sengu.experiments.estimate.annual.incidents import History, Incident, simulate
from sengu.experiments.estimate.annual.lasting import LIFE_S, Sequel, draw_sequels
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.estimate.decisions.recommendation import recommend
from sengu.experiments.results.metrics import DOWNTIME
from sengu.sim.clock import YEAR_S
from tests.experiments.estimate.annual.small_cases import ALONE, estimate, fault, profile

DAY_S = 86_400
REJOIN_S = 120
"""About the time in which a repaired host boots, and its member rejoins the group."""


def make_group(members):
    """A group never forms again by itself once it has lost its majority."""
    return {
        "hosts": [*members, "w"],
        "group-replication": {"shop": list(members)},
        "mysql-router": {"shop": ["w"]},
        "applications": {"api": {"instances": ["w"], "stores": ["shop"]}},
    }


def crash(members, lasts):
    return profile(crash=fault("down", list(members), "180d", lasts))


def compute_share(per_year):
    """The share of ten years that follows the first event of a Poisson process."""
    return 1 + expm1(-10 * per_year) / (10 * per_year)


def compute_pairs_per_year(lasts_s):
    """Each of three members crashes, and one of the other two does before it is back."""
    return 3 * 2 * (365.25 / 180) ** 2 * lasts_s / YEAR_S


@pytest.fixture
def small_effort(monkeypatch):
    monkeypatch.setattr(estimator, "FULL", estimator.ROUGH._replace(max_events=3000, years=100))


@pytest.mark.usefixtures("small_effort")
def test_whole_years_take_over_if_they_meet_such_outages():
    """A group that is down for a third of its life would read 13 h a year."""
    results = sengu.run(make_group("pqr"), crash("pqr", "1d"), workers=1)
    exact_min = compute_share(compute_pairs_per_year(DAY_S)) * YEAR_S / 60
    assert exact_min / 2 < results.downtime.estimate < 2 * exact_min
    assert results.downtime.low < exact_min < results.downtime.high
    assert "does not recover from some pairs" in " ".join(str(results).split())


@pytest.mark.usefixtures("small_effort")
@pytest.mark.parametrize(("lasts", "lasts_s"), [("4h", 4 * 3600), ("10min", 600)])
def test_a_rare_one_counts_for_the_rest_of_the_service_life(lasts, lasts_s):
    """It would count for a week, or whole years would miss it, and an SLO would seem to be met."""
    year = estimate(make_group("pqr"), crash("pqr", lasts))
    share = compute_share(compute_pairs_per_year(lasts_s + REJOIN_S))
    assert not year.fallback
    assert year.mean_of(DOWNTIME) == pytest.approx(share * YEAR_S, rel=0.25)
    assert "nobody repairs" in describe_lasting_outages(year)

    months = year.distribution.exceedance(DAY_S, per_year=12)
    assert months.estimate == pytest.approx(share, rel=0.25)
    assert year.risk().estimate == pytest.approx(share, rel=0.35)
    assert estimate_slo(("design", "profile"), year, 0.99, share / 3, "month").answer == "no"


def test_the_first_one_does_not_end_the_search():
    """Pairs that spare the master would seem small beside those that hit it, and half be lost."""
    year = estimate(make_group("pqr"), crash("pqr", "1h"), rough=True)
    share = compute_share(compute_pairs_per_year(3600 + REJOIN_S))
    assert year.mean_of(DOWNTIME) == pytest.approx(share * YEAR_S, rel=0.1)


@pytest.mark.usefixtures("small_effort")
def test_so_does_one_for_which_nobody_is_paged():
    """A design with `on-call: no` would seem to be as safe as one with an operator."""
    design = {**make_group("pqr"), "operator": {"on-call": False}}
    year = estimate(design, {**crash("pqr", "10s"), "people": {"crew": 1}})
    assert year.mean_of(DOWNTIME) > compute_share(compute_pairs_per_year(10)) * YEAR_S


@pytest.mark.usefixtures("small_effort")
def test_so_does_one_that_needs_three_faults():
    """Three faults at once would be too brief to sample, although each ends the group for good."""
    year = estimate(make_group("pqrs"), crash("pqrs", "2h"))
    p_down = 2 / (180 * 24)
    per_year = 4 * (365.25 / 180) * 3 * p_down**2  # A member crashes while two of three are down.
    exact_s = compute_share(per_year) * YEAR_S
    downtime = year.interval_of(DOWNTIME)
    assert downtime.estimate == pytest.approx(exact_s, rel=0.5)
    assert downtime.low < exact_s < downtime.high


def idle(host):
    yield host.timeout(1)


def daily(host):
    """It never comes to rest."""
    while True:
        yield host.timeout(86_400)
        host.log("report")


def make_forced(by):
    """The group, with something else for which the annual model does not apply."""
    if callable(by):
        return sengu.design({**make_group("pqr"), "scripts": {by.__name__: "w"}}, scripts=[by])
    if by == "years":
        return make_group("pqr")
    return {
        **make_group("pqr"),
        "hosts": [*"pqrwab"],
        "redis": {"jobs": {"master": "a", "replicas": ["b"]}},
        "operator": {"swaps": {"every": "365d", "stores": ["jobs"], "takes": "1s"}},
    }


@pytest.mark.parametrize("by", ["swaps", idle, daily, "years"])
def test_whole_years_allow_for_one_that_they_missed(by, tmp_path):
    """A group that is down for five days a year would read 3 min, also in a saved study."""
    options = {"years": 10} if by == "years" else {}
    sengu.run(make_forced(by), crash("pqr", "1h"), out=tmp_path, workers=1, **options)
    results = sengu.open_study(tmp_path)

    share = compute_share(compute_pairs_per_year(3600 + REJOIN_S))
    assert results.downtime.estimate < 10
    assert results.downtime.is_undersampled
    assert share * YEAR_S < 60 * results.downtime.high < 3 * share * YEAR_S
    assert "nobody repairs" in " ".join(str(results).split())
    assert results.exceeds("1d")["high"].item() > share

    [verdict] = results._stored.estimates.check_slo(0.999, at_most=0.01)
    assert verdict.answer == "not sure yet"
    assert verdict.missed.high > share > 0.01


@pytest.mark.parametrize(("at_most", "answer"), [(0.03, "not sure yet"), (0.05, "yes")])
def test_an_slo_is_met_only_if_it_has_room_for_them(at_most, answer):
    """Thirty years without a missed month would prove an SLO, or no number of years could."""
    results = sengu.run(make_group("pqr"), crash("pqr", "1h"), years=30, workers=1)
    [verdict] = results._stored.estimates.check_slo(0.999, at_most=at_most)
    assert verdict.answer == answer


def test_a_comparison_allows_for_them():
    """Three members would beat one server by two hours a year, although they lose five days."""
    alone = {"hosts": [*"pqrw"], "redis": {"shop": "p"}}
    alone["applications"] = make_group("pqr")["applications"]
    designs = [
        sengu.Design.of(make_group("pqr")).named("group"),
        sengu.Design.of(alone).named("one"),
    ]
    results = sengu.compare(designs, crash("pqr", "1h"), years=20, workers=1)

    estimates = results._stored.estimates
    group, one = (summary.point for summary in estimates.summaries)
    difference = estimates.difference(DOWNTIME, group, one)
    share = compute_share(compute_pairs_per_year(3600 + REJOIN_S))
    assert difference.estimate < 0 < share * YEAR_S < 60 * difference.high
    assert recommend(estimates, [group, one]).design != "group"
    assert not results.downtime["one"].is_undersampled


@pytest.mark.parametrize(
    ("sequels", "lasting_s"),
    [
        ([], LIFE_S / 2),
        ([(YEAR_S, "blip db")], LIFE_S / 2),
        ([(YEAR_S, "blip db"), (2 * YEAR_S, "boot db")], 1.8 * YEAR_S),
    ],
)
def test_a_later_fault_can_end_the_outage(sequels, lasting_s):
    """A dead process would stay dead for five years, although the next reboot starts it."""
    design = sengu.Design.of({**ALONE, "redis": {"shop": {"master": "db", "restart": None}}}).spec
    faults = profile(
        blip=fault("isolate", ["db"], "1y", "10s"),
        crash=fault("kill", "stores", "1y"),
        boot=fault("reboot", ["db"], "1y"),
    )
    setup = Setup(design, sengu.Profile.of(faults).spec, 0)
    blip, kill = (Injection(name, None, (), 0) for name in ("blip db", "crash redis@db"))
    pair = Incident(setup, None, History(0), blip, (1, kill))
    assert simulate(pair).is_lasting

    later = tuple(Sequel(delay_s, Injection(name, None, (), 0)) for delay_s, name in sequels)
    harm = simulate(pair._replace(sequels=later)).harm
    assert harm[LASTING] == pytest.approx(lasting_s)
    assert harm[DOWN] == pytest.approx(lasting_s + 7 * DAY_S, rel=0.001)


def test_the_first_sequel_comes_at_the_summed_rate():
    """An outage that any reboot ends would last as long as if only one host were ever rebooted."""
    sources = [IncidentSource("boot", host, per_year=2.0) for host in "ab"]
    delays_s = [draw_sequels(sources, nonce)[0].delay_s for nonce in range(400)]
    assert np.mean(delays_s) == pytest.approx(YEAR_S / 4, rel=0.15)
