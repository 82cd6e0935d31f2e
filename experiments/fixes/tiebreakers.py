"""A third site for everything that decides a failover: majorities, and single failover managers.

Users need all their data stores and the naming service, so moving only one may gain nothing.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.fixes.candidates import join_compatible, proposed_changes
from sengu.experiments.fmea.evaluator import FixEvaluator, Scenario
from sengu.experiments.fmea.violations import count_violations
from sengu.models.base.changes import (
    describe_location,
    is_voter,
    move_host,
    new_host,
    unused_site_name,
)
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


def give_votes(evaluator: FixEvaluator, changes: Sequence[ProposedChange]) -> list[ProposedChange]:
    """Return the candidates for a step, in which a new site gets a vote if one can move there.

    A site without a vote can gain more as a first step, but the design ends worse. A replica
    follows the voter only if a later safeguard needs it; see ``redundancy.py``.
    """
    plans = (plan_third_site(evaluator, site) for site in evaluator.design.spec.sites)
    joint = [*dict.fromkeys(filter(None, plans))]
    moves = [move for move in joint or changes if _gains_vote(evaluator, move)]
    if not moves:
        return [*changes, *joint]
    local = [change for change in changes if not change.adds_site]
    return [*local, *moves]


def lacks_vote(evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a valid change buys a third site, and yet leaves a majority at one site."""
    if not change.adds_site:
        return False
    changed = evaluator.require(Scenario(change.settings))
    return len(changed.sites) > 2 and _count_majorities(changed) > 0


def find_witness_move(evaluator: FixEvaluator, change: ProposedChange) -> ProposedChange | None:
    """Return the move of a witness that should replace a valid change's host at a third site.

    There is none if the change buys no such host, or already gives that site a vote.
    """
    design = evaluator.design.spec
    if not (change.new_hosts and lacks_vote(evaluator, change)) or _gains_vote(evaluator, change):
        return None

    moves = give_votes(evaluator, proposed_changes(design))
    free_moves = (move for move in moves if not move.new_hosts and _gains_vote(evaluator, move))
    return next(free_moves, None)


def plan_third_site(evaluator: FixEvaluator, site: str) -> ProposedChange | None:
    """Return one change for all majorities at one site, and for the monitors at the lost ``site``.

    The result is None for a single majority, which has its system's own proposal.
    """
    design = evaluator.design.spec
    is_needed = _list_monitors(design, site) or _count_obstacles(design, site) > 1
    if len(design.sites) < 2 or not is_needed:
        return None
    return _join_moves(evaluator, site)


def omit_monitors(evaluator: FixEvaluator, change: ProposedChange) -> ProposedChange | None:
    """Return the part of a change that only moves votes; None if it has no such smaller part."""
    votes = _join_moves(evaluator, site=None)
    return votes if votes and {*votes.settings} < {*change.settings} else None


def _join_moves(evaluator: FixEvaluator, site: str | None) -> ProposedChange | None:
    """Join the moves that end a majority at one site, or that take a monitor from ``site``."""
    design = evaluator.design.spec
    moves: list[ProposedChange] = []
    current = design
    for move in _list_moves(design, site):
        changed = evaluator.build(Scenario(join_compatible([*moves, move]).settings))
        if changed and _count_obstacles(changed, site) < _count_obstacles(current, site):
            moves.append(move)
            current = changed
    if not moves:
        return None
    return join_compatible(moves)._replace(labels=("tiebreakers at a third site",))


def _gains_vote(evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a change ends a majority at one site by means of a new site."""
    changed = evaluator.build(Scenario(change.settings)) if change.adds_site else None
    if changed is None:
        return False
    return _count_majorities(changed) < _count_majorities(evaluator.design.spec)


def _count_majorities(design: DesignSpec) -> int:
    return count_violations(design)[_MAJORITY_RULE]


def _count_obstacles(design: DesignSpec, site: str | None) -> int:
    return _count_majorities(design) + len(_list_monitors(design, site))


def _list_monitors(design: DesignSpec, site: str | None) -> list[_Monitor]:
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


def _list_moves(design: DesignSpec, site: str | None) -> Iterator[ProposedChange]:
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
            (move_host(monitor.host, site),),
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
