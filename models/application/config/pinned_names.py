"""Find the lines of hosts files and dnsmasq that keep a name from following a failover."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sengu.models.application.config.destinations import (
    PROXY_BLOCKS,
    STORE_BLOCKS,
    find_destination,
)
from sengu.models.base.files.hosts import dns_name
from sengu.models.consul.config.reader import CONSUL_FILES
from sengu.models.consul.config.services import registrations
from sengu.models.names.config.lookups import NamePin

if TYPE_CHECKING:
    from sengu.models.assembly.configs.inventory import Inventory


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
    by_line = {each.pin.line: each for each in _find_pins_of_published_names(inventory)}
    for connection in inventory.deployment.writers:
        names = [name for name in connection.names if name in lookups.moving]
        pins = [pin for name in names for pin in lookups.resolve(connection.mark, name)]
        for store in inventory.groups_of(*STORE_BLOCKS[connection.driver.store]):
            is_indirect = find_destination(inventory, connection, store).kind == "proxy"
            for pin in pins:
                if is_indirect or len(store.hosts) < 2:
                    by_line.pop(pin.line, None)
                else:
                    by_line[pin.line] = PinnedName(pin, store.name, is_used=True)
    return [each for each in by_line.values() if not _may_be_front(inventory, each.pin.address)]


def _find_pins_of_published_names(inventory: Inventory) -> Iterator[PinnedName]:
    """Yield the pins, on any host, of the nodes and health-checked services in the files."""
    lookups = inventory.deployment.lookups
    services = [s for s in registrations(inventory.deployment.of(CONSUL_FILES)) if s.checks]
    registered = {service.name.lower() for service in services}
    # No file shows who calls an HTTP service, so its clients are always assumed.
    called = {s.name.lower() for s in services if any(check.last("http") for check in s.checks)}
    kinds = [kind for kind, blocks in STORE_BLOCKS.items() if inventory.groups_of(*blocks)]
    are_clients_known = bool(kinds) and all(map(inventory.writers, kinds))
    for resolver in lookups.resolvers.values():
        names = [dns_name(service.lookup) for service in services]
        names += (f"{node}.node.consul" for node in lookups.moving.nodes)
        names += (each.name for each in (*resolver.hosts, *resolver.records, *resolver.addresses))
        for name in dict.fromkeys(names):
            service = lookups.moving.service_of(name)
            if name not in lookups.moving or (service and service not in registered):
                continue
            for record in resolver.find_records(name):
                pin = NamePin(name, record.address, record.line, is_certain=False)
                yield PinnedName(pin, "", is_used=service in called or not are_clients_known)


def _may_be_front(inventory: Inventory, address: str) -> bool:
    """Return whether an address may be that of a proxy or a virtual IP."""
    stores = (group for blocks in STORE_BLOCKS.values() for group in inventory.groups_of(*blocks))
    if any(address in inventory.aliases(host) for store in stores for host in store.hosts):
        return False
    return bool(inventory.groups_of(*PROXY_BLOCKS, "keepalived", "vip-manager"))
