"""The search space of a design: its possible faults and their durations."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from itertools import chain, combinations, islice
from typing import Final, NamedTuple

from sengu.experiments.commands.faults.search.chain import Candidate, round_to_seconds
from sengu.experiments.fmea.failure_modes import REPAIRED_NS
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.experiments.spec.symmetry import host_roles
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import resolve_target
from sengu.models.assembly.faults.targets import TargetType
from sengu.models.base.spec.blocks import design_timeouts_ns
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel


class FaultVariant(NamedTuple):
    """A fault kind on one type of target, and its weight in the search."""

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
        self.design, self.variants = design, variants
        self.names, self._network = world.targets.names, world.network
        # An elected master is not named in the design, but its host has a different role.
        servers = (server for store in world.stores.values() for server in store.servers.values())
        masters = {server.process.host.name for server in servers if server.is_master}
        roles = host_roles(design)
        self.roles = {host: 2 * role + (host in masters) for host, role in roles.items()}
        self._hosts = _representatives(design, self.roles)
        detections_ns = (manager.detection_ns for manager in world.managers.values())
        self.detection_ns = round_to_seconds(max(detections_ns, default=0) or 10 * NS_PER_S)
        self.long_ns = min(max(3 * self.detection_ns, SHORTEST_LONG_NS), REPAIRED_NS)
        timers_ns = (self.detection_ns, *design_timeouts_ns(design))
        self.timers_ns = sorted({ns for ns in timers_ns if NS_PER_S <= ns <= self.long_ns})
        fronts = {"applications", *world.frontends} if design.stores else set()
        self.bystanders = design.hosts.keys() - {
            program.host
            for program in design.programs()
            if program.text and program.place[0] not in fronts
        }
        by_variant = {variant: tuple(self._candidates(variant)) for variant in variants}
        self.candidates = {variant: faults for variant, faults in by_variant.items() if faults}

    def signature(self, fault: Candidate) -> tuple[object, ...]:
        """Return a key that is equal for the same fault on interchangeable hosts."""
        roles = [self.roles[host] for host in fault.hosts]
        if fault.options != "one-way":
            roles.sort()
        sites = len({self.names.site_of[host] for host in fault.hosts})
        return fault.kind, fault.options, fault.program, sites, *roles

    def _candidates(self, variant: FaultVariant) -> Iterator[Candidate]:
        for target, hosts in self._targets(variant):
            try:
                resolved = resolve_target(variant.kind, target, self.names)
            except ValueError:
                continue  # invalid for this target: only a pod can be evicted, for example
            if resolved.sort == variant.sort:
                program = self.names.program_of(target) if resolved.sort == "process" else ""
                yield Candidate(
                    variant.kind, target, variant.options, hosts, program, variant.weight
                )

    def _targets(self, variant: FaultVariant) -> list[tuple[str, tuple[str, ...]]]:
        """Return the targets of the variant's target type, each with its hosts."""
        names, hosts = self.names, self._hosts
        sites = [(site, names.hosts_of(site)) for site in self.design.sites]
        sites = [(site, members) for site, members in sites if len(members) > 1]
        match variant.sort:
            case "host":
                return [(host, (host,)) for host in hosts]
            case "site":
                return sites
            case "store":
                return [(store, ()) for store in names.stores]
            case "process":
                placed = ((name, name.rpartition("@")[2]) for name in names.processes)
                return [(name, (host,)) for name, host in placed if host in hosts]
            case "pair":
                pairs = combinations(sorted(hosts, key=self.bystanders.__contains__), 2)
                connected = (pair for pair in pairs if pair[1] in self._network.find_peers(pair[0]))
                links = [*islice(connected, MAX_TARGETS)]
                links += [link[::-1] for link in links if variant.options == "one-way"]
                return [("-".join(link), link) for link in links]
            case "group":
                sizes = range(2, len(hosts) // 2 + 1)
                groups = chain.from_iterable(combinations(hosts, size) for size in sizes)
                named = {members: site for site, members in sites}
                distinct = dict.fromkeys([*named, *islice(groups, MAX_TARGETS)])
                return [(named.get(group) or ",".join(group), group) for group in distinct]


def _representatives(design: DesignSpec, roles: dict[str, int]) -> list[str]:
    """Symmetry reduction: return a few hosts of each role, and their replicas."""
    twins = defaultdict[int, list[str]](list)
    for host in design.hosts:
        twins[roles[host]].append(host)
    chosen = {host for hosts in twins.values() for host in hosts[:MAX_TWINS]}
    replicas = {program.host for program in design.programs() if program.copies in chosen}
    return sorted(chosen | replicas)
