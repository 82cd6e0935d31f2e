"""The annual mean with its interval, effective sample size and best possible gain.

The standard error is a jackknife over the independent streams. The bounds are Fay and Feuer's for a
weighted sum, allowing for one unseen heavy incident (``statistics/compound_poisson.py``).

Two approximations have a relative error of about the length of an incident over a year: the year's
last incident counts in full, and the time between incidents, including their length, is treated as
exponential. On toy models, nominal 95 % intervals from 1,024 incidents have a coverage of 96 to 99
%; the learned proposals and control variates are treated as fixed.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Final

import numpy as np

from sengu.experiments.results.statistics.compound_poisson import compound_bounds, unseen_factor
from sengu.experiments.results.statistics.interval import MIN_RELIABLE_EVENTS, Interval
from sengu.experiments.study.estimators.importance_sampling.control_variates import (
    subtract_expected,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import NO_FAULT, Floats, Ints
from sengu.experiments.study.estimators.importance_sampling.weighted_sample import (
    WeightedSample,
    ratio,
    sum_by_index,
)

_METHOD: Final = "weighted incidents (Fay-Feuer), jackknife over streams"
_ADJUSTED: Final = f"{_METHOD}, control variates"

_MAX_MERGED_SHARE: Final = 0.5
"""Heuristic: the largest reliable share of merged strata; see :func:`yearly_mean`."""

_MAX_JACKKNIFE_GROUPS: Final = 200
"""The maximum number of jackknife groups per part; each needs a pass over all incidents."""


@dataclass(frozen=True)
class Estimate:
    """An annual mean with its diagnostics.

    Attributes:
        interval: the mean, in the column's unit per year; ``n`` counts all incidents, and
            ``events`` those with a non-zero value.
        standard_error: the standard error of the mean, in the same unit.
        effective: the effective sample size of the non-zero incidents (L. Kish, "Survey Sampling",
            1965).
        gathered_share: the share of a year's incidents in merged strata. A stratum is merged if
            fewer than five sampled incidents were expected in it.
        year_variance: the variance of whole years, in the unit squared, including the rare years
            that plain simulation seldom produces.
        best_factor: the variance reduction over whole years that the optimal proposal would give at
            the same cost (:func:`max_variance_reduction`).
    """

    interval: Interval
    standard_error: float
    effective: float
    gathered_share: float
    year_variance: float
    best_factor: float

    @property
    def states_known(self) -> bool:
        """Whether the initial states of the incidents have been sampled often enough."""
        return self.gathered_share <= _MAX_MERGED_SHARE


def yearly_mean(sample: WeightedSample) -> Estimate:
    """Estimate the annual mean, starting from the initial quiescent state.

    The result is ``thin`` if the effective sample size is below 30, or if more than half of a
    year's incidents fall into merged strata; the mean and its bounds are then unreliable. For
    example, 75 whole years of ``deck-full`` under ``cloud-2015`` gave 342 +- 35 min/year of
    downtime. Studies of 4,096 incidents, 62 to 75 % of them merged, gave 281 +- 20, 312 +- 23, 332
    +- 23 and 364 +- 54; three studies of 12,000, each +- 8 to 14, gave 321 on average.

    A sample of zeros has no upper bound, because the proposal may have searched in the wrong place.
    Raises ValueError if a part has fewer than two streams, so that its error cannot be estimated.
    """
    contributions = sample.contributions()
    contributes, undersampled = contributions != 0, sample.merged_share
    size, nonzero_count = contributions.size, int(contributes.sum())
    if not nonzero_count:
        thin = undersampled > _MAX_MERGED_SHARE
        zero = Interval(0.0, 0.0, None, "never seen: no bound", size, 0, thin)
        return Estimate(zero, 0.0, 0.0, undersampled, 0.0, math.inf)
    # Incidents form a Poisson process, so each adds its square to the variance.
    year_variance, factor = (
        float((contributions * sample.values).sum()),
        max_variance_reduction(sample),
    )
    best, error = choose_lower_variance(sample)
    method = _METHOD if best is sample else _ADJUSTED
    contributions = best.contributions()
    estimate, effective = best.mean, _effective_size(contributions[contributes])
    if estimate <= 0:
        # Lost writes can reappear, so a sample that contains only the reappearance can sum to less
        # than 0.
        unbounded = Interval(
            estimate, None, None, "below 0: no bound", size, nonzero_count, thin=True
        )
        return Estimate(unbounded, error, 0.0, undersampled, year_variance, factor)
    # The control variate covers unseen long repairs; allow for an unseen residual.
    unseen = float(contributions.max() * unseen_factor(np.array(effective)))
    # If the streams happen to agree exactly, fall back on the variance of the incidents.
    error = error or float(np.linalg.norm(contributions))
    low, high = _bounds(estimate, error**2, unseen, 0.95)
    thin = effective < MIN_RELIABLE_EVENTS or undersampled > _MAX_MERGED_SHARE
    interval = Interval(estimate, low, high, method, size, nonzero_count, thin)
    return Estimate(interval, error, effective, undersampled, year_variance, factor)


def choose_lower_variance(sample: WeightedSample) -> tuple[WeightedSample, float]:
    """Return the raw or the adjusted sample, whichever varies less, and its standard error.

    The adjusted sample subtracts both control variates. The choice depends on the data, as it does
    for whole years (``experiments/results/statistics/control_variates.py``).
    """
    changes, adjusted = _jackknife(sample), subtract_expected(sample.subtract(sample.awaited))
    error, adjusted_error = (
        float(np.linalg.norm(changes @ candidate.values)) for candidate in (sample, adjusted)
    )
    return (
        (adjusted, adjusted_error)
        if adjusted_error < error and adjusted.mean > 0
        else (sample, error)
    )


def _effective_size(contributions: Floats) -> float:
    """Return Kish's effective sample size."""
    return float(np.abs(contributions).sum() ** 2 / (contributions**2).sum())


