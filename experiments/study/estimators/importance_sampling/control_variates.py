"""A control variate for weighted incidents, based on the state at their start.

An incident's weight differs from the weight of its start by the likelihood of what followed, but
both have the same mean. The expected value given the start is therefore subtracted with the
incident's weight and added back with the start's weight. Identical incidents then add no variance,
even though their weights differ.

The expectation is fitted to the streams of other folds (cross-fitting). Fitting it to the incidents
that it corrects biased the mean of 1,024 incidents by 1 to 3 %.
"""

from __future__ import annotations

from typing import Final, NamedTuple

import numpy as np

from sengu.experiments.results.statistics.control_variates import FOLDS
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    Floats,
    Ints,
    duration_stratum,
)
from sengu.experiments.study.estimators.importance_sampling.weighted_sample import WeightedSample

_PRIOR_INCIDENTS: Final = 2.0
"""Heuristic: the prior weight, in incidents, that shrinks a state's mean towards the overall
mean; a state may have been observed only once.
"""


def subtract_expected(sample: WeightedSample) -> WeightedSample:
    """Return the sample with the control variate subtracted."""
    expected = _estimate_expectations(sample, sample.values)
    shift = expected.with_duration - sample.start_weights / sample.weights * expected.by_start
    return sample.subtract(shift)


def deviations(sample: WeightedSample, values: Floats) -> Floats:
    """Return each value minus its expectation given the incident's start."""
    return values - _estimate_expectations(sample, values).with_duration


class _Expectations(NamedTuple):
    """The expected value of each incident given its start, shape (incidents,).

    ``with_duration`` is also conditional on the first fault's duration stratum; ``by_start``
    averages over the natural distribution of durations.
    """

    with_duration: Floats
    by_start: Floats


def _estimate_expectations(sample: WeightedSample, values: Floats) -> _Expectations:
    """Estimate the expectations from other folds' incidents with the same state and first fault.

    The effect of the duration stratum is assumed to be the same in all states.
    """
    fold, first = sample.stream % FOLDS, sample.starts.first_fault
    natural, stratum = sample.base.natural.duration, duration_stratum(sample.starts.p_longer)
    shape = sample.states, natural.shape[0]
    start_sums = _sum_other_folds(sample, values, (fold, sample.before, first), shape)
    duration_sums = _sum_other_folds(sample, values, (fold, first, stratum), natural.shape)
    by_fault = _shrunk_mean(start_sums, (2,), _shrunk_mean(start_sums, (2, 3), 0.0))
    by_start = _shrunk_mean(start_sums, (), by_fault)[fold, sample.before, first]
    by_duration = _shrunk_mean(duration_sums, (), by_fault[:, 0, :, None])
    by_duration -= (by_duration * natural).sum(axis=2, keepdims=True)
    return _Expectations(by_start + by_duration[fold, first, stratum], by_start)


def _sum_other_folds(
    sample: WeightedSample, values: Floats, indices: tuple[Ints, ...], shape: tuple[int, ...]
) -> Floats:
    """Return leave-one-fold-out sums of weighted values and of weights, shape (2, folds, *shape).

    The first array of ``indices`` is the fold.
    """
    sums = np.zeros((2, FOLDS, *shape))
    np.add.at(sums[0], indices, sample.weights * values)
    np.add.at(sums[1], indices, sample.weights)
    other_folds: Floats = sums.sum(axis=1, keepdims=True) - sums
    return other_folds


def _shrunk_mean(sums: Floats, axes: tuple[int, ...], expected: Floats | float) -> Floats:
    """Return the mean over these axes, shrunk towards ``expected``."""
    total, weight = sums.sum(axis=axes, keepdims=True)
    mean: Floats = (total + _PRIOR_INCIDENTS * expected) / (weight + _PRIOR_INCIDENTS)
    return mean
