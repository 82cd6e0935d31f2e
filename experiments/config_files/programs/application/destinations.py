"""The destination of a connection, and whether that pins its client to one host."""

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from sengu.experiments.config_files.base.addresses import address_of
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import dns_name, host_of
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.consul.services import (
    Registration,
    find_service_with_replicas,
)
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.quantities import file_key
from sengu.models.base.spec.sourced import ASSUMED, as_name
lazy from sengu.models.application.spec import CallSpec, StoreUseSpec
lazy from sengu.models.assembly.design.design import DesignSpec

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory
    from sengu.experiments.config_files.programs.application.reader import Connection

STORE_BLOCKS: Final = {
    "postgresql": ("postgresql",),
    "redis": ("redis",),
    "mysql": ("mysql", "group-replication", "galera"),
}
PROXY_BLOCKS: Final = ("haproxy", "mysql-router", "proxysql")
VIRTUAL_IP_BLOCKS: Final = tuple(
    file_key(system.name) for system in SYSTEMS if system.moves_address
)

_MANAGERS: Final = {
    "postgresql": ("patroni", "cloudnative-pg"),
    "redis": ("sentinel",),
    "mysql": ("mysqlfailover", "orchestrator", "group-replication", "galera"),
}
"""The blocks that replace a failed primary."""

_DEFAULT_PORTS: Final = {"postgresql": "5432", "redis": "6379", "mysql": "3306"}
_SENTINEL_PORT: Final = "26379"
_PGBOUNCER_PORT: Final = "6432"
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
    kind = connection.driver.store
    names = [_resolve(inventory, connection, host_of(word)) for word in connection.hosts]
    machines = [inventory.machines.name(_strip_node_domain(name)) for name in names]
    hosts = tuple(as_name(machine) for machine in machines)

    default_port = _DEFAULT_PORTS[kind]
    ports = {address_of(word, default_port).port for word in connection.hosts}
    listening = inventory.deployment.listening[kind]
    server_ports = {address.port for address in listening} or {default_port}
    proxies = inventory.groups_of(*PROXY_BLOCKS)
    is_direct = ports <= server_ports or not proxies

    if kind == "redis" and ports & _sentinel_ports(inventory):
        return Destination("sentinels", hosts)

    named_servers = [host for host in store.hosts if host in hosts]
    if is_direct and any(inventory.hosts[host] != ASSUMED for host in named_servers):
        is_local_pooler = connection.client == "pgbouncer" and _may_front_pooler(inventory, store)
        return Destination("unknown" if is_local_pooler else "servers", hosts)

    for proxy in proxies:
        if any(host in hosts for host in proxy.known_hosts):
            return Destination("proxy", hosts)

    services = [name for name in names if name.endswith(".consul")]
    if services and is_direct:
        is_proxy_service = proxies and _PROXY_SERVICE.search(services[0])
        if not is_proxy_service:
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
    checks_role = connection.role_option is not None
    if kind != "consul" or checks_role:
        return None

    all_accept_writes = store.block == "galera" or inventory.has_co_primaries
    if all_accept_writes:
        return None

    configs = inventory.deployment.of(CONSUL_FILES)
    return find_service_with_replicas(inventory, configs, names[0])


def _strip_node_domain(name: str) -> str:
    """Return ``db1`` for Consul's ``db1.node.dc1.consul``, and any other name unchanged."""
    return re.sub(r"\.node(\.[\w-]+)?\.consul$", "", name)


def _sentinel_ports(inventory: Inventory) -> set[str]:
    ports = {_SENTINEL_PORT}
    for config in inventory.deployment.configs:
        if config.program.block == "sentinel":
            ports.add(config.root.text("port"))
    return ports


def _may_front_pooler(inventory: Inventory, store: Group) -> bool:
    """Return whether a PgBouncer that names a server may run on it, behind the clients' address."""
    ports = {server.port for servers in inventory.before(store.block) for server in servers}
    if ports:
        return _PGBOUNCER_PORT in ports
    return bool(inventory.groups_of("keepalived"))


class Pin(NamedTuple):
    """A client that knows only one host, although another can take over; and the remedy."""

    problem: str
    instead: str

    @classmethod
    def to_server(cls, client: str, host: str, store: str, kind: str) -> Pin:
        """Describe a client that names one server of a data store."""
        discovery = {"redis": "the Sentinels, or ", "postgresql": "a list of all hosts, or "}
        return cls(
            problem=f"{client} connects only to {host}, one server of {store}",
            instead=f"{discovery.get(kind, '')}the proxy or address that routes to the primary",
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

    host = hosts[0]
    if kind == "proxy" and any(host in vip.hosts for vip in inventory.groups_of("keepalived")):
        return Pin.to_proxy("the application", host)

    blocks = {config.program.block for config in inventory.deployment.configs}
    blocks.add(store.block)
    is_managed = any(block in blocks for block in _MANAGERS[connection.driver.store])
    has_failover = is_managed and len(store.hosts) > 1
    if kind == "servers" and has_failover:
        return Pin.to_server("the application", host, store.name, store.block)
    return None


def find_design_pins(design: DesignSpec) -> Iterator[tuple[tuple[str, ...], Pin]]:
    """Yield each client of a design that bypasses a failover, with its path in the file."""
    for name, application in design.applications.items():
        for key, uses in (("stores", application.stores), ("calls", application.calls)):
            for target, use in uses.items():
                pin = _find_client_pin(design, name, target, use)
                if pin is not None:
                    yield ("applications", name, key, target, "resolver"), pin


def _find_client_pin(
    design: DesignSpec, client: str, target: str, use: StoreUseSpec | CallSpec
) -> Pin | None:
    is_listed = use.resolver == "system" and design.has_hosts_entry(target)
    uses_hosts_entry = is_listed and use.lookup in (None, target)
    if use.resolver != "fixed" and not uses_hosts_entry:
        return None

    if use.haproxy is not None:
        host = _find_pinned_proxy(design, use.haproxy, design.applications[client].instances)
        return Pin.to_proxy(client, host) if host else None

    # A script can rewrite the address.
    if design.scripts or target not in _list_managed_stores(design):
        return None

    programs = [program for program in design.programs() if program.system.stores_data]
    first, *others = [program for program in programs if program.group == target]
    if not others:
        return None
    return Pin.to_server(client, first.host, target, kind=str(first.place[0]))


def _list_managed_stores(design: DesignSpec) -> set[str]:
    """Return the stores whose failed primary is replaced."""
    # Every block except mysqlfailover is keyed by the name of its store.
    stores = {monitor.of for monitor in design.mysqlfailover.values()}
    for blocks in _MANAGERS.values():
        for block in blocks:
            if block != "mysqlfailover":
                stores.update(getattr(design, block.replace("-", "_")))
    return stores


def _find_pinned_proxy(design: DesignSpec, section: str, clients: dict[str, str]) -> str:
    """Return the first HAProxy if it is behind a virtual IP, and some client has no local one."""
    hosts = next(proxy.hosts for proxy in design.haproxy.values() if section in proxy.listen)
    has_address = any(set(vip.hosts) <= set(hosts) for vip in design.keepalived.values())
    has_remote_client = any(host not in hosts for host in clients.values())
    return hosts[0] if has_address and has_remote_client else ""
