"""Parameter ranges, with bounds and interpolated values as strings in design-file syntax."""

import math
import re
from dataclasses import dataclass
from typing import Final

from sengu.experiments.estimate.analysis.sweep.grid import Variation
from sengu.sim.clock import parse_duration

DECADE: Final = 10.0
"""The minimum ratio of high to low for a logarithmic range, such as 1 s to 60 s."""

_NUMBER: Final = re.compile(r"[-+]?\d+(\.\d*)?([eE][-+]?\d+)?")


@dataclass(frozen=True)
class Range:
    """A parameter path and the two ends of its range.

    ``kind`` is "whole" (integers), "number" or "time", or empty if the ends cannot be interpolated.
    """

    path: str
    low: str
    high: str
    kind: str

    def value_at(self, share: float) -> str:
        """Return the value at ``share`` (0 to 1) of the way from low to high, as text."""
        low = _parse_value(self.kind, self.low)
        high = _parse_value(self.kind, self.high)
        if low > 0 and high / low >= DECADE:
            value = math.exp(math.log(low) + share * (math.log(high) - math.log(low)))
        else:
            value = low + share * (high - low)

        if self.kind == "time":
            return f"{round(value)}ns"
        if self.kind == "whole":
            return str(round(value))
        return repr(value)


def range_of(variation: Variation) -> Range:
    """Build a range from a variation; raises ValueError unless it has two ascending values.

    The ends use the syntax of ``--set``. Only numbers and durations can be interpolated.
    """
    text = f"{variation.path}={','.join(variation.values)}"[:60]
    if len(variation.values) != 2:
        raise ValueError(f"'{text}': expected two values, the low and the high one")

    low, high = variation.values
    kind = _common_kind(low, high)
    if kind and _parse_value(kind, low) >= _parse_value(kind, high):
        raise ValueError(f"'{text}': {low} is not below {high}")
    return Range(variation.path, low, high, kind)


def _common_kind(low: str, high: str) -> str:
    """Return the common type of both ends, or "" if there is none."""
    if all(_NUMBER.fullmatch(end) for end in (low, high)):
        is_integer = all(re.fullmatch(r"[-+]?\d+", end) for end in (low, high))
        return "whole" if is_integer else "number"

    try:
        parse_duration(low)
        parse_duration(high)
    except ValueError:
        return ""
    return "time"


def _parse_value(kind: str, end: str) -> float:
    return float(parse_duration(end)) if kind == "time" else float(end)
