"""Flap damping of a check: the thresholds for passing, warning and critical.

Source: ``StatusHandler`` in ``agent/checks/check.go`` (1.7.3 and 1.19.2). A result of warning
counts as a success. Both counters start at their thresholds, so the first result after a start or
reload applies at once.
"""

from typing import Final

from sengu.models.consul.spec import AnyCheckSpec, Status
from sengu.sim.engine import Kernel
from sengu.sim.state import Entity, state


class Thresholds(Entity):
    """The counters of consecutive results.

    ``successes_left`` and ``failures_left`` are how many more such results will be ignored.
    """

    spec: Final[AnyCheckSpec]
    successes_left: int = state(0)
    failures_left: int = state(0)

    def __init__(self, kernel: Kernel, path: str, spec: AnyCheckSpec) -> None:
        super().__init__(kernel, path)
        self.spec = spec

    def _counters_after(self, result: Status) -> tuple[int, int]:
        """Return both counters after ``result``, which restarts the opposite counter."""
        successes = self.successes_left
        failures = self.failures_left
        if result == "critical":
            successes = self.spec.success_before_passing
        else:
            failures = self.spec.failures_before_critical
        return max(successes - 1, 0), max(failures - 1, 0)

    def would_change(self, result: Status) -> bool:
        """Return whether ``result`` would change a counter."""
        return self._counters_after(result) != (self.successes_left, self.failures_left)

    def count(self, result: Status) -> Status | None:
        """Count a result, and return the check's new status, or None if it stays."""
        left = self.failures_left if result == "critical" else self.successes_left
        self.successes_left, self.failures_left = self._counters_after(result)
        if left == 0:
            return result

        warns_after = self.spec.failures_before_warning
        if result != "critical" or warns_after is None:
            return None
        failures = self.spec.failures_before_critical - left
        return "warning" if failures >= warns_after else None

    def reset(self) -> None:
        """Let the next result apply at once."""
        self.successes_left = 0
        self.failures_left = 0
