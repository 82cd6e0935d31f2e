"""Confidence intervals for event rates and probabilities.

All methods are exact, because the counts of interest are as small as 0, 1 or 3. See F. Garwood,
"Fiducial limits for the Poisson distribution", Biometrika 28 (1936) 437-442; C. J. Clopper and E.
S. Pearson, "The use of confidence or fiducial limits", Biometrika 26 (1934) 404-413.
"""

from collections.abc import Sequence
from dataclasses import replace

import numpy as np
lazy from scipy.special import betaincinv, chdtrc, gammaincinv

from sengu.experiments.results.statistics.interval import Interval, require_confidence
from sengu.experiments.results.statistics.means import mean

P_OVERDISPERSED = 0.05


def poisson_rate(count: int, exposure: float, confidence: float = 0.95) -> Interval:
    """Estimate events per unit of exposure, with the exact (Garwood) Poisson interval.

    Bounds are the quantiles a/2 of gamma(k) and 1 - a/2 of gamma(k + 1), divided by the exposure.
    It assumes independent events; for counts that come in bursts use `count_rate`.

    Args:
        count: the number of events observed.
        exposure: the observation time, for example in years; the estimate is per this unit.
        confidence: two-sided nominal coverage.

    Raises:
        ValueError: for a negative count or an exposure that is not above 0.
    """
    require_confidence(confidence)
    if count < 0:
        raise ValueError(f"a count cannot be negative: {count}")
    if not exposure > 0:
        raise ValueError(f"exposure must be above 0, not {exposure}")

    tail = (1.0 - confidence) / 2
    low = float(gammaincinv(count, tail)) if count else 0.0
    high = float(gammaincinv(count + 1, 1 - tail))
    return Interval(
        estimate=count / exposure,
        low=low / exposure,
        high=high / exposure,
        method="exact Poisson",
        n=count,
        events=count,
        confidence=confidence,
    )


def proportion(successes: int, n: int, confidence: float = 0.95) -> Interval:
    """Estimate a probability from `n` independent trials, with the Clopper-Pearson interval.

    Raises:
        ValueError: unless 0 <= successes <= n and n >= 1.
    """
    require_confidence(confidence)
    if n < 1 or not 0 <= successes <= n:
        raise ValueError(f"cannot have {successes} successes in {n} trials")

    tail = (1.0 - confidence) / 2
    failures = n - successes
    return Interval(
        estimate=successes / n,
        low=float(betaincinv(successes, failures + 1, tail)) if successes else 0.0,
        high=float(betaincinv(successes + 1, failures, 1 - tail)) if failures else 1.0,
        method="Clopper-Pearson",
        n=n,
        events=successes,
        confidence=confidence,
    )


def count_rate(
    counts: Sequence[int] | np.ndarray[tuple[int], np.dtype[np.int64]],
    years: Sequence[float] | np.ndarray[tuple[int], np.dtype[np.float64]],
    confidence: float = 0.95,
) -> Interval:
    """Estimate events per year from the counts of many runs, allowing for overdispersion.

    Failovers flap: one incident may cause five, and the exact Poisson interval is then too short.
    If Fisher's index-of-dispersion test (sum (k - m)^2 / m against chi2 with n - 1 degrees of
    freedom) rejects the Poisson model at `P_OVERDISPERSED`, the skewness-corrected `mean` over runs
    is used instead.

    Args:
        counts: the number of events in each run, shape (n,).
        years: the length of each run, shape (n,).
        confidence: two-sided nominal coverage.

    Raises:
        ValueError: for empty input, or shapes that differ.
    """
    observed = np.asarray(counts, dtype=np.int64)
    lengths = np.asarray(years, dtype=np.float64)
    if observed.size == 0 or observed.shape != lengths.shape:
        raise ValueError(
            f"expected one count per run, got shapes {observed.shape} and {lengths.shape}"
        )

    total = int(observed.sum())
    exact = poisson_rate(total, float(lengths.sum()), confidence)
    exact = replace(exact, n=int(observed.size))
    if total == 0 or observed.size < 2:
        return exact

    expected = exact.estimate * lengths
    dispersion = float(np.sum((observed - expected) ** 2 / expected))
    p_value = float(chdtrc(observed.size - 1, dispersion))
    if p_value >= P_OVERDISPERSED:
        return exact

    interval = mean(observed / lengths, confidence, events=total)
    method = f"{interval.method}; counts are overdispersed relative to Poisson"
    return replace(interval, method=method)
