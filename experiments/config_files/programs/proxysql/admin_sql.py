"""Statements for ProxySQL's admin interface, converted to the sections of ``proxysql.cnf``.

Source of the columns: the ``ADMIN_SQLITE_TABLE_*`` definitions of sysown/proxysql.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.shell.files import Text
from sengu.experiments.config_files.programs.mysql.sql import find_matches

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
    yield from _read_rows(lines)
    for _, mark in find_matches(r"INTO scheduler", lines):
        yield Directive(("scheduler", "on"), mark)
    yield from _read_variables(lines)


def _read_rows(lines: Text) -> Iterator[Directive]:
    for match, mark in find_matches(_INSERT, lines):
        table_name, named_columns, rows = match.groups()
        table = table_name.lower()
        column_list = named_columns or _COLUMNS.get(table, _CLUSTER_COLUMNS)
        columns = re.findall(r"\w+", column_list.lower())

        for row in re.findall(r"\(([^()]*)\)", rows):
            values = [cell.strip(" \t\n'\"\\") for cell in row.split(",")]
            cells = []
            for number, (column, value) in enumerate(zip(columns, values, strict=False), 1):
                # Give each column its own position, so that an unused one can be reported.
                position = replace(mark, column=mark.column + number)
                cells.append(Directive((column, value), position))
            yield Directive((table,), mark, inside=tuple(cells))


def _read_variables(lines: Text) -> Iterator[Directive]:
    """Yield the variables that a ``WHERE`` clause selects, or that ``SET`` names itself."""
    for match, mark in find_matches(_VARIABLE, lines):
        if match["names"]:
            names = re.findall(r"mysql-(\w+)", match["names"])
        elif match["name"]:
            names = [match["name"]]
        else:
            continue

        for name in names:
            variable = Directive((name, match["value"]), mark)
            yield Directive(("mysql_variables",), mark, inside=(variable,))
