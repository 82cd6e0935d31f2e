"""The table of changes on the review page: the annual figures after the main steps."""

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
    """The steps since the previous row, and the design after them; the first row has none."""

    steps: list[Proposal]
    design: DesignSpec
    effect: AnnualEffect


def list_change_rows(
    review: Review, profile: str
) -> Iterator[tuple[list[Proposal], list[ChangeCell]]]:
    """Yield the row of the unchanged design, and those after the main steps."""
    rows = list(_list_rows(review, profile))

    largest = {}
    for harm in _COLUMNS:
        largest[harm] = max(measure(review, row.effect.after, harm) for row in rows)

    for row in rows:
        yield row.steps, list(_list_cells(review, row, largest))


def _list_rows(review: Review, profile: str) -> Iterator[_Row]:
    unchanged = review.annual[review.subject, profile]
    yield _Row([], review.specs[review.subject], AnnualEffect(unchanged, unchanged))

    previous = unchanged
    steps: list[Proposal] = []
    for step in describe_steps(review.changes):
        steps.append(step)
        if step.settings in review.changed:
            design, years = review.changed[step.settings]
            yield _Row(steps, design, AnnualEffect(previous, years[profile]))
            previous = years[profile]
            steps = []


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
