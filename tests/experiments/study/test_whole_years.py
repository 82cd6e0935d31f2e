"""The comparison of incident mode with whole years: rare incidents by count, others by mean."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest

from sengu.experiments.results.metrics import DOWNTIME
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.study.estimators.importance_sampling.study import (
    IncidentConfig,
    IncidentStudy,
)
from sengu.experiments.study.estimators.importance_sampling.yearly_mean import Estimate
from tests.support.shipped_specs import design_of, profile_of
from tests.validation.consistency.incident_mode import Years, agreement

EACH = 400
SMALL_S, LARGE_S = 60.0, 90_000.0
VALUES = np.repeat([SMALL_S, LARGE_S], EACH)
A_YEAR = np.repeat([10.0, 0.002], EACH) / EACH
MEAN = float(VALUES @ A_YEAR)


def study(mean: float = MEAN) -> IncidentStudy:
    """Return ten one-minute incidents a year, and one of 25 hours in 500 years."""
    design, profile = design_of("deck-redis"), profile_of("clean-lab")
    config = IncidentConfig("deck-redis", design, "clean-lab", profile, metric=DOWNTIME)
    interval = Interval(mean, mean - 1, mean + 1, "as told", 2, 2)
    return IncidentStudy(config, Estimate(interval, 0.5, 100.0, 0.0, 0.0, 1.0), 1, VALUES, A_YEAR)


def years(large: int) -> Years:
    """Return a thousand years with ``large`` incidents of 25 hours."""
    size = 1000
    small = np.random.default_rng(3).poisson(10.0, size)
    year = np.concatenate([np.repeat(np.arange(size), small), np.arange(large)])
    rank_by_harm = np.concatenate([np.full(small.sum(), SMALL_S), np.full(large, LARGE_S)])
    return Years(np.bincount(year, rank_by_harm, minlength=size), rank_by_harm, year)


def test_lucky_years_still_agree() -> None:
    """If this fails, years that lack large incidents would disagree: their mean is 25 % low, with a
    1 % error.
    """
    a_year = np.repeat([10.0, 0.004], EACH) / EACH
    estimate = replace(study(float(VALUES @ a_year)), a_year=a_year)
    result = agreement([estimate, estimate], years(large=1))
    assert (result.limit, result.seen) == (SMALL_S, 1)
    assert result.expected == pytest.approx(4.0)
    assert abs(result.errors) < 3 and result.chance > 0.05


def test_a_bias_in_common_incidents_is_detected() -> None:
    """If this fails, rare incidents would hide a 10 % bias."""
    assert agreement([study(1.1 * MEAN)], years(large=2)).errors > 3


def test_missing_large_incidents_are_detected() -> None:
    """If this fails, days of outage that incident mode misses would go unnoticed."""
    assert agreement([study()], years(large=12)).chance < 0.001


def test_metrics_without_incident_values_are_compared_by_mean() -> None:
    """If this fails, metrics such as pages could not be validated."""
    plain = years(large=2)._replace(incidents=np.zeros(0), year=np.zeros(0, dtype=np.int64))
    result = agreement([study()], plain)
    assert (result.limit, result.expected, result.seen, result.chance) == (np.inf, 0.0, 0, 1.0)
    assert result.errors == pytest.approx(
        (MEAN - plain.values.mean()) / (plain.variance + 0.25) ** 0.5
    )
