"""Estimate the MTBF and the duration of each fault from recorded outages.

A rate is written as an event count over a number of years. Users do not notice every fault, so the
years are multiplied by the expected number of outages if the fault occurs once on each target. A
simulation then has as many outages as were recorded.

A cause that was never observed starts from its rate in the base profile; see `gamma_poisson.py`.
"""

import math
from collections.abc import Sequence
from statistics import fmean, median, stdev
from typing import Final, NamedTuple

from sengu.experiments.commands.learn.fault_effects import InjectionResult
from sengu.experiments.commands.learn.gamma_poisson import Prior, fit_shape
from sengu.experiments.commands.learn.outage import Outage
from sengu.experiments.phrases import pluralise
from sengu.experiments.results.formatting import short_number
from sengu.experiments.results.statistics.rates import poisson_rate
from sengu.experiments.spec.profile import FaultSpec
from sengu.sim.clock import YEAR_S
from sengu.sim.distributions import (
    Counted,
    Distribution,
    Empirical,
    Exponential,
    Lognormal,
    Ranged,
    divide_durations,
)

_MIN_SAMPLES_TO_FIT: Final = 5
"""The minimum number of durations for a lognormal fit; fewer form an empirical distribution."""

_MIN_LOG_SD: Final = 0.1
"""The minimum spread, because recorded durations are rounded."""

_MAX_MTBF_FACTOR: Final = 100.0
"""The upper bound of an MTBF without any observed event, as a multiple of its estimate."""


class Exposure(NamedTuple):
    """The exposure over which the outages of a cause were counted.

    Attributes:
        years: the observation period.
        outages_per_round: the expected outages if the fault hits each of its targets once.
        description: the exposure in words, for the ``source`` of the fault.
    """

    years: float
    outages_per_round: float
    description: str

    @property
    def target_years(self) -> float:
        """The years of one target that would give as many outages if each fault caused one."""
        return self.years * self.outages_per_round


def build_prior(fault: FaultSpec, exposure: Exposure) -> Prior:
    """Return the prior of a recurring fault's outages, from its rate in the base profile."""
    assert fault.every is not None
    outages = compute_rate_per_year(fault) * exposure.target_years
    return Prior(mean=outages, shape=fit_shape(fault.every))


def estimate_observed(
    fault: FaultSpec,
    outages: int,
    exposure: Exposure,
    lasts: Distribution | None,
    attributed: float = 0.0,
) -> FaultSpec:
    """Return the fault with its observed rate, and with the duration ``lasts``.

    ``attributed`` is its part of the unclassified outages.
    """
    counted = Counted.from_event_count(
        _round_significant(outages + attributed), _round_significant(exposure.target_years, 3)
    )
    changes: dict[str, object] = {
        "every": counted,
        "at_boot": None,
        "source": f"your records: {_describe_evidence(outages, exposure)}",
    }
    if lasts is not None:
        changes["lasts"] = lasts
    return fault.model_copy(update=changes)


def estimate_unobserved(
    fault: FaultSpec, exposure: Exposure, base: str, attributed: float = 0.0, unclassified: int = 0
) -> FaultSpec:
    """Return a fault that no record names, with the posterior of its rate.

    ``attributed`` is its part of the ``unclassified`` outages.
    """
    assert fault.every is not None
    prior = build_prior(fault, exposure)
    factor = prior.estimate_outages(attributed) / prior.mean
    max_events = math.ceil(prior.shape) + unclassified
    _, max_per_year = _compute_rate_interval(max_events, exposure.target_years)
    every = _scale_rate(fault.every, factor, max_per_year)

    evidence = f"none in {exposure.years:.3g} years"
    if unclassified:
        outages = pluralise(unclassified, "unclassified outage")
        evidence = f"{short_number(attributed)} of {outages}"
    source = (
        f"your records: {evidence}, with {short_number(prior.mean)} expected; "
        f"{exposure.description}; {short_number(factor)} times the rate in {base}: {fault.source}"
    )
    return fault.model_copy(update={"every": every, "source": source})


