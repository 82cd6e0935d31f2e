"""The interval of annual downtime: its coverage, and that `make validate` measures the same."""

import math

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from sengu.experiments.results.estimates import MINUTES_PER_YEAR
from sengu.experiments.results.statistics.compound_poisson import rare_event_mean
from sengu.experiments.results.statistics.interval import KNOWN_LONGEST
from sengu.experiments.results.statistics.means import mean
from sengu.experiments.results.statistics.rates import poisson_rate
from tests.support.parameters import one_in
from tests.validation.coverage.downtime import (
    CONFIDENCE,
    LOG_SDS,
    MIN_COVERAGE,
    Cell,
    bounds,
    draw,
    grid,
    hall_bounds,
    measure,
)

SECOND_MIN = 1 / 60.0
LENGTHS = st.lists(st.floats(1e-6, 1e5), min_size=1, max_size=60)


def in_years(parts: list[float], n: int) -> np.ndarray[tuple[int], np.dtype[np.float64]]:
    """Distribute the parts over n years, round-robin."""
    year = np.arange(len(parts)) % n
    return np.bincount(year, weights=parts, minlength=n)[:n].astype(np.float64)


@pytest.mark.parametrize("law", one_in(2, LOG_SDS))
@pytest.mark.parametrize(
    ("unavailability", "outage", "years"),
    [
        (1e-2, "4 h", 30),
        (1e-3, "1 h", 100),
        (1e-4, "10 min", 1000),
        (1e-5, "15 s", 100),
        (1e-5, "10 min", 30),
        (1e-6, "4 h", 1000),
        (1e-8, "15 s", 100),
        (1e-8, "4 h", 30),
    ],
)
def test_downtime_interval_covers_the_true_value(
    unavailability: float, outage: str, years: int, law: str
) -> None:
    """If this fails, intervals would miss more often than they claim, and on the
    optimistic side.
    """
    result = measure(Cell(unavailability, outage, years, law), samples=1000)
    assert result.coverage >= MIN_COVERAGE - 2 * result.error
    # The lower bound alone must stay within half of the error rate.
    assert result.above <= (1 - CONFIDENCE) / 2 + 2 * result.error


@pytest.mark.parametrize("log_sd", ["s = 1.4", "s = 1.94"])
def test_hall_is_not_enough_for_rare_outages(log_sd: str) -> None:
    """If this fails, the more complex interval would be unnecessary."""
    result = measure(Cell(1e-6, "10 min", 100, log_sd), samples=1000)
    assert result.hall < 0.9 < MIN_COVERAGE <= result.coverage


def test_the_grid_covers_frequent_and_rare_outages() -> None:
    """If this fails, the published coverage table would omit the hard cases."""
    cells = list(grid())
    assert {cell.unavailability for cell in cells} == {10.0**-k for k in range(2, 9)}
    assert {cell.years for cell in cells} == {30, 100, 1000, 10_000}
    expected = sorted(cell.per_year * cell.years for cell in cells)
    assert expected[0] < 0.001
    assert expected[-1] > 1e5


@pytest.mark.parametrize("outage", ["10 min", "4 h"])
def test_coverage_is_measured_on_the_printed_intervals(outage: str) -> None:
    """If this fails, the published coverage would describe different code from that of
    the reports.
    """
    cell = Cell(1e-6, outage, 100, "s = 1.4")
    drawn = draw(cell, 200)
    low, high = bounds(drawn, cell.years)
    hall_low, hall_high = hall_bounds(drawn, cell.years)
    assert 0 < np.count_nonzero(drawn.counts) < 200
    last = np.cumsum(drawn.counts)
    for k, count in enumerate(drawn.counts):
        parts = drawn.parts[last[k] - count : last[k]]
        interval = rare_event_mean(drawn.totals[k], parts, largest=MINUTES_PER_YEAR)
        assert (interval.low, interval.high) == (pytest.approx(low[k]), pytest.approx(high[k]))
        hall = mean(drawn.totals[k], largest=MINUTES_PER_YEAR)
        assert (hall.low or 0) == pytest.approx(max(hall_low[k], 0))
        assert hall.high == pytest.approx(hall_high[k])


@given(parts=LENGTHS, n=st.integers(2, 50), confidence=st.floats(0.01, 0.999))
def test_interval_is_finite_and_contains_its_estimate(
    parts: list[float], n: int, confidence: float
) -> None:
    """If this fails, a report would show a mean outside its own bounds, or a NaN."""
    interval = rare_event_mean(in_years(parts, n), parts, confidence)
    assert interval.low is not None and interval.high is not None
    assert 0 <= interval.low <= interval.estimate <= interval.high < math.inf
    assert interval.estimate == pytest.approx(sum(parts) / n)
    assert (interval.events, interval.thin) == (len(parts), len(parts) < 30)


