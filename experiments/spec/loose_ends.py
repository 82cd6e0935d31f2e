"""Find the loose ends of a design: names that nothing publishes, and parts that no client uses."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, get_args

from sengu.experiments.spec.publishing import NODES
from sengu.models.application.routes import Route, list_routes
from sengu.models.application.spec import StoreUseSpec, VipProvider
from sengu.models.base.spec.blocks import listed
from sengu.models.consul.spec import REGISTER_SCRIPT
lazy from sengu.models.assembly.design.design import DesignSpec

_STORE_FRONTS: Final = (
    ("mysql-router", "router", "MySQL Router"),
    ("proxysql", "proxysql", "ProxySQL"),
    ("endpoint", "endpoint", "endpoint"),
)
"""The block, resolver and title of each proxy or endpoint that is named after its store."""


class LooseEnd(NamedTuple):
    """The path of a key in the design, what is wrong there, and what to write instead."""

    path: tuple[str, ...]
    problem: str
    instead: str


def find_unpublished_names(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each name that a client looks up, but that is missing or never follows a failover."""
    for route in list_routes(design):
        if route.question is None:
            continue

        explanation = _explain_unpublished(route)
        if explanation is not None:
            reason, instead = explanation
            problem = f"{route.application} looks up {route.name} for {route.target}, but {reason}"
            yield LooseEnd((*route.path, "lookup"), problem, instead)


def _explain_unpublished(route: Route) -> tuple[str, str] | None:
    """Return why a name in Consul does not lead to its target, and the remedy."""
    design = route.design
    question = route.question
    consul = design.consul
    assert question is not None and consul is not None

    client_hosts = set(design.applications[route.application].instances.values())
    uncovered = client_hosts - set(design.names_hosts)
    if route.use.resolver == "system" and uncovered:
        hosts = listed({*design.names_hosts, *uncovered})
        program = "consul-template" if design.generates_hosts_file else "dnsmasq"
        return f"no {program} runs on {listed(uncovered)}", f"hosts: [{hosts}] in names"

    if question.kind == "service":
        service = consul.services.get(question.name)
        if service and service.of == route.target:
            tags = [tag.lower() for tag in service.tags]
            if question.tag == "" or question.tag in tags:
                return None
            return f"the service has no tag {question.tag}", _suggest_name(route)

    if question.kind == "node":
        if design.scripts:  # a script can register any node
            return None
        if question.name == _published_node(design, route.target).lower():
            return _explain_missing_hook(design, route.target)

        nodes = {host: host for host in design.hosts} | consul.external_nodes
        named_hosts = {host for node, host in nodes.items() if node.lower() == question.name}
        servers = {program.host for program in design.programs() if program.group == route.target}
        if named_hosts & servers:
            if route.key == "calls" or len(servers) == 1:
                return None
            return "nothing moves it to a new master", _suggest_name(route)

    return "nothing publishes that name", _suggest_name(route)


def _published_node(design: DesignSpec, store: str) -> str:
    """Return the node of Consul that follows the master of a store; empty if there is none."""
    mysql = design.mysql.get(store)
    if mysql and mysql.published:
        return mysql.published.master_name
    if store in design.redis:
        return design.redis[store].published or ""
    return ""


def _explain_missing_hook(design: DesignSpec, store: str) -> tuple[str, str] | None:
    monitors = {
        name: monitor
        for name, monitor in design.mysqlfailover.items()
        if monitor.of == store and monitor.failover_mode != "fail"
    }
    has_hook = any(REGISTER_SCRIPT in monitor.actions for monitor in monitors.values())
    if has_hook or not monitors:
        return None

    first_monitor = next(iter(monitors))
    instead = f"{REGISTER_SCRIPT} in exec-after of mysqlfailover '{first_monitor}'"
    return "no hook moves it to a new master", instead


def _suggest_name(route: Route) -> str:
    if not _can_publish(route):
        return "another resolver, such as hosts; Consul publishes only Redis and MySQL masters"
    resolver = "consul" if route.use.resolver == "consul" else "consul-template"
    return f"resolver: {resolver} for {route.target}, without lookup; sengu derives the name"


