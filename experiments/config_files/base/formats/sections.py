"""Parse formats with sections: ``haproxy.cfg`` and ``my.cnf``.

Sources: HAProxy's manual, section 2.2 (quoting and escaping); MySQL's manual, "Using Option Files".
"""

import re
from collections.abc import Iterable
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.spec.errors import Mark

_VALUE: Final = re.compile(r"""(?:"[^"]*"|'[^']*'|\\.|[^#"'\\])*""")
"""The text before a comment, which starts at any unquoted # (``mysys/my_default.cc``)."""


def read_ini(text: str, name: str) -> Directive:
    """Parse ``my.cnf`` into sections such as ``mysqld``.

    MySQL treats ``sync-binlog``, ``sync_binlog`` and ``loose_sync_binlog`` as one option.
    """
    lines = ((mark, _strip_comment(line)) for mark, line in numbered_lines(text, name))
    return _parse_sections(lines, name)


def option_name(name: str) -> str:
    """Normalise a MySQL option name: ``loose_Sync_Binlog`` becomes ``sync-binlog``."""
    return name.lower().replace("_", "-").removeprefix("loose-")


def normalise_option(line: Directive) -> Directive:
    """Return a MySQL option with its normalised name, recording a ``loose_`` prefix."""
    name, *values = line.words
    is_loose = name.lower().startswith("loose")
    return Directive((option_name(name), *values), line.mark, is_loose=is_loose)


def _strip_comment(line: str) -> str:
    match = _VALUE.match(line)
    return match[0] if match and line[0] not in "#;" else line


def _parse_sections(lines: Iterable[tuple[Mark, str]], name: str) -> Directive:
    heading = Directive(("",), Mark(name, 1, 1))
    sections: list[tuple[Directive, list[Directive]]] = [(heading, [])]
    for mark, line in lines:
        if line[:1] in ("", "#", ";"):
            continue

        if line[0] == "[":
            title = line[1:].partition("]")[0].strip().lower()
            heading = Directive((title,), mark)
            sections.append((heading, []))
        elif line[0] == "!":  # an include, which has sections of its own
            include = Directive(tuple(line.split(maxsplit=1)), mark)
            sections.append((include, []))
        else:
            last_heading, options = sections[-1]
            follows_include = last_heading.words[0].startswith("!")
            if follows_include:
                options = []
                sections.append((heading, options))
            options.append(_parse_option(line, mark))

    return build_sections(sections, name)


def _parse_option(line: str, mark: Mark) -> Directive:
    """Parse ``key = value``, or a key without a value."""
    left, _, right = line.partition("=")
    key = left.split()[0] if left.strip() else ""
    value = right.strip().strip("\"'")

    words = (key, value) if value else (key,)
    return normalise_option(Directive(words, mark))


def build_sections(
    headed_lines: Iterable[tuple[Directive, list[Directive]]], name: str
) -> Directive:
    """Build the root directive of a file from its sections and their lines."""
    sections = (Directive(head.words, head.mark, tuple(lines)) for head, lines in headed_lines)
    return Directive((), Mark(name, 1, 1), tuple(sections))
