"""An ordered map on local processes, with affinity scheduling and work stealing.

Building a world takes as long as several trials, so each process keeps its worlds. An item may
name the worlds that it needs in an attribute ``affinity``. It then goes to a process that has them,
unless another would be idle. The scheduling changes only the speed, never a result.

Starting processes takes as long as a small command. The map therefore works in this process at
first, and starts the others in the background.
"""

import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from multiprocessing.connection import Connection, wait
from typing import Any, Final

from sengu.experiments.cache.memoize import CallCounter
from sengu.experiments.errors import StudyError
from sengu.experiments.simulation.recording.garbage import collect_worlds
from sengu.experiments.workers.interruption import defer_interruptions
from sengu.experiments.workers.pool import name_module
from sengu.experiments.workers.worker_process import Reply, WorkerProcess, can_fork, preload

_WARM_UP_S: Final = 0.3
"""The minimum time before the pace is estimated; imports would dominate an earlier estimate."""

_MIN_REMAINING_S: Final = 2.0
"""The minimum remaining work that justifies waiting for new processes, which takes 0.5 to 2 s."""

_FORK_AFTER_S: Final = 0.05
_SPAWN_AFTER_S: Final = 1.0
"""Heuristic: the work after which processes start in the background.

Forked workers import their modules only once, so little is lost if the command ends without them.
"""

_MAX_EARLY_WORKERS: Final = 32
"""Heuristic: any further processes start only when a map has an item for each."""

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
    """A process, the affinities that it has served, and the item that it is working on.

    A worker that is busy without a ``task`` is importing modules or collecting garbage.
    """

    process: WorkerProcess
    connection: Connection
    affinities: set[int] = field(default_factory=set)
    is_busy: bool = False
    task: tuple[_Job, int] | None = None

    def start(self, work: Callable[..., object], *arguments: object) -> None:
        """Start a call."""
        self.process.send(self.connection, work, *arguments)
        self.is_busy = True

    def receive(self) -> None:
        """Record a message with its job, which may be that of any call of the map."""
        message = self.process.receive(self.connection)
        if not isinstance(message, Reply):
            assert self.task is not None
            job, index = self.task
            job.running_shares[index] = message
            return

        if self.task is not None:
            job, index = self.task
            job.replies[index] = message
            job.running_shares.pop(index, None)
        self.task = None
        self.is_busy = False

        # Within a task, this pause would delay the end of its map, and so all other workers.
        if message.has_garbage:
            self.start(collect_worlds)


class ProcessMap:
    """A map that works in this process at first, and on up to ``workers`` others once that pays.

    The work of all calls counts towards that decision, except for reading the cache. Whoever
    creates it must call `stop`.
    """

    def __init__(self, workers: int) -> None:
        self.workers = workers
        self._pool: list[_Worker] = []
        self._is_pool_used = False
        self._spent_s = 0.0
        self._done = 0

    def __call__[R, T](self, work: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
        remaining = deque(items)
        while remaining and not self._needs_pool(len(remaining)):
            self._prepare_pool(work)
            began_s = time.monotonic()
            calls = CallCounter()
            result = work(remaining.popleft())
            if not calls.has_only_hits:
                self._spent_s += time.monotonic() - began_s
                self._done += 1
            yield result
        yield from self.map_in_pool(work, remaining)

    def map_in_pool[R, T](
        self,
        work: Callable[[T], R],
        items: Iterable[T],
        on_progress: Callable[[float], object] = lambda items: None,
    ) -> Iterator[R]:
        """Map on the workers. ``on_progress`` gets the work that is done but not yet yielded.

        Raises StudyError if a worker dies, or if `stop` discards an item of this call.
        """
        job = _Job(work, items)
        while len(self._pool) < min(self.workers, len(job.items)):
            self._add_workers(work)

        for index in range(len(job.items)):
            self._is_pool_used = True
            self._dispatch(job)
            while index not in job.replies:
                self._collect()
                self._dispatch(job)
                on_progress(len(job.replies) + sum(job.running_shares.values()))
            yield job.replies.pop(index).unwrap()

    def stop(self) -> None:
        """Abort all work, and wait until the processes have exited."""
        with defer_interruptions():
            processes = dict.fromkeys(worker.process for worker in self._pool)
            is_starting = not self._is_pool_used and self._list_busy()
            for process in processes:
                if is_starting:
                    process.kill()
                process.stop()
            for process in processes:
                process.join()
            self._pool = []
            self._is_pool_used = False

    def _needs_pool(self, left: int) -> bool:
        if self._is_pool_used:
            return True

        if self._list_busy():
            self._collect(timeout_s=0)
        if self._pool and not self._list_busy():
            return True
        return left > 1 and _should_use_pool(self._spent_s, self._done, left)

    def _prepare_pool(self, work: Callable[..., object]) -> None:
        """Start the workers in the background, once the work so far suggests that more follows."""
        forks = can_fork(work)
        min_spent_s = _FORK_AFTER_S if forks else _SPAWN_AFTER_S
        if self._pool or self._spent_s < min_spent_s:
            return

        count = min(self.workers, _MAX_EARLY_WORKERS)
        while len(self._pool) < count:
            self._add_workers(work, count if forks else 1)
        for worker in self._pool:
            worker.start(preload, name_module(work))

    def _add_workers(self, work: Callable[..., object], count: int = 1) -> None:
        with defer_interruptions():
            process = WorkerProcess(work, count)
            self._pool += [_Worker(process, connection) for connection in process.connections]

    def _list_busy(self) -> list[_Worker]:
        return [worker for worker in self._pool if worker.is_busy]

    def _dispatch(self, job: _Job) -> None:
        """Give each idle worker an item. Those that have the worlds of one choose first."""
        idle = [worker for worker in self._pool if not worker.is_busy]
        idle.sort(key=lambda worker: worker.affinities.isdisjoint(job.queues))
        for worker in idle:
            if not job.queues:
                return
            affinity = self._choose_queue(worker, job.queues)
            index = job.take(affinity)
            worker.start(job.work, job.items[index])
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

    def _collect(self, timeout_s: float | None = None) -> None:
        """Wait for messages, and record them."""
        busy = {worker.connection: worker for worker in self._list_busy()}
        if not busy:
            raise StudyError("the worker processes were stopped before their work was done")

        ready = wait(list(busy), timeout_s)
        for connection, worker in busy.items():
            if connection in ready:
                worker.receive()


def _should_use_pool(spent_s: float, done: int, left: int) -> bool:
    """Return whether the items that are left justify waiting for the workers to start."""
    return spent_s > _WARM_UP_S and spent_s * left > _MIN_REMAINING_S * done
