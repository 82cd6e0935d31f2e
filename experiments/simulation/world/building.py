"""Build a world from a design and a profile."""

from collections.abc import Mapping, Sequence
from functools import partial
from itertools import combinations
from typing import Literal

from sengu.experiments.simulation.world.applications import build_instances, connect
from sengu.experiments.simulation.world.callees import Callees
from sengu.experiments.simulation.world.faults import draw_faults, replay_faults
from sengu.experiments.simulation.world.kinds import CLUSTERS, FRONTS, MANAGERS, STORES, StoreKind
from sengu.experiments.simulation.world.lookups import Directory, published_names
from sengu.experiments.simulation.world.operators import OnCallCrews, start_operators, switch_over
from sengu.experiments.simulation.world.patch_days import schedule_planned_work
from sengu.experiments.simulation.world.planned_swaps import PlannedSwaps
from sengu.experiments.simulation.world.pod_operations import (
    RollingUpdate,
    blocks_drain,
    has_hook,
    may_evict,
)
from sengu.experiments.simulation.world.service_state import ServiceState
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.errors import SpecError
from sengu.experiments.spec.profile import ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.design.links import declared_links
from sengu.models.assembly.faults.targets import LeaderAlias, PodOperations, Targets
from sengu.models.base.hosts.infrastructure import PUBLIC, Infrastructure
from sengu.models.base.people.on_call import FAILOVER_JOBS
from sengu.models.base.stores.failover import Manager, ManagerOf
from sengu.models.base.stores.fronts import BuildContext, StaticAddress
from sengu.models.base.stores.runbook import Runbook
from sengu.models.base.stores.store import Clusters, Store
from sengu.models.consul.cluster import ConsulCluster
from sengu.models.names.manual_entries import build_local_resolvers, write_manual_entries
from sengu.models.names.names import Names, build_names
from sengu.models.script.code import missing_code_error, to_function_name
from sengu.models.script.script import Script
from sengu.sim.distributions import Distribution
from sengu.sim.engine import Kernel
from sengu.sim.faults import FaultBoard
from sengu.sim.recorded_faults import RecordedFault
from sengu.sim.repair import Crew
from sengu.sim.trace import Trace


def build_world(
    design: DesignSpec,
    profile: ProfileSpec,
    kernel: Kernel,
    *,
    traced: bool,
    faults: Sequence[RecordedFault] | None = None,
    driven: bool = False,
) -> World:
    """Build the world in its steady state.

    If ``faults`` is given, these recorded faults are replayed and none are drawn. If ``driven``,
    faults and planned work start only on request. Everything is built in a fixed order, by name, so
    the order of entries in a file has no effect. Raises ValueError for an unknown target.
    """
    # Hosts, data stores, applications and failover managers
    infra = _build_infrastructure(kernel, design, traced=traced)
    kinds = {name: kind for kind in STORES for name in design.stores_in(kind.block)}
    stores = {name: kind.build(infra, name) for name, kind in kinds.items()}
    applications = build_instances(infra)
    clusters: Clusters = {
        name: build(infra, stores, applications)
        for name, build in CLUSTERS.items()
        if getattr(design, name)
    }
    managers = _start_managers(infra, stores, clusters)

    # The connections of the clients
    context = BuildContext(stores, managers, clusters, applications, fronts={})
    directory = _build_directory(infra, context)
    connect(infra, applications, stores, directory)
    published = published_names(kernel, design, stores, applications, directory)

    # Faults. Their targets refer to the world, which does not exist yet.
    board = FaultBoard(kernel, infra.trace)
    swaps: dict[str, PlannedSwaps] = {}
    built: list[World] = []
    targets = _build_targets(infra, swaps, built)
    crew, on_call = _build_crews(kernel, profile, infra.trace)
    if faults is None:
        sources, boot_sources = draw_faults(design, profile, targets, board, crew, driven=driven)
    else:
        sources, boot_sources = replay_faults(faults, design, profile, targets, board, crew)

    world = World(
        kernel=kernel,
        trace=infra.trace,
        hosts=infra.hosts,
        processes=infra.table.by_name,
        network=infra.network,
        stores=stores,
        managers=managers,
        clusters=clusters,
        directory=directory,
        applications=applications,
        service=ServiceState(kernel, design, infra.network, managers, applications, published),
        board=board,
        targets=targets,
        crews=(crew, *on_call) if crew is not None and on_call is not None else (),
        sources=sources,
        boot_sources=boot_sources,
        swaps=swaps,
    )
    built.append(world)

    _start_runbook_users(world, infra, kinds, profile, on_call)
    if not driven:
        schedule_planned_work(world, design, profile, faults)
    return _settle(world)


