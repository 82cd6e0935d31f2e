"""Sequential test of which of two designs has the lower mean.

The years are paired, and each interim check computes the interval of their difference
(:mod:`sengu.experiments.results.statistics.differences`). The test stops if the interval lies above
0, so that one design is better, or within a small share of the mean, so that they are equivalent.

Because the checks are repeated, each needs a higher confidence level (`CONFIDENCE`) than the
overall decision. Measured over up to ten checks (`python -m tests.validation.coverage.decisions`),
the error rate is at most 2.2 % for lognormal outages with log-sd up to 1.4, and at most 6 % with
1.94, because the intervals allow for unseen outages. A Bonferroni correction would need up to twice
as many years.
"""

import math
from typing import Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.differences import (
    allow_for_unseen,
    change_confidence,
    difference,
    difference_of_designs,
)
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import zero_sample_interval

Floats = NDArray[np.float64]

RISK: Final = 0.05
"""The error rate of the test over all interim checks."""

CONFIDENCE: Final = 1 - RISK / 5
"""The confidence level of each interim check."""


def decision_distance(
    higher: Floats,
    lower: Floats,
    margin_share: float,
    means: tuple[Interval, Interval] | None = None,
    confidence: float = CONFIDENCE,
    *,
    overlaps: tuple[float, float] = (0.0, 0.0),
) -> float:
    """Return how far the test is from a decision: at most 1 if decided, and inf if unknown.

    Intervals shrink with the square root of the sample size, so a distance d needs about d^2 times
    as many years.

    Args:
        higher: the annual values of the design with the higher mean; shape (n,), n >= 1.
        lower: the paired values of the other design.
        margin_share: the equivalence margin, as a share of the lower mean.
        means: both means with 95 % intervals, if they were estimated from individual outages.
        confidence: the level of the deciding interval.
        overlaps: what unseen overlaps could add to each of the ``means``.
    """
    gap = higher - lower
    margin = margin_share * float(lower.mean())

    if not gap.any():
        greatest = float(higher.max())
        upper_bound = zero_sample_interval(gap.size, confidence, largest=greatest).high
        if upper_bound is None or not margin:
            return math.inf
        return math.hypot(upper_bound, max(overlaps)) / margin

    if means:
        interval = difference_of_designs(higher, lower, means, confidence)
        interval = allow_for_unseen(interval, means, overlaps)
    else:
        interval = difference(gap, confidence)
    return _distance_to_decision(interval, margin)


def distance_of_excess(excess: Interval, margin: float) -> float:
    """Like `decision_distance`, for the 95 % interval of a mean minus the lowest one."""
    return _distance_to_decision(change_confidence(excess, CONFIDENCE), margin)


def _distance_to_decision(interval: Interval, margin: float) -> float:
    """Return how far an interval is from showing either superiority or equivalence."""
    if interval.low is None or interval.high is None:
        return math.inf

    centre = interval.estimate
    below = centre - interval.low
    above = interval.high - centre
    to_superiority = below / centre if centre > 0 else math.inf
    if abs(centre) >= margin:
        return to_superiority

    to_equivalence = max(above / (margin - centre), below / (margin + centre))
    return min(to_superiority, to_equivalence)
