"""Failures of real Galera clusters, as they were measured (``data/galera``)."""

from __future__ import annotations

import csv
from functools import cache
from math import inf
from pathlib import Path
from statistics import mean, median
from typing import Final

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.measured_samples import is_alike
from tests.validation.comparison import Comparison

TRIALS: Final = 16


_RESTART: Final = "restart mysql@{} at 10s after 5s"
FAULTS: Final = {
    "killed": "kill mysql@a at 10s",
    "stopped": "down mysql@a at 10s for 10min",
    "host-silent": "isolate a at 10s for 30s",
    "partition": "cut a-b at 10s for 30s; cut a-c at 10s for 30s",
    "hung-3s": "hang mysql@a at 10s for 3s",
    "hung-20s": "hang mysql@a at 10s for 20s",
    "two-silent": "isolate b at 10s for 30s; isolate c at 10s for 30s",
    "all-killed": "; ".join(map(_RESTART.format, "abc")),
}
"""The clients had ended when a node that was killed or stopped was started again."""
STEPS: Final = ("unreachable_1", "removed", "gap_2", "down_2", "gap_local", "gap_proxy")
NOT_COMPARED: Final = {
    # The lab's agent gives a node that hangs up after 1 s, and HAProxy's own time-out is 2 s.
    ("hung-20s", "gap_proxy"),
    # Nobody was on the node that was gone.
    *((fault, "gap_local") for fault in ("killed", "stopped")),
}


def design() -> DesignSpec:
    """The measured clusters, with a client behind HAProxy."""
    listen = {"check": "httpchk", "uri": "/", "on-marked-down": "shutdown-sessions"}
    return sengu.design(
        {
            "title": "measured",
            "hosts": {one: {"site": "lan", "boot": "0s"} for one in "abck"},
            "network": {"within-site": "25us"},
            "galera": {"db": {"members": ["a", "b", "c"], "restart": None}},
            "haproxy": {
                "proxy": {
                    "hosts": ["k"],
                    "timeout-connect": "4s",
                    "timeout-server": "30min",
                    "listen": {"db": {**listen, "backup": ["b", "c"]}},
                }
            },
            "applications": {
                "proxy": {
                    "instances": {"proxy": "k"},
                    "traffic": "internal",
                    "stores": {
                        "db": {
                            "resolver": "fixed",
                            "haproxy": "db",
                            "write-rate": "12.5/s",
                            "connect-timeout": "1s",
                            "read-timeout": "1s",
                            "retry-interval": "100ms",
                        }
                    },
                },
            },
        }
    ).spec


@cache
def measured(fault: str) -> list[dict[str, str]]:
    """Return the trials with real clusters."""
    file = Path(__file__).parent / "data/galera/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        return [row for row in csv.DictReader(lines) if row["fault"] == fault]


@cache
def simulated(fault: str) -> list[dict[str, float]]:
    """The same in the model."""
    spec = design()
    script = parse_script(spec, tuple(FAULTS.get(fault, fault).split("; ")))
    rows = []
    for number in range(TRIALS):
        waits: dict[str, list[float]] = {"2": [], "local": [], "proxy": []}

        def meter(trial: Trial, waits: dict[str, list[float]] = waits) -> None:
            _note_waits(trial, waits)

        trial = run_trial(TrialConfig(spec, script, from_seconds(90), replication=number), meter)
        longest = {f"gap_{name}": max(found, default=0.0) for name, found in waits.items()}
        in_all = {f"down_{name}": sum(found) for name, found in waits.items()}
        rows.append(_steps(trial) | longest | in_all)
    return rows


def _note_waits(trial: Trial, waits: dict[str, list[float]]) -> None:
    """Note each time of more than half a second without writes, at two nodes and for the client."""
    (pool,) = trial.world.applications["proxy"][0].pools
    nodes = trial.world.stores["db"].servers
    looks = {
        "2": lambda: nodes["mysql@b"].accepts_writes,
        "local": lambda: nodes["mysql@a"].accepts_writes,
        "proxy": lambda: pool.writes_to is not None,
    }
    for name, look in looks.items():

        def note(is_served: bool, begin_ns: int, end_ns: int, name: str = name) -> None:
            lasted_s = to_seconds(end_ns - begin_ns)
            if not is_served and lasted_s > 0.5:
                waits[name].append(lasted_s)

        StateMeter(trial.world.kernel, f"test/{name}", look, initial=True).listen(note)


def _steps(trial: Trial) -> dict[str, float]:
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    found = {
        "unreachable_1": log.first("suspects"),
        "removed": log.first("view", members=2, status="primary"),
    }
    return {column: one.at_s for column, one in found.items() if one}


def compared(fault: str, column: str) -> Comparison:
    """One column of the table, measured and simulated; what never happened took forever."""
    real = [float(row[column] or "inf") for row in measured(fault)]
    model = [row.get(column, inf) for row in simulated(fault)]
    return Comparison(column, real, model)


@pytest.mark.parametrize("fault", FAULTS)
def test_each_step_comes_when_it_was_measured(fault: str) -> None:
    """If this fails, a cluster takes no writes for another time than a real one."""
    columns = [one for one in STEPS if (fault, one) not in NOT_COMPARED]
    rows = [compared(fault, column) for column in columns]
    wrong = [one for one in rows if not is_alike(one)]
    assert not {one.column: (median(one.real), median(one.simulated)) for one in wrong}


def test_a_node_that_starts_stops_all_as_was_measured() -> None:
    """If this fails, each restart costs another time than on real servers."""
    file = Path(__file__).parent / "data/mysql-sheets/galera-restarts.csv"
    rows = csv.DictReader(file.read_text(encoding="utf-8").splitlines())
    real = [float(row["start_s"]) for row in rows if row["setting"] == "default"]
    model = [row["down_2"] for row in simulated("down mysql@c at 10s for 5s")]
    assert abs(mean(real) - mean(model)) < 0.3
