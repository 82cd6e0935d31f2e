"""Render the templates of a Helm chart with its values, like ``helm template``.

The release is named after the chart. What cannot be evaluated becomes a placeholder.

Sources: Go's ``text/template``; Helm's "Chart Template Guide".
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any, Final, NamedTuple

from sengu.models.assembly.configs.kubernetes.helm_functions import (
    FUNCTIONS,
    as_text,
    index,
    load_values,
    merged,
)
from sengu.models.assembly.configs.text import text_or_nothing
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.shell.files import Span, Text

_VALUES: Final = "values.yaml"
_MOST_STEPS: Final = 20_000
_MOST_CHARACTERS: Final = 1_000_000
_STRING: Final = r'"(?:\\.|[^"\\\n])*+"|`[^`]*+`'
_ACTION: Final = rf"/\*.{{0,9000}}?\*/|(?:{_STRING}|(?!\s-\}})[^\"`{{}}])*+"
_TAG: Final = re.compile(rf"\{{\{{(-\s)?\s*+({_ACTION})(\s-)?\s*+\}}\}}", re.DOTALL)
"""``{{- action -}}``; its groups are the left trim marker, the action, and the right marker."""

_TOKEN: Final = re.compile(rf"{_STRING}|\)[.\w]*|[(|]|[^\s()|]+")
"""A string, ``)`` with the fields after it, ``(``, ``|``, or a word."""

_ASSIGNMENT: Final = re.compile(r"\s*((?:\$\w*\s*,?\s*)+):?=")  # $key, $value :=
_BLOCKS: Final = ("if", "with", "range", "define")
_PLACE: Final = re.compile("\0(\\d+)\0")
"""Marks the output with the line of the template that it comes from."""


class _Node(NamedTuple):
    """Text (``action`` is empty), an action, or a block with its branches."""

    action: str
    text: str
    body: list[_Node]
    otherwise: list[_Node]


def is_values_file(path: str) -> bool:
    """Whether a file holds the values of the templates beside it."""
    return Path(path).name == _VALUES and Path(path).with_name("templates").is_dir()


def render(text: str, path: str) -> Text | None:
    """Return the output of a template, each line with its origin; None if it is in no chart."""
    parents = Path(path).absolute().parents
    folder = next((parent for parent in parents if parent.name == "templates"), None)
    if folder is None or "{{" not in text or not folder.with_name(_VALUES).is_file():
        return None
    lines, number = [], 1
    with contextlib.suppress(RecursionError):
        for line in _Chart(folder.parent).run(_parse(text, marked=True)).split("\n"):
            number = int(found[1]) if (found := _PLACE.search(line)) else number
            lines.append(Span(_PLACE.sub("", line), Mark(path, number, 1)))
    return tuple(lines) or None


@lru_cache(maxsize=64)
def _parse(text: str, *, marked: bool = False) -> list[_Node]:
    """Parse a template; ``marked`` adds line numbers to the text outside ``define``."""
    top: list[_Node] = []
    # The open blocks, each with the branch that is being filled.
    blocks: list[tuple[list[_Node], _Node | None]] = [(top, None)]
    parts, number = [*_TAG.split(text), "", ""], 1  # the last text has no tag after it
    for place in range(0, len(parts), 4):
        before, trims, action = parts[place : place + 3]
        plain = before.lstrip() if place and parts[place - 1] else before
        first_line = number + before.count("\n") - plain.count("\n")
        if trims:
            plain = plain.rstrip()
        if marked and not any(block and block.action.startswith("define") for _, block in blocks):
            plain = _with_line_numbers(plain, first_line)
        branch, opened = blocks[-1]
        branch.append(_Node("", plain, [], []))
        number += before.count("\n") + action.count("\n")
        keyword, rest = _split_keyword(action)
        node = _Node(rest if keyword == "else" else action, "", [], [])
        if keyword in ("else", "end") and opened:
            blocks.pop()
            if rest:  # "else if" nests a block in the other branch
                opened.otherwise.append(node)
            if keyword == "else":
                blocks.append((node.body if rest else opened.otherwise, node))
        elif not action.startswith("/*"):
            branch.append(node)
            if keyword in _BLOCKS:
                blocks.append((node.body, node))
    return top


def _with_line_numbers(text: str, first: int) -> str:
    lines = enumerate(text.split("\n"), first)
    return "\n".join(f"{line}\0{number}\0" if line else "" for number, line in lines)


def _split_keyword(action: str) -> tuple[str, str]:
    """Split an action into its first word and the rest."""
    keyword, *rest = action.split(None, 1) or [""]
    return keyword, "".join(rest)


def _overrides(folder: Path) -> dict[str, Any]:
    """The values for production, or else those on which several environments agree."""
    files = sorted(folder.glob("*values?*.yaml"), key=lambda file: "prod" not in file.name)
    first, *others = [load_values(text_or_nothing(file)) for file in files] or [{}]
    if files and "prod" in files[0].name:
        return first
    agreed = (key for key in first if all(other.get(key) == first[key] for other in others))
    return {key: first[key] for key in agreed} if others else {}


class _Chart:
    """The values and named templates of a chart; a subchart also gets values from its parent."""

    def __init__(self, folder: Path) -> None:
        about = load_values(text_or_nothing(folder / "Chart.yaml"))
        values = load_values(text_or_nothing(folder / _VALUES))
        name = about.get("name") or folder.name
        parent = folder.parent.with_name(_VALUES)
        above = load_values(text_or_nothing(parent)) if folder.parent.name == "charts" else {}
        self.folder, self.steps = folder, 0
        self.root = {
            "Values": merged(
                above.get(name) or {},
                {"global": above.get("global") or {}},
                _overrides(folder),
                values,
            ),
            "Chart": {
                "Name": name,
                "Version": about.get("version"),
                "AppVersion": about.get("appVersion"),
            },
            "Release": {"Name": name, "Namespace": "default", "IsInstall": True},
        }
        helpers = (_parse(text_or_nothing(file)) for file in sorted(folder.glob("**/templates/_*")))
        blocks = (node for nodes in helpers for node in nodes if node.body)
        self.named = {node.action.split()[-1].strip('"'): node.body for node in blocks}
        self.functions = FUNCTIONS | {
            **dict.fromkeys(("include", "template"), self._include),
            "tpl": lambda text, dot: self.run(_parse(text), dot),
            **dict.fromkeys((".Files.Get", "$.Files.Get"), self._file),
        }

    def _file(self, name: str) -> str:
        file = (self.folder / name).resolve()
        return text_or_nothing(file) if file.is_relative_to(self.folder.resolve()) else ""

    def _include(self, name: str, dot: Any = None) -> str:
        if name not in self.named and name.endswith("name"):  # of a library that is not here
            return as_text(self.root["Release"]["Name"])
        return self.run(self.named[name], dot)

    def run(self, nodes: list[_Node], dot: Any = None) -> str:
        """Return the output of a template."""
        dot = self.root if dot is None else dot
        return "".join(self._output(nodes, dot, {"$": dot}))

    def _output(self, nodes: list[_Node], dot: Any, variables: dict[str, Any]) -> Iterator[str]:
        if self.steps >= _MOST_STEPS:
            return
        for place, node in enumerate(nodes):
            self.steps += 1 + len(node.text) // 100
            keyword, rest = _split_keyword(node.action)
            is_block = keyword in _BLOCKS
            source = rest if is_block else node.action
            assigned = _ASSIGNMENT.match(source)
            names = re.findall(r"\$\w*", assigned[1]) if assigned else []
            try:
                tokens = _TOKEN.findall(source[assigned.end() if assigned else 0 :])[::-1]
                value = self._pipeline(tokens, dot, variables) if node.action else node.text
            except (LookupError, TypeError, ValueError, AttributeError, ArithmeticError):
                # A placeholder on a line of its own would break the YAML.
                is_alone = re.search(r"(?:^|\n) *(?:\0\d+\0)?$", nodes[place - 1].text)
                value = "" if is_block or is_alone or "indent" in source else "<value>"
            variables |= dict.fromkeys(names, value)
            if keyword == "define":
                self.named[as_text(value)] = node.body
            elif keyword == "range" and value and isinstance(value, dict | list):
                for pair in value.items() if isinstance(value, dict) else enumerate(value):
                    variables |= zip(reversed(names), reversed(pair), strict=False)
                    yield from self._output(node.body, pair[1], variables)
            elif is_block:
                inner = value if value and keyword == "with" else dot
                yield from self._output(node.body if value else node.otherwise, inner, variables)
            elif not names:
                yield as_text(value)

    def _pipeline(self, tokens: list[str], dot: Any, variables: dict[str, Any]) -> Any:
        """Evaluate tokens, the last one first, up to a closing parenthesis."""
        piped: list[Any] = []
        while True:
            function = self.functions.get(tokens[-1])
            words, end = [], ""
            if function:
                tokens.pop()
            while tokens and not (end := tokens.pop()).startswith(("|", ")")):
                if end == "(":
                    words.append(self._pipeline(tokens, dot, variables))
                else:
                    words.append(_operand(end, dot, variables))
            (value,) = [function(*words, *piped)] if function else words
            if isinstance(value, str | list) and len(value) > _MOST_CHARACTERS:
                raise ValueError
            if end != "|":
                return index(value, *end.split(".")[1:]) if end.startswith(")") else value
            piped = [value]


def _operand(word: str, dot: Any, variables: dict[str, Any]) -> Any:
    """Evaluate a literal, a field such as ``.Values.name``, or a variable."""
    if word == "nil":
        return None
    if word[0] == "`":
        return word[1:-1]
    if word[0] not in ".$":
        return json.loads(word)
    name, *keys = word.split(".")
    return index(variables[name] if name else dot, *filter(None, keys))
