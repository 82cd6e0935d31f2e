"""Word expansion. A value that is known only at run time stays a placeholder: ``${NAME}``.

Source: the Bash Reference Manual, "Shell Expansions".
"""

from __future__ import annotations

import ast
import operator
import re
import warnings
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from itertools import islice
from typing import Any, Final

MOST_WORDS: Final = 1000
"""Limit of a range or a list of words."""

_MOST_CHARACTERS: Final = 100_000

_NESTED: Final = r"\((?:[^()]|\((?:[^()]|\([^()]*+\))*+\))*+\)"
_SUBSTITUTION: Final = (
    rf"\\(?P<escaped>.)|\$(?P<group>{_NESTED})|`(?P<command>[^`]*)`"
    r"|\$\{(?P<braced>(?:[^{}]|\{[^{}]*+\})*+)\}|\$(?P<name>[A-Za-z_]\w*|[\d@*#?])"
)
_IN_TEXT: Final = re.compile(_SUBSTITUTION, re.DOTALL)
_IN_WORD: Final = re.compile(
    rf"(?P<dollar>\$?)'(?P<single>[^']*)'|\"(?P<double>(?:\\.|\${_NESTED}|\$\{{[^{{}}]*\}}|[^\"])*+)\""
    rf"|{_SUBSTITUTION}|(?P<plain>.)",
    re.DOTALL,
)
_PARAMETER: Final = re.compile(
    r"([#!]?)(\w+|[@*#?])(?:\[([^\]]*)\])?(:?[-=+?]|##?|%%?|//?|:|)(.*)", re.DOTALL
)
_BRACES: Final = re.compile(r"(?<!\$)\{(?:(\d{1,9})\.\.(\d{1,9})|([\w.:-]*(?:,[\w.:-]*)+))\}")
_UNKNOWN: Final = re.compile(r"\$\{|<\w+>")

_OPERATORS: Final[dict[type, Callable[[int, int], Any]]] = {
    **{ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul},
    **{ast.Div: operator.floordiv, ast.Mod: operator.mod, ast.Eq: operator.eq},
    **{ast.NotEq: operator.ne, ast.Lt: operator.lt, ast.LtE: operator.le},
    **{ast.Gt: operator.gt, ast.GtE: operator.ge},
}


def is_known(value: str) -> bool:
    """Whether a value has no placeholder."""
    return _UNKNOWN.search(value) is None


def unescape(text: str) -> str:
    """Replace the escapes for line ends and tabs, as ``echo -e`` does."""
    return text.replace("\\n", "\n").replace("\\t", "\t")


def compile_pattern(pattern: str, *, extended: bool = True) -> re.Pattern[str] | None:
    """Translate a POSIX regular expression; None if it is invalid, or could take very long."""
    pattern = re.sub(r"(?<!\\)\$(?=[\w{])", r"\\$", pattern.replace("[[:space:]]", r"\s"))
    if not extended:  # in a basic one, a backslash makes these signs special
        pattern = re.sub(r"\\?[(){}+?|]", lambda sign: sign[0][1:] or f"\\{sign[0]}", pattern)
    if re.search(r"\)[*+{]", pattern) or len(re.findall(r"\.[*+]", pattern)) > 3:
        return None
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return re.compile(pattern)
    except (re.error, OverflowError):
        return None


