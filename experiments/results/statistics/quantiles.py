"""Distribution-free confidence intervals for percentiles, from order statistics.

The number of observations below the true p-quantile is binomial(n, p), so two ranks of the sorted
sample cover it with known probability: for the p95 of 1,000 observations, ranks 936 and 964 (H. A.
David and H. N. Nagaraja, "Order Statistics", 3rd edition, section 7.1).
"""

import math
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray
lazy from scipy.special import bdtr, bdtrik

from sengu.experiments.results.statistics.interval import Interval, require_confidence


def quantile_ranks(n: int, p: float, confidence: float = 0.95) -> tuple[int, int]:
    """Return the 1-based ranks that bracket the p-quantile; 0 or n + 1 if n is too small."""
    tail = (1.0 - confidence) / 2
    lower = _binomial_quantile(tail, n, p)
    upper = _binomial_quantile(1 - tail, n, p) + 1
    return lower, upper


def _binomial_quantile(share: float, n: int, p: float) -> int:
    """Return the smallest k with P(X <= k) >= `share`, for a binomial(n, p) count X."""
    number = math.ceil(bdtrik(share, n, p))
    # The inverse is continuous, so rounding up can overshoot by one.
    if number > 0 and bdtr(number - 1, n, p) >= share:
        return number - 1
    return number


def quantile(
    values: Sequence[float] | NDArray[np.float64],
    p: float,
    confidence: float = 0.95,
    *,
    period: str = "year",
) -> Interval:
    """Estimate the p-quantile of independent observations as the ceil(n p)-th smallest.

    A bound whose rank lies outside the sample is None, and `method` says so: a p99 needs about 370
    observations to have an upper bound. The bounds can be equal: if 80 % of the years have no
    downtime, the median is 0 with near certainty.

    Args:
        values: shape (n,), n >= 1.
        p: 0 < p < 1.
        confidence: the minimum two-sided coverage.
        period: the name of one observation, for display.

    Raises:
        ValueError: for an empty sample, NaN, or p outside (0, 1).
    """
    require_confidence(confidence)
    sample = np.sort(np.asarray(values, dtype=np.float64))
    if sample.ndim != 1 or sample.size == 0:
        raise ValueError(f"expected a non-empty one-dimensional array, got shape {sample.shape}")
    if np.isnan(sample).any():
        raise ValueError("values must not be NaN; exclude failed runs")
    if not 0.0 < p < 1.0:
        raise ValueError(f"p must be between 0 and 1, for example 0.95, not {p}")

    n = int(sample.size)
    lower, upper = quantile_ranks(n, p, confidence)
    low = float(sample[lower - 1]) if lower >= 1 else None
    high = float(sample[upper - 1]) if upper <= n else None

    too_few = f"order statistics: {n} {period}s are too few"
    if low is None and high is None:
        method = f"{too_few} for any bound"
    elif low is None:
        method = f"{too_few} for a lower bound"
    elif high is None:
        method = f"{too_few} for an upper bound"
    else:
        method = f"order statistics, ranks {lower} and {upper} of {n}"

    # Rounding in n * p (20 * 0.95 = 19.000000000000004 for example) must not move the rank.
    rank = max(1, math.ceil(n * p - 1e-9))
    return Interval(
        estimate=float(sample[rank - 1]),
        low=low,
        high=high,
        method=method,
        n=n,
        events=None,
        period=period,
        confidence=confidence,
    )
