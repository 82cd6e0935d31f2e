"""Semi-synchronous replication: the writes that it saves, blocks and leaves unacknowledged."""

import pytest

from sengu.sim.distributions import Fixed
from tests.support.mysql_worlds import RATE_PER_S, MySqlWorld, semi_sync

POINTS = ("AFTER_COMMIT", "AFTER_SYNC")


@pytest.mark.parametrize("point", POINTS)
def test_a_crash_loses_no_acknowledged_writes(point: str) -> None:
    """If this fails, semi-sync would lose writes that a replica had acknowledged."""
    spec = semi_sync(version="5.7", rpl_semi_sync_master_wait_point=point)
    world = MySqlWorld(2, spec)
    world.run(100.0)
    world.do(world["db01"].process.kill)
    world.run(5.0)
    world.promote("db02")
    assert world.acked_writes.acked_count == pytest.approx(100.0 * RATE_PER_S)
    assert world.acked_writes.lost_count == 0.0


@pytest.mark.parametrize("point", POINTS)
def test_a_restarted_master_has_an_unacknowledged_tail(point: str) -> None:
    """If this fails, a crashed master would recover without the commits that were waiting."""
    spec = semi_sync(version="5.7", rpl_semi_sync_master_wait_point=point)
    world = MySqlWorld(2, spec)
    world.run(100.0)
    world.do(lambda: world.isolate("db02"))
    world.run(1.0)
    world.do(world["db01"].process.kill)
    (tail,) = world.events("unacked-tail")
    readable = "yes" if point == "AFTER_COMMIT" else "no"
    assert dict(tail.fields) == {"count": 100.0, "readable": readable}
    world.run(100.0)
    assert world["db02"].count_missing_sources(world["db01"]) == 1
    assert world["db01"].count_errant_sources((world["db02"],)) == 1


def test_no_more_transactions_wait_than_there_are_connections() -> None:
    """If this fails, a long-blocked master would have more waiting commits than connections."""
    spec = semi_sync(rpl_semi_sync_master_timeout="infinite", max_connections=20)
    world = MySqlWorld(2, spec)
    world.run(10.0)
    world.do(lambda: world.isolate("db02"))
    world.run(600.0)
    world.do(world["db01"].process.kill)
    assert dict(world.events("unacked-tail")[0].fields)["count"] == 20.0


@pytest.mark.parametrize(("window_s", "diverged_s"), [(6.0, 0.0), (30.0, 20.0), (100.0, 90.0)])
def test_an_isolated_master_diverges_after_the_timeout(window_s: float, diverged_s: float) -> None:
    """If this fails, diverged writes would not equal rate x max(0, window - 10 s)."""
    world = MySqlWorld(2, semi_sync())
    world.run(50.0)
    world.do(lambda: world.isolate("db01"))
    world.run(1.0)
    world.promote("db02")
    world.run(window_s - 1.0)
    world.group.close()
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * diverged_s)


def test_an_infinite_timeout_fences() -> None:
    """If this fails, a master without replicas would accept writes despite an infinite timeout."""
    world = MySqlWorld(2, semi_sync(rpl_semi_sync_master_timeout="infinite"))
    world.run(50.0)
    world.do(lambda: world.isolate("db01"))
    world.run(86_400.0)
    assert not world["db01"].accepts_writes
    assert world.acked_writes.acked_count == pytest.approx(50.0 * RATE_PER_S)


def test_after_the_timeout_a_crash_loses_all_that_was_not_sent() -> None:
    """A master that fell back to asynchronous replication no longer counts as lossless."""
    world = MySqlWorld(2, semi_sync())
    world.run(50.0)
    world.do(lambda: world.isolate("db02"))
    world.run(30.0)
    assert [dict(record.fields) for record in world.events("Rpl_semi_sync_master_status")] == [
        {"value": "OFF"}
    ]
    world.do(world["db01"].process.kill)
    world.promote("db02")
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * 20.0)


def test_semi_sync_resumes_when_a_replica_has_caught_up() -> None:
    """If this fails, one timeout would turn semi-sync off permanently."""
    world = MySqlWorld(2, semi_sync())
    world.run(50.0)
    world.do(lambda: world.isolate("db02"))
    world.run(30.0)
    world.do(lambda: world.isolate("db02", -1))
    world.run(60.0)
    assert world["db01"].semisync.on
    assert dict(world.events("Rpl_semi_sync_master_status")[-1].fields) == {"value": "ON"}


