"""Test the parallel map on real worker processes."""

import multiprocessing
import os
import signal
import time
from contextlib import suppress
from functools import partial
from typing import NamedTuple

import pytest

from sengu.experiments.study import process_map
from sengu.experiments.study.command_scope import share_workers
from sengu.experiments.study.errors import StudyError
from sengu.experiments.study.pace import TaskProgress
from sengu.experiments.study.worker_map import worker_map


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
