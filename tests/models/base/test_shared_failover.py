"""Managers that span several stores, as the shards of a cluster need."""

from collections.abc import Iterator, Mapping
from typing import Any

import pytest

import sengu
from sengu.experiments.simulation.timeline.collector import Collector
from sengu.experiments.simulation.world import building
from sengu.experiments.simulation.world.kinds import ManagerKind
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.failover import ManagerOf
from sengu.models.base.stores.stages import Stage
from sengu.models.base.stores.store import Store
from sengu.models.base.system import Lane
from sengu.sim.engine import Kernel


class Shard(ManagerOf[Store]):
    """The manager of one shard, where promotion needs a majority of the cluster's nodes."""

    def would_promote(self, replica: Server, lost_host: str) -> bool:
        return len(_NODES) > 2

    @property
    def stage(self) -> Stage:
        return "elect"

    @property
    def lanes(self) -> tuple[Lane, ...]:
        return tuple(Lane(f"node {node.path}", "redis", lambda: "master") for node in _NODES)


_NODES: list[Process] = []


def _start(infra: Infrastructure, stores: Mapping[str, Any], clusters: object) -> Iterator[Shard]:
    _NODES[:] = [server.process for store in stores.values() for server in store.servers.values()]
    yield from (Shard(infra, store) for store in stores.values())


def test_several_stores_can_share_their_managers(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, the shards of a cluster could not be stores that share one set of nodes."""
    monkeypatch.setattr(building, "MANAGERS", (ManagerKind("redis", _start, of="redis"),))
    design, calm = sengu.design("deck-full").spec, sengu.profile("no-faults").spec
    world = building.build_world(design, calm, Kernel(), traced=False)
    first, second = world.managers["foo"], world.managers["bar"]
    assert first.is_protected and second.is_protected
    assert not world.managers["foo-db"].is_protected
    lanes = Collector(world).lanes
    assert [lanes.count(f"node {node.path}") for node in _NODES] == [1, 1, 1, 1]
    for server in first.store.servers.values():
        server.process.kill()
    assert (first.current_stage, second.current_stage) == ("no-spare", "elect")


def test_manual_failover_has_no_detection_time() -> None:
    """If this fails, an outage is attributed to a failure detector that does not exist."""
    design, calm = sengu.design("deck-full-manual").spec, sengu.profile("no-faults").spec
    world = building.build_world(design, calm, Kernel(), traced=False)
    assert {manager.detection_ns for manager in world.managers.values()} == {0}