def _scale_rate(every: Distribution, factor: float, max_per_year: float) -> Distribution:
    """Multiply the rate of a distribution by ``factor``, scaling its uncertainty as well."""
    mean_s = _round_duration_s(every.mean_s / factor)
    match every:
        case Counted() if factor <= 1:
            years = _round_significant(every.years / factor, 3)
            return Counted.from_event_count(every.events, years)
        case Counted():
            low, high = _compute_rate_interval(round(every.events), every.years)
        case Ranged():
            low, high = YEAR_S / every.high_s, YEAR_S / every.low_s
        case Exponential():
            return Exponential(mean_s)
        case _:
            return divide_durations(every, every.mean_s / mean_s)

    fastest_s = _round_duration_s(YEAR_S / min(high * factor, max_per_year))
    slowest_s = _round_duration_s(YEAR_S / (low * factor) if low else mean_s * _MAX_MTBF_FACTOR)
    if fastest_s < mean_s < slowest_s:
        return Ranged(mean_s, fastest_s, slowest_s)
    return Exponential(mean_s)  # The range is narrower than the rounding.


def _round_duration_s(seconds: float) -> float:
    """Round a duration to three significant digits, in days or hours."""
    unit_s = 86_400 if seconds > 10 * 86_400 else 3600
    return max(1.0, round(float(f"{seconds / unit_s:.3g}") * unit_s))


def _describe_evidence(outages: int, exposure: Exposure) -> str:
    low, high = _compute_rate_interval(outages, exposure.years)
    between = f"between {_format_rate(low)} and {_format_rate(high)}"
    return f"{outages} in {exposure.years:.3g} years, so {between} (95 %); {exposure.description}"


def _compute_rate_interval(events: int, years: float) -> tuple[float, float]:
    """Return the 95 % confidence interval of a Poisson rate, per year."""
    interval = poisson_rate(events, years)
    assert interval.low is not None
    assert interval.high is not None
    return interval.low, interval.high


def _format_rate(per_year: float) -> str:
    if per_year >= 1:
        return f"{short_number(per_year)} a year"
    return f"once in {short_number(1 / per_year)} years"


def _round_significant(number: float, digits: int = 2) -> float:
    """Round to significant digits, keeping all integer digits; return an int if whole."""
    rounded = round(number, max(0, digits - 1 - math.floor(math.log10(number)))) if number else 0
    return int(rounded) if rounded == int(rounded) else rounded


def fit_durations(lengths_s: Sequence[float]) -> Distribution | None:
    """Fit a lognormal distribution to durations, or an empirical one if there are few.

    Returns None for fewer than two durations.
    """
    if len(lengths_s) < 2:
        return None
    if len(lengths_s) < _MIN_SAMPLES_TO_FIT:
        return Empirical(tuple(float(round(length_s, 3)) for length_s in sorted(lengths_s)))
    logs = [math.log(length_s) for length_s in lengths_s]
    median_s = float(f"{math.exp(fmean(logs)):.2g}")
    return Lognormal(median_s, round(max(stdev(logs), _MIN_LOG_SD), 2))


def estimate_duration(
    fault: FaultSpec, outages: Sequence[Outage], effect: InjectionResult | None
) -> Distribution | None:
    """Fit the duration of a fault to the recorded outages, if they reflect that duration.

    If the design fails over, an outage ends long before its fault does.
    """
    lengths = [outage.lasted_s for outage in outages if outage.lasted_s]
    fitted = fit_durations(lengths)
    if fitted is None or fault.lasts is None:
        return None
    if effect is None or effect.lasts_until_repair(median(lengths)):
        return fitted
    # The fault lasted at least as long as the outage.
    return fitted if fitted.median_s > fault.lasts.median_s else None


def compute_rate_per_year(fault: FaultSpec) -> float:
    """Return the mean rate of the fault on each target, per year."""
    lasts_s = fault.lasts.mean_s if fault.lasts is not None else 0.0
    return YEAR_S / (fault.every.mean_s + lasts_s) if fault.every is not None else 0.0
