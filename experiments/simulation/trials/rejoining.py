"""Servers and instances that run again after a fault, but never rejoin their service."""

from collections.abc import Iterator

from sengu.models.base.stores.cause import Cause
lazy from sengu.experiments.simulation.world.world import World
lazy from sengu.models.consul.checks import Check


def list_reaped_checks(world: World) -> list[Check]:
    """Return the Consul checks that deregister their service, which sets their status to None."""
    agents = world.consul.agents.values() if world.consul else ()
    return [check for agent in agents for check in agent.checks if check.reaper]


def describe_absent_servers(world: World) -> Iterator[Cause]:
    """Yield each reason why something that runs adds no redundancy."""
    hosts = {check.process.host.name for check in list_reaped_checks(world) if not check.status}
    if hosts:
        text = "Consul has deregistered the service on {}, and only a reload registers it again"
        cause = Cause(text, (tuple(sorted(hosts)),), key="deregistered")
        yield cause.suspecting("deregister_critical_service_after")

    for name, manager in world.managers.items():
        store = manager.store
        if len(store.writable_masters) != 1 or manager.is_protected:
            continue

        (master,) = store.writable_masters
        members = {master, *store.in_sync_replicas(master)}
        running = (server for server in store.servers.values() if server.process.running)
        absent = tuple(server.process.host.name for server in running if server not in members)
        if absent:
            text = f"the server of {name} on {{}} runs, but does not rejoin"
            yield Cause(text, (absent,), key=f"not-rejoined/{name}")
