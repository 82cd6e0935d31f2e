"""Intervals that combine sampling error with the uncertainty of the failure rates.

The simulation treats a profile's rates as exact, but many are based on a few events or on guesses.
A design's mean is approximately a sum over causes of rate x harm per fault. Changing the rates
therefore needs no new simulation: each cause's contribution is multiplied by the ratio of the
rates.

    counted, k events in T years    true rate ~ Gamma(k + 1/2, 1 / T), from Jeffreys' prior
    a mean with its range           lognormal, with 95 % of its probability within the range

The bounds are quantiles of `DRAWS` such sums. A cause always gets the same draws, so two designs
are compared under the same rates. If all rates are exact, only the sampling error remains.

Coverage of 1,000 nominal 95 % intervals, by the length of the record that the rates come from
(`tests/validation/coverage/unknown_rates.py`; Monte Carlo error .007). "certain" is the downtime
interval that treats the recorded rates as exact:

                rate   downtime   difference of two designs   certain
    1 year      .978   .955       .953                        .043
    3 years     .950   .976       .973                        .748
    10 years    .960   .959       .931                        .762

The harm of overlapping faults is multiplied by the ratio of each of their causes, and so is the
allowance for unseen ones. Whole years do not record the cause of a second fault that they did meet,
which therefore gets the average ratio.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import chain
from math import prod
from typing import Final, NamedTuple

import numpy as np
from numpy.typing import NDArray
lazy from scipy.special import betaincinv, gammaincinv, ndtri

from sengu.experiments.results.statistics.interval import UNKNOWN_RATES, Interval
from sengu.sim.clock import YEAR_S
from sengu.sim.distributions import Counted, Distribution, Ranged
from sengu.sim.streams import Streams

Floats = NDArray[np.float64]
Parts = Mapping[str, Interval]
"""Each cause's contribution to a mean."""

DRAWS: Final = 4001

_MIN_LOW_SHARE: Final = 1e-4
"""The minimum lower bound, as a share of the mean; a lognormal distribution excludes 0."""


@dataclass(frozen=True)
class UndersampledCause:
    """A cause that the simulated years may have undersampled.

    Attributes:
        most_per_year: its contribution to the mean if every fault did the maximum harm.
        strikes: the expected number of its faults in the simulated years.
    """

    cause: str
    most_per_year: float
    strikes: int


@dataclass(frozen=True)
class RateUncertainty:
    """The uncertainty of the failure rates that affect one design under one profile.

    ``rates`` maps causes to distributions that specify the uncertainty of their mean. ``unmet``
    lists the causes that are too rare to have been sampled well. ``overlaps`` has the share of a
    cause's contribution that needs further faults, by that cause and then those of the others.
    """

    rates: dict[str, Distribution]
    unmet: tuple[UndersampledCause, ...] = ()
    overlaps: Mapping[tuple[str, ...], float] = field(default_factory=dict)

    def rate_ratios(self, cause: str) -> Floats | float:
        """Return draws of the ratio of a cause's true rate to its rate in the profile."""
        distribution = self.rates.get(cause)
        if distribution is None:
            return 1.0
        return _rate_ratio_quantiles(distribution, _stratified_uniforms(f"rate of {cause}"))

    def harm_ratios(self, cause: str) -> Floats | float:
        """Return draws of the ratio of a cause's true contribution to that at the stated rates."""
        from_others: Floats | float = 1.0
        for (first, *others), share in self.overlaps.items():
            if first == cause:
                from_others += share * (prod(map(self.rate_ratios, others)) - 1.0)
        # The excess of an overlap can be negative, but no contribution is.
        ratios: Floats = self.rate_ratios(cause) * np.maximum(from_others, 0.0)
        return ratios


class OverlapHarm(NamedTuple):
    """The part of a mean of whole years that needs two faults at once.

    Attributes:
        share: the share of the mean in incidents with several faults.
        unseen: what the overlaps that the years were too few to meet could add to it.
        causes: the share of ``unseen`` by the causes of the overlapping faults.
    """

    share: float = 0.0
    unseen: float = 0.0
    causes: Mapping[tuple[str, ...], float] = frozendict()

    def sample_unseen(self, uncertainty: RateUncertainty) -> Floats:
        """Return draws of ``unseen`` at the true rates."""
        ratios = {cause: uncertainty.rate_ratios(cause) for cause in chain(*self.causes)}
        draws = np.zeros(DRAWS)
        for causes, share in self.causes.items():
            draws += share * prod(ratios[cause] for cause in causes)
        return self.unseen * draws


