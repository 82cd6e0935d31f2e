"""Error messages of database drivers, as they appear in an application's log.

Sources: libpq (``fe-connect.c``, ``fe-misc.c``), the errors of the data stores and ProxySQL,
pgjdbc, HikariCP, redis-py, Jedis, Lettuce, node-postgres, Go's ``net`` and the errno names. The
surrounding log format is arbitrary.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, Literal

from sengu.models.base.log_lines import LogLine, Meaning, ProgramLog

GENERIC_ERRORS: Final = (
    "onnection refused",
    "onnection reset by peer",
    "onnection timed out",
    "No route to host",
    "no route to host",
    "Host is unreachable",
    "Network is unreachable",
    "i/o timeout",
    "roken pipe",
    "context deadline exceeded",
    "unexpected EOF",
    "ECONNREFUSED",
    "ECONNRESET",
    "ETIMEDOUT",
    "EHOSTUNREACH",
    # Python 3.11, asyncio: `_sock_connect_cb` in selector_events.py, and `IncompleteReadError`.
    "Connect call failed",
    " bytes read on a total of ",
)
"""Generic connection errors, which are also logged by programs that use no data store."""

DRIVER_ERROR_WORDS: Final = (
    "timed out",
    "Timeout",
    "an't connect",
    "annot connect",
    "ould not connect",
    "nable to connect",
    "ailed to connect",
    "onnection is closed",
    "onnection closed",
    "onnection lost",
    "onnection failed",
    "ConnectionError",
    "ConnectionException",
    "OperationalError",
    "read-only",
    "read only",
)
"""Typical words in the errors of drivers that are not listed here (a heuristic). They count only
while the servers also log a fault.
"""

CAUSE_MESSAGES: Final[Mapping[str, Meaning]] = {
    "too many clients already": "overloaded",
    "remaining connection slots are reserved": "overloaded",
    "Too many connections": "overloaded",
    "max number of clients reached": "overloaded",
    "could not extend file": "full disk",
    "could not write to file": "full disk",
    "MISCONF ": "full disk",
    "OOM command not allowed": "full memory",
}
"""Error messages in which a server states the cause of the failure."""

WRITE_ERRORS: Final = (
    *CAUSE_MESSAGES,
    # PostgreSQL
    "server closed the connection unexpectedly",
    "in a read-only transaction",
    "the database system is ",
    "terminating connection due to ",
    "timeout expired",
    "SSL connection has been closed unexpectedly",
    "session is read-only",
    "session is not read-only",
    "could not connect to server",
    "This connection has been closed",
    "sending to the backend",
    "The connection attempt failed",
    "Connection is not available, request timed out",
    "driver: bad connection",
    "refused. Check that the hostname and port",
    "SSL SYSCALL error: EOF detected",
    "Connection terminated unexpectedly",
    "Connection terminated due to connection timeout",
    "QueuePool limit of size",
    # MySQL
    "Can't connect to MySQL server on",
    "Communications link failure",
    "Lost connection to MySQL server",
    "MySQL server has gone away",
    "read-only option so it cannot execute",
    "WSREP has not yet prepared node",
    "The server is currently in offline mode",
    "Error on observer while running replication hook",
    "Max connect timeout reached while reaching hostgroup",
    # Redis
    "READONLY You can't write against",
    "No master found for",
    " is loading the dataset in memory",
    "Timeout reading from",
    "Timeout connecting to",
    "NOREPLICAS Not enough good replicas",
    "MASTERDOWN Link with MASTER is down",
    "All sentinels down",
    "Could not get a resource from the pool",
    "Connection closed by server",
    "Redis command timed out",
    "Command timed out after",
    *GENERIC_ERRORS,
    *DRIVER_ERROR_WORDS,
)

WriteFailure = Literal["refused", "silent", "read-only", "closed"]
"""The failure mode of a write: refused, no reply, read-only server, or closed connection."""

_MYSQL_ERRORS: Final[Mapping[WriteFailure, str]] = {
    "refused": "(2003, \"Can't connect to MySQL server on '{address}' (111)\")",
    "silent": "(2013, 'Lost connection to MySQL server during query')",
    "read-only": "(1290, 'The MySQL server is running with the --read-only option so it cannot "
    "execute this statement')",
    "closed": "(2006, 'MySQL server has gone away')",
}

DRIVER_MESSAGES: Final[Mapping[str, Mapping[WriteFailure, str]]] = {
    "postgresql": {
        "refused": 'connection to server at "{address}", port 5432 failed: Connection refused',
        "silent": 'connection to server at "{address}", port 5432 failed: timeout expired',
        "read-only": "cannot execute INSERT in a read-only transaction",
        "closed": "server closed the connection unexpectedly",
    },
    "redis": {
        "refused": "Error 111 connecting to {address}:6379. Connection refused.",
        "silent": "Timeout reading from {address}:6379",
        "read-only": "READONLY You can't write against a read only replica.",
        "closed": "Connection closed by server.",
    },
    "mysql": _MYSQL_ERRORS,
    "galera": _MYSQL_ERRORS,
    "group_replication": _MYSQL_ERRORS,
}
"""The message of psycopg, redis-py or PyMySQL for each failure mode, by data store."""

APPLICATION_LOG: Final = ProgramLog(
    "application",
    lines=(
        *(LogLine("not-written", text) for text in WRITE_ERRORS),
        # PostgreSQL logs the same line.
        LogLine(
            "duplicate",
            "Key ({column...})=({value...}) already exists",
            shared_id="{column}={value}",
        ),
    ),
)
