"""Checksums that detect damage to stored tables.

``complete.json`` records the SHA-256 of each table, except in studies from early versions. Parquet
itself misses most corruption: a flipped bit simply reads as a different number.
"""

import hashlib
import json
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Final

COMPLETE: Final = "complete.json"
"""The file that a study writes last."""

TABLES_KEY: Final = "tables"
"""The key in `COMPLETE` that maps file names to checksums."""


def digest(content: bytes) -> str:
    """Return the SHA-256 of the content in hexadecimal."""
    return hashlib.sha256(content).hexdigest()


def checksum(path: Path) -> str:
    """Return the SHA-256 of a file in hexadecimal; raises OSError."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def matches_checksum(path: Path) -> bool | None:
    """Return whether a table matches its checksum, or None if none is recorded; raises OSError."""
    state = path.stat()
    expected = read_checksums(path.parent).get(path.name)
    actual = _cached_checksum(path, state.st_ino, state.st_size, state.st_mtime_ns)
    return None if expected is None else expected == actual


def belongs_to_study(path: Path) -> bool:
    """Return whether a table belongs to the study in its directory.

    When an older version of sengu overwrites a study, it leaves behind any tables that were
    introduced in later versions.
    """
    if not path.is_file():
        return False

    has_checksum = read_checksums(path.parent).get(path.name) is not None
    return has_checksum or not path.with_name(COMPLETE).exists()


@lru_cache(maxsize=256)
def _cached_checksum(path: Path, inode: int, size_bytes: int, changed_ns: int) -> str:
    """Return a file's checksum, cached until the file changes."""
    return checksum(path)


def read_checksums(directory: Path) -> dict[str, object]:
    """Return the checksums of a study's tables by file name; empty if it has recorded none."""
    # The caller that opens the study reports a damaged complete.json.
    with suppress(OSError, ValueError, AttributeError):
        record = json.loads((directory / COMPLETE).read_bytes())
        return dict(record.get(TABLES_KEY, {}).items())
    return {}
