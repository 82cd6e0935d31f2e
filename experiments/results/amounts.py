"""The numbers of one metric, as a sweep's table, conclusion and figure all write them.

A time is "8.5 min" or "106 min", never "509 s" or "1.8 h", so that a reader can compare the
values of a column at a glance.
"""

from collections.abc import Iterable
from typing import Final, NamedTuple

from sengu.experiments.results.estimate_text import is_unseen, write_estimate, write_probability
from sengu.experiments.results.formatting import (
    DAYS_FROM_S,
    HOURS_FROM_S,
    MINUTES_FROM_S,
    format_seconds,
    short_number,
)
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.statistics.interval import NONE_SEEN, UNDERSAMPLED, Interval

_UNITS_S: Final = {"days": 86_400.0, "h": 3600.0, "min": 60.0, "s": 1.0}


class Amount(NamedTuple):
    """A rounded number, and its unit if it has one."""

    number: str
    unit: str = ""

    def __str__(self) -> str:
        return f"{self.number} {self.unit}".rstrip()


class AmountFormat(NamedTuple):
    """The unit and the significant digits for all values of a metric.

    A time of less than one such unit is written in a smaller one, unless ``has_one_unit``.
    """

    metric: Metric
    unit: str
    digits: int = 2
    has_one_unit: bool = False

    @classmethod
    def fit(cls, metric: Metric, values: Iterable[float]) -> AmountFormat:
        """Return the format whose unit suits the largest value."""
        if metric.total == SPLIT_BRAIN_RISK:
            return cls(metric, "%")
        if metric.unit_s is None:
            return cls(metric, metric.unit.strip())

        times_s = [metric.unit_s * value for value in values if value]
        if times_s and min(times_s) >= DAYS_FROM_S:
            return cls(metric, "days")

        largest_s = max(times_s, default=0.0)
        if largest_s >= HOURS_FROM_S:
            return cls(metric, "h")
        return cls(metric, "min" if largest_s >= MINUTES_FROM_S else "s")

    def distinguish(self, pairs: Iterable[tuple[float, float]]) -> AmountFormat:
        """Return the format with a further digit, if the two values of a pair would look alike."""
        if any(self.round(first) == self.round(second) for first, second in pairs):
            return self._replace(digits=self.digits + 1)
        return self

    @property
    def factor(self) -> float:
        """The factor that converts the metric's values to the unit."""
        if self.metric.total == SPLIT_BRAIN_RISK:
            return 100.0
        if self.metric.unit_s is None:
            return 1.0
        return self.metric.unit_s / _UNITS_S[self.unit]

    def round(self, value: float) -> Amount:
        """Round a value of the metric."""
        if self.metric.unit_s is not None and value > 0:
            return self._round_time(value * self.metric.unit_s)
        if self.metric.total == SPLIT_BRAIN_RISK and value > 0.99:
            # "100 %" would claim certainty.
            number = f"{100 * value:.1f}".removesuffix(".0") if value < 0.9995 else "over 99.9"
            return Amount(number, "%")
        return Amount(short_number(self.factor * value, self.digits), self.unit)

    def _round_time(self, seconds: float) -> Amount:
        if seconds < 1 and not self.has_one_unit:
            return Amount(*format_seconds(seconds).split(" "))

        unit = next(name for name, unit_s in _UNITS_S.items() if self._suits(unit_s, seconds))
        number = seconds / _UNITS_S[unit]
        digits = max(self.digits, 3) if number >= 100 else self.digits
        return Amount(short_number(number, digits), unit)

    def _suits(self, unit_s: float, seconds: float) -> bool:
        own_s = _UNITS_S[self.unit]
        return unit_s <= (own_s if self.has_one_unit else min(seconds, own_s))

    def estimate(self, value: Interval) -> Amount:
        """Round an estimate, or say why there is none: ``none seen``, ``at most 3 min``."""
        if value.needed is not None:
            return Amount(f"too few {value.period}s")
        if value.is_dwarfed:
            return Amount(value.bound(self._write))
        return Amount(NONE_SEEN) if is_unseen(value) else self.round(value.estimate)

    def bounds(self, value: Interval) -> str:
        """Write a confidence interval, without the unit if that is the estimate's; may be empty."""
        if value.needed is not None:
            return f"about {value.needed:,} needed"
        if value.is_dwarfed:
            return UNDERSAMPLED
        if value.lacks_rare_cause or (value.low is None and value.high is None):
            return f"too few {value.period}s"
        if is_unseen(value):
            write = write_probability if self.metric.total == SPLIT_BRAIN_RISK else write_estimate
            return write(value, self._write).remark
        if value.low is None or value.high is None:
            return value.ci(self._write, brief=True)

        low = self.round(value.low)
        high = self.round(value.high)
        if low == high:
            return ""
        if low.unit == high.unit == self.estimate(value).unit:
            return f"{low.number} to {high.number}"
        return value.ci(self._write, brief=True)

    def _write(self, value: float) -> str:
        return str(self.round(value))
