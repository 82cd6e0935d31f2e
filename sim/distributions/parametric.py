"""Parametric distributions, built from their parameters or from mean, median and 95th percentile.

The life in progress at a random instant has the length-biased density x f(x) / mean. The formulas
of `residual_at` follow from it.
"""

import math
from dataclasses import dataclass
from statistics import NormalDist
from typing import Final, Self

lazy from scipy.special import gammainc, gammaincc, gammaincinv

from sengu.sim.distributions.base import SamplingMixin, check_ordered, check_positive, check_range

_NORMAL: Final = NormalDist()
_Z95: Final = _NORMAL.inv_cdf(0.95)
_LN2: Final = math.log(2.0)
_LN20: Final = math.log(20.0)

# Outside these limits a moment overflows or the distribution degenerates. Weibull(0.05) has a mean
# of 2.4e18 times its scale; lognormal(log-sd 10) has a mean of 5e21 times its median.
_WEIBULL_SHAPES: Final = (0.05, 1e6)
_GAMMA_SHAPES: Final = (0.01, 1e6)
_LOG_SDS: Final = (1e-9, 10.0)

# The ratio of 95th percentile to mean of a gamma distribution peaks at this shape, at 5.8270. Found
# by maximising gammaincinv(k, 0.95) / k.
_GAMMA_SHAPE_OF_LARGEST_P95: Final = 0.0876942


@dataclass(frozen=True, slots=True)
class Exponential(SamplingMixin):
    """Exponential distribution: a constant failure rate. Raises ValueError if mean_s <= 0."""

    mean_s: float

    def __post_init__(self) -> None:
        check_positive("exponential", mean=self.mean_s)

    @classmethod
    def from_median(cls, median_s: float) -> Self:
        """Return the distribution with this median."""
        check_positive("exponential", median=median_s)
        return cls(median_s / _LN2)

    @property
    def median_s(self) -> float:
        """The median in seconds."""
        return self.mean_s * _LN2

    def cdf(self, x_s: float) -> float:
        return -math.expm1(-max(x_s, 0.0) / self.mean_s)

    def quantile(self, u: float) -> float:
        return -self.mean_s * math.log1p(-u)

    def mean_left_s(self, age_s: float) -> float:
        return self.mean_s

    def residual_at(self, u: float, v: float) -> float:
        # The residual life of a memoryless distribution has that same distribution; `v` is unused.
        return self.quantile(u)


@dataclass(frozen=True, slots=True)
class Weibull(SamplingMixin):
    """Weibull distribution, shape 0.05 to 1e6. The failure rate rises with age if shape > 1."""

    shape: float
    scale_s: float

    def __post_init__(self) -> None:
        check_range("weibull", *_WEIBULL_SHAPES, shape=self.shape)
        check_positive("weibull", scale=self.scale_s)

    @classmethod
    def from_mean_shape(cls, mean_s: float, shape: float) -> Self:
        """Return the distribution with this mean and shape."""
        check_range("weibull", *_WEIBULL_SHAPES, shape=shape)
        check_positive("weibull", mean=mean_s)
        return cls(shape, mean_s / math.gamma(1 + 1 / shape))

    @classmethod
    def from_median_p95(cls, median_s: float, p95_s: float) -> Self:
        """Return the distribution with this median and 95th percentile."""
        check_ordered("weibull", median=median_s, p95=p95_s)
        shape = math.log(_LN20 / _LN2) / math.log(p95_s / median_s)
        check_range("weibull", *_WEIBULL_SHAPES, **{"shape from median and p95": shape})
        return cls(shape, median_s / _LN2 ** (1 / shape))

    @property
    def mean_s(self) -> float:
        """The mean in seconds."""
        return self.scale_s * math.gamma(1 + 1 / self.shape)

    @property
    def median_s(self) -> float:
        """The median in seconds."""
        return self.quantile(0.5)

    def cdf(self, x_s: float) -> float:
        return -math.expm1(-self._hazard(max(x_s, 0.0)))

    def _hazard(self, x_s: float) -> float:
        try:
            return float((x_s / self.scale_s) ** self.shape)
        except OverflowError:
            return math.inf

    def quantile(self, u: float) -> float:
        return float(self.scale_s * (-math.log1p(-u)) ** (1 / self.shape))

    def mean_left_s(self, age_s: float) -> float:
        hazard = self._hazard(age_s)
        tail = float(gammaincc(1 + 1 / self.shape, hazard))
        return self.mean_s * tail * math.exp(hazard) - age_s

    def residual_at(self, u: float, v: float) -> float:
        power = 1 / self.shape
        return float(u * self.scale_s * float(gammaincinv(1 + power, v)) ** power)


