"""Test the Patroni model against real clusters (``data/patroni-real`` and ``data/own``)."""

from pathlib import Path

import numpy as np
import pytest

from sengu.experiments.results.statistics.rates import proportion
from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import from_seconds
from tests.support.parameters import slow_unless
from tests.validation.real_programs.patroni import compare
from tests.validation.real_programs.patroni_trials import (
    Setting,
    read_measurements,
    simulate_trials,
)
from tests.validation.real_programs.redis_measurements import read_measured

TRIALS = 60
OWN = Path(__file__).parent / "data" / "own"

DEFAULT_3_0 = Setting("3.0.2", "default")
DEFAULT_4_1 = Setting("4.1.5", "default")
QUICK_CASES = (
    (DEFAULT_3_0, "host-silent"),
    (DEFAULT_3_0, "partition"),
    (DEFAULT_4_1, "host-silent"),
    (DEFAULT_4_1, "patroni-killed"),
)

# A switchover takes 3 s, mostly CPU work, and the machine's load varied between trials.
CPU_BOUND_CASES = {(DEFAULT_4_1, "switchover"), (Setting("3.0.2", "fast-sync"), "switchover")}


@pytest.mark.parametrize("case", slow_unless(QUICK_CASES.__contains__, read_measurements()))
def test_failovers_match_the_measurement(case: tuple[Setting, str]) -> None:
    """If this fails, a failover step takes longer or shorter than with real Patroni."""
    report = compare(*case, read_measurements()[case], simulate_trials(*case, range(TRIALS)))
    if case not in CPU_BOUND_CASES:
        assert not report.missed


@pytest.mark.slow
def test_a_new_etcd_leader_restarts_the_lease() -> None:
    """If this fails, losing etcd's leader together with the primary adds no delay."""
    rows = read_measurements()[DEFAULT_3_0, "host-silent"]
    trials = simulate_trials(DEFAULT_3_0, "host-silent", range(TRIALS))

    def key_expiry_s(hit: str) -> list[float]:
        times_s = [
            row["key_gone"]
            for n, row in enumerate(trials)
            if rows[n % len(rows)]["etcd_leader_hit"] == hit
        ]
        return [float(value) for value in times_s]

    assert min(key_expiry_s("1")) > 30
    assert np.median(key_expiry_s("0")) < 29


def test_a_short_partition_causes_a_longer_outage() -> None:
    """If this fails, a demoted primary returns at once."""
    rows = read_measurements()[DEFAULT_3_0, "blip"]
    longest = max(float(row["silence"]) for row in rows)
    trials = simulate_trials(DEFAULT_3_0, "blip", range(TRIALS))
    assert max(float(row["gap_direct"]) for row in trials) > longest + 5


def test_after_a_long_isolation_the_old_primary_retakes_the_leader_key() -> None:
    """If this fails, the model of Patroni 3.0 loses fewer writes than the real program."""
    rows = read_measured(OWN, "patroni_long_silence")
    _, design = load_design("patroni-3-hosts", DEFAULT_3_0.overrides)
    taken_back = 0
    for replication, row in enumerate(2 * rows):
        script = parse_script(design, (f"isolate a at 1s for {row['returned']}s",))
        trial = run_trial(TrialConfig(design, script, from_seconds(150), 0, replication))
        log = EventLog(trial.world.trace.records, trial.fault_ns)
        if back := log.first("promoted", entity="patroni@a"):
            taken_back += 1
            # The real Patroni needed 2 to 6 s.
            assert 0 < back.at_s - float(row["returned"]) < 8
            # The lab had three writers; the model has one.
            assert trial.writes_lost == pytest.approx(float(row["lost"]) / 3, rel=0.2)
    # This happened in all four real trials. It depends on which member reaches etcd first.
    assert taken_back >= 3


@pytest.mark.parametrize("down_s", [7, 12])
@pytest.mark.parametrize("version", ["3.0", "4.1"])
def test_without_etcd_a_primary_continues_for_retry_timeout(version: str, down_s: int) -> None:
    """If this fails, a short etcd outage costs more than measured, or a long one less."""
    sets = (f"etcd.restart={down_s}s", f"patroni.pg.version={version}")
    _, design = load_design("patroni-3-hosts", sets)
    script = parse_script(design, tuple(f"kill etcd@{host} at 1s" for host in "abc"))
    down = []
    for replication in range(TRIALS // 2):
        trial = run_trial(TrialConfig(design, script, from_seconds(40), 0, replication))
        down.append(trial.class_seconds().get("down", 0.0))
    rows = [
        row
        for row in read_measured(OWN, "patroni_etcd_killed")
        if row["patroni"].startswith(version) and row["etcd_down_s"] == str(down_s)
    ]
    stopped = [float(row["gap_direct"]) for row in rows if row["demote_decided"]]
    outages_s = [lasted_s for lasted_s in down if lasted_s > 1]
    interval = proportion(len(stopped), len(rows), confidence=0.99)
    assert (interval.low or 0) <= len(outages_s) / len(down) <= (interval.high or 1)
    if stopped:
        # On the busy lab machine, a restart of PostgreSQL took up to 4 s longer.
        assert -0.5 < np.median(stopped) - np.median(outages_s) < 4


def test_a_switchover_takes_as_long_as_on_a_quiet_machine() -> None:
    """If this fails, a planned switchover costs more or less than with real Patroni."""
    real = [float(row["gap_direct"]) for row in read_measured(OWN, "patroni_switchovers")]
    trials = simulate_trials(DEFAULT_4_1, "switchover", range(TRIALS // 2))
    assert np.median([row["gap_direct"] for row in trials]) == pytest.approx(
        np.median(real), abs=0.2
    )
