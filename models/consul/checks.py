"""Script and HTTP checks: their schedule, timeouts and results.

Source: ``CheckMonitor`` and ``CheckHTTP`` in ``command/agent/check.go``; since 0.7,
``agent/checks/check.go``. The first run starts U(0, interval) after registration. Each further run
starts one interval after the previous one ends, so the period is interval + run time. A run that
hangs becomes critical at the timeout.

Simplifications: a run does its DNS lookup and role check as soon as it starts. The agent's local
status changes at the same time as the status in the catalogue, which is one commit too late. On a
slow host the result is late, but the period is unchanged.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal, Protocol

from sengu.models.base.hosts.process import Process
from sengu.models.consul.catalogue import CheckRecord
from sengu.models.consul.spec import CheckSpec, Era, HttpCheckSpec, Status
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Outcome = Literal["passing", "warning", "critical", "hung"]


class CheckBody(Protocol):
    """The part of a health check that differs between scripts and HTTP.

    Its methods only read observable state, so guards may call them.
    """

    def outcome(self) -> Outcome:
        """Return the outcome of a run that starts now."""

    def is_hanging(self) -> bool:
        """Return whether the target accepts connections but never answers."""

    def resumed_result(self) -> Status:
        """Return the result of a hung run whose reply arrives now."""


class Check(Entity):
    """A check of one agent.

    ``status`` is the agent's local status, and ``record`` holds the status in the catalogue.
    ``hanging`` is set when a run gets no answer, and cleared when a run is answered.
    """

    process: Final[Process]
    spec: Final[CheckSpec | HttpCheckSpec]
    body: Final[CheckBody]
    record: Final[CheckRecord]
    on_change: Final[Callable[[], object]]
    timeout_ns: Final[int]
    commit_ns: Final[int]
    ticker: Final[Ticker]
    status: Status = state("critical")
    hanging: bool = state(False)
    hanging_since_ns: int = hidden(0)
    end_timer: Final[Timer]
    unread_result: Status | None = hidden(None)

    def __init__(
        self,
        process: Process,
        spec: CheckSpec | HttpCheckSpec,
        body: CheckBody,
        record: CheckRecord,
        on_change: Callable[[], object],
        *,
        era: Era,
        commit_ns: int,
    ) -> None:
        kernel: Kernel = process.kernel
        super().__init__(kernel, f"consul/{process.host.name}/check/{spec.check_id}")
        self.process = process
        self.spec = spec
        self.body = body
        self.record = record
        self.on_change = on_change
        self.timeout_ns = spec.timeout_ns(era)
        self.commit_ns = commit_ns
        self.status = spec.status
        self.end_timer = Timer(kernel, f"{self.path}/end")
        self.ticker = Ticker(
            kernel, f"{self.path}/run", self._first_grid(), self._should_run, self._run
        )
        Watch(kernel, f"{self.path}/answered", self._is_answered, self._on_answered, initial=False)

    # Schedule --------------------------------------------------------------------------------

    @property
    def _period_ns(self) -> int:
        return self.spec.interval_ns + self.spec.run_time_ns

    @property
    def _hanging_period_ns(self) -> int:
        return self.timeout_ns + self.spec.interval_ns

    def _first_grid(self) -> Regular:
        wait_ns = self.kernel.stream(self.path, "phase").between(0, self.spec.interval_ns)
        return Regular(self.kernel.now + wait_ns, self._period_ns)

    # Runs ------------------------------------------------------------------------------------

    def _should_run(self) -> bool:
        if not self.process.running:
            return False
        outcome = self._outcome()
        return outcome != "hung" if self.hanging else outcome != self.status

    @property
    def _run_ns(self) -> int:
        return round(self.spec.run_time_ns * self.process.host.slow_factor)

    def _outcome(self) -> Outcome:
        """Return the outcome of a run that starts now; ``hung`` if it would exceed the timeout."""
        return "hung" if self._run_ns > self.timeout_ns else self.body.outcome()

    def _run(self) -> None:
        if self.end_timer.is_pending:
            return
        now = self.kernel.now
        outcome = self._outcome()
        if self.hanging:
            self.hanging = False
            self.ticker.reschedule_ticks(Regular(now, self._period_ns))
        if outcome == "hung":
            self.hanging, self.hanging_since_ns = True, now
            self.ticker.reschedule_ticks(Regular(now, self._hanging_period_ns))
            self._end_at(now + self.timeout_ns + self.commit_ns, "critical")
        elif outcome != self.status:
            self._end_at(now + self._run_ns + self.commit_ns, outcome)

    def _is_answered(self) -> bool:
        return self.hanging and not self.body.is_hanging() and self._run_ns <= self.timeout_ns

    def _on_answered(self, answered: bool) -> None:
        """Finish the hung run once it is answered, and return to the normal period."""
        if not answered:
            return
        now, cycle_ns = self.kernel.now, self._hanging_period_ns
        waited_ns = (now - self.hanging_since_ns) % cycle_ns
        self.hanging = False
        if waited_ns >= self.timeout_ns:
            next_ns = now - waited_ns + cycle_ns
        else:
            next_ns = now + self._run_ns + self.spec.interval_ns
            self.end_timer.clear()
            result = self.body.resumed_result()
            if result != self.status:
                self._end_at(now + self._run_ns + self.commit_ns, result)
        self.ticker.reschedule_ticks(Regular(next_ns, self._period_ns))

    def _end_at(self, at_ns: int, status: Status) -> None:
        self.end_timer.set(at_ns, lambda: self._end(status))

    def _end(self, status: Status) -> None:
        if self.process.running:
            self._publish(status)
        else:
            # A paused agent reads the result when it resumes.
            self.unread_result = status

    def _publish(self, status: Status) -> None:
        if status != self.status:
            self.status = status
            self.process.record("check", check=self.spec.check_id, status=status)
            self.on_change()

    # Agent lifecycle -------------------------------------------------------------------------

    def register(self) -> None:
        """Reset to the initial status, and draw a new phase."""
        self.status = self.spec.status
        self.reset_phase()

    def reset_phase(self) -> None:
        """Draw a new phase, as on a start or reload. A run in progress is dropped."""
        self.end_timer.clear()
        self.hanging, self.unread_result = False, None
        self.ticker.reschedule_ticks(self._first_grid())

    def stop(self) -> None:
        """Drop the run in progress, because the agent has stopped."""
        self.end_timer.clear()
        self.hanging, self.unread_result = False, None

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a pause of the agent. An overdue run starts at once."""
        if self.unread_result is not None:
            status, self.unread_result = self.unread_result, None
            self._publish(status)
        now = self.kernel.now
        due = self.ticker.grid.last_tick_at_or_before(now)
        if not self.hanging and due is not None and due > now - paused_ns:
            # Add a nanosecond, because the tick of this instant may have passed.
            self.ticker.reschedule_ticks(Regular(now + 1, self._period_ns))


HttpProbe = Callable[[], Literal["passing", "warning", "critical", "hung"]]
"""A function that returns the result of a GET: passing (2xx), warning (429), critical (another code
or a refused connection) or hung. It only reads observable state.
"""


class HttpCheck:
    """The HTTP check of an application: 2xx is passing, 429 is warning, all else is critical.

    Each run opens a new connection, because ``CheckHTTP`` disables keep-alive.
    """

    def __init__(self, probe: HttpProbe) -> None:
        self.probe = probe

    def outcome(self) -> Outcome:
        """Return the outcome of a run that starts now."""
        return self.probe()

    def is_hanging(self) -> bool:
        """Return whether the application accepts connections but does not answer."""
        return self.probe() == "hung"

    def resumed_result(self) -> Status:
        """Return the result of a hung run that ends now."""
        outcome = self.probe()
        return "critical" if outcome == "hung" else outcome
