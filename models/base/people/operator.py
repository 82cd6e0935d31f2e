"""The operators who look after a design: what they do by hand, and how soon.

Model card: ``docs/models/operator.md``. Faults are repaired by a :class:`~sengu.sim.repair.Crew`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar, Final

from pydantic import Field

from sengu.models.base.spec.base import (
    DistributionField,
    Duration,
    Name,
    PositiveDuration,
    Probability,
    StrictModel,
    YesNo,
)
from sengu.sim.clock import NS_PER_S
from sengu.sim.distributions import Distribution, Fixed
from sengu.sim.engine import Kernel, ScheduledCall
from sengu.sim.state import Entity, hidden
from sengu.sim.trace import Trace
from sengu.sim.watch import Watch


class MoveSpec(StrictModel):
    """After a failover, move a Sentinel so that the new replica's host has the majority of them.

    Slide 39 of the talk does so. Without this block nobody moves them.
    """

    kind: ClassVar[str] = "move-sentinels"
    after: DistributionField = Fixed(0.0)
    """How long after the failover."""
    reset: YesNo
    """Whether SENTINEL RESET follows, which makes the others forget the Sentinel that has gone."""


class RestoreSpec(StrictModel):
    """After a failover, make the old master a slave again.

    Slaves that lost their master follow the new one, and a monitor that has ended or sees nothing
    is started again.
    """

    kind: ClassVar[str] = "restore-redundancy"
    after: DistributionField
    """How long after the failover somebody does it."""


class SwapSpec(StrictModel):
    """Planned swaps of master and replica, which find a replica that would not work.

    Such a replica is repaired, and its twin serves meanwhile.
    """

    kind: ClassVar[str] = "swaps"
    every: PositiveDuration
    """Time from one swap to the next, 1 min or more; the first comes after as long."""
    stores: tuple[Name, ...] = Field(min_length=1)
    """The stores that are swapped."""
    takes: DistributionField
    """How long writes are stopped while an operator follows the runbook."""
    p_goes_wrong: Probability = 0.0
    """Probability that a step is missed. Neither server takes writes then, until the people on call
    have found it."""


class OperatorSpec(StrictModel):
    """What operators do by hand. How fast they are stands in the profile (`people`).

    Without this block, the operators of the profile are called as with its defaults, and restore
    redundancy an hour after a failover (assumed). A profile without `people` has nobody to call.
    """

    kind: ClassVar[str] = "operator"
    on_call: YesNo = True
    """Whether somebody is called when users are down, or when two masters accept writes. `no` is
    for a system that is left alone."""
    alert_after: Duration = 120 * NS_PER_S
    """How long something fails before somebody is called. Assumed: 2 min."""
    move_sentinels: MoveSpec | None = None
    """Move Sentinels after a failover of Redis."""
    promote_by_hand: tuple[Name, ...] = ()
    """The stores in which operators promote a replica, for a design without automatic failover."""
    restore_redundancy: RestoreSpec | None = None
    """Make the old master a slave again after a failover."""
    swaps: SwapSpec | None = None
    """Swap master and replica on purpose, at regular dates."""


UNSAID: Final = OperatorSpec(restore_redundancy=RestoreSpec(after=Fixed(3600.0)))
"""The operators of a design that says nothing of them."""


class Operator(Entity):
    """Somebody who acts after a delay, or when a condition has lasted long enough.

    ``acts`` counts what was done without paging a crew.
    """

    trace: Final[Trace]
    acts: int = hidden(0)
    waiting: ScheduledCall | None = hidden(None)

    def __init__(self, kernel: Kernel, name: str, trace: Trace) -> None:
        super().__init__(kernel, f"operator/{name}")
        self.trace = trace

    def act_if_lasting(
        self,
        condition: Callable[[], object],
        lasts_ns: int,
        act: Callable[[], object],
        over: Callable[[], object],
    ) -> None:
        """Call ``act`` whenever ``condition()`` has held for ``lasts_ns`` without a break.

        ``over`` is called whenever it ceases to hold.
        """
        rank = self.kernel.claim_rank(f"{self.path}/patience")

        def changed(holds: bool) -> None:
            self.cancel()
            if holds:
                self.waiting = self.kernel.call_at(self.kernel.now + lasts_ns, rank, act)
            else:
                over()

        Watch(self.kernel, f"{self.path}/minds", lambda: bool(condition()), changed, initial=False)

    def do_after(self, law: Distribution, act: Callable[[], object]) -> None:
        """Call ``act`` after a delay drawn from ``law``; a later call replaces this one.

        An ``act`` that finds nothing to do returns False, and is not counted.
        """

        def do() -> None:
            self.acts += act() is not False

        self.cancel()
        wait_ns = law.sample_ns(self.kernel.stream(self.path, "delay"))
        self.kernel.controls.drawn(f"{self.path}/delay", law, wait_ns)
        rank = self.kernel.claim_rank(f"{self.path}/acts")
        self.waiting = self.kernel.call_at(self.kernel.now + wait_ns, rank, do)

    def record(self, event: str, **fields: object) -> None:
        """Trace what is done."""
        self.trace.add(self.kernel.now, self.path, event, **fields)

    def cancel(self) -> None:
        """Drop what was going to be done."""
        if self.waiting is not None:
            self.waiting.cancel()
            self.waiting = None
