"""Derive the blocks that publish a name from the client that looks it up.

``resolver: consul-template`` stands for ``resolver: system`` and all that puts the name into the
hosts file: the ``names`` block, and a Consul service or, for MySQL, a node that the failover's
hooks move. Written keys prevail. Invalid values are skipped here; validation reports them later.
"""

import re
from collections.abc import Generator, Iterator
from copy import deepcopy
from typing import Any, Final

from sengu.experiments.spec.assumptions import add_service, default_services
from sengu.models.assembly.design.unchecked import Block, BlockContext, extract_names
from sengu.models.base.fencing.names import list_actions
from sengu.models.consul.spec import DEREGISTER_SCRIPT, REGISTER_SCRIPT, HooksSpec

REASON: Final = "to publish the name that clients look up"

TEMPLATE: Final = ("names", "consul-template")
NODES: Final = ("consul", "external-nodes")

Path = tuple[str, ...]
Derived = Iterator[tuple[Path, Any]]

_ROLES: Final = (("master", "slave"), ("writer", "reader"))
"""The suffixes of MySQL's two names. The second pair applies if hosts have the first."""

_NODE: Final = re.compile(r"([\w-]+)(\.node(\.[\w-]+)?\.consul\.?)?")


def derive_publishing(design: dict[str, Any]) -> Derived:
    """Write the long form into ``design``, and yield the path and value of each derived key."""
    if not isinstance(design.get("consul"), dict):
        return

    context = BlockContext(design, (), {}, frozenset())
    for client in _iter_clients(context):
        for path, value in _derive_for_client(client):
            is_stored = _store_value(design, path, value)
            if is_stored and path[-1] != "resolver":
                yield path, value


def _iter_clients(context: BlockContext) -> Iterator[BlockContext]:
    """Yield each entry of the applications' ``stores`` and ``calls``."""
    for application, _ in context.iter_blocks("applications"):
        for key in ("stores", "calls"):
            for target, use in context.iter_blocks("applications", application, key):
                yield context._replace(path=("applications", application, key, target), block=use)


def _store_value(design: dict[str, Any], path: Path, value: object) -> bool:
    """Set a value, and return whether its parents are mappings."""
    block: Any = design
    for key in path[:-1]:
        block = block.setdefault(key, {})
        if not isinstance(block, dict):
            return False

    block[path[-1]] = deepcopy(value)
    return True


def _derive_for_client(client: BlockContext) -> Derived:
    """Yield what one client needs. Each value is stored before the next is derived."""
    target = client.name
    use = client.block
    is_mysql = target in client.block_at("mysql")
    has_no_template = client.block_at("names").get("consul-template", {}) is None

    if use.get("resolver") == "consul-template":
        if has_no_template:
            return
        yield (*client.path, "resolver"), "system"
        if "names" not in client.design:
            yield ("names",), {}
        if "consul-template" not in client.block_at("names"):
            yield TEMPLATE, {}
    elif not (is_mysql and _lacks_name(client)):
        return

    name = None
    node = client.block_at("redis", target).get("published")
    if is_mysql:
        name = yield from _publish_mysql(client)
    elif isinstance(node, str):
        yield from _register_nodes(client, [node])
        name = node
    elif target in client.block_at("redis") or target in client.block_at("applications"):
        name = yield from _publish_service(client)

    if name and not use.get("lookup"):
        if use["resolver"] == "consul" or has_no_template:
            name = f"{name}.node.{_datacenter(client)}.consul"
        yield (*client.path, "lookup"), name


def _lacks_name(client: BlockContext) -> bool:
    """Return whether a client looks its store up in Consul, but does not say by which name."""
    entries = client.block_at("hosts-file").get("entries", client.name)
    is_manual = "hosts-file" in client.design and client.name in extract_names(entries)
    is_generated = client.design.get("names") is not None and not is_manual

    resolver = client.block.get("resolver")
    uses_consul = resolver == "consul" or (resolver == "system" and is_generated)
    return uses_consul and not client.block.get("lookup")


def _datacenter(client: BlockContext) -> object:
    return client.block_at("consul").get("datacenter", "dc1")


def _publish_service(client: BlockContext) -> Generator[tuple[Path, Any], None, str | None]:
    """Yield a missing service, and return its name in the hosts file unless that is the default."""
    target = client.name
    if "services" not in client.block_at("consul"):
        # This includes the services of the clients that have other resolvers.
        assumed = default_services(client)
        if assumed:
            yield ("consul", "services"), assumed

    if not client.has_service(target):
        services: dict[str, Any] = {}
        add_service(services, target, str(client.block.get("lookup") or target))
        for name in services.keys() - client.block_at("consul", "services"):
            yield ("consul", "services", name), services[name]

    is_shadowed = target in client.block_at("hosts-file", "entries")
    for name, service in client.iter_blocks("consul", "services"):
        if service.get("of", name) == target and (service.get("tags") or is_shadowed):
            return f"{name}.service.{_datacenter(client)}.consul"  # the template renders no tags
    return None


def _publish_mysql(client: BlockContext) -> Generator[tuple[Path, Any], None, str]:
    """Yield the nodes of a MySQL group and the hooks that move them; return the master's name."""
    store = client.name
    if "published" not in client.block_at("mysql", store):
        yield ("mysql", store, "published"), _choose_names(client)

    published = client.block_at("mysql", store, "published")
    names = []
    for role in _ROLES[0]:
        default = HooksSpec.model_fields[f"{role}_name"].default
        names.append(str(published.get(f"{role}-name", default)))
    yield from _register_nodes(client, names)

    for name, monitor in client.iter_blocks("mysqlfailover"):
        if client.find_monitored_group(name) == store:
            yield from _add_hooks(("mysqlfailover", name), monitor)
    return names[0]


def _choose_names(client: BlockContext) -> dict[str, str]:
    """Name MySQL's nodes after the store, or the master's after the client's ``lookup``."""
    hosts = client.block_at("hosts").keys()
    pairs = [[f"{client.name}-{role}" for role in roles] for roles in _ROLES]
    master, slave = next((pair for pair in pairs if hosts.isdisjoint(pair)), pairs[0])

    node = _NODE.fullmatch(str(client.block.get("lookup") or ""))
    if node and node[1] != slave and node[1] not in hosts:
        master = node[1]
    return {"master-name": master, "slave-name": slave}


def _register_nodes(client: BlockContext, names: list[str]) -> Derived:
    """Yield an external node for each name, on the master and then on the first replica."""
    taken = {*client.block_at(*NODES), *client.block_at("hosts")}
    for name, host in zip(names, client.store_hosts(client.name), strict=False):
        if name not in taken and host in client.block_at("hosts"):
            yield (*NODES, name), host


def _add_hooks(path: Path, monitor: Block) -> Derived:
    """Yield the hooks of mysqlfailover. The name is registered after any other actions."""
    if "exec-before" not in monitor:
        yield (*path, "exec-before"), DEREGISTER_SCRIPT

    after = list_actions(monitor.get("exec-after"))
    post_failover = list_actions(monitor.get("exec-post-failover"))
    if REGISTER_SCRIPT in (*after, *post_failover):
        return

    if after:
        yield (*path, "exec-after"), [*after, REGISTER_SCRIPT]
    elif "exec-after" not in monitor:
        yield (*path, "exec-after"), REGISTER_SCRIPT
