"""These tests, and no others, run with the cache on disk."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from sengu.experiments.cache import fingerprint
from sengu.experiments.cache.database import FILE_NAME
from sengu.experiments.cache.session import flush_cache


@pytest.fixture(autouse=True)
def cache_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Turn on an empty cache, even if somebody edits the checkout during the tests."""
    monkeypatch.delenv("SENGU_NO_CACHE")
    monkeypatch.setenv("SENGU_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setattr(fingerprint, "read_stamps", lambda: fingerprint.STAMPS_AT_IMPORT)
    yield tmp_path / "cache" / FILE_NAME
    flush_cache()
