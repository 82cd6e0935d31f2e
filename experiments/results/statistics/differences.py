"""Confidence interval for the paired difference between two designs' outage totals.

A year's difference is also a sum of outages, some of them negative. If only one design has had its
rare long outage, the sample favours the wrong design. The interval therefore allows for an unseen
outage on either side:

    high = quantile at (1 + confidence) / 2 of a gamma distribution, shifted so that it has
           mean S + w, variance V + w^2 and third central moment T + w^3, over n
    low  = the same for the negated differences

S is the sum of the n differences, and V and T are its second and third central moments. `w` is
`UNSEEN_SCALE` times `unseen_factor` (`compound_poisson.py`) times the largest observed
difference, either of that sign or overall, whichever gives less. The assumption is the same: the
tail of durations is no heavier than a lognormal with `HEAVIEST_LOG_SD`.

`difference_of_designs` also uses the intervals of both means, which are based on individual
outages: ten years give few values, but may contain hundreds of outages.

Lowest coverage of the nominal 95 % interval over seven pairs of designs, two of which share most of
their outages (`make validate`; Monte Carlo error .005). The column "both" is
`difference_of_designs`, and "years" is `difference`:

                   n = 10             n = 30             n = 100            n = 1,000
                   both  years Hall   both  years Hall   both  years Hall   both  years Hall
    exponential    .996  .998  .910   .989  .998  .863   .982  .993  .927   .961  .966  .936
    lognormal 0.9  .992  .999  .902   .991  .995  .869   .981  .991  .898   .964  .967  .943
    lognormal 1.4  .982  .994  .901   .986  .995  .858   .985  .988  .874   .979  .981  .913
    lognormal 1.94 .951  .957  .829   .954  .957  .860   .961  .963  .858   .966  .968  .877

With ten years in which either design has five exponential outages, the "both" interval is half as
wide as the "years" interval. With 100 years, the two are 1.2 to 2.2 times as wide as Hall's; with
1,000 years, they are up to 1.6 times as wide.
"""

import math
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

import numpy as np
from numpy.typing import NDArray
lazy from scipy.special import gammaincinv, ndtri

from sengu.experiments.results.statistics.clustering import bound_unseen_lives, widen_for_clustering
from sengu.experiments.results.statistics.compound_poisson import unseen_factor
from sengu.experiments.results.statistics.interval import (
    FEW_LIVES,
    INCIDENT,
    MIN_RELIABLE_EVENTS,
    UNSEEN_OVERLAPS,
    Interval,
    require_confidence,
)
from sengu.experiments.results.statistics.means import finite_sample, zero_sample_interval

Floats = NDArray[np.float64]

UNSEEN_SCALE: Final = 0.7
"""A fitted scale for the unseen outage: the lowest coverage is .957 with it, and .92 with 0.5."""

_ROUNDING: Final = 1e-9
"""An upper bound on the relative error from summing a year of seconds in a different order."""

_MIN_SKEWNESS: Final = 1e-3
"""Below this skewness, the gamma distribution is replaced by a normal one."""


def difference(
    values: Sequence[float] | Floats,
    confidence: float = 0.95,
    *,
    events: int | None = None,
    period: str = "year",
) -> Interval:
    """Estimate the mean of paired annual differences.

    A sample of zeros is treated as in `mean`. A single year has no interval.

    Args:
        values: shape (n,), n >= 1, in any unit and of any sign.
        confidence: two-sided nominal coverage.
        events: the number of years that differ; by default the number of non-zero values.
        period: the name of one observation, for display.

    Raises:
        ValueError: for an empty sample, or one with a NaN or infinite value.
    """
    require_confidence(confidence)
    sample = finite_sample(values)
    n = int(sample.size)
    if not sample.any():
        return zero_sample_interval(n, confidence, period=period)

    seen = int(np.count_nonzero(sample)) if events is None else events
    low = high = None
    method = "no interval: a single observation"
    if n > 1:
        low = -_upper_bound(-sample, seen, confidence)
        high = _upper_bound(sample, seen, confidence)
        method = "shifted gamma, allowing for an unseen outage on either side"

    return Interval(
        estimate=float(sample.mean()),
        low=low,
        high=high,
        method=method,
        n=n,
        events=seen,
        thin=seen < MIN_RELIABLE_EVENTS,
        period=period,
        confidence=confidence,
    )


def difference_of_designs(
    minuend: Floats, subtrahend: Floats, means: tuple[Interval, Interval], confidence: float = 0.95
) -> Interval:
    """Estimate the difference between two designs from their paired years and their means.

    The result is the intersection of `difference`, which exploits the pairing, and
    `difference_of_means`, which uses the number and length of the outages. A mean from incident
    mode is not based on these years, so only the means are used then. If there are too few years
    for either mean, there are too few for the difference.

    All tables, figures and pages use this interval.

    Args:
        minuend, subtrahend: the annual values of each design, shape (n,).
        means: their annual means with 95 % intervals.
        confidence: two-sided nominal coverage.
    """
    if any(mean.period == INCIDENT for mean in means):
        return difference_of_means(*means, confidence=confidence)

    paired = subtract_paired(minuend, subtrahend)
    years = difference(paired, confidence)
    years = widen_for_clustering(years, paired, means[0].life_runs, limits=(-math.inf, None))
    needed = max(mean.needed or 0 for mean in means)
    years = replace(years, needed=needed or None)
    if years.low is None or years.high is None:
        return years

    both_vary = minuend.std() > 0 and subtrahend.std() > 0
    correlation = float(np.corrcoef(minuend, subtrahend)[0, 1]) if both_vary else 0.0
    from_means = difference_of_means(*means, correlation=correlation, confidence=confidence)
    if from_means.low is None or from_means.high is None:
        return years

    # A year that only one design finished is in its mean, but not in the difference.
    shift = years.estimate - from_means.estimate
    low = max(years.low, from_means.low + shift)
    high = min(years.high, from_means.high + shift)
    return replace(years, low=low, high=high, method=f"{years.method}; {from_means.method}")