NO_OVERLAPS: Final = OverlapHarm()


def has_uncertain_rate(distribution: Distribution | None) -> bool:
    """Return whether a distribution specifies the uncertainty of its mean."""
    return isinstance(distribution, (Counted, Ranged))


def rate_bounds(distribution: Distribution, confidence: float = 0.95) -> tuple[float, float]:
    """Return the confidence bounds of a fault's rate per year."""
    tail = (1 - confidence) / 2
    ratios = _rate_ratio_quantiles(distribution, np.array([tail, 1 - tail]))
    low, high = ratios * YEAR_S / distribution.mean_s
    return float(low), float(high)


def add_rate_uncertainty(
    mean: Interval, parts: Parts, uncertainty: RateUncertainty, overlaps: OverlapHarm = NO_OVERLAPS
) -> Interval:
    """Widen the interval of a mean to include rate uncertainty, at the same confidence level."""
    ratios = _sample_rate_ratio(parts, uncertainty)
    draws = _sample_mean(mean, "the mean") * ratios * (1.0 + overlaps.share * (ratios - 1.0))

    # The interval of the mean allows for unseen overlaps, but only in proportion to one rate.
    unseen = np.maximum(overlaps.sample_unseen(uncertainty) - overlaps.unseen * ratios, 0.0)
    return _set_quantile_bounds(mean, draws, draws + unseen + _sample_missed_harm(uncertainty))


def add_rate_uncertainty_to_difference(
    difference: Interval,
    parts: tuple[Parts, Parts],
    uncertainty: tuple[RateUncertainty, RateUncertainty],
    overlaps: tuple[OverlapHarm, OverlapHarm] = (NO_OVERLAPS, NO_OVERLAPS),
) -> Interval:
    """Like `add_rate_uncertainty`, but for the difference of two means that share their rates."""
    minuend, subtrahend = parts
    minuend_rates, subtrahend_rates = uncertainty

    rescaled = np.zeros(DRAWS)
    gaps = np.zeros(DRAWS)
    total_gap = 0.0
    explained = 0.0
    for cause in {**minuend, **subtrahend}:
        gap = _contribution(minuend, cause) - _contribution(subtrahend, cause)
        ratios = minuend_rates.harm_ratios(cause)
        explained += gap
        rescaled += gap * ratios
        gaps += abs(gap) * ratios
        total_gap += abs(gap)

    # The sampling error, and any part that only incident mode found, scale with the average rate.
    average = gaps / total_gap if total_gap else 1.0
    draws = rescaled + average * (difference.estimate - explained + _sample_error(difference))

    minuend_overlaps, subtrahend_overlaps = overlaps
    draws += _sample_second_rate(minuend, minuend_rates, minuend_overlaps)
    draws -= _sample_second_rate(subtrahend, subtrahend_rates, subtrahend_overlaps)

    def sample_allowance(rates: RateUncertainty, own: OverlapHarm) -> Floats:
        # As for a mean, the interval has the unseen overlaps in proportion to one rate.
        unseen = np.maximum(own.sample_unseen(rates) - own.unseen * average, 0.0)
        return unseen + _sample_missed_harm(rates)

    lows = draws - sample_allowance(subtrahend_rates, subtrahend_overlaps)
    highs = draws + sample_allowance(minuend_rates, minuend_overlaps)
    return _set_quantile_bounds(difference, lows, highs)


def _sample_second_rate(
    parts: Parts, uncertainty: RateUncertainty, overlaps: OverlapHarm
) -> Floats:
    """Sample what the second rate of the observed overlaps adds to a mean."""
    ratios = _sample_rate_ratio(parts, uncertainty)
    from_overlaps = overlaps.share * sum(part.estimate for part in parts.values())
    return from_overlaps * ratios * (ratios - 1.0)


def _contribution(parts: Parts, cause: str) -> float:
    return parts[cause].estimate if cause in parts else 0.0


def most_uncertain_cause(
    parts: Parts, uncertainty: RateUncertainty, overlaps: OverlapHarm = NO_OVERLAPS
) -> str:
    """Return the cause whose rate uncertainty widens the interval most, or "" if none does."""
    widths = {}
    for cause in uncertainty.rates:
        unseen_share = sum(share for causes, share in overlaps.causes.items() if cause in causes)
        contribution = _contribution(parts, cause) + overlaps.unseen * unseen_share
        if contribution:
            bounds = np.quantile(uncertainty.rate_ratios(cause), (0.025, 0.975))
            widths[cause] = contribution * float(np.ptp(bounds))
    return max(widths, key=lambda cause: widths[cause], default="")


