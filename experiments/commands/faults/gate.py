"""``sengu faults --max-down``: the rows that fail a CI job, and its exit status."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from sengu.experiments.api.answer import ExitStatus
from sengu.experiments.assessment.differences.changes import OUTAGE, FaultChange
from sengu.experiments.outcomes.outcomes import FaultCase, Outcomes
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.phrases import join_first


class Limit(NamedTuple):
    """The longest outage that a gate accepts.

    Attributes:
        text: the limit as the user wrote it.
        exempt: the fault kinds that do not count. No design serves its users while all its servers
            are stopped on purpose, for example.
    """

    outage_s: float
    text: str
    exempt: Collection[str]

    def select_failing(self, outcomes: Outcomes) -> list[FaultCase]:
        """Return the rows over the limit; one after a failover only if it passes as designed."""
        failing = [case for case in outcomes.cases if self._is_exceeded(case)]
        always = {case.outcome.fault for case in failing if case.placement == INITIAL}
        return [
            case
            for case in failing
            if case.placement == INITIAL or case.outcome.fault not in always
        ]

    def check_design(self, outcomes: Outcomes) -> ExitStatus:
        """Return the exit status for a design's table."""
        return self._explain({OUTAGE: self.select_failing(outcomes)})

    def check_changes(self, changes: Iterable[FaultChange]) -> ExitStatus:
        """Return the exit status for the rows that a change makes worse."""
        cases_by_harm = defaultdict[str, list[FaultCase]](list)
        for change in changes:
            harm = change.exceeds(self.outage_s)
            if harm and change.now and change.kind not in self.exempt:
                cases_by_harm[harm].append(FaultCase(change.now, change.placement))
        return self._explain(cases_by_harm)

    def _is_exceeded(self, case: FaultCase) -> bool:
        outcome = case.outcome
        return outcome.exceeds(self.outage_s) and outcome.mode.fault.kind not in self.exempt

    def _explain(self, cases_by_harm: Mapping[str, list[FaultCase]]) -> ExitStatus:
        """Return code 1 if there are any rows. Those after a failover have their own line."""
        reasons = []
        for harm, cases in cases_by_harm.items():
            initial = [case.name for case in cases if case.placement == INITIAL]
            moved = [case.name for case in cases if case.placement != INITIAL]
            for names in filter(None, (initial, moved)):
                reasons.append(f"{harm.format(limit=self.text)} after {join_first(names)}")
        return ExitStatus(1 if reasons else 0, tuple(reasons))
