"""The one unit of a panel, in which its heading, its ticks and all its values are written."""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

lazy from matplotlib.axis import Axis
lazy from matplotlib.ticker import MaxNLocator

from sengu.experiments.estimate.analysis.sweep.metrics import name_briefly
from sengu.experiments.figures.ticks import format_tick, log_tick_values
from sengu.experiments.phrases import capitalise_first
from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.estimate_text import is_unseen
from sengu.experiments.results.formatting import join_range, short_number
from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric
from sengu.experiments.results.statistics.interval import Interval

ROUGH_NOTE: Final = "About: from few events."

_UNIT_WORDS: Final = {"h": "hours", "min": "minutes", "s": "seconds"}

_SMALLEST_TIME: Final = 0.1
"""Heuristic: a shorter time, in the unit of its panel, is written as "under 0.1"."""


class PanelUnit(NamedTuple):
    """The unit of a metric in one panel. Its methods take values in the metric's own unit."""

    amounts: AmountFormat

    @classmethod
    def fit(cls, metric: Metric, values: Iterable[float]) -> PanelUnit:
        """Return the unit that suits the largest value."""
        return cls(AmountFormat.fit(metric, values))

    @property
    def metric(self) -> Metric:
        """The metric of the panel."""
        return self.amounts.metric

    @property
    def heading(self) -> str:
        """The metric and its unit: ``Downtime, minutes a year``, ``Lost writes a year``."""
        name = capitalise_first(name_briefly(self.metric))
        if self.metric.name == self.metric.number:
            return name  # It includes the unit.
        heading = self.add_unit(name)
        return f"{heading} a year" if self.metric.is_per_year else heading

    @property
    def name(self) -> str:
        """The heading of a panel whose values all have a unit: ``Downtime a year``."""
        return self._replace(amounts=self.amounts._replace(unit="")).heading

    @property
    def word(self) -> str:
        """The unit in words, such as ``minutes``; empty for a count."""
        return _UNIT_WORDS.get(self.amounts.unit, self.amounts.unit)

    def add_unit(self, label: str) -> str:
        """Append the unit in words to a heading or to the label of an axis."""
        return f"{label}, {self.word}" if self.word else label

    def number(self, value: float) -> str:
        """Write a value without the unit: ``8.5``, ``106``, ``77,000``."""
        if self.metric.unit_s is None:
            return self.amounts.round(value).number
        number = value * self.amounts.factor
        if 0 < number < _SMALLEST_TIME:
            return f"under {_SMALLEST_TIME}"
        return short_number(number, self._count_digits(number))

    def _count_digits(self, number: float) -> int:
        """Return the number of significant digits with which a number is written."""
        return 3 if self.metric.unit_s and abs(number) >= 100 else 2

    def text(self, value: float) -> str:
        """Write a value with the unit, or a smaller one as in a table: ``8.5 min``, ``31 s``."""
        if self.metric.unit_s and 0 < value * self.amounts.factor < 1 <= self.metric.unit_s * value:
            return str(self.amounts.round(value))
        return f"{self.number(value)} {self.amounts.unit}".rstrip()

    def range(self, low: float, high: float) -> str:
        """Write two values with the unit: ``46 to 205 min``."""
        if self.number(low) == self.number(high):
            return self.text(high)
        return join_range(self.text(low), self.text(high))

    def estimate(self, value: Interval) -> str:
        """Write an estimate: ``38 min``, ``about 1,100``, ``none seen``, ``too few years``."""
        if value.is_dwarfed and value.needed is None:
            return value.bound(self.text)
        if value.needed is not None or is_unseen(value):
            return str(self.amounts.estimate(value))
        if self.metric.total == SPLIT_BRAIN_RISK and value.estimate > 0.99:
            return "over 99 %" if (value.low or 0.0) > 0.99 else "about 100 %"
        return self.approximate(value.estimate, is_rough=value.is_rough)

    def approximate(self, value: float, *, is_rough: bool) -> str:
        """Write a value with the unit, and mark it if it is based on few events."""
        text = self.text(value)
        return f"about {text}" if is_rough and not text.startswith("under") else text

    def bounds(self, value: Interval) -> str:
        """Write a confidence interval or an upper bound: ``34 to 42 min``, ``at most 3 min``."""
        if is_unseen(value) and self.metric.unit_s and value.p_any_high is not None:
            one_second = 1 / self.metric.unit_s
            return value.never_seen(lambda bound: self.text(max(bound, one_second)))
        if value.is_undersampled or is_unseen(value):
            return self.amounts.bounds(value)
        return value.ci(self.text, brief=True)

    def set_ticks(self, axis: Axis) -> None:
        """Put ticks at round numbers of this unit, within the current limits of an axis."""
        factor = self.amounts.factor
        low, high = (factor * limit for limit in axis.get_view_interval())
        if axis.get_scale() == "linear":
            candidates = MaxNLocator(6, steps=[1, 2, 5, 10]).tick_values(low, high)
            ticks = [tick for tick in candidates if low <= tick <= high]
        else:
            ticks = log_tick_values(low, high, None)
        self.label_ticks(axis, ticks)

    def label_ticks(self, axis: Axis, numbers: Sequence[float]) -> None:
        """Put ticks at these numbers of the unit."""
        labels = [format_tick(number).replace("-", "\N{MINUS SIGN}") for number in numbers]
        axis.set_ticks([], minor=True)
        axis.set_ticks([number / self.amounts.factor for number in numbers], labels)
