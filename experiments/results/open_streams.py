"""Output to a file that this process already has open, such as ``/dev/stdout``.

The shell may have opened a log for appending. Opening its path again would truncate the log, and
renaming a file over it would replace it. So the output goes through the open descriptor.
"""

from __future__ import annotations

import os
import re
import shutil
import stat
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

_STDOUT: Final = 1
_STDERR: Final = 2

_MAX_LINKS: Final = 40
"""Linux follows at most 40 symbolic links in a path (path_resolution(7))."""


def find_descriptor(path: Path) -> int | None:
    """Return the open descriptor that a path stands for; None for any other file.

    The path may name the descriptor, also through links, or the file that stdout or stderr is
    redirected to.
    """
    descriptor = _find_named_descriptor(path)
    if descriptor is not None:
        return descriptor

    for descriptor in (_STDOUT, _STDERR):
        with suppress(OSError, ValueError):
            opened = os.fstat(descriptor)
            if stat.S_ISREG(opened.st_mode) and os.path.samestat(opened, path.stat()):
                return descriptor
    return None


def _find_named_descriptor(path: Path) -> int | None:
    """Follow one link at a time, because the last one leads from the descriptor to its file."""
    own_descriptor = re.compile(rf"/(?:dev|proc/{os.getpid()}(?:/task/\d+)?)/fd/([0-9]{{1,9}})")
    for _ in range(_MAX_LINKS):
        try:
            path = Path(os.path.realpath(path.parent), path.name)
            if match := own_descriptor.fullmatch(path.as_posix()):
                return int(match[1])
            path = path.parent / path.readlink()
        except (OSError, ValueError):
            break
    return None


def is_standard_output(path: Path) -> bool:
    """Return whether writing to a path adds to this process's standard output."""
    if find_descriptor(path) == _STDOUT:
        return True

    # Another descriptor, such as the shell's, may lead to the same pipe or file.
    with suppress(OSError, ValueError):
        opened = os.fstat(_STDOUT)
        return not stat.S_ISCHR(opened.st_mode) and os.path.samestat(opened, path.stat())
    return False


def require_open(path: Path) -> None:
    """Raise OSError if a path names a descriptor that is not open for writing."""
    descriptor = find_descriptor(path)
    if descriptor is not None:
        os.write(descriptor, b"")


@contextmanager
def write_through(descriptor: int) -> Iterator[Path]:
    """Yield a temporary path, which is copied to the descriptor if the ``with`` block succeeds."""
    with tempfile.TemporaryDirectory(prefix="sengu-") as directory:
        temporary = Path(directory, "output")
        yield temporary

        # Text that was printed earlier comes first.
        sys.stdout.flush()
        sys.stderr.flush()
        with temporary.open("rb") as source, open(descriptor, "wb", closefd=False) as stream:
            shutil.copyfileobj(source, stream)
