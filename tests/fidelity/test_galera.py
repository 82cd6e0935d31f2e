"""Test the Galera model against measured failures of real clusters (``data/galera``)."""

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
"""The injected faults of each measured scenario.

A killed or stopped node stays down, because the measuring clients had stopped before its restart.
"""
STEPS: Final = ("unreachable_1", "removed", "gap_2", "down_2", "gap_local", "gap_proxy")
"""The compared columns of ``trials.csv``, in seconds.

``unreachable_1`` is the time until a node is suspected, and ``removed`` until it leaves the view.
``gap_*`` is the longest write outage and ``down_*`` the total: at the second node (``2``), at the
first node (``local``), or through HAProxy (``proxy``).
"""
NOT_COMPARED: Final = {
    # The lab's agent gives up on a hung node after 1 s; HAProxy's own timeout is 2 s.
    ("hung-20s", "gap_proxy"),
    # No client was connected to the failed node.
    *((fault, "gap_local") for fault in ("killed", "stopped")),
}


def make_design() -> DesignSpec:
    """Return the design of the measured clusters, with a client behind HAProxy."""
    listen = {"check": "httpchk", "uri": "/", "on-marked-down": "shutdown-sessions"}
    return sengu.design(
        {
            "title": "measured",
            "hosts": {host: {"site": "lan", "boot": "0s"} for host in "abck"},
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
def read_measurements(fault: str) -> list[dict[str, str]]:
    """Return the trials with real clusters."""
    file = Path(__file__).parent / "data/galera/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        return [row for row in csv.DictReader(lines) if row["fault"] == fault]


@cache
def simulate_trials(fault: str) -> list[dict[str, float]]:
    """Return the simulated trials."""
    spec = make_design()
    script = parse_script(spec, tuple(FAULTS.get(fault, fault).split("; ")))
    rows = []
    for number in range(TRIALS):
        gaps: dict[str, list[float]] = {"2": [], "local": [], "proxy": []}

        def attach_meters(trial: Trial, gaps: dict[str, list[float]] = gaps) -> None:
            _record_gaps(trial, gaps)

        trial = run_trial(
            TrialConfig(spec, script, from_seconds(90), replication=number), attach_meters
        )
        longest = {f"gap_{name}": max(gaps_s, default=0.0) for name, gaps_s in gaps.items()}
        totals = {f"down_{name}": sum(gaps_s) for name, gaps_s in gaps.items()}
        rows.append(_find_step_times(trial) | longest | totals)
    return rows


def _record_gaps(trial: Trial, gaps: dict[str, list[float]]) -> None:
    """Record each write gap of over 0.5 s, at two nodes and at the client."""
    (pool,) = trial.world.applications["proxy"][0].pools
    nodes = trial.world.stores["db"].servers
    predicates = {
        "2": lambda: nodes["mysql@b"].accepts_writes,
        "local": lambda: nodes["mysql@a"].accepts_writes,
        "proxy": lambda: pool.write_target is not None,
    }
    for name, predicate in predicates.items():

        def on_interval(is_served: bool, begin_ns: int, end_ns: int, name: str = name) -> None:
            lasted_s = to_seconds(end_ns - begin_ns)
            if not is_served and lasted_s > 0.5:
                gaps[name].append(lasted_s)

        StateMeter(trial.world.kernel, f"test/{name}", predicate, initial=True).listen(on_interval)


def _find_step_times(trial: Trial) -> dict[str, float]:
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    events = {
        "unreachable_1": log.first("suspects"),
        "removed": log.first("view", members=2, status="primary"),
    }
    return {column: event.at_s for column, event in events.items() if event}


def compare_column(fault: str, column: str) -> Comparison:
    """Compare one column; an event that never happened counts as infinitely late."""
    real = [float(row[column] or "inf") for row in read_measurements(fault)]
    model = [row.get(column, inf) for row in simulate_trials(fault)]
    return Comparison(column, real, model)


@pytest.mark.parametrize("fault", FAULTS)
def test_each_step_matches_the_measurement(fault: str) -> None:
    """If this fails, a write outage is longer or shorter than on a real cluster."""
    columns = [step for step in STEPS if (fault, step) not in NOT_COMPARED]
    rows = [compare_column(fault, column) for column in columns]
    misses = [row for row in rows if not is_alike(row)]
    assert not {row.column: (median(row.real), median(row.simulated)) for row in misses}


def test_a_joining_node_stalls_the_cluster_as_measured() -> None:
    """If this fails, the cost of a restart differs from that on real servers."""
    file = Path(__file__).parent / "data/mysql-sheets/galera-restarts.csv"
    rows = csv.DictReader(file.read_text(encoding="utf-8").splitlines())
    real = [float(row["start_s"]) for row in rows if row["setting"] == "default"]
    model = [row["down_2"] for row in simulate_trials("down mysql@c at 10s for 5s")]
    assert abs(mean(real) - mean(model)) < 0.3
