"""The fault ``stop-replication``: who is promoted, and what is lost.

The tables have the outcomes of mysqlfailover 1.6.5 with MySQL 5.7.20, and of Redis 7.0.15 with
three Sentinels: a replica breaks, 100 writes follow, and the master is killed.
"""

from collections.abc import Callable
from pathlib import Path

import pytest

from sengu.experiments.simulation.trials.causes import CauseRecorder
from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Engine
from tests.support.people_worlds import OperatorWorld
from tests.support.shipped_specs import design_of
from tests.support.short_trials import parse_design

CLIENTS = """
hosts: [a, b, c, x, y, z]
applications: {web: {instances: [x], stores: {db: {resolver: %s, write-rate: 5/s}}}}
"""
MYSQL = CLIENTS % "hosts" + (
    'mysql: {db: {version: "5.7", master: a, slaves: [b], restart: null, '
    "io-thread-lag: 2ms, sql-thread-lag: 2ms}}\n"
)
PAIR = MYSQL + 'mysqlfailover: {monitor: {of: db, host: y, version: "1.6.5", restart: null}}'
TRIO = PAIR.replace("[b]", "[b, c]")
PEDANTIC = PAIR.replace("host: y", "host: y, pedantic: yes")
READ_ONLY_MYSQL = MYSQL.replace("slaves: [b]", "slaves: [b], read-only: yes")
ORCHESTRATOR = READ_ONLY_MYSQL + "orchestrator: {db: {hosts: [y]}}"
SAFEGUARD = ORCHESTRATOR.replace(
    "[y]", "[y], %s-master-promotion-if-sql-thread-not-up-to-date: yes"
)
SEMISYNC = ORCHESTRATOR.replace(
    "master: a", "master: a, rpl-semi-sync-master-enabled: yes, rpl-semi-sync-slave-enabled: yes"
)
REDIS = CLIENTS % "sentinel" + (
    'redis: {db: {version: "7.0", master: a, replicas: [b], restart: null}}\n'
    "sentinel: {db: {quorum: 2, down-after-milliseconds: 5s, processes: [x, y, z]}}"
)
REDIS_TRIO = REDIS.replace("[b]", "[b, c]")
RECEIVER = "stop-replication mysql@b at 10s"
APPLIER = f"{RECEIVER} applier"
LINK = "stop-replication redis@b at 10s"
CRASH = "kill mysql@a at 30s"
DAY_S = 86_400
EACH_FAULT = pytest.mark.parametrize(
    ("design", "fault"),
    [(PAIR, RECEIVER), (PAIR, APPLIER), (SEMISYNC, RECEIVER), (SEMISYNC, APPLIER), (REDIS, LINK)],
    ids=["receiver", "applier", "semisync-receiver", "semisync-applier", "redis"],
)

Runner = Callable[..., OperatorWorld]


@pytest.fixture
def run(tmp_path: Path) -> Runner:
    def run_world(
        design: str, *faults: str, until_s: float, on_call: bool = False, engine: Engine = "fast"
    ) -> OperatorWorld:
        (path := tmp_path / "design.yaml").write_text(design)
        world = OperatorWorld(str(path), faults=faults, on_call=on_call, engine=engine)
        world.run_until(until_s)
        return world

    return run_world


def read_outcome(world: OperatorWorld) -> tuple[str, float]:
    """Return the promoted host, and the number of the old master's writes that it lacks."""
    store = world.world.stores["db"]
    for host, server in store.on_hosts.items():
        if server.is_master and host != "a":
            return host, store.count_exclusive_writes(store.first_master, [server])
    return "", 0


MEASURED = {
    "applier": (PAIR, [APPLIER, CRASH], "b", 100),
    "receiver": (PAIR, [RECEIVER, CRASH], "b", 100),
    "pedantic-applier": (PEDANTIC, [APPLIER, CRASH], "", 0),
    "pedantic-receiver": (PEDANTIC, [RECEIVER, CRASH], "b", 100),
    "first-applier": (TRIO, [APPLIER, CRASH], "b", 100),
    "first-receiver": (TRIO, [RECEIVER, CRASH], "b", 100),
    "second-applier": (TRIO, [APPLIER.replace("@b", "@c"), CRASH], "b", 0),
}
FROM_SOURCE = {
    "orchestrator-applier": (ORCHESTRATOR, [APPLIER, CRASH], "b", 100),
    "orchestrator-two": (ORCHESTRATOR.replace("[b]", "[b, c]"), [APPLIER, CRASH], "c", 0),
    "fail-applier": (SAFEGUARD % "fail", [APPLIER, CRASH], "", 0),
    "delay-applier": (SAFEGUARD % "delay", [APPLIER, CRASH], "", 0),
    "fail-receiver": (SAFEGUARD % "fail", [RECEIVER, CRASH], "b", 100),
    "semisync-applier": (SEMISYNC, [APPLIER, CRASH], "b", 100),
    # The master acknowledges nothing until its timeout of 10 s.
    "semisync-receiver": (SEMISYNC, [RECEIVER, CRASH], "b", 50),
    "restarted": (PAIR, [APPLIER, "down mysql@b at 15s for 1s", CRASH], "b", 100),
    "repaired-applier": (PAIR, [f"{APPLIER} for 15s", CRASH], "b", 0),
    "repaired-receiver": (PAIR, [f"{RECEIVER} for 15s", CRASH], "b", 0),
}


@pytest.mark.parametrize("case", [*MEASURED, *FROM_SOURCE])
def test_mysql_promotes_and_loses(run: Runner, case: str) -> None:
    """If this fails, the model spares a broken replica that the real manager promotes."""
    design, faults, promoted, lost = (MEASURED | FROM_SOURCE)[case]
    fast, naive, audit = (
        run(design, *faults, until_s=400, engine=engine) for engine in ("fast", "naive", "audit")
    )
    assert read_outcome(fast) == (promoted, pytest.approx(lost, abs=1))
    assert fast.world.stores["db"].lost_writes == pytest.approx(lost, abs=1)
    assert fast.story() == naive.story() == audit.story()