def _bounds(
    estimate: float, variance: float, unseen: float, confidence: float
) -> tuple[float, float]:
    total, squares, extra = (np.array([value]) for value in (estimate, variance, unseen))
    lows, highs = compound_bounds(total, squares, extra, confidence)
    return float(lows[0]), float(highs[0])


def _jackknife(sample: WeightedSample) -> Floats:
    """Return the change in each incident's coefficient when a group of streams is left out.

    The shape is (groups, incidents). It is scaled so that the norm of its product with the values
    is the standard error. Streams are resampled within their part.
    """
    changes = []
    for part in np.unique(sample.parts):
        (members,) = np.nonzero(sample.parts == part)
        if members.size < 2:
            raise ValueError(
                f"part {part} has {members.size} streams; the standard error needs at least two"
            )
        groups = np.array_split(members, min(members.size, _MAX_JACKKNIFE_GROUPS))
        leave_out_estimates = []
        for group in groups:
            # Scale up the rest of the part, so that the parts keep their shares.
            counts = sample.stream_counts
            counts[members] *= members.size / (members.size - group.size)
            counts[group] = 0.0
            leave_out_estimates.append(sample.per_year(counts))
        deviations = np.array(leave_out_estimates) - np.mean(leave_out_estimates, axis=0)
        changes.append(deviations * math.sqrt((len(groups) - 1) / len(groups)))
    return np.concatenate(changes)


def max_variance_reduction(sample: WeightedSample) -> float:
    """Return the best possible variance reduction relative to plain simulation of equal cost.

    This assumes Neyman allocation of the first faults and known expectations. The factor is small
    if common faults dominate the metric and their outcome is random, as when a 45 s flap may or may
    not leave a pool stuck.

    Only the variance among single-fault incidents with the same start is counted, after subtracting
    the excess of awaited durations. A real study may gain less, because it must learn the proposal,
    or more, because it also biases durations and adapts by state. The result is infinite if
    incidents with the same start have the same value.
    """
    per_year, awaited = sample.per_year(), sample.subtract(sample.awaited)
    plain_cost = float(per_year @ sample.values**2) * float(per_year @ sample.costs)
    (single_fault_rows,) = np.nonzero(sample.starts.second_fault == NO_FAULT)
    groups = sample.starts.first_fault[single_fault_rows]
    candidates = (sample, awaited)
    variances = [
        _group_variances(candidate.values[single_fault_rows], per_year[single_fault_rows], groups)
        for candidate in candidates
    ]
    costs = sum_by_index(groups, (per_year * sample.costs)[single_fault_rows], variances[0].size)
    effort = float(np.sqrt(np.min(variances, axis=0) * costs).sum())
    # Equal values can differ by rounding.
    return plain_cost / effort**2 if effort**2 > 1e-12 * plain_cost else np.inf


def _group_variances(values: Floats, per_year: Floats, groups: Ints) -> Floats:
    """Return each group's annual frequency times its variance."""
    size = int(groups.max(initial=-1)) + 1
    frequencies = sum_by_index(groups, per_year, size)
    means = ratio(sum_by_index(groups, per_year * values, size), frequencies)
    squares = sum_by_index(groups, per_year * (values - means[groups]) ** 2, size)
    # Bessel's correction for weighted data; a group of one incident gets 0.
    return frequencies * ratio(
        squares, frequencies - ratio(sum_by_index(groups, per_year**2, size), frequencies)
    )
