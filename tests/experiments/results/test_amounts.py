"""The numbers of a sweep's table, conclusion and figure."""

import pytest

from sengu.experiments.results.amounts import AmountFormat
from sengu.experiments.results.metrics import DOWNTIME, SPLIT_BRAIN, SPLIT_BRAIN_RISK, WRITES_LOST
from sengu.experiments.results.statistics.interval import Interval


@pytest.mark.parametrize(
    ("metric", "values", "texts"),
    [
        (SPLIT_BRAIN, [509, 0.21], ["8.5 min", "0.2 s"]),
        (SPLIT_BRAIN, [4.3, 75], ["4.3 s", "75 s"]),
        (DOWNTIME, [106.2, 32.4, 0.5], ["106 min", "32 min", "30 s"]),
        (DOWNTIME, [1800, 45], ["30 h", "45 min"]),
        (
            SPLIT_BRAIN_RISK,
            [0.9999, 0.9956, 0.59, 0.0078],
            ["over 99.9 %", "99.6 %", "59 %", "0.78 %"],
        ),
        (WRITES_LOST, [27_300, 0.05], ["27,000", "0.05"]),
    ],
)
def test_a_column_has_one_unit_where_it_can(metric, values, texts):
    """A reader would have to compare "509 s" with "1 h 45 min"."""
    amounts = AmountFormat.fit(metric, values)
    assert [str(amounts.round(value)) for value in values] == texts


@pytest.mark.parametrize(
    ("value", "estimate", "bounds"),
    [
        (Interval(509, 469, 564, "", 9, 99), "8.5 min", "7.8 to 9.4"),
        (Interval(70, 50, 95, "", 9, 99), "1.2 min", "50 s to 1.6 min"),
        (Interval(0, 0, 3, "", 9, 0), "none seen", "at most 3 s"),
        (Interval(70, 50, 95, "", 9, 2, needed=200), "too few years", "about 200 needed"),
    ],
)
def test_bounds_omit_only_the_unit_of_their_estimate(value, estimate, bounds):
    """Seconds would be read as minutes, or an unseen harm as an exact zero."""
    amounts = AmountFormat(SPLIT_BRAIN, "min")
    assert (str(amounts.estimate(value)), amounts.bounds(value)) == (estimate, bounds)
