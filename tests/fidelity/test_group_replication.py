"""Test Group Replication against measured failures of MySQL 8.4 (``data/mysql-group``)."""

import csv
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from math import inf
from pathlib import Path
from statistics import median
from typing import Final
from unittest.mock import patch

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.models.assembly.design.design import DesignSpec
from sengu.models.mysql_router.router import Router
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.measured_samples import is_alike
from tests.validation.comparison import Comparison

TRIALS: Final = 12
OBSERVED_S: Final = 75

EXPEL_TIMEOUTS: Final = {"default": "5s", "expel-0": "0s", "expel-30": "30s"}
FAULTS: Final = {
    "killed": "kill mysql@a at 10s",
    "killed-1s": "restart mysql@a at 10s after 1s",
    "host-silent": "isolate a at 10s for 60s",
    "partition": "cut a-b at 10s for 60s; cut a-c at 10s for 60s",
    "hung-3s": "hang mysql@a at 10s for 3s",
    "hung-8s": "hang mysql@a at 10s for 8s",
    "hung-20s": "hang mysql@a at 10s for 20s",
    "two-silent": "isolate b at 10s for 60s; isolate c at 10s for 60s",
}
COMPARED: Final = (
    *(("default", fault) for fault in FAULTS),
    *(("expel-0", "killed"), ("expel-0", "host-silent"), ("expel-30", "killed")),
)
STEPS: Final = ("removed", "old_told", "gap_router", "gap_proxy", "down_router")
"""The compared columns of ``trials.csv``, in seconds.

``removed`` is the time until the failed member is expelled, and ``old_told`` until that member logs
its expulsion. ``gap_*`` is the longest write outage and ``down_*`` the total, through the
Router-like client (``router``) or HAProxy (``proxy``).
"""


def make_design(setting: str) -> DesignSpec:
    """Return the measured design, with a Router-like client and one behind HAProxy."""
    use = {"write-rate": "12.5/s", "connect-timeout": "1s", "read-timeout": "1s"}
    use["retry-interval"] = "100ms"
    proxied = {"resolver": "fixed", "haproxy": "db"}
    return sengu.design(
        {
            "title": "measured",
            "hosts": {host: {"site": "lan", "boot": "0s"} for host in "abck"},
            "network": {"within-site": "25us"},
            "group-replication": {
                "db": {
                    "members": ["a", "b", "c"],
                    "group-replication-member-expel-timeout": EXPEL_TIMEOUTS[setting],
                }
            },
            "mysql-router": {"db": {"hosts": ["k"], "connect-timeout": "500ms"}},
            "haproxy": {
                "proxy": {
                    "hosts": ["k"],
                    "timeout-connect": "4s",
                    "timeout-server": "30min",
                    "listen": {
                        "db": {
                            "check": "httpchk",
                            "uri": "/primary",
                            "on-marked-down": "shutdown-sessions",
                        }
                    },
                }
            },
            "applications": {
                "router": {
                    "instances": {"router": "k"},
                    "traffic": "internal",
                    "stores": {"db": {"resolver": "router", **use}},
                },
                "proxy": {
                    "instances": {"proxy": "k"},
                    "traffic": "internal",
                    "stores": {"db": {**proxied, **use}},
                },
            },
        }
    ).spec


@contextmanager
def use_fixed_query_order() -> Iterator[None]:
    """Query the members in their listed order, like the lab's client and unlike Router."""
    listed = property(lambda router: [*router.store.servers.values()])
    with patch.object(Router, "query_order", listed):
        yield


def read_table(name: str) -> list[dict[str, str]]:
    """Return one table of the measured trials."""
    file = Path(__file__).parent / "data/mysql-group" / name
    with file.open(encoding="utf-8", newline="") as lines:
        return [*csv.DictReader(lines)]


@cache
def read_measurements(setting: str, fault: str) -> list[dict[str, str]]:
    """Return the trials with real groups."""
    return [
        row
        for row in read_table("trials.csv")
        if (row["setting"], row["fault"]) == (setting, fault)
    ]


