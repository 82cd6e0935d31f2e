"""Asynchronous replication: lost writes, and a replica's view of its master."""

import pytest

from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysql.versions import Version
from sengu.sim.clock import from_seconds
from sengu.sim.distributions import Fixed
from tests.support.mysql_worlds import (
    IO_LAG_S,
    RATE_PER_S,
    SQL_LAG_S,
    MySqlWorld,
    make_mysql_spec,
    stop_sql_thread,
)


def test_an_asynchronous_crash_loses_rate_times_lag() -> None:
    """If this fails, the loss window of asynchronous replication would differ from the lag."""
    world = MySqlWorld(2)
    world.run(100.0)
    world.do(world["db01"].process.kill)
    world.run(5.0)
    world.promote("db02")
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * IO_LAG_S)
    assert [dict(record.fields)["count"] for record in world.events("writes-lost")] == [10]


def test_catching_up_from_the_freshest_replica_saves_its_writes() -> None:
    """Catching up from another replica saves the writes that only that replica has."""
    slow = make_mysql_spec(io_thread_lag=Fixed(2.0))
    world = MySqlWorld(3, specs={"db02": slow})
    world.run(100.0)
    world.do(world["db01"].process.kill)
    world.run(5.0)
    new, fresh = world["db02"], world["db03"]
    assert new.count_missing_sources(fresh) == 1
    assert fresh.count_missing_sources(new) == 0
    takes_ns = new.fetch_from(fresh)
    assert takes_ns == from_seconds(SQL_LAG_S) + 2 * 250_000
    world.run(takes_ns * 1e-9)
    world.promote("db02")
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * IO_LAG_S)


def test_promotion_before_the_relay_log_is_applied_loses_it() -> None:
    """If this fails, RESET SLAVE ALL would keep the relay log."""
    world = MySqlWorld(2)
    world.run(100.0)
    world.do(world["db01"].process.kill)
    assert world["db02"].relay_wait_ns() == from_seconds(SQL_LAG_S)
    world.run(SQL_LAG_S / 2)
    world.promote("db02")
    lost_s = IO_LAG_S + SQL_LAG_S / 2
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * lost_s)


def test_fetched_but_unapplied_transactions_are_lost() -> None:
    """If this fails, a catch-up that times out would lose nothing."""
    slow = make_mysql_spec(io_thread_lag=Fixed(2.0))
    world = MySqlWorld(3, specs={"db02": slow})
    world.run(100.0)
    world.do(world["db01"].process.kill)
    world.run(5.0)
    world["db02"].fetch_from(world["db03"])
    world.run(SQL_LAG_S / 2)
    world["db02"].stop_slave()
    world.promote("db02")
    fetched_s = (2.0 - IO_LAG_S) / 2
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * (2.0 - fetched_s), rel=0.01)


def test_a_stopped_sql_thread_is_not_waited_for() -> None:
    """If this fails, a tool would wait for transactions that are never applied."""
    world = MySqlWorld(2)
    world.run(100.0)
    world.do(lambda: stop_sql_thread(world["db02"]))
    world.run(10.0)
    assert world["db02"].relay_wait_ns() is None
    received = world["db02"].received_gtids().count(world["db01"].own_stream)
    executed = world["db02"].executed_gtids().count(world["db01"].own_stream)
    assert received - executed == pytest.approx(RATE_PER_S * (10.0 + SQL_LAG_S), rel=0.01)


def detection_time_s(version: Version, fault: str) -> float | None:
    """Return how long a replica takes to notice a fault, or None if over two hours."""
    world = MySqlWorld(2, make_mysql_spec(version=version), supervisor_s=None)
    world.run(10.0)
    master = world["db01"]
    acts = {
        "kill": master.process.kill,
        "hang": master.process.hang,
        "power": world.hosts["db01"].power_off,
        "isolate": lambda: world.isolate("db01"),
    }
    world.do(acts[fault])
    world.run(7200.0)
    seen = [
        record
        for record in world.events("Slave_IO_Running", "db02")
        if record.time_ns >= from_seconds(10.0)
    ]
    return seen[0].time_ns * 1e-9 - 10.0 if seen else None


