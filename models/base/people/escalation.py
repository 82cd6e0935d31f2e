"""Escalation: the last resort when harm outlasts its faults and no alert's remedy ends it.

Without it, any gap in the modelled procedures would become months of downtime.
"""

from collections.abc import Callable
from typing import Final, Literal

from sengu.models.base.people.on_call import OnCall
from sengu.models.base.people.operator import Operator
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.state import hidden, state
from sengu.sim.timer import Timer
from sengu.sim.watch import Watch

ESCALATION_TIMEOUT_S: Final = 1800.0
"""Heuristic: how long the on-call operator has after the page, before the incident escalates."""

SETTLING_TIME_S: Final = 120.0
"""Heuristic: how long operators wait to see whether a remedy has worked."""

Phase = Literal["idle", "waiting", "escalated", "restoring"]


class Escalation(Operator):
    """The team that restores the service if the on-call operator cannot.

    ``find_harm`` returns the current availability class, or an empty string if users are served by
    one master. ``restore`` is called ``repair_time`` after the escalation, and again with
    exponential backoff until the harm ends; ``attempts`` counts the earlier calls. The team
    does not act while ``awaits_repair()``, which means that an active fault may explain the harm.

    ``initial_harm`` is the harm that the design has without any fault, such as an overload. No
    restoration can end it, so it does not escalate.

    If operators end the harm but it returns within `SETTLING_TIME_S`, the incident stays open and
    ``has_relapsed``. ``fixes_before`` is the number of jobs that the crew had done when it began.
    """

    on_call: Final[OnCall]
    repair_time: Final[Distribution]
    find_harm: Final[Callable[[], str]]
    awaits_repair: Final[Callable[[], bool]]
    restore: Final[Callable[[Escalation], object]]
    phase: Phase = state("idle")
    attempts: int = hidden(0)
    initial_harm: str = hidden("")
    fixes_before: int = hidden(0)
    has_relapsed: bool = hidden(False)
    closing: Final[Timer]

    def __init__(
        self,
        on_call: OnCall,
        repair_time: Distribution,
        find_harm: Callable[[], str],
        restore: Callable[[Escalation], object],
        awaits_repair: Callable[[], bool],
    ) -> None:
        super().__init__(on_call.crew.kernel, "escalation", on_call.trace)
        self.on_call, self.repair_time = on_call, repair_time
        self.find_harm, self.restore = find_harm, restore
        self.awaits_repair = awaits_repair
        self.closing = Timer(self.kernel, f"{self.path}/closing")
        Watch(self.kernel, f"{self.path}/harm", self._observe, self._on_change, ("", False))

    @property
    def is_awaited(self) -> bool:
        """Whether the incident has escalated and all its faults are repaired."""
        return self.phase in ("escalated", "restoring") and not self.awaits_repair()

    def _observe(self) -> tuple[str, bool]:
        """Return the harm, and whether it persists without a fault."""
        harm = self.find_harm()
        return harm, bool(harm) and not self.awaits_repair()

    def _on_change(self, observed: tuple[str, bool]) -> None:
        harm, is_repaired = observed
        if not harm or not (self.kernel.now or self.on_call.board.numbered):
            self.initial_harm = harm
        if harm == self.initial_harm:
            self._on_recovery()
            return
        if self.closing.is_pending:
            self.closing.clear()
            self.has_relapsed = True
        if is_repaired and self.phase == "idle":
            self.phase, self.fixes_before = "waiting", self.on_call.crew.fixes
            timeout_s = to_seconds(self.on_call.spec.alert_after) + ESCALATION_TIMEOUT_S
            self.do_after(Fixed(timeout_s), self._escalate)
        elif is_repaired and self.pending_action is None:
            self.do_after(Fixed(SETTLING_TIME_S), self._attempt)

    def _on_recovery(self) -> None:
        """Close the incident: at once if it ended by itself, and otherwise after a while."""
        has_helped = self.attempts or self.on_call.crew.fixes > self.fixes_before
        if self.phase != "idle" and has_helped:
            self.closing.set(self.kernel.now + from_seconds(SETTLING_TIME_S), self._close)
        else:
            self._close()

    def _close(self) -> None:
        self.cancel()
        self.phase, self.attempts = "idle", 0
        self.has_relapsed = False

    @property
    def _must_wait(self) -> bool:
        """Whether a new fault is active, or the harm has ended for now."""
        return self.awaits_repair() or self.closing.is_pending

    def _escalate(self) -> bool:
        if self._must_wait or (self.on_call.is_responding and not self.has_relapsed):
            self.do_after(Fixed(ESCALATION_TIMEOUT_S), self._escalate)
        else:
            self.phase = "escalated"
            self.record("escalated", harm=self.find_harm())
            self.do_after(self.repair_time, self._attempt)
        return False

    def _attempt(self) -> bool:
        """Restore the service, or leave that to `_on_change`. Only the first attempt is counted."""
        self.phase = "restoring"
        self.cancel()
        if self._must_wait:
            return False
        self.restore(self)
        self.do_after(Fixed(SETTLING_TIME_S * 2**self.attempts), self._attempt)
        self.attempts += 1
        return self.attempts == 1
