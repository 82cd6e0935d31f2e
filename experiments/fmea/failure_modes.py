"""The failure modes of a design, in the syntax of ``sengu inject``.

The fault kinds are listed here, and their effects in ``models/assembly/faults/kinds.py``. Hosts,
sites and processes come from the design, so this module names no system.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import combinations
from typing import Final, NamedTuple

from sengu.experiments.fmea.fault import Fault, name_faults
from sengu.experiments.simulation.trials.fault_script import (
    FaultCommand,
    format_options,
    parse_fault,
)
from sengu.experiments.simulation.trials.trial import list_targets, settle_time_ns
from sengu.experiments.simulation.world.faults import resolve_targets
from sengu.experiments.spec.profile import FaultSpec, PlannedSpec, ProfileSpec
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.faults.kinds import FAULT_KINDS, POD_KINDS
from sengu.models.assembly.faults.targets import TargetNames, TargetType
from sengu.models.base.stores.replication_faults import STOP_REPLICATION
from sengu.sim.clock import NS_PER_S, format_duration

BEGINS_NS: Final = 60 * NS_PER_S
"""The time of the first fault, counted from the start of the script."""

REPAIRED_NS: Final = 1800 * NS_PER_S
"""The default time to repair (MTTR).

Heuristic: mysqlfailover detects a silent host only after 15 to 22 min; a shorter fault would hide
its failover.
"""

LASTING: Final = "for {lasts}"
RESTART: Final = "after 5s"
"""Heuristic: the downtime of a process that is restarted, as in an upgrade."""

QUICK_RESTART: Final = "quick-restart"
"""The fault name for a restart that takes a second, which a failover manager may not notice."""

RACE_DELAYS_NS: Final = tuple(step * 19 * NS_PER_S // 10 for step in range(3))
"""Heuristic: the moments of a quick restart, spread over a short check interval."""

POD_DOWNTIME: Final = "for 2min"
"""Heuristic: the downtime of a pod that is drained or deleted."""

STOP_ALL: Final = "stop-all"
ALL_OFF: Final = "for 10s"
"""Heuristic: how long all hosts of a store are off. Only their recovery is of interest."""

ROLLING_UPDATE: Final = "rolling-update"

SLOW_DISK: Final = "for {lasts} fsync 3s"
"""The fsync latency that ``profiles/cloud-2015.yaml`` assumes."""

FAILURE_MODES: Final[tuple[tuple[TargetType, str, str], ...]] = (
    ("site", "down", LASTING),
    ("pair", "cut", LASTING),
    ("group", "partition", LASTING),
    ("host", "down", LASTING),
    ("host", "hang", LASTING),
    ("host", "isolate", LASTING),
    ("host", "slow", SLOW_DISK),
    ("host", "disk-stall", LASTING),
    ("process", "kill", ""),
    ("process", "restart", RESTART),
    ("process", "hang", LASTING),
    ("store", "swap", ""),
)
"""The failure modes: target type, fault kind, and the clause that follows the time."""

_DELIBERATE: Final = ("reload", "fence")
"""Program-specific fault kinds that are deliberate actions, not failures."""

PROFILE_ONLY: Final = (
    *("disk-stall", "loss", "delay", "detour", "starve", "flap", "latent", "resolv-conf"),
    *("reboot", "shutdown", "switchover", STOP_REPLICATION, *_DELIBERATE),
)
"""The fault kinds that fail a CI gate only if the user names a profile that has them."""

FIRST_OF_PAIR: Final = ("down", "cut")
"""The kinds of a pair's first fault. Other faults of a host have much the same effect."""


UPGRADE: Final = "upgrade"
"""The fault name for an outage of all programs of a system."""
OPERATIONS: Final = (STOP_ALL, ROLLING_UPDATE, UPGRADE)
"""The faults whose commands depend on the servers that a design has."""


class FailureMode(NamedTuple):
    """A failure mode or a pair of them: its faults, in order, and their commands.

    ``passes`` is true if the fault ends without a repair. ``runs_on_ns`` is how long it may
    continue after its last command has ended. The script is tried with each of ``delays_ns``, and
    the worst counts. ``operators`` names the shipped profile whose operators are on call, if any.
    """

    faults: tuple[Fault, ...]
    orders: tuple[str, ...]
    script: tuple[FaultCommand, ...]
    passes: bool
    runs_on_ns: int = 0
    delays_ns: tuple[int, ...] = (0,)
    operators: str = ""

    @property
    def fault(self) -> Fault:
        """The first fault, which is the only one unless this is a pair or a chain."""
        return self.faults[0]

    @property
    def name(self) -> str:
        """Its name, such as ``down a01``."""
        return name_faults(self.faults)

    @property
    def lasts_ns(self) -> int:
        """The duration of the first fault; 0 if it is over at once, or lasts for one boot."""
        return self.script[0].lasts_ns or 0

    @property
    def end_ns(self) -> int:
        """The time at which the fault ends, in ns from the start of the script."""
        ends_ns = (fault.at_ns + (fault.lasts_ns or 0) for fault in self.script)
        return max(ends_ns) + self.runs_on_ns


