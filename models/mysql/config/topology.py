"""Read the MySQL topology from tool output and setup SQL, since ``my.cnf`` does not have it.

Supported: ``performance_schema.replication_group_members`` as a table, ``cluster.status()`` of
MySQL Shell, ``state.json`` of MySQL Router, and ``orchestrator-client -c topology``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.hosts import host_aliases, host_of
from sengu.models.base.files.known_options import KnownOptions
from sengu.models.base.files.programs import ConfiguredProgram
from sengu.models.base.files.servers import Server
from sengu.models.base.files.shell.files import lines_at
from sengu.models.mysql.config.sql import CREATES, HOST, read_client_command, read_sql

if TYPE_CHECKING:
    from sengu.models.assembly.configs.deployment import Deployment

_STATE: Final = "ONLINE|RECOVERING|UNREACHABLE|OFFLINE|ERROR"

_ROW: Final = re.compile(rf"^[^\n]{{0,300}}\b(?:{_STATE})\b[^\n]{{0,300}}$", re.MULTILINE)
_NOT_A_HOST: Final = re.compile(
    rf"{_STATE}|PRIMARY|SECONDARY|XCom|MySQL|group_replication_\w+|[\da-f-]{{36}}|\d+(\.\d+\.[\d-]+)?"
)
_TOOL_OUTPUT: Final = {
    "member": rf'"address": "(?P<host>{HOST}):\d+",\s+"memberRole": "(?P<role>\w+)"',
    "routed": rf'"mysql://(?P<host>{HOST}):\d+"',
    "watched": rf"^(?P<role>[ +-]{{0,40}})(?P<host>{HOST}):\d+\s+\[\w+,\w+,(?P<version>[\d.]+)",
}
_FAILOVER_SCRIPT: Final = re.compile(
    r"(?!.*(?:setup|init)).*(?:fail.?(?:over|back)|promot|switch|test)", re.I
)
"""The names of scripts that change the topology after the initial setup."""


def _read(text: str, name: str) -> Directive:
    """Parse into ``server KIND HOST first|other|unknown`` directives, versions and options."""

    def line(offset: int, *words: str) -> Directive:
        return Directive(words, Mark(name, text.count("\n", 0, offset) + 1, 1))

    directives = []
    is_table = "MEMBER_HOST" in text.upper() and not text.startswith("#!")
    for row in _ROW.finditer(text) if is_table else ():
        cells = re.findall(r"[^\s|]+", row[0])
        role = "first" if "PRIMARY" in cells else "other" if "SECONDARY" in cells else "unknown"
        hosts = [
            cell for cell in cells if re.fullmatch(HOST, cell) and not _NOT_A_HOST.fullmatch(cell)
        ]
        directives += [line(row.start(), "server", "member", host, role) for host in hosts[:1]]
        versions = (cell for cell in cells if re.fullmatch(r"\d+\.\d+\.\d+", cell))
        directives += [line(row.start(), "version", "mysql", version) for version in versions]
    for kind, pattern in _TOOL_OUTPUT.items():
        for entry in re.finditer(pattern, text, re.MULTILINE):
            parts = entry.groupdict()
            role = "first" if parts.get("role", "") in ("", "PRIMARY") else "other"
            words = kind, entry["host"], "unknown" if kind == "routed" else role
            directives.append(line(entry.start(), "server", *words))
            if "version" in parts:
                program = "mariadb" if re.match(r"1\d\.", parts["version"]) else "mysql"
                directives.append(line(entry.start(), "version", program, parts["version"]))
    # Orchestrator indents each replica below its source.
    replicas = [
        entry
        for entry in re.finditer(_TOOL_OUTPUT["watched"], text, re.MULTILINE)
        if entry["role"].strip()
    ]
    chained = (entry for entry in replicas if len(entry["role"]) > len(replicas[0]["role"]))
    directives += (line(entry.start(), "chained") for entry in chained)
    for flag in re.finditer(r"^[ -]*\+ (\S+) +\[.*,GTID\b", text, re.MULTILINE):
        directives.append(line(flag.start(), "positioning", "seen", host_of(flag[1]), ""))
    mark = Mark(name, 1, 1)
    return Directive((), mark, (*directives, *read_sql(lines_at(text, mark, numbered=True))))


def topology_lines(deployment: Deployment, *words: str) -> list[Directive]:
    """Return the directives that start with these words, except in test and failover scripts.

    If a script runs a file, the options and members come from evaluating that script, not from the
    file's raw text.
    """
    configs = deployment.of(TOPOLOGY_FILES)
    evaluated = {line.mark.source for file in configs if file.instance for line in file.root.inside}
    return [
        line
        for config in configs
        for line in config.root.each(*words)
        if line.words[0] not in ("set", "unnamed")
        or config.instance
        or line.mark.source not in evaluated
        if not (
            line.mark.source.endswith(".sh")
            and _FAILOVER_SCRIPT.match(PurePath(line.mark.source).name)
        )
    ]


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    """Return the server lists. Sources come last, as a script may also list them as replicas."""
    lists: dict[tuple[bool, str], list[Server]] = {}
    for line in topology_lines(deployment, "server") if store == "mysql" else ():
        first = {"first": True, "other": False}.get(line.value)
        server = Server(host_aliases(line.words[2:3]), [line], first=first)
        lists.setdefault((line.words[1] == "source", line.mark.source), []).append(server)
    return (lists[key] for key in sorted(lists))


TOPOLOGY_FILES: Final = ConfiguredProgram(
    "a list of MySQL servers",
    _read,
    re.compile(
        r'^[|\s]{0,9}(?:CHANNEL_NAME|MEMBER_ID|MEMBER_HOST)(?=[\s|]+MEMBER_)|"memberRole"'
        r'|"defaultReplicaSet"|"cluster-metadata-servers"|"metadata-cache"'
        r"|^\S{1,260}:\d+\s+\[\w+,ok,"
        r"|^[ \t]*(?i:(?:(?:STOP|RESET) [\w ]+; *)*CHANGE\s+(?:MASTER|REPLICATION\s+SOURCE)\s+TO)\b"
        r"|^[ \t]*(?i:START GROUP_REPLICATION|SET PERSIST|SET GLOBAL rpl_semi_sync)"
        rf"|(?i:{CREATES.replace('(cluster', '(?:cluster')})",
        re.MULTILINE,
    ),
    in_script=read_client_command,
    known_options=KnownOptions("mysql/config", "sql.toml"),
    release=lambda root: next(root.each("version"), None),
    before=_server_lists,
)
