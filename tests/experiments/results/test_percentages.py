"""An availability is never rounded up to a number of nines that it misses."""

import pytest

from sengu.experiments.results.formatting import format_availability, format_percent


@pytest.mark.parametrize(
    ("share", "text"),
    [
        (0.99896, "99.89 %"),
        (0.999, "99.9 %"),
        (0.9994996, "99.95 %"),
        (0.999897, "99.989 %"),
        (0.9999, "99.99 %"),
        (0.99999, "99.999 %"),
    ],
)
def test_rounding_adds_no_nine(share, text):
    """A slide would claim four nines for 55 min of downtime a year."""
    assert format_percent(share) == text
    assert format_availability(share) == text


@pytest.mark.parametrize(
    ("share", "text"),
    [
        (0.894, "89 %"),
        (0.896, "89.6 %"),
        (0.8999, "89.9 %"),
        (0.9, "90 %"),
        (0.984, "98 %"),
        (0.986, "98.6 %"),
        (0.98999, "98.9 %"),
        (0.99, "99 %"),
    ],
)
def test_rounding_adds_no_first_or_second_nine(share, text):
    """Five days of downtime a year would seem to meet an SLO of 99 %."""
    assert format_availability(share) == text
