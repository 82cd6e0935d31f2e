"""Where mysqlfailover moves, and how long a server that starts read-only waits to restart."""

from pathlib import Path

import pytest

from sengu.experiments.api.designs import Design
from sengu.experiments.assessment.candidates.changes import proposed_changes
from sengu.experiments.assessment.differences.evaluator import FixEvaluator
from sengu.experiments.assessment.differences.variants import Scenario
from sengu.experiments.config_files.assembly.instructions import list_steps

TICKETS = Design.of(Path(__file__).parents[2] / "advice/designs/tickets.yaml")
MONITOR = "mysqlfailover.monitor"


def list_proposed_values(path, overrides):
    changes = proposed_changes(Design.of(TICKETS, overrides).spec)
    return {each.value for change in changes for each in change.overrides if each.path == path}


def propose_read_only(design):
    changes = proposed_changes(design.spec)
    return next(change for change in changes if "mysql.orders.read-only=yes" in change.settings)


@pytest.mark.parametrize(
    ("overrides", "expected"),
    [
        ([], {"ops"}),
        ([f"{MONITOR}.host=web1"], {"ops"}),
        ([f"{MONITOR}.host=web2"], {"ops"}),
        ([f"{MONITOR}.host=ops"], set()),
        (["hosts.ops.site=zone-a"], {"web2"}),
        (["hosts.ops.site=zone-a", f"{MONITOR}.host=cache2"], set()),
    ],
)
def test_the_monitor_moves_away_from_likely_masters(overrides, expected):
    """The monitor would be lost together with the master that it should replace."""
    assert list_proposed_values(f"{MONITOR}.host", overrides) == expected


@pytest.mark.parametrize(
    ("overrides", "expected"),
    [
        ([], {"60s"}),
        (["mysql.orders.read-only=yes"], {"60s"}),
        ([f"{MONITOR}.interval=1min"], {"130s"}),
        ([f"{MONITOR}.master-fail-retry=20s"], {"90s"}),
        (["mysql.orders.restart=45s"], set()),
        ([f"{MONITOR}.failover-mode=fail"], set()),
    ],
)
def test_the_restart_waits_for_the_detection(overrides, expected):
    """A slower monitor would still find a restarted master, and leave it read-only."""
    assert list_proposed_values("mysql.orders.restart", overrides) == expected


def test_the_delay_is_printed_for_systemd():
    """The unit would restart mysqld at once, unlike the simulated design."""
    changed = Design.of(TICKETS, propose_read_only(TICKETS).settings)
    steps = list_steps(TICKETS.spec, changed.spec)
    assert "RestartSec=60s" in [*step.lines for step in steps]
    assert any("mysqld_safe" in step.text and "ExecStart=" in step.text for step in steps)


def test_a_crashed_master_is_replaced_before_it_returns():
    """After a crash, users would stay down until an operator makes the master writable."""
    design = Design.of(TICKETS, [f"{MONITOR}.host=ops", "mysql.orders.crash-recovery=1s"])
    evaluator = FixEvaluator(design, map)
    change = propose_read_only(design)

    def count_failovers(settings):
        scenario = Scenario(settings)
        modes = evaluator.variants.faults(scenario).values()
        crash = next(mode for mode in modes if mode.name == "kill mysql@db1")
        trials = evaluator.trials.replay_one(scenario, crash).trials
        return sum(trial.failover_s is not None for trial in trials)

    assert count_failovers(change.actions[0].settings) == 0
    assert count_failovers(change.settings) == len(evaluator.seeds)
