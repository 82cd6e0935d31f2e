"""Find the hosts of a Patroni cluster and of its DCS in configuration files."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.groups import Group, Member
from sengu.models.base.files.hosts import host_aliases, own_aliases
from sengu.models.base.files.placeholders import is_placeholder
from sengu.models.base.files.servers import Roster, Server, server_configs
from sengu.models.base.files.sourced import ASSUMED, as_name
from sengu.models.consul.config.reader import CONSUL_FILES
from sengu.models.etcd.config.reader import ETCD_FILES, locate_etcd

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.inventory import Inventory

SIMULATED_AS_ETCD: Final = {"zookeeper": "ZooKeeper", "raft": "Patroni's Raft"}
"""Stores that are simulated as etcd. Like etcd, they need a majority and expire the leader key
after ``ttl``; Patroni's loop (``ha.py``) is the same for all stores."""


_MEMBER_KEYS: Final = ("hosts", "host", "url", "endpoints", "partner_addrs")
"""Keys that list members. ``endpoints`` is not a Patroni option, but its intent is clear."""


def locate(inventory: Inventory, all_configs: Sequence[Config]) -> None:
    """Add the servers of the first cluster, and the members of its DCS."""
    configs = first_cluster(inventory, all_configs)
    if not configs and not inventory.assumes("postgresql"):
        return
    name = as_name(next(filter(None, map(_scope, configs)), "postgresql"))
    members = _members_on_etcd_hosts(inventory, configs) or [
        *_collect_servers(inventory, configs).members("db")
    ]
    if len(members) < 2 and not any(member.host in inventory.pods for member in members):
        members = inventory.pad(members, "db", 3)  # no failover without a replica
    hosts = inventory.add(Group("postgresql", members, name, title="Patroni")).hosts
    store = lease_store(configs)
    if store == "etcd":
        locate_etcd(inventory)
    is_described = inventory.groups_of(store) or (
        store == "consul" and inventory.deployment.of(CONSUL_FILES)
    )
    if store != "kubernetes" and not is_described:
        _locate_members(inventory, configs, hosts, store)
    if title := SIMULATED_AS_ETCD.get(store):
        inventory.uncertain.append(f"that {title} behaves like etcd (etcd is simulated instead)")


def first_cluster(inventory: Inventory, configs: Sequence[Config]) -> list[Config]:
    """Return the files of the first cluster, and report the others."""
    selected = select_first_cluster(configs)
    for config in configs:
        if config not in selected:
            scope = _scope(config)
            inventory.origin(*config.root.everywhere())
            inventory.doubts.append(
                f"{inventory.label(config.name)} belongs to another cluster, {scope}, which is "
                "not in this design. Draft that cluster separately"
            )
    return selected


def select_first_cluster(configs: Sequence[Config]) -> list[Config]:
    """Return the files of the first ``scope``, and those without one.

    The scope in a container's variables also applies to the files that the container reads.
    """
    in_containers = any(config.hosts and _scope(config) for config in configs)
    scopes = [_scope(config) if config.hosts or not in_containers else "" for config in configs]
    first = next(filter(None, scopes), "")
    return [file for file, scope in zip(configs, scopes, strict=True) if scope in (first, "")]


def _scope(config: Config) -> str:
    """Return the name of the cluster; empty if the file does not set it."""
    line = config.root.at("scope")
    return line.value if line and not is_placeholder(line.value) else ""


def lease_store(configs: Sequence[Config]) -> str:
    """Return the kind of DCS; if there are several, the first by name (``dcs/__init__.py``)."""
    stores = ("consul", "etcd", "etcd3", "exhibitor", "kubernetes", "raft", "zookeeper")
    named = (store for store in stores for config in configs if config.root.at(store))
    return next(named, "etcd").removesuffix("3").replace("exhibitor", "zookeeper")


def _members_on_etcd_hosts(inventory: Inventory, configs: Sequence[Config]) -> list[Member]:
    """Place Patroni on the etcd hosts, if they all run one Compose file with both programs.

    Return the members, or an empty list if that is not the case.
    """
    instances = [config.instance for config in inventory.deployment.of(ETCD_FILES)]
    files = [instance.mark.source for instance in instances if instance and instance.is_container]
    is_single_pair = len(configs) == len(files) == 1
    if not is_single_pair or not PurePath(configs[0].name).is_relative_to(
        PurePath(files[0]).parent
    ):
        return []
    locate_etcd(inventory)
    members = [member for group in inventory.groups_of("etcd") for member in group.members]
    if len(members) < 2:
        return []
    inventory.shared[files[0]] = [member.host for member in members]
    inventory.guesses.append(f"that each etcd host runs {inventory.label(files[0])}")
    return members


