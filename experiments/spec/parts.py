"""The parts of a design: groups of programs whose state a fault can change or depend on.

Each data store is a part, with its manager and the virtual IPs on its hosts. All other programs
form the part `SHARED`. A design with at most one data store is a single part.

That division is an assumption. Whoever simulates a part on its own must pass the side effects of
each incident to `DesignParts.find_couplings`, and simulate again if there are any.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from typing import Any, Final, NamedTuple

from sengu.experiments.spec.symmetry import count_references
from sengu.models.assembly.design.checks import check_design
from sengu.models.assembly.design.design import DESCRIPTIVE, DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.base import FieldError
from sengu.models.base.system import PlacedProgram

SHARED: Final = ""

_FLOATING: Final = tuple(system.name for system in SYSTEMS if system.moves_address)
_NOT_NAMED_BY_STORE: Final = ("applications", "haproxy", "scripts", *_FLOATING)
_CONSUL_SERVERS: Final = ("consul", "servers")
_COORDINATION: Final = (("etcd", "members"), ("kubernetes", "control-plane"), _CONSUL_SERVERS)


class SideEffects(NamedTuple):
    """The hosts, processes and data stores that an incident has changed, by name.

    Attributes:
        hosts: those that a program has powered off, as fencing and watchdogs do.
        processes: those that have stopped or started.
        stores: those with another master.
    """

    hosts: frozenset[str] = frozenset()
    processes: frozenset[str] = frozenset()
    stores: frozenset[str] = frozenset()


class Coupling(NamedTuple):
    """Parts that act on each other, and so become one; the reason says how that was observed.

    A single part restarts a program of `SHARED`, which every store's clients may notice. It keeps
    its own states, but needs the whole design.
    """

    parts: frozenset[str]
    reason: str


class DesignParts:
    """The parts of one design; ``names`` lists them, sorted. A merged part has its first name."""

    def __init__(self, design: DesignSpec, couplings: Iterable[Coupling] = ()) -> None:
        self._design = design
        self.couplings = frozenset(couplings)
        self._stores = frozenset(design.stores if len(design.stores) > 1 else ())

        self._part_of = {name: name for name in (SHARED, *self._stores)}
        for coupling in self.couplings:
            merged = self._rename(coupling.parts)
            self._part_of |= {
                old: min(merged) for old, new in self._part_of.items() if new in merged
            }

        self._programs = {
            program: self._rename(self._stores_of(program)) for program in design.programs()
        }
        on_host: defaultdict[str, frozenset[str]] = defaultdict(frozenset)
        for program, stores in self._programs.items():
            on_host[program.host] |= stores

        # A virtual IP, and the programs that move it, belong to the part on its hosts.
        self._addresses = _assign_addresses(design, on_host)
        for program in self._programs:
            if program.place[0] in _FLOATING:
                self._programs[program] = frozenset({self._addresses[program.group]})
                on_host[program.host] |= self._programs[program]

        self._processes = {_process_name(program): program for program in self._programs}
        self._touched = self._map_targets(on_host)
        parts = self._rename(self._stores).union(*self._touched.values())
        self.names = tuple(sorted(parts))

    def _map_targets(self, on_host: Mapping[str, frozenset[str]]) -> dict[str, frozenset[str]]:
        """Return the parts that a fault of each host, process and site touches."""
        hosts = self._design.hosts
        touched = {host: on_host[host] or frozenset({SHARED}) for host in hosts}
        for name, program in self._processes.items():
            touched[name] = self._programs[program] or touched[program.host]
        for name, host in hosts.items():
            touched[host.site] = touched.get(host.site, frozenset()) | touched[name]
        return touched

    def _rename(self, parts: frozenset[str]) -> frozenset[str]:
        return frozenset(self._part_of[part] for part in parts)

    def with_couplings(self, couplings: Iterable[Coupling]) -> DesignParts:
        """Return the parts that remain with further couplings."""
        return DesignParts(self._design, self.couplings.union(couplings))

    def stores_of(self, part: str) -> frozenset[str]:
        """Return the data stores of one of several parts."""
        return frozenset(store for store in self._stores if self._part_of[store] == part)

    def find_couplings(
        self, part: str, scope: frozenset[str], effects: SideEffects
    ) -> Iterator[Coupling]:
        """Yield each way in which an incident of a part has contradicted the division.

        ``scope`` are the parts that its fault was assumed to touch.
        """
        for host in effects.hosts:
            parts = self._touched[host]
            if not parts.issubset(scope):
                parts = parts | {part}
            # Even if the fault touches all of them, the others' smaller designs lack the fencing.
            if len(parts) > 1:
                yield Coupling(parts, "powers off a shared host")

        moved = self._rename(effects.stores & self._stores) - scope
        if moved:
            yield Coupling(moved | {part}, "moves another master")

        for name in effects.processes & self._processes.keys():
            program = self._processes[name]
            if self._touched[program.host] <= scope:
                continue

            others = self._programs[program] - scope
            if others:
                yield Coupling(others | {part}, "restarts another store's program")
            elif not self._programs[program] and not self._needs_whole_design(part):
                yield Coupling(frozenset({part}), "restarts a shared program")

    def touched_by(self, target: str) -> frozenset[str]:
        """Return the parts that a fault of a host, process, site or link touches.

        Several targets are joined by commas. Any other kind of target touches all parts.
        """
        if target in self._touched:
            return self._touched[target]
        if ", " in target:
            return frozenset().union(*map(self.touched_by, target.split(", ")))

        # Names may contain hyphens, so any hyphen may separate the ends of a link.
        parts: frozenset[str] = frozenset()
        for index, character in enumerate(target):
            if character != "-":
                continue
            first = target[:index]
            second = target[index + 1 :]
            if first in self._touched and second in self._touched:
                parts |= self._touched[first] | self._touched[second]
        return parts or frozenset(self.names)

    def reached_by(self, effects: SideEffects) -> frozenset[str]:
        """Return the parts that the side effects of an incident have touched."""
        touched = map(self.touched_by, effects.hosts | effects.processes)
        return self._rename(effects.stores & self._stores).union(*touched)

    def changed_from(self, before: DesignSpec) -> frozenset[str]:
        """Return the parts that differ from an earlier design; all of them if that is unclear."""
        design = self._design
        owners: defaultdict[object, set[str]] = defaultdict(set)
        for program, parts in self._programs.items():
            owners[program.place[:2]] |= parts or {SHARED}

        changed = set[str]()
        for key in type(design).model_fields.keys() - DESCRIPTIVE:
            new = getattr(design, key)
            old = getattr(before, key)
            only_adds_hosts = key == "hosts" and old.items() <= new.items()
            if new == old or only_adds_hosts:
                continue
            if not isinstance(new, dict):
                return frozenset(self.names)

            for name in new.keys() | old.keys():
                if new.get(name) != old.get(name):
                    changed |= owners.get((key, name), {SHARED})

        return frozenset(self.names if SHARED in changed else changed)

    def subjects_of(self, part: str) -> frozenset[str] | None:
        """Return the stores, addresses, hosts and processes whose state belongs to a part.

        Returns None if the design is a single part.
        """
        if len(self.names) == 1:
            return None

        owners = {name: _owner(parts) for name, parts in self._touched.items()} | self._addresses
        owners |= {store: self._part_of[store] for store in self._stores}
        return frozenset(name for name, owner in owners.items() if owner == part)

    def design_of(self, part: str) -> DesignSpec:
        """Return a smaller design in which the faults of a part alone have the same effect.

        The other data stores are left out, unless a host of the part also runs something else,
        such as an application, that may depend on them, or a program of the part would go too.
        """
        design = self._design
        if self._needs_whole_design(part):
            return design

        kept: set[str] = set()
        for name in design.used_stores:
            members = design.parts_of(name)
            if not self.stores_of(part).isdisjoint(members):
                kept.add(name)
                kept.update(members)
        dropped = {*design.stores, *design.used_stores} - kept

        unused = set()
        for program, parts in self._programs.items():
            serves_only_dropped = parts and parts <= dropped
            if serves_only_dropped and program.place[0] != "consul":
                unused.add(program.place[:2] if program.group else program.place[:1])

        with suppress(FieldError):
            smaller = _drop_idle_hosts(_drop_stores(design, dropped, unused))
            check_design(smaller)
            own = {name for name in self._processes if self._touched[name] == {part}}
            remaining = {_process_name(program) for program in smaller.programs()}
            if own <= remaining:
                return smaller
        return design

    def _needs_whole_design(self, part: str) -> bool:
        return part == SHARED or part in self._with_neighbours

    def _stores_of(self, program: PlacedProgram) -> frozenset[str]:
        """Return the data stores that a program belongs to, or whose leader it records."""
        design = self._design
        block = program.place[0]

        if program.place[:2] in _COORDINATION:
            return self._stores & {*design.patroni, *design.cloudnative_pg}
        if block == "mysqlfailover":
            return self._stores & {design.mysqlfailover[program.group].of}
        if block in _NOT_NAMED_BY_STORE:
            return frozenset()
        return self._stores & {program.group}

    @cached_property
    def _with_neighbours(self) -> set[str]:
        """The parts that host or restart a program on which other stores may depend."""
        parts: set[str] = set()
        for coupling in self.couplings:
            restarts_shared_program = len(coupling.parts) == 1
            if restarts_shared_program:
                parts |= self._rename(coupling.parts)

        for name, program in self._processes.items():
            is_consul_server = program.place[:2] == _CONSUL_SERVERS
            is_shared = not self._programs[program] and program.place[0] not in ("consul", "names")
            if is_consul_server or is_shared:
                parts.add(_owner(self._touched[name]))
                parts.add(_owner(self._touched[program.host]))
        return parts


def _process_name(program: PlacedProgram) -> str:
    return f"{program.process}@{program.host}"


def _assign_addresses(design: DesignSpec, on_host: Mapping[str, frozenset[str]]) -> dict[str, str]:
    """Return the part that owns each virtual IP, given the parts on each host."""
    owners = {}
    for block in _FLOATING:
        for name, spec in getattr(design, block).items():
            parts = frozenset(part for host in spec.hosts for part in on_host[host])
            owners[name] = _owner(parts)
    return owners


def _owner(parts: frozenset[str]) -> str:
    return min(parts) if len(parts) == 1 else SHARED


def _drop_stores(
    design: DesignSpec, stores: set[str], blocks: set[tuple[str | int, ...]]
) -> DesignSpec:
    """Remove some stores and blocks, and what refers to them; the result is not validated."""
    update: dict[str, Any] = {
        "title": "",
        "description": "",
        "provenance": None,
        "constraints": None,
        "priorities": None,
    }
    for key in {str(place[0]) for place in blocks}:
        entries = getattr(design, key)
        update[key] = None
        if isinstance(entries, dict):
            update[key] = {name: entries[name] for name in entries if (key, name) not in blocks}
    design = design.model_copy(update=update)

    update["applications"] = {
        name: _keep(application, "stores", lambda store, _: store not in stores)
        for name, application in design.applications.items()
    }

    proxies = {
        name: _keep(proxy, "listen", lambda _, section: section.of not in stores)
        for name, proxy in design.haproxy.items()
    }
    update["haproxy"] = {name: proxy for name, proxy in proxies.items() if proxy.listen}

    idle = proxies.keys() - update["haproxy"].keys()
    update["keepalived"] = {
        name: instance
        for name, instance in design.keepalived.items()
        if all(script.of not in idle for script in instance.track_script.values())
    }
    update["vip_manager"] = design.vip_manager if design.patroni else {}

    if design.consul:
        update["consul"] = _keep(design.consul, "services", lambda _, entry: entry.of not in stores)
    if design.hosts_file:
        update["hosts_file"] = _keep(
            design.hosts_file, "entries", lambda name, _: name not in stores
        )

    if operator := design.operator:
        by_hand = tuple(store for store in operator.promote_by_hand if store not in stores)
        moves = operator.move_sentinels if design.sentinel else None
        changes = {"promote_by_hand": by_hand, "move_sentinels": moves}
        update["operator"] = operator.model_copy(update=changes)
    return design.model_copy(update=update)


def _keep(spec: Any, field: str, is_kept: Callable[[str, Any], bool]) -> Any:
    """Return a copy of a block with only some entries in one of its mappings."""
    entries: Mapping[str, Any] = getattr(spec, field)
    kept = {name: entry for name, entry in entries.items() if is_kept(name, entry)}
    return spec.model_copy(update={field: kept})


def _drop_idle_hosts(design: DesignSpec) -> DesignSpec:
    """Remove the hosts that nothing uses or names; every site keeps at least one."""
    used = {program.host for program in design.programs()}
    used |= design.hosts.keys() & count_references(design).keys()

    for site in {*design.sites} - {design.hosts[name].site for name in used}:
        used.add(min(name for name, host in design.hosts.items() if host.site == site))

    smaller: DesignSpec = _keep(design, "hosts", lambda name, _: name in used)
    return smaller
