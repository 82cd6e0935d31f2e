"""The commands ``s``, ``d``, ``a``, ``i`` and ``c`` of sed, with a pattern as the address.

Source: POSIX.1-2017, "sed" and "Regular Expressions".
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise
from typing import TYPE_CHECKING, Final

from sengu.models.base.files.errors import Mark
from sengu.models.base.files.shell.expansion import MOST_WORDS, compile_pattern, unescape
from sengu.models.base.files.shell.files import Span, Text, lines_at

if TYPE_CHECKING:
    from sengu.models.base.files.shell.interpreter import Shell
    from sengu.models.base.files.shell.utilities import Command

_EDIT: Final = re.compile(
    r"(?:^|;)\s*(?:/((?:\\.|[^/\\])*)/\s*)?"
    r"(?:s([^\w\s\\])((?:\\.|(?!\2)[^\\])*)\2((?:\\.|(?!\2)[^\\])*)\2\w*|(d)|([aci])\\?\s*(.+))",
    re.MULTILINE,
)


def sed(shell: Shell, command: Command) -> Text | None:
    """Edit files or a stream. A package's file is not here, so it gets each replacement."""
    words, operands = command.arguments, [word for word in command.operands if word]
    scripts = [after for word, after in pairwise(words) if word == "-e"] or operands[:1]
    files = [word for word in operands if word not in scripts]
    flags = "".join(word for word in words if re.match(r"-\w|--in-place", word))
    for targets in [[file] for file in files] if "i" in flags else [files]:
        text, paths = shell.read(targets, command.stdin), {*map(shell.path, targets)}
        shell.files.incomplete |= paths if text is None else set()
        for edit in _EDIT.finditer("\n".join(scripts)):
            before = text or ()
            text = (*_edited(before, edit, command.mark, extended=bool({*"rE"} & {*flags})),)
            if text == before and paths & shell.files.incomplete:
                literal = re.sub(r"\\(\W)", r"\1", unescape(edit[4] or edit[7] or ""))
                text += () if re.search(r"[&\\]", literal) else lines_at(literal, command.mark)
        if "i" not in flags:
            return text
        shell.write(targets[0], text or ())
    return ()


def _edited(text: Text, edit: re.Match[str], at: Mark, *, extended: bool) -> Iterator[Span]:
    address, _, old, new, deletes, places, added = edit.groups("")
    new = re.sub(r"\\(\W)|(&)", lambda sign: sign[1] or r"\g<0>", new)
    where, pattern = (compile_pattern(part, extended=extended) for part in (address, old))
    for line in text:
        if not (where and pattern and len(line.text) < MOST_WORDS and where.search(line.text)):
            yield line
        elif places:
            yield from (*[line] * (places == "a"), Span(added, at), *[line] * (places == "i"))
        elif not deletes:
            try:
                yield from lines_at(pattern.sub(new, line.text, old == ".*"), line.mark)
            except (re.error, IndexError):
                yield line
