"""Regressions: the faults that a change makes worse. ``cost_wording.py`` words them."""

from typing import NamedTuple

from sengu.experiments.assessment.differences.changes import is_serious, worsened_harm
from sengu.experiments.outcomes.clauses import list_roles
from sengu.experiments.outcomes.durations import NO_TIME
from sengu.experiments.outcomes.failure_modes import CLEAN_RESTART, OPERATIONS, FailureMode
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.outcomes.target_roles import TargetRole
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.outcomes.rates import FaultRates


class Regression(NamedTuple):
    """A fault that a change makes worse.

    Attributes:
        outcome, placement: its trials in the changed design, and where the master is.
        roles: what the target of each fault is in that design.
        is_serious: its harm has become lasting or total, or it loses much more data.
        harm: the harm that has grown.
        is_rare: the fault is rare under the evaluator's profile.
        before: its trials in the unchanged design, if that has the fault.
    """

    outcome: FaultOutcome
    placement: Placement
    roles: tuple[TargetRole, ...]
    is_serious: bool
    harm: HarmKind
    is_rare: bool
    before: FaultOutcome | None = None

    @property
    def mode(self) -> FailureMode:
        """The fault in the changed design."""
        return self.outcome.mode

    @property
    def fault(self) -> str:
        """The name of the fault."""
        return self.mode.name

    @property
    def is_planned(self) -> bool:
        """Whether the fault is a clean restart. An operator can switch over first, once warned."""
        return self.mode.fault.kind == CLEAN_RESTART

    @property
    def priority(self) -> tuple[bool, ...]:
        """A sort key that puts serious regressions first, and of those the frequent accidents."""
        is_operation = self.mode.fault.kind in OPERATIONS
        return not self.is_serious, self.is_rare, is_operation

    @property
    def is_slower_failover(self) -> bool:
        """Whether users wait for the loss of a host with and without the change, but longer."""
        fault = self.mode.fault
        is_host_loss = fault.is_loss and fault.sort == "host"
        is_wait = self.harm == "outage" and summarise(self.outcome).worst_outage.is_brief
        was_wait = summarise(self.before).worst_outage.ends != NO_TIME
        return is_host_loss and is_wait and was_wait


def find_regression(
    before: FaultOutcome | None,
    after: FaultOutcome,
    placement: Placement,
    design: DesignSpec,
    rates: FaultRates,
) -> Regression | None:
    """Return the most serious way in which a fault has become worse, if there is one."""
    harm = worsened_harm(before, after)
    if harm is None:
        needed_operator = summarise(before).requires_operator
        needs_operator = summarise(after).requires_operator
        if needed_operator or not needs_operator:
            return None
        harm = "lost redundancy"

    return Regression(
        outcome=after,
        placement=placement,
        roles=list_roles(after.mode, design),
        is_serious=is_serious(before, after),
        harm=harm,
        is_rare=rates.is_rare(after.mode.fault),
        before=before,
    )
