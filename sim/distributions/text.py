"""A distribution as short text: `lognormal(median 64min, log-sd 1.4)`."""

from sengu.sim.clock import NS_PER_S, YEAR_NS, format_duration, from_seconds
from sengu.sim.distributions.base import Distribution
from sengu.sim.distributions.bounded import Fixed, Uniform
from sengu.sim.distributions.composed import Empirical, Mixture, Replay
from sengu.sim.distributions.counted import Counted, Ranged
from sengu.sim.distributions.parametric import Exponential, Gamma, Lognormal, Weibull

_SHORT = 7
_DIGITS = 6
_ROUNDED_DIGITS = 4
_DAY_NS = 24 * 3600 * NS_PER_S
_IN_DAYS_FROM_NS = 4 * _DAY_NS
"""Nobody writes 876.6h for 36.525d."""


def distribution_to_text(law: Distribution) -> str:
    """Return `law` for display, with units; numbers are rounded when exact ones are long."""
    match law:
        case Counted():
            counted = f"{law.events:g} in {law.years:,g} years"
            return f"exponential(mean {_duration(law.mean_s)}: {counted})"
        case Ranged():
            between = f"{_duration(law.low_s)} to {_duration(law.high_s)}"
            return f"exponential(mean {_duration(law.mean_s)}, which may be {between})"
        case Exponential():
            return f"exponential(mean {_duration(law.mean_s)})"
        case Weibull():
            return f"weibull(shape {law.shape:.4g}, mean {_duration(law.mean_s)})"
        case Lognormal():
            return f"lognormal(median {_duration(law.median_s)}, log-sd {law.log_sd:.4g})"
        case Gamma():
            return f"gamma(shape {law.shape:.4g}, mean {_duration(law.mean_s)})"
        case Uniform():
            return f"uniform({_duration(law.low_s)} to {_duration(law.high_s)})"
        case Fixed():
            return f"fixed({_duration(law.value_s)})"
        case Mixture():
            parts = zip(law.weights, law.laws, strict=True)
            texts = (f"{weight:.4g} {distribution_to_text(part)}" for weight, part in parts)
            return f"mixture({', '.join(texts)})"
        case Empirical():
            return f"empirical({_values(law)})"
        case Replay():
            return f"trace({_values(law)})"
        case _:
            return repr(law)


def _values(law: Empirical | Replay) -> str:
    count = len(law.values_s)
    # Both, because either alone hides a heavy tail.
    middle = f"mean {_duration(law.mean_s)}, median {_duration(law.median_s)}"
    return f"{count} {'value' if count == 1 else 'values'}, {middle}"


def _duration(seconds: float) -> str:
    ns = from_seconds(seconds)
    days = f"{ns / _DAY_NS:.{_DIGITS}g}"
    if ns >= _IN_DAYS_FROM_NS and ns % YEAR_NS and round(float(days) * _DAY_NS) == ns:
        return f"{days}d"
    exact = format_duration(ns)
    if len(exact) <= _SHORT:
        return exact
    if ns >= _IN_DAYS_FROM_NS:
        return f"{ns / _DAY_NS:.{_ROUNDED_DIGITS}g}d"
    return format_duration(round(ns, _ROUNDED_DIGITS - len(str(ns))))
