"""The failure modes of a design, each as ``sengu inject`` takes it.

The kinds that are tried are listed here, their effects in ``models/assembly/faults/kinds.py``.
Hosts, sites and processes come from the design, so nothing here names a system.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations
from typing import Final, NamedTuple

from sengu.experiments.simulation.trials.fault_script import FaultCommand, parse_fault
from sengu.experiments.simulation.trials.trial import names_of, runs_on_ns
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS, POD_KINDS
from sengu.models.assembly.faults.targets import Sort, TargetNames
from sengu.sim.clock import NS_PER_S, format_duration

BEGINS_NS: Final = 60 * NS_PER_S
"""The time of the first fault, counted from the start of the script."""

REPAIRED_NS: Final = 1800 * NS_PER_S
"""The default time to repair (MTTR). Chosen: mysqlfailover notices
a silent host only after 15 to 22 min, so a shorter time would hide what it does then."""

LASTING: Final = "for {lasts}"
RESTART: Final = "after 5s"
"""Chosen: how long a process is away that somebody restarts, as for an upgrade."""

POD_AWAY: Final = "for 2min"
"""Chosen: how long a pod is away that somebody has drained or deleted."""

STOP_ALL: Final = "stop-all"
ALL_OFF: Final = "for 10s"
"""Chosen: the time for which all hosts of a store are off. It only matters how they come back."""

ROLLING_UPDATE: Final = "rolling-update"

SLOW_DISK: Final = "for {lasts} fsync 3s"
"""An fsync that takes as long as in ``profiles/cloud-2015.yaml``, there assumed."""

TRIED: Final[tuple[tuple[Sort, str, str], ...]] = (
    ("site", "down", LASTING),
    ("pair", "cut", LASTING),
    ("group", "partition", LASTING),
    ("host", "down", LASTING),
    ("host", "hang", LASTING),
    ("host", "isolate", LASTING),
    ("host", "slow", SLOW_DISK),
    ("process", "kill", ""),
    ("process", "restart", RESTART),
    ("process", "hang", LASTING),
    ("store", "swap", ""),
)
"""The failure modes: the sort of target, the kind of fault, and the words after the time."""

_ON_PURPOSE: Final = ("reload", "fence")
"""Kinds that are no failures, though only some programs have them."""

FIRST_OF_PAIR: Final = ("down", "cut")
"""The kinds of the first fault of two. The others of a host and its processes do much the same."""


UPGRADE: Final = "upgrade"
"""The word for a system that is away as a whole."""

THEN: Final = ", then "
"""Between the names of two faults."""


class FailureMode(NamedTuple):
    """A failure mode, or a pair: its name in tables (``down a01``), and its fault commands.

    ``passes``: it is over by itself, and nobody has to repair anything. ``runs_on_ns``: how long
    it may go on after its last command has ended.
    """

    name: str
    orders: tuple[str, ...]
    script: tuple[FaultCommand, ...]
    passes: bool
    runs_on_ns: int = 0

    @property
    def over_ns(self) -> int:
        """When it is over, ns since the start of the script."""
        ends_ns = (fault.at_ns + (fault.lasts_ns or 0) for fault in self.script)
        return max(ends_ns) + self.runs_on_ns


def possible_faults(design: DesignSpec, lasts_ns: int) -> tuple[FailureMode, ...]:
    """Return the single faults of a design; those that must be repaired last ``lasts_ns``."""
    names = names_of(design)
    single = (
        _ordered(kind, target, words, names, BEGINS_NS, lasts_ns)
        for kind, target, words in _tried(design, names)
    )
    return (*single, *_upgrades(design, names, lasts_ns), *_operations(design, names))


def _operations(design: DesignSpec, names: TargetNames) -> Iterator[FailureMode]:
    """Yield the ordinary operations on a whole data store; a managed database has none.

    All shards of a cluster are stopped together, and the update of the first stands for the rest.
    """
    managed = {name for name, endpoint in design.endpoint.items() if endpoint.failover is not None}
    for store in (name for name in design.used_stores if name not in managed):
        first, *others = shards = design.parts_of(store)
        hosts = names.members[first]
        if others or len(hosts) > 1:
            stops = [_ordered(STOP_ALL, shard, ALL_OFF, names, BEGINS_NS, 0) for shard in shards]
            yield _combine(f"{STOP_ALL} {store}", stops)
        if names.runs_in_pods(first):
            update = _ordered(ROLLING_UPDATE, first, "", names, BEGINS_NS, 0)
            yield update._replace(runs_on_ns=runs_on_ns(design, update.script[0]))


def _upgrades(design: DesignSpec, names: TargetNames, lasts_ns: int) -> Iterator[FailureMode]:
    """Yield the upgrades that stop all programs of a system at once."""
    for system in dict.fromkeys(program.system for program in design.programs()):
        if system.away:
            hangs = [
                _ordered("hang", process, LASTING, names, BEGINS_NS, lasts_ns)
                for process in design.processes_of(system)
            ]
            yield _combine(f"{UPGRADE} {system.name}", hangs)


def possible_pairs(design: DesignSpec, lasts_ns: int) -> tuple[FailureMode, ...]:
    """Return each fault that strikes while a host, a site or a path is down.

    It strikes after half the time, when all have reacted to the first; both are repaired together.
    """
    names = names_of(design)
    half_ns = lasts_ns // 2
    # Without its only site nothing is left that could fail.
    tried = tuple(one for one in _tried(design, names) if (one[1],) != design.sites)
    pairs = []
    for kind, target, words in tried:
        if kind not in FIRST_OF_PAIR:
            continue
        first = _ordered(kind, target, words, names, BEGINS_NS, lasts_ns)
        for another, struck, clause in tried:
            if (another, struck) != (kind, target):
                second = _ordered(another, struck, clause, names, BEGINS_NS + half_ns, half_ns)
                pairs.append(_combine(first.name + THEN + second.name, (first, second)))
    return tuple(pairs)


def _combine(name: str, parts: Sequence[FailureMode]) -> FailureMode:
    """Make one failure mode of the commands of several."""
    orders = tuple(order for part in parts for order in part.orders)
    script = tuple(command for part in parts for command in part.script)
    return FailureMode(name, orders, script, all(part.passes for part in parts))


def _tried(design: DesignSpec, names: TargetNames) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the target and the last words of each single fault."""
    pairs = [f"{one}-{other}" for one, other in combinations(design.sites, 2)]
    targets: dict[Sort, list[str]] = {
        "site": _sites(design, names),
        "pair": pairs,
        # Of two sites, the cut between them is the same fault.
        "group": _sites(design, names) if len(design.sites) > 2 else [],
        "host": sorted(design.hosts),
        "process": list(names.processes),
        "store": list(names.swapped),
    }
    for sort, kind, words in TRIED:
        for target in targets[sort]:
            yield kind, target, words
    for kind in POD_KINDS:
        yield from ((kind, pod, POD_AWAY) for pod in names.pods)
    # What only some programs can have, such as a database that accepts no logins.
    for kind, fault in FAULT_KINDS.items():
        if fault.programs and not fault.needs and kind not in _ON_PURPOSE:
            for process in names.processes:
                if names.program_of(process) in fault.programs:
                    yield kind, process, "" if fault.duration == "at once" else LASTING


def _sites(design: DesignSpec, names: TargetNames) -> list[str]:
    """Return the sites whose loss says more than that of a host."""
    return [site for site in design.sites if len(names.hosts_of(site)) > 1]


def _ordered(
    kind: str, target: str, words: str, names: TargetNames, at_ns: int, lasts_ns: int
) -> FailureMode:
    clause = words.format(lasts=format_duration(lasts_ns))
    text = f"{kind} {target} at {format_duration(at_ns)} {clause}".rstrip()
    passes = "{lasts}" not in words
    return FailureMode(f"{kind} {target}", (text,), (parse_fault(text, names),), passes)
