"""Evaluate Python expressions statically, without running them.

An environment variable evaluates to its default, or to a placeholder if it has none.
"""

import ast
import warnings
from collections.abc import Iterator, Mapping
from typing import Final

from sengu.experiments.spec.errors import Mark

_UNKNOWN: Final = "${UNKNOWN}"
_MAX_DEPTH: Final = 9
"""The limit on nested evaluation, which also ends a cycle of assignments."""

_CASTS: Final = ("int", "float", "str", "bool")
_ENV_LOOKUPS: Final = (
    "get",
    "getenv",
    "env",
    "config",
    "int",
    "float",
    "str",
    "bool",
    "db",
    "url",
    "list",
)
"""The functions of ``os``, django-environ and python-decouple that read a variable."""


def parse_module(text: str, name: str) -> ast.Module:
    """Parse a module; raise SpecError if it is not valid Python."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # invalid escape sequences
            return ast.parse(text)
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        line = getattr(error, "lineno", None) or 1
        raise Mark(name, line, 1).error("not valid Python here") from None


def last_name(node: ast.AST) -> str:
    """Return the last component of a dotted name: ``getenv`` for ``os.getenv("X")``."""
    match node:
        case ast.Call(func=inner):
            return last_name(inner)
        case ast.Name(id=name) | ast.Attribute(attr=name):
            return name
    return ""


class Values:
    """A static evaluator for the variables that a module assigns.

    ``lines`` holds the numbers of the lines that were evaluated or are docstrings.
    """

    def __init__(self, program: ast.Module) -> None:
        self.lines: set[int] = set()
        self.assignments: dict[str, ast.expr] = {}

        for node in ast.walk(program):
            match node:
                case ast.Assign(targets=[ast.Name(id=name)], value=value):
                    self.assignments[name] = value
                case ast.Expr(value=ast.Constant()):  # a docstring
                    self._record_lines(node)
                case ast.AnnAssign(target=ast.Name(id=name), value=ast.expr() as value):
                    self.assignments[name] = value

    def _record_lines(self, node: ast.expr | ast.stmt) -> None:
        last_line = node.end_lineno or node.lineno
        self.lines.update(range(node.lineno, last_line + 1))

    def text(self, node: ast.expr | None, depth: int = 0) -> str:
        """Evaluate an expression to a string, with ``${UNKNOWN}`` for unknown parts."""
        if node is None or depth > _MAX_DEPTH:
            return ""

        self._record_lines(node)
        match node:
            case ast.Constant(value=value):
                return str(value)
            case ast.UnaryOp(op=ast.USub(), operand=inner):
                return f"-{self.text(inner, depth + 1)}"
            case ast.JoinedStr(values=parts):
                return "".join(self.text(part, depth + 1) for part in parts)
            case ast.FormattedValue(value=inner):
                return self.text(inner, depth + 1)
            case ast.BinOp(left=left, op=operator, right=right):
                left_text = self.text(left, depth + 1)
                right_text = self.text(right, depth + 1)
                return _apply_operator(left_text, operator, right_text)
            case ast.BoolOp(values=[*_, last]):
                return self.text(last, depth + 1)
            case ast.Name(id=name) if name in self.assignments:
                return self.text(self.assignments[name], depth + 1)
            case ast.Call(args=[first]) if last_name(node) in _CASTS and not node.keywords:
                return self.text(first, depth + 1)
            case ast.Call(args=[_, default]) if last_name(node) in _ENV_LOOKUPS:
                return self.text(default, depth + 1)
            case ast.Call(keywords=keywords) if last_name(node) in _ENV_LOOKUPS:
                for keyword in keywords:
                    if keyword.arg == "default":
                        return self.text(keyword.value, depth + 1)

        return _UNKNOWN

    def entries(self, node: ast.expr | None) -> Mapping[str, ast.expr]:
        """Return the entries of a dict literal, a ``dict(...)`` call, or a name bound to one."""
        match node:
            case ast.Name(id=name) if name in self.assignments:
                # Remove the assignment, in case its value refers to the same name.
                return self.entries(self.assignments.pop(name))
            case ast.Dict(keys=keys, values=values):
                return dict(self._dict_items(keys, values))
            case ast.Call(keywords=keywords) if last_name(node) == "dict":
                return {keyword.arg: keyword.value for keyword in keywords if keyword.arg}
        return {}

    def _dict_items(
        self, keys: list[ast.expr | None], values: list[ast.expr]
    ) -> Iterator[tuple[str, ast.expr]]:
        for key, value in zip(keys, values, strict=True):
            if key is None:  # **others
                yield from self.entries(value).items()
            else:
                yield self.text(key), value


def _apply_operator(left: str, operator: ast.operator, right: str) -> str:
    if isinstance(operator, ast.Add):
        return left + right
    if isinstance(operator, ast.Mod):
        return left
    if isinstance(operator, ast.Mult) and left.isdecimal() and right.isdecimal():
        return str(int(left[:9]) * int(right[:9]))
    return _UNKNOWN
