"""The table of the review page that has a row for each design and profile."""

import math
from collections.abc import Collection, Iterator
from typing import Final, NamedTuple

from sengu.experiments.advice.steps.step import list_paid_hosts
from sengu.experiments.commands.review.annual_figures import (
    HeadlineNumber,
    build_bad_year,
    build_cost,
    list_headline_numbers,
    loses_many_writes,
    measure,
    shows_costs,
)
from sengu.experiments.estimate.analysis.promise import format_exact_percent
from sengu.experiments.estimate.decisions.materiality import ANNUAL_SHARE
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN_RISK,
    WORST_YEAR,
    WRITES_LOST,
    Metric,
)
lazy from sengu.experiments.commands.review.review import Review

_UNRANKED: Final = math.inf


class DesignCell(NamedTuple):
    """A figure as it is printed, and the value by which it is ranked.

    A lower value is better. A cell with the value `_UNRANKED` is never marked as the best.

    Attributes:
        beaten: the designs that are clearly worse, if the designs were compared in this figure.
        bounds: otherwise, its confidence interval; None if it is exact.
    """

    value: float
    number: HeadlineNumber
    beaten: Collection[str] | None = None
    bounds: tuple[float, float] | None = None


class DesignRow(NamedTuple):
    """The figures of a design under a profile, starting with mean downtime and the bad year."""

    design: str
    profile: str
    cells: list[DesignCell]


def build_rows(review: Review) -> list[DesignRow]:
    """Return a row for each design under each profile."""
    host_counts = {name: len(list_paid_hosts(spec)) for name, spec in review.specs.items()}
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
    """Return whether a cell is clearly better than another of its profile, and none beats it."""
    if row.cells[column].number.is_missed_slo:  # a missed SLO must not look good
        return False

    rivals = [other for other in rows if other.profile == row.profile]
    is_beaten = any(_beats(rival, row, column) for rival in rivals)
    return not is_beaten and any(_beats(row, rival, column) for rival in rivals)


def _beats(row: DesignRow, rival: DesignRow, column: int) -> bool:
    """Return whether a row's advantage is visible, significant and large enough to matter."""
    cell = row.cells[column]
    other = rival.cells[column]
    if _UNRANKED in (cell.value, other.value) or cell.number.estimate == other.number.estimate:
        return False
    if cell.beaten is not None:
        return rival.design in cell.beaten

    high = cell.bounds[1] if cell.bounds else cell.value
    other_low = other.bounds[0] if other.bounds else other.value
    return high < other_low and other.value - cell.value > ANNUAL_SHARE * other.value


def has_best(rows: list[DesignRow]) -> bool:
    """Return whether any cell is marked as the best."""
    return any(is_best(rows, row, column) for row in rows for column in range(len(row.cells)))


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

    advice = review.recommendations.get(profile)
    clear = advice.clear if advice else {}

    def list_beaten(metric: Metric) -> list[str]:
        return [rival for rival in review.designs if metric in clear.get((name, rival), ())]

    yield DesignCell(measure(review, year, DOWNTIME), downtime, list_beaten(DOWNTIME))
    yield DesignCell(bad_year_value, build_bad_year(year), list_beaten(WORST_YEAR))
    yield DesignCell(measure(review, year, SPLIT_BRAIN_RISK), risk, list_beaten(SPLIT_BRAIN_RISK))
    yield DesignCell(writes_value, lost_writes, list_beaten(WRITES_LOST))

    if review.plan.slo:
        yield _build_slo_cell(review, name, profile, review.plan.slo.share)

    if shows_costs(review):
        prices = review.plan.prices
        cost, number = build_cost(year, hosts, prices)
        outages = year.interval_of(DOWNTIME).scaled(prices.minute / 60)
        fixed = cost - outages.estimate
        bounds = fixed + (outages.low or 0.0), fixed + (outages.high or outages.estimate)
        yield DesignCell(cost, number, bounds=bounds)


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
    if slo.needs_bounds(results.values()):
        number = number._replace(remark=slo.bounds)
    return DesignCell(slo.months.share, number, bounds=(slo.months.low, slo.months.high))
