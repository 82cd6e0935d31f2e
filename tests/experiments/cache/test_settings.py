"""The caller decides whether the cache is on, and where it is."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest

from sengu.experiments.cache.database import FILE_NAME
from sengu.experiments.cache.memoize import cached
from sengu.experiments.cache.session import flush_cache
from sengu.experiments.cache.settings import disable_cache
from sengu.experiments.cli import main
from sengu.experiments.outcomes.failure_modes import REPAIRED_NS, possible_faults
from sengu.experiments.outcomes.survey import TrialBatch, run_batch
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.simulation.trials.runner import TrialRunner
from sengu.experiments.workers.pool import map_in_order, process_pool
from sengu.experiments.workers.worker_map import worker_map
from tests.support.paths import ROOT
from tests.support.shipped_specs import design_of


@cached(lambda calls: ())
def count(calls: list[None]) -> int:
    calls.append(None)
    return len(calls)


def test_the_variables_are_read_at_each_call(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A notebook could not turn the cache off after importing sengu."""
    calls = []
    assert [count(calls), count(calls)] == [1, 1]
    monkeypatch.setenv("SENGU_NO_CACHE", "1")
    assert count(calls) == 2
    monkeypatch.setenv("SENGU_NO_CACHE", "0")
    assert count(calls) == 1
    monkeypatch.setenv("SENGU_CACHE_DIR", str(tmp_path / "other"))
    assert count(calls) == 3


@pytest.mark.skipif(sys.platform != "linux", reason="needs the XDG directories")
def test_the_default_is_the_users_cache_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The cache would be off by default, or not where the manual says."""
    monkeypatch.delenv("SENGU_CACHE_DIR")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    count([])
    flush_cache()
    assert (tmp_path / "sengu" / FILE_NAME).exists()


def test_no_cache_applies_to_one_command(cache_file: Path) -> None:
    """The option would be ignored, or would stay in force."""
    command = ["faults", "sentinel-2-hosts", "--json", "--no-fixes", "--repeat=1", "--workers=1"]
    assert main([*command, "--no-cache"]) == 0
    assert not cache_file.parent.exists()
    assert main(command) == 0
    assert cache_file.exists()


def test_checking_a_design_does_not_open_the_cache(cache_file: Path) -> None:
    """A command that simulates no fault would wait for NumPy, and write a file."""
    code = (
        "import sys; from sengu.experiments.cli import main; main(['check', 'patroni-haproxy']);"
        "sys.exit('numpy' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", code], capture_output=True, check=True)
    assert not cache_file.parent.exists()


@contextmanager
def start_workers(kind: str) -> Iterator[MapInOrder]:
    if kind == "pool":
        with process_pool(1) as pool:
            yield partial(map_in_order, pool)
    else:
        with worker_map(2, "local" if kind == "dask" else None, long=True) as map_over:
            yield map_over


@pytest.mark.parametrize("kind", ["map", "pool", pytest.param("dask", marks=pytest.mark.slow)])
def test_running_workers_obey_their_caller(
    kind: str, cache_file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A worker would use the environment that it started with, or lose its last outcomes."""
    with disable_cache():
        design = design_of("sentinel-2-hosts")
        batch = TrialBatch(design, range(1), possible_faults(design, REPAIRED_NS)[0])
    with start_workers(kind) as map_over:
        list(map_over(abs, [0]))
        monkeypatch.setenv("SENGU_NO_CACHE", "1")
        (expected,) = map_over(run_batch, [batch])
        monkeypatch.delenv("SENGU_NO_CACHE")
        monkeypatch.setenv("SENGU_CACHE_DIR", str(tmp_path / "other"))
        assert [*map_over(run_batch, [batch])] == [expected]
    assert not cache_file.exists()
    monkeypatch.setattr(TrialRunner, "run", lambda *_: pytest.fail("a trial was simulated"))
    assert run_batch(batch) == expected


@pytest.mark.parametrize("package", ["tests.benchmarks", "tests.validation", "docs.writers"])
def test_the_projects_own_tools_run_without_it(package: str) -> None:
    """A benchmark would time the cache, and a campaign would compare it with itself."""
    assert "SENGU_NO_CACHE" not in os.environ
    code = f"import os, {package}; print(os.environ['SENGU_NO_CACHE'])"
    assert subprocess.check_output([sys.executable, "-c", code], cwd=ROOT).strip() == b"1"
