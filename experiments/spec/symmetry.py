"""Symmetry reduction: find the hosts of a design that are interchangeable."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from typing import Final

from pydantic import BaseModel

from sengu.models.assembly.design.design import DESCRIPTIVE, DesignSpec
from sengu.models.base.spec.cache import cache_per_design

MANY_SHARDS: Final = 7
"""Heuristic: the number of shards from which symmetry reduction applies to a cluster."""

"""The keys of a design that have no effect on a simulation."""


@cache_per_design
def count_references(design: DesignSpec) -> Counter[str]:
    """Count how often the blocks of a design refer to each host, store or application.

    Definitions, such as the name of a block or an instance, are not counted.
    """
    references = Counter[str]()
    for (key, *_), _, block in design.blocks():
        if key == "applications":
            references.update(block.instances.values())
            references.update(_list_names(dict(block) | {"instances": None}, keys=False))
        elif key != "hosts" and key not in DESCRIPTIVE:
            references.update(_list_names(block))
    return references


def _list_names(value: object, *, keys: bool = True) -> Iterator[str]:
    """Yield the text values within a block; ``redis@a`` counts as its host."""
    if isinstance(value, str):
        yield value.rpartition("@")[2]
    elif isinstance(value, BaseModel):
        yield from _list_names(dict(value), keys=False)
    elif isinstance(value, Mapping):
        yield from _list_names([*value.items()] if keys else [*value.values()])
    elif isinstance(value, list | tuple | set | frozenset):
        for item in value:
            yield from _list_names(item)


def host_roles(design: DesignSpec, *, by_site: bool = False) -> dict[str, int]:
    """Number the hosts of a design so that hosts with the same role share a number.

    This is colour refinement: hosts differ if they run different programs, or if their neighbours
    differ (their masters, their replicas, the other hosts of their site). With ``by_site``, hosts
    at different sites always differ.
    """
    references = count_references(design)
    neighbours: dict[str, list[tuple[str, str]]] = {host: [] for host in design.hosts}
    runs: dict[str, list[tuple[str, str]]] = {host: [] for host in design.hosts}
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
        colours[name] = repr((settings, sorted(runs[name]), references[name]))

    # Refine the roles until a round splits none of them.
    roles = _number_colours(colours)
    while True:
        refined = _refine_roles(design, roles, neighbours)
        if len(set(refined.values())) == len(set(roles.values())):
            return refined
        roles = refined


def _refine_roles(
    design: DesignSpec, roles: Mapping[str, int], neighbours: Mapping[str, list[tuple[str, str]]]
) -> dict[str, int]:
    """Split each role by the roles of a host's neighbours, and of the hosts at its site."""
    at_site: defaultdict[str, Counter[int]] = defaultdict(Counter)
    for name, host in design.hosts.items():
        at_site[host.site][roles[name]] += 1

    colours = {}
    for name, host in design.hosts.items():
        neighbour_roles = sorted((relation, roles[other]) for relation, other in neighbours[name])
        site_roles = sorted(at_site[host.site].items())
        colours[name] = repr((roles[name], neighbour_roles, site_roles))
    return _number_colours(colours)


def _number_colours(colours: Mapping[str, str]) -> dict[str, int]:
    distinct = sorted(set(colours.values()))
    numbers = {colour: number for number, colour in enumerate(distinct)}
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

        references = count_references(design)
        on_host = defaultdict(list)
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
            if references[host] != len(programs):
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
            targets = [host, *(f"{program.process}@{host}" for program in programs)]
            representatives = firsts.setdefault(kind, targets)
            self._first.update(zip(targets, representatives, strict=True))

    def representative(self, target: str) -> str:
        """Return the first target that is interchangeable with ``target``."""
        return self._first.get(target, target)

    def list_classes(self) -> list[tuple[str, ...]]:
        """Return each set of interchangeable hosts, with its representative first."""
        classes = defaultdict[str, list[str]](list)
        for host in self._names:
            classes[self._first[host]].append(host)
        return [tuple(hosts) for hosts in classes.values()]

    def name_mapping(self, simulated: str, host: str) -> dict[str, str]:
        """Map the host and store names of the ``simulated`` host to those of its twin ``host``."""
        return {host: simulated} | dict(zip(self._names[simulated], self._names[host], strict=True))
