"""Orchestrator: when it promotes, whom, and when it does not; and ProxySQL before replication."""

from __future__ import annotations

import json
from typing import Any

import pytest

import sengu
from sengu.experiments.commands.tune.time_outs import time_outs_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.configs.drafts.every import drafted
from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.assembly.configs.deployment import Deployment
from sengu.models.assembly.configs.reading import parse_configs
from sengu.sim.clock import from_seconds
from tests.support.prompt_operator import AT_ONCE

SHORT = {
    "hosts": {"a": "east", "b": "east", "c": "west", "x": "north", "y": "north"},
    "mysql": {"db": {"source": "a", "replicas": ["b", "c"], "replica-net-timeout": "4s"}},
    "orchestrator": {"db": ["y"]},
    "proxysql": {"db": ["x"]},
    "applications": {"app": ["x"]},
}
OWN = "orchestrator.db"
STEADY = ("mysql.db.io-thread-lag=1ms", "mysql.db.sql-thread-lag=1ms")
DEAD = "down a at 10s for 1h"


def tried(
    fault: str, *settings: str, lasts_s: float = 120, people: PeopleSpec | None = None
) -> Trial:
    design = sengu.Design.of(SHORT, [*STEADY, *settings]).spec
    script = parse_script(design, tuple(fault.split("; ")))
    return run_trial(TrialConfig(design, script, from_seconds(lasts_s), people=people))


def writers(trial: Trial) -> str:
    """The hosts of all servers that take writes in the end."""
    return "".join(one.process.host.name for one in trial.world.stores["db"].accepting)


def down_s(trial: Trial) -> float:
    return dict(trial.class_seconds()).get("down", 0.0)


def test_a_silent_source_is_replaced_when_the_replicas_give_it_up() -> None:
    """If this fails, the time-out that decides most looks like one that does not matter."""
    quick, usual = tried(DEAD), tried(DEAD, "mysql.db.replica-net-timeout=60s")
    assert writers(quick) == writers(usual) == "b"
    assert 4 < down_s(quick) < 15
    assert 60 < down_s(usual) < 70


@pytest.mark.parametrize("fault", ["cut a-y at 10s for 1h", "cut a-b at 10s; cut a-c at 10s"])
def test_it_takes_both_the_replicas_and_itself(fault: str) -> None:
    """If this fails, one broken path makes a failover, as with a monitor that asks nobody."""
    trial = tried(fault)
    assert (writers(trial), down_s(trial)) == ("a", 0)


def test_nobody_fences_a_source_that_is_cut_off() -> None:
    """If this fails, Orchestrator looks as safe as a group."""
    assert writers(tried("isolate a at 10s for 60s")) == "ab"


@pytest.mark.parametrize(("read_only", "writing"), [("yes", "b"), ("replicas", "ab")])
def test_the_old_source_comes_back_as_its_file_says(read_only: str, writing: str) -> None:
    """If this fails, the most common split brain of ProxySQL is not seen."""
    trial = tried("down a at 10s for 30s", f"mysql.db.read-only={read_only}", lasts_s=1200)
    assert writers(trial) == writing
    assert (trial.writes_lost > 100) == (writing == "ab")


def test_a_second_failover_waits_for_an_hour_or_for_people() -> None:
    """If this fails, two failures in a row cost no more than two apart."""
    twice = f"{DEAD}; down b at 60s for 1h"
    assert writers(tried(twice, lasts_s=600)) == ""
    assert writers(tried(twice, f"{OWN}.recovery-period-block-seconds=30")) == "c"
    assert writers(tried(twice, lasts_s=600, people=AT_ONCE)) == "c"


@pytest.mark.parametrize(
    "faults",
    [
        f"{DEAD}; restart mysql@b at 60s after 1s",
        # Orchestrator is cut off while the source restarts, so it only finds it read-only.
        "isolate y at 5s for 55s; restart mysql@a at 10s after 1s; down a at 150s for 1h",
    ],
)
def test_making_a_source_writable_counts_as_a_recovery(faults: str) -> None:
    """RecoverNonWriteableMaster would seem free, and really blocks for an hour."""
    settings = (f"{OWN}.recover-non-writeable-master=yes", "mysql.db.read-only=yes")
    assert writers(tried(faults, *settings, lasts_s=600)) == ""
    assert writers(tried(faults, *settings, f"{OWN}.recovery-period-block-seconds=30", lasts_s=600))
    assert writers(tried(faults, *settings, lasts_s=600, people=AT_ONCE))


@pytest.mark.parametrize(("raft", "promoted"), [("yes", ""), ("no", "b")])
def test_an_unfinished_failover_blocks_the_next_raft_leader(raft: str, promoted: str) -> None:
    """The loss of the leader during a failover would cost seconds, where it costs an hour."""
    settings = ("hosts=[y, b, c]", f"raft-enabled={raft}", "pre-failover-processes=30s")
    trial = tried(f"{DEAD}; down y at 35s for 1h", *(f"{OWN}.{x}" for x in settings), lasts_s=600)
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
def test_whom_it_promotes(setting: str, promoted: str) -> None:
    """If this fails, a server becomes the source that was not meant to."""
    trial = tried(DEAD, f"{OWN}.{setting}")
    assert writers(trial) == promoted
    assert trial.writes_lost < 1
    if promoted:
        store = trial.world.stores["db"]
        assert len([*store.in_sync(store.accepting[0])]) == 1


