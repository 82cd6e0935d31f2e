"""Sequential stopping rule: end a study when its confidence interval is narrow enough.

The rule for a relative error g follows A. M. Law, "Simulation Modeling and Analysis", section
9.4.1: check at predetermined sample sizes, and stop when both half-widths are at most
g' = g / (1 + g) of the estimate. If the interval covers the true value, the relative error is then
at most g. Sizes start at 100 and grow by `GROWTH`; stopping needs at least `MIN_EVENTS` events.

Stopping at the first narrow interval could bias the result: a sample with only short outages looks
precise, and is too low. The effect is small and is not corrected. The rule tests the interval's
width, not its position, so it stops near a size that the distribution determines (Y. S. Chow and H.
Robbins, "On the asymptotic theory of fixed-width sequential confidence intervals for the mean",
Ann. Math. Statist. 36 (1965) 457-462). The allowance for an unseen outage (`compound_poisson.py`)
covers the remainder.

Measured at the stop, for exponential outages and lognormal ones with log-sd s (`python -m
tests.validation.coverage.stopping`, 2,000 studies per row, Monte Carlo error .005):

    a year  distribution   error  studies  covers  within     years      least
         6  exponential    50 %    2,000   0.978   1.000       100         12
         6  exponential    10 %    2,000   0.964   0.993       283        155
         6  s = 1.4        50 %    2,000   0.984   1.000       142         41
         6  s = 1.4        10 %    2,000   0.971   0.999     1,600        550
         2  s = 1.94       50 %    2,000   0.967   1.000     1,600        745
         2  s = 1.94       10 %    2,000   0.973   0.997    25,600     10,018
       0.2  s = 1.4        50 %    2,000   0.979   1.000     4,526      1,227
       0.2  s = 1.4        10 %    2,000   0.972   0.999    36,204     16,500
      0.02  s = 1.94       50 %    1,789   0.970   1.000   144,816     74,514
      0.02  s = 1.94       10 %      133   0.970   0.992 2,317,048  1,001,794

`years` is the median at the stop, and `least` the size needed if only the mean were unknown. The
lowest coverage of all 28 rows is .944, in a row of 36 studies.

Halving the error rate at each check that could stop (Bonferroni) gives a coverage of .99 to 1.00,
but needs 2 to 4 times the years. Doubling the sizes gives the same coverage with more overshoot.
"""

import math
from collections.abc import Iterator
from typing import Final

from sengu.experiments.results.statistics.interval import MIN_RELIABLE_EVENTS, Interval

FIRST_CHECK_SIZE: Final = 100
"""The first sample size. Law uses 10; annual downtime is skewed and needs more."""

GROWTH: Final = math.sqrt(2.0)
"""The factor by which the sample grows between two checks.

The size doubles at every second check, so a study overshoots by a factor of at most 1.4.
"""

MIN_EVENTS: Final = MIN_RELIABLE_EVENTS
"""The minimum number of events for a mean that is not rough."""


def interim_sample_sizes(first: int, last: int, growth: float = GROWTH) -> Iterator[int]:
    """Yield the sample sizes of the interim checks, from ``first`` up to and including ``last``."""
    number = 0
    while (size := math.ceil(first * growth**number - 1e-9)) < last:
        yield size
        number += 1
    yield last


def allowed_half_width(error_share: float) -> float:
    """Return the allowed half-width of an interval, for a relative error of ``error_share``."""
    return error_share / (1.0 + error_share)


def relative_half_width(interval: Interval) -> float:
    """Return an interval's half-width relative to its estimate; inf if it is uninformative.

    It is uninformative if a bound is missing, or if there are too few events for a mean.
    """
    centre = interval.estimate
    if interval.low is None or interval.high is None or centre == 0:
        return math.inf

    has_few_events = interval.events is not None and interval.events < MIN_EVENTS
    if interval.thin or has_few_events:
        return math.inf

    half_width = max(interval.high - centre, centre - interval.low)
    return half_width / abs(centre)
