"""Parse line-based formats such as ``redis.conf`` and ``sentinel.conf``.

Source: redis ``src/config.c`` (``loadServerConfigFromString``): a comment takes a whole line, names
are case-insensitive, and a value with spaces is quoted.
"""

import re
import shlex
from collections.abc import Iterator
from typing import Final

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.placeholders import is_placeholder
from sengu.experiments.spec.errors import Mark

_QUOTING: Final = re.compile(r"[\"'\\]")
_UNCLOSED_QUOTE: Final = "a quote is never closed on this line"

_BARE: Final = r"""[^\s"']+"""
_IN_DOUBLE_QUOTES: Final = r'(?>\\.|[^"\\])*+'
_IN_SINGLE_QUOTES: Final = r"(?>\\'|[^'])*+"

_PIECE: Final = re.compile(rf"""({_BARE})|"({_IN_DOUBLE_QUOTES})"|'({_IN_SINGLE_QUOTES})'""")
"""A part of a Redis argument: bare, in double quotes or in single quotes."""

_ARGUMENT: Final = re.compile(
    rf"""\s*((?>{_BARE}|"{_IN_DOUBLE_QUOTES}"|'{_IN_SINGLE_QUOTES}')++)"""
)

_WHOLE_ARGUMENT: Final = re.compile(
    rf"""(?:{_BARE})?(?:"{_IN_DOUBLE_QUOTES}"|'{_IN_SINGLE_QUOTES}')?"""
)
"""An argument that Redis accepts: it ends with its first closing quote."""

_ESCAPE: Final = re.compile(rb"\\x([0-9a-fA-F]{2})|\\(.)")
_CONTROL_CHARACTERS: Final = {b"n": b"\n", b"r": b"\r", b"t": b"\t", b"b": b"\b", b"a": b"\a"}


def read_lines(text: str, name: str, *, is_strict: bool = True) -> Directive:
    """Parse a file into one directive per line; raises SpecError as `split_arguments` does."""
    lines = []
    for mark, line in numbered_lines(text, name):
        if not line.startswith("#"):
            first, *rest = split_arguments(line, mark, is_strict=is_strict)
            # The subcommands of `sentinel` are case-insensitive too.
            if first.lower() == "sentinel" and rest:
                rest[0] = rest[0].lower()
            lines.append(Directive((first.lower(), *rest), mark))
    return Directive((), Mark(name, 1, 1), tuple(lines))


def read_hosts(text: str, name: str) -> Directive:
    """Parse ``/etc/hosts``, which has an address and its names on each line (hosts(5))."""
    entries = []
    for mark, line in numbered_lines(text, name):
        words = split_line(line, mark)
        entries.append(Directive(tuple(words), mark))
    return Directive((), Mark(name, 1, 1), tuple(entries))


def numbered_lines(text: str, name: str) -> Iterator[tuple[Mark, str]]:
    """Yield each non-empty line, stripped, with its position."""
    for number, line in enumerate(text.split("\n"), 1):
        if stripped := line.strip():
            indentation = len(line) - len(line.lstrip())
            yield Mark(name, number, indentation + 1), stripped


def split_line(line: str, mark: Mark) -> list[str]:
    """Split a line as a shell would; a # anywhere ends the line.

    Raises SpecError for an unclosed quote. The message omits the line, which may hold a password.
    """
    if not _QUOTING.search(line):
        content = line.partition("#")[0]
        return content.split() or [""]

    try:
        return shlex.split(line, comments=True) or [""]
    except ValueError:
        raise mark.error(_UNCLOSED_QUOTE) from None


def split_arguments(line: str, mark: Mark, *, is_strict: bool = True) -> list[str]:
    """Split a line as Redis does (7.2.4, ``sds.c``, ``sdssplitargs``).

    Outside quotes, a backslash is an ordinary character. Raises SpecError for an unclosed quote,
    and, if ``is_strict``, for text right after a closing quote in a line without placeholders.
    """
    if not _QUOTING.search(line):
        return line.split() or [""]

    arguments = []
    position = 0
    has_text_after_quote = False
    while match := _ARGUMENT.match(line, position):
        has_text_after_quote |= not _WHOLE_ARGUMENT.fullmatch(match[1])
        arguments.append(_PIECE.sub(_unquote, match[1]))
        position = match.end()

    if line[position:].strip():
        raise mark.error(_UNCLOSED_QUOTE)
    if has_text_after_quote and is_strict and not is_placeholder(line):
        raise mark.error("a closing quote must be followed by a space")
    return arguments


def _unquote(piece: re.Match[str]) -> str:
    bare, double_quoted, single_quoted = piece.groups()
    if double_quoted is not None:
        # Redis writes each byte of a UTF-8 character as an escape of its own.
        data = _ESCAPE.sub(_unescape, double_quoted.encode(errors="replace"))
        return data.decode(errors="replace")
    if single_quoted is not None:
        return single_quoted.replace("\\'", "'")
    return bare


def _unescape(escape: re.Match[bytes]) -> bytes:
    digits, character = escape.groups()
    if digits:
        return bytes([int(digits, 16)])
    return _CONTROL_CHARACTERS.get(character, character)
