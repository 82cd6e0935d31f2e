"""An ordered map on local processes, with affinity scheduling and work stealing.

Building a world takes as long as several trials, so each process keeps its worlds. An item may
name the worlds that it needs in an attribute ``affinity``. It then goes to a process that has them,
unless another would be idle. The scheduling changes only the speed, never a result.
"""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from multiprocessing.connection import wait
from typing import Any, Final, TypeVar

from sengu.experiments.cache.memoize import CallCounter
from sengu.experiments.study.errors import StudyError
from sengu.experiments.study.interruption import defer_interruptions
from sengu.experiments.study.worker_process import Reply, WorkerProcess

T = TypeVar("T")
R = TypeVar("R")

_WARM_UP_S: Final = 0.3
"""The minimum time before the pace is estimated; imports would dominate an earlier estimate."""

_MIN_REMAINING_S: Final = 2.0
"""The minimum remaining work that justifies starting processes, which takes 0.5 to 2 s."""

Queues = Mapping[int, deque[int]]
"""The indices of the items that no worker has taken yet, by the hash of their affinity."""


class _Job:
    """The items of one call of the map, and their replies until they are yielded."""

    def __init__(self, work: Callable[[Any], object], items: Iterable[object]) -> None:
        self.work = work
        self.items = list(items)
        self.replies: dict[int, Reply] = {}
        self.running_shares: dict[int, float] = {}
        self.queues: dict[int, deque[int]] = {}
        for index, item in enumerate(self.items):
            affinity = hash(getattr(item, "affinity", None))
            self.queues.setdefault(affinity, deque()).append(index)

    def take(self, affinity: int) -> int:
        """Remove the first item of a queue, and return its index."""
        index = self.queues[affinity].popleft()
        if not self.queues[affinity]:
            del self.queues[affinity]
        return index


@dataclass
class _Worker:
    """A process, the affinities that it has served, and the item that it is working on."""

    process: WorkerProcess
    affinities: set[int] = field(default_factory=set)
    task: tuple[_Job, int] | None = None


class ProcessMap:
    """A map that works in this process at first, and on up to ``workers`` others once that pays.

    The work of all calls counts towards that decision, except for reading the cache. Whoever
    creates it must call `stop`.
    """

    def __init__(self, workers: int) -> None:
        self.workers = workers
        self._pool: list[_Worker] = []
        self._spent_s = 0.0
        self._done = 0

    def __call__(self, work: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
        remaining = deque(items)
        while remaining and not self._needs_pool(len(remaining)):
            began_s = time.monotonic()
            calls = CallCounter()
            result = work(remaining.popleft())
            if not calls.has_only_hits:
                self._spent_s += time.monotonic() - began_s
                self._done += 1
            yield result
        yield from self.map_in_pool(work, remaining)

    def map_in_pool(
        self,
        work: Callable[[T], R],
        items: Iterable[T],
        on_progress: Callable[[float], object] = lambda items: None,
    ) -> Iterator[R]:
        """Map on the workers. ``on_progress`` gets the work that is done but not yet yielded.

        Raises StudyError if a worker dies, or if `stop` discards an item of this call.
        """
        job = _Job(work, items)
        with defer_interruptions():
            while len(self._pool) < min(self.workers, len(job.items)):
                self._pool.append(_Worker(WorkerProcess(work)))
        for index in range(len(job.items)):
            self._dispatch(job)
            while index not in job.replies:
                self._collect()
                self._dispatch(job)
                on_progress(len(job.replies) + sum(job.running_shares.values()))
            yield job.replies.pop(index).unwrap()

    def stop(self) -> None:
        """Abort all work, and wait until the processes have exited."""
        with defer_interruptions():
            for worker in self._pool:
                worker.process.stop()
            for worker in self._pool:
                worker.process.join()
            self._pool = []

    def _needs_pool(self, left: int) -> bool:
        if self._pool:
            return True
        return left > 1 and _should_use_pool(self._spent_s, self._done, left)

    def _dispatch(self, job: _Job) -> None:
        """Give each idle worker an item. Those that have the worlds of one choose first."""
        idle = [worker for worker in self._pool if worker.task is None]
        idle.sort(key=lambda worker: worker.affinities.isdisjoint(job.queues))
        for worker in idle:
            if not job.queues:
                return
            affinity = self._choose_queue(worker, job.queues)
            index = job.take(affinity)
            worker.process.send(job.work, job.items[index])
            worker.task = job, index
            worker.affinities.add(affinity)

    def _choose_queue(self, worker: _Worker, queues: Queues) -> int:
        """Return one of the worker's own queues, else one of nobody's, else the longest."""
        for affinity in queues:
            if affinity in worker.affinities:
                return affinity
        for affinity in queues:
            if not any(affinity in other.affinities for other in self._pool):
                return affinity
        return max(queues, key=lambda affinity: len(queues[affinity]))

    def _collect(self) -> None:
        """Wait for messages, and record each with its job, which may be that of another call."""
        busy = [worker.process.connection for worker in self._pool if worker.task]
        if not busy:
            raise StudyError("the worker processes were stopped before their work was done")
        ready = wait(busy)
        for worker in self._pool:
            if worker.task is None or worker.process.connection not in ready:
                continue
            job, index = worker.task
            message = worker.process.receive()
            if isinstance(message, Reply):
                job.replies[index] = message
                job.running_shares.pop(index, None)
                worker.task = None
            else:
                job.running_shares[index] = message


def _should_use_pool(spent_s: float, done: int, left: int) -> bool:
    return spent_s > _WARM_UP_S and spent_s * max(left, done) > _MIN_REMAINING_S * done