def test_a_hung_master_does_not_time_out() -> None:
    """If this fails, a hung server would fall back to asynchronous replication."""
    world = MySqlWorld(2, semi_sync())
    world.run(50.0)
    world.do(world["db01"].process.hang)
    world.run(30.0)
    assert world.events("Rpl_semi_sync_master_status") == []
    world.do(world["db01"].process.end_hang)
    world.run(10.0)
    assert world.acked_writes.acked_count == pytest.approx(RATE_PER_S * 60.0)


def test_a_promoted_slave_does_not_wait_for_slaves() -> None:
    """If this fails, each failover to the last server would take 10 s longer.

    The server timed out long ago on the transactions that it applied (``repl_semi_report_commit``).
    """
    world = MySqlWorld(2, semi_sync())
    world.run(50.0)
    world.do(world["db01"].process.stop)
    world.promote("db02")
    world.write("db02", RATE_PER_S)
    world.run(0.1)
    assert world["db02"].accepts_writes


def test_without_gtids_a_promoted_server_blocks_its_first_writes() -> None:
    """A replica that does not log applied transactions does not time out on them."""
    world = MySqlWorld(2, semi_sync(gtid_mode=False))
    world.run(50.0)
    world.do(world["db01"].process.stop)
    world.promote("db02")
    world.run(100.0)
    assert not world["db02"].accepts_writes
    world.write("db02", RATE_PER_S)
    world.run(9.9)
    assert not world["db02"].accepts_writes
    world.run(0.2)
    assert world["db02"].accepts_writes


@pytest.mark.parametrize(("timeout", "is_writable"), [("10s", True), ("infinite", False)])
def test_only_an_infinite_timeout_fences_an_idle_master(timeout: str, is_writable: bool) -> None:
    """If this fails, semi-sync would seem to prevent a split brain that it only delays."""
    world = MySqlWorld(2, semi_sync(rpl_semi_sync_master_timeout=timeout))
    world.run(50.0)
    world.do(world["db01"].process.kill)
    world.write("db01", 0.0)
    world.promote("db02")
    world.do(world["db01"].process.start)
    world.run(100.0)
    assert world["db01"].semisync.blocks_commits
    assert world["db01"].accepts_writes == is_writable


def test_one_of_two_replicas_has_every_write() -> None:
    """If this fails, semi-sync with two replicas would lose writes, or would keep both in sync."""
    fast, slow = semi_sync(io_thread_lag=Fixed(0.1)), semi_sync(io_thread_lag=Fixed(3.0))
    world = MySqlWorld(3, specs={"db01": fast, "db02": slow, "db03": fast})
    world.run(50.0)
    world.do(world["db01"].process.kill)
    counts = {
        name: world[name].received_gtids().count(world["db01"].own_stream) for name in world.servers
    }
    assert counts["db03"] == pytest.approx(counts["db01"])
    assert counts["db01"] - counts["db02"] == pytest.approx(300.0)


def test_a_slave_without_the_plugin_acknowledges_nothing() -> None:
    """If this fails, a replica without the plugin would release waiting commits."""
    world = MySqlWorld(
        2, specs={"db01": semi_sync(), "db02": semi_sync(rpl_semi_sync_slave_enabled=False)}
    )
    master = world["db01"]
    world.do(master.process.kill)
    world.run(1.0 + 40.0 + 9.9)  # The restart delay, crash recovery, and almost the whole timeout.
    assert master.listening and not master.accepts_writes
    world.run(0.2)
    assert master.accepts_writes


def test_a_run_starts_after_the_initial_timeout() -> None:
    """If this fails, each run would begin with an outage of ``rpl-semi-sync-master-timeout``."""
    world = MySqlWorld(
        2, specs={"db01": semi_sync(), "db02": semi_sync(rpl_semi_sync_slave_enabled=False)}
    )
    world.run(1.0)
    assert world.acked_writes.acked_count == pytest.approx(RATE_PER_S)


def test_the_option_moves_when_the_old_master_becomes_a_replica() -> None:
    """If this fails, semi-sync on the master only would be lost for good, or block the replica."""
    spec = semi_sync(rpl_semi_sync_master_enabled="master", rpl_semi_sync_master_timeout="infinite")
    world = MySqlWorld(2, spec)
    world.run(10.0)
    world.promote("db02")
    assert world["db02"].accepts_writes and not world["db01"].accepts_writes
    world.do(lambda: world["db01"].rebuild_from(world["db02"]))
    assert world["db02"].semisync.fastest_replica() is world["db01"]
    assert not world["db01"].is_sql_thread_blocked
