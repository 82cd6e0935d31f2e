"""Deregistration of a service that stays critical: ``deregister_critical_service_after``.

Source: ``reapServices`` in ``agent/agent.go``, and ``UpdateCheck`` in ``agent/local/state.go``. The
time counts from the first critical result; the initial status does not start it. The agent then
removes the service and its check. Only a reload or restart of the agent registers them again.
"""

from collections.abc import Callable
from typing import Final

from sengu.models.base.hosts.process import Process
from sengu.models.consul.spec import Status
from sengu.sim.alarm import Alarm
from sengu.sim.clock import NS_PER_S
from sengu.sim.grid import Regular
from sengu.sim.state import Entity, state
from sengu.sim.ticker import Ticker

# ``check_reap_interval`` and ``check_deregister_interval_min`` in ``agent/config/default.go``.
_REAP_INTERVAL_NS: Final = 30 * NS_PER_S
_MIN_TIMEOUT_NS: Final = 60 * NS_PER_S


class Reaper(Entity):
    """The loop that deregisters one service. ``is_timing`` is true while its check is critical."""

    timeout_ns: Final[int]
    overdue: Final[Alarm]
    ticker: Final[Ticker]
    is_timing: bool = state(False)

    def __init__(
        self, process: Process, path: str, timeout_ns: int, deregister: Callable[[], object]
    ) -> None:
        kernel = process.kernel
        super().__init__(kernel, path)
        self.timeout_ns = max(timeout_ns, _MIN_TIMEOUT_NS)

        self.overdue = Alarm(kernel, f"{path}/overdue")
        phase_ns = kernel.stream(path).between(0, _REAP_INTERVAL_NS)
        grid = Regular(phase_ns, _REAP_INTERVAL_NS)
        self.ticker = Ticker(
            kernel, path, grid, lambda: self.overdue.due and process.running, deregister
        )

    def on_status(self, status: Status | None) -> None:
        """Start the timeout at the first critical result, and cancel it for any other status."""
        if status != "critical":
            self.overdue.disarm()
        elif not self.is_timing:
            self.overdue.arm(self.kernel.now + self.timeout_ns)
        self.is_timing = status == "critical"

    def on_start(self) -> None:
        """Restart the loop with the agent. A run begins at a random phase instead."""
        now = self.kernel.now
        if now > 0:
            self.ticker.reschedule_ticks(Regular(now + _REAP_INTERVAL_NS, _REAP_INTERVAL_NS))