@cache
@use_fixed_query_order()
def simulate_trials(setting: str, fault: str) -> list[dict[str, float]]:
    """Return the simulated trials; ``fault`` is a key of `FAULTS`, or a script."""
    spec = make_design(setting)
    script = parse_script(spec, tuple(FAULTS.get(fault, fault).split("; ")))
    rows = []
    for number in range(TRIALS):
        waits: dict[str, list[float]] = {"router": [], "proxy": []}

        def attach_meters(trial: Trial, waits: dict[str, list[float]] = waits) -> None:
            for name, gaps_s in waits.items():
                _record_gaps(trial, name, gaps_s)

        trial = run_trial(
            TrialConfig(spec, script, from_seconds(190), replication=number), attach_meters
        )
        longest = {f"gap_{name}": max(gaps_s, default=0.0) for name, gaps_s in waits.items()}
        totals = {f"down_{name}": sum(gaps_s) for name, gaps_s in waits.items()}
        rows.append(_find_step_times(trial) | longest | totals)
    return rows


def _record_gaps(trial: Trial, name: str, waits: list[float]) -> None:
    """Record each write gap of over 0.5 s, as the lab does."""
    (pool,) = trial.world.applications[name][0].pools
    served = StateMeter(
        trial.world.kernel, f"test/{name}", lambda: pool.write_target is not None, initial=True
    )

    def on_interval(is_served: bool, begin_ns: int, end_ns: int) -> None:
        if not is_served and to_seconds(end_ns - begin_ns) > 0.5:
            waits.append(to_seconds(end_ns - begin_ns))

    served.listen(on_interval)


def _find_step_times(trial: Trial) -> dict[str, float]:
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    named = {"removed": "expelled", "old_told": "was-expelled", "online": "online"}
    return {column: event.at_s for column, name in named.items() if (event := log.first(name))}


def compare_column(setting: str, fault: str, column: str) -> Comparison:
    """Compare one column; an event that never happened counts as infinitely late."""
    real = [float(row[column] or "inf") for row in read_measurements(setting, fault)]
    model = [row.get(column, inf) for row in simulate_trials(setting, fault)]
    return Comparison(column, real, model)


@pytest.mark.parametrize(("setting", "fault"), COMPARED)
def test_each_step_matches_the_measurement(setting: str, fault: str) -> None:
    """If this fails, a group lacks a primary for longer or shorter than a real one."""
    rows = [compare_column(setting, fault, column) for column in STEPS]
    misses = [row for row in rows if not is_alike(row)]
    assert not {row.column: (median(row.real), median(row.simulated)) for row in misses}


@pytest.mark.parametrize(
    ("setting", "fault", "script", "back_s"),
    [
        ("default", "killed-1s", "killed-1s", 1),
        ("default", "host-silent", "host-silent", 60),
        ("default", "partition", "partition", 60),
        ("default", "secondary-silent", "isolate b at 10s for 30s", 30),
        # The lab started a killed member 2 to 3 s after writes through HAProxy had resumed.
        ("default", "killed", "restart mysql@a at 10s after 27s", 27),
        ("expel-30", "killed", "restart mysql@a at 10s after 42s", 42),
    ],
)
def test_a_member_rejoins_as_measured(setting: str, fault: str, script: str, back_s: float) -> None:
    """If this fails, a group lacks redundancy for longer or shorter than a real one."""
    real = [float(row["rejoined"]) for row in read_measurements(setting, fault)]
    model = [row["online"] - back_s for row in simulate_trials(setting, script)]
    assert is_alike(Comparison("rejoined", real, model))


def test_a_graceful_stop_interrupts_router_as_measured() -> None:
    """If this fails, stopping the primary looks cheaper than it is.

    Router queries the primary first. The lab's client did so in the slower half of the trials.
    """
    real = sorted(float(row["gap_router"]) for row in read_measurements("default", "stopped"))
    model = [row["gap_router"] for row in simulate_trials("default", "down mysql@a at 10s for 1h")]
    assert median(model) == pytest.approx(median(real[len(real) // 2 :]), abs=0.5)


@use_fixed_query_order()
def test_a_silent_secondary_stalls_writes_repeatedly() -> None:
    """If this fails, the loss of a secondary's host looks harmless."""
    real = [0.0, 0.0]
    for row in read_table("secondary-gone.csv"):
        if float(row["began_s"]) < OBSERVED_S:
            real[int(row["trial"])] += float(row["lasted_s"])
    spec = make_design("default")
    waits: list[float] = []
    script = parse_script(spec, (f"isolate b at 10s for {OBSERVED_S}s",))
    config = TrialConfig(spec, script, from_seconds(OBSERVED_S + 10))
    run_trial(config, lambda trial: _record_gaps(trial, "router", waits))
    assert sum(waits) == pytest.approx(sum(real) / 2, rel=0.25)
