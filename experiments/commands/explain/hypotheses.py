"""Translate a diagnosed cause into faults in the syntax of `sengu inject`."""

from __future__ import annotations

from collections.abc import Sequence
from types import MappingProxyType
from typing import Final, NamedTuple

from sengu.experiments.commands.explain.causes import Kind, SuspectedCause
from sengu.experiments.commands.explain.inferred_design import InferredDesign
from sengu.experiments.simulation.logs.entries import Stories

FAULT_START_S: Final = 60.0
"""The time of the main fault, in seconds since the start of the fault script."""

_HOST_FAULTS: Final[dict[Kind, str]] = {
    "host lost": "down {host} {when} for {lasts}",
    "planned work": "reboot {host} {when} for {lasts}",
    "program hung": "hang {host} {when} for {lasts}",
    "network cut": "isolate {host} {when} for {lasts}",
}
_PROCESS_FAULTS: Final[dict[Kind, str]] = {
    "program killed": "restart {process} {when} after {lasts}",
    "planned work": "down {process} {when} for {lasts}",
    "bad change": "down {process} {when} for {lasts}",
    "program hung": "hang {process} {when} for {lasts}",
    "slow storage": "hang {process} {when} for {lasts}",
    "disk full": "hang {process} {when} for {lasts}",
    "no connections": "logins {process} {when} for {lasts}",
}


class FaultHypothesis(NamedTuple):
    """A candidate root cause, expressed as faults to inject.

    Attributes:
        kind: the kind of cause.
        where: the affected hosts, by their names in the design.
        program: the affected program, or ``host``.
        orders: arguments of `sengu inject --fault`, with ``{lasts}`` for the duration.
        stories: alternative log lines for processes that fail to start or that wait for a disk.
        rare: how unlikely the cause is: 1 minus its heuristic score.
        earlier: the ``--fault`` arguments for the incident's other faults.
    """

    kind: Kind
    where: tuple[str, ...]
    program: str
    orders: tuple[str, ...]
    stories: Stories = MappingProxyType({})
    rare: float = 0.0
    earlier: tuple[str, ...] = ()

    def script(self, lasts: str) -> list[str]:
        """Return all ``--fault`` arguments, given the duration of the main fault."""
        return [*self.earlier, *(command.format(lasts=lasts) for command in self.orders)]

    @property
    def lasts(self) -> bool:
        """Whether the fault lasts until a repair."""
        return any("{lasts}" in command for command in self.orders)


def build_fault_hypotheses(
    cause: SuspectedCause, design: InferredDesign, at_s: float = FAULT_START_S
) -> list[FaultHypothesis]:
    """Return the ways to simulate a cause at ``at_s``; empty if the design lacks its hosts."""
    hosts = tuple(host for host, name in design.called.items() if name in cause.where)
    if len(hosts) != len(cause.where):
        return []
    when = f"at {at_s:.1f}s"
    return [
        FaultHypothesis(cause.kind, hosts, cause.program, commands, rare=1 - cause.sure)
        for variant in _list_fault_variants(cause, design, hosts)
        if (commands := tuple(command.replace("{when}", when) for command in variant))
    ]


def _list_fault_variants(
    cause: SuspectedCause, design: InferredDesign, hosts: Sequence[str]
) -> list[list[str]]:
    programs = [program for program in design.spec.programs() if program.system.log]
    if cause.program == "store":
        return [[f"switchover {store} {{when}}" for store in design.spec.stores]]
    if cause.kind == "network cut" and len(hosts) == 2:
        return [[f"cut {hosts[0]}-{hosts[1]} {{when}} for {{lasts}}"]]
    variants = []
    if cause.program in ("host", "network", "") and cause.kind in _HOST_FAULTS:
        variants.append([_HOST_FAULTS[cause.kind].replace("{host}", host) for host in hosts])
    # Server logs do not show whether clients could still reach the host, so simulate both cases.
    if cause.kind == "network cut":
        servers = {program.host for program in programs if program.system.stores_data}
        pairs = ((host, other) for host in hosts for other in sorted(servers - {*hosts}))
        variants.append([f"cut {host}-{other} {{when}} for {{lasts}}" for host, other in pairs])
    processes = [
        f"{program.process}@{program.host}"
        for program in programs
        if program.host in hosts and program.system.log and program.system.log.name == cause.program
    ]
    if command := _PROCESS_FAULTS.get(cause.kind):
        variants.append([command.replace("{process}", process) for process in processes])
    return variants
