"""The cache as one process uses it: new values are buffered, and saved every few seconds.

They are saved only after a check that the source is still the one that was imported. No value of
edited code can therefore be stored under the fingerprint of the original.

Every command imports this module, so the rest of the cache is loaded on first use.
"""

import atexit
import time
from hashlib import sha256
from importlib import import_module
from threading import RLock
from typing import Final

from sengu.experiments.cache.fingerprint import read_fingerprint
from sengu.experiments.cache.settings import DISABLED, Settings, read_settings
lazy from sengu.experiments.cache.database import Database

_INTERVAL_S: Final = 3.0
"""Heuristic: the time between two checks of the source, which take about 15 ms each."""

_KEY_BYTES: Final = 16

_LOCK: Final = RLock()


class _Source:
    """The fingerprint of this process, and the time at which it must be checked again."""

    fingerprint: bytes | None = None
    expires_s = 0.0


class Session:
    """A database and its write buffer."""

    def __init__(self, directory: str, fingerprint: bytes) -> None:
        self._database = Database(directory)
        self._fingerprint = fingerprint
        self.unsaved: dict[bytes, bytes] = {}

    def get(self, key: str) -> bytes | None:
        """Return the value of a key, or None."""
        row_key = self._qualify(key)
        with _LOCK:
            return self.unsaved.get(row_key) or self._database.read(row_key)

    def put(self, key: str, value: bytes) -> None:
        """Add a value to the buffer."""
        with _LOCK:
            self.unsaved[self._qualify(key)] = value

    def save(self, fingerprint: bytes | None) -> None:
        """Write the buffer, or discard it if the source has changed. Then close the file."""
        if self.unsaved and fingerprint == self._fingerprint:
            self._database.write(self.unsaved)
        self.unsaved.clear()
        self._database.close()

    def _qualify(self, key: str) -> bytes:
        return sha256(self._fingerprint + key.encode()).digest()[:_KEY_BYTES]


_sessions: dict[str, Session] = {}


def find_session() -> Session | None:
    """Return the session for the current settings; None if the cache is off."""
    is_enabled, directory = read_settings()
    if not is_enabled:
        return None
    with _LOCK:
        if time.monotonic() >= _Source.expires_s:
            _save_sessions(_check_source())
        if _Source.fingerprint is None:
            return None
        if directory not in _sessions:
            _sessions[directory] = Session(directory, _Source.fingerprint)
        return _sessions[directory]


def find_open_session() -> Session | None:
    """Return `find_session` if this process has already used the cache, and else None."""
    return find_session() if _sessions else None


def export_settings() -> Settings:
    """Return the settings for a worker, which must not cache the work of outdated code."""
    return read_settings() if find_session() else DISABLED


@atexit.register
def flush_cache() -> None:
    """Save all buffers and close the files. The next use checks the source again."""
    with _LOCK:
        has_unsaved = any(session.unsaved for session in _sessions.values())
        _save_sessions(_check_source() if has_unsaved else None)
        _Source.expires_s = 0.0


def _check_source() -> bytes | None:
    _Source.fingerprint = read_fingerprint() if _has_sqlite() else None
    _Source.expires_s = time.monotonic() + _INTERVAL_S
    return _Source.fingerprint


def _has_sqlite() -> bool:
    """Return whether this Python was built with its optional module ``sqlite3``."""
    try:
        import_module("sqlite3")
    except ImportError:
        return False
    return True


def _save_sessions(fingerprint: bytes | None) -> None:
    for session in _sessions.values():
        session.save(fingerprint)
