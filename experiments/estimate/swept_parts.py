"""The data stores of a design that a sweep touches."""

from collections.abc import Sequence
from typing import Final

lazy from sengu.models.assembly.design.design import DesignSpec

_FREELY_NAMED: Final = ("hosts", "haproxy", "keepalived", "address", "scripts")
"""The blocks whose entries may have the name of a store by coincidence."""


def find_swept_stores(designs: Sequence[DesignSpec]) -> list[str]:
    """Return the data stores that all designs have, and whose settings differ between them.

    A Redis Cluster counts as one store.
    """
    if not designs:
        return []

    first, *others = designs
    swept = []
    for store in first.used_stores:
        is_shared = all(store in design.used_stores for design in others)
        settings = _list_settings(first, store)
        if is_shared and any(_list_settings(design, store) != settings for design in others):
            swept.append(store)
    return swept


def _list_settings(design: DesignSpec, store: str) -> list[object]:
    """Return the blocks of a store's servers, failover programs, proxies, names and clients."""
    settings: list[object] = []
    for path, name, block in design.blocks():
        if path[0] not in _FREELY_NAMED and getattr(block, "of", name) == store:
            settings.append(block)

    proxies = []
    for name, proxy in design.haproxy.items():
        sections = {key: section for key, section in proxy.listen.items() if section.of == store}
        if sections:
            proxies.append(name)
            settings.append(proxy.model_copy(update={"listen": sections}))

    for address in design.keepalived.values():
        if any(script.of in (store, *proxies) for script in address.track_script.values()):
            settings.append(address)

    if design.consul:
        settings += [service for service in design.consul.services.values() if service.of == store]
    if design.hosts_file and design.has_hosts_entry(store):
        settings.append(design.hosts_file.entries[store])
    if store in design.patroni:
        settings.append(design.etcd)

    clients = [group for group in design.applications.values() if store in group.stores]
    return settings + [group.stores[store] for group in clients]
