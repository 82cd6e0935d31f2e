"""Detect files that are not configuration: logs, tables and empty files.

A log is recognised by a timestamp at the start of most lines.
"""

import csv
import re
from collections.abc import Mapping
from typing import Final

from sengu.experiments.config_files.assembly.programs import PROGRAMS

_SAMPLE_LINES: Final = 200
"""Enough lines to recognise a log that starts with another program's output."""

_TIMESTAMP: Final = re.compile(
    r"[\[({\"' ]*(?:\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d|[A-Z][a-z]{2} +\d{1,2} \d\d:\d\d:\d\d"
    r"|\S+ \S+ \S+ \[\d\d/[A-Z][a-z]{2}/\d{4}:"
    r"|\d+:[XMSC] \d{1,2} [A-Z][a-z]{2} |\d{6} +\d{1,2}:\d\d:\d\d|(?:level|ts|time)\":)"
)
"""The timestamps of ISO 8601, syslog, web servers, Redis, MySQL up to 5.6, and JSON logs."""

_LOGS: Final[Mapping[str, re.Pattern[str]]] = {
    **{program.name: re.compile(program.log) for program in PROGRAMS},
    "PostgreSQL": re.compile(r"postgres\[|\b(?:LOG|FATAL|PANIC|STATEMENT): "),
}
"""The log line pattern of each program; a log is attributed to the program that matches most lines.
"""

_POSTGRESQL: Final = re.compile(
    r"^[ \t]*#?[ \t]*(?:listen_addresses|shared_buffers|wal_level|max_wal_senders|hot_standby"
    r"|primary_conninfo|synchronous_standby_names|restore_command)(?:[ \t]*=|[ \t]+['\w])"
    r"|^[ \t]*(?:local|host(?:(?:no)?(?:ssl|gssenc))?)[ \t]+\S+[ \t]+\S+[ \t].*"
    r"\b(?:trust|reject|md5|password|scram-sha-256|peer|ident|cert)\b",
    re.MULTILINE,
)
"""Signatures from PostgreSQL's manual: "Server Configuration", "The pg_hba.conf File"."""

_REPLY_NAMES: Final = {
    "port",
    "appendonly",
    "appendfsync",
    "save",
    "dbfilename",
    "min-replicas-to-write",
    "maxmemory-policy",
    "quorum",
    "down-after-milliseconds",
    "num-other-sentinels",
    "runid",
}
"""Names in the output of redis-cli, for a Redis server or a Sentinel."""

_HEADER: Final = re.compile(r"[\w \"-]+(?:[,;\t][\w \"-]+){2,}")
"""The header of a table with at least three columns."""

POSTGRESQL_HINT: Final = (
    "this file configures PostgreSQL, not its failover; pass patroni.yml or, without Patroni, "
    "a replica's postgresql.auto.conf"
)
_EXPECTED_INPUT: Final = "sengu reads configuration files"


def describe_non_config(text: str, name: str) -> str:
    """Return the reason why a file is not configuration.

    The result is empty if the file may be a configuration or a design.
    """
    if not text.strip():
        return "the file is empty"

    sample = text.split("\n", _SAMPLE_LINES)[:_SAMPLE_LINES]
    lines = [line for line in sample if line.strip()]
    if name.lower().endswith((".csv", ".tsv")) or _is_table(lines):
        return f"this is a CSV file; {_EXPECTED_INPUT}. For a list of outages, run sengu learn FILE"
    if _is_redis_reply(lines):
        return "this is the output of redis-cli; pass redis.conf or sentinel.conf instead"

    timestamped = [line for line in lines if _TIMESTAMP.match(line)]
    if 2 * len(timestamped) > len(lines):
        return _describe_log(lines)
    return ""


def _describe_log(lines: list[str]) -> str:
    counts = {}
    for program, pattern in _LOGS.items():
        counts[program] = sum(1 for line in lines if pattern.search(line))

    likeliest = max(counts, key=lambda program: counts[program])
    suffix = f" of {likeliest}" if counts[likeliest] else ""
    return f"this is a log{suffix}; {_EXPECTED_INPUT}"


def is_postgresql_file(text: str) -> bool:
    """Return whether a text looks like ``postgresql.conf`` or ``pg_hba.conf``."""
    return _POSTGRESQL.search(text) is not None


def _is_redis_reply(lines: list[str]) -> bool:
    """Return whether names and values alternate line by line, as in a reply to ``CONFIG GET``."""
    words = {re.sub(r'^ *\d+\) "(.*)"$', r"\1", line) for line in lines}
    return len(words & _REPLY_NAMES) > 2


def _is_table(lines: list[str]) -> bool:
    """Return whether a header of three or more names is followed by rows of the same length."""
    delimiters = {*re.findall(r"[,;\t]", lines[0])}
    if len(lines) < 2 or len(delimiters) != 1 or not _HEADER.fullmatch(lines[0]):
        return False

    rows = csv.reader(lines, delimiter=delimiters.pop())
    return len({len(row) for row in rows}) == 1
