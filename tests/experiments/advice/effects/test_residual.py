"""The advice ends with what can still go wrong, and says what its steps do."""

from dataclasses import replace

import pytest

import sengu
from sengu.experiments.advice.effects.residual import find_residual
from sengu.experiments.advice.plan import AdvicePlan
from sengu.experiments.advice.steps.costs import (
    CLEAN_TRIALS,
    assign_final_costs,
    find_completion,
    replay_cost,
)
from sengu.experiments.advice.steps.details import check_step
from sengu.experiments.advice.steps.step import PlanStep
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changed_design import ChangedEvaluator
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.remedy import Remedy
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.experiments.config_files.base.instructions import describe_risks
from sengu.experiments.display.rendering import render_text
from sengu.experiments.text.advice.remaining import describe_residual
from sengu.experiments.text.advice.report import format_changes
from sengu.models.base.system import ProposedChange
from tests.support.paths import ROOT

SHOP = parse_design("""
hosts: {a: east, b: west, c: west}
redis: {shop: {master: a, replicas: [b]}}
sentinel: {shop: {processes: [a, b, c]}}
applications: {web: {instances: [a, b], stores: [shop]}}
""")
LEDGER = parse_design("""
hosts: [pg1, pg2, app]
postgresql: {ledger: [pg1, pg2]}
patroni: {ledger: {postgresql: {use-pg-rewind: yes}}}
etcd: [pg1, pg2, app]
applications: {billing: {instances: [app], stores: {ledger: {client: psycopg, resolver: hosts}}}}
""")
GUARD = "redis.shop.min-replicas-to-write=1"
REPLICA = "redis.shop.replicas=[b, c]"


@pytest.fixture(scope="module")
def evaluator():
    """Two trials of each fault, under a profile in which only hosts fail."""
    profile = profile_of("down", "hosts")
    outcomes = analyse_design(SHOP, trials=2, workers=1, profile=profile).outcomes
    return FixEvaluator(SHOP, map, outcomes, profile=profile)


@pytest.fixture(scope="module")
def guard(evaluator):
    """A step that makes the loss of the only replica fatal."""
    return check_step(ChangedEvaluator(evaluator, ()), ProposedChange("Guard", (GUARD,)), [])


def profile_of(kind, targets):
    fault = {"fault": kind, "on": targets, "mtbf": "1y", "mttr": "1h"}
    return sengu.profile({"faults": {"crash": fault}}).spec


def step_with(*settings):
    return PlanStep(Remedy(ProposedChange("Set it", settings)), settings, None)


def test_an_error_and_a_fatal_loss_are_printed(evaluator):
    """A user would follow all steps, and not learn that the design still fails `check`."""
    steps = (step_with("redis.shop.appendonly=yes"),)
    plan = AdvicePlan(steps, residual=find_residual(evaluator, steps))
    assert " ".join(render_text(format_changes(plan)).split()).endswith(
        "Then it survives the loss of any host, but not of site west while b is master. "
        "Nor does it survive a partition or the isolation of host a. "
        "Remaining error: “Sentinel: no failover once west is lost” [majority-at-one-site] "
        "needs a third site."
    )
    errors = plan.residual.to_json()["errors"]
    assert errors == ["Sentinel: no failover once west is lost [majority-at-one-site]"]
    losses = plan.residual.to_json()["fatal_losses"]
    assert losses == [{"fault": "down west", "masters": {"shop": "b"}}]


def test_the_textbook_design_leaves_nothing(evaluator, guard):
    """A cost that later steps remove would be reported as remaining."""
    last = step_with(GUARD, REPLICA, "hosts.c.site=north", "applications.web.readiness-check={}")
    residual = find_residual(evaluator, assign_final_costs(evaluator, (guard, last)))
    assert [*describe_residual(residual)] == ["Then it survives the loss of any host or site."]


def test_a_cost_without_a_rate_remains(evaluator, guard):
    """A cost that the annual figures omit would be mentioned nowhere."""
    steps = assign_final_costs(evaluator, (guard, step_with(GUARD, REPLICA)))
    residual = find_residual(evaluator, steps)
    costs = {cost.regression.fault: cost.text for cost in residual.costs}
    assert "down b" not in costs
    assert costs["down west"].startswith("when the site west is lost (no rate), nobody can write")


def test_an_intermittent_cost_needs_many_clean_trials(evaluator, guard):
    """A cost of one trial in five would pass as removed after eight lucky trials."""
    cost = next(cost for cost in guard.remedy.regressions if cost.fault == "down b")
    assert len(replay_cost(evaluator, (GUARD, REPLICA), cost).trials) == 2
    mixed = replace(cost.outcome, trials=(cost.outcome.trials[0], cost.before.trials[1]))
    cost = cost._replace(outcome=mixed)
    assert replay_cost(evaluator, (GUARD, REPLICA), cost).seeds == range(CLEAN_TRIALS)
    assert len(evaluator.trials.replay_one(Scenario((GUARD,)), cost.mode, range(3)).trials) == 3


def test_a_cost_that_returns_is_not_removed(evaluator, guard):
    """ "Step 2 removes that cost" would be false for the design with all steps."""
    cost = next(cost for cost in guard.remedy.regressions if cost.fault == "down b")
    steps = [
        guard._replace(remedy=guard.remedy._replace(worst_cost=cost)),
        step_with(GUARD, REPLICA),
    ]
    assert find_completion(evaluator, steps, 0, cost) == 2
    steps.append(step_with("redis.shop.min-replicas-to-write=2", REPLICA))
    assert find_completion(evaluator, steps, 0, cost) == 0


@pytest.mark.parametrize(
    ("label", "danger"),
    [("fencing", "power off a healthy master"), ("shorter TCP timeouts", "all connections")],
)
def test_a_step_states_its_danger(label, danger):
    """Only `--all` would say what the step does to a healthy system."""
    design = Design.of(ROOT / "notebooks/baseline.yaml")
    (change,) = (each for each in proposed_changes(design.spec) if each.edits == (label,))
    assert describe_risks(FixEvaluator(design, map).variants.list_steps(change)).count(danger) == 1


def test_both_client_timeouts_are_one_change():
    """A client would drop the dead primary, and then wait minutes to connect to it."""
    texts = [change.text for change in proposed_changes(LEDGER.spec)]
    assert "Set tcp_user_timeout=30000 and connect_timeout=5 in the clients of billing" in texts
