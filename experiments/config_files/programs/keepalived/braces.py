"""Parser for the lines and brace blocks of ``keepalived.conf``.

Source: keepalived.conf(5). ``!`` and ``#`` start a comment anywhere, an opening brace may be on the
line after its keyword, and ``$PRIORITY=100`` defines a variable.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

from sengu.experiments.config_files.base.directives import Directive
from sengu.experiments.config_files.base.formats.lines import numbered_lines
from sengu.experiments.spec.errors import Mark

_MAX_DEPTH: Final = 50
_WORD: Final = re.compile(r'"([^"]*)"|([{}])|([!#].*)|((?:\$\{\w*\}|[^\s"{}])+)')
"""A quoted string, a brace, a comment or a bare word."""

_DEFINED: Final = re.compile(r"\$(\w+)\s*=\s*([^\s\\]*)")
_USED: Final = re.compile(r"\$(?:(\w+)|\{(\w+)\})")


class _OpenBlock(NamedTuple):
    """A block whose closing brace has not been read yet."""

    header: tuple[str, ...]
    mark: Mark
    body: list[Directive]

    def add_line(self, words: list[str], mark: Mark) -> None:
        if words:
            self.body.append(Directive(tuple(words), mark))

    def to_directive(self) -> Directive:
        return Directive(self.header, self.mark, tuple(self.body))


def read_braces(text: str, name: str) -> Directive:
    """Parse the file into directives; raise SpecError for an unmatched brace."""
    root = _OpenBlock(header=(), mark=Mark(name, 1, 1), body=[])
    stack = [root]
    for mark, line in _expand_variables(text, name):
        _read_line(stack, line, mark)

    if len(stack) > 1:
        raise stack[-1].mark.error("the { of this block is never closed")
    return root.to_directive()


def _expand_variables(text: str, name: str) -> Iterator[tuple[Mark, str]]:
    """Yield the lines that define no variable, with the known variables replaced."""
    variables: dict[str, str] = {}

    def expand(reference: re.Match[str]) -> str:
        bare_name, braced_name = reference.groups()
        return variables.get(bare_name or braced_name, reference[0])

    for mark, line in numbered_lines(text, name):
        if definition := _DEFINED.fullmatch(line):
            variable, value = definition.groups()
            variables[variable] = value
        else:
            yield mark, _USED.sub(expand, line)


def _read_line(stack: list[_OpenBlock], line: str, mark: Mark) -> None:
    words: list[str] = []
    for quoted, brace, comment, word in _WORD.findall(line):
        if comment:
            break

        if brace == "{":
            _open_block(stack, words, mark)
            words = []
        elif brace == "}":
            stack[-1].add_line(words, mark)
            _close_block(stack, mark)
            words = []
        else:
            words.append(quoted or word)

    stack[-1].add_line(words, mark)


def _open_block(stack: list[_OpenBlock], words: list[str], mark: Mark) -> None:
    siblings = stack[-1].body
    has_header_above = not words and siblings and not siblings[-1].inside
    if has_header_above:
        previous = siblings.pop()
        stack.append(_OpenBlock(previous.words, previous.mark, body=[]))
    else:
        header = tuple(words) or ("",)
        stack.append(_OpenBlock(header, mark, body=[]))

    if len(stack) > _MAX_DEPTH:
        raise mark.error(f"nested more than {_MAX_DEPTH} deep")


def _close_block(stack: list[_OpenBlock], mark: Mark) -> None:
    if len(stack) == 1:
        raise mark.error("this } has no matching {")

    block = stack.pop()
    stack[-1].body.append(block.to_directive())
