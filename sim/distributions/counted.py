"""Failure rates with their uncertainty: so many events observed in so many years.

Draws are those of an exponential distribution with the mean. What is not known of the mean is told
beside the results (``experiments/results/statistics/unknown_rates.py``); it never moves a draw.
"""

from dataclasses import dataclass
from typing import Final, Self

from sengu.sim.clock import YEAR_S
from sengu.sim.distributions.base import check_ordered, check_positive, check_range
from sengu.sim.distributions.parametric import Exponential

ZERO_EVENTS_COUNT: Final = 0.5
"""What none in some years is taken for: the mean rate that Jeffreys' prior then leads to."""


@dataclass(frozen=True, slots=True)
class Counted(Exponential):
    """`events` were counted in `years` of one target. Raises ValueError for less than no events."""

    events: float
    years: float

    def __post_init__(self) -> None:
        check_range("exponential", 0, 1e9, events=self.events)
        check_positive("exponential", years=self.years * YEAR_S)
        Exponential.__post_init__(self)

    @classmethod
    def in_years(cls, events: float, years: float) -> Self:
        """Return the distribution whose mean follows from the count."""
        check_range("exponential", 0, 1e9, events=events)
        return cls(years * YEAR_S / (events or ZERO_EVENTS_COUNT), events, years)


@dataclass(frozen=True, slots=True)
class Ranged(Exponential):
    """The mean is between `low_s` and `high_s` with 95 %; ValueError if it is not inside."""

    low_s: float
    high_s: float

    def __post_init__(self) -> None:
        Exponential.__post_init__(self)
        check_ordered("exponential", low=self.low_s, mean=self.mean_s, high=self.high_s)
