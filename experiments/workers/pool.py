"""Local executors for a study: a process pool, or the current process.

Ctrl-C, closing the terminal and shutting down the system each send a signal to every process of the
group. Workers start with these signals blocked, so they print no traceback and do not die while the
pool shuts down; their parent asks them to stop instead. The parent can be interrupted only while it
waits, never while it holds a lock that it shares with the workers.
"""

import multiprocessing
import os
import pickle
import signal
import sys
import threading
import time
from _thread import interrupt_main
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Set
from concurrent.futures import (
    BrokenExecutor,
    Executor,
    Future,
    ProcessPoolExecutor,
)
from contextlib import contextmanager, nullcontext, suppress
from math import ceil, floor
from multiprocessing import resource_tracker
from multiprocessing.connection import Connection
from multiprocessing.connection import wait as wait_for_any
from queue import SimpleQueue
from types import FrameType
from typing import Any, Final

from sengu.experiments.cache.session import export_settings
from sengu.experiments.cache.settings import inherit_settings
from sengu.experiments.errors import StudyError
from sengu.experiments.simulation.recording.garbage import collect_between_runs, freeze_modules
from sengu.experiments.workers.command_scope import stop_shared_workers
from sengu.experiments.workers.container import read_limits, read_machine_memory_bytes
from sengu.experiments.workers.interruption import call_interruptibly, defer_interruptions
from sengu.experiments.workers.safe_path import safe_path

KILLED: Final = "a worker process was killed (out of memory?)"

_SIGKILL: Final = 9
"""The signal with which a system that is out of memory ends a process; Windows lacks its name."""

_MAX_WINDOWS_WORKERS: Final = 61
"""The limit of a pool on Windows, from ``concurrent/futures/process.py``."""

_MEMORY_SHARE: Final = 0.5
"""Heuristic: the share of a machine's memory to use; other programs need the rest."""

_STARTUP_S: Final = 2.0
"""The approximate start-up time of new processes."""

_PARENT_BYTES: Final = 250e6
_WORKER_BYTES: Final = 400e6
"""The memory budgets of this process and of a worker.

Measured: 211 MB for the former. A process that simulates incidents caches its worlds: it takes
130 MB for ``deck-redis``, 390 MB for ``deck-full``, and 930 MB for 100 hosts with ten stores.
"""

_SCRIPT_LOCK: Final = threading.Lock()
"""Serialises `_hide_main_script`; two overlapping calls would hide the script permanently."""

_SCRIPT_ATTRIBUTES: Final = ("__file__", "__spec__")
"""The attributes by which ``multiprocessing.spawn.get_preparation_data`` finds the script."""

_TERMINAL_SIGNALS: Final = frozenset(
    getattr(signal, name) for name in ("SIGINT", "SIGHUP") if hasattr(signal, name)
)
"""The signals that a terminal sends to the whole group, on Ctrl-C and when it is closed."""

_BLOCKED_IN_WORKERS: Final = (
    _TERMINAL_SIGNALS | {signal.SIGTERM} if hasattr(signal, "sigwaitinfo") else _TERMINAL_SIGNALS
)
"""Signals that workers block; `_exit_on_parent_sigterm` waits for the SIGTERM of their parent."""


def count_processors() -> int:
    """Return the number of processors to use, which is 1 in a worker process.

    The machine's memory and a container's quotas also limit this number.
    """
    if multiprocessing.parent_process() is not None:
        return 1
    allowed = read_limits()
    processors = ceil(min(os.process_cpu_count() or 1, allowed.processors))
    memory_bytes = min(allowed.memory_bytes, _MEMORY_SHARE * read_machine_memory_bytes())
    fitting = (memory_bytes - _PARENT_BYTES) / _WORKER_BYTES
    return limit_workers(max(1, floor(min(processors, fitting))))


def limit_workers(workers: int) -> int:
    """Reduce a number of workers to the most that this process can start and wait for."""
    if multiprocessing.current_process().daemon:
        return 1  # A worker of a `multiprocessing.Pool` may have no children.
    return min(workers, _MAX_WINDOWS_WORKERS) if sys.platform == "win32" else workers


def describe_exit(code: int | None) -> str:
    """Say how a worker died, given its `multiprocessing.Process.exitcode` if that is known."""
    if code == -_SIGKILL:
        return KILLED
    if code is not None and code < 0:
        return f"a worker process was ended by signal {-code}"
    detail = "" if code is None else f" with code {code}"
    return f"a worker process exited unexpectedly{detail}; to run without workers: --workers 1"


