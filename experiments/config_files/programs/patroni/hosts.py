"""Find the hosts of a Patroni cluster and of its DCS in configuration files."""

from collections.abc import Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import host_aliases, own_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.servers import Roster, Server, server_configs
from sengu.experiments.config_files.programs.consul.reader import CONSUL_FILES
from sengu.experiments.config_files.programs.etcd.reader import ETCD_FILES, locate_etcd
from sengu.experiments.spec.credentials import strip_credentials
from sengu.models.base.spec.sourced import ASSUMED, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.inventory import Inventory

SIMULATED_AS_ETCD: Final = {"zookeeper": "ZooKeeper", "raft": "Patroni's Raft"}
"""Stores that are simulated as etcd. Like etcd, they need a majority and expire the leader key
after ``ttl``; Patroni's loop (``ha.py``) is the same for all stores."""


_MEMBER_KEYS: Final = ("hosts", "host", "url", "endpoints", "partner_addrs")
"""Keys that list members. ``endpoints`` is not a Patroni option, but its intent is clear."""

_Entry = tuple[Directive, str]
"""A line, and one address in it."""


def locate(inventory: Inventory, all_configs: Sequence[Config]) -> None:
    """Add the servers of the first cluster, and the members of its DCS."""
    configs = first_cluster(inventory, all_configs)
    if not configs and not inventory.assumes("postgresql"):
        return

    scopes = [_scope(config) for config in configs]
    name = as_name(next((scope for scope in scopes if scope), "postgresql"))

    members = _members_on_etcd_hosts(inventory, configs)
    if not members:
        members = list(_collect_servers(inventory, configs).members("db"))
    runs_in_pods = any(member.host in inventory.pods for member in members)
    if len(members) < 2 and not runs_in_pods:
        members = inventory.pad(members, "db", 3)  # no failover without a replica
    group = inventory.add(Group("postgresql", members, name, title="Patroni"))

    _locate_store(inventory, configs, group.hosts)


def _locate_store(inventory: Inventory, configs: list[Config], hosts: list[str]) -> None:
    """Add the members of the DCS, from its own files or else from those of Patroni."""
    store = lease_store(configs)
    if store == "etcd":
        locate_etcd(inventory)

    has_consul_files = store == "consul" and inventory.deployment.of(CONSUL_FILES)
    is_described = inventory.groups_of(store) or has_consul_files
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
            inventory.leave_out_store(f"the Patroni cluster {scope}", [config])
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
    scopes = []
    for config in configs:
        is_overridden = in_containers and not config.hosts
        scopes.append("" if is_overridden else _scope(config))

    first = next((scope for scope in scopes if scope), "")
    return [file for file, scope in zip(configs, scopes, strict=True) if scope in (first, "")]


def _scope(config: Config) -> str:
    """Return the name of the cluster; empty if the file does not set it."""
    line = config.root.at("scope")
    return line.value if line and not is_placeholder(line.value) else ""


def lease_store(configs: Sequence[Config]) -> str:
    """Return the kind of DCS; if there are several, the first by name (``dcs/__init__.py``)."""
    kinds = {"etcd3": "etcd", "exhibitor": "zookeeper"}
    for section in ("consul", "etcd", "etcd3", "exhibitor", "kubernetes", "raft", "zookeeper"):
        if any(config.root.at(section) for config in configs):
            return kinds.get(section, section)
    return "etcd"


def _members_on_etcd_hosts(inventory: Inventory, configs: Sequence[Config]) -> list[Member]:
    """Place Patroni on the etcd hosts, if they all run one Compose file with both programs.

    Return the members, or an empty list if that is not the case.
    """
    instances = [config.instance for config in inventory.deployment.of(ETCD_FILES)]
    files = [instance.mark.source for instance in instances if instance and instance.is_container]
    is_single_pair = len(configs) == len(files) == 1
    if not is_single_pair:
        return []

    compose_file = files[0]
    project_directory = PurePath(compose_file).parent
    if not PurePath(configs[0].name).is_relative_to(project_directory):
        return []

    locate_etcd(inventory)
    members = [*group.members for group in inventory.groups_of("etcd")]
    if len(members) < 2:
        return []

    inventory.shared[compose_file] = [member.host for member in members]
    inventory.guesses.append(f"that each etcd host runs {inventory.label(compose_file)}")
    return members


def _collect_servers(inventory: Inventory, configs: Sequence[Config]) -> Roster:
    """Collect the server of each file, plus the servers listed by HAProxy and applications."""
    is_bare = not any(config.root.inside for config in configs)
    if configs and is_bare:
        inventory.guesses.append("that Patroni has its default settings")

    servers = []
    for config in server_configs(inventory, configs):
        root = config.root
        is_declared = config.instance and config.hosts and (is_bare or root.inside or config.unread)
        # `patronictl show-config` describes no single host.
        describes_host = any(root.at(key) for key in ("scope", "name", "restapi"))
        if is_declared or describes_host:
            servers.append(_read_server(config))

    roster = Roster(inventory, servers)
    for listed in inventory.before("postgresql"):
        roster.add(listed)

    has_list = False
    for connection in inventory.connections("postgresql"):
        line = connection.directive
        targets = [Server(host_aliases([host]), [line]) for host in connection.hosts]
        # An unknown single host may be a proxy, and a second list belongs to another cluster.
        is_first_list = len(targets) > 1 and not has_list
        if roster.contains_any(targets) or is_first_list:
            roster.add(targets)
            has_list = True
    return roster


