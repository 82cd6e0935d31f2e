"""Word expansion. A value that is known only at run time stays a placeholder: ``${NAME}``.

Source: the Bash Reference Manual, "Shell Expansions".
"""

import ast
import glob
import operator
import re
import warnings
from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase
from itertools import islice
from typing import Any, Final

from sengu.experiments.config_files.base.gaps import unevaluated_gap
from sengu.experiments.config_files.base.shell.files import SCRIPT_REMEDY
from sengu.experiments.spec.errors import Mark
from sengu.experiments.spec.gap import Gap

MAX_WORDS: Final = 1000
"""The maximum length of a range or of a list of words."""

_MAX_CHARACTERS: Final = 100_000

# Control characters that mark up a word while it is expanded.
_SEPARATOR: Final = "\0"  # between fields
_QUOTED: Final = "\1"  # keeps a field that is empty

# Balanced parentheses, up to three deep.
_NESTED: Final = r"\((?>[^()]|\((?>[^()]|\([^()]*+\))*+\))*+\)"
# \x, $(command) or $((arithmetic)), `command`, ${parameter} and $name.
_SUBSTITUTION: Final = (
    rf"\\(?P<escaped>.)|\$(?P<group>{_NESTED})|`(?P<command>[^`]*)`"
    r"|\$\{(?P<braced>(?>[^{}]|\{[^{}]*+\})*+)\}|\$(?P<name>[A-Za-z_]\w*|[\d@*#?])"
)
_IN_TEXT: Final = re.compile(_SUBSTITUTION, re.DOTALL)
# One piece of a word: a quoted string, a substitution or a plain character.
_IN_WORD: Final = re.compile(
    r"(?P<dollar>\$?)'(?P<single>[^']*)'"
    rf"|\"(?P<double>(?>\\.|\${_NESTED}|`[^`]*`|\$\{{[^{{}}]*\}}|[^\"])*+)\""
    rf"|{_SUBSTITUTION}|(?P<plain>.)",
    re.DOTALL,
)
# The inside of ${...}: prefix, name, [index], action and operand.
_PARAMETER: Final = re.compile(
    r"([#!]?)(\w+|[@*#?])(?:\[([^\]]*)\])?(:?[-=+?]|##?|%%?|//?|:|)(.*)", re.DOTALL
)
# {1..3} or {a,b}.
_BRACES: Final = re.compile(
    r"(?<!\$)\{(?:(?P<first>\d{1,9})\.\.(?P<last>\d{1,9})|(?P<items>[\w.:-]*(?:,[\w.:-]*)+))\}"
)
# i++, i--, ++i or --i.
_INCREMENT: Final = re.compile(r"(\w+)([+-])\2|([+-])\3(\w+)")
# i = 1, i += 1 or i -= 1.
_ASSIGNMENT: Final = re.compile(r"(\w+)\s*([+-]?)=(?!=)(.*)")
_PLACEHOLDER: Final = re.compile(r"\$\{|<\w+>")

_OPERATORS: Final[dict[type, Callable[[int, int], Any]]] = {
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.floordiv,
    ast.Mod: operator.mod,
    ast.Eq: operator.eq,
    ast.NotEq: operator.ne,
    ast.Lt: operator.lt,
    ast.LtE: operator.le,
    ast.Gt: operator.gt,
    ast.GtE: operator.ge,
}


def is_known(value: str) -> bool:
    """Return whether a value has no placeholder."""
    return _PLACEHOLDER.search(value) is None


def unescape(text: str) -> str:
    """Replace the escape sequences for line ends and tabs, as ``echo -e`` does."""
    return text.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t")


def split_words(source: str, separators: str = " \t\n") -> list[str]:
    """Split source text at the separators outside quotes and substitutions."""
    words = [""]
    for match in _IN_WORD.finditer(source):
        if match[0] == "\\\n" or (match["plain"] and match["plain"] in separators):
            words.append("")
        else:
            words[-1] += match[0]
    return [word for word in words if word]


def compile_pattern(pattern: str, *, extended: bool = True) -> re.Pattern[str] | None:
    """Compile a POSIX regular expression; None if it is invalid or could be very slow to match."""
    pattern = pattern.replace("[[:space:]]", r"\s")
    # The dollar sign of a placeholder is not an anchor.
    pattern = re.sub(r"(?<!\\)\$(?=[\w{])", r"\\$", pattern)
    if not extended:  # in a basic expression, these characters are special only if escaped
        pattern = re.sub(r"\\?[(){}+?|]", lambda match: match[0][1:] or f"\\{match[0]}", pattern)

    repeats_group = re.search(r"\)[*+{]", pattern)
    wildcards = re.findall(r"\.[*+]", pattern)
    may_be_slow = repeats_group or len(wildcards) > 3
    has_unsupported_syntax = re.search(r"\[:\w+:\]|\\[<>]", pattern)
    if may_be_slow or has_unsupported_syntax:
        return None

    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return re.compile(pattern)
    except re.error, OverflowError:
        return None


