"""A mean of a year with all that is not known: how often things fail, and what few years can tell.

Years are simulated as if the rates of a profile were true. Many are counts of a few events, or
guesses. The mean of a design is close to a sum over causes, rate x harm of a fault. So other rates
need no other years: what each cause has added is taken as many times as it may strike more often.

    counted, k events in T years    true rate ~ Gamma(k + 1/2, 1 / T), from Jeffreys' prior
    a mean with its range           lognormal, with 95 % between the ends

Bounds are quantiles of `DRAWS` such sums. A cause has the same draws wherever it is asked for, so
that two designs are compared under one truth. If all rates are certain, the bounds are those of the
years.

Share of 1,000 nominal 95 % ranges that hold the truth, if rates come from records of so many years
(`tests/validation/coverage/unknown_rates.py`; Monte Carlo error .007). "certain": the downtime with
the rates of the record taken for true:

                rate   downtime   difference of two designs   certain
    1 year      .978   .955       .953                        .043
    3 years     .950   .976       .973                        .748
    10 years    .960   .959       .931                        .762

Two faults that must meet come as often as the product of their rates, and only the first of them is
scaled here: docs/profiles.md tells how far that leads.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Final

import numpy as np
from numpy.typing import NDArray

from sengu.experiments.results.statistics.interval import UNKNOWN_RATES, Interval
from sengu.sim.clock import YEAR_S
from sengu.sim.distributions import Counted, Distribution, Ranged
from sengu.sim.streams import Streams

Floats = NDArray[np.float64]
Parts = Mapping[str, Interval]
"""What each cause has added to a mean."""

DRAWS: Final = 4001

_LEAST_SHARE: Final = 1e-4
"""Of a mean: a lower bound of 0 is taken for this, as a lognormal distribution has none."""


@dataclass(frozen=True)
class Unmet:
    """A cause that the years may not have met often enough.

    ``most_per_year``: what it would add to a mean if each strike did the greatest harm;
    ``strikes``: how many the years had, on average.
    """

    cause: str
    most_per_year: float
    strikes: int


@dataclass(frozen=True)
class Unknown:
    """The uncertainty of the failure rates behind a design's years under a profile.

    ``rates``: by cause, the distributions that say how surely their mean is known.
    """

    rates: dict[str, Distribution]
    unmet: tuple[Unmet, ...] = ()

    def times(self, cause: str) -> Floats | float:
        """Draws of how many times as often a cause may strike as the profile says."""
        law = self.rates.get(cause)
        return 1.0 if law is None else _times_at(law, _shares(f"rate of {cause}"))


def says_how_sure(law: Distribution | None) -> bool:
    """Whether a distribution says how surely its mean is known."""
    return isinstance(law, (Counted, Ranged))


def rate_bounds(law: Distribution, confidence: float = 0.95) -> tuple[float, float]:
    """How often a year it may strike, at least and at most."""
    tail = (1 - confidence) / 2
    low, high = _times_at(law, np.array([tail, 1 - tail])) * YEAR_S / law.mean_s
    return float(low), float(high)


def with_unknown_rates(mean: Interval, parts: Parts, unknown: Unknown) -> Interval:
    """The mean of some years, with bounds that hold also what is not known of the rates.

    They are as sure as those that the mean has.
    """
    drawn = _sampled(mean, "the mean") * _average(parts, unknown)
    return _between(mean, drawn, drawn + _missed(unknown))


def difference_with_unknown_rates(
    difference: Interval,
    parts: tuple[Parts, Parts],
    unknown: tuple[Unknown, Unknown],
) -> Interval:
    """The same of a difference of two means under the same rates; the second is subtracted."""
    more, less = parts
    moved, gaps, whole, known = np.zeros(DRAWS), np.zeros(DRAWS), 0.0, 0.0
    for cause in {**more, **less}:
        apart = sum(
            sign * one[cause].estimate for sign, one in ((1, more), (-1, less)) if cause in one
        )
        known += apart
        moved += apart * unknown[0].times(cause)
        gaps += abs(apart) * unknown[0].times(cause)
        whole += abs(apart)
    # What the years leave open grows with what is more frequent, and so does what single incidents
    # have found beyond them.
    average = gaps / whole if whole else 1.0
    drawn = moved + average * (difference.estimate - known + _scattered(difference))
    return _between(difference, drawn - _missed(unknown[1]), drawn + _missed(unknown[0]))


def least_known(parts: Parts, unknown: Unknown) -> str:
    """The cause whose unknown rate makes the range of a mean widest; empty text if none does."""
    widths = {
        cause: parts[cause].estimate
        * float(np.ptp(np.quantile(unknown.times(cause), (0.025, 0.975))))
        for cause in unknown.rates
        if cause in parts and parts[cause].estimate
    }
    return max(widths, key=lambda cause: widths[cause], default="")


def _between(found: Interval, lows: Floats, highs: Floats) -> Interval:
    """The estimate with its new bounds."""
    tail = (1 - found.confidence) / 2
    return replace(
        found,
        low=min(float(np.quantile(lows, tail)), found.estimate),
        high=max(float(np.quantile(highs, 1 - tail)), found.estimate),
        method=f"{found.method}; {UNKNOWN_RATES}",
        needed=None,
    )


def _times_at(law: Distribution, shares: Floats) -> Floats:
    """Quantiles of the true rate over the one that the distribution has."""
    from scipy.special import gammaincinv

    if isinstance(law, Counted):
        rates = gammaincinv(law.events + 0.5, shares) / (law.years * YEAR_S)
    elif isinstance(law, Ranged):
        middle, reach = np.log(law.low_s * law.high_s) / 2, np.log(law.high_s / law.low_s) / 2
        rates = np.exp(reach * _steps(shares) - middle)
    else:
        raise TypeError(f"{law} has no uncertainty for its mean")
    return np.asarray(rates * law.mean_s, dtype=np.float64)


def _steps(shares: Floats, confidence: float = 0.95) -> Floats:
    """Quantiles of the normal law whose middle part of that probability is from -1 to 1."""
    from scipy.special import ndtri

    return np.asarray(ndtri(shares) / ndtri((1 + confidence) / 2), dtype=np.float64)


@lru_cache(maxsize=256)
def _shares(name: str) -> Floats:
    """`DRAWS` shares, evenly spread, in an order that the name decides."""
    stream = Streams(0, 0).stream("unknown rates", name)
    order = np.argsort([stream.uniform() for _ in range(DRAWS)])
    return np.asarray((order + 0.5) / DRAWS, dtype=np.float64)


def _average(parts: Parts, unknown: Unknown) -> Floats:
    """Sample the factor on the total of all causes, given what the years show of each."""
    added, whole = np.zeros(DRAWS), np.zeros(DRAWS)
    for cause, part in parts.items():
        if part.estimate:
            drawn = _sampled(part, cause)
            added += drawn * unknown.times(cause)
            whole += drawn
    return np.divide(added, whole, out=np.ones(DRAWS), where=whole > 0)


def _sampled(mean: Interval, name: str) -> Floats:
    """Sample the true mean, so that its confidence bounds are the sample's quantiles."""
    shares = _shares(f"years of {name}")
    if not mean.estimate:
        # Never seen: the more, the less likely.
        tail = (1 - mean.confidence) / 2
        return np.asarray(np.log1p(-shares) / np.log(tail) * (mean.high or 0.0))
    low = max(mean.low or 0.0, _LEAST_SHARE * mean.estimate)
    high = mean.estimate if mean.high is None else mean.high
    reach = np.where(shares < 0.5, np.log(mean.estimate / low), np.log(high / mean.estimate))
    drawn = mean.estimate * np.exp(reach * _steps(shares, mean.confidence))
    return np.asarray(drawn, dtype=np.float64)


def _scattered(difference: Interval) -> Floats:
    """Draws of how far the true difference, which may have any sign, is from its estimate."""
    shares, centre = _shares("years of the difference"), difference.estimate
    low, high = (centre if bound is None else bound for bound in (difference.low, difference.high))
    reach = np.where(shares < 0.5, centre - low, high - centre)
    return np.asarray(reach * _steps(shares, difference.confidence), dtype=np.float64)


def _missed(unknown: Unknown) -> Floats:
    """Draws of what the years may have missed: which share of the strikes does all the harm."""
    from scipy.special import betaincinv

    missed = np.zeros(DRAWS)
    for one in unknown.unmet:
        share = betaincinv(0.5, one.strikes + 0.5, _shares(f"strikes of {one.cause}"))
        missed += one.most_per_year * share * unknown.times(one.cause)
    return missed
