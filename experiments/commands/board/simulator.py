"""The board's worker processes, and the cache of their results.

Single faults run in one pool. The yearly estimate takes longer and runs in a second pool, at low
priority. A request holds the process lock except while it waits for a worker. Each browser tab
cancels only its own work.
"""

import threading
from collections import OrderedDict, deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import CancelledError, Future
from functools import partial
from typing import Any, Final

from sengu.experiments.commands.faults.answer import TRIALS
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.estimate.annual_study import estimate_year
from sengu.experiments.outcomes.survey import TrialBatch
from sengu.experiments.simulation.maps import MapInOrder
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.workers.pool import (
    InlineExecutor,
    WorkerPool,
    WorkStopped,
    count_processors,
)
from sengu.models.assembly.design.design import DESCRIPTIVE, DesignSpec
from sengu.sim.process_lock import PROCESS_LOCK, suspend_lock

Pool = WorkerPool | InlineExecutor

_CACHED_BATCHES: Final = 20_000
"""Heuristic: the cache size. A batch takes a few hundred bytes; a design has about 50 batches."""


class OutdatedError(Exception):
    """Raised if a later request has superseded the current request, or the board is closed."""


def make_fingerprint(design: DesignSpec) -> str:
    """Return the parts of a design that affect a simulation, as JSON."""
    text_fields = dict.fromkeys(DESCRIPTIVE, True)
    return design.model_dump_json(exclude={**text_fields, "network": {"sites": True}})


class Simulator:
    """The worker pools and result cache of a board; ``pool`` is a factory such as `WorkerPool`."""

    def __init__(self, trials: int = TRIALS, pool: Callable[..., Pool] = WorkerPool) -> None:
        self.seeds, self._new_pool = range(trials), pool
        self._pools = {"faults": pool(count_processors())}
        self._shutdown_threads: list[threading.Thread] = []
        self._batches: OrderedDict[object, Future[Any]] = OrderedDict()
        self._years: dict[tuple[str, str], list[Future[YearlyTotal]]] = {}
        self._latest_sent_at: dict[str, float] = {}
        self._awaited_years: dict[str, tuple[str, str]] = {}
        self._is_closed = False

    def close(self) -> None:
        """Stop all work, and wait for the workers to exit."""
        self._is_closed = True
        with PROCESS_LOCK:
            for name in [*self._pools]:
                self._stop_pool(name)
        for thread in self._shutdown_threads:
            thread.join()

    def call[R](self, pool: str, function: Callable[[], R]) -> R:
        """Run a function in the named pool, and return its result."""
        return self._wait(pool, self._get_pool(pool).submit(function))

    def call_once[R](self, pool: str, key: str, function: Callable[[], R]) -> R:
        """Like `call`, but share the result of an earlier or running call with the same key."""
        future = self._submit_cached(key, partial(self._get_pool(pool).submit, function))
        try:
            return self._wait(pool, future)
        except Exception:
            self._batches.pop(key, None)  # Another attempt may succeed.
            raise

    def make_mapper(self, tab: str, sent_at: float) -> MapInOrder:
        """Return a parallel, caching ``map`` for a request, and cancel the tab's earlier ones."""
        if sent_at < self._latest_sent_at.get(tab, 0.0):
            raise OutdatedError
        self._latest_sent_at[tab] = sent_at
        return partial(self._map, tab, sent_at)

    def leave(self, tab: str) -> None:
        """Cancel the requests of a closed tab. Its annual estimate may still serve a reload."""
        self._latest_sent_at.pop(tab, None)
        self._awaited_years.pop(tab, None)

    def estimate_year(
        self, tab: str, design: DesignSpec, profile: ProfileSpec
    ) -> Iterator[YearlyTotal]:
        """Yield a rough annual estimate, then a precise one; skip the first if both are ready."""
        key = make_fingerprint(design), profile.model_dump_json()
        if key not in self._years:
            self.cancel_years(tab)
            pool = self._get_pool("year")
            estimate = partial(estimate_year, design, profile)
            self._years[key] = [pool.submit(partial(estimate, rough=True)), pool.submit(estimate)]

        self._awaited_years[tab] = key
        futures = self._years[key]
        for future in futures[1:] if futures[1].done() else futures:
            yield self._wait("year", future)

    def cancel_years(self, tab: str, *exempt: DesignSpec) -> None:
        """Cancel the unfinished annual estimates, unless one is for the given designs.

        They share their workers, so all of them continue while another tab waits for one.
        """
        running = [
            key
            for key, futures in self._years.items()
            if not all(future.done() for future in futures)
        ]
        fingerprints = {*map(make_fingerprint, exempt)}
        awaited = [key for other, key in self._awaited_years.items() if other != tab]
        if running and not any(key in awaited or key[0] in fingerprints for key in running):
            for key in running:
                del self._years[key]
            self._stop_pool("year")

    def _get_pool(self, name: str) -> Pool:
        if self._is_closed:
            raise OutdatedError
        if name not in self._pools:
            self._pools[name] = self._new_pool(count_processors(), patient=True)
        return self._pools[name]

    def _stop_pool(self, name: str) -> None:
        pool = self._pools.pop(name)
        pool.stop_work()
        # Shutting down blocks, so do it in a thread. `close` joins the thread, because the workers
        # would hang if this process exited first.
        self._shutdown_threads.append(
            threading.Thread(target=partial(pool.shutdown, cancel_futures=True))
        )
        self._shutdown_threads[-1].start()

    def _wait[R](self, name: str, future: Future[R]) -> R:
        pool = self._pools.get(name)
        try:
            with suspend_lock():
                return future.result()
        except CancelledError, WorkStopped:
            raise OutdatedError from None
        except Exception:
            # A library may wrap the `WorkStopped` that interrupts it in an error of its own.
            if self._pools.get(name) is not pool:
                raise OutdatedError from None
            raise

    def _map[R, T](
        self, tab: str, sent_at: float, function: Callable[[T], R], items: Iterable[T]
    ) -> Iterator[R]:
        """Map in order, queueing only a few items so that a later request need not wait long."""
        pending: deque[Future[R]] = deque()
        design, design_key = None, ""
        for item in items:
            if sent_at != self._latest_sent_at.get(tab):
                raise OutdatedError
            submit = partial(self._get_pool("faults").submit, partial(function, item))
            if isinstance(item, TrialBatch):
                if item.design is not design:
                    design, design_key = item.design, make_fingerprint(item.design)
                pending.append(self._submit_cached((design_key, item.seeds, item.fault), submit))
            else:
                pending.append(submit())
            while pending and (pending[0].done() or len(pending) > count_processors()):
                yield self._wait("faults", pending.popleft())
        for future in pending:
            yield self._wait("faults", future)

    def _submit_cached[R](self, key: object, submit: Callable[[], Future[R]]) -> Future[R]:
        if key not in self._batches:
            self._batches[key] = submit()
            if len(self._batches) > _CACHED_BATCHES:
                self._batches.popitem(last=False)
        return self._batches[key]