def possible_faults(
    design: DesignSpec, lasts_ns: int, profile: ProfileSpec | None = None
) -> tuple[FailureMode, ...]:
    """Return the single faults of a design, and those of any other kind that ``profile`` has.

    ``lasts_ns`` is the time to repair each.
    """
    names = list_targets(design)
    single = (
        _build_mode(kind, target, words, names, BEGINS_NS, lasts_ns)
        for kind, target, words in _single_faults(design, names)
    )
    modes = [*single, *_upgrades(design, names, lasts_ns), *_operations(design, names)]
    usual, others = {mode.fault.kind for mode in modes}, dict[Fault, FailureMode]()
    usual.add("partition")  # Where it has no row, an equivalent fault has one.
    for spec in profile.faults.values() if profile else ():
        for fault in resolve_faults(spec, design) if spec.fault not in usual else ():
            is_boot = FAULT_KINDS[fault.kind].duration == "a boot"
            mode = build_failure_mode(design, [fault], None if is_boot else lasts_ns, spec)
            others.setdefault(fault, mode)
    return *modes, *others.values()


def resolve_faults(spec: FaultSpec | PlannedSpec, design: DesignSpec) -> Iterator[Fault]:
    """Yield a fault of a profile on each of its targets that the design has.

    Planned work reboots its hosts, and restarts its processes.
    """
    for target in resolve_targets(spec, design):
        step = "restart" if "@" in target else "reboot"
        with suppress(ValueError):
            kind = spec.fault if isinstance(spec, FaultSpec) else step
            yield Fault.resolve(kind, target, list_targets(design))


def build_failure_mode(
    design: DesignSpec,
    faults: Sequence[Fault],
    lasts_ns: int | None,
    spec: FaultSpec | None = None,
    at_ns: int = BEGINS_NS,
) -> FailureMode:
    """Return simultaneous faults of one kind, with the options of their entry in a profile."""
    kind, names = faults[0].kind, list_targets(design)
    words = {"restart": "after {lasts}"}.get(kind, LASTING)
    if lasts_ns is None or FAULT_KINDS[kind].duration == "at once":
        words = ""
    spelling: dict[Fault, str] = {}
    if spec is not None:
        words += f" {format_options(replace(spec.options, share=None, noticed=None))}"
        if spec.options.one_way:  # A fault's value has no direction, but the profile's text has.
            texts = resolve_targets(spec, design)
            spelling = {Fault.resolve(kind, text, names): text for text in texts}
    parts = [
        _build_mode(
            kind, spelling.get(each, each.target), words.strip(), names, at_ns, lasts_ns or 0
        )
        for each in faults
    ]
    group = Fault(kind, "group", tuple(fault.target for fault in faults))
    return _combine([group], parts) if faults[1:] else parts[0]


def build_boot_failure(
    design: DesignSpec, fault: Fault, lasts_ns: int | None, spec: FaultSpec
) -> FailureMode:
    """Return a reboot, followed by a fault that the host has once it has booted."""
    reboot = build_failure_mode(design, [Fault("reboot", "host", (fault.host,))], None)
    at_ns = BEGINS_NS + round(design.hosts[fault.host].boot.mean_s) * NS_PER_S
    later = build_failure_mode(design, [fault], lasts_ns, spec, at_ns)
    return _combine((reboot.fault, fault), (reboot, later))._replace(passes=False)


def build_overlap(first: FailureMode, second: FailureMode) -> FailureMode:
    """Return two faults as one failure mode; each keeps its start and its duration."""
    return _combine((first.fault, second.fault), (first, second))


def quick_restarts(design: DesignSpec, faults: Iterable[FailureMode]) -> Iterator[FailureMode]:
    """Yield a quick variant of each restart of a master among ``faults``."""
    servers = [program for program in design.programs() if program.system.stores_data]
    copied = {(server.group, server.copies) for server in servers}
    masters = {
        f"{each.process}@{each.host}" for each in servers if (each.group, each.host) in copied
    }
    for fault in faults:
        command = fault.script[0]
        if command.kind == "restart" and command.target in masters:
            order = fault.orders[0].replace(RESTART, "after 1s")
            script = (replace(command, lasts_ns=NS_PER_S),)
            quick = fault.fault._replace(kind=QUICK_RESTART)
            yield FailureMode((quick,), (order,), script, passes=True, delays_ns=RACE_DELAYS_NS)


