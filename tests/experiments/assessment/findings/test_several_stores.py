"""With several data stores, findings name each store's cause, and one fix removes them all."""

import re

import pytest

import sengu
from sengu.experiments.advice.search.recipe import build_recipe
from sengu.experiments.advice.steps.details import check_step
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator, merge_changes
from sengu.experiments.assessment.candidates.changes import list_stores_of, proposed_changes
from sengu.experiments.assessment.candidates.tiebreakers import count_majorities, list_monitor_moves
from sengu.experiments.assessment.causes.verification import verify_cause
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.findings.finding import SHOWN, BlamedOption
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.assessment.findings.weaknesses import explain_inherent
from sengu.experiments.text.advice.proposals import Proposal
from sengu.models.base.stores.cause import Cause, Factor
from tests.support.paths import ROOT
from tests.support.single_faults import analyse_under, survey
from tests.support.store_causes import list_false_causes

pytestmark = pytest.mark.usefixtures("few_trials")

TICKETS = parse_design("""
hosts:
  east: [web1, db1, cache1, ops1]
  west: [web2, db2, cache2]
network: {sites: rooms}
redis:
  sessions: [cache1, cache2]
sentinel:
  sessions:
    quorum: 2
    down-after-milliseconds: 10s
    processes: [cache1, cache2, ops1]
mysql:
  orders: [db1, db2]
mysqlfailover:
  monitor: {host: ops1, interval: 15s, pings: 3}
consul:
  servers: [web1, web2, ops1]
  services:
    sessions: {check: {interval: 10s}}
applications:
  shop:
    instances: [web1, web2]
    stores:
      sessions: {resolver: consul-template, write-rate: 40/s,
        connect-timeout: 1s, read-timeout: 2s}
      orders: {resolver: consul-template, write-rate: 5/s,
        connect-timeout: 2s, read-timeout: 5s}
""")
SHOP = parse_design("""
hosts: {east: [a, w1], west: [b, c, w2]}
redis: {shop: [a, b]}
sentinel: {shop: [a, b, c]}
applications: {web: [w1, w2]}
""")
MONITOR = "mysqlfailover.monitor.host=web2"
SENTINELS = "sentinel.sessions.processes=[cache1, cache2, db2]"
CONSUL = "consul.servers=[web1, web2, db2]"
CAUSES = {
    "Cause for orders": "mysqlfailover on ops1 died with its host.",
    "Cause for sessions": "1 of 3 Sentinels is left; a failover needs 2.",
    "Also": "1 of 3 Consul servers is left; a majority is 2, so no new master could be published.",
}


def find(design, fault, harm="outage"):
    return build_finding(survey(design, fault)[0], design.spec, harm)


def profile_of(**faults):
    """Return a profile of faults, each given as (kind, targets, MTBF, duration)."""
    keys = "fault", "on", "every", "lasts"
    entries = {name: dict(zip(keys, values, strict=True)) for name, values in faults.items()}
    return sengu.profile({"title": "Made up", "faults": entries}).spec


def test_a_lost_site_has_a_cause_for_each_store_and_for_consul():
    """A user would remove the one cause that is named, and gain nothing."""
    finding = find(TICKETS, "down east")
    assert dict(finding.details) == CAUSES
    assert all(text[:-1] in finding.outcome.cause_of("outage") for text in CAUSES.values())
    assert not [*list_false_causes(finding, TICKETS)]
    incomplete = finding._replace(reason=finding.reason._replace(factors=()))
    assert "without a cause" in next(list_false_causes(incomplete, TICKETS))


@pytest.mark.parametrize(
    ("left", "words"),
    [(MONITOR, "died with its host"), (SENTINELS, "Sentinels"), (CONSUL, "Consul")],
)
def test_each_cause_blocks_by_itself(left, words):
    """A cause would be named that does not matter, or one that has been removed."""
    design = Design.of(TICKETS, [each for each in (MONITOR, SENTINELS, CONSUL) if each != left])
    finding = find(design, "down east")
    assert finding.is_lasting
    assert {*re.findall("died with its host|Sentinels|Consul", finding.cause)} == {words}


def test_a_store_that_works_has_no_cause():
    """A failover of Redis would be blamed on MySQL too."""
    assert [*dict(find(TICKETS, "down cache1").details)] == ["Cause for sessions"]


CLUSTER = """
hosts: {east: [a, b], west: [c, w]}
redis-cluster: {orders: {shards: [[a, b], [b, a], [c, a]]}}
"""


def test_several_failed_shards_have_the_name_of_their_cluster():
    """The cause would not say which of the stores is down."""
    design = parse_design(f"""{CLUSTER}
redis: {{sessions: [c]}}
applications: {{web: {{instances: [w], stores: [orders, sessions]}}}}
""")
    finding = find(design, "down east")
    assert len(finding.stores) > 1
    assert [*dict(finding.details)] == ["Cause for orders"]
    assert not [*list_false_causes(finding, design)]


def test_a_cluster_that_is_the_only_store_needs_no_name():
    """The label would name a store although the design has no other."""
    design = parse_design(CLUSTER + "applications: {web: [w]}")
    finding = find(design, "down east")
    assert len(finding.stores) > 1
    assert [*dict(finding.details)] == ["Cause"]


