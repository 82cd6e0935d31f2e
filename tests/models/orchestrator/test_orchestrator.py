"""Orchestrator: when it promotes and which replica."""

import json
from typing import Any

import pytest

import sengu
from sengu.experiments.api.configs import check_design
from sengu.experiments.commands.tune.timeouts import list_timeouts
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.assembly.reading import parse_configs
from sengu.experiments.config_files.inputs.drafts.build import draft_yaml
from sengu.sim.clock import from_seconds
from tests.support.orchestrator_trials import (
    DEAD,
    ORCHESTRATOR,
    SHORT,
    down_s,
    run_faults,
    writers,
)
from tests.support.prompt_operator import AT_ONCE


def test_silent_source_is_replaced_after_the_replica_timeout() -> None:
    """If this fails, the most important timeout would appear to have no effect."""
    quick, usual = run_faults(DEAD), run_faults(DEAD, "mysql.db.replica-net-timeout=60s")
    assert writers(quick) == writers(usual) == "b"
    assert 4 < down_s(quick) < 15
    assert 60 < down_s(usual) < 70


@pytest.mark.parametrize("fault", ["cut a-y at 10s for 1h", "cut a-b at 10s; cut a-c at 10s"])
def test_failover_needs_both_orchestrator_and_replicas_to_lose_the_source(fault: str) -> None:
    """One broken link causes no failover, unlike with a monitor that consults no replicas."""
    trial = run_faults(fault)
    assert (writers(trial), down_s(trial)) == ("a", 0)


def test_isolated_source_is_not_fenced() -> None:
    """If this fails, Orchestrator would look as safe as Group Replication."""
    assert writers(run_faults("isolate a at 10s for 60s")) == "ab"


@pytest.mark.parametrize(("read_only", "writing"), [("yes", "b"), ("replicas", "ab")])
def test_old_source_restarts_with_its_configured_read_only(read_only: str, writing: str) -> None:
    """If this fails, the most common split brain behind ProxySQL would be missed."""
    trial = run_faults("down a at 10s for 30s", f"mysql.db.read-only={read_only}", lasts_s=1200)
    assert writers(trial) == writing
    assert (trial.writes_lost > 100) == (writing == "ab")


def test_second_failover_waits_for_an_hour_or_an_operator() -> None:
    """If this fails, two failures in quick succession would cost no more than two separate ones."""
    twice = f"{DEAD}; down b at 60s for 1h"
    assert writers(run_faults(twice, lasts_s=600)) == ""
    assert writers(run_faults(twice, f"{ORCHESTRATOR}.recovery-period-block-seconds=30")) == "c"
    assert writers(run_faults(twice, lasts_s=600, people=AT_ONCE)) == "c"


@pytest.mark.parametrize(
    "faults",
    [
        f"{DEAD}; restart mysql@b at 60s after 1s",
        # Orchestrator is cut off while the source restarts, so it only finds it read-only.
        "isolate y at 5s for 55s; restart mysql@a at 10s after 1s; down a at 150s for 1h",
    ],
)
def test_making_a_source_writable_counts_as_a_recovery(faults: str) -> None:
    """RecoverNonWriteableMaster blocks failovers for an hour."""
    settings = (f"{ORCHESTRATOR}.recover-non-writeable-master=yes", "mysql.db.read-only=yes")
    assert writers(run_faults(faults, *settings, lasts_s=600)) == ""
    assert writers(
        run_faults(
            faults, *settings, f"{ORCHESTRATOR}.recovery-period-block-seconds=30", lasts_s=600
        )
    )
    assert writers(run_faults(faults, *settings, lasts_s=600, people=AT_ONCE))


@pytest.mark.parametrize(("raft", "promoted"), [("yes", ""), ("no", "b")])
def test_an_unfinished_failover_blocks_the_next_raft_leader(raft: str, promoted: str) -> None:
    """The loss of the leader during a failover costs an hour, not seconds."""
    settings = ("hosts=[y, b, c]", f"raft-enabled={raft}", "pre-failover-processes=30s")
    trial = run_faults(
        f"{DEAD}; down y at 35s for 1h", *(f"{ORCHESTRATOR}.{x}" for x in settings), lasts_s=600
    )
    assert writers(trial) == promoted


@pytest.mark.parametrize(
    ("setting", "promoted"),
    [
        ("promotion-rules={c: prefer}", "c"),
        ("promotion-rules={b: prefer_not}", "c"),
        ("promotion-rules={b: must_not}", "c"),
        ("promotion-rules={b: must_not, c: must_not}", ""),
        ("recover-master-cluster-filters=no", ""),
        ("apply-mysql-promotion-after-master-failover=no", ""),
    ],
)
def test_promotion_rules_choose_the_replica(setting: str, promoted: str) -> None:
    """If this fails, the wrong server would become the source."""
    trial = run_faults(DEAD, f"{ORCHESTRATOR}.{setting}")
    assert writers(trial) == promoted
    assert trial.writes_lost < 1
    if promoted:
        store = trial.world.stores["db"]
        assert len([*store.in_sync_replicas(store.writable_masters[0])]) == 1


