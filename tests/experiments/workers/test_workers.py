"""Worker processes: garbage collection, shutdown and resource limits."""

import gc
import os
import subprocess
import sys
import time
import weakref
from collections.abc import Iterator
from math import inf
from pathlib import Path

import pytest

from sengu.experiments.api.arguments import read_workers
from sengu.experiments.errors import StudyError
from sengu.experiments.simulation.recording import garbage
from sengu.experiments.simulation.recording.garbage import collect_after_run, collect_between_runs
from sengu.experiments.simulation.recording.resettable import Resettable
from sengu.experiments.workers import pool as workers
from sengu.experiments.workers.container import Limits, read_limits
from sengu.experiments.workers.pool import (
    KILLED,
    WorkStopped,
    count_processors,
    process_pool,
    submit,
)


class Cycle:
    """An object that only the cycle collector can free."""

    def __init__(self) -> None:
        self.itself = self


@pytest.fixture
def manual_gc() -> Iterator[None]:
    """Disable automatic garbage collection for the test."""
    before = gc.get_threshold()
    gc.disable()
    gc.set_threshold(700)
    yield
    gc.enable()
    gc.set_threshold(*before)


@pytest.mark.usefixtures("manual_gc")
def test_a_worker_collects_after_each_run() -> None:
    """If this fails, a worker's worlds would accumulate, or a notebook's heap would be scanned
    after each run.
    """
    uncollected = weakref.ref(Cycle())
    collect_after_run()
    assert uncollected() is not None
    collect_between_runs()
    collect_after_run()
    assert uncollected() is None


@pytest.mark.usefixtures("manual_gc")
def test_discarded_worlds_are_freed_when_memory_has_grown(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, every world that a long analysis has dropped would stay in memory."""
    collect_between_runs()
    monkeypatch.setattr(garbage._Heap, "blocks_in_use", sys.getallocatedblocks())
    discarded = weakref.ref(Resettable(Cycle).reset())
    Resettable(Cycle)
    assert discarded() is not None
    monkeypatch.setattr(garbage._Heap, "blocks_in_use", sys.getallocatedblocks() // 2)
    monkeypatch.setattr(garbage, "_MIN_GROWTH_BLOCKS", 0)
    Resettable(Cycle)
    assert discarded() is None


@pytest.mark.usefixtures("manual_gc")
@pytest.mark.parametrize(("growth", "is_freed"), [(1.1, False), (1.5, True)])
def test_a_worker_defers_a_collection_but_not_for_long(
    growth: float, is_freed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If this fails, all workers would wait for one's collection, or a long task would never free
    its worlds.
    """
    collect_between_runs()
    monkeypatch.setattr(garbage, "_Heap", type("Heap", (garbage._Heap,), {}))
    garbage.defer_world_collection()
    discarded = weakref.ref(Resettable(Cycle).reset())

    garbage._Heap.blocks_in_use = round(sys.getallocatedblocks() / (1 + growth / 2))
    monkeypatch.setattr(garbage, "_MIN_GROWTH_BLOCKS", 0)
    Resettable(Cycle)
    assert (discarded() is None) == is_freed
    assert garbage.is_world_collection_due() != is_freed


@pytest.mark.usefixtures("manual_gc")
def test_survivors_of_a_run_are_frozen() -> None:
    """If this fails, each run would pay for the modules that the first one imported."""
    collect_between_runs()
    imported = Cycle()
    assert any(item is imported for item in gc.get_objects())
    collect_after_run()
    assert not any(item is imported for item in gc.get_objects())


def sleep_forever(item: int) -> None:
    """Stand in for a run that takes minutes."""
    while True:
        time.sleep(0.01)


def test_workers_stop_when_the_study_is_interrupted() -> None:
    """If this fails, Ctrl-C would do nothing until the running years have finished."""
    with pytest.raises(KeyboardInterrupt), process_pool(2) as pool:
        # Submit more tasks than there are workers, so that some have not started.
        work = [submit(pool, sleep_forever, item) for item in range(5)]
        while not work[0].running():
            time.sleep(0.01)
        time.sleep(1.0)
        raise KeyboardInterrupt
    stopped = [future for future in work if not future.cancelled()]
    assert stopped
    assert {type(future.exception()) for future in stopped} == {WorkStopped}


def block_in_finaliser(marker: Path) -> None:
    """Create the marker and wait in a finaliser; then work for 10 s."""

    def finalise() -> None:
        marker.touch()
        sleep_forever(0)

    weakref.finalize(set(), finalise)
    for _ in range(1000):
        time.sleep(0.01)


def test_a_stop_that_a_finaliser_swallows_is_retried(tmp_path: Path) -> None:
    """The stop is raised again, because Python ignores an exception in a finaliser."""
    marker = tmp_path / "finalising"
    with process_pool(1) as pool:
        future = submit(pool, block_in_finaliser, marker)
        while not (marker.exists() or future.done()):
            time.sleep(0.01)
        pool.stop_work()
        assert isinstance(future.exception(), WorkStopped)


def test_a_script_needs_no_main_guard(tmp_path: Path) -> None:
    """If this fails, each worker would run the script again, and start workers itself."""
    script = tmp_path / "analysis.py"
    script.write_text(
        "from sengu.experiments.workers.pool import map_in_order, process_pool\n"
        "from sengu.sim.clock import format_duration\n"
        "print('begun')\n"
        "with process_pool(2) as pool:\n"
        "    print(*map_in_order(pool, format_duration, [10**9, 2 * 10**9]))\n"
        "print(__file__ is not None)\n"
    )
    process = subprocess.run([sys.executable, script], capture_output=True, text=True, check=False)
    assert (process.stdout, process.stderr) == ("begun\n1s 2s\nTrue\n", "")


def test_a_worker_does_not_start_workers() -> None:
    """If this fails, sixteen parallel studies would start 256 processes, or fail, as daemons cannot
    fork.
    """
    with process_pool(1) as pool:
        assert submit(pool, count_processors).result() == 1


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"proc/self/cgroup": "0::/", "sys/fs/cgroup/memory.max": "max"}, (inf, inf)),
        (
            {
                "proc/self/cgroup": "0::/a.slice/b",
                "sys/fs/cgroup/a.slice/cpu.max": "150000 100000",
                "sys/fs/cgroup/a.slice/b/cpu.max": "max 100000",
                "sys/fs/cgroup/a.slice/b/memory.max": "512000000",
            },
            (1.5, 512e6),
        ),
        (
            {
                "proc/self/cgroup": "5:memory:/docker/x\n4:cpu,cpuacct:/docker/x\n0::/",
                "sys/fs/cgroup/cpu/cpu.cfs_quota_us": "200000",
                "sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000",
                "sys/fs/cgroup/memory/memory.limit_in_bytes": "300000000",
            },
            (2, 3e8),
        ),
        ({}, (inf, inf)),
    ],
)
def test_the_limits_of_a_container_are_read(
    files: dict[str, str], expected: tuple[float, float], tmp_path: Path
) -> None:
    """Container quotas are read, so that a one-CPU quota on 64 cores does not exhaust memory."""
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{text}\n")
    assert read_limits(tmp_path) == expected


