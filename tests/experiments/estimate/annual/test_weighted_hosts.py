"""Many interchangeable application hosts are simulated as a few, where a check allows it."""

from collections import Counter
from unittest import mock

import pytest

import sengu
from sengu.experiments.estimate.annual import batches, incidents
from sengu.experiments.estimate.annual.batches import forget_outcomes
from sengu.experiments.estimate.annual.estimator import ROUGH
from sengu.experiments.estimate.annual.harm import DOWN, LOST, SPLIT
from sengu.experiments.estimate.annual.incidents import History, Incident, release_worlds, simulate
from sengu.experiments.estimate.annual.integration import Integration
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.estimate.annual.setup import Setup
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.estimate.annual.weighting import find_weighting
from sengu.experiments.outcomes import survey
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.spec.fleet import find_fleet
from sengu.experiments.spec.symmetry import HostSymmetry
from tests.experiments.estimate.annual.small_cases import fault, profile

WEB = [f"web{number}" for number in range(1, 25)]
RATES = profile(
    crash=fault("down", "hosts", "10y", "5min"),
    rack=fault("isolate", "sites", "10y", "5min", share=0.4),
)


def shop(**application):
    stores = {"shop": {"resolver": "sentinel"}}
    return {
        "hosts": {"east": ["a", *WEB], "west": ["b", "c"]},
        "redis": {"shop": {"master": "a", "replicas": ["b"]}},
        "sentinel": {"shop": {"processes": ["a", "b", "c"], "down-after-milliseconds": "20s"}},
        "applications": {"web": {"instances": WEB, "stores": stores} | application},
    }


def set_up(design, rates=RATES):
    return Setup(sengu.Design.of(design).spec, sengu.Profile.of(rates).spec, 0)


@pytest.fixture(autouse=True)
def _forget_incidents():
    yield
    forget_outcomes()
    release_worlds()


def test_hosts_that_are_named_like_their_instances_are_interchangeable() -> None:
    """If this fails, the usual names web1, web2, ... make a large design many times slower."""
    design = shop() | {"description": 'Do not reboot "web3".'}
    assert HostSymmetry(sengu.Design.of(design).spec).list_classes() == [tuple(WEB)]


def test_a_host_that_another_block_refers_to_is_not() -> None:
    """If this fails, the loss of a Sentinel counts as that of a web server."""
    design = shop()
    design["sentinel"]["shop"]["processes"] = ["a", "b", "web3"]
    (hosts,) = HostSymmetry(sengu.Design.of(design).spec).list_classes()
    assert {*WEB} - {*hosts} == {"web3"}


@pytest.mark.parametrize(
    "hits", [[], [WEB[:7]], [WEB[5:6]], [WEB[1:], WEB[9:10]], [WEB[:1], WEB[2:3]]]
)
def test_the_weights_of_a_block_add_up_to_its_hosts(hits) -> None:
    """If this fails, a fault hits too many or too few of the requests and writes."""
    blocks = find_fleet(sengu.Design.of(shop()).spec).divide([{*hit} for hit in hits])
    assert sorted(host for block in blocks for host in block.hosts) == sorted(WEB)
    assert sorted(host for block in blocks for host in block.weights) == WEB[:4]
    for hosts, weights in blocks:
        assert sum(weights.values()) == len(hosts)
        assert min(weights.values()) >= 1
        assert all(len({host in hit for host in hosts}) == 1 for hit in hits)


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (Injection("crash a", None, (), 1), None),
        (Injection("rack east", None, tuple(WEB[7:]), 2), None),
        (Injection("rack east", None, ("a", *WEB[1:]), 3), None),
        (Injection("rack east", None, ("a", *WEB[3:]), 4), None),
        (Injection("rack east", None, tuple(WEB[::2]), 5), Injection("crash web8", None, (), 6)),
    ],
)
def test_an_incident_has_the_harm_that_it_has_with_all_hosts(first, second) -> None:
    """A fault in part of a zone must not hit a weighted host entirely or not at all."""
    incident = Incident(set_up(shop()), None, History(0), first, second and (10**9, second))
    weighted = simulate(incident)
    with mock.patch.object(incidents, "find_weighting", return_value=None):
        full = simulate(incident)
    for harm in (DOWN, SPLIT, LOST):
        assert weighted.harm[harm] == pytest.approx(full.harm[harm], rel=0.02)
    assert weighted.cost <= full.cost


