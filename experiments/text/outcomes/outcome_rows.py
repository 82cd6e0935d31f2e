"""The rows of the outcome table: the single faults of some designs, the most important first."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import permutations
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.counterparts import match_faults
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario, Settings
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.assessment.verdict.evidence import extend_trials, extend_varying
from sengu.experiments.outcomes.clauses import list_stores_by_master
from sengu.experiments.outcomes.failure_modes import FailureMode
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.survey import FaultOutcome
from sengu.experiments.outcomes.trial_summary import FATAL, Harm, TrialSummary
from sengu.experiments.results.wording import MAX_STORES
from sengu.experiments.text.outcomes.outcome_cell import OutcomeCell
lazy from sengu.experiments.assessment.verdict.survival import Survival

_MAX_WORSE: Final = 3
"""Heuristic: so many faults that get worse precede the losses; the others follow them."""

Case = tuple[Fault, Placement]
"""A fault, and where the masters are when it occurs."""


type _Extension = Callable[
    [FixEvaluator, Scenario, list[FaultOutcome]], Mapping[FailureMode, FaultOutcome]
]


class DesignTrials:
    """The trials of one design: those of its verdict, and further ones that the table needs.

    The design is that of the ``evaluator``, with some ``settings``.
    """

    def __init__(
        self, evaluator: FixEvaluator, survival: Survival, settings: Settings = ()
    ) -> None:
        self.evaluator = evaluator
        self.design = survival.design
        self.rates = FaultRates(self.design, evaluator.variants.profile_for(self.design))
        self._settings = settings

        self.outcomes = defaultdict[Fault, dict[Placement, "FaultOutcome"]](dict)
        for outcome, placement in survival.cases:
            if len(outcome.mode.faults) == 1:
                self.outcomes[outcome.mode.fault][placement] = outcome

    @property
    def table(self) -> list[FaultOutcome]:
        """The trials of each fault with the masters as designed."""
        return [trials[INITIAL] for trials in self.outcomes.values() if INITIAL in trials]

    @property
    def placements(self) -> list[Placement]:
        """The placements in which any fault was tried."""
        return sorted({*trials for trials in self.outcomes.values()})

    def read(self, fault: Fault) -> OutcomeCell:
        """Summarise the trials of a fault so far."""
        return OutcomeCell.of(self.outcomes[fault])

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


class Row(NamedTuple):
    """One fault in each design.

    Attributes:
        fault: its name in the first design that has its target.
        faults, cells: its name and its trials in each design; None if that lacks the target.
    """

    fault: Fault
    faults: tuple[Fault | None, ...]
    cells: tuple[OutcomeCell | None, ...]

    @property
    def known_cells(self) -> list[OutcomeCell]:
        """The cells of the designs that have the fault."""
        return [cell for cell in self.cells if cell]

    @property
    def harms(self) -> set[Harm]:
        """The harms in any design."""
        return {*cell.harms for cell in self.known_cells}

    @property
    def placements(self) -> list[Placement]:
        """The placements that any design's cell states, the initial one first."""
        return list(dict.fromkeys(key for cell in self.known_cells for key in cell.stated))

    @property
    def loses_writes(self) -> bool:
        """Whether any design usually loses a notable number of writes."""
        return any(cell.loses_writes for cell in self.known_cells)

    @property
    def varies(self) -> bool:
        """Whether the trials of any design end in different ways."""
        return any(cell.varies for cell in self.known_cells)

    def is_worse(self, column: int) -> bool:
        """Return whether a design does clearly worse than the first."""
        first, cell = self.cells[0], self.cells[column]
        return cell is not None and cell.is_worse(first)

    @property
    def gets_worse(self) -> bool:
        """Whether any design does clearly worse than the first."""
        return any(map(self.is_worse, range(1, len(self.cells))))

    @property
    def differs(self) -> bool:
        """Whether any design does clearly worse than another, overall or in one placement."""
        for cell, other in permutations(self.known_cells, 2):
            shared = [key for key in cell.moved if key in other.trials]
            pairs = [(cell.trials[key], other.trials[key]) for key in shared]
            if cell.is_worse(other) or any(own.is_worse(others) for own, others in pairs):
                return True
        return False

    @property
    def differs_as_designed(self) -> bool:
        """Whether it `differs` with no master moved."""
        pairs = permutations(self.known_cells, 2)
        return any(cell.initial.is_worse(other.initial) for cell, other in pairs)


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


