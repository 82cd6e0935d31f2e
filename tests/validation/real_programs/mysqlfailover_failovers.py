"""Compare whole failovers with those of the real mysqlfailover and MySQL.

    python -m tests.validation.real_programs.mysqlfailover_failovers [saved | predict] [GROUP...]

Without a verb, the current model is compared with the trials. ``saved`` uses the predictions that
were made before the trials, and ``predict`` prints new ones. The data and the method are in
``tests/fidelity/data/mysqlfailover-failovers``.
"""

import csv
import json
import statistics
import sys
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final, NamedTuple

from sengu.experiments.simulation.trials.harm import harm_of
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.load import parse_spec
from sengu.models.application.pool import Pool
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.paths import ROOT

DATA: Final = ROOT / "tests/fidelity/data/mysqlfailover-failovers"
SCENARIOS: Final[dict[str, dict[str, Any]]] = json.loads(
    (DATA / "scenarios.json").read_text(encoding="utf-8")
)
SEEDS: Final = 20
OUTCOMES: Final = ("last_promoted", "monitor_alive")
SLACK: Final = {"promoted_s": 3, "outage_1_s": 3, "outage_2_s": 3, "two_writable_s": 3, "lost": 4}
"""The least tolerance of each number. Like the rest of the rule, it was fixed before measuring."""

Samples = Mapping[str, Sequence[Any]]
"""The values of each quantity over the trials of a scenario."""


class Comparison(NamedTuple):
    """One quantity of one scenario."""

    quantity: str
    predicted: Sequence[Any]
    measured: Sequence[Any]

    @property
    def agrees(self) -> bool:
        """Whether the trials are within the tolerance of the prediction."""
        predicted, measured = self.predicted, self.measured
        if not predicted or not measured:
            return False
        if self.quantity not in SLACK:
            return {*measured} <= {*predicted} and all(
                abs(predicted.count(value) / len(predicted) - measured.count(value) / len(measured))
                <= 0.4
                for value in predicted
            )
        first, _, third = statistics.quantiles(
            [*predicted] * 3 if len(predicted) < 2 else predicted, method="inclusive"
        )
        in_range = all(self._is_within(value, min(predicted), max(predicted)) for value in measured)
        return in_range and self._is_within(statistics.median(measured), first, third)

    def _is_within(self, value: float, low: float, high: float) -> bool:
        slack = SLACK[self.quantity]
        return low - max(slack, low / 10) <= value <= high + max(slack, high / 10)

    def _describe(self, values: Sequence[Any]) -> str:
        if self.quantity not in SLACK:
            return ", ".join(f"{value} {values.count(value)}" for value in sorted({*values}))
        if not values:
            return "never"
        return f"{statistics.median(values):.0f} [{min(values):.0f}, {max(values):.0f}]"

    def __str__(self) -> str:
        both = f"sengu {self._describe(self.predicted):20} real {self._describe(self.measured):20}"
        return f"{self.quantity:15}{both} {'agrees' if self.agrees else 'DIFFERS'}"


def _simulate(config: TrialConfig) -> dict[str, object]:
    """Run one trial, and return the quantities that the lab measures."""
    meters: list[StateMeter[bool]] = []
    outages: list[list[tuple[bool, int, int]]] = []

    def meter_client(trial: Trial, pool: Pool) -> None:
        meters.append(
            StateMeter(
                trial.world.kernel, f"{pool.path}/lab", lambda: not pool.is_serving, initial=False
            )
        )
        outages.append(meters[-1].record_intervals())

    def meter_clients(trial: Trial) -> None:
        for pool in trial.world.service.pools["db"]:
            meter_client(trial, pool)

    trial = run_trial(config, meter_clients)
    for meter in meters:
        meter.close()
    promotions = [record for record in trial.world.trace.records if record.event == "exec-after"]
    row: dict[str, object] = {
        "last_promoted": "none",
        "monitor_alive": "yes" if trial.world.processes["monitor@mon"].alive else "no",
        "two_writable_s": round(trial.class_seconds().get("split-brain", 0.0), 1),
        "lost": round(sum(store.lost for store in harm_of(trial))),
    }
    if promotions:
        row["last_promoted"] = str(dict(promotions[-1].fields)["new"]).removeprefix("mysql@")
        row["promoted_s"] = round(to_seconds(promotions[0].time_ns - trial.fault_ns), 1)
    for number, intervals in enumerate(outages, 1):
        down_ns = sum(end_ns - start_ns for is_down, start_ns, end_ns in intervals if is_down)
        row[f"outage_{number}_s"] = round(to_seconds(down_ns), 1)
    return row


def load_design(name: str, sets: Sequence[str] = ()) -> DesignSpec:
    """Return one of the lab's designs, with ``--set`` overrides."""
    file = DATA / "designs" / f"{name}.yaml"
    return parse_spec(file.read_text(encoding="utf-8"), file.name, DesignSpec, sets)


def predict(name: str) -> Samples:
    """Simulate a scenario with `SEEDS` seeds."""
    scenario = SCENARIOS[name]
    sets = [f"{key}={value}" for key, value in scenario.get("set", {}).items()]
    if scenario.get("detach"):
        sets.append("mysqlfailover.monitor.daemon=yes")
    design = load_design(scenario["design"], sets)
    script, until_ns = parse_script(design, scenario["faults"]), from_seconds(scenario["until"])
    rows = [_simulate(TrialConfig(design, script, until_ns, 0, seed)) for seed in range(SEEDS)]
    return {key: [row[key] for row in rows if key in row] for key in (*OUTCOMES, *SLACK)}


def read_trials(name: str) -> list[dict[str, str]]:
    """Return the measured trials of a scenario."""
    lines = (DATA / "trials.csv").read_text(encoding="utf-8").splitlines()
    return [row for row in csv.DictReader(lines) if row["scenario"] == name]


def compare(name: str, prediction: Samples) -> Iterator[Comparison]:
    """Yield each quantity of a scenario that was predicted or measured."""
    trials = read_trials(name)
    for key in (*OUTCOMES, *SLACK):
        measured = [row[key] if key in OUTCOMES else float(row[key]) for row in trials if row[key]]
        if measured or prediction[key]:
            yield Comparison(key, prediction[key], measured)


def main(words: Sequence[str]) -> None:
    """Print the comparisons, or the predictions, of the groups of scenarios in ``words``."""
    groups = dict.fromkeys(scenario["group"] for scenario in SCENARIOS.values())
    saved = json.loads((DATA / "predicted.json").read_text(encoding="utf-8"))
    for group in [word for word in words if word in groups] or groups:
        names = [name for name, scenario in SCENARIOS.items() if scenario["group"] == group]
        predictions = {name: saved[name] if "saved" in words else predict(name) for name in names}
        if "predict" in words:
            print(json.dumps(predictions))
            continue
        rows = [(name, row) for name in names for row in compare(name, predictions[name])]
        print(*(f"{name:25}{row}" for name, row in rows), sep="\n")
        print(f"{group}: {sum(row.agrees for _, row in rows)} of {len(rows)} agree\n")


if __name__ == "__main__":
    main(sys.argv[1:])