def lasting_stops(design: DesignSpec, processes: Sequence[str]) -> list[FailureMode]:
    """Return the faults in which a process stops, and no supervisor starts it again."""
    names = list_targets(design)
    return [
        _build_mode("down", process, LASTING, names, BEGINS_NS, REPAIRED_NS)
        for process in processes
    ]


def _operations(design: DesignSpec, names: TargetNames) -> Iterator[FailureMode]:
    """Yield the routine operations on whole data stores; a managed database has none.

    All shards of a cluster are stopped together. Only the first shard gets a rolling update.
    """
    managed = {name for name, endpoint in design.endpoint.items() if endpoint.failover is not None}
    for store in (name for name in design.used_stores if name not in managed):
        first, *others = shards = design.parts_of(store)
        hosts = names.members[first]
        if others or len(hosts) > 1:
            stops = [_build_mode(STOP_ALL, shard, ALL_OFF, names, BEGINS_NS, 0) for shard in shards]
            yield _combine([Fault(STOP_ALL, "store", (store,))], stops)
        if names.runs_in_pods(first):
            update = _build_mode(ROLLING_UPDATE, first, "", names, BEGINS_NS, 0)
            yield update._replace(runs_on_ns=settle_time_ns(design, update.script[0]))


def _upgrades(design: DesignSpec, names: TargetNames, lasts_ns: int) -> Iterator[FailureMode]:
    """Yield the upgrades that stop all programs of a system at once."""
    for system in dict.fromkeys(program.system for program in design.programs()):
        if system.away:
            hangs = [
                _build_mode("hang", process, LASTING, names, BEGINS_NS, lasts_ns)
                for process in design.processes_of(system)
            ]
            yield _combine([Fault(UPGRADE, "store", (system.name,))], hangs)


def possible_pairs(design: DesignSpec, lasts_ns: int) -> tuple[FailureMode, ...]:
    """Return each fault combined with the loss of a host, a site or a link.

    The second fault begins halfway through the first, once the design has reacted. Both are
    repaired together.
    """
    names = list_targets(design)
    half_ns = lasts_ns // 2
    # After the loss of the only site, nothing else can fail.
    singles = [
        (kind, target, words)
        for kind, target, words in _single_faults(design, names)
        if (target,) != design.sites and kind not in PROFILE_ONLY
    ]
    pairs = []
    for kind, target, words in singles:
        if kind not in FIRST_OF_PAIR:
            continue
        first = _build_mode(kind, target, words, names, BEGINS_NS, lasts_ns)
        for second_kind, second_target, clause in singles:
            if (second_kind, second_target) != (kind, target):
                second = _build_mode(
                    second_kind, second_target, clause, names, BEGINS_NS + half_ns, half_ns
                )
                pairs.append(build_overlap(first, second))
    return tuple(pairs)


def _combine(faults: Sequence[Fault], parts: Sequence[FailureMode]) -> FailureMode:
    """Combine the commands of several failure modes into one."""
    orders = tuple(order for part in parts for order in part.orders)
    script = tuple(command for part in parts for command in part.script)
    return FailureMode(tuple(faults), orders, script, all(part.passes for part in parts))


def _single_faults(design: DesignSpec, names: TargetNames) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, target and final clause of each single fault."""
    pairs = [f"{first}-{second}" for first, second in combinations(design.sites, 2)]
    targets: dict[TargetType, list[str]] = {
        "site": _sites(design, names),
        "pair": pairs,
        # With two sites, this is the same fault as the cut between them.
        "group": _sites(design, names) if len(design.sites) > 2 else [],
        "host": sorted(design.hosts),
        "process": list(names.processes),
        "store": list(names.swapped),
    }
    for sort, kind, words in FAILURE_MODES:
        for target in targets[sort]:
            yield kind, target, words
    for kind in POD_KINDS:
        yield from ((kind, pod, POD_DOWNTIME) for pod in names.pods)
    # Program-specific faults, such as a database that accepts no logins.
    for kind, fault in FAULT_KINDS.items():
        if fault.programs and not fault.needs and kind not in (*_DELIBERATE, STOP_REPLICATION):
            for process in names.processes:
                if names.program_of(process) in fault.programs:
                    yield kind, process, "" if fault.duration == "at once" else LASTING


def _sites(design: DesignSpec, names: TargetNames) -> list[str]:
    """Return the sites that have more than one host."""
    return [site for site in design.sites if len(names.hosts_of(site)) > 1]


def _build_mode(
    kind: str, target: str, words: str, names: TargetNames, at_ns: int, lasts_ns: int
) -> FailureMode:
    clause = words.format(lasts=format_duration(lasts_ns))
    text = f"{kind} {target} at {format_duration(at_ns)} {clause}".rstrip()
    passes = "{lasts}" not in words
    return FailureMode(
        (Fault.resolve(kind, target, names),), (text,), (parse_fault(text, names),), passes
    )
