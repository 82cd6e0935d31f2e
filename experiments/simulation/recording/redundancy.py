"""The redundancy that each data store has left during a fault, which a second fault would meet."""

from typing import NamedTuple

from sengu.experiments.simulation.world.world import World
from sengu.models.base.stores.store import Store


class Redundancy(NamedTuple):
    """The condition of one data store.

    Attributes:
        name: the store's name in the design.
        masters: the addresses of the servers that accept writes, or else of the failed masters.
        writes_per_s: the writes that its clients offer.
        has_stale_replica: a replica is running, and may be promoted, but is falling behind.
        has_dead_server: a server is not running, and will be stale when it returns.
        is_volatile: a server that restarts has no data.
    """

    name: str
    masters: tuple[str, ...]
    writes_per_s: float
    has_stale_replica: bool
    has_dead_server: bool
    is_volatile: bool


def read_redundancy(world: World) -> tuple[Redundancy, ...]:
    """Return the present condition of each data store."""
    rates = read_write_rates(world)
    return tuple(_read_store(store, rates[name]) for name, store in world.stores.items())


def read_write_rates(world: World) -> dict[str, float]:
    """Return the writes a second that clients offer to each data store."""
    rates = dict.fromkeys(world.stores, 0.0)
    for instance in world.instances:
        for pool in instance.pools:
            rates[pool.store] += instance.weight * pool.spec.write_rate
    return rates


def _read_store(store: Store, writes_per_s: float) -> Redundancy:
    writers = store.writable_masters
    current = set(writers)
    for master in writers:
        current.update(store.in_sync_replicas(master))

    behind = []
    if writers:
        behind = [server for server in store.servers.values() if server not in current]

    masters = {master.address for master in writers} or store.masters
    return Redundancy(
        name=store.name,
        masters=tuple(sorted(masters)),
        writes_per_s=writes_per_s,
        has_stale_replica=any(server.process.running for server in behind),
        has_dead_server=any(not server.process.running for server in behind),
        is_volatile=store.is_volatile,
    )
