"""Samples of yearly downtime with a known mean, for tests of confidence intervals."""

import hashlib

import numpy as np
from numpy.typing import NDArray
from scipy.stats import lognorm, poisson

from sengu.experiments.results.statistics.interval import Interval


def uniforms(label: str, count: int) -> NDArray[np.float64]:
    """Return `count` numbers in (0, 1) from a hash, identical on every machine."""
    digest = hashlib.shake_256(label.encode()).digest(8 * count)
    return (np.frombuffer(digest, dtype="<u8") / 2.0**64) * (1 - 2e-16) + 1e-16


def downtime_samples(
    label: str, samples: int, n: int, per_year: float, shape: float
) -> NDArray[np.float64]:
    """Return yearly downtime as an array of shape (samples, n).

    Outages are Poisson, and repair times are lognormal with mean 1.
    """
    outages = poisson.ppf(uniforms(f"{label}/outages", samples * n), per_year).astype(int)
    scale = np.exp(-(shape**2) / 2)
    repairs = lognorm.ppf(uniforms(f"{label}/repairs", int(outages.sum())), shape, scale=scale)
    year = np.repeat(np.arange(samples * n), outages)
    return np.bincount(year, weights=repairs, minlength=samples * n).reshape(samples, n)


def holds(interval: Interval, truth: float) -> bool:
    """Return whether the interval contains the true value. A missing bound is unbounded."""
    above = interval.low is None or interval.low <= truth
    return above and (interval.high is None or truth <= interval.high)
