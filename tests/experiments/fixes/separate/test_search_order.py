"""The search for fixes tries the advice of `check`, changes all clients, and prefers a setting."""

from __future__ import annotations

import pytest

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.fixes.separate.remedies import complete_findings
from sengu.experiments.fixes.separate.screening import list_candidates, select_helpful
from sengu.experiments.fmea.differences.evaluator import FixEvaluator
from sengu.experiments.fmea.findings.finding_builder import build_finding
from tests.support.single_faults import HOST_CRASHES, rank_weaknesses, survey

pytestmark = pytest.mark.usefixtures("few_trials")

MASKED = """
hosts: [a, b, orc, web1, web2]
mysql:
  db: {version: "8.0", source: a, replicas: [b], replica-net-timeout: 1h, read-only: replicas}
orchestrator: {db: {hosts: [orc], recover-master-cluster-filters: no}}
proxysql: {db: [web1, web2]}
applications: {web: {instances: [web1, web2], stores: [db]}}
"""
TWO_SERVICES = """
hosts: [w, x, y]
hosts-file: {multi: yes, entries: {one: [x, y], two: [x, y]}}
applications: {web: {instances: [w], calls: {one: system, two: system}}, one: [x, y], two: [x, y]}
"""
DEREGISTERS = """
hosts: [web, api1, api2]
consul:
  servers: [web]
  services: {api: {http-check: {interval: 5s, deregister-critical-service-after: 1min}}}
applications: {web: {instances: [web], calls: {api: consul}}, api: [api1, api2]}
"""
NO_REWIND = """
hosts: [pg1, pg2, w]
postgresql: {db: [pg1, pg2]}
patroni: {db: {postgresql: {use-pg-rewind: no}}}
etcd: [pg1, pg2, w]
applications: {web: [w]}
"""
CONNECT_CHECK = """
hosts: [lb1, web1, web2]
haproxy: {lb: [lb1]}
applications: {front: {instances: [lb1], calls: [web]}, web: [web1, web2]}
"""


@pytest.mark.parametrize(
    ("text", "fault", "settings"),
    [
        (MASKED, "down a", ["recover-master-cluster-filters=yes", "net-timeout=4s"]),
        (TWO_SERVICES, "down x", ["one.tries-next-address=yes", "two.tries-next-address=yes"]),
        (CONNECT_CHECK, "hang web1@web1", ["check=httpchk"]),
    ],
    ids=["advice", "all clients", "http check"],
)
def test_the_standard_fix_is_the_first_that_helps(text, fault, settings):
    """No fix would be found, where each part of it gains nothing alone."""
    design = parse_design(text)
    outcomes = survey(design, fault)
    evaluator, finding = (
        FixEvaluator(design, map, outcomes),
        build_finding(outcomes[0], design.spec, "outage"),
    )
    change = next(select_helpful(finding, evaluator, list_candidates(finding, evaluator)))
    assert all(setting in " ".join(change.settings) for setting in settings)


def test_two_sentinels_on_one_of_two_hosts_get_a_third_host():
    """The error that `sengu check` reports first would have no fix."""
    design = Design.of("sentinel-2-hosts", ["redis.foo={master: b, replicas: [a], restart: null}"])
    outcomes = survey(design, "down b")
    evaluator = FixEvaluator(design, map, outcomes)
    finding = build_finding(outcomes[0], design.spec, "outage")
    change = next(select_helpful(finding, evaluator, list_candidates(finding, evaluator)))
    assert change.text.startswith("Move one Sentinel of foo from b to a new host, and make the cl")


def test_read_only_is_preferred_to_power_fencing():
    """Users would be told to buy a management network, where one option does as much."""
    design = parse_design("""
hosts: [db1, db2, mon]
mysql: {orders: [db1, db2]}
mysqlfailover: {monitor: mon}
consul: [mon]
applications: {web: {instances: [mon], stores: [orders]}}
""")
    outcomes = survey(design, "down db1")
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    (finding,) = complete_findings(
        [build_finding(outcomes[0], design.spec, "split brain")], evaluator
    )
    assert "mysql.orders.read-only=yes" in finding.remedy.change.settings
    assert "IPMI" not in finding.advice


@pytest.mark.parametrize(
    ("text", "fault", "cause", "setting"),
    [
        (DEREGISTERS, "hang api1@api1", "(deregister_critical_service_after", "service-after=0"),
        (NO_REWIND, "isolate pg1", "on pg1 runs, but does not rejoin", "use-pg-rewind=yes"),
    ],
    ids=["consul", "patroni"],
)
def test_a_server_that_never_rejoins_is_a_flaw(text, fault, cause, setting):
    """A design that the second fault stops would have no finding, and might be called sound."""
    design = parse_design(text)
    outcomes = survey(design, fault)
    weaknesses = rank_weaknesses(design.spec, HOST_CRASHES, outcomes)
    flaws = [each for each in weaknesses if each.harm == "lost redundancy" and each.is_flaw]
    (finding,) = complete_findings(flaws, FixEvaluator(design, map, outcomes, profile=HOST_CRASHES))
    assert cause in finding.cause
    assert setting in " ".join(finding.remedy.change.settings)
