"""Roles, promotion, errant writes, the old master's return, and rebuilding."""

import pytest

from sengu.models.mysql.acked_writes import AckedWrites
from sengu.models.mysql.server import NEVER_NS, MySqlServer
from sengu.models.mysql.store import MySqlGroup
from tests.support.mysql_worlds import IO_LAG_S, RATE_PER_S, SQL_LAG_S, MySqlWorld, make_mysql_spec


def run_failover(world: MySqlWorld, *, new: str = "db02") -> MySqlWorld:
    """Crash db01 after 100 s, promote another server 5 s later, and move the clients to it."""
    world.run(100.0)
    world.do(world["db01"].process.kill)
    world.run(5.0)
    world.promote(new)
    world.write("db01", 0.0)
    world.write(new, RATE_PER_S)
    return world


def test_promotion_keeps_clients_connected() -> None:
    """If this fails, RESET SLAVE ALL would not promote, or would drop clients as Redis does."""
    world = run_failover(MySqlWorld(3))
    new = world["db02"]
    assert (new.role, new.is_master, new.master, new.disconnections) == ("master", True, None, 0)
    assert new.accepts_writes
    (record,) = world.events("role", "db02")[1:]
    assert dict(record.fields) == {"role": "master", "master": "-"}
    world.run(1.0)
    assert world.group.is_in_sync(world["db03"])
    assert world["db03"].master is new


def test_a_latent_fault_appears_at_promotion() -> None:
    """If this fails, configuration drift would not matter when the replica is needed."""
    world = MySqlWorld(2)
    replica = world["db02"].process
    replica.latent_faults = 1
    run_failover(world)
    assert replica.latent_noticed
    assert not world.accepts("db02")


def test_role_listeners_are_called_at_each_change() -> None:
    """If this fails, checks and meters that depend on a role would not be notified."""
    world = MySqlWorld(2)
    roles: list[str] = []
    world["db02"].role_listeners = (lambda: roles.append(world["db02"].role),)
    run_failover(world)
    world["db02"].change_master(world["db01"])
    assert roles == ["master", "slave"]


def test_the_old_master_returns_writable_and_unattached() -> None:
    """If this fails, a returning master would be fenced, although nothing fences it."""
    world = run_failover(MySqlWorld(2))
    world.run(60.0)
    old = world["db01"]
    assert old.is_master
    assert old.accepts_writes
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * IO_LAG_S)
    world.write("db01", 10.0)
    world.run(30.0)
    # Every further write to the old master is lost as soon as it is acknowledged.
    assert old.count_errant_sources((world["db02"],)) == 1
    assert world.acked_writes.lost_count == pytest.approx(RATE_PER_S * IO_LAG_S + 300.0)
    assert world.reported_lost() == 10
    world.group.close()
    assert world.reported_lost() == 310


def test_read_only_survives_only_in_the_configuration() -> None:
    """The configured read_only survives a restart, but SET GLOBAL read_only does not."""
    world = MySqlWorld(2, specs={"db02": make_mysql_spec(read_only=True)}, supervisor_s=1.0)
    world["db01"].set_read_only(True)
    assert not world.accepts("db01")
    run_failover(world)
    assert not world.accepts("db02")
    world["db02"].set_read_only(False)
    assert world.accepts("db02")
    world.do(world["db02"].process.kill)
    world.run(60.0)
    assert world.accepts("db01")
    assert world["db02"].read_only


def test_a_writable_slave_takes_the_writes_of_its_clients() -> None:
    """If this fails, writes to a writable replica would fail instead of being lost silently."""
    world = MySqlWorld(2)
    world.write("db02", 5.0)
    world.run(10.0)
    slave = world["db02"]
    assert world.accepts("db01")
    assert world.accepts("db02")
    assert slave.count_errant_sources((world["db01"],)) == 1
    assert world.acked_writes.lost_count == pytest.approx(50.0)
    closed = MySqlWorld(2, specs={"db02": make_mysql_spec(read_only=True)})
    closed.write("db02", 5.0)
    closed.run(10.0)
    assert not closed.accepts("db02")
    assert closed["db02"].count_errant_sources((closed["db01"],)) == 0


def test_writes_to_a_backup_slave_are_lost_on_failback() -> None:
    """Writes that HAProxy sent to its `backup` are lost when clients return to the master."""
    world = MySqlWorld(2)
    world.do(world["db01"].process.kill)
    world.write("db01", 0.0)
    world.write("db02", 5.0)
    world.run(100.0)
    assert world.acked_writes.lost_count < 2.0
    world.write("db02", 0.0)
    world.do(world["db01"].process.start)
    world.run(100.0)
    world.write("db01", 5.0)
    world.run(1.0)
    assert world.acked_writes.lost_count == pytest.approx(500.0, abs=2.0)


def test_errant_writes_spread_by_catching_up() -> None:
    """A candidate that fetches from a replica also gets that replica's errant transactions."""
    world = MySqlWorld(3)
    world.write("db03", 5.0)
    world.run(10.0)
    world.write("db03", 0.0)
    world.do(world["db01"].process.stop)
    world.run(1.0)
    world["db02"].fetch_from(world["db03"])
    world.run(1.0)
    world["db02"].reset_slave_all()
    assert world["db02"].executed_gtids().count(world["db03"].own_stream) == pytest.approx(50.0)
    assert world["db02"].count_errant_sources((world["db01"],)) == 1


