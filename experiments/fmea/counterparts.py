"""Match faults across designs, even if hosts, sites or data stores have different names.

Equal names always match. Each remaining host matches the host with the most similar role, and each
site the one that shares most hosts. Anything left exists in one design only, and cannot fail in the
other.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from itertools import combinations, product
from typing import NamedTuple

from sengu.experiments.fmea.failure_modes import THEN
from sengu.experiments.fmea.survey import FaultOutcome
from sengu.experiments.fmea.wording import fault_row
from sengu.models.assembly.design.design import DesignSpec

SurveyedDesign = tuple[DesignSpec, Iterable[FaultOutcome]]
"""A design and the outcomes of its faults."""


class MatchedFault(NamedTuple):
    """The outcomes of a fault in several designs; None where a design lacks the target.

    ``name`` is the fault's name in the first design that has it.
    """

    name: str
    found: tuple[FaultOutcome | None, ...]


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
            for twin in parts[number].equivalent_faults(outcome.fault)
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
        for host, other in hosts.items():
            same = _match_programs(self._processes[host], processes[other])
            self._names |= {f"{own}@{host}": f"{theirs}@{other}" for own, theirs in same.items()}

    def index_by_common_name(
        self, outcomes: Iterable[FaultOutcome]
    ) -> tuple[dict[str, FaultOutcome], dict[str, FaultOutcome]]:
        """Return the simulated outcomes and the implied ones, by the first design's fault names.

        An implied fault is equivalent to a simulated one: the loss of a site with one host, or the
        partition of one of two sites.
        """
        own = {outcome.fault: outcome for outcome in outcomes}
        site_hosts = {site: [name for name, host in self._design.hosts.items() if host.site == site]
              for site in self._design.sites}  # fmt: skip
        same_as: dict[str, str] = {}
        for site, (host, *others) in site_hosts.items():
            if not others:
                same_as |= {f"down {site}": f"down {host}", f"partition {site}": f"isolate {host}"}
            if len(site_hosts) == 2:
                same_as[f"partition {site}"] = f"cut {'-'.join(self._design.sites)}"
        implied = {
            self.of(name): own[simulated] for name, simulated in same_as.items() if simulated in own
        }
        return {self.of(name): outcome for name, outcome in own.items()}, implied

    def of(self, fault: str) -> str:
        """Translate the name of a fault or a pair; return it unchanged if it has no match."""
        return THEN.join(map(self._translate_single, fault.split(THEN)))

    def _translate_single(self, fault: str) -> str:
        kind, _, target = fault.partition(" ")
        if target in self._names:
            return f"{kind} {self._names[target]}"
        for pair in combinations(self._design.sites, 2):
            if target == "-".join(pair):
                return f"{kind} {'-'.join(sorted(self._sites.get(end, end) for end in pair))}"
        return fault

    def equivalent_faults(self, fault: str) -> Iterator[str]:
        """Yield the same fault on other hosts of the same role, by the first design's names."""
        kind, _, target = fault.partition(" ")
        program, at, name = target.rpartition("@")
        for host in self._design.hosts:
            if host == name or self._roles.get(name) != self._roles[host]:
                continue
            if not at:
                yield self.of(f"{kind} {host}")
                continue
            block = self._processes[name].get(program)
            for process, source in self._processes[host].items():
                if source == block:
                    yield self.of(f"{kind} {process}@{host}")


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
