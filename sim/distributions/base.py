"""The `Distribution` protocol, its sampling mixin and parameter checks."""

import math
from abc import abstractmethod
from itertools import pairwise
from typing import Final, Protocol, runtime_checkable

from sengu.sim.clock import from_seconds
lazy from sengu.sim.streams import Stream

MAX_DURATION_S: Final = 1e18
"""Upper limit of parameters and draws, in seconds. The age of the universe is 4e17 s."""


@runtime_checkable
class Distribution(Protocol):
    """The distribution of a non-negative duration, in seconds."""

    @property
    def mean_s(self) -> float:
        """The mean in seconds."""

    @property
    def median_s(self) -> float:
        """The median in seconds: the smallest value whose CDF is at least 0.5."""

    def cdf(self, x_s: float) -> float:
        """Return the probability that a draw is at most `x_s` seconds."""

    def quantile(self, u: float) -> float:
        """Return the smallest value, in seconds, whose CDF is at least `u`, for 0 < u < 1."""

    def value_at(self, u: float) -> float:
        """Transform the uniform number `u`, 0 < u < 1, into a draw in seconds.

        This equals the quantile, except for a Mixture.
        """

    def residual_at(self, u: float, v: float) -> float:
        """Transform two uniform numbers into a residual life in seconds."""

    def mean_left_s(self, age_s: float) -> float:
        """Return the mean residual life in seconds, E[X - age | X > age].

        `age_s` must be at least 0 and below the largest possible draw.
        """

    def sample_ns(self, stream: Stream) -> int:
        """Return a draw in nanoseconds, consuming one uniform number from `stream`."""

    def first_residual_ns(self, stream: Stream) -> int:
        """Draw the residual life, in nanoseconds, of a component that is in service at time 0.

        In a stationary renewal process this is U * G, where U is uniform and G is a length-biased
        draw. Its mean is mean * (1 + C^2) / 2, where C is the coefficient of variation. Every
        distribution consumes two uniform numbers from `stream`.
        """


class SamplingMixin:
    """Sampling methods, implemented in terms of `quantile` and `residual_at`.

    The mean and the median are not declared here. Some distributions store them as fields, and a
    dataclass would treat an inherited property as the field's default.
    """

    __slots__ = ()

    @abstractmethod
    def cdf(self, x_s: float) -> float:
        """See `Distribution.cdf`."""

    @abstractmethod
    def quantile(self, u: float) -> float:
        """See `Distribution.quantile`."""

    @abstractmethod
    def mean_left_s(self, age_s: float) -> float:
        """See `Distribution.mean_left_s`."""

    @abstractmethod
    def residual_at(self, u: float, v: float) -> float:
        """See `Distribution.residual_at`."""

    def value_at(self, u: float) -> float:
        """See `Distribution.value_at`."""
        return self.quantile(u)

    def sample_ns(self, stream: Stream) -> int:
        """See `Distribution.sample_ns`."""
        return from_seconds(min(self.value_at(stream.uniform()), MAX_DURATION_S))

    def first_residual_ns(self, stream: Stream) -> int:
        """See `Distribution.first_residual_ns`."""
        u, v = stream.uniform(), stream.uniform()
        return from_seconds(min(self.residual_at(u, v), MAX_DURATION_S))


def check_positive(family: str, **durations_s: float) -> None:
    """Raise ValueError unless every duration is above 0 and at most 1e18 s."""
    for name, value in durations_s.items():
        if not 0 < value <= MAX_DURATION_S:
            raise ValueError(f"{family}: {name} must be above 0 and at most 1e18 s, not {value}")


def check_not_negative(family: str, **durations_s: float) -> None:
    """Raise ValueError unless every duration is from 0 to 1e18 s."""
    for name, value in durations_s.items():
        if not 0 <= value <= MAX_DURATION_S:
            raise ValueError(f"{family}: {name} must be from 0 to 1e18 s, not {value}")


def check_range(family: str, low: float, high: float, **values: float) -> None:
    """Raise ValueError unless every value is from `low` to `high`."""
    for name, value in values.items():
        if not low <= value <= high:
            raise ValueError(f"{family}: {name} must be from {low:g} to {high:g}, not {value}")


def check_ordered(family: str, **values: float) -> None:
    """Raise ValueError unless the values, in the order given, are positive and increase."""
    check_positive(family, **values)
    names = list(values)
    for lower, upper in pairwise(names):
        if not values[lower] < values[upper]:
            raise ValueError(
                f"{family}: {upper} ({values[upper]:g} s) "
                f"must be above {lower} ({values[lower]:g} s)"
            )


def check_durations(family: str, values_s: tuple[float, ...]) -> None:
    """Raise ValueError if there are no values, or if any is outside 0 to 1e18 s."""
    if not values_s:
        raise ValueError(f"{family} needs at least one value")
    for number, value in enumerate(values_s, start=1):
        check_not_negative(family, **{f"value {number}": value})


def mean(values_s: tuple[float, ...]) -> float:
    """Return the mean of a non-empty tuple."""
    return math.fsum(values_s) / len(values_s)
