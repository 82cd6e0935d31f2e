"""Read sources, replicas, groups and server options from SQL and MySQL Shell scripts.

Sources: MySQL's manual, "CHANGE REPLICATION SOURCE TO" and "SET Syntax for Variable Assignment";
``Create_cluster`` of MySQL Shell, which persists ``super_read_only`` on all members.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.sections import option_name
from sengu.experiments.config_files.base.hosts import host_aliases
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.config_files.base.shell.files import Text, join_lines, lines_at
from sengu.experiments.config_files.base.shell.utilities import Command
from sengu.experiments.spec.errors import Mark

HOST: Final = r"[A-Za-z0-9][\w.-]{0,250}"
ALL: Final = "*"
"""The wildcard host, for an option that is set on every server."""

CREATES: Final = r"\bdba(?:\.|\s+)create[-_]?(cluster|replica[-_]?set)\b"
"""The pattern of a MySQL Shell call that creates a cluster or a replica set."""

_COMMENT: Final = re.compile(r"(?m)(= ?'[^'\n]*')|(?:^[ \t]*(?:--|#|//)|[ \t](?:--|#) ).*")
"""A comment, or a quoted value (group 1), in which no comment can begin."""

_BLOCK_COMMENT: Final = re.compile(r"(?<!\S)/\*[^!*][^*]{0,2000}\*/")
_OPTION_PREFIX: Final = re.compile(r"^(?:--execute=|--|-e)")
_SOURCE_HOST: Final = rf"\b(?:SOURCE|MASTER)_HOST\s*=\s*\\?['\"](?:({HOST})\\?['\"])?"
_SOURCE_OPTION: Final = (
    r"\b(?:SOURCE|MASTER)_(CONNECT_RETRY|RETRY_COUNT|DELAY|HEARTBEAT_PERIOD)\s*=\s*([\d.]+)"
)
_AUTO_POSITION: Final = r"\b((?:SOURCE|MASTER)_(?:AUTO_POSITION|USE_GTID))\s*=\s*(\w*)"
# The numbers are MySQL's values, and the words MariaDB's.
_POSITIONING: Final = {"0": "off", "no": "off", "1": "on", "slave_pos": "on", "current_pos": "on"}
_COORDINATES: Final = r"\bMASTER_LOG_(?:FILE|POS)\s*="
_CHANGE_SOURCE: Final = r"\bCHANGE\s+(MASTER|REPLICATION\s+SOURCE)\s+TO\b([^;]{0,2000})"
_OPTION_VALUE: Final = re.compile(r"""=\s*(?:'[^']*'|\\?"[^"]*"|\d+|[^\s,]+)""")
# SET GLOBAL or SET PERSIST: scope, name and value.
_SET: Final = (
    r"(?:^|;)[ \t]*SET\s+(?:@@)?(GLOBAL|PERSIST)(?:_ONLY)?[\s.]+(\w+)\s*=\s*['\"]?([^'\";\n]*)"
)
# The options that affect a failover.
_FAILOVER_OPTION: Final = re.compile(
    r"semi-sync|group-replication-(?!boot)|net-timeout|gtid-mode|-id$"
)
# The host in the argument of addInstance.
_ADDED_HOST: Final = (
    # 'db2', 'user:password@db2' up to its last @, or a whole argument of mysqlsh
    r"""(?:(?>\s*'(?:[^'\n]*@)?|\s*"(?:[^"\n]*@)?|\n.*@|\s*[^\s,()]*@)"""
    r"|[^()]{0,200}\bhost\W+(?<=['\"]))"  # {host: 'db2'}
    rf"({HOST})(?:[:'\"]|$)(?![^\s,)]*@)"
)
# The host of user@host or user:password@host, in connect() or at the start of a line.
_CONNECTED_HOST: Final = (
    r"(?:connect\(\s*['\"]|^)[\w=]+(?::\S*|:\S[^'\"\n]*)?"
    rf"@({HOST})(?![\w.$-]|[^'\"\n]*@|['\"][^\s,)]*@)"
)
# The options of createCluster, and their names in an option file.
_CLUSTER_OPTIONS: Final = {
    "expeltimeout": "group-replication-member-expel-timeout",
    "autorejointries": "group-replication-autorejoin-tries",
    "exitstateaction": "group-replication-exit-state-action",
    "consistency": "group-replication-consistency",
    "memberweight": "member-weight",
}
_CLUSTER_OPTION: Final = rf"\b({'|'.join(_CLUSTER_OPTIONS)})['\"]?\s*[:=]\W*(\w+)"
_ADD_INSTANCE: Final = rf"\badd[-_]?instance(?:\(|$)(?:{_ADDED_HOST})?"

_DUMP_LINE_LENGTH: Final = 2000
"""Lines of this length or more are taken for the rows of a dump."""


def find_matches(pattern: str, lines: Text) -> Iterator[tuple[re.Match[str], Mark]]:
    """Yield each case-insensitive match outside comments, with its position."""
    text = _COMMENT.sub(r"\1", join_lines(lines))
    text = _BLOCK_COMMENT.sub(lambda comment: re.sub(".", " ", comment[0]), text)

    row = 0
    start = 0
    for match in re.finditer(pattern, text, re.IGNORECASE | re.MULTILINE):
        row += text.count("\n", start, match.start())
        start = match.start()
        column = start - text.rfind("\n", 0, start)
        yield match, replace(lines[row].mark, column=column)


