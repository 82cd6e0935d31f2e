"""``my.cnf``: its detection, and the options that each server ends up with.

Sources: MySQL's manual, "Using Option Files" (``[mysqld]``, ``[mysqld-8.0]``, ``[server]``) and
"mysqld_multi" (``[mysqld2]``); MariaDB's, "Configuring MariaDB with Option Files" (``[mariadb]``,
``[mariadbd]``).
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.models.base.files.addresses import Address
from sengu.models.base.files.directives import Directive
from sengu.models.base.files.edits import Edit, by_hand, line_after
from sengu.models.base.files.formats.persisted import read_persisted
from sengu.models.base.files.formats.sections import read_ini
from sengu.models.base.files.hosts import HostAliases, calls
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.options import Options
from sengu.models.base.files.placeholders import is_filled_in
from sengu.models.base.files.programs import ConfiguredProgram, VersionMarkers
from sengu.models.base.files.values import duration, on
from sengu.models.mysql.images import in_container
from sengu.models.mysql.listed import lines_of
from sengu.models.mysql.sql import ALL

if TYPE_CHECKING:
    from sengu.models.assembly.configs.config import Config
    from sengu.models.assembly.configs.deployment import Deployment
    from sengu.models.assembly.configs.from_design import FilesOfDesign

STORE: Final = "mysql"
"""What a draft calls its servers, of whichever kind."""

SERVER: Final = Options(
    "mysql.MySqlSpec",
    also={"slave": "replica", "master": "source"},
    but=("master", "rpl_user"),
    rpl_semi_sync_master_timeout=lambda line: (
        "infinite" if re.fullmatch(r"\d{13,}", line.value) else duration(line.value, "ms")
    ),
)
"""Names of MySQL 5.6 to 8."""

_SERVER: Final = re.compile(r"(?:mysqld|mariadbd?|server|galera)(?:-[\d.]+)?|mysqld(?P<number>\d+)")

_OF_MEMBERS: Final = re.compile(r"group-replication-(?:group-(?:name|seeds)|local-address)")

_PER_SERVER: Final = (
    *("server-id", "report-host", "read-only", "super-read-only"),
    *("group-replication-local-address", "group-replication-bootstrap-group"),
)
"""Options that a script sets on one server; they are ignored if its host is unknown."""


def mysql_servers(deployment: Deployment) -> Iterator[Directive]:
    """The servers of all option files."""
    return (server for config in server_files(deployment) for server in servers_of(config.root))


def own_servers(deployment: Deployment) -> Iterator[tuple[Config, Directive, HostAliases]]:
    """Yield each server with its file, and the names of its machine."""
    for config in server_files(deployment):
        for server, aliases in zip(servers_of(config.root), calls(config), strict=True):
            # The wsrep_node_name in a copied file may be that of another declared host.
            yield config, server, aliases._replace(names=config.hosts or aliases.names)


def server_files(deployment: Deployment) -> list[Config]:
    """The option files, each with the ``mysqld-auto.cnf`` that lies nearest to it, read last."""
    settings, files = lines_of(deployment, "set"), deployment.of(MYSQL_FILES)
    hosts = {ALL, *(host for config in files for host in config.hosts)} if settings else set()
    found = [_completed(config, settings, hosts) for config in files]
    persisted = [config for config in found if _is_persisted(config.name)]
    whole = [config for config in found if not _is_persisted(config.name)]
    if len(whole) < len(persisted):
        return found
    for auto in persisted:
        folders = PurePath(auto.name).parents
        near = [len({*folders} & {*PurePath(other.name).parents}) for other in whole]
        if near.count(max(near)) > 1:
            return found
        place = near.index(max(near))
        whole[place] = _extended(whole[place], *auto.root.inside)
    return whole


def _completed(config: Config, settings: Sequence[Directive], hosts: set[str]) -> Config:
    """Add what scripts set on a server; a declared instance is a server without any option."""
    options = tuple(
        option
        for line in settings
        for option in line.inside
        if line.value in (ALL, *config.hosts)
        or not (line.value in hosts or option.words[0] in _PER_SERVER)
    )
    if not (options if servers_of(config.root) else config.instance):
        return config
    return _extended(config, Directive(("mysqld",), config.root.mark, options))


def _extended(config: Config, *sections: Directive) -> Config:
    return replace(config, root=replace(config.root, inside=(*config.root.inside, *sections)))


def _is_persisted(file: str) -> bool:
    return "mysqld-auto" in PurePath(file).name


def time_out_edit(line: Directive | None, above: Directive, name: str, written: str) -> Edit:
    """Another value in the line of a time-out, or a new line below another one.

    A placeholder is left to an operator, and so is ``mysqld-auto.cnf``, which only MySQL may write.
    """
    wanted, mark = f"{name} = {written}", (line or above).mark
    if _is_persisted(mark.source):
        return Edit(mark, by_hand, f"SET PERSIST {wanted}")

    def change(text: str) -> str | None:
        changed, count = re.subn(r"""(?<=timeout)(\s*=\s*["']?)\d+""", rf"\g<1>{written}", text)
        return changed if count else None

    return Edit(mark, change if line else line_after(wanted), wanted)


def servers_of(root: Directive) -> list[Directive]:
    """The server of an option file, with all sections that it reads as one; none for a client.

    Where ``mysqld_multi`` starts several, each has a section of its own beside those for all.
    """
    sections = [
        (line, found["number"] if found else None)
        for line in root.inside
        if (found := _SERVER.fullmatch(line.words[0])) or _is_of_galera(line)
    ]
    numbers = dict.fromkeys(number for _, number in sections if number)
    return [
        _as_one([line for line, own in sections if own in (None, number)])
        for number in numbers or ([None] if sections else [])
    ]


def _is_of_galera(section: Directive) -> bool:
    """Whether a section says which cluster this is, whatever people have called it."""
    return any(line.words[0].startswith("wsrep-cluster") for line in section.inside)


def _as_one(sections: list[Directive]) -> Directive:
    inside = tuple(option for section in sections for option in section.inside)
    name = min(section.words[0] for section in sections)
    return Directive((name,), sections[0].mark, inside)


def is_galera(server: Directive) -> bool:
    """Whether the server is one of a Galera cluster: ``wsrep_on`` may switch all of it off."""
    off = server.last("wsrep-on")
    if off is not None and is_filled_in(off) and not is_on(off):
        return False
    return off is not None or _is_of_galera(server)


def is_mariadb(deployment: Deployment, server: Directive) -> bool:
    """Whether the user, an image or the name of a section says that it is MariaDB."""
    return deployment.release("mariadb") is not None or server.words[0].startswith("mariadb")


def _read(text: str, name: str) -> Directive:
    """An option file, or ``mysqld-auto.cnf``: what ``SET PERSIST`` has set."""
    return read_persisted(text, name) if text.lstrip().startswith("{") else read_ini(text, name)


def group_servers(deployment: Deployment) -> list[Directive]:
    """The members of a group: by their options, or else all servers if one is implied."""
    members = group_members(deployment)
    return (
        [*mysql_servers(deployment)] if len(members) < 2 and implies_group(deployment) else members
    )


def implies_group(deployment: Deployment) -> bool:
    """Whether a script creates a group, or a Router leads to one."""
    return bool(routed_groups(deployment) or lines_of(deployment, "creates", "cluster"))


def routed_groups(deployment: Deployment) -> list[Directive]:
    """The ``[metadata_cache]`` sections of MySQL Router, unless they are for a ReplicaSet."""
    files = [config.root for config in deployment.configs if config.program.block == "mysql-router"]
    caches = [own for root in files for own in root.inside if "metadata_cache" in own.words[0]]
    is_set = caches and lines_of(deployment, "creates", "replicaset")
    return [cache for cache in caches if cache.text("cluster-type") in ("", "gr") and not is_set]


def is_managed(deployment: Deployment) -> bool:
    """Whether mysqlfailover or Orchestrator is there; one without settings needs a MySQL."""
    managers = [
        c for c in deployment.configs if c.program.block in ("mysqlfailover", "orchestrator")
    ]
    return any(config.root.inside or deployment.of(MYSQL_FILES) for config in managers)


def group_members(deployment: Deployment) -> list[Directive]:
    """The servers whose options say that they are in a group (Group Replication).

    Beside a failover manager or ``CHANGE MASTER``, a server is in a group only if it names one.
    If a script sets a source and none starts the group, it must also start at boot.
    """
    has_source = bool(lines_of(deployment, "creates", "replica"))
    is_started = bool(lines_of(deployment, "creates", "cluster"))
    is_dormant = not is_started and (has_source or is_managed(deployment))

    def joins(line: Directive) -> bool:
        name = line.words[0]
        loads = name.startswith("plugin-load") and "group_replication" in line.value
        mentions = loads or name.startswith("group-replication")
        return bool(_OF_MEMBERS.match(name)) if is_dormant else mentions

    members = [server for server in mysql_servers(deployment) if any(map(joins, server.inside))]
    boots = (server.last("group-replication-start-on-boot") for server in members)
    never_starts = all(line and not is_on(line) for line in boots)
    return [] if has_source and never_starts and not is_started else members


def _listens(deployment: Deployment) -> Iterator[Address]:
    for server in mysql_servers(deployment):
        host = server.text("report-host") or server.text("wsrep-node-address")
        yield Address(host, server.text("port") or "3306")


def is_on(found: Directive) -> bool:
    """Whether a line switches its option on, if only by naming it."""
    return len(found.words) == 1 or on(found)


OTHER_WORD: Final = {"master": "source", "source": "master", "slave": "replica", "replica": "slave"}


def lacks_plugin(server: Directive, side: str) -> bool:
    """Whether it loads only the semi-sync plugin that has the other word for a side.

    Since 8.0.26 each side has two plugins, and each of them knows only its own names.
    """
    loaded = " ".join(line.value for line in server.inside if "plugin-load" in line.words[0])
    return f"semisync_{OTHER_WORD[side]}." in loaded and f"semisync_{side}." not in loaded


class NeededOption(NamedTuple):
    """A server option that mysqlfailover needs, with its default in MySQL 5.7."""

    name: str
    value: str
    default: str

    @property
    def option(self) -> str:
        """Its name as the manual has it."""
        return self.name.replace("-", "_")

    def is_set(self, found: Directive | None) -> bool:
        """Whether a line sets it so; one with a placeholder may."""
        if found is None or not is_filled_in(found):
            return found is not None
        if self.value == "ON":
            return is_on(found)
        return self.default == "OFF" or found.value.upper() == self.value


WITH_GTIDS: Final = (
    NeededOption("gtid-mode", "ON", "OFF"),
    NeededOption("enforce-gtid-consistency", "ON", "OFF"),
    NeededOption("log-bin", "binlog", "OFF"),
    NeededOption("log-slave-updates", "ON", "OFF"),
    NeededOption("master-info-repository", "TABLE", "FILE"),
)
"""MySQL does not start with the first and without the next two (its manual, "Setting Up Replication
Using GTIDs"); the last is a wish of mysqlfailover."""


def _written(of: FilesOfDesign, store: str) -> Iterator[Config]:
    """The file that all servers have."""
    if store not in of.design.mysql:
        return
    spec, path = of.design.mysql[store], ("mysql", store)
    options = of.options(spec, path, SERVER)
    # A design takes for granted what servers need beside GTIDs.
    options += [of.line(path, option.name, option.value) for option in WITH_GTIDS[1:]]
    yield of.config(MYSQL_FILES, path, [of.line(path, "mysqld", inside=options)])


MYSQL_FILES: Final = ConfiguredProgram(
    "MySQL",
    _read,
    re.compile(
        r"(^[ \t]*\[(?:mysql(?!nd|i\b)|client|mariadb|galera)[\w.-]*\]"
        r"|^[ \t]*!include\w*|wsrep[-_]cluster[-_]address\b"
        r'|"mysql_(?:server|(?:static|dynamic)(?:_parse_early)?_variables)"(?=\s*:))',
        re.M,
    ),
    ("!include", "!includedir"),
    in_parts=True,
    images=r"^(?!.*(?:router|orch|proxy|toolkit|mongo|postgres|workbench|operator$))"
    r"(?:mysql|maria|galera|percona|pxc|community-server)",
    in_container=in_container,
    started_as=("mysqld", "mysqld_safe", "mariadbd", "mariadbd-safe"),
    log=r"\[MY-\d+\]|mysqld|\[Note\]",
    known_options=KnownOptions("mysql"),
    # MySQL's manual, "Configuring Semisynchronous Replication", "Replica Server Options and
    # Variables"
    new_words=VersionMarkers("mysql", "8.0.26", re.compile(r"(.+-)?(source|replicas?)(-.+)?")),
    versions=("mysql", "mariadb"),
    machines=servers_of,
    addresses=(
        *(("report-host",), ("group-replication-local-address",), ("wsrep-node-address",)),
        ("bind-address",),
    ),
    names=(("wsrep-node-name",),),
    store="mysql",
    listens=_listens,
    written=_written,
)