def _trim(value: str, action: str, pattern: str) -> str:
    """Remove a matching prefix (``#``) or suffix (``%``); ``##`` and ``%%`` remove the longest."""
    lengths = range(min(len(value), MAX_WORDS) + 1)
    if action in ("##", "%%"):
        lengths = lengths[::-1]

    for length in lengths:
        if action.startswith("#"):
            removed = value[:length]
            rest = value[length:]
        else:
            suffix_start = len(value) - length
            removed = value[suffix_start:]
            rest = value[:suffix_start]
        if fnmatchcase(removed, pattern):
            return rest
    return value


class Expander:
    """Expands words with the variables of a shell.

    Attributes:
        variables: each value as a list, since it may be an array; ``@`` holds the arguments.
        output: returns what a script prints.
        in_condition: whether an unset variable expands to nothing, instead of a placeholder.
        mark: the position of the current statement.
        gaps: the variables whose values are uncertain.
        unset_gap: the gap for unset variables, if an unread file may have defined them.
        gap: the last gap that an expansion depended on; the caller resets it.
    """

    def __init__(self, variables: dict[str, list[str]], output: Callable[[str], str]) -> None:
        self.variables = variables
        self.output = output
        self.in_condition = False
        self.mark = Mark("", 1, 1)
        self.gaps: dict[str, Gap] = {}
        self.unset_gap: Gap | None = None
        self.gap: Gap | None = None

    def take_gap(self) -> Gap | None:
        """Return ``gap``, and reset it."""
        gap = self.gap
        self.gap = None
        return gap

    def expand_words(self, source: str) -> list[str]:
        """Expand one word of a command into zero or more words."""
        braces = _BRACES.search(source)
        if braces and not re.search("['\"]", source[: braces.start()]):
            return self._expand_braces(source, braces)

        fields = "".join(self._expand_parts(source)).split(_SEPARATOR)
        words = [field.replace(_QUOTED, "") for field in fields if field]
        return words[:MAX_WORDS]

    def _expand_braces(self, source: str, braces: re.Match[str]) -> list[str]:
        """Expand a word that contains ``{a,b}`` or ``{1..3}``."""
        if braces["items"]:
            items = braces["items"].split(",")
        else:
            numbers = range(int(braces["first"]), int(braces["last"]) + 1)
            items = [str(number) for number in numbers[:MAX_WORDS]]

        tails = self.expand_words(source[braces.end() :]) or [""]
        head = self.expand_word(source[: braces.start()])
        words = (head + item + tail for item in items for tail in tails)
        return list(islice(words, MAX_WORDS))

    def expand_word(self, source: str) -> str:
        """Expand a word that is not split, as in an assignment."""
        return self.expand_pattern(source, quote=str)

    def expand_pattern(self, source: str, quote: Callable[[str], str]) -> str:
        """Expand a word that is not split, and apply ``quote`` to its quoted parts."""
        parts = []
        for part in self._expand_parts(source, is_split=False):
            text = part.replace(_SEPARATOR, " ").replace(_QUOTED, "")
            parts.append(quote(text) if part.startswith(_QUOTED) and is_known(text) else text)
        return "".join(parts)

    def _expand_parts(self, source: str, *, is_split: bool = True) -> Iterator[str]:
        """Yield the expanded pieces of a word, marked up with ``_SEPARATOR`` and ``_QUOTED``."""
        for match in _IN_WORD.finditer(source):
            if match["single"] is not None:
                text = unescape(match["single"]) if match["dollar"] else match["single"]
                yield _QUOTED + text
            elif match["double"] in ("$@", "${@}") and self.variables.get("@") == []:
                continue
            elif match["double"] is not None:
                yield _QUOTED + self._substitute_all(match["double"], '$`\\"')
            elif (plain := match["plain"] or match["escaped"]) is not None:
                is_line_continuation = match[0] == "\\\n"
                if not is_line_continuation:
                    yield _QUOTED + plain if match["escaped"] else plain
            else:
                value = self._substitute(match)
                yield re.sub(r"[ \t\n]+", _SEPARATOR, value) if is_split else value

    def expand_text(self, source: str) -> str:
        """Expand the body of a here-document."""
        return self._substitute_all(source, "$`\\").replace(_SEPARATOR, " ")

    def _substitute_all(self, source: str, escapable: str) -> str:
        def replacement(match: re.Match[str]) -> str:
            escaped = match["escaped"]
            if escaped is None:
                return self._substitute(match)
            if escaped == "\n":
                return ""
            return escaped if escaped in escapable else match[0]

        return _IN_TEXT.sub(replacement, source)

    def _substitute(self, match: re.Match[str]) -> str:
        group = match["group"] or ""
        is_arithmetic = group.startswith("((") and group.endswith("))")
        if is_arithmetic:
            number = self.evaluate_arithmetic(group[2:-2])
            return "${number}" if number is None else str(number)

        if group:
            return self.output(group[1:-1])
        if match["command"] is not None:
            return self.output(re.sub(r"\\([$\\])", r"\1", match["command"]))

        value = self._expand_parameter(match["name"] or match["braced"] or "")
        return value if len(value) < _MAX_CHARACTERS else "${value}"

    def _expand_parameter(self, source: str) -> str:
        """Expand the contents of ``${...}``."""
        parts = _PARAMETER.fullmatch(source)
        if parts is None:
            return "${value}"

        prefix, name, index, action, operand = parts.groups()
        values = self._select_values(name, index)
        self.gap = self.gaps.get("@" if name.isdecimal() else name, self.gap)

        # ${#name} is a length, and ${!name[@]} lists the indices of an array.
        if prefix == "#" and values is not None:
            is_array = index in ("@", "*") or name in "@*"
            length = len(values) if is_array else len("".join(values))
            return str(length) if is_array or is_known("".join(values)) else "${number}"
        if prefix == "!" and values is not None:
            indices = (str(position) for position in range(len(values)))
            return _SEPARATOR.join(indices) if index else "${value}"

        # ${name:-default}, ${name:=default} and ${name:+alternative}.
        value = _SEPARATOR.join(values or ())
        is_set = bool(value if action.startswith(":") else values)
        if action.endswith(("-", "=")):
            if values is None and not self.in_condition:
                self.gap = self.unset_gap or self.gap
            if not is_set:
                value = self.expand_word(operand)
            if action.endswith("="):
                self.variables[name] = [value]
            return value
        if action.endswith("+"):
            return self.expand_word(operand) if is_set else ""

        if values is None:
            return "" if self.in_condition and name[0].isalpha() else f"${{{name}}}"

        is_pattern = action.startswith("/") and re.match(r"[#%]|[^/]*[*?\[]", operand)
        if is_pattern or (operand and not action):
            self.gap = unevaluated_gap(f"${{{name}{action}...}}", self.mark, SCRIPT_REMEDY)
        return self._apply_operator(value, action, operand) if is_known(value) else value

    def _select_values(self, name: str, index: str | None) -> list[str] | None:
        """Return the selected items of a variable; None if it is not set."""
        if name.isdecimal() and name != "0":
            index = str(int(name[:9]) - 1)
            name = "@"

        values = self.variables.get("@" if name in "*#" else name)
        selects_all = index in ("@", "*") or (index is None and name in "@*")
        if values is None or selects_all:
            return values
        if name == "#":
            return [str(len(values))]

        position = self.evaluate_arithmetic(index) if index else 0
        return None if position is None else values[position:][:1]

    def _apply_operator(self, value: str, action: str, operand: str) -> str:
        """Apply the operator ``#``, ``%`` or ``/``, or take a substring."""
        if action.startswith("/"):
            old, _, new = operand.partition("/")
            count = -1 if action == "//" else 1
            return value.replace(self.expand_word(old) or _QUOTED, self.expand_word(new), count)

        if action == ":":
            bounds = operand.split(":")
            start = self.evaluate_arithmetic(bounds[0])
            length = self.evaluate_arithmetic(bounds[1]) if len(bounds) > 1 else len(value)
            return value[start:][:length]

        pattern = self.expand_pattern(operand, glob.escape).replace("[^", "[!")
        if "[:" in pattern:
            self.gap = unevaluated_gap("a character class", self.mark, SCRIPT_REMEDY)
        return _trim(value, action, pattern) if action.startswith(("#", "%")) else value

    def evaluate_arithmetic(self, source: str) -> int | None:
        """Evaluate integer arithmetic, with assignments such as ``i++``; None if it is unknown."""
        source = self.expand_text(source).strip(" \t\n")
        source = _INCREMENT.sub(r"\1\4\2\3=1", source)  # as i+=1 or i-=1

        if assignment := _ASSIGNMENT.fullmatch(source):
            name, sign, rest = assignment.groups()
            number = self.evaluate_arithmetic(f"{name}{sign}({rest})" if sign else rest)
            self.variables[name] = [f"${{{name}}}" if number is None else str(number)]
            return number

        try:
            number = self._evaluate(ast.parse(source, mode="eval").body)
        except SyntaxError, ValueError, LookupError, ZeroDivisionError, MemoryError:
            return None
        return number if abs(number) < 2**63 else None

    def _evaluate(self, node: ast.expr) -> int:
        match node:
            case ast.Constant(int(number)):
                return number
            case ast.UnaryOp(ast.USub(), inner):
                return -self._evaluate(inner)
            case ast.Name(name):
                self.gap = self.gaps.get(name, self.gap)
                return int(self.variables[name][0].replace("\r", "?"))  # no white space to bash
            case ast.BinOp(left, action, right) | ast.Compare(left, [action], [right]):
                operation = _OPERATORS[type(action)]
                return int(operation(self._evaluate(left), self._evaluate(right)))
        raise ValueError
