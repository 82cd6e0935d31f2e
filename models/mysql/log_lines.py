"""Log message patterns of MySQL: ``messages_to_error_log.txt`` of 8.4, and the wording of 5.7."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Final

from sengu.models.base.log_lines import LogContext, LogLine, Notice, ProgramLog

if TYPE_CHECKING:
    from sengu.models.mysql.server import MySqlServer


def _extract_fields(event_fields: Mapping[str, str], context: LogContext) -> Mapping[str, str]:
    master = event_fields.get("master", context.leader)
    address = f"{context.address_of(master)}:3306"
    return {
        "program": "/usr/sbin/mysqld",
        "version": "8.4.2",
        "source": address,
        "attempt": f"Replica I/O for channel '': Error reconnecting to source 'repl@{address}'. "
        "This was attempt 1/10, with a delay of 60 seconds between attempts. Message",
        "user": "<via user signal>",
        "file": "./binlog.000007",
        "option": "innodb_bufer_pool_size=4G",
    }


def _iter_notices(server: MySqlServer) -> Iterator[Notice]:
    """Yield a notice for a replica's failed connection attempt.

    A refused attempt is logged immediately, and any other after an assumed delay of 1 s.
    """
    from sengu.models.base.network.connection import call_outcome  # every command loads this table

    master = server.master
    if master is None or server.io_thread.running != "Connecting":
        return

    host = server.process.host.name
    arrives = server.network.route(host, master.process.host.name).open
    outcome = call_outcome(
        server.network, host, master.process, arrives=arrives, listening=master.listening
    )
    after_s = 0.0 if outcome == "refused" else 1.0
    yield Notice(f"connects found={outcome} master={master.address}", after_s)


SERVER_LINES: Final = (
    LogLine("starts", "{program} (mysqld {version}) starting as process ", "starts", at="started",
            suffix="{pid}"),
    LogLine(
        "ready", "{program}: ready for connections.", "starts", at="ready-for-connections",
        suffix=" Version: '8.4.2'  socket: '/run/mysqld/mysqld.sock'  port: 3306",
    ),
    LogLine("crashed", "Starting XA crash recovery", "crashed", at="recovers", suffix="..."),
    LogLine("crashed", "Starting crash recovery", "crashed"),
    LogLine("crashed", "InnoDB: Starting crash recovery", "crashed"),
    LogLine("crashed", "Database was not shutdown normally!", "crashed"),
    LogLine("killed", "mysqld got signal {signal}", "killed"),
    LogLine(
        "disk-full", "Disk is full writing '{file...}'", "full disk", at="waits-for-space",
        suffix=" (OS errno 28 - No space left on device). Waiting for someone to free space...",
    ),
    LogLine("disk-full", "{what...}: No space left on device", "full disk"),
    LogLine(
        "too-many", "Too many connections", "overloaded", setting="max_connections",
        at="refuses-logins", level="Warning",
    ),
    LogLine("refuses-file", "unknown variable '{option...}'", "refused", at="refuses-file"),
    LogLine("refuses-file", "{program}: unknown variable '{option...}'", "refused"),
    LogLine("refuses-file", "unknown option '{option...}'", "refused"),
)  # fmt: skip
"""The log patterns common to all servers, including group members."""

STOPS: Final = LogLine(
    "stops", "Received SHUTDOWN from user {user...}. Shutting down", "ordered", at="stopped",
    suffix=" mysqld (Version: 8.4.2).",
)  # fmt: skip

MYSQL_LOG: Final = ProgramLog(
    "mysql",
    tags=("mysqld", "mysql", "mariadbd"),
    # "2026-12-22T15:26:46.019021Z 0 [System] [MY-010931] [Server] ", 5.6 and MariaDB without "T"
    form=(
        r"\d{4}-\d\d-\d\d[T ][ \d]\d:\d\d:\d\d\S* \d+ \[(?:Note|Warning|ERROR|System)\] "
        r"(?:\[MY-\d+\] \[\w+\] )?"
    ),
    level="System",
    begins="{at:%Y-%m-%dT%H:%M:%S}.{ms}000Z 0 [{level}] [MY-010931] [Server] ",
    file="mysql/error.log",
    values=_extract_fields,
    notices=_iter_notices,
    lines=(
        *SERVER_LINES,
        STOPS,
        LogLine("stops", "{program}: Normal shutdown", "ordered"),
        LogLine("follows", "Replica {channel...}: connected to source '{source}'", "follows"),
        LogLine(
            "follows", "Slave I/O thread{channel...}: connected to master '{source}'", "follows"
        ),
        # Error 111: the host is up and the process is gone. 110 and 113: the host does not answer.
        LogLine(
            "master-refuses", "{attempt...}: Can't connect to MySQL server on '{source}' (111",
            "cut off", at="connects found=refused", level="ERROR", suffix=")",
        ),
        LogLine(
            "master-unreachable", "{attempt...}: Can't connect to MySQL server on '{source}' (11",
            "cut off", at="connects found=silent", level="ERROR", suffix="0)",
        ),
        LogLine(
            "master-hangs",
            "{attempt...}: Lost connection to MySQL server at 'waiting for initial communication",
            "cut off", at="connects found=hung", level="ERROR", suffix=" packet'",
        ),
        LogLine("lost-master", "{error...}connecting to source '{source}'"),
        LogLine("lost-master", "{error...}connecting to master '{source}'"),
        LogLine("lost-master", "Error reading packet from server"),
        LogLine(
            "semi-sync-off", "Timeout waiting for reply of binlog", "held back",
            setting="rpl_semi_sync_source_timeout",
        ),
    ),
)  # fmt: skip
