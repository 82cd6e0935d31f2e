"""Parser for the lines and brace blocks of ``keepalived.conf``.

Source: keepalived.conf(5). ``!`` and ``#`` start a comment anywhere, an opening brace may be on the
line after its keyword, and ``$PRIORITY=100`` defines a variable.
"""

from __future__ import annotations

import re
from typing import Final

from sengu.models.base.files.directives import Directive
from sengu.models.base.files.errors import Mark
from sengu.models.base.files.formats.lines import numbered_lines

_MAX_DEPTH: Final = 50
_WORD: Final = re.compile(r'"([^"]*)"|([{}])|([!#].*)|((?:\$\{\w*\}|[^\s"{}])+)')


_DEFINED: Final = re.compile(r"\$(\w+)\s*=\s*([^\s\\]*)")
_USED: Final = re.compile(r"\$(?:(\w+)|\{(\w+)\})")


def read_braces(text: str, name: str) -> Directive:
    """Parse the file into directives; raise SpecError for an unmatched brace."""
    top = Mark(name, 1, 1)
    open_blocks: list[tuple[tuple[str, ...], Mark, list[Directive]]] = [((), top, [])]
    defined: dict[str, str] = {}
    for mark, raw_line in numbered_lines(text, name):
        if definition := _DEFINED.fullmatch(raw_line):
            defined[definition[1]] = definition[2]
            continue
        line = _USED.sub(lambda used: defined.get(used[1] or used[2], used[0]), raw_line)
        words: list[str] = []
        for quoted, brace, comment, word in _WORD.findall(line):
            if comment:
                break
            if brace == "{":
                inside = open_blocks[-1][2]
                if not words and inside and not inside[-1].inside:
                    previous = inside.pop()
                    open_blocks.append((previous.words, previous.mark, []))
                else:
                    open_blocks.append((tuple(words) or ("",), mark, []))
                words = []
                if len(open_blocks) > _MAX_DEPTH:
                    raise mark.error(f"nested more than {_MAX_DEPTH} deep")
            elif brace:
                if words:
                    open_blocks[-1][2].append(Directive(tuple(words), mark))
                    words = []
                if len(open_blocks) == 1:
                    raise mark.error("this } has no matching {")
                head, start, lines = open_blocks.pop()
                open_blocks[-1][2].append(Directive(head, start, tuple(lines)))
            else:
                words.append(quoted or word)
        if words:
            open_blocks[-1][2].append(Directive(tuple(words), mark))
    if len(open_blocks) > 1:
        raise open_blocks[-1][1].error("the { of this block is never closed")
    return Directive((), top, tuple(open_blocks[0][2]))
