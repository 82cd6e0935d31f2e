"""Test node failure detection and pod eviction against ``data/kubernetes-nodes-real``."""

import csv
from pathlib import Path
from statistics import mean

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import from_seconds

DATA = Path(__file__).parent / "data" / "kubernetes-nodes-real" / "trials.csv"


def read_measurements(column: str) -> list[float]:
    with DATA.open(newline="", encoding="utf-8") as file:
        return [float(row[column]) for row in csv.DictReader(file) if row["fault"] == "node"]


def simulate_event_times(event: str, *sets: str) -> list[float]:
    """Return the seconds from the loss of the primary's node to the first such event."""
    _, design = load_design("cloudnative-pg", sets)
    script, times_s = parse_script(design, ("down node-a at 1s for 10min",)), []
    for replication in range(20):
        trial = run_trial(TrialConfig(design, script, from_seconds(400), 0, replication))
        first = EventLog(trial.world.trace.records, trial.fault_ns).first(event)
        assert first is not None
        times_s.append(first.at_s)
    return times_s


def test_the_pods_of_a_silent_node_become_not_ready_in_time() -> None:
    """If this fails, the failover after a node loss starts too early or too late."""
    assert mean(simulate_event_times("not-ready")) == pytest.approx(
        mean(read_measurements("pod_not_ready")), abs=2
    )


def test_the_operator_works_again_when_its_pod_is_replaced() -> None:
    """If this fails, an outage that includes the operator's pod has the wrong length."""
    simulated_s = simulate_event_times("failing-over", "cloudnative-pg.orders.operator=[node-a]")
    assert mean(simulated_s) == pytest.approx(mean(read_measurements("deployment_replaced")), abs=4)