@pytest.mark.parametrize(("fault", "wait_s"), [(APPLIER, 0), (RECEIVER, 300)])
def test_only_a_broken_receiver_outwaits_the_catch_up(run: Runner, fault: str, wait_s: int) -> None:
    """If this fails, the failovers do not take the measured 40 s and 340 s at most."""
    ((at_s, _),) = run(TRIO, fault, CRASH, until_s=400).log("disconnecting-new-master-as-slave")
    assert 15 < at_s - 30 - wait_s < 45


@pytest.mark.parametrize(
    ("replicas", "broken_s", "restarts", "promoted", "lost"),
    [
        (1, 20, False, "b", 100),
        (1, 80, False, "", 0),
        (1, 80, True, "b", 100),
        (2, 20, False, "c", 0),
        (2, 80, False, "c", 0),
    ],
)
def test_sentinel_promotes_and_loses(
    run: Runner, replicas: int, broken_s: int, restarts: bool, promoted: str, lost: int
) -> None:
    """If this fails, Sentinel does not see how long a link has been down."""
    design = (REDIS if replicas == 1 else REDIS_TRIO).replace("5/s", f"{100 / broken_s}/s")
    design = design.replace("restart: null", "restart: null, appendonly: yes")
    faults = [LINK, f"kill redis@a at {10 + broken_s}s"]
    if restarts:
        faults.append("down redis@b at 11s for 1s")
    fast, naive = (run(design, *faults, until_s=120, engine=each) for each in ("fast", "naive"))
    assert read_outcome(fast) == (promoted, pytest.approx(lost, abs=1))
    assert fast.story() == naive.story()


@EACH_FAULT
def test_it_lasts_unnoticed_and_costs_no_events(run: Runner, design: str, fault: str) -> None:
    """If this fails, operators repair what they cannot know, or a long fault is slow."""
    world = run(design, f"{fault} for 90d", until_s=DAY_S, on_call=True)
    store, kernel = world.world.stores["db"], world.world.kernel
    events = kernel.events
    world.run_until(90 * DAY_S)
    assert kernel.events - events < 10
    assert world.world.service.availability_class == "unprotected"
    world.run_until(90 * DAY_S + 60)
    assert store.in_sync_replicas(store.first_master)
    assert not [line for line in world.story() if "operator" in line]


@EACH_FAULT
def test_a_master_is_not_affected(run: Runner, design: str, fault: str) -> None:
    """If this fails, a fault that met a master breaks it after its demotion."""
    world = run(design, fault.replace("@b", "@a"), "switchover db at 30s", until_s=200)
    store = world.world.stores["db"]
    assert store.in_sync_replicas(store.on_hosts["b"]) == [store.first_master]


@pytest.mark.parametrize("fault", [RECEIVER, APPLIER])
def test_it_survives_a_new_master(run: Runner, fault: str) -> None:
    """If this fails, a switchover repairs the replica, or copies the missing writes to it."""
    world = run(TRIO, fault, "switchover db at 30s", until_s=DAY_S, on_call=True)
    store = world.world.stores["db"]
    assert store.in_sync_replicas(store.on_hosts["c"]) == [store.first_master]
    assert not world.log("rebuilt", "mysql@b")


@EACH_FAULT
def test_a_promotion_ends_it_and_names_the_cause(design: str, fault: str) -> None:
    """If this fails, a loss is blamed on ordinary lag, or the new master stays broken."""
    spec = parse_design(design)
    crash = "down redis@a at 30s" if fault == LINK else CRASH
    config = TrialConfig(spec, parse_script(spec, [f"{fault} for 3min", crash]), from_seconds(300))
    recorders: list[CauseRecorder] = []
    trial = run_trial(config, lambda trial: recorders.append(CauseRecorder(trial)))
    cause = recorders[0].causes(trial)["lost writes"]
    assert max(harm.lost for harm in harm_of(trial)) > 40
    assert cause.text == "b is promoted although its replication had stopped"
    assert not trial.world.stores["db"].broken_replicas


def test_a_refused_replica_is_the_cause_of_the_outage(run: Runner) -> None:
    """If this fails, an outage that lasts until the repair is blamed on a slow election."""
    manager = run(REDIS, LINK, "down a at 100s", until_s=200).world.managers["db"]
    assert manager.current_stage == "repair"
    assert manager.obstacle.text.startswith("Sentinel does not promote b, whose replication")


def test_it_does_not_delay_an_escalation(run: Runner) -> None:
    """If this fails, operators wait for the repair of a fault that they do not know of."""
    world = run(PAIR, RECEIVER, until_s=60, on_call=True).world
    assert world.escalation is not None
    assert (world.board.active, world.escalation.awaits_repair()) == (1, False)


@pytest.mark.parametrize(
    ("design", "option", "message"),
    [
        ("patroni-3-hosts", "", "only to mysql or redis"),
        ("galera-haproxy", "", "a member of a Galera"),
        ("innodb-cluster", "", "Group Replication"),
        ("sentinel-3-hosts", "applier", "only to MySQL"),
    ],
)
def test_other_stores_refuse_it(design: str, option: str, message: str) -> None:
    """If this fails, a fault that nothing simulates passes as harmless."""
    spec = design_of(design)
    server = next(program for program in spec.programs() if program.system.stores_data)
    with pytest.raises(ValueError, match=message):
        parse_script(spec, [f"stop-replication {server.process}@{server.host} at 60s {option}"])
