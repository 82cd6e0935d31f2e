"""The run-time check of a placement: before any fault, clients must write to the moved master."""

from itertools import compress

from sengu.experiments.cache.keys import hash_design
from sengu.experiments.cache.memoize import cached
from sengu.experiments.errors import StudyError
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.network.resolution import Resolution
from sengu.models.base.network.server import Server
from sengu.models.base.spec.cache import cache_per_design
from sengu.sim.engine import Kernel


def check_placement(placement: Placement, unmoved: DesignSpec, moved: DesignSpec) -> None:
    """Raise StudyError if moving the masters has left a client behind.

    A client that misses the master in the unmoved design too is a flaw of the design, which its
    trials show.
    """
    for store, client in _list_misled_clients(moved):
        if (store, client) not in _list_misled_clients(unmoved):
            raise StudyError(
                f"cannot simulate the design {placement.premise}: {client} would not find the "
                f"master of {store}; this is a bug in sengu"
            )


@cache_per_design
@cached(hash_design, is_cheap=True)
def _list_misled_clients(design: DesignSpec) -> tuple[tuple[str, str], ...]:
    """Return each store and client whose next connection may miss the initial master."""
    world = build_world(design, no_faults(), Kernel(), traced=False)

    misled = []
    for name, store in world.stores.items():
        writers = set(store.co_writers(store.first_master))
        for pool in world.service.pools[name]:
            servers = _list_first_choices(pool.resolution)
            if not servers or not servers <= writers:
                misled.append((name, pool.process.path))
    return tuple(misled)


def _list_first_choices(resolution: Resolution) -> set[Server]:
    """Return the servers that a client may try first."""
    if not resolution.shares:
        return set(resolution.servers)
    return set(compress(resolution.servers, resolution.shares))
