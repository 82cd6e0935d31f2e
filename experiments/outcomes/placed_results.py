"""`PlacedResults`: the results of one fault in one design, in every placement of the masters.

Tables, scorecards and the lines below them all read this record, and a study stores it.
"""

from collections.abc import Mapping
from typing import NamedTuple

from sengu.experiments.outcomes.comparison import (
    HARMS,
    MARKS,
    WIDE,
    Margins,
    Quantity,
    ResultDifference,
    combine_differences,
    compare_results,
    is_worse,
)
from sengu.experiments.outcomes.fault_result import FATAL, FaultResult, Harm
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.results.margins import NOTABLE_S, judge_trials


class PlacedResults[R: FaultResult](NamedTuple):
    """The results of a fault in one design.

    Attributes:
        trials: those of each placement that was tried.
        moved: the placements after a failover that each add a harm, the worst first.
    """

    trials: Mapping[Placement, R]
    moved: tuple[Placement, ...] = ()

    @property
    def initial(self) -> R:
        """The trials with the masters as designed."""
        return self.trials[INITIAL]

    @property
    def stated(self) -> dict[Placement, R]:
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
        return any(trials.is_usually_fatal for trials in self.trials.values())

    def is_usual(self, harm: Harm) -> bool:
        """Return whether most trials have a harm, in some placement."""
        return any(trials.is_usual(harm) for trials in self.trials.values())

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

    def compare(
        self, before: PlacedResults[R], margins: Margins = MARKS
    ) -> dict[Placement, ResultDifference]:
        """Return the difference from another design in each placement that has one.

        After a failover, a difference counts if it concerns a harm, is large, or has a row of its
        own. A placement that the other design cannot have must be worse than all of its own.
        """
        stated = {*self.stated, *before.stated}

        differences = {}
        for placement, trials in self.trials.items():
            if same := before.trials.get(placement):
                difference = compare_results(same, trials, margins)
                if placement not in stated and difference.deciding not in HARMS:
                    difference = compare_results(same, trials, WIDE)
                differences[placement] = difference
            elif _adds_harm(trials, self.initial) and all(
                is_worse(each, trials, margins) for each in before.stated.values()
            ):
                differences[placement] = compare_results(before.initial, trials, margins)
        return {key: each for key, each in differences.items() if each.verdict != "alike"}

    def compare_overall(self, before: PlacedResults[R]) -> ResultDifference:
        """Return the difference from another design in all placements, for a cell's mark."""
        return combine_differences(self.compare(before).values())

    def list_worse_placements(
        self, before: PlacedResults[R] | None, margins: Margins = MARKS
    ) -> list[Placement]:
        """Return the placements in which the fault does clearly more harm than in another design.

        ``before`` is None if that design lacks the fault's target.
        """
        if before is None:
            return [placement for placement, trials in self.stated.items() if trials.harms]
        return [key for key, each in self.compare(before, margins).items() if each.is_worse]

    def is_worse(self, before: PlacedResults[R] | None, margins: Margins = MARKS) -> bool:
        """Return whether the fault does clearly more harm than in another design, anywhere."""
        return bool(self.list_worse_placements(before, margins))


def place_results[R: FaultResult](results: Mapping[Placement, R]) -> PlacedResults[R]:
    """Return the record of a fault's results in the initial placement, and in any others."""
    trials = {placement: results[placement] for placement in sorted(results)}

    moved: list[Placement] = []
    for placement in sorted(trials, key=lambda each: trials[each].severity, reverse=True):
        if all(_adds_harm(trials[placement], trials[other]) for other in (INITIAL, *moved)):
            moved.append(placement)
    return PlacedResults(trials, tuple(moved))


def _adds_harm(moved: FaultResult, other: FaultResult) -> bool:
    """Return whether the trials of another placement would understate those after a failover."""
    difference = compare_results(other, moved, WIDE)
    is_minor = difference.deciding is Quantity.WAIT and other.is_usually_fatal
    if (difference.is_worse and not is_minor) or (moved.loses_writes > other.loses_writes):
        return True

    # The fault hits a master only once it has moved, and users then wait longer.
    adds_failover = moved.promotes_replica and not other.promotes_replica
    is_longer = judge_trials(other.wait_s, moved.wait_s, NOTABLE_S) == "worse"
    return adds_failover and is_longer and not other.is_usually_fatal
