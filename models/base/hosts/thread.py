"""A thread of a simulated program, written as a generator.

The generator yields a `Wait`, and the thread resumes it when the wait is over. Checkpoints cannot
restore generators (``sim/checkpoint.py``), so an idle program must not have one suspended. While
nothing is wrong, a program's endless loop is therefore replaced by a ticker; see
``mysqlfailover/tool.py``.
"""

from collections.abc import Callable, Generator
from typing import Final, NamedTuple

from sengu.models.base.hosts.process import Process
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch


class Wait(NamedTuple):
    """A wait until ``at_ns`` or until ``condition()`` is true, whichever comes first.

    The condition must read only observable state. Without either, the wait never ends.
    """

    at_ns: int | None = None
    condition: Callable[[], object] | None = None


type Work[T] = Generator[Wait, None, T]


class ProgramExit(Exception):
    """Ends the simulated program, like an uncaught exception in the real one."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason


class Thread(Entity):
    """Runs one generator at a time, and calls ``on_exit(reason)`` if it raises ProgramExit."""

    process: Final[Process]
    on_exit: Final[Callable[[str], object]]
    timer: Final[Timer]
    wait_number: int = state(0)
    condition: Callable[[], object] | None = state(None)
    work: Work[None] | None = hidden(None)
    begin: Callable[[], Work[None]] | None = hidden(None)
    until_ns: int | None = hidden(None)

    def __init__(self, path: str, process: Process, on_exit: Callable[[str], object]) -> None:
        super().__init__(process.kernel, path)
        self.process = process
        self.on_exit = on_exit
        self.timer = Timer(process.kernel, f"{path}/timer")
        Watch(
            self.kernel,
            f"{path}/condition",
            self._read_condition,
            self._on_condition,
            initial=(0, False),
        )

    def run(self, work: Work[None]) -> None:
        """Start ``work`` now, discarding any work in progress."""
        self.stop()
        self.work = work
        self._advance()

    def begin_when(self, condition: Callable[[], object], begin: Callable[[], Work[None]]) -> None:
        """Stay idle until ``condition()`` is true, then run ``begin()``."""
        self.stop()
        self.begin = begin
        self._wait(Wait(None, condition))

    def stop(self) -> None:
        """Discard the work in progress."""
        self.work = self.begin = None
        self._clear_wait()

    def on_resume(self) -> None:
        """Continue after a freeze, if the current wait ended in the meantime."""
        overdue = self.until_ns is not None and self.until_ns <= self.kernel.now
        is_waiting = self.work is not None or self.begin is not None
        if is_waiting and (overdue or self._read_condition()[1]):
            self._advance()

    def _read_condition(self) -> tuple[int, bool]:
        # The wait number distinguishes two consecutive conditions that are both true.
        return self.wait_number, self.condition is not None and bool(self.condition())

    def _on_condition(self, reading: tuple[int, bool]) -> None:
        # The thread may have moved on to another wait since this value was read.
        is_current = self.condition is not None and reading[0] == self.wait_number
        if reading[1] and is_current and self.process.running:
            self._advance()

    def _on_timer(self) -> None:
        if self.process.running:
            self._advance()

    def _advance(self) -> None:
        if self.begin is not None:
            self.work, self.begin = self.begin(), None
        work = self.work
        self._clear_wait()
        while work is not None:
            try:
                wait = next(work)
            except StopIteration:
                if self.work is work:
                    self.work = None
                return
            except ProgramExit as exit_:
                if self.work is work:
                    self.work = None
                    self.on_exit(exit_.reason)
                return
            if self.work is not work:
                # The step that just ran has ended the process.
                return
            if not self._is_over(wait):
                self._wait(wait)
                return

    def _is_over(self, wait: Wait) -> bool:
        due = wait.at_ns is not None and wait.at_ns <= self.kernel.now
        return due or (wait.condition is not None and bool(wait.condition()))

    def _wait(self, wait: Wait) -> None:
        if wait.condition is not None:
            self.wait_number += 1
            self.condition = wait.condition
        self.until_ns = wait.at_ns
        if wait.at_ns is not None:
            self.timer.set(wait.at_ns, self._on_timer)

    def _clear_wait(self) -> None:
        self.condition, self.until_ns = None, None
        self.timer.clear()
