"""The kernel: a SimPy environment with a total order, observable state and three engines.

The same model runs under three engines:

* ``naive``: every tick of every ticker is an event. Slow and simple: what the others must agree
with.
* ``fast``: a ticker whose guard is false sleeps, and wakes at its next tick once the guard turns
  true. The trace is the same, event for event.
* ``audit``: as ``fast``, but after every event each sleeping guard, watch and computed cell is
  evaluated afresh. A difference raises :class:`AuditError`; a model that breaks a rule of
  observable state raises :class:`~sengu.sim.state.StateError`.

Simultaneous events are served in the order of the rank of their source, which is a hash of the
source's path: it depends neither on the engine nor on what else the world contains.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from hashlib import blake2b
from heapq import heappop, heappush
from itertools import count
from math import inf
from operator import attrgetter
from typing import Any, Literal, Protocol

import simpy
from simpy.core import EmptySchedule, SimTime
from simpy.events import NORMAL, EventPriority

from sengu.sim.control_variates import Controls
from sengu.sim.state import Rechecked, _Cell, enforce_rules, recheck
from sengu.sim.streams import Streams

_by_rank = attrgetter("rank")

Engine = Literal["fast", "naive", "audit"]


class AuditError(AssertionError):
    """A ticker slept although its next tick would matter: the kernel or a guard is wrong."""


class Sleeper(Rechecked, Protocol):
    """A sleeping guard, which the kernel evaluates again after an event changes what it read."""

    @property
    def rank(self) -> int:
        """Its place among simultaneous events."""

    def respond(self) -> None:
        """Do what is to be done about the outcome."""

    def audit(self) -> str | None:
        """Return a complaint if a fresh evaluation disagrees with the present standing."""


def do_nothing(*_: object) -> Any:
    """Replace, by doing nothing, what a retired thing called: that need not stay in memory."""


@lru_cache(maxsize=2**18)
def rank_of(path: str) -> int:
    """Return the place of a source among simultaneous events: 1 .. 2**56, by its path alone.

    0 is below them all: nothing has been served at this instant yet.
    """
    return 1 + int.from_bytes(blake2b(path.encode(), digest_size=7).digest())


def validate_until(until: SimTime, now: SimTime) -> SimTime:
    """Return the end of a run as a number; raises ValueError if it is not later than ``now``."""
    at = until if isinstance(until, int) else float(until)
    if at <= now:
        raise ValueError(f"until ({at}) must be greater than the current simulation time")
    return at


def _whole_ns(time: SimTime) -> int:
    """Return a time that SimPy's code gave; raises ValueError for a fraction of a nanosecond."""
    if time % 1:
        raise ValueError(
            f"{time} ns: the kernel counts whole nanoseconds. For a clock in seconds take "
            "sengu.sim.environment.Environment(kernel, path)"
        )
    return int(time)


class ScheduledCall:
    """One scheduled call; ``cancel`` drops it, and is harmless after it has happened.

    ``call`` is None then.
    """

    __slots__ = ("call",)

    call: Callable[[], object] | None

    def cancel(self) -> None:
        """Make the call a no-op."""
        self.call = None


