"""Format a distribution as short text, such as `lognormal(median 64min, log-sd 1.4)`."""

from sengu.sim.clock import NS_PER_S, YEAR_NS, format_duration, from_seconds
from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull

_MAX_EXACT_LENGTH = 7
_DIGITS = 6
_ROUNDED_DIGITS = 4
_DAY_NS = 24 * 3600 * NS_PER_S
_IN_DAYS_FROM_NS = 4 * _DAY_NS
"""Durations from this length on are shown in days: 36.525d, not 876.6h."""


def distribution_to_text(dist: Distribution) -> str:
    """Format a distribution for display, with units. Long numbers are rounded."""
    match dist:
        case Counted():
            counted = f"{dist.events:g} in {dist.years:,g} years"
            return f"exponential(mean {format_rounded(dist.mean_s)}: {counted})"
        case Ranged():
            between = f"{format_rounded(dist.low_s)} to {format_rounded(dist.high_s)}"
            return f"exponential(mean {format_rounded(dist.mean_s)}, plausible range {between})"
        case Exponential():
            return f"exponential(mean {format_rounded(dist.mean_s)})"
        case Weibull():
            return f"weibull(shape {dist.shape:.4g}, mean {format_rounded(dist.mean_s)})"
        case Lognormal():
            return f"lognormal(median {format_rounded(dist.median_s)}, log-sd {dist.log_sd:.4g})"
        case Gamma():
            return f"gamma(shape {dist.shape:.4g}, mean {format_rounded(dist.mean_s)})"
        case Uniform():
            return f"uniform({format_rounded(dist.low_s)} to {format_rounded(dist.high_s)})"
        case Fixed():
            return f"fixed({format_rounded(dist.value_s)})"
        case Mixture():
            parts = zip(dist.weights, dist.laws, strict=True)
            texts = (f"{weight:.4g} {distribution_to_text(part)}" for weight, part in parts)
            return f"mixture({', '.join(texts)})"
        case Empirical():
            return f"empirical({_format_values(dist)})"
        case Replay():
            return f"trace({_format_values(dist)})"
        case _:
            return repr(dist)


def describe_shape(dist: Distribution) -> str:
    """Name a distribution without its scale: ``exponential``, ``Weibull, shape 3``."""
    match dist:
        case Counted() | Ranged():
            return "exponential"
        case Weibull():
            return f"Weibull, shape {dist.shape:.3g}"
        case Gamma():
            return f"gamma, shape {dist.shape:.3g}"
        case Lognormal():
            return f"lognormal, log-sd {dist.log_sd:.3g}"
        case _:
            return type(dist).__name__.lower()


def _format_values(dist: Empirical | Replay) -> str:
    count = len(dist.values_s)
    # Show both: either one alone would hide a heavy tail.
    summary = f"mean {format_rounded(dist.mean_s)}, median {format_rounded(dist.median_s)}"
    return f"{count} {'value' if count == 1 else 'values'}, {summary}"


def format_rounded(seconds: float) -> str:
    """Format a duration as in a profile, rounded if it would be long."""
    ns = from_seconds(seconds)
    days = f"{ns / _DAY_NS:.{_DIGITS}g}"
    if ns >= _IN_DAYS_FROM_NS and ns % YEAR_NS and round(float(days) * _DAY_NS) == ns:
        return f"{days}d"
    exact = format_duration(ns)
    if len(exact) <= _MAX_EXACT_LENGTH:
        return exact
    if ns >= _IN_DAYS_FROM_NS:
        rounded_days = float(f"{ns / _DAY_NS:.{_ROUNDED_DIGITS}g}")
        return f"{rounded_days:.12g}d"  # Without an exponent.
    return format_duration(round(ns, _ROUNDED_DIGITS - len(str(ns))))
