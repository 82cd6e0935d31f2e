"""The table of the review page that has a row for each design and profile."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, NamedTuple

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
    from sengu.experiments.commands.review.review import Review

_UNRANKED: Final = math.inf


class DesignCell(NamedTuple):
    """A figure as it is printed, and the value by which it is ranked.

    A lower value is better. A cell with the value `_UNRANKED` is never marked as the best.
    """

    value: float
    number: HeadlineNumber


class DesignRow(NamedTuple):
    """The figures of a design under a profile, starting with mean downtime and the bad year."""

    design: str
    profile: str
    cells: list[DesignCell]


def build_rows(review: Review) -> list[DesignRow]:
    """Return a row for each design under each profile."""
    host_counts = {name: len(list_paid_hosts(review.designs[name].spec)) for name in review.designs}
    host_counts_differ = len(set(host_counts.values())) > 1

    rows = []
    for name, profile in review.annual:
        hosts = host_counts[name]
        cells = list(_list_cells(review, name, profile, hosts))
        if host_counts_differ:
            cells.append(DesignCell(hosts, HeadlineNumber("hosts", str(hosts))))
        rows.append(DesignRow(design=name, profile=profile, cells=cells))
    return rows


def is_best(rows: list[DesignRow], row: DesignRow, column: int) -> bool:
    """Return whether a cell has the least value under its profile, and another cell does not.

    Values that print the same, or whose difference is too small to matter, are equal.
    """
    if row.cells[column].number.is_missed_slo:  # a missed SLO must not look good
        return False

    cells = [other.cells[column] for other in rows if other.profile == row.profile]
    ranked = [cell for cell in cells if cell.value < _UNRANKED]
    if not ranked:
        return False
    least = min(ranked, key=lambda cell: (cell.value, cell.number.estimate))

    best = []
    for cell in ranked:
        prints_the_same = cell.number.estimate == least.number.estimate
        is_close = cell.value - least.value <= ANNUAL_SHARE * cell.value
        if prints_the_same or is_close:
            best.append(cell)
    return row.cells[column] in best and len(best) < len(ranked)


def has_heavy_tail(rows: list[DesignRow]) -> bool:
    """Return whether a row has more downtime on average than in a bad year."""
    for row in rows:
        mean, bad_year, *_ = row.cells
        if mean.value > bad_year.value:
            return True
    return False


def _list_cells(review: Review, name: str, profile: str, hosts: int) -> Iterator[DesignCell]:
    """Yield the annual figures of a design, and its SLO and cost if the user asked for them."""
    year = review.annual[name, profile]
    downtime, risk, lost_writes = list_headline_numbers(review, year)
    bad_year_value = measure(review, year, WORST_YEAR) if year.distribution else _UNRANKED
    # A few writes are far within every interval, so no design is marked as the best.
    writes_value = measure(review, year, WRITES_LOST) if loses_many_writes(review) else _UNRANKED

    yield DesignCell(measure(review, year, DOWNTIME), downtime)
    yield DesignCell(bad_year_value, build_bad_year(year))
    yield DesignCell(measure(review, year, SPLIT_BRAIN_RISK), risk)
    yield DesignCell(writes_value, lost_writes)

    if review.plan.slo:
        yield _build_slo_cell(review, name, profile, review.plan.slo.share)

    prices = review.plan.prices
    if prices.host or prices.minute:
        cost, number = build_cost(year, hosts, prices)
        yield DesignCell(cost, number)


def _build_slo_cell(review: Review, name: str, profile: str, availability: float) -> DesignCell:
    """Return how often a design misses the SLO, with the verdict in place of an interval."""
    label = f"misses the {format_exact_percent(availability)} SLO"
    results = {(slo.design, slo.profile): slo for slo in review.results.slo_results}
    slo = results.get((name, profile))
    if slo is None:
        return DesignCell(_UNRANKED, HeadlineNumber(label, "-", interval="not checked"))

    if slo.answer == "yes":
        status = "met"
    elif slo.answer == "no":
        status = "not met"
    elif slo.to_count:
        status = "undecided: uncertain rates"
    else:
        status = "undecided"

    number = HeadlineNumber(label, slo.rate, interval=status, is_missed_slo=slo.answer == "no")
    return DesignCell(slo.months.share, number)
