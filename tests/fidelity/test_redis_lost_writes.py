"""Test that Redis loses 100 writes for each second of unreplicated data, at 100 writes a second.

The code is in ``RedisServer.on_stop`` and ``discard``. Measured (M15 in ``data/own``): at that
rate, a 4 s partition followed by a kill 1.5 s later lost 550 writes.
"""

import pytest

from tests.support.sentinel_worlds import log_of, trial

HIGH_LATENCY = "network.within-site=200ms"


def count_lost_writes(*faults: str, until_s: int = 200, sets: tuple[str, ...] = ()) -> float:
    """Return the writes lost since the first fault, according to the ledger."""
    finished = trial(*faults, until_s=until_s, sets=sets)
    logged = sum(
        int(str(event.words["count"])) for event in log_of(finished).find_all("writes-lost")
    )
    ledger = finished.world.stores["foo"].history.lost
    assert logged == pytest.approx(ledger, abs=2.0)
    return ledger


@pytest.mark.parametrize(
    ("faults", "expected"),
    [
        (("isolate a at 60s for 3min", "kill redis@a at 63.5s"), 350),
        (("isolate a at 60s for 3min", "down a at 63.5s"), 350),
        (("kill redis@a at 60s",), 0),
        (("down a at 60s",), 0),
        (("hang redis@a at 60s", "kill redis@a at 62s"), 0),
        (("cut a-b at 58s for 3min", "kill redis@a at 60s"), 0),
    ],
)
def test_unreplicated_writes_are_lost_with_the_master(
    faults: tuple[str, ...], expected: float
) -> None:
    """If this fails, a partition before a crash loses nothing, or replicated writes are lost."""
    assert count_lost_writes(*faults, until_s=100) == pytest.approx(expected, abs=0.5)


@pytest.mark.parametrize("death", ["kill redis@a at 60s", "down a at 60s"])
def test_writes_in_flight_are_lost_with_the_master(death: str) -> None:
    """If this fails, the writes in flight are not lost (100 writes a second, 200 ms one way)."""
    assert count_lost_writes(death, until_s=100, sets=(HIGH_LATENCY,)) == pytest.approx(20, abs=0.5)


@pytest.mark.parametrize(
    ("silence", "expected"), [("isolate a at 60s for 3min", 200), ("hang redis@a at 60s", 0)]
)
def test_writes_sent_before_a_partition_arrive(silence: str, expected: float) -> None:
    """If this fails, a partition or a hang discards the 200 ms of writes in flight."""
    lost_then = count_lost_writes(silence, "kill redis@a at 62s", until_s=100, sets=(HIGH_LATENCY,))
    assert lost_then == pytest.approx(expected, abs=0.5)


def test_a_replica_stays_caught_up_after_a_pause_of_the_writer() -> None:
    """If this fails, a replica that has caught up falls behind at once when writes resume.

    The master dies 50 ms after they resume, so 5 writes are lost, not the usual 20 in flight.
    """
    pause = ("hang writer@a at 60s for 10s",)
    assert count_lost_writes(*pause, "kill redis@a at 70.05s", until_s=80, sets=(HIGH_LATENCY,)) < 6


def test_a_restart_without_persistence_loses_all_writes() -> None:
    """If this fails, a master that restarts empty loses nothing."""
    finished = trial("restart redis@a at 60s after 1s", until_s=80)
    ledger = finished.world.stores["foo"].history.lost
    assert ledger == pytest.approx(100 * finished.fault_ns / 1e9, abs=1)


def test_a_demoted_master_loses_its_divergent_writes() -> None:
    """If this fails, the writes of a split brain are not lost, or are counted twice."""
    finished = trial("isolate a at 60s for 30s", until_s=200)
    log = log_of(finished)
    demoted = [
        event for event in log.find_all("role", entity="redis@a") if event.words["role"] == "slave"
    ]
    assert finished.world.stores["foo"].history.lost == pytest.approx(
        100 * demoted[0].at_s, abs=101
    )


def test_a_second_crash_keeps_the_dump() -> None:
    """If this fails, a crash removes the dump from the disk (``loadDataFromDisk``)."""
    crashes = ("restart redis@a at 60s after 1s", "restart redis@a at 64s after 1s")
    for replication in range(6):
        on_disk = []
        for count in (1, 2):
            sets = ("redis.foo.save=60 1",)
            finished = trial(*crashes[:count], until_s=66, sets=sets, replication=replication)
            on_disk.append(finished.world.stores["foo"].first_master.saved_head.offset)
        assert on_disk[1] >= on_disk[0] > 0
