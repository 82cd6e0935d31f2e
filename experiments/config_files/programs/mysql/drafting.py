"""Add a MySQL source and its replicas to the draft design, from their ``my.cnf`` files."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.chains import describe_chain
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import Edit
from sengu.experiments.config_files.base.groups import Group, Member
from sengu.experiments.config_files.base.hosts import host_aliases, is_local
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import ROLE, Roster, Server
from sengu.experiments.config_files.programs.mysql.comparison import merge_replication_options
from sengu.experiments.config_files.programs.mysql.images import has_replication_option
from sengu.experiments.config_files.programs.mysql.reader import (
    READ_ONLY,
    SERVER,
    STORE,
    group_servers,
    implies_group,
    is_galera,
    is_managed,
    is_mariadb,
    is_on,
    is_server_specific,
    mysql_servers,
    servers_with_aliases,
    timeout_edit,
)
from sengu.experiments.config_files.programs.mysql.topology import topology_lines
from sengu.models.base.spec.sourced import ASSUMED, Sourced
from sengu.models.mysql.versions import Version

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

_SINCE_8_4: Final = "mysql-native-password"
"""An option introduced in 8.4 ("What Is New in MySQL 8.4")."""

_REPLICATION_OPTION: Final = re.compile(
    r"read-only|semi-sync|master-host|replication-mode|^relay-log$|^replicate-|auto-increment-inc"
)
_DISABLES_LOG: Final = ("skip-log-bin", "disable-log-bin")
_READS_LOG: Final = re.compile(r"master-host|replication-mode|^relay-log$|^replicate-")
_REPLICA: Final = re.compile(r"slave|replica(?!t)")


def _locate(inventory: Inventory) -> None:
    """Add the source and its replicas: servers with a file, and those named in other files.

    If the files do not identify the source, it is the first server that is not read-only. Group
    Replication and Galera have no source, and are handled by their own packages.
    """
    deployment = inventory.deployment
    sections = list(mysql_servers(deployment))
    if group_servers(deployment) or implies_group(deployment) or any(map(is_galera, sections)):
        return

    is_set_up = sections or is_managed(deployment) or topology_lines(deployment, "creates")
    if not (is_set_up or inventory.assumes("mysql")):
        return

    servers = list(_servers_with_files(inventory))
    if len(servers) > 1 and all(server.first is False for server in servers):
        servers = [replace(server, first=None) for server in servers]  # all are read-only: no hint

    roster = Roster(inventory, sorted(servers, key=_rank_as_source))
    sources = list(_named_sources(sections))
    others = [[source] for source in sources[1:] if _is_other_host(inventory, source, sources[0])]
    for listed in (sources[:1], *others, *inventory.before("mysql")):
        roster.add(listed)

    _report_chain(roster)
    _drop_local_servers(roster)
    _drop_unrelated_servers(roster)
    _drop_servers_with_only_an_id(roster)
    inventory.unconfirmed += _list_unconfirmed(roster)
    inventory.unconfirmed += filter(None, (server.settings for server in _list_id_only(roster)))

    members = list(roster.members("db"))
    if len(members) > 1:
        _report_sources(roster, members[0].host)
    inventory.add(Group("mysql", inventory.pad(members, "db", 2), STORE))


def _named_sources(sections: Sequence[Directive]) -> Iterator[Server]:
    for section in sections:
        line = section.last("master-host")
        if line:
            yield Server(host_aliases([line.value]), [line], first=True)


def _is_other_host(inventory: Inventory, source: Server, first: Server) -> bool:
    source_machine = inventory.machine(source.aliases)
    first_machine = inventory.machine(first.aliases)
    return inventory.machines.same(source_machine, first_machine) is False


def _report_chain(roster: Roster) -> None:
    """Report the sources that are replicas themselves, and count them as replicas."""
    inventory = roster.inventory
    lines = topology_lines(inventory.deployment, "chained")
    sources = [server for server in roster.servers if server.first]
    relays = [server for server in sources if _has_source(server)]

    has_one_root = len(sources) - len(relays) == 1
    if has_one_root:
        for relay in relays:
            relay.first = False
            lines.extend(line for line in relay.lines if _names_source(line))

    if lines:
        inventory.decisive.append(describe_chain(inventory, lines[0]))


def _names_source(line: Directive) -> bool:
    return any(word in ("source", "master-host") for word in line.words[:2])


def _has_source(server: Server) -> bool:
    if server.settings and server.settings.last("master-host"):
        return True
    return any(line.words[:2] == ("server", "replica") for line in server.lines)


def _report_sources(roster: Roster, source: str) -> None:
    """Report the assumptions made if the source is unknown or there are several sources.

    Sources of a master-master pair interleave their keys with ``auto_increment_increment``.
    """
    inventory = roster.inventory
    sources = [server for server in roster.servers if server.first]
    unknown = sum(server.first is None for server in roster.servers)

    sections = mysql_servers(inventory.deployment)
    increments = (section.text("auto-increment-increment") for section in sections)
    interleaves = any(increment.isdecimal() and increment != "1" for increment in increments)

    is_master_pair = interleaves and not sources and unknown > 1
    if len(sources) > 1 or is_master_pair:
        simulated = f"simulated with {source} as the only source"
        inventory.uncertain.append(f"how several MySQL sources fail over ({simulated})")
        inventory.has_co_primaries = not is_managed(inventory.deployment)
    elif not sources and unknown != 1:
        inventory.guesses.append(f"that {source} is the source")


def _drop_local_servers(roster: Roster) -> None:
    """Drop servers that no other host reaches and that have no binary log, whatever their ID."""
    strays = [
        server
        for server in roster.servers
        if server.settings and _is_local_only(server.settings) and not roster.is_listed(server)
    ]
    if 0 < len(strays) < len(roster.servers):
        _leave_out(roster, strays)


def _is_local_only(server: Directive) -> bool:
    """Return whether a server listens only on loopback, and neither writes nor reads a log."""
    addresses = server.text("bind-address").split(",")
    is_closed = all(addresses) and all(map(is_local, addresses))
    switch = server.last("skip-networking")
    skips_networking = switch is not None and is_on(switch)

    has_log = server.last("log-bin") and not any(map(server.last, _DISABLES_LOG))
    has_source = any(_READS_LOG.search(line.words[0]) for line in server.inside)
    return (is_closed or skips_networking) and not has_log and not has_source


def _drop_unrelated_servers(roster: Roster) -> None:
    """Drop servers that are unrelated to the others, such as Orchestrator's backend."""
    strays = []
    for server in roster.servers:
        is_unlisted = len(server.lines) <= 1 and server.first is None
        if is_unlisted and server.settings and not has_replication_option(server.settings):
            strays.append(server)

    others = [server for server in roster.servers if server not in strays]
    is_known = is_managed(roster.inventory.deployment) or any(server.first for server in others)

    if roster.is_closed and is_known and strays and len(others) > 1:
        _leave_out(roster, strays)


