"""Detect files that are no configuration: logs, tables, binaries and empty files.

A configuration file never has a time at the beginning of most lines.
"""

from __future__ import annotations

import csv
import re
from collections.abc import Mapping
from typing import Final

from sengu.models.assembly.configs.programs import PROGRAMS

_LOOKED_AT: Final = 200
"""Lines: enough to recognise a log, whose first ones may be of another program."""

_SAMPLE: Final = 1000
"""Characters, of which a binary file has many that are not printable."""

_TIMED: Final = re.compile(
    r"[\[({\"' ]*(?:\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d|[A-Z][a-z]{2} +\d{1,2} \d\d:\d\d:\d\d"
    r"|\S+ \S+ \S+ \[\d\d/[A-Z][a-z]{2}/\d{4}:"
    r"|\d+:[XMSC] \d{1,2} [A-Z][a-z]{2} |\d{6} +\d{1,2}:\d\d:\d\d|(?:level|ts|time)\":)"
)
"""ISO 8601, syslog, web servers, Redis, MySQL until 5.6, and JSON."""

_LOGS: Final[Mapping[str, re.Pattern[str]]] = {
    **{program.name: re.compile(program.log) for program in PROGRAMS},
    "PostgreSQL": re.compile(r"postgres\[|\b(?:LOG|FATAL|PANIC|STATEMENT): "),
}
"""Log line pattern of each program; the one with most matching lines wins."""

_POSTGRESQL: Final = re.compile(
    r"^[ \t]*#?[ \t]*(?:listen_addresses|shared_buffers|wal_level|max_wal_senders|hot_standby"
    r"|primary_conninfo|synchronous_standby_names|restore_command)(?:[ \t]*=|[ \t]+['\w])"
    r"|^[ \t]*(?:local|host(?:(?:no)?(?:ssl|gssenc))?)[ \t]+\S+[ \t]+\S+[ \t].*"
    r"\b(?:trust|reject|md5|password|scram-sha-256|peer|ident|cert)\b",
    re.MULTILINE,
)
"""Signatures from PostgreSQL's manual: "Server Configuration", "The pg_hba.conf File"."""

_INSTEAD: Final = "sengu reads configuration files"
_SEE: Final = "to see what happened: sengu explain FILES"


def describe_non_config(text: str, name: str) -> str:
    """Describe a file that is no configuration; empty if it may be one, or a design."""
    lines = [line for line in text.split("\n", _LOOKED_AT)[:_LOOKED_AT] if line.strip()]
    if not text.strip():
        return "the file is empty"
    if text.count("\ufffd", 0, _SAMPLE) > _SAMPLE // 10:
        return "this is a binary file"
    if name.lower().endswith((".csv", ".tsv")) or _is_table(lines):
        return f"this is a CSV file; {_INSTEAD}; for a list of outages: sengu learn FILE"
    if _is_reply(lines):
        return "this is the output of redis-cli; pass redis.conf or sentinel.conf instead"
    if 2 * sum(_TIMED.match(line) is not None for line in lines) > len(lines):
        counts = {
            program: sum(words.search(line) is not None for line in lines)
            for program, words in _LOGS.items()
        }
        program = max(counts, key=lambda name: counts[name])
        of = f" of {program}" if counts[program] else ""
        return f"this is a log{of}; {_INSTEAD}; {_SEE}"
    return ""


OF_POSTGRESQL: Final = (
    "this is a file of PostgreSQL itself; sengu reads that of Patroni, which replaces a failed "
    "primary: patroni.yml; without Patroni, a standby's postgresql.auto.conf"
)


def is_of_postgresql(text: str) -> bool:
    """Whether it is a ``postgresql.conf`` or a ``pg_hba.conf``, if it is no other program's."""
    return _POSTGRESQL.search(text) is not None


def _is_reply(lines: list[str]) -> bool:
    """Return whether names and values alternate line by line, as in a reply to ``CONFIG GET``."""
    words = {re.sub(r'^ *\d+\) "(.*)"$', r"\1", line) for line in lines}
    return len(words & _REPLY_NAMES) > 2


_REPLY_NAMES: Final = {
    *("port", "appendonly", "appendfsync", "save", "dbfilename", "min-replicas-to-write"),
    *("maxmemory-policy", "quorum", "down-after-milliseconds", "num-other-sentinels", "runid"),
}


def _is_table(lines: list[str]) -> bool:
    """Whether each line has as many values as the first one has names, three at least."""
    signs = {*re.findall(r"[,;\t]", lines[0])}
    if len(lines) < 2 or len(signs) != 1 or not _HEAD.fullmatch(lines[0]):
        return False
    return len({len(row) for row in csv.reader(lines, delimiter=min(signs))}) == 1


_HEAD: Final = re.compile(r"[\w \"-]+(?:[,;\t][\w \"-]+){2,}")
