"""Match faults across designs, even if hosts, sites or data stores have different names.

Equal names always match. Each remaining host matches the host with the most similar role, and each
site the one that shares most hosts. Anything left exists in one design only, and cannot fail in the
other.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from itertools import product
from typing import NamedTuple

from sengu.experiments.outcomes.fault import (
    Fault,
    lose_host,
    lose_site,
    name_faults,
    simplify_partition,
)
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.outcomes.result_words import name_worst_share
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.models.assembly.design.design import DesignSpec

SurveyedDesign = tuple[DesignSpec, Iterable[FaultOutcome]]
"""A design and the outcomes of its faults."""

Faults = tuple[Fault, ...]
"""A single fault, or a pair."""

Role = frozenset[tuple[str, ...]]
"""The kinds of programs that a host runs."""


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

    def is_row_of(self, outcome: FaultOutcome) -> bool:
        """Return whether this is an outcome's own row, not that of a fault which it only implies.

        With two sites, the cut also stands for the partition of each. With three, those differ.
        """
        kinds = [(fault.kind, fault.sort) for fault in self.faults]
        own_kinds = [(fault.kind, fault.sort) for fault in outcome.mode.faults]
        return kinds == own_kinds and any(outcome is each for each in self.found)


class _IndexedOutcomes(NamedTuple):
    """The outcomes of one design, by the first design's fault names.

    An implied fault is equivalent to a simulated one: the loss of a site with one host, or the
    partition of one of two sites.
    """

    simulated: dict[Faults, FaultOutcome]
    implied: dict[Faults, FaultOutcome]

    def get(self, faults: Faults) -> FaultOutcome | None:
        """Return the outcome of a fault; None if the design lacks its target."""
        return self.simulated.get(faults) or self.implied.get(faults)


def match_faults(designs: Sequence[SurveyedDesign]) -> list[MatchedFault]:
    """Return each fault of any of the designs, with its outcome in each of them."""
    first_design, _ = designs[0]
    mappings = []
    indexes = []
    for design, outcomes in designs:
        mapping = Counterparts(design, first_design)
        mappings.append(mapping)
        indexes.append(mapping.index_by_common_name(outcomes))

    rows: dict[Faults, MatchedFault] = {}
    for index in indexes:
        for faults in index.simulated:
            if faults not in rows:
                found = tuple(other.get(faults) for other in indexes)
                rows[faults] = MatchedFault(faults, found)

    return [row for row in rows.values() if not _is_duplicate(row, rows, mappings)]


def _is_duplicate(
    row: MatchedFault, rows: Mapping[Faults, MatchedFault], mappings: Sequence[Counterparts]
) -> bool:
    """Return whether a fault of an extra host has the same effect as one that all designs have."""
    if None not in row.found:
        return False

    for column, outcome in enumerate(row.found):
        if outcome is None:
            continue
        for faults in mappings[column].equivalent_faults(outcome.mode.faults):
            twin = rows.get(faults)
            if twin is None or None in twin.found:
                continue
            if _list_effects(twin.found[column]) == _list_effects(outcome):
                return True
    return False


def _list_effects(outcome: FaultOutcome | None) -> tuple[object, ...]:
    """Return a key that is equal for faults whose rows in the table of all faults read the same."""
    result = summarise(outcome)
    stores = (outcome.two_masters_of, outcome.writes_lost_of) if outcome else ((), {})
    return (
        result.median_outage,
        result.worst_outage,
        result.worst_split_brain,
        result.most_writes_lost,
        result.recovery,
        result.is_unprotected,
        name_worst_share(result),
        stores,
    )


class Counterparts:
    """A mapping from the host, site, store and process names of ``design`` to ``first``."""

    def __init__(self, design: DesignSpec, first: DesignSpec) -> None:
        self._design = design
        self._processes = _programs(design)
        self._roles = _roles(design)

        hosts = _match_hosts(self._roles, _roles(first))
        sites = _match_sites(design, first, hosts)
        stores = _match_by_block(_stores(design), _stores(first))
        self._names = stores | sites | hosts

        first_processes = _programs(first)
        self._process_names = {
            host: _match_by_block(self._processes[host], first_processes[counterpart])
            for host, counterpart in hosts.items()
        }

    def index_by_common_name(self, outcomes: Iterable[FaultOutcome]) -> _IndexedOutcomes:
        """Return the simulated outcomes and the implied ones, by the first design's fault names."""
        by_own_name = {outcome.mode.faults: outcome for outcome in outcomes}
        simulated = {self.of(faults): outcome for faults, outcome in by_own_name.items()}

        implied = {}
        for fault, equivalent in _find_implied_faults(self._design).items():
            outcome = by_own_name.get((equivalent,))
            if outcome is not None:
                implied[self.of([fault])] = outcome
        return _IndexedOutcomes(simulated=simulated, implied=implied)

    def of(self, faults: Iterable[Fault]) -> Faults:
        """Translate a fault or a pair; a target without a match stays as it is."""
        return tuple(self._translate_single(fault) for fault in faults)

    def place(self, placement: Placement) -> Placement:
        """Translate a placement of the masters; a name without a match stays as it is."""

        def translate(name: str) -> str:
            return self._names.get(name, name)

        return placement._replace(
            store=translate(placement.store),
            host=translate(placement.host),
            others=tuple((translate(store), translate(host)) for store, host in placement.others),
        )

    def _translate_single(self, fault: Fault) -> Fault:
        if fault.sort != "process":
            names = sorted(self._names.get(name, name) for name in fault.names)
            return fault._replace(names=tuple(names))

        process, host = fault.names
        counterpart = self._process_names.get(host, {}).get(process)
        if not counterpart:
            return fault
        return fault._replace(names=(counterpart, self._names[host]))

    def equivalent_faults(self, faults: Faults) -> Iterator[Faults]:
        """Yield a single fault on the other hosts of its role, by the first design's names."""
        if len(faults) > 1:
            return
        (fault,) = faults
        role = self._roles.get(fault.host)

        for host in self._design.hosts:
            if host == fault.host or self._roles[host] != role:
                continue
            if fault.sort == "host":
                yield self.of([fault._replace(names=(host,))])
                continue

            failed_process, _ = fault.names
            failed_block = self._processes[fault.host].get(failed_process)
            for process, block in self._processes[host].items():
                if block == failed_block:
                    yield self.of([fault._replace(names=(process, host))])