def _build_infrastructure(kernel: Kernel, design: DesignSpec, *, traced: bool) -> Infrastructure:
    """Build the hosts and processes; the servers of some stores are started by their manager."""
    blocks = (getattr(design, kind.block) for kind in MANAGERS if kind.starts_servers)
    managed = frozenset(name for block in blocks for name in block)
    return Infrastructure.from_design(kernel, design, traced=traced, started_by_manager=managed)


def _start_managers(
    infra: Infrastructure, stores: Mapping[str, Store], clusters: Clusters
) -> dict[str, Manager]:
    """Start the failover managers, and return them by store."""
    design = infra.design
    managers = {}
    for kind in MANAGERS:
        if not getattr(design, kind.block):
            continue
        own_stores = _select_stores(design, kind.of, stores)
        for manager in kind.start(infra, own_stores, clusters):
            managers[manager.store.name] = manager

    return {name: managers.get(name) or ManagerOf(infra, store) for name, store in stores.items()}


def _select_stores(
    design: DesignSpec, block: str, stores: Mapping[str, Store]
) -> Mapping[str, Store]:
    """Return the stores of a design block, or all stores if ``block`` is empty."""
    return {name: stores[name] for name in design.stores_in(block)} if block else stores


def _start_runbook_users(
    world: World,
    infra: Infrastructure,
    kinds: Mapping[str, StoreKind],
    profile: ProfileSpec,
    on_call: OnCallCrews | None,
) -> None:
    """Start operators, providers and scripts, which all act on a store through its runbook."""
    runbooks = world.runbooks
    for name, kind in kinds.items():
        runbooks[name] = kind.runbook(world.stores[name], world.managers[name], world.clusters)

    start_operators(world, infra, profile.people, on_call)
    for name, manager in world.managers.items():
        manager.set_runbook(runbooks[name])
    start_scripts(world, infra, runbooks)


def _build_directory(infra: Infrastructure, context: BuildContext) -> Directory:
    """Start the name service, proxies and virtual IPs, and return their `Directory`."""
    names = _build_names(infra, context.clusters.get("consul"))
    stores = sorted(context.stores.items())
    static_addresses = {name: StaticAddress(infra.kernel, store) for name, store in stores}

    manual = infra.design.hosts_file
    if manual is not None:
        hosts = infra.design.hosts
        if not names:
            names = build_local_resolvers(manual, infra.hosts, lambda host: hosts[host].address)
        write_manual_entries(manual, names, static_addresses)

    for block, start in FRONTS.items():
        if getattr(infra.design, block):
            context.fronts[block] = start(infra, context)
    return Directory(infra, context, names, static_addresses)


def _settle(world: World) -> World:
    """Propagate the initial state, and clear the trace records that this produces."""
    for link in declared_links(world.service.design):
        world.network.route(*link)

    world.kernel.settle()
    world.network.prune_unused_paths(shared_hosts=[PUBLIC])
    world.trace.records.clear()
    return world


def _build_targets(
    infra: Infrastructure, swaps: Mapping[str, PlannedSwaps], built: Sequence[World]
) -> Targets:
    """Return the fault targets.

    ``swaps`` and ``built`` may still be empty. Before the first fault, the caller must fill
    ``swaps`` and append the finished world to ``built``.
    """
    _create_script_processes(infra)

    def begin(store: str) -> None:
        swaps[store].begin()

    def hand_over(store: str, fenced: bool) -> None:
        switch_over(built[0], store, fenced)

    updaters: dict[str, RollingUpdate] = {}

    def update(store: str, cause: str) -> None:
        if store not in updaters:
            updaters[store] = RollingUpdate(built[0], store)
        updaters[store].begin(cause)

    pods = PodOperations(
        tuple(sorted(name for name, host in infra.design.hosts.items() if host.pod)),
        blocks_drain=lambda pod: blocks_drain(built[0], pod),
        has_hook=lambda pod: has_hook(built[0], pod),
        may_evict=lambda pod, waited_ns: may_evict(built[0], pod, waited_ns),
        update=update,
    )

    design = infra.design
    return Targets(
        hosts=infra.hosts,
        processes=infra.table.by_name,
        network=infra.network,
        swaps={name: partial(begin, name) for name in design.swapped_stores},
        also=_host_aliases(design),
        switchovers={name: partial(hand_over, name) for name in design.stores},
        pods=pods,
        members=_hosts_by_store(design),
        leaders=_leader_aliases(design, built),
    )


