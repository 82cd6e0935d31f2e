"""Each data store has its own lost writes, with their own cause."""

from dataclasses import replace

import pytest

from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.findings.finding_builder import build_finding
from sengu.experiments.assessment.findings.harm_rules import weaknesses_of
from sengu.experiments.assessment.verdict.outcome_wording import describe_trials
from sengu.experiments.outcomes.clauses import describe_effect
from sengu.experiments.outcomes.consequences import Consequences
from sengu.experiments.outcomes.trial_summary import TrialSummary
from tests.support.single_faults import make_outcome, survey
from tests.support.store_causes import list_false_causes

TWO_REDIS = parse_design("""
hosts: {east: [a, c], west: [b, d, w]}
redis:
  carts: {master: a, replicas: [b], save: ''}
  orders: {master: c, replicas: [d]}
applications:
  web: {instances: [w], stores: {carts: {write-rate: 20/s}, orders: {write-rate: 100/s}}}
""")
MIXED = parse_design("""
hosts: [a, b, w]
redis: {carts: {master: a, replicas: [b], save: ''}}
mysql: {orders: {master: a, slaves: [b], version: "5.6"}}
mysqlfailover: {monitor: w}
applications:
  web: {instances: [w], stores: {carts: {write-rate: 5/s}, orders: {write-rate: 5000/s}}}
""")
SPLIT = Consequences(
    0.0, 1800.0, 0.0, "never gone", "after repair", "by itself", two_masters_s_of={"a": 1800.0}
)


@pytest.mark.parametrize(("design", "fault"), [(TWO_REDIS, "down east"), (MIXED, "down a")])
def test_a_total_loss_does_not_hide_behind_another_store(design, fault):
    """All data of one store would print as the few writes of a short trial, without a cause."""
    (outcome,) = survey(design, fault, trials=2)
    assert "all data of carts lost" in describe_trials(TrialSummary(outcome))
    assert outcome.writes_lost_of["orders"] >= 1
    assert "lost writes" in weaknesses_of(outcome)
    finding = build_finding(outcome, design.spec, "lost writes")
    assert finding.loses_all_data and finding.effect.startswith("all data of carts is lost")
    assert dict(finding.details)["Cause for carts"].startswith("the master restarts without data")
    assert not [*list_false_causes(finding, design)]


def test_two_stores_can_lose_all_data():
    """Only the busier one would be reported as empty."""
    (outcome,) = survey(Design.of(TWO_REDIS, ["redis.orders.save=''"]), "down east")
    assert sorted(outcome.erased) == ["carts", "orders"]
    assert describe_trials(TrialSummary(outcome)).endswith("all data lost")


def test_the_example_of_a_split_brain_loses_the_writes_that_it_mentions():
    """The replay of "one of them loses its writes" would lose none."""
    lossy = replace(SPLIT, split_brain_s=1790.0, writes_lost=900.0, writes_lost_of={"a": 900.0})
    outcome = make_outcome("isolate a", SPLIT, lossy)
    assert outcome.seed_of("split brain") == 1
    assert describe_effect(outcome, "split brain").endswith("one of them loses its writes")
    brief = make_outcome("isolate a", SPLIT, replace(lossy, split_brain_s=20.0))
    assert brief.seed_of("split brain") == 0
    assert describe_effect(brief, "split brain").endswith("but only one is used")


def test_a_split_brain_is_not_blamed_for_the_loss_of_another_store():
    """That loss would be in no finding, and the split brain would seem to lose writes."""
    trial = replace(SPLIT, writes_lost=900.0, writes_lost_of={"b": 900.0})
    outcome = make_outcome("down a", trial)
    assert weaknesses_of(outcome) == ["split brain", "lost writes"]
    assert describe_effect(outcome, "split brain").endswith("but only one is used")
