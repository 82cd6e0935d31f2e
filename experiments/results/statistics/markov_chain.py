"""Transient analysis of a continuous-time Markov chain over a finite horizon.

``rates[x, y]`` is the rate of transitions from state x to state y; the diagonal is ignored. Rates
and horizons have reciprocal units.
"""

from typing import Final

import numpy as np
from numpy.typing import NDArray

Floats = NDArray[np.float64]

_STEPS: Final = 60
"""The number of steps in which a sensitivity is integrated."""

_SQUARINGS: Final = 30


def time_in_states(rates: Floats, horizon: float) -> Floats:
    """Return the expected time in each state (columns), for each initial state (rows).

    This is the integral of the matrix exponential, by C. Van Loan, "Computing integrals involving
    the matrix exponential", IEEE Trans. Autom. Control 23 (1978) 395-404.
    """
    _, times = _advance(rates, horizon)
    return times


def occupancy(rates: Floats, horizon: float) -> Floats:
    """Return the share of the horizon that a chain spends in each state, starting in state 0."""
    shares: Floats = time_in_states(rates, horizon)[0] / horizon
    return shares


def occupancy_gradient(rates: Floats, horizon: float) -> Floats:
    """Return the gradient of `occupancy`: ``[x, y, z]`` is d occupancy(z) / d rate(x, y).

    An extra transition from x to y at time t replaces the remaining path from x with that from y.
    """
    step = horizon / _STEPS
    moves, times = _advance(rates, step)
    distribution = np.eye(1, len(rates))[0]  # The chain starts in state 0.
    remaining = time_in_states(rates, step / 2)

    spent = []
    futures = []
    for _ in range(_STEPS):
        spent.append(distribution @ times)
        futures.append(remaining)
        distribution = distribution @ moves
        remaining = times + moves @ remaining

    joint = np.tensordot(spent, futures[::-1], axes=(0, 0)) / horizon
    gradient: Floats = joint - np.einsum("xxz->xz", joint)[:, None, :]
    return gradient


def _advance(rates: Floats, duration: float) -> tuple[Floats, Floats]:
    """Return the transition probabilities, and the time in each state, after a duration.

    Uses scaling and squaring; importing `scipy.linalg.expm` would take longer than all calls to
    this function together.
    """
    step = duration / 2**_SQUARINGS
    # The identity matrix is handled separately, so that small rates are not lost in rounding.
    change = (rates - np.diag(rates.sum(axis=1))) * step
    times = np.eye(len(rates)) * step

    for _ in range(_SQUARINGS):
        times = 2 * times + change @ times
        change = 2 * change + change @ change
    return np.eye(len(rates)) + change, times
