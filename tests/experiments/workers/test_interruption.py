"""Ctrl-C and SIGTERM end a study at any moment, and leave no worker waiting forever."""

import concurrent.futures.thread
import faulthandler
import itertools
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from types import FrameType
from typing import Any

import pytest

from sengu.experiments.workers.interruption import (
    Terminated,
    call_interruptibly,
    defer_interruptions,
    raise_on_termination,
)
from sengu.experiments.workers.pool import map_in_order

ITEMS = range(2)
WITH_LOCKS = {
    concurrent.futures._base.__file__,
    concurrent.futures.thread.__file__,
    threading.__file__,
}


@pytest.fixture(autouse=True)
def default_handlers() -> Iterator[None]:
    """Install the handlers of a foreground command, however the suite was started."""
    defaults = {signal.SIGINT: signal.default_int_handler, signal.SIGTERM: signal.SIG_DFL}
    before = {number: signal.signal(number, handler) for number, handler in defaults.items()}
    yield
    for number, handler in before.items():
        signal.signal(number, handler)


def test_a_signal_is_deferred_to_a_safe_point() -> None:
    """If this fails, a pool's lock would stay acquired."""
    passed = []
    with raise_on_termination(), pytest.raises(Terminated), defer_interruptions():
        signal.raise_signal(signal.SIGTERM)
        passed.append("held")
        call_interruptibly(passed.append, "never")
    assert passed == ["held"]


@pytest.mark.parametrize(
    ("number", "raised"), [(signal.SIGTERM, Terminated), (signal.SIGINT, KeyboardInterrupt)]
)
def test_a_signal_in_an_interruptible_call_is_raised_at_once(
    number: signal.Signals, raised: type[BaseException]
) -> None:
    """If this fails, users would have to wait for an hour-long chunk."""
    passed = []

    def long_work() -> None:
        signal.raise_signal(number)
        passed.append("never")

    with raise_on_termination(), pytest.raises(raised), defer_interruptions():
        call_interruptibly(long_work)
    assert passed == []


def test_a_deferred_signal_is_raised_at_the_end_of_the_block() -> None:
    """If this fails, the signal would be lost, and the study would continue."""
    passed = []
    with raise_on_termination(), pytest.raises(Terminated):
        with defer_interruptions():
            with defer_interruptions():
                signal.raise_signal(signal.SIGTERM)
            passed.append("the outer block")
        passed.append("never")
    assert passed == ["the outer block"]


def test_the_handlers_are_restored() -> None:
    """If this fails, programs that call sengu would lose their own handlers."""
    before = [signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)]
    with defer_interruptions():
        assert signal.getsignal(signal.SIGINT) != before[0]
        # The default handler ends the process, and is not replaced.
        assert signal.getsignal(signal.SIGTERM) is signal.SIG_DFL
    assert [signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)] == before


def test_several_deferred_signals_count_as_one() -> None:
    """If this fails, the second signal would be treated as a request to stop without saving."""
    with raise_on_termination(), defer_interruptions():
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGINT):
            signal.raise_signal(number)
        with pytest.raises(Terminated):
            call_interruptibly(list)
        assert call_interruptibly(list) == []


def test_a_signal_during_restoration_still_restores_the_handlers() -> None:
    """If this fails, in a notebook, Ctrl-C would stop working."""

    class InterruptingDict(dict[int, Any]):
        """A mapping that receives Ctrl-C the first time it is iterated."""

        pressed = False

        def items(self) -> Any:
            if not self.pressed:
                self.pressed = True
                signal.raise_signal(signal.SIGINT)
            return super().items()

    with pytest.raises(KeyboardInterrupt), raise_on_termination(), defer_interruptions():
        deferral: Any = signal.getsignal(signal.SIGINT)
        deferral._handlers = InterruptingDict(deferral._handlers)
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler
    assert signal.getsignal(signal.SIGTERM) is signal.SIG_DFL


def survives_termination(
    results: Callable[[Executor, Callable[[int], int], Iterable[int]], Iterable[int]], line: int
) -> bool | None:
    """Send SIGTERM at the ``line``-th line of locking code that this thread executes.

    Returns whether the pool still works, or None if there are fewer lines.
    """
    lines = itertools.count()

    def at_line(frame: FrameType, event: str, _: object) -> Any:
        if frame.f_code.co_filename not in WITH_LOCKS:
            return None
        if event == "line" and next(lines) == line:
            signal.raise_signal(signal.SIGTERM)
        return at_line

    # As in a process pool, another thread sets the results while this one waits.
    with ThreadPoolExecutor(1) as pool, raise_on_termination():
        before = sys.gettrace()
        sys.settrace(at_line)
        try:
            total = sum(results(pool, slow_square, ITEMS))
        except Terminated:
            total = None
        finally:
            sys.settrace(before)
        if total is not None:
            assert total == 1
            return None
        return pool.submit(slow_square, 7).result(timeout=5.0) == 49


def slow_square(number: int) -> int:
    """Square a number after a short delay, so that the caller must wait."""
    time.sleep(0.0005)
    return number**2


def test_a_pool_can_be_interrupted_at_every_line() -> None:
    """If this fails, a lock would stay acquired, and the study would wait for its workers
    forever.
    """
    # This is the only way to end a process in which a thread is deadlocked.
    faulthandler.dump_traceback_later(100.0, exit=True)
    try:
        for line in itertools.count():
            clean = survives_termination(map_in_order, line)
            if clean is None:
                break
            assert clean, line
    finally:
        faulthandler.cancel_dump_traceback_later()
    assert line > 100


def test_a_termination_is_recognised_behind_another_error() -> None:
    """If this fails, a termination during an import would be reported as a bug in sengu."""
    with pytest.raises(Terminated), raise_on_termination():
        try:
            signal.raise_signal(signal.SIGTERM)
        except Terminated:
            raise ImportError("initialization failed") from None
