"""Turn Ctrl-C, SIGTERM and SIGHUP into exceptions that are raised only at safe points.

Python runs a signal handler between any two instructions of the main thread. An exception inside a
process pool's code can leave a lock acquired, and the pool then waits forever.
"""

import signal
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from inspect import currentframe
from types import FrameType
from typing import Final

_Handler = Callable[[int, FrameType | None], object]

_TERMINATIONS: Final = tuple(
    # Windows has no SIGHUP.
    getattr(signal, name)
    for name in ("SIGTERM", "SIGHUP")
    if hasattr(signal, name)
)
_SIGNALS: Final = (signal.SIGINT, *_TERMINATIONS)


class Terminated(KeyboardInterrupt):
    """Raised on signal ``number``: SIGTERM, or SIGHUP if the terminal was closed."""

    def __init__(self, number: int = signal.SIGTERM) -> None:
        super().__init__()
        self.exit_code = 128 + number


@contextmanager
def raise_on_termination() -> Iterator[None]:
    """Raise Terminated on SIGTERM and SIGHUP in the block; only the main thread gets signals.

    An ignored signal stays ignored, so `nohup` keeps working.
    """
    if not _is_main_thread():
        yield
        return
    previous_handlers = {number: signal.getsignal(number) for number in _TERMINATIONS}
    handled = [number for number, handler in previous_handlers.items() if handler != signal.SIG_IGN]
    received: list[int] = []

    def raise_terminated(number: int, frame: FrameType | None) -> None:
        received.append(number)
        raise Terminated(number)

    for number in handled:
        signal.signal(number, raise_terminated)
    try:
        yield
    except Exception as error:
        # During an import the signal may become an error of any kind. An error with the signal's
        # exit code is the command's own message, which says how to resume.
        if received and getattr(error, "exit_code", None) != 128 + received[0]:
            raise Terminated(received[0]) from None
        raise
    finally:
        for number in handled:
            signal.signal(number, previous_handlers[number])


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


class _Deferral:
    """A signal handler that either calls the original handler or defers the signal.

    After ``is_over`` is set, it defers nothing. If a signal arrives while only some of the original
    handlers have been restored, this handler restores the others.
    """

    def __init__(self, handlers: Mapping[int, _Handler]) -> None:
        self._handlers = handlers
        self._pending: list[int] = []
        self.allows_signals = False
        self.is_over = False

    def __call__(self, number: int, frame: FrameType | None) -> None:
        if self.is_over:
            self.restore()
        if self.is_over or self.allows_signals:
            self._handlers[number](number, frame)
        else:
            self._pending.append(number)

    def handle_pending(self) -> None:
        """Call the original handler, which usually raises, once for all deferred signals."""
        pending, self._pending = self._pending, []
        if pending:
            number = next(
                (received for received in pending if received in _TERMINATIONS), pending[0]
            )
            self._handlers[number](number, currentframe())

    def restore(self) -> None:
        """Restore the handlers of the process."""
        for number, handler in self._handlers.items():
            signal.signal(number, handler)


def _current_deferral() -> _Deferral | None:
    handlers = (signal.getsignal(number) for number in _SIGNALS)
    deferrals = (handler for handler in handlers if isinstance(handler, _Deferral))
    return next((deferral for deferral in deferrals if not deferral.is_over), None)


@contextmanager
def defer_interruptions() -> Iterator[None]:
    """Defer signals until the next call of :func:`call_interruptibly`, or the end of the block.

    Signals without a Python handler, such as a default SIGTERM, are not deferred.
    """
    if not _is_main_thread() or _current_deferral() is not None:
        yield
        return
    previous_handlers = {number: signal.getsignal(number) for number in _SIGNALS}
    handlers = {
        int(number): handler for number, handler in previous_handlers.items() if callable(handler)
    }
    deferral = _Deferral(handlers)
    try:
        for number in handlers:
            signal.signal(number, deferral)
        yield
    finally:
        deferral.is_over = True
        deferral.restore()
        deferral.handle_pending()


def call_interruptibly[**P, T](call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Call a function that is safe to interrupt, with signal handling enabled.

    Signals are deferred again afterwards, even within an outer call.
    """
    deferral = _current_deferral() if _is_main_thread() else None
    if deferral is None:
        return call(*args, **kwargs)
    try:
        deferral.allows_signals = True
        deferral.handle_pending()
        return call(*args, **kwargs)
    finally:
        deferral.allows_signals = False