@pytest.mark.parametrize(
    ("version", "fault", "after_s"),
    [
        ("5.6", "kill", 0.0),
        ("5.7", "kill", 0.0),
        ("5.6", "power", 3600.0),
        ("5.7", "power", 60.0),
        ("5.6", "isolate", 3600.0),
        ("5.7", "isolate", 60.0),
        ("5.6", "hang", 3600.0),
        ("5.7", "hang", 60.0),
    ],
)
def test_a_slave_notices_silence_by_its_timeout_only(
    version: Version, fault: str, after_s: float
) -> None:
    """If this fails, a replica would detect a dead master at the wrong time for its version."""
    assert detection_time_s(version, fault) == pytest.approx(after_s)


def test_a_rebooted_master_is_silent_too() -> None:
    """If this fails, a 5.6 replica would notice a power loss although it never sends anything."""
    world = MySqlWorld(2, make_mysql_spec(version="5.6"), boot_s=60.0)
    world.run(10.0)
    world.do(world.hosts["db01"].power_off)
    world.run(30.0)
    world.do(world.hosts["db01"].power_on)
    world.run(1000.0)
    assert world["db01"].accepts_writes
    assert world["db02"].io_thread.running == "Yes"
    assert not world.group.is_in_sync(world["db02"])
    world.run(3600.0)
    assert world.group.is_in_sync(world["db02"])


def test_tcp_resumes_after_a_short_partition() -> None:
    """A short partition forces no reconnect, and replication does not resume too early."""
    world = MySqlWorld(2)
    world.run(10.0)
    world.do(lambda: world.isolate("db01"))
    world.run(43.0)
    world.do(lambda: world.isolate("db01", -1))
    assert not world.group.is_in_sync(world["db02"])
    world.run(8.2)
    # Retransmissions 0.2 s x (2**n - 1) after the cut: 25.4 s, 51 s.
    assert world.group.is_in_sync(world["db02"])
    assert world.events("Slave_IO_Running", "db02")[-1].time_ns == 0


@pytest.mark.parametrize(("cut_s", "back_s"), [(60, 102.2), (210, 324.6), (420, 444.6)])
def test_tcp_tries_again_every_two_minutes(cut_s: float, back_s: float) -> None:
    """If this fails, replication would resume at a time at which Linux does not retransmit."""
    world = MySqlWorld(2, make_mysql_spec(version="5.6"))
    world.run(10.0)
    world.do(lambda: world.isolate("db01"))
    world.run(cut_s)
    world.do(lambda: world.isolate("db01", -1))
    world.run(back_s - cut_s - 0.1)
    assert not world.group.is_in_sync(world["db02"])
    world.run(0.2)
    assert world.group.is_in_sync(world["db02"])


def test_tcp_gives_up_after_a_long_partition() -> None:
    """If this fails, a connection would outlive the limit of tcp_retries2."""
    world = MySqlWorld(2, make_mysql_spec(version="5.6"))
    world.run(10.0)
    world.do(lambda: world.isolate("db01"))
    world.run(1000.0)
    world.do(lambda: world.isolate("db01", -1))
    world.run(2599.0)
    assert not world.group.is_in_sync(world["db02"])
    world.run(2.0)
    assert world.group.is_in_sync(world["db02"])


def test_a_refusing_master_is_tried_every_minute() -> None:
    """If this fails, MASTER_CONNECT_RETRY would be ignored."""
    world = MySqlWorld(2, supervisor_s=1.0)
    world.run(10.0)
    world.do(world["db01"].process.kill)
    world.run(59.0)
    assert world["db02"].io_thread.running == "Connecting"
    assert world["db01"].accepts_writes
    world.run(2.0)
    assert world.group.is_in_sync(world["db02"])
    lost = world.group.balance()
    assert lost.lost_writes == 0.0


