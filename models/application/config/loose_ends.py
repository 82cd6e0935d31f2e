"""Find the loose ends of a design: names that nothing publishes, and parts that no client uses."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, NamedTuple, get_args

from sengu.models.application.routes import Route, list_routes
from sengu.models.application.spec import StoreUseSpec, VipProvider
from sengu.models.base.spec.blocks import listed
from sengu.models.consul.spec import REGISTER_SCRIPT

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


class LooseEnd(NamedTuple):
    """The path of a key in the design, what is wrong there, and what to write instead."""

    path: tuple[str, ...]
    problem: str
    instead: str


def find_unpublished_names(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each name that a client looks up, but that is missing or never follows a failover."""
    for route in list_routes(design):
        if route.question is not None and (found := _explain_unpublished(route)):
            problem = f"{route.application} looks up {route.name} for {route.target}"
            yield LooseEnd((*route.path, "lookup"), f"{problem}, but {found[0]}", found[1])


def _explain_unpublished(route: Route) -> tuple[str, str] | None:
    """Return why a name in Consul does not lead to its target, and the remedy."""
    design, question, consul = route.design, route.question, route.design.consul
    assert question is not None and consul is not None
    uncovered = {*design.applications[route.application].instances.values()} - {*design.names_hosts}
    if route.use.resolver == "system" and uncovered:
        hosts = listed({*design.names_hosts, *uncovered})
        return f"no consul-template runs on {listed(uncovered)}", f"hosts: [{hosts}] in names"
    if question.kind == "service":
        service = consul.services.get(question.name)
        if service and service.of == route.target:
            if question.tag in ("", *map(str.lower, service.tags)):
                return None
            return f"the service has no tag {question.tag}", _suggest_name(route)
    elif question.kind == "node":
        if design.scripts:  # a script can register any node
            return None
        if question.name == _published_node(design, route.target).lower():
            return _explain_missing_hook(design, route.target)
        nodes = {host: host for host in design.hosts} | consul.external_nodes
        servers = [program.host for program in design.programs() if program.group == route.target]
        if any(node.lower() == question.name and nodes[node] in servers for node in nodes):
            is_final = route.key == "calls" or len({*servers}) == 1
            return None if is_final else ("nothing moves it to a new master", _suggest_name(route))
    return "nothing publishes that name", _suggest_name(route)


def _published_node(design: DesignSpec, store: str) -> str:
    """Return the node of Consul that follows the master of a store; empty if there is none."""
    if (mysql := design.mysql.get(store)) and mysql.published:
        return mysql.published.master_name
    return (design.redis[store].published or "") if store in design.redis else ""


def _explain_missing_hook(design: DesignSpec, store: str) -> tuple[str, str] | None:
    monitors = {
        name: monitor
        for name, monitor in design.mysqlfailover.items()
        if monitor.of == store and monitor.failover_mode != "fail"
    }
    if not monitors or any(REGISTER_SCRIPT in monitor.actions for monitor in monitors.values()):
        return None
    instead = f"{REGISTER_SCRIPT} in exec-after of mysqlfailover '{next(iter(monitors))}'"
    return "no hook moves it to a new master", instead


def _suggest_name(route: Route) -> str:
    if not _can_publish(route):
        return "another resolver, such as hosts; Consul publishes only Redis and MySQL masters"
    resolver = "consul" if route.use.resolver == "consul" else "consul-template"
    return f"resolver: {resolver} for {route.target}, without lookup; sengu derives the name"


