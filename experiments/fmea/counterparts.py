"""Match faults across designs, even if hosts, sites or data stores have different names.

Equal names always match. Each remaining host matches the host with the most similar role, and each
site the one that shares most hosts. Anything left exists in one design only, and cannot fail in the
other.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from itertools import product
from typing import NamedTuple

from sengu.experiments.fmea.fault import (
    Fault,
    lose_host,
    lose_site,
    name_faults,
    simplify_partition,
)
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.wording import fault_row
from sengu.models.assembly.design.design import DesignSpec

SurveyedDesign = tuple[DesignSpec, Iterable[FaultOutcome]]
"""A design and the outcomes of its faults."""

Faults = tuple[Fault, ...]
"""A single fault, or a pair."""


class MatchedFault(NamedTuple):
    """The outcomes of a fault in several designs; None where a design lacks the target.

    ``faults`` has the names of the first design that has the target.
    """

    faults: Faults
    found: tuple[FaultOutcome | None, ...]

    @property
    def name(self) -> str:
        """The name of the fault."""
        return name_faults(self.faults)


def match_faults(designs: Sequence[SurveyedDesign]) -> list[MatchedFault]:
    """Return each fault of any of the designs, with its outcome in each of them."""
    first = designs[0][0]
    parts = [Counterparts(design, first) for design, _ in designs]
    known = [
        mapping.index_by_common_name(outcomes)
        for mapping, (_, outcomes) in zip(parts, designs, strict=True)
    ]
    names = dict.fromkeys(name for of_design, _ in known for name in of_design)
    rows = {
        name: MatchedFault(
            name, tuple(simulated.get(name) or implied.get(name) for simulated, implied in known)
        )
        for name in names
    }

    def is_duplicate(row: MatchedFault) -> bool:
        """Return whether a fault of an extra host duplicates a fault of an equivalent host."""
        return None in row.found and any(
            fault_row(rows[twin].found[number]) == fault_row(outcome)
            for number, outcome in enumerate(row.found)
            if outcome is not None
            for twin in parts[number].equivalent_faults(outcome.mode.faults)
            if twin in rows and None not in rows[twin].found
        )

    return [row for row in rows.values() if not is_duplicate(row)]


class Counterparts:
    """A mapping from the host, site, store and process names of ``design`` to ``first``."""

    def __init__(self, design: DesignSpec, first: DesignSpec) -> None:
        self._design = design
        self._processes, processes = _programs(design), _programs(first)
        self._roles, roles = _roles(design), _roles(first)

        def role_overlap(host: str, other: str) -> float:
            own, theirs = self._roles[host], roles[other]
            return len(own & theirs) / (len(own | theirs) or 1)

        hosts = _match(design.hosts, first.hosts, role_overlap)

        def shared_hosts(site: str, other: str) -> float:
            members = (name for name, host in design.hosts.items() if host.site == site)
            return sum(first.hosts[hosts[name]].site == other for name in members if name in hosts)

        self._sites = _match(_sites(design), _sites(first), shared_hosts)
        stores, others = _stores(design), _stores(first)
        self._names = _match(stores, others, lambda store, other: stores[store] == others[other])
        self._names |= self._sites | hosts
        self._process_names = {
            host: _match_programs(self._processes[host], processes[other])
            for host, other in hosts.items()
        }

    def index_by_common_name(
        self, outcomes: Iterable[FaultOutcome]
    ) -> tuple[dict[Faults, FaultOutcome], dict[Faults, FaultOutcome]]:
        """Return the simulated outcomes and the implied ones, by the first design's fault names.

        An implied fault is equivalent to a simulated one: the loss of a site with one host, or the
        partition of one of two sites.
        """
        own, design = {outcome.mode.faults: outcome for outcome in outcomes}, self._design
        same_as: dict[Fault, Fault] = {}
        for site in design.sites:
            host, *others = lose_site(site).list_hosts(design)
            partition = Fault("partition", "group", (site,))
            if not others:
                same_as[lose_site(site)] = lose_host(host)
            if (simpler := simplify_partition(partition, design)) != partition:
                same_as[partition] = simpler
        implied = {
            self.of([fault]): own[same,] for fault, same in same_as.items() if (same,) in own
        }
        return {self.of(faults): outcome for faults, outcome in own.items()}, implied

    def of(self, faults: Iterable[Fault]) -> Faults:
        """Translate a fault or a pair; a target without a match stays as it is."""
        return tuple(map(self._translate_single, faults))

    def _translate_single(self, fault: Fault) -> Fault:
        names = [self._names.get(name, name) for name in fault.names]
        if fault.sort != "process":
            return fault._replace(names=tuple(sorted(names)))
        process = self._process_names.get(fault.host, {}).get(fault.names[0])
        return fault._replace(names=(process, names[1])) if process else fault

    def equivalent_faults(self, faults: Faults) -> Iterator[Faults]:
        """Yield a single fault on the other hosts of its role, by the first design's names."""
        fault, *later = faults
        for host in self._design.hosts:
            if later or host == fault.host or self._roles.get(fault.host) != self._roles[host]:
                continue
            if fault.sort == "host":
                yield self.of([fault._replace(names=(host,))])
                continue
            block = self._processes[fault.host].get(fault.names[0])
            for process, source in self._processes[host].items():
                if source == block:
                    yield self.of([fault._replace(names=(process, host))])


def _programs(design: DesignSpec) -> dict[str, dict[str, str]]:
    """Return the processes of each host, each with the design block that defines it."""
    processes: dict[str, dict[str, str]] = {host: {} for host in design.hosts}
    for program in design.programs():
        processes[program.host][program.process] = str(program.place[0])
    return processes


def _roles(design: DesignSpec) -> dict[str, frozenset[tuple[str, ...]]]:
    """Return the role of each host: its masters, its replicas and its other programs."""
    roles: dict[str, set[tuple[str, ...]]] = {host: set() for host in design.hosts}
    for program in design.programs():
        kind = (str(program.place[0]), "copy" if program.copies else "")
        # The role without the group's name lets renamed data stores match.
        roles[program.host] |= {kind, (*kind, program.group)}
    return {host: frozenset(roles) for host, roles in roles.items()}


def _sites(design: DesignSpec) -> list[str]:
    """Return the sites in file order. The initial master's site usually comes first."""
    return [*dict.fromkeys(host.site for host in design.hosts.values())]


def _stores(design: DesignSpec) -> dict[str, str]:
    """Return the data stores, each with the design block that defines it."""
    return {
        program.group: str(program.place[0])
        for program in design.programs()
        if program.system.stores_data
    }


def _match_programs(own: Mapping[str, str], theirs: Mapping[str, str]) -> dict[str, str]:
    return _match(own, theirs, lambda name, other: own[name] == theirs[other])


def _match(
    names: Collection[str], others: Collection[str], similarity: Callable[[str, str], float]
) -> dict[str, str]:
    """Map each name to itself if possible, else to the most similar name that is still free."""
    matches = {name: name for name in names if name in others}
    left, free = ([name for name in side if name not in matches] for side in (names, others))
    pairs = [(similarity(*pair), pair) for pair in product(left, free)]
    for share, (name, other) in sorted(pairs, key=lambda pair: -pair[0]):
        if share and name not in matches and other not in matches.values():
            matches[name] = other
    return matches
