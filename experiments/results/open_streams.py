"""Output to a file that this process already has open, such as ``/dev/stdout``.

The shell may have opened a log for appending. Opening its path again would truncate the log, and
renaming a file over it would replace it. So the output goes through the open descriptor.
"""

import errno
import os
import re
import shutil
import stat
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final, NamedTuple

_STDOUT: Final = 1
_STDERR: Final = 2

_MAX_LINKS: Final = 40
"""Linux follows at most 40 symbolic links in a path (path_resolution(7))."""

_DESCRIPTOR: Final = re.compile(
    r"/(?:dev|proc/(?P<pid>\d+)(?:/task/\d+)?)/fd/(?P<number>[0-9]{1,9})"
)


class _Descriptor(NamedTuple):
    """A descriptor that a path names, and whether it belongs to this process."""

    number: int
    is_own: bool


def find_descriptor(path: Path) -> int | None:
    """Return the open descriptor that a path stands for; None for any other file.

    The path may name the descriptor, also through links, or the file that stdout or stderr is
    redirected to.
    """
    named = _find_named_descriptor(path)
    if named and named.is_own:
        return named.number

    # A descriptor of another process, such as the shell, may have been inherited.
    inherited = [named.number] if named else []
    for descriptor in (*inherited, _STDOUT, _STDERR):
        with suppress(OSError, ValueError):
            opened = os.fstat(descriptor)
            if stat.S_ISREG(opened.st_mode) and os.path.samestat(opened, path.stat()):
                return descriptor
    return None


def _find_named_descriptor(path: Path) -> _Descriptor | None:
    """Follow one link at a time, because the last one leads from the descriptor to its file."""
    for _ in range(_MAX_LINKS):
        try:
            path = Path(os.path.realpath(path.parent), path.name)
            if match := _DESCRIPTOR.fullmatch(path.as_posix()):
                is_own = match["pid"] in (None, str(os.getpid()))
                return _Descriptor(int(match["number"]), is_own)
            path = path.parent / path.readlink()
        except OSError, ValueError:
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


def refuse_foreign_descriptor(path: Path) -> None:
    """Raise OSError if a path names a file through a descriptor that this process lacks."""
    if _find_named_descriptor(path) and find_descriptor(path) is None and path.is_file():
        reason = "belongs to another process, whose file would be replaced; name a file instead"
        raise OSError(errno.EBUSY, reason, str(path))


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
