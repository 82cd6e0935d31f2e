"""The outcome table at the top of the review page."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import zip_longest
from typing import TYPE_CHECKING

from sengu.experiments.commands.review.fault_table import FaultCell
from sengu.experiments.fmea.tables import annual_rows
from sengu.experiments.fmea.tables.contrast import contrast_designs, list_remarks
from sengu.experiments.fmea.trials.trial_summary import Harm, TrialSummary

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.experiments.fmea.tables.outcome_table import OutcomeTable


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


def build_annual_rows(review: Review) -> list[list[FaultCell]]:
    """Return the year without and with the changes; none if the table lacks their column."""
    effect = review.changes.effect
    if effect is None or len(review.annual) > 1:
        return []

    years = [review.annual[review.subject, review.first_profile], effect.after]
    rows = annual_rows.list_annual_rows(years, review.plan.long_split_brain_s)
    return [[FaultCell(text) for text in row] for row in rows]


def list_contrast_remarks(review: Review) -> list[str]:
    """Return what the single faults of several designs show besides the table."""
    outcomes = {name: design.outcomes for name, design in review.designs.items()}
    return list_remarks(contrast_designs(review.specs, outcomes), review.table)
