"""Compare how a hung or crashed member rejoins with real MySQL groups and Galera clusters.

Each measured trial (``returns.csv`` in ``data/mysql-group`` and ``data/galera``) is replayed with
its own start-up time, which depends on the machine's load rather than on the protocol.
"""

import csv
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from statistics import median
from typing import Final

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter

Row = dict[str, str]
Times = dict[str, float]

OPTIONS: Final = {
    "expel-0": {"group-replication-member-expel-timeout": "0s"},
    "expel-30": {"group-replication-member-expel-timeout": "30s"},
    "patient": {"evs-suspect-timeout": "8s", "evs-inactive-timeout": "24s"},
    "inactive-30": {"evs-inactive-timeout": "30s"},
    "suspect-10": {"evs-suspect-timeout": "10s", "evs-inactive-timeout": "20s"},
    "suspect-7": {"evs-suspect-timeout": "7s"},
    "suspect-4": {"evs-suspect-timeout": "4s"},
}
FAULT_AT_S: Final = 5
FIRST_PREDICTED: Final = 300
"""Trials from this number on were measured after being predicted in ``predictions.csv``."""


def read_trials(system: str) -> list[Row]:
    """Return the trials that were measured after their prediction was recorded."""
    file = Path(__file__).parent / "data" / system / "returns.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [row for row in csv.DictReader(lines) if not row["readmitted"]]
    return [row for row in rows if int(row["trial"]) >= FIRST_PREDICTED]


def make_script(fault: str) -> tuple[str, ...]:
    """Translate a lab's fault name into a script."""
    if fault == "pair-started":
        return f"down mysql@a at {FAULT_AT_S}s for 3s", f"down mysql@c at {FAULT_AT_S + 1}s for 2s"
    match = re.fullmatch(r"(secondary-)?(hung|killed)-(.+)", fault)
    assert match is not None
    target = f"mysql@{'c' if match[1] else 'a'} at {FAULT_AT_S}s"
    hangs = match[2] == "hung"
    return (f"hang {target} for {match[3]}" if hangs else f"restart {target} after {match[3]}",)


def simulate(row: Row, runs: int) -> Iterator[Times]:
    """Yield the lab's columns for simulated runs of a trial; ``ready`` sets the start-up time."""
    is_galera, script = row["system"] == "galera", make_script(row["fault"])
    options = {"members": ["a", "b", "c"], **OPTIONS.get(row["setting"], {})}
    back_s = float(script[0].rpartition(" ")[2].removesuffix("s"))
    if row.get("ready") and row["fault"].startswith("killed"):
        # A Galera node is noticed by its peers half a second after it connects.
        start_s = float(row["ready"]) - back_s + 0.5 * is_galera
        options["start-time" if is_galera else "crash-recovery"] = f"{start_s:.3f}s"
    block = "galera" if is_galera else "group-replication"
    parts = {"hosts": ["a", "b", "c", "x"], block: {"db": options}, "applications": {"app": ["x"]}}
    design = sengu.design(parts).spec
    faults = parse_script(design, script)
    for replication in range(runs):
        config = TrialConfig(design, faults, from_seconds(100), replication=replication)
        yield _simulate_galera(config, back_s) if is_galera else _simulate_group(config, back_s)


def _simulate_group(config: TrialConfig, back_s: float) -> Times:
    admitted_ns: list[int] = []

    def watch(trial: Trial) -> None:
        members = trial.world.stores["db"].servers.values()
        meter = StateMeter(
            trial.world.kernel,
            "test/recovering",
            lambda: any(member.display_state == "recovering" for member in members),
            initial=False,
        )
        meter.listen(lambda state, from_ns, to_ns: admitted_ns.extend([from_ns] * state))

    trial = run_trial(config, watch)
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    events = {"old_told": "was-expelled", "elected": "primary-elected", "rejoined": "online"}
    times = {column: event.at_s for column, name in events.items() if (event := log.first(name))}
    times["rejoined"] -= back_s
    return times | {"admitted": to_seconds(admitted_ns[0] - trial.fault_ns)}


def _simulate_galera(config: TrialConfig, back_s: float) -> Times:
    pauses_s: list[float] = []

    def on_interval(accepts: bool, from_ns: int, to_ns: int) -> None:
        if not accepts and to_seconds(to_ns - from_ns) > 0.5:
            pauses_s.append(to_seconds(to_ns - from_ns))

    def watch(trial: Trial) -> None:
        node = trial.world.stores["db"].servers["mysql@b"]
        StateMeter(trial.world.kernel, "test/b", lambda: node.accepts_writes, True).listen(
            on_interval
        )

    trial = run_trial(config, watch)
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    full_view = log.first("view", members=3, status="primary")
    assert full_view is not None
    rejoined_s = max(event.at_s for event in log.find_all("synced")) - back_s
    return {"admitted": full_view.at_s, "rejoined": rejoined_s, "down_3": sum(pauses_s)}


@cache
def replay_trials(system: str) -> list[tuple[Row, list[Times]]]:
    return [(row, [*simulate(row, runs=3)]) for row in read_trials(system)]


def compute_errors_s(system: str, column: str, faults: str = "") -> list[float]:
    """Return how far the simulated median is from each trial whose fault contains ``faults``."""
    return [
        abs(median(run[column] for run in runs) - float(row[column]))
        for row, runs in replay_trials(system)
        if row[column] and faults in row["fault"]
    ]


@pytest.mark.parametrize("column", ["old_told", "elected"])
def test_a_hung_member_is_expelled_and_notices_at_the_measured_time(column: str) -> None:
    """If this fails, proxies route to an expelled primary for longer than measured."""
    assert max(compute_errors_s("mysql-group", column, "hung")) < 1.5


@pytest.mark.parametrize(
    ("system", "column", "faults", "median_s"),
    [
        ("mysql-group", "admitted", "hung", 1.0),
        ("mysql-group", "admitted", "killed", 3.0),
        ("galera", "admitted", "killed", 1.5),
        ("galera", "admitted", "pair", 2.0),
        ("galera", "down_3", "killed", 1.5),
    ],
)
def test_a_member_rejoins_at_the_measured_time(
    system: str, column: str, faults: str, median_s: float
) -> None:
    """If this fails, the time to rejoin, or the stall of the other members, is not as measured."""
    assert median(compute_errors_s(system, column, faults)) < median_s
