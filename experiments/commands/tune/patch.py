"""Turn edits of configuration files into a unified diff for ``patch``.

Files are handled as bytes, which preserves their line endings and encoding. Patches get shared, so
a patch has no context lines, and a line that may hold a secret is left to be edited manually.
"""

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly import programs as configured
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.edits import Edit, manual_edit
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES
from sengu.experiments.spec.credentials import may_hold_secret

_LONE_RETURN: Final = re.compile("\r(?!\n)")
_NO_NEWLINE: Final = "\n\\ No newline at end of file\n"
_BYTE_ENCODING: Final = "latin-1"
"""An encoding that maps each byte to one character and back."""


class Patch(NamedTuple):
    """A patch, and the changes that it cannot make.

    Attributes:
        text: the unified diff; empty if nothing changes.
        folder: the directory in which to run ``patch -p0``.
        changes: the location and new content of each change.
        by_hand: the same for changes that need manual editing, as in templates or beside a
            password.
    """

    text: bytes
    folder: Path
    changes: tuple[str, ...]
    by_hand: tuple[str, ...]


def build_patch(edits: Iterable[Edit]) -> Patch:
    """Return one patch for all files that the edits affect."""
    files: dict[str, list[Edit]] = {}
    for edit in edits:
        files.setdefault(edit.mark.source, []).append(edit)

    directory = _choose_patch_directory([Path(file) for file in files])
    diff = ""
    changes: list[str] = []
    by_hand: list[str] = []
    for file, file_edits in files.items():
        before = _split_lines(Path(file).read_bytes().decode(_BYTE_ENCODING))
        after, rejected = apply_edits(before, file_edits)
        diff += _make_diff(os.path.relpath(file, directory), before, after)
        for edit in file_edits:
            (by_hand if edit in rejected else changes).append(
                f"{file}:{edit.mark.line}: {edit.wanted}"
            )

    text = diff.encode(_BYTE_ENCODING, "replace")
    return Patch(text, directory, tuple(dict.fromkeys(changes)), tuple(dict.fromkeys(by_hand)))


def apply_edits(lines: Sequence[str], edits: Sequence[Edit]) -> tuple[list[str], list[Edit]]:
    """Return the replacement of each line of a file, and the edits that could not be applied."""
    edited = [*lines]
    text = "".join(lines)
    if "\0" in text or _LONE_RETURN.search(text):  # UTF-16, or lines that patch cannot tell apart
        return edited, [*edits]

    line_end = "\r\n" if "\r\n" in text else "\n"
    rejected = []
    for edit in edits:
        index = edit.mark.line - 1
        changed = _apply(edit, edited[index], line_end) if index < len(lines) else None
        if changed is None or _changes_secret(lines[index], changed):
            rejected.append(edit)
        else:
            edited[index] = changed
    return edited, rejected


def _apply(edit: Edit, line: str, line_end: str) -> str | None:
    """Apply an edit, which knows only line feeds, to a line with its ending."""
    content = line.rstrip("\r\n")
    changed = edit.change(content.replace(line_end, "\n"))
    if changed is None:
        return None
    return changed.replace("\n", line_end) + line.removeprefix(content)


def _changes_secret(line: str, replacement: str) -> bool:
    """Return whether a line may hold a secret, and is not merely the place of an insertion."""
    return may_hold_secret(line) and line not in _split_lines(replacement)


def _choose_patch_directory(files: Sequence[Path]) -> Path:
    """Return the working directory if it contains all files, else their common parent.

    ``patch`` rejects paths outside its directory.
    """
    working_directory = Path.cwd()
    if all(file.resolve().is_relative_to(working_directory) for file in files):
        return Path()
    return Path(os.path.commonpath([file.resolve().parent for file in files]))


def _make_diff(name: str, before: Sequence[str], after: Sequence[str]) -> str:
    """Return a unified diff, in which each entry of ``after`` replaces one line.

    An insertion also replaces the line beside it, unless that may hold a secret. Without context,
    ``patch`` could otherwise not find its place in a file that has changed, as a Sentinel's does.
    """
    hunks = []
    added = 0
    for number, (old, replacement) in enumerate(zip(before, after, strict=True), 1):
        if replacement == old:
            continue

        new = _split_lines(replacement)
        if may_hold_secret(old):
            kept = new.index(old)
            hunks += _make_hunk(number - 1, [], number + added, new[:kept])
            hunks += _make_hunk(number, [], number + added + kept + 1, new[kept + 1 :])
        else:
            hunks += _make_hunk(number, [old], number + added, new)
        added += len(new) - 1

    if not hunks:
        return ""

    lines = [f"--- {name}\n", f"+++ {name}\n", *hunks]
    return "".join(line if line.endswith("\n") else line + _NO_NEWLINE for line in lines)


def _make_hunk(old_start: int, old: Sequence[str], new_start: int, new: Sequence[str]) -> list[str]:
    """Return the lines of a hunk. Without old lines, it inserts after line ``old_start``."""
    if not new:
        return []

    header = f"@@ -{old_start},{len(old)} +{new_start},{len(new)} @@\n"
    return [header, *(f"-{line}" for line in old), *(f"+{line}" for line in new)]


def _split_lines(text: str) -> list[str]:
    """Split the text into lines as ``patch`` does."""
    return re.findall(r"[^\n]*\n|[^\n]+", text)


def find_timeout_edits(deployment: Deployment, path: Sequence[str], value: str) -> list[Edit]:
    """Return the file edits that set the design's timeout at ``path`` to ``value``.

    The list is empty if no file has the option, or if the program cannot express the value, such
    as half a second for an option in whole seconds.
    """
    program = PROGRAMS.get(path[0])
    if program is None or path[-1] not in program.tuned:
        return []
    try:
        edits = [*program.edits(deployment, path, value)]
    except ValueError:
        return []
    # Containers may share a file, and a line of my.cnf cannot go into a Compose file.
    instances = (config.instance for config in deployment.configs if config.program.images)
    declaring = {instance.mark.source for instance in instances if instance}
    unique = {(edit.mark, edit.wanted): edit for edit in edits}.values()
    return [
        edit._replace(change=manual_edit) if edit.mark.source in declaring else edit
        for edit in unique
    ]


def collect_edits(deployment: Deployment, values: Mapping[tuple[str, ...], str]) -> Iterator[Edit]:
    """Yield the edits for several values; an option that is not in any file gets a manual edit."""
    for path, value in values.items():
        edits = find_timeout_edits(deployment, path, value)
        yield from edits
        is_set_by_command = path[0] == "patroni" and path[-1] in PATRONI_FILES.tuned
        if not edits and not is_set_by_command:
            first = deployment.configs[0].root.mark
            yield Edit(
                first, manual_edit, f"the option that corresponds to {'.'.join(path)}: {value}"
            )


PROGRAMS: Final = {program.block: program for program in configured.PROGRAMS if program.tuned}
"""The tunable programs, by their block in the design."""


def commands(
    values: Mapping[tuple[str, ...], str], deployment: Deployment | None = None
) -> Iterator[str]:
    """Yield the commands that apply timeouts to running programs.

    ``values`` maps key paths in the design to their new values.
    Comment lines say where to run the next command, or what has to be done by hand.
    """
    for block in dict.fromkeys(path[0] for path in values):
        if program := PROGRAMS.get(block):
            yield from program.commands(values, deployment)


def wrap_long_command(command: str) -> str:
    """Wrap a long command, which a narrow terminal would otherwise split into two commands."""
    return command.replace(" sentinel set ", " \\\n    sentinel set ")
