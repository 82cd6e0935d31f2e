"""Try each single fault for a day, and find the outages that operators could have ended.

The rule: with operators on call, an outage ends before the repair if a running instance can reach a
healthy copy of each store that it needs. It is evaluated here from the topology alone.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.outcomes.failure_modes import FailureMode, possible_faults
from sengu.experiments.simulation.recording.recorder import Recorder
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.world import World
from sengu.models.application.application import Application
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.network.server import Server
from sengu.sim.clock import from_seconds
from sengu.sim.engine import Kernel
from tests.support.people_worlds import PEOPLE
from tests.support.shipped_specs import profile_of

DAY_S: Final = 86_400
WORKED_AROUND_S: Final = 6 * 3600
"""By then, `PEOPLE` have had the time for every remedy and an escalation."""


class LastingOutcome(NamedTuple):
    """What a fault of a day did.

    Attributes:
        is_avoidable: whether the rule applies to it, with none of its exceptions.
        waits: whether users were still down after `WORKED_AROUND_S`.
        lasting_harm: the availability class two days after the repair, if it is a harm.
    """

    fault: str
    is_avoidable: bool
    waits: bool
    lasting_harm: str
    lost_writes: float


def list_lasting_faults(design: DesignSpec) -> list[FailureMode]:
    """Return the single faults that need a repair, each lasting a day."""
    modes = possible_faults(design, from_seconds(DAY_S))
    return [mode for mode in modes if mode.lasts_ns == from_seconds(DAY_S)]


def try_fault(design: DesignSpec, mode: FailureMode, seed: int = 0) -> LastingOutcome:
    """Simulate one fault with operators on call."""
    kernel = Kernel(seed=seed)
    profile = profile_of("no-faults").model_copy(update={"people": PEOPLE})
    world = build_world(design, profile, kernel, traced=False)
    recorder = Recorder(world)
    for fault in mode.script:
        fault.schedule(world.board, world.targets)

    start_ns = mode.script[0].at_ns
    kernel.run_until(start_ns + from_seconds(30))
    copies = {name: [*_iter_healthy(world, name)] for name in world.stores}
    is_possible = all(
        any(each.is_reachable and _can_serve(world, each, copies) for each in group)
        for group in world.applications.values()
    )

    kernel.run_until(start_ns + from_seconds(WORKED_AROUND_S))
    waits = bool(world.service.failing_applications)
    is_excepted = waits and _is_excepted(world)

    kernel.run_until(start_ns + from_seconds(3 * DAY_S))
    final_class = world.service.availability_class
    recorder.close()
    return LastingOutcome(
        fault=mode.name,
        is_avoidable=is_possible and not is_excepted,
        waits=waits,
        lasting_harm="" if final_class in ("good", "unprotected") else final_class,
        lost_writes=recorder.writes_lost,
    )


def _iter_healthy(world: World, store: str) -> Iterator[Server]:
    for server in world.stores[store].servers.values():
        process = server.process
        is_broken = process.host.disk_stalls or process.disk_full or server.refuses_logins
        if process.running and not is_broken:
            yield server


def _can_serve(world: World, instance: Application, copies: dict[str, list[Server]]) -> bool:
    host = instance.process.host.name

    def reaches(other: Server | Application) -> bool:
        return other.process.running and world.network.links(host, other.process.host.name)

    has_stores = all(
        any(world.network.links(host, copy.process.host.name) for copy in copies[pool.store])
        for pool in instance.pools
    )
    return has_stores and all(
        any(
            reaches(backend) and _can_serve(world, backend, copies)
            for backend in world.applications[call.callee]
        )
        for call in instance.calls
    )


def _is_excepted(world: World) -> bool:
    """Return whether a cut-off write quorum, a provider's part or an overload is at fault."""
    for name, store in world.stores.items():
        is_failing = not all(pool.is_serving for pool in world.service.pools[name])
        if is_failing and world.managers[name].is_run_by_provider:
            return True

        running = [server for server in store.servers.values() if server.process.running]
        for master in (server for server in running if server.is_master and server.lacks_replicas):
            if not all(master.is_linked_to(other.process) for other in running):
                return True
    return any(instance.is_overloaded for instance in world.instances)
