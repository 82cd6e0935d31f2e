"""The shipped profiles cut whole sites off and crash every program, at the rates of formulas."""

from collections import Counter
from math import exp

import pytest

import sengu
from sengu.experiments.assessment.findings.explanation import describe_source
from sengu.experiments.estimate.annual.sources import list_sources
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.spec.catalogue import load_profile, shipped
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.load import parse_spec
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.spec.provenance import find_provenance
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.people.operator import DEFAULT_OPERATOR
from tests.support.short_trials import parse_design

REDIS = """
hosts: {a: %s, b: %s, c: %s, d: %s}
redis: {shop: {master: a, replicas: [b], appendonly: yes}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
"""
TWO_SITES = REDIS % ("east", "west", "west", "east")
THREE_SITES = REDIS % ("east", "west", "north", "east")
FOUR_SITES = REDIS % ("east", "west", "north", "south")

PROXIED = """
hosts: [a, b, c, web]
galera: {db: [a, b, c]}
applications: {web: {instances: [web], stores: [db]}}
"""
PROXIES = {
    "haproxy": "haproxy: {lb: {hosts: [web], restart: %s, listen: {db: {of: db, check: httpchk}}}}",
    "proxysql": "proxysql: {db: {hosts: [web], restart: %s}}",
}

RUN_BY_PROVIDERS = {"kubernetes", "endpoint"}
PART_OF_A_SERVER = {"redis_cluster"}
CUT = "faults: {line: {fault: cut, on: site-paths, mtbf: 1y, lasts: 2min, %s}}"


def parse_profile(text):
    return parse_spec(text, "profile.yaml", ProfileSpec)


def list_rates(design, profile, cause):
    sources = list_sources(parse_design(design), profile)
    return {source.target: source.per_year for source in sources if source.cause == cause}


@pytest.mark.parametrize("name", shipped("profile"))
def test_each_failure_of_links_also_cuts_sites_off(name) -> None:
    """A third site would seem to cure split brain."""
    _, profile = load_profile(name)
    for cause, fault in profile.faults.items():
        if fault.fault == "cut":
            assert {"east", "west", "north"} <= list_rates(THREE_SITES, profile, cause).keys()


@pytest.mark.parametrize("design", [TWO_SITES, THREE_SITES, FOUR_SITES])
@pytest.mark.parametrize("share", ["0", "30%", "100%"])
def test_a_link_fails_equally_often_with_any_share(design, share) -> None:
    """Another site, or the share, would change how often two sites lose each other."""
    rates = list_rates(design, parse_profile(CUT % f"whole-site: {share}"), "line")

    east_to_west = sum(rates.get(target, 0) for target in ("east", "west", "east-west"))
    assert east_to_west == pytest.approx(1, rel=1e-4)


def test_the_table_has_the_rates_of_the_estimate() -> None:
    """A row of the single faults would have no rate, or that of all failures of links."""
    design = parse_design(THREE_SITES)
    rates = FaultRates(design, parse_profile("scale: 10\n" + CUT % "whole-site: 80%"))

    faults = [mode.fault for mode in possible_faults(design, REPAIRED_NS)]
    rated = {fault.name: rates.per_year(fault) for fault in faults if rates.covers(fault)}
    cuts = dict.fromkeys(["cut east-north", "cut east-west", "cut north-west"], 2)
    cut_off = dict.fromkeys(["partition east", "isolate b", "isolate c"], 4)
    assert rated == pytest.approx(cuts | cut_off)


