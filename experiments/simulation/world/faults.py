"""Attach the faults of a profile to their targets in a design."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from operator import itemgetter
from typing import NamedTuple

from sengu.experiments.spec.profile import FaultSpec, PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS, build_effect, target_host
from sengu.models.assembly.faults.targets import Targets
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.process import Process
from sengu.models.base.spec.blocks import shortest_timeout_ns
from sengu.models.base.stores.replication_faults import STOP_REPLICATION
from sengu.models.base.system import System
from sengu.sim.distributions import Distribution
from sengu.sim.fault_sources import FaultSource, TriggeredSource, source_path
from sengu.sim.faults import Effect, FaultBoard
from sengu.sim.recorded_faults import RecordedFault, RecordedSource
from sengu.sim.repair import Crew

Sources = tuple[tuple[FaultSource, ...], dict[TriggeredSource, str]]
"""The sources with a distribution of uptimes, and those of at-boot faults with their hosts."""


class _Group(NamedTuple):
    """Targets that one fault of a profile affects simultaneously, each with its effect."""

    cause: str
    spec: FaultSpec
    path: str
    effects: list[tuple[str, Effect]]
    crew: Crew | None

    @property
    def first_target(self) -> str:
        """The name of the first target."""
        target, _ = self.effects[0]
        return target

    def find_host(self, targets: Targets) -> Host:
        """Return the host at whose boot an at-boot fault may occur."""
        return target_host(self.spec.fault, self.first_target, targets)


def draw_faults(
    design: DesignSpec,
    profile: ProfileSpec,
    targets: Targets,
    board: FaultBoard,
    crew: Crew | None,
    *,
    driven: bool = False,
) -> Sources:
    """Create the sources that draw the faults of a profile from its distributions.

    They are sorted by cause and target. If ``driven``, only at-boot faults occur without a request.
    Raises ValueError for a target that is not in the design.
    """
    sources = []
    boot_sources = {}

    for group in _build_groups(design, profile, targets, crew):
        spec = group.spec
        if spec.every is not None:
            source = FaultSource(
                board.kernel,
                board,
                path=group.path,
                cause=group.cause,
                kind=spec.fault,
                members=group.effects,
                every=spec.every,
                lasts=_duration(spec, design, group.first_target),
                crew=group.crew,
                driven=driven,
                threshold_ns=_min_effective_ns(spec, design),
            )
            sources.append(source)
        elif spec.at_boot is not None:
            boot_source = TriggeredSource(
                board.kernel,
                board,
                path=group.path,
                cause=group.cause,
                kind=spec.fault,
                member=group.effects[0],
                p_trigger=spec.at_boot,
                lasts=_duration(spec, design, group.first_target),
                crew=group.crew,
            )
            host = group.find_host(targets)
            host.at_boot(boot_source.on_trigger)
            boot_sources[boot_source] = host.name

    return tuple(sources), boot_sources


def _duration(spec: FaultSpec, design: DesignSpec, target: str) -> Distribution | None:
    """Return the distribution of a fault's duration; a reboot defaults to the host's boot time."""
    is_reboot = FAULT_KINDS[spec.fault].duration == "a boot" and spec.repaired_by is None
    if is_reboot and spec.lasts is None:
        return design.hosts[target].boot
    return spec.lasts


def _min_effective_ns(spec: FaultSpec, design: DesignSpec) -> int:
    """Return the shortest duration at which a fault can have any effect, in ns."""
    if spec.felt_from is None or design.scripts:
        return 0
    return min(spec.felt_from, shortest_timeout_ns(design) or spec.felt_from)


def replay_faults(
    recorded: Sequence[RecordedFault],
    design: DesignSpec,
    profile: ProfileSpec,
    targets: Targets,
    board: FaultBoard,
    crew: Crew | None,
) -> Sources:
    """Replay the faults of an earlier run instead of drawing new ones; there are no `Sources`.

    Raises ValueError if the profile could not have produced one of them.
    """
    # Planned work still follows its schedule.
    recorded = [fault for fault in recorded if fault.cause not in profile.planned]

    matched = 0
    for group in _build_groups(design, profile, targets, crew):
        members = dict(group.effects)
        faults = [
            fault for fault in recorded if fault.cause == group.cause and fault.target in members
        ]
        matched += len(faults)

        source = RecordedSource(
            board.kernel,
            board,
            path=group.path,
            members=group.effects,
            recorded=faults,
            crew=group.crew,
            threshold_ns=_min_effective_ns(group.spec, design),
        )
        if group.spec.at_boot is None:
            source.schedule_all()
        else:
            group.find_host(targets).at_boot(source.on_trigger)

    if matched != len(recorded):
        raise ValueError(f"{len(recorded) - matched} recorded faults match no fault of the profile")
    return (), {}


def _build_groups(
    design: DesignSpec, profile: ProfileSpec, targets: Targets, crew: Crew | None
) -> Iterator[_Group]:
    for cause, spec in sorted(profile.list_faults(design.sites), key=itemgetter(0)):
        names = resolve_targets(spec, design)
        if spec.together and names:
            groups = {cause: names}
        else:
            groups = {name: (name,) for name in names}

        for name, members in groups.items():
            effects = [
                (target, build_effect(cause, spec.fault, target, targets, spec.options))
                for target in members
            ]
            repairer = crew if spec.repaired_by == "crew" else None
            yield _Group(cause, spec, source_path(cause, name), effects, repairer)


def resolve_targets(spec: FaultSpec | PlannedSpec, design: DesignSpec) -> tuple[str, ...]:
    """Return the sorted targets of a fault or of planned work in a design; there may be none."""
    targets = _select_targets(spec, design)
    if not isinstance(spec, FaultSpec):
        return targets

    if spec.fault == STOP_REPLICATION and spec.on in ("mysql", "stores"):
        # These groups include servers that replicate otherwise, such as those of Galera.
        programs = FAULT_KINDS[STOP_REPLICATION].programs
        servers = design.processes_of(*(system for system in SYSTEMS if system.name in programs))
        return tuple(target for target in targets if target in servers)

    if spec.fault != "partition":
        return targets
    if spec.on == "sites" and len(targets) == 1:
        return ()
    has_both_sites = len(design.sites) == 2 and set(design.sites) <= set(targets)
    if has_both_sites and not spec.one_way:
        # Either site names the same partition.
        return tuple(target for target in targets if target != design.sites[1])
    return targets


def _select_targets(spec: FaultSpec | PlannedSpec, design: DesignSpec) -> tuple[str, ...]:
    if not isinstance(spec.on, str):
        return tuple(sorted(spec.on))

    targets_stores = isinstance(spec, FaultSpec) and "store" in FAULT_KINDS[spec.fault].rows
    if spec.on == "stores" and targets_stores:
        return tuple(sorted(design.stores))

    if spec.on == "hosts":
        return tuple(sorted(design.hosts))
    if spec.on == "busy-hosts":
        return tuple(sorted(name for name, host in design.hosts.items() if host.busy))
    if spec.on == "sites":
        return design.sites
    if spec.on == "site-paths":
        return tuple(f"{first}-{second}" for first, second in combinations(design.sites, 2))

    if spec.on == "stores":
        return _list_servers(design)
    systems = [system for system in SYSTEMS if system.selector == spec.on]
    if systems:
        return design.processes_of(*systems)

    for system in SYSTEMS:
        if spec.on == system.host_selector:
            hosts = {program.host for program in design.programs() if program.system is system}
            return tuple(sorted(hosts))
    raise ValueError(f"unknown group of targets '{spec.on}'")


def _list_servers(design: DesignSpec) -> tuple[str, ...]:
    stores = (system for system in SYSTEMS if system.stores_data)
    return tuple(process for system in stores for process in design.processes_of(system))


def first_store_host(design: DesignSpec) -> str:
    """Return the host of the first server of a data store, or any host if there is no store."""
    servers = _list_servers(design)
    if not servers:
        return min(design.hosts)
    return servers[0].partition("@")[2]


def find_unkilled_stores(design: DesignSpec, profile: ProfileSpec) -> list[System]:
    """Return the kinds of store that no ``kill`` fault targets, if the profile has such faults."""
    kills = [spec for spec in profile.faults.values() if spec.fault == "kill"]
    if not kills:
        return []

    killed = {*resolve_targets(spec, design) for spec in kills}
    unkilled = []
    for system in SYSTEMS:
        if not system.stores_data:
            continue
        servers = design.processes_of(system)
        if servers and killed.isdisjoint(servers):
            unkilled.append(system)
    return unkilled


def unsupervised_kill_targets(
    design: DesignSpec, profile: ProfileSpec, processes: Mapping[str, Process]
) -> dict[str, list[str]]:
    """Return, for each cause, the unsupervised processes that would stay down after a kill."""
    by_cause = {}
    for cause, spec in sorted(profile.faults.items()):
        if spec.fault != "kill":
            continue
        names = resolve_targets(spec, design)
        unsupervised = [name for name in names if processes[name].is_unsupervised]
        if unsupervised:
            by_cause[cause] = unsupervised
    return by_cause
