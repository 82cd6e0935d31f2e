"""Proposed changes for clients that do not follow a failover."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sengu.models.base.changes import make_name, require_consul, reroute_clients
from sengu.models.base.fencing.changes import HookSetting
from sengu.models.base.fencing.names import (
    MOVE_ADDRESS,
    list_actions,
)
from sengu.models.base.override import format_names, quote_name
from sengu.models.base.system import ChangeKind, ProposedChange
from sengu.models.mysqlfailover.registration_advice import REGISTER

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec


def propose_master_name(
    design: DesignSpec, store: str, hook: HookSetting
) -> Iterator[ProposedChange]:
    """Propose an address that follows a MySQL master: a virtual IP, or a name across sites."""
    group = design.mysql[store]
    name = make_name(store, "master")

    sites = {design.hosts[host].site for host in group.hosts}
    if len(sites) == 1:
        address = f"address.{name}={{hosts: {format_names(group.hosts)}}}"
        clients = reroute_clients(design, store, "address", name)
        yield ProposedChange(
            text=f"Connect the clients of {store} to a virtual IP that {hook.key} moves",
            settings=(address, *clients, hook.prepend(MOVE_ADDRESS)),
            labels=("a virtual IP",),
            kind=ChangeKind.CLIENT,
        )
        return

    datacenter = design.consul.datacenter if design.consul else "dc1"
    settings = [
        f"consul.external-nodes.{name}={quote_name(group.master)}",
        f"mysql.{store}.published={{master-name: {name}, slave-name: {store}-slave}}",
        *reroute_clients(design, store, "consul", f"{name}.node.{datacenter}.consul"),
    ]
    if REGISTER not in list_actions(hook.value):
        settings.append(hook.prepend(REGISTER))

    change = ProposedChange(
        text=f"Connect the clients of {store} to a Consul name that {hook.key} updates",
        settings=tuple(settings),
        labels=("a name in Consul",),
        kind=ChangeKind.CLIENT,
    )
    yield from require_consul(design, change)


def has_static_clients(design: DesignSpec, store: str) -> bool:
    """Return whether any client finds a store by a fixed address or a hand-written hosts file."""
    static_names = design.hosts_file.entries if design.hosts_file else {}
    for application in design.applications.values():
        use = application.stores.get(store)
        if not use or use.haproxy is not None:
            continue

        uses_hosts_file = use.resolver == "system" and (use.lookup or store) in static_names
        if use.resolver == "fixed" or uses_hosts_file:
            return True
    return False
