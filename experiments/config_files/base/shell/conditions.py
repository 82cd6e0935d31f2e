"""The ``test`` builtin in three-valued logic: None is a result that is known only at run time.

Source: the Bash Reference Manual, "Bash Conditional Expressions".
"""

import operator
import re
from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase
from typing import Final

from sengu.experiments.config_files.base.shell.expansion import MAX_WORDS, compile_pattern, is_known

_NUMERIC: Final = ("-eq", "-ne", "-lt", "-le", "-gt", "-ge")
_NUMBER: Final = re.compile(r"\d{1,18}")


def logical_not(result: bool | None) -> bool | None:
    """Return the logical negation."""
    return None if result is None else not result


def logical_or(left: bool | None, right: bool | None) -> bool | None:
    """Return the logical disjunction."""
    if left or right:
        return True
    return None if None in (left, right) else False


def logical_and(left: bool | None, right: bool | None) -> bool | None:
    """Return the logical conjunction."""
    return logical_not(logical_or(logical_not(left), logical_not(right)))


def evaluate(
    words: Sequence[str], exists: Callable[[str], bool], variables: dict[str, list[str]]
) -> bool | None:
    """Evaluate the expanded operands of ``test``; ``=~`` sets ``BASH_REMATCH``."""
    for connectives, combine in ((("||", "-o"), logical_or), (("&&", "-a"), logical_and)):
        for index, word in enumerate(words):
            if index > 0 and word in connectives:
                first = evaluate(words[:index], exists, variables)
                second = evaluate(words[index + 1 :], exists, variables)
                return combine(first, second)

    match words:
        case ["!", *rest]:
            return logical_not(evaluate(rest, exists, variables))
        case ["-f" | "-e" | "-s" | "-r", path]:
            return exists(path) or None  # the image or a volume may have it
        case _ if not all(map(is_known, words)):
            return None
        case ["-z" | "-n" as flag, *value]:
            return any(value) == (flag == "-n")
        case [left, "=" | "==" | "!=" as comparison, right]:
            return fnmatchcase(left, right) == (comparison != "!=")
        case [left, "=~", pattern]:
            return _matches(left, pattern, variables)
        case [left, comparison, right] if comparison in _NUMERIC:
            return _compare_numbers(left, comparison, right)
    return any(words) if len(words) < 2 else None


def _compare_numbers(left: str, comparison: str, right: str) -> bool | None:
    if not (_NUMBER.fullmatch(left) and _NUMBER.fullmatch(right)):
        return None

    compare = getattr(operator, comparison.removeprefix("-"))
    return bool(compare(int(left), int(right)))


def _matches(text: str, pattern: str, variables: dict[str, list[str]]) -> bool | None:
    compiled = compile_pattern(pattern)
    if compiled is None:
        return None

    match = compiled.search(text[:MAX_WORDS])
    variables["BASH_REMATCH"] = [match[0], *match.groups("")] if match else []
    return match is not None
