"""Find the lines of hosts files and dnsmasq that keep a name from following a failover."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.config_files.base.hosts import dns_name
from sengu.experiments.config_files.programs.application.destinations import (
    PROXY_BLOCKS,
    STORE_BLOCKS,
    VIRTUAL_IP_BLOCKS,
    find_destination,
)
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.consul.services import registrations
from sengu.experiments.config_files.programs.names.lookups import NamePin

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.inventory import Inventory


class PinnedName(NamedTuple):
    """A pin of a name that should move.

    Attributes:
        store: the data store whose client gets this answer; empty if no file has such a client.
        is_used: whether a known or an assumed client gets it.
    """

    pin: NamePin
    store: str
    is_used: bool


def find_pinned_names(inventory: Inventory) -> list[PinnedName]:
    """Return each pin once, except those that may lead to a proxy or a virtual IP."""
    lookups = inventory.deployment.lookups
    if not lookups.resolvers:
        return []

    by_line = {pinned.pin.line: pinned for pinned in _find_pins_of_published_names(inventory)}

    # A known client overrides what was assumed about a line.
    for connection in inventory.deployment.writers:
        pins: list[NamePin] = []
        for name in connection.names:
            if name in lookups.moving:
                pins.extend(lookups.resolve(connection.mark, name))

        for store in inventory.groups_of(*STORE_BLOCKS[connection.driver.store]):
            is_proxied = find_destination(inventory, connection, store).kind == "proxy"
            is_harmless = is_proxied or len(store.hosts) < 2
            for pin in pins:
                if is_harmless:
                    by_line.pop(pin.line, None)
                else:
                    by_line[pin.line] = PinnedName(pin, store.name, is_used=True)

    candidates = by_line.values()
    return [pinned for pinned in candidates if not _may_be_front(inventory, pinned.pin.address)]


def _find_pins_of_published_names(inventory: Inventory) -> Iterator[PinnedName]:
    """Yield the pins, on any host, of the nodes and health-checked services in the files."""
    lookups = inventory.deployment.lookups
    configs = inventory.deployment.of(CONSUL_FILES)
    services = [service for service in registrations(configs) if service.checks]
    registered = {service.name.lower() for service in services}

    # No file shows who calls an HTTP service, so its clients are always assumed.
    http_services = set()
    for service in services:
        if any(check.last("http") for check in service.checks):
            http_services.add(service.name.lower())

    kinds = [kind for kind, blocks in STORE_BLOCKS.items() if inventory.groups_of(*blocks)]
    are_clients_known = bool(kinds) and all(inventory.writers(kind) for kind in kinds)

    published = [dns_name(service.lookup) for service in services]
    published += [f"{node}.node.consul" for node in lookups.moving.nodes]

    for resolver in lookups.resolvers.values():
        entries = (*resolver.hosts, *resolver.records, *resolver.addresses)
        names = published + [entry.name for entry in entries]
        for name in dict.fromkeys(names):
            service_name = lookups.moving.service_of(name)
            is_unknown_service = service_name and service_name not in registered
            if name not in lookups.moving or is_unknown_service:
                continue

            is_used = service_name in http_services or not are_clients_known
            for record in resolver.find_records(name):
                pin = NamePin(name, record.address, record.line, is_certain=False)
                yield PinnedName(pin, store="", is_used=is_used)


def _may_be_front(inventory: Inventory, address: str) -> bool:
    """Return whether an address may be that of a proxy or a virtual IP."""
    for blocks in STORE_BLOCKS.values():
        for store in inventory.groups_of(*blocks):
            is_server = any(address in inventory.aliases(host) for host in store.hosts)
            if is_server:
                return False

    return bool(inventory.groups_of(*PROXY_BLOCKS, *VIRTUAL_IP_BLOCKS))
