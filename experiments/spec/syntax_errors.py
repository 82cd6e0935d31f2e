"""Translate YAML syntax errors into messages with the cause and the fix.

The parser's messages mention block mappings and flow sequences; users think in indentation, quotes
and brackets.
"""

import re
from typing import Any

from ruamel.yaml.error import MarkedYAMLError
from ruamel.yaml.events import ScalarEvent

from sengu.experiments.spec.errors import Mark, SpecError

MAX_CHARACTERS = 1_000_000
"""The maximum size of a YAML file, with its aliases expanded."""

_CONTROL = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff\ufffe\uffff]")

_NO_BREAK_SPACE = re.compile(
    "^[ ]*[\u00a0\u2007\u202f\u3000]|[:-][ ]*[\u00a0\u2007\u202f\u3000]", re.M
)

_COLON = (
    "a ':' is not allowed here; check the indentation and the line above, "
    "and quote text that contains ': '"
)
_MISPLACED = ("expected <block end>", "expected the node content", "<document start>")
_INDENT = "not valid here; check the indentation, and quote text that contains special characters"


def check_text(text: str, name: str) -> None:
    """Raise `SpecError` at the first control character, such as NUL."""
    if match := _CONTROL.search(text):
        line, column = _line_and_column(text, match.start())
        message = f"character U+{ord(match.group()):04X} is not allowed in a file"
        raise SpecError(name, line, column, message)


def no_break_space_error(text: str, name: str) -> SpecError | None:
    """Return a `SpecError` for the first no-break space where YAML needs a plain one."""
    match = _NO_BREAK_SPACE.search(text)
    if match is None:
        return None
    line, column = _line_and_column(text, match.end() - 1)
    character = f"U+{ord(match.group()[-1]):04X}"
    message = f"a no-break space ({character}) is not allowed here; use a plain space"
    return SpecError(name, line, column, message)


def is_split_by_decimal_comma(before: Any, key: Any, value: Any) -> bool:
    """Return whether a decimal comma has split a number into a value and an empty key.

    The arguments are parser events. In ``{log-sd: 0,8}``, the parser sees the key ``8`` without a
    value.
    """
    return (
        all(isinstance(event, ScalarEvent) and not event.style for event in (before, key, value))
        and value.value == ""
        and before.value.isdecimal()
        and key.value[:1].isdecimal()
        and key.start_mark.index == before.end_mark.index + 1
    )


def syntax_error(error: Exception, last: Mark, text: str) -> SpecError:
    """Convert any YAML parser error to a `SpecError`; ``last`` is the last position parsed."""
    mark = getattr(error, "problem_mark", None) or getattr(error, "context_mark", None)
    if isinstance(error, OverflowError) or str(error).startswith("chr()"):
        # Python's message for this differs between versions.
        return last.error(
            "invalid YAML after this position: \\U is not followed by a valid code point"
        )
    if not isinstance(error, MarkedYAMLError) or mark is None:
        return last.error(f"invalid YAML after this position: {_collapse_whitespace(str(error))}")

    context = error.context or ""
    problem = error.problem or ""
    message = _describe_problem(problem)
    line = text.splitlines()[mark.line] if "\\t" in problem else ""
    if line[: mark.column].strip():
        message = "a tab is not allowed here; use a space"

    if unclosed := _describe_unclosed(context, problem, mark):
        # Point to the opening bracket or quote, not to where parsing failed.
        mark = error.context_mark
        message = unclosed
    return SpecError(last.source, mark.line + 1, mark.column + 1, message)


def _line_and_column(text: str, offset: int) -> tuple[int, int]:
    before = text[:offset]
    line = before.count("\n") + 1
    column = offset - before.rfind("\n")
    return line, column


def _describe_unclosed(context: str, problem: str, mark: Any) -> str:
    if "unexpected end of stream" in problem:
        return "this quote is never closed"
    if context.startswith("while parsing a flow"):
        bracket = "[" if "sequence" in context else "{"
        return f"this {bracket} is not closed before {_format_position(mark)}"
    return ""


def _describe_problem(problem: str) -> str:
    if "\\t" in problem:
        return "a tab is not allowed here; indent with spaces"
    if "cannot start any token" in problem:
        character = problem.split("'")[1]
        fence = ", or remove the ``` Markdown fence" if character == "`" else ""
        return f"a value cannot begin with {character}; write it in quotes{fence}"
    if "mapping values are not allowed" in problem:
        return _COLON
    if any(words in problem for words in _MISPLACED):
        return _INDENT
    if "expected ':'" in problem:
        return "expected ':' after the key"
    return f"not valid YAML: {_collapse_whitespace(problem)}"


def _format_position(mark: Any) -> str:
    return f"{mark.line + 1}:{mark.column + 1}"


def _collapse_whitespace(text: str) -> str:
    return " ".join(text.split())[:120]
