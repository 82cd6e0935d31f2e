"""Significance tests: was the last year unusual, in the number or the duration of its outages?

The number of outages in a year has a Poisson distribution, and their total duration a compound
Poisson distribution (H. H. Panjer, "Recursive evaluation of a family of compound distributions",
ASTIN Bulletin 12 (1981) 22-26).
"""

import math
from collections import Counter
from collections.abc import Sequence
from datetime import datetime
from typing import Final

lazy from scipy.special import betainc, gammainc

from sengu.experiments.commands.learn.observation_period import YEAR, ObservationPeriod
from sengu.experiments.commands.learn.outage import Outage
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.formatting import format_seconds

_MIN_YEAR_FRACTION: Final = 0.25
"""The share of the last year that must have passed; otherwise the year before is tested."""

_NORMAL_RETURN_PERIOD: Final = 4.0
"""The return period, in years, below which an outcome counts as normal."""

_TREND_P_VALUE: Final = 0.1
"""The significance level for a trend."""

_STEPS: Final = 1000
"""The number of steps into which the total duration is discretised."""


def describe_last_year(outages: Sequence[Outage], period: ObservationPeriod) -> str:
    """Return a sentence that compares the last year's outages with the long-term average."""
    year = period.until.year
    if (period.until - max(period.since, datetime(year, 1, 1))) / YEAR < _MIN_YEAR_FRACTION:
        year -= 1
    start, end = datetime(year, 1, 1), datetime(year + 1, 1, 1)
    year_fraction = (min(period.until, end) - max(period.since, start)) / YEAR
    if (
        not outages
        or year_fraction < _MIN_YEAR_FRACTION
        or period.years < year_fraction + _MIN_YEAR_FRACTION
    ):
        return ""
    in_year = [outage for outage in outages if start <= outage.start < end]
    expected = len(outages) / period.years * year_fraction
    p_value = compute_poisson_tail(len(in_year), expected)
    if len(in_year) < expected:
        p_value = 1 - compute_poisson_tail(len(in_year) + 1, expected)
    comparisons = [(pluralise(len(in_year), "outage"), _format_count(expected), p_value)]
    lengths = [outage.lasted_s for outage in outages if outage.lasted_s]
    if lengths and in_year:
        total_s = sum(outage.lasted_s or 0.0 for outage in in_year)
        expected_s = expected * sum(lengths) / len(lengths)
        p_value = compute_compound_poisson_tail(total_s, expected, lengths)
        p_value = p_value if total_s >= expected_s else 1 - p_value
        comparisons.append(
            (f"{format_seconds(total_s)} of downtime", format_seconds(expected_s), p_value)
        )
    return f"{year}: {'; '.join(_format_comparison(*comparison) for comparison in comparisons)}."


def describe_trend(cause: str, outages: Sequence[Outage], period: ObservationPeriod) -> str:
    """Return a sentence if a cause was significantly more frequent in the last year."""
    year = period.until.year
    if (period.until - max(period.since, datetime(year, 1, 1))) / YEAR < _MIN_YEAR_FRACTION:
        year -= 1
    start = max(period.since, datetime(year, 1, 1))
    year_fraction = (min(period.until, datetime(year + 1, 1, 1)) - start) / YEAR
    earlier_years = (start - period.since) / YEAR
    in_year = [outage for outage in outages if outage.start.year == year]
    others = sum(outage.start < start for outage in outages)
    if earlier_years < _MIN_YEAR_FRACTION or year_fraction < _MIN_YEAR_FRACTION:
        return ""
    # Without a trend, the outages would be split between the periods by their lengths.
    p_value = compute_binomial_tail(
        len(in_year), others, year_fraction / (year_fraction + earlier_years)
    )
    if p_value > _TREND_P_VALUE:
        return ""
    per_year = others / earlier_years
    return (
        f"{cause} got worse: {len(in_year)} in {year}, "
        f"up from {_format_count(per_year)} a year. "
        f"The probability of this happening by chance is 1 in {1 / p_value:,.0f}."
    )


def compute_binomial_tail(count: int, others: int, share: float) -> float:
    """Return P(at least ``count`` of all outages fall into this ``share`` of the time)."""
    return float(betainc(count, others + 1, share)) if count else 1.0


def _format_comparison(observed: str, expected: str, p_value: float) -> str:
    years = 1 / max(p_value, 1e-9)
    if years < _NORMAL_RETURN_PERIOD:
        return f"{observed}, within the normal range (expected {expected})"
    rarity = f"once in {years:,.0f} years" if years < 1000 else "less than once in 1,000 years"
    return f"{observed} (expected {expected}), which happens by chance {rarity}"


def _format_count(expected: float) -> str:
    return f"{expected:.0f}" if expected >= 3 else f"{expected:.1f}".removesuffix(".0")


def compute_poisson_tail(count: int, expected: float) -> float:
    """Return P(at least ``count`` outages) for a Poisson distribution with this mean."""
    return float(gammainc(count, expected)) if count else 1.0


def compute_compound_poisson_tail(total: float, expected: float, lengths: Sequence[float]) -> float:
    """Return P(total duration >= ``total``) by Panjer recursion.

    ``expected`` is the mean number of outages, and each duration is drawn from ``lengths``.
    """
    step = total / _STEPS
    if not step:
        return 1.0
    shares = Counter(min(round(length / step), _STEPS) for length in lengths)
    weights = {size: number / len(lengths) for size, number in sorted(shares.items())}
    sums = [math.exp(expected * (weights.pop(0, 0.0) - 1))]
    for index in range(1, _STEPS):
        parts = (
            size * share * sums[index - size] for size, share in weights.items() if size <= index
        )
        sums.append(expected / index * sum(parts))
    return max(0.0, 1 - sum(sums))
