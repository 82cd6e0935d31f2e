"""A cause names only what would end the harm: a detection that comes, and the deciding timer."""

import pytest

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.assessment.candidates.errors import list_remaining_errors
from sengu.experiments.assessment.causes.verification import verify_causes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.finding_builder import describe_harm
from sengu.experiments.assessment.findings.harm_rules import is_lost_by_split_brain
from sengu.experiments.outcomes.clauses import describe_effect
from sengu.experiments.outcomes.failure_modes import build_failure_mode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.survey import survey_with
from sengu.experiments.text.advice.error_line import count_error_needs
from sengu.sim.clock import from_seconds
from tests.support.single_faults import survey

MYSQL = parse_design("""
hosts: [db1, db2, mon, w1, w2]
mysql:
  db: {master: db1, slaves: [db2], restart: 1s, crash-recovery: 60s, io-thread-lag: 500ms}
mysqlfailover: {monitor: {host: mon}}
consul: {servers: [mon, w1, w2]}
applications:
  web:
    instances: [w1, w2]
    stores: {db: {resolver: consul-template, write-rate: 20/s, read-timeout: 5s}}
""")
REDIS = parse_design("""
hosts: {a: east, b: west, c: west, d: west, e: east}
redis: {shop: [a, b]}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [d, e], stores: [shop]}}
""")


def hang_master(design, sort, seconds):
    servers = [program for program in design.programs() if program.system.stores_data]
    master = next(server for server in servers if not server.copies)
    names = (master.process, master.host) if sort == "process" else (master.host,)
    mode = build_failure_mode(design, [Fault("hang", sort, names)], from_seconds(seconds), None)
    (outcome,) = survey_with(map, design, [mode], range(1))
    return outcome


@pytest.mark.parametrize("sort", ["process", "host"])
@pytest.mark.parametrize(
    ("base", "settings"),
    [
        ("aurora", []),
        ("cloudnative-pg", []),
        ("galera-haproxy", []),
        ("innodb-cluster", []),
        ("mysql-orchestrator", []),
        ("patroni-3-hosts", []),
        ("redis-cluster-3-hosts", []),
        (REDIS, []),
        (REDIS, ["sentinel.shop.processes=[a, b]"]),
        (MYSQL, []),
        (MYSQL, ["mysqlfailover.monitor.host=db1"]),
        (MYSQL, ["mysqlfailover.monitor.connector-timeout=10s"]),
    ],
)
def test_clients_wait_for_a_failover_only_if_it_would_come(base, settings, sort):
    """A user would shorten a timer against a hang that the manager never detects."""
    design = Design.of(base, settings).spec
    cause = hang_master(design, sort, 8).reason_of("outage")
    (long_trial,) = hang_master(design, sort, 1800).trials

    fails_over = long_trial.failover_s is not None and long_trial.failover_s < 1800
    assert ("failover" in cause.kinds) is fails_over, cause.text


def test_mysqlfailover_does_not_detect_a_hang():
    """The same hang would have another cause if it ends within 22 minutes."""
    cause = hang_master(MYSQL.spec, "process", 1080).cause_of("outage")
    assert cause == "mysqlfailover does not detect that the master on db1 hangs"


@pytest.mark.parametrize(
    ("design", "fault", "is_split_loss"),
    [(MYSQL, "kill mysql@db1", False), (MYSQL, "down db1", False), (REDIS, "cut east-west", True)],
)
def test_a_split_brain_loses_writes_only_if_the_old_master_gets_some(design, fault, is_split_loss):
    """Fencing would seem to save the writes that replication had not delivered."""
    (outcome,) = survey(design, fault)
    assert outcome.split_brain_s > 60 and outcome.writes_lost > 5

    assert is_lost_by_split_brain(outcome) is is_split_loss
    assert (outcome.reason_of("lost writes").kind == "replication-lag") is not is_split_loss
    assert ("loses its writes" in describe_effect(outcome, "split brain")) is is_split_loss


def test_the_sysctl_that_decides_the_mean_outage_is_blamed():
    """A user would lower tcp_syn_retries, and keep the failovers of 16 minutes."""
    (outcome,) = survey(MYSQL, "down db1", trials=8)
    finding = describe_harm(outcome, "outage", MYSQL.spec)
    (verified,) = verify_causes([finding], FixEvaluator(MYSQL, map, [outcome]))
    assert [option.key for option in verified.blamed] == ["tcp-retries2"]


@pytest.mark.parametrize("interval", ["20s", "60s"])
def test_no_timer_is_blamed_for_a_lasting_split_brain(interval):
    """A reader would tune the interval, which only decides when the second master appears."""
    design = Design.of(MYSQL, [f"mysqlfailover.monitor.interval={interval}"])
    (outcome,) = survey(design, "isolate db1")
    finding = describe_harm(outcome, "split brain", design.spec)
    (verified,) = verify_causes([finding], FixEvaluator(design, map, [outcome]))
    assert verified.cause.endswith("nothing fences the old master.")


def test_a_timer_is_named_beside_a_longer_outage():
    """A wait of two minutes would be blamed on Sentinel, without the setting."""
    design = parse_design("""
    hosts: {east: [a, db], west: [b], north: [c]}
    redis: {carts: [a, b], orders: [db]}
    sentinel: {carts: {processes: [a, b, c], down-after-milliseconds: 120s}}
    applications: {web: {instances: [c], stores: [carts, orders]}}
    """)
    (outcome,) = survey(design, "down east")
    finding = describe_harm(outcome, "outage", design.spec)
    (verified,) = verify_causes([finding], FixEvaluator(design, map, [outcome]))
    assert "detect the failure (down-after-milliseconds: 2min)" in verified.cause


def test_an_error_without_a_candidate_says_what_it_needs():
    """The user would be sent to `sengu check`, which names no edit."""
    design = Design.of(REDIS, ["sentinel.shop.processes=[b, c, d]"])
    (error,) = list_remaining_errors(FixEvaluator(design, map), ())
    assert error.fix is None

    needs = [*count_error_needs([error]), *count_error_needs([error._replace(sites=3)])]
    assert needs[0] == "The error majority-at-one-site needs a third site."
    assert needs[1].endswith("(a member at a third site).")


def test_two_errors_of_one_rule_have_different_names():
    """The same error would seem to need both a third site and something else."""
    design = Design.of(REDIS, ["sentinel.shop.processes=[b, c, d]"])
    (error,) = list_remaining_errors(FixEvaluator(design, map), ())
    other = error._replace(error=error.error._replace(title="etcd: no majority"), sites=3)

    first, second = count_error_needs([error, other])
    assert first == f"The error “{error.error.title}” needs a third site."
    assert second.startswith("The error “etcd: no majority” needs a fix")


def test_a_supervisor_names_its_program_among_several():
    """A step for two applications would repeat its clause."""
    design = parse_design("""
    hosts: [a, b]
    redis: {kv: [a]}
    applications:
      api: {instances: [a], stores: [kv], restart: 5min}
      search: {instances: [b], stores: [kv], restart: 5min}
    """)
    texts = [change.text for change in proposed_changes(design.spec)]
    for name in ("api", "search"):
        assert any(f"restart application instances ({name}) at once" in text for text in texts)
