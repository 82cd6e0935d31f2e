"""Estimate the MTBF and the duration of each fault from recorded outages.

A fault seen k times in so many years is written as that count. Users do not notice every fault, so
the years are multiplied by the outages that one fault on each target causes in the design; a
simulation then has as many outages as were recorded.

A cause that was never seen can still occur. Half an event for each such cause, the usual estimate
for one, would add several outages a year when there are many. So they share half an event, in the
proportions of the base profile.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from statistics import fmean, median, stdev
from typing import Final, NamedTuple

from sengu.experiments.commands.learn.fault_effects import FaultEffect
from sengu.experiments.commands.learn.outage import Outage
from sengu.experiments.results.statistics.rates import poisson_rate
from sengu.experiments.spec.profile import FaultSpec
from sengu.sim.clock import YEAR_S
from sengu.sim.distributions import Counted, Distribution, Empirical, Exponential, Lognormal, Ranged
from sengu.sim.distributions.counted import ZERO_EVENTS_COUNT

_FEW: Final = 5
"""Chosen: the fewest durations to which a distribution is fitted; fewer are used as they are."""

_LEAST_SPREAD: Final = 0.1
"""Chosen: outages noted as equally long were not quite."""

_SELDOM: Final = 100.0
"""Chosen: so many times more seldom may come what nobody has ever counted."""


class Exposure(NamedTuple):
    """The exposure over which the outages of a cause were counted.

    ``years``: the observation period. ``per_strike``: the outages that follow if the fault hits
    each of its targets once. ``told``: the same in words.
    """

    years: float
    per_strike: float
    told: str


class RateFactors(NamedTuple):
    """Rate corrections for outages without a cause, and for causes that were never seen.

    ``known`` multiplies the event count of each observed cause; ``never`` multiplies the base
    profile's rate of the others.
    """

    known: float
    never: float


def apportion_unclassified(
    known: Mapping[str, int], expected: Mapping[str, float], unsaid: int
) -> RateFactors:
    """Apportion the outages without a cause among all causes, by their likelihood.

    ``known``: how many outages said this cause; ``expected``: how many of each the base profile
    expects in the same time.
    """
    never = sum(number for cause, number in expected.items() if not known.get(cause))
    part = ZERO_EVENTS_COUNT / (ZERO_EVENTS_COUNT + never)
    likely = sum(known.get(cause, 0) or number * part for cause, number in expected.items())
    times = 1 + unsaid / likely if likely else 1.0
    return RateFactors(times, part * times)


def estimate_observed(
    fault: FaultSpec,
    outages: int,
    exposure: Exposure,
    lasts: Distribution | None,
    times: float = 1.0,
) -> FaultSpec:
    """Return the fault with its observed rate, multiplied by ``times``, and its duration."""
    counted = Counted.in_years(
        _round_significant(outages * times),
        _round_significant(exposure.years * exposure.per_strike, 3),
    )
    changes: dict[str, object] = {
        "every": counted,
        "source": f"yours: {_describe_evidence(outages, exposure)}",
    }
    if lasts is not None:
        changes["lasts"] = lasts
    return fault.model_copy(update=changes)


def estimate_unobserved(
    fault: FaultSpec, exposure: Exposure, times: float, unsaid: int, base: str
) -> FaultSpec:
    """Return the fault at ``times`` the base rate, capped by the records' upper bound."""
    assert fault.every is not None
    most_per_year = _bound_rate(unsaid, exposure.years)[1] / exposure.per_strike
    seen = _describe_evidence(0, exposure)
    if unsaid:
        seen = f"its share of {unsaid} outages without a cause; {exposure.told}"
    told = f"yours: {seen}; {times:.2g} times as often as in {base}: {fault.source}"
    every = _scale_rate(fault.every, times, most_per_year)
    return fault.model_copy(update={"every": every, "source": told})


def _scale_rate(every: Distribution, times: float, most_per_year: float) -> Distribution:
    """Multiply the rate of a distribution, and the uncertainty of its mean."""
    mean_s = every.mean_s / times
    match every:
        case Counted():
            low, high = _bound_rate(round(every.events), every.years)
        case Ranged():
            low, high = YEAR_S / every.high_s, YEAR_S / every.low_s
        case _:
            return Exponential(_round_duration_s(mean_s))
    fastest = min(high * max(times, 1.0), most_per_year)
    slowest_s = YEAR_S / (low * times) if low else mean_s * _SELDOM
    mean_s = _round_duration_s(mean_s)
    return Ranged(
        mean_s,
        min(_round_duration_s(YEAR_S / fastest), mean_s),
        max(_round_duration_s(slowest_s), mean_s),
    )


def _round_duration_s(seconds: float) -> float:
    """Round to two digits of days or hours."""
    unit_s = 86_400 if seconds > 10 * 86_400 else 3600
    return max(1.0, float(f"{seconds / unit_s:.2g}")) * unit_s


def _describe_evidence(outages: int, exposure: Exposure) -> str:
    low, high = _bound_rate(outages, exposure.years)
    most = _format_rate(high)
    between = f"between {_format_rate(low)} and {most}" if outages else f"{most} at most"
    return (
        f"{outages or 'none'} in {exposure.years:.3g} years, so {between} (95 %); {exposure.told}"
    )


def _bound_rate(events: int, years: float) -> tuple[float, float]:
    """Return the 95 % confidence interval of a Poisson rate, per year."""
    found = poisson_rate(events, years)
    assert found.low is not None
    assert found.high is not None
    return found.low, found.high


def _format_rate(per_year: float) -> str:
    if per_year >= 1:
        return f"{per_year:.2g} a year"
    return f"once in {1 / per_year:.2g} years"


def _round_significant(number: float, digits: int = 2) -> float:
    """Round to significant digits, but never before the point; whole numbers become int."""
    found = round(number, max(0, digits - 1 - math.floor(math.log10(number)))) if number else 0
    return int(found) if found == int(found) else found


def fit_durations(lengths_s: Sequence[float]) -> Distribution | None:
    """Fit a distribution to two or more durations: empirical for few, else lognormal."""
    if len(lengths_s) < 2:
        return None
    if len(lengths_s) < _FEW:
        return Empirical(tuple(float(round(length_s, 3)) for length_s in sorted(lengths_s)))
    logs = [math.log(length_s) for length_s in lengths_s]
    median_s = float(f"{math.exp(fmean(logs)):.2g}")
    return Lognormal(median_s, round(max(stdev(logs), _LEAST_SPREAD), 2))


def estimate_duration(
    fault: FaultSpec, outages: Sequence[Outage], effect: FaultEffect | None
) -> Distribution | None:
    """Fit the duration of a fault to the recorded outages, if they measure it.

    Where the design fails over, an outage ends long before its fault does.
    """
    lengths = [outage.lasted_s for outage in outages if outage.lasted_s]
    law = fit_durations(lengths)
    if law is None or fault.lasts is None:
        return None
    if effect is None or effect.ends_with_it(median(lengths)):
        return law
    # It lasted no less than the outage.
    return law if law.median_s > fault.lasts.median_s else None


def mean_rate_per_year(fault: FaultSpec) -> float:
    """Return the mean rate of the fault on each target, per year."""
    lasts_s = fault.lasts.mean_s if fault.lasts is not None else 0.0
    return YEAR_S / (fault.every.mean_s + lasts_s) if fault.every is not None else 0.0
