"""Read ProxySQL from ``proxysql.cnf`` (libconfig, parsed as HCL) and from admin SQL."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final

from sengu.models.base.files.addresses import Address
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.edits import (
    Edit,
    LineEdit,
    insert_line_before,
    manual_edit,
    replace_value,
)
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.hcl import read_hcl
from sengu.models.base.files.groups import Group
from sengu.models.base.files.hosts import HostAliases, host_aliases, is_local
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.servers import Server
from sengu.models.base.files.shell.files import lines_at
from sengu.models.base.files.sourced import ASSUMED, Sourced, as_name
from sengu.models.mysql.config.reader import STORE
from sengu.models.mysql.config.sql import client_input
from sengu.models.proxysql.config.admin_sql import TABLES, read_statements
from sengu.models.proxysql.system import INTERVALS

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.draft import Draft
    from sengu.models.assembly.configs.inventory import Inventory

PROXY: Final = Options("proxysql.ProxySqlSpec", separator="_")

HOSTGROUPS: Final = {
    "galera": "mysql_galera_hostgroups",
    "group-replication": "mysql_group_replication_hostgroups",
    "mysql": "mysql_replication_hostgroups",
}
"""For each kind of store, the table that makes ProxySQL follow its writer."""

_TO_HCL: Final = {"(": "[", ")": "]", ";": ","}
_TOKEN: Final = re.compile(r'"(?:[^"\\]|\\.)*"|\#[^\n]*|//[^\n]*|/\*.*?\*/|[();]', re.DOTALL)
"""Strings and comments, which are left unchanged, and libconfig's list punctuation."""


def _read(text: str, name: str) -> Directive:
    return read_hcl(_TOKEN.sub(lambda match: _TO_HCL.get(match[0], match[0]), text), name)


def _read_sql(text: str, name: str) -> Directive:
    mark = Mark(name, 1, 1)
    return Directive((), mark, (*read_statements(lines_at(text, mark, numbered=True)),))


def find_configs(deployment: Deployment) -> list[Config]:
    """Return ProxySQL's configuration files, followed by the SQL scripts that modify them."""
    return [*deployment.of(PROXYSQL_FILES), *deployment.of(ADMIN_SQL)]


def _hostgroups(config: Config) -> Directive | None:
    """Return the first row of monitored hostgroups."""
    rows = (line for name in HOSTGROUPS.values() for line in config.root.each(name))
    return next((row for row in rows if row.inside), None)


def _writers(config: Config) -> list[Directive]:
    """Return the servers that can become writers.

    The current writers come first. Within a hostgroup, the order is by descending weight.
    """
    groups = _hostgroups(config)
    kinds = ("writer", "backup_writer", "reader")
    numbers = [groups.text(f"{kind}_hostgroup") for kind in kinds] if groups else []
    ranked = {
        (numbers.index(group) if group in numbers else 0, -_weight(row), index): row
        for index, row in enumerate(config.root.each("mysql_servers"))
        if (group := row.text("hostgroup") or row.text("hostgroup_id")) in ("", *numbers)
        or not numbers
    }
    return [row for _, row in sorted(ranked.items()) if row.inside]


def _weight(server: Directive) -> int:
    return int(weight) if (weight := server.text("weight")).isdecimal() else 1


def _aliases(server: Directive) -> HostAliases:
    return host_aliases([server.text("address") or server.text("hostname")])


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    if store == "mysql":
        for config in find_configs(deployment):
            yield [Server(_aliases(row), [row], row.text("port")) for row in _writers(config)]


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    """Yield the ports in ``interfaces``; the default is 6033, as in ProxySQL's sample file."""
    for config in deployment.of(PROXYSQL_FILES):
        interfaces = config.root.text("mysql_variables", "interfaces") or ":6033"
        yield from (Address("", port) for port in re.findall(r":(\d+)", interfaces))


def _locate(inventory: Inventory) -> None:
    """Add ProxySQL's hosts, from declarations, file paths, or else its cluster members."""
    configs = find_configs(inventory.deployment)
    if not configs or not inventory.groups_of(*HOSTGROUPS):
        return
    rows = (row for config in configs for row in config.root.each("proxysql_servers"))
    peers = [row for row in rows if _aliases(row).addresses]
    if not peers or any(config.instance and config.hosts for config in configs):
        texts = (config.root.text("mysql_variables", "interfaces") for config in configs)
        interfaces = (interface for text in texts for interface in text.split(";"))
        is_loopback = all(is_local(each) or each.startswith("/") for each in interfaces)
        inventory.locate_copies(PROXYSQL_FILES, STORE, binds_loopback=is_loopback)
    else:
        hosts = (_aliases(row).addresses[0] for row in peers)
        inventory.add(Group("proxysql", inventory.members(hosts, inventory.origin(*peers)), STORE))


