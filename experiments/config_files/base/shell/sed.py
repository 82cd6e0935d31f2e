"""A subset of sed: the commands ``s``, ``d``, ``a``, ``i`` and ``c``, with pattern addresses.

Source: POSIX.1-2017, "sed" and "Regular Expressions".
"""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Final

from sengu.experiments.config_files.base.gaps import attach_gap
from sengu.experiments.config_files.base.shell.expansion import MAX_WORDS, compile_pattern, unescape
from sengu.experiments.config_files.base.shell.files import Span, Text, lines_at, taint_lines
from sengu.experiments.spec.errors import Mark

if TYPE_CHECKING:
    from sengu.experiments.config_files.base.shell.interpreter import Shell
    from sengu.experiments.config_files.base.shell.utilities import Command

_UP_TO_DELIMITER: Final = r"(?:\\.|(?!(?P=delimiter))[^\\])*"
_EDIT: Final = re.compile(
    r"(?:^|;)\s*(?:/(?P<address>(?:\\.|[^/\\])*)/\s*)?"
    rf"(?:s(?P<delimiter>[^\w\s\\])(?P<old>{_UP_TO_DELIMITER})(?P=delimiter)"
    rf"(?P<new>{_UP_TO_DELIMITER})(?P=delimiter)(?P<flags>g?)"
    r"|(?P<deletes>d)"
    r"|(?P<action>[aci])\\?\s*(?P<added>.+))",
    re.MULTILINE,
)
"""An optional ``/address/``, then ``s/old/new/``, ``d``, or ``a``, ``c`` or ``i`` with a text."""


def sed(shell: Shell, command: Command) -> Text | None:
    """Edit files or a stream. If a file's content is unknown, each replacement is appended."""
    words = command.arguments
    operands = [word for word in command.operands if word]
    scripts = [next_word for word, next_word in pairwise(words) if word == "-e"] or operands[:1]
    script = "\n".join(scripts)
    files = [word for word in operands if word not in scripts]

    flags = "".join(word for word in words if re.match(r"-\w|--in-place", word))
    in_place = "i" in flags
    extended = "r" in flags or "E" in flags

    inputs = [[file] for file in files] if in_place else [files]
    for targets in inputs:
        text = shell.read(targets, command.stdin)
        paths = {shell.path(target) for target in targets}
        if text is None:
            shell.files.incomplete |= paths

        for edit in _EDIT.finditer(script):
            unedited = text or ()
            text = tuple(_apply_edit(unedited, edit, command.mark, extended=extended))
            if text == unedited and paths & shell.files.incomplete:
                text += _new_text(edit, command.mark)

        if text and not _is_supported(script, flags, extended=extended):
            text = taint_lines(text, shell.make_gap("a sed script", hides_lines=True))
        if not in_place:
            return text
        shell.write(targets[0], text or ())
    return ()


def edit_lines(
    lines: Sequence[str], script: str, *, extended: bool, quiet: bool
) -> list[str] | None:
    """Return the output of sed for a stream; None if its script is not implemented.

    With ``quiet`` (``-n``), the script is one command that prints: ``2p``, ``/a/p`` or ``s/a/b/p``.
    """
    if quiet and (row := re.fullmatch(r"([1-9]\d{0,3})p", script)):
        return [*lines[int(row[1]) - 1 :][:1]]

    if quiet:
        script = re.sub(r"^(/[^/]*/) *p$", r"\1s/^//p", script)
        edit = _EDIT.fullmatch(script.removesuffix("p"))
        if edit is None or not edit["delimiter"] or not script.endswith("p"):
            return None

        script = edit[0]
        for source in (edit["address"] or "", edit["old"]):
            pattern = compile_pattern(source, extended=extended)
            lines = [line for line in lines if pattern and pattern.search(line)]
    if not _is_supported(script, "", extended=extended):
        return None

    mark = Mark("", 1, 1)
    text = tuple(Span(line, mark) for line in lines)
    for edit in _EDIT.finditer(script):
        text = tuple(_apply_edit(text, edit, mark, extended=extended))
    return [line.text for line in text]


def _is_supported(script: str, flags: str, *, extended: bool) -> bool:
    """Return whether all options, commands and patterns of a sed invocation are implemented."""
    has_known_flags = re.fullmatch(r"(?:-[Eer]+|-[Er]*i[^-]*|--in-place[^-]*)*", flags)
    unparsed_text = _EDIT.sub("", script).strip("; \n")
    if not has_known_flags or unparsed_text:
        return False

    for edit in _EDIT.finditer(script):
        for pattern in (edit["address"], edit["old"]):
            if compile_pattern(pattern or "", extended=extended) is None:
                return False
    return True


def _new_text(edit: re.Match[str], mark: Mark) -> Text:
    """Return the lines that an edit writes; none if they depend on the matched text."""
    text = unescape(edit["new"] or edit["added"] or "")
    literal = re.sub(r"\\(\W)", r"\1", text)
    refers_to_match = "&" in literal or "\\" in literal
    return () if refers_to_match else lines_at(literal, mark)


def _apply_edit(text: Text, edit: re.Match[str], mark: Mark, *, extended: bool) -> Iterator[Span]:
    """Apply one edit to each line."""
    parts = edit.groupdict("")
    # In Python's notation: punctuation is not escaped, and \g<0> replaces &.
    new = re.sub(r"\\(\W)|(&)", lambda match: match[1] or r"\g<0>", parts["new"])
    address = compile_pattern(parts["address"], extended=extended)
    old = compile_pattern(parts["old"], extended=extended)
    if address is None or old is None:
        yield from text
        return

    # .* would match again at the end of the line.
    count = 0 if parts["flags"] and parts["old"] != ".*" else 1
    added = Span(parts["added"], mark)

    for line in text:
        is_selected = len(line.text) < MAX_WORDS and address.search(line.text)
        if not is_selected:
            yield line
        elif parts["action"] == "a":
            yield line
            yield added
        elif parts["action"] == "i":
            yield added
            yield line
        elif parts["action"] == "c":
            yield added
        elif not parts["deletes"]:
            try:
                edited = old.sub(new, line.text, count)
                gap = mark.gap if edited != line.text else None
                yield from lines_at(edited, attach_gap(line.mark, gap))
            except re.error, IndexError:
                yield line
