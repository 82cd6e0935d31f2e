"""The benchmark problem: the unavailability of a 2-out-of-3 system over one year.

Nodes have an exponential MTBF of 1000 h and MTTR of 10 h, and each has its own repair crew. A year
has 8760 h and starts with all nodes up.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray

NODES: Final = 3
NEEDED: Final = 2
MTBF_H: Final = 1000.0
MTTR_H: Final = 10.0
YEAR_H: Final = 8760.0

DOWN_SHARE: Final = MTTR_H / (MTBF_H + MTTR_H)
EXACT: Final = 3 * DOWN_SHARE**2 * (1 - DOWN_SHARE) + DOWN_SHARE**3
"""The stationary probability that at least two nodes are down: 2.921476e-4."""


class Estimate(NamedTuple):
    """An estimate of the unavailability, and its standard error."""

    share: float
    error_share: float


Ask = Callable[[int, int], Estimate]
"""``ask(replications, seed)`` simulates that many years in this process."""


def estimate_from(shares: NDArray[np.float64]) -> Estimate:
    """Return the mean of independent years, shape (n,), and its standard error."""
    return Estimate(float(shares.mean()), float(shares.std(ddof=1) / np.sqrt(shares.size)))
