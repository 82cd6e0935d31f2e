"""The mean of what one design has more than another in the same years, where both come in outages.

A year's difference is a sum of outages too, some of which count negative. A sample in which one
design has met its rare long outage and the other has not would call the wrong one better. So there
is room for one that nobody has seen yet, on either side:

    high = quantile at (1 + confidence) / 2 of a gamma distribution, shifted so that it has
           mean S + w, variance V + w^2 and third central moment T + w^3, over n
    low  = the same of the differences with their signs turned

with S, V and T the sum of n differences and the second and third central moment of that sum. `w` is
`ROOM` times `unseen_factor` (`compound_poisson.py`) times the greatest difference seen, that of the
sign or that of all, whichever gives less. It rests on the same assumption: durations are no heavier
than lognormal with `HEAVIEST_LOG_SD`.

Where the means of both designs are known from their single outages, `difference_of_designs` takes
what these say of the difference, too: ten years have few values, and may have hundreds of outages.

Lowest share of nominal 95 % intervals that hold the true difference, over seven pairs of designs,
two of which share most of their outages (`make validate`; Monte Carlo error .005). "both":
`difference_of_designs`, "years": `difference`:

                   n = 10             n = 30             n = 100            n = 1,000
                   both  years Hall   both  years Hall   both  years Hall   both  years Hall
    exponential    .996  .998  .910   .989  .998  .863   .982  .993  .927   .961  .966  .936
    lognormal 0.9  .992  .999  .902   .991  .995  .869   .981  .991  .898   .964  .967  .943
    lognormal 1.4  .982  .994  .901   .986  .995  .858   .985  .988  .874   .979  .981  .913
    lognormal 1.94 .951  .957  .829   .954  .957  .860   .961  .963  .858   .966  .968  .877

With ten years in which either design has five exponential outages, the first is half as wide as the
second. With 100 years both are 1.2 to 2.2 times as wide as Hall's, with 1,000 up to 1.6 times.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.clustering import allow_for_lives
from sengu.experiments.results.statistics.compound_poisson import unseen_factor
from sengu.experiments.results.statistics.interval import (
    INCIDENT,
    THIN_EVENTS,
    Interval,
    require_confidence,
)
from sengu.experiments.results.statistics.means import finite_sample, never_seen

Floats = NDArray[np.float64]

ROOM: Final = 0.7
"""Measured: the lowest share that holds is .957 with it, .92 with 0.5."""


def difference(
    values: Sequence[float] | Floats,
    confidence: float = 0.95,
    *,
    events: int | None = None,
    period: str = "year",
) -> Interval:
    """The mean of paired differences, one a year, each the outages of one less those of the other.

    Without any difference it is never seen, as in `mean`; a single year has no interval.

    Args:
        values: shape (n,), n >= 1, in any unit and of any sign.
        confidence: two-sided nominal coverage.
        events: years in which there was a difference; by default the number of non-zero values.
        period: what one observation is, for the text.

    Raises:
        ValueError: for an empty sample, or one with a NaN or infinite value.
    """
    require_confidence(confidence)
    sample = finite_sample(values)
    n, seen = int(sample.size), int(np.count_nonzero(sample)) if events is None else events
    if not sample.any():
        return never_seen(n, confidence, period=period)
    low, high, method = None, None, "no interval: a single observation"
    if n > 1:
        low, high = -_upper(-sample, seen, confidence), _upper(sample, seen, confidence)
        method = "shifted gamma, with room for an unseen outage on either side"
    return Interval(
        estimate=float(sample.mean()),
        low=low,
        high=high,
        method=method,
        n=n,
        events=seen,
        thin=seen < THIN_EVENTS,
        period=period,
        confidence=confidence,
    )


def difference_of_designs(
    more: Floats, less: Floats, means: tuple[Interval, Interval], confidence: float = 0.95
) -> Interval:
    """The same of two designs whose mean intervals are known, which have seen the single outages.

    It is what `difference` and `difference_of_means` both leave possible: one knows what the years
    have in common, the other how many outages there were, and how long each was. A mean that single
    incidents have told is not of these years, so that only the means count then. Years that are too
    few for either mean are too few for the difference.

    Every table, picture and page has this interval for the difference of two designs.

    Args:
        more, less: what either design has had, a value a year, shape (n,).
        means: of either, a year, with 95 % intervals.
        confidence: two-sided nominal coverage.
    """
    needed = max((mean.needed or 0 for mean in means), default=0)
    if INCIDENT in {mean.period for mean in means}:
        return difference_of_means(*means, confidence=confidence)
    paired, life_runs = gaps(more, less), means[0].life_runs
    years = allow_for_lives(difference(paired, confidence), paired, life_runs, (-math.inf, None))
    years = replace(years, needed=needed or None)
    if years.low is None or years.high is None:
        return years
    alike = float(np.corrcoef(more, less)[0, 1]) if more.std() > 0 and less.std() > 0 else 0.0
    apart = difference_of_means(*means, correlation=alike, confidence=confidence)
    if apart.low is None or apart.high is None:
        return years
    # A year that only one of them has finished is in its mean, but not in the difference.
    moved = years.estimate - apart.estimate
    low, high = max(years.low, apart.low + moved), min(years.high, apart.high + moved)
    return replace(years, low=low, high=high, method=f"{years.method}; {apart.method}")


def gaps(more: Floats, less: Floats) -> Floats:
    """The differences year by year; 0 where sums of float numbers differ by rounding alone."""
    found: Floats = np.where(np.isclose(more, less, rtol=_ROUNDING, atol=0.0), 0.0, more - less)
    return found


def turned(found: Interval) -> Interval:
    """The difference as seen from the other design."""
    low, high = (None if bound is None else -bound for bound in (found.high, found.low))
    # Without the minus of a zero.
    return replace(found, estimate=0.0 - found.estimate, low=low, high=high)


def difference_of_means(
    more: Interval, less: Interval, *, correlation: float = 0.0, confidence: float = 0.95
) -> Interval:
    """The difference of two means, from their 95 % intervals.

    Each of its bounds is as far away as the two bounds that lead there are from their means, by the
    root of the sum of squares, less what correlated means have in common (MOVER: G. Y. Zou and A.
    Donner, "Construction of confidence limits about effect measures: a general approach",
    Statistics in Medicine 27 (2008) 1693-1702). A negative ``correlation`` is taken for chance. For
    another ``confidence`` the bounds move as those of a normal distribution.
    """
    from scipy.special import ndtri

    centre, alike = more.estimate - less.estimate, max(correlation, 0.0)
    wider = 1.0 if confidence == 0.95 else float(ndtri((1 + confidence) / 2) / ndtri(0.975))

    def reach(bound: float | None, others: float | None) -> float | None:
        """The distance to a confidence bound; None if either mean has no bound."""
        if bound is None or others is None:
            return None
        one, other = abs(bound - more.estimate), abs(others - less.estimate)
        return wider * math.sqrt(max(one**2 + other**2 - 2 * alike * one * other, 0.0))

    below, above = reach(more.low, less.high), reach(more.high, less.low)
    return replace(
        more,
        estimate=centre,
        low=None if below is None else centre - below,
        high=None if above is None else centre + above,
        method="two means (MOVER)",
        n=more.n + less.n,
        events=(more.events or 0) + (less.events or 0),
        thin=more.thin or less.thin,
        confidence=confidence,
    )


def _upper(sample: Floats, seen: int, confidence: float) -> float:
    """The upper bound of the mean of a sample in which so many years differ."""
    from scipy.special import gammaincinv, ndtri

    # In units of the greatest difference, whose cube may not be a number.
    unit = float(np.abs(sample).max())
    scaled = sample / unit
    unseen = _unseen(scaled, seen)
    off = scaled - scaled.mean()
    total = float(scaled.sum()) + unseen
    variance = float((off**2).sum()) * sample.size / (sample.size - 1) + unseen**2
    skewness = (float((off**3).sum()) + unseen**3) / variance**1.5
    share = (1 + confidence) / 2
    if abs(skewness) < _STRAIGHT:
        reach = float(ndtri(share))
    else:
        shape = 4 / skewness**2
        tail = share if skewness > 0 else 1 - share
        reach = skewness / 2 * (float(gammaincinv(shape, tail)) - shape)
    upper = total + reach * math.sqrt(variance)
    return max(upper, float(scaled.sum())) * unit / sample.size


def _unseen(scaled: Floats, seen: int) -> float:
    """The positive difference not yet seen, where the greatest of either sign is 1."""
    positive = scaled[scaled > 0]
    counts = np.array([seen, max(1, positive.size)], dtype=np.float64)
    of_all, of_sign = ROOM * unseen_factor(counts)
    return float(min(of_all, of_sign * positive.max()) if positive.size else of_all)


_ROUNDING: Final = 1e-9
"""Relative to the values: a year of seconds, added up in another order, differs by less."""

_STRAIGHT: Final = 1e-3
"""A gamma distribution that is less skewed is a normal one but for rounding."""
