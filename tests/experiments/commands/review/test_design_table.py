"""The cells that the table of designs marks as the best, and its costs."""

from types import SimpleNamespace

import pytest

import sengu
from sengu.experiments.commands.base.prices import Prices
from sengu.experiments.commands.review.annual_figures import (
    HeadlineNumber,
    explain_missing_costs,
    shows_costs,
)
from sengu.experiments.commands.review.design_table import DesignCell, DesignRow, is_best


@pytest.mark.parametrize("status", ["met", "not met"])
def test_a_missed_slo_is_not_the_best(status: str) -> None:
    """If this fails, a design that misses its SLO is shaded green."""
    rarely = HeadlineNumber("SLO", "1 month in 100", status, is_missed_slo=status == "not met")
    often = HeadlineNumber("SLO", "1 month in 10", "not met", is_missed_slo=True)
    better = DesignRow("a", "rooms", [DesignCell(0.01, rarely)])
    worse = DesignRow("b", "rooms", [DesignCell(0.1, often)])
    assert is_best([better, worse], better, 0) == (status == "met")


@pytest.mark.parametrize(("high", "is_clear"), [(1.4, True), (1.6, False)])
def test_overlapping_intervals_have_no_best(high: float, is_clear: bool) -> None:
    """If this fails, a cost or an SLO is shaded green because of noise."""
    lower = DesignRow("a", "rooms", [DesignCell(1, HeadlineNumber("", "1"), bounds=(0.5, high))])
    higher = DesignRow("b", "rooms", [DesignCell(2, HeadlineNumber("", "2"), bounds=(1.5, 3))])
    assert is_best([lower, higher], lower, 0) == is_clear


@pytest.mark.parametrize(("change", "prices", "missing"), [
    ({"redis.shop.appendonly": True}, Prices(minute=300), ""),
    ({"redis.shop.replicas": ["b", "c"]}, Prices(1200, 300), ""),
    ({"redis.shop.replicas": ["b", "c"]}, Prices(minute=300), "a host"),
    ({"hosts.b.site": "west"}, Prices(1200, 300), "a site"),
])  # fmt: skip
def test_a_cost_needs_a_price_for_every_purchase(change, prices, missing) -> None:
    """If this fails, the design that buys the most looks the cheapest."""
    hosts = dict.fromkeys("abc", "east")
    today = sengu.design(
        {"hosts": hosts, "redis": {"shop": ["a", "b"]}, "applications": {"web": ["a"]}}
    )
    points = [SimpleNamespace(design=each.spec) for each in (today, today.set(change))]
    review = SimpleNamespace(
        plan=SimpleNamespace(prices=prices), compared=SimpleNamespace(points=points)
    )
    assert shows_costs(review) == (not missing)
    assert missing in explain_missing_costs(review)
