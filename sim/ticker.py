"""Periodic loops whose idle ticks the kernel skips."""

from collections.abc import Callable
from typing import Final

from sengu.sim.engine import Kernel, ScheduledCall, do_nothing
from sengu.sim.grid import Grid


def _always_true() -> bool:
    """Return True. The naive engine uses this as the guard, to wake a ticker at every tick."""
    return True


class Ticker:
    """A loop that calls ``act`` at each tick of ``grid`` at which ``guard`` is true.

    ``guard`` returns whether a tick would change any state. It may read only current observable
    state: no cached copies, and not the clock (use an :class:`~sengu.sim.alarm.Alarm`). Every
    engine evaluates it again at the tick.

    Set ``acts_always`` if ``act`` checks its own conditions and the guard only summarises them. The
    naive engine then calls ``act`` at every tick, which exposes a guard that is too narrow.
    """

    __slots__ = (
        "_next_tick",
        "_retired",
        "_should_act",
        "act",
        "grid",
        "guard",
        "kernel",
        "path",
        "rank",
    )

    kernel: Final[Kernel]
    path: Final[str]
    rank: Final[int]

    def __init__(
        self,
        kernel: Kernel,
        path: str,
        grid: Grid,
        guard: Callable[[], object],
        act: Callable[[], object],
        *,
        acts_always: bool = False,
    ) -> None:
        self.kernel = kernel
        self.path = path
        self.rank = kernel.claim_rank(path)
        self.grid = grid
        self.guard = guard if kernel.skips_ticks else _always_true
        self._should_act = _always_true if acts_always else guard
        self.act = act
        self._next_tick: ScheduledCall | None = None
        self._retired = False
        kernel.sleepers[self] = None
        self._request_check()

    def reschedule_ticks(self, grid: Grid) -> None:
        """Switch to another grid, for example after a restart or a change of period."""
        self.grid = grid
        # A sleeping ticker stays asleep, because its guard does not depend on the grid.
        if self._next_tick is not None:
            self._next_tick.cancel()
            self._next_tick = None
            self._request_check()

    def invalidate(self) -> None:
        """Request a re-evaluation of the guard at the end of this event."""
        if self._next_tick is None:
            self.kernel.unsettled[self] = None

    def recheck(self) -> bool:
        """Schedule the next tick if the guard is true. A ticker never needs to respond."""
        guard = self.guard
        if self._next_tick is None and not self._retired and guard():
            self._schedule()
        return False

    def respond(self) -> None:
        """Do nothing: ``recheck`` has already scheduled the tick."""

    def retire(self) -> None:
        """Stop ticking permanently."""
        self._retired = True
        # State that the guard has read may reference this ticker for years, so drop the callbacks.
        self.guard = self._should_act = self.act = do_nothing
        self.kernel.sleepers.pop(self, None)
        if self._next_tick is not None:
            self._next_tick.cancel()
            self._next_tick = None

    def audit(self) -> str | None:
        """Return an error message if this ticker sleeps although its guard is true."""
        if self._next_tick is None and self.guard():
            return f"ticker {self.path} is asleep although its guard is true"
        return None

    def _request_check(self) -> None:
        # Guards are evaluated after the event, never in the middle of a state change.
        self.kernel.unsettled[self] = None

    def _schedule(self) -> None:
        kernel = self.kernel
        now = kernel.now
        can_tick_now = kernel.instant != now or self.rank > kernel.rank_served
        at_ns = self.grid.first_tick_after(now - 1 if can_tick_now else now)
        self._next_tick = kernel.call_at(at_ns, self.rank, self._tick)

    def _tick(self) -> None:
        self._next_tick = None
        if self._should_act():
            self.act()
        self._request_check()

    def __repr__(self) -> str:
        return f"the guard of ticker {self.path}"
