"""All values of a metric share one unit, and have enough digits to be told apart."""

import pytest

from sengu.experiments.results.metrics import (
    DOWNTIME,
    FAILOVERS_FALSE,
    SPLIT_BRAIN,
    SPLIT_BRAIN_RISK,
    WRITES_LOST,
)
from sengu.experiments.results.scale import Scale


@pytest.mark.parametrize(
    ("metric", "values", "texts"),
    [
        (DOWNTIME, [124.2, 121.9], ["124 min", "122 min"]),
        (DOWNTIME, [15.6, 16.4], ["15.6 min", "16.4 min"]),
        (DOWNTIME, [1.5, 0.1], ["90.0 s", "6.0 s"]),
        (DOWNTIME, [2.05, 0.13], ["123 s", "7.8 s"]),
        (DOWNTIME, [6000, 30], ["100 h", "0.50 h"]),
        (SPLIT_BRAIN, [2640, 3.6, 0], ["44.0 min", "0.060 min", "0 min"]),
        (SPLIT_BRAIN_RISK, [46.4, 0.52], ["46 %", "0.52 %"]),
        (WRITES_LOST, [7_654_321, 1845], ["7,650,000", "1,800"]),
        (FAILOVERS_FALSE, [1.444, 0.0123], ["1.44", "0.012"]),
    ],
)
def test_values_share_a_unit(metric, values, texts) -> None:
    """If this fails, "2 h 5 min" stands above "2 h", or different values look equal."""
    assert [*map(Scale.fit(metric, values).text, values)] == texts
