"""The detection and the order of regressions, on made-up trials."""

from types import SimpleNamespace

import pytest

import sengu
from sengu.experiments.assessment.differences.cost_wording import describe_cost
from sengu.experiments.assessment.differences.regressions import (
    Regression,
    find_regression,
)
from sengu.experiments.outcomes.failure_modes import UPGRADE
from sengu.experiments.outcomes.placements import INITIAL
from sengu.experiments.simulation.trials.unserved import UnservedUsers
from tests.support.single_faults import make_outcome, make_trial

DESIGN = sengu.parse_design("{hosts: [a], redis: {db: [a]}, applications: {web: [a]}}").spec
HARMLESS = make_trial()
UNPROTECTED = make_trial(protection="by a person")


def outage(seconds, ends="by itself"):
    return make_trial(total_downtime_s=seconds, serving=ends, unserved=UnservedUsers(1.0))


def regression_of(fault, before=HARMLESS, after=HARMLESS, **fields):
    regression = Regression(
        outcome=make_outcome(fault, after),
        placement=INITIAL,
        roles=(),
        is_serious=False,
        harm="outage",
        is_rare=False,
        before=make_outcome(fault, before),
    )
    return regression._replace(**fields)


def test_serious_and_frequent_accidents_come_first():
    """The one cost that is printed would be the mildest."""
    expected = [
        regression_of("down a", is_serious=True),
        regression_of(f"{UPGRADE} db", is_serious=True),
        regression_of("down a", is_serious=True, is_rare=True),
        regression_of("down a"),
        regression_of("down a", is_rare=True),
    ]
    assert sorted(reversed(expected), key=lambda regression: regression.priority) == expected


@pytest.mark.parametrize(
    ("before", "after", "harm"),
    [
        (HARMLESS, HARMLESS, None),
        (HARMLESS, UNPROTECTED, "lost redundancy"),
        (UNPROTECTED, UNPROTECTED, None),
        (UNPROTECTED, HARMLESS, None),
        (HARMLESS, make_trial(lost=500, protection="by a person"), "lost writes"),
    ],
)
def test_a_new_need_for_an_operator_is_a_regression(before, after, harm):
    """A change would be blamed for manual work that was already needed, or would hide new work."""
    rates = SimpleNamespace(is_rare=lambda fault: False)
    old = make_outcome("down a", before)
    new = make_outcome("down a", after)
    regression = find_regression(old, new, INITIAL, DESIGN, rates)
    assert (regression.harm if regression else None) == harm


@pytest.mark.parametrize(
    ("fault", "before", "after", "harm", "is_slower"),
    [
        ("down a", outage(10), outage(40), "outage", True),
        ("isolate a", outage(10), outage(40), "outage", False),
        ("down a", HARMLESS, outage(40), "outage", False),
        ("down a", outage(10), outage(300, "after repair"), "outage", False),
        ("down a", outage(10), outage(40), "lost writes", False),
    ],
)
def test_a_slower_failover_is_a_longer_wait_for_a_dead_host(fault, before, after, harm, is_slower):
    """A new or lasting outage would pass for a slower failover."""
    regression = regression_of(fault, before, after, harm=harm)
    assert regression.is_slower_failover == is_slower
    assert describe_cost(regression).endswith("(now 10 s)") == is_slower
