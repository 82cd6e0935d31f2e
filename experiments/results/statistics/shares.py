"""Confidence interval for the share of bad months, which are correlated within a year.

One long outage affects several months, and some years are worse than others. The exact
(Clopper-Pearson) interval is therefore computed with an effective sample size, derived from the
variance between runs (the design effect). See E. L. Korn and B. I. Graubard, "Confidence intervals
for proportions with small expected number of positive counts estimated from survey data", Survey
Methodology 24 (1998) 193-201; their correction for few degrees of freedom is omitted.

Measured coverage of the nominal 95 % interval, for probabilities of 0.1 to 15 % and 30 to 1,600
years, is 96.5 % if months are independent, if outages affect one to three months, or if one year in
five has all the bad months. If one outage in five affects six months, it is 94 %, and 83 % when
such an outage is unlikely to appear in the sample.
"""

from collections.abc import Sequence
from typing import Final

import numpy as np
from numpy.typing import NDArray
lazy from scipy.special import betaincinv

from sengu.experiments.results.statistics.interval import Interval, require_confidence

Counts = Sequence[int] | NDArray[np.int64]
Floats = NDArray[np.float64]

_MULTIPLES: Final = np.geomspace(1.0, 1e4, 300)
"""Candidate multiples of the sample size for `estimate_runs_needed`."""


def share_of_periods(
    counts: Counts, periods_per_run: int, confidence: float = 0.95, *, period: str = "month"
) -> Interval:
    """Estimate the probability that a period has an event, from the counts of many runs.

    Args:
        counts: the number of periods with the event in each run, shape (n,).
        periods_per_run: the number of periods in a run.
        confidence: two-sided nominal coverage.
        period: the name of a period, for display.

    Raises:
        ValueError: for empty input, or a count outside the range 0 to ``periods_per_run``.
    """
    require_confidence(confidence)
    share, effective_n = _effective_sample(counts, periods_per_run)
    low, high = _bounds(share, np.array([effective_n]), confidence)

    observed = np.asarray(counts)
    return Interval(
        estimate=share,
        low=float(low[0]),
        high=float(high[0]),
        method=f"Clopper-Pearson, effective sample size {effective_n:.0f} {period}s",
        n=int(observed.size) * periods_per_run,
        events=int(observed.sum()),
        period=period,
        confidence=confidence,
    )


def estimate_runs_needed(
    counts: Counts, periods_per_run: int, bound: float, confidence: float
) -> float | None:
    """Estimate the runs needed to decide whether the probability is above ``bound``.

    Returns None if none of `_MULTIPLES` would suffice. Raises like `share_of_periods`.
    """
    share, effective_n = _effective_sample(counts, periods_per_run)
    low, high = _bounds(share, effective_n * _MULTIPLES, confidence)

    decisive = np.flatnonzero((low > bound) | (high <= bound))
    if not decisive.size:
        return None
    return float(_MULTIPLES[decisive[0]]) * len(counts)


def _effective_sample(counts: Counts, periods_per_run: int) -> tuple[float, float]:
    """Return the share of periods with the event, and the effective sample size."""
    observed = np.asarray(counts, dtype=np.int64)
    if observed.size == 0 or observed.min() < 0 or observed.max() > periods_per_run:
        raise ValueError(f"expected at least one run, with counts from 0 to {periods_per_run}")

    periods = float(observed.size * periods_per_run)
    share = float(observed.sum()) / periods
    if observed.size < 2 or share in (0.0, 1.0):
        return share, periods

    binomial_variance = periods_per_run * share * (1 - share)
    design_effect = float(observed.var(ddof=1)) / binomial_variance
    return share, periods / max(1.0, design_effect)


def _bounds(share: float, numbers: Floats, confidence: float) -> tuple[Floats, Floats]:
    """Return Clopper-Pearson bounds on ``share`` for each sample size in ``numbers``."""
    tail = (1.0 - confidence) / 2
    successes = share * numbers
    failures = (1 - share) * numbers

    low = betaincinv(successes, failures + 1, tail) if share > 0 else np.zeros_like(numbers)
    high = betaincinv(successes + 1, failures, 1 - tail) if share < 1 else np.ones_like(numbers)
    return np.asarray(low, dtype=np.float64), np.asarray(high, dtype=np.float64)
