"""Widen an interval to account for correlation between the years of one service life.

A *service life* is a series of consecutive years in one world. After a failover, the master stays
on its new host for years, so these years are correlated. The *design effect* is the factor by which
this correlation raises the variance of their mean (L. Kish, "Survey Sampling", 1965, section 5.4).
It is estimated from the total of each service life.

A random choice that lasts a service life, such as a shuffled order, is drawn once for each life. A
few lives can all agree by chance, and then show no such variance.
"""

from dataclasses import replace
from math import ceil, hypot, sqrt

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.interval import FEW_LIVES, MIN_RELIABLE_EVENTS, Interval

Floats = NDArray[np.float64]


def design_effect(values: Floats, life_runs: int) -> float:
    """Return the design effect (at least 1) of values that are in replication order."""
    residuals = values - values.mean()
    if life_runs == 1 or values.size < 2 * life_runs or not residuals.any():
        return 1.0

    residuals /= np.abs(residuals).max()
    sums = np.add.reduceat(residuals, np.arange(0, values.size, life_runs))
    between = (sums**2).sum() * sums.size / (sums.size - 1)
    independent = (residuals**2).sum() * values.size / (values.size - 1)
    return float(np.clip(between / independent, 1.0, life_runs))


def widen_for_clustering(
    interval: Interval,
    values: Floats,
    life_runs: int,
    limits: tuple[float, float | None] = (0.0, None),
) -> Interval:
    """Return the interval of the mean of ``values``, widened by their design effect.

    Its bounds stay within ``limits``.
    """
    factor = sqrt(design_effect(values, life_runs))
    mean = interval.estimate
    low = interval.low
    high = interval.high

    if factor > 1 and low is not None and high is not None:
        floor, ceiling = limits
        if floor == 0 and mean > 0:
            # A positive mean keeps a positive lower bound.
            low = mean * (low / mean) ** factor
        else:
            low = mean - factor * (mean - low)

        high = mean + factor * (high - mean)
        if ceiling is not None:
            high = min(high, ceiling)

    return replace(interval, low=low, high=high, life_runs=life_runs)


def bound_unseen_choice(draws: int, confidence: float = 0.95) -> float:
    """Return the Clopper-Pearson upper bound on the probability of a choice that no draw made.

    It is 0 if the draws are enough to show their own variance.
    """
    if draws >= MIN_RELIABLE_EVENTS:
        return 0.0
    return float(1 - ((1 - confidence) / 2) ** (1 / draws))


def bound_unseen_lives(mean: Interval) -> float:
    """Return how far the lasting choices that no life made could move a mean that allows for them.

    Heuristic: such a life has no harm at best, and twice the mean at worst.
    """
    if not mean.allows_for_unseen_lives:
        return 0.0
    return mean.estimate * bound_unseen_choice(ceil(mean.n / mean.life_runs))


def widen_for_lasting_choice(mean: Interval, largest: float) -> Interval:
    """Widen the mean of a design that makes a random choice for each service life."""
    marked = mean.mark(FEW_LIVES)
    unseen = bound_unseen_lives(marked)
    if not unseen or mean.low is None or mean.high is None:
        return mean

    low = mean.estimate - hypot(mean.estimate - mean.low, unseen)
    high = mean.estimate + hypot(mean.high - mean.estimate, unseen)
    return replace(marked, low=max(low, 0.0), high=min(high, largest), thin=True)
