"""The means of an annual estimate, each in its unit."""

from functools import partial

from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.results.estimate_text import EstimateText, write_estimate
from sengu.experiments.results.formatting import choose_unit, format_in_unit, format_seconds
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


def write_downtime(year: YearlyTotal) -> EstimateText:
    """Write the mean downtime; its interval has the same unit, and does not repeat it."""
    mean = year.interval_of(DOWNTIME)
    if not mean.estimate or mean.is_undersampled:
        return write_mean(year, DOWNTIME)

    text = write_estimate(mean, partial(format_like, mean_s=mean.estimate, with_unit=False))
    return text._replace(estimate=format_seconds(mean.estimate))


def format_like(seconds: float, mean_s: float, *, with_unit: bool = True) -> str:
    """Format a bound in the unit in which `format_seconds` writes its mean."""
    unit, size_s = choose_unit(mean_s)
    number = format_in_unit(seconds / size_s)
    return f"{number} {unit}" if with_unit else number
