"""The same work with many items: in processes of this machine, or on a Dask cluster."""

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
from sengu.experiments.study.interruption import interruptible, interruptions_deferred
from sengu.experiments.study.workers import (
    FirstHere,
    MapInOrder,
    map_in_order,
    process_pool,
    submit,
    wait_for,
)

T = TypeVar("T")
R = TypeVar("R")

_JUDGED_AFTER_S: Final = 0.3
"""Sooner, the first item's imports would count for all the others."""

_WORTH_HELP_S: Final = 2.0
"""A new process is at work after half a second to two, and what it has begun is waited for."""


@contextmanager
def worker_map(
    workers: int, dask: str | None = None, *, short: bool = False
) -> Iterator[MapInOrder]:
    """Work in so many processes during the block, one of which is this very process, or on Dask.

    ``short``: each item takes tenths of a second at the most, and the results may come in any
    order. ``dask``: as in `Execution`. Raises StudyError if a worker was killed or the cluster is
    lost, and StudyRefused if Dask cannot be had.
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
            yield partial(map_with_help, pool)
    else:
        with process_pool(workers) as pool:
            yield partial(map_in_order, FirstHere(pool))


def map_with_help(pool: Executor, work: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
    """Do the same work with each item, and yield the results as they come.

    This process begins with the first item and never waits for new ones to start. If there is
    enough to do, they help from the last item on.
    """
    left = deque(items)
    began_s, done = time.monotonic(), 0
    while left and not _worth_help(time.monotonic() - began_s, done, len(left)):
        yield work(left.popleft())
        done += 1
    there = deque(submit(pool, work, item) for item in reversed(left))
    while there:
        with interruptions_deferred():
            if not there[0].done() and there[-1].cancel():
                there.pop()
                result = interruptible(work, left.popleft())
            else:
                wait_for(there[0])
                result = there.popleft().result()
        yield result


def _worth_help(spent_s: float, done: int, left: int) -> bool:
    return spent_s > _JUDGED_AFTER_S and spent_s * left > _WORTH_HELP_S * done
