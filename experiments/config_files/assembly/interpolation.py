"""Compose's variable interpolation, and the env files that supply the variables.

Source: the Compose Specification, "Interpolation" and "Env_file format".
"""

import os
import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final

from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark

_REFERENCE: Final = re.compile(
    r"\$(?:\$|(?P<bare>[A-Za-z_]\w*)|\{(?P<name>\w+)(?P<sign>:?[-+?]|(?=\})))"
)
_ASSIGNMENT: Final = re.compile(
    r"""^[ \t]*(?:export )?[ \t]*([\w.-]+)[ \t]*[=:][ \t]*(?:'([^']*)'|"((?:\\.|[^"\\])*)"|(.*))""",
    re.MULTILINE,
)
_MAX_DEPTH: Final = 20
_MAX_LENGTH: Final = 100_000


def interpolate(
    text: str, values: Mapping[str, str], defaults: list[str] | None = None, depth: int = 0
) -> str:
    """Substitute variables. An unset variable without a default is left as a placeholder.

    Each text that stands in for an unset variable is appended to ``defaults``.
    """
    result = ""
    position = 0
    while len(result) < _MAX_LENGTH:
        match = _REFERENCE.search(text, position)
        if match is None:
            break
        end = _find_closing_brace(text, match.end()) if match["name"] else match.end()
        if end is None or depth > _MAX_DEPTH:
            break

        name = match["bare"] or match["name"] or ""
        sign = match["sign"] or ""
        value = values.get(name)
        # With a colon, an empty variable counts as unset.
        is_set = bool(value) if sign.startswith(":") else value is not None
        uses_default = sign.endswith("-") and not is_set
        uses_alternative = sign.endswith("+") and is_set

        if match[0] == "$$":
            value = "$"
        elif uses_default or uses_alternative:
            value = interpolate(text[match.end() : end - 1], values, defaults, depth + 1)
        elif sign.endswith("+"):
            value = ""
        elif value is None:
            value = f"${{{name}}}" if sign else text[match.start() : end]

        if defaults is not None and name not in values and sign.endswith(("-", "+")):
            defaults.append(value)
        result += text[position : match.start()] + value
        position = end
    return result + text[position:]


def _find_closing_brace(text: str, start: int) -> int | None:
    """Return the position after the brace that closes a reference; None if there is none."""
    depth = 1
    for brace in re.compile("[{}]").finditer(text, start):
        depth += 1 if brace[0] == "{" else -1
        if depth == 0:
            return brace.end()
    return None


def interpolate_directive(line: Directive, values: Mapping[str, str]) -> Directive:
    """Substitute the variables in a directive and in its children."""
    defaults = list(line.mark.defaults)
    words = [interpolate(word, values, defaults) if "$" in word else word for word in line.words]
    mark = replace(line.mark, defaults=tuple(defaults)) if defaults else line.mark

    children = tuple(interpolate_directive(child, values) for child in line.inside)
    return Directive(tuple(words), mark, children)


def read_env_file(file: Path, values: Mapping[str, str] | None = None) -> dict[str, Directive]:
    """Return the variables of an env file; values may refer to ``values`` and to earlier lines."""
    text = read_text_or_empty(file)
    known = dict(values or {})
    variables = {}
    line_number = 1
    position = 0

    for match in _ASSIGNMENT.finditer(text):
        line_number += text.count("\n", position, match.start())
        position = match.start()

        name, single_quoted, double_quoted, unquoted = match.groups()
        if single_quoted is not None:
            value = single_quoted
        elif double_quoted is not None:
            value = interpolate(double_quoted.replace('\\"', '"'), known)
        else:
            without_comment = unquoted.partition(" #")[0]
            value = interpolate(without_comment.strip(), known)

        known[name] = value
        variables[name] = Directive((name, value), Mark(os.path.normpath(file), line_number, 1))
    return variables
