"""A replica with ``rpl_semi_sync_master_enabled`` stalls once after a start, for the timeout."""

from __future__ import annotations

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
ORCHESTRATOR = "orchestrator: {db: [web]}"
MYSQLFAILOVER = "mysqlfailover: {db: web}"
RESTART = "restart mysql@b at 10s after 1s"
CRASH = "down mysql@a at 60s"


def run(directory: Path, design: str, *faults: str, engine: Engine = "fast") -> OperatorWorld:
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


def test_a_long_stall_defeats_orchestrator(tmp_path: Path) -> None:
    """If this fails, only a timeout of a day or more blocks the failover."""
    world = run(tmp_path, DESIGN.replace("200s", "10000s") + ORCHESTRATOR, RESTART, CRASH)
    assert world.log("no-replica-promoted")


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
