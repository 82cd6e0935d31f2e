"""Lint rules for the path from a client to a master: its names, proxies and virtual IPs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.application.config.destinations import (
    PROXY_BLOCKS,
    STORE_BLOCKS,
    find_destination,
    find_replica_service,
)
from sengu.models.application.config.reader import APPLICATION_FILES, list_writers
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.findings import Breach, Level, rule
from sengu.models.base.files.hosts import host_of
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.consul.config.reader import CONSUL_FILES, CONSUL_SCRIPTS
from sengu.models.consul.config.services import (
    CONSUL_NAME,
    find_service_with_replicas,
    list_unchecked_lookups,
    registrations,
)
from sengu.models.names.config.forwarding import find_mismatches

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.base.files.groups import Group

_CONSUL_DNS: Final = "https://github.com/hashicorp/consul/blob/v1.19.2/agent/dns.go"


def _find_in_design(deployment: Deployment, word: str, if_drafted: Level) -> Iterator[Breach]:
    """Yield one kind of a design's loose ends; ``if_drafted`` is their level in a draft."""
    for config in deployment.of(APPLICATION_FILES):
        for line in config.root.each(word):
            _, problem, instead, origin = line.words
            level = if_drafted if origin == "drafted" else None
            yield Breach(line.mark, problem, instead, level=level)


@rule(
    "error",
    "Nothing publishes a name that clients look up",
    happens="Clients cannot find the master once their connections close, or after a failover. For "
    "configuration files this is a notice, because a file may be missing.",
    source=_CONSUL_DNS,
    effect="simulated",
)
def name_not_published(deployment: Deployment) -> Iterator[Breach]:
    """Find names in Consul that no service definition, agent or script provides."""
    yield from _find_in_design(deployment, "unpublished", "notice")
    configs = deployment.of(CONSUL_FILES)
    for kind in STORE_BLOCKS if configs else ():
        if kind == "postgresql" and deployment.inventory.groups_of("patroni"):
            continue  # Patroni registers its own service
        calls = (line for file in deployment.of(CONSUL_SCRIPTS) for line in file.root.inside)
        known = {
            "service": {
                registration.service.text("name") for registration in registrations(configs)
            },
            "node": {*deployment.inventory.hosts, *(line.value for line in calls)},
        }
        for connection in list_writers(deployment, kind):
            for name in filter(None, map(CONSUL_NAME.fullmatch, map(host_of, connection.hosts))):
                if name[2] not in known[name[3]] and not any(map(is_placeholder, known[name[3]])):
                    values = f"{name[0]}: no file registers the {name[3]} {name[2]}"
                    instead = "a registered name, or pass the file that registers this one"
                    yield Breach(connection.mark, values, instead, level="notice")


@rule(
    "error",
    "dnsmasq forwards to an address, port or domain that Consul does not serve",
    happens="Lookups of Consul's names through this dnsmasq fail, so its clients find no server, "
    "even when nothing has failed.",
    source=_CONSUL_DNS,
    effect="blocks failover",
)
def forwarder_misses_consul(deployment: Deployment) -> Iterator[Breach]:
    """Find the ``server`` lines of dnsmasq that contradict the files of their agent."""
    if not deployment.of(CONSUL_FILES):
        return
    for forwarder, problem, instead in find_mismatches(deployment.inventory):
        values = f"{'='.join(forwarder.line.words[:2])}, but Consul {problem}"
        yield Breach(forwarder.line.mark, values, instead)


@rule(
    "error",
    "Clients write to a Consul name that lists the replicas too",
    happens="The service's check only tests that a server answers. A new connection may go to a "
    "replica, which refuses every write, even when nothing has failed.",
    source=_CONSUL_DNS,
    effect="simulated",
)
def replicas_pass_the_check(deployment: Deployment) -> Iterator[Breach]:
    """Find the services to which clients write, and whose checks are pings or TCP connections."""
    yield from _find_in_design(deployment, "replicas", "error")
    configs = deployment.of(CONSUL_FILES)
    if not configs:
        return
    instead = "a script check that exits with 2 unless the server is the master"
    for lookup in list_unchecked_lookups(deployment.inventory, configs):
        if service := find_service_with_replicas(deployment.inventory, configs, lookup):
            values = f"{service.name}: no check tests the role, so {lookup} lists every server"
            yield Breach(service.checks[0].mark, values, instead)
    for kind, blocks in STORE_BLOCKS.items():
        for store in deployment.inventory.groups_of(*blocks):
            for connection in list_writers(deployment, kind) if len(store.hosts) > 1 else ():
                if service := find_replica_service(deployment.inventory, connection, store):
                    values = f"{service.name}: no check tests the role, and a client writes to it"
                    yield Breach(service.checks[0].mark, values, instead)


@rule(
    "warning",
    "No client uses this name service, proxy or virtual IP",
    happens="The clients take another path, so its settings and its failures do not affect them. "
    "For configuration files this is a notice, because a client's file may be missing.",
    source=_CONSUL_DNS,
)
def no_client_uses_it(deployment: Deployment) -> Iterator[Breach]:
    """Find what leads to a master, although all known clients name its servers or Sentinels."""
    yield from _find_in_design(deployment, "unused", "notice")
    for kind, blocks in STORE_BLOCKS.items():
        writers = list_writers(deployment, kind)
        if any(name in deployment.lookups.moving for each in writers for name in each.names):
            continue  # a pin of such a name has its own finding
        for store in deployment.inventory.groups_of(*blocks) if writers else ():
            destinations = (find_destination(deployment.inventory, each, store) for each in writers)
            if {destination.kind for destination in destinations} <= {"servers", "sentinels"}:
                for title, mark in _list_fronts(deployment, kind, store):
                    values = f"the clients of {store.name} bypass {title}"
                    yield Breach(mark, values, "its address in the clients", level="notice")


def _list_fronts(deployment: Deployment, kind: str, store: Group) -> Iterator[tuple[str, Mark]]:
    """Yield the title and position of each proxy, virtual IP and Consul service of a store."""
    inventory = deployment.inventory
    blocks = {"mysql": {"mysql-router", "proxysql"}, "postgresql": {"vip-manager"}}.get(kind, set())
    if not inventory.groups_of(*PROXY_BLOCKS):
        for address in inventory.groups_of("keepalived"):
            if address.known_hosts and {*address.known_hosts} <= {*store.hosts}:
                blocks.add("keepalived")
    for config in deployment.configs:
        program = config.program
        routes_to_store = program.block == "haproxy" and any(program.before(deployment, kind))
        if config.root.inside and (program.block in blocks or routes_to_store):
            yield program.name, config.root.inside[0].mark
    for registration in registrations(deployment.of(CONSUL_FILES)) if kind == "redis" else ():
        if registration.find_role_check(store.name):
            yield f"the Consul service {registration.name}", registration.service.mark


LOOSE_END_RULES: Final = (
    name_not_published.name,
    replicas_pass_the_check.name,
    no_client_uses_it.name,
    "site-spelled-twice",
)
"""The rules whose fixes, for a design, are written in the design's own keys."""
