"""Adapt the user's design to the host names and the primary that the logs show."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from sengu.experiments.api.designs import Design
from sengu.experiments.commands.explain.log_events import STORES
from sengu.experiments.commands.explain.log_merge import Logs
from sengu.experiments.commands.explain.peers import Peers
from sengu.experiments.config_files.base.errors import SpecError
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.changes import groups_of

_PAUSED_S: Final = 30.0
"""Heuristic: how far to search for the line that a paused Patroni logs in every loop."""


@dataclass(frozen=True)
class InferredDesign:
    """A design, with the names that the logs use for its hosts.

    Attributes:
        design: the design before the incident.
        called: the name that the logs use for each host of the design.
        leader: the primary, by its name in the logs; None if unknown, or if all nodes take writes.
    """

    design: Design
    called: Mapping[str, str]
    leader: str | None = None

    guessed = False
    """Always false: settings are never guessed from logs. Kept for scripts written for 0.4.0."""

    @property
    def spec(self) -> DesignSpec:
        """The validated design."""
        return self.design.spec

    def name(self, host: str) -> str:
        """Return the name that the logs use for a host of the design."""
        return self.called.get(host, host)

    def led_by(self, logs: Logs, at_s: float) -> InferredDesign:
        """Return a copy of the design in which ``leader`` is the primary.

        Patroni is paused in the copy if the logs show that it was paused at ``at_s``.
        """
        primary = next((host for host, name in self.called.items() if name == self.leader), "")
        promotions = [*_build_promotion_settings(self.spec, primary)]
        # The gap in a host's log already includes its boot time.
        settings = [*promotions, *(f"hosts.{name}.boot=0s" for name in self.spec.hosts)]
        paused = (event for event in logs.events if event.line.event == "paused")
        if any(abs(event.at_s - at_s) < _PAUSED_S for event in paused):
            settings += [f"patroni.{name}.pause=yes" for name in self.spec.patroni]
        try:
            design = Design.of(self.design, settings)
        except SpecError:
            return replace(self, leader=None)
        return replace(self, design=design, leader=self.leader if promotions else None)


def _build_promotion_settings(design: DesignSpec, primary: str) -> Iterator[str]:
    """Yield the settings that make a host the primary of its store."""
    for system in SYSTEMS:
        has_primary = system.log and system.log.name in STORES and system.name != "galera"
        for path, _, block in groups_of(design, system) if has_primary else ():
            first, *others = block.short_form[:2]
            servers = (
                [getattr(block, first), *getattr(block, others[0])]
                if others
                else getattr(block, first)
            )
            rest = [host for host in servers if host != primary]
            if primary in servers and others:
                yield from (f"{path}.{first}={primary}", f"{path}.{others[0]}=[{', '.join(rest)}]")
            elif primary in servers:  # the first member of a group is its primary
                yield f"{path}.{first}=[{', '.join([primary, *rest])}]"


def adapt_design(
    design: Design, logs: Logs, peers: Peers, primary: str, at_s: float
) -> InferredDesign:
    """Return the design as it was at ``at_s``, with the given primary."""
    return InferredDesign(
        design, _map_hosts_to_log_names(design.spec, logs, peers), primary
    ).led_by(logs, at_s)


def find_missing_managers(design: Design, logs: Logs) -> list[str]:
    """Return the failover managers that appear in the logs and not in the design."""
    in_design = {
        program.system.log.name for program in design.spec.programs() if program.system.log
    }
    active_managers = {
        event.program for event in logs.events if event.line.means == "elected"
    } - in_design
    return [system.singular for system in SYSTEMS if system.name in active_managers]


def _map_hosts_to_log_names(design: DesignSpec, logs: Logs, peers: Peers) -> dict[str, str]:
    """Match design hosts to logged hosts by name, alias or address, or else by their programs."""
    logged: dict[str, set[str]] = defaultdict(set)
    for source in logs.activity:
        logged[source.host].add(source.program)
    by_name = {name.lower(): name for name in logged}
    names = {
        host: by_name[name]
        for host, spec in design.hosts.items()
        for alias in (*spec.also, str(spec.address).partition("/")[0], host)
        if (name := peers.resolve(alias).lower()) in by_name
    }
    programs_by_host: dict[str, set[str]] = defaultdict(set)
    for program in design.programs():
        programs_by_host[program.host] |= {program.system.log.name} if program.system.log else set()
    for host in sorted(
        design.hosts.keys() - names, key=lambda host: (-len(programs_by_host[host]), host)
    ):
        shared = {name: len(logged[name] & programs_by_host[host]) for name in sorted(logged)}
        free = [name for name in shared if shared[name] and name not in names.values()]
        names[host] = max(free, key=shared.__getitem__, default=host)
    return names