def test_a_failed_proxy_names_its_store():
    """The cause would not say which of the stores is out of reach."""
    design = parse_design("""
hosts: [g1, r1, w]
galera: {orders: [g1]}
proxysql: {orders: [w]}
redis: {sessions: [r1]}
applications: {web: {instances: [w], stores: [orders, sessions]}}
""")
    assert [*dict(find(design, "hang proxysql@w").details)] == ["Cause for orders"]


def test_a_lost_application_does_not_hide_its_stores():
    """A second instance would seem to be enough."""
    finding = find(Design.of(TICKETS, ["applications.shop.instances=[web1]"]), "down east")
    assert dict(finding.details) == {"Cause": "no instance of shop is running.", **CAUSES}


def test_lost_writes_have_the_cause_of_the_store_that_loses_them():
    """The failover of one store would explain the restart of another without its data."""
    design = Design.of(TICKETS, [MONITOR, CONSUL])
    assert "restarts with stale or no data" in find(design, "down east", "lost writes").cause


def test_many_stores_with_one_mechanism_share_a_line():
    """A finding would have a line for each of a dozen stores."""
    factors = tuple(
        Factor(name, Cause("{} is down", (f"{name}1",), key="down")) for name in "abcde"
    )
    cause = factors[0].cause._replace(factors=factors).rename({"a": "z", "a1": "z1"})
    assert cause.text == "for z, z1 is down; likewise for b, c, d and e"


@pytest.mark.parametrize("settings", [
    [], ["mysqlfailover.monitor.host=web1"], [MONITOR], [SENTINELS, CONSUL],
    ["hosts.spare={site: north}", "mysqlfailover.monitor.host=db1"],
])  # fmt: skip
def test_a_third_site_removes_every_cause(settings):
    """The monitor would stay at the lost site, so that the tiebreakers gain nothing."""
    design = Design.of(TICKETS, settings)
    spread = merge_changes(build_recipe(FixEvaluator(design, map)).spread)
    changed = Design.of(design, spread).spec
    assert len(changed.sites) == 3
    assert not count_majorities(changed) and not list_monitor_moves(changed)


def test_a_slower_failover_is_a_printed_cost():
    """A monitor at another site would turn a wait of 2 minutes into 16, without a word."""
    finding = find(TICKETS, "down east")
    evaluator = ChangedEvaluator(FixEvaluator(TICKETS, map, [finding.outcome]), ())
    (move,) = list_monitor_moves(TICKETS.spec)
    needs, cost, *_ = Proposal("1", check_step(evaluator, move, []).remedy).list_remarks()
    assert "1 more site" in needs
    assert re.search(r"\(db1\) dies, users wait 16 min \(now (\d+ s|2 min)\)", cost)


def test_a_readiness_check_says_that_it_needs_a_load_balancer():
    """A change would configure a part that the user has never declared."""
    (change,) = (each for each in proposed_changes(SHOP.spec) if "readiness" in each.text)
    (remark,) = Proposal("A", Remedy(change)).list_remarks()
    assert remark == "Needs: a load balancer in front of web, which sengu assumes."


def test_the_first_findings_cover_the_three_harms():
    """Several outages would crowd out the fault that loses most writes."""
    design = Design.of(SHOP, ["applications.web.instances=[w1]"])
    profile = profile_of(
        crash=("down", ["w1"], "1y", "5h"),
        pause=("hang", ["a", "b"], "1y", "5min"),
        link=("cut", "site-paths", "5y", "1h"),
        alone=("isolate", ["a", "b"], "1y", "2h"),
    )
    first = analyse_under(design, profile)[0].findings[:SHOWN]
    for harm in ("outage", "split brain", "lost writes"):
        assert max(each.annual.share_of(harm) for each in first if each.annual) > 0.5


def test_hosts_of_different_stores_are_not_added_up():
    """One store would get the downtime of another, or that would be in no finding."""
    design = parse_design("""
hosts: [a, b, w]
redis: {one: [a], two: {master: b, appendonly: yes}}
applications: {web: {instances: [w], stores: [one, two]}}
""")
    analysis, _ = analyse_under(design, profile_of(pause=("isolate", ["a", "b"], "1y", "1h")))
    rated = {each.details[-1][0]: each.annual.targets for each in analysis.findings if each.annual}
    assert rated == {"Cause for one": ["a"], "Cause for two": ["b"]}


def test_the_large_loss_of_a_split_brain_is_no_usual_limit():
    """Half an hour of lost writes would be put down to asynchronous replication."""
    finding = find(SHOP, "cut east-west", "lost writes")
    assert finding.amount > 1000
    assert not explain_inherent(finding, SHOP.spec, is_frequent=True)


def test_a_blamed_option_stands_with_its_own_store():
    """An option would be blamed for another store, or a script that the user did not write."""
    design = Design.of(ROOT / "notebooks/baseline.yaml")
    finding = verify_cause(find(design, "cut east-west", "split brain"), FixEvaluator(design, map))
    assert "nothing fences the old master" in finding.cause and ".sh" not in finding.cause

    fencing = "mysqlfailover.monitor.exec-before=power-off-old-master"
    hook = BlamedOption("exec-before", "no exec-before", list_stores_of(design.spec, fencing))
    causes = dict(finding._replace(blamed=(hook,)).details)
    assert "exec-before" in causes["Cause for db"]
    assert "exec-before" not in causes["Cause for cache"]
