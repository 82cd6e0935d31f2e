"""The failure modes of a design, in the syntax of ``sengu inject``.

The fault kinds are listed here, and their effects in ``models/assembly/faults/kinds.py``. Hosts,
sites and processes come from the design, so this module names no system.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import combinations
from typing import Final, NamedTuple

from sengu.experiments.outcomes.fault import Fault, name_faults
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
"""The clause of a fault that lasts until it is repaired."""

RESTART: Final = "after 5s"
"""Heuristic: the downtime of a process that is restarted, as in an upgrade."""

QUICK_RESTART: Final = "quick-restart"
"""The fault name for a restart that takes a second, which a failover manager may not notice."""

CLEAN_RESTART: Final = "clean-restart"
"""The fault name for a restart without a crash, which needs no recovery and so ends sooner."""

CLEAN_STOP: Final = "for 5s"
"""Heuristic: the downtime of such a restart, as in `RESTART`."""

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
    "disk-stall",
    "loss",
    "delay",
    "detour",
    "starve",
    "flap",
    "latent",
    "resolv-conf",
    "reboot",
    "shutdown",
    "switchover",
    STOP_REPLICATION,
    *_DELIBERATE,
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

    Attributes:
        faults: the faults as values.
        orders: their commands, as arguments for ``sengu inject --fault``.
        script: the same commands, parsed.
        passes: the fault ends without a repair.
        runs_on_ns: how long it may continue after its last command has ended.
        delays_ns: the script is tried with each of these delays, and the worst trial counts.
        operators: the shipped profile whose operators are on call, if any.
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
    def is_loss(self) -> bool:
        """Whether it is only the loss of a host or a site."""
        return len(self.faults) == 1 and self.fault.is_loss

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
        ends_ns = [command.at_ns + (command.lasts_ns or 0) for command in self.script]
        return max(ends_ns) + self.runs_on_ns


class _Template(NamedTuple):
    """A fault command without its times. ``clause`` follows the start, and may have ``{lasts}``."""

    kind: str
    target: str
    clause: str = ""

    def build(self, names: TargetNames, lasts_ns: int = 0, at_ns: int = BEGINS_NS) -> FailureMode:
        """Return the failure mode that begins at ``at_ns``, and is repaired after ``lasts_ns``."""
        clause = self.clause.format(lasts=format_duration(lasts_ns))
        order = f"{self.kind} {self.target} at {format_duration(at_ns)} {clause}".rstrip()
        needs_repair = "{lasts}" in self.clause
        return FailureMode(
            faults=(Fault.resolve(self.kind, self.target, names),),
            orders=(order,),
            script=(parse_fault(order, names),),
            passes=not needs_repair,
        )


def possible_faults(
    design: DesignSpec, lasts_ns: int, profile: ProfileSpec | None = None
) -> tuple[FailureMode, ...]:
    """Return the single faults of a design, and those of any other kind that ``profile`` has.

    ``lasts_ns`` is the time to repair each.
    """
    names = list_targets(design)
    modes = [template.build(names, lasts_ns) for template in _single_faults(design, names)]
    modes += _upgrades(design, names, lasts_ns)
    modes += _operations(design, names)
    if profile is None:
        return tuple(modes)

    covered_kinds = {mode.fault.kind for mode in modes}
    covered_kinds.add("partition")  # Where it has no row, an equivalent fault has one.

    from_profile: dict[Fault, FailureMode] = {}
    for spec in profile.faults.values():
        if spec.fault in covered_kinds:
            continue
        for fault in resolve_faults(spec, design):
            lasts_one_boot = FAULT_KINDS[fault.kind].duration == "a boot"
            mode = build_failure_mode(design, [fault], None if lasts_one_boot else lasts_ns, spec)
            from_profile.setdefault(fault, mode)
    return *modes, *from_profile.values()


def resolve_faults(spec: FaultSpec | PlannedSpec, design: DesignSpec) -> Iterator[Fault]:
    """Yield a fault of a profile on each of its targets that the design has.

    Planned work reboots its hosts, and restarts its processes.
    """
    for target in resolve_targets(spec, design):
        if isinstance(spec, FaultSpec):
            kind = spec.fault
        elif "@" in target:
            kind = "restart"
        else:
            kind = "reboot"

        with suppress(ValueError):  # The design lacks this target.
            yield Fault.resolve(kind, target, list_targets(design))


def build_failure_mode(
    design: DesignSpec,
    faults: Sequence[Fault],
    lasts_ns: int | None,
    spec: FaultSpec | None = None,
    at_ns: int = BEGINS_NS,
) -> FailureMode:
    """Return simultaneous faults of one kind, with the options of their entry in a profile."""
    kind = faults[0].kind
    names = list_targets(design)

    if lasts_ns is None or FAULT_KINDS[kind].duration == "at once":
        clause = ""
    elif kind == "restart":
        clause = "after {lasts}"
    else:
        clause = LASTING

    if spec is not None:
        options = replace(spec.options, share=None, noticed=None)
        clause = f"{clause} {format_options(options)}".strip()

    # A fault's value has no direction, but the profile's text has.
    directed_targets: dict[Fault, str] = {}
    if spec is not None and spec.options.one_way:
        for text in resolve_targets(spec, design):
            directed_targets[Fault.resolve(kind, text, names)] = text

    parts = []
    for fault in faults:
        target = directed_targets.get(fault, fault.target)
        parts.append(_Template(kind, target, clause).build(names, lasts_ns or 0, at_ns))
    if len(parts) == 1:
        return parts[0]

    group = Fault(kind, "group", tuple(fault.target for fault in faults))
    return _combine([group], parts)


def parse_failure_mode(design: DesignSpec, text: str) -> FailureMode:
    """Read a fault of ``sengu inject``, whose times may be omitted; raises ValueError.

    Without a duration, it lasts as long as in the table of single faults.
    """
    kind, _, rest = " ".join(text.split()).partition(" ")
    target, _, clause = rest.partition(" ")
    table = {mode.name: mode for mode in possible_faults(design, REPAIRED_NS)}
    if known := table.get(f"{kind} {rest}"):
        return known

    start = "" if "at" in clause.split() else f"at {format_duration(BEGINS_NS)}"
    is_lasting = kind in FAULT_KINDS and FAULT_KINDS[kind].duration in ("needed", "open")
    if is_lasting and {"for", "after"}.isdisjoint(clause.split()):
        clause += f" {'after' if kind == 'restart' else 'for'} {format_duration(REPAIRED_NS)}"

    order = " ".join(f"{kind} {target} {start} {clause}".split())
    names = list_targets(design)
    command = parse_fault(order, names)
    return FailureMode(
        faults=(Fault.resolve(command.kind, command.target, names),),
        orders=(order,),
        script=(command,),
        passes=(command.lasts_ns or 0) < REPAIRED_NS,
    )


def build_boot_failure(
    design: DesignSpec, fault: Fault, lasts_ns: int | None, spec: FaultSpec
) -> FailureMode:
    """Return a reboot, followed by a fault that the host has once it has booted."""
    reboot = build_failure_mode(design, [Fault("reboot", "host", (fault.host,))], lasts_ns=None)

    boot_ns = round(design.hosts[fault.host].boot.mean_s) * NS_PER_S
    after_boot = build_failure_mode(design, [fault], lasts_ns, spec, at_ns=BEGINS_NS + boot_ns)

    chain = _combine((reboot.fault, fault), (reboot, after_boot))
    return chain._replace(passes=False)


def build_overlap(first: FailureMode, second: FailureMode) -> FailureMode:
    """Return two faults as one failure mode; each keeps its start and its duration."""
    return _combine((first.fault, second.fault), (first, second))


def vary_restarts(design: DesignSpec, faults: Iterable[FailureMode]) -> Iterator[FailureMode]:
    """Yield a quick and a clean variant of each restart of a master among ``faults``.

    Both may end before the failover manager notices, so that the same server remains the master.
    """
    servers = [program for program in design.programs() if program.system.stores_data]
    master_hosts = {(server.group, server.copies) for server in servers}
    masters = {
        f"{server.process}@{server.host}"
        for server in servers
        if (server.group, server.host) in master_hosts
    }

    for mode in faults:
        command = mode.script[0]
        if command.kind != "restart" or command.target not in masters:
            continue

        yield FailureMode(
            faults=(mode.fault._replace(kind=QUICK_RESTART),),
            orders=(mode.orders[0].replace(RESTART, "after 1s"),),
            script=(replace(command, lasts_ns=NS_PER_S),),
            passes=True,
            delays_ns=RACE_DELAYS_NS,
        )

        clean_stop = _Template("down", command.target, CLEAN_STOP).build(list_targets(design))
        yield clean_stop._replace(faults=(mode.fault._replace(kind=CLEAN_RESTART),))


def _operations(design: DesignSpec, names: TargetNames) -> Iterator[FailureMode]:
    """Yield the routine operations on whole data stores; a managed database has none.

    All shards of a cluster are stopped together. Only the first shard gets a rolling update.
    """
    managed = {name for name, endpoint in design.endpoint.items() if endpoint.failover is not None}
    for store in design.used_stores:
        if store in managed:
            continue
        shards = design.parts_of(store)
        first_shard = shards[0]

        has_several_hosts = len(names.members[first_shard]) > 1
        if len(shards) > 1 or has_several_hosts:
            stops = [_Template(STOP_ALL, shard, ALL_OFF).build(names) for shard in shards]
            yield _combine([Fault(STOP_ALL, "store", (store,))], stops)

        if names.runs_in_pods(first_shard):
            update = _Template(ROLLING_UPDATE, first_shard).build(names)
            yield update._replace(runs_on_ns=settle_time_ns(design, update.script[0]))


def _upgrades(design: DesignSpec, names: TargetNames, lasts_ns: int) -> Iterator[FailureMode]:
    """Yield the upgrades that stop all programs of a system at once."""
    systems = dict.fromkeys(program.system for program in design.programs())
    for system in systems:
        if not system.away:
            continue
        hangs = [
            _Template("hang", process, LASTING).build(names, lasts_ns)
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

    singles = []
    for single in _single_faults(design, names):
        # After the loss of the only site, nothing else can fail.
        is_only_site = design.sites == (single.target,)
        if not is_only_site and single.kind not in PROFILE_ONLY:
            singles.append(single)

    pairs = []
    for first in singles:
        if first.kind not in FIRST_OF_PAIR:
            continue
        first_mode = first.build(names, lasts_ns)
        for second in singles:
            if second.kind == first.kind and second.target == first.target:
                continue
            second_mode = second.build(names, lasts_ns=half_ns, at_ns=BEGINS_NS + half_ns)
            pairs.append(build_overlap(first_mode, second_mode))
    return tuple(pairs)


def _combine(faults: Sequence[Fault], parts: Sequence[FailureMode]) -> FailureMode:
    """Combine the commands of several failure modes into one."""
    return FailureMode(
        faults=tuple(faults),
        orders=tuple(order for part in parts for order in part.orders),
        script=tuple(command for part in parts for command in part.script),
        passes=all(part.passes for part in parts),
    )


def _single_faults(design: DesignSpec, names: TargetNames) -> Iterator[_Template]:
    """Yield each single fault of a design: the general kinds, then those of pods and programs."""
    sites_with_several_hosts = [site for site in design.sites if len(names.hosts_of(site)) > 1]
    targets: dict[TargetType, list[str]] = {
        "site": sites_with_several_hosts,
        "pair": [f"{first}-{second}" for first, second in combinations(design.sites, 2)],
        # With two sites, this is the same fault as the cut between them.
        "group": sites_with_several_hosts if len(design.sites) > 2 else [],
        "host": sorted(design.hosts),
        "process": list(names.processes),
        "store": list(names.swapped),
    }
    for target_type, kind, clause in FAILURE_MODES:
        for target in targets[target_type]:
            yield _Template(kind, target, clause)

    for kind in POD_KINDS:
        for pod in names.pods:
            yield _Template(kind, pod, POD_DOWNTIME)

    # Program-specific faults, such as a database that accepts no logins.
    for kind, definition in FAULT_KINDS.items():
        if not definition.programs or definition.needs:
            continue
        if kind in _DELIBERATE or kind == STOP_REPLICATION:
            continue
        clause = "" if definition.duration == "at once" else LASTING
        for process in names.processes:
            if names.program_of(process) in definition.programs:
                yield _Template(kind, process, clause)