def _leave_out(roster: Roster, strays: Sequence[Server]) -> None:
    inventory = roster.inventory
    roster.servers = [server for server in roster.servers if server not in strays]
    inventory.unrelated += [server.settings for server in strays if server.settings]

    places = (inventory.machine(server.aliases) or server.aliases.file for server in strays)
    inventory.guesses.append(f"that MySQL on {', '.join(places)} does not replicate")


def _list_id_only(roster: Roster) -> list[Server]:
    """Return the servers whose only sign of replication is ``server_id``, which any may have.

    None counts if it must be the source, or if a proxy or failover manager has no other servers.
    """
    id_only = []
    for server in roster.servers:
        if server.settings is None or server.first is not None or roster.is_listed(server):
            continue
        options = [line for line in server.settings.inside if line.words[0] != "server-id"]
        has_sign = has_replication_option(replace(server.settings, inside=tuple(options)))
        has_sign |= any(_REPLICATION_OPTION.search(line.words[0]) for line in options)
        if server.settings.last("server-id") and not has_sign:
            id_only.append(server)

    others = [server for server in roster.servers if server not in id_only]
    if not others:
        deployment = roster.inventory.deployment
        has_front = any(config.program.manages == "mysql" for config in deployment.configs)
        return [] if has_front or is_managed(deployment) else id_only
    must_be_source = len(id_only) == 1 and all(server.first is False for server in others)
    return [] if must_be_source else id_only


