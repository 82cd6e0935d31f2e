"""Render the templates of a Helm chart with its values, like ``helm template``.

The release is named after the chart. What cannot be evaluated becomes a placeholder.

Sources: Go's ``text/template``; Helm's "Chart Template Guide" and "Template Function List".
"""

from __future__ import annotations

import base64
import contextlib
import io
import json
import math
import re
from collections.abc import Callable, Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any, Final, NamedTuple

from sengu.models.assembly.configs.text import text_or_nothing
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.shell.files import Span, Text

_VALUES: Final = "values.yaml"
_MOST_STEPS: Final = 20_000
_MOST_CHARACTERS: Final = 1_000_000
_STRING: Final = r'"(?:\\.|[^"\\\n])*+"|`[^`]*+`'
_ACTION: Final = rf"/\*.{{0,9000}}?\*/|(?:{_STRING}|(?!\s-\}})[^\"`{{}}])*+"
_TAG: Final = re.compile(rf"\{{\{{(-\s)?\s*+({_ACTION})(\s-)?\s*+\}}\}}", re.DOTALL)
_TOKEN: Final = re.compile(rf"{_STRING}|\)[.\w]*|[(|]|[^\s()|]+")
_ASSIGNMENT: Final = re.compile(r"\s*((?:\$\w*\s*,?\s*)+):?=")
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
    folder = next((own for own in Path(path).absolute().parents if own.name == "templates"), None)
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
    top: list[_Node] = []
    blocks: list[tuple[list[_Node], _Node | None]] = [(top, None)]
    parts, number = _TAG.split(text), 1
    for place in range(0, len(parts), 4):
        before, trims, action = [*parts[place : place + 3], "", ""][:3]
        is_marked = marked and not any(n and n.action.startswith("define") for _, n in blocks)
        plain = before.lstrip() if place and parts[place - 1] else before
        lines = (plain.rstrip() if trims else plain).split("\n")
        first = number + before.count("\n") - plain.count("\n")
        marks = (
            f"{line}\0{n}\0" if is_marked and line else line for n, line in enumerate(lines, first)
        )
        blocks[-1][0].append(_Node("", "\n".join(marks), [], []))
        number += before.count("\n") + action.count("\n")
        keyword, rest = [*action.split(None, 1), "", ""][:2]
        node = _Node(rest if keyword == "else" else action, "", [], [])
        if keyword in ("else", "end") and (opened := blocks[-1][1]):
            blocks.pop()
            opened.otherwise.extend([node] * bool(rest))
            blocks += [(node.body if rest else opened.otherwise, node)] * (keyword == "else")
        elif not action.startswith("/*"):
            blocks[-1][0].append(node)
            blocks += [(node.body, node)] * (keyword in ("if", "with", "range", "define"))
    return top


@lru_cache(maxsize=16)
def _load(text: str) -> dict[str, Any]:
    from ruamel.yaml import YAML
    from ruamel.yaml.error import YAMLError

    try:
        found = YAML(typ="safe", pure=True).load(text)
    except (YAMLError, ValueError, TypeError, RecursionError):
        return {}
    return found if isinstance(found, dict) else {}


def _dump(value: Any) -> str:
    from ruamel.yaml import YAML

    yaml, stream = YAML(typ="safe", pure=True), io.StringIO()
    yaml.default_flow_style = False
    yaml.dump(value, stream)
    return stream.getvalue().removesuffix("...\n").strip()


def _text(value: Any) -> str:
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def _kind(value: Any) -> str:
    """The first letters of Go's name for the type."""
    return {dict: "map", list: "sli", str: "str", bool: "boo"}.get(type(value), "inv")


def _merged(first: Any, *others: Any) -> Any:
    """Merge mappings; the earlier one wins."""
    maps = [own for own in (first, *others) if isinstance(own, dict)]
    keys = {key: None for own in maps for key in own} if isinstance(first, dict) else None
    return first if keys is None else {k: _merged(*(m[k] for m in maps if k in m)) for k in keys}


