"""Test the parallel map on real worker processes."""

import multiprocessing
import os
import signal
import subprocess
import sys
import time
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

import pytest

from sengu.experiments.errors import StudyError
from sengu.experiments.simulation.recording import garbage
from sengu.experiments.workers import process_map, worker_process
from sengu.experiments.workers.command_scope import share_workers
from sengu.experiments.workers.pace import TaskProgress
from sengu.experiments.workers.worker_map import worker_map


@pytest.fixture
def eager_pool(monkeypatch):
    """Start the workers for any job."""
    monkeypatch.setattr(process_map, "_should_use_pool", lambda spent_s, done, left: True)


class Item(NamedTuple):
    affinity: str


def get_pid(item):
    return os.getpid()


def wait_for_file(path):
    while not path.exists():
        time.sleep(0.01)


def finish_first_item_last(directory, item):
    if item == 0:
        wait_for_file(directory / "19")
    (directory / str(item)).touch(exist_ok=False)
    return item


def test_results_come_in_the_order_of_the_items(eager_pool, tmp_path):
    """A result would be paired with another item, or an item would run twice."""
    with worker_map(2) as map_over:
        assert [*map_over(partial(finish_first_item_last, tmp_path), range(20))] == [*range(20)]


def test_a_small_job_stays_in_this_process():
    """Processes would be started for work that finishes before they are ready."""
    with worker_map(2) as map_over:
        assert [*map_over(get_pid, range(20))] == [os.getpid()] * 20


def test_a_command_keeps_its_workers_and_their_worlds(eager_pool):
    """Each phase would start new processes, or build worlds that another process has."""
    with share_workers():
        with worker_map(2) as map_over:
            first, second = map_over(get_pid, [Item("a"), Item("b")])
        with worker_map(2) as map_over:
            assert [*map_over(get_pid, [Item("b"), Item("a")])] == [second, first]
            assert [*map_over(get_pid, [Item("b")])] == [second]
    assert len({first, second, os.getpid()}) == 3
    assert not {first, second} & {child.pid for child in multiprocessing.active_children()}


def test_nested_and_failed_maps_do_not_mix_their_results(eager_pool):
    """The late result of one map would be taken for that of another."""
    with worker_map(2) as map_over:
        with pytest.raises(ValueError, match="invalid literal"):
            list(map_over(int, "x123"))
        nested = [[*map_over(str, range(size))] for size in map_over(int, "123")]
    assert nested == [["0"], ["0", "1"], ["0", "1", "2"]]


def report_half(progress, seen, item):
    progress(0.5)
    wait_for_file(seen)


def test_progress_moves_before_any_task_has_finished(tmp_path):
    """A sweep would show 0 % until its first value is complete."""
    shares = []

    def record(share):
        shares.append(share)
        if share == 0.5:
            (tmp_path / "seen").touch()

    progress = TaskProgress(2, record)
    with worker_map(2, long=True, on_progress=progress) as map_over:
        list(progress.track(map_over(partial(report_half, progress, tmp_path / "seen"), "ab")))
    assert shares == sorted(shares)
    assert shares[-1] == 1


def test_an_interruption_ends_busy_workers(eager_pool, tmp_path):
    """Ctrl-C would wait for the running items, or leave processes behind."""
    before = set(multiprocessing.active_children())
    with pytest.raises(KeyboardInterrupt), worker_map(2) as map_over:
        for _ in map_over(wait_for_file, [tmp_path, tmp_path / "never", tmp_path / "never"]):
            raise KeyboardInterrupt
    assert set(multiprocessing.active_children()) <= before


@pytest.mark.skipif(not hasattr(signal, "SIGKILL"), reason="needs SIGKILL")
def test_a_killed_worker_is_reported(eager_pool):
    """A command would hang after the system has killed a worker for lack of memory."""
    with pytest.raises(StudyError, match="was killed"), worker_map(2) as map_over:
        list(map_over(signal.raise_signal, [signal.SIGKILL] * 2))


def test_a_worker_that_exits_does_not_suggest_memory(eager_pool):
    """A user would look for a lack of memory that does not exist."""
    with (
        pytest.raises(StudyError, match="exited unexpectedly with code 3"),
        worker_map(2) as map_over,
    ):
        list(map_over(os._exit, [3, 3]))


def test_a_map_whose_workers_were_stopped_raises():
    """The outer map would wait forever."""
    with pytest.raises(StudyError, match="were stopped"), worker_map(2, long=True) as outer:
        for _ in outer(abs, range(10_000)):
            with suppress(ValueError), worker_map(2):
                raise ValueError


