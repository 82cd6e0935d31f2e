"""The hosts that share a virtual IP address, from their ``keepalived.conf`` files."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import zip_longest
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import host_aliases, host_in_path, is_site_name
from sengu.models.base.files.servers import Server
from sengu.models.base.files.sourced import ASSUMED, as_name
from sengu.models.keepalived.config.instance import Instance

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.inventory import Inventory

PROXIES: Final = ("haproxy", "proxysql", "mysql-router", "nginx", "maxscale", "pgpool", "envoy")
"""Proxies that can be behind a virtual IP. A simulated proxy is named after its design block."""


def locate(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance], target: str
) -> None:
    """Add keepalived on the hosts of the program behind the virtual IP.

    A proxy whose hosts are not declared is moved to keepalived's hosts instead.
    """
    proxy = next(iter(inventory.groups_of(target)), None)
    stores = inventory.groups_of("redis", "postgresql", "mysql", "galera", "group-replication")
    if proxy and (proxy.hosts[0] in inventory.instances or len(proxy.known_hosts) > 1):
        members = _match_members(inventory, configs, sharing, proxy)
    elif target == "store" and len(stores) == 1:
        members = _match_members(inventory, configs, sharing, stores[0])
    else:
        members = [*_assign_own_hosts(inventory, configs, sharing)]
        if proxy:
            inventory.add(replace(proxy, members=members))
    inventory.add(Group("keepalived", members, "address", title="keepalived"))


def find_hosts(sharing: Iterable[Instance]) -> list[Server]:
    """Return the hosts of the instances and of their unicast peers, padded to at least two."""
    servers: list[Server] = []
    peers: dict[str, Directive] = {}
    for instance in sharing:
        sources = [instance.line.last(key) for key in ("unicast_src_ip", "mcast_src_ip")]
        lines = [line for line in sources if line is not None]
        names = instance.hosts or host_in_path(instance.line.mark.source)
        evidence = lines[:1] or ([instance.line] if names else [])
        servers.append(Server(host_aliases((line.value for line in lines), names), evidence))
        peers |= {line.words[0]: line for line in instance.line.inside_of("unicast_peer")}
    addresses = {address for server in servers for address in server.aliases.addresses}
    if len(servers) in (1, len(addresses)):
        servers += [
            Server(host_aliases([peer]), [line])
            for peer, line in peers.items()
            if peer not in addresses
        ]
    while len(servers) < 2:
        servers.append(Server(host_aliases(())))
    return servers


def _resolve_host_names(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance]
) -> list[str]:
    """Return the host of each instance and peer, by address or path; empty if unknown."""
    path_hosts = inventory.hosts_by_path(configs) if len(configs) == len(sharing) else []
    names = (inventory.machine(server.aliases) for server in find_hosts(sharing))
    return [name or path_host or "" for name, path_host in zip_longest(names, path_hosts)]


def _match_members(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance], group: Group
) -> list[Member]:
    """Match each instance to a member of the group; a single file applies to all proxies."""
    names = [as_name(name) for name in _resolve_host_names(inventory, configs, sharing)]
    is_proxy = group.block in PROXIES
    if not {*names} <= {*group.hosts} and not is_proxy:
        inventory.guesses.append("that keepalived runs on the database servers")
    members = {member.host: member._replace(settings=None) for member in group.members}
    free = (host for host in members if host not in names)
    hosts = [name if name in members else next(free, "") for name in names]
    if is_proxy and len(sharing) == 1 and not sharing[0].hosts:
        hosts += free
    return [members[host] for host in dict.fromkeys(hosts) if host]


def _assign_own_hosts(
    inventory: Inventory, configs: Sequence[Config], sharing: list[Instance]
) -> Iterator[Member]:
    """Yield a host for each instance and peer, even if no host appears in its file."""
    names, servers = _resolve_host_names(inventory, configs, sharing), find_hosts(sharing)
    rows = zip_longest(names, _directory_names(sharing), servers, sharing)
    for position, (name, directory, server, instance) in enumerate(rows, 1):
        lines = server.lines or ([instance.line] if instance and len(sharing) > 1 else [])
        origin = inventory.origin(*lines) or ASSUMED
        host = name or directory or inventory.further("proxy", names, 1, position)[0]
        if instance:
            inventory.files[as_name(host)] = instance.line.mark.source
        yield Member(inventory.host(host, origin), origin)


def _directory_names(sharing: Sequence[Instance]) -> list[str]:
    """Return the directory names, if each file has its own: ``lb1/keepalived.conf``."""
    names = [PurePath(instance.line.mark.source).parent.name for instance in sharing]
    if len({*names}) < max(2, len(names)) or any(not word or is_site_name(word) for word in names):
        return []
    return names
