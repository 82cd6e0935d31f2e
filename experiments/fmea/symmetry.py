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
"""Chosen: from here on a cluster's hosts are reduced by symmetry. Fewer are all tried."""


def host_roles(design: DesignSpec, *, by_site: bool = False) -> dict[str, int]:
    """Number the hosts of a design so that those with the same role have the same number.

    This is colour refinement: hosts differ if they run different programs, or if their neighbours
    differ (their masters, their replicas, the others at their site). ``by_site``: hosts at
    different sites always differ.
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
        # A host that the design names more often has options of its own, such as a priority.
        colours[name] = repr((settings, sorted(runs[name]), text.count(f'"{name}"')))
    roles, count = _numbered(colours), 0
    while count < (count := len({*roles.values()})):
        at_site = defaultdict[str, Counter[int]](Counter)
        for name, host in design.hosts.items():
            at_site[host.site][roles[name]] += 1
        for name, host in design.hosts.items():
            around = sorted((relation, roles[other]) for relation, other in neighbours[name])
            colours[name] = repr((roles[name], around, sorted(at_site[host.site].items())))
        roles = _numbered(colours)
    return roles


def _numbered(colours: Mapping[str, str]) -> dict[str, int]:
    numbers = {colour: number for number, colour in enumerate(sorted({*colours.values()}))}
    return {host: numbers[colour] for host, colour in colours.items()}


class HostSymmetry:
    """Interchangeable hosts: twenty application servers, or the nodes of a large sharded cluster.

    A fault of one has the same consequences as that of another, so only the first is tried. With a
    user's own scripts, no hosts are taken to be interchangeable.
    """

    def __init__(self, design: DesignSpec, *, shards: bool = False) -> None:
        """``shards``: reduce the nodes of clusters too; see `renaming` for their shards' names."""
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
                continue  # the design says more of this host than what runs there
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

    def first(self, target: str) -> str:
        """The target of a fault that stands for this one: itself, unless it has equals."""
        return self._first.get(target, target)

    def renaming(self, tried: str, host: str) -> dict[str, str]:
        """Map the names in the consequences of one host's fault to those for its twin."""
        return {host: tried} | dict(zip(self._names[tried], self._names[host], strict=True))

    def tried_for(self, fault: FailureMode) -> object:
        """The same for all faults of which only the first need be tried."""
        if len(fault.script) > 1:
            return fault.name  # two equals may have failed, or one twice
        (struck,) = fault.script
        return replace(struck, target=self.first(struck.target))


class DesignParts:
    """The independent parts of a design: hosts that may talk to each other, and their programs.

    Stores that have nothing to do with each other do not notice each other's faults. A trial with
    one of ten such stores has the same consequences as one with all, in a tenth of the time.
    """

    def __init__(self, design: DesignSpec) -> None:
        self.design = design
        world = build_world(design, no_faults(), Kernel(), traced=False)
        # What is wrong elsewhere from the beginning belongs to the consequences of every fault.
        parted = design.operator is None and world.service.second == "good"
        self._talk_to = {
            host: frozenset(world.network.acquainted(host)) & design.hosts.keys()
            for host in (design.hosts if parted else ())
            if host not in design.sites
        }
        self._found: dict[frozenset[str], DesignSpec] = {}

    def struck_by(self, fault: FailureMode) -> DesignSpec:
        """Return the design without the hosts that cannot notice a fault."""
        hosts: frozenset[str] = frozenset()
        for one in fault.script:
            talking = self._talk_to.get(one.target.rpartition("@")[2])
            if not talking:
                return self.design
            hosts |= talking
        if hosts not in self._found:
            part = _on(hosts, self.design)
            self._found[hosts] = part if part.applications else self.design
        return self._found[hosts]


def _on(hosts: Collection[str], design: DesignSpec) -> DesignSpec:
    """Return what runs on some hosts that talk to no others."""
    kept = {program.place[:2] for program in design.programs() if program.host in hosts}
    keys = {place[0] for place in kept}
    part: dict[str, object] = {"hosts": {name: design.hosts[name] for name in sorted(hosts)}}
    for key in dict.fromkeys(program.place[0] for program in design.programs()):
        block = getattr(design, str(key))
        if isinstance(block, dict):
            part[str(key)] = {name: one for name, one in block.items() if (key, name) in kept}
        elif key not in keys:
            part[str(key)] = None
    return design.model_copy(update=part)
