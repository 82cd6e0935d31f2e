"""Turn edits of configuration files into a unified diff for ``patch``.

Files are handled as bytes, which preserves their line endings and encoding.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from difflib import unified_diff
from pathlib import Path
from typing import Final, NamedTuple

from sengu.experiments.config_files.assembly import programs as configured
from sengu.experiments.config_files.assembly.deployment import Deployment
from sengu.experiments.config_files.base.edits import Edit, manual_edit
from sengu.experiments.config_files.base.errors import redact_secrets
from sengu.experiments.config_files.programs.patroni.reader import PATRONI_FILES

_LINE_END: Final = re.compile("\r\n|\r|\n")
_BYTE_ENCODING: Final = "latin-1"
"""An encoding that maps each byte to one character and back."""


class Patch(NamedTuple):
    """A patch, and the changes that it cannot make.

    Attributes:
        text: the unified diff; empty if nothing changes.
        folder: the directory in which to run ``patch -p0``.
        changes: the location and new content of each change.
        by_hand: the same for changes that need manual editing, as in templates.
    """

    text: bytes
    folder: Path
    changes: tuple[str, ...]
    by_hand: tuple[str, ...]

    @property
    def shows_secrets(self) -> bool:
        """Whether a changed line contains a password."""
        text = self.text.decode(_BYTE_ENCODING)
        return redact_secrets(text) != text


def build_patch(edits: Iterable[Edit]) -> Patch:
    """Return one patch for all files that the edits affect."""
    files: dict[str, list[Edit]] = {}
    for edit in edits:
        files.setdefault(edit.mark.source, []).append(edit)
    directory = _choose_patch_directory([Path(file) for file in files])
    text = b""
    changes: list[str] = []
    by_hand: list[str] = []
    for file, file_edits in files.items():
        before = Path(file).read_bytes()
        after, rejected = apply_edits(before, file_edits)
        name = os.path.relpath(file, directory)
        text += _make_diff(name, before.decode(_BYTE_ENCODING), after.decode(_BYTE_ENCODING))
        for edit in file_edits:
            (by_hand if edit in rejected else changes).append(
                f"{file}:{edit.mark.line}: {edit.wanted}"
            )
    return Patch(text, directory, tuple(dict.fromkeys(changes)), tuple(dict.fromkeys(by_hand)))


def apply_edits(content: bytes, edits: Sequence[Edit]) -> tuple[bytes, list[Edit]]:
    """Return the edited content of a file, and the edits that could not be applied."""
    if b"\0" in content:  # UTF-16
        return content, [*edits]
    text = content.decode(_BYTE_ENCODING)
    ends = _LINE_END.findall(text)
    lines, rejected = _LINE_END.split(text), []
    for edit in edits:
        index = edit.mark.line - 1
        changed = edit.change(lines[index]) if index < len(lines) else None
        if changed is None:
            rejected.append(edit)
        else:
            lines[index] = changed
    line_end = ends[0] if ends else "\n"
    lines = [line.replace("\n", line_end) for line in lines]
    return "".join(map("".join, zip(lines, [*ends, ""], strict=True))).encode(
        _BYTE_ENCODING
    ), rejected


def _choose_patch_directory(files: Sequence[Path]) -> Path:
    """Return the working directory if it contains all files, else their common parent.

    ``patch`` rejects paths outside its directory.
    """
    working_directory = Path.cwd()
    if all(file.resolve().is_relative_to(working_directory) for file in files):
        return Path()
    return Path(os.path.commonpath([file.resolve().parent for file in files]))


def _make_diff(name: str, before: str, after: str) -> bytes:
    """Return a unified diff, with fewer context lines if one of them would reveal a password."""
    diff: list[str] = []
    for context in (3, 2, 1, 0):
        diff = [*unified_diff(_split_lines(before), _split_lines(after), name, name, n=context)]
        if not any(line[0] == " " and redact_secrets(line) != line for line in diff):
            break
    terminated = (
        line if line.endswith("\n") else f"{line}\n\\ No newline at end of file\n" for line in diff
    )
    return "".join(terminated).encode(_BYTE_ENCODING, "replace")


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
