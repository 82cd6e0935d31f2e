"""Kolmogorov-Smirnov comparison of measured and simulated times, for small samples."""

from math import sqrt
from statistics import median
from typing import Final

from tests.validation.comparison import Comparison

KS_CRITICAL_VALUE: Final = 1.95
"""The Kolmogorov-Smirnov critical value at a significance level of 0.001."""

MEDIAN_TOLERANCE_S: Final = 1.0
"""The tolerance for medians: clients and checks poll every 0.1 to 2 s, on a busy machine."""


def is_alike(comparison: Comparison) -> bool:
    """Return whether the measured and simulated samples do not differ significantly."""
    real, model = len(comparison.real), len(comparison.simulated)
    critical_distance = KS_CRITICAL_VALUE * sqrt((real + model) / (real * model))
    return (
        abs(median(comparison.real) - median(comparison.simulated)) < MEDIAN_TOLERANCE_S
        or comparison.distance <= critical_distance
    )
