"""Split a mysqlfailover command into its options, as the tool's parser does.

Source: MySQL Utilities 1.6.5, ``scripts/mysqlfailover.py`` and ``add_failover_options`` in
``common/options.py``. The parser is Python's ``optparse``: a long option may be abbreviated, and
short options may be combined.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.formats.lines import numbered_lines, split_line
from sengu.experiments.spec.errors import Mark

_SWITCHES: Final = ("force", "pedantic", "no-keyboard", "verbose", "help", "license", "version")
_WITH_VALUE: Final = (
    # Servers and accounts
    "master",
    "slaves",
    "candidates",
    "discover-slaves-login",
    "rpl-user",
    # Detection and failover
    "failover-mode",
    "interval",
    "ping",
    "timeout",
    "connection-timeout",
    "master-fail-retry",
    # Scripts
    "exec-before",
    "exec-after",
    "exec-fail-check",
    "exec-post-failover",
    "script-threshold",
    # Reports and the daemon
    "max-position",
    "seconds-behind",
    "daemon",
    "pidfile",
    "report-values",
    "log",
    "log-age",
    # TLS
    "ssl",
    "ssl-ca",
    "ssl-cert",
    "ssl-key",
)
_SHORT: Final = {"i": "interval", "f": "failover-mode", "p": "pedantic", "v": "verbose"}

_PROGRAM: Final = re.compile(r"mysqlfailover(?:\.py)?[\"']?(?=\s)")
_SHELL_OPERATOR: Final = re.compile(r"\d?[<>]|[&|;]")


class CommandOption(NamedTuple):
    """An option under its full name, its value (empty for a switch), and its position."""

    name: str
    value: str
    mark: Mark


def spellings(name: str) -> list[str]:
    """Return the flags that stand for an option, starting with its full name."""
    prefixes = (name[:end] for end in range(len(name), 0, -1))
    long_flags = [f"--{prefix}" for prefix in prefixes if _full_name(prefix) == name]
    short_flags = [f"-{letter}" for letter, option in _SHORT.items() if option == name]
    return long_flags + short_flags


def find_commands(text: str, file: str) -> Iterator[list[CommandOption]]:
    """Yield the options of each mysqlfailover command in a script or systemd unit."""
    for lines in _logical_lines(text, file):
        command = " ".join(line.removesuffix("\\") for _, line in lines)
        program = _PROGRAM.search(command)
        if program is None:
            continue

        first_mark, _ = lines[0]
        words = _split_arguments(command, program.end(), first_mark)
        yield [
            CommandOption(name, value, _locate(flag, lines)) for flag, name, value in _parse(words)
        ]


def _split_arguments(command: str, start: int, mark: Mark) -> list[str]:
    """Return the words from ``start`` up to a shell operator, or the end of an enclosing quote."""
    rest = command[start:]
    for quote in "'\"":
        is_open = command[:start].count(quote) % 2 == 1  # as in sh -c 'mysqlfailover ...'
        if is_open:
            rest, _, _ = rest.partition(quote)

    words = []
    for word in split_line(rest, mark):
        if _SHELL_OPERATOR.match(word):
            break
        words.append(word.removesuffix(";"))
    return words


def _logical_lines(text: str, file: str) -> Iterator[list[tuple[Mark, str]]]:
    """Group the lines that a backslash joins. As in systemd, comments between them are skipped."""
    lines = []
    for mark, line in numbered_lines(text, file):
        if line.startswith(("#", ";")):
            continue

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
        if re.match(r"--\w", word):
            flag, equals, value = word.partition("=")
            name = _full_name(flag.removeprefix("--"))
            has_value = bool(equals)
        elif re.match(r"-[a-z]", word, re.IGNORECASE):
            flag = word[:2]
            value = word[2:]
            name = _SHORT.get(word[1], flag)
            has_value = bool(value)
            if name in _SWITCHES and has_value:
                # The rest of the word is more short options, as in -pv.
                words.insert(0, f"-{value}")
        else:
            continue

        if name not in _WITH_VALUE:
            value = ""
        elif not has_value and words and not words[0].startswith("--"):
            value = words.pop(0)

        # A password with a space or a quote splits an account, or joins it to the next option.
        if ":" in value and words and re.match(r"[^-].*@", words[0]):
            value += words.pop(0)
        value, _, _ = value.partition(" --")
        yield flag, name, value


def _full_name(prefix: str) -> str:
    """Return the only option that begins with ``prefix``, or else ``prefix`` itself."""
    names = [name for name in (*_SWITCHES, *_WITH_VALUE) if name.startswith(prefix)]
    return names[0] if len(names) == 1 else prefix


def _locate(flag: str, lines: list[tuple[Mark, str]]) -> Mark:
    pattern = rf"(?<![\w-]){re.escape(flag)}"
    if flag.startswith("--"):
        # Only a short flag can be followed directly by its value.
        pattern += r"(?![\w-])"

    for mark, line in lines:
        if match := re.search(pattern, line):
            return Mark(mark.source, mark.line, mark.column + match.start())

    first_mark, _ = lines[0]
    return first_mark
