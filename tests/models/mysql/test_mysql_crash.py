"""Crash recovery, and the log tails that a crash loses."""

import pytest

from sengu.experiments.simulation.recording.rest_state import read_rest_state
from sengu.models.mysql.spec import MySqlSpec
from sengu.sim.distributions import Fixed
from tests.support.mysql_worlds import IO_LAG_S, RATE_PER_S, MySqlWorld, make_mysql_spec
from tests.support.short_trials import run_faults


def test_the_port_refuses_during_crash_recovery() -> None:
    """If this fails, the race between mysqld's restart and a monitor would not be simulated."""
    world = MySqlWorld(2, supervisor_s=1.0)
    world.run(10.0)
    world.do(world["db01"].process.kill)
    world.run(2.0)
    assert world["db01"].process.listening
    assert not world.is_open("db01")
    assert not world.accepts("db01")
    world.run(38.9)
    assert not world.is_open("db01")
    world.run(0.2)
    assert world.is_open("db01")
    assert world.accepts("db01")


def test_a_clean_stop_needs_no_recovery() -> None:
    """If this fails, a planned restart would need crash recovery."""
    world = MySqlWorld(2)
    world.run(10.0)
    process = world["db01"].process
    world.do(process.stop)
    world.run(10.0)
    process.enabled = True
    world.do(process.start)
    assert world.accepts("db01")
    assert world.events("crash-recovery-started") == []


def test_an_interrupted_recovery_restarts() -> None:
    """If this fails, a second crash would end a recovery early."""
    world = MySqlWorld(2, supervisor_s=1.0)
    world.run(10.0)
    world.do(world["db01"].process.kill)
    world.run(21.0)
    world.do(world["db01"].process.kill)
    world.run(40.9)
    assert not world.is_open("db01")
    world.run(0.2)
    assert world.is_open("db01")


def test_a_manually_stopped_recovery_restarts() -> None:
    """If this fails, stopping a server during its recovery would count as a clean shutdown."""
    world = MySqlWorld(2, supervisor_s=1.0)
    world.run(10.0)
    process = world["db01"].process
    world.do(process.kill)
    world.run(21.0)
    world.do(process.stop)
    process.enabled = True
    world.do(process.start)
    assert not world.is_open("db01")


def test_a_crash_of_the_process_keeps_the_logs() -> None:
    """If this fails, SIGKILL would lose writes that are in the page cache."""
    world = MySqlWorld(2)
    world.run(10.0)
    world.do(world["db01"].process.kill)
    world.run(300.0)
    assert world.events("log-ends-lost") == []
    assert world.acked_writes.lost_count == 0.0


def power_loss(spec: MySqlSpec, *, off_s: float = 5.0) -> MySqlWorld:
    """Return a world whose master has lost power and recovered."""
    world = MySqlWorld(2, spec, boot_s=10.0)
    world.run(100.0)
    world.do(world.hosts["db01"].power_off)
    world.run(off_s)
    world.do(world.hosts["db01"].power_on)
    world.run(60.0)
    return world


def test_an_unsynced_binlog_leaves_the_slaves_ahead() -> None:
    """If this fails, sync_binlog = 0 would have no effect on a power loss."""
    spec = make_mysql_spec(version="5.6")
    world = MySqlWorld(2, spec, boot_s=10.0)
    world.run(100.0)
    world.do(world.hosts["db01"].power_off, lambda: world.write("db01", 0.0))
    world.run(5.0)
    world.do(world.hosts["db01"].power_on)
    world.run(60.0)
    assert dict(world.events("log-ends-lost")[0].fields) == {"binlog": 1000, "tables": 0}
    # InnoDB has them but the binary log does not: no write is lost, but replication cannot resume.
    assert world.acked_writes.lost_count == 0.0
    world.do(world["db02"].stop_slave, world["db02"].start_slave)
    assert world["db02"].io_thread.running == "No"
    (refused,) = [record for record in world.trace.records if ("last_error", 1236) in record.fields]
    assert refused.entity == "mysql@db02"
    world.run(1000.0)
    assert not world.group.is_in_sync(world["db02"])
    world.do(lambda: world["db02"].rebuild_from(world["db01"]))
    assert world.group.is_in_sync(world["db02"])


def test_a_clone_has_the_writes_that_only_the_tables_kept() -> None:
    """If this fails, a failover months after a power loss would lose its unlogged writes."""
    world = power_loss(make_mysql_spec(version="5.6"))
    world.run(60.0)
    world.do(lambda: world["db02"].rebuild_from(world["db01"]))
    world.run(10.0)
    world.do(world["db01"].process.stop)
    world.run(5.0)
    world.promote("db02")
    assert world.acked_writes.lost_count <= 2 * RATE_PER_S * IO_LAG_S


