"""The clients of a new world that may not find their data store's master."""

from itertools import compress

from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
lazy from sengu.experiments.simulation.world.world import World


def list_misled_clients(world: World) -> tuple[tuple[str, str], ...]:
    """Return each store and client whose next connection may miss the initial master."""
    misled = []
    for name, store in world.stores.items():
        writers = set(store.co_writers(store.first_master))
        for pool in world.service.pools.get(name, ()):
            servers = _list_first_choices(pool.resolution)
            if not servers or not servers <= writers:
                misled.append((name, pool.process.path))
    return tuple(misled)


def _list_first_choices(resolution: Resolution) -> set[Server]:
    """Return the servers that a client may try first."""
    if not resolution.shares:
        return set(resolution.servers)
    return set(compress(resolution.servers, resolution.shares))
