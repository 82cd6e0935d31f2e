"""Merge the options of MySQL servers, allowing for those that depend on a server's role."""

from collections.abc import Callable, Iterable, Sequence
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.differences import Consequence, ServerSettings
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.groups import Group
from sengu.experiments.config_files.base.values import read_int
from sengu.experiments.config_files.programs.mysql.reader import (
    READ_ONLY,
    SERVER,
    SYNONYM,
    is_mariadb,
    is_on,
    is_persisted,
    is_server_specific,
    lacks_plugin,
    servers_with_aliases,
)
from sengu.models.base.spec.sourced import Sourced

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.config import Config
    from sengu.experiments.config_files.assembly.draft import Draft

_WAITS: Final = "rpl-semi-sync-master-enabled"
_ACKNOWLEDGES: Final = "rpl-semi-sync-slave-enabled"
_TIMEOUT: Final = "rpl-semi-sync-master-timeout"
_COUNT: Final = "rpl-semi-sync-master-wait-for-slave-count"
_WAIT_POINT: Final = "rpl-semi-sync-master-wait-point"
_MARIADB_DEFAULTS: Final[dict[str, object]] = {"sync-binlog": 0, _WAIT_POINT: "AFTER_COMMIT"}
"""Where MariaDB differs from MySQL 5.7. Source: the pages of these variables under
https://mariadb.com/docs/server/ref/mdb/system-variables/.
"""

_WAIT_OPTIONS: Final = (_TIMEOUT, _COUNT, _WAIT_POINT, "rpl-semi-sync-master-wait-no-slave")

_REPLICA_OPTIONS: Final = ("skip-slave-start", "slave-net-timeout", "master-retry-count")
"""Options that affect only a replica, so that the source's file may omit them."""

_NO_SPARE_REPLICA: Final = Consequence(
    harm="Without one of the replicas that acknowledge, all writes wait for the semi-sync timeout",
    level="warning",
    instead="ON on every replica, with the replica's semi-sync plugin loaded",
    source="https://dev.mysql.com/doc/refman/8.0/en/replication-semisync-installation.html",
)
"""MySQL 5.7's ``repl_semi_binlog_dump_start`` registers only replicas that enable semi-sync."""

_MIXED_GTIDS: Final = Consequence(
    harm="Replication does not start between a server with ON and one with OFF",
    level="warning",
    source="https://dev.mysql.com/doc/refman/8.4/en/replication-mode-change-online-concepts.html",
)


def list_settings(
    draft: Draft,
    group: Group,
    sections: Sequence[Directive],
    read: Callable[[Directive], Iterable[Directive]],
) -> list[ServerSettings]:
    """Return the settings of each server; ``read`` selects them from one of ``sections``.

    A file that describes no single server applies to those below its directory, or else to all.
    """
    files = [
        (config, section)
        for config, section, _ in servers_with_aliases(draft.deployment)
        if section in sections
    ]
    paths = [PurePath(config.name) for config, _ in files]
    names = [path.name for path in paths]
    has_main_file = any(path.parent.suffix != ".d" for path in paths)

    unmatched = list(group.members)
    servers: list[ServerSettings] = []
    shared: list[ServerSettings] = []
    for (config, section), path in zip(files, paths, strict=True):
        member = next((member for member in unmatched if member.settings == section), None)
        if member:
            unmatched.remove(member)
        elif config.instance and config.hosts:
            continue  # such as Orchestrator's backend

        is_part = (has_main_file and path.parent.suffix == ".d") or is_persisted(config.name)
        is_copy = member is not None and names.count(path.name) > 1
        is_own = is_copy or _describes_one_server(config, section)
        is_main = member is not None and is_own and bool(config.instance or not is_part)

        host = member.host if member else ""
        settings = draft.server_settings(config, read(section), host=host, is_main=is_main)
        if is_own:
            servers.append(settings)
        else:
            shared.append(settings)

    for file in reversed(shared):
        servers = _prepend_shared_file(file, servers)
    return servers or shared


def _describes_one_server(config: Config, section: Directive) -> bool:
    if config.instance or is_server_specific(section):
        return True

    identifying_addresses = config.program.addresses[:-1]  # all but bind-address
    return any(section.last(*key) for key in identifying_addresses)


