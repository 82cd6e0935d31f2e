"""Test the effect of packet loss on TCP, Sentinel and etcd against measurements.

``data/own/README.md`` describes the data.
"""

from itertools import combinations

import pytest

from sengu.experiments.simulation.trials.event_log import EventLog
from sengu.experiments.simulation.trials.trial import TrialConfig, parse_script, run_trial
from sengu.experiments.spec.catalogue import load_design
from sengu.sim.clock import NS_PER_S
from sengu.sim.packet_loss import adapted_rto_s, p_silence
from tests.support.etcd_worlds import EtcdWorld
from tests.validation.real_programs.redis_measurements import OWN, read_measured

EPISODE_S = 1500


def test_replies_are_late_as_often_as_measured() -> None:
    """If this fails, loss stalls connections more often, or for longer, than with real TCP."""
    compared = 0
    for row in read_measured(OWN, "tcp_loss"):
        p_loss, threshold_s = float(row["p_loss"]), float(row["longer_than_s"])
        late, requests = int(row["answered_later"]), int(row["requests"])
        # At a loss rate of 30 % or more, a sender that awaits each reply is delayed for longer.
        if threshold_s < 1 or late < 30 or (row["traffic"] == "one-at-a-time" and p_loss >= 0.3):
            continue
        compared += 1
        ratio = p_silence(p_loss, adapted_rto_s(p_loss), threshold_s) / (late / requests)
        assert 0.5 < ratio < 2.0, (row, ratio)
    assert compared > 30


@pytest.mark.parametrize(
    ("p_loss", "episodes", "tolerance"),
    [(0.1, 6, 0.0), pytest.param(0.2, 12, 0.5, marks=pytest.mark.slow), (0.3, 12, 0.3)],
)
def test_sentinels_mark_the_master_down_as_often_as_measured(
    p_loss: float, episodes: int, tolerance: float
) -> None:
    """If this fails, a lossy link causes failovers that real Sentinels do not start.

    At least 14 groups like ``sentinel-2-hosts`` ran for 25 minutes at each loss rate. At 10 % and
    20 %, none of 42 groups failed over; at 30 %, each did about once an hour. ``tolerance`` is the
    relative error allowed in the hourly +sdown rate, in addition to three standard errors.
    """
    measured = [
        row for row in read_measured(OWN, "loss_sentinels") if float(row["p_loss"]) == p_loss
    ]
    real_h = sum(float(row["observed_s"]) for row in measured) / 3600
    real_sdowns = sum(int(row["S2_sdown_master"]) + int(row["S3_sdown_master"]) for row in measured)
    real_attempts = sum(bool(row["tried_at_s"]) for row in measured)
    sdown_count, attempts, hours = 0, 0, 0.0
    for replication in range(episodes):
        down, attempt_at_s = _simulate_episode(p_loss, replication)
        sdown_count += down
        attempts += attempt_at_s is not None
        hours += (EPISODE_S if attempt_at_s is None else attempt_at_s) / 3600
    error_per_h = 3 * (real_sdowns / real_h**2 + sdown_count / hours**2) ** 0.5
    assert (
        abs(sdown_count / hours - real_sdowns / real_h)
        <= tolerance * real_sdowns / real_h + error_per_h
    )
    assert bool(attempts) == bool(real_attempts)


def _simulate_episode(p_loss: float, replication: int) -> tuple[int, float | None]:
    """Return the master's +sdown count until the first failover attempt, and the attempt's time."""
    _, design = load_design("sentinel-2-hosts", ())
    script = parse_script(design, (f"loss a-b at 60s for {EPISODE_S}s p {p_loss:%}",))
    until_ns = (60 + EPISODE_S) * NS_PER_S
    finished = run_trial(TrialConfig(design, script, until_ns, 0, replication, "fast"))
    log = EventLog(finished.world.trace.records, finished.fault_ns)
    attempt = log.first("+try-failover")
    stop_s = EPISODE_S if attempt is None else attempt.at_s
    down = [event for event in log.find_all("+sdown", role="master") if event.at_s <= stop_s]
    return len(down), None if attempt is None else attempt.at_s


def test_extreme_loss_acts_like_a_partition() -> None:
    """If this fails, extreme loss makes the model loop forever, or has no effect."""
    attempt_at_s = _simulate_episode(0.999999, 0)[1]
    assert attempt_at_s is not None and attempt_at_s < 60


@pytest.mark.parametrize("row", read_measured(OWN, "etcd_loss"), ids=lambda row: row["p_loss"])
def test_etcd_loses_its_leader_as_often_as_measured(row: dict[str, str]) -> None:
    """If this fails, a lossy network deposes etcd's leader too often or too rarely."""
    leaders, with_leader, samples = 0, 0, 0
    for seed in range(4):
        world = EtcdWorld(seed=seed)
        for first, second in combinations("abc", 2):
            world.network.route(first, second).loss.add(float(row["p_loss"]))
        for _ in range(400):
            world.run(1.0)
            with_leader += sum(
                member.known_leader is not None for member in world.cluster.members.values()
            )
            samples += 3
        leaders += len(world.events("became-leader"))
    assert with_leader / samples == pytest.approx(float(row["leader_known"]), abs=0.1)
    measured = 3600 * int(row["leaders"]) / int(row["lasts_s"])
    assert 0.5 < 3600 * leaders / (samples / 3) / measured < 2.5
