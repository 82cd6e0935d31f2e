"""Test restarts of Redis after a failover against ``data/forgotten-roles``."""

import csv
from functools import cache
from pathlib import Path
from statistics import median
from typing import Final

import pytest

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds
from tests.support.shipped_specs import design_of

DATA: Final = Path(__file__).parent / "data/forgotten-roles"
OBSERVED_S: Final = 70
TRIALS: Final = 12
MARGINS: Final = {"down_s": 2.0, "writes_lost": 20.0, "failovers": 0.0}

FORGETS_ROLE: Final = {
    "flags": "all",
    "flag-and-file": "replicas",
    "read-only": "all",
    "mounted-file": "all",
    "writable": "none",
    "asks-sentinel": "none",
}
"""The design's value for each of the lab's ways to start Redis."""

SCENARIOS: Final = {
    "new-master": (90, ("down redis@r1 at 10s for 40s", "down redis@r2 at 90s for 1s")),
    "all": (
        50,
        (
            "down redis@r1 at 10s for 42s",
            "down redis@r2 at 50s for 2s",
            "down redis@r3 at 50s for 2s",
        ),
    ),
}
"""The time of the last fault in seconds, and all faults."""


@cache
def simulate(forgets_role: str, scenario: str, number: int) -> dict[str, float]:
    """Return the quantities of one simulated trial, by the names of the measured columns."""
    design = design_of(str(DATA / "design.yaml"), (f"redis.cache.forgets-role={forgets_role}",))
    last_fault_s, faults = SCENARIOS[scenario]
    script = parse_script(design, faults)

    def run(until_s: float) -> Trial:
        return run_trial(TrialConfig(design, script, from_seconds(until_s), 0, number))

    before, trial = run(last_fault_s), run(last_fault_s + OBSERVED_S)
    events = [record.event for record in trial.world.trace.records]
    return {
        "down_s": trial.total_downtime_s - before.total_downtime_s,
        "writes_lost": trial.writes_lost,
        "failovers": events.count("+promoted-slave"),
    }


@pytest.mark.parametrize("scenario", SCENARIOS)
@pytest.mark.parametrize("start", FORGETS_ROLE)
def test_a_restart_after_a_failover_costs_what_was_measured(start: str, scenario: str) -> None:
    """If this fails, a restart costs other downtime or other writes than in real Redis."""
    with (DATA / "trials.csv").open(encoding="utf-8", newline="") as file:
        rows = [r for r in csv.DictReader(file) if (r["start"], r["scenario"]) == (start, scenario)]
    trials = [simulate(FORGETS_ROLE[start], scenario, number) for number in range(TRIALS)]

    for column, margin in MARGINS.items():
        measured = median(float(row[column]) for row in rows)
        values = [trial[column] for trial in trials]
        assert min(values) - margin <= measured <= max(values) + margin, column
