"""Line edits that change one value and preserve all other formatting.

Each function returns an edit: it takes a line and returns its replacement, or None if the line is
not as expected and must be edited manually.
"""

import re
from collections.abc import Callable, Sequence
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.spec.errors import Mark
from sengu.sim.clock import NS_PER_S, parse_duration

LineEdit = Callable[[str], str | None]

_SEPARATOR: Final = r"""["']?(?:\s*[:=]\s*|\s+)["']?"""
"""The separator of a name and its value: `ttl: 30`, `"interval": "10s"`, `inter 3s`."""

_KEY: Final = re.compile(r"""\s*(["']?)[\w-]+\1\s*:""")

_TIME: Final = re.compile(r"(\d+(?:\.\d+)?)([a-z]*)")
_UNITS_NS: Final = {"ms": NS_PER_S // 1000, "s": NS_PER_S, "m": 60 * NS_PER_S}


class Edit(NamedTuple):
    """An edit of one line, with the text to write manually if the edit fails."""

    mark: Mark
    change: LineEdit
    wanted: str


def manual_edit(line: str) -> None:
    """Return None for any line, which means that the change must be made manually."""


def replace_value(words: Sequence[str], value: str) -> LineEdit:
    """Replace the last of these words with another value, unless it is a placeholder."""
    *names, old = words
    if is_placeholder(old):
        return manual_edit

    option = _SEPARATOR.join(map(re.escape, names))
    pattern = re.compile(
        rf"(?<![\w-])({option}{_SEPARATOR}){re.escape(old)}(?![\w.-])", re.IGNORECASE
    )

    def change(line: str) -> str | None:
        match = pattern.search(line)
        if match is None:
            return None
        return line[: match.end(1)] + value + line[match.end() :]

    return change


def insert_line_before(text: str) -> LineEdit:
    """Insert a line above, with the same indentation."""
    return lambda line: f"{_indentation(line)}{text}\n{line}"


def insert_entry_before(key: str, value: str, *, alone: bool) -> LineEdit:
    """Insert a YAML or JSON entry above an existing one, with the same quoting and comma.

    If a quoted entry is ``alone`` in its section, the edit fails: it is unclear whether a comma is
    needed.
    """

    def change(line: str) -> str | None:
        match = _KEY.match(line)
        if match is None:
            return None

        existing_quote = match[1]
        comma = "," if line.rstrip().endswith((",", "{", "[")) else ""
        if alone and existing_quote and not comma:
            return None

        quote = existing_quote if comma else ""
        return f"{_indentation(line)}{quote}{key}{quote}: {value}{comma}\n{line}"

    return change


def insert_inline_entry(section: str, key: str, value: str) -> LineEdit:
    """Insert an entry into a one-line section such as ``dcs: {ttl: 30}``."""
    name = rf"""(?<![\w-]){re.escape(section)}["']?\s*:""" if section else "^"
    opening = re.compile(rf"""{name}\s*\{{\s*(?=(["']?)\w)""")

    def change(line: str) -> str | None:
        match = opening.search(line)
        if match is None:
            return None

        quote = match[1]
        entry = f"{quote}{key}{quote}: {value}, "
        return f"{line[: match.end()]}{entry}{line[match.end() :]}"

    return change


def insert_line_after(text: str) -> LineEdit:
    """Insert a line below, with the same indentation."""
    return lambda line: f"{line}\n{_indentation(line)}{text}"


def insert_after_word(word: str, text: str) -> LineEdit:
    """Insert words after a given word of the line."""

    def change(line: str) -> str | None:
        match = re.search(rf"(?<!\S){re.escape(word)}(?!\S)|(?<=/){re.escape(word)}(?!\S)", line)
        if match is None:
            return None
        return f"{line[: match.end()]} {text}{line[match.end() :]}"

    return change


def format_like(value: str, old: str, unit: str) -> str:
    """Format a duration such as ``20s`` in the file's style; bare numbers are in ``unit``.

    A value without a unit is returned unchanged. The unit ``min`` is never written, because it is
    valid only in designs. Raises ValueError if the value is not a whole number of the file's unit.
    """
    if value.lstrip("-").isdecimal():
        return value

    value_ns = parse_duration(value)
    match = _TIME.fullmatch(old.lower())
    file_unit = match[2] if match and match[2] in _UNITS_NS else ""
    if file_unit and value_ns % _UNITS_NS[file_unit]:
        file_unit = "s" if value_ns % NS_PER_S == 0 else "ms"

    effective_unit = file_unit or unit
    count, remainder_ns = divmod(value_ns, _UNITS_NS[effective_unit])
    if remainder_ns:
        raise ValueError(f"{value} is not a whole number of {effective_unit}")
    return f"{count}{file_unit}"


def _indentation(line: str) -> str:
    return line[: len(line) - len(line.lstrip())]
