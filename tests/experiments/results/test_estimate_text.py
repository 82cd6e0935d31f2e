"""The one text of an estimate."""

import pytest

from sengu.experiments.results.estimate_text import write_amount, write_estimate, write_probability
from sengu.experiments.results.estimates import availability_numbers
from sengu.experiments.results.formatting import format_seconds
from sengu.experiments.results.statistics.interval import LACKS_RARE_CAUSE, Interval


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (Interval(12, 10, 16, "", 99, 99), "12 s (10 to 16 s)"),
        (Interval(12, 1, 60, "", 99, 3, thin=True), "12 s (rough, 1 to 60 s)"),
        (Interval(0.2, 0, 45, "", 99, 1, thin=True), "0.2 s (rough, at most 45 s)"),
        (Interval(0, 0, 3, "", 99, 0), "none seen (at most 3 s)"),
        (Interval(0, 0, 0, "", 99, 0), "none seen"),
        (Interval(0, 0, 3e7, "", 99, 0, p_any_high=0.03), "none seen (at most 1 year in 33)"),
        (Interval(0, 0, None, "", 99, 0, p_any_high=0.03, period="incident"), "none seen"),
        (Interval(0, 0, 3, "", 9, 0, needed=200), "too few years (about 200 needed)"),
    ],
)
def test_a_mean_is_never_a_bare_zero(value, text):
    """A lucky sample would read as a safe design, or a year as a useful bound."""
    assert write_estimate(value, format_seconds).join() == text


def test_a_mean_that_lacks_a_rare_cause_has_no_interval():
    """An interval that lacks a rare cause would look precise."""
    mean = Interval(26, 21, 32, "", 99, 99).mark(LACKS_RARE_CAUSE)
    assert write_estimate(mean, format_seconds).join("\n") == "26 s\n(too few years)"
    assert write_amount(0.0) == "none seen"


@pytest.mark.parametrize(
    ("bounds", "allowance", "text"),
    [
        ((0.56, 0.048, 12_000), 12_000, "at most 12,000 (undersampled)"),
        ((16, 14, 220), 200, "16 (14 to 220)"),
        ((0, 0, 250), 250, "none seen (at most 250)"),
        ((0.01, -90, 140), 140, "-90 to 140 (undersampled)"),
    ],
)
def test_a_mean_that_its_allowance_dwarfs_has_only_a_bound(bounds, allowance, text):
    """A reader would plan with 0.56 lost writes a year, where 12,000 are right."""
    mean = Interval(*bounds, "", 99, 99).mark_if_dwarfed(allowance)
    assert write_estimate(mean).join() == text
    assert mean.scaled(60).is_undersampled == ("undersampled" in text)


def test_the_availability_of_a_dwarfed_downtime_has_its_lower_bound():
    """The downtime would be a bound, and the availability beside it six nines."""
    minutes = Interval(0.1, 0.09, 526, "", 99, 99).mark_if_dwarfed(526)
    availability = availability_numbers(minutes)["availability"]
    assert write_estimate(availability, "{:.3f}".format).estimate == "at least 0.999"


@pytest.mark.parametrize(
    ("bounds", "text"),
    [
        ((0.075, 0.016, 0.2), "7.5 % (1.6 to 20 %)"),
        ((0, 0, 0.03), "none seen (at most 3 %)"),
        ((1, 0.995, 1), "over 99 %"),
    ],
)
def test_a_probability_claims_no_certainty(bounds, text):
    """A risk would be printed as 0 % or 100 %."""
    assert write_probability(Interval(*bounds, "", 99, 9)).join() == text
