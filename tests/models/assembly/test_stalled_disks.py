"""A stalled disk under each data store: what blocks, what the checks see, and who ends it."""

from typing import Final

import pytest

from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.base.stores.cause import NO_CAUSE
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.support.parameters import slow_unless
from tests.support.prompt_operator import AT_ONCE
from tests.support.short_trials import downtime_s, parse_design, run_faults

HOSTS: Final = "hosts: [a, b, c, d, e, f, k]\napplications: {app: {instances: [k], stores: [db]}}\n"
MYSQL: Final = "mysql: {db: {version: '5.7', gtid-mode: yes, master: a, slaves: [b, c]}}\n"
READ_ONLY_MYSQL: Final = MYSQL.replace("gtid-mode", "read-only: yes, gtid-mode")
POSTGRESQL: Final = "postgresql: {db: [a, b, c]}\n"
BY_HAND: Final = "operator: {promote-by-hand: [db]}\n"
HAPROXY: Final = "haproxy: {lb: {hosts: [k], listen: {db: {on-marked-down: shutdown-sessions}}}}\n"
DESIGNS: Final = {
    "mysqlfailover": MYSQL + "mysqlfailover: {db: {host: d}}\n" + HAPROXY,
    "orchestrator": READ_ONLY_MYSQL + "orchestrator: {db: [d, e, f]}\n" + HAPROXY,
    "mysql-by-hand": MYSQL + BY_HAND + HAPROXY,
    "patroni": POSTGRESQL
    + "patroni: {db: {postgresql: {use-pg-rewind: yes}}}\netcd: [d, e, f]\n"
    + HAPROXY,
    "postgresql-by-hand": POSTGRESQL + BY_HAND,
    "galera": "galera: {db: [a, b, c]}\n" + HAPROXY.replace("{on-", "{check: httpchk, on-"),
    "group-replication": "group-replication: {db: [a, b, c]}\n" + HAPROXY,
    "redis": "redis: {db: [a, b, c]}\nsentinel: {db: [a, b, c]}\n",
}
DATABASES: Final = [name for name in DESIGNS if name != "redis"]
SEMI_SYNC: Final = tuple(
    f"mysql.db.rpl-semi-sync-{role}-enabled=yes" for role in ("master", "slave")
)
ALWAYS: Final = ("redis.db.appendonly=yes", "redis.db.appendfsync=always")


def stall(
    name: str,
    host: str,
    *sets: str,
    lasts_s: int = 720,
    also: tuple[str, ...] = (),
    people: PeopleSpec | None = None,
    engine: Engine = "fast",
) -> tuple[Trial, str]:
    """Stall a host's disk at 60 s. Return the trial and the cause of its outage."""
    design, recorders = parse_design(HOSTS + DESIGNS[name], sets), list[CauseRecorder]()
    script = parse_script(design, (f"disk-stall {host} at 60s for {lasts_s}s", *also))
    config = TrialConfig(design, script, from_seconds(lasts_s + 360), engine=engine, people=people)
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    return trial, recorders[0].causes(trial).get("outage", NO_CAUSE).text


def writers(trial: Trial) -> list[str]:
    """Return the hosts of the writable masters at the end of a trial."""
    return [server.process.host.name for server in trial.world.stores["db"].writable_masters]


@pytest.mark.parametrize("name", DATABASES)
def test_commits_block_for_the_whole_stall_and_nothing_fails_over(name: str) -> None:
    """If this fails, a master without a working disk commits, or a check that only reads fails."""
    trial, cause = stall(name, "a")
    assert 720 <= downtime_s(trial) < 730
    assert writers(trial) == ["a"]
    assert cause.startswith("commits wait for the stalled disk of a")


