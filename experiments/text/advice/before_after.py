"""The records of the outcome table before and after the recommended steps, and of what remains."""

from collections.abc import Container, Sequence
from typing import Final, NamedTuple

lazy from rich.table import Table

from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.outcomes.comparison import WIDE, Quantity, compare_results
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_result import FATAL, Harm
from sengu.experiments.outcomes.gravity import RankedHarm
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.results.margins import judge_trials
from sengu.experiments.text.outcomes.annual_rows import list_annual_rows
from sengu.experiments.text.outcomes.outcome_table import CHANGED, NOW, Line, OutcomeTable
from sengu.models.assembly.design.design import DesignSpec

MAX_LOSSES: Final = 3
"""Heuristic: the statements on fatal losses; further losses are only counted."""

QUICK: Final = f"{CHANGED} (quick estimate)"
"""The column of the changed design, where it has the annual figures of the search."""


class FaultEffect(NamedTuple):
    """One harm of one fault, in one placement of the final design.

    Attributes:
        harm: None for a longer wait, or more lost writes.
        per_year: the rate of the fault, whatever its outcome; 0 without one.
        time_share: the share of the time in a placement after a failover; 0 if that is not known.
        before: for a fault that gets worse, its trials without the steps, if it is possible there.
        step: the number of the step that makes it worse; 0 if that is not known.
        awaits_operator: whether it is an outage that only an operator ends before a late repair.
    """

    trials: TrialSummary
    placement: Placement
    harm: Harm | None
    per_year: float = 0.0
    before: TrialSummary | None = None
    step: int = 0
    time_share: float = 0.0
    awaits_operator: bool = False

    @property
    def fault(self) -> Fault:
        """The fault, as the final design names it."""
        return self.trials.outcome.mode.fault

    @property
    def is_site_loss(self) -> bool:
        """Whether the fault is the loss of a site."""
        return self.fault.is_loss and self.fault.sort == "site"

    @property
    def ranked(self) -> RankedHarm:
        """Its gravity and its likelihood."""
        return RankedHarm(
            harm=self.harm,
            result=self.trials,
            placements=(self.placement,),
            per_year=self.per_year,
            loses_writes=self.harm is None and self.loses_more_writes,
        )

    @property
    def loses_more_writes(self) -> bool:
        """Whether it loses far more writes than before."""
        if self.before is None:
            return False
        verdict = judge_trials(self.before.writes_lost, self.trials.writes_lost, WIDE.writes)
        return verdict == "worse"

    @property
    def has_spread(self) -> bool:
        """Whether an outage that lasted before now stops a larger share of the users."""
        if self.before is None or self.harm is not Harm.DOWN:
            return False
        was_usual = self.before.is_usual(Harm.DOWN)
        return was_usual and Quantity.USERS in compare_results(self.before, self.trials).worse

    @property
    def endangers_data(self) -> bool:
        """Whether the harm is a split brain or a loss of data, rather than an outage."""
        if self.harm is None:
            return self.loses_more_writes
        return self.harm in (Harm.TWO_MASTERS, Harm.DATA_LOST)


class Outlook(NamedTuple):
    """The summary of the outcome table, and the single faults that the final ``design`` suffers.

    Attributes:
        worse: the stated faults that the steps make worse; ``more_worse`` has the others.
        fatal_losses: the losses of hosts and sites that are fatal, unless ``worse`` says so.
        other_fatal: the further faults with a fatal trial, which nothing else names, each with its
            gravest harm; the most frequent first.
        explained: the ``fatal_losses`` of sites that a finding and the table already state.
    """

    table: OutcomeTable
    design: DesignSpec
    worse: Sequence[FaultEffect] = ()
    more_worse: Sequence[FaultEffect] = ()
    fatal_losses: Sequence[FaultEffect] = ()
    other_fatal: Sequence[tuple[Fault, Harm]] = ()
    explained: Sequence[FaultEffect] = ()

    def mark_explained(self, examples: Container[tuple[Fault, Placement]]) -> Outlook:
        """Mark the findings' ``examples`` that need an operator only after a failover."""
        moved = [each for each in self.fatal_losses if each.placement != INITIAL]
        sites = [each for each in moved if each.is_site_loss and each.awaits_operator]
        explained = [each for each in sites if (each.fault, each.placement) in examples]
        return self._replace(explained=explained)

    @property
    def made_fatal(self) -> dict[Fault, Harm]:
        """The stated faults that get a lasting harm with the masters as designed."""
        initial = [effect for effect in self.worse if effect.placement == INITIAL]
        return {
            effect.fault: effect.harm for effect in initial if effect.harm and effect.harm in FATAL
        }

    def omit_repeated_lines(self, examples: Container[Fault]) -> OutcomeTable:
        """Return the table without the lines whose cells a finding and ``worse`` already state."""

        def is_repeated(line: Line) -> bool:
            after = line.trials[-1] if line.trials else None
            if after is None or after.outcome.mode.fault not in examples:
                return False
            stated = self.made_fatal.get(after.outcome.mode.fault)
            return [*filter(after.is_notable, FATAL)] == [stated]

        lines = tuple(line for line in self.table.lines if not is_repeated(line))
        return self.table._replace(lines=lines or self.table.lines)


def format_with_years(table: OutcomeTable, years: Sequence[YearlyTotal]) -> Table:
    """Return a table below the rows of today's year, and of the search's estimate of the steps."""
    if len(years) > 1:
        table = table._replace(names=(NOW, QUICK))
    return table.format(list_annual_rows(years) if years else ())


def group_by_store(effects: Sequence[FaultEffect]) -> list[list[FaultEffect]]:
    """Group the effects whose statements differ only by the data store that the fault affects."""
    groups: dict[object, list[FaultEffect]] = {}
    for index, effect in enumerate(effects):
        key: object = index
        if effect.harm and effect.fault.sort == "store":
            trials = effect.trials
            frequency = trials.is_usual(effect.harm), trials.is_nearly_certain(effect.harm)
            statement = effect.step, effect.harm, frequency, trials.affects_all_users
            key = effect.fault.kind, effect.placement, statement
        groups.setdefault(key, []).append(effect)
    return list(groups.values())
