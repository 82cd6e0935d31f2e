"""Abstract states: the search's view of a world, without clocks and counters."""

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
            stale: list[str] = []
            for store in world.stores.values():
                stale += _list_stale_servers(store)

            start_ns = world.kernel.now - trial.start_ns
            self.phases.append(Phase(start_ns=start_ns, state=state, stale=tuple(stale)))

        # No real state equals this one, so the first reading is recorded as a change.
        unknown = State(servers=(), control=(), service="good", active_faults=-1)
        Watch(world.kernel, "search/state", lambda: _read_state(world), record, initial=unknown)


def _read_state(world: World) -> State:
    """Return the current abstract state of a world."""
    servers: list[ServerState] = []
    for store in world.stores.values():
        servers += _read_servers(store)

    failover_stages = [
        manager.current_stage
        for manager in world.managers.values()
        if not manager.store.writable_masters
    ]
    cluster_states = [lane.read() for lane in world.cluster_lanes]

    return State(
        servers=tuple(servers),
        control=(*failover_stages, *cluster_states),
        service=world.service.availability_class,
        active_faults=world.board.active,
    )


def _read_servers(store: Store) -> list[ServerState]:
    """Return the current state of each server of a data store."""
    masters = store.writable_masters
    in_sync = [*store.in_sync_replicas(master) for master in masters]

    return [
        ServerState(
            address=server.address,
            host=server.process.host.name,
            status=server.process.halt_label or server.display_state,
            running=server.process.running,
            is_master=server.is_master,
            accepts=server in masters,
            in_sync=server in in_sync,
        )
        for server in store.servers.values()
    ]


def _list_stale_servers(store: Store) -> list[str]:
    """Return the addresses of servers that lack more than `STALE_WRITES` of another's writes."""
    servers = store.servers.values()
    stale = []
    for server in servers:
        others = (other for other in servers if other is not server)
        missing_counts = (store.count_exclusive_writes(other, [server]) for other in others)
        if any(count > STALE_WRITES for count in missing_counts):
            stale.append(server.address)
    return stale
