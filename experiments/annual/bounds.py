"""Confidence intervals from the deviations of a multiplier bootstrap."""

from __future__ import annotations

from math import hypot
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.annual.harm import Floats
from sengu.experiments.results.statistics.compound_poisson import compound_bounds
from sengu.experiments.results.statistics.interval import INCIDENT, UNDERSAMPLED_CAUSES, Interval

_NORMAL_975: Final = 1.96

_ROUGH_SHARE: Final = 0.25
"""Heuristic: a mean with a larger relative standard error is marked as rough."""

_NEVER_SEEN: Final = 3.69
"""The upper 97.5 % bound of a Poisson mean after no event."""


class Figure(NamedTuple):
    """An estimate that cannot be negative, with its errors.

    Attributes:
        value: the estimate.
        errors: its random deviations.
        hidden: how much one outcome that the sample missed would add.
    """

    value: float
    errors: Floats
    hidden: float = 0.0

    def interval(self, n: int, period: str = INCIDENT, *, largest: float = np.inf) -> Interval:
        """Return the 95 % confidence interval; ``n`` is the number of observations."""
        if self.value <= 0.0:
            high = min(_NEVER_SEEN * self.hidden, largest) or None
            method = f"never seen; {UNDERSAMPLED_CAUSES}" if high else "never seen"
            p_any = min(1.0, _NEVER_SEEN / max(n, 1))
            return Interval(0.0, 0.0, high, method, n, 0, p_any_high=p_any, period=period)
        variance = float(np.mean(self.errors**2))
        # A harm that was the same in every incident has no sampling error.
        squares, hidden = np.array(max(variance, (1e-6 * self.value) ** 2)), np.array(self.hidden)
        low, high = map(float, compound_bounds(np.array(self.value), squares, hidden, 0.95))
        is_rough = bool(variance > (_ROUGH_SHARE * self.value) ** 2)
        method, value = "gamma bounds, multiplier bootstrap", float(min(self.value, largest))
        low, high = min(low, value), min(high, largest)
        return Interval(value, low, high, method, n, n, is_rough, period=period)

    def minus(self, other: Figure, n: int, period: str = INCIDENT) -> Interval:
        """Return the difference of the two values, with its 95 % confidence interval.

        Errors that both figures share cancel, and so do outcomes that both may have missed. Neither
        bound is further away than it would be for independent figures (G. Zou and A. Donner,
        "Construction of confidence limits about effect measures", Stat. Med. 27, 2008).
        """
        difference = self.value - other.value
        paired = _NORMAL_975 * float(np.sqrt(np.mean((self.errors - other.errors) ** 2)))

        def reach(larger: Figure, smaller: Figure) -> float:
            hidden = _NEVER_SEEN * max(0.0, larger.hidden - smaller.hidden)
            above = (larger.interval(n).high or 0.0) - larger.value
            below = smaller.value - (smaller.interval(n).low or 0.0)
            return min(hypot(paired, hidden), hypot(above, below))

        low, high = difference - reach(other, self), difference + reach(self, other)
        method = "normal, paired multiplier bootstrap"
        return Interval(difference, low, high, method, n, None, period=period)