class InlineExecutor(Executor):
    """An executor that runs work on submission; an interruption propagates to the caller."""

    def stop_work(self) -> None:
        """Do nothing: no work can be running when this is called."""

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Call ``fn`` and return its finished future."""
        future: Future[T] = Future()
        try:
            future.set_result(call_interruptibly(fn, *args, **kwargs))
        except Exception as error:
            future.set_exception(error)
        return future


class WorkStopped(BaseException):
    """Raised in a worker to abort its work when it is asked to stop."""


class WorkerPool(ProcessPoolExecutor):
    """A process pool whose running work can be aborted.

    With ``patient``, the workers run at a low priority.

    Workers import the main script only for work that is not sengu's own, so a script that calls
    sengu needs no ``if __name__ == "__main__":``.
    """

    def __init__(self, workers: int, *, patient: bool = False) -> None:
        # Spawn, because a fork would copy locks that other threads have acquired.
        context = multiprocessing.get_context("spawn")
        # Signal through a pipe; a killed worker could leave a shared lock acquired.
        stop, self._stop = context.Pipe(duplex=False)
        # This starts multiprocessing's resource tracker, which must outlive a closed terminal.
        with safe_path(), block_signals(_TERMINAL_SIGNALS):
            super().__init__(workers, context, init_worker, (stop, patient))
        # The base class drops its reference on shutdown.
        self._started = self._processes

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Submit ``fn``; any workers started for it ignore Ctrl-C and SIGTERM."""
        call = pack_call(fn, *args, **kwargs)
        with prepare_spawn(fn):
            return super().submit(run_abortable, pickle.dumps(call))

    def stop_work(self) -> None:
        """Abort all work with `WorkStopped`."""
        request_stop(self._stop)

    def describe_failure(self) -> str:
        """Say how the worker that broke the pool ended; call this after `shutdown`."""
        codes = {process.exitcode for process in self._started.values()}
        # The pool itself ends the other workers, with these codes.
        own_codes = codes - {None, 0, 1, -signal.SIGTERM}
        return describe_exit(next(iter(own_codes), None))


class LocalFirstExecutor(Executor):
    """An executor that runs the first seconds of work in this process, and the rest in a pool.

    Many studies finish before new processes could start.
    """

    def __init__(self, pool: WorkerPool) -> None:
        self._pool = pool
        self._spent_s = 0.0

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Run ``fn`` in this process, or submit it to the pool."""
        if self._spent_s >= _STARTUP_S:
            return self._pool.submit(fn, *args, **kwargs)
        began_s = time.monotonic()
        done = InlineExecutor().submit(fn, *args, **kwargs)
        self._spent_s += time.monotonic() - began_s
        return done

    def stop_work(self) -> None:
        """Abort the work in the pool with `WorkStopped`."""
        self._pool.stop_work()


def name_module(work: Callable[..., object]) -> str:
    """Return the module of a function, or of the function that a `partial` calls."""
    return str(getattr(getattr(work, "func", work), "__module__", ""))


def is_own_work(work: Callable[..., object]) -> bool:
    """Return whether a function is part of sengu."""
    return name_module(work).startswith("sengu.")


@contextmanager
def prepare_spawn(work: Callable[..., object]) -> Iterator[None]:
    """Start processes with a safe path and blocked signals, and let them import ``work``."""
    main_script = _hide_main_script() if is_own_work(work) else nullcontext()
    with safe_path(), block_signals(_BLOCKED_IN_WORKERS), main_script:
        yield


@contextmanager
def _hide_main_script() -> Iterator[None]:
    """Hide the main script from processes that are started in the block."""
    with _SCRIPT_LOCK:
        script: dict[str, object] = vars(sys.modules["__main__"])
        saved = {name: value for name, value in script.items() if name in _SCRIPT_ATTRIBUTES}
        script.update(dict.fromkeys(saved))
        try:
            yield
        finally:
            script.update(saved)


@contextmanager
def process_pool(workers: int) -> Iterator[WorkerPool]:
    """Yield a process pool whose work is aborted if the block raises.

    The workers are not killed, because one that dies while sending a result would block this
    process. The shutdown cannot be interrupted, because the workers would then wait for work
    forever. Raises StudyError if a worker died.
    """
    stop_shared_workers()  # The memory budget allows for only one set of workers.
    pool = WorkerPool(workers)
    try:
        yield pool
    except BaseException as error:
        pool.stop_work()
        with defer_interruptions():
            pool.shutdown(cancel_futures=True)
        if isinstance(error, BrokenExecutor):
            raise StudyError(pool.describe_failure()) from None
        raise
    with defer_interruptions():
        pool.shutdown()


def submit[**P, T](
    pool: Executor, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs
) -> Future[T]:
    """Submit work; Ctrl-C and SIGTERM do not interrupt the pool itself."""
    with defer_interruptions():
        return pool.submit(fn, *args, **kwargs)


def wait_for[T](future: Future[T]) -> None:
    """Wait until a future is done; Ctrl-C and SIGTERM interrupt the wait."""
    done: SimpleQueue[Future[T]] = SimpleQueue()
    with defer_interruptions():
        future.add_done_callback(done.put)
        call_interruptibly(done.get)


def map_in_order[T, R](pool: Executor, work: Callable[[T], R], items: Iterable[T]) -> Iterator[R]:
    """Submit all the work, and yield the results in the order of the items."""
    futures = deque(submit(pool, work, item) for item in items)
    while futures:
        with defer_interruptions():
            wait_for(futures[0])
            result = futures.popleft().result()
        yield result


class _Stop:
    """A worker's stop state: whether a stop was requested, and whether aborting is safe now.

    Between tasks a worker uses shared locks, which an exception could leave acquired.
    """

    requested = False
    can_abort = False


def pack_call[**P](fn: Callable[P, object], /, *args: P.args, **kwargs: P.kwargs) -> object:
    """Return what a worker needs for a call, which includes the caller's cache settings."""
    return fn, args, kwargs, export_settings()