def _set_quantile_bounds(interval: Interval, lows: Floats, highs: Floats) -> Interval:
    """Return the interval with its bounds replaced by quantiles of the draws."""
    tail = (1 - interval.confidence) / 2
    return replace(
        interval,
        low=min(float(np.quantile(lows, tail)), interval.estimate),
        high=max(float(np.quantile(highs, 1 - tail)), interval.estimate),
        method=f"{interval.method}; {UNKNOWN_RATES}",
        needed=None,
    )


def _rate_ratio_quantiles(distribution: Distribution, shares: Floats) -> Floats:
    """Return quantiles of the ratio of the true rate to the distribution's nominal rate."""
    if isinstance(distribution, Counted):
        rates = gammaincinv(distribution.events + 0.5, shares) / (distribution.years * YEAR_S)
    elif isinstance(distribution, Ranged):
        middle = np.log(distribution.low_s * distribution.high_s) / 2
        half_width = np.log(distribution.high_s / distribution.low_s) / 2
        rates = np.exp(half_width * _normal_quantiles(shares) - middle)
    else:
        raise TypeError(f"{distribution} does not specify the uncertainty of its mean")
    return np.asarray(rates * distribution.mean_s, dtype=np.float64)


def _normal_quantiles(shares: Floats, confidence: float = 0.95) -> Floats:
    """Return normal quantiles, scaled so that [-1, 1] has probability ``confidence``."""
    return np.asarray(ndtri(shares) / ndtri((1 + confidence) / 2), dtype=np.float64)


@lru_cache(maxsize=256)
def _stratified_uniforms(name: str) -> Floats:
    """Return `DRAWS` evenly spaced probabilities, shuffled deterministically by name."""
    stream = Streams(0, 0).stream("unknown rates", name)
    order = np.argsort([stream.uniform() for _ in range(DRAWS)])
    return np.asarray((order + 0.5) / DRAWS, dtype=np.float64)


def _sample_rate_ratio(parts: Parts, uncertainty: RateUncertainty) -> Floats:
    """Sample the average rate ratio, weighted by each cause's contribution, if any has one."""
    if parts and not any(part.estimate for part in parts.values()):
        average = np.zeros(DRAWS)
        for cause in parts:
            average += uncertainty.rate_ratios(cause) / len(parts)
        return average

    rescaled = np.zeros(DRAWS)
    total = np.zeros(DRAWS)
    for cause, part in parts.items():
        if part.estimate:
            draws = _sample_mean(part, cause)
            rescaled += draws * uncertainty.harm_ratios(cause)
            total += draws
    return np.divide(rescaled, total, out=np.ones(DRAWS), where=total > 0)


def _sample_mean(mean: Interval, name: str) -> Floats:
    """Draw values of the true mean whose quantiles match the interval's confidence bounds."""
    shares = _stratified_uniforms(f"years of {name}")
    if not mean.estimate:
        # No events were observed, so use an exponential distribution.
        tail = (1 - mean.confidence) / 2
        return np.asarray(np.log1p(-shares) / np.log(tail) * (mean.high or 0.0))

    low = max(mean.low or 0.0, _MIN_LOW_SHARE * mean.estimate)
    high = mean.estimate if mean.high is None else mean.high
    half_width = np.where(shares < 0.5, np.log(mean.estimate / low), np.log(high / mean.estimate))
    draws = mean.estimate * np.exp(half_width * _normal_quantiles(shares, mean.confidence))
    return np.asarray(draws, dtype=np.float64)


def _sample_error(difference: Interval) -> Floats:
    """Sample the error of an estimated difference."""
    centre = difference.estimate
    low = centre if difference.low is None else difference.low
    high = centre if difference.high is None else difference.high

    shares = _stratified_uniforms("years of the difference")
    half_width = np.where(shares < 0.5, centre - low, high - centre)
    errors = half_width * _normal_quantiles(shares, difference.confidence)
    return np.asarray(errors, dtype=np.float64)


def _sample_missed_harm(uncertainty: RateUncertainty) -> Floats:
    """Sample the extra impact of undersampled causes by drawing how often their faults do harm."""
    missed = np.zeros(DRAWS)
    for rare in uncertainty.unmet:
        uniforms = _stratified_uniforms(f"strikes of {rare.cause}")
        share = betaincinv(0.5, rare.strikes + 0.5, uniforms)
        missed += rare.most_per_year * share * uncertainty.rate_ratios(rare.cause)
    return missed