def find_names_of_replicas(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each service to which clients write, although replicas pass its check."""
    if design.consul is None:
        return

    asked = _asked_names(list(list_routes(design)))
    for name, service in design.consul.services.items():
        check = service.check
        if check is None or not check.passes_on_replicas:
            continue

        if ("service", name) in asked and design.redis[service.of].replicas:
            path = "consul", "services", name, "check", "script"
            problem = "only pings Redis" if check.script == "ping" else "passes only on replicas"
            yield LooseEnd(path, f"the check of {name} {problem}", "script: role-only")


def find_misplaced_names(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each external node that stands for a master, but points to one of its replicas."""
    for server in design.programs():
        is_replica = server.system.stores_data and server.copies
        if not is_replica or server.group in design.galera:  # Every node of Galera accepts writes.
            continue

        for node, host in find_master_nodes(design, server.group).items():
            if host == server.host:
                problem = f"{node} points to {host}, a replica of {server.group}"
                yield LooseEnd((*NODES, node), problem, f"{node}: {server.copies}")


def find_master_nodes(design: DesignSpec, store: str) -> dict[str, str]:
    """Return the host of each external node that is published or looked up as a store's master."""
    if design.consul is None:
        return {}

    routes = [route for route in list_routes(design) if route.target == store]
    names = {("node", _published_node(design, store).lower()), *_asked_names(routes)}
    nodes = design.consul.external_nodes
    return {node: host for node, host in nodes.items() if ("node", node.lower()) in names}


def _asked_names(routes: Sequence[Route]) -> set[tuple[str, str]]:
    """Return the kind and name of each service and node that these clients look up in Consul."""
    questions = [route.question for route in routes]
    return {(question.kind, question.name) for question in questions if question is not None}


def find_unused_parts(design: DesignSpec) -> Iterator[LooseEnd]:
    """Yield each name service, proxy and virtual IP that is on no client's route."""
    routes = list(list_routes(design))
    yield from _unused_hosts_entries(design, routes)
    yield from _unused_consul_parts(design, routes)
    yield from _unused_haproxy_sections(design, routes)
    yield from _unused_store_fronts(design, routes)
    yield from _unused_virtual_ips(design, routes)


def find_unread_part(design: DesignSpec, setting: str) -> LooseEnd | None:
    """Return the unused part that a setting, such as ``consul.version``, belongs to.

    A managed endpoint does not count, because its provider also fails the store over.
    """
    for part in find_unused_parts(design):
        key = ".".join(part.path)
        contains_setting = setting == key or setting.startswith(f"{key}.")
        if contains_setting and part.path[0] != "endpoint":
            return part
    return None


def _unused(path: tuple[str, ...], part: str, instead: str) -> LooseEnd:
    return LooseEnd(path, f"no client uses {part}", instead)


def _unused_hosts_entries(design: DesignSpec, routes: Sequence[Route]) -> Iterator[LooseEnd]:
    if design.hosts_file is None:
        return

    used = {route.target for route in routes if route.is_hand_written}
    for name in design.hosts_file.entries:
        if name not in used:
            part = f"the line of {name} in the hand-written hosts file"
            yield _unused(("hosts-file", "entries", name), part, f"resolver: system for {name}")


def _unused_consul_parts(design: DesignSpec, routes: Sequence[Route]) -> Iterator[LooseEnd]:
    """Yield the generated hosts file if it is unused, and Consul or its unused names."""
    if design.consul is None:
        return

    instead = _suggest_consul(routes)
    reads_hosts_file = any(route.use.resolver == "system" for route in routes)
    if design.generates_hosts_file and not reads_hosts_file:
        unused = "the hosts file that consul-template writes"
        yield _unused(
            ("names", "consul-template"), unused, f"consul-template: null in names, or {instead}"
        )

    asked = _asked_names(routes)
    may_have_other_users = design.patroni or design.vip_manager or design.scripts
    if not asked and not may_have_other_users:
        yield _unused(("consul",), "Consul", instead)
        return

    # A client with a wrong name has its own finding, and a service without clients is not bypassed.
    misnamed_targets = {end.path[-2] for end in find_unpublished_names(design)}
    clients: dict[str, list[Route]] = {}
    for route in routes:
        if route.target not in misnamed_targets:
            clients.setdefault(route.target, []).append(route)

    for name, service in design.consul.services.items():
        if ("service", name) not in asked and service.of in clients:
            instead = _suggest_consul(clients[service.of])
            yield _unused(("consul", "services", name), f"the Consul service {name}", instead)

    for store in (*design.redis, *design.mysql):
        node = _published_node(design, store)
        if node and ("node", node.lower()) not in asked and store in clients:
            block = "redis" if store in design.redis else "mysql"
            instead = _suggest_consul(clients[store])
            yield _unused((block, store, "published"), f"the name {node}", instead)


def _suggest_consul(routes: Sequence[Route]) -> str:
    """Return the keys that lead these clients through Consul, as far as it can publish names."""
    blocks: dict[str, list[str]] = {}
    for route in filter(_can_publish, routes):
        entries = blocks.setdefault(route.key, [])
        entry = f"{route.target}: consul-template"
        if entry not in entries:
            entries.append(entry)
    if not blocks:
        return "the design without it; Consul publishes only Redis, MySQL and applications"

    keys = " and ".join(f"{key}: {{{', '.join(entries)}}}" for key, entries in blocks.items())
    return f"{keys} for a generated /etc/hosts, or the resolver consul for Consul's DNS"


def _can_publish(route: Route) -> bool:
    return route.key == "calls" or route.target in (*route.design.redis, *route.design.mysql)


def _unused_haproxy_sections(design: DesignSpec, routes: Sequence[Route]) -> Iterator[LooseEnd]:
    used = set()
    for route in routes:
        used.add(route.use.haproxy)
        if isinstance(route.use, StoreUseSpec) and route.use.reads:
            used.add(route.use.reads.haproxy)

    for name, proxy in design.haproxy.items():
        # Reads are optional, so one section in use for each backend is enough.
        covered = {section.of for key, section in proxy.listen.items() if key in used}
        is_proxy_used = bool(covered)
        for key, section in proxy.listen.items():
            if section.of in covered:
                continue
            covered.add(section.of)

            path = ("haproxy", name, "listen", key) if is_proxy_used else ("haproxy", name)
            instead = f"{section.of}: {{haproxy: {key}}} in the stores or calls of a client"
            yield _unused(path, f"HAProxy's section {key}", instead)


def _unused_store_fronts(design: DesignSpec, routes: Sequence[Route]) -> Iterator[LooseEnd]:
    used = {(route.use.resolver, route.target) for route in routes}
    for block, resolver, title in _STORE_FRONTS:
        for store in getattr(design, block.replace("-", "_")):
            # CloudNativePG creates its Service whether or not it is wanted.
            if (resolver, store) in used or store in design.cloudnative_pg:
                continue
            instead = f"resolver: {resolver} for {store}"
            yield _unused((block, store), f"the {title} of {store}", instead)


def _unused_virtual_ips(design: DesignSpec, routes: Sequence[Route]) -> Iterator[LooseEnd]:
    used = {(route.use.resolver, route.name) for route in routes}
    for block in get_args(VipProvider):
        for name in getattr(design, block.replace("-", "_")):
            if (block, name) in used:
                continue
            instead = f"{{resolver: {block}, lookup: {name}}} in the stores or calls of a client"
            yield _unused((block, name), f"the virtual IP {name}", instead)


FINDERS: Final = {
    "unpublished": find_unpublished_names,
    "replicas": find_names_of_replicas,
    "misplaced": find_misplaced_names,
    "unused": find_unused_parts,
}
"""The kinds of loose end, each with the function that finds them."""
