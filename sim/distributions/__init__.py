"""Probability distributions of durations.

A distribution is an immutable value that describes a time to failure, a repair time or a delay, in
seconds. Each draw consumes exactly one uniform number (inverse transform sampling). Replacing a
distribution therefore shifts no other draw, and comparisons use common random numbers.

Components are already in service when a run starts. `first_residual_ns` draws the residual life of
a stationary renewal process.

    base.py        the `Distribution` protocol and parameter checks
    parametric.py  Exponential, Weibull, Lognormal, Gamma
    counted.py     Counted, Ranged: exponential with an uncertain mean
    bounded.py     Uniform, Fixed
    composed.py    Mixture, Empirical, Replay: built from other distributions or from data
    mapping.py     parsing of `{distribution: weibull, shape: 0.7, mean: 1000h}`
    scaling.py     the same shape on another time scale
    text.py        formatting for display
"""

from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.mapping import (
    ConflictingKeysError,
    compatible_keys,
    distribution_from_mapping,
    rename_distribution_key,
)
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull
from sengu.sim.distributions.scaling import divide_durations
from sengu.sim.distributions.text import distribution_to_text

__all__ = [
    "ConflictingKeysError",
    "Counted",
    "Distribution",
    "Empirical",
    "Exponential",
    "Fixed",
    "Gamma",
    "Lognormal",
    "Mixture",
    "Ranged",
    "Replay",
    "Uniform",
    "Weibull",
    "compatible_keys",
    "distribution_from_mapping",
    "distribution_to_text",
    "divide_durations",
    "rename_distribution_key",
]
