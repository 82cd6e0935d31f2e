"""Confidence interval for a mean of outages (rate x duration) that allows for an unseen outage.

Yearly downtime is a compound Poisson sum: a Poisson number of outages, each of its own length. The
interval is Fay and Feuer's for a weighted sum of Poisson counts (M. P. Fay and E. J. Feuer,
"Confidence intervals for directly standardized rates", Statistics in Medicine 16 (1997) 791-801),
with the durations as weights. For k outages in n years, with total S and sum of squares V:

    low  = gamma quantile of mean S     and variance V,       at (1 - confidence) / 2
    high = gamma quantile of mean S + w and variance V + w^2, at (1 + confidence) / 2, both over n

If all outages are equally long, this is the exact Poisson interval of the rate times that length.
Otherwise rate and duration are uncertain together, in one closed form and without random numbers.

`w` is the length of an outage that has not been observed yet. No sample bounds it, so it needs an
assumption, which `method` states: beyond the longest observed outage, the tail is no heavier than a
lognormal with `HEAVIEST_LOG_SD`. `w` is the longest observed outage times `unseen_factor(k)`.

Lowest coverage of the nominal 95 % interval, over 22 pairs of unavailability
(1e-2 to 1e-8) and mean outage (15 s to 4 h), zero-event studies included (`make validate`; Monte
Carlo error about .003):

                   n = 30        n = 100       n = 1,000     n = 10,000
                   this  Hall    this  Hall    this  Hall    this  Hall
    exponential    .974  .916    .966  .911    .958  .916    .950  .915
    lognormal 0.9  .979  .941    .971  .941    .963  .937    .946  .937
    lognormal 1.4  .985  .848    .980  .843    .967  .835    .964  .836
    lognormal 1.94 .954  .688    .951  .685    .952  .685    .945  .688

Coverage is poor where the assumption fails. If one outage in 100 needs an operator and lasts 500
times as long as the others, a sample without one gives no sign of it (coverage .11 with 9 outages,
.55 with 88, .95 with 877). Pass `longest` to supply such outside knowledge.
"""

import math
from collections.abc import Sequence
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy from scipy.special import gammaincinv, ndtr, ndtri

from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.statistics.interval import (
    KNOWN_LONGEST,
    MIN_RELIABLE_EVENTS,
    Interval,
    require_confidence,
)
from sengu.experiments.results.statistics.means import finite_sample, zero_sample_interval

Floats = NDArray[np.float64]

HEAVIEST_LOG_SD: Final = 2.0
"""The assumed limit on the tail of outage durations, as the log-sd of a lognormal distribution.

Among the repairs at Los Alamos from 1996 to 2005
(LA-UR-05-7318), those of undetermined cause have the heaviest tail: lognormal with log-sd 1.70.
"""

P_LONGEST_IS_LOWER: Final = 0.15
"""The probability that the longest of k observed outages is below its assumed quantile.

Measured coverage (3 to 6 outages, log-sd 1.94) is .953 with 0.15, and .930 with 0.25.
"""


class Parts(NamedTuple):
    """Summary statistics of the outages that add up to a sample.

    Attributes:
        events: the number of outages.
        total: their sum, in the unit of the sample.
        longest: their maximum, in the same unit.
        squares: their sum of squares divided by ``longest**2``, to avoid overflow and underflow.
    """

    events: int
    total: float
    longest: float
    squares: float


def summarise_parts(outages: Floats) -> Parts:
    """Summarise an array of positive outages, shape (k,)."""
    if outages.size == 0:
        return Parts(events=0, total=0.0, longest=0.0, squares=0.0)

    longest = float(outages.max())
    squares = float(np.sum((outages / longest) ** 2))
    return Parts(
        events=int(outages.size), total=float(outages.sum()), longest=longest, squares=squares
    )


def unseen_factor(count: Floats) -> Floats:
    """Return the expected length of an unseen outage, relative to the longest of `count` seen.

    This is E[X | X > q] / q for a lognormal X with `HEAVIEST_LOG_SD`, where the longest of `count`
    falls below q with probability `P_LONGEST_IS_LOWER`: 69 for one outage, 3.7 for 30, 2.1 for
    2,000.
    """
    p_longer = -np.expm1(math.log(P_LONGEST_IS_LOWER) / count)
    z = -ndtri(p_longer)
    s = HEAVIEST_LOG_SD
    factor: Floats = np.exp(s * s / 2 - s * z) * ndtr(s - z) / p_longer
    return factor


def compound_bounds(
    total: Floats, squares: Floats, unseen: Floats, confidence: float
) -> tuple[Floats, Floats]:
    """Return bounds on the expected total of each sample, which must contain an outage.

    `total` and `squares` are the sums of the outages and of their squares. `unseen` is the length
    of the unobserved outage.
    """
    tail = (1.0 - confidence) / 2
    low = _gamma_quantile(total, squares, tail)
    high = _gamma_quantile(total + unseen, squares + unseen**2, 1 - tail)
    # Both quantiles of a very skewed gamma distribution can lie on one side of its mean.
    return np.minimum(low, total), np.maximum(high, total)


