"""Exponential distributions with an uncertain mean: an event count or an interval."""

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
    ("mapping", "expected", "text"),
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
            "mean 2y, plausible range 1y to 9y",
        ),
    ],
)
def test_a_rate_is_parsed_with_its_uncertainty(
    mapping: dict[str, object], expected: Exponential, text: str
) -> None:
    """If this fails, an event count in a profile would be lost, or parsed as another rate."""
    parsed = distribution_from_mapping(mapping)
    assert parsed == expected
    assert distribution_to_text(parsed) == f"exponential({text})"
    # The uncertainty of the mean does not affect the draws.
    assert parsed.quantile(0.3) == Exponential(expected.mean_s).quantile(0.3)


@pytest.mark.parametrize(
    ("mapping", "text"),
    [
        ({"law": "exponential", "events": 3}, "got events"),
        ({"law": "exponential", "events": -1, "years": 3}, "events must be from 0"),
        ({"law": "exponential", "mean": "9y", "low": "1y", "high": "5y"}, "must be above"),
    ],
)
def test_an_invalid_count_is_rejected(mapping: dict[str, object], text: str) -> None:
    """If this fails, an incomplete or negative count would be accepted as a rate."""
    with pytest.raises(ValueError, match=text):
        distribution_from_mapping(mapping)
