"""Record the scenes of a trial, and the request paths of a design, for their drawings."""

from collections.abc import Iterator, Sequence
from itertools import combinations, pairwise
from typing import Final

from sengu.experiments.figures.drawings.drawing import Drawing, draw
from sengu.experiments.figures.drawings.scene import (
    DOWN,
    HUNG,
    MASTER,
    AddressPair,
    HostState,
    ProcessState,
    Scene,
)
from sengu.experiments.simulation.timeline.lanes import lower_lanes
from sengu.experiments.simulation.timeline.states import STATES
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, run_trial
from sengu.experiments.simulation.trials.unserved import EVERYBODY, find_unserved_users
from sengu.experiments.simulation.world.world import World
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.network.server import Server
from sengu.models.base.stores.store import Store
from sengu.models.base.system import HEALTHY_STYLES, Lane
from sengu.sim.clock import NS_PER_S
from sengu.sim.watch import Watch

_SENTINEL_VOTES: Final = ("sdown", "odown", "failover")
"""The states in which a Sentinel reports the master as down."""


class SceneRecorder:
    """A recorder that captures a scene at every change. Attach it before the trial starts."""

    def __init__(self, trial: Trial) -> None:
        self._trial = trial
        self._world = world = trial.world
        self._lanes = [lane for lane in lower_lanes(world) if lane.name in world.processes]
        self._scenes: list[Scene] = []
        Watch(world.kernel, "drawing/scene", self._read_scene, self._append, initial=Scene())

    @property
    def scenes(self) -> list[Scene]:
        """All scenes, starting with the last one before the first fault (at a negative time)."""
        before = [scene for scene in self._scenes if scene.at_s < 0]
        return [*before[-1:], *self._scenes[len(before) :]]

    def _append(self, scene: Scene) -> None:
        at_s = (self._world.kernel.now - self._trial.fault_ns) / NS_PER_S
        if self._scenes and self._scenes[-1].at_s == at_s:
            self._scenes.pop()
        self._scenes.append(scene._replace(at_s=at_s))

    def _read_scene(self) -> Scene:
        world = self._world
        stores = world.stores
        return _infrastructure_scene(world)._replace(
            service=world.service.availability_class,
            unserved_share=(find_unserved_users(world.service) or EVERYBODY).share,
            processes=dict(_process_states(world, self._lanes)),
            masters={
                name: tuple(server.address for server in store.writable_masters)
                for name, store in stores.items()
            },
            replication=frozenset(
                pair for store in stores.values() for pair in _replication_pairs(world, store)
            ),
            requests=frozenset(_request_hops(world)),
            notes=tuple(_quorum_notes(world)),
        )


def record_scenes(config: TrialConfig) -> tuple[Trial, list[Scene]]:
    """Run a trial and return it with its scenes."""
    recorders: list[SceneRecorder] = []
    trial = run_trial(config, lambda trial: recorders.append(SceneRecorder(trial)))
    return trial, recorders[0].scenes


def draw_design(design: DesignSpec, *, small: bool = False) -> Drawing:
    """Lay out a design with its request paths. A ``small`` drawing shows programs as letters."""
    return draw(design, small=small)._replace(requests=_find_initial_requests(design))


def _find_initial_requests(design: DesignSpec) -> frozenset[AddressPair]:
    """Return the request paths before any fault, by simulating the design briefly.

    The result is empty for a design with scripts, because drawing must not run a user's code.
    """
    if design.scripts or not design.applications:
        return frozenset()
    return frozenset(_request_hops(run_trial(TrialConfig(design, (), NS_PER_S)).world))


def _infrastructure_scene(world: World) -> Scene:
    """Return a scene with only the state of the hosts and the network."""
    site_of = {name: host.site for name, host in sorted(world.service.design.hosts.items())}
    routes = set(combinations(site_of, 2))
    closed = {pair for pair in routes if not world.network.route(*pair).open}

    def site_pair(route: AddressPair) -> AddressPair:
        first, second = sorted(site_of[host] for host in route)
        return first, second

    working = {site_pair(route) for route in routes - closed}
    links = {link for link in map(site_pair, closed) if link[0] != link[1]} - working
    unexplained = {route for route in closed if site_pair(route) not in links}
    reachable = {*route for route in (routes - closed)}
    isolated = {*route for route in unexplained} - reachable
    hosts: dict[str, HostState] = {}
    for name in site_of:
        host = world.hosts[name]
        if host.down or host.paused:
            hosts[name] = "down" if host.down else "hung"
        elif name in isolated or host.slow_factor > 1.0 or host.disk_stalls:
            hosts[name] = "partitioned" if name in isolated else "slow"
    return Scene(
        hosts=hosts,
        broken_links=frozenset(links),
        broken_routes=frozenset(route for route in unexplained if isolated.isdisjoint(route)),
    )


def _process_states(world: World, lanes: Sequence[Lane]) -> Iterator[tuple[str, ProcessState]]:
    """Yield the state of each process; later entries for an address override earlier ones."""
    # An operator may start a monitor during the run, so query the managers each time.
    monitors = (lane for manager in world.managers.values() for lane in manager.lanes)
    for lane in (*lanes, *monitors):
        label = lane.read()
        yield lane.name, ProcessState(label, STATES[lane.kind].get(label, "nominal"))
    for store in world.stores.values():
        for address, server in store.servers.items():
            yield address, _server_state(store, server)
    for address, process in world.processes.items():
        if not process.running:
            yield address, HUNG if process.alive else DOWN


def _server_state(store: Store, server: Server) -> ProcessState:
    if server in store.writable_masters:
        return ProcessState(MASTER, "doubled" if len(store.writable_masters) > 1 else "leading")
    label = server.display_state
    look = STATES[store.lane].get(label, "nominal")
    if look == "leading" and not server.accepts_writes:
        return ProcessState("no writes", "alarmed")
    if look in HEALTHY_STYLES:
        # "Leading" here is a node of a multi-master cluster that is not the writer.
        return ProcessState(label if look == "leading" else "replica", "following")
    return ProcessState(label, look)


def _request_hops(world: World) -> Iterator[AddressPair]:
    for instance in world.instances:
        routes = [
            (connection.relay and connection.relay.process, pool.write_target.address)
            for pool in instance.pools
            if pool.write_target is not None and (connection := pool.connection) is not None
        ]
        routes += [
            (target.proxy, target.backend.process.path)
            for call in instance.calls
            if instance.process.running and call.success_share_for(())
            for target in call.shares
            if target.share and target.backend.process.running
        ]
        for proxy, server in routes:
            yield from pairwise([instance.process.path, *([proxy.path] if proxy else []), server])


def _replication_pairs(world: World, store: Store) -> Iterator[AddressPair]:
    for source in store.servers.values():
        if source.process.running and source.is_master:
            for target in store.in_sync_replicas(source):
                hosts = source.process.host.name, target.process.host.name
                # A server notices a dead link only after a timeout; no data flows meanwhile.
                if target.process.running and world.network.route(*hosts).open:
                    yield source.address, target.address


def _quorum_notes(world: World) -> Iterator[str]:
    for name, manager in world.managers.items():
        states = [lane.read() for lane in manager.lanes if lane.kind == "sentinel"]
        if votes := sum(state in _SENTINEL_VOTES for state in states):
            yield f"{votes} of {len(states)} Sentinels consider the master of {name} down"
    for lane in world.cluster_lanes:
        if STATES[lane.kind].get(state := lane.read()) not in HEALTHY_STYLES:
            yield f"{lane.name}: {state}"
