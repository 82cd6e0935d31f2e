"""Some steps must show their gain in annual estimates."""

from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.search.doubtful_steps import drop_doubtful_step
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.search.safeguards import list_safeguards
from sengu.experiments.advice.steps.step import get_settings, make_steps
from sengu.experiments.advice.steps.vetoes import Veto
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.differences import annual_effect
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.models.base.system import ChangeKind, ProposedChange
from tests.support.single_faults import year_with

DESIGNS = Path(__file__).parents[1] / "designs"
SHOP = Design.of(DESIGNS / "my-design.yaml")

PERSIST = ProposedChange("Persist", ("redis.shop.appendonly=yes",), kind=ChangeKind.PROTECTION)
SITE = ProposedChange("Move c", ("hosts.c.site=third-site",), kind=ChangeKind.MOVE)
GUARD = ProposedChange(
    "Guard",
    ("redis.shop.min-replicas-to-write=1", "redis.shop.replicas=[b, c]"),
    kind=ChangeKind.WRITE_GUARD,
)
TIMER = ProposedChange(
    "Hurry", ("sentinel.shop.down-after-milliseconds=5s",), kind=ChangeKind.TIMER
)


def make_pass(changes, *, without_s, sampled_without_s=100, design=SHOP):
    """Return a pass and its steps. With all steps, a year and its sample have 100 s of downtime."""
    evaluator = FixEvaluator(design, map)
    evaluator.trials.seeds = range(1)
    steps = make_steps(evaluator, changes)
    settings = get_settings(steps)

    def measure(other, base=(), numbers=None):
        return np.array([[100 if other == settings else sampled_without_s, 0.0, 0.0]])

    without = year_with(total_downtime_s=without_s)
    evaluator.years.estimate = lambda *_, rough: [without]
    evaluator.years.confirm = lambda *_: AnnualEffect(without, without)
    sample = SimpleNamespace(
        settings=settings, measure=measure, year=year_with(total_downtime_s=100)
    )
    return StepSearch(evaluator, sample, SearchHistory(original_s=1000, samples=[sample])), steps


@pytest.mark.parametrize(("without_s", "is_kept"), [(900, True), (130, True), (104, False)])
def test_a_step_that_gives_up_a_site_must_pay(without_s, is_kept):
    """The advice would make the loss of west fatal for 4 s a year."""
    search, steps = make_pass([PERSIST, GUARD], without_s=without_s)
    fewer_steps = drop_doubtful_step(search, steps)
    if is_kept:
        assert fewer_steps is None
    else:
        assert get_settings(fewer_steps) == PERSIST.settings
        assert [veto.objection for veto in search.history.vetoes] == ["negligible"]


@pytest.mark.parametrize(("sampled_without_s", "is_kept"), [(1200, True), (1000, False)])
def test_a_gain_of_ten_times_the_rest_needs_no_estimate(sampled_without_s, is_kept):
    """Each safeguard against a frequent split brain would cost one more annual estimate."""
    search, steps = make_pass([GUARD], without_s=104, sampled_without_s=sampled_without_s)
    assert (drop_doubtful_step(search, steps) is None) == is_kept


@pytest.mark.parametrize(
    ("factor", "is_clear", "is_kept"), [(1, False, True), (1000, False, False), (1000, True, True)]
)
def test_a_large_priority_buys_nothing_for_noise(factor, is_clear, is_kept, monkeypatch):
    """Four lost writes less, in two noisy estimates, would pay for a site."""
    monkeypatch.setattr(annual_effect, "judge_harm", lambda *_: "better" if is_clear else "unknown")
    search, steps = make_pass([SITE], without_s=100)
    search.history.priorities = Priorities(lost_writes=factor)
    without = year_with(total_downtime_s=100, writes_lost=4)
    search.evaluator.years.estimate = lambda *_, rough: [without]
    search.evaluator.years.confirm = lambda *_: AnnualEffect(without, without)

    assert (drop_doubtful_step(search, steps) is None) == is_kept


@pytest.mark.parametrize(("without_s", "is_kept"), [(340, True), (130, False)])
def test_only_a_large_gain_needs_no_significance(without_s, is_kept, monkeypatch):
    """A design whose estimates need whole years would lose its second application host."""
    monkeypatch.setattr(AnnualEffect, "better", [])
    search, steps = make_pass([PERSIST, GUARD], without_s=without_s)
    assert (drop_doubtful_step(search, steps) is None) == is_kept


def test_a_step_that_makes_no_loss_fatal_needs_no_estimate():
    """Each safeguard would cost another annual estimate."""
    search, steps = make_pass([SITE, GUARD], without_s=100)
    search.evaluator.years.estimate = lambda *_, rough: pytest.fail("estimated")
    assert drop_doubtful_step(search, steps) is None


@pytest.mark.parametrize(
    ("sampled_s", "without_s", "is_dropped"),
    [(50, 50, True), (50, 150, False), (100, 50, False)],
    ids=["it harms", "only the sample says so", "the sample shows nothing"],
)
def test_a_timer_that_harms_the_changed_design_is_dropped(sampled_s, without_s, is_dropped):
    """A faster failover would stay although it adds more split brain than it saves downtime."""
    search, steps = make_pass([PERSIST, TIMER], without_s=without_s, sampled_without_s=sampled_s)
    assert (drop_doubtful_step(search, steps) is not None) == is_dropped


def test_a_dropped_timer_does_not_return_as_a_required_step():
    """The search would add and drop it for ever."""
    slow = Design.of(SHOP, ["sentinel.shop.down-after-milliseconds=2min"])
    search, steps = make_pass([TIMER], without_s=50, sampled_without_s=50, design=slow)
    assert drop_doubtful_step(search, steps) == ()

    search.sample.measure = lambda *_: np.zeros((1, 3))
    assert TIMER.settings[0] not in get_settings(add_required_steps(search, ()))


def test_a_dropped_safeguard_does_not_return_with_the_same_replica():
    """The final check would add and drop it for ever."""
    search, _ = make_pass([], without_s=100)
    offered = list(list_safeguards(search, (), succeeds=lambda settings: True))
    guard = next(change for change in offered if len(change.actions) > 1)

    search.history.reject(Veto(guard, objection="harmful"))
    assert guard not in list_safeguards(search, (), succeeds=lambda settings: True)


def advise(design, profile):
    faults = analyse_design(design, workers=1, profile=sengu.profile(profile).spec)
    findings = faults._analysis.findings
    return plan_changes(faults._evaluator, findings, faults._year, with_details=False)


@pytest.mark.slow
def test_the_advice_gives_up_no_site_for_seconds():
    """Without partitions, `min-replicas-to-write` would make the loss of west fatal for 4 s."""
    faults = {
        "host-crash": {"fault": "down", "on": "hosts", "mtbf": "1y", "mttr": "30min"},
        "redis-crash": {"fault": "kill", "on": "stores", "mtbf": "1y"},
        "site-loss": {"fault": "down", "on": "sites", "mtbf": "300y", "mttr": "1h"},
    }
    plan = advise(SHOP, {"faults": faults})
    assert plan.steps
    assert not any(loss.is_new for loss in plan.residual.survival.losses)


@pytest.mark.slow
def test_the_timers_of_a_moved_monitor_do_no_harm():
    """Without fencing, faster detection at a third site would raise the harm by a third."""
    design = Design.of(DESIGNS / "billing.yaml")
    plan = advise(design, "two-regions")
    assert plan.steps[-1].remedy.change.kind == ChangeKind.TIMER
    assert NO_PRIORITIES.weigh_year(plan.effect.after) < 400
