"""A parallel map, on local processes or on a Dask cluster."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor
from contextlib import contextmanager
from functools import partial
from typing import Final, TypeVar

from sengu.experiments.study.dask_cluster import ClusterLost, dask_executor
from sengu.experiments.study.errors import StudyError
from sengu.experiments.study.interruption import call_interruptibly, defer_interruptions
from sengu.experiments.study.workers import (
    LocalFirstExecutor,
    MapInOrder,
    map_in_order,
    process_pool,
    submit,
    wait_for,
)

T = TypeVar("T")
R = TypeVar("R")

_WARM_UP_S: Final = 0.3
"""The minimum time before the pace is estimated; imports would dominate an earlier estimate."""

_MIN_REMAINING_S: Final = 2.0
"""The minimum remaining work that justifies starting processes, which takes 0.5 to 2 s."""


@contextmanager
def worker_map(
    workers: int, dask: str | None = None, *, short: bool = False, long: bool = False
) -> Iterator[MapInOrder]:
    """Yield a map function that uses ``workers`` processes, including this one, or Dask.

    ``short`` means that each item takes well under a second and results may come in any order.
    ``long`` means that each takes longer than starting a process. ``dask`` is as in `Execution`.
    Raises StudyError if a worker was killed or the cluster is lost, and StudyRefused if Dask is
    unavailable.
    """
    if dask is not None:
        with dask_executor(dask, workers) as (cluster, _):
            try:
                yield partial(map_in_order, cluster)
            except ClusterLost as error:
                raise StudyError(str(error)) from None
    elif workers == 1:
        yield map
    elif short:
        with process_pool(workers - 1) as pool:
            yield LocalFirstMap(pool)
    else:
        with process_pool(workers) as pool:
            yield partial(map_in_order, pool if long else LocalFirstExecutor(pool))


class LocalFirstMap:
    """A map that yields the results as they finish, and works in this process too.

    This process starts at the first item. Once enough work is done or foreseen, in all calls
    together, the pool processes items from the last one backwards.
    """

    def __init__(self, pool: Executor) -> None:
        self._pool, self._spent_s, self._done = pool, 0.0, 0
        self._uses_pool = False

    def __call__(self, work: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
        remaining = deque(items)
        while remaining:
            self._uses_pool |= _should_use_pool(self._spent_s, self._done, len(remaining))
            if self._uses_pool and len(remaining) > 1:
                break
            began_s = time.monotonic()
            result = work(remaining.popleft())
            self._spent_s += time.monotonic() - began_s
            self._done += 1
            yield result
        futures = deque(submit(self._pool, work, item) for item in reversed(remaining))
        while futures:
            with defer_interruptions():
                if not futures[0].done() and futures[-1].cancel():
                    futures.pop()
                    result = call_interruptibly(work, remaining.popleft())
                else:
                    wait_for(futures[0])
                    result = futures.popleft().result()
            yield result


def _should_use_pool(spent_s: float, done: int, left: int) -> bool:
    return spent_s > _WARM_UP_S and spent_s * max(left, done) > _MIN_REMAINING_S * done
