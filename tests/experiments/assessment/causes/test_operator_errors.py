"""Options and placements that an operator can get wrong: each is exposed, and a fix reverts it."""

import pytest

from sengu.experiments.api.designs import Design, Profile, parse_design
from sengu.experiments.assessment.candidates.changes import candidate_fixes
from sengu.experiments.assessment.causes.verification import verify_cause
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.assessment.verdict.verdict import design_verdict
from sengu.experiments.config_files.assembly.instructions import list_steps
from sengu.experiments.config_files.base.instructions import format_steps
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import (
    HOST_CRASHES,
    modes_of,
    rank_weaknesses,
    survey,
)

pytestmark = pytest.mark.usefixtures("few_trials")

EVIDENCE = Profile.of("evidence-2026").spec
TIMEOUTS = "connect-timeout: 3s, read-timeout: 10s"


def design_with(blocks: str, use: str, *settings: str) -> Design:
    hosts = "hosts: {a: east, b: west, c: north, w1: west, w2: north}"
    clients = f"applications: {{web: {{instances: [w1, w2], stores: {{db: {{{use}}}}}}}}}"
    return Design.of(parse_design(f"{hosts}\n{blocks}\n{clients}"), settings)


def cluster(shards: str, *settings: str) -> Design:
    block = f"redis-cluster: {{db: {{shards: {shards}, cluster-node-timeout: 5s}}}}"
    return design_with(block, f"resolver: cluster, {TIMEOUTS}", *settings)


PATRONI = """
postgresql: {db: [a, b, c]}
patroni: {db: {synchronous-mode: yes, postgresql: {use-pg-rewind: yes}}}
etcd: [a, b, c]
"""
VIP = design_with(f"{PATRONI}vip-manager: {{vip: [a, b, c]}}", f"resolver: vip-manager, {TIMEOUTS}")
GALERA = design_with("galera: {db: [a, b, c]}", f"resolver: hosts, {TIMEOUTS}")
WEIGHTED = Design.of(GALERA, ["galera.db.weights={a: 3}"])
CROWDED = cluster("[[a, b], [a, c], [b, c]]")
ORCHESTRATOR = design_with(
    """
mysql:
  db:
    {version: "8.0", source: a, replicas: [b, c], gtid-mode: yes, read-only: yes,
     replica-net-timeout: 4s, rpl-semi-sync-master-enabled: source,
     rpl-semi-sync-slave-enabled: yes, rpl-semi-sync-master-timeout: infinite}
orchestrator: {db: {hosts: [a, b, c], recover-non-writeable-master: yes}}
proxysql: {db: [w1, w2]}
""",
    f"resolver: proxysql, {TIMEOUTS}",
)
NO_RECOVERY = Design.of(ORCHESTRATOR, ["orchestrator.db.recover-master-cluster-filters=no"])


def find_fixes(design: Design, words: str) -> list[ProposedChange]:
    return [fix for fix in candidate_fixes(design.spec, ["outage"]) if words in fix.text]


@pytest.mark.parametrize(
    ("design", "words", "line"),
    [
        (WEIGHTED, "pc.weight to 1 on a", 'wsrep_provider_options = "pc.weight=1"'),
        (CROWDED, "[a, b], [c, a], [b, c]", "shard 2 has its master on c"),
        (
            cluster("[[a, a], [b, b], [c, c]]"),
            "[a, b], [b, c], [c, a]",
            "shard 1 has its master on a and replicas on b",
        ),
        (
            cluster("[[a], [b], [c]]"),
            "[a, b], [b, c], [c, a]",
            "shard 1 has its master on a and replicas on b",
        ),
        (
            Design.of(VIP, ["vip-manager.vip.dcs-endpoints=[a]"]),
            "all etcd",
            "every etcd member in dcs-endpoints",
        ),
        (
            Design.of(ORCHESTRATOR, ["orchestrator.db.promotion-rules={b: must_not, c: must_not}"]),
            "neutral on b and c",
            "--promotion-rule neutral",
        ),
        (Design.of(ORCHESTRATOR, ["orchestrator.db.hosts=[a]"]), "Move", "same configuration"),
    ],
    ids=["weight", "masters", "replicas", "no replicas", "endpoint", "must_not", "one manager"],
)
def test_a_fix_reverts_the_error(design: Design, words: str, line: str) -> None:
    """If this fails, the loss of one host stops the service, and no fix is offered for it."""
    (fix,) = find_fixes(design, words)
    fixed = Design.of(design, fix.settings)
    (before,), (after,) = (survey(each, "down a") for each in (design, fixed))
    assert after.down_worst_s < 60 < before.down_worst_s
    assert line in "\n".join(format_steps(list_steps(design.spec, fixed.spec)))


