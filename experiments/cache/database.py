"""The cache's SQLite file: bytes by key, of bounded size. Every failure is a miss.

It uses a rollback journal, because write-ahead logging does not work on network file systems.
Nothing is synced to the disk: each row has a checksum instead.
"""

import os
import sqlite3
import stat
import time
import zlib
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from hashlib import blake2b
from pathlib import Path
from typing import Final

from platformdirs import user_cache_path

FILE_NAME: Final = "sengu-outcomes-1.sqlite3"
"""The number is that of the schema, so that versions of sengu can share a directory."""

MAX_BYTES: Final = 160_000_000
"""The size above which the oldest rows are evicted. The journal of an eviction adds a fifth."""

_EVICTED_SHARE: Final = 0.05

_LOCK_TIMEOUT_S: Final = 0.25
_PAUSE_S: Final = 10.0
"""Heuristic: how long to wait for a lock, and then to leave a locked or unusable file alone."""

_CHECKSUM_BYTES: Final = 8

_DAMAGED: Final = (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_ERROR)
_UNWRITABLE: Final = (sqlite3.SQLITE_READONLY, sqlite3.SQLITE_FULL)

_SETUP: Final = """
PRAGMA synchronous = OFF;
CREATE TABLE IF NOT EXISTS outcomes (id INTEGER PRIMARY KEY, key BLOB UNIQUE, value BLOB);
"""
_SELECT: Final = "SELECT CAST(value AS BLOB) FROM outcomes WHERE key = ? AND value NOT NULL"
_INSERT: Final = "REPLACE INTO outcomes (key, value) VALUES (?, ?)"
_EVICT: Final = """
DELETE FROM outcomes WHERE id <= (SELECT min(id) + ? * (max(id) - min(id)) FROM outcomes)
"""
_USED_BYTES: Final = """
SELECT (page_count - freelist_count) * page_size
FROM pragma_page_count, pragma_freelist_count, pragma_page_size
"""


class Database:
    """The file in ``directory``, or in the user's cache directory if that is empty."""

    def __init__(self, directory: str) -> None:
        self._directory = directory
        self._connection: sqlite3.Connection | None = None
        self._paused_until_s = 0.0

    def read(self, key: bytes) -> bytes | None:
        """Return the value of a key, if it is present and intact."""
        if self._is_paused:
            return None
        with self._tolerate_failure():
            for (packed,) in self._connect().execute(_SELECT, [key]).fetchall():
                return _unpack(key, packed)
        return None

    def write(self, values: Mapping[bytes, bytes]) -> None:
        """Store some values in one transaction, if possible."""
        if self._is_paused:
            return
        rows = [(key, _pack(key, value)) for key, value in values.items()]
        with self._tolerate_failure(), self._connect() as connection:
            connection.executemany(_INSERT, rows)
            while connection.execute(_USED_BYTES).fetchone()[0] > MAX_BYTES:
                if not connection.execute(_EVICT, [_EVICTED_SHARE]).rowcount:
                    break

    def close(self) -> None:
        """Close the file. The next use opens it again, or a new one if it was deleted."""
        connection = self._connection
        self._connection = None
        if connection is not None:
            connection.close()

    @property
    def _is_paused(self) -> bool:
        return time.monotonic() < self._paused_until_s

    @property
    def _path(self) -> Path:
        return Path(self._directory or _find_user_directory(), FILE_NAME)

    def _connect(self) -> sqlite3.Connection:
        if self._connection is None:
            path = self._path
            _create_private_file(path)
            self._connection = sqlite3.connect(
                path, timeout=_LOCK_TIMEOUT_S, isolation_level="IMMEDIATE", check_same_thread=False
            )
            self._connection.executescript(_SETUP)
        return self._connection

    @contextmanager
    def _tolerate_failure(self) -> Iterator[None]:
        try:
            yield
        except (sqlite3.Error, OSError, UnicodeDecodeError) as error:
            self.close()
            code = _read_result_code(error)
            is_deleted = code in _DAMAGED and self._delete()
            # A read-only or full cache still serves the rows that it has.
            if not is_deleted and code not in _UNWRITABLE:
                self._paused_until_s = time.monotonic() + _PAUSE_S

    def _delete(self) -> bool:
        with suppress(OSError):
            self._path.unlink(missing_ok=True)
            return True
        return False


def _read_result_code(error: Exception) -> int:
    """Return SQLite's primary result code, or 0 for an error of the operating system."""
    if isinstance(error, UnicodeDecodeError):  # SQLite's message quotes a damaged schema.
        return sqlite3.SQLITE_CORRUPT
    return getattr(error, "sqlite_errorcode", 0) & 0xFF


def _find_user_directory() -> Path:
    """Return the user's cache directory; raises OSError for a user without a home."""
    with suppress(RuntimeError):
        directory = user_cache_path("sengu", appauthor=False)
        if directory.is_absolute():
            return directory
    raise FileNotFoundError("no home directory")


def _create_private_file(path: Path) -> None:
    """Create the file if it is missing; raises OSError if it is a link, or somebody else's."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with suppress(FileExistsError):
        path.touch(mode=0o600, exist_ok=False)
    status = path.lstat()
    is_foreign = hasattr(os, "geteuid") and status.st_uid != os.geteuid()
    if is_foreign or not stat.S_ISREG(status.st_mode):
        raise PermissionError(path)


def _pack(key: bytes, value: bytes) -> bytes:
    compressed = zlib.compress(value, level=1)
    return _compute_checksum(key, compressed) + compressed


def _unpack(key: bytes, packed: bytes) -> bytes | None:
    compressed = packed[_CHECKSUM_BYTES:]
    is_intact = packed.startswith(_compute_checksum(key, compressed))
    return zlib.decompress(compressed) if is_intact else None


def _compute_checksum(key: bytes, compressed: bytes) -> bytes:
    """Include the key, because a damaged index may lead to an intact row of another key."""
    return blake2b(key + compressed, digest_size=_CHECKSUM_BYTES).digest()
