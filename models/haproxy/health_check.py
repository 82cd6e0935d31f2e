"""The health check that one HAProxy runs against one server.

Source: HAProxy 2.6, ``process_chk_conn`` and ``set_server_check_status`` of ``src/check.c``,
``srv_getinter`` and ``server_recalc_eweight`` of ``src/server.c``, ``tcpcheck_eval_connect`` of
``src/tcpcheck.c``. Measured times: ``tests/fidelity/data/patroni-real``.
"""

from typing import Final, Literal

from sengu.models.base.hosts.process import Process
from sengu.models.base.network.connection import Port, call_outcome
from sengu.models.haproxy.spec import HaproxySpec, ListenSpec
from sengu.models.haproxy.system import check_connect_timeout
from sengu.sim.grid import Regular
from sengu.sim.network import Network
from sengu.sim.state import Entity, computed, hidden, state
from sengu.sim.ticker import Ticker
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

CheckResult = Literal["passes", "refused", "wrong", "unfinished", "silent", "unreachable"]
"""The result of a check. The last three values end in a timeout: a reply that does not contain the
expected string yet, no reply, or no connection.
"""

_TIMEOUTS: Final = ("unfinished", "silent", "unreachable")

# src/tcpcheck.c, tcpcheck_eval_expect (TCPCHK_EVAL_WAIT): without a match, it waits for more data.
_WAITS_FOR_MORE: Final = ("tcp-check", "redis-check")

REASONS: Final[dict[CheckResult, str]] = {
    "passes": "check passed",
    "refused": "Layer4 connection problem",
    "wrong": "Layer7 invalid response",
    "unfinished": "Layer7 timeout",
    "silent": "Layer7 timeout",
    "unreachable": "Layer4 timeout",
}

# include/haproxy/backend-t.h, BE_WEIGHT_SCALE: the number of steps in which a weight grows.
_WEIGHT_STEPS: Final = 16


