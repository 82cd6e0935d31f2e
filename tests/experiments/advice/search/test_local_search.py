"""The rules of the search, on made-up samples: when a step enters, stays and leaves."""

from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

import sengu
from sengu.experiments.advice.search import dropping
from sengu.experiments.advice.search.confirmation import is_worth_making
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.incident_sample import Case
from sengu.experiments.advice.search.race import Race
from sengu.experiments.advice.search.required_steps import add_required_steps
from sengu.experiments.advice.search.slow_failovers import (
    _list_shortening,
    list_slow_failovers,
)
from sengu.experiments.advice.steps import step as step_module
from sengu.experiments.advice.steps.omission import choose_hosts_again
from sengu.experiments.advice.steps.step import PlanStep, get_settings
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.estimate.annual.sampling import Injection
from sengu.experiments.outcomes.placements import INITIAL
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import year_with

DESIGNS = Path(__file__).parents[1] / "designs"
SHOP = Design.of(DESIGNS / "my-design.yaml", ["hosts=[a, b, c]"])
TICKETS = Design.of(DESIGNS / "tickets.yaml")
PERSIST = "redis.shop.appendonly=yes"
RETRY = "sentinel.shop.failover-timeout=1min"
QUICK = "sentinel.shop.down-after-milliseconds=5s"


def make_sample(downtime_s, sources=("crash a",)):
    """Return a sample in which each source has the downtime that a function of the settings has."""

    def measure(settings, base=(), numbers=None):
        return np.array([[downtime_s(settings), 0.0, 0.0]] * len(numbers or sources))

    cases = [Case(INITIAL, Injection(source, None, (), 0)) for source in sources]
    return SimpleNamespace(
        settings=(), cases=cases, measure=measure, replay=lambda *_: None, has_overlaps=True
    )


def make_steps(*settings):
    return tuple(
        PlanStep(Remedy(ProposedChange(setting, (setting,))), settings[:number], None)
        for number, setting in enumerate(settings, 1)
    )


def restate(search, steps):
    """Return the same steps with their lines for the real programs."""
    return step_module.make_steps(search.evaluator, [step.remedy.change for step in steps])


def make_search(*samples, design=SHOP, overrides=()):
    """Return the last of some passes, with one trial of each fault."""
    evaluator = FixEvaluator(Design.of(design, overrides), map)
    evaluator.trials.seeds = range(1)
    history = SearchHistory(original_s=1000, samples=list(samples))
    return StepSearch(evaluator, samples[-1], history)


def saving(first, gain_s):
    """Return a sample in which `RETRY` saves much, and another setting ``gain_s``."""
    return make_sample(lambda made: 100 + 500 * (RETRY not in made) + gain_s * (first not in made))


@pytest.mark.parametrize(
    ("left_s", "gain_s", "hosts", "qualifies"),
    [
        (100, 11, (), True),
        (100, 9, (), False),
        (20, 7, (), True),
        (20, 5, (), False),
        (100, 61, ("d",), True),
        (100, 59, ("d",), False),
    ],
)
def test_a_step_is_measured_against_the_harm_left(left_s, gain_s, hosts, qualifies):
    """A large first step would hide each later one, or make hosts cheap."""
    sample = make_sample(lambda made: (1e6, left_s, left_s - gain_s)[len(made)])
    evaluator = ChangedEvaluator(FixEvaluator(SHOP, map), (RETRY,))
    race = Race(sample, evaluator, set(), host_price_s=60)
    assert bool(race.measure_gain_s(ProposedChange("", (PERSIST,), new_hosts=hosts))) == qualifies


@pytest.mark.parametrize(("source", "is_retried"), [("hang a", False), ("hang b", True)])
def test_an_ineffective_change_is_retried_on_another_target(source, is_retried):
    """A check that cannot help one service would never be tried for its own."""
    evaluator = ChangedEvaluator(FixEvaluator(SHOP, map), ())
    change = ProposedChange("", (PERSIST,))
    ineffective = set()
    Race(make_sample(lambda made: 100, ["hang a"]), evaluator, ineffective, 60).enter([change])

    race = Race(make_sample(lambda made: 10 if made else 100, [source]), evaluator, ineffective, 60)
    race.enter([change])
    assert bool(race.find_winner()) == is_retried


