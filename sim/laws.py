"""The former name of :mod:`sengu.sim.distributions`, kept for backward compatibility."""

from sengu.sim import distributions
from sengu.sim.distributions import (
    Counted,
    Empirical,
    Exponential,
    Fixed,
    Gamma,
    Lognormal,
    Mixture,
    Ranged,
    Replay,
    Uniform,
    Weibull,
)

__all__ = [
    "Counted",
    "Empirical",
    "Exponential",
    "Fixed",
    "Gamma",
    "Law",
    "Lognormal",
    "Mixture",
    "Ranged",
    "Replay",
    "Uniform",
    "Weibull",
    "law_from_mapping",
    "law_to_text",
]

Law = distributions.Distribution
law_from_mapping = distributions.distribution_from_mapping
law_to_text = distributions.distribution_to_text
