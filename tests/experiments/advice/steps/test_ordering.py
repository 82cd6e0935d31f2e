"""The steps have one subject each, come in a safe order, and say when they need a later one."""

from functools import reduce
from pathlib import Path

import pytest

import sengu
from sengu.experiments.advice.advise import plan_changes
from sengu.experiments.advice.steps.dependencies import find_dependency, mark_dependencies
from sengu.experiments.advice.steps.details import examine_steps
from sengu.experiments.advice.steps.ordering import sort_steps
from sengu.experiments.advice.steps.step import make_steps
from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.candidates.changes import candidate_fixes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.commands.faults.answer import analyse_design
from sengu.models.base.changes import combine
from sengu.models.base.system import ChangeKind, ProposedChange

DESIGNS = Path(__file__).parents[1] / "designs"
SHOP = Design.of(DESIGNS / "my-design.yaml")
ONE_SITE = Design.of(SHOP, ["hosts=[a, b, c]"])


def propose(kind, *settings):
    return ProposedChange(settings[-1], settings, kind=kind)


READY = propose(ChangeKind.CLIENT, "applications.web.readiness-check={fail-open: yes}")
PERSIST = propose(ChangeKind.PROTECTION, "redis.shop.appendonly=yes")
REPLICA = propose(ChangeKind.MOVE, "redis.shop.replicas=[b, c]")
SITE = propose(ChangeKind.MOVE, "hosts.c.site=third-site")
GUARD = propose(ChangeKind.WRITE_GUARD, "redis.shop.min-replicas-to-write=1")
TIMER = propose(ChangeKind.TIMER, "sentinel.shop.down-after-milliseconds=5s")


def sort(*changes, design=SHOP):
    evaluator = FixEvaluator(design, map)
    unsorted = make_steps(evaluator, changes)
    steps = sort_steps(evaluator, unsorted)
    assert steps[-1].settings == unsorted[-1].settings
    return steps


def list_changes(steps):
    return [step.remedy.change for step in steps]


def test_the_steps_are_sorted_by_kind():
    """A user would wait weeks for a site before the free steps, or refuse writes too early."""
    steps = sort(TIMER, GUARD, SITE, REPLICA, PERSIST, READY)
    assert list_changes(steps) == [READY, PERSIST, REPLICA, SITE, GUARD, TIMER]
    assert [step.remedy.added_sites for step in steps] == [0, 0, 0, 1, 0, 0]


def test_a_step_waits_until_it_is_valid():
    """A Sentinel would move to a host that a later step buys."""
    host = propose(ChangeKind.MOVE, "hosts.d={site: east}", "redis.shop.replicas=[b, d]")
    voter = propose(ChangeKind.MOVE, "sentinel.shop.processes=[a, b, d]")
    assert list_changes(sort(GUARD, host, voter, READY)) == [READY, host, voter, GUARD]


def test_steps_that_set_one_key_keep_their_order():
    """The earlier value would win, and the user would end with a design that was not simulated."""
    slower = propose(ChangeKind.PROTECTION, "sentinel.shop.down-after-milliseconds=9s")
    assert list_changes(sort(TIMER, slower, READY)) == [READY, TIMER, slower]


def test_unrelated_actions_become_steps_of_their_own():
    """`appendonly` would get the credit of a readiness check."""
    joined = reduce(combine, (PERSIST, READY, GUARD, REPLICA))
    assert list_changes(sort(joined)) == [READY, PERSIST, combine(GUARD, REPLICA)]


def test_actions_that_a_system_proposes_together_stay_one_step():
    """A master would start read-only without the delay that lets the failover come first."""
    design = Design.of(DESIGNS / "tickets.yaml")
    combined = [change for change in candidate_fixes(design.spec, ()) if change.parts]
    assert combined
    for change in combined:
        assert [step.remedy.change.text for step in sort(change, design=design)] == [change.text]


@pytest.mark.parametrize(
    ("changes", "marks"),
    [
        ((GUARD, PERSIST, REPLICA), [3, 0, 0]),
        ((REPLICA, GUARD), [0, 0]),
        ((GUARD, PERSIST), [0, 0]),
    ],
    ids=["a later step cures it", "safe", "the final design has it too"],
)
def test_a_step_that_is_unsafe_alone_is_marked(changes, marks):
    """A user would run for days with a fatal loss of the only replica."""
    evaluator = FixEvaluator(ONE_SITE, map)
    evaluator.trials.seeds = range(2)
    steps = mark_dependencies(evaluator, make_steps(evaluator, changes))
    assert [step.completed_by for step in steps] == marks


def test_the_details_keep_the_mark_of_the_first_screen():
    """`needs.step` in JSON would contradict the screen, or name the wrong cost."""
    evaluator = FixEvaluator(ONE_SITE, map)
    evaluator.trials.seeds = range(2)
    marked = mark_dependencies(evaluator, make_steps(evaluator, (GUARD, REPLICA)))
    first, _ = examine_steps(evaluator, marked, [])
    assert first.completed_by == 2
    assert first.remedy.worst_cost.mode.fault == find_dependency(evaluator, marked, 0).lasting.fault


def test_every_draft_is_sorted_and_the_details_change_no_step():
    """Ctrl-C would leave a purchase first, or `--all` would advise something else."""
    rates = {"cut": {"fault": "cut", "on": "site-paths", "mtbf": "5y", "mttr": "1h"}}
    faults = analyse_design(
        SHOP, trials=1, workers=1, profile=sengu.profile({"faults": rates}).spec
    )
    arguments = (faults._evaluator, faults._analysis.findings, faults._year)
    drafts = []
    brief = plan_changes(*arguments, drafts.append, with_details=False)
    assert drafts[0].effect is None
    for draft in drafts:
        assert list_changes(draft.steps) == list_changes(sort_steps(faults._evaluator, draft.steps))

    detailed = plan_changes(*arguments)
    assert list_changes(detailed.steps) == list_changes(brief.steps)
    assert not any(step.example for step in brief.steps)
    assert any(step.example for step in detailed.steps)
