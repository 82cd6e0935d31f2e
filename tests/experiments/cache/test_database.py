"""The cache's file: whatever happens to it, a read gives the right value or none."""

import os
import sqlite3
import subprocess
import sys
from collections.abc import Iterable
from contextlib import closing
from pathlib import Path
from random import Random

import pytest

from sengu.experiments.cache import database
from sengu.experiments.cache.database import Database

VALUES = {b"%d" % number: Random(number).randbytes(300) for number in range(200)}

posix_only = pytest.mark.skipif(os.name != "posix", reason="needs POSIX files")


def write(file: Path, values: dict[bytes, bytes] = VALUES) -> None:
    with closing(Database(str(file.parent))) as cache:
        cache.write(values)


def read(file: Path, keys: Iterable[bytes] = VALUES) -> dict[bytes, bytes]:
    with closing(Database(str(file.parent))) as cache:
        return {key: value for key in keys if (value := cache.read(key)) is not None}


def start_python(code: str, *arguments: object) -> subprocess.Popen[bytes]:
    imports = "import os, sqlite3, sys; from sengu.experiments.cache import database\n"
    return subprocess.Popen([sys.executable, "-c", imports + code, *map(str, arguments)])


@posix_only
def test_the_cache_is_private(cache_file: Path) -> None:
    """Other users could read the names of a design's hosts."""
    write(cache_file)
    assert read(cache_file) == VALUES
    assert [path.stat().st_mode & 0o77 for path in (cache_file, cache_file.parent)] == [0, 0]


@pytest.mark.parametrize("span", [100, 4096, None], ids=["header", "schema", "anywhere"])
def test_changed_bytes_give_no_wrong_value(cache_file: Path, span: int | None) -> None:
    """A damaged file would change a result, or end a command."""
    write(cache_file)
    intact = cache_file.read_bytes()
    random = Random(0)
    for _ in range(15):
        content = bytearray(intact)
        positions = range(span or len(content))
        for position in random.sample(positions, len(positions) // 100):
            content[position] = random.randrange(256)
        cache_file.write_bytes(content)
        assert read(cache_file).items() <= VALUES.items()
        write(cache_file)


@pytest.mark.parametrize("kept_bytes", [0, 50, 10_000])
def test_a_damaged_file_is_replaced(cache_file: Path, kept_bytes: int) -> None:
    """The cache would never work again, or would delete its neighbours."""
    write(cache_file)
    cache_file.write_bytes(cache_file.read_bytes()[:kept_bytes] + b"not a database")
    neighbour = cache_file.with_name("other.sqlite3")
    neighbour.write_text("mine")
    assert not read(cache_file)
    write(cache_file)
    assert read(cache_file) == VALUES
    assert neighbour.read_text() == "mine"


@pytest.mark.parametrize("value", ["NULL", "7", "(SELECT value FROM outcomes WHERE id = 1)"])
def test_a_row_with_another_value_is_a_miss(cache_file: Path, value: str) -> None:
    """A damaged index would return the outcome of another incident."""
    write(cache_file)
    with closing(sqlite3.connect(cache_file)) as connection, connection:
        connection.execute(f"UPDATE outcomes SET value = {value} WHERE id > 1")
    assert [*read(cache_file)] == [b"0"]


def test_the_oldest_rows_are_evicted(cache_file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The cache would fill the disk."""
    monkeypatch.setattr(database, "MAX_BYTES", 40_000)
    for key, value in VALUES.items():
        write(cache_file, {key: value})
    kept = [*read(cache_file)]
    assert len(kept) > 50
    assert kept == [*VALUES][-len(kept) :]
    assert cache_file.stat().st_size < 50_000


def test_a_locked_file_is_left_alone(cache_file: Path) -> None:
    """Each of thousands of incidents would wait for the lock."""
    write(cache_file)
    with closing(Database(str(cache_file.parent))) as cache:
        with closing(sqlite3.connect(cache_file)) as other:
            other.execute("BEGIN EXCLUSIVE")
            assert cache.read(b"0") is None
        assert cache.read(b"0") is None
    assert read(cache_file) == VALUES


@pytest.mark.parametrize("pragma", ["query_only = ON", "max_page_count = 1"])
def test_a_read_only_or_full_file_still_serves(
    cache_file: Path, monkeypatch: pytest.MonkeyPatch, pragma: str
) -> None:
    """A failed write would end a command. File modes cannot test this: root ignores them."""
    write(cache_file)
    monkeypatch.setattr(database, "_SETUP", f"PRAGMA {pragma}; {database._SETUP}")
    with closing(Database(str(cache_file.parent))) as cache:
        cache.write({b"new": Random(0).randbytes(50_000)})
        assert cache.read(b"new") is None
        assert cache.read(b"0") == VALUES[b"0"]


def test_an_impossible_directory_is_a_miss(cache_file: Path) -> None:
    """A mistyped SENGU_CACHE_DIR would end a command."""
    cache_file.parent.write_text("a file")
    write(cache_file)
    assert not read(cache_file)


@posix_only
def test_a_link_is_not_followed(cache_file: Path, tmp_path: Path) -> None:
    """The cache would write to a file that is not its own."""
    target = tmp_path / "empty"
    target.touch()
    cache_file.parent.mkdir()
    cache_file.symlink_to(target)
    write(cache_file)
    assert target.read_bytes() == b""


def test_a_writer_may_die_in_a_transaction(cache_file: Path) -> None:
    """A killed worker would destroy the cache, or leave it locked."""
    write(cache_file)
    intact = cache_file.read_bytes()
    script = "PRAGMA cache_size = 1; BEGIN; UPDATE outcomes SET value = zeroblob(9000)"
    code = "file = sqlite3.connect(sys.argv[1]); file.executescript(sys.argv[2]); os._exit(9)"
    assert start_python(code, cache_file, script).wait() == 9
    assert cache_file.read_bytes() != intact
    assert read(cache_file) == VALUES


def test_processes_can_write_at_once(cache_file: Path) -> None:
    """Workers would overwrite each other's outcomes."""
    code = """
database._LOCK_TIMEOUT_S = 60
cache = database.Database(sys.argv[1])
for number in range(int(sys.argv[2]), 200, 4):
    cache.write({b"%d" % number: b"%d" % number})
"""
    writers = [start_python(code, cache_file.parent, first) for first in range(4)]
    assert [writer.wait() for writer in writers] == [0] * 4
    assert read(cache_file) == {key: key for key in VALUES}