def test_cross_site_failover_can_be_forbidden() -> None:
    """A design that forbids a cross-site failover does not survive the loss of a site."""
    near = f"{ORCHESTRATOR}.prevent-cross-data-center-master-failover=yes"
    assert writers(run_faults("down east at 10s for 1h")) == "c"
    assert writers(run_faults("down east at 10s for 1h", near)) == ""
    assert writers(run_faults(DEAD, near, f"{ORCHESTRATOR}.promotion-rules={{c: prefer}}")) == "b"


@pytest.mark.parametrize(
    ("option", "promoted", "loses"), [("", "b", True), ("delay", "b", False), ("fail", "", False)]
)
def test_a_relay_log_that_is_not_applied(option: str, promoted: str, loses: bool) -> None:
    """If this fails, semi-synchronous replication would look safe on its own."""
    semi_sync = [f"mysql.db.rpl-semi-sync-{side}-enabled=yes" for side in ("source", "replica")]
    options = [f"{ORCHESTRATOR}.{option}-master-promotion-if-sql-thread-not-up-to-date=yes"] * bool(
        option
    )
    trial = run_faults(DEAD, "mysql.db.sql-thread-lag=60s", *semi_sync, *options)
    assert (writers(trial), trial.writes_lost > 100) == (promoted, loses)


@pytest.mark.parametrize(
    ("settings", "promoted"),
    [
        (["hosts=[a, b, c]"], "b"),
        (["hosts=[a, b]"], ""),
        (["hosts=[a, b]", "raft-enabled=no"], "b"),
    ],
)
def test_its_leader_needs_a_majority(settings: list[str], promoted: str) -> None:
    """If this fails, two Orchestrators would look as good as three."""
    assert (
        writers(run_faults(DEAD, *(f"{ORCHESTRATOR}.{setting}" for setting in settings)))
        == promoted
    )


def test_delay_and_fail_options_are_mutually_exclusive() -> None:
    """If this fails, a configuration that Orchestrator rejects at startup would be simulated."""
    option = "master-promotion-if-sql-thread-not-up-to-date=yes"
    with pytest.raises(sengu.SpecError, match="does not start with both"):
        run_faults(DEAD, f"{ORCHESTRATOR}.delay-{option}", f"{ORCHESTRATOR}.fail-{option}")


def test_a_takeover_loses_nothing_and_turns_the_source_into_a_replica() -> None:
    """If this fails, planned work would look like a failure."""
    trial = run_faults("switchover db at 10s", "mysql.db.io-thread-lag=1s")
    store = trial.world.stores["db"]
    assert (writers(trial), round(trial.writes_lost)) == ("b", 0)
    assert len([*store.in_sync_replicas(store.writable_masters[0])]) == 2
    assert down_s(trial) < 5


@pytest.mark.parametrize(("fences", "replicas"), [("yes", 1), ("no", 2)])
def test_a_takeover_runs_the_fencing_hook(fences: str, replicas: int) -> None:
    """If this fails, a script that powers off the healthy source would look harmless."""
    hook = ("pre-failover-processes=power-off-old-master", f"fences-takeovers={fences}")
    trial = run_faults("switchover db at 10s", *(f"{ORCHESTRATOR}.{option}" for option in hook))
    store = trial.world.stores["db"]
    assert writers(trial) == "b"
    assert len([*store.in_sync_replicas(store.writable_masters[0])]) == replicas
    assert (down_s(trial) > 7) == (fences == "yes")


def test_a_takeover_is_undone_if_its_hook_fails() -> None:
    """If this fails, the source would stay read-only, though Orchestrator makes it writable."""
    hook = ("pre-failover-processes=power-off-old-master", "fencing.p-failure=1")
    trial = run_faults("switchover db at 10s", *(f"{ORCHESTRATOR}.{option}" for option in hook))
    assert writers(trial) == "a"


@pytest.mark.parametrize(("count", "stops"), [(1, False), (2, True)])
def test_commit_waits_for_the_configured_number_of_replicas(count: int, stops: bool) -> None:
    """If this fails, waiting for both of two replicas would appear to cost nothing."""
    semi_sync = [f"mysql.db.rpl-semi-sync-{side}-enabled=yes" for side in ("source", "replica")]
    wait_count = f"mysql.db.rpl-semi-sync-source-wait-for-replica-count={count}"
    assert (9 < down_s(run_faults("down c at 10s", *semi_sync, wait_count)) < 12) == stops
    at_once = "mysql.db.rpl-semi-sync-source-wait-no-replica=no"
    assert down_s(run_faults("kill mysql@c at 10s", *semi_sync, wait_count, at_once)) < 1.5


@pytest.mark.parametrize(("version", "replicas"), [("8.0", 2), ("8.4", 1)])
def test_a_replica_of_8_4_gives_up_after_ten_attempts(version: str, replicas: int) -> None:
    """After a long partition, replication does not resume without an operator."""
    trial = run_faults("cut a-c at 10s for 20min", f"mysql.db.version='{version}'", lasts_s=1500)
    store = trial.world.stores["db"]
    assert len([*store.in_sync_replicas(store.first_master)]) == replicas


