"""The best possible variance reduction, in cases with a known answer."""

from __future__ import annotations

import math

import numpy as np
import pytest

from sengu.experiments.study.estimators.importance_sampling.adaptation import build_initial_mixture
from sengu.experiments.study.estimators.importance_sampling.cycles import Cycle
from sengu.experiments.study.estimators.importance_sampling.failure_biasing import (
    BaseProposals,
)
from sengu.experiments.study.estimators.importance_sampling.proposal import (
    NO_FAULT,
    FaultDistributions,
    Start,
)
from sengu.experiments.study.estimators.importance_sampling.weighted_sample import (
    IncidentStream,
    WeightedSample,
)
from sengu.experiments.study.estimators.importance_sampling.yearly_mean import (
    max_variance_reduction,
)

BASE = BaseProposals.of(
    FaultDistributions(np.array([9e-7, 1e-7]), (None, None)),
    np.array([0, 1]),
    np.full((2, 2), 0.5),
)
HIT = 4
"""The number of incidents in five that have a non-zero value."""


def make_sample(outcomes: dict[int, float], hit: int = HIT) -> WeightedSample:
    """Return a hundred streams with both faults, in a single state.

    ``outcomes`` maps a fault to its value, which it has ``hit`` times out of five.
    """
    streams = []
    for number in range(100):
        incidents = []
        for first in (0, 1) * 4:
            value = outcomes.get(first, 0.0) if number % 5 < hit else 0.0
            start = Start(first, 1.0, 0.0, NO_FAULT, 60.0)
            incidents.append(Cycle("rest", "rest", start, 60.0, value, 0.0, 50))
        streams.append(IncidentStream(incidents, 0))
    return WeightedSample(streams, BASE, [build_initial_mixture(BASE)])


@pytest.mark.parametrize(
    ("outcomes", "times"),
    [
        pytest.param({0: 10.0, 1: 10.0}, 1, id="all alike"),
        pytest.param({1: 10.0}, 10, id="one fault in ten"),
    ],
)
def test_biasing_helps_with_rare_faults_but_not_with_random_outcomes(
    outcomes: dict[int, float], times: float
) -> None:
    """If this fails, the factor would not match the ratio of the total variance to that given the
    start.
    """
    assert max_variance_reduction(make_sample(outcomes)) == pytest.approx(
        times / (1 - HIT / 5), rel=0.01
    )


def test_deterministic_outcomes_have_an_infinite_factor() -> None:
    """If this fails, rounding errors would count as variance."""
    assert max_variance_reduction(make_sample({0: 0.1, 1: 0.3}, hit=5)) == math.inf
