"""Simulate the trials of ``tests/fidelity/data/hosts-real``, and compare them with measurements.

As a program, it prints predictions. Its arguments are scenarios and callers, separated by commas.
"""

import csv
import sys
from collections import defaultdict
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from statistics import median
from typing import Final

from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.application.call_advice import propose_next_address, propose_no_dns_cache
from sengu.models.application.system import APPLICATION
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S

DATA: Final = Path(__file__).parents[1] / "fidelity/data/hosts-real"
DESIGN: Final = str(DATA / "design.yaml")
QUANTITIES: Final = ("failing_s", "slow_s", "share_a", "share_b", "share_c")
CALL: Final = "applications.web.calls.api"
FAULT_S: Final = 60

CALLERS: Final = {
    "curl": "client=curl timeout=5s",
    "curl-30s": "client=curl timeout=30s",
    "curl-connect-2s": "client=curl timeout=5s connect-timeout=2s",
    "curl-connect-4s": "client=curl timeout=5s connect-timeout=4s",
    "python": "client=urllib connect-timeout=5s",
    "python-first": "connect-timeout=5s",
    "ruby": "client=net-http connect-timeout=5s",
    "node": "client=node timeout=5s keep-alive=no",
    "node-keepalive": "client=node timeout=5s",
    "go": "client=go timeout=5s keep-alive=no",
    "go-keepalive": "client=go timeout=5s",
    "java": "client=java connect-timeout=5s keep-alive=no",
    "nginx": "client=nginx connect-timeout=5s read-timeout=5s timeout=20s",
    "nginx-default": "client=nginx timeout=5s",
}
"""The options of each measured caller. With "-advised", it also has sengu's proposed changes."""

FAULTS: Final = {
    "healthy": (),
    "refuse": ("down api1@a at 60s",),
    "hang": ("hang api1@a at 60s",),
    "off": ("down a at 60s",),
    "drop": ("isolate a at 60s",),
    "drop-two": ("isolate a at 60s", "isolate b at 60s"),
    "return": ("down api1@a at 60s for 14s",),
    "rewrite": (),
    "rewrite-hang": ("hang api1@a at 60s",),
    "drop-return": ("isolate a at 60s for 14s",),
    "off-hang": ("down a at 60s", "hang api2@b at 60s"),
}
VARIANTS: Final = {
    "multi-off": "hosts-file.multi=no",
    "nearer": "hosts.c.address=192.0.2.130/24",
    "reordered": "hosts-file.entries.api=[b, a, c]",
}

Outcome = dict[str, float]


def build_design(caller: str, *settings: str) -> DesignSpec:
    """Return the lab's design for one caller."""
    options = CALLERS[caller.removesuffix("-advised")].split()
    overrides = [*(f"{CALL}.{option}" for option in options), *settings]
    if "connect" in caller:
        overrides.append("hosts-file.multi=yes")  # part of the advice that they tried
    design = load_design(DESIGN, overrides)[1]
    if not caller.endswith("-advised"):
        return design
    measured = (propose_next_address, propose_no_dns_cache)
    changes = (change for propose in measured for change in propose(design, APPLICATION))
    advised = [*change.settings for change in changes if CALL in str(change)]
    return load_design(DESIGN, [*overrides, *advised])[1]


def predict(scenario: str, caller: str) -> Outcome:
    """Return the median of seven simulated trials."""
    variants = [name for name in VARIANTS if scenario.endswith(name)]
    base = scenario.removesuffix(f"-{variants[0]}") if variants else scenario
    design = build_design(caller, *(VARIANTS[name] for name in variants))
    trials = [_simulate(design, base, number) for number in range(7)]
    return {key: round(median(trial[key] for trial in trials), 2) for key in QUANTITIES}


def _simulate(design: DesignSpec, scenario: str, number: int) -> Outcome:
    def rewrite(trial: Trial) -> None:
        kernel, names = trial.world.kernel, trial.world.directory.names
        assert names is not None
        if scenario.startswith("rewrite"):
            lines = (("b", ("api",)), ("c", ("api",)))
            at_ns = trial.start_ns + FAULT_S * NS_PER_S
            write = names.files["w"].write_manual
            kernel.call_at(at_ns, kernel.claim_rank("rewrite"), lambda: write(lines))

    until_ns = (FAULT_S + (70 if scenario.startswith("off") else 40)) * NS_PER_S
    script = parse_script(design, FAULTS[scenario])
    trial = run_trial(TrialConfig(design, script, until_ns, replication=number), rewrite)
    seconds, backends = trial.class_seconds(), trial.world.applications["api"]
    shares = {f"share_{api.process.host.name}": api.load_per_s / 2 for api in backends}
    return {"failing_s": seconds.get("down", 0.0), "slow_s": seconds.get("degraded", 0.0), **shares}


@cache
def read_medians(file: str) -> Mapping[tuple[str, str], Outcome]:
    """Return the median of the trials of each scenario and caller."""
    groups = defaultdict(list)
    with (DATA / file).open(encoding="utf-8", newline="") as lines:
        for row in csv.DictReader(lines):
            groups[row["scenario"], row["caller"]].append(row)
    return {
        pair: {key: median(float(row[key]) for row in rows) for key in QUANTITIES}
        for pair, rows in groups.items()
    }


def find_differences(scenario: str, caller: str, predicted: Outcome, real: Outcome) -> list[str]:
    """Return the quantities outside the tolerance, which was fixed before the first trial."""
    # The age of a cached answer is random, so half its lifetime is allowed in addition.
    half_lives_s = {"go": 2.5, "go-keepalive": 2.5, "java": 15}
    phase_s = half_lives_s.get(caller, 0) if scenario == "rewrite-hang" else 0
    return [
        key
        for key in QUANTITIES
        if abs(predicted[key] - real[key])
        > (0.15 if key.startswith("share") else max(4, 0.2 * real[key]) + phase_s)
    ]


if __name__ == "__main__":
    scenarios, callers = (argument.split(",") for argument in sys.argv[1:])
    writer = csv.writer(sys.stdout, lineterminator="\n")
    writer.writerow(("scenario", "caller", *QUANTITIES))
    writer.writerows((s, c, *predict(s, c).values()) for s in scenarios for c in callers)