def _add(draft: Draft) -> None:
    """Add ProxySQL in front of the store whose writer it follows."""
    if not (configs := find_configs(draft.deployment)):
        return
    block, label = next(filter(draft.blocks.get, HOSTGROUPS), ""), draft.label(configs[0].name)
    if not block:
        draft.doubts.append(f"{label}: no file configures the MySQL servers behind this ProxySQL")
        return
    if block == "mysql" and "read-only" not in draft.blocks[block][STORE]:
        if "mysqlfailover" in draft.blocks:
            reason = "ProxySQL is left out: it would write to all servers, as none has read_only"
            draft.doubts.append(f"{label}: {reason}")
            return
        draft.blocks[block][STORE]["read-only"] = Sourced("replicas", ASSUMED)
        guess = "that the replicas are read-only, which ProxySQL relies on"
        draft.ledger.assume_fixed("replica-is-a-writer", or_guess=guess)
    scripts = draft.deployment.of(ADMIN_SQL)
    files = draft.deployment.of(PROXYSQL_FILES) or scripts
    static = [file for file in files if _writers(file) and not _hostgroups(file)]
    if not any(map(_hostgroups, scripts if static else configs)):
        subject = f"{draft.label(static[0].name)} has no" if static else "no file has"
        has_operator = bool(static) and draft.is_generated(_writers(static[0])[0])
        guesses = draft.guesses if has_operator else draft.decisive
        guesses.append(f"that ProxySQL follows the writer ({subject} {HOSTGROUPS[block]})")
    options: dict[str, Any] = {"hosts": draft.groups["proxysql", STORE].listed}
    proxies = [draft.server_settings(file, _option_lines([file, *scripts])) for file in files]
    options |= draft.merge_options(PROXY, proxies)
    for config in configs:
        options |= _weights(draft, config)
    draft.blocks["proxysql"] = {STORE: {**options, **draft.restart_option("proxysql")}}
    draft.stores[STORE] = {"resolver": "proxysql"}


def _option_lines(configs: Sequence[Config]) -> Iterator[Directive]:
    for config in configs:
        for section in filter(None, (*config.root.each("mysql_variables"), _hostgroups(config))):
            yield from section.inside


def _weights(draft: Draft, config: Config) -> dict[str, Any]:
    """Return the explicit weights of Galera nodes."""
    weights = {}
    for server in _writers(config):
        line, host = server.last("weight"), as_name(draft.machine(_aliases(server)))
        if line is not None and host in draft.servers_of(STORE):
            weights[host] = Sourced(_weight(server), draft.origin(line))
    return {"weights": weights} if weights and "galera" in draft.blocks else {}


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield an edit of a variable in ``mysql_variables``, or a new line in that section."""
    wanted = f"{name}={value}"
    for config in deployment.of(PROXYSQL_FILES):
        variables = config.root.inside_of("mysql_variables")
        if line := next((variable for variable in variables if variable.words[0] == name), None):
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif variables:
            yield Edit(variables[-1].mark, _make_insertion(wanted), wanted)
        else:
            yield Edit(config.root.mark, manual_edit, f"{wanted}, in mysql_variables")


def _make_insertion(wanted: str) -> LineEdit:
    return lambda line: None if "{" in line else insert_line_before(wanted)(line)


PROXYSQL_FILES: Final = ConfiguredProgram(
    "ProxySQL",
    _read,
    re.compile(
        r"^[ \t]*(admin_variables|mysql_(?:variables|servers|users|\w+_hostgroups))\b",
        re.MULTILINE,
    ),
    images="proxysql",
    manages="mysql",
    started_as=("proxysql",),
    lists=lambda root: map(_aliases, root.each("mysql_servers")),
    block="proxysql",
    locate=_locate,
    add=_add,
    before=_server_lists,
    listens=_listen_addresses,
    tuned=tuple(INTERVALS.values()),
    edit_option=_iter_edits,
    known_options=KnownOptions("proxysql/config"),
)

ADMIN_SQL: Final = ConfiguredProgram(
    "SQL for ProxySQL",
    _read_sql,
    re.compile(
        rf"^[ \t]*(?:INSERT|REPLACE)\s+INTO\s+(?:main\.)?({TABLES})\b", re.IGNORECASE | re.MULTILINE
    ),
    in_script=lambda command: read_statements(client_input(command)),
    known_options=PROXYSQL_FILES.known_options,
)
