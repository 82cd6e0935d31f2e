"""The simulator reproduces what each rule warns of, and following the advice prevents it."""

from collections.abc import Mapping
from itertools import chain

import pytest

import sengu
from sengu.experiments.api.configs import check_configs, check_design
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.commands.inject.planning import plan_trials
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.lint import RULES
from sengu.experiments.config_files.base.findings import Breach, Rule
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.experiments.simulation.trials.trial import run_trial
from sengu.experiments.simulation.trials.waits import find_master_hosts
from tests.support.config_advice_cases import (
    ADVICE,
    SITES,
    WATCH,
    A,
    B,
    C,
    design,
    group,
    patroni,
    read,
)
from tests.support.config_rule_cases import CASES, CLUSTER
from tests.support.parameters import one_in
from tests.validation.advice.trials import TRIALS


def findings(files: Mapping[str, str]) -> dict[str, Breach]:
    return {finding.rule.name: finding.breach for finding in check_configs(read(files), SITES)}


def harm_s(fault: str, drafted: sengu.Design, inputs: tuple[str, ...] = ()) -> float:
    """Return the seconds, out of 15 minutes, of downtime, split brain or lost writes.

    A master that rejects writes thus does as much harm as one that loses them.
    """
    _, orders = plan_trials(
        drafted, fault.split("; "), trials=1, until="15min", seed=0, settings=inputs
    )
    trial = run_trial(orders[0])
    lasted = dict(trial.class_seconds())
    writes_per_s = 2 * 50  # of the two applications in a draft
    return lasted.get("down", 0) + lasted.get("split-brain", 0) + trial.writes_lost / writes_per_s


@pytest.mark.parametrize("name", one_in(3, ADVICE))
def test_advice_prevents_the_harm(name: str) -> None:
    """If this fails, following the advice would have no effect, or cause another outage."""
    rule, advice = name.partition(",")[0], ADVICE[name]
    followed = {**advice.files, **advice.write}
    before, after = findings(advice.files), findings(followed)
    assert advice.said in before[rule].instead
    assert rule not in after
    assert after.keys() <= before.keys(), "another finding came"

    bad, good = design(advice.files), design(followed)
    less_s = harm_s(advice.fault, bad, advice.given) - harm_s(advice.fault, good, advice.given)
    assert less_s > advice.least_s, "it changes nothing"
    for fault in (f"down {A} at 60s for 5min", f"down {B} at 60s for 5min", f"isolate {A} at 60s"):
        assert harm_s(fault, good) < harm_s(fault, bad) + 10, f"worse: {fault}"


@pytest.mark.slow
def test_without_a_unit_file_redis_is_back_before_a_failover() -> None:
    """A crash is not harmless: Debian's Redis restarts at once from its last snapshot."""
    drafted = design({"watch": WATCH, "server": "save 900 1"})
    result = sengu.inject(drafted, f"kill redis@{A} at 60s", until="5min").milestones.iloc[0]
    assert result["failover"] == 0
    assert result["lost_before_fault"] > 5000


@pytest.mark.filterwarnings("ignore:Patroni requires")
def test_a_short_lease_fails_on_a_short_silence() -> None:
    """If this fails, ``lease-shorter-than-loop`` would demand a longer outage for no benefit."""
    moved = {}
    for ttl in (20, 30):
        old = design({"db": patroni(f"ttl: {ttl}", "automatic")}, {"patroni": "3.0.2"})
        trials = sengu.inject(old, f"isolate {A} at 60s for 14s", until="2min", trials=8)
        moved[ttl] = sum(trials.milestones["db_final_master"] != "postgresql@db1")
    assert moved[20] > 0
    assert moved[30] == 0


def test_an_unsynced_log_makes_replicas_diverge() -> None:
    """If this fails, ``log-not-synced`` would demand slower writes for no benefit."""
    alone_s = {}
    for synced in (0, 1):
        server = f"[mysqld]\nlog-bin = b\nreport-host = {A}\nsync_binlog = {synced}"
        assert ("log-not-synced" in findings({"server": server})) == (synced == 0)
        _, orders = plan_trials(
            design({"server": server}),
            [f"down {A} at 60s for 20s"],
            trials=1,
            until="10min",
            seed=0,
            settings=[],
        )
        alone_s[synced] = dict(run_trial(orders[0]).class_seconds())["unprotected"]
    assert alone_s[0] > alone_s[1] + 200


