"""The annual figures of the review page."""

from collections.abc import Collection
from typing import TYPE_CHECKING, NamedTuple

from sengu.experiments.advice.steps.step import list_paid_hosts
from sengu.experiments.assessment.differences.annual_effect import measure_year
from sengu.experiments.assessment.differences.changes import FEW_WRITES
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.phrases import join_words
from sengu.experiments.results.estimate_text import write_amount, write_estimate
from sengu.experiments.results.formatting import Formatter, format_percent, format_seconds
from sengu.experiments.results.metrics import (
    DOWNTIME,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
    Metric,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.wording import formatter_for
from sengu.experiments.text.estimates.year_table import read_year
from sengu.models.assembly.design.design import DesignSpec
lazy from sengu.experiments.commands.base.prices import Prices

if TYPE_CHECKING:
    from sengu.experiments.commands.review.review import Review


class HeadlineNumber(NamedTuple):
    """An annual figure with its confidence interval and an optional remark."""

    label: str
    estimate: str
    interval: str = ""
    remark: str = ""
    is_missed_slo: bool = False


def format_risk(risk: float) -> str:
    """Format a split-brain risk; one that is too small to matter is ``under 0.01 %``."""
    return "under 0.01 %" if 0 < risk < 0.0001 else write_amount(risk, format_percent)


def list_headline_numbers(review: Review, year: YearlyTotal) -> list[HeadlineNumber]:
    """Return a design's annual downtime, split-brain risk and lost writes.

    The remarks of the last two name the data stores that are affected most.
    """
    long_s = review.plan.long_split_brain_s
    downtime = _build_mean(year, DOWNTIME)
    lost_writes = _build_mean(year, WRITES_LOST)
    risk = _build_risk(year, long_s)

    column = read_year(year, long_s)
    return [
        downtime,
        risk._replace(remark=column.describe_stores(SPLIT_BRAIN_RISK)),
        lost_writes._replace(remark=column.describe_stores(WRITES_LOST)),
    ]


def _build_risk(year: YearlyTotal, long_s: float) -> HeadlineNumber:
    """Return the probability that a year has a split brain of over ``long_s``."""
    risk = year.risk(long_s)
    number = build_number("split-brain risk", risk, format_percent)
    if risk.estimate:
        return number._replace(estimate=format_risk(risk.estimate))
    return number._replace(estimate=f"none over {format_seconds(long_s)}")


def loses_many_writes(review: Review) -> bool:
    """Return whether any design loses more than a few writes a year."""
    return any(year.mean_of(WRITES_LOST) > FEW_WRITES for year in review.annual.values())


def measure(review: Review, year: YearlyTotal, metric: Metric) -> float:
    """Return the estimate of a headline metric, in its unit."""
    if metric == SPLIT_BRAIN_RISK:
        return year.risk(review.plan.long_split_brain_s).estimate
    return measure_year(year, metric) / metric.scale


def _build_mean(year: YearlyTotal, harm: Metric) -> HeadlineNumber:
    return build_number(f"{harm.name} a year", year.interval_of(harm), formatter_for(harm))


def build_number(label: str, value: Interval, formatter: Formatter) -> HeadlineNumber:
    """Format an estimate and its confidence interval."""
    estimate, interval = write_estimate(value, formatter)
    if value.is_rough and value.is_too_wide:
        # A table has only the upper bound of so wide an interval, but a page has room for both.
        interval = f"rough, {value.ci(formatter, brief=True)}"
    return HeadlineNumber(label, estimate, interval)


def build_bad_year(year: YearlyTotal) -> HeadlineNumber:
    """Return the downtime that one year in twenty exceeds."""
    label = "in a bad year (1 in 20)"
    if year.distribution is None:
        return HeadlineNumber(label, "-")
    return build_number(label, year.distribution.quantile(0.95), format_seconds)


def shows_costs(review: Review) -> bool:
    """Return whether the user named prices, and every purchase has one."""
    prices = review.plan.prices
    return bool(prices.host or prices.minute) and not explain_missing_costs(review)


def explain_missing_costs(review: Review) -> str:
    """Say why the user's prices give no total; a purchase without a price would look free."""
    prices = review.plan.prices
    if not (prices.host or prices.minute):
        return ""

    unpriced = _list_unpriced([point.design for point in review.compared.points], prices)
    if not unpriced:
        return ""
    return f"No total cost is shown, because there is no price for {join_words(unpriced, 'or')}."


def _list_unpriced(designs: Collection[DesignSpec], prices: Prices) -> list[str]:
    """Return the kinds of purchase in which some designs differ, and that have no price."""
    unpriced = []
    if not prices.host and len({len(list_paid_hosts(design)) for design in designs}) > 1:
        unpriced.append("a host")
    if len({len(design.sites) for design in designs}) > 1:
        unpriced.append("a site")
    return unpriced


def build_cost(year: YearlyTotal, hosts: int, prices: Prices) -> tuple[float, HeadlineNumber]:
    """Return the annual cost of downtime and hosts, as a value and as a cell."""
    hosts_cost = hosts * prices.host
    downtime_cost = prices.minute * year.mean_of(DOWNTIME) / 60
    total = hosts_cost + downtime_cost

    # The hosts' part takes the place of an interval, below the total.
    breakdown = ""
    if hosts_cost and prices.minute:
        breakdown = f"hosts: {prices.format(hosts_cost)}"
    return total, HeadlineNumber("cost a year", prices.format_cell(total), interval=breakdown)


def describe_yearly_cost(downtime: Interval, hosts: int, prices: Prices) -> tuple[str, str] | None:
    """Return the annual cost of some minutes of downtime and of hosts, and its parts.

    Returns None without prices.
    """
    downtime_cost = downtime.scaled(prices.minute)
    hosts_cost = hosts * prices.host

    parts = []
    if prices.minute:
        estimate, interval = downtime_cost.text_parts(prices.format_cell, brief=True)
        suffix = f" ({interval})" if interval else ""
        parts.append(f"{estimate} for downtime{suffix}")
    if prices.host:
        parts.append(f"{prices.format(hosts_cost)} for hosts")
    if not parts:
        return None

    return prices.format_cell(downtime_cost.estimate + hosts_cost), join_words(parts)
