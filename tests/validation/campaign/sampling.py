"""Compare two ways to simulate a fault that agree only in distribution.

Entities draw their timer phases by name, so equivalent faults need not give equal trials.
"""

from collections.abc import Mapping, Sequence
from math import sqrt
from statistics import fmean, variance
from typing import Final

CONFIRMING_TRIALS: Final = 16
"""One trial screens each fault, and this many confirm a difference."""

_STANDARD_ERRORS: Final = 5.0
"""A campaign makes thousands of comparisons, so chance alone would exceed a smaller limit."""

Sample = Sequence[Mapping[str, float]]
"""The harms of each trial, by name; a harm that is left out is 0."""


def describe_difference(shortcut: Sample, reference: Sample) -> str:
    """Describe the first harm whose means differ by more than chance, 2 % and 0.5; or nothing."""
    for harm in sorted({*trial for trial in (*shortcut, *reference)}):
        samples = [[trial.get(harm, 0.0) for trial in sample] for sample in (shortcut, reference)]
        actual, expected = map(fmean, samples)
        error = sqrt(sum(map(variance, samples)) / len(shortcut)) if len(shortcut) > 1 else 0.0
        if abs(actual - expected) > _STANDARD_ERRORS * error + 0.02 * expected + 0.5:
            return f"{harm} is {actual:.4g}, but should be {expected:.4g}"
    return ""
