"""Render the templates of a Helm chart with its values, like ``helm template``.

The release is named after the chart. An action that cannot be evaluated is reported as a gap, and
becomes a placeholder (or false, if it is a condition).

Sources: Go's ``text/template``; Helm's "Chart Template Guide".
"""

import json
import re
from collections import ChainMap
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any, Final, NamedTuple

from sengu.experiments.config_files.assembly.kubernetes.helm_chart import (
    VALUES,
    ChartFiles,
    find_chart_directory,
    find_production_values,
)
from sengu.experiments.config_files.assembly.kubernetes.helm_functions import (
    FUNCTIONS,
    MAX_SIZE,
    as_text,
    index,
)
from sengu.experiments.config_files.assembly.text import read_text_or_empty
from sengu.experiments.config_files.base.shell.files import Span, Text
from sengu.experiments.spec.errors import Mark

_MAX_STEPS: Final = 20_000
_STRING: Final = r'"(?>\\.|[^"\\\n])*+"|`[^`]*+`'
_ACTION: Final = rf"/\*.{{0,9000}}?\*/|(?>{_STRING}|(?!\s-\}})[^\"`{{}}])*+"
_TAG: Final = re.compile(rf"\{{\{{(-\s)?\s*+({_ACTION})(\s-)?\s*+\}}\}}", re.DOTALL)
"""``{{- action -}}``; its groups are the left trim marker, the action, and the right marker."""

_TOKEN: Final = re.compile(rf"{_STRING}|\)[.\w]*|[(|]|[^\s()|]+")
"""A string, ``)`` with the fields after it, ``(``, ``|``, or a word."""

_ASSIGNMENT: Final = re.compile(r"\s*((?:\$\w*\s*,?\s*)+)(:?)=")  # $key, $value :=
_BLOCKS: Final = ("if", "with", "range", "define")
_LINE_MARKER: Final = re.compile("\0(\\d+)\0")
"""A marker in the output that holds the number of the originating template line."""

_ERRORS: Final = (LookupError, TypeError, ValueError, AttributeError, ArithmeticError)
_COSMETIC: Final = re.compile(r"checksum/|sha256sum")
"""Annotations that only restart pods when a file changes."""


class _Node(NamedTuple):
    """A node of a parsed template: text (``action`` is empty), an action, or a block."""

    action: str
    text: str
    body: list[_Node]
    otherwise: list[_Node]
    line: int = 1


class _UnsupportedError(ValueError):
    """A function or construct that is not implemented; the message names it."""


def is_values_file(path: str) -> bool:
    """Return whether a file is a values file that applies to the templates next to it."""
    file = Path(path)
    is_applied = file.name == VALUES or file == find_production_values(file.parent)
    return is_applied and file.with_name("templates").is_dir()


def render(text: str, path: str, *, report_gaps: bool = True) -> Text | None:
    """Render a template, keeping the origin of each line; return None if it is not a template.

    If ``report_gaps`` is false, actions that fail are not reported as gaps.
    """
    directory = find_chart_directory(path)
    if directory is None:
        return None

    files = ChartFiles(directory)
    if report_gaps:
        files.report_if_ignored(path)
    if "{{" not in text:
        return None

    chart = _Chart(files)
    lines = []
    number = 1
    try:
        output = chart.run(_parse(text, marked=True))
        for line in output.split("\n"):
            if marker := _LINE_MARKER.search(line):
                number = int(marker[1])
            lines.append(Span(_LINE_MARKER.sub("", line), Mark(path, number, 1)))
    except RecursionError:
        chart.record_skipped("a template that includes itself")

    if report_gaps:
        for subject, number in chart.skipped.items():
            files.report_unevaluated(subject, Mark(path, number, 1))
    return tuple(lines) or None


@lru_cache(maxsize=64)
def _parse(text: str, *, marked: bool = False) -> list[_Node]:
    """Parse a template; ``marked`` adds line numbers to the text outside ``define``."""
    top: list[_Node] = []
    # The open blocks, each with the branch that is being filled.
    blocks: list[tuple[list[_Node], _Node | None]] = [(top, None)]
    parts = [*_TAG.split(text), "", ""]  # the last text has no tag after it
    number = 1

    # Each text is followed by the three groups of a tag.
    for position in range(0, len(parts), 4):
        preceding_text, trims, action = parts[position : position + 3]
        previous_tag_trims = position > 0 and parts[position - 1]
        plain = preceding_text.lstrip() if previous_tag_trims else preceding_text
        first_line = number + preceding_text.count("\n") - plain.count("\n")
        if trims:
            plain = plain.rstrip()
        if marked and not any(block and block.action.startswith("define") for _, block in blocks):
            plain = _add_line_markers(plain, first_line)

        branch, parent = blocks[-1]
        branch.append(_Node(action="", text=plain, body=[], otherwise=[]))
        number += preceding_text.count("\n")

        keyword, rest = _split_keyword(action)
        node = _Node(
            action=rest if keyword == "else" else action,
            text="",
            body=[],
            otherwise=[],
            line=number if marked else 0,
        )
        number += action.count("\n")

        if keyword in ("else", "end") and parent:
            blocks.pop()
            if rest:  # "else if" nests a block in the other branch
                parent.otherwise.append(node)
            if keyword == "else":
                blocks.append((node.body if rest else parent.otherwise, node))
        elif not action.startswith("/*"):
            branch.append(node)
            if keyword in _BLOCKS:
                blocks.append((node.body, node))
    return top


