"""Test when a Redis replica needs a full resync.

Source: ``replication.c`` and ``server.c`` of Redis 7.0.

Each docstring names the function in the Redis source, and the measurement in ``data/own`` (such as
M8b) if there is one.
"""

import pytest

from sengu.models.base.stores.branches import Head
from sengu.models.redis.history import History
from tests.support.sentinel_worlds import log_of, trial


def find_resync_kinds(
    *faults: str, until_s: int, sets: tuple[str, ...] = (), entity: str
) -> list[str]:
    """Return the kind of each resync of this server since the first fault."""
    log = log_of(trial(*faults, until_s=until_s, sets=sets))
    return [str(event.words["how"]) for event in log.find_all("link-up", entity=entity)]


@pytest.mark.parametrize("replica", ["redis@b", "redis@c"])
def test_an_aof_stores_no_replication_id(replica: str) -> None:
    """If this fails, a restarted master allows a partial resync (``loadDataFromDisk``)."""
    restart, aof = "restart redis@a at 60s after 1s", ("redis.foo.appendonly=yes",)
    assert find_resync_kinds(restart, until_s=80, sets=aof, entity=replica) == ["full-resync"]


SNAPSHOTS = ("redis.foo.save=3600 1",)


def test_a_graceful_stop_leaves_the_replication_id_on_disk() -> None:
    """If this fails, a planned restart needs a full resync, like a crash (``finishShutdown``).

    M8c and M8b, with ``save``: all 120 resyncs were partial after SIGTERM, and all 120 full after a
    kill.
    """
    for server, replica in (("redis@b", "redis@b"), ("redis@a", "redis@b")):
        stop = f"down {server} at 60s for 2s"
        assert find_resync_kinds(stop, until_s=80, sets=SNAPSHOTS, entity=replica) == [
            "partial-resync"
        ]
    kill, stop = "restart redis@a at 60s after 2s", "down redis@a at 60s for 2s"
    assert find_resync_kinds(kill, until_s=80, sets=SNAPSHOTS, entity="redis@b") == ["full-resync"]
    assert find_resync_kinds(stop, until_s=80, entity="redis@b") == ["full-resync"]


LOW_WRITE_RATE = ("applications.app.stores.foo.write-rate=20/s",)


@pytest.mark.parametrize("away", ["restart redis@b at 60s after {}", "down redis@b at 60s for {}"])
@pytest.mark.parametrize("after", ["8s", "150s"])
def test_a_replica_resumes_from_the_dump_of_its_last_full_resync(away: str, after: str) -> None:
    """If this fails, a replica's restart costs 5 s and a snapshot of its master.

    Source: ``readSyncBulkPayload``. In M9a and M9e, with ``save ""``, all 100 resyncs were partial
    and came after 8 ms.
    """
    log = log_of(trial(away.format(after), until_s=230, sets=LOW_WRITE_RATE))
    up = log.find_all("link-up", entity="redis@b")
    assert [event.words["how"] for event in up] == ["partial-resync"]
    assert up[0].at_s == pytest.approx(float(after[:-1]), abs=0.02)


def test_the_backlog_is_limited() -> None:
    """If this fails, the backlog is unlimited (``masterTryPartialResynchronization``)."""
    for size, expected in (("1048576", "partial-resync"), ("30000", "full-resync")):
        sets = (*LOW_WRITE_RATE, f"redis.foo.repl-backlog-size={size}")
        kill = "restart redis@b at 60s after 8s"
        assert find_resync_kinds(kill, until_s=90, sets=sets, entity="redis@b") == [expected]
        cut = "isolate b at 60s for 80s"
        assert find_resync_kinds(cut, until_s=160, sets=sets, entity="redis@b") == [expected]


def test_a_replica_resumes_from_its_dump_under_a_new_master() -> None:
    """If this fails, a replica that missed a failover needs a full resync. M13: 0 of 60 did."""
    faults = ("kill redis@a at 60s", "restart redis@b at 60s after 12s")
    sets = (*LOW_WRITE_RATE, "sentinel.foo.failover-timeout=10s")
    assert find_resync_kinds(*faults, until_s=100, sets=sets, entity="redis@b") == [
        "partial-resync"
    ]


def test_an_aborted_promotion_needs_a_full_resync() -> None:
    """If this fails, an unknown replication ID is accepted. M18: all 44 resyncs were full."""
    chosen = ("kill redis@a at 60s", "hang redis@b at 65.27s for 35s")
    sets = ("sentinel.foo.failover-timeout=10s", "redis.foo.replica-priorities={c: 200}")
    finished = trial(*chosen, until_s=130, sets=sets)
    log = log_of(finished)
    roles = [event.words["role"] for event in log.find_all("role", entity="redis@b")]
    assert roles == ["master", "slave"]
    up = [str(event.words["how"]) for event in log.find_all("link-up", entity="redis@b")]
    assert up == ["full-resync"]


