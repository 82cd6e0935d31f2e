"""Test a partition with and without a readiness check against ``data/readiness``."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds, to_seconds
from tests.support.shipped_specs import design_of

DATA: Final = Path(__file__).parent / "data/readiness"
CUT_S: Final = 60
OBSERVED_S: Final = 100


def simulate(master: str, check: str, number: int) -> dict[str, float]:
    """Return the quantities of one simulated trial, by the names of the measured columns."""
    replica = "b" if master == "a" else "a"
    overrides = [f"redis.shop={{master: {master}, replicas: [{replica}]}}"]
    overrides += ["applications.web.readiness-check={fail-open: yes}"] * (check == "ready")
    design = design_of(str(DATA / "design.yaml"), tuple(overrides))
    script = parse_script(design, (f"cut east-west at 10s for {CUT_S}s",))
    trial = run_trial(TrialConfig(design, script, from_seconds(10 + OBSERVED_S), 0, number))
    quantities = {"down_s": trial.unserved_s, "writes_lost": trial.writes_lost}
    for event, column in (("not-ready", "removed_s"), ("ready", "returned_s")):
        for record in reversed(trial.world.trace.records):
            if record.event == event:
                quantities[column] = to_seconds(record.time_ns - trial.fault_ns)
    return quantities