def run_call(pickled: bytes) -> Any:
    """Run the pickled result of `pack_call`."""
    fn, args, kwargs, cache_settings = pickle.loads(pickled)
    with inherit_settings(cache_settings):
        return fn(*args, **kwargs)


def run_abortable(pickled: bytes) -> Any:
    """Unpickle and run a call in a worker, so that slow imports can be aborted too."""
    _Stop.can_abort = True
    try:
        if _Stop.requested:
            raise WorkStopped
        return run_call(pickled)
    finally:
        _Stop.can_abort = False


def _abort_work(number: int, frame: FrameType | None) -> None:
    # On Windows, Ctrl-C also reaches workers that were not asked to stop.
    if _Stop.requested and _Stop.can_abort:
        _Stop.can_abort = False
        raise WorkStopped


def _retry_abort(unraisable: sys.UnraisableHookArgs) -> None:
    """Interrupt again if `WorkStopped` was raised in a finaliser, which cannot propagate it."""
    if unraisable.exc_type is WorkStopped:
        _Stop.can_abort = True
        threading.Timer(0.01, interrupt_main).start()
    else:
        sys.__unraisablehook__(unraisable)


def request_stop(stop: Connection) -> None:
    """Make the pipe that workers watch readable for good: none of them reads the message.

    Closing it is not enough, because any process that was forked from this one keeps it open.
    """
    with suppress(OSError):  # It is closed already, or all workers have exited.
        stop.send_bytes(b"")
    stop.close()


def init_worker(stop: Connection, patient: bool = False) -> None:
    """Initialise a worker: watch the parent, and collect garbage only between runs.

    The parent aborts the worker's task with `request_stop`.
    """
    if patient and hasattr(os, "nice"):
        os.nice(15)
    signal.signal(signal.SIGINT, _abort_work)
    sys.unraisablehook = _retry_abort
    threading.Thread(target=_watch_parent, args=(stop,), daemon=True).start()
    if signal.SIGTERM in _BLOCKED_IN_WORKERS:
        threading.Thread(target=_exit_on_parent_sigterm, daemon=True).start()
    freeze_modules()
    collect_between_runs()


def _watch_parent(stop: Connection) -> None:
    """Abort the current task when the parent asks, and exit when the parent exits."""
    parent = multiprocessing.parent_process()
    if parent is not None:
        wait_for_any([parent.sentinel, stop])
        _Stop.requested = True
        interrupt_main()
        parent.join()
        os._exit(1)


def _exit_on_parent_sigterm() -> None:
    """Exit on a SIGTERM from the parent, which a pool sends after one of its workers is killed.

    Any other SIGTERM goes to the whole group, so the parent receives it too and ends the work.
    """
    while signal.sigwaitinfo({signal.SIGTERM}).si_pid != os.getppid():
        pass
    os._exit(1)


@contextmanager
def block_signals(signals: Set[signal.Signals] = _TERMINAL_SIGNALS) -> Iterator[None]:
    """Block signals in this thread, and permanently in processes started in the block."""
    if not hasattr(signal, "pthread_sigmask"):
        yield
        return
    previous_mask = signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    try:
        # The tracker inherits the mask. Starting it unblocks SIGINT and SIGTERM here.
        resource_tracker.ensure_running()
        signal.pthread_sigmask(signal.SIG_BLOCK, signals)
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous_mask)
