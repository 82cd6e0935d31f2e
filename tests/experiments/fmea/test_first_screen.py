"""The verdict, the sources, the findings and the timeline name the same faults and programs."""

import pytest

import sengu
from sengu.experiments.annual.sources import IncidentSource
from sengu.experiments.api.designs import parse_design
from sengu.experiments.figures.timeline import MAX_ROWS
from sengu.experiments.figures.timeline_layout import select_lanes
from sengu.experiments.fmea.analysis import analyse, find_weaknesses
from sengu.experiments.fmea.evaluator import FixEvaluator
from sengu.experiments.fmea.findings import SHOWN, AnnualShare, build_finding
from sengu.experiments.fmea.harm_groups import HarmGroup
from sengu.experiments.fmea.ranking import rank_findings
from sengu.experiments.fmea.source_table import list_share_rows
from sengu.experiments.fmea.weaknesses import list_weaknesses
from sengu.experiments.fmea.worst_loss import find_worst_loss
from sengu.experiments.simulation.timeline.timeline import record_timeline
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script
from sengu.sim.clock import from_seconds
from tests.support.single_faults import HOST_CRASHES, survey, year_with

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
    assert ("zone", "-") in list_share_rows(year_with(down_s=60), shown)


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
    *_, initial, moved = verdict.table.rows
    assert (initial.label, moved.label) == ("east and west partitioned", "  with b as master")
    assert moved.cells[0] == "until repaired (half)"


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