def test_a_clone_of_an_idle_master_replicates_after_a_power_loss() -> None:
    """If this fails, a master that waits for a semi-sync replica would never get one again."""
    world = MySqlWorld(2, make_mysql_spec(version="5.6"), boot_s=10.0)
    world.run(100.0)
    world.do(world.hosts["db01"].power_off, lambda: world.write("db01", 0.0))
    world.do(world.hosts["db01"].power_on)
    world.run(60.0)
    world.do(lambda: world["db02"].rebuild_from(world["db01"]))
    assert world.events("log-ends-lost") and not world.events("numbers-skipped")
    assert world["db02"].io_thread.running == "Yes"


def test_reused_gtid_numbers_are_skipped_silently() -> None:
    """A replica that reconnects late never receives the writes whose numbers were reused."""
    world = power_loss(make_mysql_spec(version="5.6"), off_s=5.0)
    world.run(60.0)
    # The replica considers itself connected until slave_net_timeout, when the numbers are reused.
    assert world["db02"].io_thread.running == "Yes"
    world.do(world["db02"].stop_slave, world["db02"].start_slave)
    assert world["db02"].io_thread.running == "Yes"
    skipped = 1000 - RATE_PER_S * IO_LAG_S
    assert dict(world.events("numbers-skipped")[0].fields)["count"] == pytest.approx(skipped)
    world.run(10.0)
    assert world.acked_writes.count_skipped(world["db02"]) == pytest.approx(skipped)
    world.do(world["db01"].process.stop)
    world.run(5.0)
    world.promote("db02")
    assert world.acked_writes.lost_count == pytest.approx(skipped + 2 * RATE_PER_S * IO_LAG_S)
    assert world.acked_writes.count_skipped(world["db02"]) == pytest.approx(0.0)


@pytest.mark.parametrize(("sync_binlog", "diverged"), [(0, ["diverged mysql@db2"]), (1, [])])
def test_a_diverged_replica_is_a_state_of_the_annual_model(
    sync_binlog: int, diverged: list[str]
) -> None:
    """If this fails, the annual estimate omits the skipped writes that a later failover loses."""
    design = f"""
        hosts: {{db1: {{site: lan, boot: 10s}}, db2: lan, web: lan}}
        mysql: {{db: {{master: db1, slaves: [db2], version: "5.6", sync-binlog: {sync_binlog}}}}}
        applications: {{app: {{instances: [web], stores: [db]}}}}
    """
    faults = "down db1 at 100s for 5s", "restart mysql@db2 at 10min after 1s"
    details = read_rest_state(run_faults(design, *faults, until_s=1200).world).details
    assert [detail for detail in details if detail.startswith("diverged")] == diverged


def test_a_synced_binlog_loses_nothing() -> None:
    """If this fails, the defaults of 5.7 would lose writes on a power loss."""
    world = power_loss(make_mysql_spec(version="5.7"))
    assert world.events("log-ends-lost") == []
    world.run(60.0)
    assert world.group.is_in_sync(world["db02"])
    assert world.acked_writes.lost_count == 0.0


def test_unflushed_innodb_logs_lose_the_last_second() -> None:
    """If this fails, innodb_flush_log_at_trx_commit would have no effect."""
    world = power_loss(make_mysql_spec(version="5.7", innodb_flush_log_at_trx_commit=2))
    assert 0.0 < world.acked_writes.lost_count < RATE_PER_S
    os_buffered = MySqlWorld(2, make_mysql_spec(innodb_flush_log_at_trx_commit=2))
    os_buffered.run(10.0)
    os_buffered.do(os_buffered["db01"].process.kill)
    assert os_buffered.acked_writes.lost_count == 0.0
    unflushed = MySqlWorld(2, make_mysql_spec(innodb_flush_log_at_trx_commit=0))
    unflushed.run(10.0)
    unflushed.do(unflushed["db01"].process.kill)
    assert 0.0 < unflushed.acked_writes.lost_count < RATE_PER_S


def test_the_default_recovery_time_is_as_documented() -> None:
    """If this fails, the default recovery time would not have the documented median and p95."""
    recovery = MySqlSpec(master="a").crash_recovery
    assert recovery.median_s == pytest.approx(40.0)
    assert recovery.cdf(360.0) == pytest.approx(0.95)


def test_a_slow_host_recovers_slowly() -> None:
    """If this fails, recovery would ignore the slowdown of its host."""
    world = MySqlWorld(2, make_mysql_spec(crash_recovery=Fixed(10.0)), supervisor_s=0.0)
    world.run(10.0)
    world.hosts["db01"].slow_factor = 3.0
    world.do(world["db01"].process.kill)
    world.run(29.0)
    assert not world.is_open("db01")
    world.run(2.0)
    assert world.is_open("db01")
