"""The outcome table of the review page, and all its rows for the appendix."""

from collections.abc import Iterator
from itertools import zip_longest
from typing import NamedTuple

from sengu.experiments.outcomes.fault_result import Harm
from sengu.experiments.outcomes.outcomes import FaultCase
from sengu.experiments.outcomes.trial_summary import TrialSummary
from sengu.experiments.text.outcomes.fault_table import list_lines, select_harmful
lazy from sengu.experiments.assessment.verdict.verdict import DesignVerdict
lazy from sengu.experiments.text.outcomes.outcome_table import OutcomeTable


class FaultCell(NamedTuple):
    """A cell's text, and its CSS class; each may be empty."""

    text: str
    colour: str = ""


def build_fault_rows(
    verdict: DesignVerdict, table: OutcomeTable, column: int
) -> Iterator[list[FaultCell]]:
    """Yield the label and the outcome of every harmful fault, as ``--all`` prints them.

    A fault that the design's ``column`` of the outcome table shows has the same trials as there.
    """
    cells = (row.cells[column] for line in table.lines for row in line.rows)
    shown = {
        (trials.outcome.fault, placement): trials.outcome
        for cell in filter(None, cells)
        for placement, trials in cell.trials.items()
    }

    outcomes = verdict.survival.outcomes
    cases = [
        FaultCase(shown.get((outcome.fault, placement), outcome), placement)
        for outcome, placement in select_harmful(outcomes)
    ]
    for line in list_lines(cases, outcomes.design):
        colour = _choose_colour(TrialSummary(line.cases[0].outcome))
        yield [FaultCell(line.label), FaultCell(line.text, colour)]


def build_outcome_rows(table: OutcomeTable) -> Iterator[list[FaultCell]]:
    """Yield the label and the cells of each row; a usual harm has a colour."""
    for line in table.lines:
        cells = zip_longest(line.texts, line.trials)
        yield [
            FaultCell(line.label),
            *(FaultCell(text, _choose_colour(trials)) for text, trials in cells),
        ]


def _choose_colour(trials: TrialSummary | None) -> str:
    usual = list(filter(trials.is_usual, trials.harms)) if trials else []
    if Harm.TWO_MASTERS in usual:
        return "split"
    return "down" if usual else ""
