"""The kinds of faults, with their valid targets and options.

``FAULT_KINDS`` lists each kind, with its effects from ``effects.py`` and ``operations.py``. This
table is the source of ``docs/reference/faults.md``, and scripts and profiles are validated against
it. :func:`build_effect` builds an :class:`~sengu.sim.faults.Effect`.

Three distinctions matter throughout:

- Silence or refusal. A host that is down or paused does not respond, nor does a path that drops
  packets. The host of a killed process sends RST at once, and a refusing path sends ICMP
  unreachable.
- Crash or pause. A crash loses memory and connections; a pause preserves both. A hung process still
  accepts connections, and reads the queued data later.
- The fault or its aftermath. A kill is instantaneous; the supervisor's delay follows it.

Faults on one target may overlap. The target recovers when the last of them ends.
"""

from dataclasses import dataclass
from functools import cached_property
from typing import Final, Literal, get_args

from sengu.models.assembly.faults import effects, operations
from sengu.models.assembly.faults.options import FaultOptions
from sengu.models.assembly.faults.registry import EffectDefinition, FaultContext
from sengu.models.assembly.faults.targets import Target, TargetNames, Targets, TargetType
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.hosts.host import Host
from sengu.models.base.stores.replication_faults import STOP_REPLICATION
from sengu.sim.faults import Effect

Duration = Literal["at once", "needed", "open", "a boot"]
"""Whether a kind of fault takes a duration.

``at once`` faults are instantaneous, and ``needed`` faults require a duration. For the others, the
duration is optional: ``open`` defaults to the rest of the run, and ``a boot`` to the host's boot
time.
"""


@dataclass(frozen=True)
class FaultKind:
    """A kind of fault, with its duration and options.

    ``options`` lists the fields of :class:`~sengu.models.assembly.faults.options.FaultOptions` that
    apply to this kind. At least one option of each group in ``needs`` is required. ``programs``
    restricts the fault to these programs; if it is empty, any program can have the fault.
    """

    name: str
    duration: Duration
    options: tuple[str, ...] = ()
    needs: tuple[tuple[str, ...], ...] = ()
    programs: tuple[str, ...] = ()

    @cached_property
    def rows(self) -> dict[TargetType, EffectDefinition]:
        """The effect on each type of target."""
        target_types = get_args(TargetType)
        rows = (*effects.EFFECTS, *operations.EFFECTS)
        by_sort = {row.sort: row for row in rows if row.kind == self.name}
        return {sort: by_sort[sort] for sort in target_types if sort in by_sort}


_KINDS: Final = (
    FaultKind("kill", "at once"),
    FaultKind("restart", "needed"),
    FaultKind("down", "open", options=("share",)),
    FaultKind("hang", "open"),
    FaultKind(
        "slow", "open", options=("factor", "added_fsync_ns"), needs=(("factor", "added_fsync_ns"),)
    ),
    FaultKind("disk-stall", "needed"),
    FaultKind("isolate", "open", options=("refuse", "direction", "share")),
    FaultKind("cut", "open", options=("refuse", "one_way")),
    FaultKind("loss", "open", options=("p_loss",), needs=(("p_loss",),)),
    FaultKind("delay", "open", options=("added_delay_ns",), needs=(("added_delay_ns",),)),
    FaultKind(
        "starve",
        "open",
        options=("factor", "added_fsync_ns"),
        needs=(("factor",), ("added_fsync_ns",)),
    ),
    FaultKind(
        "detour",
        "open",
        options=("added_delay_ns", "p_loss"),
        needs=(("added_delay_ns",), ("p_loss",)),
    ),
    FaultKind("resolv-conf", "open"),
    FaultKind("latent", "open", options=("noticed",)),
    FaultKind(
        "logins",
        "open",
        programs=tuple(sorted(system.process for system in SYSTEMS if system.stores_data)),
    ),
    FaultKind("swap", "at once"),
    FaultKind("kill-backend", "at once", programs=("postgresql",)),
    FaultKind("shutdown", "open"),
    FaultKind("reboot", "a boot"),
    FaultKind("drain", "a boot"),
    FaultKind("evict", "a boot"),
    FaultKind("stop-all", "open"),
    FaultKind("rolling-update", "at once"),
    FaultKind("fence", "open", programs=("instance-manager",)),
    FaultKind("reload", "at once", programs=("haproxy",)),
    FaultKind("switchover", "at once", options=("fenced",)),
    FaultKind("disk-full", "open", programs=("postgresql",)),
    FaultKind("partition", "open", options=("refuse", "one_way")),
    FaultKind("flap", "needed", options=("period_ns",), needs=(("period_ns",),)),
    FaultKind(STOP_REPLICATION, "open", options=("applier",), programs=("mysql", "redis")),
)

FAULT_KINDS: Final[dict[str, FaultKind]] = {kind.name: kind for kind in _KINDS}

POD_KINDS: Final = ("drain", "evict")
"""The kinds that apply only to hosts that are Kubernetes pods."""