@pytest.mark.parametrize(
    ("gains_s", "is_dropped"),
    [([7], False), ([5], True), ([-50], True), ([50, 0], False), ([50, -60], True)],
    ids=["pays", "gains little", "harms", "paid in its own sample", "harms in a later sample"],
)
def test_a_step_is_dropped_unless_it_pays(gains_s, is_dropped):
    """The advice would keep a step that a later one replaces, or lose one that has done its job."""
    search = make_search(*(saving(PERSIST, gain_s) for gain_s in gains_s))
    expected = restate(search, make_steps(RETRY)) if is_dropped else None
    assert dropping.drop_step(search, make_steps(PERSIST, RETRY)) == expected


@pytest.mark.parametrize(
    ("flaw", "fix"),
    [
        ("sentinel.shop.quorum=3", "sentinel.shop.quorum=2"),
        ("sentinel.shop.down-after-milliseconds=2min", QUICK),
    ],
    ids=["an error", "a slow failover"],
)
def test_a_needed_step_stays_without_a_gain(flaw, fix):
    """The search would take back the fix of an error, or of a slow failover."""
    search = make_search(saving(fix, 0), overrides=[flaw])
    assert dropping.drop_step(search, make_steps(fix, RETRY)) is None


def test_a_safeguard_stays_without_a_gain():
    """A safeguard of the final check would go because the sample lacks its fault."""
    guard = "redis.shop.min-replicas-to-write=1"
    search = make_search(saving(guard, 0), overrides=["redis.shop.replicas=[b, c]"])
    first, second = make_steps(guard, RETRY)
    assert dropping.drop_step(search, (first, second)) is not None
    assert dropping.drop_step(search, (first._replace(is_safeguard=True), second)) is None


def test_the_failover_from_the_second_master_counts_too():
    """A monitor would notice a dead master at its own site, but wait minutes for the other one."""
    design = sengu.parse_design("""
        hosts: {north: [db1, ops, web], south: [db2]}
        mysql: {db: [db1, db2]}
        mysqlfailover: {monitor: {host: ops, interval: 5s}}
        consul: [ops]
        applications:
          web: {instances: [web], stores: {db: {resolver: consul, read-timeout: 5s}}}
    """)
    search = make_search(make_sample(lambda made: 100), design=design)
    first, second = list_slow_failovers(search.evaluator, ())
    assert second.fault.target == second.placement.host == "db2"
    assert second.typical.seconds > first.typical.seconds

    settings = {*change.settings for change in _list_shortening(search.apply(()), second)}
    assert "mysqlfailover.monitor.tcp-syn-retries=2" in settings
    assert not any("monitor.host" in setting for setting in settings)


def test_a_later_step_gets_the_host_that_a_drop_frees():
    """The monitor would stay beside a server, although the third zone is free again."""
    crowded = Design.of(TICKETS, ["mysql.orders.replicas=[db2, ops]"]).spec
    fence = next(change for change in proposed_changes(crowded) if change.needs_power_control)
    assert fence.settings[0] == "mysqlfailover.monitor.host=web2"

    moved = choose_hosts_again(fence, crowded, TICKETS.spec)
    assert moved.settings == ("mysqlfailover.monitor.host=ops", *fence.settings[1:])
    assert choose_hosts_again(fence, crowded, crowded) == fence


@pytest.mark.parametrize(
    ("timeout", "added_s", "expected"),
    [("2min", 0, (QUICK,)), ("40s", 0, ()), ("2min", 50, ())],
    ids=["slow", "under a minute", "a harm rises"],
)
def test_a_slow_failover_gets_a_step(timeout, added_s, expected):
    """A timeout of minutes would stay, because hosts rarely die."""
    sample = make_sample(lambda made: 100 + added_s * len(made))
    search = make_search(sample, overrides=[f"sentinel.shop.down-after-milliseconds={timeout}"])
    steps = add_required_steps(search, ())
    assert get_settings(steps) == expected
    assert all(step.shortens_failover for step in steps)


@pytest.mark.parametrize("purchase", ["added_hosts", "added_sites"])
def test_a_later_pass_buys_at_the_original_price(purchase):
    """The better the design, the more hardware the advice would buy."""
    step = PlanStep(Remedy(ProposedChange("", ()), **{purchase: 1}), (), None)
    effect = AnnualEffect(year_with(total_downtime_s=80), year_with(total_downtime_s=40))
    assert is_worth_making([step], effect, original_s=80)
    assert not is_worth_making([step], effect, original_s=1000)
