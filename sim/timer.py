"""A cancellable one-shot timer, for timeouts, start-up delays and retries."""

from collections.abc import Callable
from typing import Final

from sengu.sim.engine import Kernel, ScheduledCall


class Timer:
    """A timer with at most one pending call.

    ``path`` determines the order of its calls relative to other simultaneous events.

    To test a deadline in a guard, use an :class:`~sengu.sim.alarm.Alarm`.
    """

    __slots__ = ("_kernel", "_next", "_rank")

    _kernel: Final[Kernel]
    _rank: Final[int]

    def __init__(self, kernel: Kernel, path: str) -> None:
        self._kernel = kernel
        self._rank = kernel.claim_rank(path)
        self._next: ScheduledCall | None = None

    @property
    def is_pending(self) -> bool:
        """Whether a call is pending."""
        return self._next is not None and self._next.call is not None

    def set(self, at_ns: int, call: Callable[[], object]) -> None:
        """Schedule ``call`` at the absolute time ``at_ns``, replacing any pending call."""
        self.clear()
        self._next = self._kernel.call_at(at_ns, self._rank, call)

    def clear(self) -> None:
        """Cancel the pending call, if any."""
        if self._next is not None:
            self._next.cancel()
            self._next = None
