"""The last resort of an escalated incident: restore the service around the authoritative data.

The steps are the same for every design. Each can be repeated, and changes only what is wrong, so a
later attempt completes what an earlier one had to skip, such as a server in crash recovery.
"""

from collections.abc import Iterator

from sengu.models.application.spec import CallSpec, StoreUseSpec
from sengu.models.base.hosts.process import Process
from sengu.models.base.people.escalation import Escalation
from sengu.models.base.people.on_call import start_dead_programs
from sengu.models.base.stores.fronts import VirtualAddress
from sengu.models.script.address import MovedAddress
lazy from sengu.experiments.simulation.world.world import World


def restore_service(world: World, team: Escalation) -> None:
    """Start dead programs, give each store one master, and route the clients to it.

    If that has not helped, later attempts also restart the programs that hold no data.
    """
    start_dead_programs(team, world.processes, world.runbooks.values())

    for name, runbook in sorted(world.runbooks.items()):
        runbook.manager.abandoned = ()
        runbook.restore_from_authoritative()
        master = runbook.authoritative_server()
        if master is not None:
            team.record("restores-service", server=master.address)
            world.directory.static_addresses[name].write_all(master)
    _assign_addresses(world)

    suspects = [instance.process for instance in world.instances if instance.success_share < 1.0]
    if team.attempts and suspects:
        suspects = _intermediaries(world) + suspects

    for process in suspects:
        if process.running:
            team.restart(process)
        elif process.enabled and not process.alive and team.attempts:
            team.record("starts", program=process.path)  # Its supervisor has not done so.
            process.start()


def publish_masters(world: World) -> None:
    """Point each store's name, configured address and virtual IP to its master."""
    for name, runbook in sorted(world.runbooks.items()):
        if len(runbook.store.writable_masters) == 1:
            runbook.restore_service()
            world.directory.static_addresses[name].write_all(*runbook.store.writable_masters)
    _assign_addresses(world)


def _assign_addresses(world: World) -> None:
    """Assign each manually managed virtual IP to one host: the master's, if clients expect that."""
    for address, hosts in _address_targets(world):
        holders = [holder for holder in address.holders if isinstance(holder, MovedAddress)]
        eligible = [holder for holder in holders if holder.host in hosts]
        if not eligible:
            continue

        target = max(eligible, key=lambda holder: holder.has_address)
        for holder in holders:
            holder.set(False)
        target.take()


def _address_targets(world: World) -> Iterator[tuple[VirtualAddress, set[str]]]:
    """Yield each manually managed virtual IP that is in use, with the hosts that can serve it."""
    directory = world.directory
    for _, spec in sorted(world.service.design.applications.items()):
        uses: dict[str, StoreUseSpec | CallSpec] = {**spec.stores, **spec.calls}
        for name, use in sorted(uses.items()):
            if use.resolver != "address":
                continue

            if use.haproxy is not None:
                processes = [section.process for section in directory.proxies.sections[use.haproxy]]
            elif name in world.stores:
                master = world.runbooks[name].authoritative_server()
                writers = world.stores[name].co_writers(master) if master is not None else ()
                processes = [writer.process for writer in writers]
            else:
                processes = [instance.process for instance in world.applications[name]]
            yield directory.address(use), {process.host.name for process in processes}


def _intermediaries(world: World) -> list[Process]:
    """Return the programs between clients and servers: proxies, address daemons, name caches."""
    others = {instance.process for instance in world.instances}
    others.update(script.process for script in world.scripts.values())
    for store in world.stores.values():
        others.update(server.process for server in store.servers.values())
    for manager in world.managers.values():
        others.update(program.process for program in manager.programs)
    for cluster in world.clusters.values():
        others.update(program.process for program in cluster.programs)

    return [process for _, process in sorted(world.processes.items()) if process not in others]