def test_a_failover_loses_unacknowledged_writes() -> None:
    """If this fails, ``nobody-acknowledges`` would demand slower commits for no benefit."""
    lost = {}
    for acknowledges in (False, True):
        group = {
            **{"master": "a", "slaves": ["b"], "gtid-mode": True, "io-thread-lag": "200ms"},
            "rpl-semi-sync-master-enabled": True,
            "rpl-semi-sync-slave-enabled": acknowledges,
        }
        drafted = sengu.design(
            {
                "hosts": dict.fromkeys("abcd", "lan"),
                "mysql": {"db": group},
                "mysqlfailover": {"monitor": {"of": "db", "host": "c"}},
                "applications": {"shop": {"instances": ["d"], "stores": ["db"]}},
            }
        )
        results = {entry.rule.name for entry in check_design(drafted)}
        assert ("nobody-acknowledges" in results) != acknowledges
        death = {"trials": 1, "until": "40min", "seed": 0, "settings": []}
        _, orders = plan_trials(drafted, ["down a at 60s"], **death)
        lost[acknowledges] = run_trial(orders[0]).writes_lost
    assert lost[False] > lost[True] == 0


@pytest.mark.slow
def test_an_old_sentinel_may_never_notice() -> None:
    """If this fails, ``sentinel-forgets-to-ping`` would demand an upgrade for no benefit."""
    missed = {}
    for version, trials in (("3.0.6", 60), ("7.0", 15)):
        drafted = design({"watch": WATCH, "server": "appendonly yes"}, {"redis": version})
        results = sengu.inject(drafted, f"down {A} at 60s for 10min", until="80s", trials=trials)
        missed[version] = sum(results.milestones["failover"] == 0)
    assert missed["3.0.6"] > missed["7.0"] == 0


def test_servers_outside_their_group_accept_writes() -> None:
    """If this fails, ``writes-without-a-group`` would demand an option for no benefit."""
    alone = {}
    for value in ("OFF", "ON"):
        files = {"my.cnf": group(super_read_only=value)}
        assert ("writes-without-a-group" in findings(files)) == (value == "OFF")
        killed = [f"kill mysql@{host} at 60s" for host in (A, B, C)]
        _, orders = plan_trials(design(files), killed, trials=1, until="4min")
        alone[value] = len(run_trial(orders[0]).world.service.accepting_masters)
    assert alone == {"OFF": 3, "ON": 0}


def test_a_design_with_a_monitor_needs_gtids() -> None:
    """If this fails, ``monitor-needs-gtids`` would be an error in a file, but not in its design."""
    files = {
        "monitor": f"mysqlfailover --master={A} --slaves={B}",
    }
    rest = "enforce_gtid_consistency\nlog_bin=b\nlog_slave_updates\nmaster_info_repository=TABLE"
    for mode in ("ON", "OFF"):
        drafted = design({**files, "server": f"[mysqld]\ngtid_mode={mode}\n{rest}"})
        assert bool(drafted.spec.mysqlfailover) == (mode == "ON")


ZONE = '"topology.kubernetes.io/zone"'
POD_KINDS = {
    "no-replica-to-spare": (
        CLUSTER.format("instances: 2, postgresql: {synchronous: {number: 1}}"),
        CLUSTER.format("instances: 3, postgresql: {synchronous: {number: 1}}"),
        "down db-2",
    ),
    "failover-delayed": (
        CLUSTER.format("instances: 3, failoverDelay: 300"),
        CLUSTER.format("instances: 3, failoverDelay: 20"),
        "down {host}",
    ),
    "pods-in-one-zone": (
        CLUSTER.format(f"instances: 3, affinity: {{nodeSelector: {{{ZONE}: a}}}}"),
        CLUSTER.format(
            f"instances: 3, affinity: {{topologyKey: {ZONE}, podAntiAffinityType: required}}"
        ),
        "down {site}",
    ),
    "pods-without-sentinel": (
        "replica: {replicaCount: 2}",
        "{replica: {replicaCount: 3}, sentinel: {enabled: true}}",
        "down {host}",
    ),
}
"""By rule: a file that breaks it, one that does not, and a fault, of the master's host or site."""


