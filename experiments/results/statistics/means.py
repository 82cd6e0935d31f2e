"""Confidence interval for the mean of observations that are not sums of outages.

On skewed samples a plain t interval is too short, and it errs on the dangerous side: the true mean
lies above it. This module inverts Hall's cubic transformation of the t statistic, which removes the
skewness. The transformation is monotone, so its inverse always exists and has a closed form (P.
Hall, "On the removal of skewness by transformation", J. R. Statist. Soc. B 54 (1992) 221-228).

Measured coverage of the nominal 95 % interval (Poisson outages, lognormal repair time with shape s;
4,000 samples, 2,000 for n = 1000; Monte Carlo error about .005):

    outages/yr, s    n = 30               n = 100              n = 1000
                     t    Chen  Hall      t    Chen  Hall      t    Chen  Hall
    6,   0.9         .938 .939  .946      .949 .947  .951      .955 .955  .955
    6,   1.4         .905 .906  .926      .921 .914  .932      .952 .946  .954
    2,   1.4         .860 .868  .927      .902 .902  .935      .940 .935  .944
    2,   1.94        .733 .743  .887      .808 .818  .903      .900 .885  .916
    0.2, 1.4         .702 .692  .917      .797 .790  .933      .897 .896  .932

Johnson's modified t was within .016 of the plain t everywhere. Hall's interval is up to 2.2 times
as long as the t interval on the worst rows, and equally long on the first. It undercovers for heavy
tails (.89 to .92 with s = 1.94), and far more so for rare events: use `rare_event_mean` for
downtime and other sums of outages.
"""

import math
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray
lazy from scipy.special import stdtrit

from sengu.experiments.results.statistics.interval import (
    KNOWN_LONGEST,
    MIN_RELIABLE_EVENTS,
    Interval,
    require_confidence,
)


def mean(
    values: Sequence[float] | NDArray[np.float64],
    confidence: float = 0.95,
    *,
    events: int | None = None,
    largest: float | None = None,
    period: str = "year",
) -> Interval:
    """Estimate the mean of independent observations with Hall's interval.

    For a sample of zeros, low is 0 and `p_any_high` is 1 - (1 - confidence)^(1/n), about 3/n; high
    is `p_any_high` * `largest`, if that is given. A single observation, or equal non-zero
    observations, give no bounds, because they do not show the variance. If no observation is
    negative, neither is `low`.

    Args:
        values: shape (n,), n >= 1, in any unit; the bounds are in the same unit.
        confidence: two-sided nominal coverage (one-sided for a sample of zeros).
        events: the number of events (outages) behind the values; by default the number of non-zero
            values. If it is below `MIN_RELIABLE_EVENTS`, the result is marked `thin`.
        largest: the greatest value that an observation can take, if there is one.
        period: the name of one observation, for display.

    Raises:
        ValueError: for an empty sample, or one with a NaN or infinite value.
    """
    require_confidence(confidence)
    sample = finite_sample(values)
    seen = int(np.count_nonzero(sample)) if events is None else events
    if not sample.any():
        return zero_sample_interval(int(sample.size), confidence, largest=largest, period=period)

    low, high, method = _hall_bounds(sample, confidence)
    if low is not None and sample.min() >= 0:
        low = max(low, 0.0)
    if high is not None and largest is not None:
        high = min(high, largest)

    return Interval(
        estimate=float(sample.mean()),
        low=low,
        high=high,
        method=method,
        n=int(sample.size),
        events=seen,
        thin=seen < MIN_RELIABLE_EVENTS,
        period=period,
        confidence=confidence,
    )


def finite_sample(values: Sequence[float] | NDArray[np.float64]) -> NDArray[np.float64]:
    """Convert values to an array; raises ValueError if it is empty or not finite."""
    sample = np.asarray(values, dtype=np.float64)
    if sample.ndim != 1 or sample.size == 0:
        raise ValueError(f"expected a non-empty one-dimensional array, got shape {sample.shape}")
    if not np.isfinite(sample).all():
        raise ValueError("values must not be NaN or infinite; exclude failed runs")
    return sample


def zero_sample_interval(
    n: int,
    confidence: float,
    *,
    longest: float | None = None,
    largest: float | None = None,
    period: str = "year",
) -> Interval:
    """Return the interval for the mean of `n` zeros, with the smaller of two upper bounds.

    The first, P(any) <= 1 - (1 - confidence)^(1/n) times the `largest` possible observation, needs
    no assumption. The second, the exact Poisson bound on the rate, -ln((1 - confidence) / 2) / n,
    times `longest`, assumes that the mean outage is no longer than `longest`.
    """
    p_any_high = 1.0 - (1.0 - confidence) ** (1.0 / n)
    high = None
    bound = "no bound on the mean"

    if largest is not None:
        high = p_any_high * largest
        bound = "P(any) times the largest possible value"

    if longest is not None:
        rate = -math.log((1.0 - confidence) / 2) / n
        if high is None or rate * longest < high:
            high = rate * longest
            bound = f"exact Poisson rate times {KNOWN_LONGEST}"

    return Interval(
        estimate=0.0,
        low=0.0,
        high=high,
        method=f"never seen: {bound}",
        n=n,
        events=0,
        thin=True,
        p_any_high=p_any_high,
        period=period,
        confidence=confidence,
    )


def _hall_bounds(
    sample: NDArray[np.float64], confidence: float
) -> tuple[float | None, float | None, str]:
    """Return (low, high, method); the bounds are None if the sample has no variance."""
    n = sample.size
    if n < 2:
        return None, None, "no interval: a single observation"

    deviation = float(sample.std(ddof=1))
    centre = float(sample.mean())
    # Equal numbers may differ from their own mean by rounding, and skewness would then be noise.
    if deviation <= 1e-12 * abs(centre):
        return None, None, "no interval: all observations are equal"

    error = deviation / math.sqrt(n)
    t_critical = float(stdtrit(n - 1, (1 + confidence) / 2))
    skewness = _skewness(sample)
    low = centre - float(inverse_cubic(t_critical, skewness, n)) * error
    high = centre - float(inverse_cubic(-t_critical, skewness, n)) * error
    return low, high, "Hall's skewness-corrected t"


def _skewness(sample: NDArray[np.float64]) -> float:
    """Return the bias-corrected skewness, or 0 for fewer than three observations."""
    n = sample.size
    if n < 3:
        return 0.0

    deviations = sample - sample.mean()
    biased = float((deviations**3).mean() / (deviations**2).mean() ** 1.5)
    return biased * math.sqrt(n * (n - 1)) / (n - 2)


def inverse_cubic(
    quantile: float, skewness: float | NDArray[np.float64], n: int
) -> NDArray[np.float64]:
    """Solve Hall's T + a T^2 / 3 + a^2 T^3 / 27 + a / 6 = `quantile` for T; a = skew / sqrt n.

    The cubic equals ((1 + a T / 3)^3 - 1) / a + a / 6, hence the cube root. The result has the
    shape of `skewness`.
    """
    a = np.asarray(skewness, dtype=np.float64) / math.sqrt(n)
    flat = np.abs(a) < 1e-9
    safe = np.where(flat, 1.0, a)
    t = 3 * (np.cbrt(1 + safe * (quantile - safe / 6)) - 1) / safe
    return np.where(flat, quantile, t)
