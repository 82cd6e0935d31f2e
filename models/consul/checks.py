"""Script and HTTP checks: their schedule, timeouts and results.

Source: ``CheckMonitor`` and ``CheckHTTP`` in ``command/agent/check.go``; since 0.7,
``agent/checks/check.go``. The first run starts U(0, interval) after registration. Each further run
starts one interval after the previous one ends, so the period is interval + run time. A run that
hangs fails at the timeout. A script's timeout bypasses the thresholds; an HTTP check's does not.

Simplifications: a run does its DNS lookup and role check as soon as it starts. The agent's local
status changes at the same time as the status in the catalogue, which is one commit too late. On a
slow host the result is late, but the period is unchanged.
"""

from collections.abc import Callable
from typing import Final, Literal, Protocol

from sengu.models.base.hosts.process import Process
from sengu.models.consul.catalogue import CheckRecord
from sengu.models.consul.reaper import Reaper
from sengu.models.consul.spec import CheckSpec, Era, HttpCheckSpec, Status
from sengu.models.consul.thresholds import Thresholds
from sengu.sim.clock import NS_PER_S
from sengu.sim.engine import Kernel
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

Outcome = Literal["passing", "warning", "critical", "hung"]

FALSE_REMOVAL_NS: Final = 120 * NS_PER_S
"""Heuristic: a removal after a timeout was false if the instance answers within this time."""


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

    Attributes:
        status: The agent's local status; None if the agent has deregistered the service.
        record: The status in the catalogue.
        listed: The statuses with which the instance is in DNS.
        hanging: Set when a run gets no answer, and cleared when a run is answered.
        false_removals: How often a timeout has removed an instance that soon answered again.
    """

    process: Final[Process]
    spec: Final[CheckSpec | HttpCheckSpec]
    body: Final[CheckBody]
    record: Final[CheckRecord]
    on_change: Final[Callable[[], object]]
    timeout_ns: Final[int]
    commit_ns: Final[int]
    listed: Final[tuple[Status, ...]]
    ticker: Final[Ticker]
    thresholds: Final[Thresholds | None]
    reaper: Final[Reaper | None]
    status: Status | None = state("critical")
    hanging: bool = state(False)
    hanging_since_ns: int = hidden(0)
    end_timer: Final[Timer]
    unread_result: Outcome | None = hidden(None)
    removed_at_ns: int | None = hidden(None)
    false_removals: int = hidden(0)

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
        only_passing: bool,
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
        self.listed = ("passing",) if only_passing else ("passing", "warning")
        self.status = spec.status

        is_damped = max(spec.success_before_passing, spec.failures_before_critical) > 1
        self.thresholds = Thresholds(kernel, f"{self.path}/counts", spec) if is_damped else None

        reaper = None
        reap_after_ns = spec.deregister_critical_service_after
        if reap_after_ns:
            reaper = Reaper(process, f"{self.path}/reaper", reap_after_ns, self._deregister)
        self.reaper = reaper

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
        if not self.process.running or self.status is None:
            return False

        outcome = self._outcome()
        if outcome != "hung":
            return self.hanging or self._would_change(outcome)
        if not self.hanging:
            return True

        # A further timeout matters only if it counts towards a threshold.
        return self._counts_timeouts and self._would_change("critical")

    @property
    def _counts_timeouts(self) -> bool:
        return self.thresholds is not None and isinstance(self.spec, HttpCheckSpec)

    def _would_change(self, result: Status) -> bool:
        """Return whether a result would change the status or a counter, or start the reaper."""
        if result != self.status:
            return True
        if self.reaper is not None and result == "critical" and not self.reaper.is_timing:
            return True
        return self.thresholds is not None and self.thresholds.would_change(result)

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
            self.hanging = True
            self.hanging_since_ns = now
            self.ticker.reschedule_ticks(Regular(now, self._hanging_period_ns))
            self._end_at(now + self.timeout_ns + self.commit_ns, "hung")
        elif self._would_change(outcome):
            self._end_at(now + self._run_ns + self.commit_ns, outcome)

    def _is_answered(self) -> bool:
        return self.hanging and not self.body.is_hanging() and self._run_ns <= self.timeout_ns

    def _on_answered(self, answered: bool) -> None:
        """Finish the hung run once it is answered, and return to the normal period."""
        if not answered:
            return

        now = self.kernel.now
        cycle_ns = self._hanging_period_ns
        waited_ns = (now - self.hanging_since_ns) % cycle_ns
        self.hanging = False

        result = self.body.resumed_result()
        if self.removed_at_ns is not None and result == "passing":
            absent_ns = now - self.removed_at_ns
            if absent_ns <= FALSE_REMOVAL_NS:
                self.false_removals += 1
        self.removed_at_ns = None

        # A run that has timed out gets no answer; the next one starts on schedule.
        has_timed_out = waited_ns >= self.timeout_ns
        if has_timed_out:
            run_began_ns = now - waited_ns
            next_ns = run_began_ns + cycle_ns
        else:
            next_ns = now + self._run_ns + self.spec.interval_ns
            self.end_timer.clear()
            if self._would_change(result):
                self._end_at(now + self._run_ns + self.commit_ns, result)
        self.ticker.reschedule_ticks(Regular(next_ns, self._period_ns))

    def _end_at(self, at_ns: int, outcome: Outcome) -> None:
        self.end_timer.set(at_ns, lambda: self._end(outcome))

    def _end(self, outcome: Outcome) -> None:
        if not self.process.running:
            # A paused agent reads the result when it resumes.
            self.unread_result = outcome
            return

        result: Status = "critical" if outcome == "hung" else outcome
        bypasses_thresholds = outcome == "hung" and not self._counts_timeouts
        if self.thresholds is not None and not bypasses_thresholds:
            status = self.thresholds.count(result)
            if status is None:
                return
            result = status

        is_removed = self.status in self.listed and result not in self.listed
        if outcome == "hung" and self.hanging and is_removed:
            self.removed_at_ns = self.kernel.now

        if self.reaper is not None:
            self.reaper.on_status(result)
        self._publish(result)

    def _publish(self, status: Status | None) -> None:
        if status != self.status:
            self.status = status
            self.process.record("check", check=self.spec.check_id, status=status or "deregistered")
            self.on_change()

    def _deregister(self) -> None:
        self.stop()
        self._publish(None)

    # Agent lifecycle -------------------------------------------------------------------------

    def settle(self) -> None:
        """Take the state that the check has after a long time, in the catalogue too."""
        result = self.body.resumed_result()
        if self.thresholds is not None:
            self.thresholds.count(result)

        is_reaped = self.reaper is not None and result == "critical"
        self.status = None if is_reaped else result
        self.record.status = self.status

    def register(self) -> None:
        """Start with the initial status, because the agent has started."""
        self.status = self.spec.status
        self.reload()
        if self.reaper is not None:
            self.reaper.on_start()

    def reload(self) -> None:
        """Restart at a new phase. The status stays, unless the service was deregistered."""
        self.stop()
        self.ticker.reschedule_ticks(self._first_grid())
        self._publish(self.status or self.spec.status)

    def stop(self) -> None:
        """Drop the run in progress, the counters and the reaper's timeout."""
        self.end_timer.clear()
        self.hanging = False
        self.unread_result = None
        self.removed_at_ns = None

        if self.thresholds is not None:
            self.thresholds.reset()
        if self.reaper is not None:
            self.reaper.on_status(None)

    def on_resume(self, paused_ns: int) -> None:
        """Continue after a pause of the agent. An overdue run starts at once."""
        if self.unread_result is not None:
            outcome = self.unread_result
            self.unread_result = None
            self._end(outcome)

        now = self.kernel.now
        last_tick_ns = self.ticker.grid.last_tick_at_or_before(now)
        missed_a_run = last_tick_ns is not None and last_tick_ns > now - paused_ns
        if not self.hanging and missed_a_run:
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
