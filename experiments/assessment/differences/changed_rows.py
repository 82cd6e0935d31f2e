"""Compare the tables of two designs row by row, in each placement of the masters.

A table gives some rows more trials than others, and the worst of more trials is worse by chance.
Each row is therefore compared on the same seeds.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from sengu.experiments.assessment.differences.changes import (
    FaultChange,
    find_changes,
    sort_changes,
)
from sengu.experiments.assessment.differences.counterparts import (
    Counterparts,
    SurveyedDesign,
    match_faults,
)
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.outcomes.clauses import list_stores_by_master
from sengu.experiments.outcomes.fault import lose_host
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.outcomes import FaultCase, Outcomes
from sengu.experiments.outcomes.placements import INITIAL, Placement


class TriedDesign(NamedTuple):
    """The table of a design, and the evaluator that can simulate further trials of it."""

    outcomes: Outcomes
    evaluator: FixEvaluator

    def survey_initial(self) -> SurveyedDesign:
        """Return the usual trials of each fault, with the masters as designed."""
        modes = [outcome.mode for outcome in self.outcomes.select(INITIAL)]
        return self.outcomes.design, self.evaluator.trials.replay(Scenario(), modes).values()

    def screen(self, placement: Placement) -> SurveyedDesign:
        """Return one trial of each loss and partition after a failover."""
        scenario = Scenario((), placement)
        faults = self.evaluator.variants.faults(scenario)
        modes = [mode for fault, mode in faults.items() if fault.depends_on_placement]
        screened = self.evaluator.trials.replay(scenario, modes, self.evaluator.seeds[:1])
        return self.outcomes.design, screened.values()

    def has_many_trials(self, outcome: FaultOutcome | None, placement: Placement) -> bool:
        """Return whether the table found a row worth more than one trial."""
        rows = self.outcomes.select(placement)
        return any(outcome and row.mode == outcome.mode and len(row.trials) > 1 for row in rows)

    def complete(self, outcome: FaultOutcome | None, placement: Placement) -> FaultOutcome | None:
        """Return a row with the usual trials."""
        if outcome is None:
            return None
        return self.evaluator.trials.replay_one(Scenario((), placement), outcome.mode)


def find_changed_rows(*, before: TriedDesign, now: TriedDesign) -> list[FaultChange]:
    """Return the rows whose outcome has changed, in the placements that the new design reaches."""
    changes = find_changes(before.survey_initial(), now.survey_initial())
    counterparts = Counterparts(now.outcomes.design, before.outcomes.design)

    for placement in now.outcomes.placements:
        if placement == INITIAL:
            continue

        old_placement = counterparts.place(placement)
        if before.evaluator.variants.build(Scenario((), old_placement)):
            changes += _compare_moved(before, old_placement, now, placement)
        else:
            changes += _compare_new_placement(before, now, placement)
    return sort_changes(changes)


def _compare_moved(
    before: TriedDesign, old_placement: Placement, now: TriedDesign, placement: Placement
) -> Iterator[FaultChange]:
    """Yield the changes in a placement that both designs can have. One trial selects suspects."""
    for row in match_faults([now.screen(placement), before.screen(old_placement)]):
        new, old = row.found
        differs = FaultChange(row.name, before=old, now=new).verdict != "alike"
        is_notable = now.has_many_trials(new, placement) or before.has_many_trials(
            old, old_placement
        )
        if new is None or not (differs or is_notable):
            continue

        change = FaultChange(
            row.name,
            before=before.complete(old, old_placement),
            now=now.complete(new, placement),
            placement=placement,
            old_placement=old_placement,
        )
        if change.verdict != "alike":
            yield change


def _compare_new_placement(
    before: TriedDesign, now: TriedDesign, placement: Placement
) -> Iterator[FaultChange]:
    """Yield the rows with a master on a new host that are worse than in any old placement.

    Only the placements of the same store count. The loss of that host is also compared with the
    loss of the store's old master.
    """
    old_design = before.outcomes.design
    counterparts = Counterparts(now.outcomes.design, old_design)
    store = counterparts.place(placement).store
    masters = [
        host for host, stores in list_stores_by_master(old_design).items() if store in stores
    ]
    cases = [case for case in before.outcomes.cases if case.placement.moves.keys() <= {store}]

    for outcome in now.outcomes.select(placement):
        faults = counterparts.of(outcome.mode.faults)
        similar = [case for case in cases if case.outcome.mode.faults == faults]
        if outcome.mode.fault == lose_host(placement.host):
            deaths = [case for case in cases if _kills_master(case, masters)]
            similar = [case for case in cases if case in similar or case in deaths]

        # The rows are sorted, so the first is the worst.
        worst = next(iter(similar), None)
        screened = FaultChange(outcome.fault, worst.outcome if worst else None, outcome)
        if not screened.difference.is_worse:
            continue

        change = FaultChange(
            outcome.fault,
            before=before.complete(*worst) if worst else None,
            now=now.complete(outcome, placement),
            placement=placement,
            old_placement=worst.placement if worst else INITIAL,
        )
        if change.difference.is_worse:
            yield change


def _kills_master(case: FaultCase, initial_hosts: Sequence[str]) -> bool:
    hosts = case.placement.hosts or initial_hosts
    return case.outcome.mode.is_loss and case.outcome.mode.fault.host in hosts
