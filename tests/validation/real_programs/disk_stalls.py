"""Compare stalled disks with those under real Redis, MySQL and PostgreSQL servers.

    python -m tests.validation.real_programs.disk_stalls [saved | predict] [SCENARIO...]

Without a verb, the current model is compared with the trials. ``saved`` uses the predictions that
were made before the trials, and ``predict`` prints new ones. The data and the method are in
``tests/fidelity/data/disk-stalls``.
"""

import csv
import json
import sys
from collections.abc import Sequence
from typing import Any, Final

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.load import parse_spec
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.paths import ROOT
from tests.validation.real_programs.mysqlfailover_failovers import SEEDS, SLACK, Comparison, Samples

DATA: Final = ROOT / "tests/fidelity/data/disk-stalls"
SCENARIOS: Final[dict[str, dict[str, Any]]] = json.loads(
    (DATA / "scenarios.json").read_text(encoding="utf-8")
)
QUANTITIES: Final = ("outage_1_s", "failover", "two_writable_s")
BEGINS_S, OBSERVED_AFTER_S = 60, 45


def _simulate(config: TrialConfig) -> tuple[float, str, float]:
    """Run one trial, and return the `QUANTITIES`."""
    meters: list[StateMeter[Any]] = []

    def start_meters(trial: Trial) -> None:
        kernel, store = trial.world.kernel, trial.world.stores["db"]
        (pool,) = trial.world.service.pools["db"]

        def has_failed_over() -> bool:
            return any(server is not store.first_master for server in store.writable_masters)

        meters.append(StateMeter(kernel, "lab/outage", lambda: not pool.is_serving, False))
        meters.append(StateMeter(kernel, "lab/failover", has_failed_over, False))

    trial = run_trial(config, start_meters)
    for meter in meters:
        meter.close()
    outage_s, promoted_s = (to_seconds(meter.totals_ns.get(True, 0)) for meter in meters)
    split_s = trial.class_seconds().get("split-brain", 0.0)
    return round(outage_s, 1), "yes" if promoted_s else "no", round(split_s, 1)


def predict(name: str) -> Samples:
    """Simulate a scenario with `SEEDS` seeds."""
    scenario = SCENARIOS[name]
    file = DATA / "designs" / f"{scenario['design']}.yaml"
    sets = [f"{key}={value}" for key, value in scenario["set"].items()]
    design = parse_spec(file.read_text(encoding="utf-8"), file.name, DesignSpec, sets)
    fault = f"disk-stall {scenario['host']} at {BEGINS_S}s for {scenario['stall_s']}s"
    until_ns = from_seconds(BEGINS_S + scenario["stall_s"] + OBSERVED_AFTER_S)
    script = parse_script(design, (fault,))
    rows = [_simulate(TrialConfig(design, script, until_ns, 0, seed)) for seed in range(SEEDS)]
    return dict(zip(QUANTITIES, zip(*rows, strict=True), strict=True))


def compare(name: str, prediction: Samples) -> list[Comparison]:
    """Compare each quantity of a scenario with its trials."""
    lines = (DATA / "trials.csv").read_text(encoding="utf-8").splitlines()
    trials = [row for row in csv.DictReader(lines) if row["scenario"] == name]
    return [
        Comparison(key, prediction[key], [(float if key in SLACK else str)(r[key]) for r in trials])
        for key in QUANTITIES
    ]


def main(words: Sequence[str]) -> None:
    """Print the comparisons, or the predictions, of the scenarios in ``words``."""
    names = [word for word in words if word in SCENARIOS] or [*SCENARIOS]
    if "saved" in words:
        predictions = json.loads((DATA / "predicted.json").read_text(encoding="utf-8"))
    else:
        predictions = {name: predict(name) for name in names}
    if "predict" in words:
        lines = (f" {json.dumps(name)}: {json.dumps(predictions[name])}" for name in names)
        print("{", ",\n".join(lines), "}", sep="\n")
        return
    rows = [(name, row) for name in names for row in compare(name, predictions[name])]
    print(*(f"{name:30}{row}" for name, row in rows), sep="\n")
    print(f"{sum(row.agrees for _, row in rows)} of {len(rows)} agree")


if __name__ == "__main__":
    main(sys.argv[1:])
