"""The quiescent state of a world between incidents, such as which servers are masters."""

from __future__ import annotations

import json
from typing import NamedTuple

from sengu.experiments.simulation.world.world import World


class RestState(NamedTuple):
    """The quiescent state of a world, on which the next incident depends.

    It omits details that were found to matter little but would multiply the number of states: the
    leaders of Consul and etcd, and errant GTIDs. Consul's leader is included if there is no data
    store: its elections are then a large part of the downtime, and there are no other states.

    Attributes:
        masters: the addresses of the masters of all data stores, such as ``redis@b``; sorted.
        details: the views of monitors and proxies, dead processes and dormant faults; sorted.
    """

    masters: tuple[str, ...]
    details: tuple[str, ...]

    def distance_to(self, other: RestState) -> tuple[int, int]:
        """Count the masters and the other details that differ between two states."""
        return len({*self.masters} ^ {*other.masters}), len({*self.details} ^ {*other.details})


def read_rest_state(world: World) -> RestState:
    """Return the state of a world in which no event is scheduled."""
    details = [f"service {world.service.availability_class}"]
    monitored: set[str] = set()
    for store, manager in world.managers.items():
        views = manager.retained_state
        monitored.update(views)
        # Monitors with the same view are interchangeable.
        texts = sorted(json.dumps(view) for view in views.values() if view is not None)
        details.append(f"monitors {store} {texts}")
    for name, front in world.frontends.items():
        details.append(f"front {name} {json.dumps(front.retained_state, sort_keys=True)}")
    for name, script in world.scripts.items():
        details.append(f"script {name} {script.process.running} {script.over}")
    for name, process in world.processes.items():
        if not process.alive and process.path not in monitored:
            details.append(f"dead {name}")
    if world.consul and not world.stores and (leader := world.consul.leader):
        details.append(f"leader {leader.path}")
    details += (f"dormant {fault.cause}/{fault.target}" for fault in world.board.faults)
    return RestState(read_masters(world), tuple(sorted(details)))


def read_masters(world: World) -> tuple[str, ...]:
    """Return the sorted addresses of the masters of all data stores."""
    return tuple(sorted(address for store in world.stores.values() for address in store.masters))
