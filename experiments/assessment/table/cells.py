"""A cell of the outcome table: one fault in one design, in each placement of the masters."""

from collections.abc import Mapping
from typing import NamedTuple

from sengu.experiments.outcomes.comparison import (
    MARKS,
    WIDE,
    Margins,
    Quantity,
    compare_results,
    is_worse,
)
from sengu.experiments.outcomes.fault_result import FATAL, Harm
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.margins import NOTABLE_S, judge_trials


class OutcomeCell(NamedTuple):
    """The trials of a fault in one design.

    Attributes:
        trials: those of each placement that was tried.
        moved: the placements after a failover that each add a harm, the worst first.
    """

    trials: Mapping[Placement, TrialSummary]
    moved: tuple[Placement, ...] = ()

    @classmethod
    def of(cls, outcomes: Mapping[Placement, FaultOutcome]) -> OutcomeCell:
        """Summarise a fault's trials in the initial placement, and in any others."""
        trials = {placement: TrialSummary(outcomes[placement]) for placement in sorted(outcomes)}

        moved: list[Placement] = []
        for placement in sorted(trials, key=lambda each: trials[each].severity, reverse=True):
            if all(_adds_harm(trials[placement], trials[other]) for other in (INITIAL, *moved)):
                moved.append(placement)
        return cls(trials, tuple(moved))

    @property
    def initial(self) -> TrialSummary:
        """The trials with the masters as designed."""
        return self.trials[INITIAL]

    @property
    def stated(self) -> dict[Placement, TrialSummary]:
        """The trials that a table must show: the initial ones, and those of ``moved``."""
        return {placement: self.trials[placement] for placement in (INITIAL, *self.moved)}

    @property
    def harms(self) -> set[Harm]:
        """The harms of the `stated` trials."""
        return {*trials.harms for trials in self.stated.values()}

    @property
    def is_fatal(self) -> bool:
        """Whether a trial has a harm that does not end by itself."""
        return not self.harms.isdisjoint(FATAL)

    @property
    def is_usually_fatal(self) -> bool:
        """Whether most trials have such a harm, in some placement."""
        return any(trials.is_usually_fatal for trials in self.stated.values())

    @property
    def loses_writes(self) -> bool:
        """Whether most trials lose a notable number of writes, in some placement."""
        return any(trials.loses_writes for trials in self.stated.values())

    @property
    def varies(self) -> bool:
        """Whether the trials of a placement end in different ways."""
        return any(trials.varies for trials in self.stated.values())

    @property
    def harmful_placements(self) -> list[Placement]:
        """The placements that add a harm to the initial one, even if they repeat each other."""
        return [key for key, trials in self.trials.items() if _adds_harm(trials, self.initial)]

    def list_worse_placements(
        self, other: OutcomeCell | None, margins: Margins = MARKS
    ) -> list[Placement]:
        """Return the placements in which the fault does clearly more harm than in another design.

        ``other`` is None if that design lacks the fault's target. A placement that it cannot have
        must be worse than all of its own.
        """
        if other is None:
            return [placement for placement, trials in self.stated.items() if trials.harms]

        worse = []
        for placement in (INITIAL, *self.harmful_placements):
            same = other.trials.get(placement)
            earlier = [same] if same else other.stated.values()
            if all(is_worse(each, self.trials[placement], margins) for each in earlier):
                worse.append(placement)
        return worse

    def is_worse(self, other: OutcomeCell | None, margins: Margins = MARKS) -> bool:
        """Return whether the fault does clearly more harm than in another design."""
        return bool(self.list_worse_placements(other, margins))


def _adds_harm(moved: TrialSummary, other: TrialSummary) -> bool:
    """Return whether the trials of another placement would understate those after a failover."""
    difference = compare_results(other, moved, WIDE)
    is_minor = difference.deciding is Quantity.WAIT and other.is_usually_fatal
    if (difference.mark == "worse" and not is_minor) or (moved.loses_writes > other.loses_writes):
        return True

    # The fault hits a master only once it has moved, and users then wait longer.
    adds_failover = moved.promotes_replica and not other.promotes_replica
    is_longer = judge_trials(other.wait_s, moved.wait_s, NOTABLE_S) == "worse"
    return adds_failover and is_longer and not other.is_usually_fatal
