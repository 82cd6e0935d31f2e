"""A worker process that runs one call at a time, and reports its progress.

`concurrent.futures` cannot send a call to a particular process, such as the one that has already
built the world for it. Signals and aborts work as in ``workers.py``.
"""

from __future__ import annotations

import multiprocessing
import pickle
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import lru_cache
from io import BytesIO
from multiprocessing.connection import Connection
from typing import Any, Final, NamedTuple

from sengu.experiments.spec.profile import ProfileSpec
from sengu.experiments.study.errors import StudyError
from sengu.experiments.study.pace import REPORT_TO_PARENT
from sengu.experiments.study.workers import (
    WorkStopped,
    describe_exit,
    init_worker,
    pack_call,
    prepare_spawn,
    run_abortable,
)
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.spec.cache import cache_per_design

_MAX_SPECS: Final = 64
"""Heuristic: the designs and profiles that a worker keeps; each part of a design is one."""


class Reply(NamedTuple):
    """The value that a call returned, or the exception that it raised."""

    value: Any = None
    error: Exception | None = None

    def unwrap(self) -> Any:
        """Return the value, or raise the exception."""
        if self.error is not None:
            raise self.error
        return self.value


class WorkerProcess:
    """A new process that can run ``work`` and any function of sengu.

    Attributes:
        connection: readable when `receive` has something to return.
    """

    def __init__(self, work: Callable[..., object]) -> None:
        context = multiprocessing.get_context("spawn")
        self.connection, calls = context.Pipe()
        stop, self._stop = context.Pipe(duplex=False)
        self._process = context.Process(target=_serve, args=(calls, stop))
        with calls, stop, prepare_spawn(work):
            self._process.start()

    def send(self, work: Callable[[Any], object], item: object) -> None:
        """Start ``work(item)``; raises StudyError if the process has died."""
        pickled = BytesIO()
        _SpecPickler(pickled).dump(pack_call(work, item))
        try:
            self.connection.send_bytes(pickled.getvalue())
        except OSError:
            raise StudyError(self._describe_failure()) from None

    def receive(self) -> Reply | float:
        """Return the reply, or the share of the call that is done; raises StudyError as `send`."""
        try:
            message: Reply | float = self.connection.recv()
        except (EOFError, OSError):
            raise StudyError(self._describe_failure()) from None
        return message

    def stop(self) -> None:
        """Ask the process to abort its call and to exit."""
        self._stop.close()
        self.connection.close()

    def join(self) -> None:
        """Wait until the process has exited."""
        self._process.join()

    def _describe_failure(self) -> str:
        """Say how the process ended, once its connection has broken."""
        self.stop()
        self.join()
        return describe_exit(self._process.exitcode)


def _serve(calls: Connection, stop: Connection) -> None:
    """Answer calls until the parent closes the connection."""
    init_worker(stop)
    REPORT_TO_PARENT.set(calls.send)
    with suppress(EOFError, OSError, WorkStopped):
        while True:
            calls.send_bytes(_answer(calls.recv_bytes()))


def _answer(call: bytes) -> bytes:
    try:
        return pickle.dumps(Reply(value=run_abortable(call)))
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