def _drop_servers_with_only_an_id(roster: Roster) -> None:
    """Drop such servers if others form a pair, and their names are unlike those of the others."""
    id_only = _list_id_only(roster)
    others = [server for server in roster.servers if server not in id_only]
    may_have_source = any(server.first is not False for server in others)
    if len(others) < 2 or not may_have_source:
        return

    names = {_strip_name(server) for server in others}
    strays = [server for server in id_only if _strip_name(server) not in names]
    if roster.is_closed:  # containers that are numbered together are meant for one group
        ids = {_read_id(server) for server in others}
        strays = [server for server in strays if _read_id(server) in ids]
    if strays:
        _leave_out(roster, strays)


def _read_id(server: Server) -> str:
    return server.settings.text("server-id") if server.settings else ""


def _strip_name(server: Server) -> str:
    """Return a server's name or path without its roles, digits and punctuation."""
    name = "".join(server.aliases.names[:1]) or server.aliases.file
    return re.sub(r"[\W\d_]", "", ROLE.sub("", name))


def _list_unconfirmed(roster: Roster) -> list[Directive]:
    """Return the settings of the servers that, unlike others, show no sign of replication."""
    unknown = []
    for server in roster.servers:
        if server.settings is None or server.first is not None or len(server.lines) > 1:
            continue
        options = (line.words[0] for line in server.settings.inside)
        if not any(map(_REPLICATION_OPTION.search, options)):
            unknown.append(server.settings)

    has_source = any(server.first for server in roster.servers)
    must_be_source = len(unknown) == 1 and not has_source
    has_spare_server = len(roster.servers) > max(2, len(unknown))
    return unknown if has_spare_server and not must_be_source else []


def _add(draft: Draft) -> None:
    """Add the servers with their options; without a failover manager, an operator promotes."""
    volatile = topology_lines(draft.deployment, "set", "global")
    if volatile:
        draft.guesses.append(f"that SET GLOBAL ({draft.place(volatile[0])}) survives a restart")

    members = draft.groups.get(("mysql", STORE))
    if not members:
        return

    sections = [each for each in mysql_servers(draft.deployment) if each not in draft.unrelated]
    group: dict[str, Any] = {"version": _choose_version(draft, sections)}
    group |= draft.role_options(members.hosts, "master", "slaves")

    _reject_ndb_cluster(sections)
    group |= merge_replication_options(draft, members, sections, group["version"])
    group |= draft.options(SERVER, topology_lines(draft.deployment))
    group |= _read_only_option(draft, sections)

    group |= draft.supervision_options("mysqld", members.hosts[0])
    draft.blocks["mysql"] = {STORE: group}

    # An application that stayed with the first master would gain nothing from a failover.
    draft.stores[STORE] = {"resolver": "hosts"}
    if not is_managed(draft.deployment):
        draft.add_operator(STORE, "Orchestrator")
        if _shows_replication(draft.deployment, members, sections):
            draft.guesses.append("that an operator promotes a replica")
        elif sections:
            draft.uncertain.append("the kind of cluster (no file shows how MySQL replicates)")


def _reject_ndb_cluster(sections: Sequence[Directive]) -> None:
    for section in sections:
        for line in section.inside:
            if line.words[0].startswith("ndbcluster"):
                raise line.mark.error("NDB Cluster is not simulated")


def _read_only_option(draft: Draft, sections: Sequence[Directive]) -> dict[str, Sourced]:
    """Return ``read-only``: for the replicas if one server's file lacks it, otherwise for all."""
    lines: list[Directive] = []
    has_writable_server = False
    for section in sections:
        read_only = read_only_lines(section)
        lines += read_only
        if is_server_specific(section) and not read_only:
            has_writable_server = True

    if not lines:
        return {}
    value = "replicas" if has_writable_server else "yes"
    return {"read-only": Sourced(value, draft.origin(*lines))}


def _shows_replication(deployment: Deployment, group: Group, sections: Sequence[Directive]) -> bool:
    """Return whether a name, a statement or an option shows that the servers replicate."""
    replicas = group.members[1:]
    if any(_REPLICA.search(f"{replica.host} {replica.evidence}") for replica in replicas):
        return True
    if any(line.words[0] != "set" for line in topology_lines(deployment)):
        return True

    options = (line.words[0] for section in sections for line in section.inside)
    return any(_REPLICATION_OPTION.search(option) for option in options)


