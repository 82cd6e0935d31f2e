"""The kernel: a SimPy environment with totally ordered events and observable state.

A *ticker* is a periodic loop, and its *guard* returns whether a tick would change any state
(``ticker.py``). A model runs under any of three engines:

- ``naive``: every tick of every ticker is an event. This is the slow reference implementation.
- ``fast``: a ticker sleeps while its guard is false, and wakes at its next tick once the guard
  turns true. The trace is identical.
- ``audit``: like ``fast``, but every sleeping guard, watch and computed cell is re-evaluated after
  each event. A difference raises :class:`AuditError`, and a misuse of observable state raises
  :class:`~sengu.sim.state.StateError`.

Simultaneous events run in the order of their source's rank. The rank is a hash of the source's
path, so it depends neither on the engine nor on the rest of the world.
"""

from collections.abc import Callable
from functools import lru_cache
from hashlib import blake2b
from heapq import heappop, heappush
from math import inf
from operator import attrgetter
from typing import Any, Literal, Protocol

import simpy
from simpy.core import EmptySchedule, SimTime
from simpy.events import NORMAL, EventPriority

from sengu.sim.checkpoint import AppendOnly
from sengu.sim.state import Rechecked, _Cell, enforce_rules, recheck
from sengu.sim.streams import Streams

_by_rank = attrgetter("rank")

Engine = Literal["fast", "naive", "audit"]


class AuditError(AssertionError):
    """Raised if a ticker missed a tick at which it had to act.

    This indicates a bug in the kernel or in a guard.
    """


class Sleeper(Rechecked, Protocol):
    """A ticker or watch, which the kernel re-evaluates when state that it read has changed."""

    @property
    def rank(self) -> int:
        """The sort key among simultaneous events."""

    def respond(self) -> None:
        """React to the result of the last evaluation."""

    def audit(self) -> str | None:
        """Return an error message if a fresh evaluation disagrees with the cached one."""


def do_nothing(*_: object) -> Any:
    """No-op callback. Retired objects use it to release their references."""


@lru_cache(maxsize=2**18)
def compute_rank(path: str) -> int:
    """Return the rank of an event source, a hash of its path from 1 to 2**56.

    Rank 0 is reserved to mean that no event has run at the current instant.
    """
    return 1 + int.from_bytes(blake2b(path.encode(), digest_size=7).digest())


def validate_until(until: SimTime, now: SimTime) -> SimTime:
    """Return ``until`` as a number. Raises ValueError unless it is later than ``now``."""
    at = until if isinstance(until, int) else float(until)
    if at <= now:
        raise ValueError(f"until ({at}) must be greater than the current simulation time")
    return at


def _to_integer_ns(time: SimTime) -> int:
    """Convert a SimPy time to an integer. Raises ValueError for a fraction of a nanosecond."""
    if time % 1:
        raise ValueError(
            f"{time} ns: the kernel counts whole nanoseconds. For a clock in seconds, use "
            "sengu.sim.environment.Environment(kernel, path)"
        )
    return int(time)


class _EventIds:
    """A counter that a checkpoint can restore, unlike ``itertools.count``."""

    __slots__ = ("_last",)

    def __init__(self) -> None:
        self._last = -1

    def __next__(self) -> int:
        self._last += 1
        return self._last


def use_restorable_event_ids(environment: simpy.Environment) -> None:
    """Replace the event counter of a new SimPy environment, which a checkpoint would refuse."""
    environment._eid = _EventIds()  # type: ignore[assignment]


class ScheduledCall:
    """Handle of a scheduled call. ``call`` is None once it has run or been cancelled."""

    __slots__ = ("call",)

    call: Callable[[], object] | None

    def cancel(self) -> None:
        """Cancel the call. This has no effect if it has already run."""
        self.call = None


