"""Callbacks that run when a function of observable state changes its value."""

from collections.abc import Callable
from typing import Final

from sengu.sim.engine import Kernel, do_nothing


class Watch[T]:
    """A watch that calls ``react(new)`` after each event that changes the value of ``read()``.

    Use a watch for direct consequences of a state change, such as a meter or a broken connection,
    and never for work that a program does on its own timer. Other reactions may run first, so
    ``react`` should use its argument rather than the current state.

    The first value is read when the kernel next settles, and is compared with ``initial``. ``last``
    may be assigned while a world is built, but never between a read and its reaction.
    """

    __slots__ = ("_retired", "kernel", "last", "path", "rank", "react", "read")

    kernel: Final[Kernel]
    path: Final[str]
    rank: Final[int]

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        read: Callable[[], T],
        react: Callable[[T], object],
        initial: T,
    ) -> None:
        self.kernel = kernel
        self.path = path
        self.rank = kernel.claim_rank(path)
        self.read = read
        self.react = react
        self.last = initial
        self._retired = False
        kernel.sleepers[self] = None
        kernel.unsettled[self] = None

    def invalidate(self) -> None:
        """Request a re-evaluation at the end of this event."""
        self.kernel.unsettled[self] = None

    def recheck(self) -> bool:
        """Read the value again, and return whether it changed."""
        if self._retired:
            return False
        read = self.read
        new = read()
        if new == self.last:
            return False
        self.last = new
        return True

    def respond(self) -> None:
        """React to the new value."""
        react = self.react
        react(self.last)

    def retire(self) -> None:
        """Stop watching permanently."""
        self._retired = True
        # State that was read may reference this watch for years, so drop the callbacks.
        self.read = self.react = do_nothing
        self.kernel.sleepers.pop(self, None)

    def audit(self) -> str | None:
        """Return an error message if the current value differs from the last one read."""
        fresh = self.read()
        return None if fresh == self.last else f"watch {self.path} missed {fresh!r}"

    def __repr__(self) -> str:
        return f"watch {self.path}"
