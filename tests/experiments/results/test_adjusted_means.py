"""Control variates on samples with a known mean: no bias, and valid coverage."""

from __future__ import annotations

import math

import numpy as np
import pytest
from numpy.typing import NDArray

from sengu.experiments.results.statistics.control_variates import MIN_OBSERVATIONS, adjusted
from sengu.experiments.results.statistics.interval import Interval
from sengu.experiments.results.statistics.means import mean

Floats = NDArray[np.float64]

PER_YEAR = 12.0
LOG_SD = 0.8
STUDIES = 1500


def sample_study(random: np.random.Generator, years: int, noise: int) -> tuple[Floats, Floats]:
    """Return annual downtimes and their control variates.

    Outages are Poisson, lognormal with mean 1, and 9 in 10 are harmful. The variates are their
    number, their length, and ``noise`` uninformative ones.
    """
    counts = random.poisson(PER_YEAR, years)
    year_index = np.repeat(np.arange(years), counts)
    lengths = random.lognormal(-(LOG_SD**2) / 2, LOG_SD, year_index.size)
    harm = np.where(random.random(year_index.size) < 0.9, lengths, 0.0)
    values = np.bincount(year_index, harm, minlength=years)
    surprise = np.bincount(year_index, lengths - 1.0, minlength=years)
    others = random.standard_normal((years, noise))
    return values, np.column_stack([counts - PER_YEAR, surprise, others])


@pytest.mark.slow
@pytest.mark.parametrize(("years", "noise"), [(MIN_OBSERVATIONS, 8), (100, 20)])
def test_the_adjusted_mean_is_unbiased_and_its_interval_covers(years: int, noise: int) -> None:
    """If this fails, weights fitted to the data that they correct would bias the mean and narrow
    its interval.
    """
    random = np.random.default_rng(20261127)
    truth, covered, covered_plain, means = 0.9 * PER_YEAR, 0, 0, []
    for _ in range(STUDIES):
        values, controls = sample_study(random, years, noise)
        interval = mean(adjusted(values, controls))
        means.append(interval.estimate)
        covered += covers(interval, truth)
        covered_plain += covers(mean(values), truth)
    error = float(np.std(means)) / math.sqrt(STUDIES)
    assert abs(float(np.mean(means)) - truth) < 3.5 * error
    assert covered / STUDIES > covered_plain / STUDIES - 0.02
    assert covered / STUDIES > 0.92


def covers(interval: Interval, truth: float) -> bool:
    assert interval.low is not None and interval.high is not None
    return interval.low <= truth <= interval.high


def test_adjusting_removes_the_explained_variance() -> None:
    """If this fails, adjusting would gain nothing, although the variates explain over 90 % of the
    variance.
    """
    values, controls = sample_study(np.random.default_rng(3), 400, 10)
    residuals = adjusted(values, controls)
    assert values.var() > 9 * residuals.var()
    assert residuals.mean() == pytest.approx(0.9 * PER_YEAR, rel=0.03)


def test_a_linear_relation_is_removed_exactly() -> None:
    """If this fails, the selection of variates would depend on their units."""
    random = np.random.default_rng(5)
    controls = random.standard_normal((60, 3)) * [1e-5, 1.0, 1e9]
    values = 7.0 + controls @ np.array([1e6, -2.0, 3e-9])
    np.testing.assert_allclose(adjusted(values, controls), 7.0, rtol=1e-9)


@pytest.mark.parametrize("controls", [np.zeros((40, 0)), np.zeros((40, 3))])
def test_uninformative_variates_change_nothing(controls: Floats) -> None:
    """If this fails, a study with only fixed durations would get invalid means."""
    values = np.random.default_rng(7).exponential(size=40)
    np.testing.assert_array_equal(adjusted(values, controls), values)


@pytest.mark.parametrize("years", [1, 2, MIN_OBSERVATIONS - 1])
def test_small_samples_are_not_adjusted(years: int) -> None:
    """If this fails, fitting weights to a few years would fail or give too narrow an interval."""
    values, controls = sample_study(np.random.default_rng(11), years, 4)
    np.testing.assert_array_equal(adjusted(values, controls), values)


def test_a_fold_is_not_corrected_with_its_own_weights() -> None:
    """If this fails, a stream's incidents would be corrected with weights fitted to themselves."""
    random = np.random.default_rng(11)
    controls = random.standard_normal((100, 1))
    folds = np.arange(100) % 5
    values = np.where(folds == 2, 9.0, 1.0) * controls[:, 0]
    residuals = adjusted(values, controls)
    assert np.allclose(residuals[folds == 2], 8.0 * controls[folds == 2, 0])


def test_shapes_must_match() -> None:
    """If this fails, years would be corrected with the draws of other years."""
    with pytest.raises(ValueError, match="incompatible shapes"):
        adjusted(np.zeros(3), np.zeros((4, 1)))
