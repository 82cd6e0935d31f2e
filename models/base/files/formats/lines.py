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
    """The file as a directive that holds all lines; raises SpecError for an open quote."""
    lines = []
    for mark, line in numbered(text, name):
        if not line.startswith("#"):
            first, *rest = words_of(line, mark, comments=False)
            # Each command of `sentinel` has a name of its own, which takes any case too.
            if first.lower() == "sentinel" and rest:
                rest[0] = rest[0].lower()
            lines.append(Directive((first.lower(), *rest), mark))
    return Directive((), Mark(name, 1, 1), tuple(lines))


def read_hosts(text: str, name: str) -> Directive:
    """``/etc/hosts``: an address and its names on each line (hosts(5))."""
    found = ((mark, words_of(line, mark, comments=True)) for mark, line in numbered(text, name))
    return Directive(
        (), Mark(name, 1, 1), tuple(Directive(tuple(words), mark) for mark, words in found)
    )


def numbered(text: str, name: str) -> Iterator[tuple[Mark, str]]:
    """Each line that is not empty, without the space around it, and its place."""
    for number, line in enumerate(text.split("\n"), 1):
        if stripped := line.strip():
            yield Mark(name, number, len(line) - len(line.lstrip()) + 1), stripped


def words_of(line: str, mark: Mark, *, comments: bool) -> list[str]:
    """The words of a line, as a shell would take them; ``comments``: # ends the line anywhere.

    Raises SpecError, without the line in it: there may be a password behind the open quote.
    """
    if not _QUOTING.search(line):
        return (line.partition("#")[0] if comments else line).split() or [""]
    try:
        return shlex.split(line, comments=comments) or [""]
    except ValueError:
        raise mark.error("a quote is never closed on this line") from None
