"""Read a Galera cluster from the ``my.cnf`` of its nodes and the environment file of ``garbd``.

Sources: "Galera Parameters" (``wsrep_provider_options``, periods such as ``PT5S``), and
``garb/files/garb.cnf`` of codership/galera.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.containers import Container
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import Edit, LineEdit, insert_line_after
from sengu.experiments.config_files.base.formats.sections import read_ini
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_aliases, host_in_path, host_of
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_filled_in, is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Roster, Server
from sengu.experiments.config_files.programs.mysql.comparison import list_settings
from sengu.experiments.config_files.programs.mysql.drafting import is_complete, locate_peers
from sengu.experiments.config_files.programs.mysql.reader import (
    MYSQL_FILES,
    STORE,
    is_galera,
    mysql_servers,
    servers_with_aliases,
)
from sengu.models.base.spec.sourced import ASSUMED, Sourced, as_name

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

PROVIDER: Final = Options("galera.GaleraSpec")
_KNOWN: Final = KnownOptions("programs/galera")

ADDRESS: Final = "wsrep-cluster-address"
_OPTIONS: Final = "wsrep-provider-options"

_PERIOD: Final = re.compile(r"P(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d*\.?\d+)S)?)?", re.IGNORECASE)


def nodes(deployment: Deployment) -> Iterator[Directive]:
    """Yield the servers that are Galera nodes."""
    return (server for server in mysql_servers(deployment) if is_galera(server))


def provider_options(server: Directive) -> Iterator[Directive]:
    """Yield the entries of ``wsrep_provider_options``, with dashes in their names."""
    for line in server.each(_OPTIONS):
        for part in line.value.split(";"):
            name, equals, value = part.partition("=")
            key = re.sub("[._]", "-", name.strip().lower())
            if equals:
                yield Directive((key, _period_to_seconds(value.strip())), line.mark)


def provider_option_name(key: str) -> str:
    """Convert a design key to Galera's name, such as ``evs.suspect_timeout``."""
    return key.replace("-", ".", 1).replace("-", "_")


def _period_to_seconds(value: str) -> str:
    """Convert an ISO 8601 period such as ``PT1M30S`` to ``90s``; return other values as is."""
    match = _PERIOD.fullmatch(value)
    if match is None or not any(match.groups()):
        return value

    hours, minutes, seconds = (float(part or 0) for part in match.groups())
    return f"{3600 * hours + 60 * minutes + seconds:g}s"


def cluster_address_hosts(address: Directive) -> list[str]:
    """Return the hosts in ``wsrep_cluster_address``; an empty list bootstraps a cluster."""
    _, _, location = address.value.partition("://")
    members, _, _ = location.partition("?")
    return [host_of(member) for member in members.split(",") if member.strip()]


def bootstrap_line(node: Directive) -> Directive | None:
    """Return the option that makes a node bootstrap a cluster at every start, if any."""
    flag = node.last("wsrep-new-cluster")
    if flag:
        return flag

    address = node.last(ADDRESS)
    if address and address.value.startswith("gcomm:") and not cluster_address_hosts(address):
        return address
    return None


def _find_longest_address(deployment: Deployment) -> Directive | None:
    """Return the ``wsrep_cluster_address`` with the most members."""
    lines = [line for node in nodes(deployment) if (line := node.last(ADDRESS))]
    return max(lines, key=lambda line: len(cluster_address_hosts(line)), default=None)


def _find_arbitrators(deployment: Deployment) -> Iterator[tuple[Directive, Sequence[str]]]:
    """Yield the ``GALERA_NODES`` line of each ``garbd``, with the hosts that it may run on.

    These are its declared hosts, or else the cluster members that the line does not list.
    """
    longest = _find_longest_address(deployment)
    members = cluster_address_hosts(longest) if longest else []

    for config in deployment.of(GARBD_FILES):
        for line in config.root.everywhere():
            if line.words[:1] == ("galera-nodes",):
                with_data = {host_of(word) for word in re.split(r"[\s,]+", line.value)}
                without_data = [name for name in members if name not in with_data]
                yield line, config.hosts or without_data


