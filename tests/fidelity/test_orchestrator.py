"""Test the Orchestrator model against measured failures of real servers (``data/orchestrator``)."""

import csv
from functools import cache, partial
from math import inf
from pathlib import Path
from statistics import median
from typing import Any, Final

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.sim.clock import from_seconds, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.measured_samples import is_alike
from tests.validation.comparison import Comparison

TRIALS: Final = 16
MAX_TIMER_LAG_S: Final = 0.02
"""The maximum timer lag of a valid trial; beyond it, the machine was too busy."""

LAB_DESIGN: Final = {
    "hosts": {host: {"site": "lan", "boot": "0s"} for host in "abck"},
    "network": {"within-site": "25us"},
    "mysql": {
        "db": {
            "source": "a",
            "replicas": ["b", "c"],
            "io-thread-lag": "1ms",
            "sql-thread-lag": "1ms",
            "read-only": "yes",
            "restart": None,
        }
    },
    "orchestrator": {"db": ["k"]},
    "haproxy": {
        "proxy": {
            "hosts": ["k"],
            "timeout-connect": "4s",
            "timeout-server": "30min",
            "listen": {"db": {"on-marked-down": "shutdown-sessions"}},
        }
    },
    "applications": {
        "proxy": {
            "instances": ["k"],
            "traffic": "internal",
            "stores": {"db": {"write-rate": "12.5/s", "retry-interval": "100ms"}},
        }
    },
}
_SHORT_TIMEOUTS: Final = ("mysql.db.replica-net-timeout=4s", "mysql.db.source-connect-retry=1s")
SETTINGS: Final = {
    "default": (),
    "quick": _SHORT_TIMEOUTS,
    "tuned": ("mysql.db.replica-net-timeout=10s", "orchestrator.db.instance-poll-seconds=2s"),
    "lag-query": ("orchestrator.db.replication-lag-query=yes",),
    "raft": (*_SHORT_TIMEOUTS, "orchestrator.db.hosts=[a, b, c]"),
    "writable": (*_SHORT_TIMEOUTS, "orchestrator.db.recover-non-writeable-master=yes"),
    "semi-sync": (
        *_SHORT_TIMEOUTS,
        *(f"mysql.db.rpl-semi-sync-{side}-enabled=yes" for side in ("source", "replica")),
    ),
}
FAULTS: Final = {
    "killed": "kill mysql@a at 10s",
    "host-silent": "isolate a at 10s",
    "hung": "hang mysql@a at 10s",
    "partition": "cut a-b at 10s; cut a-c at 10s",
    "unwatched": "cut a-k at 10s for 30s",
    "with-replica": "isolate a at 10s; isolate b at 10s",
}
STEPS: Final = ("recovers", "promoted", "gap")
"""The compared columns of ``trials.csv``, in seconds.

``recovers`` is the time until the recovery starts, ``promoted`` until a replica is promoted, and
``gap`` is the longest write outage.
"""


@cache
def read_measurements() -> dict[tuple[str, str], list[dict[str, str]]]:
    """Return the trials with real servers, by setting and fault."""
    trials: dict[tuple[str, str], list[dict[str, str]]] = {}
    with (Path(__file__).parent / "data/orchestrator/trials.csv").open(encoding="utf-8") as lines:
        for row in csv.DictReader(lines):
            if row["fault"] in FAULTS and float(row["late"]) <= MAX_TIMER_LAG_S:
                trials.setdefault((row["setting"], row["fault"]), []).append(row)
    return trials


@cache
def simulate_trials(setting: str, fault: str) -> list[dict[str, Any]]:
    """Return the simulated trials."""
    spec = sengu.Design.of(LAB_DESIGN, SETTINGS[setting]).spec
    script = parse_script(spec, tuple(FAULTS[fault].split("; ")))
    rows = []
    for number in range(TRIALS):
        waits = [0.0]
        config = TrialConfig(spec, script, from_seconds(100), replication=number)
        trial = run_trial(config, partial(_record_gaps, waits))
        log = EventLog(trial.world.trace.records, trial.fault_ns)
        events = {"recovers": log.first("recover-dead-master"), "promoted": log.first("promoted")}
        row = {column: event.at_s for column, event in events.items() if event}
        rows.append(row | {"gap": max(waits)})
    return rows


def _record_gaps(waits: list[float], trial: Trial) -> None:
    (pool,) = trial.world.applications["proxy"][0].pools

    def on_interval(is_served: bool, begin_ns: int, end_ns: int) -> None:
        if not is_served:
            waits.append(to_seconds(end_ns - begin_ns))

    served = StateMeter(trial.world.kernel, "test", lambda: pool.write_target is not None, True)
    served.listen(on_interval)


SECOND_FAULTS: Final = {
    "killed-then-read-only": ("kill mysql@a at 10s", "restart mysql@b at 40s after 10ms"),
    "read-only-then-killed": ("restart mysql@a at 10s after 10ms", "kill mysql@a at 40s"),
    "leader-killed": ("kill mysql@a at 10s", "down orchestrator@a at 19s"),
}
"""A server that restarts at once comes back read-only."""


@pytest.mark.parametrize("fault", SECOND_FAULTS)
def test_a_recovery_blocks_the_next_one_as_measured(fault: str) -> None:
    """If this fails, sengu predicts a recovery that a real Orchestrator blocks for an hour."""
    with (Path(__file__).parent / "data/orchestrator/outcomes.csv").open(encoding="utf-8") as lines:
        real = {row["while_blocked"] for row in csv.DictReader(lines) if row["fault"] == fault}
    settings = SETTINGS["writable"]
    if fault == "leader-killed":
        settings = (*SETTINGS["raft"], "orchestrator.db.pre-failover-processes=10s")
    common = ("mysql.db.crash-recovery=0s", "orchestrator.db.promotion-rules={b: prefer}")
    spec = sengu.Design.of(LAB_DESIGN, (*settings, *common)).spec
    trial = run_trial(
        TrialConfig(spec, parse_script(spec, SECOND_FAULTS[fault]), from_seconds(100))
    )
    assert real == {str(len(trial.world.stores["db"].writable_masters))} == {"0"}


def compare_column(setting: str, fault: str, column: str) -> Comparison:
    """Compare one column; an event that never happened counts as infinitely late."""
    real = [float(row[column] or "inf") for row in read_measurements()[setting, fault]]
    return Comparison(
        column, real, [row.get(column, inf) for row in simulate_trials(setting, fault)]
    )


@pytest.mark.parametrize(("setting", "fault"), read_measurements())
def test_each_step_matches_the_measurement(setting: str, fault: str) -> None:
    """If this fails, a failover takes the wrong time, or occurs where a real one does not.

    With so few trials the Kolmogorov-Smirnov test cannot fail, so the medians must also be close.
    """
    for column in STEPS:
        comparison = compare_column(setting, fault, column)
        real, model = median(comparison.real), median(comparison.simulated)
        assert real == model == inf or (
            is_alike(comparison) and abs(real - model) < 2 + real / 5
        ), column
