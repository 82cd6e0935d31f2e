"""Patroni's background thread for long actions: starts, promotions and ``pg_rewind``.

Source: ``async_executor.py``. The HA loop holds a lock during each cycle. An action therefore
starts only after the current cycle, and is marked finished only after the cycle in which it ends.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.base.hosts.thread import Thread, Wait, Work
from sengu.sim.state import Entity, state


class AsyncExecutor(Entity):
    """An executor that runs one long action at a time in the background.

    ``action`` names the current action, and is empty while idle. ``wake_up`` starts a cycle.
    """

    thread: Final[Thread]
    wake_up: Final[Callable[[], object]]
    action: str = state("")
    locked: bool = state(False)

    def __init__(self, path: str, process: Process, wake_up: Callable[[], object]) -> None:
        super().__init__(process.kernel, path)
        self.thread = Thread(f"{path}/thread", process, lambda reason: None)
        self.wake_up = wake_up

    def acquire(self) -> Work[None]:
        """Take the lock as soon as it is free."""
        while self.locked:
            yield Wait(None, lambda: not self.locked)
        self.locked = True

    def release(self) -> None:
        """Release the lock."""
        self.locked = False

    def try_run(self, action: str, work: Work[bool | None]) -> bool:
        """Start ``work`` unless busy. A result other than None wakes the HA loop afterwards."""
        if self.action:
            work.close()
            return False
        self.action = action
        self.thread.run(self._run(work))
        return True

    def _run(self, work: Work[bool | None]) -> Work[None]:
        yield from self.acquire()
        self.release()
        result = yield from work
        yield from self.acquire()
        self.action = ""
        self.release()
        if result is not None:
            self.wake_up()

    def cancel(self) -> None:
        """Cancel the current action."""
        self.thread.stop()
        self.action = ""

    def stop(self) -> None:
        """Reset all state after the process has died."""
        self.thread.stop()
        self.action, self.locked = "", False
