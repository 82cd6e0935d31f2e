"""Causes, verdicts and objections that once misled, each on the smallest design that shows it."""

import pytest

import sengu
from sengu.experiments.advice.search.recipe import build_recipe
from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.assessment.causes.attribution import find_responsible_options
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.findings.harm_rules import harms_of
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.commands.faults.search.goals import GOALS
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import format_steps
from sengu.experiments.outcomes.failure_modes import STOP_ALL
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import (
    outcome_rows,
    rank_weaknesses,
    survey,
)
from tests.support.standard_fixes import examine, find_fix

pytestmark = pytest.mark.usefixtures("few_trials")

PROXIED = """
hosts: [a, b, c, x, y]
%s
haproxy: {lb: {hosts: [x, y], listen: {db: {of: db, check: %s, on-marked-down: shutdown-sessions}}}}
applications: {shop: [x, y]}
"""
GALERA = parse_design("""
hosts: {g1: east, g2: west, app1: east, app2: west}
galera: {orders: [g1, g2]}
haproxy:
  lb:
    hosts: [app1, app2]
    listen: {orders: {of: orders, check: httpchk, on-marked-down: shutdown-sessions}}
applications: {shop: [app1, app2]}
""")
ORCHESTRATOR = parse_design("""
hosts: [db1, db2, db3, app]
mysql: {db: [db1, db2, db3]}
orchestrator: {db: {hosts: [app], recover-master-cluster-filters: no}}
proxysql: {db: [app]}
applications: {shop: [app]}
""")
MONITORED = parse_design("""
hosts: [db1, db2, mon]
mysql: {db: [db1, db2]}
mysqlfailover: {monitor: {host: mon}}
applications: {shop: [mon]}
""")
SYNCHRONOUS = parse_design("""
hosts: {pg1: a, pg2: b, pg3: c, app: a}
postgresql: {db: [pg1, pg2, pg3]}
patroni: {db: {synchronous-mode: yes, version: "3.0", postgresql: {use-pg-rewind: yes}}}
etcd: [pg1, pg2, pg3]
applications: {web: {instances: [app], stores: [db]}}
""")


@pytest.mark.parametrize(
    ("store", "check", "fault", "line"),
    [
        (
            "redis: {db: [a, b, c]}\nsentinel: {db: [a, b, c]}",
            "redis-check",
            "restart redis@a",
            "string role:master",
        ),
        (
            "postgresql: {db: [a, b, c]}\npatroni: {db: {postgresql: {use-pg-rewind: yes}}}",
            "pgsql-check",
            "down a",
            "GET /primary",
        ),
    ],
    ids=["redis", "patroni"],
)
def test_a_check_that_replicas_pass_is_the_cause_and_the_fix(store, check, fault, line):
    """The failover manager would be blamed for clients that HAProxy sends to replicas."""
    finding, evaluator = examine(parse_design(PROXIED % (store, check)), fault)
    assert finding.cause.startswith("HAProxy's check also passes on servers that reject writes")
    assert f"check: {check}" in finding.cause
    fix = find_fix(finding, evaluator, "haproxy.lb.listen.db.check")
    assert line in "\n".join(format_steps(evaluator.variants.list_steps(fix)))


def test_galera_has_no_master():
    """A Galera cluster would be explained by a master that it does not have."""
    design = Design.of(GALERA, ["hosts.g3=north", "galera.orders=[g1, g2, g3]"])
    outcomes = survey(design, "partition east", "down g1", "kill mysql@g2")
    findings = rank_weaknesses(design.spec, Profile.of("evidence-2026").spec, outcomes)
    (finding,) = (finding for finding in findings if finding.is_client_partition)
    causes = [outcome.reason_of(harm).text for outcome in outcomes for harm in harms_of(outcome)]
    assert len(causes) == 3
    for text in (finding.inherent, *causes):
        assert text
        assert "master" not in text
        assert "replaced" not in text


def test_a_replaced_master_is_not_blamed():
    """An outage after a failover would be explained by a master that "is not replaced"."""
    settings = ["postgresql.db=[pg1, pg2]", "patroni.db.synchronous-mode-strict=yes"]
    design = Design.of(SYNCHRONOUS, [*settings, "patroni.db.version=4.1.5"])
    for outcome in survey(design, "disk-full postgresql@pg1", "disk-full postgresql@pg2"):
        cause = outcome.reason_of("outage").text
        assert "waits for a synchronous standby" in cause
        assert "not replaced" not in cause


@pytest.mark.parametrize(
    ("store", "fault", "words"),
    [
        (
            "postgresql: {db: [a, b]}\netcd: [a, b]\n"
            "patroni: {db: {synchronous-mode: yes, postgresql: {use-pg-rewind: yes}}}",
            "down b",
            "a majority",
        ),
        (
            "redis-cluster: {db: {shards: [[a, b], [a, c], [b, c]]}}",
            "isolate a",
            "replies with CLUSTERDOWN while it lacks a shard or a majority of the masters",
        ),
        ("galera: {db: {members: [a, b, c], weights: {a: 3}}}", "down a", "2 of 5 votes"),
    ],
    ids=["etcd", "cluster", "weights"],
)
def test_a_lost_quorum_is_the_cause(store, fault, words):
    """A missing replica, replication or the number of nodes would be blamed instead."""
    design = parse_design(f"hosts: [a, b, c, x]\n{store}\napplications: {{shop: [x]}}")
    assert words in survey(design, fault)[0].reason_of("outage").text