def test_a_spread_cluster_is_left_alone_but_offered_persistence() -> None:
    """If this fails, a cluster is rearranged for nothing, or keeps restarting without data."""
    design = cluster("[[a, b], [b, c], [c, a]]", "redis-cluster.db.appendonly=no")
    assert not find_fixes(design, "Spread")
    assert find_fixes(design, "appendonly")[0].settings == ("redis-cluster.db.appendonly=yes",)


def test_a_single_etcd_gets_members_at_other_sites() -> None:
    """If this fails, failsafe mode hides a single point of failure, or two members share a site."""
    design = design_with(PATRONI, "resolver: hosts", "etcd.members=[a]")
    assert not find_fixes(design, "failsafe_mode")
    assert find_fixes(design, "Add etcd")[0].settings == ("etcd.members=[a, w1, w2]",)


def test_orchestrator_never_fences_its_own_host() -> None:
    """If this fails, the advised hook powers off the leader that runs it, for an hour's outage."""
    (fence,) = find_fixes(ORCHESTRATOR, "Fence")
    assert fence.settings[-1] == "orchestrator.db.hosts=[w1, w2, new-host1]"


def test_fencing_is_the_companion_of_automatic_failover() -> None:
    """If this fails, failover is advised against, since a master that resumes misleads ProxySQL."""
    evaluator = FixEvaluator(NO_RECOVERY, map, survey(NO_RECOVERY, "down a"))
    (recovery,) = find_fixes(NO_RECOVERY, "Enable automatic failover")
    (fence,) = find_fixes(Design.of(NO_RECOVERY, recovery.settings), "Fence")
    (hang,) = modes_of(NO_RECOVERY, "hang a")

    assert evaluator.trials.replay_one(Scenario(recovery.settings), hang).down_worst_s > 60
    both = Scenario((*recovery.settings, *fence.settings))
    assert evaluator.trials.replay_one(both, hang).down_worst_s < 60


@pytest.mark.parametrize(
    ("design", "words"),
    [
        (WEIGHTED, "pc.weight leaves the other Galera nodes 2 of 5 votes"),
        (CROWDED, "no replica reaches more than 1 of the 3 masters"),
        (cluster("[[a, a], [b, b], [c, c]]"), "the shard has no replica on another host"),
    ],
    ids=["weight", "masters", "replicas"],
)
def test_a_partition_is_blamed_on_the_missing_votes(design: Design, words: str) -> None:
    """If this fails, a cause names the broken link, but not why no failover ends the outage."""
    (outcome,) = survey(design, "isolate a")
    assert words in build_finding(outcome, design.spec, "outage").cause


def test_a_safeguard_is_not_blamed_for_a_lost_majority() -> None:
    """If this fails, a reader may turn off super_read_only, and write outside the group."""
    block = "group-replication: {db: {members: [a, b], super-read-only: yes, restart: 1s}}"
    design = design_with(f"{block}\nmysql-router: {{db: [w1, w2]}}", "resolver: router")
    outcomes = survey(design, "kill mysql@a")
    evaluator = FixEvaluator(design, map, outcomes, profile=HOST_CRASHES)
    cause = verify_cause(build_finding(outcomes[0], design.spec, "outage"), evaluator).cause
    assert cause == "the group has lost its majority, and does not regain it by itself."


def test_a_rated_flaw_precedes_a_generic_weakness() -> None:
    """If this fails, the verdict leads with a fault that any design has, and that has no rate."""
    design = design_with(PATRONI, "resolver: hosts, client: psycopg")
    outcomes = survey(design, "down a", "logins postgresql@a")
    findings = rank_weaknesses(design.spec, EVIDENCE, outcomes)
    worst = design_verdict(design.spec, outcomes, findings).worst_flaw
    assert worst is not None and not worst.is_lasting
    assert (worst.harm, worst.when) == ("outage", "When the primary's host (a) dies")


