"""The rows of the outcome table: the single faults of some designs, the most important first."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from itertools import permutations
from typing import Final, NamedTuple

from sengu.experiments.assessment.differences.counterparts import match_faults
from sengu.experiments.assessment.findings.finding import SHOWN, Finding
from sengu.experiments.outcomes.clauses import list_stores_by_master
from sengu.experiments.outcomes.comparison import WIDE, is_worse
from sengu.experiments.outcomes.fault import Fault
from sengu.experiments.outcomes.fault_outcome import FaultOutcome
from sengu.experiments.outcomes.fault_result import FATAL, Harm
from sengu.experiments.outcomes.placed_results import PlacedResults
from sengu.experiments.outcomes.placements import INITIAL, Placement
from sengu.experiments.outcomes.rates import FaultRates
from sengu.experiments.outcomes.trial_summary import TrialSummary, summarise_placements
from sengu.experiments.results.wording import MAX_STORES
lazy from sengu.experiments.assessment.verdict.survival import Survival

_MAX_WORSE: Final = 3
"""Heuristic: so many faults that get worse precede the losses; the others follow them."""

Case = tuple[Fault, Placement]
"""A fault, and where the masters are when it occurs."""


class TriedFaults:
    """The trials of one design so far, of faults that are repaired after ``lasts_ns``."""

    def __init__(self, survival: Survival, rates: FaultRates, lasts_ns: int) -> None:
        self.design = survival.design
        self.rates = rates
        self.lasts_ns = lasts_ns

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

    def list_cases(self, fault: Fault, stores: Collection[str] = ()) -> list[Case]:
        """Return a fault in each placement. It follows the masters of some ``stores``."""
        faults = {
            placement: fault
            for placement in self.outcomes[fault]
            if placement.moves.keys().isdisjoint(stores)
        }
        for placement in self.placements:
            if placement.store in stores and not placement.others:
                faults[placement] = fault.move_to(placement.host)
        return [(own, placement) for placement, own in faults.items()]

    def read(self, fault: Fault, stores: Collection[str] = ()) -> PlacedResults[TrialSummary]:
        """Summarise the trials of those cases so far."""
        outcomes = {
            placement: self.outcomes[own][placement]
            for own, placement in self.list_cases(fault, stores)
            if placement in self.outcomes.get(own, ())
        }
        return summarise_placements(outcomes)


class Row(NamedTuple):
    """One fault in each design.

    Attributes:
        fault: its name in the first design that has its target.
        faults, cells: its name and its trials in each design; None if that lacks the target.
    """

    fault: Fault
    faults: tuple[Fault | None, ...]
    cells: tuple[PlacedResults[TrialSummary] | None, ...]

    @property
    def known_cells(self) -> list[PlacedResults[TrialSummary]]:
        """The cells of the designs that have the fault."""
        return [cell for cell in self.cells if cell]

    @property
    def harms(self) -> set[Harm]:
        """The harms in any design."""
        return {*cell.harms for cell in self.known_cells}

    @property
    def placements(self) -> list[Placement]:
        """The placements that any cell states, the initial one first, and any that gets worse."""
        stated = [*cell.stated for cell in self.known_cells]
        for cell in filter(None, self.cells[1:]):
            worse = cell.list_worse_placements(self.cells[0], WIDE)
            if set(worse).isdisjoint(stated):
                stated += worse
        return list(dict.fromkeys(stated))

    @property
    def worse_placements(self) -> list[Placement]:
        """All placements in which any design does much worse than the first."""
        changed = filter(None, self.cells[1:])
        return [*cell.list_worse_placements(self.cells[0], WIDE) for cell in changed]

    @property
    def loses_writes(self) -> bool:
        """Whether any design usually loses a notable number of writes."""
        return any(cell.loses_writes for cell in self.known_cells)

    @property
    def varies(self) -> bool:
        """Whether the trials of any design end in different ways."""
        return any(cell.varies for cell in self.known_cells)

    def is_worse(self, column: int) -> bool:
        """Return whether a design does much worse than the first."""
        first, cell = self.cells[0], self.cells[column]
        return cell is not None and cell.is_worse(first, WIDE)

    @property
    def gets_worse(self) -> bool:
        """Whether any design does much worse than the first."""
        return any(map(self.is_worse, range(1, len(self.cells))))

    @property
    def differs(self) -> bool:
        """Whether any design does much worse than another, overall or in one placement."""
        for cell, other in permutations(self.known_cells, 2):
            shared = [key for key in cell.moved if key in other.trials]
            pairs = [(other.trials[key], cell.trials[key]) for key in shared]
            if cell.is_worse(other, WIDE) or any(is_worse(*pair, WIDE) for pair in pairs):
                return True
        return False

    @property
    def differs_as_designed(self) -> bool:
        """Whether it `differs` with no master moved."""
        pairs = permutations(self.known_cells, 2)
        return any(is_worse(other.initial, cell.initial, WIDE) for cell, other in pairs)


def match_rows(designs: Sequence[TriedFaults]) -> list[Row]:
    """Return a row for each fault that was tried; designs with other hosts are matched by role."""
    rows = []
    for match in match_faults([(trials.design, trials.table) for trials in designs]):
        faults = tuple(outcome.mode.fault if outcome else None for outcome in match.found)
        rows.append(_read_row(match.faults[0], faults, designs))
    return rows


def reread_rows(rows: Iterable[Row], designs: Sequence[TriedFaults]) -> list[Row]:
    """Return some rows with all the trials that the designs have by now."""
    return [_read_row(row.fault, row.faults, designs) for row in rows]


def _read_row(
    fault: Fault, faults: tuple[Fault | None, ...], designs: Sequence[TriedFaults]
) -> Row:
    cells = [trials.read(own) if own else None for own, trials in zip(faults, designs, strict=True)]
    return Row(fault=fault, faults=faults, cells=tuple(cells))


def list_example_cases(findings: Sequence[Finding]) -> list[Case]:
    """Return the single faults that the printed findings have as their examples."""
    singles = [finding for finding in findings[:SHOWN] if len(finding.outcome.mode.faults) == 1]
    return [(finding.fault, finding.placement) for finding in singles]


def rank_rows(
    rows: Sequence[Row], designs: Sequence[TriedFaults], examples: Collection[Fault]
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


def _select_masters(losses: Sequence[Row], first: TriedFaults) -> list[Row]:
    """Return the losses of the first design's masters with the longest outages."""
    master_hosts = list_stores_by_master(first.design)
    deaths = [row for row in losses if row.fault.host in master_hosts and row.cells[0]]
    deaths.sort(key=lambda row: row.known_cells[0].initial.severity, reverse=True)
    return deaths[:MAX_STORES]


def _drop_repeats(rows: Iterable[Row], earlier: Iterable[Row] = ()) -> list[Row]:
    seen = {row.fault for row in earlier}
    return list({row.fault: row for row in rows if row.fault not in seen}.values())