def _rank_as_source(server: Server) -> tuple[bool, bool]:
    """Return a key that sorts writable servers first, then those that wait for semi-sync."""
    waits_for_replicas = False
    if server.settings:
        names = ("rpl-semi-sync-master-enabled", "rpl-semi-sync-source-enabled")
        lines = [server.settings.last(name) for name in names]
        waits_for_replicas = any(line and is_on(line) for line in lines)

    is_replica = server.first is False
    return is_replica, not waits_for_replicas


def simulated_version(deployment: Deployment) -> Version:
    """Return the simulated version nearest to the deployed one; MariaDB maps to 5.7."""
    sections = list(mysql_servers(deployment))
    if any(is_mariadb(deployment, server) for server in sections):
        return "5.7"

    if deployment.release("mysql"):
        successors: dict[Version, str] = {"5.6": "5.7", "5.7": "8", "8.0": "8.1"}
        for version, successor in successors.items():
            if deployment.older("mysql", successor):
                return version
        return "8.4"

    return "8.4" if any(server.last(_SINCE_8_4) for server in sections) else "8.0"


def release_origin(draft: Draft) -> str:
    """Return the file and line that state the version of MySQL; empty if none does."""
    release = draft.deployment.release("mysql")
    if release is None:
        return ""
    return draft.origin(release.line) if release.line else "--version"


def _choose_version(draft: Draft, sections: Sequence[Directive]) -> Sourced:
    version = simulated_version(draft.deployment)
    if any(is_mariadb(draft.deployment, server) for server in sections):
        return Sourced(version, "MariaDB is simulated as the nearest version of MySQL")

    new_options = [line for server in sections if (line := server.last(_SINCE_8_4))]
    origin = release_origin(draft) or draft.origin(*new_options[:1])
    if origin:
        return Sourced(version, origin)

    minimum = draft.deployment.needs.get("mysql")
    if minimum:
        place = draft.place(minimum.line)
        return Sourced(version, f"{ASSUMED}: {minimum.release} or later ({place})")
    return Sourced(version, ASSUMED)


def locate_peers(inventory: Inventory, block: str, members: Sequence[Member]) -> Group:
    """Add the members of a group or Galera cluster; assume three if only one is known."""
    if len(members) < 2:
        padded = inventory.pad(members, "db", 3)
        return inventory.add(Group(block, padded, STORE, origin=ASSUMED))

    first_origins = [inventory.hosts[member.host].partition("; ")[0] for member in members]
    origin = "; ".join(dict.fromkeys(first_origins))
    return inventory.add(Group(block, members, STORE, origin=origin))


def is_complete(inventory: Inventory, group: Group, listed: Sequence[str]) -> bool:
    """Return whether all members are known, because they are declared or appear in ``listed``."""
    has_list = bool(listed) and not any(map(is_placeholder, listed))
    is_declared = all(inventory.instances.keys() & inventory.aliases(host) for host in group.hosts)
    return group.known_hosts == group.hosts and (has_list or is_declared)


def _servers_with_files(inventory: Inventory) -> Iterator[Server]:
    """Yield a server for each server-specific option file."""
    for config, server, aliases in servers_with_aliases(inventory.deployment):
        if config.instance or is_server_specific(server):
            host = server.last("report-host")
            is_replica = read_only_lines(server) or server.last("master-host")
            yield Server(
                aliases=aliases,
                lines=[host] if host else [],
                port=server.text("port"),
                first=False if is_replica else None,
                settings=server,
            )


def read_only_lines(server: Directive) -> list[Directive]:
    """Return the lines that make a server start read-only."""
    lines = (server.last(name) for name in READ_ONLY)
    return [line for line in lines if line and is_on(line)]


def net_timeout_line(server: Directive) -> Directive | None:
    """Return ``replica_net_timeout``, under its new or its old name."""
    return server.last("replica-net-timeout") or server.last("slave-net-timeout")


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    for server in mysql_servers(deployment):
        if server.inside:
            yield timeout_edit(net_timeout_line(server), server.inside[0], name, value)


REPLICATION_FILES: Final = ConfiguredProgram(
    "MySQL's replication",
    block="mysql",
    locate=_locate,
    add=_add,
    tuned=("slave-net-timeout",),
    edit_option=_iter_edits,
)
