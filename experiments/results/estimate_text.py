"""Formatting of estimates in all tables, pages and figures: "rough", "none seen", intervals.

These functions are for the level of a metric. A difference of 0 is not "none seen"; write it with
`Interval.text`.
"""

from typing import NamedTuple

from sengu.experiments.results.formatting import Formatter, format_percent, short_number
from sengu.experiments.results.statistics.interval import INCIDENT, NONE_SEEN, Interval


class EstimateText(NamedTuple):
    """An estimate, and the remark that follows it in brackets; the remark may be empty."""

    estimate: str
    remark: str = ""

    def join(self, gap: str = " ") -> str:
        """Return both parts as one text: ``12 min (10 to 16 min)``."""
        return f"{self.estimate}{gap}({self.remark})" if self.remark else self.estimate


def is_unseen(value: Interval) -> bool:
    """Return whether a sample that is large enough to report has none of a metric."""
    return value.needed is None and value.estimate == 0


def write_amount(amount: float, number: Formatter = short_number) -> str:
    """Write an estimate without its interval: ``12 min``, ``none seen``."""
    return number(amount) if amount else NONE_SEEN


def write_estimate(value: Interval, number: Formatter = short_number) -> EstimateText:
    """Write a mean with its 95 % confidence interval, or with an upper bound if none was seen.

    A mean that its allowance dwarfs gives way to its bound: ``at most 12,000 (undersampled)``.
    """
    if value.is_undersampled or not is_unseen(value):
        return EstimateText(*value.text_parts(number, brief=True))

    # A bound such as "1 incident in 200" would say nothing about a year.
    if value.p_any_high is not None and value.period != INCIDENT:
        return EstimateText(NONE_SEEN, value.never_seen(number))
    return EstimateText(NONE_SEEN, _write_upper_bound(value, number))


def write_probability(value: Interval, number: Formatter = format_percent) -> EstimateText:
    """Write a probability: ``7.5 % (1.6 to 20 %)``, ``none seen (at most 3 %)``, ``over 99 %``."""
    if is_unseen(value):
        return EstimateText(NONE_SEEN, _write_upper_bound(value, number))
    if value.low is not None and value.low > 0.99:
        return EstimateText(f"over {number(0.99)}")
    return EstimateText(*value.text_parts(number, brief=True))


def _write_upper_bound(value: Interval, number: Formatter) -> str:
    return f"at most {number(value.high)}" if value.high else ""
