"""Building blocks of the MySQL model: GTID sets, counts, connection attempts and options."""

import pytest
from pydantic import ValidationError

from sengu.models.mysql.gtid import EMPTY, GtidSet, Stream, TransactionCount, whole
from sengu.models.mysql.io_thread import attempt_ns
from sengu.models.mysql.spec import MySqlSpec
from sengu.models.mysql.sql_thread import SqlThread
from sengu.sim.clock import NS_PER_S, from_seconds
from sengu.sim.tcp import SYNS_DOUBLING_NS, SYNS_LINEAR_NS

A, B = Stream("a"), Stream("b")


def test_sets_compare_whole_transactions() -> None:
    """A rounding error or half a transaction does not make a source count as missing."""
    gtids = GtidSet({A: 100.0, B: 3.4})
    assert gtids.sources_ahead_of(GtidSet({A: 100.0000000001, B: 3.0})) == frozenset()
    assert gtids.sources_ahead_of(GtidSet({A: 98.0, B: 2.9})) == {"a", "b"}
    assert gtids.sources_ahead_of(EMPTY) == {"a", "b"}
    assert whole(2.9999999) == 3
    assert gtids.with_count(A, 0.0) == GtidSet({B: 3.4})
    assert gtids.streams() == (A, B)
    assert hash(GtidSet({A: 1.0})) == hash(GtidSet({A: 1.0, B: 0.0}))


def test_sets_can_be_interpolated() -> None:
    """If this fails, the applied position halfway through a backlog would be wrong."""
    early, late = GtidSet({A: 10.0}), GtidSet({A: 20.0, B: 4.0})
    assert early.interpolate(late, 0.5) == GtidSet({A: 15.0, B: 2.0})
    assert early.interpolate(late, 1.0) == late
    assert early.union(late) == late


def test_a_transaction_count_keeps_its_history() -> None:
    """If this fails, a replica's position would depend on the order of reactions to an event."""
    count = TransactionCount()
    count.set_rate(10 * NS_PER_S, 5.0)
    count.set_rate(20 * NS_PER_S, 0.0)
    count.set_rate(20 * NS_PER_S, 1.0)
    assert [count.value_at(s * NS_PER_S) for s in (-1, 0, 10, 15, 20, 30)] == [0, 0, 0, 25, 50, 60]
    assert count.rate_per_s == 1.0


def test_an_attempt_ends_with_the_system_or_the_timeout() -> None:
    """If this fails, an attempt on a silent master would not last as long as on Linux."""
    assert attempt_ns(SYNS_DOUBLING_NS, from_seconds(3600)) == from_seconds(127)
    assert attempt_ns(SYNS_DOUBLING_NS, from_seconds(60)) == from_seconds(60)
    linear_ns = attempt_ns(SYNS_LINEAR_NS, from_seconds(3600))
    assert linear_ns == pytest.approx(from_seconds(131), rel=0.01)


def test_versions_differ_where_mysql_does() -> None:
    """Each version has its own defaults, and options override them."""
    old, new = MySqlSpec(master="a", version="5.6"), MySqlSpec(master="a", version="5.7")
    assert (old.net_timeout_ns, new.net_timeout_ns) == (from_seconds(3600), from_seconds(60))
    assert (old.commits_per_sync, new.commits_per_sync) == (0, 1)
    assert (old.semi_sync, new.semi_sync) == ("off", "off")
    on = {"rpl_semi_sync_master_enabled": True}
    assert (
        MySqlSpec.model_validate({"master": "a", "version": "5.6", **on}).semi_sync
        == "after_commit"
    )
    assert (
        MySqlSpec.model_validate({"master": "a", "version": "5.7", **on}).semi_sync == "after_sync"
    )
    explicit = MySqlSpec.model_validate(
        {"master": "a", "slave-net-timeout": "4s", "sync-binlog": 1}
    )
    assert (explicit.net_timeout_ns, explicit.commits_per_sync) == (from_seconds(4), 1)
    endless = MySqlSpec.model_validate({"master": "a", "rpl-semi-sync-master-timeout": "infinite"})
    assert endless.rpl_semi_sync_master_timeout == "infinite"


def test_56_has_no_after_sync() -> None:
    """If this fails, a design would get a lossless mode that its version does not have."""
    with pytest.raises(ValidationError, match=r"5\.7\.2"):
        MySqlSpec(master="a", version="5.6", rpl_semi_sync_master_wait_point="AFTER_SYNC")


def test_the_sql_thread_applies_at_an_even_pace() -> None:
    """If this fails, stopping the thread midway would lose or invent applied transactions."""
    thread, late = SqlThread(), GtidSet({A: 20.0})
    assert thread.executed_gtids(late, 0) == late
    thread.fall_behind(GtidSet({A: 10.0}), 100, 0)
    assert thread.executed_gtids(late, 50) == GtidSet({A: 15.0})
    thread.stop(late, 50)
    assert thread.executed_gtids(late, 500) == GtidSet({A: 15.0})
    assert thread.wait_ns(500) == 50
    thread.start(500)
    assert thread.executed_gtids(late, 525) == GtidSet({A: 17.5})
    assert thread.executed_gtids(late, 550) == late
    assert thread.wait_ns(525) == 25
