"""What a world or a coordinate decides once must not decide the annual figures."""

import numpy as np
import pytest

import sengu
from sengu.experiments.estimate.analysis.first_year import describe_data_loss
from sengu.experiments.estimate.analysis.loads import read_balances
from sengu.experiments.estimate.annual.ageing import (
    do_worlds_disagree,
    list_drifting_causes,
    measure_world_effect,
)
from sengu.experiments.estimate.annual.estimator import FULL, summarise_table
from sengu.experiments.estimate.annual.harm import DOWN
from sengu.experiments.estimate.annual.incidents import History, Incident, simulate
from sengu.experiments.estimate.annual.integration import Integration
from sengu.experiments.estimate.annual.sampling import Injection, PointSequence, select_spared_hosts
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import IncidentSource, list_sources
from tests.experiments.estimate.annual.small_cases import ALONE, estimate, fault, profile

SHUFFLED = {
    "hosts": {"east": ["web1", "web2", "api1", "api2"], "west": ["api3"]},
    "consul": {"servers": ["web1"]},
    "names": {"consul-template": {"order": "shuffled"}},
    "applications": {
        "web": {"instances": ["web1", "web2"], "calls": {"api": "consul-template"}},
        "api": ["api1", "api2", "api3"],
    },
}
WITNESS = {
    "hosts": {"dc": ["web", "db1", "db2"], "office": ["witness"]},
    "postgresql": {"orders": ["db1", "db2"]},
    "patroni": {"orders": {"postgresql": {"use-pg-rewind": "yes"}}},
    "consul": ["db1", "db2", "witness"],
    "applications": {"web": {"instances": ["web"], "stores": {"orders": "hosts"}}},
}
LINE = profile(line=fault("cut", "site-paths", "15d", "1min"))


def load(design):
    return sengu.Design.of(design).spec, sengu.Profile.of(LINE).spec


@pytest.mark.parametrize("share", [0.01, 0.25, 0.5, 0.9])
@pytest.mark.parametrize("size", [3, 53, 70])
def test_a_partial_fault_hits_each_host_independently(share, size):
    """One float has too few bits for a site: its last hosts would be hit never, or always."""
    hosts = tuple(f"h{number}" for number in range(size))
    source = IncidentSource("feed", "room", 1.0, exposed_hosts=hosts, p_affected=share)
    sequence = PointSequence(0, "feed")
    spared = [select_spared_hosts(source, sequence.coordinate(index, 0)) for index in range(512)]
    hits = np.array([[host not in own for host in hosts] for own in spared])
    assert hits.any(axis=1).all()
    for sample, p in [(hits, share), (hits[:, 1:] & hits[:, :-1], share**2)]:
        expected = p / source.p_effective
        error = np.sqrt(expected * (1 - expected) / 512)
        assert sample.mean(axis=0) == pytest.approx(expected, abs=4 * error + 2 / 512)


def test_each_incident_has_its_own_order_of_lines():
    """One of two callers has the remote instance first in 5 of 9 incidents of a single world."""
    setup = Setup(*load(SHUFFLED), 0)
    cuts = (Injection("line east-west", None, (), nonce) for nonce in range(100))
    harmful = [simulate(Incident(setup, None, History(0), cut)).harm[DOWN] > 1 for cut in cuts]
    assert np.mean(harmful) == pytest.approx(5 / 9, abs=0.13)


@pytest.mark.parametrize(("offset_s", "disagree"), [(0, False), (60, True)])
def test_worlds_disagree_only_beyond_duration_and_noise(offset_s, disagree):
    """Otherwise every design would take the slow path, or none."""
    lasts_s, worlds = np.linspace(10, 300, 64), np.arange(64) % 4
    noise_s = 20 * np.array([PointSequence(0, "noise").nonce(n) / 2**52 for n in range(64)])
    harms = lasts_s + noise_s + offset_s * (worlds == 0)
    effect = measure_world_effect(np.full(64, 1 / 64), harms[:, None], lasts_s, worlds)
    assert do_worlds_disagree([effect], np.zeros(1)) == disagree


@pytest.mark.parametrize(("hosts", "causes"), [("hosts", set()), (["db1", "db2"], {"crash"})])
def test_a_server_that_never_fails_calls_for_aged_worlds(hosts, causes):
    """Agents gather on it over the years, while a few young worlds often agree by chance."""
    design = sengu.Design.of(WITNESS).spec
    rates = sengu.Profile.of(profile(crash=fault("down", hosts, "2y", "10min"))).spec
    assert list_drifting_causes(design, list_sources(design, rates)) == causes


@pytest.mark.long
def test_a_leader_is_not_put_back_behind_a_flaky_line():
    """The first cut moves the leader for good; new worlds would give about 15 s a year."""
    design, rates = load(WITNESS)
    sources = list_sources(design, rates)
    integration = Integration(design, rates, sources, 1)
    integration.run(FULL._replace(max_events=60_000, overtime=1), lambda share: None)
    assert integration.aged == {"line"}
    assert summarise_table(integration.table(), sources, 1).mean_of("total_downtime_s") < 8


def test_two_shuffles_give_a_rough_busiest_share():
    """Twenty years have two orders of lines; two callers of three instances give 66.7 %."""
    results = sengu.run(SHUFFLED, "no-faults", years=20, workers=1)
    (balance,) = read_balances(results._stored)
    share = balance.busiest_percent
    assert share.is_rough
    assert share.low < 200 / 3 < share.high
    assert "narrow" not in str(results)
    results._stored.document["version"] = "0.8.0"
    (old,) = read_balances(results._stored)
    assert old.busiest_percent.estimate == share.estimate
    assert old.busiest_percent != share  # an older study keeps its interval
    assert "may be much too narrow" in " ".join(str(results).split())


@pytest.mark.parametrize("persists", [False, True])
def test_the_loss_of_all_data_is_called_a_rough_estimate(persists):
    """The figure would pass for precise, although the age of a dump is only approximated."""
    design = ALONE | {"redis": {"shop": {"master": "db", "save": "", "appendonly": persists}}}
    year = estimate(design, profile(crash=fault("down", ["db"], "1y", "5min")), rough=True)
    assert ("rough estimate: shop" in describe_data_loss(year)) != persists
