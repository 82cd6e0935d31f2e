"""What a connection connects to, and whether that pins its client to one host."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.models.base.files.addresses import address_of
from sengu.models.base.files.hosts import dns_name, host_of
from sengu.models.base.files.sourced import ASSUMED, as_name
from sengu.models.consul.config.reader import CONSUL_FILES
from sengu.models.consul.config.services import Registration, find_service_with_replicas

if TYPE_CHECKING:
    from sengu.models.application.config.reader import Connection
    from sengu.models.assembly.configs.inventory import Inventory
    from sengu.models.assembly.design.design import DesignSpec
    from sengu.models.base.files.groups import Group

STORE_BLOCKS: Final = {
    "postgresql": ("postgresql",),
    "redis": ("redis",),
    "mysql": ("mysql", "group-replication", "galera"),
}
PROXY_BLOCKS: Final = ("haproxy", "mysql-router", "proxysql")

_MANAGERS: Final = {
    "postgresql": ("patroni", "cloudnative-pg"),
    "redis": ("sentinel",),
    "mysql": ("mysqlfailover", "orchestrator", "group-replication", "galera"),
}
"""The blocks that replace a failed primary."""

_DEFAULT_PORTS: Final = {"postgresql": "5432", "redis": "6379", "mysql": "3306"}
_SENTINEL_PORT: Final = "26379"
_PROXY_SERVICE: Final = re.compile(r"proxy|router|balancer|bouncer|(?<![a-z])lb(?![a-z])")
"""Heuristic: the words in the name of a Consul service that is a proxy."""


class Destination(NamedTuple):
    """The target of a connection. ``hosts`` are hosts of the design, or else the written names.

    ``unknown`` covers a virtual IP, a DNS name and a placeholder.
    """

    kind: Literal["servers", "sentinels", "consul", "proxy", "unknown"]
    hosts: tuple[str, ...]


def find_destination(inventory: Inventory, connection: Connection, store: Group) -> Destination:
    """Return what a connection to a data store connects to."""
    deployment, kind = inventory.deployment, connection.driver.store
    names = [_resolve(inventory, connection, host_of(word)) for word in connection.hosts]
    hosts = tuple(as_name(inventory.machines.name(_strip_node_domain(name))) for name in names)
    ports = {address_of(word, _DEFAULT_PORTS[kind]).port for word in connection.hosts}
    own_ports = {address.port for address in deployment.listening[kind]} or {_DEFAULT_PORTS[kind]}
    proxies = inventory.groups_of(*PROXY_BLOCKS)
    is_direct = ports <= own_ports or not proxies
    if kind == "redis" and ports & _sentinel_ports(inventory):
        return Destination("sentinels", hosts)
    if is_direct and any(
        host in hosts and inventory.hosts[host] != ASSUMED for host in store.hosts
    ):
        is_local_pooler = connection.client == "pgbouncer" and _may_front_pooler(inventory, store)
        return Destination("unknown" if is_local_pooler else "servers", hosts)
    if any(host in hosts for proxy in proxies for host in proxy.known_hosts):
        return Destination("proxy", hosts)
    services = [name for name in names if name.endswith(".consul")]
    if services and is_direct and not (proxies and _PROXY_SERVICE.search(services[0])):
        return Destination("consul", tuple(services))
    return Destination("unknown", hosts)


def _resolve(inventory: Inventory, connection: Connection, host: str) -> str:
    """Return the address to which the client's own host pins a name, or else the name."""
    lookups = inventory.deployment.lookups
    pin = lookups.find_certain_pin(connection.mark, dns_name(host))
    if pin is not None:
        is_known_host = as_name(inventory.machines.name(pin.address)) in inventory.hosts
        if is_known_host or pin.name in lookups.moving:
            return pin.address
    return host.removesuffix(".")


def find_replica_service(
    inventory: Inventory, connection: Connection, store: Group
) -> Registration | None:
    """Return the Consul service through which a connection may reach a read-only replica."""
    kind, names = find_destination(inventory, connection, store)
    checks_role = connection.driver.role and connection.option(connection.driver.role[0])
    if kind != "consul" or checks_role or store.block == "galera" or inventory.has_co_primaries:
        return None
    return find_service_with_replicas(inventory, inventory.deployment.of(CONSUL_FILES), names[0])


