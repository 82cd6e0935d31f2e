"""The quiescent state of a world between incidents, such as which servers are masters."""

import json
from collections.abc import Container
from typing import NamedTuple

from sengu.experiments.simulation.world.world import World


class RestState(NamedTuple):
    """The quiescent state of a world, on which the next incident depends.

    It omits details that were found to matter little but would multiply the number of states: the
    leaders of Consul and etcd, and errant GTIDs. Consul's leader is included if there is no data
    store: its elections are then a large part of the downtime, and there are no other states.

    Attributes:
        masters: the addresses of the masters of all data stores, such as ``redis@b``; sorted.
        details: the views of monitors and proxies, diverged replicas, dead processes and dormant
            faults; sorted.
    """

    masters: tuple[str, ...]
    details: tuple[str, ...]

    def distance_to(self, other: RestState) -> tuple[int, int]:
        """Count the masters and the other details that differ between two states."""
        masters = set(self.masters) ^ set(other.masters)
        details = set(self.details) ^ set(other.details)
        return len(masters), len(details)


def read_rest_state(world: World, subjects: Container[str] | None = None) -> RestState:
    """Return the state of a world in which no event is scheduled.

    With ``subjects``, return only the state of these stores, addresses, hosts and processes.
    """

    def counts(subject: str) -> bool:
        return subjects is None or subject in subjects

    details = []
    if subjects is None:
        details.append(f"service {world.service.availability_class}")

    # Data stores and their monitors
    managers = {store: manager for store, manager in world.managers.items() if counts(store)}
    monitored: set[str] = set()
    for store, manager in managers.items():
        views = manager.retained_state
        monitored.update(views)
        # Monitors with the same view are interchangeable.
        texts = sorted(json.dumps(view) for view in views.values() if view is not None)
        details.append(f"monitors {store} {texts}")
        details += (f"diverged {address}" for address in manager.store.diverged_replicas)
        servers = manager.store.servers.values()
        details += (f"lifted {each.address}" for each in servers if each.quorum_limit is not None)
        if subjects is not None:
            is_served = all(pool.success_share >= 1.0 for pool in world.service.pools[store])
            details.append(f"service {store} {manager.is_protected} {is_served}")

    # Proxies, virtual IPs and other programs
    for block, front in world.frontends.items():
        entries = (front.retained_state or {}).items()
        details += (f"front {block} {name} {entry}" for name, entry in entries if counts(name))
    for name, script in world.scripts.items():
        details.append(f"script {name} {script.process.running} {script.over}")
    for name, process in world.processes.items():
        if counts(name) and not process.alive and process.path not in monitored:
            details.append(f"dead {name}")
    for instance in world.instances:
        if instance.is_withheld:
            details.append(f"not ready {instance.path}")
    if world.consul and not world.stores and (leader := world.consul.leader):
        details.append(f"leader {leader.path}")

    for fault in world.board.faults:
        if counts(fault.target):
            details.append(f"dormant {fault.cause}/{fault.target}")

    masters = (address for manager in managers.values() for address in manager.store.masters)
    return RestState(masters=tuple(sorted(masters)), details=tuple(sorted(details)))


def read_masters(world: World) -> tuple[str, ...]:
    """Return the sorted addresses of the masters of all data stores."""
    return tuple(sorted(address for store in world.stores.values() for address in store.masters))