class Kernel(simpy.Environment):
    """The clock, event queue and random streams of one run. Time is in integer nanoseconds.

    SimPy processes, events and resources work directly in the kernel, with delays in nanoseconds.
    Code that counts in seconds needs an :class:`~sengu.sim.environment.Environment`.

    ``rank_served`` is the highest rank that has run at the current instant. A ticker that wakes now
    can still tick at this instant only if its own rank is higher. ``saved_events`` estimates
    the events that optional shortcuts have avoided.
    """

    # A plain attribute replaces SimPy's property, because nothing is read more often.
    now: int = 0
    """Simulated time in nanoseconds since the start of the run."""
    _claimed: AppendOnly[dict[int, str]]

    def __init__(self, *, engine: Engine = "fast", seed: int = 0, replication: int = 0) -> None:
        super().__init__(initial_time=0)
        self.engine = engine
        if engine == "audit":
            enforce_rules()
        self.skips_ticks = engine != "naive"
        self.streams = Streams(seed, replication)
        # Shortcut: ``kernel.stream(entity, purpose)``.
        self.stream = self.streams.stream
        self.events = 0
        self.saved_events = 0
        self.instant = -1
        self.rank_served = 0
        self.unsettled: dict[Sleeper, None] = {}
        self.stale_cells: list[_Cell[Any]] = []
        self.cells: list[_Cell[Any]] = []
        self.sleepers: dict[Sleeper, None] = {}
        self._claimed = {}
        # Models use plain calls, because SimPy processes are 1.2 to 1.4 times slower and need an
        # interrupt to be cancelled. SimPy events stay in SimPy's queue, which orders them; a call
        # in the kernel's queue then steps SimPy's.
        self._calls: list[tuple[int, int, int, ScheduledCall]] = []
        self._sequence = 0
        use_restorable_event_ids(self)

    def claim_rank(self, path: str) -> int:
        """Register an event source and return its rank. Raises ValueError on a hash collision."""
        rank = compute_rank(path)
        if self._claimed.setdefault(rank, path) != path:
            raise ValueError(f"{path} and {self._claimed[rank]} have the same rank; rename one")
        return rank

    def call_at(self, at_ns: int, rank: int, call: Callable[[], object]) -> ScheduledCall:
        """Schedule ``call`` at the absolute time ``at_ns``; ``rank`` orders simultaneous calls.

        Raises ValueError for a time in the past.
        """
        if at_ns < self.now:
            raise ValueError(f"{at_ns} ns is in the past; the current time is {self.now} ns")
        # An ``__init__`` would double the cost of this function.
        scheduled = ScheduledCall()
        scheduled.call = call
        self._sequence = sequence = self._sequence + 1
        heappush(self._calls, (at_ns, rank, sequence, scheduled))
        return scheduled

    def schedule(
        self, event: simpy.Event, priority: EventPriority = NORMAL, delay: SimTime = 0
    ) -> None:
        """Schedule a SimPy event in ``delay`` nanoseconds."""
        delay_ns = _to_integer_ns(delay)
        self.call_at(self.now + delay_ns, self.claim_rank("simpy"), super().step)
        self._now = self.now
        super().schedule(event, priority, delay_ns)

    def run(self, until: SimTime | simpy.Event | None = None) -> Any:
        """Run until a time in nanoseconds, until an event, or until no events remain.

        Returns the value of the event. Raises ValueError if the time is not in the future.
        """
        self.settle()
        if until is None or isinstance(until, simpy.Event):
            value = super().run(until)
            # The final event exits ``step`` by an exception, before it settles.
            self.settle()
            return value
        self.run_until(_to_integer_ns(validate_until(until, self.now)))
        return None

    def peek(self) -> float:
        """Return the time of the next call in ns, or infinity if there is none."""
        due_ns = self.next_due_ns()
        return inf if due_ns is None else due_ns

    def next_due_ns(self) -> int | None:
        """Return the time of the next call that is not cancelled, or None if there is none."""
        while self._calls and self._calls[0][-1].call is None:
            heappop(self._calls)
        return self._calls[0][0] if self._calls else None

    def step(self) -> None:
        """Run the next call, then propagate state changes. A cancelled call is discarded.

        Raises SimPy's EmptySchedule if the queue is empty.
        """
        try:
            at_ns, rank, _, scheduled = heappop(self._calls)
        except IndexError:
            raise EmptySchedule from None
        call = scheduled.call
        if call is None:
            return
        scheduled.call = None
        self.now = at_ns
        if self.instant != at_ns:
            self.instant, self.rank_served = at_ns, rank
        elif rank > self.rank_served:
            self.rank_served = rank
        self.events += 1
        call()
        self.settle()

    def settle(self) -> None:
        """Re-evaluate the readers of changed state until nothing changes any more.

        Each round first evaluates all readers, then runs their reactions in rank order. If the two
        were interleaved, the state that a reader saw would depend on caching.
        """
        stale = self.stale_cells
        while self.unsettled or stale:
            while stale:
                cell = stale.pop()
                if cell.status and cell.readers:
                    cell.refresh()
            pending, self.unsettled = self.unsettled, {}
            reacting = recheck(pending)
            # Evaluations are pure, so only the order of the reactions matters.
            if len(reacting) > 1:
                reacting.sort(key=_by_rank)
            for sleeper in reacting:
                sleeper.respond()
        if self.engine == "audit":
            self._audit()

    def run_until(self, at_ns: int) -> None:
        """Run all events before ``at_ns``, then advance the clock to it."""
        self.settle()
        calls, step = self._calls, self.step
        while calls and calls[0][0] < at_ns:
            step()
        self.now = max(at_ns, self.now)

    def _audit(self) -> None:
        for sleeper in self.sleepers:
            problem = sleeper.audit()
            if problem:
                raise AuditError(f"at {self.now} ns: {problem}")
        for cell in self.cells:
            if not cell.status and cell.compute(cell.entity) != cell.value:
                raise AuditError(f"at {self.now} ns: {cell} has the stale value {cell.value!r}")
