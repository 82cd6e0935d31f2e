"""The recurring faults and the planned work of a design under a profile."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from sengu.experiments.results.statistics.coincidence import p_three_or_more
from sengu.experiments.simulation.recording.driven_world import SERVICE_LIFE_YEARS
from sengu.experiments.simulation.recording.failovers import TRANSIENT_KINDS
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.simulation.world.patch_days import build_maintenance
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.profile import PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import YEAR_NS, YEAR_S
from sengu.sim.distributions import Distribution, Exponential
from sengu.sim.engine import Kernel

BOOTING_KINDS: Final = ("down", "shutdown", "reboot")
"""The faults that end with a boot of their hosts.

An at-boot fault after any other boot, as after fencing, counts as part of that incident.
"""


class IncidentSource(NamedTuple):
    """A recurring fault of a profile, on one target.

    Attributes:
        cause: its name in the profile.
        target: the host, process, site or link; several are joined by commas.
        per_year: its rate.
        is_transient: nothing crashes, as in a pause or a partition.
        every: the distribution of the time between faults; None for planned work, and for an
            at-boot fault.
        duration: the distribution of its duration or repair; None if that is constant.
        number: its index in `World.sources`, or in `World.boot_sources`.
        exposed_hosts: the hosts of the site, if the fault affects only some of them.
        p_affected: the probability that it affects each of these.
        planned: the schedule, if this is planned work.
        booted_hosts: the hosts with an at-boot fault that boot when it ends.
        follows: for an at-boot fault, the sources that boot its host.
    """

    cause: str
    target: str
    per_year: float
    is_transient: bool = False
    every: Distribution | None = None
    duration: Distribution | None = None
    number: int = -1
    exposed_hosts: tuple[str, ...] = ()
    p_affected: float = 1.0
    planned: PlannedSpec | None = None
    booted_hosts: tuple[str, ...] = ()
    follows: tuple[IncidentSource, ...] = ()

    @property
    def name(self) -> str:
        """The cause and the target, such as ``zone-outage room-b``."""
        return f"{self.cause} {self.target}"

    @property
    def has_memory(self) -> bool:
        """Whether the time to the next fault depends on the time since the last one."""
        return bool(self.planned) or not isinstance(self.every, Exponential | None)

    @property
    def windows_ns(self) -> range:
        """The start of each maintenance window in a service life; empty for a fault."""
        if self.planned is None:
            return range(0)
        return range(self.planned.first_ns, SERVICE_LIFE_YEARS * YEAR_NS, self.planned.every)

    @property
    def p_effective(self) -> float:
        """The probability that the fault affects at least one host."""
        return 1.0 - (1.0 - self.p_affected) ** max(1, len(self.exposed_hosts))

    @property
    def effective_per_year(self) -> float:
        """The rate of the faults that affect at least one host."""
        return self.per_year * self.p_effective

    @property
    def p_active(self) -> float:
        """The share of the time in which the fault affects a host; 0 for planned work."""
        if self.every is None:
            return min(1.0, self.stands_s / YEAR_S)
        p_idle = self.per_year * self.every.mean_s / YEAR_S
        return max(0.0, 1.0 - p_idle) * self.p_effective

    @property
    def mean_active_s(self) -> float:
        """The mean duration that `p_active` implies."""
        return self.p_active * YEAR_S / self.effective_per_year

    @property
    def follows_shares(self) -> tuple[float, ...]:
        """The share of an at-boot fault's occurrences that follow each source of ``follows``."""
        boots = _count_boots(self.follows)
        return tuple(round(_count_boots([earlier]) / boots, 9) for earlier in self.follows)

    def can_affect(self, design: DesignSpec, processes: Sequence[str]) -> bool:
        """Return whether it may stop or cut off one of some processes, such as ``etcd@a``."""
        hosts = {process.rpartition("@")[2] for process in processes}
        places = {*processes, *hosts, *(design.hosts[host].site for host in hosts)}
        for target in self.target.split(", "):
            is_local = "@" in target or target in design.hosts or target in design.sites
            if target in places or (processes and not is_local):
                return True
        return False

    @property
    def stands_s(self) -> float:
        """The seconds a year in which the fault is active; 0 if its duration is constant."""
        return 0.0 if self.duration is None else self.per_year * self.duration.mean_s