@pytest.mark.parametrize("name", DATABASES)
def test_an_operator_fences_the_stalled_master(name: str) -> None:
    """If this fails, a long stall outlasts the on-call operator, or leaves two masters behind."""
    trial, _ = stall(name, "a", lasts_s=1800, people=AT_ONCE)
    assert 70 < downtime_s(trial) < 600
    assert "split-brain" not in trial.class_seconds()
    assert len(writers(trial)) == 1
    assert all(process.running for process in trial.world.processes.values())


@pytest.mark.parametrize(
    ("name", "sets", "low_s", "high_s"),
    [
        ("mysqlfailover", (), 0, 0),
        ("mysqlfailover", (*SEMI_SYNC, "mysql.db.slaves=[b]"), 10, 11),
        ("patroni", (), 0, 0),
        ("patroni", ("patroni.db.synchronous-mode=yes",), 60, 71),
        ("galera", (), 720, 730),
        ("group-replication", (), 0, 0),
        (
            "group-replication",
            ("group-replication.db.group-replication-consistency=AFTER",),
            720,
            730,
        ),
        ("redis", ALWAYS, 0, 0),
    ],
)
def test_a_stalled_replica_blocks_only_the_commits_that_wait_for_it(
    name: str, sets: tuple[str, ...], low_s: float, high_s: float
) -> None:
    """If this fails, flow control or a synchronous standby no longer spreads a stall."""
    trial, cause = stall(name, "b", *sets)
    assert low_s <= downtime_s(trial) <= high_s
    assert not low_s or "the stalled disk of b" in cause


@pytest.mark.parametrize(
    ("sets", "is_replaced"),
    [((), False), (ALWAYS, True), ((ALWAYS[0], "redis.db.appendfsync=no"), True)],
)
def test_redis_hangs_only_with_an_append_only_file(
    sets: tuple[str, ...], is_replaced: bool
) -> None:
    """If this fails, Sentinel misses a blocked master, or clients ask a blocked Sentinel."""
    trial, cause = stall("redis", "a", *sets)
    assert (writers(trial) != ["a"]) == is_replaced
    assert 30 * is_replaced <= downtime_s(trial) <= 70 * is_replaced
    assert ("the disk of a stalls" in cause) == is_replaced


@pytest.mark.parametrize("seed", range(3))
def test_a_stalled_etcd_leader_does_not_prevent_a_failover(seed: int) -> None:
    """If this fails, one member's disk blocks every write to etcd, and so the next leader key."""
    faults = ("disk-stall etcd-leader at 60s for 1h", "down a at 70s")
    trial = run_faults(HOSTS + DESIGNS["patroni"], *faults, until_s=300, replication=seed)
    assert downtime_s(trial) < 60


def test_a_failover_waits_for_the_disk_of_its_candidate() -> None:
    """If this fails, a replica is promoted although it cannot apply its relay log."""
    trial, cause = stall("mysqlfailover", "b", also=("down mysql@a at 70s",))
    assert 710 <= downtime_s(trial) < 800
    assert "the stalled disk of b" in cause


@pytest.mark.parametrize("name", slow_unless(lambda name: name == "mysqlfailover", DESIGNS))
def test_the_engines_agree_on_a_stall(name: str) -> None:
    """If this fails, skipped ticks miss the start or the end of a stall, or its remedy."""
    sets = ("redis.db.appendonly=yes",) * (name == "redis")
    also = ("disk-stall b at 70s for 20s", "disk-stall a at 130s for 250s")
    fast, naive, audit = (
        stall(name, "a", *sets, lasts_s=50, also=also, people=AT_ONCE, engine=engine)[0]
        for engine in ("fast", "naive", "audit")
    )
    assert fast.world.trace.records == naive.world.trace.records == audit.world.trace.records


def test_a_stalled_sentinel_costs_no_events_while_it_waits() -> None:
    """If this fails, a stall of hours costs ten events a second, for hellos that nobody reads."""
    short, long = (stall("redis", "a", *ALWAYS, lasts_s=lasts_s)[0] for lasts_s in (200, 700))
    assert writers(long) != ["a"]
    assert long.world.kernel.events < short.world.kernel.events + 100