def client_input(command: Command) -> Text:
    """Return the arguments and the input of a MySQL client; nothing for any other command."""
    if command.name not in ("mysql", "mariadb", "mysqlsh"):
        return ()

    arguments: Text = ()
    for text, mark in command.spans[1:]:
        arguments += lines_at(_OPTION_PREFIX.sub("", text), mark)

    statements = (line for line in command.stdin if len(line.text) < _DUMP_LINE_LENGTH)
    return (*arguments, *statements)


def read_client_command(command: Command) -> Iterator[Directive]:
    """Yield the settings that a MySQL client command applies to the server it connects to."""
    named = host_aliases([command.option("-h", "--host")]).addresses
    own_host = command.host or command.variables.get("HOSTNAME", "")
    host = named[0] if named else own_host
    if is_placeholder(host):
        host = ""
    return read_sql(client_input(command), host)


def read_sql(lines: Text, host: str = "") -> Iterator[Directive]:
    """Yield ``server``, ``creates``, ``positioning`` and ``set`` lines for a host's statements."""
    for match, mark in find_matches(_SOURCE_HOST, lines):
        yield Directive(("creates", "replica"), mark)
        if host:
            yield Directive(("server", "replica", host, "other"), mark)
        for source in host_aliases([match[1] or ""]).addresses:
            yield Directive(("server", "source", source, "first"), mark)

    for match, mark in find_matches(_SOURCE_OPTION, lines):
        name, value = match.groups()
        yield Directive((option_name(f"master_{name}"), value), mark)

    for _, mark in find_matches(r"(?:^|;)[ \t]*START GROUP_REPLICATION\b", lines):
        yield Directive(("creates", "cluster"), mark)

    for match, mark in find_matches(_SET, lines):
        scope = match[1].lower()
        name = option_name(match[2])
        value = match[3].strip()
        if scope == "persist" or _FAILOVER_OPTION.search(name):
            yield _make_directive(scope, host, name, value, mark)
        elif name.endswith("read-only") and value.lower() in ("1", "on", "true"):
            yield _make_directive(scope, host, "read-only", value, mark)

    yield from _read_positioning(lines, host)
    yield from _read_admin_api(lines, host)


def _read_positioning(lines: Text, host: str) -> list[Directive]:
    """Return ``positioning VALUE HOST OPTION`` lines, in order of appearance.

    The value is ``on``, ``off``, ``default`` or ``unknown``. A statement that has a log file or
    position, but no such option, also gets a line with ``coordinates``.
    """
    by_offset = {}
    for match, mark in find_matches(_AUTO_POSITION, lines):
        option, setting = match.groups()
        value = _POSITIONING.get(setting.lower(), "unknown")
        by_offset[match.start()] = Directive(("positioning", value, host, option.upper()), mark)

    for match, mark in find_matches(_CHANGE_SOURCE, lines):
        keyword, arguments = match.groups()
        options = arguments.upper()
        if re.search(_AUTO_POSITION, options):
            continue

        role = keyword.split()[-1].upper()
        option = f"{role}_AUTO_POSITION"
        if _has_variable_options(arguments):
            by_offset[match.start()] = Directive(("positioning", "unknown", host, option), mark)
            continue

        if re.search(r"_HOST\s*=", options):
            by_offset[match.start()] = Directive(("positioning", "default", host, option), mark)
        if re.search(_COORDINATES, options):
            words = ("positioning", "coordinates", host, "MASTER_USE_GTID")
            by_offset[match.start(2)] = Directive(words, mark)

    return [by_offset[offset] for offset in sorted(by_offset)]


def _has_variable_options(arguments: str) -> bool:
    """Return whether a variable or placeholder stands for whole options of CHANGE MASTER."""
    names, _, _ = _OPTION_VALUE.sub(" ", arguments).partition('"')
    unknown_names = re.sub(r"(?:SOURCE|MASTER)_\w+", "", names)
    return "$" in names or is_placeholder(unknown_names)


def _read_admin_api(lines: Text, host: str) -> Iterator[Directive]:
    """Yield the members and persisted options of ``dba.createCluster`` and ``addInstance``."""
    for match, mark in find_matches(_ADD_INSTANCE, lines):
        added_host = match[1]
        if added_host:
            yield Directive(("server", "added", added_host, "unknown"), mark)
        else:
            yield Directive(("unnamed",), mark)

    for _, mark in find_matches(r"\.create_?cluster_?set\(", lines):
        yield Directive(("creates", "clusterset"), mark)

    creation = next(find_matches(CREATES, lines), None)
    if creation is None:
        return

    match, mark = creation
    is_group = match[1].lower() == "cluster"
    yield Directive(("creates", "cluster" if is_group else "replicaset"), mark)

    connected = [uri[1] for uri, _ in find_matches(_CONNECTED_HOST, lines)]
    seeds = host_aliases((*connected, host)).addresses
    if seeds:
        yield Directive(("server", "seed", seeds[0], "first"), mark)

    if is_group and not any(find_matches(r"(?:adoptFromGR|manualStartOnBoot)\W+true", lines)):
        for name in ("group-replication-start-on-boot", "super-read-only"):
            yield _make_directive("persist", ALL, name, "ON", mark)

    for match, mark in find_matches(_CLUSTER_OPTION, lines):
        option, value = match.groups()
        yield _make_directive("persist", ALL, _CLUSTER_OPTIONS[option.lower()], value, mark)

    for _, mark in find_matches(r"\bmulti(?:Primary|Master)\W+true", lines):
        yield _make_directive("persist", ALL, "group-replication-single-primary-mode", "OFF", mark)


def _make_directive(scope: str, host: str, name: str, value: str, mark: Mark) -> Directive:
    option = Directive((name, value), mark)
    return Directive(("set", scope, host), mark, inside=(option,))
