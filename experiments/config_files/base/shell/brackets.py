"""The exact status of ``test``, ``[`` and ``[[``, including 2 for a malformed test.

Source: the Bash Reference Manual, "Bash Conditional Expressions" and "Conditional Constructs".
"""

import operator
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Final, Self

from sengu.experiments.config_files.base.shell.expansion import is_known

_INTEGER: Final = re.compile(r"[ \t\n]*[-+]?[0-9]{1,18}[ \t]*")
_NUMERIC: Final = ("-eq", "-ne", "-lt", "-le", "-gt", "-ge")


class _MalformedError(Exception):
    """``test`` got too few or too many words, or text instead of a number."""


@dataclass(frozen=True)
class BracketTest:
    """The evaluator of one test.

    Attributes:
        expand: expands an operand.
        matches: compares a value with the unexpanded right side of ``==``.
        search: does the same for ``=~``; None for ``[``, which lacks that operator.
        choose: returns the outcome of a condition that is known only at run time.
    """

    expand: Callable[[str], str]
    matches: Callable[[str, str], bool]
    search: Callable[[str, str], bool] | None
    choose: Callable[[], bool]

    @classmethod
    def for_expanded_words(cls, choose: Callable[[], bool]) -> Self:
        """Return the evaluator of ``test`` and ``[``, which compare strings literally."""

        def is_equal(left: str, right: str) -> bool:
            return left == right if is_known(left + right) else choose()

        return cls(expand=str, matches=is_equal, search=None, choose=choose)

    def find_status(self, words: Sequence[str]) -> int:
        """Return the exit status for the words between the brackets."""
        try:
            return 0 if self._holds(words) else 1
        except _MalformedError:
            return 2

    def _holds(self, words: Sequence[str]) -> bool:
        either, both = ("||", "&&") if self.search else ("-o", "-a")
        for connective, combine in ((either, any), (both, all)):
            if index := _find_connective(words, connective):
                return combine(map(self._holds, (words[:index], words[index + 1 :])))

        match words:
            case [first, *_] if self.search and re.match(r"!?\(.", first):
                return self.choose()  # parentheses without spaces
            case [left, "=" | "==" | "!=" as comparison, right]:
                return self.matches(self.expand(left), right) != (comparison == "!=")
            case [left, "=~", right] if self.search:
                return self.search(self.expand(left), right)
            case [left, comparison, right] if comparison in _NUMERIC:
                return self._compare(self.expand(left), comparison, self.expand(right))
            case ["!", *rest] if rest:
                return not self._holds(rest)
            case ["(", *inner, ")"]:
                return self._holds(inner)
            case ["-z" | "-n" as flag, word]:
                return self._has_text(word) == (flag == "-n")
            case ["-x", path] if self.expand(path).endswith("-cli"):
                return True  # the client that a script needs is installed
            case [word]:
                return self._has_text(word)
            case []:
                return False

        is_file_test = len(words) == 2 and re.fullmatch("-[a-zA-Z]", words[0])
        has_other_operator = {"<", ">", "-nt", "-ot", "-ef"}.intersection(words)
        if self.search or is_file_test or has_other_operator or not all(map(is_known, words)):
            return self.choose()
        raise _MalformedError

    def _has_text(self, word: str) -> bool:
        value = self.expand(word)
        return bool(value) if is_known(value) else self.choose()

    def _compare(self, left: str, comparison: str, right: str) -> bool:
        operands = (left or "0", right or "0") if self.search else (left, right)
        if all(map(_INTEGER.fullmatch, operands)):
            compare = getattr(operator, comparison.removeprefix("-"))
            return bool(compare(*map(int, operands)))

        if self.search or not is_known(left + right):  # [[ evaluates any other text as arithmetic
            return self.choose()
        raise _MalformedError


def _find_connective(words: Sequence[str], connective: str) -> int:
    """Return the index of a connective outside parentheses; 0 if there is none."""
    depth = 0
    for index, word in enumerate(words[:-1]):
        depth += (word == "(") - (word == ")")
        if word == connective and depth == 0:
            return index
    return 0
