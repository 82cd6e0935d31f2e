"""Line edits that change one value and preserve all other formatting.

Each function makes a change: it gets a line, and returns what takes its place, or None if the line
is not as expected. Then a person has to write it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.placeholders import is_placeholder
from sengu.sim.clock import NS_PER_S, parse_duration

LineEdit = Callable[[str], str | None]

_BETWEEN: Final = r"""["']?(?:\s*[:=]\s*|\s+)["']?"""
"""The separator of a name and its value: `ttl: 30`, `"interval": "10s"`, `inter 3s`."""

_KEY: Final = re.compile(r"""\s*(["']?)[\w-]+\1\s*:""")

_TIME: Final = re.compile(r"(\d+(?:\.\d+)?)([a-z]*)")
_UNITS_NS: Final = {"ms": NS_PER_S // 1000, "s": NS_PER_S, "m": 60 * NS_PER_S}


class Edit(NamedTuple):
    """A change of one line, and the words to be written if it cannot be made."""

    mark: Mark
    change: LineEdit
    wanted: str


def by_hand(line: str) -> None:
    """An edit that cannot be automated: an operator has to make it."""


def other_value(words: Sequence[str], value: str) -> LineEdit:
    """Replace the last of these words with another value, unless it is a placeholder."""
    *names, old = words
    if is_placeholder(old):
        return by_hand
    option = _BETWEEN.join(map(re.escape, names))
    pattern = re.compile(
        rf"(?<![\w-])({option}{_BETWEEN}){re.escape(old)}(?![\w.-])", re.IGNORECASE
    )

    def change(line: str) -> str | None:
        found = pattern.search(line)
        return line[: found.end(1)] + value + line[found.end() :] if found else None

    return change


def line_before(text: str) -> LineEdit:
    """Insert a line above, with the same indentation."""
    return lambda line: f"{_indentation(line)}{text}\n{line}"


def entry_before(key: str, value: str, *, alone: bool) -> LineEdit:
    """A new entry of YAML or JSON above another one, with quotes and a comma if that has them.

    Of a quoted one that is ``alone`` in its section, nobody can tell whether it wants a comma.
    """

    def change(line: str) -> str | None:
        found = _KEY.match(line)
        comma = "," if line.rstrip()[-1:] in (",", "{", "[") else ""
        if found is None or (alone and found[1] and not comma):
            return None
        quote = found[1] if comma else ""
        return f"{_indentation(line)}{quote}{key}{quote}: {value}{comma}\n{line}"

    return change


def entry_within(section: str, key: str, value: str) -> LineEdit:
    """A new entry in the braces of a section that stands on one line: ``dcs: {ttl: 30}``."""
    name = rf"""(?<![\w-]){re.escape(section)}["']?\s*:""" if section else "^"
    opened = re.compile(rf"""{name}\s*\{{\s*(?=(["']?)\w)""")

    def change(line: str) -> str | None:
        found = opened.search(line)
        if found is None:
            return None
        entry = f"{found[1]}{key}{found[1]}: {value}, "
        return f"{line[: found.end()]}{entry}{line[found.end() :]}"

    return change


def line_after(text: str) -> LineEdit:
    """Insert a line below, with the same indentation."""
    return lambda line: f"{line}\n{_indentation(line)}{text}"


def behind(word: str, text: str) -> LineEdit:
    """Insert words after a given word of the line."""

    def change(line: str) -> str | None:
        found = re.search(rf"(?<!\S){re.escape(word)}(?!\S)|(?<=/){re.escape(word)}(?!\S)", line)
        return f"{line[: found.end()]} {text}{line[found.end() :]}" if found else None

    return change


def in_style(value: str, old: str, unit: str) -> str:
    """Format a duration such as ``20s`` in the file's style; bare numbers are in ``unit``.

    Without any unit it is a number, which has none either. No program knows the ``min`` of a
    design. Raises ValueError if the file can only have whole units, and this is none.
    """
    if value.lstrip("-").isdecimal():
        return value
    value_ns = parse_duration(value)
    match = _TIME.fullmatch(old.lower())
    own = match[2] if match and match[2] in _UNITS_NS else ""
    if own and value_ns % _UNITS_NS[own]:
        own = "s" if value_ns % NS_PER_S == 0 else "ms"
    if value_ns % _UNITS_NS[own or unit]:
        raise ValueError(f"{value} is not a whole number of {own or unit}")
    return f"{value_ns // _UNITS_NS[own or unit]}{own}"


def _indentation(line: str) -> str:
    return line[: len(line) - len(line.lstrip())]
