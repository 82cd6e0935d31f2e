"""Meters of the time spent in each state, and of time integrals.

Meters do not sample. Each is a watch that accumulates when its value changes, so it is exact.
"""

from collections.abc import Callable

from sengu.sim.engine import Kernel
from sengu.sim.watch import Watch


class StateMeter[Label]:
    """A meter of how long ``read()`` returns each value, in ns.

    Listeners receive each completed interval. Call :meth:`close` at the end of a run to complete
    the last one.
    """

    __slots__ = ("_listeners", "_watch", "kernel", "since_ns", "totals_ns", "value")

    def __init__(
        self, kernel: Kernel, path: str, read: Callable[[], Label], initial: Label
    ) -> None:
        self.kernel = kernel
        self.value = initial
        self.since_ns = kernel.now
        self.totals_ns: dict[Label, int] = {}
        self._listeners: list[Callable[[Label, int, int], object]] = []
        self._watch = Watch(kernel, path, read, self._on_change, initial)

    def listen(self, listener: Callable[[Label, int, int], object]) -> None:
        """Call ``listener(value, start_ns, end_ns)`` for each completed interval."""
        self._listeners.append(listener)

    def record_intervals(self) -> list[tuple[Label, int, int]]:
        """Return a list to which each interval is appended as (value, start_ns, end_ns)."""
        intervals: list[tuple[Label, int, int]] = []
        self.listen(lambda value, start_ns, end_ns: intervals.append((value, start_ns, end_ns)))
        return intervals

    def close(self) -> None:
        """End the current interval and start a new one."""
        self._on_change(self.value)

    def retire(self) -> None:
        """Stop measuring; the totals have no meaning from now on."""
        self._watch.retire()

    def _on_change(self, value: Label) -> None:
        now = self.kernel.now
        if now > self.since_ns:
            elapsed_ns = now - self.since_ns
            self.totals_ns[self.value] = self.totals_ns.get(self.value, 0) + elapsed_ns
            for listener in self._listeners:
                listener(self.value, self.since_ns, now)
        self.value, self.since_ns = value, now


class Integral:
    """The time integral of ``read()``, in its unit times seconds."""

    __slots__ = ("_total", "meter")

    def __init__(self, kernel: Kernel, path: str, read: Callable[[], float]) -> None:
        self._total = 0.0
        self.meter = StateMeter(kernel, path, read, 0.0)
        self.meter.listen(self._add)

    def _add(self, value: float, start_ns: int, end_ns: int) -> None:
        self._total += value * (end_ns - start_ns) * 1e-9

    def total(self) -> float:
        """Return the integral from the start up to now."""
        self.meter.close()
        return self._total
