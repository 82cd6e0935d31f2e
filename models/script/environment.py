"""The ``host`` object of a user script: a SimPy environment bound to a simulated host."""

from functools import cached_property
from math import inf
from typing import TYPE_CHECKING, Any, Final

import simpy
from simpy.core import SimTime
from simpy.events import NORMAL, EventPriority, Initialize

from sengu.models.script.code import CodeError
from sengu.models.script.fingerprint import fingerprint
from sengu.models.script.moment import Moment
from sengu.models.script.request import Outcome, Reply, Request
from sengu.sim.clock import from_seconds
from sengu.sim.engine import ScheduledCall, use_restorable_event_ids
from sengu.sim.streams import StreamRandom

if TYPE_CHECKING:
    from sengu.models.script.script import Script

TIMEOUT_S: Final = 1.0
"""The default timeout of a request. An arbitrary value."""

_MAX_EVENTS_PER_INSTANT: Final = 100_000
"""The number of events at one instant that is treated as an endless loop."""


class ScriptEnvironment(simpy.Environment):
    """One run of a script, which pauses and ends together with the script's process.

    ``name`` is the host's name. Time is stored in nanoseconds, so a loop of 0.1 s does not drift
    over years. The internal clock excludes the skipped repetitions of the script's loop (see
    ``rounds.py``), whose total duration is ``skipped_ns``.
    """

    def __init__(self, script: Script) -> None:
        super().__init__(initial_time=script.kernel.now)
        use_restorable_event_ids(self)
        self.name: Final = script.process.host.name
        self.skipped_ns = 0
        self._memory: dict[str, Any] = {}
        self._script: Final = script
        self._kernel: Final = script.kernel
        self._rounds: Final = script.rounds
        self._stream: Final = script.kernel.stream(script.process.path, "script")
        self._processes: list[simpy.Process] = []
        self._next: ScheduledCall | None = None
        self._next_ns = -1
        self._busy = False
        self._is_replaying = False
        self._builtin_attributes: Final = frozenset((*vars(self), "_builtin_attributes", "random"))

    # The script API ---------------------------------------------------------------------------

    def ask(
        self, whom: str, what: str, *, timeout: float = TIMEOUT_S, via: str = ""
    ) -> simpy.Event:
        """Send a request to a program (``redis@b``) or a host (``b``), and return an event.

        Yield the event to get the reply. ``via`` names another host from which to send the request,
        as with ``ssh``. The event raises TimeoutError if there is no reply, ConnectionRefusedError
        if the port is closed, and OSError if the reply is an error.
        """
        return Reply(self, self._script.build_request(self.name, whom, what, via), timeout)

    def log(self, text: object) -> None:
        """Write a line to the trace and the timeline."""
        self.record_side_effect()
        if self._script.environment is self:
            self._script.process.record("says", text=" ".join(str(text).splitlines()))

    @property
    def now(self) -> Any:
        """Simulated time in seconds since the start of the run."""
        return Moment(self, self._now_ns)

    @cached_property
    def random(self) -> StreamRandom:
        """A ``random.Random`` with its own stream for this script and host."""
        return StreamRandom(self._draw)

    # Internals --------------------------------------------------------------------------------

    def start_generator(self, main: Any, memory: dict[str, Any]) -> simpy.Process:
        """Start the script's generator; ``memory`` holds its module's globals."""
        self._memory = memory
        return self.process(main)

    @property
    def _now_ns(self) -> int:
        return int(self._now) if self._is_replaying else self._kernel.now - self.skipped_ns

    @property
    def syns_ns(self) -> tuple[int, ...]:
        """The SYN times of a connection attempt, in ns after the first."""
        return self._script.network.syns_ns

    def _draw(self) -> float:
        self.record_side_effect()
        return self._stream.uniform()

    def look(self, request: Request) -> Outcome:
        """Return the outcome of a request that is sent now."""
        if request.acts:
            self.record_side_effect()
            return self._rounds.outcome_of(request)
        if self._is_replaying:
            return self._rounds.outcomes[request.key][1]
        return self._rounds.observe(request)

    def record_side_effect(self) -> None:
        """Record a side effect, which prevents the current round from being skipped."""
        self._rounds.reset()

    def schedule(
        self, event: simpy.Event, priority: EventPriority = NORMAL, delay: SimTime = 0
    ) -> None:
        """Schedule an event in ``delay`` seconds. An infinite delay never elapses."""
        if isinstance(event, Initialize):
            self._processes.append(event.callbacks[0].__self__)  # type: ignore[attr-defined]
        if delay == inf:
            return
        self._now = self._now_ns
        super().schedule(event, priority, from_seconds(delay))
        if not self._busy:
            self._schedule_next()

    def run(self, until: SimTime | simpy.Event | None = None) -> Any:
        """Raise RuntimeError, because only the kernel may run the environment."""
        raise RuntimeError("a script must not call run(); sengu runs its environment")

    def _schedule_next(self) -> None:
        """Schedule a kernel call for the script's next event."""
        due_ns = -1
        if self._queue:
            due_ns = max(int(self._queue[0][0]) + self.skipped_ns, self._kernel.now)
        if due_ns != self._next_ns:
            self._cancel_next()
        if due_ns >= 0 and self._next is None:
            self._next_ns = due_ns
            self._next = self._kernel.call_at(due_ns, self._script.rank, self._on_due)

    def _cancel_next(self) -> None:
        if self._next is not None:
            self._next.cancel()
        self._next, self._next_ns = None, -1

    def _on_due(self) -> None:
        self._next, self._next_ns = None, -1
        # A frozen process catches up when it resumes.
        if self._script.process.running:
            self.catch_up()

    def catch_up(self) -> None:
        """Process all events that are due, then sleep or schedule the next one."""
        self._script.run_user_code(lambda: self._process_until(self._kernel.now))
        if not self._try_sleep():
            self._schedule_next()

    def _process_until(self, until_ns: int) -> None:
        """Process the events up to ``until_ns``. Raises CodeError on an endless loop."""
        self._busy = True
        count = 0
        while self._queue and self._queue[0][0] + self.skipped_ns <= until_ns:
            self.step()
            count += 1
            if count > _MAX_EVENTS_PER_INSTANT:
                raise CodeError(f"{self._current_location()}an endless loop: no time passes")
        self._busy = False
        if reserved := [name for name in self._user_attributes() if hasattr(type(self), name)]:
            raise RuntimeError(f"host.{reserved[0]} is reserved by sengu; use another name")

    def _user_attributes(self) -> dict[str, object]:
        """Return the attributes that the script has stored on its host object."""
        attributes = vars(self)
        if len(attributes) <= len(self._builtin_attributes):
            return {}
        return {
            name: value
            for name, value in attributes.items()
            if name not in self._builtin_attributes
        }

    def _current_location(self) -> str:
        """Return the ``file:line:`` prefix of the generator that runs next."""
        for call in self._queue[0][3].callbacks if self._queue else ():
            generator = getattr(getattr(call, "__self__", None), "_generator", None)
            while (inner := getattr(generator, "gi_yieldfrom", None)) is not None:
                generator = inner
            if frame := getattr(generator, "gi_frame", None):
                return f"{frame.f_code.co_filename}:{frame.f_lineno}: "
        return ""

    def _try_sleep(self) -> bool:
        """Put the script to sleep if its loop is periodic; return whether it is now asleep."""
        now_ns = self._now_ns
        planned = sorted(self._queue)

        def fingerprint_state() -> bytes | None:
            self._processes = [process for process in self._processes if process.is_alive]
            events = [event for *_, event in planned]
            snapshot = waits, events, self._processes, self._memory, self._user_attributes()
            code = self._script.spec.code
            assert code is not None
            return fingerprint(snapshot, now_ns, code, self._memory.get("__name__", ""))

        waits = tuple(int(at_ns) - now_ns for at_ns, *_ in planned)
        return bool(waits) and self._rounds.has_repeated(waits, fingerprint_state)

    def wake(self) -> None:
        """Wake up: skip the complete rounds, and replay the partial one."""
        kernel, rounds = self._kernel, self._rounds
        # Like a ticker, the script may still be due at the current instant.
        has_run = kernel.instant == kernel.now and self._script.rank <= kernel.rank_served
        until_ns = kernel.now if has_run else kernel.now - 1
        complete_rounds = max(0, until_ns - rounds.since_ns) // rounds.round_ns
        self.skipped_ns += complete_rounds * rounds.round_ns
        self._is_replaying = True
        self._process_until(until_ns)
        self._is_replaying = False
        rounds.reset()
        self._schedule_next()

    def end(self) -> None:
        """Stop the script, because its process has ended."""
        self._cancel_next()
        self._queue.clear()
        self._rounds.reset()
