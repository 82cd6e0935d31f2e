"""Scale a distribution in time: its shape and its relative uncertainty stay the same."""

from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull


def divide_durations(dist: Distribution, divisor: float) -> Distribution:
    """Return the distribution of each draw divided by a positive number.

    Raises ValueError if a parameter leaves its valid range.
    """
    match dist:
        case Counted():
            return Counted(dist.mean_s / divisor, dist.events, dist.years / divisor)
        case Ranged():
            return Ranged(dist.mean_s / divisor, dist.low_s / divisor, dist.high_s / divisor)
        case Exponential():
            return Exponential(dist.mean_s / divisor)
        case Weibull():
            return Weibull(dist.shape, dist.scale_s / divisor)
        case Lognormal():
            return Lognormal(dist.median_s / divisor, dist.log_sd)
        case Gamma():
            return Gamma(dist.shape, dist.mean_s / divisor)
        case Uniform():
            return Uniform(dist.low_s / divisor, dist.high_s / divisor)
        case Fixed():
            return Fixed(dist.value_s / divisor)
        case Mixture():
            parts = tuple(divide_durations(part, divisor) for part in dist.laws)
            return Mixture(dist.weights, parts)
        case Empirical() | Replay():
            return type(dist)(tuple(value_s / divisor for value_s in dist.values_s))
        case _:
            raise ValueError(f"the distribution {dist!r} cannot be scaled")
