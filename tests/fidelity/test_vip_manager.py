"""Compare when vip-manager moves, keeps and drops its address with ``data/vip-manager``."""

import csv
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.shipped_specs import design_of

TRIALS: Final = 16
WHOLE_TRIAL: Final = "1h"

FAULTS: Final = {
    "power": (f"down a at 10s for {WHOLE_TRIAL}",),
    "patroni-killed": ("kill patroni@a at 10s",),
    "cut": (f"cut a-b at 10s for {WHOLE_TRIAL}", f"cut a-c at 10s for {WHOLE_TRIAL}"),
    # The switchover started after 20 s, and etcd returned after 51 to 52 s.
    "etcd-killed": ("down etcd@a at 10s for 51s", f"down patroni@a at 30s for {WHOLE_TRIAL}"),
}
OVERRIDES: Final = (
    *("patroni.pg.version=3.0", "patroni.pg.restart=null"),
    "applications.app.stores.pg={resolver: vip-manager, write-rate: 20/s, connect-timeout: 1s, "
    "read-timeout: 1s, retry-interval: 100ms}",
)

Times = dict[str, list[float]]
"""The times of each event in all trials, in seconds since the fault."""


@cache
def read_measurements(fault: str) -> Times:
    """Return the trials measured with version 5.0.0."""
    file = Path(__file__).parent / "data/vip-manager/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if row["fault"] == fault]
    rows = [row for row in rows if row["version"] == "5.0.0"]
    columns = ("key_gone", "key_taken", "old_address_gone", "new_address", "gap_vip")
    return {name: [float(row[name]) for row in rows if row[name]] for name in columns}


@cache
def simulate_trials(fault: str) -> Times:
    """Return the simulated trials."""
    design = design_of("patroni-vip-manager", OVERRIDES)
    script = parse_script(design, FAULTS[fault])
    times: Times = {name: [] for name in read_measurements(fault)}
    for number in range(TRIALS):
        trial = run_trial(TrialConfig(design, script, from_seconds(150), 0, number))
        log = EventLog(trial.world.trace.records, trial.fault_ns)
        events = {
            "key_gone": log.first("lease-expired"),
            "key_taken": log.first("acquired-lock"),
            "old_address_gone": log.first("Removing address"),
            "new_address": log.first("Configuring address"),
        }
        for name, event in events.items():
            if event is not None:
                times[name].append(event.at_s)
        times["gap_vip"].append(trial.class_seconds().get("down", 0.0))
    return times


@pytest.mark.parametrize(
    ("fault", "event", "tolerance_s"),
    [
        ("power", "gap_vip", 2.0),
        ("patroni-killed", "old_address_gone", 1.0),
        ("cut", "old_address_gone", 0.2),
        ("cut", "gap_vip", 2.0),
        ("etcd-killed", "old_address_gone", 1.0),
        ("etcd-killed", "gap_vip", 0.2),
    ],
)
def test_the_address_moves_at_the_measured_time(fault: str, event: str, tolerance_s: float) -> None:
    """If this fails, clients of the address are down for longer or shorter than measured."""
    real, model = sorted(read_measurements(fault)[event]), sorted(simulate_trials(fault)[event])
    assert model[0] - tolerance_s < real[0]
    assert real[-1] < model[-1] + tolerance_s
    assert abs(real[len(real) // 2] - model[len(model) // 2]) < 4.0


@pytest.mark.parametrize("fault", FAULTS)
def test_the_new_leader_has_the_address_at_once(fault: str) -> None:
    """If this fails, vip-manager delays a failover, in the model or in the measurement."""
    for times in (read_measurements(fault), simulate_trials(fault)):
        late_s = [b - a for a, b in zip(times["key_taken"], times["new_address"], strict=True)]
        assert max(late_s) < 0.05
