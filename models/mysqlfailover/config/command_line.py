"""Split a mysqlfailover command into its options, as the tool's parser does.

Source: MySQL Utilities 1.6.5, ``scripts/mysqlfailover.py`` and ``add_failover_options`` in
``common/options.py``. The parser is Python's ``optparse``: a long option may be abbreviated, and
short options may be combined.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import takewhile
from typing import Final, NamedTuple

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.lines import numbered_lines, split_line

_SWITCHES: Final = ("force", "pedantic", "no-keyboard", "verbose", "help", "license", "version")
_WITH_VALUE: Final = (
    *("master", "slaves", "candidates", "discover-slaves-login", "rpl-user", "failover-mode"),
    *("interval", "ping", "timeout", "connection-timeout", "master-fail-retry"),
    *("exec-before", "exec-after", "exec-fail-check", "exec-post-failover", "script-threshold"),
    *("max-position", "seconds-behind", "daemon", "pidfile", "report-values", "log", "log-age"),
    *("ssl", "ssl-ca", "ssl-cert", "ssl-key"),
)
_SHORT: Final = {"i": "interval", "f": "failover-mode", "p": "pedantic", "v": "verbose"}

_PROGRAM: Final = re.compile(r"mysqlfailover(?:\.py)?[\"']?(?=\s)")
_SHELL_OPERATOR: Final = re.compile(r"\d?[<>]|[&|;]")


class Argument(NamedTuple):
    """An option under its full name, its value (empty for a switch), and its position."""

    name: str
    value: str
    mark: Mark


def spellings(name: str) -> list[str]:
    """Return the flags that stand for an option, starting with its full name."""
    prefixes = (name[:end] for end in range(len(name), 0, -1))
    short = [f"-{letter}" for letter, long in _SHORT.items() if long == name]
    return [f"--{prefix}" for prefix in prefixes if _full_name(prefix) == name] + short


def find_commands(text: str, file: str) -> Iterator[list[Argument]]:
    """Yield the options of each mysqlfailover command in a script or systemd unit."""
    for lines in _logical_lines(text, file):
        command = " ".join(line.removesuffix("\\") for _, line in lines)
        if (program := _PROGRAM.search(command)) is None:
            continue
        rest = command[program.end() :]
        for quote in "'\"":  # as in sh -c 'mysqlfailover ...'
            if command[: program.end()].count(quote) % 2:
                rest = rest.partition(quote)[0]
        words = split_line(rest, lines[0][0], comments=True)
        arguments = takewhile(lambda word: not _SHELL_OPERATOR.match(word), words)
        yield [
            Argument(name, value, _locate(flag, lines))
            for flag, name, value in _parse([word.removesuffix(";") for word in arguments])
        ]


def _logical_lines(text: str, file: str) -> Iterator[list[tuple[Mark, str]]]:
    """Group the lines that a backslash joins. As in systemd, comments between them are skipped."""
    lines = []
    for mark, line in numbered_lines(text, file):
        if line[0] not in "#;":
            lines.append((mark, line))
            if not line.endswith("\\"):
                yield lines
                lines = []
    if lines:
        yield lines


def _parse(words: list[str]) -> Iterator[tuple[str, str, str]]:
    """Yield each option's flag as written, its full name and its value."""
    while words:
        word = words.pop(0)
        flag, equals, value = word.partition("=")
        if re.match(r"--\w", word):
            name = _full_name(flag[2:])
        elif re.match(r"-[a-z]", word, re.IGNORECASE):
            flag, name, equals, value = word[:2], _SHORT.get(word[1], word[:2]), word[2:], word[2:]
            if name in _SWITCHES and value:
                words.insert(0, f"-{value}")
        else:
            continue
        if name in _WITH_VALUE and not equals and words and not words[0].startswith("--"):
            value = words.pop(0)
        yield flag, name, value if name in _WITH_VALUE else ""


def _full_name(prefix: str) -> str:
    """Return the only option that begins with ``prefix``, or else ``prefix`` itself."""
    names = [name for name in (*_SWITCHES, *_WITH_VALUE) if name.startswith(prefix)]
    return names[0] if len(names) == 1 else prefix


def _locate(flag: str, lines: list[tuple[Mark, str]]) -> Mark:
    pattern = re.compile(rf"(?<![\w-]){re.escape(flag)}" + r"(?![\w-])" * flag.startswith("--"))
    for mark, line in lines:
        if match := pattern.search(line):
            return Mark(mark.source, mark.line, mark.column + match.start())
    return lines[0][0]
