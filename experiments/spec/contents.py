"""Read a user's file, with a size limit and clear errors."""

import difflib
import os
import re
import stat
import sys
from pathlib import Path
from typing import Final

from sengu.experiments.spec.errors import SpecError
from sengu.models.base.overwrite_guard import protect_config
from sengu.models.base.spec.quantities import format_value

# The largest example design has 12 kB and about 700 values. `sengu show` writes 11 values per host,
# and designs with a thousand hosts are normal. A file at the limit takes three seconds to read.
MAX_BYTES: Final = 1_000_000

_STREAM: Final = re.compile(r"-|/dev/stdin|/(?:dev|proc/self)/fd/\d+")
_MAX_STREAM_BYTES: Final = 10_000_000
_STREAM_CONTENTS: Final[dict[object, bytes]] = {}
"""A pipe can be read only once, but a command inspects its input several times."""


def is_stream(path: str | Path) -> bool:
    """Return whether a path refers to standard input or to a pipe from ``<(command)``."""
    return _STREAM.fullmatch(str(path)) is not None


def _read_stream(name: str) -> bytes:
    if name in ("-", "/dev/stdin"):
        return _read_stdin(name)

    key = (name, os.stat(name).st_ino)
    if key not in _STREAM_CONTENTS:
        with open(name, "rb") as pipe:
            _STREAM_CONTENTS[key] = pipe.read(_MAX_STREAM_BYTES + 1)
    return _STREAM_CONTENTS[key]


def _read_stdin(name: str) -> bytes:
    stdin = sys.stdin
    if stdin not in _STREAM_CONTENTS:
        is_piped = hasattr(stdin, "buffer") and not stdin.isatty()
        if not is_piped:
            message = "expected piped input, as in: helm template . | sengu check -"
            raise SpecError(name, 0, 0, message)
        _STREAM_CONTENTS[stdin] = stdin.buffer.read(_MAX_STREAM_BYTES + 1)
    return _STREAM_CONTENTS[stdin]


def read_bytes(path: Path, max_bytes: int) -> bytes:
    """Return the content of a file, or of a stream such as ``-``.

    Raises `SpecError` if it is missing, not a regular file, larger than `max_bytes`, or unreadable.
    """
    protect_config(path)
    name = str(path)
    try:
        if is_stream(name):
            data = _read_stream(name)
            if len(data) > max_bytes:
                raise size_error(name, "the input has too many bytes", max_bytes)
            return data
        status = path.stat()
    except FileNotFoundError:
        raise SpecError(name, 0, 0, f"no such file{_suggest_names(path)}") from None
    except (OSError, ValueError) as error:
        raise SpecError(name, 0, 0, f"cannot read the file: {_describe_os_error(error)}") from None

    if stat.S_ISDIR(status.st_mode):
        raise SpecError(name, 0, 0, "this is a directory; pass one of the YAML files in it")
    # A named pipe or a device would block or never end.
    if not stat.S_ISREG(status.st_mode):
        raise SpecError(name, 0, 0, "not a regular file")
    if status.st_size > max_bytes:
        raise size_error(name, f"the file has {status.st_size:,} bytes", max_bytes)

    try:
        with path.open("rb") as file:
            data = file.read(max_bytes + 1)
    except OSError as error:
        raise SpecError(name, 0, 0, f"cannot read the file: {_describe_os_error(error)}") from None
    if len(data) > max_bytes:
        raise size_error(name, "the file grew while it was being read", max_bytes)
    return data


def size_error(name: str, problem: str, limit: int) -> SpecError:
    """Return the error for a file that exceeds a size limit."""
    return SpecError(name, 0, 0, f"{problem}; the limit is {limit:,}")


def _describe_os_error(error: OSError | ValueError) -> str:
    return (getattr(error, "strerror", None) or str(error)).lower()


def _suggest_names(path: Path) -> str:
    try:
        names = sorted(entry.name for entry in path.parent.iterdir())[:1000]
    except OSError:
        return f" (and no directory {format_value(str(path.parent))})"
    similar = difflib.get_close_matches(path.name, names, n=3, cutoff=0.6)
    return (
        f"; did you mean {' or '.join(format_value(name) for name in similar)}?" if similar else ""
    )