def test_faults_that_no_weight_can_represent_use_all_hosts() -> None:
    """If this fails, a patch round takes as long for 24 hosts as for four."""
    rates = RATES | {"planned": {"patches": {"on": "hosts", "every": "30d", "source": "made up"}}}
    rates["faults"] = rates["faults"] | {"power": fault("down", "sites", "9y", "1min", share=0.5)}
    weighting = find_weighting(set_up(shop(), rates))
    (patches,) = (name for name, source in weighting.sources.items() if source.planned)
    halves = [Injection("rack east", None, tuple(WEB[::2]), 0)]
    assert weighting.place(halves) is not None
    assert weighting.place([*halves, Injection("power east", None, tuple(WEB[:12]), 0)]) is None
    assert weighting.place([Injection(patches, None, (), 0)]) is None


def test_hosts_that_something_counts_or_singles_out_are_not_weighted() -> None:
    """If this fails, one host's fault or failed check counts for a third of all hosts."""
    at_boot = {"fault": "resolv-conf", "on": "hosts", "at-boot": 0.1, "lasts": "1h", "source": "-"}
    assert find_weighting(set_up(shop())) is not None
    assert find_weighting(set_up(shop(**{"readiness-check": {}}))) is None
    assert find_weighting(set_up(shop(), profile(a=fault("down", ["web9"], "1y", "1h")))) is None
    assert find_weighting(set_up(shop(), profile(**RATES["faults"], dns=at_boot))) is None


@pytest.mark.parametrize(("mean_boot", "unweighted"), [("1s", set()), ("10min", {"power"})])
def test_hosts_that_recover_far_apart_are_all_simulated(mean_boot, unweighted) -> None:
    """The service is back with the first host, and the first of 24 is earlier than that of 4."""
    host = {"site": "east", "boot": {"law": "exponential", "mean": mean_boot}}
    design = shop() | {"hosts": dict.fromkeys(WEB, host) | dict.fromkeys("abc", "west")}
    setup = set_up(design, profile(power=fault("down", ["east"], "1y", "1min")))
    sources = list_sources(setup.design, setup.profile)
    integration = Integration(setup.design, setup.profile, sources, seed=0)
    integration.run(ROUGH._replace(max_events=1), lambda share: None)
    assert integration.unweighted == unweighted


def test_a_failed_check_repeats_only_the_incidents_of_its_cause() -> None:
    """If this fails, one cause that needs all hosts doubles the time of a large design."""
    host = {"site": "east", "boot": {"law": "exponential", "mean": "10min"}}
    design = shop() | {"hosts": dict.fromkeys(WEB, host) | dict.fromkeys("abc", "west")}
    causes = {
        "power": fault("down", ["east"], "1y", "1min"),
        "cable": fault("isolate", ["a"], "1y", "5min"),
    }
    setup = set_up(design, profile(**causes))
    sources = list_sources(setup.design, setup.profile)
    integration = Integration(setup.design, setup.profile, sources, seed=0)
    with mock.patch.object(batches, "simulate", wraps=simulate) as spy:
        integration.run(ROUGH._replace(max_events=1), lambda share: None)
    counts = Counter(call.args[0][2:5] for call in spy.call_args_list)
    repeated = [
        {first.source, second and second[1].source}
        for (_, first, second), count in counts.items()
        if count > 1
    ]
    assert repeated and all("power east" in faults for faults in repeated)
    assert any(first.source == "cable a" for _, first, _ in counts)


@pytest.mark.parametrize("mean_boot", ["1s", "10min"])
def test_the_fault_table_is_that_of_all_hosts(mean_boot) -> None:
    """If this fails, a row has another outage, other lost writes, or names only four hosts."""
    host = {"boot": {"law": "exponential", "mean": mean_boot}}
    hosts = {name: host | {"site": "east" if name in WEB[:12] else "north"} for name in WEB}
    design = sengu.Design.of(shop() | {"hosts": hosts | {"a": "east", "b": "west", "c": "west"}})
    faults = [
        fault
        for fault in possible_faults(design.spec, REPAIRED_NS)
        if fault.script[0].target in ("a", "web1", "east", "west", "east-west", "east-north")
    ]
    weighted = survey.survey_faults(design.spec, faults, trials=1, seed=0, workers=1)
    with mock.patch.object(survey, "find_fleet_for", return_value=None):
        full = survey.survey_faults(design.spec, faults, trials=1, seed=0, workers=1)
    expected = {outcome.fault: outcome.trials[0] for outcome in full}
    assert any(len(trial.unserved.hosts) == 12 for trial in expected.values())
    for outcome in weighted:
        own, other = outcome.trials[0], expected[outcome.fault]
        assert (own.unserved, own.service) == (other.unserved, other.service), outcome.fault
        for harm in ("total_downtime_s", "split_brain_s", "writes_lost"):
            assert getattr(own, harm) == pytest.approx(getattr(other, harm), rel=0.1, abs=1)
