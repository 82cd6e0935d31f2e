"""Lint rules for the path from a client to a master: its names, proxies and virtual IPs."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.findings import Breach, Level, rule
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_of
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.programs.application.destinations import (
    PROXY_BLOCKS,
    STORE_BLOCKS,
    find_destination,
    find_replica_service,
)
from sengu.experiments.config_files.programs.application.reader import (
    APPLICATION_FILES,
    list_writers,
)
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES, CONSUL_SCRIPTS
from sengu.experiments.config_files.programs.consul.services import (
    CONSUL_NAME,
    Registration,
    find_service_with_replicas,
    list_unchecked_lookups,
    registrations,
)
from sengu.experiments.config_files.programs.names.forwarding import find_mismatches
from sengu.experiments.spec.errors import Mark
from sengu.models.assembly.systems import SYSTEMS
from sengu.models.base.spec.quantities import file_key

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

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
    if not deployment.of(CONSUL_FILES):
        return

    for kind in STORE_BLOCKS:
        if kind == "postgresql" and deployment.inventory.groups_of("patroni"):
            continue  # Patroni registers its own service

        registered = _list_registered_names(deployment)
        for connection in list_writers(deployment, kind):
            for host in connection.hosts:
                yield from _check_registered(host_of(host), connection.mark, registered)


def _list_registered_names(deployment: Deployment) -> dict[str, set[str]]:
    """Return the names that the files register in Consul, under ``service`` and ``node``."""
    configs = deployment.of(CONSUL_FILES)
    services = {registration.service.text("name") for registration in registrations(configs)}

    nodes = set(deployment.inventory.hosts)
    for script in deployment.of(CONSUL_SCRIPTS):
        nodes.update(line.value for line in script.root.inside)
    return {"service": services, "node": nodes}


def _check_registered(host: str, mark: Mark, registered: dict[str, set[str]]) -> Iterator[Breach]:
    match = CONSUL_NAME.fullmatch(host)
    if match is None:
        return

    name, kind = match.group(2, 3)
    may_be_registered = any(known == name or is_placeholder(known) for known in registered[kind])
    if not may_be_registered:
        values = f"{host}: no file registers the {kind} {name}"
        instead = "a registered name, or pass the file that registers this one"
        yield Breach(mark, values, instead, level="notice")


@rule(
    "error",
    "The name of a master points to a replica",
    happens="New connections go to the replica, even when nothing has failed. Their writes "
    "fail or, unless it is read-only, are accepted and never reach the master.",
    source=_CONSUL_DNS,
    effect="simulated",
)
def master_name_on_replica(deployment: Deployment) -> Iterator[Breach]:
    """Find the external nodes of a design that lead writes to a replica."""
    yield from _find_in_design(deployment, "misplaced", "error")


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
        setting = "=".join(forwarder.line.words[:2])
        yield Breach(forwarder.line.mark, f"{setting}, but Consul {problem}", instead)


@rule(
    "error",
    "Clients write to a Consul name that lists the replicas too",
    happens="Replicas pass the service's check. A new connection may go to a replica, even when "
    "nothing has failed, and its writes then never reach the master.",
    source=_CONSUL_DNS,
    effect="simulated",
)
def replicas_pass_the_check(deployment: Deployment) -> Iterator[Breach]:
    """Find the services to which clients write, and whose checks a replica passes."""
    yield from _find_in_design(deployment, "replicas", "error")
    configs = deployment.of(CONSUL_FILES)
    if not configs:
        return

    inventory = deployment.inventory
    instead = "a script check that exits with 2 unless the server is the master"
    for lookup in list_unchecked_lookups(inventory, configs):
        if service := find_service_with_replicas(inventory, configs, lookup):
            listed = "no master" if service.lists_only_replicas else "every server"
            values = f"{_describe_checks(service)}, so {lookup} lists {listed}"
            yield Breach(service.checks[0].mark, values, instead)

    for kind, blocks in STORE_BLOCKS.items():
        replicated_stores = [
            store for store in inventory.groups_of(*blocks) if len(store.hosts) > 1
        ]
        for store in replicated_stores:
            for connection in list_writers(deployment, kind):
                if service := find_replica_service(inventory, connection, store):
                    values = f"{_describe_checks(service)}, and a client writes to it"
                    yield Breach(service.checks[0].mark, values, instead)


def _describe_checks(service: Registration) -> str:
    """Return why replicas pass the checks of a service."""
    if service.lists_only_replicas:
        return f"{service.name}: only replicas pass the check"
    for _, script in service.scripts:
        if script.asks_role:
            return f"{service.name}: {script.file or 'the script'} exits with 0 on a replica too"
    return f"{service.name}: no check tests the role"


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
        if not writers:
            continue
        names = [*writer.names for writer in writers]
        if any(name in deployment.lookups.moving for name in names):
            continue  # a pin of such a name has its own finding

        inventory = deployment.inventory
        for store in inventory.groups_of(*blocks):
            destinations = {find_destination(inventory, writer, store).kind for writer in writers}
            are_all_direct = destinations <= {"servers", "sentinels"}
            if not are_all_direct:
                continue

            for title, mark in _list_fronts(deployment, kind, store):
                values = f"the clients of {store.name} bypass {title}"
                yield Breach(mark, values, "its address in the clients", level="notice")


def _list_fronts(deployment: Deployment, kind: str, store: Group) -> Iterator[tuple[str, Mark]]:
    """Yield the title and position of each proxy, virtual IP and Consul service of a store."""
    inventory = deployment.inventory
    blocks = {file_key(system.name) for system in SYSTEMS if system.dedicated_to == kind}
    if not inventory.groups_of(*PROXY_BLOCKS):
        for address in inventory.groups_of("keepalived"):
            holders = set(address.known_hosts)
            if holders and holders <= set(store.hosts):
                blocks.add("keepalived")

    for config in deployment.configs:
        program = config.program
        routes_to_store = program.block == "haproxy" and any(program.before(deployment, kind))
        if config.root.inside and (program.block in blocks or routes_to_store):
            yield program.name, config.root.inside[0].mark

    if kind == "redis":
        for registration in registrations(deployment.of(CONSUL_FILES)):
            if registration.find_role_check(store.name):
                yield f"the Consul service {registration.name}", registration.service.mark


LOOSE_END_RULES: Final = (
    name_not_published.name,
    master_name_on_replica.name,
    replicas_pass_the_check.name,
    no_client_uses_it.name,
    "site-spelled-twice",
)
"""The rules whose fixes, for a design, are written in the design's own keys."""
