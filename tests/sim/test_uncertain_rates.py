"""Laws that say how surely their mean is known: so many events in so many years, or a range."""

import pytest

from sengu.sim.distributions import (
    Counted,
    Exponential,
    Ranged,
    distribution_from_mapping,
    distribution_to_text,
)

YEAR_S = 365.25 * 86400


@pytest.mark.parametrize(
    ("written", "law", "told"),
    [
        ({"events": 3, "years": 9}, Counted(3 * YEAR_S, 3, 9), "mean 3y: 3 in 9 years"),
        (
            {"law": "exponential", "events": 0, "years": 10},
            Counted(20 * YEAR_S, 0, 10),
            "mean 20y: 0 in 10 years",
        ),
        (
            {"law": "exponential", "mean": "2y", "events": 3, "years": 9},
            Counted(2 * YEAR_S, 3, 9),
            "mean 2y: 3 in 9 years",
        ),
        (
            {"law": "exponential", "mean": "2y", "low": "1y", "high": "9y"},
            Ranged(2 * YEAR_S, YEAR_S, 9 * YEAR_S),
            "mean 2y, which may be 1y to 9y",
        ),
    ],
)
def test_a_rate_says_how_surely_it_is_known(
    written: dict[str, object], law: Exponential, told: str
) -> None:
    """If this fails, a count in a profile is lost or read as another rate."""
    found = distribution_from_mapping(written)
    assert found == law
    assert distribution_to_text(found) == f"exponential({told})"
    # What is not known of the mean moves no draw.
    assert found.quantile(0.3) == Exponential(law.mean_s).quantile(0.3)


@pytest.mark.parametrize(
    ("written", "told"),
    [
        ({"law": "exponential", "events": 3}, "got events"),
        ({"law": "exponential", "events": -1, "years": 3}, "events must be from 0"),
        ({"law": "exponential", "mean": "9y", "low": "1y", "high": "5y"}, "must be above"),
    ],
)
def test_a_count_that_makes_no_sense_is_refused(written: dict[str, object], told: str) -> None:
    """If this fails, half a count is taken for a rate."""
    with pytest.raises(ValueError, match=told):
        distribution_from_mapping(written)
