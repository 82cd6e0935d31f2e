"""Advice: the standard fix is found, its setting is named, and no fix does annual harm."""

from __future__ import annotations

import pytest

import sengu
from sengu.experiments.annual.estimate import YearlyFault, YearlyTotal
from sengu.experiments.annual.harm import coefficients_of
from sengu.experiments.annual.model import random_signs
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.commands.faults.answer import Faults
from sengu.experiments.fmea.annual_effect import AnnualEffect
from sengu.experiments.fmea.candidates import candidate_fixes, guessed_fixes, select_involved
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.findings import build_finding, rank_findings
from sengu.experiments.fmea.remedies import complete_findings
from sengu.experiments.fmea.screening import list_candidates
from sengu.experiments.fmea.verdict import design_verdict
from tests.support.single_faults import HOST_CRASHES, survey

pytestmark = pytest.mark.usefixtures("few_trials")

SENTINEL = parse_design("""
hosts: {a: dc, b: dc, c: dc, web: dc}
redis: {shop: {master: a, replicas: [b, c], appendonly: yes, min-replicas-to-write: 1}}
sentinel: {shop: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [web], stores: [shop]}}
""")
RESOLVED_ONCE = Design.of(
    SENTINEL,
    [
        "consul={servers: [web], external-nodes: {master: a}}",
        "names={}",
        "redis.shop.published=master",
        "applications.web.stores.shop={resolver: system, lookup: master, runtime: nginx}",
    ],
)
MYSQL = parse_design("""
hosts: [db1, db2, mon]
mysql: {orders: [db1, db2]}
mysqlfailover: {monitor: mon}
consul: [mon]
applications: {web: {instances: [mon], stores: [orders]}}
""")
API = parse_design("""
hosts: {web: east, api1: east, api2: west, api3: north}
consul: {servers: [api1, api2, api3], services: {api: {http-check: {interval: 60s}}}}
applications:
  web: {instances: [web], calls: {api: consul}}
  api: {instances: [api1, api2, api3], restart: 90s}
""")
TWO_CONSUL_SERVERS = parse_design("""
hosts: [api1, api2, web]
consul: {servers: [api1, api2], services: {api: {}}}
names: {}
applications: {web: {instances: [web], calls: [api]}, api: [api1, api2]}
""")
SHARED_HOST = Design.of(
    SENTINEL, ["sentinel.shop.processes={s1: a, s2: a, s3: b}", "hosts.web=dmz"]
)
SLOW_SENTINEL = Design.of(SENTINEL, ["sentinel.shop.down-after-milliseconds=90s"])


def complete(design, fault, harm):
    outcomes = survey(design, fault)
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    (finding,) = complete_findings([build_finding(outcomes[0], design.spec, harm)], evaluator)
    return finding


def year_with(**means: float) -> YearlyTotal:
    """Return an annual estimate with these means, each known to 1 %."""
    mean = sum(value * coefficients_of(harm, ()) for harm, value in means.items())
    errors = 0.01 * random_signs(1, str(means)) * mean
    return YearlyTotal(
        (YearlyFault(IncidentSource("crash", "a", 1.0), (), mean, errors, 0 * mean),)
    )


@pytest.mark.parametrize(
    ("design", "fault", "cause", "setting"),
    [
        (SLOW_SENTINEL, "down a", "(down-after-milliseconds: 90s)", "down-after-milliseconds=5s"),
        (RESOLVED_ONCE, "down a", "only at start-up", "runtime=libc"),
        (SHARED_HOST, "down a", "1 of 3 Sentinels is left", "processes.s2=web"),
        (API, "kill api1@api1", "(interval: 60s)", "interval=5s"),
        (TWO_CONSUL_SERVERS, "down api1", "1 of 2 servers", "servers=[api1, api2, web]"),
        pytest.param(
            MYSQL,
            "down db1",
            "until TCP times out (tcp-",
            "tcp-syn-retries=2",
            marks=pytest.mark.slow,
        ),
        pytest.param(
            Design.of(MYSQL, ["mysql.orders.read-only=replicas"]),
            "kill mysql@db1",
            "promotes db2, but leaves it read-only (read_only)",
            "make-new-master-writable",
            marks=pytest.mark.slow,
        ),
    ],
)
def test_an_outage_gets_its_setting_and_the_standard_fix(design, fault, cause, setting):
    """If this fails, a common mistake gets a vague cause, and no fix or an unusual one."""
    finding = complete(design, fault, "outage")
    assert cause in finding.cause
    assert setting in " ".join(finding.remedy.change.settings)