def _read_container(container: Container) -> Iterator[Directive]:
    """Yield an arbitrator for a ``garbd`` container, regardless of its options."""
    arbitrator = Directive(("galera-nodes",), container.mark)
    yield Directive((), container.mark, inside=(arbitrator,))


def _add(draft: Draft) -> None:
    """Add the cluster, with the options of its nodes."""
    group = draft.groups.get(("galera", STORE))
    if not group:
        return

    servers = list(nodes(draft.deployment))
    cluster: dict[str, Any] = {"members": group.listed}
    settings = list_settings(draft, group, servers, provider_options)
    cluster |= draft.merge_options(PROVIDER, settings)

    _report_unknown_options(draft, servers)
    _report_cluster_names(draft, servers)

    cluster |= _per_node_options(draft, group)
    arbitrators = [host for host in group.voters if host not in group.hosts]
    if arbitrators:
        cluster["garbd"] = Sourced(arbitrators, draft.hosts[arbitrators[0]])
    cluster |= draft.supervision_options("mysqld")

    draft.blocks["galera"] = {STORE: cluster}
    draft.stores[STORE] = {"resolver": "hosts"}


def _report_unknown_options(draft: Draft, servers: Sequence[Directive]) -> None:
    for server in servers:
        for option in provider_options(server):
            key = option.words[0]
            is_covered = _KNOWN.is_harmless(key) or is_placeholder(key) or key in PROVIDER
            if not is_covered:
                draft.left_out.setdefault(option.mark.source, []).append(provider_option_name(key))

        # The entries are reported one by one, so the line itself counts as used.
        draft.origin(*server.each(_OPTIONS))


def _report_cluster_names(draft: Draft, servers: Sequence[Directive]) -> None:
    """Report the assumption that nodes with different cluster names are one cluster."""
    lines = (line for server in servers for line in server.each("wsrep-cluster-name"))
    names = dict.fromkeys(line.value for line in lines if is_filled_in(line))
    if len(names) > 1:
        listed = " and ".join(names)
        draft.uncertain.append(f"that {listed} are one cluster (if not, pass each separately)")


def _per_node_options(draft: Draft, group: Group) -> dict[str, Any]:
    """Return the weights of the nodes, and the nodes that bootstrap a cluster at each start."""
    servers = {member.host: member.settings for member in group.members if member.settings}

    weights = {}
    bootstraps = {}
    for host, server in servers.items():
        for option in provider_options(server):
            if option.words[0] == "pc-weight" and option.value.isdecimal():
                weights[host] = Sourced(int(option.value), draft.origin(option))

        bootstrap = bootstrap_line(server)
        if bootstrap:
            bootstraps[host] = bootstrap

    options: dict[str, Any] = {}
    if weights:
        options["weights"] = weights
    if bootstraps:
        options["begins-alone"] = Sourced(list(bootstraps), draft.origin(*bootstraps.values()))
    return options


def _locate(inventory: Inventory) -> None:
    """Add the data nodes, starting with the proxy's first backend, and the arbitrators."""
    deployment = inventory.deployment
    servers = list(nodes(deployment))
    if not servers:
        return

    arbitrators = list(_find_arbitrators(deployment))
    without_data = {*names for _, names in arbitrators}
    longest = _find_longest_address(deployment)
    size = len(cluster_address_hosts(longest)) if longest else 0

    roster = Roster(inventory, _servers_with_files(inventory, size))
    address_lines = [line for server in servers if (line := server.last(ADDRESS))]
    for line in address_lines:
        words = (word for word in cluster_address_hosts(line) if word not in without_data)
        roster.add(Server(host_aliases([word]), [line]) for word in words)

    writer = _add_proxy_backends(roster)
    members = sorted(roster.members("db"), key=lambda member: member.host != writer)
    group = locate_peers(inventory, "galera", members)

    has_unlisted_members = 1 < size < len(members)
    if has_unlisted_members and any(inventory.hosts.get(host) == ASSUMED for host in group.hosts):
        counts = f"{len(members)} in the files, {size} in wsrep_cluster_address"
        inventory.uncertain.append(f"the number of Galera servers ({counts})")

    voters = group.hosts
    for number, (line, names) in enumerate(arbitrators, 1):
        known_names = (*names, *host_in_path(line.mark.source))
        name = known_names[0] if known_names else f"garbd{number}"
        voters.append(inventory.host(name, inventory.origin(line)))

    listed_hosts = []
    for line in address_lines:
        if is_filled_in(line):
            listed_hosts += cluster_address_hosts(line)

    evidence = None
    if is_complete(inventory, group, listed_hosts):
        evidence = longest or servers[0]
    inventory.add(replace(group, line=evidence, voters=voters, title="Galera"))


