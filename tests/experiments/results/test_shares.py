"""The share of bad months: verdicts do not reverse, and the required years are estimated."""

import numpy as np
import pytest

from sengu.experiments.results.statistics.shares import estimate_runs_needed, share_of_periods


def bad_months(random: np.random.Generator, share: float, years: int, span: int) -> np.ndarray:
    """Return the bad months of each year; each outage affects ``span`` months."""
    return np.minimum(12, span * random.poisson(12 * share / span, years))


@pytest.mark.parametrize("alike", [1, 3])
def test_no_study_gives_both_yes_and_no(alike: int, studies: int = 60) -> None:
    """If this fails, an SLO would be met after 100 years and missed after 800."""
    random, reversed_count, decided = np.random.default_rng(20261222), 0, 0
    for share in (0.005, 0.008, 0.01, 0.012, 0.02):
        for _ in range(studies):
            months = bad_months(random, share, 12_800, alike)
            intervals = [share_of_periods(months[: 100 * 2**look], 12, 0.99) for look in range(8)]
            no = any((interval.low or 0) > 0.01 for interval in intervals)
            yes = any((interval.high or 0) <= 0.01 for interval in intervals)
            reversed_count, decided = reversed_count + (no and yes), decided + (no or yes)
    assert decided > 3 * studies
    assert reversed_count <= decided / 100


def test_the_required_runs_grow_near_the_limit() -> None:
    """If this fails, users would be advised to simulate for hours without any prospect of a
    verdict.
    """
    few, more, none = (
        estimate_runs_needed([1] * bad + [0] * (500 - bad), 12, 0.01, 0.99) for bad in (45, 55, 60)
    )
    assert few is not None
    assert more is not None
    assert 500 < few < more
    assert none is None
