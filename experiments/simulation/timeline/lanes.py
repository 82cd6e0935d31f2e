"""The lanes of a world's timeline, from hosts to users, and the functions that read their states.

The lanes of servers and monitors are defined by their systems (``models/*/system.py``).
"""

from collections.abc import Callable
from functools import partial
from typing import Final

from sengu.experiments.simulation.world.lookups import PublishedName
from sengu.experiments.simulation.world.world import World
from sengu.models.application.application import Application
from sengu.models.base.hosts.host import Host
from sengu.models.base.hosts.infrastructure import PUBLIC
from sengu.models.base.spec.host_ranges import natural_key
from sengu.models.base.system import Lane
from sengu.models.names.names import Names
from sengu.models.script.script import Script

CLASS_LANE: Final = "class of second"
SPLIT_BRAIN_LANE: Final = "split brain"
NAME_PREFIX: Final = "name "
NAMES_PREFIX: Final = "names on "


def host_lane(name: str) -> str:
    """Return the name of the lane of a host."""
    return f"host {name}"


def name_lane(published: PublishedName) -> str:
    """Return the lane name of a published DNS name, without the common domain."""
    return NAME_PREFIX + published.name.partition(".service.")[0].partition(".node.")[0]


def load_lane(instance: Application) -> str:
    """Return the name of the lane that shows an instance's incoming load."""
    return f"load on {instance.process.path}"


def upper_lanes(world: World) -> list[Lane]:
    """Return the lanes above the monitors: machines, and the servers of all stores."""
    lanes = []
    for name, host in world.hosts.items():
        if name != PUBLIC:
            lanes.append(Lane(host_lane(name), "host", _make_host_reader(world, host)))

    for store in world.stores.values():
        lanes += store.lanes
    return lanes


def lower_lanes(world: World) -> list[Lane]:
    """Return the lanes below the monitors: clusters, names, load, applications and users."""
    service = world.service
    instances: list[Application] = []
    for group in world.applications.values():
        instances += sorted(group, key=lambda instance: natural_key(instance.process.path))

    lanes = world.cluster_lanes
    if world.names is not None and (host := find_templated_host(world)):
        lanes.append(Lane(NAMES_PREFIX + host, "names", make_names_reader(world.names, host)))
    for front in reversed(world.frontends.values()):
        lanes += front.lanes
    for _, script in sorted(world.scripts.items()):
        lanes.append(Lane(script.process.path, "script", partial(_script_state, script)))

    for instance in instances:
        if instance.callers:
            read_load = partial(_load_state, instance)
            lanes.append(Lane(load_lane(instance), "load", read_load, f"load on {instance.name}"))
    for name in service.published:
        lanes.append(Lane(name_lane(name), "name", partial(_name_state, name)))
    for instance in instances:
        read_state = _make_application_reader(world, instance)
        lanes.append(Lane(instance.process.path, "application", read_state))

    lanes.append(Lane(SPLIT_BRAIN_LANE, "split-brain", partial(_split_brain_state, world)))
    lanes.append(Lane(CLASS_LANE, "class", lambda: service.user_class))
    return lanes


def _split_brain_state(world: World) -> str:
    return "split-brain" if world.service.availability_class == "split-brain" else "none"


def find_templated_host(world: World) -> str:
    """Return the first application host whose hosts file is rendered from Consul, or ""."""
    if world.names is None:
        return ""
    hosts = (instance.process.host.name for instance in world.instances)
    return next((host for host in hosts if host in world.names.templates), "")


def _make_host_reader(world: World, host: Host) -> Callable[[], str]:
    others = [name for name in world.hosts if name not in (host.name, PUBLIC)]
    routes = {other: world.network.route(host.name, other) for other in others}

    def is_reachable(name: str) -> bool:
        peers = (peer for peer in others if peer != name)
        return any(world.network.route(name, peer).open for peer in peers)

    def condition() -> str:
        if host.down:
            return "down"
        if host.paused:
            return "frozen"

        closed = [other for other, route in routes.items() if not route.open]
        if closed and len(closed) == len(routes):
            return "isolated"
        # The route to a host that nobody reaches is that host's fault.
        if any(map(is_reachable, closed)):
            return "cut"

        if host.disk_stalls:
            return "disk stalled"
        return "slow" if host.slow_factor > 1.0 else "up"

    return condition


def make_names_reader(names: Names, host: str) -> Callable[[], str]:
    """Return a function that reports whether dnsmasq is running and the hosts file is current."""
    template = names.templates[host]
    dnsmasq = names.dnsmasqs[host]
    file = names.files[host]

    def condition() -> str:
        if not dnsmasq.process.running:
            return "no dnsmasq"
        return "current" if file.lines == template.current_lines() else "stale"

    return condition


def _script_state(script: Script) -> str:
    if script.over and not script.process.alive:
        return "has ended"
    return script.process.halt_label or "runs"


def _load_state(instance: Application) -> str:
    """Classify an instance's share of the incoming requests."""
    if instance.is_overloaded:
        return "overloaded"
    if not instance.load_per_s:
        return "none"

    offered_per_s = sum(call.spec.request_rate for call in instance.callers if call.process.running)
    return "all" if instance.load_per_s > 0.999 * offered_per_s else "some"


def _make_application_reader(world: World, instance: Application) -> Callable[[], str]:
    down_below = world.service.design.applications[instance.name].down_below

    def condition() -> str:
        if instance.success_share < down_below:
            return "failing"
        if instance.success_share < 1.0:
            return "some fail"

        # Writes to a master that has been replaced will be lost.
        for pool in instance.pools:
            master = pool.write_target
            if master is not None and world.managers[pool.store].is_superseded(master):
                return "stale"
        return "ok"

    return condition


def _name_state(published: PublishedName) -> str:
    return published.state
