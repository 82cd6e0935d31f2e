"""Read the MySQL topology from tool output and setup SQL, since ``my.cnf`` does not have it.

Supported: ``performance_schema.replication_group_members`` as a table, ``cluster.status()`` of
MySQL Shell, ``state.json`` of MySQL Router, and ``orchestrator-client -c topology``.
"""

import re
from collections.abc import Iterator
from pathlib import PurePath
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.hosts import host_aliases, host_of
from sengu.experiments.config_files.base.known_options import KnownOptions
from sengu.experiments.config_files.base.programs import ConfiguredProgram
from sengu.experiments.config_files.base.servers import Server
from sengu.experiments.config_files.base.shell.files import lines_at
from sengu.experiments.config_files.programs.mysql.sql import (
    CREATES,
    HOST,
    read_client_command,
    read_sql,
)
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.assembly.deployment import Deployment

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
    mark = Mark(name, 1, 1)
    directives = (
        *_read_member_table(text, name),
        *_read_tool_output(text, name),
        *_read_orchestrator_replicas(text, name),
        *read_sql(lines_at(text, mark, numbered=True)),
    )
    return Directive((), mark, directives)


def _mark_of(match: re.Match[str], file: str) -> Mark:
    line = match.string.count("\n", 0, match.start()) + 1
    return Mark(file, line, 1)


def _read_member_table(text: str, file: str) -> Iterator[Directive]:
    """Yield the host, role and version in each row of ``replication_group_members``."""
    is_table = "MEMBER_HOST" in text.upper() and not text.startswith("#!")
    if not is_table:
        return

    for row in _ROW.finditer(text):
        cells = re.findall(r"[^\s|]+", row[0])
        if "PRIMARY" in cells:
            role = "first"
        elif "SECONDARY" in cells:
            role = "other"
        else:
            role = "unknown"

        for cell in cells:
            if re.fullmatch(HOST, cell) and not _NOT_A_HOST.fullmatch(cell):
                yield Directive(("server", "member", cell, role), _mark_of(row, file))
                break

        for cell in cells:
            if re.fullmatch(r"\d+\.\d+\.\d+", cell):
                yield Directive(("version", "mysql", cell), _mark_of(row, file))


def _read_tool_output(text: str, file: str) -> Iterator[Directive]:
    """Yield the servers and versions that MySQL Shell, Router and Orchestrator list."""
    for kind, pattern in _TOOL_OUTPUT.items():
        for entry in re.finditer(pattern, text, re.MULTILINE):
            if kind == "routed":
                role = "unknown"
            elif entry["role"] in ("", "PRIMARY"):
                role = "first"
            else:
                role = "other"

            mark = _mark_of(entry, file)
            yield Directive(("server", kind, entry["host"], role), mark)

            version = entry.groupdict().get("version")
            if version:
                program = "mariadb" if re.match(r"1\d\.", version) else "mysql"
                yield Directive(("version", program, version), mark)


def _read_orchestrator_replicas(text: str, file: str) -> Iterator[Directive]:
    """Yield which of Orchestrator's replicas are chained, and which use GTIDs."""
    # Orchestrator indents each replica below its source.
    entries = re.finditer(_TOOL_OUTPUT["watched"], text, re.MULTILINE)
    replicas = [entry for entry in entries if entry["role"].strip()]
    for replica in replicas:
        is_deeper = len(replica["role"]) > len(replicas[0]["role"])
        if is_deeper:
            yield Directive(("chained",), _mark_of(replica, file))

    for replica in re.finditer(r"^[ -]*\+ (\S+) +\[.*,GTID\b", text, re.MULTILINE):
        host = host_of(replica[1])
        yield Directive(("positioning", "seen", host, ""), _mark_of(replica, file))


def topology_lines(deployment: Deployment, *words: str) -> list[Directive]:
    """Return the directives that start with these words, except in test and failover scripts.

    If a script runs a file, the options and members come from evaluating that script, not from the
    file's raw text.
    """
    configs = deployment.of(TOPOLOGY_FILES)
    evaluated_files: set[str] = set()
    for config in configs:
        if config.instance:
            evaluated_files.update(line.mark.source for line in config.root.inside)

    lines = []
    for config in configs:
        for line in config.root.each(*words):
            is_raw_copy = not config.instance and line.mark.source in evaluated_files
            is_replaced = is_raw_copy and line.words[0] in ("set", "unnamed")
            if not is_replaced and not _is_failover_script(line.mark.source):
                lines.append(line)
    return lines


def _is_failover_script(file: str) -> bool:
    return file.endswith(".sh") and bool(_FAILOVER_SCRIPT.match(PurePath(file).name))


def _server_lists(deployment: Deployment, store: str) -> Iterator[list[Server]]:
    """Yield the server lists. Sources come last, as a script may also list them as replicas."""
    if store != "mysql":
        return

    lists: dict[tuple[bool, str], list[Server]] = {}
    for line in topology_lines(deployment, "server"):
        first = {"first": True, "other": False}.get(line.value)
        server = Server(host_aliases(line.words[2:3]), [line], first=first)
        is_source = line.words[1] == "source"
        lists.setdefault((is_source, line.mark.source), []).append(server)

    for key in sorted(lists):
        yield lists[key]


TOPOLOGY_FILES: Final = ConfiguredProgram(
    name="a list of MySQL servers",
    read=_read,
    signature=re.compile(
        r'^[|\s]{0,9}(?:CHANNEL_NAME|MEMBER_ID|MEMBER_HOST)(?=[\s|]+MEMBER_)|"memberRole"'
        r'|"defaultReplicaSet"|"cluster-metadata-servers"|"metadata-cache"'
        r"|^\S{1,260}:\d+\s+\[\w+,ok,"
        r"|^[ \t]*(?i:(?:(?:STOP|RESET) [\w ]+; *)*CHANGE\s+(?:MASTER|REPLICATION\s+SOURCE)\s+TO)\b"
        r"|^[ \t]*(?i:START GROUP_REPLICATION|SET PERSIST|SET GLOBAL rpl_semi_sync)"
        rf"|(?i:{CREATES.replace('(cluster', '(?:cluster')})",
        re.MULTILINE,
    ),
    in_script=read_client_command,
    known_options=KnownOptions("programs/mysql", "sql.toml"),
    release=lambda root: next(root.each("version"), None),
    before=_server_lists,
)