_HOST_EQUIVALENTS: Final = {"kill": "down", "restart": "reboot"}
"""The kinds that apply only to a process, each with its equivalent for a host."""


def check_options(kind: str, options: FaultOptions) -> None:
    """Raise ValueError if an option does not apply to this kind, or a required one is missing."""
    fault_kind = FAULT_KINDS[kind]
    specified = options.non_default_names()
    for name in specified:
        if name not in fault_kind.options:
            raise ValueError(f"{kind} has no option {name}")
    for group in fault_kind.needs:
        if not any(name in specified for name in group):
            raise ValueError(f"{kind} needs {' or '.join(group)}")


def resolve_target(kind: str, text: str, names: TargetNames) -> Target:
    """Resolve the target name ``text`` for a fault of this kind.

    Raises ValueError if the target does not exist or cannot have this fault.
    """
    fault_kind = FAULT_KINDS[kind]
    if kind == "cut" and text in names.link_endpoints:
        peers = names.site_of if text in names.site_of else {*names.site_of.values()}
        examples = [f", or cut {text}-{peer}" for peer in sorted(peers) if peer != text]
        advice = f"isolate {text} to cut it off from all others{''.join(examples[:1])}"
        raise ValueError(f"'{text}' is only one end of a link; use {advice}")
    if kind in _HOST_EQUIVALENTS and (host := names.also.get(text, text)) in names.site_of:
        _require_process(kind, host, names)
    target = names.resolve(text, tuple(fault_kind.rows))
    if fault_kind.programs and names.program_of(target.text) not in fault_kind.programs:
        programs = " or ".join(dict.fromkeys(fault_kind.programs))
        raise ValueError(f"{kind} applies only to {programs} processes, not to '{target.text}'")
    if kind == STOP_REPLICATION and target.text in names.without_replication_faults:
        raise ValueError(
            f"{kind} applies only to the replicas of a MySQL or Redis master, but "
            f"'{target.text}' is a member of a Galera or Group Replication cluster"
        )
    if kind in POD_KINDS and target.text not in names.pods:
        raise ValueError(
            f"{kind} applies only to pods, but '{target.text}' is not marked 'pod: yes'; use reboot"
        )
    if kind == "rolling-update" and not names.runs_in_pods(target.text):
        raise ValueError(
            f"{kind} replaces pods, but the hosts of '{target.text}' are not marked 'pod: yes'; "
            "use sengu plan to simulate an upgrade of ordinary hosts"
        )
    if kind == "swap" and target.text not in names.swapped:
        raise ValueError(
            f"the design schedules no swaps of '{target.text}' (operator: swaps); "
            f"for a single switchover, write switchover {target.text}"
        )
    return target


def check_applier(target: str, options: FaultOptions, names: TargetNames) -> None:
    """Raise ValueError if the options stop an applier, but the target has none."""
    if options.applier and names.program_of(target) != "mysql":
        raise ValueError(f"'applier' applies only to MySQL; omit it for '{target}'")


def _require_process(kind: str, host: str, names: TargetNames) -> None:
    """Raise ValueError, suggesting the equivalent host fault, unless ``host`` names a process."""
    if any(process.partition("@")[0] == host for process in names.processes):
        return
    local = [process for process in names.processes if process.endswith(f"@{host}")]
    example = f", or name a process, as in {kind} {local[0]}" if local else ""
    advice = f"write {_HOST_EQUIVALENTS[kind]} {host}{example}"
    raise ValueError(f"'{host}' is a host, not a process; {advice}")


def target_host(kind: str, text: str, targets: Targets) -> Host:
    """Return the target host of a fault, or the host of its target process.

    Raises ValueError for a site or a pair, and in the same cases as :func:`resolve_target`.
    """
    target = resolve_target(kind, text, targets.names)
    if target.sort == "host":
        return targets.hosts[target.text]
    if target.sort == "process":
        return targets.processes[target.text].host
    raise ValueError(f"'{text}' is a {target.sort}; only hosts can boot")


def build_effect(
    cause: str, kind: str, target: str, targets: Targets, options: FaultOptions | None = None
) -> Effect:
    """Build the effect of a fault of this kind on the named target.

    ``cause`` keys the random numbers of effects that use any. Each fault source needs an effect of
    its own. Raises ValueError for an unknown kind, target or option, and for a missing option.
    """
    if kind not in FAULT_KINDS:
        raise ValueError(f"unknown kind of fault '{kind}'; available: {', '.join(FAULT_KINDS)}")
    options = options or FaultOptions()
    check_options(kind, options)
    resolved = resolve_target(kind, target, targets.names)
    check_applier(resolved.text, options, targets.names)
    if options.share is not None and resolved.sort != "site":
        raise ValueError(f"share applies only to a site, but '{target}' is a {resolved.sort}")
    return (
        FAULT_KINDS[kind].rows[resolved.sort].build(FaultContext(cause, targets, resolved, options))
    )
