"""A third site for everything that decides a failover: majorities, and single failover managers.

Users need all their data stores and the naming service, so moving only one may gain nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fixes.candidates import join_compatible, proposed_changes
from sengu.experiments.fmea.violations import count_violations
from sengu.models.base.changes import describe_location, is_voter, new_host, unused_site_name
from sengu.models.base.system import ProposedChange

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_MAJORITY_RULE: Final = "majority-at-one-site"


class _Monitor(NamedTuple):
    """A failover manager that runs on one host; ``setting`` has a placeholder for another host."""

    title: str
    host: str
    store: str
    setting: str


def plan_third_site(
    design: DesignSpec, site: str, build: Callable[[tuple[str, ...]], DesignSpec | None]
) -> ProposedChange | None:
    """Return one change for all majorities at one site, and for the monitors at the lost ``site``.

    The result is None for a single majority, which has its system's own proposal. ``build`` returns
    the design with some overrides, or None if they are invalid.
    """
    is_needed = _list_monitors(design, site) or _count_obstacles(design, site) > 1
    if len(design.sites) < 2 or not is_needed:
        return None
    moves: list[ProposedChange] = []
    current = design
    for move in _list_moves(design, site):
        changed = build(join_compatible([*moves, move]).settings)
        if changed and _count_obstacles(changed, site) < _count_obstacles(current, site):
            moves.append(move)
            current = changed
    if not moves:
        return None
    return join_compatible(moves)._replace(labels=("tiebreakers at a third site",))


def _count_obstacles(design: DesignSpec, site: str) -> int:
    return count_violations(design)[_MAJORITY_RULE] + len(_list_monitors(design, site))


def _list_monitors(design: DesignSpec, site: str) -> list[_Monitor]:
    """Return the failover managers that are lost with a site, while a server of theirs is not."""
    monitors = [
        _Monitor("mysqlfailover", spec.host, spec.of, f"mysqlfailover.{name}.host={{}}")
        for name, spec in design.mysqlfailover.items()
    ]
    monitors += (
        _Monitor("Orchestrator", spec.hosts[0], name, f"orchestrator.{name}.hosts=[{{}}]")
        for name, spec in design.orchestrator.items()
        if len(spec.hosts) == 1
    )
    return [
        monitor
        for monitor in monitors
        if design.hosts[monitor.host].site == site and {site} < _list_sites(design, monitor.store)
    ]


def _list_sites(design: DesignSpec, store: str) -> set[str]:
    return {design.hosts[host].site for host in design.mysql[store].hosts}


def _list_moves(design: DesignSpec, site: str) -> Iterator[ProposedChange]:
    """Yield the moves of the monitors, and then all other changes to the topology."""
    for monitor in _list_monitors(design, site):
        yield _move_monitor(design, monitor)
    yield from (change for change in proposed_changes(design) if change.changes_topology)


def _move_monitor(design: DesignSpec, monitor: _Monitor) -> ProposedChange:
    """Move a monitor away from its servers' sites, with its host if that only decides failovers."""
    used = _list_sites(design, monitor.store)
    site = next((name for name in design.sites if name not in used), unused_site_name(design))
    location = describe_location(design, site)
    if all(
        not program.system.stores_data and (program.watches or is_voter(program.system))
        for program in design.programs()
        if program.text and program.host == monitor.host
    ):
        return ProposedChange(
            f"Put {monitor.host} {location}",
            (f"hosts.{monitor.host}.site={site}",),
            changes_topology=True,
            adds_site=site not in design.sites,
        )
    host, added = new_host(site)
    text = f"Put the {monitor.title} of {monitor.host} on a new host {location}"
    return ProposedChange(
        text,
        (added, monitor.setting.format(host)),
        changes_topology=True,
        new_hosts=(host,),
        adds_site=site not in design.sites,
    )
