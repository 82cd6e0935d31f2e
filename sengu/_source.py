"""The state of sengu's own files at import, by which the cache detects an edit or an upgrade.

It is read before any other module of sengu is loaded, so it describes the code that is running.
"""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

_HERE: Final = Path(__file__).parent

ROOT: Final = _HERE if (_HERE / "sim").is_dir() else _HERE.parent
"""The directory of the three packages. A checkout may lack the symbolic links, as on Windows."""

Stamp = tuple[int, int, int]
"""A file's size, and the times at which its content and its inode last changed."""


def read_stamps() -> dict[str, Stamp]:
    """Return the stamp of each source and data file, by path; empty if they cannot be read."""
    stamps: dict[str, Stamp] = {}
    try:
        for package in ("sim", "models", "experiments"):
            stamps.update(_walk(str(ROOT / package)))
    except OSError:
        return {}
    return stamps


def _walk(directory: str) -> Iterator[tuple[str, Stamp]]:
    with os.scandir(directory) as entries:
        for entry in entries:
            if entry.name.startswith((".", "__pycache__")):
                continue
            if entry.is_dir():
                yield from _walk(entry.path)
            else:
                status = entry.stat()
                yield entry.path, (status.st_size, status.st_mtime_ns, status.st_ctime_ns)


STAMPS_AT_IMPORT: Final = read_stamps()