def _hosts_by_store(design: DesignSpec) -> dict[str, tuple[str, ...]]:
    members: dict[str, list[str]] = {}
    for program in design.programs():
        if program.system.stores_data and program.group:
            members.setdefault(program.group, []).append(program.host)
    return {store: tuple(hosts) for store, hosts in members.items()}


def _host_aliases(design: DesignSpec) -> dict[str, str]:
    """Return the host behind each alternative name, unless a host has that name itself."""
    aliases = {}
    for host, spec in design.hosts.items():
        for name in spec.also:
            if name not in design.hosts:
                aliases[name] = host
    return aliases


def _leader_aliases(design: DesignSpec, built: Sequence[World]) -> dict[str, LeaderAlias]:
    """Return the aliases ``consul-leader`` and ``etcd-leader``, for the clusters that exist."""

    def find_leader(block: Literal["consul", "etcd"]) -> str | None:
        leader = built[0].clusters[block].leader
        return None if leader is None else leader.process.host.name

    aliases = {}
    if design.consul is not None:
        hosts = tuple(design.consul.servers)
        aliases["consul-leader"] = LeaderAlias(hosts, partial(find_leader, "consul"))
    if design.etcd is not None:
        hosts = tuple(design.etcd.members)
        aliases["etcd-leader"] = LeaderAlias(hosts, partial(find_leader, "etcd"))
    return aliases


def _build_names(infra: Infrastructure, consul: ConsulCluster | None) -> Names | None:
    spec = infra.design.names
    if spec is None or consul is None:
        return None

    hosts = infra.design.hosts
    return build_names(
        infra.kernel,
        spec,
        infra.hosts,
        infra.table,
        consul,
        lambda host: hosts[host].address,
        infra.design.hosts_by_service,
    )


def _build_crews(
    kernel: Kernel, profile: ProfileSpec, trace: Trace
) -> tuple[Crew | None, OnCallCrews | None]:
    """Return the crew that repairs machines, and the on-call operators, who fix software."""
    people = profile.people
    if people is None:
        return None, None

    def crew(path: str, fix: Distribution, fix_of: Mapping[str, Distribution]) -> Crew:
        return Crew(kernel, path, people.crew, people.acknowledge, fix, trace, fix_of)

    fix_of = {cause: fault.fix for cause, fault in profile.faults.items() if fault.fix is not None}
    repair_crew = crew("crew", people.fix, fix_of)

    decisions = dict.fromkeys(FAILOVER_JOBS, people.manual_failover)
    on_call = crew("on-call", people.restart, decisions)
    recovery = crew("on-call/recovery", people.manual_failover, {})
    return repair_crew, OnCallCrews(on_call, recovery)


def _create_script_processes(infra: Infrastructure) -> None:
    """Create the processes of all scripts without starting them.

    Raises SpecError if the code of a script is missing.
    """
    for name, spec in sorted(infra.design.scripts.items()):
        if not spec.has_code:
            raise SpecError(f"scripts.{name}", 0, 0, missing_code_error(name, spec.code))
        for host in sorted(spec.hosts):
            infra.table.make(name, host, spec.restart, spec.start_at_boot)


def start_scripts(world: World, infra: Infrastructure, runbooks: Mapping[str, Runbook]) -> None:
    """Start the scripts. A script may contact any host, so all routes are created."""
    if not infra.design.scripts:
        return

    build_request = Callees(world, runbooks).build_request
    for name, spec in sorted(infra.design.scripts.items()):
        for host in sorted(spec.hosts):
            process = world.processes[f"{name}@{host}"]
            script = Script(process, to_function_name(name), spec, infra.network, build_request)
            world.scripts[process.path] = script
            process.start()

    for first, second in combinations(infra.design.hosts, 2):
        infra.network.route(first, second)
