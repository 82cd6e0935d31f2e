"""An advised design still fails over after its failover manager, or that host, has restarted."""

from types import SimpleNamespace

import numpy as np
import pytest

from sengu.experiments.advice.search.disarmed_failovers import list_disarming_chains
from sengu.experiments.advice.search.forward_pass import SearchHistory, StepSearch
from sengu.experiments.advice.search.required_steps import add_required_steps, is_needed
from sengu.experiments.advice.steps.step import get_settings
from sengu.experiments.api.designs import Design, parse_design
from sengu.experiments.assessment.candidates.changes import candidate_fixes, guessed_fixes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.violations import count_violations
from tests.support.single_faults import HOST_CRASHES

MONITORED = parse_design("""
hosts: [db1, db2, ops, web]
mysql: {orders: {master: db1, slaves: [db2], gtid-mode: yes, version: "5.7"}}
mysqlfailover: {monitor: {host: ops, tcp-retries2: 5, tcp-syn-retries: 2}}
applications: {web: [web]}
""")
ORCHESTRATED = parse_design("""
hosts: [db1, db2, ops, web]
mysql: {orders: {master: db1, slaves: [db2], gtid-mode: yes, read-only: yes, slave-net-timeout: 4s}}
orchestrator: {orders: {hosts: [ops], start-at-boot: never}}
applications: {web: [web]}
""")
FORCE = "mysqlfailover.monitor.force=yes"


def make_evaluator(design):
    evaluator = FixEvaluator(design, map, profile=HOST_CRASHES)
    evaluator.trials.seeds = range(3)
    return evaluator


@pytest.mark.parametrize("daemon", ["no", "yes", "nodetach"])
@pytest.mark.parametrize("force", ["no", "yes"])
def test_check_warns_of_exactly_the_monitors_that_a_restart_disarms(daemon, force):
    """`check` would say nothing of a monitor that restarts in fail mode, or blame a sound one."""
    options = [f"mysqlfailover.monitor.daemon={daemon}", f"mysqlfailover.monitor.force={force}"]
    design = Design.of(MONITORED, options)

    is_disarmed = bool(list_disarming_chains(make_evaluator(design), ()))
    assert is_disarmed == (force == "no")
    assert count_violations(design.spec)["monitor-restarts-disarmed"] == is_disarmed


@pytest.mark.parametrize(
    ("design", "setting"),
    [(MONITORED, FORCE), (ORCHESTRATED, "orchestrator.orders.start-at-boot=always")],
    ids=["mysqlfailover", "orchestrator"],
)
def test_a_plan_arms_a_restarted_manager_without_an_annual_gain(design, setting):
    """After a reboot of the manager's host, the master's next crash would leave users down."""
    evaluator = make_evaluator(design)
    sample = SimpleNamespace(settings=(), measure=lambda *_: np.zeros((1, 3)))
    search = StepSearch(evaluator, sample, SearchHistory(original_s=0, samples=[sample]))

    settings = get_settings(add_required_steps(search, ()))
    assert setting in settings
    assert not list_disarming_chains(evaluator, settings)

    others = tuple(other for other in settings if other != setting)
    assert is_needed(evaluator, settings, without=others)


@pytest.mark.parametrize("force", ["no", "yes"])
def test_no_change_leaves_a_monitor_in_the_foreground_without_force(force):
    """Every reboot would disarm the failover, or a console would die without a terminal."""
    options = ["mysqlfailover.monitor.daemon=yes", f"mysqlfailover.monitor.force={force}"]
    design = Design.of(MONITORED, options)

    changes = [*candidate_fixes(design.spec, ()), *guessed_fixes(design.spec)]
    monitors = [
        design.apply_change(change.settings).spec.mysqlfailover["monitor"]
        for change in changes
        if any(override.key in ("daemon", "force") for override in change.overrides)
    ]
    assert any(monitor.daemon == "nodetach" for monitor in monitors)
    assert all(monitor.daemon for monitor in monitors)
    assert all(monitor.force for monitor in monitors)