def find_names_of_replicas(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each service to which clients write, although replicas pass its check."""
    asked = {route.question[:2] for route in list_routes(design) if route.question}
    for name, service in design.consul.services.items() if design.consul else ():
        is_ping = service.check is not None and service.check.script == "ping"
        if is_ping and ("service", name) in asked and design.redis[service.of].replicas:
            path = "consul", "services", name, "check", "script"
            yield LooseEnd(path, f"the check of {name} only pings Redis", "script: role-only")


def find_unused_parts(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each name service, proxy and virtual IP that is on no client's route."""
    routes = [*list_routes(design)]
    for path, part, instead in (*_unused_names(design, routes), *_unused_fronts(design, routes)):
        yield LooseEnd(path, f"no client uses {part}", instead)


def find_unread_part(design: DesignSpec, setting: str) -> LooseEnd | None:
    """Return the unused part that a setting, such as ``consul.version``, belongs to.

    A managed endpoint does not count, because its provider also fails the store over.
    """
    parts = (part for part in find_unused_parts(design) if part.path[0] != "endpoint")
    return next(
        (part for part in parts if f"{setting}.".startswith(f"{'.'.join(part.path)}.")), None
    )


_Unused = Iterator[tuple[tuple[str, ...], str, str]]


def _unused_names(design: DesignSpec, routes: Sequence[Route]) -> _Unused:
    """Yield the unused lines of the hosts file, and Consul or its unused names."""
    for name in design.hosts_file.entries if design.hosts_file else ():
        if not any(route.is_hand_written and route.target == name for route in routes):
            part = f"the line of {name} in the hand-written hosts file"
            yield ("hosts-file", "entries", name), part, f"resolver: system for {name}"
    if design.consul is None:
        return
    by_consul = [route for route in routes if route.question is not None]
    everything = _suggest_consul(routes)
    if design.names and not any(route.use.resolver == "system" for route in routes):
        yield ("names",), "the hosts file that consul-template writes", everything
    if not (by_consul or design.patroni or design.vip_manager or design.scripts):
        yield ("consul",), "Consul", everything
        return
    # A client with a wrong name has its own finding, and a service without clients is not bypassed.
    missed = {end.path[-2] for end in find_unpublished_names(design)}
    clients = {
        target: [route for route in routes if route.target == target]
        for target in {route.target for route in routes} - missed
    }
    asked = {route.question[:2] for route in by_consul if route.question}
    for name, service in design.consul.services.items():
        if ("service", name) not in asked and service.of in clients:
            part = f"the Consul service {name}"
            yield ("consul", "services", name), part, _suggest_consul(clients[service.of])
    for store in (*design.redis, *design.mysql):
        node, block = _published_node(design, store), "redis" if store in design.redis else "mysql"
        if node and ("node", node.lower()) not in asked and store in clients:
            yield (block, store, "published"), f"the name {node}", _suggest_consul(clients[store])


def _suggest_consul(routes: Sequence[Route]) -> str:
    """Return the keys that lead these clients through Consul, as far as it can publish names."""
    blocks: dict[str, dict[str, None]] = {}
    for route in filter(_can_publish, routes):
        blocks.setdefault(route.key, {})[f"{route.target}: consul-template"] = None
    keys = " and ".join(f"{key}: {{{', '.join(entries)}}}" for key, entries in blocks.items())
    if not keys:
        return "the design without it; Consul publishes only Redis, MySQL and applications"
    return f"{keys} for a generated /etc/hosts, or the resolver consul for Consul's DNS"


def _can_publish(route: Route) -> bool:
    return route.key == "calls" or route.target in (*route.design.redis, *route.design.mysql)


def _unused_fronts(design: DesignSpec, routes: Sequence[Route]) -> _Unused:
    """Yield the unused proxies, managed endpoints and virtual IPs."""
    sections = {route.use.haproxy for route in routes}
    sections |= {
        r.use.reads.haproxy for r in routes if isinstance(r.use, StoreUseSpec) and r.use.reads
    }
    for name, proxy in design.haproxy.items():
        # Reads are optional, so one section in use for each backend is enough.
        served = {section.of for key, section in proxy.listen.items() if key in sections}
        is_used = bool(served)
        for key, section in proxy.listen.items():
            if section.of not in served:
                served.add(section.of)
                instead = f"{section.of}: {{haproxy: {key}}} in the stores or calls of a client"
                path = ("haproxy", name, *(("listen", key) if is_used else ()))
                yield path, f"HAProxy's section {key}", instead
    used = {(route.use.resolver, route.target) for route in routes}
    for block, resolver, title in (
        ("mysql-router", "router", "MySQL Router"),
        ("proxysql", "proxysql", "ProxySQL"),
        ("endpoint", "endpoint", "endpoint"),
    ):
        for store in getattr(design, block.replace("-", "_")):
            # CloudNativePG creates its Service whether or not it is wanted.
            if (resolver, store) not in used and store not in design.cloudnative_pg:
                yield (block, store), f"the {title} of {store}", f"resolver: {resolver} for {store}"
    used = {(route.use.resolver, route.name) for route in routes}
    for block in get_args(VipProvider):
        for name in getattr(design, block.replace("-", "_")):
            if (block, name) not in used:
                instead = (
                    f"{{resolver: {block}, lookup: {name}}} in the stores or calls of a client"
                )
                yield (block, name), f"the virtual IP {name}", instead


FINDERS: Final = {
    "unpublished": find_unpublished_names,
    "replicas": find_names_of_replicas,
    "unused": find_unused_parts,
}
"""The kinds of loose end, each with the function that finds them."""
