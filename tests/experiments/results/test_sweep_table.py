"""Table cells flag rough estimates and events that were never observed."""

import pytest

from sengu.experiments.display.number_table import number_cell
from sengu.experiments.results.formatting import format_minutes
from sengu.experiments.results.statistics.interval import KNOWN_LONGEST, Interval


@pytest.mark.parametrize(
    ("interval", "shown"),
    [
        (Interval(42.0, 39.1, 46.4, "any", 20, 50), "42 min (39 to 46 min)"),
        (Interval(42.0, 39.1, 46.4, "any", 20, 13, thin=True), "42 min (rough, 39 to 46 min)"),
        (Interval(42.0, 0.01, 46.4, "any", 20, 13, needed=50), "too few years (about 50 needed)"),
        (
            Interval(0.4, None, None, "any", 20, 1, thin=True),
            "24 s (rough, no interval)",
        ),
        (
            Interval(0.0, 0.0, None, "any", 20, 0, p_any_high=0.12),
            "none seen (at most 1 year in 8)",
        ),
        (
            Interval(0.0, 0.0, 33.0, KNOWN_LONGEST, 20, 0, p_any_high=0.12),
            "none seen (at most 33 min)",
        ),
        (None, "-"),
    ],
)
def test_a_mean_of_few_events_is_marked(interval: Interval | None, shown: str) -> None:
    """If this fails, a mean of few outages looks certain, or "none seen" is read as "never"."""
    assert number_cell(interval, number=format_minutes) == shown