def test_a_cause_with_its_hints_extends_the_plain_one():
    """A table and a finding would give different causes for one fault."""
    (outcome,) = survey(MONITORED, "down db1")
    assert outcome.cause_of("outage", hints=True) == outcome.trials[0].reasons["outage"].text
    assert outcome.trials[0].reasons["outage"].text.startswith(outcome.cause_of("outage"))


def test_a_stopped_cluster_needs_a_bootstrap():
    """An operator would be told to start servers that have already been started."""
    design = Design.of(GALERA, ["hosts.g3=north", "galera.orders=[g1, g2, g3]"])
    outcomes = survey(design, f"{STOP_ALL} orders")
    (finding,) = rank_weaknesses(design.spec, Profile.of("evidence-2026").spec, outcomes)
    assert "an operator must bootstrap the cluster" in finding.inherent


def test_nodes_that_ignore_the_quorum_need_no_majority(tmp_path):
    """An error would deny the failover that the verdict below it reports."""
    path = tmp_path / "design.yaml"
    for option, is_qualified in (("no", False), ("yes", True)):
        path.write_text(
            GALERA.text.replace("[g1, g2]", f"{{members: [g1, g2], pc-ignore-sb: {option}}}")
        )
        assert ("no longer ignored" in " ".join(str(sengu.check(path)).split())) == is_qualified


def test_a_fatal_site_with_one_host_is_named():
    """The verdict would imply that the other of two sites may be lost."""
    design = Design.of(GALERA, ["hosts.app2=east"])
    outcomes = survey(design, "down east", "down g1", "down g2")
    verdict = design_verdict(design.spec, outcomes, [])
    assert verdict.fatal.sites == ["east", "west"]
    rows = outcome_rows(design, verdict)
    assert rows["site east is lost"] == "down"
    assert [text for label, text in rows.items() if "g2" in label] == ["down"]


@pytest.mark.slow
def test_two_sites_get_an_arbitrator():
    """A third node at one of two sites would be advised, which leaves half of the users down."""
    assert find_fix(*examine(GALERA, "cut east-west"), "Add garbd")


def test_a_spare_host_gets_an_arbitrator():
    """A whole Galera node would be advised on a monitoring host."""
    design = Design.of(GALERA, ["hosts.mon=north"])
    assert find_fix(*examine(design, "down g1"), "garbd").text == "Add garbd, an arbitrator, on mon"


def test_a_search_claims_no_outage_beyond_its_trial():
    """An outage that a DNS TTL ends after 12 minutes would be called endless."""
    assert GOALS["outage"].amount_text(600) == "still down 10 min after the repair"


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        (["version=1.6.5"], "1.6.5 ignores the hook's exit code: if fencing fails, it still"),
        (["version=1.6.5", "fencing.on-failure=abort"], "the hook kills the tool"),
        (["version=1.6.2"], "without --script-threshold, the tool ignores the hook's exit code"),
    ],
)
def test_fencing_says_that_mysqlfailover_ignores_its_failure(settings, words):
    """An operator would trust a failed hook to stop the promotion."""
    before = Design.of(MONITORED, [f"mysqlfailover.monitor.{settings[0]}"])
    settings = [*settings, "exec-before=power-off-old-master"]
    after = Design.of(before, [f"mysqlfailover.monitor.{each}" for each in settings])
    assert any(words in step.text for step in list_steps(before.spec, after.spec))


def test_a_failover_that_needs_fencing_is_advised_with_it():
    """A lesser change would be advised, because the failover alone can cause a split brain."""
    keys = build_recipe(FixEvaluator(ORCHESTRATOR, map)).settings
    assert "orchestrator.db.recover-master-cluster-filters=yes" in keys
    assert "orchestrator.db.pre-failover-processes=power-off-old-master" in keys


@pytest.mark.parametrize(("is_valid_alone", "blamed"), [(True, ["quorum"]), (False, [])])
def test_an_option_that_cannot_change_alone_is_not_blamed(is_valid_alone, blamed):
    """The quorum of a lone Sentinel would be named as a cause, although no other one is valid."""
    blocks = "redis: {db: [a, b]}, sentinel: {db: {processes: {s1: a}, quorum: 1}}"
    design = parse_design(f"{{hosts: [a, b], {blocks}, applications: {{web: [a]}}}}").spec
    added, quorum = "sentinel.db.processes.s2=b", "sentinel.db.quorum=2"
    harms = {(): 100.0, (added, quorum): 0.0, (added,): 100.0}
    harms[quorum,] = 50.0 if is_valid_alone else None
    changes = [ProposedChange("Add a Sentinel", (added, quorum))]
    options = find_responsible_options(design, changes, 100.0, harms.get, overridden=False)
    assert [option.key for option in options] == blamed