class Kernel(simpy.Environment):
    """Time (integer nanoseconds), events, randomness and settling of one run.

    SimPy's processes, events and resources work in it, with delays in whole nanoseconds. Code that
    counts seconds gets an :class:`~sengu.sim.environment.Environment` of its own.

    ``rank_served`` is the highest rank served so far at this instant: a ticker that is woken now
    still has its turn at this instant only if its own rank is higher.
    """

    # Nothing is read more often; SimPy has a property for it.
    now: int = 0
    """Simulated time, ns since the start of the run."""

    def __init__(self, *, engine: Engine = "fast", seed: int = 0, replication: int = 0) -> None:
        super().__init__(initial_time=0)
        self.engine = engine
        if engine == "audit":
            enforce_rules()
        self.skips_ticks = engine != "naive"
        self.streams = Streams(seed, replication)
        # The random stream that belongs to a path (entity, purpose), as Streams.stream has it.
        self.stream = self.streams.stream
        self.controls = Controls()
        self.events = 0
        self.instant = -1
        self.rank_served = 0
        self.unsettled: dict[Sleeper, None] = {}
        self.stale_cells: list[_Cell[Any]] = []
        self.cells: list[_Cell[Any]] = []
        self.sleepers: dict[Sleeper, None] = {}
        self.redraws: list[Callable[[], object]] = []
        self._claimed: dict[int, str] = {}
        # Models use calls: SimPy's processes take 1.2 to 1.4 times as long, and cannot be cancelled
        # without an interrupt. An event of SimPy's waits in SimPy's own queue, which knows its
        # place among its like, and a call here serves it.
        self._calls: list[tuple[int, int, int, ScheduledCall]] = []
        self._numbers = count()

    def claim_rank(self, path: str) -> int:
        """Return the rank of ``path`` for a source of events; every source claims its own once."""
        rank = rank_of(path)
        if self._claimed.setdefault(rank, path) != path:
            raise ValueError(f"{path} and {self._claimed[rank]} have the same rank; rename one")
        return rank

    def branch(self, number: int) -> None:
        """Go on with other random numbers: the same past with another future.

        Faults that are to come (``redraws``) are drawn anew, given that they have not come so far.
        What has begun (how long a present fault lasts) and what is drawn by index (the jitter of
        ticks) stays as it is. Each future is as likely as any, but two are not independent.
        """
        self.streams.branch(number)
        for redraw in self.redraws:
            redraw()

    def call_at(self, at_ns: int, rank: int, call: Callable[[], object]) -> ScheduledCall:
        """Schedule ``call`` at an absolute time, ns, as the source ``rank``.

        Raises ValueError for a time in the past.
        """
        if at_ns < self.now:
            raise ValueError(f"{at_ns} ns is in the past: it is {self.now} ns")
        # Without an ``__init__``, which would take as long as the rest of this function.
        occurrence = ScheduledCall()
        occurrence.call = call
        heappush(self._calls, (at_ns, rank, next(self._numbers), occurrence))
        return occurrence

    def schedule(
        self, event: simpy.Event, priority: EventPriority = NORMAL, delay: SimTime = 0
    ) -> None:
        """Have an event of SimPy's happen ``delay`` ns from now; events and processes call this."""
        delay_ns = _whole_ns(delay)
        self.call_at(self.now + delay_ns, self.claim_rank("simpy"), super().step)
        self._now = self.now
        super().schedule(event, priority, delay_ns)

    def run(self, until: SimTime | simpy.Event | None = None) -> Any:
        """Run as SimPy does: up to a time (ns), until an event has happened, or to the end.

        Returns the value of the event. Raises ValueError for a time that is not to come.
        """
        self.settle()
        if until is None or isinstance(until, simpy.Event):
            value = super().run(until)
            # The event that ended the run left ``step`` before it could settle.
            self.settle()
            return value
        self.run_until(_whole_ns(validate_until(until, self.now)))
        return None

    def peek(self) -> float:
        """Return when the next call is due, ns; infinity if there is none."""
        due_ns = self.next_due_ns()
        return inf if due_ns is None else due_ns

    def next_due_ns(self) -> int | None:
        """Return when the next call is due that has not been cancelled; None if there is none."""
        while self._calls and self._calls[0][-1].call is None:
            heappop(self._calls)
        return self._calls[0][0] if self._calls else None

    def step(self) -> None:
        """Serve the next call and settle; one that was cancelled is only dropped.

        Raises SimPy's EmptySchedule if there is none.
        """
        try:
            at_ns, rank, _, occurrence = heappop(self._calls)
        except IndexError:
            raise EmptySchedule from None
        call = occurrence.call
        if call is None:
            return
        occurrence.call = None
        self.now = at_ns
        if self.instant != at_ns:
            self.instant, self.rank_served = at_ns, rank
        elif rank > self.rank_served:
            self.rank_served = rank
        self.events += 1
        call()
        self.settle()

    def settle(self) -> None:
        """Check everything again that read what has changed, until nothing changes any more.

        In rounds: first all readings, then all reactions, by rank. A reaction in between would be
        seen by some readers of its round and not by others, depending on who is cached.
        """
        unfresh = self.stale_cells
        while self.unsettled or unfresh:
            while unfresh:
                cell = unfresh.pop()
                if cell.standing and cell.readers:
                    cell.refresh()
            pending, self.unsettled = self.unsettled, {}
            reacting = recheck(pending)
            # Readings are pure, so their order does not matter; that of reactions does.
            if len(reacting) > 1:
                reacting.sort(key=_by_rank)
            for sleeper in reacting:
                sleeper.respond()
        if self.engine == "audit":
            self._audit()

    def run_until(self, at_ns: int) -> None:
        """Run up to, and not including, the instant ``at_ns``."""
        self.settle()
        calls, step = self._calls, self.step
        while calls and calls[0][0] < at_ns:
            step()
        self.now = max(at_ns, self.now)

    def _audit(self) -> None:
        for sleeper in self.sleepers:
            complaint = sleeper.audit()
            if complaint:
                raise AuditError(f"at {self.now} ns: {complaint}")
        for cell in self.cells:
            if not cell.standing and cell.compute(cell.entity) != cell.value:
                raise AuditError(f"at {self.now} ns: {cell} holds {cell.value!r}")
