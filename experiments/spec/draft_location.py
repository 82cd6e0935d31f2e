"""Find a drafted design by the path that sengu 0.4.0 would have saved it under.

That release saved ``my-design.yaml`` beside the configuration files, and scripts may still use this
path. Drafts are now saved in the current or a temporary directory, and record the directory of
their configuration files in a comment.
"""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from pathlib import Path
from tempfile import gettempdir
from typing import Final

DRAFT_NAME: Final = "my-design"
TEMPORARY_PREFIX: Final = "sengu-"

_NAME: Final = re.compile(rf"{DRAFT_NAME}(?:-(\d{{1,6}}))?\.yaml")
_NOTE: Final = "# Directory of the configuration files: "


def shorten_path(path: str | Path, start: str | Path = os.curdir) -> str:
    """Return a path relative to ``start``, or an absolute one on another Windows drive."""
    try:
        return os.path.relpath(path, start)
    except ValueError:
        return os.path.abspath(path)


def append_source_note(text: str, source: Path, destination: Path) -> str:
    """Append a comment with the path of the source directory, relative to the draft."""
    relative = shorten_path(source.resolve(), destination.resolve())
    return f"{text}\n{_NOTE}{relative!r}\n"


def find_moved_draft(argument: str) -> Path | None:
    """Given the path of a missing ``my-design.yaml``, find the draft of that directory's files."""
    path = Path(argument)
    match = _NAME.fullmatch(path.name)
    if not match or os.path.lexists(path):
        return None
    number = match[1]

    from tempfile import gettempdir

    local = sorted(Path().glob(f"{DRAFT_NAME}*.yaml"), key=lambda file: (len(file.name), file.name))
    drafts = [file for file in local if _is_made_from(file, path.parent)]
    if not drafts and not number:
        temporary = Path(gettempdir()).glob(f"{TEMPORARY_PREFIX}*/{path.name}")
        matching = (file for file in temporary if _is_made_from(file, path.parent))
        return max(matching, key=os.path.getmtime, default=None)

    # Further drafts of one directory were numbered from 2.
    index = int(number or 1) - 1
    return next(iter(drafts[index:]), None)


def _is_made_from(draft: Path, source: Path) -> bool:
    try:
        is_owned_by_user = not hasattr(os, "getuid") or draft.stat().st_uid == os.getuid()
        note = append_source_note("", source, draft.parent)
        return is_owned_by_user and draft.is_file() and note in draft.read_text("utf-8", "replace")
    except OSError:
        return False


def is_within_inputs(directory: Path, inputs: Sequence[str]) -> bool:
    """Return whether a directory is one of the input paths, or inside one."""
    return any(directory.resolve().is_relative_to(os.path.realpath(path)) for path in inputs)


def suggest_directory(inputs: Sequence[str]) -> Path:
    """Return the current directory or, if it is an input, the nearest writable one above it.

    A design among the inputs would be read by the next run, and by Patroni.
    """
    directory = Path()
    if not is_within_inputs(directory, inputs):
        return directory

    for _ in Path.cwd().parents:
        directory /= os.pardir
        if not is_within_inputs(directory, inputs) and os.access(directory, os.W_OK):
            return directory
    return Path(gettempdir())
