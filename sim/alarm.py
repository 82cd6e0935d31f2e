"""Expose a deadline as observable state."""

from typing import Final

from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, state
from sengu.sim.timer import Timer


class Alarm(Entity):
    """A deadline whose observable ``due`` turns true at the armed time.

    Guards may not read the clock. Where a program compares times, such as "silent for longer than
    down-after-milliseconds", its model arms an alarm for the instant at which the result changes.
    """

    due: bool = state(False)
    _timer: Final[Timer]

    def __init__(self, kernel: Kernel, path: str) -> None:
        super().__init__(kernel, path)
        self._timer = Timer(kernel, path)

    def arm(self, at_ns: int) -> None:
        """Set the deadline to ``at_ns``, replacing any earlier one."""
        self.disarm()
        if at_ns <= self.kernel.now:
            self.due = True
        else:
            self._timer.set(at_ns, self._fire)

    def disarm(self) -> None:
        """Cancel the deadline and clear ``due``."""
        self._timer.clear()
        self.due = False

    def _fire(self) -> None:
        self.due = True
