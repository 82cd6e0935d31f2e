"""The verdict, the sources, the findings and the timeline name the same faults and programs."""

import re

import pytest

import sengu
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.analysis import analyse, find_weaknesses
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding import SHOWN
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.assessment.findings.ranking import rank_findings
from sengu.experiments.assessment.findings.weaknesses import list_weaknesses
from sengu.experiments.assessment.findings.worst_loss import find_worst_loss
from sengu.experiments.assessment.incidents.annual_share import AnnualShare
from sengu.experiments.assessment.incidents.harm_groups import HarmGroup
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.commands.base.before_after import BeforeAfter
from sengu.experiments.commands.review.outcomes import build_outcome_rows
from sengu.experiments.estimate.annual.sources import IncidentSource
from sengu.experiments.figures.timeline import MAX_ROWS
from sengu.experiments.figures.timeline_layout import select_lanes
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.experiments.text.advice.brief_findings import format_brief_findings
from sengu.experiments.text.outcomes.source_table import list_share_rows
from sengu.sim.clock import from_seconds
from tests.support.single_faults import HOST_CRASHES, outcome_rows, survey, year_with

TICKETS = parse_design("""
hosts: {az-a: [db-a, cache-a, app-a, ops], az-b: [db-b, cache-b, app-b], az-c: [db-c, app-c]}
redis: {sessions: {master: cache-a, replicas: [cache-b], appendonly: yes}}
sentinel: {sessions: [cache-a, cache-b, app-c]}
mysql: {orders: {version: "5.7", master: db-a, replicas: [db-b, db-c]}}
mysqlfailover: {monitor: ops}
consul: {servers: [ops, cache-a, cache-b]}
applications:
  shop: {instances: [app-a, app-b, app-c], stores: {sessions: sentinel, orders: consul}}
""")
SHOP = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")
PROXIED = parse_design("""
hosts: [g1, g2, g3, p, w]
galera: {db: [g1, g2, g3]}
proxysql: {db: [p]}
applications: {web: [w]}
""")


def rate(fault, harm, amount):
    """Return a finding of `TICKETS` that has all of an annual harm."""
    group = HarmGroup(IncidentSource(fault, "a", 1.0), harm, True, amount, ())
    finding = build_finding(survey(TICKETS, fault)[0], TICKETS.spec, harm)
    return finding._replace(annual=AnnualShare(group, {harm: amount}))


def test_the_worst_fatal_loss_is_shown_with_all_its_causes():
    """A reader would move one Consul server, and still have no failover without az-a."""
    zone = {"fault": "down", "on": "sites", "mtbf": "500y", "mttr": "1h"}
    profile = sengu.profile({"title": "Zones", "faults": {"zone": zone}}).spec
    weaknesses = list_weaknesses(TICKETS.spec, profile, survey(TICKETS, "down az-a", "down db-a"))
    split = rate("down db-a", "split brain", 900)
    outage = rate("hang db-a", "outage", 200)
    lost = rate("isolate cache-a", "lost writes", 2000)
    loss = find_worst_loss(TICKETS.spec, profile, weaknesses, []).finding
    shown = rank_findings(weaknesses, [split, outage, lost], loss)[:SHOWN]
    assert [finding.fault.name for finding in shown] == ["down db-a", "hang db-a", "down az-a"]
    assert (
        "mysqlfailover on ops died with its host" in shown[2].cause and "Consul" in shown[2].cause
    )
    assert shown[2].heading.endswith("(part of zone).")
    assert ("zone", "-") in list_share_rows(year_with(total_downtime_s=60), shown)


def show(findings):
    return " ".join(" ".join(format_brief_findings(findings, TICKETS.spec)).split())


def test_a_cause_says_that_its_trial_has_moved_a_master():
    """The promotion of the design's own master would seem to be an error."""
    finding = rate("isolate cache-a", "split brain", 900)
    assert " as master" not in show([finding])

    moved = finding._replace(placement=Placement("orders", "db-b"))
    assert ": with db-b as master, " in show([moved])


def test_a_fatal_loss_says_its_outcome_beside_its_share():
    """The loss of a site that nobody survives would read as 1 % of some harm."""
    weaknesses = list_weaknesses(TICKETS.spec, HOST_CRASHES, survey(TICKETS, "down az-a"))
    loss = find_worst_loss(TICKETS.spec, HOST_CRASHES, weaknesses, []).finding
    screen = show(rank_findings(weaknesses, [rate("down az-a", "outage", 100)], loss)[:1])
    assert screen.startswith("A Users are down (100 % of the downtime), for example when ")
    assert " orders: " in screen