def make_garbage(item):
    """Ask for a collection, and return whether the previous request was served."""
    was_collected = not garbage.is_world_collection_due()
    garbage._Heap.growth = 1.1
    return was_collected


def test_a_worker_collects_garbage_between_its_tasks():
    """Discarded worlds would stay in memory, or their collection would be taken for a result."""
    with worker_map(2, long=True) as map_over:
        assert [*map_over(make_garbage, range(6))] == [True] * 6


@pytest.fixture(params=["fork", "spawn"])
def early_pool(request, monkeypatch):
    """Start the workers in the background at once, and never wait for them."""
    if request.param == "fork" and sys.platform != "linux":
        pytest.skip("only Linux forks")
    monkeypatch.setattr(process_map, "can_fork", lambda work: request.param == "fork")
    monkeypatch.setattr(process_map, "_should_use_pool", lambda spent_s, done, left: False)
    monkeypatch.setattr(process_map, "_FORK_AFTER_S", 0)
    monkeypatch.setattr(process_map, "_SPAWN_AFTER_S", 0)


def await_workers(map_over):
    """Return the process ids of three workers, once the map has switched to them."""
    while [*map_over(get_pid, [None])] == [os.getpid()]:
        time.sleep(0.01)
    return [*map_over(get_pid, [Item("a"), Item("b"), Item("c")])]


def is_running(pid):
    with suppress(OSError):
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    return False


def test_work_continues_here_while_the_workers_start(early_pool):
    """A command would wait for the workers' imports, or never use the workers."""
    with worker_map(3) as map_over:
        assert [*map_over(get_pid, [None])] == [os.getpid()]
        pids = await_workers(map_over)
    assert len({*pids, os.getpid()}) == 4
    assert not any(map(is_running, pids))


def test_a_command_does_not_wait_for_workers_that_it_never_used(early_pool):
    """A small command would be slower with several workers than with one."""
    before = set(multiprocessing.active_children())
    with worker_map(3) as map_over:
        list(map_over(get_pid, [None]))
        started = set(multiprocessing.active_children()) - before
    assert started
    assert all(process.exitcode < 0 for process in started)


def test_an_interruption_ends_workers_that_started_early(early_pool, tmp_path):
    """Ctrl-C would leave a forked worker behind."""
    with pytest.raises(KeyboardInterrupt), worker_map(3) as map_over:
        pids = await_workers(map_over)
        for _ in map_over(wait_for_file, [tmp_path, *[tmp_path / "never"] * 3]):
            raise KeyboardInterrupt
    assert not any(map(is_running, pids))


@pytest.mark.skipif(not hasattr(signal, "SIGKILL"), reason="needs SIGKILL")
@pytest.mark.parametrize("victim", [0, 2], ids=["the first", "the last"])
def test_any_killed_worker_is_reported(early_pool, victim):
    """The death of a forked worker would go unexplained, or leave the others running."""
    with pytest.raises(StudyError, match="was killed"), worker_map(3) as map_over:
        pids = await_workers(map_over)
        os.kill(pids[victim], signal.SIGKILL)
        list(map_over(time.sleep, [0.1] * 3))
    assert not any(map(is_running, pids))


@pytest.mark.parametrize(
    ("platform", "work", "expected"),
    [
        ("linux", partial(garbage.collect_worlds), True),
        ("linux", get_pid, False),
        ("darwin", garbage.collect_worlds, False),
        ("win32", garbage.collect_worlds, False),
    ],
)
def test_only_sengu_s_own_modules_are_forked(platform, work, expected, monkeypatch):
    """A fork would copy the locks of a user's threads, or fail on another system."""
    monkeypatch.setattr(sys, "platform", platform)
    assert worker_process.can_fork(work) == expected


UNGUARDED_SCRIPT = """
from sengu.experiments.workers import process_map
from sengu.experiments.workers.worker_map import worker_map
from sengu.experiments.workers.pool import limit_workers

print("started", flush=True)
process_map._FORK_AFTER_S = process_map._SPAWN_AFTER_S = 0
with worker_map(3) as map_over:
    while not map_over._is_pool_used:
        results = list(map_over(limit_workers, [1, 2, 3]))
print(results)
"""


def test_workers_that_start_early_need_no_main_guard(tmp_path):
    """Each worker would run the user's script again."""
    script = tmp_path / "script.py"
    script.write_text(UNGUARDED_SCRIPT)
    command = [sys.executable, "-W", "error", script]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert (done.stdout, done.stderr) == ("started\n[1, 2, 3]\n", "")