def _servers_with_files(inventory: Inventory, cluster_size: int) -> Iterator[Server]:
    for config, server, aliases in servers_with_aliases(inventory.deployment):
        if not is_galera(server):
            continue

        # A Compose file for one host often has variants, so it counts only by its address.
        may_be_variant = cluster_size >= 2 and config.instance and not config.hosts
        if may_be_variant and not inventory.machine(aliases):
            continue

        addresses = list(server.each("wsrep-node-address"))
        yield Server(aliases, lines=addresses[-1:], settings=server)


def _add_proxy_backends(roster: Roster) -> str:
    """Add the servers that proxies list. Return the host of the first, or an empty string."""
    inventory = roster.inventory
    backends = [list(servers) for servers in inventory.before(STORE)]
    backends = [servers for servers in backends if servers]
    if not backends:
        return ""

    for servers in backends:
        roster.add(servers)

    first_server = backends[0][0]
    return as_name(inventory.machine(first_server.aliases))


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield edits of each node's provider options, adding the line if it is missing."""
    wanted = f"{name}={value}"
    for node in nodes(deployment):
        line = node.last(_OPTIONS)
        if line is not None:
            yield Edit(line.mark, _set_provider_option(name, wanted), wanted)
        else:
            above = node.last(ADDRESS) or node.inside[0]
            text = f'wsrep_provider_options = "{wanted}"'
            yield Edit(above.mark, insert_line_after(text), text)


def _set_provider_option(name: str, wanted: str) -> LineEdit:
    """Return an edit that replaces a provider option, or inserts it first."""
    old = re.compile(rf"{re.escape(name)}\s*=\s*[^;\"']+", re.IGNORECASE)

    def edit_line(line: str) -> str | None:
        if old.search(line):
            return old.sub(wanted, line, count=1)

        assignment = re.match(r"[^=]+=\s*[\"']?", line)
        if assignment is None:
            return None

        other_options = line[assignment.end() :]
        return f"{assignment[0]}{wanted}; {other_options}"

    return edit_line


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all nodes share."""
    if store not in writer.design.galera:
        return

    spec = writer.design.galera[store]
    path = ("galera", store)
    members = ",".join((*spec.members, *spec.garbd))
    options = ";".join("=".join(line.words) for line in writer.options(spec, path, PROVIDER))

    lines = [
        writer.line([*path, "members"], ADDRESS, f"gcomm://{members}"),
        writer.line(path, _OPTIONS, options),
    ]
    yield writer.config(MYSQL_FILES, path, [writer.line(path, "mysqld", inside=lines)])

    if spec.begins_alone:
        alone = writer.line([*path, "begins-alone"], ADDRESS, "gcomm://")
        yield writer.config(MYSQL_FILES, path, [writer.line(path, "mysqld", inside=[alone])])
    yield writer.unit("mysqld", spec, path)


GALERA_FILES: Final = ConfiguredProgram(
    name="Galera",
    block="galera",
    locate=_locate,
    add=_add,
    tuned=("evs-suspect-timeout", "evs-keepalive-period"),
    edit_option=_iter_edits,
    written=_to_configs,
)

GARBD_FILES: Final = ConfiguredProgram(
    name="garbd",
    read=read_ini,
    signature=re.compile(r"^[ \t]*(GALERA_(?:NODES|GROUP|OPTIONS))=", re.MULTILINE),
    images="garb(?!age)|galera.?arbit",
    in_container=_read_container,
    started_as=("garbd",),
    known_options=_KNOWN,
)
