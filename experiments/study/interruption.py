"""Ctrl-C, SIGTERM and SIGHUP end a study, as exceptions raised only where they do no harm.

Python runs a signal's handler between any two instructions of the main thread. An exception from
it in the middle of a process pool's code leaves a lock taken, and the pool waits for it for ever.
"""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from inspect import currentframe
from types import FrameType
from typing import Final, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")

_Handler = Callable[[int, FrameType | None], object]

_TERMINATIONS: Final = tuple(
    # Windows has no terminal that hangs up.
    getattr(signal, name)
    for name in ("SIGTERM", "SIGHUP")
    if hasattr(signal, name)
)
_SIGNALS: Final = (signal.SIGINT, *_TERMINATIONS)


class Terminated(KeyboardInterrupt):
    """This process was asked to end, by signal ``number``: SIGHUP if its terminal was closed."""

    def __init__(self, number: int = signal.SIGTERM) -> None:
        super().__init__()
        self.exit_code = 128 + number


@contextmanager
def terminations_raised() -> Iterator[None]:
    """Let SIGTERM and SIGHUP raise Terminated in the block; only the main thread gets signals.

    Where a signal is ignored it stays so: `nohup` lets a command outlive its terminal.
    """
    if not _is_main_thread():
        yield
        return
    before = {number: signal.getsignal(number) for number in _TERMINATIONS}
    handled = [number for number, handler in before.items() if handler != signal.SIG_IGN]
    heard: list[int] = []

    def end(number: int, frame: FrameType | None) -> None:
        heard.append(number)
        raise Terminated(number)

    for number in handled:
        signal.signal(number, end)
    try:
        yield
    except Exception as error:
        # During an import the signal may become an error of any kind. An error with the signal's
        # exit code is the command's own message, which says how to resume.
        if heard and getattr(error, "exit_code", None) != 128 + heard[0]:
            raise Terminated(heard[0]) from None
        raise
    finally:
        for number in handled:
            signal.signal(number, before[number])


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


class _Deferral:
    """A handler in place of those of the process: it calls them at once, or keeps the signal.

    After its end it keeps nothing. If a signal comes before all handlers are restored, the rest are
    restored by that call.
    """

    def __init__(self, handlers: Mapping[int, _Handler]) -> None:
        self._handlers = handlers
        self._kept: list[int] = []
        self.is_open = False
        self.is_over = False

    def __call__(self, number: int, frame: FrameType | None) -> None:
        if self.is_over:
            self.restore()
        if self.is_over or self.is_open:
            self._handlers[number](number, frame)
        else:
            self._kept.append(number)

    def handle_kept(self) -> None:
        """Call a handler for what was kept, which usually raises: several signals count as one."""
        kept, self._kept = self._kept, []
        if kept:
            number = next((one for one in kept if one in _TERMINATIONS), kept[0])
            self._handlers[number](number, currentframe())

    def restore(self) -> None:
        """Restore the handlers of the process."""
        for number, handler in self._handlers.items():
            signal.signal(number, handler)


def _current_deferral() -> _Deferral | None:
    found = (signal.getsignal(number) for number in _SIGNALS)
    deferrals = (handler for handler in found if isinstance(handler, _Deferral))
    return next((deferral for deferral in deferrals if not deferral.is_over), None)


@contextmanager
def interruptions_deferred() -> Iterator[None]:
    """Defer Ctrl-C and its like to the next call of :func:`interruptible`, or to the block's end.

    A signal without a handler in Python, such as a SIGTERM that ends the process, is not deferred.
    """
    if not _is_main_thread() or _current_deferral() is not None:
        yield
        return
    before = {number: signal.getsignal(number) for number in _SIGNALS}
    handlers = {int(number): handler for number, handler in before.items() if callable(handler)}
    deferral = _Deferral(handlers)
    try:
        for number in handlers:
            signal.signal(number, deferral)
        yield
    finally:
        deferral.is_over = True
        deferral.restore()
        deferral.handle_kept()


def interruptible(call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Call what leaves no lock taken when Ctrl-C or SIGTERM interrupts it; they may do so now."""
    deferral = _current_deferral() if _is_main_thread() else None
    if deferral is None:
        return call(*args, **kwargs)
    try:
        deferral.is_open = True
        deferral.handle_kept()
        return call(*args, **kwargs)
    finally:
        deferral.is_open = False
