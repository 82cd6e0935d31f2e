"""Bayesian update of the rate of a cause that the records lack: gamma prior, Poisson count.

The prior has the base profile's rate as its mean. Its shape says how many events that rate rests
on. If it predicts m outages and there were none, the posterior has the same shape, and its mean is
the prior's times shape / (shape + m). So a rare or well-known rate hardly moves, whereas a guess
that predicted many outages falls far.
"""

from collections.abc import Mapping
from typing import Final, NamedTuple

lazy from scipy.optimize import brentq
lazy from scipy.special import gammaincinv

from sengu.sim.distributions import Counted, Distribution, Ranged
from sengu.sim.distributions.counted import ZERO_EVENTS_COUNT

_DEFAULT_SHAPE: Final = 1.0
"""Heuristic: a rate without a count or a range is trusted as if it rested on one event."""

_MIN_SHAPE: Final = 0.1
_MAX_SHAPE: Final = 1e6
"""The limits of a fitted shape. Their 95 % intervals span factors of 10^16 and 1.004."""


class Prior(NamedTuple):
    """The gamma distribution of the outages that a cause should have had in the records' period."""

    mean: float
    shape: float

    def estimate_outages(self, attributed: float = 0.0) -> float:
        """Return the posterior mean, given the unclassified outages ``attributed`` to the cause.

        Those outages did occur, so the estimate is never below them.
        """
        posterior = (self.shape + attributed) * self.mean / (self.shape + self.mean)
        return max(posterior, attributed)


def fit_shape(every: Distribution) -> float:
    """Return the shape of a gamma distribution that is as uncertain as the rate of ``every``."""
    if isinstance(every, Counted):
        return every.events or ZERO_EVENTS_COUNT
    if not isinstance(every, Ranged):
        return _DEFAULT_SHAPE

    narrowest = _compute_bound_ratio(_MAX_SHAPE)
    widest = _compute_bound_ratio(_MIN_SHAPE)
    ratio = min(max(every.high_s / every.low_s, narrowest), widest)
    return float(brentq(lambda shape: _compute_bound_ratio(shape) - ratio, _MIN_SHAPE, _MAX_SHAPE))


def _compute_bound_ratio(shape: float) -> float:
    """Return the upper bound of a gamma distribution's 95 % interval, divided by the lower."""
    return float(gammaincinv(shape, 0.975) / gammaincinv(shape, 0.025))


def apportion_unclassified(
    observed: Mapping[str, int], priors: Mapping[str, Prior], unclassified: int
) -> dict[str, float]:
    """Divide the unclassified outages among the causes of ``priors``, by their likelihood.

    ``observed`` has the recorded outages of each cause.
    """
    weights = {
        cause: observed.get(cause) or prior.estimate_outages() for cause, prior in priors.items()
    }
    total = sum(weights.values())
    return {cause: unclassified * weight / total for cause, weight in weights.items()}
