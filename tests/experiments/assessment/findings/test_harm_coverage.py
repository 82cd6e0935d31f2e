"""No large harm goes missing: findings explain it, or its largest source is named."""

import pytest

import sengu
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.explanation import build_explanation
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.finding_wording import list_store_causes, name_harm
from sengu.experiments.assessment.findings.harm_coverage import measure_coverage
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.examples import find_example
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual.harm import to_vector
from sengu.experiments.estimate.annual.incident_rows import IncidentRow
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.results.metrics import (
    BOTH_WRITTEN,
    DOWNTIME,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.text.advice.brief_findings import describe_causes, format_brief_findings
from sengu.models.base.stores.cause import NO_CAUSE
from tests.support.single_faults import HOST_CRASHES, analyse_under, survey

pytestmark = pytest.mark.usefixtures("few_trials")

LONE = parse_design("{hosts: [a, w], redis: {db: [a]}, applications: {web: [w]}}")
BILLING = parse_design("""
hosts: {db1: dc1, db2: dc1, db3: dc2, ops1: dc1, web1: dc1, web2: dc2}
mysql: {billing: {master: db1, replicas: [db2, db3]}}
mysqlfailover: {billing: {host: ops1, candidates: [db2, db3], exec-after: register-master-db.sh}}
consul: {servers: [db1, db2, ops1]}
applications: {web: {instances: [web1, web2], stores: {billing: consul}}}
""")
SHOP = parse_design("""
hosts: {east: [pg1, util, app1], west: [pg2, app2]}
postgres: {orders: {primary: pg1, replicas: [pg2]}}
patroni: {orders: {postgresql: {use-pg-rewind: yes}}}
etcd: {members: [pg1, pg2, util]}
haproxy: {lb: {hosts: [app1, app2], listen: {orders: {on-marked-down: null}}}}
applications: {shop: {instances: [app1, app2], stores: [orders]}}
""")
GALERA = parse_design("""
hosts: [app, db1, db2, db3]
galera: {db: {members: [db1, db2, db3], restart: null}}
proxysql: {db: [app]}
applications: {web: [app]}
""")
SENTINEL = parse_design("""
hosts: [a, b, c, d]
redis: {kv: {version: "3.2", master: a, replicas: [b], appendonly: yes}}
sentinel: {kv: {processes: [a, b, c], down-after-milliseconds: 5s}}
applications: {web: {instances: [c, d]}}
""")


@pytest.fixture(scope="module")
def lone_year():
    """Three quarters of the downtime come from w, and the rest from a."""
    faults = {
        "crash": {"fault": "down", "on": ["w"], "every": "1y", "lasts": "3h", "source": "assumed"},
        "stall": {"fault": "hang", "on": ["a"], "every": "1y", "lasts": "1h", "source": "assumed"},
    }
    profile = sengu.profile({"title": "Made up", "faults": faults}).spec
    analysis, year = analyse_under(LONE, profile)
    return analysis.findings, year, profile


@pytest.mark.parametrize(
    ("rank", "explained", "cause", "event"),
    [(0, 0.75, "stall", "a hangs"), (1, 0.25, "crash", "w dies")],
)
def test_the_largest_source_without_a_finding_is_named(lone_year, rank, explained, cause, event):
    """The screen would blame a fault that it has explained, or hide most of the downtime."""
    findings, year, profile = lone_year
    (coverage,) = measure_coverage([findings[rank]], year, LONE.spec, profile)

    assert coverage.metric == DOWNTIME
    assert coverage.explained == pytest.approx(explained, abs=0.01)
    assert coverage.is_mostly_unexplained == (explained < 0.5)
    assert coverage.largest_gap == (cause, event, pytest.approx(1 - explained, abs=0.01))


def test_an_unexplained_fault_counts_in_all_entries_of_the_profile():
    """The screen would give half of a fault's share, or name a lesser fault instead."""
    rate = {"every": "1y", "source": "assumed"}
    faults = {
        "crash": {"fault": "down", "on": ["w"], "lasts": "4h", **rate},
        "pause": {"fault": "hang", "on": ["a"], "lasts": "3h", **rate},
        "migration": {"fault": "hang", "on": ["a"], "lasts": "2h", **rate},
        "web-pause": {"fault": "hang", "on": ["w"], "lasts": "1h", **rate},
    }
    profile = sengu.profile({"title": "Made up", "faults": faults}).spec
    _, year = analyse_under(LONE, profile)

    (coverage,) = measure_coverage([], year, LONE.spec, profile)
    assert coverage.largest_gap == ("pause", "a hangs", pytest.approx(0.5, abs=0.01))


@pytest.mark.parametrize(("written_s", "is_idle"), [(0.0, True), (80.0, True), (100.0, False)])
def test_a_split_brain_says_if_clients_rarely_write_to_both(written_s, is_idle):
    """A second master that nobody uses would look as harmful as one that loses writes."""
    source = IncidentSource("cut-off", "a", per_year=1.0)
    harm = to_vector({SPLIT_BRAIN.harm: 900.0, BOTH_WRITTEN.harm: written_s}, ())
    row = IncidentRow(source, 0.2, harm, lasts_s=None)
    group = HarmGroup(source, "split brain", True, 180.0, rows=[row], targets=("a",))

    (outcome,) = survey(SENTINEL, "isolate a")
    finding = describe_harm(outcome, "split brain", SENTINEL.spec)
    finding = finding._replace(annual=AnnualShare(group, {"split brain": 180.0}))

    sentence = "Clients rarely write to both masters."
    assert list(describe_causes(finding))[-1].endswith(sentence) == is_idle
    assert finding.explanations[-1][1].endswith(sentence) == is_idle


def test_a_finding_without_a_cause_explains_nothing(lone_year):
    """A harm would count as explained by the words "not identified"."""
    findings, year, profile = lone_year
    unidentified = findings[0]._replace(reason=NO_CAUSE)
    (coverage,) = measure_coverage([unidentified], year, LONE.spec, profile)

    assert coverage.explained == 0
    assert coverage.largest_gap.cause == "crash"


def test_findings_cover_the_master_after_two_failovers():
    """No finding would explain the writes that a cut loses once db3 is master."""
    cut = {"fault": "cut", "on": ["dc1-dc2"], "every": "4y", "lasts": "1h", "source": "assumed"}
    crash = {"fault": "kill", "on": ["mysql@db1", "mysql@db2"], "every": "1y", "source": "assumed"}
    profile = sengu.profile({"extends": "two-regions", "faults": {"cut": cut, "crash": crash}}).spec
    analysis, year = analyse_under(BILLING, profile)

    coverages = measure_coverage(analysis.findings, year, BILLING.spec, profile)
    assert [coverage.metric for coverage in coverages] == [DOWNTIME, SPLIT_BRAIN_RISK, WRITES_LOST]
    assert all(coverage.explained > 0.8 for coverage in coverages)

    loss = max(analysis.findings, key=lambda finding: finding.amounts.get("lost writes", 0))
    assert (loss.fault.name, loss.placement.host) == ("cut dc1-dc2", "db3")


def test_a_short_cause_keeps_the_longest_stage():
    """The loss of a site would be blamed on what happens only after its repair."""
    (outcome,) = survey(SHOP, "down east", trials=4)
    finding = describe_harm(outcome, "outage", SHOP.spec)
    assert "; then clients connect to a read-only replica" in finding.cause

    ((_, short),) = list_store_causes(finding, brief=True)
    assert short.startswith("1 of 3 etcd members is left")


def test_a_short_cause_omits_a_shorter_first_stage():
    """A minute of detection would precede the cause of an outage that needs an operator."""
    settings = [
        "sentinel.kv.version='7.0'",  # An old Sentinel can miss the hang for half an hour.
        "sentinel.kv.down-after-milliseconds=90s",
        "applications.web.stores.kv={resolver: consul-template}",
        "applications.web.instances=[a, d]",
        "consul={servers: [b, c, d]}",
    ]
    design = Design.of(SENTINEL, settings)
    (outcome,) = survey(design, "hang a", trials=2)
    finding = describe_harm(outcome, "outage", design.spec)
    assert finding.cause.startswith("clients wait for Sentinel to detect the failure; then ")

    ((_, short),) = list_store_causes(finding, brief=True)
    assert short == "clients keep their connections to the old master, which is read-only"


def test_a_split_brain_of_seconds_says_so():
    """An overlap of ten seconds would read like two masters until the repair."""
    analysis, _ = analyse_under(SENTINEL, HOST_CRASHES)
    (split,) = (finding for finding in analysis.findings if "split brain" in finding.amounts)

    assert split.is_brief
    assert name_harm(split) == f"Two masters for up to {split.greatest_amount:.0f} s"
    assert "in brief split brains" in split.heading


def test_a_lasting_split_brain_is_not_brief():
    """Two masters until an operator acts would get a limit in seconds."""
    (outcome,) = survey(BILLING, "down db1")
    assert name_harm(describe_harm(outcome, "split brain", BILLING.spec)) == "Two masters"


def test_findings_explain_the_risk_as_well_as_the_duration():
    """Frequent split brains of two minutes would have no share beside a rare one of many days."""
    isolation = {"fault": "isolate", "on": ["a"], "source": "assumed"}
    faults = {
        "rare": isolation | {"every": "20y", "lasts": "5d"},
        "frequent": isolation | {"every": "2y", "lasts": "2min"},
    }
    profile = sengu.profile({"title": "Made up", "faults": faults}).spec
    analysis, year = analyse_under(SENTINEL, profile)

    (risk,) = measure_coverage(analysis.findings, year, SENTINEL.spec, profile, [SPLIT_BRAIN_RISK])
    assert risk.explained > 0.95

    (split,) = (finding for finding in analysis.findings if "split brain" in finding.amounts)
    assert "of the split-brain risk" in dict(split.details)["Same cause"]


def test_a_split_brain_that_nobody_ends_is_the_risk_of_all_later_years():
    """The only cause of two masters would be given a twentieth of their risk."""
    design = parse_design("""
        hosts: [a, b, c, d]
        mysql: {db: [a, b]}
        mysqlfailover: {monitor: c}
        consul: [a, b, c]
        applications: {web: {instances: [d], stores: [db]}}
    """)
    crash = {"fault": "kill", "on": "stores", "every": "3y", "source": "assumed"}
    profile = sengu.profile({"title": "No operators", "faults": {"crash": crash}}).spec
    analysis, year = analyse_under(design, profile)

    assert year.fallback
    assert analysis.findings[0].annual.risk_share == pytest.approx(1)


def explain_crash_without_db1():
    """Explain a crash of db2 that stops a cluster, in years in which db1 has mostly left it."""
    crash = {"fault": "kill", "on": "stores", "every": "3y", "source": "assumed"}
    profile = sengu.profile({"title": "Crashes", "faults": {"crash": crash}}).spec
    placements = {("mysql@db1", "mysql@db2", "mysql@db3"): 0.3, ("mysql@db2", "mysql@db3"): 0.7}

    source = IncidentSource("crash", "mysql@db2", per_year=1 / 3)
    row = IncidentRow(source, 0.2, to_vector({"total_downtime_s": 900.0}, ()), lasts_s=None)
    group = HarmGroup(source, "outage", True, 180.0, rows=[row], targets=("mysql@db2",))

    evaluator = FixEvaluator(GALERA, map, profile=profile)
    example = find_example(group, YearlyTotal((), placements=placements), evaluator)
    return build_explanation(AnnualShare(group, {"outage": 180.0}), example, evaluator).finding


def test_an_example_starts_from_a_cluster_that_has_lost_a_node():
    """Most of the downtime would have no cause, since no single crash stops three nodes."""
    finding = explain_crash_without_db1()

    assert finding.outcome.orders == ("down mysql@db1 at 60s", "kill mysql@db2 at 6min")
    assert finding.is_lasting
    assert finding.cause == "1 of 3 Galera nodes is left; a majority is 2."

    screen = " ".join(" ".join(format_brief_findings([finding], GALERA.spec)).split())
    assert "when mysql on db1 dies, and then mysql on db2 crashes" in screen
