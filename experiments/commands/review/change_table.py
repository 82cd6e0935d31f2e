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
    measure,
)
from sengu.experiments.fixes.text.proposals import (
    Proposal,
    describe_steps,
)
from sengu.experiments.fmea.differences.annual_effect import AnnualEffect
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review
    from sengu.models.assembly.design.design import DesignSpec

_COLUMNS: Final = (DOWNTIME, WORST_YEAR, SPLIT_BRAIN_RISK, WRITES_LOST)
"""The metric of each column."""


class ChangeCell(NamedTuple):
    """An annual figure after a change.

    ``mark`` is "better" or "worse" if the change has that effect on the figure. ``bar_share`` is
    the length of its bar, relative to the largest figure of the column; a cost has no bar.
    """

    number: HeadlineNumber
    mark: str = ""
    bar_share: float | None = None


class _Row(NamedTuple):
    """A change, and the design after it. The row of the unchanged design has no proposal."""

    proposal: Proposal | None
    design: DesignSpec
    effect: AnnualEffect


def list_change_rows(
    review: Review, profile: str
) -> Iterator[tuple[Proposal | None, list[ChangeCell]]]:
    """Yield the row of the unchanged design, and that of each step."""
    rows = list(_list_rows(review, profile))

    largest = {}
    for harm in _COLUMNS:
        largest[harm] = max(measure(review, row.effect.after, harm) for row in rows)

    for row in rows:
        yield row.proposal, list(_list_cells(review, row, largest))


def _list_rows(review: Review, profile: str) -> Iterator[_Row]:
    unchanged = review.annual[review.subject, profile]
    yield _Row(None, review.specs[review.subject], AnnualEffect(unchanged, unchanged))

    previous = unchanged
    for step in describe_steps(review.changes):
        design, years = review.changed[step.settings]
        yield _Row(step, design, AnnualEffect(previous, years[profile]))
        previous = years[profile]


def _list_cells(review: Review, row: _Row, largest: dict[Metric, float]) -> Iterator[ChangeCell]:
    """Yield a cell for each harm, and one for the cost if there are prices."""
    year = row.effect.after
    marks = dict.fromkeys(row.effect.better, "better") | dict.fromkeys(row.effect.worse, "worse")
    downtime, risk, lost_writes = list_headline_numbers(review, year)
    numbers = downtime, build_bad_year(year), risk, lost_writes

    for number, harm in zip(numbers, _COLUMNS, strict=True):
        bar_share = measure(review, year, harm) / (largest[harm] or 1.0)
        yield ChangeCell(number, mark=marks.get(harm, ""), bar_share=bar_share)

    prices = review.plan.prices
    if prices.host or prices.minute:
        _, cost = build_cost(year, len(list_paid_hosts(row.design)), prices)
        yield ChangeCell(cost)