def test_a_rejecting_path_also_rejects_for_a_dead_host() -> None:
    """If this fails, a replica would keep sending SYNs although a router has rejected them."""
    world = MySqlWorld()
    world.do(world.hosts["db01"].power_off, world["db02"].io_thread.stop)
    path = world.network.fault_path("db02", "db01")
    path.refusing += 1
    world.do(world["db02"].start_slave)
    assert world["db02"].io_thread.scheduled_outcome == "refused"
    path.refusing -= 1
    world.kernel.settle()
    assert world["db02"].io_thread.scheduled_outcome == "silent"


def test_a_silent_attempt_succeeds_with_its_next_syn() -> None:
    """If this fails, a replica would reconnect at a time at which it sends no SYN."""
    world = MySqlWorld(2, make_mysql_spec(version="5.7"))
    world.run(10.0)
    world.do(lambda: world.isolate("db01"))
    # Noticed after 60 s; the attempt begun then sends SYNs 0, 1, 3, 7, 15, 31 s later.
    world.run(60.0 + 20.0)
    world.do(lambda: world.isolate("db01", -1))
    world.run(10.9)
    assert not world.group.is_in_sync(world["db02"])
    world.run(0.2)
    assert world.group.is_in_sync(world["db02"])


def test_restarted_slave_threads_receive_at_once() -> None:
    """STOP SLAVE and START SLAVE at the same instant do not leave replication stalled."""
    world = MySqlWorld(2)
    world.run(10.0)
    world["db02"].stop_slave()
    world.do(world["db02"].start_slave)
    world.run(10.0)
    received = world["db02"].received_gtids().count(world["db01"].own_stream)
    assert received == pytest.approx(RATE_PER_S * (20.0 - IO_LAG_S))


def test_the_default_retry_count_of_a_version_is_part_of_the_spec() -> None:
    """If this fails, two designs that retry differently compare equal, and share one estimate."""
    default = make_mysql_spec(version="8.4")
    patient = make_mysql_spec(version="8.4", master_retry_count=86400)
    assert (default.master_retry_count, patient.master_retry_count) == (10, 86400)
    assert default.model_dump_json() != patient.model_dump_json()


def test_the_retry_count_limits_the_attempts() -> None:
    """If this fails, a replica would retry forever, or give up too early."""
    world = MySqlWorld(2, make_mysql_spec(master_retry_count=3), supervisor_s=None)
    world.run(10.0)
    world.do(world["db01"].process.kill)
    world.run(200.0)
    seen = [
        (record.time_ns * 1e-9, *dict(record.fields).values())
        for record in world.events("Slave_IO_Running")
    ]
    assert seen[2:] == [(10.0, "Connecting"), (190.0, "No")]


def test_refused_logins_do_not_affect_open_connections() -> None:
    """If this fails, too many connections would disconnect a replica, or would let a new one in."""
    world = MySqlWorld(2)
    world["db01"].process.logins_refused += 1
    world.run(10.0)
    assert world.group.is_in_sync(world["db02"])
    world.do(world["db02"].stop_slave, world["db02"].start_slave)
    assert world["db02"].io_thread.running == "Connecting"
    world["db01"].process.logins_refused -= 1
    world.run(61.0)
    assert world.group.is_in_sync(world["db02"])


def test_servers_in_a_ring_do_not_follow_each_other() -> None:
    """If this fails, two servers that name each other as master would replicate in a loop."""
    world = MySqlWorld(2)
    world.run(10.0)
    world.do(lambda: world["db01"].change_master(world["db02"]), world["db01"].start_slave)
    world.run(100.0)
    assert not world["db01"].io_thread.is_receiving
    with pytest.raises(ValueError, match="its own master"):
        world["db01"].change_master(world["db01"])


def test_the_default_lag_is_as_documented() -> None:
    """If this fails, the default I/O thread lag would not have the documented median and tail."""
    lag = MySqlSpec(master="a").io_thread_lag
    assert lag.median_s == pytest.approx(0.005, rel=0.05)
    assert 1.0 - lag.cdf(10.0) == pytest.approx(0.005, rel=0.01)
