"""Confidence intervals from the deviations of a multiplier bootstrap."""

from math import hypot
from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.estimate.annual.harm import Floats
from sengu.experiments.results.statistics.compound_poisson import compound_bounds
from sengu.experiments.results.statistics.interval import INCIDENT, UNDERSAMPLED_CAUSES, Interval

_NORMAL_975: Final = 1.96

_ROUGH_SHARE: Final = 0.25
"""Heuristic: a mean with a larger relative standard error is marked as rough."""

NEVER_SEEN: Final = 3.69
"""The upper 97.5 % bound of a Poisson mean after no event."""

WIDE_RISK_BOUND: Final = 0.1
"""Heuristic: a larger allowance for missed split brains leaves a small risk too vague to use."""


class Estimate(NamedTuple):
    """An estimate that cannot be negative, with its errors.

    Attributes:
        value: the estimate.
        errors: its random deviations.
        hidden: how much one outcome that the sample missed would add.
    """

    value: float
    errors: Floats
    hidden: float = 0.0

    @property
    def variance(self) -> float:
        """The variance of the estimate, without the outcomes that the sample missed."""
        return float(np.mean(self.errors**2))

    def interval(self, n: int, period: str = INCIDENT, *, largest: float = np.inf) -> Interval:
        """Return the 95 % confidence interval; ``n`` is the number of observations.

        It is the gamma interval of Fay and Feuer; see `compound_bounds`.
        """
        if self.value <= 0.0:
            return self._zero_interval(n, period, largest)
        # A harm that was the same in every incident has no variance, but the gamma needs one.
        variance = max(self.variance, (1e-6 * self.value) ** 2)
        low, high = compound_bounds(
            np.array(self.value), np.array(variance), np.array(self.hidden), 0.95
        )
        value = float(min(self.value, largest))
        interval = Interval(
            estimate=value,
            low=min(float(low), value),
            high=min(float(high), largest),
            method="gamma bounds, multiplier bootstrap",
            n=n,
            events=n,
            thin=bool(variance > (_ROUGH_SHARE * self.value) ** 2),
            period=period,
        )
        return interval.mark_if_dwarfed(self.hidden)

    def _zero_interval(self, n: int, period: str, largest: float) -> Interval:
        """Return the Poisson upper bound of a harm that no observation had."""
        high = min(NEVER_SEEN * self.hidden, largest)
        return Interval(
            estimate=0.0,
            low=0.0,
            high=high or None,
            method=f"never seen; {UNDERSAMPLED_CAUSES}" if high else "never seen",
            n=n,
            events=0,
            p_any_high=min(1.0, NEVER_SEEN / max(n, 1)),
            period=period,
        )

    def minus(self, other: Estimate, n: int, period: str = INCIDENT) -> Interval:
        """Return the difference of the two values, with its 95 % confidence interval.

        Errors that both share cancel, and so do outcomes that both may have missed, unless those
        dwarf an estimate. Neither bound is further away than it would be for independent estimates
        (G. Zou and A. Donner, "Construction of confidence limits about effect measures", Stat.
        Med. 27, 2008).
        """
        difference = self.value - other.value
        interval = Interval(
            estimate=difference,
            low=difference - other._margin_over(self, n),
            high=difference + self._margin_over(other, n),
            method="normal, paired multiplier bootstrap",
            n=n,
            events=None,
            period=period,
        )
        allowance = max(self._hidden_beyond(other, n), other._hidden_beyond(self, n))
        is_either_dwarfed = self.interval(n).is_dwarfed or other.interval(n).is_dwarfed
        return interval.mark_if_dwarfed(allowance) if is_either_dwarfed else interval

    def _hidden_beyond(self, other: Estimate, n: int) -> float:
        """Return the part of `hidden` that does not cancel in ``self - other``."""
        never_differed = np.isclose(self.value, other.value, rtol=1e-9, atol=0.0)
        if self.interval(n).is_dwarfed and not never_differed:
            return self.hidden
        return max(0.0, self.hidden - other.hidden)

    def _margin_over(self, other: Estimate, n: int) -> float:
        """Return how far the upper bound of ``self - other`` is above its estimate."""
        standard_error = float(np.sqrt(np.mean((self.errors - other.errors) ** 2)))
        paired = hypot(_NORMAL_975 * standard_error, NEVER_SEEN * self._hidden_beyond(other, n))

        above = (self.interval(n).high or 0.0) - self.value
        below = other.value - (other.interval(n).low or 0.0)
        independent = hypot(above, below)
        return min(paired, independent)