def _collect_servers(inventory: Inventory, configs: Sequence[Config]) -> Roster:
    """Collect the server of each file, plus the servers listed by HAProxy and applications."""
    servers = []
    is_bare = not any(config.root.inside for config in configs)
    if configs and is_bare:
        inventory.guesses.append("that Patroni has its default settings")
    for config in server_configs(inventory, configs):
        root = config.root
        is_declared = config.instance and config.hosts and (is_bare or root.inside or config.unread)
        if not is_declared and not any(root.at(key) for key in ("scope", "name", "restapi")):
            continue  # `patronictl show-config` describes no single host
        address, name = root.at("postgresql", "connect_address"), root.at("name")
        evidence = [line for line in (address, name) if line and not is_placeholder(line.value)]
        port = address.value.rpartition(":")[2] if address else ""
        servers.append(
            Server(next(own_aliases(config)), evidence[:1], port, settings=root.at("tags"))
        )
    roster = Roster(inventory, servers)
    for listed in inventory.before("postgresql"):
        roster.add(listed)
    has_list = False
    for connection in inventory.connections("postgresql"):
        targets = [
            Server(host_aliases([host]), [connection.directive]) for host in connection.hosts
        ]
        # An unknown single host may be a proxy, and a second list belongs to another cluster.
        if roster.contains_any(targets) or (len(targets) > 1 and not has_list):
            roster.add(targets)
            has_list = True
    return roster


def member_lines(root: Directive, store: str) -> list[tuple[Directive, str]]:
    """Return the address of each DCS member, with its line."""
    sections = [*filter(None, map(root.at, (f"{store}3", store)))]
    lists = ([*section.each(key)] for key in _MEMBER_KEYS for section in sections)
    lines = next(filter(None, lists), [])
    # A variable replaces the list in a file.
    lines = [line for line in lines if line.mark.source == lines[-1].mark.source]
    if lines and "," in lines[-1].value:
        lines = lines[-1:]
    words = ((line, word) for line in lines for word in ",".join(line.words[1:]).split(","))
    return [(line, word.strip(" '\"[]").split("://")[-1]) for line, word in words]


def _member_hosts(entries: list[tuple[Directive, str]]) -> list[tuple[Directive, str]]:
    """Return the host and line of each entry; empty if the whole list is a placeholder."""
    if len(entries) == 1:
        line, word = entries[0]
        if line.words[0] == "hosts" and is_placeholder(word):
            return []
    return [(line, host) for line, word in entries for host in host_aliases([word]).addresses]


def _locate_members(
    inventory: Inventory, configs: list[Config], hosts: list[str], store: str
) -> None:
    """Add the DCS members listed in Patroni's files, or else three on the database hosts.

    ``host`` names one member, and ``hosts`` all of them. A single member is taken at face value,
    unless it is on the same host as the only server that has a file. A placeholder for a whole list
    is ignored. Other placeholders count as members only if no file has real host names.
    """
    lists: list[list[tuple[Directive, str]]] = []
    unnamed, is_local = 0, True
    for config in configs:
        machine = inventory.machines.find(next(own_aliases(config)))
        entries = member_lines(config.root, store)
        listed = _member_hosts(entries)
        lists.append(listed)
        unnamed = max(unnamed, len(entries) - len(listed))
        is_local &= all(inventory.machines.name(host) == machine for _, host in listed)
    filled = [pairs for pairs in lists if not all(is_placeholder(host) for _, host in pairs)]
    lines = [line for pairs in filled or lists for line, _ in pairs]
    addresses = {host: None for pairs in filled or lists for _, host in pairs}
    is_etcd3 = store == "etcd" and any(config.root.at("etcd3") for config in configs)
    title = "etcd3" if is_etcd3 else SIMULATED_AS_ETCD.get(store, store)
    origin = inventory.origin(*lines)
    has_placeholders = any(map(is_placeholder, addresses))
    is_etcd_deployed = any(config.hosts for config in inventory.deployment.of(ETCD_FILES))
    names = [inventory.machine(host_aliases([address])) for address in addresses]
    if store == "raft":  # each Patroni is a member, and any extra partner is a witness
        origin = origin or inventory.hosts[hosts[0]]
        names = [*hosts, *filter(None, names)]
    elif store == "etcd" and not lines and is_etcd_deployed:
        inventory.locate_copies(ETCD_FILES, "")
        return
    elif not lines or (is_local and len(addresses) == 1):
        wanted = max(3, unnamed)
        further_hosts = inventory.further(store, hosts, wanted - len(hosts), first=1)
        inventory.add(
            Group(store, inventory.members([*hosts[:wanted], *further_hosts]), title=title)
        )
        return
    elif has_placeholders:
        origin = f"{ASSUMED}, because of placeholders in {origin}"
    members = inventory.name_members(names, store, origin)
    line = None if not lines or (has_placeholders and len(members) == 1) else lines[0]
    inventory.add(Group(store, members, "", line, [member.host for member in members], title))
