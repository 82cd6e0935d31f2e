"""Crash recovery of mysqld: its duration, and the log tails that are lost.

Source: the MySQL manual on ``sync_binlog`` and ``innodb_flush_log_at_trx_commit``. A clean shutdown
loses nothing. If only mysqld dies, the page cache survives and both logs are complete, except that
``innodb_flush_log_at_trx_commit`` 0 loses up to a second. A power loss also destroys the unsynced
tail of the binary log, and the tail of InnoDB's log unless that log is flushed at each commit.

With ``sync_binlog`` 0, the tables can thus keep transactions that the binary log has lost, and
replicas never receive them. The effect of a power loss on a replica's relay log is not modelled.
"""

from typing import TYPE_CHECKING, Final

from sengu.sim.clock import NS_PER_S
from sengu.sim.state import Entity, hidden, state
from sengu.sim.timer import Timer

if TYPE_CHECKING:
    from sengu.models.mysql.server import MySqlServer


class CrashRecovery(Entity):
    """Crash recovery of one server. While it is ``running``, connections are refused."""

    server: Final[MySqlServer]
    running: bool = state(False)
    crashed: bool = hidden(False)
    timer: Final[Timer]

    def __init__(self, server: MySqlServer) -> None:
        super().__init__(server.kernel, f"{server.address}/recovery")
        self.server = server
        self.timer = Timer(self.kernel, self.path)

    def on_stop(self) -> None:
        """Record whether the process crashed, and truncate the logs accordingly."""
        self.timer.clear()
        process = self.server.process

        # An interrupted recovery must be repeated. A clean shutdown clears ``enabled``.
        self.crashed = process.enabled or process.host.down > 0 or self.running
        self.running = False
        if self.crashed:
            self._lose_log_tails(power_lost=process.host.down > 0)

    def _lose_log_tails(self, *, power_lost: bool) -> None:
        spec = self.server.spec
        now = self.kernel.now

        # InnoDB's log decides what remains in the tables.
        tables_until_ns = now
        flush_level = spec.innodb_flush_log_at_trx_commit
        if flush_level == 0 or (power_lost and flush_level == 2):
            tables_until_ns -= round(self._draw_uniform("innodb-log") * NS_PER_S)

        # The binary log decides what replicas can still receive.
        logged_until_ns = now
        unsynced_commits = 0.0
        if power_lost and spec.commits_per_sync == 0:
            stream = self.kernel.stream(self.server.path, "unsynced-binlog")
            logged_until_ns -= spec.unsynced_binlog.sample_ns(stream)
        elif power_lost and spec.commits_per_sync > 1:
            unsynced_commits = self._draw_uniform("unsynced-commits") * spec.commits_per_sync

        own_count = self.server.own_count
        acked = own_count.value_at(now)
        in_tables = own_count.value_at(tables_until_ns)
        logged = max(0.0, own_count.value_at(logged_until_ns) - unsynced_commits)
        if self.server.truncate_logs(logged=logged, in_tables=in_tables):
            self.server.record_truncation(binlog=acked - logged, tables=acked - in_tables)

    def _draw_uniform(self, purpose: str) -> float:
        return self.kernel.stream(self.server.path, purpose).uniform()

    def on_start(self) -> None:
        """Start recovery if the last run crashed; otherwise open the port at once."""
        if not self.crashed:
            self.server.finish_startup()
            return

        stream = self.kernel.stream(self.server.path, "crash-recovery")
        drawn_ns = self.server.spec.crash_recovery.sample_ns(stream)
        lasts_ns = round(drawn_ns * self.server.process.host.slow_factor)

        self.running = True
        self.server.record("crash-recovery-started")
        self.timer.set(self.kernel.now + lasts_ns, self._on_recovered)

    def _on_recovered(self) -> None:
        self.running = False
        self.server.record("ready-for-connections")
        self.server.finish_startup()
