"""Choose the failovers after which one side of a partition can serve its users.

For example, the only instance that users reach is in the west. It needs two stores, and the master
of one of them is beyond a cut. The plan is to promote that store's replica in the west.

These functions read only observable state.
"""

from collections.abc import Iterator, Mapping

from sengu.models.application.application import Application
from sengu.models.base.hosts.process import Process
from sengu.models.base.network.server import Server
from sengu.models.base.stores.runbook import Runbook
lazy from sengu.experiments.simulation.world.world import World

type Masters = Mapping[str, tuple[Server, ...]]
"""The servers of each store to which clients could write, or that could be promoted for that."""


def plan_failovers(world: World) -> Masters:
    """Return the candidates of each store that needs a new master; empty if no failover helps.

    A plan must make more applications servable, and none unservable. Of several, the one that
    serves the most applications with the fewest failovers is chosen.
    """
    masters = list_usable_masters(world)
    served = find_servable(world, masters)
    if len(served) == len(world.applications):
        return {}

    waiting = (each for each in world.instances if each.is_reachable and each.name not in served)
    plans = dict.fromkeys(_plan_for(world, instance, masters) for instance in waiting)
    outcomes = {plan: find_servable(world, {**masters, **plan}) for plan in plans if plan}
    helpful = [plan for plan, servable in outcomes.items() if servable > served]
    return max(helpful, key=lambda plan: (len(outcomes[plan]), -len(plan)), default={})


def list_usable_masters(world: World) -> Masters:
    """Return the masters that accept new clients, and writes unless they lack replicas."""
    masters = {}
    for name, runbook in world.runbooks.items():
        writable = runbook.manager.select_present(runbook.store.writable_masters)
        working = dict.fromkeys((*runbook.list_working_masters(), *writable))
        masters[name] = tuple(master for master in working if not master.refuses_logins)
    return masters


def find_servable(world: World, masters: Masters) -> frozenset[str]:
    """Return the applications that have an instance which could serve with these masters."""
    reachable = (instance for instance in world.instances if instance.is_reachable)
    servable: set[str] = set()
    for instance in reachable:
        if instance.name not in servable and could_serve(world, instance, masters):
            servable.add(instance.name)
    return frozenset(servable)


def could_serve(
    world: World, instance: Application, masters: Masters, callers: tuple[Application, ...] = ()
) -> bool:
    """Return whether an instance reaches a master of each store, and a backend that does too."""
    if instance in callers:
        return True

    for pool in instance.pools:
        usable = masters[pool.store]
        is_linked = any(master.is_linked_to(pool.process) for master in usable)
        if not is_linked and pool.write_target not in usable:
            return False

    host = instance.process.host.name
    for call in instance.calls:
        running = (each for each in world.applications[call.callee] if each.process.running)
        linked = (each for each in running if world.network.links(host, each.process.host.name))
        if not any(could_serve(world, each, masters, (*callers, instance)) for each in linked):
            return False
    return True


def _plan_for(
    world: World, instance: Application, masters: Masters
) -> frozendict[str, tuple[Server, ...]]:
    """Return the candidates beside an instance, for each of its stores whose master is not."""
    plan = {}
    for name in sorted(set(_iter_needed_stores(world, instance))):
        if any(master.is_linked_to(instance.process) for master in masters[name]):
            continue

        survivors = _list_candidates(world.runbooks[name])
        if near := tuple(each for each in survivors if each.is_linked_to(instance.process)):
            plan[name] = near
    return frozendict(plan)


def _iter_needed_stores(world: World, instance: Application) -> Iterator[str]:
    """Yield the stores of an instance, and those of the applications that its calls lead to."""
    names = [instance.name]
    for name in names:
        first = world.applications[name][0]
        yield from (pool.store for pool in first.pools)
        names += [call.callee for call in first.calls if call.callee not in names]


def _list_candidates(runbook: Runbook) -> list[Server]:
    manager = runbook.manager
    if runbook.planned or manager.is_run_by_provider:
        return []

    survivors = manager.select_present(runbook.list_survivors())
    return [server for server in survivors if _is_sound(server.process)]


def _is_sound(process: Process) -> bool:
    return not (process.logins_refused or process.disk_full)
