"""Operators: the settings for manual actions, and the base class that schedules them.

Faults are repaired by a :class:`~sengu.sim.repair.Crew`. Model card: ``docs/models/operator.md``.
"""

from collections.abc import Callable
from typing import Annotated, ClassVar, Final

from pydantic import Field, ValidatorFunctionWrapHandler, field_validator

from sengu.models.base.hosts.process import Process
from sengu.models.base.spec.base import (
    DURATION_OR_NEVER_SCHEMA,
    NEVER,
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
    """After a failover, move a Sentinel so that the new replica's host has the majority.

    This follows slide 39 of the case study. Without this block, Sentinels are never moved.
    """

    kind: ClassVar[str] = "move-sentinels"
    after: DistributionField = Fixed(0.0)
    """The delay between the failover and the move."""
    reset: YesNo
    """Whether to run SENTINEL RESET afterwards, so that the others forget the removed Sentinel."""


class RestoreSpec(StrictModel):
    """After a failover, make the old master a replica.

    The operator also points orphaned replicas to the new master, and restarts any monitor that has
    exited or lost track of its servers. On-call operators start any other dead program after the
    same delay.
    """

    kind: ClassVar[str] = "restore-redundancy"
    after: DistributionField
    """The delay between the failover and the reconfiguration of the old master."""


class SwapSpec(StrictModel):
    """Planned switchovers between master and replica, which reveal a broken replica.

    The old master keeps serving while such a replica is repaired.
    """

    kind: ClassVar[str] = "swaps"
    every: Annotated[PositiveDuration, DURATION_OR_NEVER_SCHEMA]
    """The interval between switchovers, at least 1 min. The first one occurs after one interval.
    `never` is the same as no `swaps` block, and needs no other key.
    """
    stores: tuple[Name, ...] = Field(min_length=1, strict=False)  # See `_drop_never`.
    """The data stores to switch over."""
    takes: DistributionField
    """Duration of the write pause while an operator follows the runbook."""
    p_goes_wrong: Probability = 0.0
    """The probability that the operator misses a step. Neither server then accepts writes until the
    on-call operator finds the mistake.
    """


class OperatorSpec(StrictModel):
    """The manual actions of operators. Their response times are set in the profile (`people`).

    Without this block, the defaults apply, and operators restore redundancy an hour after a
    failover (assumed). A profile without `people` has no operators to page.
    """

    kind: ClassVar[str] = "operator"
    on_call: YesNo = True
    """Whether an operator is paged during an outage or a split brain. Use `no` for an unattended
    system.
    """
    alert_after: Duration = 120 * NS_PER_S
    """Time that a failure must last before an operator is paged. The default is an assumption."""
    disaster_recovery: YesNo = True
    """Whether on-call operators work around a lasting fault, for example by promoting a replica
    that its manager does not. Use `no` for a team that would wait for the repair.
    """
    move_sentinels: MoveSpec | None = None
    """Move Sentinels after a Redis failover."""
    promote_by_hand: tuple[Name, ...] = ()
    """The data stores that are failed over manually rather than automatically."""
    restore_redundancy: RestoreSpec | None = None
    """Make the old master a replica after a failover. Without this block, on-call operators do so
    after a day (assumed).
    """
    swaps: SwapSpec | None = None
    """Switch over between master and replica at regular intervals."""

    @field_validator("swaps", mode="wrap")
    @classmethod
    def _drop_never(cls, block: object, validate: ValidatorFunctionWrapHandler) -> object:
        """Replace swaps that never occur by None. A file's lists arrive here as Python lists."""
        if not isinstance(block, dict) or block.get("every") != NEVER:
            return validate(block)
        # The keys that are present must still be valid.
        validate({"stores": ["any"], "takes": "1s", **block, "every": "1d"})
        return None


DEFAULT_OPERATOR: Final = OperatorSpec(restore_redundancy=RestoreSpec(after=Fixed(3600.0)))
"""The settings for a design without an `operator` block."""

DAILY_CHECK: Final = RestoreSpec(after=Fixed(86_400.0))
"""Heuristic: without `restore-redundancy`, on-call operators notice lost redundancy after a day."""


class Operator(Entity):
    """An operator who acts after a delay, or when a condition has persisted.

    ``acts`` counts the actions that were performed without a page.
    """

    trace: Final[Trace]
    acts: int = hidden(0)
    pending_action: ScheduledCall | None = hidden(None)

    def __init__(self, kernel: Kernel, name: str, trace: Trace) -> None:
        super().__init__(kernel, f"operator/{name}")
        self.trace = trace

    def call_when_sustained(
        self,
        condition: Callable[[], object],
        duration_ns: int,
        act: Callable[[], object],
        on_clear: Callable[[], object],
    ) -> None:
        """Call ``act`` whenever ``condition()`` has been true continuously for ``duration_ns``.

        ``on_clear`` is called whenever the condition turns false.
        """
        rank = self.kernel.claim_rank(f"{self.path}/patience")

        def on_change(is_true: bool) -> None:
            self.cancel()
            if is_true:
                self.pending_action = self.kernel.call_at(self.kernel.now + duration_ns, rank, act)
            else:
                on_clear()

        Watch(
            self.kernel, f"{self.path}/minds", lambda: bool(condition()), on_change, initial=False
        )

    def do_after(self, delay: Distribution, act: Callable[[], object]) -> None:
        """Call ``act`` after a time drawn from ``delay``, replacing any pending action.

        If ``act`` returns False, it had nothing to do and is not counted.
        """

        def perform() -> None:
            self.acts += act() is not False

        self.cancel()
        wait_ns = delay.sample_ns(self.kernel.stream(self.path, "delay"))
        rank = self.kernel.claim_rank(f"{self.path}/acts")
        self.pending_action = self.kernel.call_at(self.kernel.now + wait_ns, rank, perform)

    def restart(self, program: Process) -> None:
        """Restart a running program, which clears its caches and closes its connections."""
        self.record("restarts", program=program.path)
        program.kill()
        program.start()

    def record(self, event: str, **fields: object) -> None:
        """Trace an action of this operator."""
        self.trace.add(self.kernel.now, self.path, event, **fields)

    def cancel(self) -> None:
        """Cancel the pending action, if any."""
        if self.pending_action is not None:
            self.pending_action.cancel()
            self.pending_action = None
