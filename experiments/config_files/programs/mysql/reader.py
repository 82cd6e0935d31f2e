"""Read ``my.cnf``, and compute the effective options of each server.

Sources: MySQL's manual, "Using Option Files" (``[mysqld]``, ``[mysqld-8.0]``, ``[server]``) and
"mysqld_multi" (``[mysqld2]``); MariaDB's, "Configuring MariaDB with Option Files" (``[mariadb]``,
``[mariadbd]``).
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import PurePath
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.config_files.base.addresses import Address
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.edits import Edit, insert_line_after, manual_edit
from sengu.experiments.config_files.base.formats.persisted import read_persisted
from sengu.experiments.config_files.base.formats.sections import read_ini
from sengu.experiments.config_files.base.hosts import HostAliases, own_aliases
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.options import Options
from sengu.experiments.config_files.base.placeholders import is_filled_in
from sengu.experiments.config_files.base.programs import ConfiguredProgram, VersionMarkers
from sengu.experiments.config_files.base.values import is_enabled, to_duration
from sengu.experiments.config_files.programs.mysql.images import read_container
from sengu.experiments.config_files.programs.mysql.sql import ALL
from sengu.experiments.config_files.programs.mysql.topology import topology_lines

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.deployment import Deployment
    from sengu.experiments.config_files.assembly.from_design import DesignFileBuilder

STORE: Final = "mysql"
"""The name of the data store in a draft, for every kind of MySQL cluster."""

ENDLESS_TIMEOUT_MS: Final = 2**32 - 1
"""A semi-sync timeout that stands for "never": 49 days, the most that 32 bits hold."""


def _read_semi_sync_timeout(line: Directive) -> str | None:
    is_endless = line.value == str(ENDLESS_TIMEOUT_MS) or re.fullmatch(r"\d{13,}", line.value)
    return "infinite" if is_endless else to_duration(line.value, "ms")


SERVER: Final = Options(
    "mysql.MySqlSpec",
    synonyms={"slave": "replica", "master": "source"},
    exclude=("master", "rpl_user"),
    rpl_semi_sync_master_timeout=_read_semi_sync_timeout,
)
"""The option names of MySQL 5.6 to 8."""

_SERVER: Final = re.compile(r"(?:mysqld|mariadbd?|server|galera)(?:-[\d.]+)?|mysqld(?P<number>\d+)")

_MEMBERSHIP: Final = re.compile(r"group-replication-(?:group-(?:name|seeds)|local-address)")

_PER_SERVER: Final = (
    "server-id",
    "report-host",
    "read-only",
    "super-read-only",
    "group-replication-local-address",
    "group-replication-bootstrap-group",
)
"""Server-specific options. They are ignored if a script sets them on an unknown host."""

_IDENTIFYING: Final = ("server-id", "report-host", "log-bin", "relay-log", "read-only", "gtid-mode")
"""Options that mark the file of one server; a file without them applies to all servers."""

READ_ONLY: Final = ("read-only", "super-read-only")


def is_server_specific(server: Directive) -> bool:
    """Return whether these options belong to one server, rather than being shared by all."""
    return any(map(server.last, _IDENTIFYING))


def mysql_servers(deployment: Deployment) -> Iterator[Directive]:
    """Yield the effective options of each server."""
    return (server for config in server_files(deployment) for server in parse_servers(config.root))


def servers_with_aliases(deployment: Deployment) -> Iterator[tuple[Config, Directive, HostAliases]]:
    """Yield each server with its file and the aliases of its machine."""
    for config in server_files(deployment):
        for server, aliases in zip(parse_servers(config.root), own_aliases(config), strict=True):
            # The wsrep_node_name in a copied file may be that of another declared host.
            yield config, server, aliases._replace(names=config.hosts or aliases.names)


def server_files(deployment: Deployment) -> list[Config]:
    """Return the option files, with each ``mysqld-auto.cnf`` appended to the nearest one."""
    settings = topology_lines(deployment, "set")
    files = deployment.of(MYSQL_FILES)
    hosts = {ALL}
    if settings:
        hosts.update(host for config in files for host in config.hosts)
    configs = [_add_script_options(config, settings, hosts) for config in files]

    persisted = [config for config in configs if is_persisted(config.name)]
    option_files = [config for config in configs if not is_persisted(config.name)]
    if len(option_files) < len(persisted):
        return configs

    for auto in persisted:
        index = _find_nearest(auto, option_files)
        if index is None:
            return configs
        option_files[index] = _append_sections(option_files[index], *auto.root.inside)
    return option_files


def _find_nearest(config: Config, others: Sequence[Config]) -> int | None:
    """Return the index of the file that shares most directories with ``config``; None for a tie."""
    directories = set(PurePath(config.name).parents)
    shared = [len(directories.intersection(PurePath(other.name).parents)) for other in others]

    most = max(shared)
    return shared.index(most) if shared.count(most) == 1 else None


def _add_script_options(config: Config, settings: Sequence[Directive], hosts: set[str]) -> Config:
    """Add the options that scripts set.

    A declared instance counts as a server even if its file has no server section.
    """
    options: list[Directive] = []
    for line in settings:
        target = line.value
        if target == ALL or target in config.hosts:
            options.extend(line.inside)
        elif target not in hosts:
            options.extend(option for option in line.inside if option.words[0] not in _PER_SERVER)

    needs_section = options if parse_servers(config.root) else config.instance
    if not needs_section:
        return config
    return _append_sections(config, Directive(("mysqld",), config.root.mark, tuple(options)))


def _append_sections(config: Config, *sections: Directive) -> Config:
    root = replace(config.root, inside=(*config.root.inside, *sections))
    return replace(config, root=root)


def is_persisted(file: str) -> bool:
    """Return whether ``SET PERSIST`` wrote this file."""
    return "mysqld-auto" in PurePath(file).name


def timeout_edit(line: Directive | None, anchor: Directive, name: str, value: str) -> Edit:
    """Return an edit that changes a timeout, or adds it below the line ``anchor``.

    Placeholders are left to the user, and so is ``mysqld-auto.cnf``, which only MySQL may write.
    """
    wanted = f"{name} = {value}"
    mark = (line or anchor).mark
    if is_persisted(mark.source):
        return Edit(mark, manual_edit, f"SET PERSIST {wanted}")

    def edit_line(text: str) -> str | None:
        changed, count = re.subn(r"""(?<=timeout)(\s*=\s*["']?)\d+""", rf"\g<1>{value}", text)
        return changed if count else None

    return Edit(mark, edit_line if line else insert_line_after(wanted), wanted)


def parse_servers(root: Directive) -> list[Directive]:
    """Return the servers of an option file, each with its sections merged.

    A client's file has none. With ``mysqld_multi``, each server has a numbered section in addition
    to the shared ones.
    """
    sections: list[tuple[Directive, str | None]] = []
    for section in root.inside:
        match = _SERVER.fullmatch(section.words[0])
        if match:
            sections.append((section, match["number"]))
        elif _is_galera_section(section):
            sections.append((section, None))
    if not sections:
        return []

    numbers = dict.fromkeys(number for _, number in sections if number)
    if not numbers:
        return [_merge_sections([section for section, _ in sections])]

    servers = []
    for server_number in numbers:
        own = [section for section, number in sections if number in (None, server_number)]
        servers.append(_merge_sections(own))
    return servers


def _is_galera_section(section: Directive) -> bool:
    """Return whether a section names a Galera cluster, regardless of the section's name."""
    return any(line.words[0].startswith("wsrep-cluster") for line in section.inside)


def _merge_sections(sections: list[Directive]) -> Directive:
    inside = tuple(option for section in sections for option in section.inside)
    name = min(section.words[0] for section in sections)
    return Directive((name,), sections[0].mark, inside)


def is_galera(server: Directive) -> bool:
    """Return whether a server belongs to a Galera cluster, and ``wsrep_on`` is not off."""
    wsrep_on = server.last("wsrep-on")
    if wsrep_on is None:
        return _is_galera_section(server)
    return not is_filled_in(wsrep_on) or is_on(wsrep_on)


def is_mariadb(deployment: Deployment, server: Directive) -> bool:
    """Return whether ``--version``, an image or a section name identifies MariaDB."""
    return deployment.release("mariadb") is not None or server.words[0].startswith("mariadb")


def _read(text: str, name: str) -> Directive:
    """Parse an option file, or the ``mysqld-auto.cnf`` that ``SET PERSIST`` writes."""
    is_json = text.lstrip().startswith("{")
    return read_persisted(text, name) if is_json else read_ini(text, name)


def group_servers(deployment: Deployment) -> list[Directive]:
    """Return the configured group members, or all servers if other files imply a group."""
    members = group_members(deployment)
    if len(members) < 2 and implies_group(deployment):
        return list(mysql_servers(deployment))
    return members


def implies_group(deployment: Deployment) -> bool:
    """Return whether a script creates a group, or a Router routes to one."""
    return bool(routed_groups(deployment) or topology_lines(deployment, "creates", "cluster"))


def routed_groups(deployment: Deployment) -> list[Directive]:
    """Return the ``[metadata_cache]`` sections of MySQL Router, except for a ReplicaSet."""
    caches: list[Directive] = []
    for config in deployment.configs:
        if config.program.block == "mysql-router":
            sections = config.root.inside
            caches.extend(section for section in sections if "metadata_cache" in section.words[0])

    if caches and topology_lines(deployment, "creates", "replicaset"):
        return []
    return [cache for cache in caches if cache.text("cluster-type") in ("", "gr")]


def is_managed(deployment: Deployment) -> bool:
    """Return whether mysqlfailover or Orchestrator manages the servers.

    The program counts only if its own settings or a my.cnf were provided.
    """
    blocks = ("mysqlfailover", "orchestrator")
    managers = [config for config in deployment.configs if config.program.block in blocks]
    return any(config.root.inside or deployment.of(MYSQL_FILES) for config in managers)


def group_members(deployment: Deployment) -> list[Directive]:
    """Return the servers whose options put them in a Group Replication cluster.

    Unless a script starts the group, two conditions apply. If there is a failover manager or a
    ``CHANGE MASTER`` statement, a server counts only if it sets the group's name, seeds or local
    address. With ``CHANGE MASTER``, at least one server must also start the group at boot.
    """
    has_source = bool(topology_lines(deployment, "creates", "replica"))
    is_started = bool(topology_lines(deployment, "creates", "cluster"))
    is_dormant = not is_started and (has_source or is_managed(deployment))

    def implies_membership(line: Directive) -> bool:
        name = line.words[0]
        if is_dormant:
            return bool(_MEMBERSHIP.match(name))

        loads_plugin = name.startswith("plugin-load") and "group_replication" in line.value
        return loads_plugin or name.startswith("group-replication")

    members = [
        server
        for server in mysql_servers(deployment)
        if any(map(implies_membership, server.inside))
    ]

    boots = (server.last("group-replication-start-on-boot") for server in members)
    never_starts = all(line and not is_on(line) for line in boots)
    if has_source and never_starts and not is_started:
        return []
    return members


def _listen_addresses(deployment: Deployment) -> Iterator[Address]:
    for server in mysql_servers(deployment):
        host = server.text("report-host") or server.text("wsrep-node-address")
        yield Address(host, server.text("port") or "3306")


def is_on(line: Directive) -> bool:
    """Return whether a line enables its option; a name without a value counts as on."""
    return len(line.words) == 1 or is_enabled(line)


SYNONYM: Final = {"master": "source", "source": "master", "slave": "replica", "replica": "slave"}


def lacks_plugin(server: Directive, side: str) -> bool:
    """Return whether a server loads the semi-sync plugin for ``side`` only under its synonym.

    Since 8.0.26 each side has two plugins, such as ``semisync_master`` and ``semisync_source``.
    Each plugin accepts only its own option names.
    """
    loaded = " ".join(line.value for line in server.inside if "plugin-load" in line.words[0])
    return f"semisync_{SYNONYM[side]}." in loaded and f"semisync_{side}." not in loaded


class RequiredOption(NamedTuple):
    """A server option that mysqlfailover needs, with its default in MySQL 5.7."""

    name: str
    value: str
    default: str

    @property
    def option(self) -> str:
        """The name as the manual spells it."""
        return self.name.replace("-", "_")

    def is_set(self, line: Directive | None) -> bool:
        """Return whether a line has the required value, or a placeholder."""
        if line is None:
            return False
        if not is_filled_in(line):
            return True
        if self.value == "ON":
            return is_on(line)
        return self.default == "OFF" or line.value.upper() == self.value


GTID_OPTIONS: Final = (
    RequiredOption("gtid-mode", "ON", "OFF"),
    RequiredOption("enforce-gtid-consistency", "ON", "OFF"),
    RequiredOption("log-bin", "binlog", "OFF"),
    RequiredOption("log-slave-updates", "ON", "OFF"),
    RequiredOption("master-info-repository", "TABLE", "FILE"),
)
"""The options that GTIDs and mysqlfailover need.

MySQL does not start with ``gtid-mode`` unless the next two are also set ("Setting Up Replication
Using GTIDs"). Only mysqlfailover requires ``master-info-repository``.
"""


def _to_configs(writer: DesignFileBuilder, store: str) -> Iterator[Config]:
    """Yield the file that all servers share."""
    if store not in writer.design.mysql:
        return

    spec = writer.design.mysql[store]
    path = ("mysql", store)
    options = writer.options(spec, path, SERVER)

    # A design implies the options that GTIDs require.
    options += [writer.line(path, option.name, option.value) for option in GTID_OPTIONS[1:]]
    section = writer.line(path, "mysqld", inside=options)
    yield writer.config(MYSQL_FILES, path, [section])


MYSQL_FILES: Final = ConfiguredProgram(
    name="MySQL",
    read=_read,
    signature=re.compile(
        r"(^[ \t]*\[(?:mysql(?!nd|i\b)|client|mariadb|galera)[\w.-]*\]"
        r"|^[ \t]*!include\w*|wsrep[-_]cluster[-_]address\b"
        r'|"mysql_(?:server|(?:static|dynamic)(?:_parse_early)?_variables)"(?=\s*:))',
        re.M,
    ),
    include=("!include", "!includedir"),
    in_parts=True,
    images=r"^(?!.*(?:router|orch|proxy|toolkit|mongo|postgres|workbench|operator$))"
    r"(?:mysql|maria|galera|percona|pxc|community-server)",
    in_container=read_container,
    started_as=("mysqld", "mysqld_safe", "mariadbd", "mariadbd-safe"),
    log=r"\[MY-\d+\]|mysqld|\[Note\]",
    known_options=KnownOptions("programs/mysql"),
    # MySQL's manual, "Configuring Semisynchronous Replication", "Replica Server Options and
    # Variables"
    new_words=VersionMarkers("mysql", "8.0.26", re.compile(r"(.+-)?(source|replicas?)(-.+)?")),
    versions=("mysql", "mariadb"),
    machines=parse_servers,
    addresses=(
        ("report-host",),
        ("group-replication-local-address",),
        ("wsrep-node-address",),
        ("bind-address",),
    ),
    names=(("wsrep-node-name",),),
    store="mysql",
    listens=_listen_addresses,
    written=_to_configs,
)
