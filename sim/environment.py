"""A SimPy environment that shares the kernel's clock but counts in seconds.

SimPy programs run in it unchanged, alongside the other models. Their events stay in SimPy's own
queue, so they keep SimPy's timing and order; the kernel only decides when the next one runs.
"""

from math import inf
from typing import Any

import simpy
from simpy.core import SimTime
from simpy.events import NORMAL, EventPriority

from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.engine import Kernel, use_restorable_event_ids, validate_until


class Environment(simpy.Environment):
    """A SimPy environment for one program.

    ``path`` determines the order of its events relative to other simultaneous events.
    """

    def __init__(self, kernel: Kernel, path: str) -> None:
        super().__init__()
        use_restorable_event_ids(self)
        self.kernel = kernel
        self._rank = kernel.claim_rank(path)

    @property
    def now(self) -> SimTime:
        """Simulated time in seconds since the start of the run."""
        # The kernel's clock also advances between the events of this environment.
        if from_seconds(self._now) != self.kernel.now:
            self._now = to_seconds(self.kernel.now)
        return self._now

    def schedule(
        self, event: simpy.Event, priority: EventPriority = NORMAL, delay: SimTime = 0
    ) -> None:
        """Schedule an event in ``delay`` seconds. An infinite delay never elapses."""
        at_s = self.now + delay
        if at_s < inf:
            # After a few weeks a float is coarser than a nanosecond and may round into the past.
            at_ns = max(from_seconds(at_s), self.kernel.now)
            self.kernel.call_at(at_ns, self._rank, super().step)
            super().schedule(event, priority, delay)

    def peek(self) -> SimTime:
        """Return the time of the kernel's next event in seconds, or infinity if there is none."""
        return min(super().peek(), self.kernel.peek() / NS_PER_S)

    def step(self) -> None:
        """Process the kernel's next event. Raises SimPy's EmptySchedule if there is none."""
        self.kernel.step()

    def run(self, until: SimTime | simpy.Event | None = None) -> Any:
        """Run the kernel until a time in seconds, until an event, or until no events remain.

        Returns the value of the event. Raises ValueError if the time is not in the future.
        """
        if until is None or isinstance(until, simpy.Event):
            return self.kernel.run(until)
        at_s = validate_until(until, self.now)
        self.kernel.run_until(from_seconds(at_s))
        # Ten steps of 0.1 s end before 1 s, by less than a nanosecond.
        while super().peek() < at_s:
            self.kernel.step()
        self._now = at_s
        return None
