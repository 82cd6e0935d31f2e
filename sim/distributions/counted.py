"""Exponential distributions whose mean is uncertain.

Draws use the point estimate of the mean. The uncertainty only widens the reported intervals; see
``experiments/results/statistics/unknown_rates.py``.
"""

from dataclasses import dataclass
from typing import Final, Self

from sengu.sim.clock import YEAR_S
from sengu.sim.distributions.base import check_ordered, check_positive, check_range
from sengu.sim.distributions.parametric import Exponential

ZERO_EVENTS_COUNT: Final = 0.5
"""The count used when no event was observed: the posterior mean under Jeffreys' prior."""


@dataclass(frozen=True, slots=True)
class Counted(Exponential):
    """An exponential distribution whose rate is estimated from `events` in `years` of exposure.

    Raises ValueError if `events` is negative.
    """

    events: float
    years: float

    def __post_init__(self) -> None:
        check_range("exponential", 0, 1e9, events=self.events)
        check_positive("exponential", years=self.years * YEAR_S)
        Exponential.__post_init__(self)

    @classmethod
    def from_event_count(cls, events: float, years: float) -> Self:
        """Return the distribution whose mean is estimated from the count."""
        check_range("exponential", 0, 1e9, events=events)
        return cls(years * YEAR_S / (events or ZERO_EVENTS_COUNT), events, years)


@dataclass(frozen=True, slots=True)
class Ranged(Exponential):
    """An exponential distribution whose mean has the 95 % interval `low_s` to `high_s`.

    Raises ValueError if the mean is outside the interval.
    """

    low_s: float
    high_s: float

    def __post_init__(self) -> None:
        Exponential.__post_init__(self)
        check_ordered("exponential", low=self.low_s, mean=self.mean_s, high=self.high_s)
