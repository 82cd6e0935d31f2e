"""The table of changes on the review page: the annual figures with each, estimated in full."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.commands.review.annual_figures import (
    HeadlineNumber,
    build_bad_year,
    build_cost,
    list_headline_numbers,
)
from sengu.experiments.fixes.proposals import Proposal, list_proposals
from sengu.experiments.fmea.annual_effect import BAD_YEAR, AnnualEffect

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.models.assembly.design.design import DesignSpec

_HARMS: Final = ("down_s", BAD_YEAR, "long_split_brains", "writes_lost")
"""The harm of each column."""

Cells = list[tuple[HeadlineNumber, str]]
"""Figures, each marked as "better" or "worse" than without the change, or with "" for neither."""


def list_change_rows(review: Review, profile: str) -> Iterator[tuple[Proposal | None, Cells]]:
    """Yield the row of the unchanged design, and that of each change."""
    before = review.annual[review.subject, profile]
    yield None, _list_cells(review, review.specs[review.subject], before, {})
    for proposal in list_proposals(review.findings):
        design, years = review.changed[proposal.remedy.change.settings]
        effect = AnnualEffect(before, years[profile])
        marks = dict.fromkeys(effect.gains, "better") | dict.fromkeys(effect.losses, "worse")
        yield proposal, _list_cells(review, design, effect.after, marks)


def _list_cells(
    review: Review, design: DesignSpec, year: YearlyTotal, marks: dict[str, str]
) -> Cells:
    downtime, risk, lost = list_headline_numbers(review, year)
    numbers = downtime, build_bad_year(year), risk, lost
    cells = [(number, marks.get(harm, "")) for number, harm in zip(numbers, _HARMS, strict=True)]
    if (prices := review.plan.prices).host or prices.minute:
        cells.append((build_cost(year, len(list_paid_hosts(design)), prices)[1], ""))
    return cells
