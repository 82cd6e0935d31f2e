"""Test each step of a Redis Cluster failover against measurements (``data/redis-cluster``)."""

import csv
from collections.abc import Iterator
from functools import cache
from math import sqrt
from pathlib import Path
from typing import Final

import pytest

import sengu
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.models.assembly.design.design import DesignSpec
from sengu.sim.clock import NS_PER_S, from_seconds, to_seconds
from sengu.sim.metering import StateMeter
from tests.support.parameters import one_in
from tests.validation.comparison import Comparison

TRIALS: Final = 20
KS_CRITICAL_VALUE: Final = 1.95
"""The Kolmogorov-Smirnov critical value at a significance level of 0.001."""

MEDIAN_TOLERANCE_S: Final = 0.2
"""The measured clients retry every 50 ms, and the machine was busy."""

FAULT_DURATION_S: Final = 30.0
HOSTS: Final = {"A": "abc", "B": "abcdef"}
SHARDS: Final = {
    "A": [["a", "b"], ["b", "c"], ["c", "a"]],
    "B": [["a", "d"], ["b", "e"], ["c", "f"]],
}
OBSERVERS: Final = {"M2": ("cache-2@b",), "M3": ("cache-3@c",), "R1": ("cache-1@b", "cache-1@d")}

FAULTS: Final = {
    ("A", "killed"): ("kill cache-1@a at 10s",),
    ("A", "killed-1s"): ("restart cache-1@a at 10s after 1s",),
    ("A", "reboot"): ("shutdown a at 10s for 30s",),
    ("A", "host-silent"): ("isolate a at 10s for 30s",),
    ("A", "hung-20s"): ("hang cache-1@a at 10s for 20s",),
    ("B", "partition"): tuple(f"cut {a}-{b} at 10s for 30s" for a in "am" for b in "bcdefn"),
    ("B", "two-masters"): ("kill cache-1@a at 10s", "down b at 10s for 30s"),
}
UNREACHABLE_FAULTS: Final = frozenset({"host-silent", "partition", "reboot"})
"""Faults during which remote clients cannot reach the first master's host."""

STEPS: Final = ("M2_pfail", "M3_pfail", "fail", "state_fail", "started", "won", "gap_1", "gap_2")
"""The compared columns of ``trials.csv``, in seconds.

The first six are times since the fault: master 2 or 3 suspects the first master (``*_pfail``), it
is marked FAIL (``fail``), the cluster state becomes "fail" (``state_fail``), and the election
starts and is won. ``gap_1`` and ``gap_2`` are the longest write outages of shards 1 and 2.
"""


def make_design(setup: str, **more: object) -> DesignSpec:
    """Return the measured design: a client on each side of a partition, a thread per shard."""
    store = {"resolver": "cluster", "write-rate": "60/s", "client": "redis-py", "workers": 1}
    at = {"traffic": "internal", "restart": None, "stores": {"cache": store}}
    return sengu.design(
        {
            "title": "measured",
            "hosts": {host: {"site": "lan", "boot": "0s"} for host in HOSTS[setup] + "mn"},
            "network": {"within-site": "25us"},
            "redis-cluster": {
                "cache": {
                    "shards": SHARDS[setup],
                    "cluster-node-timeout": "5s",
                    "appendonly": "yes",
                    "save": "",
                    "restart": None,
                    **more,
                }
            },
            "applications": {
                "near": {"instances": {"near": "n"}, **at},
                "far": {"instances": {"far": "m"}, **at},
            },
        }
    ).spec


@cache
def read_measurements(setup: str, fault: str) -> list[dict[str, str]]:
    """Return the measured trials."""
    file = Path(__file__).parent / "data/redis-cluster/trials.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [*csv.DictReader(lines)]
    return [row for row in rows if (row["setup"], row["fault"]) == (setup, fault)]


