"""Shortcuts for a world of which only the harm is read: no trace, timeline or row of a year."""

from sengu.experiments.simulation.recording.driven_world import DrivenWorld
from sengu.experiments.simulation.world.world import World


def enable_shortcuts(run: DrivenWorld) -> None:
    """Omit the work that cannot change the harm of an incident. Call this before any fault."""
    run.recorder.keep_only_harms()
    run.world.network.omit_routes_between(find_client_hosts(run.world))
    for instance in run.world.instances:
        for pool in instance.pools:
            pool.may_sleep = True


def find_client_hosts(world: World) -> set[str]:
    """Return the hosts that accept no connections: they run only applications without callers."""
    clients = {instance.process for instance in world.instances if not instance.callers}
    servers = {process.host.name for process in world.processes.values() if process not in clients}
    return {process.host.name for process in clients} - servers