@pytest.mark.parametrize("rule", POD_KINDS)
def test_advice_on_pods_prevents_the_harm(rule: str) -> None:
    """If this fails, the suggested change to a manifest would have no effect."""
    *texts, fault = POD_KINDS[rule]
    assert [rule in findings({"db.yaml": text}) for text in texts] == [True, False]
    harms_s = []
    for text in texts:  # without --site, which would override the zones
        result = sengu.parse_design(draft_yaml(Deployment(read({"db.yaml": text}))))
        (host,) = find_master_hosts(result.spec)
        affected = fault.format(host=host, site=result.spec.hosts[host].site)
        harms_s.append(harm_s(f"{affected} at 60s for 10min", result))
    assert harms_s[0] - harms_s[1] > 60


ELSEWHERE = {
    *POD_KINDS,
    "single-instance",  # test_manifests.py
    "chart-drops-value",  # test_manifests.py
    "api-server-stops-writes",  # test_manifests.py
    "update-without-switchover",  # test_pod_operations.py
    "lease-shorter-than-loop",
    "time-below-least",
    "log-not-synced",
    "nobody-acknowledges",
    "sentinel-forgets-to-ping",
    "monitor-needs-gtids",
    "writes-without-a-group",
    # test_failover_blockers.py
    *("protected-mode-refuses-peers", "same-sentinel-id", "hostname-not-resolved"),
    "command-renamed",
    *("name-not-published", "no-client-uses-it"),  # test_loose_ends.py
    "servers-differ",  # test_config_drift.py
    "master-name-on-replica",  # test_loose_ends.py
    "replicas-pass-the-check",  # test_drafted_mistakes.py
    "dead-server-passes-the-check",  # test_check_scripts.py
    # test_draft_agreement.py
    *("role-check-only-warns", "replica-deregistered"),
    "promoted-slave-stays-read-only",  # test_design_findings.py
    "old-master-not-fenced",  # test_design_findings.py
    "monitor-on-watched-server",  # test_monitor_placement.py
    "candidates-stop-monitor",  # test_candidates.py
    "monitor-restarts-disarmed",  # test_disarmed_failovers.py
    "relay-log-discarded",  # test_orchestrator.py
    "down-after-too-short",  # test_sentinel_second_failover.py
}
"""Rules with a test of their own above."""

