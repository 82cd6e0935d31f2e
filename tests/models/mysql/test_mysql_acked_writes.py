"""Under any sequence of faults, each acknowledged write either survives or is lost once."""

from unittest.mock import Mock

from hypothesis import example, given, settings
from hypothesis import strategies as st

from sengu.sim.distributions import Uniform
from tests.support.mysql_worlds import MySqlWorld, make_mysql_spec, semi_sync, stop_sql_thread
from tests.support.server_worlds import COMMON, Story, make_common_actions, stories

NAMES = ("db01", "db02", "db03")
ACTS = (
    *COMMON,
    "promote",
    "fetch",
    "rebuild",
    "attach",
    "stop-slave",
    "start-slave",
    "sql-error",
)


def act(world: MySqlWorld, name: str, target: int) -> None:
    """Apply an action to a server, if it is currently possible."""
    server, other = world[NAMES[target]], world[NAMES[(target + 1) % 3]]
    up = server.listening and other.listening

    def attach() -> None:
        server.change_master(other)
        server.start_slave()

    calls = {
        **make_common_actions(world, NAMES[target], server.process),
        "promote": (server.listening, server.reset_slave_all),
        "fetch": (up and not server.is_master, lambda: server.fetch_from(other)),
        "rebuild": (up, lambda: server.rebuild_from(other)),
        "attach": (up, attach),
        "stop-slave": (server.listening, server.stop_slave),
        "start-slave": (server.listening, server.start_slave),
        "sql-error": (server.listening and not server.is_master, lambda: stop_sql_thread(server)),
    }
    possible, call = calls[name]
    if possible:
        world.do(call)


@settings(max_examples=120, deadline=None)
@given(
    steps=stories(ACTS),
    semi=st.booleans(),
    version=st.sampled_from(["5.6", "5.7"]),
    fsync=st.integers(0, 2),
)
@example(
    steps=[("rebuild", 0, 0.0), ("fetch", 0, 1.0), ("write", 0, 0.0)],
    semi=False,
    version="5.6",
    fsync=0,
)
@example(
    steps=[("rebuild", 0, 0.0), ("fetch", 0, 52.8), ("heal", 0, 1.0)],
    semi=True,
    version="5.6",
    fsync=0,
)
def test_every_acknowledged_write_survives_or_is_lost(
    steps: Story, semi: bool, version: str, fsync: int
) -> None:
    """If this fails, writes would be lost twice, reappear, or go unaccounted for.

    They do reappear if clients return to the server that has them.
    """
    make = semi_sync if semi else make_mysql_spec
    spec = make(
        version=version,
        innodb_flush_log_at_trx_commit=fsync,
        io_thread_lag=Uniform(0.0, 5.0),
        sql_thread_lag=Uniform(0.0, 5.0),
        unsynced_binlog=Uniform(0.0, 30.0),
    )
    world = MySqlWorld(3, spec, boot_s=7.0)
    lost_before, ledger = 0.0, world.acked_writes
    reverted = ledger.revert_to = Mock(wraps=ledger.revert_to)
    for name, target, seconds in steps:
        reverts_before = reverted.call_count
        act(world, name, target)
        world.run(seconds)
        balance = world.group.balance()
        parts = balance.surviving_writes + balance.at_risk_writes + balance.lost_writes
        assert abs(balance.acked_writes - parts) < 1e-3
        assert min(balance) > -1e-6
        assert balance.lost_writes >= lost_before - 1e-6 or reverted.call_count > reverts_before
        assert abs(world.acked_writes.lost_count - balance.lost_writes) < 1e-6
        lost_before = balance.lost_writes
    world.group.close()
    unreported = world.acked_writes.lost_count - world.reported_lost()
    # Losses that were already traced stay in the log when the writes reappear.
    error = unreported if reverted.called else abs(unreported)
    assert error < 2.0 + 0.5 * len(world.events("writes-lost"))
