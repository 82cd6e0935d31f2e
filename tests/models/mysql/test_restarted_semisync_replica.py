"""A replica with ``rpl_semi_sync_master_enabled`` stalls once after a start, for the timeout."""

from pathlib import Path

import pytest

from sengu.sim.engine import Engine
from tests.support.people_worlds import OperatorWorld

DESIGN = """
hosts: [a, b, web]
mysql:
  db:
    master: a
    slaves: [b]
    rpl-semi-sync-master-enabled: yes
    rpl-semi-sync-slave-enabled: yes
    rpl-semi-sync-master-timeout: 200s
applications: {web: {instances: [web], stores: {db: fixed}}}
"""
QUICK = (
    DESIGN.replace("b, web", "b, c, web")
    .replace("fixed", "{resolver: hosts, write-rate: 10/s}")
    .replace(
        "200s", "200s\n    crash-recovery: 1s\n    io-thread-lag: 2ms\n    sql-thread-lag: 2ms"
    )
)
ORCHESTRATOR = "orchestrator: {db: [web]}"
MYSQLFAILOVER = "mysqlfailover: {db: web}"
RESTART = "restart mysql@b at 10s after 1s"
CRASH = "down mysql@a at 60s"


def run(directory: Path, design: str, *faults: str, engine: Engine = "fast") -> OperatorWorld:
    if "orchestrator:" in design:
        design = design.replace("    master: a\n", "    master: a\n    read-only: yes\n")
    (path := directory / "design.yaml").write_text(design)
    world = OperatorWorld(str(path), faults=faults, on_call=False, engine=engine)
    world.run_until(900)
    return world


def find_promotion_s(world: OperatorWorld) -> float:
    roles = world.log("role", "mysql@b")
    return next((at_s for at_s, fields in roles if fields["role"] == "master"), float("inf"))


@pytest.mark.parametrize("engine", ["naive", "fast", "audit"])
@pytest.mark.parametrize("manager", [ORCHESTRATOR, MYSQLFAILOVER])
def test_a_failover_waits_for_the_stall(tmp_path: Path, manager: str, engine: Engine) -> None:
    """If this fails, a stalled replica is promoted, or the manager outwaits the stall."""
    world = run(tmp_path, DESIGN + manager, RESTART, CRASH, engine=engine)
    ready_s, _ = world.log("ready-for-connections", "mysql@b")[-1]
    assert 200 <= find_promotion_s(world) - ready_s < 210


def test_orchestrator_continues_after_its_timeouts(tmp_path: Path) -> None:
    """If this fails, a long stall aborts the recovery, or its replica serves before the end."""
    world = run(tmp_path, DESIGN.replace("200s", "10000s") + ORCHESTRATOR, RESTART, CRASH)
    store = world.world.stores["db"]
    world.run_until(10_000)
    ((promoted_s, _),) = world.log("promoted")
    assert 1260 < promoted_s < 1280
    assert not store.writable_masters
    world.run_until(10_100)
    assert store.writable_masters == (store.on_hosts["b"],)
    assert store.lost_writes > 0


def count_lost(world: OperatorWorld) -> float:
    return world.world.stores["db"].lost_writes


@pytest.mark.parametrize("engine", ["naive", "fast", "audit"])
@pytest.mark.parametrize("lag", ["0s", "2ms"])
@pytest.mark.parametrize("replicas", ["b", "b, c"])
def test_a_promotion_loses_the_backlog(
    tmp_path: Path, replicas: str, lag: str, engine: Engine
) -> None:
    """If this fails, a stalled replica keeps applying. MySQL 5.7.20 lost 99 of 100 writes."""
    design = QUICK.replace("[b]", f"[{replicas}]").replace("2ms", lag) + ORCHESTRATOR
    restarts = [RESTART.replace("@b", f"@{host}") for host in replicas.split(", ")]
    world = run(tmp_path, design, *restarts, CRASH, engine=engine)
    assert count_lost(world) == pytest.approx(10 * (60 - 12), abs=2)
    assert "without applying its relay log" in world.world.stores["db"].stale_promotion.text


@pytest.mark.parametrize(
    ("replicas", "manager", "crash_s"),
    [("b", MYSQLFAILOVER, 60), ("b, c", ORCHESTRATOR, 60), ("b", ORCHESTRATOR, 220)],
)
def test_an_applied_backlog_survives(
    tmp_path: Path, replicas: str, manager: str, crash_s: int
) -> None:
    """If this fails, waiting, a healthy replica or the end of the stall saves no writes."""
    design = QUICK.replace("[b]", f"[{replicas}]") + manager
    world = run(tmp_path, design, RESTART, f"down mysql@a at {crash_s}s")
    assert world.world.stores["db"].writable_masters
    assert count_lost(world) < 1


@pytest.mark.parametrize(
    ("manager", "crash"),
    [
        (ORCHESTRATOR, "down a at 60s"),
        ("mysqlfailover: {db: {host: web, candidates: [b]}}", CRASH),
        ("mysqlfailover: {db: {host: web, candidates: [c]}}", CRASH),
    ],
)
def test_an_idle_replica_does_not_stall(tmp_path: Path, manager: str, crash: str) -> None:
    """If this fails, a replica waits outside a commit. MySQL 5.7.20 was promoted in 0.2 s."""
    design = QUICK.replace("[b]", "[b, c]").replace("200s", "1h") + manager
    restarts = [f"restart mysql@{host} at 61s after 1s" for host in "bc"]
    world = run(tmp_path, design, crash, *restarts)
    assert 60 < max(at_s for at_s, fields in world.log("role") if fields["role"] == "master") < 110
    # mysqlfailover skips the other restarted replica, so its new master waits for an ack.
    assert bool(world.world.stores["db"].writable_masters) == (manager == ORCHESTRATOR)


@pytest.mark.parametrize(("safeguard", "wait_s"), [("fail", 0), ("delay", 10)])
def test_safeguards_abort_the_recovery(tmp_path: Path, safeguard: str, wait_s: int) -> None:
    """If this fails, Orchestrator takes a stalled replica for one that is up to date."""
    option = f"{safeguard}-master-promotion-if-sql-thread-not-up-to-date"
    manager = f"orchestrator: {{db: {{hosts: [web], {option}: yes}}}}"
    world = run(tmp_path, QUICK + manager, RESTART, CRASH)
    ((start_s, _),) = world.log("recover-dead-master")
    ((end_s, _),) = world.log("no-replica-promoted")
    assert 0 < end_s - start_s - wait_s < 3
    assert count_lost(world) == 0


def test_each_start_stalls_once(tmp_path: Path) -> None:
    """If this fails, the stall recurs by itself, or a second restart does not renew it."""
    design, crash = DESIGN + ORCHESTRATOR, "down mysql@a at 300s"
    assert find_promotion_s(run(tmp_path, design, RESTART, crash)) < 320
    again = "restart mysql@b at 250s after 1s"
    assert 450 < find_promotion_s(run(tmp_path, design, RESTART, again, crash)) < 480


@pytest.mark.parametrize(("enabled", "faults"), [("yes", [CRASH]), ("master", [RESTART, CRASH])])
def test_other_replicas_do_not_stall(tmp_path: Path, enabled: str, faults: list[str]) -> None:
    """If this fails, a replica stalls without a restart, or without the master's option."""
    design = DESIGN.replace("master-enabled: yes", f"master-enabled: {enabled}") + ORCHESTRATOR
    assert find_promotion_s(run(tmp_path, design, *faults)) < 80