def test_a_rebuild_discards_extra_transactions() -> None:
    """If this fails, a rebuild would keep errant or diverged transactions."""
    world = run_failover(MySqlWorld(2))
    world.run(60.0)
    world.write("db01", 10.0)
    world.run(30.0)
    world.write("db01", 0.0)
    old, new = world["db01"], world["db02"]
    lost = world.acked_writes.lost_count
    world.do(lambda: old.rebuild_from(new))
    assert old.count_errant_sources((new,)) == 0
    assert world.group.is_in_sync(old)
    world.run(10.0)
    assert old.count_missing_sources(new) == 1  # The writes in flight.
    assert world.acked_writes.lost_count == pytest.approx(lost)
    # It can be promoted again, and continues its own numbering.
    world.do(new.process.kill)
    world.run(5.0)
    world.promote("db01")
    world.write("db01", RATE_PER_S)
    world.run(5.0)
    assert world.acked_writes.lost_count == pytest.approx(lost + RATE_PER_S * IO_LAG_S)
    balance = world.group.balance()
    assert balance.at_risk_writes == pytest.approx(5.0 * RATE_PER_S)


def test_rebuilding_the_authoritative_server_restores_no_lost_writes() -> None:
    """If this fails, lost writes would reappear when another server becomes authoritative."""
    world = MySqlWorld(2)
    world.run(10.0)
    world.do(world["db02"].reset_slave_all)
    world.run(6.0)
    lost = world.acked_writes.lost_count
    assert lost == pytest.approx(RATE_PER_S * (6.0 + IO_LAG_S + SQL_LAG_S))
    world.do(lambda: world["db02"].rebuild_from(world["db01"]))
    assert world.acked_writes.authoritative is world["db01"]
    assert world.acked_writes.lost_count == pytest.approx(lost)
    world.run(5.0)
    assert world.acked_writes.lost_count == pytest.approx(lost)


def test_a_master_that_lacks_a_slaves_transactions_is_followed_silently() -> None:
    """If this fails, 5.6 and 5.7 would notice that a replica is ahead of its new master."""
    world = run_failover(MySqlWorld(2))
    world.run(60.0)
    old, new = world["db01"], world["db02"]
    world.do(lambda: old.change_master(new), old.start_slave)
    assert world.group.is_in_sync(old)
    assert old.count_errant_sources((new,)) == 1


def test_catching_up_with_an_unreachable_server_never_ends() -> None:
    """If this fails, a tool would believe that it has caught up with a dead server."""
    world = MySqlWorld(3)
    world.run(10.0)
    world.do(world["db01"].process.stop, world["db03"].process.stop)
    assert world["db02"].fetch_from(world["db03"]) == NEVER_NS


def test_changing_the_master_drops_what_is_not_applied() -> None:
    """If this fails, CHANGE MASTER would keep the relay log."""
    world = MySqlWorld(3)
    world.run(10.0)
    world.do(world["db01"].process.kill)
    own = world["db01"].own_stream
    before = world["db03"].received_gtids().count(own)
    world["db03"].change_master(world["db02"])
    assert world["db03"].received_gtids().count(own) < before


def test_eligibility_and_registration() -> None:
    """A server without GTIDs cannot be promoted, and the registration survives a restart."""
    plain = MySqlWorld(2, make_mysql_spec(gtid_mode=False))
    assert not plain["db02"].is_eligible
    assert not MySqlWorld(2, make_mysql_spec(rpl_user=False))["db02"].is_eligible
    world = MySqlWorld(2)
    assert world["db02"].is_eligible
    world["db01"].failover_console = "mysqlfailover@admin"
    world.do(world["db01"].process.kill)
    world.run(60.0)
    assert world["db01"].failover_console == "mysqlfailover@admin"


def test_killed_connections_are_counted() -> None:
    """If this fails, clients would not notice that a hook script has disconnected them."""
    world = MySqlWorld(2)
    world.do(world["db01"].kill_connections)
    assert world["db01"].disconnections == 1


def test_operators_can_choose_the_authoritative_server() -> None:
    """Once operators return to an old master, its writes no longer count as lost."""
    world = run_failover(MySqlWorld(2))
    world.run(60.0)
    world.write("db02", 0.0)
    world.write("db01", RATE_PER_S)
    world.group.make_authoritative(world["db01"])
    at_the_choice = world.acked_writes.lost_count
    world.run(10.0)
    assert world.acked_writes.lost_count == pytest.approx(at_the_choice)


def test_a_group_counts_its_writes_together() -> None:
    """If this fails, servers with separate write accounting would be accepted as one group."""
    world, other = MySqlWorld(2), MySqlWorld(1)
    with pytest.raises(ValueError, match="one AckedWrites"):
        MySqlGroup((world["db01"], other["db01"]))
    assert isinstance(world.acked_writes, AckedWrites)
    assert isinstance(world["db01"], MySqlServer)
