"""Transient analysis of a continuous-time Markov chain over a finite horizon.

``rates[x, y]`` is the rate of transitions from state x to state y; the diagonal is ignored. Rates
and horizons have reciprocal units.
"""

from __future__ import annotations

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
    return _advance(rates, horizon)[1]


def occupancy(rates: Floats, horizon: float) -> Floats:
    """Return the share of the horizon that a chain spends in each state, starting in state 0."""
    shares: Floats = time_in_states(rates, horizon)[0] / horizon
    return shares


def occupancy_gradient(rates: Floats, horizon: float) -> Floats:
    """Return the gradient of `occupancy`: ``[x, y, z]`` is d occupancy(z) / d rate(x, y).

    An extra transition from x to y at time t replaces the remaining path from x with that from y.
    """
    moves, times = _advance(rates, horizon / _STEPS)
    half_times = time_in_states(rates, horizon / _STEPS / 2)
    distribution, remaining = np.eye(1, len(rates))[0], half_times
    spent, futures = [], []
    for _ in range(_STEPS):
        spent.append(distribution @ times)
        futures.append(remaining)
        distribution, remaining = distribution @ moves, times + moves @ remaining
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
        change, times = 2 * change + change @ change, 2 * times + change @ times
    return np.eye(len(rates)) + change, times