@cache
def simulate_trials(setup: str, fault: str) -> list[dict[str, float]]:
    """Return the simulated trials."""
    spec = make_design(setup)
    script = parse_script(spec, FAULTS[setup, fault])
    rows = []
    for number in range(TRIALS):
        waits: dict[str, float] = {}

        def attach_meters(trial: Trial, waits: dict[str, float] = waits) -> None:
            for place, pool in enumerate(trial.world.applications["near"][0].pools, 1):
                _record_longest_wait(trial, f"py_gap_{place}", pool, waits)

        config = TrialConfig(spec, script, from_seconds(60), replication=number)
        rows.append(
            _make_row(run_trial(config, attach_meters), unreachable=fault in UNREACHABLE_FAULTS)
            | waits
        )
    return rows


def _record_longest_wait(trial: Trial, column: str, pool, waits: dict[str, float]) -> None:
    served = StateMeter(
        trial.world.kernel, f"test/{column}", lambda: pool.write_target is not None, initial=True
    )

    def on_interval(is_served: bool, begin_ns: int, end_ns: int) -> None:
        if not is_served:
            waits[column] = max(waits.get(column, 0.0), to_seconds(end_ns - begin_ns))

    served.listen(on_interval)


def _make_row(trial: Trial, *, unreachable: bool) -> dict[str, float]:
    log = EventLog(trial.world.trace.records, trial.fault_ns)
    row = {
        f"{column}_pfail": event.at_s
        for column, nodes in OBSERVERS.items()
        for event in log.find_all("possibly-failing", node="cache-1@a")
        if event.entity in nodes
    }
    named = {"fail": "failing", "started": "election-started", "won": "election-won"}
    for column, name in named.items():
        words = {"node": "cache-1@a"} if column == "fail" else {}
        if event := log.first(name, **words):
            row[column] = event.at_s
    others = (
        event for event in log.find_all("cluster-state-fail") if not event.entity.endswith("@a")
    )
    if event := next(others, None):
        row["state_fail"] = event.at_s
    for place in (1, 2):
        row[f"gap_{place}"] = _find_longest_gap_s(trial, f"cache-{place}", unreachable=unreachable)
    row["lost_direct"] = trial.writes_lost
    return row


def _find_longest_gap_s(trial: Trial, shard: str, *, unreachable: bool) -> float:
    """Return the longest time after the fault without a reachable server that accepts writes."""
    fault_ns, back_ns = trial.fault_ns, trial.fault_ns + from_seconds(FAULT_DURATION_S)

    def accepting_spans() -> Iterator[tuple[int, int]]:
        for address, server in trial.servers.items():
            if address.startswith(f"{shard}@"):
                for begin_ns, end_ns in server.accepting_intervals:
                    if unreachable and address.endswith("@a"):
                        yield begin_ns, min(end_ns, fault_ns)
                        yield max(begin_ns, back_ns), end_ns
                    else:
                        yield begin_ns, end_ns

    longest_ns, until_ns = 0, fault_ns
    for begin_ns, end_ns in sorted(accepting_spans()):
        if end_ns > begin_ns:
            longest_ns = max(longest_ns, begin_ns - until_ns)
            until_ns = max(until_ns, end_ns)
    return max(longest_ns, trial.end_ns - until_ns) / NS_PER_S


def compare_column(setup: str, fault: str, column: str) -> Comparison:
    """Compare one column of the table."""
    real = [float(row[column]) for row in read_measurements(setup, fault) if row[column]]
    model = [row[column] for row in simulate_trials(setup, fault) if column in row]
    return Comparison(column, real, model)


def is_alike(comparison: Comparison) -> bool:
    """Return whether the difference is within sampling error."""
    if not comparison.real or not comparison.simulated:
        return not comparison.real and not comparison.simulated
    real, model = len(comparison.real), len(comparison.simulated)
    critical_distance = KS_CRITICAL_VALUE * sqrt((real + model) / (real * model))
    return (
        abs(comparison.median_off) < MEDIAN_TOLERANCE_S or comparison.distance <= critical_distance
    )


