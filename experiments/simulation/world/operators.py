"""Operators of a world: paging, escalation, restoring redundancy, planned switchovers."""

from functools import partial
from typing import Final, NamedTuple

from sengu.experiments.simulation.world.planned_swaps import PlannedSwaps, Switchovers
from sengu.experiments.simulation.world.restoration import restore_service
from sengu.experiments.simulation.world.service_state import ServiceState
from sengu.experiments.simulation.world.workarounds import Workarounds
from sengu.experiments.spec.profile import PeopleSpec
from sengu.models.base.hosts.infrastructure import Infrastructure
from sengu.models.base.hosts.process import Process
from sengu.models.base.people.escalation import Escalation
from sengu.models.base.people.on_call import (
    OnCall,
    add_dead_program_alert,
    add_promotion_alert,
    add_split_brain_alert,
    add_stalled_disk_alert,
    add_stuck_client_alert,
    start_dead_programs,
)
from sengu.models.base.people.operator import DAILY_CHECK, DEFAULT_OPERATOR, Operator, RestoreSpec
from sengu.models.base.stores.replication_faults import STOP_REPLICATION
from sengu.models.base.stores.runbook import Runbook
from sengu.models.consul.services import add_deregistration_alert
from sengu.models.names.corrections import NameCorrections
from sengu.sim.distributions import Fixed
from sengu.sim.repair import Crew
from sengu.sim.watch import Watch
lazy from sengu.experiments.simulation.world.world import World

_SCRIPTED_SWITCHOVER: Final = Fixed(1.0)
"""Duration of the write pause before a script promotes an in-sync replica (an assumption).

A managed store uses the failover time of its provider instead.
"""


class RedundancyRestorer:
    """An operator task that restores the redundancy of a store some time after it was lost.

    ``busy`` is true while a restore is scheduled. That restore also covers servers that fail in the
    meantime.
    """

    def __init__(self, spec: RestoreSpec, runbook: Runbook, operator: Operator) -> None:
        self.spec = spec
        self.runbook = runbook
        self.operator = operator
        self.busy = False

        no_servers: tuple[str, ...] = ()
        path = f"{operator.path}/astray"
        Watch(
            operator.kernel,
            path,
            runbook.misconfigured_servers,
            self._on_change,
            initial=no_servers,
        )

    def _on_change(self, broken: tuple[str, ...]) -> None:
        if not broken:
            self.busy = False
            self.operator.cancel()
        elif not self.busy:
            self._schedule()

    def _schedule(self) -> None:
        self.busy = True
        self.operator.do_after(self.spec.after, self._restore)

    def _restore(self) -> bool:
        self.busy = False
        broken = self.runbook.misconfigured_servers()
        can_restore = bool(broken) and bool(self.runbook.store.writable_masters)
        if can_restore:
            self.operator.record("restores", what=" ".join(broken))
            self.runbook.reconfigure()

        if self.runbook.misconfigured_servers():
            self._schedule()
        return can_restore


class OnCallCrews(NamedTuple):
    """The on-call operators, as the crews for their ordinary jobs and for disaster recovery."""

    ordinary: Crew
    recovery: Crew


def start_operators(
    world: World, infra: Infrastructure, people: PeopleSpec | None, crews: OnCallCrews | None
) -> None:
    """Start the operators of the design. ``crews`` are the on-call operators of the profile."""
    crew = crews.ordinary if crews is not None else None
    runbooks = world.runbooks
    spec = infra.design.operator or (DEFAULT_OPERATOR if crew is not None else None)
    if spec is None:
        return

    on_call = None
    restore = spec.restore_redundancy
    if people is not None and crews is not None and spec.on_call:
        on_call = OnCall(crews.ordinary, spec, infra.trace, world.board, [])
        restore = restore or DAILY_CHECK
        _attend_dead_programs(world, on_call, restore)
        workarounds = None
        if spec.disaster_recovery:
            has_fault = partial(_awaits_repair, world)
            workarounds = Workarounds(world, on_call, crews.recovery, restore, has_fault)
        _start_escalation_team(world, on_call, people, workarounds)
        if world.consul is not None:
            add_deregistration_alert(on_call, world.consul)

    for name, runbook in sorted(runbooks.items()):
        runbook.manager.access.pools = world.service.pools[name]
        world.operators.extend(runbook.manager.assign_operators(infra, on_call))

    for name, runbook in sorted(runbooks.items()):
        if on_call is not None:
            _attend_clients(world, on_call, runbook)
            add_stalled_disk_alert(on_call, runbook)
            add_promotion_alert(on_call, world.service.pools[name], runbook)
            if not runbook.manager.demotes_second_master:
                add_split_brain_alert(on_call, runbook)

        if restore is not None:
            RedundancyRestorer(restore, runbook, _add_operator(world, f"restorer/{name}"))
        if spec.swaps is not None and name in spec.swaps.stores:
            world.swaps[name] = PlannedSwaps(
                spec=spec.swaps,
                runbook=runbook,
                pools=world.service.pools[name],
                crew=crew,
                operator=_add_operator(world, f"swaps/{name}"),
                is_name_published=partial(_is_master_published, world, name),
            )