def _read_server(config: Config) -> Server:
    """Return the server that a file configures, with its tags as the settings."""
    address = config.root.at("postgresql", "connect_address")
    name = config.root.at("name")
    evidence = [line for line in (address, name) if line and not is_placeholder(line.value)]
    return Server(
        aliases=next(own_aliases(config)),
        lines=evidence[:1],
        port=address.value.rpartition(":")[2] if address else "",
        settings=config.root.at("tags"),
    )


def member_lines(root: Directive, store: str) -> list[_Entry]:
    """Return the address of each DCS member, with its line."""
    lines = _find_member_list(root, store)
    if not lines:
        return []

    # A variable replaces the list in a file.
    last = lines[-1]
    if "," in last.value:
        lines = [last]
    else:
        lines = [line for line in lines if line.mark.source == last.mark.source]

    entries = []
    for line in lines:
        urls = map(strip_credentials, line.words[1:])
        for word in ",".join(urls).split(","):
            url = word.strip(" '\"[]")
            _, _, address = url.rpartition("://")
            entries.append((line, address))
    return entries


def _find_member_list(root: Directive, store: str) -> list[Directive]:
    """Return the lines of the first key that lists the members of the DCS."""
    sections = (root.at(f"{store}3"), root.at(store))
    for key in _MEMBER_KEYS:
        for section in sections:
            lines = list(section.each(key)) if section else []
            if lines:
                return lines
    return []


def _member_hosts(entries: list[_Entry]) -> list[_Entry]:
    """Return the host and line of each entry; empty if the whole list is a placeholder."""
    if len(entries) == 1:
        line, word = entries[0]
        if line.words[0] == "hosts" and is_placeholder(word):
            return []
    return [(line, host) for line, word in entries for host in host_aliases([word]).addresses]


class _Listing(NamedTuple):
    """The members of the DCS, according to Patroni's files.

    Attributes:
        lines: the lines that name a host.
        addresses: the distinct hosts in them.
        unnamed: the most entries without a host in any one file.
        is_local: whether each file names only its own machine.
    """

    lines: list[Directive]
    addresses: list[str]
    unnamed: int
    is_local: bool


def _read_listing(inventory: Inventory, configs: Sequence[Config], store: str) -> _Listing:
    """Merge the files' lists. Placeholders count as members only if no file has real host names."""
    all_entries: list[_Entry] = []
    filled_entries: list[_Entry] = []
    unnamed = 0
    is_local = True

    for config in configs:
        machine = inventory.machines.find(next(own_aliases(config)))
        entries = member_lines(config.root, store)
        listed = _member_hosts(entries)
        unnamed = max(unnamed, len(entries) - len(listed))
        if any(inventory.machines.name(host) != machine for _, host in listed):
            is_local = False

        all_entries += listed
        if not all(is_placeholder(host) for _, host in listed):
            filled_entries += listed

    chosen = filled_entries or all_entries
    return _Listing(
        lines=[line for line, _ in chosen],
        addresses=list(dict.fromkeys(host for _, host in chosen)),
        unnamed=unnamed,
        is_local=is_local,
    )


def _locate_members(
    inventory: Inventory, configs: list[Config], hosts: list[str], store: str
) -> None:
    """Add the DCS members listed in Patroni's files, or else three on the database hosts.

    ``host`` names one member, and ``hosts`` all of them. A single member is taken at face value,
    unless it is on the same host as the only server that has a file. A placeholder for a whole list
    is ignored.
    """
    listing = _read_listing(inventory, configs, store)
    origin = inventory.origin(*listing.lines)
    names = [inventory.machine(host_aliases([address])) for address in listing.addresses]

    is_etcd_deployed = any(config.hosts for config in inventory.deployment.of(ETCD_FILES))
    if store == "etcd" and not listing.lines and is_etcd_deployed:
        inventory.locate_copies(ETCD_FILES, "")
        return

    is_etcd3 = store == "etcd" and any(config.root.at("etcd3") for config in configs)
    title = "etcd3" if is_etcd3 else SIMULATED_AS_ETCD.get(store, store)
    has_placeholders = any(is_placeholder(address) for address in listing.addresses)
    names_only_itself = listing.is_local and len(listing.addresses) == 1

    if store == "raft":  # each Patroni is a member, and any extra partner is a witness
        origin = origin or inventory.hosts[hosts[0]]
        names = hosts + [name for name in names if name]
    elif not listing.lines or names_only_itself:
        wanted = max(3, listing.unnamed)
        further_hosts = inventory.further(store, hosts, wanted - len(hosts), first=1)
        assumed = inventory.members([*hosts[:wanted], *further_hosts])
        inventory.add(Group(store, assumed, title=title))
        return
    elif has_placeholders:
        origin = f"{ASSUMED}, because of placeholders in {origin}"

    members = inventory.name_members(names, store, origin)
    is_size_unknown = not listing.lines or (has_placeholders and len(members) == 1)
    line = None if is_size_unknown else listing.lines[0]
    voters = [member.host for member in members]
    inventory.add(Group(store, members, name="", line=line, voters=voters, title=title))
