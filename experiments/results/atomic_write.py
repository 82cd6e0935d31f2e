"""Atomic file writes: write a temporary file in the same directory, then rename it."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

_TEMPORARY: Final = re.compile(r"\.(.+)\.\d+\.tmp")
"""Pattern of the names that `temporary_path` returns."""


@contextmanager
def atomic_write(path: Path, *, synced: bool = False) -> Iterator[Path]:
    """Yield a temporary path, which replaces ``path`` if the ``with`` block succeeds.

    With ``synced``, the file is flushed to disk first, so a power failure leaves either the old or
    the new file. Special files such as ``/dev/stdout`` cannot be replaced and are written directly.
    If an OSError is raised, the temporary file is removed, and the error names ``path``.
    """
    if is_special_file(path):
        with _name_errors(path, path):
            yield path
        return

    temporary = temporary_path(path)
    try:
        with _name_errors(path, temporary):
            yield temporary
            if synced:
                with temporary.open("rb+") as file:
                    os.fsync(file.fileno())
            temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)


@contextmanager
def _name_errors(path: Path, written: Path) -> Iterator[None]:
    """Give ``path`` to an OSError that names ``written``, or no file, as a failed write does."""
    try:
        yield
    except OSError as error:
        if error.errno and error.filename in (None, written, str(written)):
            error.filename = str(path)
        raise


def is_special_file(path: Path) -> bool:
    """Return whether the path exists but is not a regular file (a device, pipe or directory)."""
    return path.exists() and not path.is_file()


def temporary_path(path: Path) -> Path:
    """Return the temporary file for ``path``, which is unique to this process."""
    return path.with_name(f".{path.name}.{os.getpid()}.tmp")


def remove_unfinished(directory: Path, is_own_file: Callable[[str], object]) -> None:
    """Remove temporary files left by a killed process.

    A temporary file is removed only if ``is_own_file`` returns true for the name of its target.
    """
    for path in directory.glob(".*.tmp"):
        match = _TEMPORARY.fullmatch(path.name)
        if match and is_own_file(match[1]):
            path.unlink(missing_ok=True)
