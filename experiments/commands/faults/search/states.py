"""Abstract states: the search's view of a world, without clocks and counters."""

from __future__ import annotations

from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.trial import Trial
from sengu.experiments.simulation.world.service_state import AvailabilityClass
from sengu.experiments.simulation.world.world import World
from sengu.models.base.stores.store import Store
from sengu.sim.watch import Watch

STALE_WRITES: Final = 20
"""Heuristic: a server that lacks more acknowledged writes than this is stale."""


class ServerState(NamedTuple):
    """One server of a data store.

    Attributes:
        address, host: where the server runs.
        status: its role or halt state, as a timeline shows it.
        running: whether its process is alive and not paused.
        is_master: whether it considers itself the master.
        accepts: whether it would acknowledge a write.
        in_sync: whether it replicates from a master that accepts writes.
    """

    address: str
    host: str
    status: str
    running: bool
    is_master: bool
    accepts: bool
    in_sync: bool


class State(NamedTuple):
    """The parts of a world's state that the search distinguishes.

    Attributes:
        servers: the servers of all data stores.
        control: the stage of each failover in progress, and the state of each consensus cluster.
        service: the current availability class.
        active_faults: the number of faults that are not yet repaired.
    """

    servers: tuple[ServerState, ...]
    control: tuple[str, ...]
    service: AvailabilityClass
    active_faults: int

    @property
    def writers(self) -> set[str]:
        """The hosts whose servers accept writes."""
        return {server.host for server in self.servers if server.accepts}


class Phase(NamedTuple):
    """A state and its start time, in ns since the start of the script.

    ``stale`` lists the addresses of the servers that lacked acknowledged writes at that time.
    """

    start_ns: int
    state: State
    stale: tuple[str, ...]


class StateRecorder:
    """A recorder of the phases of a trial."""

    def __init__(self) -> None:
        self.phases: list[Phase] = []

    def attach(self, trial: Trial) -> None:
        """Start recording; the first phase is the steady state before any fault."""
        world = trial.world
        self.phases = []

        def record(state: State) -> None:
            stale = (
                address for store in world.stores.values() for address in _list_stale_servers(store)
            )
            self.phases.append(Phase(world.kernel.now - trial.start_ns, state, tuple(stale)))

        unknown = State((), (), "good", -1)
        Watch(world.kernel, "search/state", lambda: _read_state(world), record, initial=unknown)


def _read_state(world: World) -> State:
    servers = (server for store in world.stores.values() for server in _servers(store))
    stages = (
        manager.current_stage
        for manager in world.managers.values()
        if not manager.store.writable_masters
    )
    clusters = (lane.read() for lane in world.cluster_lanes)
    return State(
        tuple(servers), (*stages, *clusters), world.service.availability_class, world.board.active
    )


def _servers(store: Store) -> list[ServerState]:
    masters = store.writable_masters
    in_sync = [replica for master in masters for replica in store.in_sync_replicas(master)]
    return [
        ServerState(
            server.address,
            server.process.host.name,
            server.process.halt_label or server.display_state,
            server.process.running,
            server.is_master,
            server in masters,
            server in in_sync,
        )
        for server in store.servers.values()
    ]


def _list_stale_servers(store: Store) -> list[str]:
    servers = store.servers.values()
    return [
        server.address
        for server in servers
        if any(
            store.count_exclusive_writes(other, [server]) > STALE_WRITES
            for other in servers
            if other is not server
        )
    ]
