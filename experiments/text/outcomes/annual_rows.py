"""The annual rows of the outcome table. Each interval has the unit of its estimate."""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final

from sengu.experiments.assessment.incidents.harm_groups import count_total_losses
from sengu.experiments.estimate.analysis.first_year import list_erased_stores
from sengu.experiments.estimate.annual.amounts import format_like, write_downtime, write_mean
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.phrases import join_first
from sengu.experiments.results.estimate_text import write_probability
from sengu.experiments.results.formatting import format_rate, short_number
from sengu.experiments.results.margins import NOTEWORTHY
from sengu.experiments.results.metrics import (
    DATA_LOST,
    DOWNTIME,
    LONG_SPLIT_BRAIN_S,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.text.estimates.annual_table import format_wide_range

ANNUAL_HEADING: Final = "An average year (95 % CI)"


def list_annual_rows(
    years: Sequence[YearlyTotal], long_s: float = LONG_SPLIT_BRAIN_S
) -> list[list[str]]:
    """Return the downtime, the split-brain risk and the lost writes, with a cell for each year."""
    return [
        [DOWNTIME.name, *(write_downtime(year).join() for year in years)],
        [SPLIT_BRAIN_RISK.name, *(_write_risk(year.risk(long_s)) for year in years)],
        [WRITES_LOST.name, *(_write_losses(year) for year in years)],
    ]


def format_rate_range(year: YearlyTotal) -> str:
    """Format the range of the downtime under uncertain rates; empty if there is none."""
    mean_s = year.mean_of(DOWNTIME)
    if not mean_s:
        return ""

    return format_wide_range(year.rate_range_of(DOWNTIME), partial(format_like, mean_s=mean_s))


def _write_risk(risk: Interval) -> str:
    """Write a probability; like that of the downtime, its interval does not repeat the unit."""
    text = write_probability(risk)
    if risk.estimate and text.remark:
        text = text._replace(remark=text.remark.removesuffix(" %"))
    return text.join()


def _write_losses(year: YearlyTotal) -> str:
    """Write the lost writes. A loss of all data would dwarf the others, so it has a frequency."""
    erased = list_erased_stores(year)
    if not erased:
        return write_mean(year, WRITES_LOST).join()
    return "; ".join(_list_total_losses(year, erased))


def _list_total_losses(year: YearlyTotal, erased: Sequence[str]) -> Iterator[str]:
    """Yield the frequency of total losses, and the writes that are lost otherwise."""
    stores_by_rate: dict[str, list[str]] = {}
    for store in erased:
        per_year = count_total_losses(year, store)
        stores_by_rate.setdefault(f", {format_rate(per_year)}" if per_year else "", []).append(
            store
        )
    for rate, stores in stores_by_rate.items():
        yield f"all data of {join_first(stores)}{rate}"

    total_losses = sum(year.mean_of(DATA_LOST.of_store(store)) for store in erased)
    others = year.mean_of(WRITES_LOST) - total_losses
    if others >= NOTEWORTHY[WRITES_LOST]:
        yield f"also {short_number(others)} a year"