def switch_over(world: World, name: str, fenced: bool) -> None:
    """Start a switchover of a store. If ``fenced``, writes are stopped first."""
    if name not in world.switchovers:
        endpoint = world.service.design.endpoint.get(name)
        failover_time = endpoint.failover if endpoint is not None else None
        world.switchovers[name] = Switchovers(
            path=f"switchovers/{name}",
            takes=failover_time or _SCRIPTED_SWITCHOVER,
            runbook=world.runbooks[name],
            pools=world.service.pools[name],
            operator=_add_operator(world, f"switchovers/{name}"),
            is_name_published=partial(_is_master_published, world, name),
            is_attended=world.escalation is not None,
        )

    world.switchovers[name].request_switchover(fenced=fenced)


def _start_escalation_team(
    world: World, on_call: OnCall, people: PeopleSpec, workarounds: Workarounds | None
) -> None:
    """Escalate the harm that outlasts its faults, or that only a forced failover would end."""

    def awaits_repair() -> bool:
        return _awaits_repair(world) and not (workarounds and workarounds.needs_escalation())

    def last_resort(team: Escalation) -> None:
        if workarounds is not None and _awaits_repair(world):
            workarounds.force_failovers(team)
        else:
            restore_service(world, team)

    find_harm = partial(_find_harm, world.service)
    team = Escalation(on_call, people.escalation, find_harm, last_resort, awaits_repair)
    world.operators.append(team)


def _attend_clients(world: World, on_call: OnCall, runbook: Runbook) -> None:
    """Reconnect the failing clients of a store, and correct the names that they look up."""
    store = runbook.store
    pools = world.service.pools[store.name]
    corrections = NameCorrections(runbook, world.board)

    def correct_names(operator: Operator) -> None:
        masters = runbook.manager.select_present(store.writable_masters)
        if len(masters) != 1:
            return
        (master,) = masters
        if runbook.manager.is_superseded(master):
            return

        reachable = {instance.process for instance in world.instances if instance.is_reachable}
        for pool in pools:
            if not pool.is_failing or pool.process not in reachable:
                continue
            name = world.directory.find_local_name(store.name, pool.spec, pool.process.host)
            if name and pool.end.route(master.process).open:
                corrections.correct(operator, name, master.process.host.name)

    static_address = world.directory.static_addresses[store.name]
    add_stuck_client_alert(on_call, pools, runbook, static_address, correct_names)
    on_call.add_alert(f"pinned/{store.name}", corrections.awaits_publishing, corrections.publish)


def _attend_dead_programs(world: World, on_call: OnCall, routine: RestoreSpec) -> None:
    """Start dead programs: after a page if users are affected, and otherwise as routine work."""
    runbooks = tuple(world.runbooks.values())
    operator = _add_operator(world, "starter")
    is_user_visible = partial(_is_user_visible, world.service)
    add_dead_program_alert(on_call, world.processes, runbooks, is_user_visible)

    programs = tuple(world.processes.values())

    def find_dead() -> dict[str, Process]:
        dead = {program.path: program for program in programs if program.needs_manual_start}
        if not dead:
            return dead

        # A monitor needs the current topology, which the restorer of its store supplies.
        for runbook in runbooks:
            for path in runbook.misconfigured_servers():
                dead.pop(path, None)
        return dead

    def start_dead() -> None:
        start_dead_programs(operator, find_dead(), runbooks)

    def on_change(has_dead: bool) -> None:
        operator.cancel()
        if has_dead:
            operator.do_after(routine.after, start_dead)

    Watch(world.kernel, f"{operator.path}/dead", lambda: bool(find_dead()), on_change, False)


def _awaits_repair(world: World) -> bool:
    """Return whether an active fault may explain a harm.

    Stopped replication does so only if a master refuses writes for lack of that replica.
    """
    kinds = set(world.board.active_kinds)
    if kinds != {STOP_REPLICATION}:
        return bool(kinds)

    for store in world.stores.values():
        if not store.broken_replicas or store.writable_masters:
            continue
        for server in store.servers.values():
            if server.is_healthy_master and not server.read_only:
                return True
    return False


def _find_harm(service: ServiceState) -> str:
    """Return the availability class if it harms users or data, and an empty string otherwise."""
    availability_class = service.availability_class
    return "" if availability_class in ("good", "unprotected") else availability_class


def _is_user_visible(service: ServiceState) -> bool:
    """Return whether the service is down or has a split brain."""
    return service.availability_class in ("down", "split-brain")


def _add_operator(world: World, name: str) -> Operator:
    operator = Operator(world.kernel, name, world.trace)
    world.operators.append(operator)
    return operator


def _is_master_published(world: World, store: str) -> bool:
    """Return whether every published name of a store resolves to its master."""
    names = (name for name in world.service.published if name.store.name == store)
    return all(name.state == "right" for name in names)
