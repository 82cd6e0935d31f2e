"""HCL and JSON, as the configuration of Consul and consul-template has them.

Consul reads the first version of HCL, in which JSON is one way to write it. The library for it
(pyhcl) gives no lines, and python-hcl2 refuses files that Consul takes (``"server" = true``).
Source: hashicorp/hcl v1, ``hcl/parser/parser.go`` and ``hcl/scanner/scanner.go``.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator
from itertools import islice
from typing import Final, NamedTuple

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark

_TOKEN: Final = re.compile(
    r"(?P<space>\s+|\#[^\n]*|//[^\n]*|/\*.*?\*/)"
    r'|(?P<text>"(?:[^"\\]|\\.)*")'
    r"|<<-?(?P<end>\w+)\n(?P<here>.*?)\n?[ \t]*(?P=end)(?=\n|$)"
    r"|(?P<word>[^\s{}\[\],=:\"#]+)"
    r"|(?P<sign>[{}\[\],=:])",
    re.DOTALL,
)
_DEEPEST: Final = 50
_MOST: Final = 200_000
"""Words and signs. Nobody writes so many, and reading them takes seconds."""


class _Token(NamedTuple):
    kind: str
    text: str
    mark: Mark


def read_hcl(text: str, name: str, *, unescape: bool = False) -> Directive:
    """Parse HCL or JSON; raises SpecError, which never quotes the file.

    With ``unescape``, JSON's escape sequences in strings are decoded.
    """
    tokens = [*islice(_tokens(text, name, unescape=unescape), _MOST + 1)]
    if len(tokens) > _MOST:
        raise tokens[-1].mark.error(f"more than {_MOST:,} words and signs")
    reader = _Reader(tokens, Mark(name, 1, 1))
    if whole := reader.take("{"):
        return Directive((), whole.mark, tuple(reader.body("}", 1)))
    return Directive((), Mark(name, 1, 1), tuple(reader.body("", 1)))


def _tokens(text: str, name: str, *, unescape: bool) -> Iterator[_Token]:
    at, line, begin = 0, 1, 0
    while at < len(text):
        found = _TOKEN.match(text, at)
        mark = Mark(name, line, at - begin + 1)
        if found is None:
            raise mark.error("not valid HCL or JSON here; check quotes and brackets")
        kind = found.lastgroup or ""
        if kind != "space":
            words = found["text"][1:-1] if kind == "text" else found[kind]
            if unescape and kind == "text" and "\\" in words:
                with contextlib.suppress(ValueError):
                    words = json.loads(found["text"]).encode(errors="replace").decode()
            yield _Token(kind, words, mark)
        if breaks := found.group().count("\n"):
            line, begin = line + breaks, text.rfind("\n", 0, found.end()) + 1
        at = found.end()


class _Reader:
    def __init__(self, tokens: list[_Token], start: Mark) -> None:
        self.tokens = tokens[::-1]
        self.mark = start

    def next(self) -> _Token | None:
        """The next token, or None at the end of the file."""
        if not self.tokens:
            return None
        token = self.tokens.pop()
        self.mark = token.mark
        return token

    def take(self, *signs: str) -> _Token | None:
        """The next token if it is one of these signs."""
        following = self.tokens[-1] if self.tokens else None
        if following is None or following.kind != "sign" or following.text not in signs:
            return None
        return self.next()

    def body(self, end: str, depth: int) -> Iterator[Directive]:
        """Settings up to the sign that ends them."""
        if depth > _DEEPEST:
            raise self.mark.error(f"nested more than {_DEEPEST} deep")
        while True:
            while self.take(","):
                pass
            if (end and self.take(end)) or (not end and not self.tokens):
                return
            yield from self.setting(depth)

    def setting(self, depth: int) -> Iterator[Directive]:
        """``key = value``, ``"key": value`` or ``kind "name" { ... }``."""
        names: list[str] = []
        mark = self.mark
        while token := self.next():
            if not names:
                mark = token.mark
            if token.kind != "sign":
                names.append(token.text)
            elif names and token.text == "{":
                yield Directive(tuple(names), mark, tuple(self.body("}", depth + 1)))
                return
            elif len(names) == 1 and token.text in "=:":
                yield from self.value(names[0], mark, depth)
                return
            else:
                break
        raise self.mark.error("expected a name and its value here")

    def value(self, name: str, mark: Mark, depth: int) -> Iterator[Directive]:
        """One directive, or one for each item of a list."""
        token = self.next()
        if token is None or (token.text in ("}", "]", ",", "=", ":") and token.kind == "sign"):
            raise self.mark.error("a value is missing here")
        if token.kind != "sign":
            yield Directive((name, token.text) if token.text else (name,), mark)
        elif token.text == "{":
            yield Directive((name,), mark, tuple(self.body("}", depth + 1)))
        else:
            if depth > _DEEPEST:
                raise self.mark.error(f"nested more than {_DEEPEST} deep")
            while not self.take("]"):
                if not self.take(","):
                    at = self.tokens[-1].mark if self.tokens else self.mark
                    yield from self.value(name, at, depth + 1)