def compute_three_faults_s(sources: Iterable[IncidentSource]) -> float:
    """Return the seconds a year with three or more active faults, if they are independent."""
    return YEAR_S * p_three_or_more(source.p_active for source in sources)


def list_sources(design: DesignSpec, profile: ProfileSpec) -> list[IncidentSource]:
    """Return the recurring faults and the planned work of a design under a profile."""
    world = build_world(design, profile, Kernel(), traced=False, driven=True)
    return read_sources(world, profile)


def read_sources(world: World, profile: ProfileSpec) -> list[IncidentSource]:
    """Return `list_sources` of a world that was built under this profile."""
    sources = [_read_fault(world, profile, number) for number in range(len(world.sources))]
    sources += _list_planned_work(world, profile)
    return [*sources, *_list_boot_faults(world, sources)]


def _read_fault(world: World, profile: ProfileSpec, number: int) -> IncidentSource:
    source = world.sources[number]
    target = ", ".join(source.targets)
    spec = profile.faults[source.cause].select_part(target, world.service.design.sites)
    # An alternating renewal process: an uptime starts when the previous fault ends.
    cycle_s = source.every.mean_s
    if source.duration_source:
        duration, _ = source.duration_source
        cycle_s += duration.mean_s
    exposed_hosts: tuple[str, ...] = ()
    p_affected = 1.0
    if spec.options.share is not None and target in world.service.design.sites:
        exposed_hosts = tuple(sorted(world.targets.names.hosts_of(target)))
        p_affected = spec.options.share or 1.0
    return IncidentSource(
        cause=source.cause,
        target=target,
        per_year=YEAR_S / cycle_s,
        is_transient=spec.fault in TRANSIENT_KINDS,
        every=source.every,
        duration=source.random_duration_source[0] if source.random_duration_source else None,
        number=number,
        exposed_hosts=exposed_hosts,
        p_affected=p_affected,
        booted_hosts=_list_booted_hosts(world, spec.fault, source.targets),
    )


def list_chosen_servers(design: DesignSpec) -> list[str]:
    """Return the processes of which each client uses a random one for a long time.

    These are the instances behind shuffled hosts lines, and the servers of stores with ``reads``.
    """
    read_stores: set[str] = set()
    callees: set[str] = set()
    for client in design.applications.values():
        read_stores.update(store for store, use in client.stores.items() if use.reads)
        if design.has_shuffled_lines:
            callees.update(client.calls)
    processes = []
    for program in design.programs():
        is_read = program.system.stores_data and program.group in read_stores
        if is_read or program.group in callees:
            processes.append(f"{program.process}@{program.host}")
    return processes


def _list_planned_work(world: World, profile: ProfileSpec) -> Iterator[IncidentSource]:
    for cause, planned in sorted(profile.planned.items()):
        targets = resolve_targets(planned, world.service.design)
        kind = build_maintenance(targets, None).kind
        hosts = _list_booted_hosts(world, kind, targets)
        source = IncidentSource(cause, kind, 0.0, planned=planned, booted_hosts=hosts)
        if targets and source.windows_ns:
            yield source._replace(per_year=len(source.windows_ns) / SERVICE_LIFE_YEARS)


def _list_booted_hosts(world: World, kind: str, targets: Sequence[str]) -> tuple[str, ...]:
    if kind not in BOOTING_KINDS or not world.boot_sources:
        return ()
    hosts = {*world.targets.names.hosts_of(target) for target in targets}
    return tuple(sorted(hosts.intersection(world.boot_sources.values())))


def _count_boots(sources: Sequence[IncidentSource]) -> float:
    """Return the boots a year of a host that all these sources can affect."""
    return sum(source.per_year * source.p_affected for source in sources)


def _list_boot_faults(world: World, sources: Sequence[IncidentSource]) -> Iterator[IncidentSource]:
    """Yield each at-boot fault, at the rate that follows from the boots of its host."""
    for number, (source, host) in enumerate(world.boot_sources.items()):
        follows = tuple(earlier for earlier in sources if host in earlier.booted_hosts)
        fault = source.lifecycle
        per_year = source.p_trigger * _count_boots(follows)
        if per_year:
            yield IncidentSource(
                cause=fault.cause,
                target=fault.target,
                per_year=per_year,
                is_transient=fault.kind in TRANSIENT_KINDS,
                duration=fault.duration_source[0] if fault.duration_source else None,
                number=number,
                follows=follows,
            )
