"""Parse line-based formats such as ``redis.conf`` and ``sentinel.conf``.

Source: redis ``src/config.c`` (``loadServerConfigFromString``): a comment takes a whole line, names
are case-insensitive, and a value with spaces is quoted.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from typing import Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark

_QUOTING: Final = re.compile(r"[\"'\\]")


def read_lines(text: str, name: str) -> Directive:
    """Parse a file into one directive per line; raises SpecError for an unclosed quote."""
    lines = []
    for mark, line in numbered_lines(text, name):
        if not line.startswith("#"):
            first, *rest = split_line(line, mark, comments=False)
            # The subcommands of `sentinel` are case-insensitive too.
            if first.lower() == "sentinel" and rest:
                rest[0] = rest[0].lower()
            lines.append(Directive((first.lower(), *rest), mark))
    return Directive((), Mark(name, 1, 1), tuple(lines))


def read_hosts(text: str, name: str) -> Directive:
    """Parse ``/etc/hosts``, which has an address and its names on each line (hosts(5))."""
    entries = []
    for mark, line in numbered_lines(text, name):
        words = split_line(line, mark, comments=True)
        entries.append(Directive(tuple(words), mark))
    return Directive((), Mark(name, 1, 1), tuple(entries))


def numbered_lines(text: str, name: str) -> Iterator[tuple[Mark, str]]:
    """Yield each non-empty line, stripped, with its position."""
    for number, line in enumerate(text.split("\n"), 1):
        if stripped := line.strip():
            indentation = len(line) - len(line.lstrip())
            yield Mark(name, number, indentation + 1), stripped


def split_line(line: str, mark: Mark, *, comments: bool) -> list[str]:
    """Split a line as a shell would; with ``comments``, a # anywhere ends the line.

    Raises SpecError for an unclosed quote. The message omits the line, which may hold a password.
    """
    if not _QUOTING.search(line):
        content = line.partition("#")[0] if comments else line
        return content.split() or [""]

    try:
        return shlex.split(line, comments=comments) or [""]
    except ValueError:
        raise mark.error("a quote is never closed on this line") from None
