"""A change that buys nothing is a step if it ends a grave harm of one fault, and adds none."""

from types import SimpleNamespace

import numpy as np
import pytest

from sengu.experiments.advice.search import free_safeguards
from sengu.experiments.advice.search.dropping import drop_step
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.free_safeguards import add_free_safeguards
from sengu.experiments.advice.steps.step import get_settings, make_step
from sengu.experiments.api.designs import parse_design
from sengu.experiments.assessment.differences.annual_effect import AnnualEffect
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.estimate.decisions.priorities import NO_PRIORITIES, Priorities
from sengu.models.base.system import ProposedChange
from tests.support.single_faults import HOST_CRASHES, year_with

FORGETFUL = """
hosts: [a, b, c, web]
redis: {kv: {master: a, replicas: [b, c], min-replicas-to-write: 1, min-replicas-max-lag: 2s}}
sentinel: {kv: [a, b, c]}
applications: {web: [web]}
"""
PATRONI = """
hosts: [a, b, c, web]
postgresql: {orders: [a, b, c]}
patroni: [orders]
applications: {web: [web]}
"""
PERSIST = "redis.kv.appendonly=yes"
CURES = [ProposedChange(setting, (setting,)) for setting in (PERSIST, "redis.kv.repl-timeout=30s")]


def guard(text, *, left_s=100, cost_s=0, year_cost_s=None, priorities=NO_PRIORITIES):
    """Return a design's safeguards, and their search. Each setting costs the same a year."""

    def measure(settings, base=(), numbers=None):
        return np.array([[left_s + cost_s * len(settings), 0.0, 0.0]])

    def confirm(settings, on_progress):
        year = year_with(total_downtime_s=left_s + year_cost_s * len(settings))
        return AnnualEffect(year, year)

    sample = SimpleNamespace(
        settings=(),
        cases=[None],
        measure=measure,
        has_overlaps=True,
        has_year=year_cost_s is not None,
        year=year_with(total_downtime_s=left_s),
    )
    evaluator = FixEvaluator(parse_design(text), map, profile=HOST_CRASHES)
    evaluator.trials.seeds = range(1)
    evaluator.years.confirm = confirm

    search = StepSearch(evaluator, sample, SearchHistory(left_s, [sample], priorities))
    return add_free_safeguards(search, ()) or (), search


def test_a_fault_without_a_rate_gets_its_safeguard():
    """A hung Patroni would leave two primaries, although a finding names the watchdog."""
    steps, search = guard(PATRONI)

    (watchdog,) = [step for step in steps if "watchdog" in step.remedy.change.settings[0]]
    assert watchdog.reduced_harm == "split brain"
    assert not any(step.purchases or step.remedy.change.needs_power_control for step in steps)
    assert drop_step(search, steps) is None


@pytest.mark.parametrize(
    ("left_s", "cost_s", "count"),
    [(100, 25, 2), (100, 50, 1), (100, 70, 0), (3000, 140, 2), (3000, 160, 1), (3000, 350, 0)],
)
@pytest.mark.parametrize("is_sampled", [True, False], ids=["sampled", "only in the estimate"])
def test_together_they_may_add_a_minute_or_a_tenth(left_s, cost_s, count, is_sampled, monkeypatch):
    """Many safeguards would each add almost a minute, or a sample would hide their cost."""

    def list_cures(search, current, weakness):
        return [make_step(current, cure) for cure in CURES[len(current.settings) :]]

    monkeypatch.setattr(free_safeguards, "_list_grave_weaknesses", lambda *_: [None])
    monkeypatch.setattr(free_safeguards, "_list_cures", list_cures)
    monkeypatch.setattr(free_safeguards, "list_worse_cases", lambda *_: [])

    costs = {"cost_s": cost_s} if is_sampled else {"year_cost_s": cost_s}
    steps, _ = guard(FORGETFUL, left_s=left_s, **costs)
    assert len(steps) == count


@pytest.mark.parametrize("factor", [0, 1])
def test_a_harm_with_the_priority_0_earns_no_safeguard(factor):
    """A cache would get persistence, although its team has said that lost writes do not matter."""
    steps, _ = guard(FORGETFUL, priorities=Priorities(lost_writes=factor))
    assert (PERSIST in get_settings(steps)) == bool(factor)


def test_a_safeguard_may_not_make_a_loss_fatal():
    """The loss of west would stop all writes, for a change that has shown no annual gain."""
    steps, _ = guard("""
        hosts: {east: [a], west: [b, c]}
        redis: {kv: {master: a, replicas: [b], appendonly: yes}}
        sentinel: {kv: [a, b, c]}
        applications: {web: [a, c]}
    """)
    assert "redis.kv.min-replicas-to-write=1" not in get_settings(steps)


@pytest.mark.parametrize(("monitor", "is_advised"), [("ops", True), ("db1", False)])
def test_a_setting_that_ends_a_fatal_loss_is_a_step(monitor, is_advised):
    """A rare loss would stay fatal for want of one setting, or that setting would be in vain."""
    steps, _ = guard(f"""
        hosts: {{east: [db1, web1], west: [db2, web2], north: [ops]}}
        mysql: {{db: [db1, db2]}}
        mysqlfailover:
          monitor: {{host: {monitor}, force: yes, tcp-retries2: 5, tcp-syn-retries: 2}}
        consul: [db1, db2, ops]
        applications:
          web: {{instances: [web1, web2], stores: {{db: {{resolver: consul, read-timeout: 5s}}}}}}
    """)
    cures = [step.remedy.change.settings[0] for step in steps if step.cures_losses]
    assert cures == ["mysql.db.read-only=yes"] * is_advised
