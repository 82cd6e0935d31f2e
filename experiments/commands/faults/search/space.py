"""The search space of a design: its possible faults and their durations."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import chain, combinations, islice
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import Candidate, round_to_seconds
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.simulation.world.world import World
from sengu.experiments.spec.symmetry import host_roles
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.targets import TargetType
from sengu.models.base.spec.blocks import design_timeouts_ns
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel


class FaultVariant(NamedTuple):
    """A fault kind on one type of target (``sort``), and how often the search tries it."""

    kind: str
    sort: TargetType
    weight: float
    options: str = ""


VARIANTS: Final = (
    FaultVariant("down", "host", 4),
    FaultVariant("isolate", "host", 4),
    FaultVariant("cut", "pair", 3),
    FaultVariant("partition", "group", 2),
    FaultVariant("hang", "host", 1.5),
    FaultVariant("hang", "process", 2),
    FaultVariant("kill", "process", 2),
    FaultVariant("reboot", "host", 1),
    FaultVariant("shutdown", "host", 1),
    FaultVariant("down", "site", 0.5),
    FaultVariant("restart", "process", 0.5),
    FaultVariant("down", "process", 0.5),
    FaultVariant("switchover", "store", 0.5),
    FaultVariant("cut", "pair", 0.4, "one-way"),
    FaultVariant("loss", "host", 0.3, "p 40%"),
    FaultVariant("drain", "host", 0.3),
    FaultVariant("evict", "host", 0.3),
    FaultVariant("disk-stall", "host", 0.3),
    FaultVariant("flap", "host", 0.2, "every 10s"),
    FaultVariant("kill-backend", "process", 0.2),
    FaultVariant("swap", "store", 0.2),
    FaultVariant("flap", "pair", 0.1, "every 10s"),
    FaultVariant("loss", "pair", 0.1, "p 40%"),
    FaultVariant("isolate", "host", 0.1, "inbound"),
    FaultVariant("isolate", "host", 0.1, "outbound"),
    FaultVariant("isolate", "host", 0.1, "refuse"),
    FaultVariant("isolate", "site", 0.1),
    FaultVariant("slow", "host", 0.1, "fsync 3s"),
    FaultVariant("disk-full", "process", 0.1),
    FaultVariant("logins", "process", 0.1),
    FaultVariant("latent", "process", 0.1),
    FaultVariant("fence", "process", 0.1),
    FaultVariant("reload", "process", 0.05),
    FaultVariant("starve", "host", 0.05, "by 20 fsync 2s"),
    FaultVariant("delay", "host", 0.05, "by 500ms"),
    FaultVariant("detour", "pair", 0.05, "by 200ms p 10%"),
    FaultVariant("resolv-conf", "host", 0.05),
)
"""Every fault kind but ``stop-replication``, which occurs only where a user asks for it.

