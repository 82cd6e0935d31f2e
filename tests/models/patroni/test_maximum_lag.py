"""Patroni promotes no replica beyond ``maximum_lag_on_failover``."""

import pytest

from sengu.sim.engine import Engine
from tests.support.people_worlds import OperatorWorld

DESIGN = "patroni-3-hosts"
SMALL_LIMIT = "patroni.pg.maximum-lag-on-failover=20000"
CUTS = "cut a-b at 10s", "cut a-c at 10s"
OWN_ETCD = "etcd.members=[k]"


@pytest.mark.parametrize("engine", ["naive", "fast", "audit"])
def test_lagging_replicas_wait_for_the_primary(engine: Engine) -> None:
    """If this fails, a stale replica is promoted, or the outage is blamed on an election."""
    faults = *CUTS, "down a at 100s for 100s"
    world = OperatorWorld(DESIGN, SMALL_LIMIT, OWN_ETCD, faults=faults, engine=engine)
    manager = world.world.managers["pg"]
    world.run_until(190)
    assert not manager.store.writable_masters
    assert manager.current_stage == "repair"
    assert "maximum_lag_on_failover" in manager.obstacle.text
    world.run_until(300)
    assert manager.store.writable_masters == (manager.store.first_master,)
    assert not manager.store.lost_writes


def test_an_operator_can_override_the_limit() -> None:
    """If this fails, ``patronictl failover`` no longer ends the outage."""
    world = OperatorWorld(DESIGN, SMALL_LIMIT, OWN_ETCD, faults=(*CUTS, "down a at 100s"))
    world.run_until(900)
    assert world.world.stores["pg"].writable_masters


def test_publishing_the_position_needs_no_events() -> None:
    """If this fails, an idle year has become expensive."""
    world = OperatorWorld(DESIGN)
    world.run_until(60)
    events = world.world.kernel.events
    world.run_until(365 * 86_400)
    assert world.world.kernel.events == events
