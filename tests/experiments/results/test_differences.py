"""Coverage and invariances of the interval of a paired difference."""

import math

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from sengu.experiments.results.statistics.differences import difference
from tests.support.parameters import one_in
from tests.validation.coverage.differences import Scenario, measure
from tests.validation.coverage.downtime import CONFIDENCE, MIN_COVERAGE

SAMPLES = 400
# Smaller values could underflow in another unit; the smallest float is 5e-324.
DIFFERENCES = st.floats(-1e6, 1e6).filter(lambda value: value == 0 or abs(value) > 1e-300)
YEARS = st.lists(DIFFERENCES, min_size=2, max_size=60).filter(any)


@pytest.mark.parametrize("years", [10, pytest.param(100, marks=pytest.mark.slow)])
@pytest.mark.parametrize("law", one_in(2, ["exponential", "s = 1.94"]))
@pytest.mark.parametrize(("first", "second"), [(1.0, 1.0), (1.0, 0.05), (5.0, 0.02)])
def test_the_interval_covers_the_difference(
    first: float, second: float, law: str, years: int
) -> None:
    """If this fails, a comparison would pick the wrong design more often than its error rate
    allows.
    """
    result = measure(Scenario(first, second, law, years), SAMPLES)
    error = math.sqrt(CONFIDENCE * (1 - CONFIDENCE) / SAMPLES)
    assert result.coverage >= MIN_COVERAGE - 2 * error
    if law != "exponential" and first != second:
        assert result.hall < MIN_COVERAGE - 2 * error


def test_a_design_without_its_rare_outage_is_not_significantly_better() -> None:
    """If this fails, a design with one long outage in twenty years would win every short study."""
    failovers = np.array([2.0, 1.0, 4.0, 2.5, 3.0, 1.5, 2.0, 3.5, 2.0, 1.0])
    low = difference(failovers).low
    assert low is not None and low < 0
    # Over a hundred years, the same differences are significant.
    low = difference(np.tile(failovers, 10)).low
    assert low is not None and low > 0


@given(YEARS, st.floats(1e-3, 1e3))
def test_the_interval_is_independent_of_sign_and_unit(years: list[float], scale: float) -> None:
    """If this fails, the result would depend on the order of the designs, or on the unit."""
    interval, negated = difference(years), difference([-scale * value for value in years])
    assert interval.low is not None and interval.high is not None
    assert interval.low <= interval.estimate <= interval.high
    largest = max(map(abs, years))
    tolerance = {"rel": 1e-6, "abs": 1e-6 * scale * largest}
    assert negated.low == pytest.approx(-scale * interval.high, **tolerance)
    assert negated.high == pytest.approx(-scale * interval.low, **tolerance)


def test_degenerate_samples() -> None:
    """If this fails, zeros or a single year would get an ordinary interval, or NaN would be
    accepted.
    """
    assert difference([0.0] * 20).p_any_high is not None
    assert difference([3.0]).low is None
    for invalid in ([], [math.nan, 1.0], [math.inf, 1.0]):
        with pytest.raises(
            ValueError, match=r"expected a non-empty one-dimensional array|must not be NaN"
        ):
            difference(invalid)