def test_a_fatal_loss_joins_the_finding_that_has_its_cause():
    """Two of the three findings would have the same cause, or the loss would not be mentioned."""
    weaknesses = list_weaknesses(TICKETS.spec, HOST_CRASHES, survey(TICKETS, "down db-a"))
    loss = find_worst_loss(TICKETS.spec, HOST_CRASHES, weaknesses, []).finding
    ranked = rank_findings(weaknesses, [rate("kill mysql@db-a", "split brain", 900)], loss)
    assert [finding.harm for finding in ranked].count("split brain") == 1
    verdict = design_verdict(TICKETS.spec, [loss.outcome], weaknesses)
    assert outcome_rows(TICKETS, verdict)["db-a dies"].endswith(", then two masters")
    assert ranked[0].details[-1][0] == "Not survived"


def test_a_loss_that_leaves_users_down_is_an_outage():
    """A split brain after the repair would hide that Consul has no leader meanwhile."""
    design = Design.of(
        TICKETS,
        [
            "mysqlfailover.monitor.host=db-c",
            "consul.dns-config.service-ttl=120s",
            "applications.shop.stores.sessions.resolver=consul",
        ],
    )
    weaknesses = list_weaknesses(design.spec, HOST_CRASHES, survey(design, "down az-a"))
    assert {"outage", "split brain"} <= {each.harm for each in weaknesses if each.is_lasting}
    loss = find_worst_loss(design.spec, HOST_CRASHES, weaknesses, []).finding
    assert loss.harm == "outage" and "Consul" in loss.cause


def test_only_a_slow_failover_has_its_cause_and_a_colour():
    """The most alarming number of the screen would be unexplained, and look normal on the page."""
    design = Design.of(TICKETS, ["mysqlfailover.monitor.host=db-c"])
    outcomes = survey(design, "down db-a", "down cache-a")
    verdict = design_verdict(design.spec, outcomes, [])
    slow, quick = verdict.survival.failovers
    assert (slow.remark, quick.remark) == ("waiting for a TCP timeout", "")

    table = BeforeAfter(FixEvaluator(design, map, outcomes), verdict, []).tabulate()
    cells = {label.text: cell for label, cell in build_outcome_rows(table)}
    assert re.match(r"\d+ min", cells["db-a dies"].text) and cells["db-a dies"].colour
    assert re.match(r"\d+ s", cells["cache-a dies"].text) and not cells["cache-a dies"].colour


@pytest.mark.parametrize(("writes", "place"), [(22, -1), (2200, 0)])
def test_a_few_dozen_lost_writes_come_last(writes, place):
    """They would take the place of a lasting outage."""
    outcomes = survey(TICKETS, "down az-a", "down db-a", "partition az-a", "hang db-a")
    weaknesses = list_weaknesses(TICKETS.spec, HOST_CRASHES, outcomes)
    lost = rate("isolate cache-a", "lost writes", writes)
    assert rank_findings(weaknesses, [lost])[place].annual == lost.annual


def test_the_verdict_has_a_partition_after_a_failover():
    """The main source of the downtime would seem to cost half a minute."""
    outcomes = survey(SHOP, "down a", "cut east-west")
    evaluator = FixEvaluator(SHOP, map, outcomes, profile=HOST_CRASHES)
    verdict, _ = analyse(evaluator, outcomes, find_weaknesses(evaluator, outcomes), None)
    rows = outcome_rows(SHOP, verdict)
    assert "down" not in rows["east-west is cut"]
    assert "half down" in rows["east-west is cut, with b as master"]


@pytest.mark.parametrize(
    ("design", "fault", "lanes"),
    [
        (TICKETS, "down az-a", {"monitor@ops", "consul"}),
        (TICKETS, "hang db-a", {"monitor@ops"}),
        (PROXIED, "down p", {"proxysql@p"}),
    ],
)
def test_a_timeline_shows_the_programs_that_its_cause_names(design, fault, lanes):
    """A program that died with its host would be left out, although the outage is due to it."""
    script = parse_script(design.spec, (f"{fault} at 60s for 30min",))
    _, timeline = record_timeline(TrialConfig(design.spec, script, from_seconds(2400)))
    assert {*timeline.named} == lanes
    for limit in (4, MAX_ROWS):
        assert lanes <= {*select_lanes(timeline.intervals, timeline.marks, limit, timeline.named)}
