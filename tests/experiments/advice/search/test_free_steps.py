"""The plan without purchases."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from sengu.experiments.advice.effects.free_plan import (
    describe_free_plan,
    list_new_losses,
    list_omitted_steps,
)
from sengu.experiments.advice.search.forward_pass import SearchHistory
from sengu.experiments.advice.search.free_steps import forbid_purchases, is_worth_buying
from sengu.experiments.advice.steps.omission import reapply_steps
from sengu.experiments.advice.steps.step import get_settings, make_steps
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.text.advice.free_plan_words import summarise_free_plan
from sengu.models.base.changes import combine
from sengu.models.base.system import ChangeKind, ProposedChange
from tests.support.single_faults import year_with

SHOP = Design.of(Path(__file__).parents[1] / "designs" / "my-design.yaml")

PERSIST = ProposedChange("Persist", ("redis.shop.appendonly=yes",), kind=ChangeKind.PROTECTION)
SITE = ProposedChange("Move c", ("hosts.c.site=third-site",), kind=ChangeKind.MOVE)
TIMER = ProposedChange("Hurry", ("sentinel.shop.down-after-milliseconds=5s",))
GUARD = ProposedChange(
    "Guard", ("redis.shop.min-replicas-to-write=1",), "split brain", kind=ChangeKind.WRITE_GUARD
)
OLD_HOST = ProposedChange("Replica on c", ("redis.shop.replicas=[b, c]",))
NEW_HOST = ProposedChange("Replica on d", ("hosts.d={site: west}", "redis.shop.replicas=[b, d]"))

TODAY = {"total_downtime_s": 720, "writes_lost": 15_000}


def make_evaluator(years=None):
    """Return an evaluator of the shop, whose estimates are ``years``, by the number of settings."""
    evaluator = FixEvaluator(SHOP, map)
    evaluator.trials.seeds = range(1)
    if years:
        evaluator.years.confirm = lambda settings, _: AnnualEffect(
            year_with(**TODAY), year_with(**years[len(settings)])
        )
    return evaluator


def test_the_free_plan_keeps_the_steps_after_a_purchase():
    """The slide would imply that ending the split brain needs a third site."""
    evaluator = make_evaluator()
    whole = make_steps(evaluator, [PERSIST, SITE, combine(GUARD, OLD_HOST), TIMER])

    free = reapply_steps(forbid_purchases(evaluator), whole)
    assert set(get_settings(free)) == set(get_settings(whole)) - set(SITE.settings)
    assert list_omitted_steps(free, whole) == (2,)


def test_the_free_plan_names_a_loss_that_it_makes_fatal():
    """A team would take the free steps, unaware that the master then needs the other site."""
    evaluator = make_evaluator()
    assert list_new_losses(evaluator, (*GUARD.settings, *OLD_HOST.settings)) == ("west",)
    assert list_new_losses(evaluator, PERSIST.settings) == ()


def test_a_safeguard_whose_replica_was_bought_gets_another():
    """The free plan would refuse writes whenever its only replica is down."""
    evaluator = make_evaluator()
    whole = make_steps(evaluator, [PERSIST, combine(GUARD, NEW_HOST)])

    free = reapply_steps(forbid_purchases(evaluator), whole)
    assert get_settings(free) == (*PERSIST.settings, *GUARD.settings, *OLD_HOST.settings)
    assert list_omitted_steps(free, whole) == ()


@pytest.mark.parametrize(
    ("after", "ending"),
    [
        ({"total_downtime_s": 63, "writes_lost": 15_000}, "cuts the downtime to about 63 s."),
        (
            {"total_downtime_s": 63, "writes_lost": 22_000},
            "cuts the downtime to about 63 s, but raises the lost writes "
            "from about 15,000 to about 22,000.",
        ),
        ({"total_downtime_s": 720, "writes_lost": 500}, "cuts the lost writes to about 500."),
        ({"total_downtime_s": 900, "writes_lost": 15_000}, None),
    ],
)
def test_the_free_plan_names_each_harm_that_clearly_changes(after, ending):
    """The line would hide a rise, print noise, or praise steps that gain nothing."""
    evaluator = make_evaluator({1: after})
    whole = make_steps(evaluator, [PERSIST, SITE])

    plan = describe_free_plan(evaluator, whole[:1], whole)
    expected = ending and f"Without step 2, the plan needs no purchase, and {ending}"
    assert (plan and summarise_free_plan(plan)) == expected


@pytest.mark.parametrize(
    ("downtime_s", "is_bought"), [(30, True), (250, False), (299, False), (400, False)]
)
def test_a_purchase_must_gain_clearly_over_the_free_plan(downtime_s, is_bought):
    """A team would buy a site that only the comparison with today justifies."""
    evaluator = make_evaluator({1: {"total_downtime_s": 300}, 2: {"total_downtime_s": downtime_s}})
    whole = make_steps(evaluator, [PERSIST, SITE])

    search = SimpleNamespace(evaluator=evaluator, history=SearchHistory(720, samples=[]))
    assert is_worth_buying(search, whole, free=whole[:1]) == is_bought