The chosen weights favour clean faults, which are easy to reproduce.
"""

MAX_TWINS: Final = 4
"""Heuristic: the number of interchangeable hosts that get faults, besides their replicas."""

MAX_TARGETS: Final = 300
"""Heuristic: the maximum number of links or partitions; up to nine hosts are fully covered."""

SHORTEST_LONG_NS: Final = 90 * NS_PER_S
"""Heuristic: a long fault outlasts timeouts of a minute, such as ``wal_sender_timeout``."""


DEFAULT_DETECTION_NS: Final = 10 * NS_PER_S
"""The detection time that is assumed for a design without a failure detector."""


class _Target(NamedTuple):
    """The target of a fault as ``sengu inject`` names it, and the hosts that it affects."""

    name: str
    hosts: tuple[str, ...]


class FaultSpace:
    """The faults that a search may use.

    Attributes:
        names: the hosts, sites and processes of the design.
        roles: a number for each host; interchangeable hosts share one.
        candidates: the faults of each variant that this design can have.
        detection_ns: the detection time of the slowest failure detector.
        long_ns: a duration within which the design has reacted to a fault.
        timers_ns: the design's timeouts, near which durations are chosen.
        bystanders: hosts that run only applications and proxies.
    """

    def __init__(self, design: DesignSpec, variants: tuple[FaultVariant, ...] = VARIANTS) -> None:
        world = build_world(design, no_faults(), Kernel(), traced=False)
        self.design = design
        self.variants = variants
        self.names = world.targets.names
        self._network = world.network

        self.roles = _assign_roles(design, world)
        self._hosts = _representatives(design, self.roles)
        self.bystanders = _find_bystanders(design, world)

        detections_ns = [manager.detection_ns for manager in world.managers.values()]
        slowest_ns = max(detections_ns, default=0)
        self.detection_ns = round_to_seconds(slowest_ns or DEFAULT_DETECTION_NS)
        self.long_ns = min(max(3 * self.detection_ns, SHORTEST_LONG_NS), REPAIRED_NS)

        timers_ns = {self.detection_ns, *design_timeouts_ns(design)}
        self.timers_ns = sorted(ns for ns in timers_ns if NS_PER_S <= ns <= self.long_ns)

        self.candidates: dict[FaultVariant, tuple[Candidate, ...]] = {}
        for variant in variants:
            faults = tuple(self._list_candidates(variant))
            if faults:
                self.candidates[variant] = faults

    def signature(self, fault: Candidate) -> tuple[object, ...]:
        """Return a key that is equal for the same fault on interchangeable hosts."""
        roles = [self.roles[host] for host in fault.hosts]
        # The order of the hosts matters only for a fault that has a direction.
        if fault.options != "one-way":
            roles.sort()

        site_count = len({self.names.site_of[host] for host in fault.hosts})
        return fault.kind, fault.options, fault.program, site_count, *roles

    def _list_candidates(self, variant: FaultVariant) -> Iterator[Candidate]:
        """Yield the variant's fault on each target that it applies to."""
        for target in self._list_targets(variant):
            try:
                resolved = resolve_target(variant.kind, target.name, self.names)
            except ValueError:
                continue  # invalid for this target: only a pod can be evicted, for example
            if resolved.sort != variant.sort:
                continue

            program = self.names.program_of(target.name) if resolved.sort == "process" else ""
            yield Candidate(
                kind=variant.kind,
                target=target.name,
                options=variant.options,
                hosts=target.hosts,
                program=program,
                weight=variant.weight,
            )

    def _list_targets(self, variant: FaultVariant) -> list[_Target]:
        """Return the targets of the variant's target type."""
        match variant.sort:
            case "host":
                return [_Target(host, hosts=(host,)) for host in self._hosts]
            case "site":
                return self._list_sites()
            case "store":
                return [_Target(store, hosts=()) for store in self.names.stores]
            case "process":
                return self._list_processes()
            case "pair":
                return self._list_links(is_one_way=variant.options == "one-way")
            case "group":
                return self._list_partitions()

    def _list_sites(self) -> list[_Target]:
        """Return the sites that have more than one host."""
        sites = [_Target(site, self.names.hosts_of(site)) for site in self.design.sites]
        return [site for site in sites if len(site.hosts) > 1]

    def _list_processes(self) -> list[_Target]:
        """Return the processes on the representative hosts."""
        processes = []
        for name in self.names.processes:
            _, _, host = name.rpartition("@")
            if host in self._hosts:
                processes.append(_Target(name, hosts=(host,)))
        return processes

    def _list_links(self, *, is_one_way: bool) -> list[_Target]:
        """Return the links between peers; a one-way link is listed in both directions."""
        bystanders_last = sorted(self._hosts, key=lambda host: host in self.bystanders)
        connected = (
            (first, second)
            for first, second in combinations(bystanders_last, 2)
            if second in self._network.find_peers(first)
        )
        links = list(islice(connected, MAX_TARGETS))

        if is_one_way:
            links += [(second, first) for first, second in links]
        return [_Target("-".join(link), hosts=link) for link in links]

    def _list_partitions(self) -> list[_Target]:
        """Return the groups that a partition can cut off: sites, then 2 to half of the hosts."""
        names_by_group = {site.hosts: site.name for site in self._list_sites()}

        sizes = range(2, len(self._hosts) // 2 + 1)
        groups = chain.from_iterable(combinations(self._hosts, size) for size in sizes)
        for group in islice(groups, MAX_TARGETS):
            names_by_group.setdefault(group, ",".join(group))
        return [_Target(name, hosts=group) for group, name in names_by_group.items()]


def _assign_roles(design: DesignSpec, world: World) -> dict[str, int]:
    """Return a number for each host, which is equal for interchangeable hosts."""
    master_hosts = set()
    for store in world.stores.values():
        for server in store.servers.values():
            if server.is_master:
                master_hosts.add(server.process.host.name)

    # An elected master is not named in the design, but its host has a different role.
    # Each role of the design is therefore split in two, with the odd number for masters.
    roles = {}
    for host, role in host_roles(design).items():
        roles[host] = 2 * role + 1 if host in master_hosts else 2 * role
    return roles


def _find_bystanders(design: DesignSpec, world: World) -> set[str]:
    """Return the hosts that run only applications and proxies."""
    client_sections = {"applications", *world.frontends} if design.stores else set()
    backend_hosts = {
        program.host
        for program in design.programs()
        if program.text and program.place[0] not in client_sections
    }
    return design.hosts.keys() - backend_hosts


def _representatives(design: DesignSpec, roles: dict[str, int]) -> list[str]:
    """Symmetry reduction: return a few hosts of each role, and their replicas."""
    hosts_by_role: dict[int, list[str]] = defaultdict(list)
    for host in design.hosts:
        hosts_by_role[roles[host]].append(host)

    chosen: set[str] = set()
    for hosts in hosts_by_role.values():
        chosen.update(hosts[:MAX_TWINS])

    replicas = {program.host for program in design.programs() if program.copies in chosen}
    return sorted(chosen | replicas)