@pytest.mark.slow
def test_a_master_that_returns_is_fenced():
    """If this fails, the fix of a split brain leaves the old master writable."""
    finding = complete(MYSQL, "kill mysql@db1", "split brain")
    assert "power-off-old-master" in " ".join(finding.remedy.change.settings)


def test_facts_and_hypothetical_options_are_never_advised():
    """Users would be told to set an option that the program lacks, or to own less data."""
    facts = ("mysqlfailover.monitor.pings=10", "redis.cache.dataset.load-time=5min")
    design = Design.of("notebooks/baseline.yaml", facts).spec
    changes = (*candidate_fixes(design, ()), *guessed_fixes(design))
    settings = " ".join(setting for change in changes for setting in change.settings)
    assert "check.interval=5s" in settings
    assert not any(key in settings for key in ("pings", "load-time", "rpl-user", "notices-closed"))


def test_only_the_programs_of_the_failed_store_are_tried():
    """The options of unrelated stores would use up the candidates of a finding."""
    design = Design.of("notebooks/baseline.yaml")
    (outcome,) = survey(design, "down db01")
    changes = list_candidates(build_finding(outcome, design.spec, "outage"), design.spec)
    blocks = {change.settings[-1].partition(".")[0] for change in changes}
    assert "mysqlfailover" in blocks and not blocks & {"redis", "sentinel"}
    everything = candidate_fixes(design.spec, ())
    assert select_involved(design.spec, everything, ()) == everything


@pytest.mark.parametrize(
    ("after", "is_harmful"),
    [
        ({"down_s": 120, "split_brain_s": 0, "writes_lost": 110e6}, True),
        ({"down_s": 150, "split_brain_s": 900, "writes_lost": 490}, True),
        ({"down_s": 300, "split_brain_s": 0, "writes_lost": 490}, False),
        ({"down_s": 60, "split_brain_s": 900, "writes_lost": 490}, False),
    ],
)
def test_a_loss_needs_a_matching_gain(after, is_harmful):
    """A fix that is far worse than its fault would be advised, or a fair trade dropped."""
    before = year_with(down_s=120, split_brain_s=900, writes_lost=490)
    assert AnnualEffect(before, year_with(**after)).is_harmful == is_harmful


def test_a_trade_off_has_both_figures():
    """Users would see only the metric that improves."""
    effect = AnnualEffect(year_with(down_s=120, split_brain_s=900), year_with(down_s=300))
    assert effect.text == (
        "A trade-off: per year, split brain falls from 15 min to 0 s, "
        "but downtime rises from 2 min to 5 min."
    )


def test_a_harmful_fix_is_dropped(monkeypatch):
    """A change that helps against one fault would be advised although the year gets worse."""
    harmful = AnnualEffect(year_with(down_s=120), year_with(down_s=1200))
    monkeypatch.setattr(FixEvaluator, "annual_effect", lambda self, change: harmful)
    assert complete(SLOW_SENTINEL, "down a", "outage").remedy is None


def test_a_slow_recovery_has_its_real_duration():
    """A host that boots slowly would seem to need an operator."""
    design = Design.of(SENTINEL, ["sentinel.shop.quorum=3", "hosts.a.boot=12min"])
    (outcome,) = survey(design, "down a")
    assert outcome.service == "after repair"
    assert outcome.down_worst_s == pytest.approx(42 * 60, abs=30)
    assert outcome.until == "51min"
    assert build_finding(outcome, design.spec).effect.endswith("until 12 min after it is repaired")


def test_a_rare_fault_does_not_lead():
    """A partition that occurs once in 270 years would hide the fault that costs most."""
    outcomes = survey(API, "cut east-north", "kill api1@api1", trials=4)
    findings = rank_findings(API.spec, Profile.of("evidence-2026").spec, outcomes)
    assert [finding.is_rare for finding in findings] == [False, True]
    assert design_verdict(API.spec, outcomes, findings).worst.startswith("Rare faults aside")


def test_json_has_the_fixes():
    """A program could read the faults, but not what to do about them."""
    faults = Faults(SLOW_SENTINEL, survey(SLOW_SENTINEL, "down a", "down b"), ["design.yaml"], 2)
    (fix,), others = (row["fixes"] for row in faults.json())
    assert (fix["set"], others) == (["sentinel.shop.down-after-milliseconds=5s"], [])
    assert fix["annual"]["before"].keys() == fix["annual"]["after"].keys()
    assert sengu.Design.of(SLOW_SENTINEL, fix["set"]).spec.sentinel == SENTINEL.spec.sentinel