@pytest.mark.parametrize(
    ("design", "setting", "words"),
    [
        (
            Design.of(VIP, ["etcd.members=[a, w1, w2]"]),
            "vip-manager.vip.dcs-endpoints=[w1]",
            "all members of etcd in dcs-endpoints",
        ),
        (GALERA, "galera.db.begins-alone=[a]", "wsrep_cluster_address = gcomm://a,b,c"),
    ],
    ids=["endpoint", "bootstrap"],
)
def test_a_design_that_breaks_a_rule_is_not_sound(design: Design, setting: str, words: str) -> None:
    """If this fails, a flaw that takes two faults to show is called inherent."""
    assert "is sound" in design_verdict(design.spec, [], []).text
    verdict = design_verdict(Design.of(design, [setting]).spec, [], []).text
    assert "sound" not in verdict
    assert verdict.endswith(f"Fix (not simulated): {words}.")


def test_a_short_wait_after_a_rare_partition_is_no_flaw() -> None:
    """If this fails, a sound design loses its verdict to a wait that occurs once in centuries."""
    design = design_with(
        PATRONI,
        f"resolver: hosts, {TIMEOUTS}",
        "applications.web.instances=[w2]",
        "patroni.db.ttl=70s",
    )
    outcomes = survey(design, "cut east-west", "down a")
    assert all(60 < outcome.down_worst_s < 120 for outcome in outcomes)
    findings = [rank_weaknesses(design.spec, EVIDENCE, [outcome])[0] for outcome in outcomes]
    assert [bool(each.inherent) for each in findings] == [each.is_rare for each in findings]
    assert {each.is_rare for each in findings} == {True, False}


@pytest.mark.parametrize("fault", ["down b", "isolate b"])
def test_the_shard_that_has_failed_is_blamed(fault: str) -> None:
    """If this fails, a cause names a healthy shard that only waits for full coverage."""
    (outcome,) = survey(cluster("[[a], [b], [c]]"), fault)
    assert outcome.cause_of("outage") == "db-2 has no replica"


def test_a_normal_failover_is_not_called_the_worst_flaw() -> None:
    """If this fails, the verdict names a wait that the corrected design has too."""
    design = design_with(
        "group-replication: {db: [a, b, c]}\nmysql-router: {db: [w1, w2]}", "resolver: router"
    )
    outcomes = survey(design, "kill mysql@a", "stop-all db", "cut east-west")
    findings = rank_weaknesses(design.spec, EVIDENCE, outcomes)
    worst = design_verdict(design.spec, outcomes, findings).worst_flaw
    assert worst is not None and worst.is_lasting and worst.harm == "split brain"


@pytest.mark.parametrize("enabled", ["yes", "no"])
def test_semi_sync_warns_that_the_replicas_need_it_first(enabled: str) -> None:
    """If this fails, applying a fix could block all writes, or keep a server from starting."""
    keys = ("rpl-semi-sync-master-enabled", "rpl-semi-sync-slave-enabled")
    settings = (f"mysql.db.{key}={enabled}" for key in keys)
    before = Design.of(ORCHESTRATOR, [*settings, "mysql.db.rpl-semi-sync-master-timeout=10s"])
    text = "\n".join(format_steps(list_steps(before.spec, ORCHESTRATOR.spec)))
    assert ("plugin_load_add = semisync_master.so" in text) == (enabled == "no")
    assert "# warning: unless the replicas get semi-sync first, commits wait for ever" in text
    assert "mysql -e" not in text


def test_a_hang_that_ends_by_itself_is_no_flaw() -> None:
    """If this fails, a design with a watchdog is blamed for the time that it takes."""
    settings = "patroni.db.ttl=40s", "patroni.db.watchdog={mode: required, device: yes}"
    design = design_with(PATRONI, f"resolver: hosts, {TIMEOUTS}", *settings)
    (outcome,) = survey(design, "hang postgresql@a")
    assert 60 < outcome.down_worst_s < 120
    assert rank_weaknesses(design.spec, EVIDENCE, [outcome])[0].inherent
