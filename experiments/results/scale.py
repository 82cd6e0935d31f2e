"""One unit and precision for all values of a metric, in a column, on an axis or in a sentence."""

from collections.abc import Iterable
from math import floor, log10
from typing import Final, NamedTuple

from sengu.experiments.results.metrics import SPLIT_BRAIN_RISK, Metric

_LARGER_UNITS: Final = (("min", 120), ("h", 300))
"""Each unit after the second, and the number of the previous unit from which it is used."""

_MAX_NUMBER: Final = 1000
"""Below this number, a unit is retained if the next would turn a value into a fraction."""

_MAX_EXTRA_DECIMALS: Final = 2


class Scale(NamedTuple):
    """A unit, the factor that converts a metric's values to it, and the decimals to show."""

    factor: float
    unit: str
    decimals: int

    @classmethod
    def fit(cls, metric: Metric, values: Iterable[float]) -> Scale:
        """Return the scale that gives the largest value three digits, or a percentage two."""
        seen = [value for value in values if value] or [0.0]
        largest = max(seen)
        if metric.unit_s:
            factor, unit = _choose_time_unit(metric.unit_s, min(seen), largest)
        else:
            factor = 1.0
            unit = "%" if metric.total == SPLIT_BRAIN_RISK else metric.unit.strip()

        digits = 2 if unit == "%" else 3
        decimals = _count_decimals(factor * largest, digits)
        if unit:
            decimals = max(decimals, 0)
        return cls(factor=factor, unit=unit, decimals=decimals)

    def refine(self, value: float) -> Scale:
        """Return the same unit with enough decimals to give a small value two digits."""
        needed = _count_decimals(self.factor * value, 2) if value else self.decimals
        most = max(self.decimals + _MAX_EXTRA_DECIMALS, 0)
        return self._replace(decimals=min(max(self.decimals, needed), most))

    def number(self, value: float, sign: str = "") -> str:
        """Format a value without the unit; with the sign "+", as a difference."""
        rounded = round(self.factor * value, self.decimals)
        decimals = max(0, min(self.decimals, _count_decimals(rounded, 3)))
        return f"{rounded:{sign},.{decimals}f}" if rounded else "0"

    def text(self, value: float) -> str:
        """Format a value with the unit."""
        return f"{self.refine(value).number(value)} {self.unit}".rstrip()


def _choose_time_unit(unit_s: float, smallest: float, largest: float) -> tuple[float, str]:
    """Return the factor and the name of the unit for times that are given in ``unit_s``."""
    factor = unit_s
    unit = "s"
    for larger_unit, threshold in _LARGER_UNITS:
        avoids_fractions = factor * smallest >= 60
        limit = threshold if avoids_fractions else _MAX_NUMBER
        if factor * largest < limit:
            break

        factor /= 60
        unit = larger_unit
    return factor, unit


def _count_decimals(value: float, digits: int) -> int:
    """Return the decimals that leave so many significant digits; -2 rounds to hundreds."""
    return digits - 1 - floor(log10(abs(value))) if value else 0