@pytest.mark.parametrize(("setup", "fault"), one_in(3, FAULTS))
def test_each_step_matches_the_measurement(setup: str, fault: str) -> None:
    """If this fails, a shard is down for longer or shorter than in a real cluster."""
    rows = [compare_column(setup, fault, column) for column in STEPS]
    assert not [row.describe_intervals() for row in rows if not is_alike(row)]


ELECTION_TRIALS: Final = 8
LOST_MASTERS: Final = 10
MASTERS: Final = 30
MESSAGE_DELAY: Final = "4.5ms"
"""Half the duration of a measured election without fsyncs; the nodes shared a busy CPU."""


def read_elections(**filters: object) -> list[dict[str, str]]:
    """Return the measured elections that have these values."""
    file = Path(__file__).parent / "data/redis-cluster/elections.csv"
    with file.open(encoding="utf-8", newline="") as lines:
        rows = [*csv.DictReader(lines)]
    return [row for row in rows if all(row[key] == str(value) for key, value in filters.items())]


def count_second_elections(fsync_ms: str) -> float:
    """Return the mean number of a lost host's shards that need a second election."""
    replica_hosts = [f"r{number}" for number in range(LOST_MASTERS)]
    shards = [["lost", host] for host in replica_hosts] + [["kept"]] * (MASTERS - LOST_MASTERS)
    spec = sengu.design(
        {
            "title": "many masters",
            "hosts": {
                host: {"site": "lan", "fsync": f"{fsync_ms}ms"}
                for host in ("lost", "kept", *replica_hosts)
            },
            "network": {"within-site": MESSAGE_DELAY},
            "redis-cluster": {"cache": {"shards": shards, "cluster-node-timeout": "2s"}},
            "applications": {"app": {"instances": ["kept"], "stores": ["cache"]}},
        }
    ).spec
    script = parse_script(spec, ("down lost at 10s",))
    late = 0
    for number in range(ELECTION_TRIALS):
        trial = run_trial(TrialConfig(spec, script, from_seconds(17), replication=number))
        log = EventLog(trial.world.trace.records, trial.fault_ns)
        late += LOST_MASTERS - len([*log.find_all("election-won")])
    return late / ELECTION_TRIALS


@pytest.mark.parametrize("fsync_ms", ["0", pytest.param("3.5", marks=pytest.mark.slow)])
def test_elections_collide_as_often_as_measured(fsync_ms: str) -> None:
    """If this fails, the loss of many masters at once looks shorter or longer than it is."""
    rows = read_elections(masters=MASTERS, fsync_ms=fsync_ms)
    measured = sum(not row["won_s"] for row in rows) / len({row["trial"] for row in rows})
    # By chance, two such means (of 14 and 8 trials) differ by 1 or more in one of 30 cases.
    assert abs(count_second_elections(fsync_ms) - measured) < 1


@pytest.mark.parametrize("version", ["5.0.9", "7.0.15"])
def test_a_killed_master_is_replaced_as_measured_for_its_version(version: str) -> None:
    """If this fails, an old cluster is judged by the rules of a new one."""
    real = [
        float(row["won_s"]) for row in read_elections(masters=3, version=version) if row["won_s"]
    ]
    spec = make_design("B", version=version, shards=[["a", "d"], ["b"], ["c"]])
    script = parse_script(spec, ("kill cache-1@a at 10s",))
    won = []
    for number in range(TRIALS):
        trial = run_trial(TrialConfig(spec, script, from_seconds(40), replication=number))
        log = EventLog(trial.world.trace.records, trial.fault_ns)
        won.append(max(event.at_s for event in log.find_all("election-won")))
    assert abs(Comparison("won", real, won).median_off) < 0.5
    assert max(won) == pytest.approx(max(real), abs=1.5)
