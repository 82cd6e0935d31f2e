"""Test Patroni on the Kubernetes API against measured failures (``data/patroni-kubernetes-real``).

The times depend on when the leader last renewed its annotations before the fault, so they are
counted from that renewal.
"""

import csv
from pathlib import Path
from statistics import mean, median

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.patroni.store_failover import PatroniCluster
from sengu.sim.clock import from_seconds

DATA = Path(__file__).parent / "data" / "patroni-kubernetes-real" / "trials.csv"
TRIALS = 8

Row = dict[str, str]


def read_measurements(setting: str, fault: str) -> list[Row]:
    with DATA.open(newline="", encoding="utf-8") as file:
        return [
            row
            for row in csv.DictReader(file)
            if (row["setting"], row["fault"]) == (setting, fault)
        ]


def simulate_trials(fault: str, *sets: str, trials: int = TRIALS) -> list[tuple[Trial, float]]:
    """Return trials, each with the seconds from the leader's last renewal to the fault."""
    _, design = load_design("patroni-kubernetes", sets)
    script, results = parse_script(design, (fault,)), list[tuple[Trial, float]]()
    for replication in range(trials):
        renewed: list[int] = []

        def record_renewals(trial: Trial, renewed: list[int] = renewed) -> None:
            (cluster,) = trial.world.managers.values()
            assert isinstance(cluster, PatroniCluster)
            grid = cluster.patronis["a"].grid
            assert grid is not None
            renewed.append(grid.last_tick_at_or_before(trial.fault_ns) or 0)

        trial = run_trial(
            TrialConfig(design, script, from_seconds(200), 0, replication), record_renewals
        )
        results.append((trial, (trial.fault_ns - renewed[0]) / 1e9))
    return results


def get_outage_s(trial: Trial) -> float:
    """Return the length of the write outage."""
    return trial.class_seconds().get("down", 0.0)


def test_a_failover_ends_a_fixed_time_after_the_last_renewal() -> None:
    """If this fails, another member becomes primary sooner or later than measured."""
    real = [
        float(row["first_write"]) + float(row["since_renewal"])
        for row in read_measurements("default", "host-silent")
    ]
    simulated_s = [
        get_outage_s(trial) + since_s
        for trial, since_s in simulate_trials("isolate a at 1s for 60s")
    ]
    assert median(simulated_s) == pytest.approx(median(real), abs=1.5)


def test_a_primary_without_the_api_steps_down_before_another_takes_over() -> None:
    """If this fails, two primaries accept writes, or the outage is longer than measured."""
    real = [float(row["gap_direct"]) for row in read_measurements("default", "cut-from-api")]
    trials = [trial for trial, _ in simulate_trials("cut a-k at 1s for 60s")]
    assert median(map(get_outage_s, trials)) == pytest.approx(median(real), abs=0.8)
    assert not any(trial.class_seconds().get("split-brain") for trial in trials)


def test_an_api_outage_stops_healthy_databases() -> None:
    """If this fails, a one-minute API outage stops no writes, or more than measured."""
    rows = read_measurements("default", "api-away")
    real = [float(row["demote_decided"]) + float(row["since_renewal"]) for row in rows]
    trials = simulate_trials("kill kube-apiserver@k at 1s")
    demoted = [
        demotion.at_s + since_s
        for trial, since_s in trials
        if (demotion := EventLog(trial.world.trace.records, trial.fault_ns).first("demoting-self"))
    ]
    assert len(demoted) == TRIALS
    assert median(demoted) == pytest.approx(median(real), abs=0.7)


@pytest.mark.parametrize("fault", ["isolate k at 1s for 60s", "cut a-k at 1s for 60s"])
def test_failsafe_mode_prevents_the_outage(fault: str) -> None:
    """If this fails, the advice to enable failsafe_mode does not help."""
    trials = simulate_trials(fault, "patroni.pg.failsafe-mode=yes")
    assert max(get_outage_s(trial) for trial, _ in trials) < 0.5


SERVICE = (
    "endpoint.pg={provider: kubernetes}",
    "applications.app.stores.pg.resolver=endpoint",
    "applications.app.stores.pg.leaves-on-read-only=yes",
)
"""The measured client of the Service, which reconnects after any error."""


def test_kube_proxy_updates_an_address_at_most_once_a_second() -> None:
    """If this fails, a switchover delays the clients of a Service no more than direct ones."""
    rows = read_measurements("default", "switchover")
    real = median(float(row["gap_service"]) - float(row["gap_direct"]) for row in rows)
    direct, served = (
        median(get_outage_s(trial) for trial, _ in simulate_trials("switchover pg at 1s", *sets))
        for sets in ((), SERVICE)
    )
    assert served - direct == pytest.approx(real, abs=0.4)


@pytest.mark.slow
def test_after_an_api_outage_the_leader_is_random_and_the_service_lags() -> None:
    """If this fails, the leader always changes, or clients find the new one a minute too early."""
    real = [
        float(row["gap_service"])
        for row in read_measurements("default", "api-away")
        if row["moved"] == "1"
    ]
    trials = [
        trial for trial, _ in simulate_trials("kill kube-apiserver@k at 1s", *SERVICE, trials=24)
    ]
    moved = [trial for trial in trials if not trial.world.stores["pg"].first_master.accepts_writes]
    assert 6 <= len(moved) <= 20
    assert median(map(get_outage_s, moved)) == pytest.approx(median(real), rel=0.15)


def test_after_a_silent_api_server_the_service_finds_a_new_leader_late() -> None:
    """If this fails, kube-proxy keeps its watch through a minute of silence."""
    rows = [row for row in read_measurements("default", "api-silent") if row["moved"] == "1"]
    real = [float(row["gap_service"]) - float(row["gap_direct"]) for row in rows]
    direct, served = (
        simulate_trials("isolate k at 1s for 60s", *sets, trials=16) for sets in ((), SERVICE)
    )
    lags = [
        get_outage_s(service_trial) - get_outage_s(direct_trial)
        for (direct_trial, _), (service_trial, _) in zip(direct, served, strict=True)
        if not service_trial.world.stores["pg"].first_master.accepts_writes
    ]
    assert max(lags) == pytest.approx(max(real), abs=3)
    assert mean(lags) == pytest.approx(mean(real), abs=2)