def _strip_node_domain(name: str) -> str:
    """Return ``db1`` for Consul's ``db1.node.dc1.consul``, and any other name unchanged."""
    return re.sub(r"\.node(\.[\w-]+)?\.consul$", "", name)


def _sentinel_ports(inventory: Inventory) -> set[str]:
    configs = (each for each in inventory.deployment.configs if each.program.block == "sentinel")
    return {_SENTINEL_PORT, *(config.root.text("port") for config in configs)}


def _may_front_pooler(inventory: Inventory, store: Group) -> bool:
    """Return whether a PgBouncer that names a server may run on it, behind the clients' address."""
    ports = {server.port for servers in inventory.before(store.block) for server in servers}
    return "6432" in ports if ports else bool(inventory.groups_of("keepalived"))


class Pin(NamedTuple):
    """A client that knows only one host, although another can take over; and the remedy."""

    problem: str
    instead: str

    @classmethod
    def to_server(cls, client: str, host: str, store: str, kind: str) -> Pin:
        """Describe a client that names one server of a data store."""
        own = {"redis": "the Sentinels, or ", "postgresql": "a list of all hosts, or "}
        return cls(
            f"{client} connects only to {host}, one server of {store}",
            f"{own.get(kind, '')}the proxy or address that routes to the primary",
        )

    @classmethod
    def to_proxy(cls, client: str, host: str) -> Pin:
        """Describe a client that names one of the proxies behind a virtual IP."""
        return cls(f"{client} connects only to the proxy on {host}", "keepalived's virtual IP")


def find_pin(inventory: Inventory, connection: Connection, store: Group) -> Pin | None:
    """Return how a connection bypasses the failover of a store or of its proxies, if it does."""
    kind, hosts = find_destination(inventory, connection, store)
    if len(hosts) != 1:
        return None
    if kind == "proxy" and any(hosts[0] in vip.hosts for vip in inventory.groups_of("keepalived")):
        return Pin.to_proxy("the application", hosts[0])
    blocks = {config.program.block for config in inventory.deployment.configs} | {store.block}
    has_failover = len(store.hosts) > 1 and not blocks.isdisjoint(
        _MANAGERS[connection.driver.store]
    )
    if kind == "servers" and has_failover:
        return Pin.to_server("the application", hosts[0], store.name, store.block)
    return None


def find_design_pins(design: DesignSpec) -> Iterator[tuple[tuple[str, ...], Pin]]:
    """Yield each client of a design that bypasses a failover, with its path in the file."""
    managed = {monitor.of for monitor in design.mysqlfailover.values()}
    for block in {block for blocks in _MANAGERS.values() for block in blocks} - {"mysqlfailover"}:
        managed.update(getattr(design, block.replace("-", "_")))
    for name, application in design.applications.items():
        for key, uses in (("stores", application.stores), ("calls", application.calls)):
            for target, use in uses.items():
                path = "applications", name, key, target, "resolver"
                is_listed = use.resolver == "system" and design.has_hosts_entry(target)
                if use.resolver != "fixed" and not (is_listed and use.lookup in (None, target)):
                    continue
                if use.haproxy is not None:
                    if host := _find_pinned_proxy(design, use.haproxy, application.instances):
                        yield path, Pin.to_proxy(name, host)
                elif target in managed and not design.scripts:  # a script can rewrite the address
                    first, *others = (
                        program
                        for program in design.programs()
                        if program.system.stores_data and program.group == target
                    )
                    if others:
                        yield path, Pin.to_server(name, first.host, target, str(first.place[0]))


def _find_pinned_proxy(design: DesignSpec, section: str, clients: dict[str, str]) -> str:
    """Return the first HAProxy if it is behind a virtual IP, and some client has no local one."""
    hosts = next(proxy.hosts for proxy in design.haproxy.values() if section in proxy.listen)
    has_address = any({*vip.hosts} <= {*hosts} for vip in design.keepalived.values())
    return hosts[0] if has_address and not {*clients.values()} <= {*hosts} else ""
