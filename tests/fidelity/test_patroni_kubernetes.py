"""Patroni with the Kubernetes API against measured failures of real clusters.

Measured: ``data/patroni-kubernetes-real``. Times there hang on how long before the fault the leader
had renewed its annotations, so they are compared from that renewal on.
"""

from __future__ import annotations

import csv
from pathlib import Path
from statistics import mean, median

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import Trial, TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.models.patroni.patronis import PatroniCluster
from sengu.sim.clock import from_seconds

DATA = Path(__file__).parent / "data" / "patroni-kubernetes-real" / "trials.csv"
TRIALS = 8

Row = dict[str, str]


def measured(setting: str, fault: str) -> list[Row]:
    with DATA.open(newline="", encoding="utf-8") as file:
        return [
            row
            for row in csv.DictReader(file)
            if (row["setting"], row["fault"]) == (setting, fault)
        ]


def simulated(fault: str, *sets: str, trials: int = TRIALS) -> list[tuple[Trial, float]]:
    """Trials, each with how long before its fault the leader had renewed its annotations, s."""
    _, design = load_design("patroni-kubernetes", sets)
    script, found = parse_script(design, (fault,)), list[tuple[Trial, float]]()
    for replication in range(trials):
        renewed: list[int] = []

        def note(trial: Trial, renewed: list[int] = renewed) -> None:
            (cluster,) = trial.world.managers.values()
            assert isinstance(cluster, PatroniCluster)
            grid = cluster.patronis["a"].grid
            assert grid is not None
            renewed.append(grid.until(trial.fault_ns) or 0)

        trial = run_trial(TrialConfig(design, script, from_seconds(200), 0, replication), note)
        found.append((trial, (trial.fault_ns - renewed[0]) / 1e9))
    return found


def away_s(trial: Trial) -> float:
    """How long nobody could write."""
    return trial.class_seconds().get("down", 0.0)


def test_a_silent_host_costs_a_fixed_time_since_the_last_renewal() -> None:
    """If this fails, somebody else becomes the primary sooner or later than in reality."""
    real = [
        float(row["first_write"]) + float(row["since_renewal"])
        for row in measured("default", "host-silent")
    ]
    ours = [away_s(trial) + since_s for trial, since_s in simulated("isolate a at 1s for 60s")]
    assert median(ours) == pytest.approx(median(real), abs=1.5)


def test_a_primary_without_the_api_steps_down_before_another_takes_over() -> None:
    """If this fails, two primaries take writes, or none does for longer than in reality."""
    real = [float(row["gap_direct"]) for row in measured("default", "cut-from-api")]
    trials = [trial for trial, _ in simulated("cut a-k at 1s for 60s")]
    assert median(map(away_s, trials)) == pytest.approx(median(real), abs=0.8)
    assert not any(trial.class_seconds().get("split-brain") for trial in trials)


def test_an_api_server_that_is_away_stops_healthy_databases() -> None:
    """If this fails, a minute without the API server costs no writes, or more than in reality."""
    rows = measured("default", "api-away")
    real = [float(row["demote_decided"]) + float(row["since_renewal"]) for row in rows]
    trials = simulated("kill kube-apiserver@k at 1s")
    demoted = [
        found.at_s + since_s
        for trial, since_s in trials
        if (found := EventLog(trial.world.trace.records, trial.fault_ns).first("demoting-self"))
    ]
    assert len(demoted) == TRIALS
    assert median(demoted) == pytest.approx(median(real), abs=0.7)


@pytest.mark.parametrize("fault", ["isolate k at 1s for 60s", "cut a-k at 1s for 60s"])
def test_with_failsafe_mode_nothing_stops(fault: str) -> None:
    """If this fails, the advice to set it is worth nothing."""
    trials = simulated(fault, "patroni.pg.failsafe-mode=yes")
    assert max(away_s(trial) for trial, _ in trials) < 0.5


SERVICE = (
    "endpoint.pg={provider: kubernetes}",
    "applications.app.stores.pg.resolver=endpoint",
    "applications.app.stores.pg.leaves-on-read-only=yes",
)
"""The measured client of the Service, which connects anew after any error."""


def test_kube_proxy_takes_a_new_address_at_most_once_a_second() -> None:
    """If this fails, a switchover costs the clients of a Service no more than others."""
    rows = measured("default", "switchover")
    real = median(float(row["gap_service"]) - float(row["gap_direct"]) for row in rows)
    direct, served = (
        median(away_s(trial) for trial, _ in simulated("switchover pg at 1s", *sets))
        for sets in ((), SERVICE)
    )
    assert served - direct == pytest.approx(real, abs=0.4)


@pytest.mark.slow
def test_after_an_outage_of_the_api_luck_decides_who_leads_and_the_service_lags() -> None:
    """If this fails, the leader always moves, or its clients find it a minute too early."""
    real = [
        float(row["gap_service"]) for row in measured("default", "api-away") if row["moved"] == "1"
    ]
    trials = [trial for trial, _ in simulated("kill kube-apiserver@k at 1s", *SERVICE, trials=24)]
    moved = [one for one in trials if not one.world.stores["pg"].first_master.accepts_writes]
    assert 6 <= len(moved) <= 20
    assert median(map(away_s, moved)) == pytest.approx(median(real), rel=0.15)


def test_after_a_silent_api_server_the_service_finds_a_new_leader_late() -> None:
    """If this fails, kube-proxy seems to keep its watch through a minute of silence."""
    rows = [row for row in measured("default", "api-silent") if row["moved"] == "1"]
    real = [float(row["gap_service"]) - float(row["gap_direct"]) for row in rows]
    direct, served = (
        simulated("isolate k at 1s for 60s", *sets, trials=16) for sets in ((), SERVICE)
    )
    lags = [
        away_s(through) - away_s(plain)
        for (plain, _), (through, _) in zip(direct, served, strict=True)
        if not through.world.stores["pg"].first_master.accepts_writes
    ]
    assert max(lags) == pytest.approx(max(real), abs=3)
    assert mean(lags) == pytest.approx(mean(real), abs=2)