@dataclass(frozen=True, slots=True)
class Lognormal(SamplingMixin):
    """Lognormal distribution, log_sd up to 10. Typical of repair times, which have a long tail."""

    median_s: float
    log_sd: float

    def __post_init__(self) -> None:
        check_positive("lognormal", median=self.median_s)
        check_range("lognormal", *_LOG_SDS, **{"log-sd": self.log_sd})

    @classmethod
    def from_mean_spread(cls, mean_s: float, log_sd: float) -> Self:
        """Return the distribution with this mean and log-sd: median = mean / exp(log-sd^2 / 2)."""
        check_range("lognormal", *_LOG_SDS, **{"log-sd": log_sd})
        return cls(mean_s / math.exp(log_sd**2 / 2), log_sd)

    @classmethod
    def from_mean_median(cls, mean_s: float, median_s: float) -> Self:
        """Return the distribution with this mean and median: log-sd = sqrt(2 ln(mean / median))."""
        check_ordered("lognormal", median=median_s, mean=mean_s)
        return cls(median_s, math.sqrt(2 * math.log(mean_s / median_s)))

    @classmethod
    def from_median_p95(cls, median_s: float, p95_s: float) -> Self:
        """Return the distribution with this median and p95: log-sd = ln(p95 / median) / z95."""
        check_ordered("lognormal", median=median_s, p95=p95_s)
        return cls(median_s, math.log(p95_s / median_s) / _Z95)

    @property
    def mean_s(self) -> float:
        """The mean in seconds."""
        return self.median_s * math.exp(self.log_sd**2 / 2)

    def cdf(self, x_s: float) -> float:
        if x_s <= 0:
            return 0.0
        # Two logarithms: the quotient of a tiny x_s would underflow to 0.
        return _NORMAL.cdf((math.log(x_s) - math.log(self.median_s)) / self.log_sd)

    def quantile(self, u: float) -> float:
        return self.median_s * math.exp(self.log_sd * _NORMAL.inv_cdf(u))

    def mean_left_s(self, age_s: float) -> float:
        if age_s <= 0:
            return self.mean_s
        z = (math.log(age_s) - math.log(self.median_s)) / self.log_sd
        return self.mean_s * _normal_survival(z - self.log_sd) / _normal_survival(z) - age_s

    def residual_at(self, u: float, v: float) -> float:
        return u * self.quantile(v) * math.exp(self.log_sd**2)


@dataclass(frozen=True, slots=True)
class Gamma(SamplingMixin):
    """Gamma distribution, shape 0.01 to 1e6. Shape 1 is exponential; larger shapes vary less."""

    shape: float
    mean_s: float

    def __post_init__(self) -> None:
        check_range("gamma", *_GAMMA_SHAPES, shape=self.shape)
        check_positive("gamma", mean=self.mean_s)

    @classmethod
    def from_mean_p95(cls, mean_s: float, p95_s: float) -> Self:
        """Return the distribution with this mean and 95th percentile.

        Two shapes fit any ratio p95 / mean from 0.34 to 5.83; this returns the larger, less skewed
        one. Raises ValueError for a ratio above 5.82 or at most 1.0017, which no accepted shape
        has.
        """
        check_ordered("gamma", mean=mean_s, p95=p95_s)
        ratio = p95_s / mean_s
        low, high = _GAMMA_SHAPE_OF_LARGEST_P95, _GAMMA_SHAPES[1]
        if not cls(high, 1.0).quantile(0.95) <= ratio <= cls(low, 1.0).quantile(0.95):
            raise ValueError(
                f"gamma: no distribution has a p95 of {ratio:.4g} times its mean "
                "(the ratio must be between 1.0017 and 5.827)"
            )
        # 80 bisections of 7 decades, on a log scale, exceed the precision of a float.
        for _ in range(80):
            middle = math.sqrt(low * high)
            if cls(middle, 1.0).quantile(0.95) > ratio:
                low = middle
            else:
                high = middle
        return cls(high, mean_s)

    @property
    def median_s(self) -> float:
        """The median in seconds."""
        return self.quantile(0.5)

    def cdf(self, x_s: float) -> float:
        return float(gammainc(self.shape, max(x_s, 0.0) * (self.shape / self.mean_s)))

    def quantile(self, u: float) -> float:
        return float(gammaincinv(self.shape, u)) * (self.mean_s / self.shape)

    def mean_left_s(self, age_s: float) -> float:
        x = age_s * (self.shape / self.mean_s)
        ratio = float(gammaincc(self.shape + 1, x) / gammaincc(self.shape, x))
        return self.mean_s * ratio - age_s

    def residual_at(self, u: float, v: float) -> float:
        return u * float(gammaincinv(self.shape + 1, v)) * (self.mean_s / self.shape)


def _normal_survival(z: float) -> float:
    """Return P(Z > z) for a standard normal Z, accurate far into the tail."""
    return math.erfc(z / math.sqrt(2.0)) / 2
