"""A SimPy environment in the kernel's time, with its clock in seconds.

Programs written for SimPy run in it unchanged, beside everything else in the kernel. Their events
have the times and the order that plain SimPy gives them, as SimPy's own queue keeps them. The
kernel says when the next one has its turn.
"""

from __future__ import annotations

from math import inf
from typing import Any

import simpy
from simpy.core import SimTime
from simpy.events import NORMAL, EventPriority

from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.engine import Kernel, validate_until


class Environment(simpy.Environment):
    """SimPy's environment for one program, which has its own place among simultaneous events."""

    def __init__(self, kernel: Kernel, path: str) -> None:
        super().__init__()
        self.kernel = kernel
        self._rank = kernel.claim_rank(path)

    @property
    def now(self) -> SimTime:
        """Simulated time, s since the start of the run."""
        # The kernel's clock also moves between the events of this environment.
        if from_seconds(self._now) != self.kernel.now:
            self._now = to_seconds(self.kernel.now)
        return self._now

    def schedule(
        self, event: simpy.Event, priority: EventPriority = NORMAL, delay: SimTime = 0
    ) -> None:
        """Have an event happen ``delay`` seconds from now; after an infinite delay, never."""
        at_s = self.now + delay
        if at_s < inf:
            # Beyond a few weeks a float is coarser than a nanosecond, and may fall behind.
            at_ns = max(from_seconds(at_s), self.kernel.now)
            self.kernel.call_at(at_ns, self._rank, super().step)
            super().schedule(event, priority, delay)

    def peek(self) -> SimTime:
        """Return when something happens next in the kernel, s; infinity if nothing will."""
        return min(super().peek(), self.kernel.peek() / NS_PER_S)

    def step(self) -> None:
        """Serve what is next in the kernel; raises SimPy's EmptySchedule if there is nothing."""
        self.kernel.step()

    def run(self, until: SimTime | simpy.Event | None = None) -> Any:
        """Run the kernel up to a time (s), until an event has happened, or to the end.

        Returns the value of the event. Raises ValueError for a time that is not to come.
        """
        if until is None or isinstance(until, simpy.Event):
            return self.kernel.run(until)
        at_s = validate_until(until, self.now)
        self.kernel.run_until(from_seconds(at_s))
        # Ten times 0.1 s is before 1 s, by less than a nanosecond.
        while super().peek() < at_s:
            self.kernel.step()
        self._now = at_s
        return None
