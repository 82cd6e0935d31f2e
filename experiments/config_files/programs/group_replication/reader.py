"""Read a Group Replication cluster from the ``my.cnf`` of its members."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import Edit
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Roster, Server
from sengu.experiments.config_files.base.values import is_disabled
from sengu.experiments.config_files.programs.mysql.comparison import list_settings
from sengu.experiments.config_files.programs.mysql.drafting import (
    is_complete,
    locate_peers,
    release_origin,
)
from sengu.experiments.config_files.programs.mysql.reader import (
    MYSQL_FILES,
    READ_ONLY,
    STORE,
    group_members,
    group_servers,
    implies_group,
    is_on,
    routed_groups,
    servers_with_aliases,
    timeout_edit,
)
from sengu.experiments.config_files.programs.mysql.topology import topology_lines
from sengu.models.base.spec.sourced import ASSUMED, Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder
    from sengu.experiments.config_files.assembly.inventory import Inventory

SERVER: Final = Options("group_replication.GroupReplicationSpec")

SEEDS: Final = "group-replication-group-seeds"
_WEIGHT: Final = "group-replication-member-weight"
_PORT: Final = 33061
_OLD_DEFAULTS: Final = {
    "group-replication-member-expel-timeout": "0s",
    "group-replication-autorejoin-tries": 0,
}
"""The defaults that MySQL 8.0.21 changed (WL#13773 and WL#13706)."""


def _locate(inventory: Inventory) -> None:
    """Add the members found in option files, then in seed lists, then in proxy backends."""
    deployment = inventory.deployment
    servers = group_servers(deployment)
    routed = routed_groups(deployment)
    if not servers and not implies_group(deployment):
        return

    roster = Roster(inventory, _servers_with_files(inventory))
    seeds = [line for server in servers if (line := server.last(SEEDS))]
    for line in seeds:
        roster.add(Server(host_aliases([word]), [line]) for word in _seed_addresses(line))
    for listed in inventory.before(STORE):
        roster.add(listed)
    if not seeds:
        _drop_spares(roster)

    group = locate_peers(inventory, "group-replication", list(roster.members("db")))
    if len(group.known_hosts) < 2 and routed:
        doubt = "routes to a group with unknown members; add the output of `cluster.status()`"
        inventory.doubts.append(f"{inventory.place(routed[0])}: {doubt}")

    added = {line.words[2] for line in topology_lines(deployment, "server", "added")}
    is_partial = topology_lines(deployment, "unnamed") or len(added) == len(group.hosts)
    if is_partial and not (roster.is_closed or seeds or len(servers) > 1):
        inventory.uncertain.append("the number of servers (the script does not name all members)")

    addresses: list[str] = []
    for line in seeds:
        addresses += host_aliases(_seed_addresses(line)).addresses
    if servers and is_complete(inventory, group, addresses):
        line = seeds[0] if seeds else servers[0]
        inventory.add(replace(group, line=line, voters=group.hosts, title="Group Replication"))


def _drop_spares(roster: Roster) -> None:
    """If a MySQL Shell script lists all members, drop the servers that it does not add."""
    inventory = roster.inventory
    deployment = inventory.deployment
    seeds = topology_lines(deployment, "server", "seed")
    lines = (*seeds, *topology_lines(deployment, "server", "added"))
    named = {line.words[2] for line in lines}

    hosts = [inventory.machine(server.aliases) for server in roster.servers]
    spare = [host for host in hosts if named.isdisjoint(inventory.aliases(host))]
    joining = len(hosts) - len(spare)

    names_all = seeds and not topology_lines(deployment, "unnamed")
    forms_group = joining > 2 and joining == len(named)
    if names_all and forms_group and spare:
        inventory.guesses.append(f"that {', '.join(spare)} never join (no script adds them)")
        pairs = zip(roster.servers, hosts, strict=True)
        roster.servers = [server for server, host in pairs if host not in spare]


def _add(draft: Draft) -> None:
    """Add the group, with the options of its members."""
    members = draft.groups.get(("group-replication", STORE))
    if not members:
        return

    servers = group_servers(draft.deployment)
    group: dict[str, Any] = {"members": members.listed, **_choose_version(draft)}
    if has_old_defaults(draft.deployment):
        origin = f"the default before 8.0.21 ({release_origin(draft)})"
        group |= {key: Sourced(value, origin) for key, value in _OLD_DEFAULTS.items()}

    settings = list_settings(draft, members, servers, lambda server: server.inside)
    group |= draft.merge_options(
        SERVER, settings, exempt=READ_ONLY, defaults=lambda: _list_defaults(draft, group["version"])
    )
    _report_unsimulated_modes(draft, servers)

    weights = _member_weights(draft, members)
    if weights:
        group["member-weights"] = weights
    group |= draft.supervision_options("mysqld")

    draft.blocks["group-replication"] = {STORE: group}
    draft.stores[STORE] = {"resolver": "hosts"}


def _report_unsimulated_modes(draft: Draft, servers: Sequence[Directive]) -> None:
    """Report several primaries or several groups; one of each is simulated."""
    for server in servers:
        single_primary = server.last("group-replication-single-primary-mode")
        if single_primary and is_disabled(single_primary):
            place = draft.origin(single_primary)
            draft.uncertain.append(
                f"how multi-primary mode fails (simulated with a single primary, {place})"
            )
            break

    names = {server.text("group-replication-group-name") for server in servers} - {""}
    if len(names) > 1 or topology_lines(draft.deployment, "creates", "clusterset"):
        draft.uncertain.append("that all servers are in one group (pass each group separately)")


def _member_weights(draft: Draft, group: Group) -> dict[str, Sourced]:
    weights = {}
    for member in group.members:
        line = member.settings.last(_WEIGHT) if member.settings else None
        if line and line.value.isdecimal():
            weights[member.host] = Sourced(int(line.value), draft.origin(line))
    return weights


def _list_defaults(draft: Draft, version: Sourced) -> dict[str, object]:
    consistency = "EVENTUAL" if version.value == "8.0" else "BEFORE_ON_PRIMARY_FAILOVER"
    defaults: dict[str, object] = {
        "group-replication-exit-state-action": SERVER.default_spec(version).exit_state_action,
        "group-replication-consistency": consistency,
    }
    if has_old_defaults(draft.deployment):
        defaults.update(dict.fromkeys(_OLD_DEFAULTS, 0))
    return defaults


def has_old_defaults(deployment: Deployment) -> bool:
    """Return whether MySQL is known to be older than 8.0.21, which enabled auto-rejoin."""
    return bool(deployment.older("mysql", "8.0.21"))


def _seed_addresses(seeds: Directive) -> Iterator[str]:
    for word in seeds.words[1:]:
        for address in word.split(","):
            if address.strip():
                yield address.strip()


def _choose_version(draft: Draft) -> dict[str, Sourced]:
    """Return the nearest simulated version: 8.0 for anything older than 8.4, else 8.4."""
    nearest = "8.0" if draft.deployment.older("mysql", "8.4") else "8.4"
    if draft.deployment.older("mysql", "8"):
        draft.guesses.append("that Group Replication 5.7 behaves like 8.0")
    return {"version": Sourced(nearest, release_origin(draft) or ASSUMED)}


def _servers_with_files(inventory: Inventory) -> Iterator[Server]:
    """Yield each configured server; the one that bootstraps the group is the initial primary."""
    grouped = group_servers(inventory.deployment)
    for _, server, aliases in servers_with_aliases(inventory.deployment):
        if server not in grouped:
            continue

        address = server.last("report-host") or server.last("group-replication-local-address")
        bootstrap = server.last("group-replication-bootstrap-group")
        first = True if bootstrap is not None and is_on(bootstrap) else None
        yield Server(aliases, lines=[address] if address else [], first=first, settings=server)


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield edits that set an option on each member, adding the line if it is missing."""
    for server in group_members(deployment):
        group_options = (line for line in server.inside if "group" in line.words[0])
        anchor = next(group_options, server.inside[0])
        yield timeout_edit(server.last(path[-1]), anchor, name, value)


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all members share."""
    if store not in writer.design.group_replication:
        return

    spec = writer.design.group_replication[store]
    path = ("group-replication", store)
    seeds = ",".join(f"{host}:{_PORT}" for host in spec.members)
    lines = [writer.line([*path, "members"], SEEDS, seeds), *writer.options(spec, path, SERVER)]

    yield writer.config(MYSQL_FILES, path, [writer.line(path, "mysqld", inside=lines)])
    yield writer.unit("mysqld", spec, path)


GROUP_FILES: Final = ConfiguredProgram(
    name="Group Replication",
    versions=("mysql",),
    block="group-replication",
    locate=_locate,
    add=_add,
    tuned=("group-replication-member-expel-timeout",),
    edit_option=_iter_edits,
    written=_to_configs,
)
