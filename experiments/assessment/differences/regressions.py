"""Regressions: the faults that a change makes worse, and the costs of a change as clauses."""

from collections.abc import Iterable
from typing import NamedTuple

from sengu.experiments.assessment.differences.changes import is_serious, worsened_harm
from sengu.experiments.outcomes.clauses import describe_effect, describe_fault
from sengu.experiments.outcomes.failure_modes import CLEAN_RESTART, OPERATIONS, FailureMode
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.placements import Placement
from sengu.experiments.outcomes.result_words import write_downtime
from sengu.experiments.outcomes.trial_summary import summarise
from sengu.experiments.results.formatting import short_number
from sengu.experiments.simulation.trials.causes import HarmKind
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.base.system import ProposedChange
from sengu.sim.clock import NS_PER_S
lazy from sengu.experiments.outcomes.rates import FaultRates


class Regression(NamedTuple):
    """A fault that a change makes worse.

    Attributes:
        outcome, placement: its trials in the changed design, and where the master is.
        when, effect: the fault and its effect after the change, as clauses.
        is_serious: its harm has become lasting or total, or it loses much more data.
        harm: the harm that has grown.
        is_rare: the fault is rare under the evaluator's profile.
        before: its trials in the unchanged design, if that has the fault.
    """

    outcome: FaultOutcome
    placement: Placement
    when: str
    effect: str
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
    def text(self) -> str:
        """The fault and its effect, as one clause."""
        rarity = " (a rare fault)" if self.is_rare else ""
        text = f"when {self.when}{rarity}, {self.effect}"
        if self.is_slower_failover:
            text += f" (now {write_downtime(summarise(self.before))})"
        return text

    @property
    def is_slower_failover(self) -> bool:
        """Whether users wait for the loss of a host with and without the change, but longer."""
        fault = self.mode.fault
        is_host_loss = fault.is_loss and fault.sort == "host"
        is_wait = self.harm == "outage" and summarise(self.outcome).worst_outage.is_brief
        was_wait = bool(write_downtime(summarise(self.before)))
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
        when=describe_fault(after, design),
        effect=describe_effect(after, harm),
        is_serious=is_serious(before, after),
        harm=harm,
        is_rare=rates.is_rare(after.mode.fault),
        before=before,
    )


def list_costs(change: ProposedChange, regressions: Iterable[Regression]) -> tuple[str, ...]:
    """Return all costs of a change as clauses: its regressions, its latency and its price."""
    costs = [regression.text for regression in regressions]
    if change.slower_ns:
        slower_ms = change.slower_ns / NS_PER_S * 1000
        costs.append(f"each write takes {short_number(slower_ms)} ms longer")
    if change.price:
        costs.append(change.price)
    return tuple(costs)