def test_a_small_container_gets_few_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a study in a small container would start too many workers and be killed."""
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(64), raising=False)
    monkeypatch.setattr(workers, "read_machine_memory_bytes", lambda: inf)
    for allowed, number in (((inf, inf), 64), ((1.5, inf), 2), ((8, 1.2e9), 2), ((8, 1e8), 1)):
        monkeypatch.setattr(
            "sengu.experiments.workers.pool.read_limits", lambda a=allowed: Limits(*a)
        )
        assert count_processors() == number


KILL_WITH_CANCELLED_WORK = """
import os, signal, time
from sengu.experiments.errors import StudyError
from sengu.experiments.workers.pool import process_pool, submit

try:
    with process_pool(3) as pool:
        worker = submit(pool, os.getpid).result()
        futures = [submit(pool, time.sleep, 600) for _ in range(20)]
        assert futures[-1].cancel()
        os.kill(worker, signal.SIGKILL)
        futures[0].result()
except StudyError as error:
    raise SystemExit(str(error)) from None
"""


@pytest.mark.skipif(sys.platform == "win32", reason="needs SIGKILL")
def test_a_killed_worker_ends_the_others_although_work_was_cancelled() -> None:
    """If this fails, a run that runs out of memory prints a traceback, and then never exits."""
    command = [sys.executable, "-c", KILL_WITH_CANCELLED_WORK]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert (ended.returncode, ended.stderr) == (1, f"{KILLED}\n")


def test_a_pool_reports_the_exit_code_of_its_worker() -> None:
    """If this fails, a worker that exits by itself is blamed on memory."""
    with (
        pytest.raises(StudyError, match="exited unexpectedly with code 3"),
        process_pool(1) as pool,
    ):
        submit(pool, os._exit, 3).result()


def test_memory_and_windows_limit_the_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """If this fails, a laptop swaps, or Windows refuses the pool of a large machine."""
    assert 1e8 < workers.read_machine_memory_bytes() < inf
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(128), raising=False)
    monkeypatch.setattr(workers, "read_limits", lambda: Limits(inf, inf))
    monkeypatch.setattr(workers, "read_machine_memory_bytes", lambda: 8e9)
    assert count_processors() == 9
    monkeypatch.setattr(workers, "read_machine_memory_bytes", lambda: 1e12)
    monkeypatch.setattr(sys, "platform", "win32")
    assert count_processors() == read_workers(100) == 61
