"""The probability that several independent faults are active at once."""

from collections.abc import Iterable

import numpy as np


def p_three_or_more(p_active: Iterable[float]) -> float:
    """Return the probability of three or more active faults, from that of each one."""
    # The probabilities of 0, 1, 2, and 3 or more active faults, among those added so far.
    p_counts = np.array([1.0, 0.0, 0.0, 0.0])
    for p_fault in p_active:
        # While this fault is active, each count rises by one.
        p_one_more = p_counts[:-1] * p_fault
        p_counts[:-1] -= p_one_more
        p_counts[1:] += p_one_more
    return float(p_counts[-1])
