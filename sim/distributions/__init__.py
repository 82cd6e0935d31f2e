"""Laws: how long things last, as data.

A distribution is a frozen value: times to failure, repair times, delays, all in seconds. Every draw
takes exactly one uniform number (the inverse transform), so that replacing one distribution by
another shifts no other draw, and a comparison of two distributions is paired: the same bad luck
under both.

A component in service when the simulation starts is not new. `first_residual_ns` draws what is
left of its current life, as a stationary renewal process has it.

    base.py        what a distribution can do, and the checks of parameters
    parametric.py  Exponential, Weibull, Lognormal, Gamma
    counted.py     Counted, Ranged: exponential, with what is known of the mean
    bounded.py     Uniform, Fixed
    composed.py    Mixture, Empirical, Replay: made of other distributions or of measurements
    mapping.py     the form that profiles are written in, `{law: weibull, shape: 0.7, mean: 1000h}`
    text.py        a distribution as short text
"""

from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.mapping import (
    ConflictingKeysError,
    compatible_keys,
    distribution_from_mapping,
    with_law_key,
)
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull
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
    "with_law_key",
]