def _gamma_quantile(centre: Floats, variance: Floats, p: float) -> Floats:
    quantile: Floats = variance / centre * gammaincinv(centre**2 / variance, p)
    return quantile


def rare_event_mean(
    values: Sequence[float] | Floats,
    parts: Sequence[float] | Floats | Parts | None = None,
    confidence: float = 0.95,
    *,
    longest: float | None = None,
    largest: float | None = None,
    period: str = "year",
    unseen_floor: float = 0.0,
) -> Interval:
    """Estimate the mean of independent observations, each of which is a sum of outages.

    Bursts of outages make the years overdispersed, so V is at least n times their sample variance.
    With fewer than `MIN_RELIABLE_EVENTS` parts the result is `thin`: its bounds are valid, but its
    estimate is rough.

    For a sample of zeros, low is 0 and `p_any_high` is 1 - (1 - confidence)^(1/n), about 3/n. High
    is the smaller of `p_any_high` x `largest` and the exact Poisson bound on the rate (3.69/n) x
    `longest`, where these are given.

    Args:
        values: shape (n,), non-negative. The result has the same unit.
        parts: the positive outages that add up to the values, shape (k,), or their `Parts`. By
            default each non-zero value is one part.
        confidence: two-sided nominal coverage.
        longest: a prior bound on the mean length of an outage, used for a sample of zeros. With
            1 to `MIN_RELIABLE_EVENTS` - 1 outages, it is the minimum length of the unseen outage.
        largest: the largest possible observation, if there is one.
        period: the name of one observation, for display.
        unseen_floor: the minimum length of the unseen outage, for any number of outages.

    Raises:
        ValueError: if the sample is empty or has a NaN, infinite or negative value, or if the sums
            of the parts and of the values differ by more than a relative tolerance of 1e-6.
    """
    require_confidence(confidence)
    sample = finite_sample(values)
    outages = _validate_parts(sample, parts)
    n = int(sample.size)
    if outages.events == 0:
        return zero_sample_interval(n, confidence, longest=longest, largest=largest, period=period)

    # The bounds are computed in units of the longest part.
    unit = outages.longest
    squares = _total_variance(sample / unit, outages.squares)
    thin = outages.events < MIN_RELIABLE_EVENTS
    prior_longest = longest if thin and longest else 0.0
    min_unseen = max(prior_longest, unseen_floor)
    unseen, assumption = _unseen_outage(outages.events, min_unseen / unit)
    total = np.array([outages.total / unit])
    lows, highs = compound_bounds(total, np.array([squares]), np.array([unseen]), confidence)

    estimate = float(sample.mean())
    low = float(lows[0]) * unit / n
    high = float(highs[0]) * unit / n
    if largest is not None:
        high = min(high, largest)

    return Interval(
        estimate=estimate,
        low=min(low, estimate),
        high=max(estimate, high),
        method=f"gamma for rate x duration (Fay-Feuer), an unseen outage {assumption}",
        n=n,
        events=outages.events,
        thin=thin,
        period=period,
        confidence=confidence,
    )


def _total_variance(sample: Floats, poisson_variance: float) -> float:
    """Return the variance of the total: the larger of its Poisson and empirical estimates."""
    if sample.size < 2:
        return poisson_variance
    return max(poisson_variance, sample.size * float(np.var(sample, ddof=1)))


def _unseen_outage(count: int, minimum: float) -> tuple[float, str]:
    """Return the relative length of the unseen outage, and a description of that assumption."""
    factor = float(unseen_factor(np.array(count, dtype=np.float64)))
    if minimum > factor:
        return minimum, f"as long as {KNOWN_LONGEST}"
    return factor, f"{short_number(factor)} times the longest seen"


def _validate_parts(sample: Floats, parts: Sequence[float] | Floats | Parts | None) -> Parts:
    """Validate a sample and return its parts; raises ValueError like `rare_event_mean`."""
    if isinstance(parts, Parts):
        outages = parts
        are_finite = math.isfinite(parts.longest)
        are_positive = True
    else:
        pieces = sample[sample > 0] if parts is None else np.asarray(parts, dtype=np.float64)
        outages = summarise_parts(pieces)
        are_finite = bool(np.isfinite(pieces).all())
        are_positive = bool((pieces > 0).all())

    if not are_finite:
        raise ValueError("values must not be NaN or infinite; exclude failed runs")
    if sample.min() < 0 or not are_positive:
        raise ValueError("values must be non-negative, and parts must be positive")
    if not math.isclose(sample.sum(), outages.total, rel_tol=1e-6):
        raise ValueError(f"the parts sum to {outages.total}, but the values sum to {sample.sum()}")
    return outages
