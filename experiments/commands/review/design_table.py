"""The table of the review page that has a row for each design and profile."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.api.prices import list_paid_hosts
from sengu.experiments.commands.review.annual_figures import (
    HeadlineNumber,
    build_bad_year,
    build_cost,
    list_headline_numbers,
    loses_many_writes,
    measure,
)
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN_RISK, WORST_YEAR, WRITES_LOST
from sengu.experiments.study.analysis.materiality import ANNUAL_SHARE
from sengu.experiments.study.analysis.promise import format_exact_percent

if TYPE_CHECKING:
    from sengu.experiments.annual.estimate import YearlyTotal
    from sengu.experiments.commands.review.review import Review
    from sengu.models.assembly.design.design import DesignSpec


class DesignRow(NamedTuple):
    """A design under a profile. Each cell has a value, of which less is better, and its text."""

    design: str
    profile: str
    cells: list[tuple[float, HeadlineNumber]]


def build_rows(review: Review) -> list[DesignRow]:
    """Return a row for each design under each profile."""
    points = [(*point, review.designs[point[0]].spec, y) for point, y in review.annual.items()]
    rows = [DesignRow(point[0], point[1], [*_list_cells(review, *point)]) for point in points]
    if len({*(hosts := [len(list_paid_hosts(point[2])) for point in points])}) > 1:
        for each, count in zip(rows, hosts, strict=True):
            each.cells.append((count, HeadlineNumber("hosts", str(count))))
    return rows


def is_best(rows: list[DesignRow], row: DesignRow, column: int) -> bool:
    """Return whether a cell has the least value under its profile, and another cell does not.

    Values that print the same, or whose difference is too small to matter, are equal.
    """
    if row.cells[column][1].is_missed_slo:  # a missed SLO must not look good
        return False
    cells = [other.cells[column] for other in rows if other.profile == row.profile]
    known = [cell for cell in cells if cell[0] < math.inf]
    least, printed = min(((value, number.estimate) for value, number in known), default=(0, ""))
    best = [c for c in known if c[1].estimate == printed or c[0] - least <= ANNUAL_SHARE * c[0]]
    return row.cells[column] in best and len(best) < len(known)


def has_heavy_tail(rows: list[DesignRow]) -> bool:
    """Return whether a row has more downtime on average than in a bad year."""
    return any(row.cells[0][0] > row.cells[1][0] for row in rows)


def _list_cells(
    review: Review, name: str, profile: str, design: DesignSpec, year: YearlyTotal
) -> Iterator[tuple[float, HeadlineNumber]]:
    downtime, risk, lost = list_headline_numbers(review, year)
    yield measure(review, year, DOWNTIME), downtime
    yield measure(review, year, WORST_YEAR) if year.distribution else math.inf, build_bad_year(year)
    yield measure(review, year, SPLIT_BRAIN_RISK), risk
    # A few writes are far within every interval, so no design is marked as the best.
    yield measure(review, year, WRITES_LOST) if loses_many_writes(review) else math.inf, lost
    if review.plan.slo:
        label = f"misses the {format_exact_percent(review.plan.slo.share)} SLO"
        cell = math.inf, HeadlineNumber(label, "-", "not checked")
        for slo in review.results.slo_results:
            if (slo.design, slo.profile) == (name, profile):
                doubt = "undecided: uncertain rates" if slo.to_count else "undecided"
                status = {"yes": "met", "no": "not met"}.get(slo.answer, doubt)
                number = HeadlineNumber(label, slo.rate, status, is_missed_slo=slo.answer == "no")
                cell = slo.months.share, number
        yield cell
    if (prices := review.plan.prices).host or prices.minute:
        yield build_cost(year, len(list_paid_hosts(design)), prices)