def allow_for_unseen(
    difference: Interval, means: tuple[Interval, Interval], overlaps: tuple[float, float]
) -> Interval:
    """Widen a difference of whole years by what their ``means`` allow for.

    ``overlaps`` is the harm that the unseen overlaps could add to each mean. These do not cancel:
    the years cannot show that both designs would suffer alike. Neither can a few service lives show
    the difference under a lasting choice that none of them made.
    """
    from_lives = max(bound_unseen_lives(mean) for mean in means)
    if difference.p_any_high is not None:
        if not from_lives and not any(mean.allows_for_unseen_overlaps for mean in means):
            return difference
        difference = replace(difference, low=0.0, high=0.0, p_any_high=None)
    if difference.low is None or difference.high is None:
        return difference

    centre = difference.estimate
    above, below = overlaps
    widened = replace(
        difference,
        low=centre - math.hypot(centre - difference.low, below, from_lives),
        high=centre + math.hypot(difference.high - centre, above, from_lives),
    )
    if from_lives:
        widened = replace(widened, thin=True).mark(FEW_LIVES)
    if max(overlaps) > abs(centre):
        widened = widened.mark(UNSEEN_OVERLAPS)
    if any(mean.is_dwarfed for mean in means):
        widened = widened.mark_if_dwarfed(max(overlaps))
    return widened


def subtract_paired(minuend: Floats, subtrahend: Floats) -> Floats:
    """Return the annual differences, with 0 where the values differ only by rounding."""
    is_equal = np.isclose(minuend, subtrahend, rtol=_ROUNDING, atol=0.0)
    differences: Floats = np.where(is_equal, 0.0, minuend - subtrahend)
    return differences


def difference_of_means(
    minuend: Interval, subtrahend: Interval, *, correlation: float = 0.0, confidence: float = 0.95
) -> Interval:
    """Estimate the difference of two means from their 95 % intervals.

    The distances to the relevant bounds are added in quadrature, allowing for correlation (MOVER:
    G. Y. Zou and A. Donner, "Construction of confidence limits about effect measures: a general
    approach", Statistics in Medicine 27 (2008) 1693-1702). A negative ``correlation`` is treated as
    0. For another ``confidence``, the bounds are scaled as for a normal distribution.
    """
    centre = minuend.estimate - subtrahend.estimate
    rho = max(correlation, 0.0)

    def margin(bound: float | None, other_bound: float | None) -> float | None:
        """Return the distance to a confidence bound; None if either mean has no bound."""
        if bound is None or other_bound is None:
            return None

        first = abs(bound - minuend.estimate)
        second = abs(other_bound - subtrahend.estimate)
        squared = first**2 + second**2 - 2 * rho * first * second
        return math.sqrt(max(squared, 0.0))

    below = margin(minuend.low, subtrahend.high)
    above = margin(minuend.high, subtrahend.low)
    interval = replace(
        minuend,
        estimate=centre,
        low=None if below is None else centre - below,
        high=None if above is None else centre + above,
        method="two means (MOVER)",
        n=minuend.n + subtrahend.n,
        events=(minuend.events or 0) + (subtrahend.events or 0),
        thin=minuend.thin or subtrahend.thin,
    )
    return change_confidence(interval, confidence)


def change_confidence(interval: Interval, confidence: float) -> Interval:
    """Convert a 95 % interval to another level, as for a normal distribution."""
    if confidence == 0.95:
        return replace(interval, confidence=confidence)

    centre = interval.estimate
    scale = float(ndtri((1 + confidence) / 2) / ndtri(0.975))
    low = None if interval.low is None else centre + scale * (interval.low - centre)
    high = None if interval.high is None else centre + scale * (interval.high - centre)
    return replace(interval, low=low, high=high, confidence=confidence)


def _upper_bound(sample: Floats, seen: int, confidence: float) -> float:
    """Return the upper bound on the mean of a sample in which ``seen`` years differ."""
    # Normalise by the largest difference, so that cubes cannot overflow.
    unit = float(np.abs(sample).max())
    scaled = sample / unit
    unseen = _unseen_difference(scaled, seen)

    deviations = scaled - scaled.mean()
    total = float(scaled.sum()) + unseen
    variance = float((deviations**2).sum()) * sample.size / (sample.size - 1) + unseen**2
    skewness = (float((deviations**3).sum()) + unseen**3) / variance**1.5

    share = (1 + confidence) / 2
    if abs(skewness) < _MIN_SKEWNESS:
        z = float(ndtri(share))
    else:
        shape = 4 / skewness**2
        tail = share if skewness > 0 else 1 - share
        z = skewness / 2 * (float(gammaincinv(shape, tail)) - shape)

    upper = total + z * math.sqrt(variance)
    return max(upper, float(scaled.sum())) * unit / sample.size


def _unseen_difference(scaled: Floats, seen: int) -> float:
    """Return the allowance for an unseen outage, relative to the largest absolute difference."""
    positive = scaled[scaled > 0]
    counts = np.array([seen, max(1, positive.size)], dtype=np.float64)
    overall, same_sign = UNSEEN_SCALE * unseen_factor(counts)
    if not positive.size:
        return float(overall)
    return float(min(overall, same_sign * positive.max()))
