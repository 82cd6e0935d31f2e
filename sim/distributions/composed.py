"""Distributions built from other distributions or from data: mixture, empirical and replay."""

import math
from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import accumulate
from typing import Final

from sengu.sim.clock import from_seconds
from sengu.sim.distributions.base import Distribution, SamplingMixin, check_durations, mean
lazy from sengu.sim.streams import Stream

_SMALLEST_U: Final = 2.0**-54
_LARGEST_U: Final = 1.0 - 2.0**-53


@dataclass(frozen=True, slots=True)
class Mixture(SamplingMixin):
    """A weighted mixture of distributions, such as mostly quick repairs with a few slow ones.

    `laws` holds the components. Weights are normalised to sum to 1. Raises ValueError if there is
    no component, a weight is not positive, the lengths differ, or a component is a Replay, whose
    order a mixture cannot preserve.
    """

    weights: tuple[float, ...]
    laws: tuple[Distribution, ...]

    def __post_init__(self) -> None:
        components, weights = tuple(self.laws), tuple(self.weights)
        if not components:
            raise ValueError("mixture needs at least one distribution")
        if len(weights) != len(components):
            raise ValueError(f"mixture: {len(weights)} weights for {len(components)} distributions")
        for number, weight in enumerate(weights, start=1):
            if not 0 < weight < math.inf:
                raise ValueError(f"mixture: weight {number} must be above 0, not {weight}")
        if any(isinstance(component, Replay) for component in components):
            raise ValueError("mixture cannot preserve the order of a trace; use empirical")
        total = math.fsum(weights)
        object.__setattr__(self, "weights", tuple(weight / total for weight in weights))
        object.__setattr__(self, "laws", components)

    @property
    def mean_s(self) -> float:
        """The mean in seconds."""
        parts = zip(self.weights, self.laws, strict=True)
        return math.fsum(weight * component.mean_s for weight, component in parts)

    @property
    def median_s(self) -> float:
        """The median in seconds."""
        return _median_s(self)

    def cdf(self, x_s: float) -> float:
        parts = zip(self.weights, self.laws, strict=True)
        return min(math.fsum(weight * component.cdf(x_s) for weight, component in parts), 1.0)

    def quantile(self, u: float) -> float:
        """Return the quantile, by bisection between the quantiles of the components."""
        quantiles = [component.quantile(u) for component in self.laws]
        low, high = min(quantiles), max(quantiles)
        if self.cdf(low) >= u:
            return low
        middle = low + (high - low) / 2
        while low < middle < high:
            if self.cdf(middle) >= u:
                high = middle
            else:
                low = middle
            middle = low + (high - low) / 2
        return high

    def value_at(self, u: float) -> float:
        """Use `u` to choose a component, then rescale it to draw from that component.

        This has the same distribution as `quantile` and is much faster, but is not monotone.
        """
        chosen, rest = _choose(u, self.weights)
        return self.laws[chosen].value_at(rest)

    def mean_left_s(self, age_s: float) -> float:
        parts = zip(self.weights, self.laws, strict=True)
        survivors = [
            (weight * (1.0 - component.cdf(age_s)), component) for weight, component in parts
        ]
        residual_s = math.fsum(
            share * component.mean_left_s(age_s) for share, component in survivors if share > 0
        )
        return residual_s / math.fsum(share for share, _ in survivors)

    def residual_at(self, u: float, v: float) -> float:
        # A random instant falls into a component in proportion to its weight times its mean.
        times = [
            weight * component.mean_s
            for weight, component in zip(self.weights, self.laws, strict=True)
        ]
        if not any(times):
            return 0.0
        chosen, rest = _choose(v, times)
        return self.laws[chosen].residual_at(u, rest)


@lru_cache(maxsize=1024)
def _median_s(mixture: Mixture) -> float:
    """Return the median. It is cached because every world uses the same few mixtures."""
    return mixture.quantile(0.5)


@dataclass(frozen=True, slots=True)
class Empirical(SamplingMixin):
    """The empirical distribution of measured values, each equally likely.

    The quantile is a step function: interpolation would invent values and shift the mean. Values
    are stored sorted, so their order in a file does not matter. Raises ValueError if there are no
    values, or if one is negative or not finite.
    """

    values_s: tuple[float, ...]

    def __post_init__(self) -> None:
        values_s = tuple(self.values_s)
        check_durations("empirical", values_s)
        object.__setattr__(self, "values_s", tuple(sorted(values_s)))

    @property
    def mean_s(self) -> float:
        """The mean in seconds."""
        return mean(self.values_s)

    @property
    def median_s(self) -> float:
        """The median in seconds."""
        return self.quantile(0.5)

    def cdf(self, x_s: float) -> float:
        return bisect_right(self.values_s, x_s) / len(self.values_s)

    def quantile(self, u: float) -> float:
        # 0.07 * 100 is slightly above 7 in floating point, but must select the 7th value.
        size = len(self.values_s)
        return self.values_s[min(max(math.ceil(u * size - 1e-9), 1), size) - 1]

    def mean_left_s(self, age_s: float) -> float:
        return mean(self.values_s[bisect_right(self.values_s, age_s) :]) - age_s

    def residual_at(self, u: float, v: float) -> float:
        if not self.values_s[-1]:
            return 0.0
        # Length-biased choice: lay the values end to end and see where v falls.
        ends = list(accumulate(self.values_s))
        chosen = min(bisect_right(ends, v * ends[-1]), len(ends) - 1)
        return u * self.values_s[chosen]


@dataclass(frozen=True, slots=True)
class Replay(SamplingMixin):
    """A trace of values that are replayed in order, cyclically.

    The stream tracks the position (`Stream.next_ordinal`), so each stream replays the trace
    independently. The first residual life is the first value. `cdf` and `quantile` ignore the
    order. Raises ValueError if there are no values, or if one is negative or not finite.
    """

    values_s: tuple[float, ...]

    def __post_init__(self) -> None:
        values_s = tuple(self.values_s)
        check_durations("trace", values_s)
        object.__setattr__(self, "values_s", values_s)

    @property
    def mean_s(self) -> float:
        """The mean in seconds."""
        return mean(self.values_s)

    @property
    def median_s(self) -> float:
        """The median in seconds."""
        return self.quantile(0.5)

    def cdf(self, x_s: float) -> float:
        return Empirical(self.values_s).cdf(x_s)

    def quantile(self, u: float) -> float:
        return Empirical(self.values_s).quantile(u)

    def mean_left_s(self, age_s: float) -> float:
        return Empirical(self.values_s).mean_left_s(age_s)

    def residual_at(self, u: float, v: float) -> float:
        return self.values_s[0]

    def sample_ns(self, stream: Stream) -> int:
        """Return the next value in nanoseconds, consuming one uniform number."""
        stream.uniform()
        return from_seconds(self.values_s[stream.next_ordinal() % len(self.values_s)])

    def first_residual_ns(self, stream: Stream) -> int:
        """Return the first value in nanoseconds, consuming two uniform numbers."""
        stream.uniform()
        return self.sample_ns(stream)


def _choose(u: float, weights: Sequence[float]) -> tuple[int, float]:
    """Return the index of the weight that `u` selects, and `u` rescaled within that weight."""
    position = u * math.fsum(weights)
    chosen = rest = -1.0
    for index, weight in enumerate(weights):
        # The last positive weight absorbs any rounding error.
        if weight > 0:
            chosen, rest = index, position / weight
            if position < weight:
                break
        position -= weight
    return int(chosen), min(max(rest, _SMALLEST_U), _LARGEST_U)