def test_tune_includes_the_replica_timeout() -> None:
    """If this fails, only the poll interval would be tuned, which has little effect."""
    current = {timeout.key: timeout.today for timeout in list_timeouts(sengu.design(SHORT).spec)}
    assert current == {
        "instance-poll-seconds": "5s",
        "slave-net-timeout": "4s",
        "monitor-read-only-interval": "1s",
    }


def draft_design(versions: dict[str, str] | None = None, **own: Any) -> str:
    files = {
        f"db{number}.cnf": f"[mysqld]\nreport_host = db{number}\nserver_id = {number}\n{more}"
        for number, more in enumerate(("read_only", "", "super_read_only = ON"), 1)
    }
    if own:
        files["orchestrator.conf.json"] = json.dumps(own, indent=2)
    configs = [*parse_configs(text, name) for name, text in files.items()]
    return draft_yaml(Deployment(configs, versions=versions or {}))


def test_its_file_becomes_a_design() -> None:
    """If this fails, the file's restrictions and omissions would be ignored in the simulation."""
    text = draft_design(
        MySQLTopologyPassword="s3cret",
        RaftEnabled=True,
        RaftNodes=["db1:10008", "db2", "orc"],
        PromotionIgnoreHostnameFilters=["^db3"],
        RecoveryPeriodBlockSeconds=0,
        RecoveryPeriodBlockMinutes=5,
        PreFailoverProcesses=["echo 'will recover' >> /tmp/log"],
        PostFailoverProcesses=["/usr/local/bin/move-address"],
    )
    design = sengu.parse_design(text).spec
    servers, spec = design.mysql["mysql"], design.orchestrator["mysql"]
    assert (servers.master, servers.read_only) == ("db2", "replicas")
    assert (spec.hosts, spec.promotion_rules) == (("db1", "db2", "orc"), {"db3": "must_not"})
    assert not spec.recover_master_cluster_filters
    assert spec.recovery_period_block_seconds == from_seconds(300)
    assert "postfailoverprocesses" in text
    assert "prefailoverprocesses" not in text
    assert "s3cret" not in text


@pytest.mark.parametrize(
    ("runs", "version"), [("5.7.44", "5.7"), ("8.0.36", "8.0"), ("9.1", "8.4")]
)
def test_manual_promotion_uses_the_syntax_of_the_version(runs: str, version: str) -> None:
    """If this fails, a runbook for MySQL 8.4 would use statements that it does not support."""
    design = sengu.parse_design(draft_design({"mysql": runs})).spec
    assert design.mysql["mysql"].version == version
    assert design.operator is not None
    assert design.operator.promote_by_hand == ("mysql",)


@pytest.mark.parametrize(("where", "writing"), [("yes", ""), ("source", "b")])
def test_semi_sync_without_a_timeout_must_be_off_on_replicas(where: str, writing: str) -> None:
    """If this fails, Orchestrator would promote a replica that cannot stop its SQL thread."""
    options = f"source-enabled={where}", "replica-enabled=yes", "source-timeout=infinite"
    settings = (f"mysql.db.rpl-semi-sync-{option}" for option in options)
    assert writers(run_faults(DEAD, *settings, lasts_s=1200)) == writing


def test_the_old_source_is_demoted_while_the_hooks_run() -> None:
    """If this fails, a slow hook would prolong the split brain with a source that has resumed."""
    hook = (
        f"{ORCHESTRATOR}.pre-failover-processes=30s",
        f"{ORCHESTRATOR}.post-failover-processes=power-off-old-master",
        f"{ORCHESTRATOR}.fencing={{power-control: out-of-band, power-off-time: 90s}}",
    )
    trial = run_faults("hang mysql@a at 10s for 30s", *hook, lasts_s=80)
    assert trial.world.processes["mysql@a"].running
    assert writers(trial) == "b"


@pytest.mark.parametrize("guard", ["", "delay", "fail"])
def test_check_warns_if_acknowledged_writes_would_be_discarded(guard: str) -> None:
    """The rule must fire exactly where a lagging replica loses semi-synchronous writes."""
    settings = [
        *("mysql.db.rpl-semi-sync-master-enabled=master", "mysql.db.sql-thread-lag=60s"),
        "mysql.db.rpl-semi-sync-slave-enabled=yes",
    ]
    if guard:
        settings.append(f"{ORCHESTRATOR}.{guard}-master-promotion-if-sql-thread-not-up-to-date=yes")
    rules = {finding.rule.name for finding in check_design(sengu.Design.of(SHORT, settings))}
    lost = run_faults("down a at 100s for 1h", *settings, lasts_s=300).writes_lost
    assert ("relay-log-discarded" in rules) == (lost > 100) == (not guard)


def test_a_takeover_is_acknowledged_visibly() -> None:
    """If this fails, the trace hides the step without which the next failover would be blocked."""
    trial = run_faults("switchover db at 10s; down mysql@b at 60s")
    events = [record.event for record in trial.world.trace.records]
    assert events.index("promoted") < events.index("takeover-acknowledged")
    assert events.count("promoted") == 2
    assert events.count("takeover-acknowledged") == 1