def test_it_may_keep_the_source_at_its_site() -> None:
    """If this fails, the loss of a site is survived by a design that forbids it."""
    near = f"{OWN}.prevent-cross-data-center-master-failover=yes"
    assert writers(tried("down east at 10s for 1h")) == "c"
    assert writers(tried("down east at 10s for 1h", near)) == ""
    assert writers(tried(DEAD, near, f"{OWN}.promotion-rules={{c: prefer}}")) == "b"


@pytest.mark.parametrize(
    ("option", "promoted", "loses"), [("", "b", True), ("delay", "b", False), ("fail", "", False)]
)
def test_a_relay_log_that_is_not_applied(option: str, promoted: str, loses: bool) -> None:
    """If this fails, semi-synchronous replication looks safe by itself."""
    semi_sync = [f"mysql.db.rpl-semi-sync-{side}-enabled=yes" for side in ("source", "replica")]
    wanted = [f"{OWN}.{option}-master-promotion-if-sql-thread-not-up-to-date=yes"] * bool(option)
    trial = tried(DEAD, "mysql.db.sql-thread-lag=60s", *semi_sync, *wanted)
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
    """If this fails, two Orchestrators look as good as three."""
    assert writers(tried(DEAD, *(f"{OWN}.{one}" for one in settings))) == promoted


def test_it_cannot_both_wait_and_give_up() -> None:
    """If this fails, a configuration is simulated with which Orchestrator does not start."""
    option = "master-promotion-if-sql-thread-not-up-to-date=yes"
    with pytest.raises(sengu.SpecError, match="does not start with both"):
        tried(DEAD, f"{OWN}.delay-{option}", f"{OWN}.fail-{option}")


def test_a_takeover_loses_nothing_and_turns_the_source_into_a_replica() -> None:
    """If this fails, planned work looks like a failure."""
    trial = tried("switchover db at 10s", "mysql.db.io-thread-lag=1s")
    store = trial.world.stores["db"]
    assert (writers(trial), round(trial.writes_lost)) == ("b", 0)
    assert len([*store.in_sync(store.accepting[0])]) == 2
    assert down_s(trial) < 5


@pytest.mark.parametrize(("count", "stops"), [(1, False), (2, True)])
def test_a_commit_waits_for_as_many_replicas_as_it_is_told(count: int, stops: bool) -> None:
    """If this fails, two acknowledgements of two replicas look free."""
    semi_sync = [f"mysql.db.rpl-semi-sync-{side}-enabled=yes" for side in ("source", "replica")]
    wanted = f"mysql.db.rpl-semi-sync-source-wait-for-replica-count={count}"
    assert (9 < down_s(tried("down c at 10s", *semi_sync, wanted)) < 12) == stops
    at_once = "mysql.db.rpl-semi-sync-source-wait-no-replica=no"
    assert down_s(tried("kill mysql@c at 10s", *semi_sync, wanted, at_once)) < 1.5


@pytest.mark.parametrize(("version", "replicas"), [("8.0", 2), ("8.4", 1)])
def test_a_replica_of_8_4_gives_up_after_ten_attempts(version: str, replicas: int) -> None:
    """If this fails, a long cut heals by itself where it takes a person."""
    trial = tried("cut a-c at 10s for 20min", f"mysql.db.version='{version}'", lasts_s=1500)
    store = trial.world.stores["db"]
    assert len([*store.in_sync(store.first_master)]) == replicas


def test_proxysql_follows_the_primary_of_a_group() -> None:
    """If this fails, a group behind ProxySQL is down for good when its primary dies."""
    group = {"mysql": {}, "orchestrator": {}, "group-replication": {"db": ["a", "b", "c"]}}
    design = sengu.design(SHORT | group).spec
    trial = run_trial(TrialConfig(design, parse_script(design, (DEAD,)), from_seconds(120)))
    assert 20 < down_s(trial) < 35


def test_tune_chooses_the_time_out_of_the_replicas() -> None:
    """If this fails, only the poll is tuned, which decides little."""
    found = {one.key: one.today for one in time_outs_of(sengu.design(SHORT).spec)}
    assert found == {
        "instance-poll-seconds": "5s",
        "slave-net-timeout": "4s",
        "monitor-read-only-interval": "1s",
    }


def draft_of(versions: dict[str, str] | None = None, **own: Any) -> str:
    files = {
        f"db{number}.cnf": f"[mysqld]\nreport_host = db{number}\nserver_id = {number}\n{more}"
        for number, more in enumerate(("read_only", "", "super_read_only = ON"), 1)
    }
    if own:
        files["orchestrator.conf.json"] = json.dumps(own, indent=2)
    configs = [one for name, text in files.items() for one in parse_configs(text, name)]
    return drafted(Deployment(configs, versions=versions or {}))


def test_its_file_becomes_a_design() -> None:
    """If this fails, what the file forbids or leaves out is simulated all the same."""
    text = draft_of(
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
def test_files_alone_are_promoted_by_hand_in_their_version(runs: str, version: str) -> None:
    """If this fails, a run-sheet for MySQL 8.4 has words that it does not know."""
    design = sengu.parse_design(draft_of({"mysql": runs})).spec
    assert design.mysql["mysql"].version == version
    assert design.operator is not None
    assert design.operator.promote_by_hand == ("mysql",)


def test_proxysql_spreads_writes_over_two_sources() -> None:
    """If this fails, a client stays with one of them, and a split brain may lose no write."""
    trials = sengu.inject("mysql-orchestrator", "isolate a at 60s for 3min", trials=4)
    assert trials.milestones["db_lost"].min() > 1000
