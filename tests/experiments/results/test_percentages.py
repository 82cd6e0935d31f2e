"""An availability is never rounded up to a number of nines that it misses."""

import pytest

from sengu.experiments.results.formatting import format_percent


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