def test_a_graceful_stop_loses_nothing() -> None:
    """If this fails, a planned stop loses the writes since the last snapshot."""
    lost = trial("down redis@a at 60s for 2s", until_s=80, sets=SNAPSHOTS)
    assert log_of(lost).find_all("writes-lost") == []


def find_resync_times(
    *faults: str, sets: tuple[str, ...] = (), replication: int
) -> dict[str, float]:
    """Return when each replica completed a full resync, in seconds since the first fault."""
    log = log_of(trial(*faults, until_s=100, sets=sets, replication=replication))
    return {event.entity: event.at_s for event in log.find_all("link-up", how="full-resync")}


NO_BACKLOG = "redis.foo.repl-backlog-size=1"


def test_replicas_that_wait_share_one_snapshot() -> None:
    """If this fails, each replica has its own delay (``shouldStartChildReplication``)."""
    for replication in range(4):
        up = find_resync_times("restart redis@a at 60s after 2s", replication=replication)
        assert up["redis@b"] == pytest.approx(up["redis@c"], abs=1e-6)


@pytest.mark.slow
def test_a_restarted_master_starts_the_transfer_at_its_fifth_or_sixth_cron_tick() -> None:
    """If this fails, the transfer starts at other times than 5.04 or 6.05 s (M8a and M8b).

    In all 153 trials, the start time was determined by the first replica's request (the earlier of
    two U(0, 1) times) and by the phase of the clock's second. With independent phases, 7 in 10
    transfers start at 5.04 s.
    """
    at_s = []
    for replication in range(150):
        up = find_resync_times("restart redis@a at 60s after 1s", replication=replication)
        assert up["redis@b"] == pytest.approx(up["redis@c"], abs=1e-6)
        at_s.append(up["redis@b"] - 1)
    early = [time_s for time_s in at_s if time_s == pytest.approx(5.045, abs=0.02)]
    late = [time_s for time_s in at_s if time_s == pytest.approx(6.05, abs=0.02)]
    assert len(early) + len(late) == len(at_s)
    assert 0.6 < len(early) / len(at_s) < 0.8


def test_a_replica_that_arrives_during_a_transfer_waits_for_the_next() -> None:
    """If this fails, a master sends two snapshots at once (``syncCommand``, case 2)."""
    sets = ("redis.foo.dataset={transfer-time: 10s}", NO_BACKLOG)
    for replication in range(4):
        late = ("restart redis@b at 60s after 1s", "restart redis@c at 60s after 9s")
        up = find_resync_times(*late, sets=sets, replication=replication)
        assert up["redis@c"] == pytest.approx(up["redis@b"] + 10, abs=0.01)


def test_an_abandoned_snapshot_delays_no_replica() -> None:
    """If this fails, a replica waits for the snapshot of a dead one (``rdbPipeReadHandler``)."""
    sets = ("redis.foo.dataset={transfer-time: 10s}", NO_BACKLOG)
    faults = ("restart redis@b at 60s after 1s", "kill redis@b at 69s")
    up = find_resync_times(*faults, "restart redis@c at 66s after 4s", sets=sets, replication=0)
    assert up["redis@c"] < 10 + 1 + 6 + 10 + 0.1


def test_the_replication_timeout_counts_whole_seconds() -> None:
    """If this fails, a partition just over ``repl-timeout`` breaks every link.

    Source: ``replicationCron``.
    """
    timeouts_s = []
    for replication in range(8):
        log = log_of(trial("cut a-c at 60s for 90s", until_s=125, replication=replication))
        timeouts_s += [event.at_s for event in log.find_all("link-down", entity="redis@c")]
    assert len(timeouts_s) == 8
    assert all(60 < at_s < 62.1 for at_s in timeouts_s) and max(timeouts_s) > 61


def test_a_master_remembers_only_its_previous_replication_id() -> None:
    """If this fails, a replica that missed two failovers gets a partial resync.

    Source: ``masterTryPartialResynchronization``.
    """
    history = History()
    first = history.fork(Head(0, 0.0))
    second = history.fork(Head(first.branch, 10.0))
    third = history.fork(Head(second.branch, 20.0))
    assert history.allows_partial_resync(third, Head(second.branch, 20.0))
    assert not history.allows_partial_resync(third, Head(second.branch, 21.0))
    assert not history.allows_partial_resync(third, Head(first.branch, 5.0))
    assert history.allows_partial_resync(second, Head(first.branch, 5.0))
