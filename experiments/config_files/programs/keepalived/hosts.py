"""The hosts that share a virtual IP address, from their ``keepalived.conf`` files."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import zip_longest
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import host_aliases, host_in_path, is_site_name
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.programs.keepalived.instance import VrrpBlock
from sengu.models.base.spec.sourced import ASSUMED, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory

PROXIES: Final = ("haproxy", "proxysql", "mysql-router", "nginx", "maxscale", "pgpool", "envoy")
"""Proxies that can be behind a virtual IP. A simulated proxy is named after its design block."""


def locate(
    inventory: Inventory, configs: Sequence[Config], sharing: list[VrrpBlock], target: str
) -> None:
    """Add keepalived on the hosts of the program behind the virtual IP.

    A proxy whose hosts are not declared is moved to keepalived's hosts instead.
    """
    proxy = next(iter(inventory.groups_of(target)), None)
    stores = inventory.groups_of("redis", "postgresql", "mysql", "galera", "group-replication")

    if proxy and _has_declared_hosts(inventory, proxy):
        members = _match_members(inventory, configs, sharing, proxy)
    elif target == "store" and len(stores) == 1:
        members = _match_members(inventory, configs, sharing, stores[0])
    else:
        members = list(_assign_own_hosts(inventory, configs, sharing))
        if proxy:
            inventory.add(replace(proxy, members=members))

    inventory.add(Group("keepalived", members, "address", title="keepalived"))


def _has_declared_hosts(inventory: Inventory, proxy: Group) -> bool:
    return proxy.hosts[0] in inventory.instances or len(proxy.known_hosts) > 1


def find_hosts(sharing: Iterable[VrrpBlock]) -> list[Server]:
    """Return the hosts of the instances and of their unicast peers, padded to at least two."""
    servers: list[Server] = []
    peers: dict[str, Directive] = {}
    for instance in sharing:
        servers.append(_read_own_host(instance))
        for line in instance.line.inside_of("unicast_peer"):
            peers[line.words[0]] = line

    # If one of several hosts has no known address, a peer may be that host.
    addresses = {*server.aliases.addresses for server in servers}
    if len(servers) == 1 or len(servers) == len(addresses):
        for peer, line in peers.items():
            if peer not in addresses:
                servers.append(Server(host_aliases([peer]), [line]))

    while len(servers) < 2:
        servers.append(Server(host_aliases(())))
    return servers


def _read_own_host(instance: VrrpBlock) -> Server:
    """Return the host that runs an instance, with the line that identifies it."""
    sources = [instance.line.last(key) for key in ("unicast_src_ip", "mcast_src_ip")]
    lines = [line for line in sources if line is not None]
    addresses = [line.value for line in lines]
    names = instance.hosts or host_in_path(instance.line.mark.source)

    evidence = lines[:1]
    if names and not evidence:
        evidence = [instance.line]
    return Server(host_aliases(addresses, names), evidence)


def _resolve_host_names(
    inventory: Inventory, configs: Sequence[Config], sharing: list[VrrpBlock]
) -> list[str]:
    """Return the host of each instance and peer, by address or path; empty if unknown."""
    has_file_per_instance = len(configs) == len(sharing)
    path_hosts = inventory.hosts_by_path(configs) if has_file_per_instance else []
    names = (inventory.machine(server.aliases) for server in find_hosts(sharing))
    return [name or path_host or "" for name, path_host in zip_longest(names, path_hosts)]


def _match_members(
    inventory: Inventory, configs: Sequence[Config], sharing: list[VrrpBlock], group: Group
) -> list[Member]:
    """Match each instance to a member of the group; a single file applies to all proxies."""
    names = [as_name(name) for name in _resolve_host_names(inventory, configs, sharing)]
    is_proxy = group.block in PROXIES
    has_unknown_host = any(name not in group.hosts for name in names)
    if has_unknown_host and not is_proxy:
        inventory.guesses.append("that keepalived runs on the database servers")

    # An instance on an unknown host gets the next member that no instance names.
    members = {member.host: member._replace(settings=None) for member in group.members}
    unclaimed = [host for host in members if host not in names]
    hosts = []
    for name in names:
        if name in members:
            hosts.append(name)
        elif unclaimed:
            hosts.append(unclaimed.pop(0))

    is_shared_file = len(sharing) == 1 and not sharing[0].hosts
    if is_proxy and is_shared_file:
        hosts += unclaimed
    return [members[host] for host in dict.fromkeys(hosts) if host]


def _assign_own_hosts(
    inventory: Inventory, configs: Sequence[Config], sharing: list[VrrpBlock]
) -> Iterator[Member]:
    """Yield a host for each instance and peer, even if no host appears in its file."""
    names = _resolve_host_names(inventory, configs, sharing)
    servers = find_hosts(sharing)
    rows = zip_longest(names, _directory_names(sharing), servers, sharing)

    for position, (name, directory, server, instance) in enumerate(rows, 1):
        evidence = server.lines
        if not evidence and instance and len(sharing) > 1:
            evidence = [instance.line]
        origin = inventory.origin(*evidence) or ASSUMED

        host = name or directory
        if not host:
            host = inventory.further("proxy", names, 1, position)[0]

        if instance:
            inventory.files[as_name(host)] = instance.line.mark.source
        yield Member(inventory.host(host, origin), origin)


def _directory_names(sharing: Sequence[VrrpBlock]) -> list[str]:
    """Return the directory names, if each file has its own: ``lb1/keepalived.conf``."""
    names = [PurePath(instance.line.mark.source).parent.name for instance in sharing]
    are_distinct = len(names) > 1 and len(set(names)) == len(names)
    may_be_hosts = all(name and not is_site_name(name) for name in names)
    return names if are_distinct and may_be_hosts else []
