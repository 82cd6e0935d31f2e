"""Atomic file writes: write a temporary file in the same directory, then rename it."""

import errno
import os
import re
import stat
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from sengu.experiments.results.open_streams import (
    find_descriptor,
    refuse_foreign_descriptor,
    write_through,
)

_TEMPORARY: Final = re.compile(r"\.(.+)\.\d+\.tmp")
"""Pattern of the names that `temporary_path` returns."""


@contextmanager
def atomic_write(path: Path) -> Iterator[Path]:
    """Like `atomic_replace`, for an output that the user named.

    A symbolic link is followed, and a write-protected file raises PermissionError. An open stream
    such as ``/dev/stdout`` is written through its descriptor, and a device or pipe directly.
    """
    descriptor = find_descriptor(path)
    if descriptor is not None:
        with _name_errors(path, path), write_through(descriptor) as temporary:
            yield temporary
        return

    if is_special_file(path):
        with _name_errors(path, path):
            yield path
        return

    require_unprotected(path)
    target = path.resolve()
    with _name_errors(path, target), atomic_replace(target) as temporary:
        yield temporary


@contextmanager
def atomic_replace(path: Path, *, synced: bool = False) -> Iterator[Path]:
    """Yield a temporary path, which replaces ``path`` if the ``with`` block succeeds.

    An existing file keeps its permissions. A link is not followed, so a study from elsewhere cannot
    redirect a write. With ``synced``, the file is flushed to disk first, so a power failure leaves
    either the old or the new file. If an OSError is raised, the temporary file is removed, and the
    error names ``path``.
    """
    temporary = temporary_path(path)
    old = path.stat() if path.is_file() else None
    try:
        with _name_errors(path, temporary):
            if old is not None:
                temporary.touch(mode=0o600)  # The old file may be private.
            yield temporary

            if synced:
                with temporary.open("rb+") as file:
                    os.fsync(file.fileno())
            if old is not None:
                _copy_permissions(old, temporary)
            temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)


def require_unprotected(path: Path) -> None:
    """Raise PermissionError for a write-protected file, which a rename would still replace.

    A file that nobody may write is protected from root too. Raises OSError for a descriptor of
    another process.
    """
    refuse_foreign_descriptor(path)
    try:
        mode = path.stat().st_mode
    except FileNotFoundError, NotADirectoryError:
        return

    if not mode & 0o222 or not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))


def _copy_permissions(old: os.stat_result, path: Path) -> None:
    """Copy the mode, group and owner, as far as the user and the file system allow."""
    with suppress(OSError):
        path.chmod(stat.S_IMODE(old.st_mode))

    if hasattr(os, "chown"):
        with suppress(OSError):
            os.chown(path, -1, old.st_gid)
            os.chown(path, old.st_uid, -1)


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
    """Return whether the path must not be replaced: an open stream, device, pipe or directory."""
    if find_descriptor(path) is not None:
        return True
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
