"""Observe which hosts, processes and data stores an incident has changed."""

from collections.abc import Mapping
from typing import NamedTuple

from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.parts import SideEffects


class Baseline(NamedTuple):
    """The counters and masters of a world before an incident, each by name."""

    hosts: dict[str, int]
    processes: dict[str, tuple[int, bool]]
    stores: dict[str, tuple[str, ...]]

    def find_side_effects(self, world: World) -> SideEffects:
        """Return what has changed since."""
        now = read_baseline(world)
        return SideEffects(
            _list_changes(self.hosts, now.hosts),
            _list_changes(self.processes, now.processes),
            _list_changes(self.stores, now.stores),
        )


def read_baseline(world: World) -> Baseline:
    """Return the present `Baseline` of a world."""
    return Baseline(
        hosts={name: host.resets for name, host in world.hosts.items()},
        processes={
            name: (process.incarnation, process.alive) for name, process in world.processes.items()
        },
        stores={name: tuple(store.masters) for name, store in world.stores.items()},
    )


def _list_changes(before: Mapping[str, object], after: Mapping[str, object]) -> frozenset[str]:
    return frozenset(name for name, value in before.items() if after.get(name) != value)