def _prepend_shared_file(
    file: ServerSettings, servers: list[ServerSettings]
) -> list[ServerSettings]:
    """Add a shared file's lines to the servers below its directory, or else to all."""
    directory = PurePath(file.mark.source).parent
    below = [server for server in servers if directory in PurePath(server.mark.source).parents]

    merged = []
    for server in servers:
        if server in below or not below:
            merged.append(server._replace(lines=(*file.lines, *server.lines)))
        else:
            merged.append(server)
    return merged


def merge_replication_options(
    draft: Draft, group: Group, sections: Sequence[Directive], version: Sourced
) -> dict[str, Sourced]:
    """Return the options of a source and its replicas."""
    servers = list_settings(draft, group, sections, _supported_lines)
    sources = [server for server in servers if server.host == group.hosts[0]]
    replicas = [server for server in servers if server not in sources]

    waiting = [server for server in servers if _enables(server, _WAITS)]
    is_by_role = len(waiting) == 1 and waiting == sources and bool(replicas)
    acknowledging = [server for server in replicas if _enables(server, _ACKNOWLEDGES)]

    compared = []
    for server in sources:
        unused = [key for key in _REPLICA_OPTIONS if _find_line(server, key) is None]
        if not _enables(server, _ACKNOWLEDGES):
            unused.append(_ACKNOWLEDGES)
        compared.append(server._replace(is_master=True, exempt=unused))

    for server in replicas:
        unused = [] if server in waiting else [*_WAIT_OPTIONS]
        if is_by_role:
            unused.append(_WAITS)
        decides = [_ACKNOWLEDGES] if server in (acknowledging or replicas) else []
        compared.append(server._replace(exempt=unused, decides=decides))

    runs_mariadb = any(is_mariadb(draft.deployment, section) for section in sections)
    own_defaults = _MARIADB_DEFAULTS if runs_mariadb else {}
    options = draft.merge_options(
        SERVER,
        compared,
        defaults=lambda: _list_defaults(version) | own_defaults,
        consequences=_list_consequences(waiting, acknowledging),
    )
    for key, value in own_defaults.items():
        options.setdefault(key, Sourced(value, "the default of MariaDB"))
    if is_by_role and _WAITS in options:
        options[_WAITS] = Sourced("master", options[_WAITS].origin)
    return options


def _list_consequences(
    waiting: Sequence[ServerSettings], acknowledging: Sequence[ServerSettings]
) -> dict[str, Consequence]:
    """Return the harm of a difference between the servers, by option."""
    consequences = {"gtid-mode": _MIXED_GTIDS}
    if not waiting:
        return consequences

    required = read_int(_find_line(waiting[0], _COUNT), 1)
    if len(acknowledging) <= required:
        has_timeout = _find_line(waiting[0], _TIMEOUT) is not None  # the default is only 10 s
        consequences[_ACKNOWLEDGES] = _NO_SPARE_REPLICA._replace(is_decisive=has_timeout)
    return consequences


def _supported_lines(section: Directive) -> Iterable[Directive]:
    """Return a server's lines, without ``read_only`` and the options of plugins that it lacks."""
    unsupported = tuple(f"rpl-semi-sync-{side}-" for side in SYNONYM if lacks_plugin(section, side))
    for line in section.inside:
        name = line.words[0]
        if name not in READ_ONLY and not name.startswith(unsupported):
            yield line


def _find_line(server: ServerSettings, key: str) -> Directive | None:
    """Return the last line of an option, under its old or its new name."""
    synonym = "-".join(SYNONYM.get(word, word) for word in key.split("-"))
    for line in reversed(server.lines):
        if line.words[0] in (key, synonym):
            return line
    return None


def _enables(server: ServerSettings, key: str) -> bool:
    line = _find_line(server, key)
    return line is not None and is_on(line)


def _list_defaults(version: Sourced) -> dict[str, object]:
    spec = SERVER.default_spec(version).model_copy(update={"rpl_semi_sync_master_enabled": True})
    return {
        "slave-net-timeout": spec.net_timeout_ns,
        "sync-binlog": spec.commits_per_sync,
        _WAIT_POINT: spec.semi_sync.upper(),
    }
