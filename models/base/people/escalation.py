"""Escalation: the last resort when harm outlasts its faults and no alert's remedy ends it.

Without it, any gap in the modelled procedures would become months of downtime.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.people.on_call import OnCall
from sengu.models.base.people.operator import Operator
from sengu.sim.clock import to_seconds
from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.state import hidden, state
from sengu.sim.watch import Watch

ESCALATION_TIMEOUT_S: Final = 1800.0
"""Heuristic: how long the on-call operator has after the page, before the incident escalates."""

SETTLING_TIME_S: Final = 120.0
"""Heuristic: how long operators wait for their first restoration to take effect."""

Phase = Literal["idle", "waiting", "escalated", "restoring"]


class Escalation(Operator):
    """The team that restores the service if the on-call operator cannot.

    ``find_harm`` returns the current availability class, or an empty string if users are served by
    one master. ``restore`` is called ``repair_time`` after the escalation, and again with
    exponential backoff until the harm ends; ``attempts`` counts the earlier calls.

    ``initial_harm`` is the harm that the design has without any fault, such as an overload. No
    restoration can end it, so it does not escalate.
    """

    on_call: Final[OnCall]
    repair_time: Final[Distribution]
    find_harm: Final[Callable[[], str]]
    restore: Final[Callable[[Escalation], object]]
    phase: Phase = state("idle")
    attempts: int = hidden(0)
    initial_harm: str = hidden("")

    def __init__(
        self,
        on_call: OnCall,
        repair_time: Distribution,
        find_harm: Callable[[], str],
        restore: Callable[[Escalation], object],
    ) -> None:
        super().__init__(on_call.crew.kernel, "escalation", on_call.trace)
        self.on_call, self.repair_time = on_call, repair_time
        self.find_harm, self.restore = find_harm, restore
        Watch(self.kernel, f"{self.path}/harm", self._observe, self._on_change, ("", False))

    @property
    def is_awaited(self) -> bool:
        """Whether the incident has escalated and all its faults are repaired."""
        return self.phase in ("escalated", "restoring") and not self.on_call.board.active

    def _observe(self) -> tuple[str, bool]:
        """Return the harm, and whether it persists without a fault."""
        harm = self.find_harm()
        return harm, bool(harm) and not self.on_call.board.active

    def _on_change(self, observed: tuple[str, bool]) -> None:
        harm, is_repaired = observed
        if is_repaired and not (self.kernel.now or self.on_call.board.numbered):
            self.initial_harm = harm
        if harm in ("", self.initial_harm):
            self.cancel()
            self.phase, self.attempts = "idle", 0
        elif is_repaired and self.phase == "idle":
            self.phase = "waiting"
            timeout_s = to_seconds(self.on_call.spec.alert_after) + ESCALATION_TIMEOUT_S
            self.do_after(Fixed(timeout_s), self._escalate)
        elif is_repaired and self.phase == "restoring" and self.pending_action is None:
            self.do_after(Fixed(SETTLING_TIME_S), self._attempt)

    def _escalate(self) -> bool:
        if self.on_call.is_responding or self.on_call.board.active:
            self.do_after(Fixed(ESCALATION_TIMEOUT_S), self._escalate)
        else:
            self.phase = "escalated"
            self.record("escalated", harm=self.find_harm())
            self.do_after(self.repair_time, self._attempt)
        return False

    def _attempt(self) -> bool:
        """Restore the service, unless a new fault is active. Only the first attempt is counted."""
        self.phase = "restoring"
        self.cancel()
        if self.on_call.board.active:
            return False
        self.restore(self)
        self.do_after(Fixed(SETTLING_TIME_S * 2**self.attempts), self._attempt)
        self.attempts += 1
        return self.attempts == 1