def _index(value: Any, *keys: Any) -> Any:
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else value and value[key]
    return value


def _indent(count: int, text: str) -> str:
    return re.sub("(?m)^", " " * min(count, 99), text)


# fmt: off
_FUNCTIONS: Final[dict[str, Callable[..., Any]]] = {
    "default": lambda default, value=None: value or default, "required": lambda why, value: value,
    **dict.fromkeys(("or", "coalesce"), lambda *values: next(filter(None, values), values[-1])),
    "and": lambda *values: next((value for value in values if not value), values[-1]),
    **dict.fromkeys(("not", "empty"), lambda value: not value),
    "ternary": lambda yes, no, holds: yes if holds else no,
    "eq": lambda a, *others: a in others, "ne": lambda a, b: a != b,
    "lt": lambda a, b: a < b, "le": lambda a, b: a <= b,
    "gt": lambda a, b: a > b, "ge": lambda a, b: a >= b,
    **dict.fromkeys(("int", "int64", "atoi", "float64"), lambda value: int(value or 0)),
    "add": lambda *numbers: sum(map(int, numbers)), "add1": lambda a: int(a) + 1,
    "sub": lambda a, b: int(a) - int(b), "div": lambda a, b: int(a) // int(b),
    "mul": lambda *numbers: math.prod(map(int, numbers)) % 2**63,
    "until": lambda end: [*range(end)[:1000]], "untilStep": lambda *ends: [*range(*ends)[:1000]],
    "toString": _text, "print": lambda *values: "".join(map(_text, values)),
    "printf": lambda form, *values: re.sub(r"%[\d.]*[a-z]", "%s", form) % (*map(_text, values),),
    "quote": lambda value: json.dumps(_text(value)), "squote": lambda value: f"'{_text(value)}'",
    "toYaml": _dump, "toJson": json.dumps, "fromYaml": _load,
    "indent": _indent, "nindent": lambda count, text: "\n" + _indent(count, text),
    "lower": str.lower, "upper": str.upper, "trim": str.strip, "trunc": lambda n, text: text[:n],
    "trimSuffix": lambda end, text: text.removesuffix(end), "contains": lambda a, b: a in b,
    "replace": lambda old, new, text: text.replace(old, new),
    "b64enc": lambda text: base64.b64encode(_text(text).encode()).decode(),
    "list": lambda *items: [*items], "append": lambda items, item: [*items, item], "len": len,
    "dict": lambda *items: dict(zip(items[::2], items[1::2], strict=False)), "merge": _merged,
    **dict.fromkeys(("typeIs", "kindIs"), lambda kind, value: kind[:3] == _kind(value)),
    "omit": lambda mapping, *keys: {key: mapping[key] for key in mapping if key not in keys},
    "pick": lambda mapping, *keys: {key: mapping[key] for key in mapping if key in keys},
    "index": _index, "get": _index, "hasKey": lambda mapping, key: key in mapping,
    "join": lambda glue, items: glue.join(map(_text, items)), "semverCompare": lambda *_: True,
}
# fmt: on


def _overrides(folder: Path) -> dict[str, Any]:
    """The values for production, or else those on which several environments agree."""
    files = sorted(folder.glob("*values?*.yaml"), key=lambda file: "prod" not in file.name)
    first, *others = [_load(text_or_nothing(file)) for file in files] or [{}]
    if files and "prod" in files[0].name:
        return first
    return {k: v for k, v in first.items() if others and all(own.get(k) == v for own in others)}


