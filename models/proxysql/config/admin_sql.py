"""Statements for ProxySQL's admin interface, converted to the sections of ``proxysql.cnf``.

Source of the columns: the ``ADMIN_SQLITE_TABLE_*`` definitions of sysown/proxysql.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.shell.files import Text
from sengu.models.mysql.config.sql import find_matches

TABLES: Final = r"(?:mysql|proxysql)_servers|mysql_\w+_hostgroups"

_COLUMNS: Final = {
    "mysql_servers": "hostgroup_id hostname port",
    "proxysql_servers": "hostname port",
    "mysql_replication_hostgroups": "writer_hostgroup reader_hostgroup",
}
_CLUSTER_COLUMNS: Final = (
    "writer_hostgroup backup_writer_hostgroup reader_hostgroup offline_hostgroup active max_writers"
)
_INSERT: Final = (
    rf"\bINTO\s+(?:main\.)?({TABLES})\s*(?:\(([^()]*)\))?\s*VALUES((?:[\s,]*\([^()]*\))+)"
)
_VARIABLE: Final = (
    r"\bSET\s+(?:mysql-(?P<name>\w+)|variable_value)\s*=\s*['\"]?(?P<value>\d+|true|false)\b"
    r"(?:\W+WHERE\s+variable_name(?P<names>[^;\n]*))?"
)


def read_statements(lines: Text) -> Iterator[Directive]:
    """Yield each inserted row, and the variables that are set to a number or a boolean."""
    for match, mark in find_matches(_INSERT, lines):
        table = match[1].lower()
        columns = re.findall(r"\w+", (match[2] or _COLUMNS.get(table, _CLUSTER_COLUMNS)).lower())
        # Give each column its own position, so that an unused one can be reported.
        marks = [replace(mark, column=mark.column + n) for n in range(1, len(columns) + 1)]
        for row in re.findall(r"\(([^()]*)\)", match[3]):
            values = (cell.strip(" \t\n'\"\\") for cell in row.split(","))
            cells = map(Directive, zip(columns, values, strict=False), marks)
            yield Directive((table,), mark, (*cells,))
    yield from (
        Directive(("scheduler", "on"), mark) for _, mark in find_matches(r"INTO scheduler", lines)
    )
    for match, mark in find_matches(_VARIABLE, lines):
        for name in re.findall(r"mysql-(\w+)", match["names"] or f"mysql-{match['name'] or ''}"):
            yield Directive(("mysql_variables",), mark, (Directive((name, match["value"]), mark),))