def _find_implied_faults(design: DesignSpec) -> dict[Fault, Fault]:
    """Return the faults of sites that equal a simpler fault, each with that fault."""
    equivalents = {}
    for site in design.sites:
        loss = lose_site(site)
        host, *other_hosts = loss.list_hosts(design)
        if not other_hosts:
            equivalents[loss] = lose_host(host)

        partition = Fault("partition", "group", (site,))
        simpler = simplify_partition(partition, design)
        if simpler != partition:
            equivalents[partition] = simpler
    return equivalents


def _programs(design: DesignSpec) -> dict[str, dict[str, str]]:
    """Return the processes of each host, each with the design block that defines it."""
    processes: dict[str, dict[str, str]] = {host: {} for host in design.hosts}
    for program in design.programs():
        processes[program.host][program.process] = str(program.place[0])
    return processes


def _roles(design: DesignSpec) -> dict[str, Role]:
    """Return the role of each host: its masters, its replicas and its other programs."""
    roles: dict[str, set[tuple[str, ...]]] = {host: set() for host in design.hosts}
    for program in design.programs():
        block = str(program.place[0])
        duty = "copy" if program.copies else ""
        roles[program.host].add((block, duty, program.group))
        # The role without the group's name lets renamed data stores match.
        roles[program.host].add((block, duty))
    return {host: frozenset(role) for host, role in roles.items()}


def _sites(design: DesignSpec) -> list[str]:
    """Return the sites in file order. The initial master's site usually comes first."""
    return list(dict.fromkeys(host.site for host in design.hosts.values()))


def _stores(design: DesignSpec) -> dict[str, str]:
    """Return the data stores, each with the design block that defines it."""
    return {
        program.group: str(program.place[0])
        for program in design.programs()
        if program.system.stores_data
    }


def _match_hosts(roles: Mapping[str, Role], other_roles: Mapping[str, Role]) -> dict[str, str]:
    """Match the hosts of two designs by the overlap of their roles (Jaccard index)."""

    def overlap(host: str, other: str) -> float:
        common = roles[host] & other_roles[other]
        combined = roles[host] | other_roles[other]
        return len(common) / len(combined) if combined else 0.0

    return _match(roles, other_roles, overlap)


def _match_sites(design: DesignSpec, first: DesignSpec, hosts: Mapping[str, str]) -> dict[str, str]:
    """Match the sites of two designs by the number of matched ``hosts`` that they share."""
    shared_hosts = Counter(
        (design.hosts[host].site, first.hosts[counterpart].site)
        for host, counterpart in hosts.items()
    )
    return _match(_sites(design), _sites(first), lambda site, other: shared_hosts[site, other])


def _match_by_block(blocks: Mapping[str, str], other_blocks: Mapping[str, str]) -> dict[str, str]:
    """Match the stores or the processes that the same design block defines."""
    return _match(blocks, other_blocks, lambda name, other: blocks[name] == other_blocks[other])


def _match(
    names: Collection[str], others: Collection[str], similarity: Callable[[str, str], float]
) -> dict[str, str]:
    """Map each name to itself if possible, else to the most similar name that is still free."""
    matches = {name: name for name in names if name in others}
    unmatched = [name for name in names if name not in matches]
    free = [other for other in others if other not in matches]

    scores = {(name, other): similarity(name, other) for name, other in product(unmatched, free)}
    most_similar_first = sorted(scores, key=lambda pair: scores[pair], reverse=True)
    for name, other in most_similar_first:
        is_taken = name in matches or other in matches.values()
        if scores[name, other] and not is_taken:
            matches[name] = other
    return matches
