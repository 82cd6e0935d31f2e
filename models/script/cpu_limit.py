"""Interrupt a script that never yields, which would otherwise block the whole run."""

import signal
import threading
from collections.abc import Callable
from functools import cache
from typing import Final

CPU_LIMIT_S: Final = 10.0
"""The CPU time that a script may use between two waits. An arbitrary limit."""

_HAS_ITIMER: Final = hasattr(signal, "setitimer")


def run_with_cpu_limit(step: Callable[[], None]) -> None:
    """Run a script until it next yields; raise RuntimeError in the script on a timeout.

    The limit needs signals, so it applies only in the main thread and not on Windows.
    """
    if not _HAS_ITIMER or threading.current_thread() is not threading.main_thread():
        step()
        return
    _install_handler()
    signal.setitimer(signal.ITIMER_VIRTUAL, CPU_LIMIT_S, 1.0)
    try:
        step()
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0.0)


@cache
def _install_handler() -> None:
    """Install the signal handler, once per process."""
    signal.signal(signal.SIGVTALRM, _on_alarm)


def _on_alarm(signum: int, frame: object) -> None:
    raise RuntimeError("an endless loop: the script computes without ever yielding")