class Expander:
    """Expands words with the variables of a shell.

    Attributes:
        variables: each as a list, as any may be an array; ``@`` has the arguments.
        output: returns what a script prints.
        in_condition: a variable that nothing sets is then empty, and no placeholder.
    """

    def __init__(self, variables: dict[str, list[str]], output: Callable[[str], str]) -> None:
        self.variables, self.output = variables, output
        self.in_condition = False

    def words(self, source: str) -> list[str]:
        """Expand one word of a command to any number."""
        if (braces := _BRACES.search(source)) and not re.search("['\"]", source[: braces.start()]):
            numbers = range(int(braces[1] or 0), int(braces[2] or -1) + 1)[:MOST_WORDS]
            items = braces[3].split(",") if braces[3] else map(str, numbers)
            tails = self.words(source[braces.end() :]) or [""]
            head = self.word(source[: braces.start()])
            return [*islice((head + item + tail for item in items for tail in tails), MOST_WORDS)]
        fields = "".join(self._parts(source)).split("\0")
        return [field.replace("\1", "") for field in fields if field][:MOST_WORDS]

    def word(self, source: str) -> str:
        """Expand a word that is not split, as in an assignment."""
        return "".join(self._parts(source)).replace("\0", " ").replace("\1", "")

    def _parts(self, source: str) -> Iterator[str]:
        """Yield the pieces of a word; NUL separates fields, and SOH keeps an empty one."""
        for found in _IN_WORD.finditer(source):
            if found["single"] is not None:
                yield "\1" + (unescape(found["single"]) if found["dollar"] else found["single"])
            elif found["double"] in ("$@", "${@}") and self.variables.get("@") == []:
                continue
            elif found["double"] is not None:
                yield "\1" + self._text(found["double"], '$`\\"')
            elif (plain := found["plain"] or found["escaped"]) is not None:
                yield "" if found[0] == "\\\n" else plain
            else:
                yield re.sub(r"\s+", "\0", self._substitute(found))

    def text(self, source: str) -> str:
        """Expand the body of a here-document."""
        return self._text(source, "$`\\").replace("\0", " ")

    def _text(self, source: str, escapable: str) -> str:
        def replacement(found: re.Match[str]) -> str:
            if (escaped := found["escaped"]) is None:
                return self._substitute(found)
            return "" if escaped == "\n" else escaped if escaped in escapable else found[0]

        return _IN_TEXT.sub(replacement, source)

    def _substitute(self, found: re.Match[str]) -> str:
        if (group := found["group"] or "").startswith("((") and group.endswith("))"):
            number = self.arithmetic(group[2:-2])
            return "${number}" if number is None else str(number)
        if group or found["command"] is not None:
            return self.output(group[1:-1] or found["command"] or "")
        value = self._parameter(found["name"] or found["braced"] or "")
        return value if len(value) < _MOST_CHARACTERS else "${value}"

    def _parameter(self, source: str) -> str:
        if not (parts := _PARAMETER.fullmatch(source)):
            return "${value}"
        prefix, name, index, action, operand = parts.groups()
        values = self._values(name, index)
        if prefix and values is not None:
            keys = "\0".join(map(str, range(len(values))))
            return str(len(values)) if prefix == "#" else keys if index else "${value}"
        value = "\0".join(values or ())
        if action[-1:] in ("-", "="):
            value = value or self.word(operand)
            if action[-1] == "=":
                self.variables[name] = [value]
            return value
        if action[-1:] == "+":
            return self.word(operand) if value else ""
        if values is None:
            return "" if self.in_condition and name[0].isalpha() else f"${{{name}}}"
        return self._edited(value, action, operand) if is_known(value) else value

    def _values(self, name: str, index: str | None) -> list[str] | None:
        """The selected items of a variable; None if it is not set."""
        if name.isdecimal() and name != "0":
            name, index = "@", str(int(name[:9]) - 1)
        values = self.variables.get("@" if name in "*#" else name)
        if values is None or index in ("@", "*") or (index is None and name in "@*"):
            return values
        if name == "#":
            return [str(len(values))]
        place = self.arithmetic(index) if index else 0
        return None if place is None else values[place:][:1]

    def _edited(self, value: str, action: str, operand: str) -> str:
        """Apply ``#``, ``%``, ``/`` or a substring."""
        if action.startswith("/"):
            old, _, new = operand.partition("/")
            return value.replace(self.word(old) or "\1", self.word(new), -1 if action[1:] else 1)
        if action == ":":
            start, length = map(self.arithmetic, f"{operand}:{len(value)}".split(":")[:2])
            return value[start:][:length]
        cuts = range(min(len(value), MOST_WORDS) + 1)[:: -1 if action[1:] else 1]
        pattern = self.word(operand)
        for cut in cuts if action[:1] in ("#", "%") else ():
            place = cut if action[0] == "#" else len(value) - cut
            halves = (value[:place], value[place:])[:: 1 if action[0] == "#" else -1]
            if fnmatchcase(halves[0], pattern):
                return halves[1]
        return value

    def arithmetic(self, source: str) -> int | None:
        """Evaluate integer arithmetic, with assignments such as ``i++``; None if it is unknown."""
        source = re.sub(r"(\w+)([+-])\2|([+-])\3(\w+)", r"\1\4\2\3=1", self.text(source).strip())
        if assignment := re.fullmatch(r"(\w+)\s*([+-]?)=(?!=)(.*)", source):
            name, sign, rest = assignment.groups()
            number = self.arithmetic(f"{name}{sign}({rest})" if sign else rest)
            self.variables[name] = [f"${{{name}}}" if number is None else str(number)]
            return number
        try:
            number = self._evaluate(ast.parse(source, mode="eval").body)
        except (SyntaxError, ValueError, LookupError, ZeroDivisionError, MemoryError):
            return None
        return number if abs(number) < 2**63 else None

    def _evaluate(self, node: ast.expr) -> int:
        match node:
            case ast.Constant(int(number)):
                return number
            case ast.UnaryOp(ast.USub(), inner):
                return -self._evaluate(inner)
            case ast.Name(name):
                return int(self.variables[name][0])
            case ast.BinOp(left, action, right) | ast.Compare(left, [action], [right]):
                return int(_OPERATORS[type(action)](self._evaluate(left), self._evaluate(right)))
        raise ValueError
