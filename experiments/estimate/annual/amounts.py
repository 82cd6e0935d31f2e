"""The means of an annual estimate, each in its unit."""

from typing import Final

from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.estimate_text import EstimateText, write_estimate
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.metrics import DOWNTIME, Metric
from sengu.experiments.results.wording import formatter_for


def format_mean(year: YearlyTotal, metric: Metric) -> str:
    """Format the mean of a harm: ``2.6 min``; only its bound if its allowance dwarfs it."""
    mean = year.interval_of(metric)
    number = formatter_for(metric)
    return mean.bound(number) if mean.is_dwarfed else number(year.mean_of(metric))


def write_mean(year: YearlyTotal, metric: Metric) -> EstimateText:
    """Write the mean of a harm, and its confidence interval."""
    return write_estimate(year.interval_of(metric), formatter_for(metric))


_UNITS: Final = (
    ("days", 86400.0, 1.5),
    ("h", 3600.0, 1.5),
    ("min", 60.0, 1.49),
    ("s", 1.0, 0.095),
)
"""Heuristic: each unit, its seconds, and the least number that is written in it."""


def write_downtime(year: YearlyTotal) -> EstimateText:
    """Write the mean downtime; its interval has the same unit, and does not repeat it."""
    mean = year.interval_of(DOWNTIME)
    if not mean.estimate or mean.is_undersampled:
        return write_mean(year, DOWNTIME)

    unit, size_s = choose_unit(mean.estimate)
    text = write_estimate(mean, lambda seconds: short_number(seconds / size_s))
    return text._replace(estimate=f"{text.estimate} {unit}")


def choose_unit(amount_s: float) -> tuple[str, float]:
    """Return the unit for a duration, and its seconds."""
    for unit, size_s, least in _UNITS:
        if amount_s >= least * size_s:
            return unit, size_s
    return "ms", 0.001
