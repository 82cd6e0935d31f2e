"""Compare how quickly HAProxy follows a Patroni failover with ``data/patroni-real``."""

import csv
from functools import cache
from pathlib import Path
from statistics import median
from typing import Final

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.shipped_specs import design_of

TRIALS: Final = 30
FAULT: Final = "host-silent"


@cache
def read_measurements() -> tuple[list[float], list[float]]:
    """Return the delays until HAProxy marks the old primary DOWN and the new primary UP.

    The first is counted from the fault, and the second from the acquisition of the leader lock.
    """
    file = Path(__file__).parent / "data/patroni-real/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if row["fault"] == FAULT]
    downs = [float(row["haproxy_old_down"]) for row in rows]
    return downs, [float(row["haproxy_new_up"]) - float(row["key_taken"]) for row in rows]


@cache
def simulate_trials() -> tuple[list[float], list[float]]:
    """Return the same times from simulated trials."""
    design = design_of("patroni-haproxy")
    script = parse_script(design, ("isolate a at 1s for 60s",))
    downs, ups = [], []
    for number in range(TRIALS):
        trial = run_trial(TrialConfig(design, script, from_seconds(60.0), 0, number))
        log = EventLog(trial.world.trace.records, trial.fault_ns)
        down, up = (log.first(event, entity="haproxy@web1") for event in ("DOWN", "UP"))
        lock = log.first("acquired-lock")
        assert down is not None and up is not None and lock is not None
        downs.append(down.at_s)
        ups.append(up.at_s - lock.at_s)
    return downs, ups


def test_the_old_primary_is_marked_down_at_the_measured_time() -> None:
    """If this fails, connections to a silent primary are closed too early or too late."""
    measured_s, model = read_measurements()[0], simulate_trials()[0]
    assert abs(median(measured_s) - median(model)) < 0.6
    assert min(model) - 0.3 < min(measured_s) <= max(measured_s) < max(model) + 0.3


def test_the_new_primary_is_marked_up_at_the_measured_time() -> None:
    """If this fails, a failover behind HAProxy takes longer or shorter than measured."""
    measured_s, model = read_measurements()[1], simulate_trials()[1]
    assert abs(median(measured_s) - median(model)) < 0.6
    assert min(model) - 0.3 < min(measured_s) <= max(measured_s) < max(model) + 0.3
