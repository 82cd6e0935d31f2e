"""``python -m tests.benchmarks.scaling``: the speed-up of a second process, and Dask's overhead.

The same study runs on a pool of one process, a pool of two, and a Dask cluster of two workers.
Machine speed drifts, so times are compared within a round of symmetric order: two, Dask, one, Dask,
two, with Dask first in alternate rounds. Each executor runs alone and after a warm-up. Start-up is
excluded; it takes about one second for a pool and three for a cluster, whatever the study.

Wall times need an idle machine with two processors. Dask's overhead is therefore also reported as
the CPU time of the threads that do not simulate, which hardly depends on other load.
"""

import argparse
import os
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from importlib import import_module
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any, Final, NamedTuple

from sengu.experiments.study.execution import Execution, execute
from sengu.experiments.study.plan import Study, StudyPoint
from sengu.experiments.study.storage import begin_study
from sengu.experiments.workers.dask_cluster import dask_executor
from sengu.experiments.workers.pool import process_pool
from tests.support.shipped_specs import design_of, profile_of

DESIGN: Final = "deck-redis"
PROFILE: Final = "cloud-2015"
RUNS: Final = 100
ROUNDS: Final = 6
SPEED_UP_GOAL: Final = 1.7
OVERHEAD_GOAL: Final = 0.03
WARM_UP_RUNS: Final = 8


class Backend(NamedTuple):
    """An executor, its number of threads, and the number of chunks in flight."""

    executor: Executor
    threads: int
    in_flight: int


class Timing(NamedTuple):
    """A study's wall time, and the CPU time of the simulating threads and of all others."""

    wall_s: float
    simulating_s: float
    overhead_s: float


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark and print the results. Always returns 0."""
    parser = argparse.ArgumentParser(
        prog="scaling", description="Parallel speed-up, and Dask's overhead."
    )
    parser.add_argument("--runs", type=int, default=RUNS, help="simulated years of each study")
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    options = parser.parse_args(arguments)
    load = os.getloadavg()[0]
    rounds = [
        measure_round(options.runs, backwards=number % 2 == 1) for number in range(options.rounds)
    ]
    print(
        f"{options.runs} years of {DESIGN} under {PROFILE}, {options.rounds} rounds, medians "
        f"(ranges):"
    )
    print("\n".join(f"  {line}" for line in format_report(rounds)))
    print(f"  load average at the start: {load:.2f}")
    return 0


def measure_round(runs: int, *, backwards: bool) -> dict[str, list[Timing]]:
    """Time one round on each backend; with ``backwards``, Dask runs before the pool."""
    timings: dict[str, list[Timing]] = {}
    first, second = ("dask", "two") if backwards else ("two", "dask")
    for name in (first, second, "one", second, first):
        with BACKENDS[name]() as backend:
            time_study(backend, WARM_UP_RUNS)
            timings.setdefault(name, []).append(time_study(backend, runs))
    return timings


def format_report(rounds: Sequence[Mapping[str, Sequence[Timing]]]) -> Iterator[str]:
    """Yield the lines of the report."""
    one_s, two_s, dask_s = (
        [_wall_s(by_backend[name]) for by_backend in rounds] for name in ("one", "two", "dask")
    )
    yield (
        f"one process {median(one_s):.1f} s, two {median(two_s):.1f} s, "
        f"Dask with two workers {median(dask_s):.1f} s"
    )
    speed_ups = [serial_s / parallel_s for serial_s, parallel_s in zip(one_s, two_s, strict=True)]
    yield f"speed-up of two processes: {_format_range(speed_ups, '.2f')} (goal: {SPEED_UP_GOAL})"
    goal = f"goal: under {100 * OVERHEAD_GOAL:.0f} %"
    wall_overheads = [100 * (dask / two - 1) for dask, two in zip(dask_s, two_s, strict=True)]
    yield f"Dask's wall time over the pool's: {_format_range(wall_overheads, '+.1f')} % ({goal})"
    cpu_overheads = [
        100 * (_overhead_share(by_backend["dask"]) - _overhead_share(by_backend["two"]))
        for by_backend in rounds
    ]
    yield f"Dask's CPU overhead over the pool's: {_format_range(cpu_overheads, '+.1f')} % ({goal})"


def _wall_s(timings: Sequence[Timing]) -> float:
    return sum(timing.wall_s for timing in timings) / len(timings)


def _overhead_share(timings: Sequence[Timing]) -> float:
    """Return the CPU time of the other threads, relative to that of the simulating ones."""
    return sum(timing.overhead_s for timing in timings) / sum(
        timing.simulating_s for timing in timings
    )


def _format_range(values: Sequence[float], form: str) -> str:
    low, high = min(values), max(values)
    return f"{median(values):{form}} ({low:{form}} to {high:{form}})"


@contextmanager
def _pool(workers: int) -> Iterator[Backend]:
    with process_pool(workers) as pool:
        yield Backend(pool, workers, 2 * workers)


@contextmanager
def _dask() -> Iterator[Backend]:
    with dask_executor("local", 2) as (cluster, threads):
        yield Backend(cluster, threads, 2 * threads)


BACKENDS: Final[Mapping[str, Callable[[], AbstractContextManager[Backend]]]] = {
    "one": partial(_pool, 1),
    "two": partial(_pool, 2),
    "dask": _dask,
}


def time_study(backend: Backend, runs: int) -> Timing:
    """Run the study on a backend, with the default chunk size."""
    point = StudyPoint(DESIGN, design_of(DESIGN), PROFILE, profile_of(PROFILE))
    study = Study((point,), runs)
    with TemporaryDirectory(prefix="sengu-scaling-") as directory:
        files = begin_study(Path(directory), study)
        before_s, started_s = read_cpu_by_thread_s(), time.perf_counter()
        execute(
            *(study, files, backend.executor),
            in_flight=backend.in_flight,
            saved={},
            execution=Execution(),
        )
        wall_s, after_s = time.perf_counter() - started_s, read_cpu_by_thread_s()
    cpu_s = sorted((s - before_s.get(thread, 0.0) for thread, s in after_s.items()), reverse=True)
    return Timing(wall_s, sum(cpu_s[: backend.threads]), sum(cpu_s[backend.threads :]))


def read_cpu_by_thread_s() -> dict[tuple[int, int], float]:
    """Return the CPU seconds so far of each thread of this process and its children."""
    # psutil is a dependency of Dask.
    psutil: Any = import_module("psutil")
    parent = psutil.Process()
    return {
        (process.pid, thread.id): thread.user_time + thread.system_time
        for process in (parent, *parent.children(recursive=True))
        for thread in process.threads()
    }


if __name__ == "__main__":
    sys.exit(main())
