"""A manually controlled PostgreSQL cluster: roles, durations and data loss."""

import pytest

from sengu.sim.distributions import Fixed
from tests.support.patroni_trials import PatroniTrial
from tests.support.postgresql_worlds import RATE_PER_S, PostgresqlWorld, make_spec


def test_standbys_have_all_acknowledged_writes() -> None:
    """If this fails, a standby would lag for no reason, or refuse to follow."""
    world = PostgresqlWorld()
    world.run(100.0)
    primary, standby = world["db01"], world["db02"]
    assert primary.position() == pytest.approx(100 * RATE_PER_S)
    # 250 us of network delay and 150 us of write lag are in flight.
    assert standby.position() == pytest.approx(100 * RATE_PER_S - 0.04)
    assert primary.accepts_writes and not standby.accepts_writes
    assert set(primary.streaming_standbys) == {standby, world["db03"]}


@pytest.mark.parametrize(
    ("synchronous", "orderly", "lost"),
    [(False, False, 3 * RATE_PER_S), (True, False, 0), (False, True, 0)],
)
def test_a_lagging_standby_lacks_the_latest_writes(
    synchronous: bool, orderly: bool, lost: float
) -> None:
    """If this fails, synchronous replication seems worthless, or a switchover loses writes."""
    world = PostgresqlWorld(spec=make_spec(write_lag=Fixed(3.0)))
    primary, standby = world["db01"], world["db02"]
    if synchronous:
        primary.set_synchronous_standby_names((standby.address,))
    world.run(100.0)
    if orderly:
        primary.stop("fast")
        world.run(1.0)
    else:
        world.do(primary.process.kill)
    assert not primary.process.alive
    assert primary.position() - standby.position() == pytest.approx(lost, abs=0.1)


def test_isolated_primary_keeps_writing_and_loses_those_writes() -> None:
    """If this fails, a partition would cost the wrong number of writes."""
    world = PostgresqlWorld()
    world.run(10.0)
    world.isolate("db01")
    world.run(14.0)
    world["db02"].promote()
    world["db03"].follow(world["db02"])
    world.run(1.0)
    assert world["db02"].accepts_writes and world["db01"].accepts_writes
    assert world["db02"].timeline == world["db03"].timeline == 2
    world.write("db01", 0.0)
    world.isolate("db01", -1)
    world.run(1.0)
    old = world["db01"]
    old.stop("fast")
    # TCP retransmits 25.4 s into the partition; only then does it see that its standbys have left.
    world.run(11.0)
    assert not old.process.alive and old.clean
    assert old.has_diverged_from(world["db02"])
    old.rewind(world["db02"])
    assert world.branches.lost == pytest.approx(15 * RATE_PER_S, abs=0.1)
    old.start(standby=True, primary=world["db02"])
    world.run(3.0)
    assert old in world["db02"].streaming_standbys


def test_a_server_that_diverged_cannot_follow() -> None:
    """If this fails, an old primary would rejoin without a rewind."""
    world = PostgresqlWorld()
    world.run(10.0)
    world.isolate("db01")
    world.run(1.0)
    world["db02"].promote()
    world.run(1.0)
    old = world["db01"]
    old.stop("immediate")
    world.isolate("db01", -1)
    world.run(1.0)
    old.start(standby=True, primary=world["db02"])
    world.run(60.0)
    assert old.is_ready and not old.receiver.is_streaming
    assert len(world.events("diverged", "db01")) == 1


def test_a_starting_standby_can_be_promoted() -> None:
    """If this fails, Patroni would treat as primary a server that stays a standby forever."""
    world = PostgresqlWorld()
    standby = world["db02"]
    world.do(standby.process.kill)
    world.do(lambda: standby.start(standby=True, primary=world["db01"]))
    world.do(standby.promote)
    world.run(10.0)
    assert standby.accepts_writes and standby.timeline == 2


def test_a_synchronous_commit_waits_for_its_standby() -> None:
    """An unresponsive synchronous standby blocks commits, and no writes are lost."""
    world = PostgresqlWorld()
    world["db01"].set_synchronous_standby_names(("postgres@db02",))
    world.run(5.0)
    assert world["db01"].accepts_writes
    world.isolate("db03")
    assert world["db01"].accepts_writes
    world.isolate("db02")
    world.run(1.0)
    assert not world["db01"].accepts_writes
    assert world["db02"] in world["db01"].streaming_standbys
    world.do(lambda: world["db01"].set_synchronous_standby_names(()))
    assert world["db01"].accepts_writes


def test_a_standby_without_power_is_silent() -> None:
    """If this fails, Patroni would replace the synchronous standby within seconds.

    In the measurements it took until the member key expired.
    """
    world = PostgresqlWorld(spec=make_spec(wal_sender_timeout=30 * 10**9))
    world.run(10.0)
    world.do(world["db02"].process.host.power_off)
    world.run(29.0)
    assert world["db02"] in world["db01"].streaming_standbys
    world.run(2.0)
    assert world["db02"] not in world["db01"].streaming_standbys


def test_a_fast_shutdown_waits_for_a_silent_standby() -> None:
    """If this fails, an isolated primary would shut down too early, or never."""
    world = PostgresqlWorld(spec=make_spec(wal_sender_timeout=30 * 10**9))
    world.run(10.0)
    world.isolate("db01")
    world.run(1.0)
    world.do(lambda: world["db01"].stop("fast"))
    assert not world["db01"].accepts_writes
    world.run(28.0)
    assert world["db01"].process.alive
    world.run(2.0)
    assert not world["db01"].process.alive


def test_a_crash_costs_a_recovery() -> None:
    """If this fails, a killed server would be back too early."""
    world = PostgresqlWorld()
    world.run(10.0)
    server = world["db01"]
    world.do(server.process.kill)
    assert world["db01"].streaming_standbys == ()
    server.start(standby=False, primary=None)
    world.run(1.9)
    assert not server.is_ready
    world.run(0.2)
    assert server.accepts_writes
    world.run(6.0)
    assert len(server.streaming_standbys) == 2
    assert world.branches.lost == 0.0


def test_a_killed_backend_costs_a_recovery_and_no_failover() -> None:
    """If this fails, an OOM kill of a backend would cause a failover, or no outage at all.

    The real PostgreSQL 15.18 under Patroni 4.1.5 recovered by itself, in 2.2 to 3.8 s.
    """
    away_s = []
    for replication in range(5):
        result = PatroniTrial(
            "kill-backend postgresql@a at 0s", until_s=60, replication=replication
        )
        assert result.writes_to == ["a"] and result.new_primary == ""
        assert len(result.store.servers["postgresql@a"].streaming_standbys) == 2
        away_s.append(result.at("ready-for-connections"))
    assert 1.9 < min(away_s) < max(away_s) < 4.5
