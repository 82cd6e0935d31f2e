"""Coverage of the downtime interval when the failure rates are uncertain."""

import pytest

from tests.validation.coverage.unknown_rates import RECORDS, measure


@pytest.mark.slow
@pytest.mark.parametrize("record", RECORDS)
def test_the_interval_covers_after_short_records(record: int) -> None:
    """If this fails, the upper bound would be lower than a team's own failure records justify."""
    coverage = measure(record, 100)
    assert min(coverage.rate, coverage.downtime, coverage.difference) >= 0.9
    assert coverage.years_alone < 0.8
