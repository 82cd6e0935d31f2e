"""The search has the advice of `check`, changes all clients, and prefers a setting."""

import pytest

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.causes.verification import verify_causes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from tests.support.single_faults import HOST_CRASHES, rank_weaknesses, survey
from tests.support.standard_fixes import advise, examine, find_fix, find_missing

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
STANDARD_FIXES = pytest.mark.parametrize(
    ("text", "fault", "settings"),
    [
        (MASKED, "down a", ["recover-master-cluster-filters=yes", "net-timeout=4s"]),
        (TWO_SERVICES, "down x", ["one.tries-next-address=yes", "two.tries-next-address=yes"]),
        (CONNECT_CHECK, "hang web1@web1", ["check=httpchk"]),
    ],
    ids=["advice", "all clients", "http check"],
)


@STANDARD_FIXES
def test_the_standard_fix_is_among_the_changes(text, fault, settings):
    """No fix would be found, where each part of it gains nothing alone."""
    assert find_fix(*examine(parse_design(text), fault), *settings)


@pytest.mark.slow
@STANDARD_FIXES
def test_the_standard_fix_is_advised_whole(text, fault, settings):
    """The search would miss a fix of which each part gains nothing alone."""
    plan = advise(parse_design(text), fault)
    assert not find_missing(plan, *settings), plan.settings


def test_two_sentinels_on_one_of_two_hosts_get_a_third_host():
    """The error that `sengu check` reports first would have no fix."""
    design = Design.of("sentinel-2-hosts", ["redis.foo={master: b, replicas: [a], restart: null}"])
    words = "one Sentinel of foo from b to", "ask the Sentinels for the master"
    assert find_fix(*examine(design, "down b"), *words)


def test_read_only_needs_no_power_fencing():
    """Users would be told to buy a management network, where one option does as much."""
    design = parse_design("""
hosts: [db1, db2, mon]
mysql: {orders: [db1, db2]}
mysqlfailover: {monitor: mon}
consul: [mon]
applications: {web: {instances: [mon], stores: [orders]}}
""")
    fix = find_fix(*examine(design, "down db1", "split brain"), "mysql.orders.read-only=yes")
    assert not fix.needs_power_control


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
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    (finding,) = verify_causes(flaws, evaluator)
    assert cause in finding.cause
    assert find_fix(finding, evaluator, setting)
