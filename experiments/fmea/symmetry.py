"""Symmetry reduction: skip faults of interchangeable hosts, and hosts that a fault cannot reach."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Final

from sengu.experiments.fmea.failure_modes import FailureMode
from sengu.experiments.simulation.trials.trial import no_faults
from sengu.experiments.simulation.world.building import build_world
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.engine import Kernel

MANY_SHARDS: Final = 7
"""Heuristic: the number of shards from which symmetry reduction applies to a cluster."""


def host_roles(design: DesignSpec, *, by_site: bool = False) -> dict[str, int]:
    """Number the hosts of a design so that hosts with the same role share a number.

    This is colour refinement: hosts differ if they run different programs, or if their neighbours
    differ (their masters, their replicas, the other hosts of their site). With ``by_site``, hosts
    at different sites always differ.
    """
    text = design.model_dump_json(by_alias=True)
    neighbours = {host: list[tuple[str, str]]() for host in design.hosts}
    runs = {host: list[tuple[str, str]]() for host in design.hosts}
    for program in design.programs():
        block = program.place[:2] if program.group else program.place[:1]
        runs[program.host].append((str(block), program.system.name))
        if program.copies:
            neighbours[program.host].append(("master", program.copies))
            neighbours[program.copies].append(("replica", program.host))
    colours = {}
    for name, host in design.hosts.items():
        settings = host.model_dump_json(exclude=None if by_site else {"site"})
        # A host that the design mentions more often has its own options, such as a priority.
        colours[name] = repr((settings, sorted(runs[name]), text.count(f'"{name}"')))
    roles, count = _number_colours(colours), 0
    while count < (count := len({*roles.values()})):
        at_site = defaultdict[str, Counter[int]](Counter)
        for name, host in design.hosts.items():
            at_site[host.site][roles[name]] += 1
        for name, host in design.hosts.items():
            around = sorted((relation, roles[other]) for relation, other in neighbours[name])
            colours[name] = repr((roles[name], around, sorted(at_site[host.site].items())))
        roles = _number_colours(colours)
    return roles


def _number_colours(colours: Mapping[str, str]) -> dict[str, int]:
    numbers = {colour: number for number, colour in enumerate(sorted({*colours.values()}))}
    return {host: numbers[colour] for host, colour in colours.items()}


class HostSymmetry:
    """Interchangeable hosts, such as twenty application servers or the nodes of a large cluster.

    Their faults have the same consequences, so only the first host's are simulated. A design with
    user scripts has no interchangeable hosts.
    """

    def __init__(self, design: DesignSpec, *, shards: bool = False) -> None:
        """With ``shards``, also reduce cluster nodes; `name_mapping` renames their shards."""
        self._first: dict[str, str] = {}
        self._names: dict[str, list[str]] = {}
        if design.scripts:
            return
        text, on_host = design.model_dump_json(by_alias=True), defaultdict(list)
        for program in design.programs():
            on_host[program.host].append(program)
        sharded = {
            name
            for name, cluster in design.redis_cluster.items()
            if shards and len(cluster.shards) >= MANY_SHARDS
        }
        roles = host_roles(design, by_site=True) if sharded else {}
        firsts: dict[object, list[str]] = {}
        for host, programs in on_host.items():
            if text.count(f'"{host}"') != len(programs) + 1 or f"@{host}" in text:
                continue  # this host has its own options
            kind: object
            if all(program.place[0] == "applications" for program in programs):
                programs.sort(key=lambda program: (program.group, program.process))
                kind = design.hosts[host].model_dump_json(), *(app.group for app in programs)
            elif all(program.group and program.place[1] in sharded for program in programs):
                programs.sort(key=lambda program: roles.get(program.copies, -1))
                kind = roles[host]
            else:
                continue
            self._names[host] = [host, *(program.group for program in programs)]
            own = [host, *(f"{program.process}@{host}" for program in programs)]
            self._first |= zip(own, firsts.setdefault(kind, own), strict=True)

    def representative(self, target: str) -> str:
        """Return the first target that is interchangeable with ``target``."""
        return self._first.get(target, target)

    def name_mapping(self, simulated: str, host: str) -> dict[str, str]:
        """Map the host and store names of the ``simulated`` host to those of its twin ``host``."""
        return {host: simulated} | dict(zip(self._names[simulated], self._names[host], strict=True))

    def equivalence_key(self, fault: FailureMode) -> object:
        """Return a key that is equal for faults with equivalent consequences."""
        if len(fault.script) > 1:
            return fault.name  # a pair may hit two equivalent hosts, or one twice
        (command,) = fault.script
        return replace(command, target=self.representative(command.target))


class DesignParts:
    """The independent parts of a design: groups of hosts that communicate, and their programs.

    Unrelated stores do not notice each other's faults. Simulating one of ten such stores gives the
    same consequences in a tenth of the time.
    """

    def __init__(self, design: DesignSpec) -> None:
        self.design = design
        self._peers = _peer_groups(design) if len(design.applications) > 1 else {}
        self._parts: dict[frozenset[str], DesignSpec] = {}

    def part_affected_by(self, fault: FailureMode) -> DesignSpec:
        """Return the design without the hosts that cannot notice a fault."""
        hosts: frozenset[str] = frozenset()
        for command in fault.script:
            peers = self._peers.get(command.target.rpartition("@")[2])
            if not peers:
                return self.design
            hosts |= peers
        if hosts not in self._parts:
            part = _restrict_to(hosts, self.design)
            self._parts[hosts] = part if part.applications else self.design
        return self._parts[hosts]


def _peer_groups(design: DesignSpec) -> dict[str, frozenset[str]]:
    """Return each host's peers, or an empty dict if the design cannot be split."""
    world = build_world(design, no_faults(), Kernel(), traced=False)
    # A weakness that exists at rest is part of the consequences of every fault.
    if design.operator is not None or world.service.availability_class != "good":
        return {}
    return {
        host: frozenset(world.network.find_peers(host)) & design.hosts.keys()
        for host in design.hosts
        if host not in design.sites
    }


def _restrict_to(hosts: Collection[str], design: DesignSpec) -> DesignSpec:
    """Return the part of a design that runs on a closed group of hosts."""
    places = {program.place[:2] for program in design.programs() if program.host in hosts}
    keys = {place[0] for place in places}
    part: dict[str, object] = {"hosts": {name: design.hosts[name] for name in sorted(hosts)}}
    for key in dict.fromkeys(program.place[0] for program in design.programs()):
        block = getattr(design, str(key))
        if isinstance(block, dict):
            part[str(key)] = {name: group for name, group in block.items() if (key, name) in places}
        elif key not in keys:
            part[str(key)] = None
    return design.model_copy(update=part)