NOT_SIMULATED = {
    "a design has no text that a program could ignore": {"unit-line-ignored"},
    "replicas are read-only": {"replica-accepts-writes"},
    "Sentinels forget the reports of their peers": {"stale-down-reports"},
    "no program stops with another": {"stops-with-dependency"},
    "a program that does not start, or finds no other": {
        "fail-check-with-retry",
        *("refused-line", "number-cut-off", "listens-at-localhost", "master-at-localhost"),
        *("server-at-localhost", "same-name", "same-server-id", "sentinels-disagree"),
        *("master-cannot-log-in", "sentinel-cannot-log-in", "both-have-the-address"),
        *("plugin-has-other-words", "duration-without-unit"),
        *("sentinel-passwords-differ", "loopback-bound-first", "several-servers-bootstrap"),
    },
    "a way that never works, or only to some servers": {
        *("check-misses-patroni", "servers-not-checked", "database-behind-http"),
        *("leader-out-of-reach", "timeout-as-text", "forwarder-misses-consul"),
        "check-sends-no-request",
    },
    "Sentinels know the master, and need no names": {
        *("hostname-may-vanish", "hostname-blocks-failover", "sentinel-monitors-replica"),
        "announced-name-not-resolved",
    },
    "each client asks its own agent, which lists healthy instances": {
        *("single-name-server", "consul-among-other-resolvers"),
        *("local-overrides-forwarder", "template-lists-critical"),
    },
    "each process is reached at its own address": {"wrong-announced-address"},
    "each master has Sentinels of its own": {"masters-share-sentinels"},
    "all nodes of a Redis Cluster have the same options": {"cluster-ignores-priority"},
    "each name is a site of its own": {"site-spelled-twice"},
    "clients of Galera never change the same row": {"several-nodes-written"},
    "replication by position is left out": {"failover-needs-gtids"},
    "full copies are left out": {"copy-stops-the-donor"},
    "each pod has a node of its own": {
        "pods-may-share-a-node",
        "pods-apart-if-possible",
        "pods-on-one-node",
        "no-eviction-allowed",
    },
    "all replicas of a design have one my.cnf": {"replica-is-a-writer"},
    "each replica logs what it applies": {"replica-cannot-be-a-source"},
    "managers and monitors are switched on": {"reconciliation-disabled", "monitor-disabled"},
    "a pod starts in the role that it had": {"pods-start-as-masters"},
    "Connector/J stays with the first host that answers": {
        *("balances-over-replicas", "retries-first-host")
    },
    "HAProxy knows the addresses of its servers": {"name-resolved-once"},
    "a takeover moves the other replicas last": {"takeover-blocks-writes"},
    "poolers are left out": {"single-pooler"},
    "a design begins with no instance fenced": {"instance-fenced"},
    "a group is bootstrapped by people": {"begins-a-second-group"},
    "replication has no errors of that kind": {"errors-skipped"},
    "Patroni takes the shortest session that Consul allows": {"session-too-short-for-consul"},
    "every request takes as long as the others": {"timeout-in-seconds"},
    "Patroni restarts a primary that becomes a replica": {"keeps-connections"},
}
"""What a design takes for right: programs that run, and reach each other."""


def test_the_advice_of_each_rule_is_tried() -> None:
    """If this fails, a rule could be added without a test of its advice."""
    tried = {name.partition(",")[0] for name in ADVICE}
    assert tried | ELSEWHERE | {*chain(*NOT_SIMULATED.values())} == {rule.name for rule in RULES}


LEFT_OUT = {
    *("same-name", "protected-mode-refuses-peers", "same-sentinel-id", "hostname-not-resolved"),
    *("command-renamed", "monitor-needs-gtids"),
}
"""The blocking errors whose case is simulated, by leaving the affected program out."""

NEEDS_STORE = {"monitor-disabled", "both-have-the-address", "no-eviction-allowed"}


@pytest.mark.filterwarnings("ignore:Patroni requires")
@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.name)
def test_every_error_is_simulated_or_reaches_the_verdict(rule: Rule) -> None:
    """If this fails, sengu could say "survives" of a system that it knows cannot fail over."""
    files = dict(CASES[rule.name].bad) if rule.name in CASES else {}
    if rule.level != "error":
        breaches = rule.look(Deployment(read(files), SITES))
        assert all(breach.level != "error" for breach in breaches)
        return

    assert rule.effect is not None
    if rule.effect == "simulated":
        assert rule.name not in chain(*NOT_SIMULATED.values())  # so a trial shows its harm
        return

    if rule.name in NEEDS_STORE:
        files["watch"] = WATCH
    if rule.name in CASES:
        drafted = design(files).spec
    else:
        drafted = design(TRIALS[rule.name].files, TRIALS[rule.name].versions).spec
    verdict = design_verdict(drafted, [], [])
    is_reported = rule.name in {error.rule for error in verdict.errors}
    assert is_reported == (rule.effect == "blocks failover" and rule.name not in LEFT_OUT)

    if rule.name in LEFT_OUT:
        assert CASES[rule.name].values in " ".join(drafted.provenance.guessed)
    if is_reported:
        lead, _, _ = verdict.text.partition(" fixed: ")
        assert rule.title in lead
        assert "survives" not in lead
        assert not verdict.is_sound
