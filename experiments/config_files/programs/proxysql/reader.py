"""Read ProxySQL from ``proxysql.cnf`` (libconfig, parsed as HCL) and from admin SQL."""

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, Final

from sengu.experiments.config_files.base.addresses import Address
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import (
    Edit,
    LineEdit,
    insert_line_before,
    manual_edit,
    replace_value,
)
from sengu.experiments.config_files.base.formats.hcl import read_hcl
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.hosts import HostAliases, host_aliases, is_local
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.base.shell.files import lines_at
from sengu.experiments.config_files.programs.mysql.reader import STORE
from sengu.experiments.config_files.programs.mysql.sql import client_input
from sengu.experiments.config_files.programs.proxysql.admin_sql import TABLES, read_statements
from sengu.experiments.spec.errors import Mark
from sengu.models.base.spec.sourced import ASSUMED, Sourced, as_name
from sengu.models.proxysql.system import INTERVALS

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.draft import Draft
    from sengu.experiments.config_files.assembly.inventory import Inventory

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
    hcl = _TOKEN.sub(lambda match: _TO_HCL.get(match[0], match[0]), text)
    return read_hcl(hcl, name)


def _read_sql(text: str, name: str) -> Directive:
    mark = Mark(name, 1, 1)
    lines = lines_at(text, mark, numbered=True)
    return Directive((), mark, inside=tuple(read_statements(lines)))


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

    def rank(row: Directive) -> tuple[int, int]:
        number = _hostgroup_number(row)
        place = numbers.index(number) if number in numbers else 0
        return place, -_weight(row)

    rows = [row for row in config.root.each("mysql_servers") if row.inside]
    if numbers:
        rows = [row for row in rows if _hostgroup_number(row) in ("", *numbers)]
    return sorted(rows, key=rank)


def _hostgroup_number(server: Directive) -> str:
    return server.text("hostgroup") or server.text("hostgroup_id")


def _weight(server: Directive) -> int:
    weight = server.text("weight")
    return int(weight) if weight.isdecimal() else 1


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
        for port in re.findall(r":(\d+)", interfaces):
            yield Address("", port)


def _locate(inventory: Inventory) -> None:
    """Add ProxySQL's hosts, from declarations, file paths, or else its cluster members."""
    configs = find_configs(inventory.deployment)
    if not configs or not inventory.groups_of(*HOSTGROUPS):
        return

    rows = (row for config in configs for row in config.root.each("proxysql_servers"))
    peers = [row for row in rows if _aliases(row).addresses]
    is_declared = any(config.instance and config.hosts for config in configs)
    if is_declared or not peers:
        is_loopback = all(_listens_locally(config) for config in configs)
        inventory.locate_copies(PROXYSQL_FILES, STORE, binds_loopback=is_loopback)
        return

    hosts = (_aliases(row).addresses[0] for row in peers)
    members = inventory.members(hosts, inventory.origin(*peers))
    inventory.add(Group("proxysql", members, STORE))


def _listens_locally(config: Config) -> bool:
    """Return whether each interface is a loopback address or a Unix socket."""
    interfaces = config.root.text("mysql_variables", "interfaces").split(";")
    return all(is_local(interface) or interface.startswith("/") for interface in interfaces)


def _add(draft: Draft) -> None:
    """Add ProxySQL in front of the store whose writer it follows."""
    configs = find_configs(draft.deployment)
    if not configs:
        return

    block = next((kind for kind in HOSTGROUPS if draft.blocks.get(kind)), "")
    label = draft.label(configs[0].name)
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
    # If a file lists servers without hostgroups, only a script can still add those.
    deciding = scripts if static else configs
    if not any(_hostgroups(config) for config in deciding):
        _report_missing_hostgroups(draft, static, HOSTGROUPS[block])

    options: dict[str, Any] = {"hosts": draft.groups["proxysql", STORE].listed}
    proxies = [draft.server_settings(file, _option_lines([file, *scripts])) for file in files]
    options |= draft.merge_options(PROXY, proxies)
    for config in configs:
        options |= _weights(draft, config)

    draft.blocks["proxysql"] = {STORE: {**options, **draft.supervision_options("proxysql")}}
    draft.stores[STORE] = {"resolver": "proxysql"}


def _report_missing_hostgroups(draft: Draft, static: Sequence[Config], table: str) -> None:
    """Report the guess that ProxySQL follows the writer; ``static`` files list only servers."""
    subject = "no file has"
    is_generated = False
    if static:
        file = static[0]
        subject = f"{draft.label(file.name)} has no"
        is_generated = draft.is_generated(_writers(file)[0])

    guess = f"that ProxySQL follows the writer ({subject} {table})"
    if is_generated:
        draft.guesses.append(guess)
    else:
        draft.decisive.append(guess)


def _option_lines(configs: Sequence[Config]) -> Iterator[Directive]:
    for config in configs:
        for section in config.root.each("mysql_variables"):
            yield from section.inside

        hostgroups = _hostgroups(config)
        if hostgroups:
            yield from hostgroups.inside


def _weights(draft: Draft, config: Config) -> dict[str, Any]:
    """Return the explicit weights of Galera nodes."""
    weights = {}
    for server in _writers(config):
        line = server.last("weight")
        host = as_name(draft.machine(_aliases(server)))
        if line is not None and host in draft.servers_of(STORE):
            weights[host] = Sourced(_weight(server), draft.origin(line))

    if weights and "galera" in draft.blocks:
        return {"weights": weights}
    return {}


def _iter_edits(
    deployment: Deployment, path: Sequence[str], name: str, value: str
) -> Iterator[Edit]:
    """Yield an edit of a variable in ``mysql_variables``, or a new line in that section."""
    wanted = f"{name}={value}"
    for config in deployment.of(PROXYSQL_FILES):
        variables = config.root.inside_of("mysql_variables")
        line = next((variable for variable in variables if variable.words[0] == name), None)
        if line:
            yield Edit(line.mark, replace_value(line.words, value), wanted)
        elif variables:
            yield Edit(variables[-1].mark, _make_insertion(wanted), wanted)
        else:
            yield Edit(config.root.mark, manual_edit, f"{wanted}, in mysql_variables")


def _make_insertion(wanted: str) -> LineEdit:
    insert = insert_line_before(wanted)

    def edit_line(line: str) -> str | None:
        opens_section = "{" in line
        return None if opens_section else insert(line)

    return edit_line


PROXYSQL_FILES: Final = ConfiguredProgram(
    name="ProxySQL",
    read=_read,
    signature=re.compile(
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
    known_options=KnownOptions("programs/proxysql"),
)

ADMIN_SQL: Final = ConfiguredProgram(
    name="SQL for ProxySQL",
    read=_read_sql,
    signature=re.compile(
        rf"^[ \t]*(?:INSERT|REPLACE)\s+INTO\s+(?:main\.)?({TABLES})\b", re.IGNORECASE | re.MULTILINE
    ),
    in_script=lambda command: read_statements(client_input(command)),
    known_options=PROXYSQL_FILES.known_options,
)
