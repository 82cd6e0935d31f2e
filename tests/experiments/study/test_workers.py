"""Worker processes: what they do about garbage, and when they end."""

from __future__ import annotations

import gc
import os
import subprocess
import sys
import time
import weakref
from collections.abc import Iterator
from functools import partial
from math import inf
from pathlib import Path

import pytest

from sengu.experiments.simulation.recording.garbage import collect_after_run, collect_between_runs
from sengu.experiments.study import worker_map
from sengu.experiments.study.container import Limits, limits
from sengu.experiments.study.workers import WorkStopped, process_pool, processors, submit


class Circle:
    """Garbage that only a collection finds."""

    def __init__(self) -> None:
        self.itself = self


@pytest.fixture
def collected_by_hand() -> Iterator[None]:
    """Nothing is collected unless somebody asks for it; afterwards all is as before."""
    before = gc.get_threshold()
    gc.disable()
    gc.set_threshold(700)
    yield
    gc.enable()
    gc.set_threshold(*before)


@pytest.mark.usefixtures("collected_by_hand")
def test_a_worker_collects_after_each_run() -> None:
    """The worlds of a worker pile up, or a notebook's whole heap is gone through run by run."""
    left_alone = weakref.ref(Circle())
    collect_after_run()
    assert left_alone() is not None
    collect_between_runs()
    collect_after_run()
    assert left_alone() is None


@pytest.mark.usefixtures("collected_by_hand")
def test_what_outlives_a_run_is_not_gone_through_again() -> None:
    """Each run would pay for the modules that the first one imported."""
    collect_between_runs()
    imported = Circle()
    assert any(one is imported for one in gc.get_objects())
    collect_after_run()
    assert not any(one is imported for one in gc.get_objects())


def sleeps_for_ever(item: int) -> None:
    """What a year is that takes minutes."""
    while True:
        time.sleep(0.01)


def test_workers_stop_when_the_study_is_interrupted() -> None:
    """Ctrl-C would do nothing until the years at work have ended."""
    with pytest.raises(KeyboardInterrupt), process_pool(2) as pool:
        # More than there are workers: some have not begun.
        work = [submit(pool, sleeps_for_ever, item) for item in range(5)]
        while not work[0].running():
            time.sleep(0.01)
        time.sleep(1.0)
        began_s = time.monotonic()
        raise KeyboardInterrupt
    assert time.monotonic() - began_s < 1.0
    stopped = [one for one in work if not one.cancelled()]
    assert stopped
    assert {type(one.exception()) for one in stopped} == {WorkStopped}


def blocks_in_a_finaliser(marker: Path) -> None:
    """Create the marker and wait in a finaliser; then work for 10 s."""

    def finalise() -> None:
        marker.touch()
        sleeps_for_ever(0)

    weakref.finalize(set(), finalise)
    for _ in range(1000):
        time.sleep(0.01)


def test_a_stop_that_a_finaliser_swallows_is_retried(tmp_path: Path) -> None:
    """Python ignores an exception in a finaliser, so the work would run to its end."""
    marker = tmp_path / "finalising"
    with process_pool(1) as pool:
        future = submit(pool, blocks_in_a_finaliser, marker)
        while not (marker.exists() or future.done()):
            time.sleep(0.01)
        pool.stop_work()
        assert isinstance(future.exception(), WorkStopped)


def test_a_script_needs_no_main_guard(tmp_path: Path) -> None:
    """Each worker would run the script again, and start workers itself."""
    script = tmp_path / "analysis.py"
    script.write_text(
        "from sengu.experiments.study.workers import map_in_order, process_pool\n"
        "from sengu.sim.clock import format_duration\n"
        "print('begun')\n"
        "with process_pool(2) as pool:\n"
        "    print(*map_in_order(pool, format_duration, [10**9, 2 * 10**9]))\n"
        "print(__file__ is not None)\n"
    )
    done = subprocess.run([sys.executable, script], capture_output=True, text=True, check=False)
    assert (done.stdout, done.stderr) == ("begun\n1s 2s\nTrue\n", "")


def test_work_that_somebody_has_shared_out_is_not_shared_again() -> None:
    """Sixteen studies at a time would start 256 processes, or none: a daemon may have no child."""
    with process_pool(1) as pool:
        assert submit(pool, processors).result() == 1


def in_company(place: Path, item: int) -> int:
    """Be done once two processes have begun to work."""
    (place / str(os.getpid())).touch()
    while len(list(place.iterdir())) < 2:
        time.sleep(0.01)
    return item


def test_many_short_works_are_shared_with_a_new_process(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """This process waits for the new one instead of working, or one of them does a work again."""
    monkeypatch.setattr(worker_map, "_should_use_pool", lambda spent_s, done, left: done == 0)
    with worker_map.worker_map(2, short=True) as map_over:
        done = list(map_over(partial(in_company, tmp_path), range(20)))
    assert sorted(done) == list(range(20))


def test_little_work_is_done_here() -> None:
    """Two processes would start for what is over before they are there."""
    with worker_map.worker_map(2, short=True) as map_over:
        assert list(map_over(lambda item: os.getpid(), range(20))) == [os.getpid()] * 20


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
    """With 64 processors and one to use, a study would take gigabytes, and be killed for it."""
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{text}\n")
    assert limits(tmp_path) == expected


def test_a_small_container_gets_few_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """What ran in one process for years would be killed after an update."""
    monkeypatch.setattr("os.sched_getaffinity", lambda _: range(64), raising=False)
    for allowed, number in (((inf, inf), 64), ((1.5, inf), 2), ((8, 512e6), 2), ((8, 1e8), 1)):
        monkeypatch.setattr("sengu.experiments.study.workers.limits", lambda a=allowed: Limits(*a))
        assert processors() == number
