"""Parse HCL and JSON, the configuration formats of Consul and consul-template.

Consul reads HCL version 1, of which JSON is a subset. pyhcl reports no line numbers, and
python-hcl2 rejects files that Consul accepts (``"server" = true``).
Source: hashicorp/hcl v1, ``hcl/parser/parser.go`` and ``hcl/scanner/scanner.go``.
"""

import contextlib
import json
import re
from collections.abc import Iterator
from itertools import islice
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.spec.errors import Mark

_TOKEN: Final = re.compile(
    r"(?P<space>\s+|\#[^\n]*|//[^\n]*|/\*.*?\*/)"
    r'|(?P<text>"(?:[^"\\]|\\.)*")'
    r"|<<-?(?P<end>\w+)\n(?P<here>.*?)\n?[ \t]*(?P=end)(?=\n|$)"
    r"|(?P<word>[^\s{}\[\],=:\"#]+)"
    r"|(?P<sign>[{}\[\],=:])",
    re.DOTALL,
)
_MAX_DEPTH: Final = 50
_MAX_TOKENS: Final = 200_000
"""The maximum number of tokens in a file; parsing that many takes seconds."""


class _Token(NamedTuple):
    kind: str
    text: str
    mark: Mark


def read_hcl(text: str, name: str, *, unescape: bool = False) -> Directive:
    """Parse HCL or JSON. A syntax error raises a SpecError that does not quote the file.

    With ``unescape``, JSON's escape sequences in strings are decoded.
    """
    tokens = [*islice(_tokenize(text, name, unescape=unescape), _MAX_TOKENS + 1)]
    if len(tokens) > _MAX_TOKENS:
        raise tokens[-1].mark.error(f"more than {_MAX_TOKENS:,} tokens")

    start = Mark(name, 1, 1)
    reader = _Reader(tokens, start)
    if brace := reader.accept("{"):
        return Directive((), brace.mark, tuple(reader.parse_body(end="}", depth=1)))
    return Directive((), start, tuple(reader.parse_body(end="", depth=1)))


def _tokenize(text: str, name: str, *, unescape: bool) -> Iterator[_Token]:
    offset = 0
    line = 1
    line_start = 0
    while offset < len(text):
        match = _TOKEN.match(text, offset)
        mark = Mark(name, line, offset - line_start + 1)
        if match is None:
            raise mark.error("not valid HCL or JSON here; check quotes and brackets")

        kind = match.lastgroup or ""
        if kind == "text":
            yield _Token(kind, _unquote(match[kind], unescape=unescape), mark)
        elif kind != "space":
            yield _Token(kind, match[kind], mark)

        offset = match.end()
        if line_breaks := match.group().count("\n"):
            line += line_breaks
            line_start = text.rfind("\n", 0, offset) + 1


def _unquote(literal: str, *, unescape: bool) -> str:
    """Return the content of a string literal; as written if it is not valid JSON."""
    if unescape and "\\" in literal:
        with contextlib.suppress(ValueError):
            decoded: str = json.loads(literal)
            return decoded.encode(errors="replace").decode()
    return literal[1:-1]


class _Reader:
    """A recursive-descent parser. ``tokens`` is a stack, with the next token last."""

    def __init__(self, tokens: list[_Token], start: Mark) -> None:
        self.tokens = tokens[::-1]
        self.mark = start

    def next_token(self) -> _Token | None:
        """Consume the next token; None at the end of the file."""
        if not self.tokens:
            return None
        token = self.tokens.pop()
        self.mark = token.mark
        return token

    def accept(self, *signs: str) -> _Token | None:
        """Consume the next token if it is one of these punctuation marks."""
        following = self.tokens[-1] if self.tokens else None
        if following is None or following.kind != "sign" or following.text not in signs:
            return None
        return self.next_token()

    def parse_body(self, end: str, depth: int) -> Iterator[Directive]:
        """Yield the settings up to a closing bracket."""
        self._check_depth(depth)
        while True:
            while self.accept(","):
                pass

            is_finished = self.accept(end) is not None if end else not self.tokens
            if is_finished:
                return
            yield from self.parse_setting(depth)

    def parse_setting(self, depth: int) -> Iterator[Directive]:
        """Parse ``key = value``, ``"key": value`` or ``kind "name" { ... }``."""
        names: list[str] = []
        mark = self.mark
        while token := self.next_token():
            if not names:
                mark = token.mark
            if token.kind != "sign":
                names.append(token.text)
            elif names and token.text == "{":
                yield Directive(tuple(names), mark, tuple(self.parse_body("}", depth + 1)))
                return
            elif len(names) == 1 and token.text in "=:":
                yield from self.parse_value(names[0], mark, depth)
                return
            else:
                break
        raise self.mark.error("expected a name and its value here")

    def parse_value(self, name: str, mark: Mark, depth: int) -> Iterator[Directive]:
        """Yield one directive, or one for each item of a list."""
        token = self.next_token()
        if token is None or (token.text in ("}", "]", ",", "=", ":") and token.kind == "sign"):
            raise self.mark.error("a value is missing here")

        if token.kind != "sign":
            yield Directive((name, token.text) if token.text else (name,), mark)
        elif token.text == "{":
            yield Directive((name,), mark, tuple(self.parse_body("}", depth + 1)))
        else:
            yield from self._parse_list(name, depth)

    def _parse_list(self, name: str, depth: int) -> Iterator[Directive]:
        self._check_depth(depth)
        while not self.accept("]"):
            if self.accept(","):
                continue
            item_mark = self.tokens[-1].mark if self.tokens else self.mark
            yield from self.parse_value(name, item_mark, depth + 1)

    def _check_depth(self, depth: int) -> None:
        if depth > _MAX_DEPTH:
            raise self.mark.error(f"nested more than {_MAX_DEPTH} deep")
