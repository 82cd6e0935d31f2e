"""Simulate the further trials that the rows of an outcome table need."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial

from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.table.rows import Case, Row, TriedFaults, match_rows, reread_rows
from sengu.experiments.assessment.verdict.evidence import extend_trials, extend_varying
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import TrialSummary, summarise_placements
lazy from sengu.experiments.assessment.verdict.survival import Survival

type _Extension = Callable[
    [FixEvaluator, Scenario, list[FaultOutcome]], Mapping[FailureMode, FaultOutcome]
]


class DesignTrials(TriedFaults):
    """The trials of one design: those of its verdict, and further ones that the table needs.

    The design is that of the ``evaluator``, with some ``settings``.
    """

    def __init__(
        self, evaluator: FixEvaluator, survival: Survival, settings: Settings = ()
    ) -> None:
        rates = FaultRates(survival.design, evaluator.variants.profile_for(survival.design))
        super().__init__(survival, rates, evaluator.variants.lasts_ns)
        self.evaluator = evaluator
        self._settings = settings

    def complete(self, cases: Sequence[Case]) -> dict[Case, TrialSummary]:
        """Return the possible ones of some cases with the usual trials, or many if those differ."""
        possible = [case for case in cases if self.add(*case)]

        def summarise(case: Case) -> TrialSummary:
            fault, placement = case
            return TrialSummary(self.outcomes[fault][placement])

        self.extend(possible, many=False)
        self.extend([case for case in possible if summarise(case).varies], many=True)
        return {case: summarise(case) for case in possible}

    def add(self, fault: Fault, placement: Placement) -> bool:
        """Try a fault in a placement, unless that is done. Return whether it is possible."""
        if placement in self.outcomes.get(fault, ()):
            return True

        scenario = Scenario(self._settings, placement)
        mode = self.evaluator.variants.faults(scenario).get(fault)
        outcome = self.evaluator.trials.replay_one(scenario, mode) if mode else None
        if outcome:
            self.outcomes[fault][placement] = outcome
        return outcome is not None

    def yields_to_operator(self, summary: TrialSummary, placement: Placement) -> bool:
        """Return whether operators on call end the usual outage of a fault before a late repair."""
        needs_repair = summary.is_usual(Harm.DOWN) and Harm.DOWN not in summary.ended_by_operator
        if not needs_repair:
            return False

        case = FaultCase(summary.outcome, placement)
        (attended,) = self.evaluator.trials.attend([case], self._settings)
        return bool(attended.yields_to_operator)

    def extend(self, cases: Iterable[Case], *, many: bool) -> None:
        """Give some faults the usual trials, or many. Those of one placement share their worlds."""
        if many:
            self._extend_by(cases, extend_varying)
        else:
            self.extend_to(cases, self.evaluator.seeds)

    def extend_to(self, cases: Iterable[Case], seeds: range) -> None:
        """Give some faults at least these seeds."""
        self._extend_by(cases, partial(extend_trials, seeds=seeds))

    def _extend_by(self, cases: Iterable[Case], extend: _Extension) -> None:
        by_placement = defaultdict[Placement, list["FaultOutcome"]](list)
        for fault, placement in cases:
            if self.add(fault, placement):
                by_placement[placement].append(self.outcomes[fault][placement])

        for placement, outcomes in by_placement.items():
            scenario = Scenario(self._settings, placement)
            extended = extend(self.evaluator, scenario, outcomes)
            for mode, outcome in extended.items():
                self.outcomes[mode.fault][placement] = outcome


def list_rows(designs: Sequence[DesignTrials], examples: Collection[Case] = ()) -> list[Row]:
    """Return a row for each fault. One that seems to get worse has the usual number of trials.

    The ``examples`` of the findings are tried in their own placements too.
    """
    for trials in designs:
        for fault, placement in examples:
            if fault in trials.outcomes:
                trials.add(fault, placement)
    _align_trials(designs)

    rows = match_rows(designs)

    suspects = [row for row in rows if row.gets_worse]
    _extend_rows(suspects, designs, many=False)
    return reread_rows(rows, designs)


def _align_trials(designs: Sequence[DesignTrials]) -> None:
    """Try each harmful case of one design in the others, so that none is better by omission."""
    harmful = []
    for trials in designs:
        for fault, outcomes in trials.outcomes.items():
            if INITIAL not in outcomes:
                continue
            cell = summarise_placements(outcomes)
            if cell.harms or cell.moved:
                keys = cell.trials if cell.harms else (INITIAL, *cell.harmful_placements)
                harmful += [(fault, key) for key in keys]

    for trials in designs:
        for fault, placement in harmful:
            trials.add(fault, placement)


def complete_rows(rows: Sequence[Row], designs: Sequence[DesignTrials]) -> list[Row]:
    """Return some rows with enough trials to show them: many in every design, if any differ."""
    rows = _extend_rows(rows, designs, many=False)
    _extend_rows([row for row in rows if row.varies], designs, many=True)
    return reread_rows(rows, designs)


def _extend_rows(rows: Sequence[Row], designs: Sequence[DesignTrials], *, many: bool) -> list[Row]:
    for column, trials in enumerate(designs):
        cases = [*_list_cases(row, column, many=many) for row in rows]
        trials.extend(cases, many=many)
    return reread_rows(rows, designs)


def _list_cases(row: Row, column: int, *, many: bool) -> Iterator[Case]:
    """Yield the placements that any cell of a row states; for ``many``, those with a share."""
    fault = row.faults[column]
    if fault is None:
        return

    for placement in sorted({*row.placements, *row.worse_placements}):
        tried = [cell.trials[placement] for cell in row.known_cells if placement in cell.trials]
        if not many or any(trials.varies for trials in tried):
            yield fault, placement
