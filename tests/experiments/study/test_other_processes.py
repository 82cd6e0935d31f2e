"""Workers coexist with the processes that a user's program starts itself."""

import multiprocessing
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

import pytest

from sengu.experiments.workers import process_map
from sengu.experiments.workers.pool import process_pool
from sengu.experiments.workers.worker_map import worker_map

pytestmark = [
    pytest.mark.skipif(sys.platform != "linux", reason="forks"),
    pytest.mark.filterwarnings("ignore:.*multi-threaded.*:DeprecationWarning"),
]

IN_POOL = """
import multiprocessing
import sengu
from sengu.experiments.workers import process_map

process_map._should_use_pool = lambda spent_s, done, left: True

def count_trials(workers):
    return len(sengu.inject("deck-redis", "down a01 at 60s", trials=4, workers=workers).frame)

with multiprocessing.get_context("fork").Pool(1) as pool:
    print(pool.map(count_trials, [2]))
"""


@pytest.fixture
def start_other() -> Iterator[Callable[[], multiprocessing.process.BaseProcess]]:
    """Return a function that forks a process, which holds all open pipes for a minute."""
    other = multiprocessing.get_context("fork").Process(target=time.sleep, args=(60,))

    def start() -> multiprocessing.process.BaseProcess:
        other.start()
        return other

    yield start
    other.kill()
    other.join()


def test_a_map_ends_before_an_unrelated_fork(start_other, monkeypatch):
    """A call with workers would not return until the user's own process had ended."""
    monkeypatch.setattr(process_map, "_should_use_pool", lambda spent_s, done, left: True)
    with worker_map(2) as map_over:
        assert [*map_over(abs, [-1, -2])] == [1, 2]
        other = start_other()
    assert other.is_alive()


def spin() -> None:
    for _ in range(9000):
        time.sleep(0.01)


def test_a_pool_aborts_its_work_beside_an_unrelated_fork(start_other):
    """Ctrl-C would have no effect until the user's own process had ended."""
    others = []

    def interrupt_work() -> None:
        with process_pool(1) as pool:
            pool.submit(abs, -1).result()
            work = pool.submit(spin)
            while not work.running():
                time.sleep(0.01)
            others.append(start_other())
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        interrupt_work()
    assert others[0].is_alive()


def test_workers_are_accepted_inside_a_pool():
    """A worker of a `multiprocessing.Pool` may have no children, so the call would crash."""
    result = subprocess.run(
        [sys.executable, "-c", IN_POOL], capture_output=True, text=True, check=False
    )
    assert result.stdout == "[4]\n", result.stderr
