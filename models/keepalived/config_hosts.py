"""The hosts that share a virtual IP address, from their ``keepalived.conf`` files."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import zip_longest
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import host_aliases, host_in_path, names_site
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, as_name
from sengu.models.keepalived.config_instance import Instance

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.inventory import Inventory

PROXIES: Final = ("haproxy", "proxysql", "mysql-router", "nginx", "maxscale", "pgpool", "envoy")
"""Proxies that a virtual IP may lead to, by their block in a design if they have one."""


def locate(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance], fronts: str
) -> None:
    """Add keepalived on the hosts of what it fronts; an undeclared proxy moves to its hosts."""
    proxy = next(iter(inventory.groups_of(fronts)), None)
    stores = inventory.groups_of("redis", "postgresql", "mysql", "galera", "group-replication")
    if proxy and (proxy.hosts[0] in inventory.instances or len(proxy.known) > 1):
        members = _beside(inventory, configs, sharing, proxy)
    elif fronts == "store" and len(stores) == 1:
        members = _beside(inventory, configs, sharing, stores[0])
    else:
        members = [*_on_own_hosts(inventory, configs, sharing)]
        if proxy:
            inventory.add(replace(proxy, members=members))
    inventory.add(Group("keepalived", members, "address", title="keepalived"))


def hosts_of(sharing: Iterable[Instance]) -> list[Server]:
    """The hosts of the instances, and the peers that have no file here; at least two."""
    places: list[Server] = []
    peers: dict[str, Directive] = {}
    for instance in sharing:
        sources = [instance.line.last(key) for key in ("unicast_src_ip", "mcast_src_ip")]
        lines = [line for line in sources if line is not None]
        names = instance.hosts or host_in_path(instance.line.mark.source)
        evidence = lines[:1] or ([instance.line] if names else [])
        places.append(Server(host_aliases((line.value for line in lines), names), evidence))
        peers |= {line.words[0]: line for line in instance.line.inside_of("unicast_peer")}
    known = {address for server in places for address in server.called.addresses}
    if len(places) in (1, len(known)):
        places += [
            Server(host_aliases([peer]), [line])
            for peer, line in peers.items()
            if peer not in known
        ]
    while len(places) < 2:
        places.append(Server(host_aliases(())))
    return places


def _names(inventory: Inventory, configs: Sequence[Config], sharing: list[Instance]) -> list[str]:
    """The host of each instance and peer, by its addresses or its path; empty if unknown."""
    homes = inventory.hosts_by_path(configs) if len(configs) == len(sharing) else []
    names = (inventory.machine(place.called) for place in hosts_of(sharing))
    return [name or home or "" for name, home in zip_longest(names, homes)]


def _beside(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance], group: Group
) -> list[Member]:
    """Match each instance with a member of the group; one file is for all proxies."""
    names = [as_name(name) for name in _names(inventory, configs, sharing)]
    is_proxy = group.block in PROXIES
    if not {*names} <= {*group.hosts} and not is_proxy:
        inventory.guesses.append("that keepalived runs on the database servers")
    members = {member.host: member._replace(settings=None) for member in group.members}
    free = (host for host in members if host not in names)
    hosts = [name if name in members else next(free, "") for name in names]
    if is_proxy and len(sharing) == 1 and not sharing[0].hosts:
        hosts += free
    return [members[host] for host in dict.fromkeys(hosts) if host]


def _on_own_hosts(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance]
) -> Iterator[Member]:
    """A host for each instance and peer, even if its file does not name one."""
    names, places = _names(inventory, configs, sharing), hosts_of(sharing)
    rows = zip_longest(names, _folders(sharing), places, sharing)
    for position, (name, folder, place, instance) in enumerate(rows, 1):
        lines = place.lines or ([instance.line] if instance and len(sharing) > 1 else [])
        origin = inventory.origin(*lines) or ASSUMED
        host = name or folder or inventory.further("proxy", names, 1, position)[0]
        if instance:
            inventory.files[as_name(host)] = instance.line.mark.source
        yield Member(inventory.host(host, origin), origin)


def _folders(sharing: Sequence[Instance]) -> list[str]:
    """The names of the folders, if each file has its own: ``lb1/keepalived.conf``."""
    names = [PurePath(instance.line.mark.source).parent.name for instance in sharing]
    if len({*names}) < max(2, len(names)) or any(not word or names_site(word) for word in names):
        return []
    return names
