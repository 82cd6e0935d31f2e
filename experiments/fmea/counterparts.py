"""Match faults across designs, even if hosts, sites or data stores have other names.

What two designs call by one name is one thing. Of the rest, a host is the same as the one that does
most of its work in the other design, and a site the same as the one with most of its hosts. What is
left exists in one design only: in the other, nothing can happen to it.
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
"""A design, and what follows from its faults."""


class MatchedFault(NamedTuple):
    """A fault in each of several designs; None where it has nothing to strike.

    ``name``: what the first design that has it calls it.
    """

    name: str
    found: tuple[FaultOutcome | None, ...]


def match_faults(analyse_design: Sequence[SurveyedDesign]) -> list[MatchedFault]:
    """Return each fault that any of the designs can have, with what follows in each of them."""
    first = analyse_design[0][0]
    parts = [Counterparts(design, first) for design, _ in analyse_design]
    known = [
        one.by_common_name(found) for one, (_, found) in zip(parts, analyse_design, strict=True)
    ]
    names = dict.fromkeys(name for of_design, _ in known for name in of_design)
    rows = {
        name: MatchedFault(name, tuple(of.get(name) or also.get(name) for of, also in known))
        for name in names
    }

    def is_one_more(row: MatchedFault) -> bool:
        """Whether it only strikes a further host that does what others do, with the same result."""
        return None in row.found and any(
            fault_row(rows[twin].found[number]) == fault_row(finding)
            for number, finding in enumerate(row.found)
            if finding is not None
            for twin in parts[number].twins(finding.fault)
            if twin in rows and None not in rows[twin].found
        )

    return [row for row in rows.values() if not is_one_more(row)]


class Counterparts:
    """A mapping from the hosts, sites, stores and processes of a design to those of the first."""

    def __init__(self, design: DesignSpec, first: DesignSpec) -> None:
        self._design = design
        self._runs, runs = _programs(design), _programs(first)
        self._work, work = _work(design), _work(first)

        def shared_work(host: str, other: str) -> float:
            mine, its = self._work[host], work[other]
            return len(mine & its) / (len(mine | its) or 1)

        hosts = _matched(design.hosts, first.hosts, shared_work)

        def shared_hosts(site: str, other: str) -> float:
            here = (name for name, host in design.hosts.items() if host.site == site)
            return sum(first.hosts[hosts[name]].site == other for name in here if name in hosts)

        self._sites = _matched(_sites(design), _sites(first), shared_hosts)
        stores, others = _stores(design), _stores(first)
        self._names = _matched(stores, others, lambda one, two: stores[one] == others[two])
        self._names |= self._sites | hosts
        for host, other in hosts.items():
            same = _matched_programs(self._runs[host], runs[other])
            self._names |= {f"{one}@{host}": f"{two}@{other}" for one, two in same.items()}

    def by_common_name(
        self, found: Iterable[FaultOutcome]
    ) -> tuple[dict[str, FaultOutcome], dict[str, FaultOutcome]]:
        """Return the findings by the names of the first design; then those of implied faults.

        An implied fault is not tried, as it is the same as another: the loss of a site with one
        host, or the partition of one of two sites.
        """
        own = {one.fault: one for one in found}
        at = {site: [name for name, host in self._design.hosts.items() if host.site == site]
              for site in self._design.sites}  # fmt: skip
        same_as: dict[str, str] = {}
        for site, (host, *others) in at.items():
            if not others:
                same_as |= {f"down {site}": f"down {host}", f"partition {site}": f"isolate {host}"}
            if len(at) == 2:
                same_as[f"partition {site}"] = f"cut {'-'.join(self._design.sites)}"
        implied = {self.of(name): own[tried] for name, tried in same_as.items() if tried in own}
        return {self.of(name): one for name, one in own.items()}, implied

    def of(self, fault: str) -> str:
        """Translate the name of a fault, or of a pair; unchanged if the first design lacks it."""
        return THEN.join(map(self._single, fault.split(THEN)))

    def _single(self, fault: str) -> str:
        kind, _, target = fault.partition(" ")
        if target in self._names:
            return f"{kind} {self._names[target]}"
        for pair in combinations(self._design.sites, 2):
            if target == "-".join(pair):
                return f"{kind} {'-'.join(sorted(self._sites.get(end, end) for end in pair))}"
        return fault

    def twins(self, fault: str) -> Iterator[str]:
        """The same fault of other hosts that do the same work, by the names of the first design."""
        kind, _, target = fault.partition(" ")
        program, at, name = target.rpartition("@")
        for host in self._design.hosts:
            if host == name or self._work.get(name) != self._work[host]:
                continue
            if not at:
                yield self.of(f"{kind} {host}")
                continue
            runs = self._runs[name].get(program)
            yield from (self.of(f"{kind} {one}@{host}")
                        for one, what in self._runs[host].items() if what == runs)  # fmt: skip


def _programs(design: DesignSpec) -> dict[str, dict[str, str]]:
    """For each host its processes, each with the block of the design that it is from."""
    found: dict[str, dict[str, str]] = {host: {} for host in design.hosts}
    for one in design.programs():
        found[one.host][one.process] = str(one.place[0])
    return found


def _work(design: DesignSpec) -> dict[str, frozenset[tuple[str, ...]]]:
    """The role of each host: its masters, its replicas, and its other programs."""
    found: dict[str, set[tuple[str, ...]]] = {host: set() for host in design.hosts}
    for one in design.programs():
        kind = (str(one.place[0]), "copy" if one.copies else "")
        # Data stores may be called otherwise, too.
        found[one.host] |= {kind, (*kind, one.group)}
    return {host: frozenset(work) for host, work in found.items()}


def _sites(design: DesignSpec) -> list[str]:
    """The sites as the file has them: mostly that of the first master comes first."""
    return [*dict.fromkeys(host.site for host in design.hosts.values())]


def _stores(design: DesignSpec) -> dict[str, str]:
    """The data stores, each with the block of the design that it is from."""
    return {one.group: str(one.place[0]) for one in design.programs() if one.system.stores_data}


def _matched_programs(here: Mapping[str, str], there: Mapping[str, str]) -> dict[str, str]:
    return _matched(here, there, lambda one, two: here[one] == there[two])


def _matched(
    names: Collection[str], others: Collection[str], alike: Callable[[str, str], float]
) -> dict[str, str]:
    """Return for each name that of the same thing: itself, or what is most like it and left."""
    found = {name: name for name in names if name in others}
    left, free = ([one for one in some if one not in found] for some in (names, others))
    pairs = [(alike(*pair), pair) for pair in product(left, free)]
    for share, (name, other) in sorted(pairs, key=lambda one: -one[0]):
        if share and name not in found and other not in found.values():
            found[name] = other
    return found