@pytest.mark.parametrize(
    ("change", "two_sites", "three_sites"),
    [
        ("mtbf: 1y", {"east-west": 1}, {"east": 0.4, "east-west": 0.2}),
        ("mtbf: 1y, fault: cut", {"east-west": 1}, {"east": 0.4, "east-west": 0.2}),
        ("mtbf: 1y, on: site-paths", {"east-west": 1}, {"east": 0.4, "east-west": 0.2}),
        ("mtbf: 1y, on: [east-west]", {"east-west": 1}, {"east-west": 1}),
        ("mtbf: 1y, fault: loss, p-loss: 5%", {"east-west": 1}, {"east-west": 1}),
        ("mtbf: 1y, whole-site: null", {"east-west": 1}, {"east-west": 1}),
        ("mtbf: 1y, fault: cut, on: site-paths, lasts: 1min", {"east-west": 1}, {"east-west": 1}),
    ],
)
def test_an_extended_profile_keeps_its_meaning(change, two_sites, three_sites, tmp_path) -> None:
    """A user's own rate would be halved at two sites, or a user's own entry would be rejected."""
    file = tmp_path / "ours.yaml"
    file.write_text(f"extends: two-regions\nfaults: {{zone-cut: {{{change}}}}}")
    _, profile = load_profile(str(file))

    assert list_rates(TWO_SITES, profile, "zone-cut") == pytest.approx(two_sites, rel=1e-3)
    rates = list_rates(THREE_SITES, profile, "zone-cut")
    shown = {target: rate for target, rate in rates.items() if target in ("east", "east-west")}
    assert shown == pytest.approx(three_sites, rel=1e-3)


@pytest.mark.parametrize("entry", ["fault: cut, on: [east-west]", "fault: down, on: sites"])
def test_the_share_needs_the_links_between_sites(entry) -> None:
    """The key would be accepted and ignored."""
    with pytest.raises(SpecError, match="'whole-site' requires a 'cut' on 'site-paths'"):
        parse_profile(f"faults: {{line: {{{entry}, mtbf: 1y, lasts: 1h, whole-site: 50%}}}}")


def test_an_earlier_copy_is_not_called_changed() -> None:
    """The review of a stored study would say that its user had changed the links' entry."""
    _, profile = load_profile("two-regions")
    copy = profile.faults["zone-cut"].model_copy(update={"whole_site": None})
    assert "Changed by you" not in find_provenance("zone-cut", copy).source


def test_a_finding_names_both_kinds_of_fault() -> None:
    """A site that is cut off would be described as a link, or could not be described at all."""
    design = parse_design(THREE_SITES)
    profile = parse_profile(CUT % "whole-site: 80%")

    text = describe_source(list_sources(design, profile), ["east", "east-west"], design, profile)
    assert text.split(", or ") == [
        "site east is partitioned from the rest",
        "the link between east and west is cut",
    ]


def test_three_offices_split_whenever_the_master_is_cut_off(tmp_path) -> None:
    """The master's office loses its line twice a year, so the risk is 1 - 1/e², not 7 %."""
    design = tmp_path / "offices.yaml"
    design.write_text(REDIS % ("office-1", "office-2", "office-3", "office-3"))

    results = sengu.run(design, "office-line", workers=1)
    assert results.frame["split_brain_risk"].item() == pytest.approx(1 - exp(-2), abs=0.04)


@pytest.mark.parametrize(
    "name", ["evidence-2026", "own-rooms", "two-regions", "office-line", "cloud-2026"]
)
def test_every_program_can_crash(name) -> None:
    """A program without a rate would win every comparison."""
    _, profile = load_profile(name)
    groups = Counter(fault.on for fault in profile.faults.values() if fault.fault == "kill")

    for system in SYSTEMS:
        if system.name not in RUN_BY_PROVIDERS | PART_OF_A_SERVER:
            assert groups["stores" if system.stores_data else system.selector] == 1, system.singular


@pytest.mark.parametrize("proxy", PROXIES)
def test_a_supervisor_saves_the_same_for_each_proxy(proxy) -> None:
    """Without one, each of 0.3 crashes a year lasts until an operator restarts the proxy."""
    _, profile = load_profile("evidence-2026")
    alone = profile.model_copy(
        update={"faults": {f"{proxy}-crash": profile.faults[f"{proxy}-crash"]}}
    )

    minutes = []
    for restart in ("null", "100ms"):
        year = estimate_year(parse_design(PROXIED + PROXIES[proxy] % restart), alone, 0)
        minutes.append(year.mean_of(DOWNTIME) / 60)

    people = profile.people
    response_s = (
        DEFAULT_OPERATOR.alert_after / 1e9 + people.acknowledge.mean_s + people.restart.mean_s
    )
    assert minutes[0] - minutes[1] == pytest.approx(0.3 * response_s / 60, rel=0.1)
