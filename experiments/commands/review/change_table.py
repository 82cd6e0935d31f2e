"""The table of changes on the review page: the annual figures after each step."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.commands.review.annual_figures import (
    HeadlineNumber,
    build_bad_year,
    build_cost,
    list_headline_numbers,
)
from sengu.experiments.fixes.proposals import (
    Proposal,
    describe_separate_fixes,
    describe_steps,
)
from sengu.experiments.fmea.annual_effect import BAD_YEAR, AnnualEffect, measure_year

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.models.assembly.design.design import DesignSpec

_HARMS: Final = ("down_s", BAD_YEAR, "long_split_brains", "writes_lost")
"""The harm of each column."""


class ChangeCell(NamedTuple):
    """A figure, "better" or "worse" if its row's change has that effect, and its bar's length."""

    number: HeadlineNumber
    mark: str = ""
    bar_share: float | None = None


class _Row(NamedTuple):
    proposal: Proposal | None
    design: DesignSpec
    effect: AnnualEffect


def list_change_rows(
    review: Review, profile: str
) -> Iterator[tuple[Proposal | None, list[ChangeCell]]]:
    """Yield the row of the unchanged design, that of each step, and that of each separate fix."""
    rows = [*_list_rows(review, profile)]
    longest = {
        harm: max(_measure(review, row.effect.after, harm) for row in rows) for harm in _HARMS
    }
    for row in rows:
        yield row.proposal, [*_list_cells(review, row, longest)]


def _list_rows(review: Review, profile: str) -> Iterator[_Row]:
    unchanged = review.annual[review.subject, profile]
    yield _Row(None, review.specs[review.subject], AnnualEffect(unchanged, unchanged))
    previous = unchanged
    for step in describe_steps(review.changes):
        design, years = review.changed[step.settings]
        yield _Row(step, design, AnnualEffect(previous, years[profile]))
        previous = years[profile]
    for fix in describe_separate_fixes(review.changes):
        design, years = review.changed[fix.settings]
        yield _Row(fix, design, AnnualEffect(unchanged, years[profile]))


def _measure(review: Review, year: YearlyTotal, harm: str) -> float:
    if harm == "long_split_brains":
        return year.risk(review.plan.long_split_brain_s).estimate
    return measure_year(year, harm)


def _list_cells(review: Review, row: _Row, longest: dict[str, float]) -> Iterator[ChangeCell]:
    year = row.effect.after
    marks = dict.fromkeys(row.effect.gains, "better") | dict.fromkeys(row.effect.losses, "worse")
    downtime, risk, lost = list_headline_numbers(review, year)
    numbers = downtime, build_bad_year(year), risk, lost
    for number, harm in zip(numbers, _HARMS, strict=True):
        share = _measure(review, year, harm) / (longest[harm] or 1.0)
        yield ChangeCell(number, marks.get(harm, ""), share)
    if (prices := review.plan.prices).host or prices.minute:
        yield ChangeCell(build_cost(year, len(list_paid_hosts(row.design)), prices)[1])