def match_rows(designs: Sequence[DesignTrials]) -> list[Row]:
    """Return a row for each fault that was tried; designs with other hosts are matched by role."""
    rows = []
    for match in match_faults([(trials.design, trials.table) for trials in designs]):
        faults = tuple(outcome.mode.fault if outcome else None for outcome in match.found)
        rows.append(_read_row(match.faults[0], faults, designs))
    return rows


def _align_trials(designs: Sequence[DesignTrials]) -> None:
    """Try each harmful case of one design in the others, so that none is better by omission."""
    harmful = []
    for trials in designs:
        for fault, outcomes in trials.outcomes.items():
            if INITIAL not in outcomes:
                continue
            cell = OutcomeCell.of(outcomes)
            if cell.harms or cell.moved:
                harmful += [(fault, placement) for placement in cell.stated]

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

    for placement in sorted(row.placements):
        tried = [cell.trials[placement] for cell in row.known_cells if placement in cell.trials]
        if not many or any(trials.varies for trials in tried):
            yield fault, placement


def reread_rows(rows: Iterable[Row], designs: Sequence[DesignTrials]) -> list[Row]:
    """Return some rows with all the trials that the designs have by now."""
    return [_read_row(row.fault, row.faults, designs) for row in rows]


def _read_row(
    fault: Fault, faults: tuple[Fault | None, ...], designs: Sequence[DesignTrials]
) -> Row:
    cells = [trials.read(own) if own else None for own, trials in zip(faults, designs, strict=True)]
    return Row(fault=fault, faults=faults, cells=tuple(cells))


def list_example_cases(findings: Sequence[Finding]) -> list[Case]:
    """Return the single faults that the printed findings have as their examples."""
    singles = [finding for finding in findings[:SHOWN] if len(finding.outcome.mode.faults) == 1]
    return [(finding.fault, finding.placement) for finding in singles]


def rank_rows(
    rows: Sequence[Row], designs: Sequence[DesignTrials], examples: Collection[Fault]
) -> tuple[list[Row], list[Row]]:
    """Return the rows that a reader needs, and those that may fill the table; each by importance.

    ``examples`` are the faults that the findings name.
    """

    def count_per_year(row: Row) -> float:
        pairs = zip(row.faults, designs, strict=True)
        return max(trials.rates.per_year(fault) for fault, trials in pairs if fault)

    by_frequency = sorted(rows, key=lambda row: (-count_per_year(row), row.fault))
    losses = [row for row in by_frequency if row.fault.is_loss]
    others = [row for row in by_frequency if not row.fault.is_loss]

    # The losses that are usually fatal come first, and of those the sites.
    harmful_losses = [row for row in losses if row.harms or row.loses_writes]
    harmful_losses.sort(key=lambda row: (not _is_usually_fatal(row), row.fault.sort != "site"))

    worse = [row for row in others if row.gets_worse]
    worse.sort(key=lambda row: row.harms.isdisjoint(FATAL))
    required = [
        *(row for row in losses if row.gets_worse),
        *worse[:_MAX_WORSE],
        *(row for row in by_frequency if _is_example(row, examples)),
        *[row for row in others if Harm.DATA_LOST in row.harms][:1],
        *harmful_losses,
        *_select_masters(losses, designs[0]),
        *worse[_MAX_WORSE:],
    ]

    fatal = [row for row in others if not row.harms.isdisjoint(FATAL)]
    optional = [
        *(row for row in fatal if row.differs),
        *(row for row in losses if row.differs_as_designed),
        *fatal,
        *(row for row in others if row.loses_writes),
        *(row for row in others if row.differs),
    ]
    return _drop_repeats(required), _drop_repeats(optional, required)


def _is_example(row: Row, examples: Collection[Fault]) -> bool:
    """Return whether a design has the row's own fault among the examples, not only its equal."""
    return any(own in examples and own.kind == row.fault.kind for own in filter(None, row.faults))


def _is_usually_fatal(row: Row) -> bool:
    return any(cell.is_usually_fatal for cell in row.known_cells)


def _select_masters(losses: Sequence[Row], first: DesignTrials) -> list[Row]:
    """Return the losses of the first design's masters with the longest outages."""
    master_hosts = list_stores_by_master(first.design)
    deaths = [row for row in losses if row.fault.host in master_hosts and row.cells[0]]
    deaths.sort(key=lambda row: row.known_cells[0].initial.severity, reverse=True)
    return deaths[:MAX_STORES]


def _drop_repeats(rows: Iterable[Row], earlier: Iterable[Row] = ()) -> list[Row]:
    seen = {row.fault for row in earlier}
    return list({row.fault: row for row in rows if row.fault not in seen}.values())