def _add_line_markers(text: str, first: int) -> str:
    lines = enumerate(text.split("\n"), first)
    return "\n".join(f"{line}\0{number}\0" if line else "" for number, line in lines)


def _split_keyword(action: str) -> tuple[str, str]:
    """Split an action into its first word and the rest."""
    keyword, *rest = action.split(None, 1) or [""]
    return keyword, "".join(rest)


def _assign(assignment: re.Match[str], value: Any, variables: ChainMap[str, Any]) -> list[str]:
    """Set the variables of an assignment, and return their names.

    ``:=`` declares a variable in the innermost scope; ``=`` changes it where it was declared.
    """
    targets, colon = assignment.groups()
    names = re.findall(r"\$\w*", targets)
    for name in names:
        owners = [scope for scope in variables.maps if name in scope]
        if owners and not colon:
            owners[0][name] = value
        else:
            variables[name] = value
    return names


class _Chart:
    """The evaluator of a chart's templates.

    Attributes:
        skipped: each construct that was not evaluated, with the line that uses it.
    """

    def __init__(self, files: ChartFiles) -> None:
        self.directory = files.directory
        self.steps = 0
        self.skipped: dict[str, int] = {}
        self._line = 1
        self._is_cosmetic = False

        top = files
        while top.parent:
            top = top.parent
        self.root: dict[str, Any] = {
            "Values": files.values,
            "Chart": {
                "Name": files.name,
                "Version": files.metadata.get("version"),
                "AppVersion": files.metadata.get("appVersion"),
            },
            "Release": {
                "Name": top.name,
                "Namespace": "default",
                "Service": "Helm",
                "IsInstall": True,
                "IsUpgrade": False,
            },
        }

        # Named templates are global; the chart's own are loaded last, so they take precedence.
        libraries = sorted(
            top.directory.glob("**/templates/_*"),
            key=lambda file: file.parents[1] == files.directory,
        )
        self.named_templates: dict[str, list[_Node]] = {}
        for file in libraries:
            for node in _parse(read_text_or_empty(file)):
                if node.body:
                    name = node.action.split()[-1].strip('"')
                    self.named_templates[name] = node.body

        self.functions: dict[str, Any] = FUNCTIONS | {
            "include": self._include,
            "template": self._include,
            "tpl": lambda text, dot: self.run(_parse(text), dot),
            ".Files.Get": self._read_file,
            "$.Files.Get": self._read_file,
            "semverCompare": self._assume_version_matches,
        }

    def record_skipped(self, subject: str) -> None:
        """Record a construct that is not evaluated."""
        if not self._is_cosmetic:
            self.skipped.setdefault(subject, self._line)

    def _assume_version_matches(self, *_: Any) -> bool:
        self.record_skipped("the function semverCompare")
        return True

    def _read_file(self, name: str) -> str:
        file = (self.directory / name).resolve()
        return read_text_or_empty(file) if file.is_relative_to(self.directory.resolve()) else ""

    def _include(self, name: str, dot: Any = None) -> str:
        if name in self.named_templates:
            return self.run(self.named_templates[name], dot)
        if name.endswith("name"):
            # Assume that a missing library chart defines this template.
            return as_text(self.root["Release"]["Name"])
        raise _UnsupportedError(f"the template {name}")

    def run(self, nodes: list[_Node], dot: Any = None) -> str:
        """Return the output of a template."""
        dot = self.root if dot is None else dot
        return "".join(self._render_nodes(nodes, dot, ChainMap({"$": dot})))

    def _render_nodes(
        self, nodes: list[_Node], dot: Any, variables: ChainMap[str, Any]
    ) -> Iterator[str]:
        for position, node in enumerate(nodes):
            self.steps += 1 + len(node.text) // 100
            if self.steps >= _MAX_STEPS:
                self.record_skipped("the rest of a template that takes too many steps")
                return
            if not node.action:
                yield node.text
                continue

            keyword, rest = _split_keyword(node.action)
            is_block = keyword in _BLOCKS
            source = rest if is_block else node.action
            preceding_text = nodes[position - 1].text
            if node.line:
                last_line = preceding_text.rpartition("\n")[2]
                self._line = node.line
                self._is_cosmetic = bool(_COSMETIC.search(last_line + source))

            # A placeholder on a line of its own would break the YAML.
            is_on_own_line = re.search(r"(?:^|\n) *(?:\0\d+\0)?$", preceding_text)
            fallback = "" if is_block or is_on_own_line or "indent" in source else "<value>"
            assignment = _ASSIGNMENT.match(source)
            pipeline = source[assignment.end() :] if assignment else source
            value = self._evaluate(pipeline, dot, variables, fallback)

            inner = variables.new_child() if is_block else variables
            names = _assign(assignment, value, inner) if assignment else []

            if keyword == "define":
                self.named_templates[as_text(value)] = node.body
            elif keyword == "range" and value:
                for key, item in self._range_items(value):
                    # A single variable gets the item; two get the key and the item.
                    inner.update(zip(reversed(names), (item, key), strict=False))
                    yield from self._render_nodes(node.body, item, inner.new_child())
            elif is_block:
                subject = value if value and keyword == "with" else dot
                branch = node.body if value else node.otherwise
                yield from self._render_nodes(branch, subject, inner)
            elif not names:
                yield self._format(value)

    def _evaluate(self, source: str, dot: Any, variables: ChainMap[str, Any], fallback: str) -> Any:
        try:
            return self._evaluate_pipeline(_TOKEN.findall(source)[::-1], dot, variables)
        except _ERRORS as error:
            is_named = isinstance(error, _UnsupportedError)
            self.record_skipped(str(error) if is_named else "a template action that fails")
            return fallback

    def _range_items(self, value: Any) -> list[tuple[Any, Any]]:
        """Return the key-item pairs for ``range``. Go iterates over a mapping in key order."""
        if isinstance(value, dict):
            return sorted(value.items(), key=lambda pair: str(pair[0]))
        if isinstance(value, list):
            return [*enumerate(value)]
        self.record_skipped("range over a scalar")
        return [(0, value)]

    def _format(self, value: Any) -> str:
        if value and isinstance(value, dict | list):
            self.record_skipped("a list or mapping that is printed in Go's format")
        text = as_text(value)
        self.steps += len(text) // 1000
        return text

    def _evaluate_pipeline(self, tokens: list[str], dot: Any, variables: ChainMap[str, Any]) -> Any:
        """Evaluate a pipeline up to a closing parenthesis; ``tokens`` is in reverse order."""
        piped: list[Any] = []
        while True:
            function = self.functions.get(tokens[-1])
            if function:
                tokens.pop()
            prints_values = len(tokens) > 1 and tokens[-2].startswith(".Values")

            words = []
            end = ""
            while tokens:
                end = tokens.pop()
                if end.startswith(("|", ")")):
                    break
                if end == "(":
                    words.append(self._evaluate_pipeline(tokens, dot, variables))
                else:
                    words.append(self._evaluate_operand(end, dot, variables))

            if function is FUNCTIONS["printf"] and prints_values and "%d" in str(words[:1]):
                self.record_skipped("%d with a number from the values, which is a float")

            if function:
                value = function(*words, *piped)
            else:
                (value,) = words  # ValueError unless there is exactly one operand
            if isinstance(value, str | list) and len(value) > MAX_SIZE:
                raise ValueError

            if end.startswith(")"):
                fields = end.split(".")[1:]
                return index(value, *fields)
            if end != "|":
                return value
            piped = [value]

    def _evaluate_operand(self, token: str, dot: Any, variables: ChainMap[str, Any]) -> Any:
        """Evaluate a literal, a field such as ``.Values.name``, or a variable."""
        if token == "nil":
            return None
        if token[0] == "`":
            return token[1:-1]
        if token in ("list", "dict"):
            return FUNCTIONS[token]()
        if token[0].isalpha() and token not in ("true", "false"):
            raise _UnsupportedError(f"the function {token}")
        if token[0] not in ".$":
            return json.loads(token)

        name, *keys = token.split(".")
        value = variables[name] if name else dot
        builtins = (self.root, self.root["Chart"], self.root["Release"])
        for key in filter(None, keys):
            is_builtin = any(value is table for table in builtins)
            if is_builtin and key not in value:
                self.record_skipped(token)
            value = index(value, key)
        return value
