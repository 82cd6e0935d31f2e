"""Test that Redis replication resumes at TCP's next retransmission after a partition.

The model is in ``network/tcp_direction.py``. Measured with redis-server 7.0.15 (``data/own``): M9b,
M9c and M9d isolate a replica for 30, 10 and 75 s, and M15 isolates the master for 4 s.
"""

from statistics import median

import pytest

from sengu.experiments.simulation.trials.trial import Trial
from sengu.models.redis.replication import Replication
from sengu.sim.clock import to_seconds
from sengu.sim.watch import Watch
from tests.support.sentinel_worlds import log_of, trial

TRIALS = 120
M9_WRITE_RATE = ("applications.app.stores.foo.write-rate=20/s",)
MIN_REPLICAS = ("redis.foo.min-replicas-to-write=1", "redis.foo.replicas=[b]")


def measure_resume_time_s(*faults: str, direction: str, replication: int) -> float:
    """Return when this direction carries data again, in seconds since the first fault."""
    times_s: list[float] = []

    def listen(new_trial: Trial) -> None:
        link: Replication = new_trial.world.stores["foo"].links["redis@b"]

        def on_change(carries: bool) -> None:
            if carries:
                times_s.append(to_seconds(link.kernel.now - new_trial.fault_ns))

        Watch(link.kernel, "test/way", lambda: getattr(link, direction), on_change, initial=True)

    trial(*faults, until_s=200, replication=replication, sets=M9_WRITE_RATE, attach=(listen,))
    return times_s[0]


@pytest.mark.parametrize(
    ("cut_s", "p10_s", "median_s", "p90_s"),
    [
        (10, 13.154, 13.256, 13.675),
        pytest.param(30, 52.926, 53.755, 54.615, marks=pytest.mark.slow),
    ],
)
def test_a_replica_catches_up_as_measured(
    cut_s: int, p10_s: float, median_s: float, p90_s: float
) -> None:
    """If this fails, a short partition leaves no replica behind (M9c and M9b)."""
    isolate = f"isolate b at 60s for {cut_s}s"
    resumed_s = sorted(
        measure_resume_time_s(isolate, direction="is_receiving", replication=number)
        for number in range(TRIALS)
    )
    # The tolerance is the difference between the first waits of the two measured configurations,
    # which had 40 and 60 trials.
    assert median(resumed_s) == pytest.approx(median_s, rel=0.015)
    assert resumed_s[TRIALS // 10] == pytest.approx(p10_s, rel=0.015)
    assert resumed_s[-TRIALS // 10] == pytest.approx(p90_s, rel=0.015)


def test_a_replica_that_timed_out_reconnects_at_its_next_cron_tick() -> None:
    """If this fails, the replica waits for TCP first. M9d: p10 0.10, median 0.55, p90 0.98 s."""
    isolate = "isolate b at 60s for 75s"
    after_s = [
        measure_resume_time_s(isolate, direction="is_receiving", replication=number) - 75
        for number in range(TRIALS)
    ]
    assert 0.35 < median(after_s) < 0.65
    assert max(after_s) < 1.01


def test_each_end_waits_for_its_own_retransmission() -> None:
    """If this fails, a replica's ACKs count again as soon as it has caught up.

    ``replicationCron``: the replica sends its first ACK up to 1 s after the partition begins,
    whereas the master sends its first write within 50 ms.
    """
    isolate = "isolate b at 60s for 10s"
    for replication in range(6):
        acks = measure_resume_time_s(
            isolate, direction="acks_reach_master", replication=replication
        )
        assert 63 * 0.207 < acks < 1 + 63 * 0.218


def test_the_backoff_continues_across_a_second_partition() -> None:
    """If this fails, a heal between two retransmissions resets the backoff (RFC 6298)."""
    cuts = ("isolate b at 60s for 4s", "isolate b at 65s for 4s")
    for replication in range(6):
        flows = measure_resume_time_s(*cuts, direction="is_receiving", replication=replication)
        assert flows == pytest.approx(63 * 0.2105, rel=0.04)


def test_writes_not_yet_retransmitted_are_lost_after_a_heal() -> None:
    """If this fails, a replica catches up as soon as a partition heals. M15's median is 550."""
    faults = ("isolate a at 60s for 4s", "kill redis@a at 65.5s")
    for replication in range(4):
        log = log_of(trial(*faults, until_s=90, replication=replication))
        lost = [int(str(event.words["count"])) for event in log.find_all("writes-lost")]
        assert sum(lost) == pytest.approx(550, abs=2)


def test_min_replicas_counts_acks() -> None:
    """If this fails, an 8 s partition never exceeds a lag limit of 10 s.

    ``refreshGoodSlavesCount``: the replica's ACK is retransmitted 13 s after the partition begins,
    and the last ACK that arrived is too old after 9.6 to 11.5 s.
    """
    for replication in range(6):
        finished = trial(
            "isolate b at 60s for 8s", until_s=80, sets=MIN_REPLICAS, replication=replication
        )
        accepting = finished.servers["redis@a"].accepting_intervals
        refused_at, again_at = accepting[-2][1], accepting[-1][0]
        assert 9.6 < to_seconds(refused_at - finished.fault_ns) < 11.6
        assert 63 * 0.207 < to_seconds(again_at - finished.fault_ns) < 1 + 63 * 0.218