@given(parts=LENGTHS, n=st.integers(2, 50), less=st.floats(0.01, 0.99), more=st.floats(0.01, 0.99))
def test_more_confidence_never_shortens_the_interval(
    parts: list[float], n: int, less: float, more: float
) -> None:
    """If this fails, a higher confidence level would give a narrower interval."""
    less, more = min(less, more), max(less, more)
    years = in_years(parts, n)
    inner, outer = rare_event_mean(years, parts, less), rare_event_mean(years, parts, more)
    slack = 1e-9 * inner.estimate
    assert (outer.low or 0) <= (inner.low or 0) + slack
    assert (outer.high or 0) >= (inner.high or 0) - slack


@given(parts=LENGTHS, n=st.integers(2, 50), scale=st.floats(1e-9, 1e9))
def test_the_interval_is_scale_invariant(parts: list[float], n: int, scale: float) -> None:
    """If this fails, the interval would depend on the unit of the metric."""
    plain = rare_event_mean(in_years(parts, n), parts)
    scaled = rare_event_mean(in_years(parts, n) * scale, np.array(parts) * scale)
    assert scaled.low == pytest.approx((plain.low or 0) * scale, rel=1e-6)
    assert scaled.high == pytest.approx((plain.high or 0) * scale, rel=1e-6)


def test_equal_outages_have_the_exact_poisson_interval() -> None:
    """If this fails, with equal outages, the interval would differ from the exact one for
    the rate.
    """
    years = np.tile([0.0, 3.0, 0.0, 3.0, 6.0], 100)
    interval = rare_event_mean(years, np.full(400, 3.0))
    exact = poisson_rate(400, 500.0)
    assert interval.low == pytest.approx(3 * (exact.low or 0))
    # It is higher only by the allowance for an unseen, longer outage.
    assert 3 * (exact.high or 0) < (interval.high or 0) < 3 * (exact.high or 0) * 1.02


def test_bursts_are_wider_than_independent_outages() -> None:
    """If this fails, twenty outages in one year would count as twenty independent ones."""
    parts = np.ones(200)
    burst, calm = np.repeat([0.0, 20.0], [90, 10]), np.full(100, 2.0)
    assert (rare_event_mean(burst, parts).high or 0) > 1.3 * (
        rare_event_mean(calm, parts).high or 0
    )
    assert (rare_event_mean(burst, parts).low or 0) < 0.7 * (rare_event_mean(calm, parts).low or 0)


def test_a_sample_of_zeros_is_bounded_by_the_longest_possible_outage() -> None:
    """If this fails, a design that never failed would be bounded by a year of downtime, or not at
    all.
    """
    years = np.zeros(1000)
    unknown = rare_event_mean(years)
    assert (unknown.low, unknown.high, unknown.p_any_high) == (
        0.0,
        None,
        pytest.approx(0.00299, abs=1e-5),
    )
    year = rare_event_mean(years, largest=MINUTES_PER_YEAR)
    assert year.high == pytest.approx(1573, rel=1e-3)
    day = rare_event_mean(years, largest=MINUTES_PER_YEAR, longest=1440.0)
    assert day.high == pytest.approx(3.689 / 1000 * 1440, rel=1e-3)
    assert KNOWN_LONGEST in day.method
    assert KNOWN_LONGEST not in year.method


def test_few_outages_have_bounds_and_state_their_assumption() -> None:
    """If this fails, a few short outages would be treated as the worst case."""
    years = np.zeros(1000)
    years[:3] = (SECOND_MIN, 2 * SECOND_MIN, SECOND_MIN)
    short = rare_event_mean(years)
    assert "times the longest seen" in short.method
    long = rare_event_mean(years, longest=1440.0)
    assert KNOWN_LONGEST in long.method
    assert (long.high or 0) > 3 * 1440 / 1000 > (short.high or 0)
    assert "(rough, " in str(short)


@pytest.mark.parametrize(
    ("values", "parts", "message"),
    [
        ([], None, "non-empty one-dimensional"),
        ([1.0, float("nan")], None, "failed runs"),
        ([1.0, -1.0], None, "must be non-negative"),
        ([1.0, 2.0], [1.0, 1.0], "the parts sum to"),
        ([1.0, 0.0], [1.0, 0.0], "parts must be positive"),
    ],
)
def test_invalid_samples_are_rejected(
    values: list[float], parts: list[float] | None, message: str
) -> None:
    """If this fails, a mean would get its interval from the outages of a different sample."""
    with pytest.raises(ValueError, match=message):
        rare_event_mean(values, parts)
