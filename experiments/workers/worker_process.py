"""Worker processes, each of which runs one call at a time and reports its progress.

`concurrent.futures` cannot send a call to a particular process, such as the one that has already
built the world for it. Signals and aborts work as in ``workers.py``.
"""

import multiprocessing
import os
import pickle
import signal
import socket
import sys
import traceback
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import lru_cache
from importlib import import_module
from io import BytesIO
from multiprocessing.connection import Connection, wait
from typing import Any, Final, NamedTuple

from sengu.experiments.cache.fingerprint import read_fingerprint
from sengu.experiments.cache.session import flush_cache
from sengu.experiments.errors import StudyError
from sengu.experiments.simulation.recording.garbage import (
    defer_world_collection,
    freeze_modules,
    is_world_collection_due,
)
from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.workers.pace import REPORT_TO_PARENT
from sengu.experiments.workers.pool import (
    WorkStopped,
    describe_exit,
    init_worker,
    is_own_work,
    name_module,
    pack_call,
    prepare_spawn,
    request_stop,
    run_abortable,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.cache import cache_per_design

_MAX_SPECS: Final = 64
"""Heuristic: the designs and profiles that a worker keeps; each part of a design is one."""

_MAX_EXIT_S: Final = 5.0
"""Heuristic: the longest wait for copies to exit. An unrelated fork may hold their sentinel too."""


class Reply(NamedTuple):
    """The value that a call returned, or the exception that it raised.

    ``has_garbage`` asks for time to `collect_worlds` before the next call.
    """

    value: Any = None
    error: Exception | None = None
    has_garbage: bool = False

    def unwrap(self) -> Any:
        """Return the value, or raise the exception."""
        if self.error is not None:
            raise self.error
        return self.value


class WorkerProcess:
    """A new process that can run ``work`` and any function of sengu.

    With a ``count`` above 1, it imports the module of ``work`` and then forks, so that all its
    copies share that effort and much of their memory. That requires `can_fork`.

    Attributes:
        connections: one for each copy; readable when `receive` has something to return.
    """

    def __init__(self, work: Callable[..., object], count: int = 1) -> None:
        context = multiprocessing.get_context("spawn")
        pipes = [context.Pipe() for _ in range(count)]
        self.connections = [ours for ours, _ in pipes]
        calls = [theirs for _, theirs in pipes]
        stop, self._stop = context.Pipe(duplex=False)

        self._process = context.Process(target=_serve_all, args=(calls, stop, name_module(work)))
        with ExitStack() as stack:
            for connection in (*calls, stop):
                stack.enter_context(connection)
            with prepare_spawn(work):
                self._process.start()

    def send(self, connection: Connection, work: Callable[..., object], *arguments: object) -> None:
        """Start a call in one copy; raises StudyError if that has died."""
        pickled = BytesIO()
        _SpecPickler(pickled).dump(pack_call(work, *arguments))
        try:
            connection.send_bytes(pickled.getvalue())
        except OSError:
            raise StudyError(self._describe_failure()) from None

    def receive(self, connection: Connection) -> Reply | float:
        """Return the reply, or the share of the call that is done; raises StudyError as `send`."""
        try:
            message: Reply | float = connection.recv()
        except EOFError, OSError:
            raise StudyError(self._describe_failure()) from None
        return message

    def stop(self) -> None:
        """Ask all copies to abort their calls and to exit."""
        request_stop(self._stop)
        for connection in self.connections:
            _hang_up(connection)

    def kill(self) -> None:
        """End a process that has had no work yet, instead of waiting for its imports."""
        self._process.kill()

    def join(self) -> None:
        """Wait until all copies have exited."""
        self._process.join()
        if self._process.exitcode:
            # The copies may outlive an original that failed. They inherit its sentinel.
            wait([self._process.sentinel], _MAX_EXIT_S)

    def _describe_failure(self) -> str:
        """Say how the process or a copy ended, once its connection has broken."""
        self.stop()
        self.join()
        return describe_exit(self._process.exitcode)


def _hang_up(connection: Connection) -> None:
    """Close a connection, also in any process that was forked from this one."""
    if hasattr(os, "fork"):
        with (
            suppress(OSError),  # It is closed already.
            socket.fromfd(connection.fileno(), socket.AF_UNIX, socket.SOCK_STREAM) as duplicate,
        ):
            duplicate.shutdown(socket.SHUT_RDWR)
    connection.close()


def can_fork(work: Callable[..., object]) -> bool:
    """Return whether a process that has imported only ``work`` may fork.

    Windows cannot, and the system libraries of macOS may crash then. A user's module may start
    threads, whose locks a copy would inherit.
    """
    return sys.platform == "linux" and is_own_work(work)


def preload(module: str) -> None:
    """Import a module, and whatever every simulation needs."""
    import_module(module)
    import_module("numpy.random")
    read_fingerprint()
    freeze_modules()


def _serve_all(connections: list[Connection], stop: Connection, module: str) -> None:
    """Serve the first connection in this process, and each further one in a copy of it."""
    if len(connections) > 1:
        preload(module)

    copies = []
    while len(connections) > 1:
        calls = connections.pop()
        pid = os.fork()
        if not pid:
            for other in connections:
                other.close()
            _serve(calls, stop)
            return
        calls.close()
        copies.append(pid)

    _serve(connections[0], stop)
    _exit_as_copies(copies)


def _exit_as_copies(pids: list[int]) -> None:
    """Wait for the copies. If one has failed, end in the same way, for the parent to see."""
    if not pids:
        return

    flush_cache()  # The copies do so at the same time.
    codes = [os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) for pid in pids]
    for code in filter(None, codes):
        if code < 0:
            signal.raise_signal(-code)
        sys.exit(abs(code))


def _serve(calls: Connection, stop: Connection) -> None:
    """Answer calls until the parent closes the connection."""
    init_worker(stop)
    defer_world_collection()
    REPORT_TO_PARENT.set(calls.send)
    with suppress(EOFError, OSError, WorkStopped):
        while True:
            calls.send_bytes(_answer(calls.recv_bytes()))


def _answer(call: bytes) -> bytes:
    try:
        value = run_abortable(call)
        return pickle.dumps(Reply(value=value, has_garbage=is_world_collection_due()))
    except Exception as error:
        error.add_note(f"In a worker process:\n{traceback.format_exc()}")
        return pickle.dumps(Reply(error=error))


class _SpecPickler(pickle.Pickler):
    """A pickler whose designs and profiles are serialised once, and loaded once by each worker.

    They are frozen, and much is cached by their identity.
    """

    def reducer_override(self, obj: object) -> Any:
        if type(obj) in (DesignSpec, ProfileSpec):
            return _load_spec, (_dump_spec(obj),)
        return NotImplemented


@cache_per_design
def _dump_spec(spec: object) -> bytes:
    return pickle.dumps(spec)


@lru_cache(maxsize=_MAX_SPECS)
def _load_spec(pickled: bytes) -> object:
    return pickle.loads(pickled)
