"""No edit or upgrade gives a stale result. These tests edit a copy of the source."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.paths import ROOT

PROGRAM = """
import sengu
from pathlib import Path
file = Path("experiments/profiles/number.txt")
{before}
from sengu.experiments.cache.memoize import cached
from sengu.experiments.cache.session import export_settings, flush_cache

@cached(lambda name: name)
def read(name: str) -> str:
    print("miss")
    return file.read_text()

print(read("first"))
{after}
"""


@pytest.fixture(autouse=True)
def number(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Copy the source, and add a data file."""
    for package in ("sim", "models", "experiments"):
        shutil.copytree(ROOT / package, tmp_path / package, ignore=lambda *_: ["__pycache__"])
    shutil.copytree(ROOT / "sengu", tmp_path / "sengu", symlinks=True)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    file = tmp_path / "experiments/profiles/number.txt"
    file.write_text("1")
    return file


def run(before: str = "", after: str = "") -> str:
    program = PROGRAM.format(before=before, after=after)
    return " ".join(subprocess.check_output([sys.executable, "-c", program], text=True).split())


def test_an_edit_or_an_upgrade_is_a_miss(number: Path) -> None:
    """A corrected model would keep giving its old results."""
    assert [run(), run()] == ["miss 1", "1"]
    status = number.stat()
    number.write_text("2")
    os.utime(number, ns=(status.st_atime_ns, status.st_mtime_ns))
    assert run() == "miss 2"
    with open("experiments/outcomes/consequences.py", "a") as source:
        source.write("\n")
    assert run() == "miss 2"
    assert run(before="import numpy; numpy.__version__ += '+other'") == "miss 2"


def test_an_edit_under_a_running_process_stops_the_cache(cache_file: Path, number: Path) -> None:
    """The outcomes of one version would be stored, or read, under the fingerprint of another."""
    assert run(before="file.write_text('2')") == "miss 2"
    assert not cache_file.exists()
    number.write_text("1")
    run(after="file.write_text('2'); read('second'); file.write_text('1')")
    assert run(after="print(read('second'))") == "miss 1 miss 1"
    later = "flush_cache(); file.write_text('2'); print(read('first'), *export_settings())"
    assert run(after=later) == "1 miss 2 False"


def test_a_python_without_sqlite_has_no_cache() -> None:
    """Every command would fail on an interpreter that was built without it."""
    assert run(before="import sys; sys.modules['_sqlite3'] = None") == "miss 1"