class HealthCheck(Entity):
    """HAProxy's health check of one server.

    Attributes:
        health: HAProxy's counter. The server is up at ``rise`` or above, and fully down at 0.
        weight: The fraction of its normal share of new connections (``slowstart``).
        down_count: How often the server has been marked down.
        in_progress: Whether a check is waiting: for the connection, for the reply (``connected``),
            or for the rest of the reply (``has_partial_reply``).
    """

    process: Final[Process]
    network: Final[Network]
    options: Final[HaproxySpec]
    spec: Final[ListenSpec]
    server: Final[str]
    port: Final[Port]
    ticker: Final[Ticker]
    health: int = state(0)
    weight: float = state(1.0)
    down_count: int = state(0)
    in_progress: bool = state(False)
    connected: bool = hidden(False)
    has_partial_reply: bool = hidden(False)
    started_ns: int = hidden(0)
    ends_ns: int = hidden(0)
    up_since_ns: int = hidden(0)
    last_result: CheckResult = hidden("passes")
    pending_timer: Final[Timer]

    def __init__(
        self,
        process: Process,
        network: Network,
        options: HaproxySpec,
        spec: ListenSpec,
        server: str,
        port: Port,
    ) -> None:
        """Start in the steady state. ``server`` is the name used in logs (``section/host``)."""
        kernel, path = process.kernel, f"{process.path}/{server}/check"
        super().__init__(kernel, path)
        self.process, self.network = process, network
        self.options, self.spec = options, spec
        self.server, self.port = server, port
        self.pending_timer = Timer(kernel, f"{path}/end")
        self.last_result = result = self.current_result
        self.health = self.full_health if result == "passes" else 0
        phase_ns = kernel.stream(path, "phase").between(0, spec.inter)
        grid = Regular(phase_ns, self._interval_ns() + self._duration_ns(result))
        self.ticker = Ticker(kernel, f"{path}/begin", grid, self._should_check, self._start_check)
        Watch(
            kernel,
            f"{path}/finding",
            lambda: self.current_result,
            self._on_result_change,
            initial=result,
        )

    # State -------------------------------------------------------------------------------------

    @property
    def is_up(self) -> bool:
        """Whether the server gets new connections."""
        return self.health >= self.spec.rise

    @property
    def full_health(self) -> int:
        """The value of the health counter once a server has passed all recent checks."""
        return self.spec.rise + self.spec.fall - 1

    @computed
    def current_result(self) -> CheckResult:
        """The result of a check that starts now."""
        port, host = self.port, self.process.host.name
        arrives = self.network.route(host, port.process.host.name).open
        outcome = call_outcome(
            self.network, host, port.process, arrives=arrives, listening=port.listening
        )
        if outcome in ("refused", "silent"):
            return "refused" if outcome == "refused" else "unreachable"
        if self.spec.check == "connect":
            return "passes"
        answer = port.answer(self.spec.question) if outcome == "answered" else None
        if answer is None:
            return "silent"
        if answer:
            return "passes"
        return "unfinished" if self.spec.check in _WAITS_FOR_MORE else "wrong"

    # Timing ------------------------------------------------------------------------------------

    def _interval_ns(self) -> int:
        """Return the time from the end of a check to the next one."""
        spec = self.spec
        if self.health == self.full_health:
            return spec.inter
        return (spec.fastinter if self.health else spec.downinter) or spec.inter

    def _duration_ns(self, result: CheckResult) -> int:
        """Return the duration of a check with this result. Replies take no time."""
        if result not in _TIMEOUTS:
            return 0
        inter_ns, options = self.spec.inter, self.options
        if result == "unreachable":
            has_limit = options.timeout_check is not None
            return check_connect_timeout(inter_ns, options.timeout_connect, timeout_check=has_limit)
        return inter_ns if options.timeout_check is None else options.timeout_check

    # Checks ----------------------------------------------------------------------------------

    def _should_check(self) -> bool:
        """Return whether a check would change anything. Most only confirm the known state."""
        if self.in_progress or not self.process.running:
            return False
        if self.current_result != "passes":
            return self.health > 0
        return self.health < self.full_health or self.weight < 1.0

    def _start_check(self) -> None:
        result = self.current_result
        if self._duration_ns(result):
            self._wait(self.kernel.now, result)
        else:
            self._finish(result)

    def _wait(self, started_ns: int, result: CheckResult) -> None:
        """Wait for the connection or the reply of a check that has started."""
        self.in_progress, self.connected = True, result != "unreachable"
        self.has_partial_reply = result == "unfinished"
        self.started_ns = started_ns
        self.ends_ns = started_ns + self._duration_ns(result)
        self.pending_timer.set(self.ends_ns, self._time_out)

    def _time_out(self) -> None:
        if self.process.running:
            self._finish("silent" if self.connected else "unreachable")

    def _on_result_change(self, result: CheckResult) -> None:
        """Apply a changed result to future checks and to the check in progress."""
        previous, self.last_result = self.last_result, result
        now, grid = self.kernel.now, self.ticker.grid
        if not self.in_progress:
            started_ns = grid.last_tick_at_or_before(now)
            # A dead HAProxy checks nothing.
            was_simulated = self.health or not self.process.alive
            if (
                was_simulated
                or started_ns is None
                or now >= started_ns + self._duration_ns(previous)
            ):
                self._schedule(grid.first_tick_after(now))
                return
            # The check in progress was skipped, because it could only have failed again.
            self._wait(started_ns, previous)
        self._update_pending(result)

    def _update_pending(self, result: CheckResult) -> None:
        """Finish a check that is answered now, or schedule its next SYN."""
        if not self.process.running:
            return
        if self.connected:
            self.has_partial_reply = self.has_partial_reply or result == "unfinished"
            if result == "refused" or not (self.has_partial_reply or result in _TIMEOUTS):
                self._finish(result)
            return
        source, target = self.process.host.name, self.port.process.host.name
        tries = (
            self.started_ns + after_ns for after_ns in self.network.route(source, target).syns_ns
        )
        next_ns = next((at_ns for at_ns in tries if at_ns > self.kernel.now), self.ends_ns)
        if result != "unreachable" and next_ns < self.ends_ns:
            self.pending_timer.set(next_ns, self._connect)
        else:
            self.pending_timer.set(self.ends_ns, self._time_out)

    def _connect(self) -> None:
        """Handle a retransmitted SYN that gets through."""
        result = self.current_result
        if result not in _TIMEOUTS:
            self._finish(result)
        elif self.options.timeout_check is None:
            self.connected, self.has_partial_reply = True, result == "unfinished"
            self.pending_timer.set(self.ends_ns, self._time_out)
        else:
            self._wait(self.kernel.now, result)

    def _finish(self, result: CheckResult) -> None:
        """Count the result of a check, and schedule the next one."""
        self._clear_pending()
        was_up = self.is_up
        if result == "passes":
            counted = self.health + 1
            self.health = self.full_health if counted >= self.spec.rise else counted
        else:
            self.health = self.health - 1 if self.health > self.spec.rise else 0
        if self.is_up != was_up:
            self._on_state_change(result)
        elif self.weight < 1.0:
            self._ramp_up_weight()
        self._schedule(self.kernel.now + self._interval_ns())

    def _on_state_change(self, result: CheckResult) -> None:
        """Record that the server has been marked up or down."""
        self.up_since_ns = self.kernel.now
        self.weight = 1.0 / _WEIGHT_STEPS if self.is_up and self.spec.slowstart else 1.0
        if not self.is_up:
            self.down_count += 1
        event = "UP" if self.is_up else "DOWN"
        self.process.record(event, server=self.server, reason=REASONS[result])

    def _ramp_up_weight(self) -> None:
        slowstart_ns = self.spec.slowstart or 1
        steps = 1 + _WEIGHT_STEPS * (self.kernel.now - self.up_since_ns) // slowstart_ns
        self.weight = min(1.0, steps / _WEIGHT_STEPS)

    def _schedule(self, next_ns: int) -> None:
        """Schedule the next check at ``next_ns``, and later ones at the current interval."""
        self.ticker.reschedule_ticks(
            Regular(next_ns, self._interval_ns() + self._duration_ns(self.current_result))
        )

    def _clear_pending(self) -> None:
        self.in_progress = False
        self.pending_timer.clear()

    # Process lifecycle -------------------------------------------------------------------------

    def on_start(self, after_ns: int) -> None:
        """Reset the server to its ``init-state``, and run the first check after ``after_ns``.

        Source: HAProxy 3.1, ``enum srv_init_state`` in ``include/haproxy/server-t.h``. In earlier
        versions a server always starts as up.
        """
        rise = self.spec.rise
        initial_health = {
            "fully-up": self.full_health,
            "up": rise,
            "down": rise - 1,
            "fully-down": 0,
        }
        self.health, self.weight = initial_health[self.spec.init_state], 1.0
        self._schedule(self.kernel.now + after_ns)

    def on_stop(self) -> None:
        """Abandon the check in progress."""
        self._clear_pending()

    def on_resume(self, paused_ns: int) -> None:
        """Read a reply that arrived during the pause, or time the check out."""
        now = self.kernel.now
        if self.in_progress:
            result = self.current_result
            if not (self.has_partial_reply or result in _TIMEOUTS):
                self._finish(result)
            elif now >= self.ends_ns:
                self._time_out()
        else:
            missed_ns = self.ticker.grid.last_tick_at_or_before(now)
            if missed_ns is not None and missed_ns > now - paused_ns:
                self._schedule(now + 1)