class _Chart:
    """The values and named templates of a chart; a subchart also gets values from its parent."""

    def __init__(self, folder: Path) -> None:
        about, values = (_load(text_or_nothing(folder / name)) for name in ("Chart.yaml", _VALUES))
        name = about.get("name") or folder.name
        parent = folder.parent.with_name(_VALUES)
        above = _load(text_or_nothing(parent)) if folder.parent.name == "charts" else {}
        self.folder, self.steps = folder, 0
        self.root = {
            "Values": _merged(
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
        self.named = {
            n.action.split()[-1].strip('"'): n.body for own in helpers for n in own if n.body
        }
        self.functions = _FUNCTIONS | {
            **dict.fromkeys(("include", "template"), self._include),
            "tpl": lambda text, dot: self.run(_parse(text), dot),
            **dict.fromkeys((".Files.Get", "$.Files.Get"), self._file),
        }

    def _file(self, name: str) -> str:
        file = (self.folder / name).resolve()
        return text_or_nothing(file) if file.is_relative_to(self.folder.resolve()) else ""

    def _include(self, name: str, dot: Any = None) -> str:
        if name not in self.named and name.endswith("name"):  # of a library that is not here
            return _text(self.root["Release"]["Name"])
        return self.run(self.named[name], dot)

    def run(self, nodes: list[_Node], dot: Any = None) -> str:
        """Return the output of a template."""
        dot = self.root if dot is None else dot
        return "".join(self._output(nodes, dot, {"$": dot}))

    def _output(self, nodes: list[_Node], dot: Any, variables: dict[str, Any]) -> Iterator[str]:
        for place, node in enumerate(nodes if self.steps < _MOST_STEPS else ()):
            self.steps += 1 + len(node.text) // 100
            keyword, rest = [*node.action.split(None, 1), "", ""][:2]
            is_block = keyword in ("if", "with", "range", "define")
            source = rest if is_block else node.action
            assigned = _ASSIGNMENT.match(source)
            names = re.findall(r"\$\w*", assigned[1]) if assigned else []
            try:
                tokens = _TOKEN.findall(source[assigned.end() if assigned else 0 :])[::-1]
                value = self._pipeline(tokens, dot, variables) if node.action else node.text
            except (LookupError, TypeError, ValueError, AttributeError, ArithmeticError):
                is_alone = re.search(r"(?:^|\n) *(?:\0\d+\0)?$", nodes[place - 1].text)
                value = "" if is_block or is_alone or "indent" in source else "<value>"
            variables |= dict.fromkeys(names, value)
            if keyword == "define":
                self.named[_text(value)] = node.body
            elif keyword == "range" and value and isinstance(value, dict | list):
                for pair in value.items() if isinstance(value, dict) else enumerate(value):
                    variables |= zip(reversed(names), reversed(pair), strict=False)
                    yield from self._output(node.body, pair[1], variables)
            elif is_block:
                inner = value if value and keyword == "with" else dot
                yield from self._output(node.body if value else node.otherwise, inner, variables)
            elif not names:
                yield _text(value)

    def _pipeline(self, tokens: list[str], dot: Any, variables: dict[str, Any]) -> Any:
        """Evaluate tokens, the last one first, up to a closing parenthesis."""
        piped: list[Any] = []
        while True:
            function = self.functions.get(tokens[-1])
            words, end = [], ""
            del tokens[len(tokens) - bool(function) :]
            while tokens and not (end := tokens.pop()).startswith(("|", ")")):
                is_group = end == "("
                words.append(
                    self._pipeline(tokens, dot, variables)
                    if is_group
                    else _operand(end, dot, variables)
                )
            (value,) = [function(*words, *piped)] if function else words
            if isinstance(value, str | list) and len(value) > _MOST_CHARACTERS:
                raise ValueError
            if end != "|":
                return _index(value, *end.split(".")[1:]) if end.startswith(")") else value
            piped = [value]


def _operand(word: str, dot: Any, variables: dict[str, Any]) -> Any:
    if word[0] not in ".$":
        return word[1:-1] if word[0] == "`" else None if word == "nil" else json.loads(word)
    name, *keys = word.split(".")
    return _index(variables[name] if name else dot, *filter(None, keys))
