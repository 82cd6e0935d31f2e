"""Proposed changes for clients that do not follow a failover."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.models.base.changes import make_name, require_consul, reroute_clients
from sengu.models.base.fencing.changes import HookSetting
from sengu.models.base.fencing.names import (
    MOVE_ADDRESS,
    list_actions,
)
from sengu.models.base.override import format_names, quote_name
from sengu.models.base.system import ProposedChange

if TYPE_CHECKING:
    from sengu.models.assembly.design.design import DesignSpec

_REGISTER: Final = "register-master-db.sh"


def propose_master_name(
    design: DesignSpec, store: str, hook: HookSetting
) -> Iterator[ProposedChange]:
    """Propose an address that follows a MySQL master: a virtual IP, or a name across sites."""
    group = design.mysql[store]
    name = make_name(store, "master")
    if len({design.hosts[host].site for host in group.hosts}) == 1:
        address = f"address.{name}={{hosts: {format_names(group.hosts)}}}"
        yield ProposedChange(
            f"Connect the clients of {store} to a virtual IP that {hook.key} moves",
            (address, *reroute_clients(design, store, "address", name), hook.prepend(MOVE_ADDRESS)),
            labels=("a virtual IP",),
        )
        return
    datacenter = design.consul.datacenter if design.consul else "dc1"
    is_registered = _REGISTER in list_actions(hook.value)
    settings = (
        f"consul.external-nodes.{name}={quote_name(group.master)}",
        f"mysql.{store}.published={{master-name: {name}, slave-name: {store}-slave}}",
        *reroute_clients(design, store, "consul", f"{name}.node.{datacenter}.consul"),
        *([] if is_registered else [hook.prepend(_REGISTER)]),
    )
    text = f"Connect the clients of {store} to a Consul name that {hook.key} updates"
    yield from require_consul(design, ProposedChange(text, settings, labels=("a name in Consul",)))


def has_static_clients(design: DesignSpec, store: str) -> bool:
    """Return whether any client finds a store by a fixed address or a hand-written hosts file."""
    static = design.hosts_file.entries if design.hosts_file else {}
    return any(
        use.resolver == "fixed" or (use.resolver == "system" and (use.lookup or store) in static)
        for application in design.applications.values()
        if (use := application.stores.get(store)) and use.haproxy is None
    )
