"""The frequency of an outcome counts only the losses that have it."""

import pytest

import sengu
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.verdict import loss_frequency
from sengu.experiments.assessment.verdict.loss_frequency import estimate_loss_rate
from sengu.experiments.estimate.annual.estimate import YearlyTotal
from sengu.experiments.outcomes.fault import lose_host, lose_site

SHOP = parse_design("""
hosts: {east: [a, w1, w2], west: [b, s1, s2, s3]}
redis: {shop: [a, b]}
sentinel: {shop: {processes: [s1, s2, s3], down-after-milliseconds: 5s}}
applications: {web: [w1, w2]}
""")
P_HIT = 0.25
_OUTAGE = {"fault": "down", "on": "sites", "lasts": "1h", "source": "assumed"}
PROFILE = sengu.profile(
    {
        "title": "Outages of sites",
        "faults": {
            "whole": _OUTAGE | {"every": "100y"},
            "part": _OUTAGE | {"every": "10y", "share": P_HIT},
        },
    }
).spec
B_IS_MASTER = YearlyTotal((), placements={("redis@a",): 0.4, ("redis@b",): 0.6})


def estimate(loss, design=SHOP, year=None):
    def is_long(outcome):
        return outcome.down_worst_s > 1000

    evaluator = FixEvaluator(design, map, profile=PROFILE)
    return estimate_loss_rate(evaluator, (), loss, is_long, year)


def test_a_partial_outage_counts_only_if_it_hits_the_hosts_that_matter():
    """The loss of any two hosts would count, although only that of both instances is fatal."""
    assert estimate(lose_site("east")) == pytest.approx(1 / 100 + P_HIT**2 / 10)


def test_each_placement_counts_with_its_share_of_the_time():
    """The loss of west would seem harmless, or fatal even while a is master."""
    assert estimate(lose_site("west")) == 0

    # The master is lost with at least two of the three Sentinels.
    p_fatal = P_HIT * (3 * P_HIT**2 * (1 - P_HIT) + P_HIT**3)
    expected = 0.6 * (1 / 100 + p_fatal / 10)
    assert estimate(lose_site("west"), year=B_IS_MASTER) == pytest.approx(expected)


def test_a_host_has_the_rate_of_its_own_loss():
    """A host would lack the outages that hit only it, or have a rate for a harmless loss."""
    design = Design.of(SHOP, ["applications.web.instances=[w1]"])
    assert estimate(lose_host("w1"), design) == pytest.approx(P_HIT * (1 - P_HIT) ** 2 / 10)
    assert estimate(lose_host("w2"), design) == 0


def test_an_unfinished_search_gives_no_rate(monkeypatch):
    """The cut sets that were not tried would pass for harmless."""
    monkeypatch.setattr(loss_frequency, "MAX_TRIALS", 3)
    assert estimate(lose_site("west"), year=B_IS_MASTER) == 0
