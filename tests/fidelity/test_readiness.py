"""Test a partition with and without a readiness check against ``data/readiness``."""

import csv
from pathlib import Path
from statistics import median
from typing import Final

import pytest

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.shipped_specs import design_of

DATA: Final = Path(__file__).parent / "data/readiness"
CUT_S: Final = 60
OBSERVED_S: Final = 100
TRIALS: Final = 12


def simulate(master: str, check: str, number: int) -> dict[str, float]:
    """Return the quantities of one simulated trial, by the names of the measured columns."""
    replica = "b" if master == "a" else "a"
    overrides = [f"redis.shop={{master: {master}, replicas: [{replica}]}}"]
    overrides += ["applications.web.readiness-check={fail-open: yes}"] * (check == "ready")
    design = design_of(str(DATA / "design.yaml"), tuple(overrides))
    script = parse_script(design, (f"cut east-west at 10s for {CUT_S}s",))
    trial = run_trial(TrialConfig(design, script, from_seconds(10 + OBSERVED_S), 0, number))
    quantities = {"down_s": trial.total_downtime_s, "writes_lost": trial.writes_lost}
    for event, column in (("not-ready", "removed_s"), ("ready", "returned_s")):
        for record in reversed(trial.world.trace.records):
            if record.event == event:
                quantities[column] = to_seconds(record.time_ns - trial.fault_ns)
    return quantities


@pytest.mark.parametrize("master", ["a", "b"])
@pytest.mark.parametrize("check", ["live", "ready"])
def test_a_partition_costs_what_was_measured(master: str, check: str) -> None:
    """If this fails, users are routed away sooner or later than by HAProxy, or lose other writes.

    Without the check, the outage is known to be 1 to 2 s longer in sengu; see the data's README.
    """
    with (DATA / "trials.csv").open(encoding="utf-8", newline="") as file:
        rows = [r for r in csv.DictReader(file) if (r["master"], r["check"]) == (master, check)]
    trials = [simulate(master, check, number) for number in range(TRIALS)]
    assert {*trials[0]} == {column for column in [*rows[0]][2:-1] if rows[0][column]}
    for column in trials[0]:
        measured, values = median(float(row[column]) for row in rows), [t[column] for t in trials]
        margin = 20.0 if column == "writes_lost" else 1.0
        if (check, column) == ("live", "down_s"):
            assert 1.0 < min(values) - measured < 3.0
        else:
            assert min(values) - margin <= measured <= max(values) + margin, column
