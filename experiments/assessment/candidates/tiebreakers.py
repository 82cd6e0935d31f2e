"""The places of everything that decides a failover: majorities, and single failover managers.

A *monitor* is a failover manager that runs on a single host. A new site *gets a vote* if a voter
there ends a majority at one site.
"""

from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.assessment.differences.violations import count_violations
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.changes import (
    describe_location,
    is_replica,
    is_voter,
    move_host,
    new_host,
    unused_site_name,
)
from sengu.models.base.system import ChangeKind, PlacedProgram, ProposedChange
from sengu.models.mysqlfailover.registration_advice import add_retry, list_missing_retry

_MAJORITY_RULE: Final = "majority-at-one-site"


class _Monitor(NamedTuple):
    """A failover manager that runs on one host; ``setting`` has a placeholder for another host.

    ``retry`` has the settings of the hook's retry, without which it is unsafe at a site of its own.
    """

    title: str
    host: str
    store: str
    setting: str
    retry: tuple[str, ...] = ()


def lacks_vote(evaluator: FixEvaluator, change: ProposedChange) -> bool:
    """Return whether a valid change buys a third site, and yet leaves a majority at one site."""
    if not change.adds_site:
        return False
    changed = evaluator.variants.require(Scenario(change.settings))
    return len(changed.sites) > 2 and count_majorities(changed) > 0


def list_monitor_moves(design: DesignSpec) -> list[ProposedChange]:
    """Return a move for each monitor that shares a site with only some of its servers."""
    monitors = [*_list_monitors(design, site) for site in design.sites]
    return [_move_monitor(design, monitor) for monitor in monitors]


def count_majorities(design: DesignSpec) -> int:
    """Count the majorities that the loss of one site takes away."""
    return count_violations(design)[_MAJORITY_RULE]


def _list_monitors(design: DesignSpec, site: str) -> list[_Monitor]:
    """Return the failover managers that are lost with a site, while a server of theirs is not."""
    monitors = []
    for name, manager in design.mysqlfailover.items():
        setting = f"mysqlfailover.{name}.host={{}}"
        monitor = _Monitor(
            title="mysqlfailover",
            host=manager.host,
            store=manager.of,
            setting=setting,
            retry=list_missing_retry(design, name),
        )
        monitors.append(monitor)
    for name, orchestrator in design.orchestrator.items():
        if len(orchestrator.hosts) == 1:
            (host,) = orchestrator.hosts
            setting = f"orchestrator.{name}.hosts=[{{}}]"
            monitors.append(_Monitor(title="Orchestrator", host=host, store=name, setting=setting))

    lost_monitors = []
    for monitor in monitors:
        if design.hosts[monitor.host].site != site:
            continue
        server_sites = _list_sites(design, monitor.store)
        if site in server_sites and len(server_sites) > 1:
            lost_monitors.append(monitor)
    return lost_monitors


def _list_sites(design: DesignSpec, store: str) -> set[str]:
    return {design.hosts[host].site for host in design.mysql[store].hosts}


def _move_monitor(design: DesignSpec, monitor: _Monitor) -> ProposedChange:
    """Move a monitor away from its servers' sites, with its host if nothing else pins that."""
    server_sites = _list_sites(design, monitor.store)
    other_sites = [site for site in design.sites if site not in server_sites]
    site = other_sites[0] if other_sites else unused_site_name(design)
    location = describe_location(design, site)
    labels = (f"a moved {monitor.title}",)

    def is_movable(program: PlacedProgram) -> bool:
        if program.system.stores_data:
            return is_replica(program) and program.group != monitor.store
        return bool(program.watches) or is_voter(program.system)

    can_move_host = all(
        is_movable(program)
        for program in design.programs()
        if program.text and program.host == monitor.host
    )
    if can_move_host:
        move = ProposedChange(
            text=f"Put {monitor.host} {location}",
            settings=(move_host(monitor.host, site),),
            labels=labels,
            changes_topology=True,
            adds_site=site not in design.sites,
            kind=ChangeKind.MOVE,
        )
        return add_retry(move, monitor.retry)

    host, host_setting = new_host(site)
    move = ProposedChange(
        text=f"Put the {monitor.title} of {monitor.host} on a new host {location}",
        settings=(host_setting, monitor.setting.format(host)),
        labels=labels,
        changes_topology=True,
        new_hosts=(host,),
        adds_site=site not in design.sites,
        kind=ChangeKind.MOVE,
    )
    return add_retry(move, monitor.retry)
